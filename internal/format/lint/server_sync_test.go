// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestDifferencesWithoutConfigurationSync(t *testing.T) {
	t.Chdir(t.TempDir())
	member := func(n int) string {
		return fmt.Sprintf("sync_config_strategy = none_node\nunix_socket_directory = '/srv/m%d.run'\nwork_mem = %[1]dMB\n", n)
	}
	found := files{"m1/postgresql.conf": member(1), "m2/postgresql.conf": member(2)}.check(t)
	if len(found) != 1 || found[0].Key != "work_mem" || strings.Contains(found[0].Effect, "sync") {
		t.Errorf("got %q, want only a warning about work_mem, which does not blame configuration sync", found)
	}
}
