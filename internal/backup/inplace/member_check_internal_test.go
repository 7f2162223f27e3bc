// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"strings"
	"testing"
	"time"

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
		target Target
		want   string
	}{
		{Target{}, "2F"},
		{Target{Time: at(25)}, "choose one with --archive"},
		{Target{Time: at(25), Archive: "2"}, "2F"},
		{Target{Time: at(25), Archive: "3"}, "3F"},
		{Target{Time: at(5)}, "1F"},
		{Target{Time: at(0)}, "no backup reaches the target"},
		{Target{Time: at(41)}, "use --to latest"},
		{Target{Time: at(15), Backup: "3F"}, "reaches only the times from"},
		{Target{Archive: "4"}, `--archive is "4"`},
	} {
		if _, b, err := choose(all, "2", c.target); b.Label != c.want && (err == nil || !strings.Contains(err.Error(), c.want) || len(c.want) == 2) {
			t.Errorf("choose(%+v) = %q, %v, want %q", c.target, b.Label, err, c.want)
		}
	}
}
