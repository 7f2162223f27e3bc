// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
)

// wipeStore replaces etcd with an empty one at the same address.
func (s *site) wipeStore() {
	s.Helper()
	s.store.Stop()
	s.Must(os.RemoveAll(s.Path("etcd")))
	s.Must(s.store.Restart(s.Context()))
}

// crash kills the managers and servers of the given members without a clean shutdown.
func (s *site) crash(hosts ...*host) {
	s.Helper()
	s.Kill(hosts...)
	for _, h := range hosts {
		s.SignalServer(syscall.SIGQUIT, h)
		s.Until("the end of the server of "+h.Name, func() bool {
			_, err := h.ReadPID()
			return errors.Is(err, os.ErrNotExist)
		})
	}
}

// withRows starts a cluster, writes rows 1 to 3, and returns its primary and its standbys.
func withRows(t *testing.T, settings string) (s *site, primary *host, standbys []*host) {
	s = newSite(t, settings)
	primary = s.addRows()
	return s, primary, s.Others(primary)
}

// addRows creates the table t with three rows, and returns the primary.
func (s *site) addRows() *host {
	s.primary(nil, 2)
	s.Table(s.app, "t")
	for row := 1; row <= 3; row++ {
		s.write(row)
	}
	return s.primary(nil, 2)
}

// waitsFor waits for an alarm that contains text, and fails if a member is promoted instead.
func (s *site) waitsFor(text string) {
	s.Helper()
	s.AwaitStatus(s.admin, "the alarm "+text, func(status ha.ClusterStatus) bool {
		if status.Primary != "" {
			s.Fatalf("%s became primary in term %d", status.Primary, status.Term)
		}
		return alarmSays(text)(status)
	})
}

func recordsFile(h *host) string { return h.Data + ".run/records.json" }

// awaitSaved waits until a member's saved records contain a text.
func (s *site) awaitSaved(h *host, text string) {
	s.Helper()
	s.Until(text+" in the saved records of "+h.Name, func() bool {
		saved, _ := os.ReadFile(recordsFile(h)) // the file may not exist yet
		return strings.Contains(string(saved), text)
	})
}

// forceFailover waits until a member can be promoted by force, and runs the command on a host.
func (s *site) forceFailover(on, to *host) {
	s.Helper()
	s.Until("a plan that promotes "+to.Name, func() bool {
		plan, err := s.admin.Plan(s.Context(), ha.Order{Kind: ha.OrderFailover, To: to.ID(), Force: true})
		return err == nil && plan.Refused == ""
	})
	s.Expect(on, 0, "", "failover", "--force", to.Name, "--yes")
}

func TestStoreIsWipedUnderRunningManagers(t *testing.T) {
	s, primary, _ := withRows(t, quorumMode)
	s.Expect(primary, 0, "", "edit-config", "--set", "maxLag=3MiB", "--yes")
	for _, h := range s.Hosts {
		s.awaitSaved(h, `"changes"`)
	}
	before, server := s.status(), s.ServerPID(primary)
	s.wipeStore()
	s.write(4)
	s.healed(before.Term)
	s.hasRows(4)
	if after := s.status(); after.Primary != primary.ID() || s.ServerPID(primary) != server || after.Settings != before.Settings {
		t.Errorf("primary %s, server %d, settings %+v; want %s, %d, %+v", after.Primary, s.ServerPID(primary), after.Settings, primary, server, before.Settings)
	}
}

// TestMoveToAnotherStore migrates a cluster to another store, standbys first, so that both stores
// are in use at once. One case runs without local copies of the cluster records, as happens
// immediately after an upgrade.
func TestMoveToAnotherStore(t *testing.T) {
	for _, saved := range []bool{true, false} {
		t.Run(fmt.Sprint("saved=", saved), func(t *testing.T) {
			s, primary, standbys := withRows(t, quorumMode)
			s.Expect(primary, 0, "", "pause", "--reason", "new etcd", "--yes")
			server, term := s.ServerPID(primary), s.status().Term
			other := s.StartEtcd("new", "")
			move := func(h *host) {
				s.Stop(syscall.SIGUSR1, h)
				s.Configure(h, s.Replace(s.ReadFile(h.File), s.store.Endpoints()[0], other.Endpoints()[0]))
				if !saved {
					s.Must(os.RemoveAll(recordsFile(h)))
				}
				s.Start(h)
			}

			move(standbys[0])
			s.openAdmin(standbys[0])
			alarm := "has a standby's data and no saved records"
			if saved {
				alarm = "Waiting for "
			} else {
				term = 0
			}
			s.waitsFor(alarm)
			s.write(4)
			move(standbys[1])
			s.write(5)
			s.waitsFor(alarm)
			move(primary)
			s.write(6)
			s.primary(nil, 2)
			if saved {
				s.Expect(primary, 0, "", "resume", "--yes")
			}
			s.healed(term)
			s.hasRows(6)
			if now := s.host(s.status().Primary); now != primary || s.ServerPID(primary) != server {
				t.Errorf("%s is primary with server %d, want %s with %d", now, s.ServerPID(primary), primary, server)
			}
			s.stopInTurn()
		})
	}
}

// staleStandbyBootsFirst stops a standby after three of five rows have been written. It then kills
// the other members, wipes the store, and starts only the stale standby.
func staleStandbyBootsFirst(t *testing.T, settings string) (s *site, stale *host, others []*host) {
	s, primary, standbys := withRows(t, settings)
	stale, others = standbys[0], []*host{standbys[1], primary}
	s.crash(stale)
	s.write(4)
	s.write(5)
	s.crash(others...)
	s.wipeStore()
	s.Start(stale)
	s.waitsFor("Waiting for ")
	return s, stale, others
}

func TestStoreIsWipedDuringPowerLoss(t *testing.T) {
	for mode, settings := range map[string]string{"quorum": quorumMode, "lease": "durability: {k: 1}, ttl: 20s, heartbeat: 1s, storeLimit: 2s"} {
		t.Run(mode, func(t *testing.T) {
			s, _, others := staleStandbyBootsFirst(t, settings)
			s.Start(others[0])
			s.waitsFor("Waiting for " + others[1].Name + ",")
			s.Start(others[1])
			s.write(6)
			s.healed(1)
			s.hasRows(6)
			if loss := s.status().Reign.Loss; loss.Kind != ha.LossSafe {
				t.Errorf("loss is %v, want safe", loss)
			}
		})
	}
}

func TestForcedFailoverEndsTheWaitForALostMember(t *testing.T) {
	s, stale, others := staleStandbyBootsFirst(t, quorumMode)
	s.Start(others[0])
	s.waitsFor("Waiting for " + others[1].Name + ",")
	s.forceFailover(stale, others[0])
	s.write(6)
	s.hasRows(6)
	if r := s.status().Reign; r.Loss.Kind != ha.LossUnknown || r.Term < 100 {
		t.Errorf("term %d with loss %v, want a gap and unknown", r.Term, r.Loss)
	}
	s.Start(others[1])
	s.healed(100)
}

// TestEmptyDiskArrivesFirst lets a host with an empty disk start first after the store was wiped,
// so that it initializes a new database. The test then recovers by following the advice in the
// resulting alarm.
func TestEmptyDiskArrivesFirst(t *testing.T) {
	s, primary, standbys := withRows(t, quorumMode)
	replaced := standbys[0]
	s.crash(primary, standbys[0], standbys[1])
	s.Must(errors.Join(os.RemoveAll(replaced.Data), os.RemoveAll(replaced.Data+".run")))
	s.wipeStore()
	s.Start(standbys[0])
	s.primary(nil, 0)
	s.Start(primary)
	s.awaitAlarm(ha.AlarmDatabaseReplaced, true)

	s.Stop(syscall.SIGTERM, primary)
	s.Stop(syscall.SIGTERM, standbys[0])
	s.Await("forget", func() error { return s.admin.Forget(s.Context(), "orders") })
	s.Must(os.RemoveAll(replaced.Data))
	s.Start(primary)
	s.Start(standbys[1])
	s.waitsFor("Waiting for " + standbys[0].Name + ",")
	s.Start(standbys[0])
	s.write(4)
	s.healed(1)
	s.hasRows(4)
}

// TestForgetVoidsSavedRecords verifies that members do not recreate a cluster after it has been
// deliberately removed from the store, whether their data directories are empty or hold old data.
func TestForgetVoidsSavedRecords(t *testing.T) {
	s, primary, standbys := withRows(t, quorumMode)
	forget := func() {
		for _, h := range append(standbys, primary) {
			s.Stop(syscall.SIGTERM, h)
		}
		s.Await("forget", func() error { return s.admin.Forget(s.Context(), "orders") })
	}
	forget()
	s.Start(primary)
	s.primary(nil, 0)
	s.Start(standbys[0])
	s.Start(standbys[1])
	s.healed(0)
	s.hasRows(3)

	old := s.status().SystemID
	forget()
	for _, h := range s.Hosts {
		s.Must(os.RemoveAll(h.Data))
		s.Start(h)
	}
	s.healed(0)
	if s.status().SystemID == old {
		t.Errorf("the cluster still has database %s", old)
	}
}

// TestForgetReportsLoweredDurability starts over with member files that lack the cluster's synchronous replication.
func TestForgetReportsLoweredDurability(t *testing.T) {
	s, primary, standbys := withRows(t, quorumMode)
	alarms := func(want int) {
		t.Helper()
		s.AwaitStatus(s.admin, fmt.Sprint(want, " alarms about the durability"), func(status ha.ClusterStatus) bool {
			return status.Primary != "" && strings.Count(strings.Join(status.Alarms(), "\n"), "durability.k 1 instead of 2") == want
		})
	}
	s.Expect(primary, 0, "", "edit-config", "--set", "durability.k=2", "--yes")
	for _, h := range s.Hosts {
		s.awaitSaved(h, `"k":2`)
	}
	for _, h := range append(standbys, primary) {
		s.Stop(syscall.SIGTERM, h)
	}
	s.Await("forget", func() error { return s.admin.Forget(s.Context(), "orders") })
	for _, h := range append([]*host{primary}, standbys...) {
		s.Start(h)
	}
	alarms(3)
	s.awaitSaved(standbys[0], `"forgotten"`)
	s.Stop(syscall.SIGUSR1, standbys[0])
	s.Must(os.Remove(standbys[1].Data + ".run/former-durability.json"))
	s.Start(standbys[0])
	s.primary(nil, 2)
	alarms(2)
	s.Expect(primary, 0, "", "edit-config", "--set", "durability.k=2", "--yes")
	alarms(0)
}

// TestLoweredDurabilityIsReportedWithoutSavedRecords deletes the saved records, as a rename with the embedded store requires.
func TestLoweredDurabilityIsReportedWithoutSavedRecords(t *testing.T) {
	s, primary, standbys := withRows(t, quorumMode)
	s.Expect(primary, 0, "", "edit-config", "--set", "durability.k=2", "--yes")
	for _, h := range append(standbys, primary) {
		s.awaitSaved(h, `"k":2`)
		s.Stop(syscall.SIGTERM, h)
		s.Must(os.Remove(h.Data + ".run/records.json"))
	}
	s.Await("forget", func() error { return s.admin.Forget(s.Context(), "orders") })
	for _, h := range append([]*host{primary}, standbys...) {
		s.Start(h)
	}
	s.AwaitStatus(s.admin, "an alarm about the durability", func(status ha.ClusterStatus) bool {
		return strings.Contains(strings.Join(status.Alarms(), "\n"), "durability.k 1 instead of 2")
	})
}

// awaitReplication waits until a standby streams from the primary and has all its current WAL.
func (s *site) awaitReplication(standby, primary *host) {
	s.Helper()
	var text string
	s.InSession(s.app, func(conn *pgx.Conn) error {
		return conn.QueryRow(s.Context(), "SELECT pg_current_wal_lsn()::text").Scan(&text)
	})
	lsn, err := ha.ParseLSN(text)
	s.Must(err)
	s.AwaitStatus(s.admin, "replication to "+standby.Name, func(status ha.ClusterStatus) bool {
		return slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool {
			return m.Name == standby.ID() && m.Status.Streaming && m.Status.Upstream == primary.ID() && m.Status.LSN >= lsn
		})
	})
}

// TestBothSidesAcknowledgedAfterASnapshot restores the store from a snapshot and first starts a
// stale standby, which cannot tell that the snapshot is outdated. That member and the rest of the
// cluster end up with different rows on the same timeline number.
func TestBothSidesAcknowledgedAfterASnapshot(t *testing.T) {
	for _, keep := range []string{"real", "stale"} {
		t.Run(keep, func(t *testing.T) {
			s, first, standbys := withRows(t, "ttl: 10s, heartbeat: 2s, storeLimit: 1s")
			stale, second := standbys[0], standbys[1]
			s.awaitReplication(stale, first)
			s.crash(stale)
			restore := s.backUp()
			s.write(4)
			s.Until("a switchover", func() bool {
				_, err := s.admin.Switchover(s.Context(), second.ID())
				return err == nil || s.status().Primary == second.ID()
			})
			s.awaitReplication(first, second)
			for row := 5; row <= 20; row++ {
				s.write(row)
			}
			s.awaitSaved(second, `"cause":"switchover"`)
			s.crash(first, second)
			restore()
			s.Start(stale)
			s.write(100)
			s.Start(second)
			s.Start(first)
			s.AwaitStatus(s.admin, "the alarm", alarmSays("both may have acknowledged writes"))

			winner, loser, rows := second, stale, 20
			if keep == "stale" {
				winner, loser, rows = stale, second, 4
			}
			s.forceFailover(winner, winner)
			s.primary(loser, 2)
			s.healed(100)
			s.hasRows(rows)
			if saved, _ := filepath.Glob(filepath.Join(loser.Data+".run", "saved-wal", "*", "0*[0-9A-F]")); len(saved) == 0 {
				t.Errorf("%s has saved no WAL", loser)
			}
			s.Expect(winner, 0, "", "switchover", loser.Name, "--yes")
			s.hasRows(rows)
		})
	}
}
