// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgsql

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/plan"
)

// HasHost reports whether the driver can run programs on a member's host and knows the member's
// data directory.
func HasHost(hosts topology.Hosts, m topology.Member) bool {
	return hosts.Executor != nil && path.IsAbs(m.DataDir) && path.Clean(m.DataDir) != "/"
}

// ScriptError reports that a script exited with a non-zero status.
type ScriptError struct {
	Exit   int
	Output string // the last lines of the script's output
}

// Error returns the output and the status.
func (e *ScriptError) Error() string { return fmt.Sprintf("%s (exit status %d)", e.Output, e.Exit) }

// prelude is the shell code at the start of every script. Scripts must run as the operating system
// user that owns the server. Another user might see a running server as stopped, and wrongly
// conclude that it is fenced. The prelude also looks up the directory of the database programs in
// postmaster.opts, because packages rarely add it to PATH.
const prelude = `exec 2>&1; set -e; umask 077; cd /; bin=$1; data=$2; shift 2
[ ! -e "$data" ] || [ -O "$data" ] || { echo "$data does not belong to the user $(id -un); log in as its owner"; exit 1; }
[ -n "$bin" ] || [ ! -f "$data/postmaster.opts" ] || bin=$(sed -n 's/ ".*//; s|^\(/.*\)/[^/]*$|\1|p' "$data/postmaster.opts")
PATH=${bin:+$bin:}$PATH; export PATH
`

// Script runs a shell script on a member's host and returns its output. The script stops at the
// first failure. Within the script, $data is the data directory, PATH includes the database
// programs, and args are the positional parameters.
func Script(ctx context.Context, hosts topology.Hosts, m topology.Member, script string, stdin []byte, args ...string) (string, error) {
	if !HasHost(hosts, m) {
		return "", fmt.Errorf("%w: the operation needs access to the host and a known data directory", errors.ErrUnsupported)
	}
	host, _, err := net.SplitHostPort(m.Address)
	if err != nil {
		return "", err
	}
	command := append([]string{"sh", "-c", prelude + helpers + script, "sh", hosts.BinDir, path.Clean(m.DataDir)}, args...)
	result, err := hosts.Executor.Run(ctx, host, plan.Command{Args: command, Env: hosts.Env, Stdin: stdin})
	output := strings.TrimSpace(string(result.Stdout) + string(result.Stderr))
	if err == nil && result.Exit != 0 {
		lines := strings.Split(output, "\n")
		err = &ScriptError{result.Exit, strings.Join(lines[max(len(lines)-4, 0):], "; ")}
	}
	return output, err
}

// Failed adds the operation and the member to an error.
func Failed(err error, operation string, m topology.Member) error {
	if err == nil {
		return nil
	}
	return &operationError{operation, m.Address, err}
}

type operationError struct {
	operation, address string
	err                error
}

func (e *operationError) Error() string {
	return fmt.Sprintf("cannot %s %s: %v", e.operation, e.address, e.err)
}
func (e *operationError) Unwrap() error { return e.err }

// Operation shows a caller that the message needs no further context.
func (e *operationError) Operation() string { return e.operation }
