// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Command gaussdbsim implements all programs of the simulated openGauss in one executable. The name
// under which it is invoked selects the program. gaussdbsim.Install uses this executable to create
// a simulated installation.
package main

import (
	"os"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/tools"
)

func main() { os.Exit(tools.Main(os.Args, os.Stdout, os.Stderr)) }
