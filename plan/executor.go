// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package plan

import "context"

// Command is a program to run on a machine.
type Command struct {
	Args  []string // the program and its arguments; must not contain secrets
	Env   []string // NAME=value pairs; the program gets only these and any that the host sets itself
	Stdin []byte   // may hold a secret
}

// Result is the exit status and output of a program.
type Result struct {
	Exit   int
	Stdout []byte
	Stderr []byte
}

// Executor runs programs on machines. It is a plan's only interface to the outside world. Run is
// called from one goroutine at a time, unless [Runner].Parallel allows concurrent steps.
type Executor interface {
	// Run runs a program on host (empty for the executor's own machine) and waits until the program
	// exits or ctx is done. A non-zero exit status is not an error. An error means that the program
	// did not run or that its outcome is unknown.
	Run(ctx context.Context, host string, c Command) (Result, error)
}
