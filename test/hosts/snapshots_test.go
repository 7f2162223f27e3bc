// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/test/testbed"
)

// connTo returns the settings for a connection to whichever of the hosts accepts writes.
func (l *lab) connTo(hosts ...*host) *pgx.ConnConfig {
	var addresses []string
	for _, h := range hosts {
		addresses = append(addresses, h.Addr+":5432")
	}
	cfg, err := pgx.ParseConfig("postgres://app@" + strings.Join(addresses, ",") + "/orders?sslmode=disable&target_session_attrs=read-write&connect_timeout=1")
	must(l, err)
	cfg.Password = appPassword
	return cfg
}

// insert commits n rows, numbered from first, at a pace that spans several heartbeats.
func (l *lab) insert(first, n int64) (acknowledged []int64) {
	for row := first; row < first+n; row++ {
		l.ask(l.conn, func(conn *pgx.Conn) error {
			_, err := conn.Exec(l.Context(), "INSERT INTO "+table+" VALUES ($1) ON CONFLICT DO NOTHING", row)
			return err
		})
		acknowledged = append(acknowledged, row)
		testbed.Wait(l.Context(), 100*time.Millisecond)
	}
	return acknowledged
}

// recoverUntil follows the advice to recover the store until the status shows the given text.
func (l *lab) recoverUntil(h *host, text string) string {
	l.Helper()
	for until := time.Now().Add(patience); ; testbed.Wait(l.Context(), time.Second) {
		status, _ := l.run(h, "status")
		if status = strings.Join(strings.Fields(status), " "); strings.Contains(status, text) {
			return status
		}
		store, _ := l.run(h, "store", "status")
		if strings.Contains(strings.Join(strings.Fields(store), " "), "no leader can be elected; run gausskit store recover") {
			l.note("%s\n%s", status, store)
			l.expect(h, 0, "recovered the store", "store", "recover", "--yes")
		}
		if time.Now().After(until) {
			l.Fatalf("the status lacks %q:\n%s\n%s", text, status, store)
		}
	}
}

// TestHostsRestoredFromSnapshots restores two of three hosts, which then acknowledge writes on old
// data. When the third host returns, an operator must choose, and the chosen side keeps every row.
func TestHostsRestoredFromSnapshots(t *testing.T) {
	for name, c := range map[string]struct {
		durability             string
		failover, keepRestored bool
		together               bool // the third host returns when the others restart, so the store needs a recovery
	}{
		"quorum":          {"{k: 1, quorum: true}", false, false, false},
		"quorum-failover": {"{k: 1, quorum: true}", true, false, true},
		"lease":           {"{k: 1}", false, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			if l == nil {
				return
			}
			for _, h := range l.hosts {
				l.write(h, l.memberFile(), "{k: 1, quorum: true}", c.durability)
			}
			l.boot(l.hosts...)
			l.healthy(l.hosts...)
			l.conn = l.connTo(l.hosts...)
			l.ask(l.conn, func(conn *pgx.Conn) error {
				_, err := conn.Exec(l.Context(), "CREATE TABLE IF NOT EXISTS "+table+" (n bigint PRIMARY KEY)")
				return err
			})
			shared := l.insert(1, 5)

			restored := slices.DeleteFunc(slices.Clone(l.hosts), func(h *host) bool { return h == l.primary() })
			current := restored[0]
			restored[0] = l.primary()
			l.powerOff(l.hosts...)
			for _, h := range restored {
				if out, err := exec.Command("cp", "-a", h.dir, h.dir+".snapshot").CombinedOutput(); err != nil {
					t.Fatalf("cp: %v: %s", err, out)
				}
			}
			l.boot(l.hosts...)
			l.healthy(l.hosts...)
			if c.failover {
				l.makePrimary(current)
			}
			want := l.insert(1000, 220)

			l.powerOff(l.hosts...)
			for _, h := range restored {
				must(t, os.RemoveAll(h.dir))
				must(t, os.Rename(h.dir+".snapshot", h.dir))
			}
			l.boot(restored...)
			all := l.conn
			l.conn = l.connTo(restored...)
			onOldData := l.insert(2000, 40)
			l.conn = all
			chosen := current
			if c.keepRestored {
				chosen, want = l.primary(), onOldData
			}
			if c.together {
				l.powerOff(restored...)
			} else {
				l.boot(current)
				l.recoverUntil(current, `"gausskit failover --force `+current.name+`"`)
				l.powerOff(l.hosts...)
			}
			l.boot(current)
			l.boot(restored...)
			l.note("%s", l.recoverUntil(current, `"gausskit failover --force `+current.name+`"`))
			if p := l.primary(); p != nil {
				t.Fatalf("%s is primary before an operator has chosen", p.name)
			}
			l.await(current, 0, "", "failover", "--force", chosen.name, "--yes")
			l.healthy(l.hosts...)
			want = slices.Concat(shared, want, l.insert(3000, 1))
			for _, h := range l.hosts {
				own := l.connTo(h)
				own.ValidateConnect = nil
				for until := time.Now().Add(patience); ; testbed.Wait(t.Context(), lookPause) {
					got := slices.Sorted(slices.Values(l.rows(own)))
					if slices.Equal(got, want) {
						break
					}
					if time.Now().After(until) {
						t.Fatalf("%s has the rows %v, want %v", h.name, got, want)
					}
				}
			}
			l.expect(current, 0, "lacks WAL of", "history")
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
	l.healthy(l.hosts...)
	outdated := l.primary()
	others := slices.DeleteFunc(slices.Clone(l.hosts), func(h *host) bool { return h == outdated })
	l.powerOff(outdated)
	l.verify("a failover")
	l.powerOff(others...)

	l.boot(outdated)
	l.await(outdated, 0, "recovered the store", "store", "recover", "--yes")
	l.recoverUntil(outdated, "which may have newer data")
	l.expect(outdated, 3, "refused", "failover", outdated.name, "--yes")

	l.boot(others...)
	l.healthy(l.hosts...)
	l.verify("the other hosts returned")
}
