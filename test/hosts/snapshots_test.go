// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/testbed"
)

// insert commits n rows, numbered from first, at a pace that spans several heartbeats.
func (l *lab) insert(first, n int64) (acknowledged []int64) {
	for row := first; row < first+n; row++ {
		l.Exec(l.conn, "INSERT INTO "+table+" SELECT $1::bigint WHERE NOT EXISTS (SELECT 1 FROM "+table+" WHERE n = $1::bigint)", row)
		acknowledged = append(acknowledged, row)
		testbed.Wait(l.Context(), 100*time.Millisecond)
	}
	return acknowledged
}

// recoverUntil follows the advice to recover the store until the status shows the given text.
func (l *lab) recoverUntil(h *host, text string) (status string) {
	l.Helper()
	l.Await("the status to show "+text, func() error {
		status, _ = l.Gausskit(h, "status")
		if status = strings.Join(strings.Fields(status), " "); strings.Contains(status, text) {
			return nil
		}
		store, _ := l.Gausskit(h, "store", "status")
		if strings.Contains(strings.Join(strings.Fields(store), " "), "no leader can be elected; run gausskit store recover") {
			l.Note("%s\n%s", status, store)
			l.Expect(h, 0, "recovered the store", "store", "recover", "--yes")
		}
		testbed.Wait(l.Context(), time.Second)
		return fmt.Errorf("%s\n%s", status, store)
	})
	return status
}

// TestHostsRestoredFromSnapshots restores two of three hosts, which then acknowledge writes on old
// data. When the third host returns, an operator must choose, and the chosen side keeps every row.
func TestHostsRestoredFromSnapshots(t *testing.T) {
	for name, c := range map[string]struct {
		durability             string
		failover, keepRestored bool
		together               bool // the third host returns when the others restart, so the store needs a recovery
	}{
		"quorum-failover": {"{k: 1, quorum: true}", true, false, true},
		"lease":           {"{k: 1}", false, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			if l == nil {
				return
			}
			for _, h := range l.Hosts {
				l.write(h, l.memberFile(), "{k: 1, quorum: true}", c.durability)
			}
			l.Boot(l.Hosts...)
			l.healthy(l.Hosts...)
			l.conn = l.connTo(l.Hosts...)
			l.Table(l.conn, table)
			shared := l.insert(1, 5)

			restored := l.Others(l.primary())
			current := restored[0]
			restored[0] = l.primary()
			l.PowerOff(l.Hosts...)
			for _, h := range restored {
				l.MustRun(exec.Command("cp", "-a", h.Dir, h.Dir+".snapshot"))
			}
			l.Boot(l.Hosts...)
			l.healthy(l.Hosts...)
			if c.failover {
				l.makePrimary(current)
			}
			want := l.insert(1000, 220)

			l.PowerOff(l.Hosts...)
			for _, h := range restored {
				l.Must(os.RemoveAll(h.Dir))
				l.Must(os.Rename(h.Dir+".snapshot", h.Dir))
			}
			l.Boot(restored...)
			all := l.conn
			l.conn = l.connTo(restored...)
			onOldData := l.insert(2000, 40)
			l.conn = all
			chosen := current
			if c.keepRestored {
				chosen, want = l.primary(), onOldData
			}
			if c.together {
				l.PowerOff(restored...)
			} else {
				l.Boot(current)
				l.recoverUntil(current, `"gausskit failover --force `+current.Name+`"`)
				l.PowerOff(l.Hosts...)
			}
			l.Boot(current)
			l.Boot(restored...)
			l.Note("%s", l.recoverUntil(current, `"gausskit failover --force `+current.Name+`"`))
			if p := l.primary(); p != nil {
				t.Fatalf("%s is primary before an operator has chosen", p.Name)
			}
			l.AwaitOutput(current, 0, "", "failover", "--force", chosen.Name, "--yes")
			l.healthy(l.Hosts...)
			l.awaitRowsEverywhere(slices.Concat(shared, want, l.insert(3000, 1)))
			l.Expect(current, 0, "lacks WAL of", "history")
		})
	}
}

// TestStoreRecoveredOnAnOutdatedMember recovers the store on a former primary that was down while its
// successor acknowledged writes. Its saved records are as old as the store's, so only the recovery
// itself can prevent it from resuming.
func TestStoreRecoveredOnAnOutdatedMember(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	l.create()
	l.healthy(l.Hosts...)
	outdated := l.primary()
	others := l.Others(outdated)
	l.PowerOff(outdated)
	l.verify("a failover")
	l.PowerOff(others...)

	l.Boot(outdated)
	l.AwaitOutput(outdated, 0, "recovered the store", "store", "recover", "--yes")
	l.recoverUntil(outdated, "which may have newer data")
	l.Expect(outdated, 3, "refused", "failover", outdated.Name, "--yes")

	l.Boot(others...)
	l.healthy(l.Hosts...)
	l.verify("the other hosts returned")
}

// awaitRowsEverywhere waits until every host has exactly the given rows.
func (l *lab) awaitRowsEverywhere(want []int64) {
	l.Helper()
	for _, h := range l.Hosts {
		own := l.connTo(h)
		own.ValidateConnect = nil
		l.Await("the rows of "+h.Name, func() error {
			if got := l.rows(own); !slices.Equal(got, want) {
				return fmt.Errorf("got %v, want %v", got, want)
			}
			return nil
		})
	}
}
