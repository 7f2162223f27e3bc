// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"fmt"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/backup/inplace"
)

// TestOnlyTheChosenMemberRestores uses a member file that would create another database.
func TestOnlyTheChosenMemberRestores(t *testing.T) {
	c := &Config{Cluster: "orders", Setup: Setup{Create: true, Restore: Restore{Run: []string{"/bin/cp"}, Name: "earlier"}}}
	if other := c.duringRestore(inplace.Journal{Restoring: true}); other.restores() || !other.Setup.Existing {
		t.Errorf("another member has the setup %+v, want it to create no database", other.Setup)
	}
	target := inplace.Target{Time: time.Date(2026, 3, 14, 9, 30, 0, 123456000, time.FixedZone("", 19800)), Archive: "7", Backup: "full"}
	chosen := c.duringRestore(inplace.Journal{Restoring: true, Target: &target})
	r, err := chosen.restore()
	if got := chosen.Setup.Restore.target(); err != nil || r.Name != "" || !r.Time.Equal(target.Time) || fmt.Sprint(got.Archive, got.Backup) != "7full" {
		t.Errorf("the chosen member has the restore %+v from %+v, %v, want %+v", r, got, err, target)
	}
}
