// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/test/etcdtest"
)

const quorumMode = "durability: {k: 1, quorum: true}"

// wipeStore replaces etcd with an empty one at the same address.
func (s *site) wipeStore() {
	s.Helper()
	s.store.Stop()
	must(s, os.RemoveAll(filepath.Join(s.dir, "e0")))
	must(s, s.store.Restart(s.ctx))
}

// powerOff kills the managers and servers of the given members without a clean shutdown.
func (s *site) powerOff(names ...ha.MemberID) {
	s.Helper()
	for _, name := range names {
		must(s, s.members[name].cmd.Process.Kill())
	}
	for _, name := range names {
		p, server := s.members[name], s.serverPID(name)
		if exit := new(*exec.ExitError); !errors.As(p.cmd.Wait(), exit) {
			s.Fatalf("the manager of %s was not killed", name)
		}
		p.cmd = nil
		must(s, syscall.Kill(server, syscall.SIGQUIT))
		s.eventually("the end of the server of "+string(name), func() bool {
			_, err := os.Stat(filepath.Join(p.data, "postmaster.pid"))
			return errors.Is(err, os.ErrNotExist)
		})
	}
}

// withRows starts a cluster, writes rows 1 to 3, and returns its primary and its standbys.
func withRows(t *testing.T, settings string) (s *site, primary ha.MemberID, standbys []ha.MemberID) {
	s = newSite(t, settings)
	s.primary("", 2)
	s.eventually("the table", func() bool {
		conn, err := s.connect()
		if err != nil {
			return false
		}
		defer conn.Close(s.ctx)
		_, err = conn.Exec(s.ctx, "CREATE TABLE IF NOT EXISTS t (row int PRIMARY KEY)")
		return err == nil
	})
	for row := 1; row <= 3; row++ {
		s.write(row)
	}
	primary = s.primary("", 2)
	for name := range s.members {
		if name != primary {
			standbys = append(standbys, name)
		}
	}
	return s, primary, standbys
}

func (s *site) status() (status ha.ClusterStatus) {
	s.Helper()
	s.eventually("a status", func() bool {
		var err error
		status, err = s.admin.Status(s.ctx)
		return err == nil
	})
	return status
}

// waitsFor waits for an alarm that contains text, and fails if a member is promoted instead.
func (s *site) waitsFor(text string) {
	s.Helper()
	s.eventually("the alarm "+text, func() bool {
		status := s.status()
		if status.Primary != "" {
			s.Fatalf("%s became primary in term %d", status.Primary, status.Term)
		}
		return strings.Contains(strings.Join(status.Alarms(), "\n"), text)
	})
}

func (s *site) recordsFile(name ha.MemberID) string {
	return filepath.Join(s.members[name].data+".run", "records.json")
}

// command runs gausskit with a member's configuration file.
func (s *site) command(name ha.MemberID, args ...string) {
	s.Helper()
	cmd := exec.Command(s.program, append(args, "-c", s.members[name].file)...)
	cmd.Env = append(os.Environ(), "APP_PASSWORD=of the app")
	if out, err := cmd.CombinedOutput(); err != nil {
		s.Fatalf("gausskit %s: %v: %s", strings.Join(args, " "), err, out)
	}
}

func TestStoreIsWipedUnderRunningManagers(t *testing.T) {
	s, primary, _ := withRows(t, quorumMode)
	s.command(primary, "edit-config", "--set", "maxLag=3MiB", "--yes")
	for name := range s.members {
		s.eventually("saved settings", func() bool {
			text, _ := os.ReadFile(s.recordsFile(name))
			return strings.Contains(string(text), `"changes"`)
		})
	}
	before, server := s.status(), s.serverPID(primary)
	s.wipeStore()
	s.write(4)
	s.healed(before.Term)
	s.hasRows(4)
	if after := s.status(); after.Primary != primary || s.serverPID(primary) != server || after.Settings != before.Settings {
		t.Errorf("primary %s, server %d, settings %+v; want %s, %d, %+v", after.Primary, s.serverPID(primary), after.Settings, primary, server, before.Settings)
	}
}

// TestMoveToAnotherStore migrates a cluster to another store, standbys first, so that both stores
// are in use at once. One case runs without local copies of the cluster records, as happens
// immediately after an upgrade.
func TestMoveToAnotherStore(t *testing.T) {
	for _, saved := range []bool{true, false} {
		t.Run(fmt.Sprint("saved=", saved), func(t *testing.T) {
			s, primary, standbys := withRows(t, quorumMode)
			s.command(primary, "pause", "--reason", "new etcd", "--yes")
			server, term := s.serverPID(primary), s.status().Term
			dir := filepath.Join(s.dir, "new")
			must(t, os.Mkdir(dir, 0o755))
			other, err := etcdtest.Start(t.Context(), dir)
			must(t, err)
			defer other.Stop()
			move := func(name ha.MemberID) {
				s.end(name, syscall.SIGUSR1)
				text, err := os.ReadFile(s.members[name].file)
				must(t, err)
				must(t, os.WriteFile(s.members[name].file, []byte(strings.Replace(string(text), s.store.Endpoints()[0], other.Endpoints()[0], 1)), 0o600))
				if !saved {
					must(t, os.RemoveAll(s.recordsFile(name)))
				}
				s.start(name)
			}

			move(standbys[0])
			cfg, err := member.Load(s.members[standbys[0]].file)
			must(t, err)
			store, err := member.OpenStore(&cfg, nil)
			must(t, err)
			defer store.Close()
			s.admin = ha.NewAdmin(store, "orders", "test")
			alarm := "start the manager of the former primary"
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
			s.primary("", 2)
			if saved {
				s.command(primary, "resume", "--yes")
			}
			s.healed(term)
			s.hasRows(6)
			if now := s.status().Primary; now != primary || s.serverPID(primary) != server {
				t.Errorf("%s is primary with server %d, want %s with %d", now, s.serverPID(primary), primary, server)
			}
			for name := range s.members {
				s.end(name, syscall.SIGTERM)
			}
		})
	}
}

// staleStandbyBootsFirst stops a standby after three of five rows have been written. It then kills
// the other members, wipes the store, and starts only the stale standby.
func staleStandbyBootsFirst(t *testing.T, settings string) (s *site, stale ha.MemberID, others []ha.MemberID) {
	s, primary, standbys := withRows(t, settings)
	stale, others = standbys[0], []ha.MemberID{standbys[1], primary}
	s.powerOff(stale)
	s.write(4)
	s.write(5)
	s.powerOff(others...)
	s.wipeStore()
	s.start(stale)
	s.waitsFor("Waiting for ")
	return s, stale, others
}

func TestStoreIsWipedDuringPowerLoss(t *testing.T) {
	for mode, settings := range map[string]string{"quorum": quorumMode, "lease": "durability: {k: 1}, ttl: 20s, heartbeat: 1s, storeLimit: 2s"} {
		t.Run(mode, func(t *testing.T) {
			s, _, others := staleStandbyBootsFirst(t, settings)
			s.start(others[0])
			s.waitsFor("Waiting for " + string(others[1]) + ",")
			s.start(others[1])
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
	s.start(others[0])
	s.waitsFor("Waiting for " + string(others[1]) + ",")
	s.eventually("a standby that can be promoted", func() bool {
		plan, err := s.admin.Plan(s.ctx, ha.Order{Kind: ha.OrderFailover, To: others[0], Force: true})
		return err == nil && plan.Refused == ""
	})
	s.command(stale, "failover", "--force", string(others[0]), "--yes")
	s.write(6)
	s.hasRows(6)
	if r := s.status().Reign; r.Loss.Kind != ha.LossUnknown || r.Term < 100 {
		t.Errorf("term %d with loss %v, want a gap and unknown", r.Term, r.Loss)
	}
	s.start(others[1])
	s.healed(100)
}

// TestEmptyDiskArrivesFirst lets a host with an empty disk start first after the store was wiped,
// so that it initializes a new database. The test then recovers by following the advice in the
// resulting alarm.
func TestEmptyDiskArrivesFirst(t *testing.T) {
	s, primary, standbys := withRows(t, quorumMode)
	replaced := s.members[standbys[0]]
	s.powerOff(primary, standbys[0], standbys[1])
	must(t, errors.Join(os.RemoveAll(replaced.data), os.RemoveAll(replaced.data+".run")))
	s.wipeStore()
	s.start(standbys[0])
	s.primary("", 0)
	s.start(primary)
	s.eventually("the alarm", func() bool {
		return strings.Contains(strings.Join(s.status().Alarms(), "\n"), string(ha.AlarmDatabaseReplaced))
	})

	s.end(primary, syscall.SIGTERM)
	s.end(standbys[0], syscall.SIGTERM)
	s.eventually("forget", func() bool { return s.admin.Forget(s.ctx, "orders") == nil })
	must(t, os.RemoveAll(replaced.data))
	s.start(primary)
	s.start(standbys[1])
	s.waitsFor("Waiting for " + string(standbys[0]) + ",")
	s.start(standbys[0])
	s.write(4)
	s.healed(1)
	s.hasRows(4)
}

// TestForgetVoidsSavedRecords verifies that members do not recreate a cluster after it has been
// deliberately removed from the store, whether their data directories are empty or hold old data.
func TestForgetVoidsSavedRecords(t *testing.T) {
	s, primary, standbys := withRows(t, quorumMode)
	forget := func() {
		for _, name := range append(standbys, primary) {
			s.end(name, syscall.SIGTERM)
		}
		s.eventually("forget", func() bool { return s.admin.Forget(s.ctx, "orders") == nil })
	}
	forget()
	s.start(primary)
	s.primary("", 0)
	s.start(standbys[0])
	s.start(standbys[1])
	s.healed(0)
	s.hasRows(3)

	old := s.status().SystemID
	forget()
	for name, p := range s.members {
		must(t, os.RemoveAll(p.data))
		s.start(name)
	}
	s.healed(0)
	if s.status().SystemID == old {
		t.Errorf("the cluster still has database %s", old)
	}
}

// awaitReplication waits until a standby streams from the primary and has all its current WAL.
func (s *site) awaitReplication(standby, primary ha.MemberID) {
	s.Helper()
	var text string
	s.eventually("the primary's position", func() bool {
		conn, err := s.connect()
		if err != nil {
			return false
		}
		defer conn.Close(s.ctx)
		return conn.QueryRow(s.ctx, "SELECT pg_current_wal_lsn()::text").Scan(&text) == nil
	})
	lsn, err := ha.ParseLSN(text)
	must(s, err)
	s.eventually("replication to "+string(standby), func() bool {
		return slices.ContainsFunc(s.status().Members, func(m ha.MemberReport) bool {
			return m.Name == standby && m.Status.Streaming && m.Status.Upstream == primary && m.Status.LSN >= lsn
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
			s.powerOff(stale)
			restore := s.backUp()
			s.write(4)
			s.eventually("a switchover", func() bool {
				_, err := s.admin.Switchover(s.ctx, second)
				return err == nil || s.status().Primary == second
			})
			s.awaitReplication(first, second)
			for row := 5; row <= 20; row++ {
				s.write(row)
			}
			s.eventually("saved records", func() bool {
				text, _ := os.ReadFile(s.recordsFile(second))
				return strings.Contains(string(text), `"cause":"switchover"`)
			})
			s.powerOff(first, second)
			restore()
			s.start(stale)
			s.write(100)
			s.start(second)
			s.start(first)
			s.eventually("the alarm", func() bool {
				return strings.Contains(strings.Join(s.status().Alarms(), "\n"), "both may have acknowledged writes")
			})

			winner, loser, rows := second, stale, 20
			if keep == "stale" {
				winner, loser, rows = stale, second, 4
			}
			s.eventually("a forced failover", func() bool {
				plan, err := s.admin.Plan(s.ctx, ha.Order{Kind: ha.OrderFailover, To: winner, Force: true})
				return err == nil && plan.Refused == ""
			})
			s.command(winner, "failover", "--force", string(winner), "--yes")
			s.primary(loser, 2)
			s.healed(100)
			s.hasRows(rows)
			if saved, _ := filepath.Glob(filepath.Join(s.members[loser].data+".run", "saved-wal", "*", "0*[0-9A-F]")); len(saved) == 0 {
				t.Errorf("%s has saved no WAL", loser)
			}
			s.command(winner, "switchover", string(loser), "--yes")
			s.hasRows(rows)
		})
	}
}
