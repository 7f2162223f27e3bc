// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	os.Setenv("GAUSSKIT_DISK_ALARMS", "off") // no test may depend on the free space of this machine
	os.Exit(m.Run())
}
