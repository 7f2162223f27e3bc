// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/backup/inplace"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

func TestChooseInPlace(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(2026, 3, 14, 9, minute, 0, 0, time.UTC) }
	archive := func(name string, from, to int) repository.Archive {
		return repository.Archive{Name: name, Written: at(to), Backups: []repository.Backup{{Label: name + "F", Start: at(from), End: at(from), Until: at(to)}}}
	}
	// The cluster had the database 1, and then 2. It has undone a restore, which was 3.
	all := repository.Catalog{archive("1", 1, 9), archive("2", 10, 40), archive("3", 20, 30)}
	for _, c := range []struct {
		target inplace.Target
		want   string
	}{
		{inplace.Target{}, "2F"},
		{inplace.Target{Time: at(25)}, "choose one with --archive"},
		{inplace.Target{Time: at(25), Archive: "2"}, "2F"},
		{inplace.Target{Time: at(25), Archive: "3"}, "3F"},
		{inplace.Target{Time: at(5)}, "1F"},
		{inplace.Target{Time: at(0)}, "no backup reaches the target"},
		{inplace.Target{Time: at(41)}, "use --to latest"},
		{inplace.Target{Time: at(15), Backup: "3F"}, "reaches only the times from"},
		{inplace.Target{Archive: "4"}, `--archive is "4"`},
	} {
		if _, b, err := chooseInPlace(all, "2", c.target); b.Label != c.want && (err == nil || !strings.Contains(err.Error(), c.want) || len(c.want) == 2) {
			t.Errorf("chooseInPlace(%+v) = %q, %v, want %q", c.target, b.Label, err, c.want)
		}
	}
}

// TestOnlyTheChosenMemberRestores uses a member file that would create another database.
func TestOnlyTheChosenMemberRestores(t *testing.T) {
	c := &Config{Cluster: "orders", Setup: Setup{Create: true, Restore: Restore{Run: []string{"/bin/cp"}, Name: "earlier"}}}
	if other := c.duringRestore(inplace.Journal{Restoring: true}); other.restores() || !other.Setup.Existing {
		t.Errorf("another member has the setup %+v, want it to create no database", other.Setup)
	}
	target := inplace.Target{Time: time.Date(2026, 3, 14, 9, 30, 0, 123456000, time.FixedZone("", 19800)), Archive: "7", Backup: "full"}
	chosen := c.duringRestore(inplace.Journal{Restoring: true, Target: &target})
	r, err := chosen.restore()
	if got := chosen.repositoryRestore().target; err != nil || r.Name != "" || !r.Time.Equal(target.Time) || fmt.Sprint(got.Archive, got.Backup) != "7full" {
		t.Errorf("the chosen member has the restore %+v from %+v, %v, want %+v", r, got, err, target)
	}
}
