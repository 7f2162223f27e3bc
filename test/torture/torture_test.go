// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded"
	"github.com/gausskit/gausskit/test/testbed"
)

func TestMain(m *testing.M) {
	embedded.Helper()
	if testbed.IsManager() {
		main() // exits
	}
	os.Exit(m.Run())
}
