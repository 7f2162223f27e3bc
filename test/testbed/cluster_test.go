// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed_test

import (
	"os"
	"testing"

	"github.com/gausskit/gausskit/test/testbed"
)

func TestMain(m *testing.M) {
	if testbed.IsManager() {
		os.Exit(testbed.ManagerMain(os.Stdin, os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}
