// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi

import (
	"fmt"
	"os"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/clib/dsscall"
	"github.com/gausskit/gausskit/internal/clib/libdss"
)

// Helper returns the command that dss.Open uses to start a copy of this program as a helper
// process. In the helper process, Helper serves requests until the parent exits and then exits too,
// so the rest of the caller's main function never runs there.
func Helper() dss.HelperCommand {
	// exits: the helper's main is here
	if dsscall.IsHelper() {
		if err := dsscall.Serve(libdss.Load); err != nil {
			fmt.Fprintln(os.Stderr, err) // the parent process reads stderr
			os.Exit(1)
		}
		os.Exit(0)
	}
	// os.Executable is not used because the file may have been replaced by a newer version.
	return dss.HelperCommand{Path: "/proc/self/exe"}
}

// Load opens the library in this process, for [dss.OpenInProcess].
func Load(l dss.Loading) error { return l.By(libdss.Load) }

var _ dss.Loader = Load
