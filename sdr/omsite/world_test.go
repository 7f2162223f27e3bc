// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite_test

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
)

// home is the installation that all tests share: the one in $GAUSSHOME, or a simulated one.
var (
	home   string
	isReal bool
)

func TestMain(m *testing.M) { os.Exit(withInstallation(m)) }

func withInstallation(m *testing.M) int {
	if home = os.Getenv("GAUSSHOME"); home != "" {
		isReal = !gaussdbsim.IsIn(home)
		return m.Run()
	}
	dir, err := os.MkdirTemp("", "gsim")
	if err == nil {
		defer os.RemoveAll(dir)
		err = gaussdbsim.InstallPlain(context.Background(), dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	home = dir
	return m.Run()
}
