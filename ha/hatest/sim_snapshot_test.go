// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// snapshotLab restores simulated hosts from snapshots. Restored hosts cannot avoid breaking the
// simulator's rules, so the lab ignores the judge and compares rows itself.
type snapshotLab struct {
	*testing.T
	*Cluster
	disks   []database
	records []*ha.Cluster
}

func (l *snapshotLab) do(commands ...string) {
	l.Helper()
	for _, command := range commands {
		if err := l.Do(command); err != nil {
			l.Fatal(err)
		}
	}
}

func (l *snapshotLab) pass(d time.Duration) {
	for end := l.now + int64(d); l.now < end; {
		l.judge.broken = ""
		l.runUntil(end, nil)
	}
	l.judge.broken = ""
}

func (l *snapshotLab) snapshot() {
	for _, m := range l.members {
		disk := *m.db
		disk.log, disk.waiting = slices.Clone(disk.log), nil
		disk.crash()
		l.disks, l.records = append(l.disks, disk), append(l.records, m.saved)
	}
	l.backUpStore()
}

func (l *snapshotLab) restore(m *member) {
	served := m.db.served + 1
	*m.db, m.saved = l.disks[m.i], l.records[m.i]
	m.db.served = served
}

// beginRecovery marks the store's records, as "gausskit store recover" does.
func (l *snapshotLab) beginRecovery(by *member) {
	ops, err := l.keys.BeginRecovery(l.store.tree.Load(l.keys.State()), by.name, time.Unix(0, l.now))
	if err != nil {
		l.Fatal(err)
	}
	l.commit(dcs.Txn{Then: ops})
}

// rowsOf returns the acknowledged rows in a member's data.
func (l *snapshotLab) rowsOf(m *member) map[int32]bool {
	rows := map[int32]bool{}
	for _, r := range m.db.log {
		if l.writer.rows[r.row].acked {
			rows[r.row] = true
		}
	}
	return rows
}

func (l *snapshotLab) has(m *member, rows map[int32]bool, when string) {
	l.Helper()
	now, missing := l.rowsOf(m), 0
	for row := range rows {
		if !now[row] {
			missing++
		}
	}
	if missing > 0 {
		l.failf("%s: %s lacks %d of %d acknowledged rows", when, m.name, missing, len(rows))
	}
}

func (l *snapshotLab) failf(format string, args ...any) {
	l.Helper()
	story := slices.DeleteFunc(l.Trace(), func(line string) bool { return strings.Contains(line, "BROKEN") })
	l.Fatalf("%s\nend of the trace:\n%s", fmt.Sprintf(format, args...), strings.Join(story[max(0, len(story)-45):], "\n"))
}

// choose forces a failover, and checks that all members then follow the chosen one and have its rows.
func (l *snapshotLab) choose(chosen *member, rows map[int32]bool) {
	l.Helper()
	l.do("failover " + string(chosen.name) + " force")
	l.pass(45 * time.Second)
	for _, m := range l.members {
		if l.Primary() != chosen.name || (m != chosen && m.stream.up != chosen) {
			l.failf("after choosing %s: the primary is %q, and %s does not stream", chosen.name, l.Primary(), m.name)
		}
		l.has(m, rows, "after the choice")
	}
}

// loseTwoHosts cuts the power, restores all hosts but one from snapshots, and returns that one.
func loseTwoHosts(t *testing.T, seed uint64, quorum bool, survivor string) (l *snapshotLab, current *member, restored []*member) {
	return loseTwoHostsWith(t, seed, ha.Durability{K: 1, Quorum: quorum}, survivor)
}

func loseTwoHostsWith(t *testing.T, seed uint64, durability ha.Durability, survivor string) (l *snapshotLab, current *member, restored []*member) {
	set := ha.Settings{FailoverLimit: -1, Durability: durability}
	l = &snapshotLab{T: t, Cluster: NewCluster(Options{Seed: seed, Members: 3, Trace: true, Settings: set, NoClaim: seed%2 == 0, WriteEvery: 200 * time.Millisecond})}
	l.do("settle 1m", "run 3s")
	l.snapshot()
	if survivor == "successor" {
		l.do("crash primary", "run 10s", "restart all", "settle 1m")
	}
	l.do("run 10s")
	current = l.member(l.inRole(survivor != "standby"))
	l.do("crash all")
	for _, m := range l.members {
		if m != current {
			l.restore(m)
			restored = append(restored, m)
		}
	}
	return l, current, restored
}

func eachSnapshotCase(t *testing.T, f func(t *testing.T, seed uint64, quorum bool, survivor string)) {
	for i, survivor := range []string{"standby", "primary", "successor"} {
		for _, seed := range longtest.Size([]uint64{uint64(i)}, []uint64{0, 1, 2, 3}) {
			quorum := seed < 2
			t.Run(fmt.Sprintf("%s/quorum=%v/seed=%d", survivor, quorum, seed), func(t *testing.T) { f(t, seed, quorum, survivor) })
		}
	}
}

// TestRestoredHostsNeedAnOperator checks that neither side's writes are discarded before an operator
// has chosen, whichever copy of the store survives, and that the chosen side keeps all of its rows.
func TestRestoredHostsNeedAnOperator(t *testing.T) {
	for _, store := range []string{"restored", "recovered", "recovered before the conflict", "marked", "marked before the conflict", "empty"} {
		for _, keep := range []string{"current", "restored"} {
			t.Run(store+"/keep "+keep, func(t *testing.T) {
				if store != "restored" {
					longtest.Skip(t, "simulates many restores")
				}
				eachSnapshotCase(t, func(t *testing.T, seed uint64, quorum bool, survivor string) {
					l, current, restored := loseTwoHosts(t, seed, quorum, survivor)
					newest := l.store.tree.Backup()
					l.do("restore-store", "restart "+string(restored[0].name), "restart "+string(restored[1].name))
					l.pass(30 * time.Second)
					other := l.member(l.Primary())
					if other == nil {
						l.failf("the restored hosts have no primary, so the test checks nothing")
					}
					rows := map[*member]map[int32]bool{current: l.rowsOf(current), other: l.rowsOf(other)}
					if !strings.HasSuffix(store, "before the conflict") {
						l.Restart(current.name)
						l.pass(10 * time.Second)
					}
					if store != "restored" {
						l.do("crash all")
						if l.store.backup = newest; store == "empty" {
							l.wipeStore()
						} else {
							l.restoreStore()
						}
						if strings.HasPrefix(store, "marked") {
							l.beginRecovery(current)
						}
						l.Restart(current.name)
						l.pass(15 * time.Second)
						l.do("restart all")
					}
					l.pass(45 * time.Second)
					for m := range rows {
						l.has(m, rows[m], "before the choice")
						if !l.Records().Member(m.name).Status.Running {
							l.failf("the server of %s is stopped, want it running so that its rows can be compared", m.name)
						}
					}
					choices := l.forcedFailovers()
					if l.Primary() != "" || len(choices) != 2 || !slices.Contains(choices, current.name) {
						l.failf("primary %q and forced failovers to %v, want no primary and both choices", l.Primary(), choices)
					}
					chosen := map[string]*member{"current": current, "restored": other}[keep]
					l.choose(chosen, rows[chosen])
				})
			})
		}
	}
}

// TestBlankReplacementKeepsTheConfirmedPosition replaces a standby's disk. Its copy may come from an old
// backup, so its status must still show how far the lost disk had confirmed writes.
func TestBlankReplacementKeepsTheConfirmedPosition(t *testing.T) {
	set := ha.Settings{Durability: ha.Durability{K: 1, Quorum: true}}
	l := &snapshotLab{T: t, Cluster: NewCluster(Options{Seed: 1, Members: 3, Trace: true, Settings: set, WriteEvery: 200 * time.Millisecond})}
	l.do("settle 1m", "run 5s")
	m := l.member(l.inRole(false))
	l.do("crash "+string(m.name), "run 10s")
	had := l.Records().Member(m.name).Status.Applied
	*m.db, m.saved = database{name: m.name, data: ha.DataNone, served: m.db.served + 1}, nil
	l.SlowDisk(m.name, 50)
	l.Restart(m.name)
	l.pass(time.Second)
	if s := l.Records().Member(m.name).Status; s.State != ha.StateRebuilding || had == 0 || s.Reached.LSN != had {
		l.failf("%s is %s and has reached %v, want it rebuilding with %v", m.name, s.State, s.Reached.LSN, had)
	}
}

// TestRestoredHostsAreNotElectedInACurrentStore checks a store that was not restored with the hosts.
func TestRestoredHostsAreNotElectedInACurrentStore(t *testing.T) {
	eachSnapshotCase(t, func(t *testing.T, seed uint64, quorum bool, survivor string) {
		l, current, restored := loseTwoHosts(t, seed, quorum, survivor)
		rows := l.rowsOf(current)
		l.pass(20 * time.Second)
		l.do("restart "+string(restored[0].name), "restart "+string(restored[1].name))
		began := len(l.Trace())
		l.pass(time.Minute)
		if l.Primary() != "" {
			l.failf("%s is primary, although the store shows that it has lost WAL", l.Primary())
		}
		if n := strings.Count(strings.Join(l.Trace()[began:], "\n"), "orders detach"); n > 30 {
			l.failf("%d detach actions in a minute, want at most 30", n)
		}
		l.Restart(current.name)
		l.pass(time.Minute)
		if survivor == "standby" { // no member can vouch for the last writes
			if why := l.Failover(current.name, false); !strings.Contains(why, string(current.name)+" has the most WAL") {
				l.failf("a failover without force is answered with %q, want a refusal that names %s", why, current.name)
			}
			l.do("failover " + string(current.name) + " force")
			l.pass(time.Minute)
		}
		if l.Primary() != current.name {
			l.failf("the primary is %q, want %s", l.Primary(), current.name)
		}
		for _, m := range l.members {
			l.has(m, rows, "at the end")
		}
	})
}

// TestElectionsDoNotPostponeARejoin blocks the WAL of the only voting standby, which cannot be
// promoted. Its elections fail one after the other, and must leave time for a rejoin.
func TestElectionsDoNotPostponeARejoin(t *testing.T) {
	o := Options{Seed: 1, Members: 2, Trace: true, Tags: map[ha.MemberID]ha.Tags{"m2": {NeverPromote: true}}}
	o.Settings.Durability = ha.Durability{K: 1, Quorum: true}
	l := &snapshotLab{T: t, Cluster: NewCluster(o)}
	l.do("settle 1m", "run 3s", "quiet-log m2 on")
	if !l.runUntil(l.now+int64(3*ha.DefaultRejoinAfter), func() bool { return l.State("m2") == ha.StateRebuilding }) {
		l.failf("m2 has not begun to rejoin after %v without WAL", 3*ha.DefaultRejoinAfter)
	}
}

func TestCauseAfterAPowerLoss(t *testing.T) {
	l := &snapshotLab{T: t, Cluster: NewCluster(Options{Seed: 1, Members: 3, Trace: true})}
	l.do("settle 1m", "crash all", "restart all", "settle 1m")
	if got, want := l.Records().Reign.Cause, "server was down"; got != want {
		l.failf("the cause is %q, want %q", got, want)
	}
}

// TestSwitchoverCountsTheShutdown checks that the time of a switchover includes a slow shutdown, in
// which the standbys still hear from the primary.
func TestSwitchoverCountsTheShutdown(t *testing.T) {
	l := &snapshotLab{T: t, Cluster: NewCluster(Options{Seed: 1, Members: 3, Trace: true})}
	l.do("settle 1m")
	old := l.Primary()
	l.do("switchover")
	l.runUntil(l.now+int64(time.Minute), func() bool { return l.State(old) == ha.StateDemoting })
	began := l.Now()
	l.runUntil(l.now+int64(time.Minute), func() bool { return l.Records().Reign.Released })
	shutdown := l.Now() - began - 50*time.Millisecond // less the time to release the leader lock
	l.do("settle 1m")
	if took := l.member(l.Primary()).machine.Took.Phases; took.Detected < shutdown {
		l.failf("the phases are %+v, want at least %v for the shutdown", took, shutdown)
	}
}

// TestSnapshotsFromBeforeSynchronousReplication restores two hosts and a store that still allow a loss.
func TestSnapshotsFromBeforeSynchronousReplication(t *testing.T) {
	l := &snapshotLab{T: t, Cluster: NewCluster(Options{Seed: 1, Members: 3, Trace: true, WriteEvery: 200 * time.Millisecond})}
	l.do("settle 1m", "run 3s")
	l.snapshot()
	l.do("sync 1", "run 20s")
	current, last := l.member(l.inRole(false)), l.member(l.Primary())
	rows := l.rowsOf(current)
	l.do("crash all", "restore-store")
	for _, m := range l.members {
		if m != current {
			l.restore(m)
		}
		if m != current && m != last {
			l.Restart(m.name)
		}
	}
	l.pass(30 * time.Second)
	if l.Primary() == "" {
		l.failf("the restored hosts have no primary, so the test checks nothing")
	}
	l.do("restart all")
	l.pass(time.Minute)
	l.has(current, rows, "before the choice")
	l.choose(current, rows)
}

// forcedFailovers returns the members to which the remedies offer a forced failover.
func (l *snapshotLab) forcedFailovers() (choices []ha.MemberID) {
	for _, r := range ha.StatusOf(clusterName, l.Records()).Advice {
		if o := r.Steps[0].Order; o != nil && o.Kind == ha.OrderFailover && o.Force {
			choices = append(choices, o.To)
		}
	}
	return choices
}
