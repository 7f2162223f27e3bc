// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gaussdbsim_test

import (
	"strings"
	"testing"
)

func TestBadClusterMode(t *testing.T) {
	if out := run(t, "gaussdb", "-D", t.TempDir(), "-z", "standby"); out.exit != 1 || !strings.Contains(out.err, "-z") {
		t.Errorf("exit %d: %s; want out.exit = 1 and the text \"-z\"", out.exit, out.err)
	}
}
