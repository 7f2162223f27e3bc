// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/backup/inplace"
	"github.com/gausskit/gausskit/internal/data/poweroff"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestHistoryShowsSavedWAL verifies that the history lists saved WAL, even for a term without a
// primary, as in a standby cluster.
func TestHistoryShowsSavedWAL(t *testing.T) {
	l := newLab(t, "m1", "m2")
	record := `[{"id":"a","member":"m2","term":1,"path":"/saved/a","size":"16 MiB","commits":25},
		{"id":"b","member":"m2","term":7,"size":"0 B","commits":"unknown","problem":"no space left on device"}]`
	if _, err := l.store.Commit(t.Context(), dcs.Txn{Then: []dcs.Op{{Key: "orders/saved-wal/m2", Value: []byte(record)}}}); err != nil {
		t.Fatal(err)
	}
	l.run("history").wants(t, exitDone, "Term 1 lacks WAL of m2", "25 committed transactions, saved in /saved/a",
		"Term 7 lacks WAL of m2", "an unknown number of committed transactions, not saved (no space left on device)")
	l.run("history", "-o", "json").wants(t, exitDone, `"commits": 25`, `"path": "/saved/a"`, `"commits": "unknown"`)
}

func TestHistoryShowsPowerOffs(t *testing.T) {
	l := newLab(t, "m1", "m2")
	off := poweroff.Entry{Member: "m1", By: "m2", Wall: time.Now().UnixNano(), Term: 1, Requested: true}
	testkit.Must(t, poweroff.Save(t.Context(), l.store, "orders", off))
	l.run("history").wants(t, exitDone, "At "+moment(off.Wall)+", m2 had the host of m1 powered off.")
	l.run("history", "-o", "json").wants(t, exitDone, `"powerOffs": [`, `"by": "m2"`, `"holder"`)

	terms := []ha.TermEntry{{Reign: ha.Reign{Term: 1}}, {Reign: ha.Reign{Term: 2, Former: "m1", Cause: "failover", Why: "its manager's lease expired"}}}
	if got, want := withPowerOffs(terms, []poweroff.Entry{off})[1].cause(), "failover (m2 had the host of m1 powered off)"; got != want {
		t.Errorf("the cause of the next term is %q, want %q", got, want)
	}
}

func TestHistoryShowsRestores(t *testing.T) {
	terms := withPowerOffs([]ha.TermEntry{{Reign: ha.Reign{Term: 1, Wall: 20e9}}, {Reign: ha.Reign{Term: 2, Wall: 40e9}}}, nil)
	terms = withRestores(terms, []inplace.Event{
		{Action: inplace.Restore, By: "ann", Began: time.Unix(10, 0), Finished: true, Current: true},
		{Action: inplace.Restore, By: "bob", Began: time.Unix(50, 0), Reason: "drill"},
	})
	if got, want := terms[0].cause(), "restore by ann"; got != want {
		t.Errorf("the cause of the first term is %q, want %q", got, want)
	}
	if got, want := fmt.Sprint(terms[1].Restores), "[bob requested a restore to the end of the archive, which has not finished (drill)]"; got != want {
		t.Errorf("the second term has %s, want %s", got, want)
	}
}
