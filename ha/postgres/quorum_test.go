// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// quorumCluster is a three-member cluster in quorum mode.
type quorumCluster struct {
	ctx      context.Context
	t        *testing.T
	admin    *ha.Admin
	hosts    map[ha.MemberID]*host
	primary  *host
	standbys []*host
	term     ha.Term
}

func newQuorumCluster(t *testing.T, change func(*ha.Config)) *quorumCluster {
	t.Helper()
	c := &quorumCluster{ctx: testContext(t), t: t}
	c.hosts, c.admin = newHosts(c.ctx, t, func(cfg *ha.Config) {
		cfg.Settings = ha.Settings{TTL: 6 * time.Second, SuspectAfter: 3 * time.Second, Durability: ha.Durability{K: 1, Quorum: true}}
		if change != nil {
			change(cfg)
		}
	})
	s := c.status()
	c.primary, c.term = c.hosts[s.Primary], s.Term
	for _, h := range c.hosts {
		if h != c.primary {
			c.standbys = append(c.standbys, h)
		}
	}
	return c
}

func (c *quorumCluster) status() ha.ClusterStatus { return statusOf(c.t, c.admin) }

func (c *quorumCluster) alarm(part string) {
	c.t.Helper()
	testkit.Await(c.t, 30*time.Second, "an alarm with "+strconv.Quote(part), func() bool {
		return strings.Contains(strings.Join(c.status().Alarms(), "\n"), part)
	})
}

// failedOver waits for a writable primary in a later term and returns the status.
func (c *quorumCluster) failedOver() (s ha.ClusterStatus) {
	c.t.Helper()
	testkit.Await(c.t, time.Minute, "a new primary", func() bool {
		s = c.status()
		return s.Term > c.term && s.Writable && s.Reign.Promoted
	})
	return s
}

// acknowledges reports whether a write returns within two seconds.
func (m *member) acknowledges(ctx context.Context, t testing.TB) bool {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	err := m.Write(ctx, rowKey())
	if err != nil && ctx.Err() == nil {
		t.Fatal(err)
	}
	return err == nil
}

// command returns a command that runs a PostgreSQL program as the server's user.
func (m *member) command(ctx context.Context, t testing.TB, program string, args ...string) *exec.Cmd {
	t.Helper()
	bin, err := postgres.FindBinaries(ctx)
	testkit.Must(t, err)
	data, err := os.Stat(m.cfg.DataDir)
	testkit.Must(t, err)
	cmd := exec.CommandContext(ctx, filepath.Join(bin.Dir, program), args...)
	cmd.Env, cmd.Dir = []string{"LC_ALL=C"}, "/"
	if st := data.Sys().(*syscall.Stat_t); int(st.Uid) != os.Getuid() {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: st.Uid, Gid: st.Gid}}
	}
	return cmd
}

// ownDir creates a directory that belongs to the server's user.
func (m *member) ownDir(t testing.TB, dir string) string {
	t.Helper()
	data, err := os.Stat(m.cfg.DataDir)
	testkit.Must(t, err)
	testkit.Must(t, errors.Join(os.MkdirAll(dir, 0o700), os.Chown(dir, ownerOf(data), -1)))
	return dir
}

// replicationClient runs pg_receivewal or pg_recvlogical against m under an application name.
func (m *member) replicationClient(ctx context.Context, t testing.TB, name, program string, args ...string) (end func()) {
	t.Helper()
	cmd := m.command(ctx, t, program, append(args, "-d", m.engine.ConnString("postgres")+" application_name="+name)...)
	testkit.Must(t, cmd.Start())
	return func() {
		_ = cmd.Process.Kill() // it may have exited with its server
		_ = cmd.Wait()
	}
}

// clone copies the data directory of m unchanged. The copy is used for a standby that has no
// manager.
func (m *member) clone(ctx context.Context, t testing.TB) *member {
	t.Helper()
	c := newMember(t, tempDir(t), "clone")
	cmd := m.command(ctx, t, "pg_basebackup", "-D", m.ownDir(t, c.cfg.DataDir), "-d", m.engine.ConnString("postgres"), "-c", "fast", "--no-sync")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("pg_basebackup: %v: %s", err, out)
	}
	signal := filepath.Join(c.cfg.DataDir, "standby.signal")
	testkit.Must(t, errors.Join(os.WriteFile(signal, nil, 0o600), os.Chmod(signal, 0o666)))
	return c
}

// startUnmanaged starts a clone on its own port, with further settings.
func (m *member) startUnmanaged(ctx context.Context, t testing.TB, settings ...string) {
	t.Helper()
	args := []string{"-p", strconv.Itoa(m.cfg.Port), "-k", m.ownDir(t, m.cfg.DataDir+".run")}
	for _, s := range settings {
		args = append(args, "-c", s)
	}
	m.byHand(ctx, t, args...)
}

func (m *member) overwrite(t testing.TB, file, text string) {
	t.Helper()
	testkit.Must(t, os.WriteFile(filepath.Join(m.cfg.DataDir, file), []byte(text), 0o600))
}

func (m *member) file(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(m.cfg.DataDir, name))
	testkit.Must(t, err)
	return string(text)
}

// signalPostmaster signals the postmaster and returns its process ID.
func (m *member) signalPostmaster(t testing.TB, sig syscall.Signal) int {
	t.Helper()
	pid, err := m.pid()
	testkit.Must(t, err)
	testkit.Must(t, syscall.Kill(pid, sig))
	return pid
}

// TestOnlyMembersConfirm disconnects a primary from the other members, while replication clients
// that use a member's name stay connected. Those clients must not be able to confirm commits.
func TestOnlyMembersConfirm(t *testing.T) {
	c := newQuorumCluster(t, nil)
	ctx, primary, standby := c.ctx, c.primary, c.standbys[0]
	name := string(standby.cfg.Member)
	foreign, clone := primary.clone(ctx, t), standby.clone(ctx, t)
	foreign.startUnmanaged(ctx, t, "primary_conninfo="+primary.engine.ConnString("postgres")+" application_name="+strings.ToUpper(name))
	testkit.Await(t, limit, "the foreign standby", func() bool { return foreign.observe(ctx, t).Streaming })
	t.Run("alarm", func(t *testing.T) {
		c := *c
		c.t = t
		c.alarm(strconv.Quote(strings.ToUpper(name)))
	})

	primary.cutOff()
	c.failedOver()
	senders := func(where string) func() bool {
		return func() bool {
			return primary.ask(ctx, t, "SELECT count(*)::text FROM pg_stat_replication WHERE flush_lsn IS NOT NULL AND "+where) == "1"
		}
	}
	if primary.acknowledges(ctx, t) {
		t.Error("a foreign standby has confirmed a write")
	}
	testkit.Must(t, foreign.engine.Stop(ctx, ha.StopImmediate))

	end := primary.replicationClient(ctx, t, name, "pg_receivewal", "--synchronous", "-D", primary.ownDir(t, tempDir(t)))
	testkit.Await(t, limit, "pg_receivewal", senders("replay_lsn IS NULL"))
	if primary.acknowledges(ctx, t) {
		t.Error("pg_receivewal has confirmed a write")
	}
	end()

	// The clone has the member's role, password and slot. Only its network path differs.
	testkit.Await(t, limit, "the end of all senders", func() bool { return primary.ask(ctx, t, "SELECT count(*)::text FROM pg_stat_replication") == "0" })
	_, port, err := net.SplitHostPort(primary.way.address)
	testkit.Must(t, err)
	clone.overwrite(t, "gausskit.conf", strings.ReplaceAll(clone.file(t, "gausskit.conf"), port, strconv.Itoa(primary.cfg.Port)))
	clone.startUnmanaged(ctx, t)
	testkit.Await(t, limit, "the clone", senders("usename = 'gausskit'"))
	if primary.acknowledges(ctx, t) {
		t.Error("a clone of a member has confirmed a write")
	}
}

// TestOverwrittenFilesKeepCommitsWaiting covers the case in which a configuration tool replaces a
// file and reloads, while no manager is watching.
func TestOverwrittenFilesKeepCommitsWaiting(t *testing.T) {
	const template = "shared_buffers = 16MB\nmax_connections = 20\n"
	for name, change := range map[string]struct{ file, text string }{
		"postgresql.conf":              {"postgresql.conf", template},
		"postgresql.conf with no set":  {"postgresql.conf", template + "synchronous_standby_names = ''\n"},
		"postgresql.conf with commit":  {"postgresql.conf", template + "synchronous_commit = off\n" + pgconf.IncludeLine + "\n"},
		"gausskit.conf":                {"gausskit.conf", ""},
		"postgresql.auto.conf":         {"postgresql.auto.conf", "work_mem = 8MB\n"},
		"pg_ident.conf":                {"pg_ident.conf", ""},
		"pg_hba.conf without the rule": {"pg_hba.conf", "local all all reject\n"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, m := newPrimary(t)
			testkit.Must(t, m.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
			managed := m.file(t, "gausskit.conf")
			conn, err := m.connect(ctx)
			testkit.Must(t, err)
			defer conn.Close(ctx)
			loaded := func() (at string) {
				testkit.Must(t, conn.QueryRow(ctx, "SELECT pg_conf_load_time()::text").Scan(&at))
				return at
			}
			before := loaded()
			m.overwrite(t, change.file, change.text)
			m.signalPostmaster(t, syscall.SIGHUP)
			eventually(ctx, t, func() bool { return loaded() != before })
			_, _ = conn.Exec(ctx, "CHECKPOINT") // the checkpointer updates the shared flag that makes commits wait
			short, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			if _, err := conn.Exec(short, "INSERT INTO rows VALUES ('alone')"); err == nil {
				t.Error("a write was acknowledged without a standby")
			}
			testkit.Await(t, 20*time.Second, "the repair", func() bool {
				o := m.observe(ctx, t)
				conn, err := m.connect(ctx)
				if err != nil {
					return false
				}
				testkit.Must(t, conn.Close(ctx))
				return o.Sync.K == 1 && m.file(t, "gausskit.conf") == managed && strings.Contains(m.file(t, "postgresql.conf"), pgconf.IncludeLine)
			})
		})
	}
}

// TestAlterSystemIsRevertedAndReported verifies that commits wait again after the engine reverts
// ALTER SYSTEM, and that the status shows the period in which they did not wait.
func TestAlterSystemIsRevertedAndReported(t *testing.T) {
	c := newQuorumCluster(t, nil)
	for _, x := range []struct{ setting, value, reported string }{
		{"synchronous_commit", "local", "synchronous_commit"},
		{"synchronous_standby_names", "'*'", `synchronous_standby_names was changed to "*"`},
		{"synchronous_commit", "remote_write", "remote_write"},
		{"synchronous_standby_names", "other", `synchronous_standby_names was changed to "other"`},
	} {
		before := c.primary.ask(c.ctx, t, "SHOW "+x.setting)
		c.primary.exec(c.ctx, t, "ALTER SYSTEM SET "+x.setting+" = "+x.value, "SELECT pg_reload_conf()")
		testkit.Await(t, 30*time.Second, "the report of "+x.value, func() bool {
			s := c.status()
			return len(s.Rules) == 1 && slices.ContainsFunc(s.Alarms(), func(a string) bool {
				return strings.Contains(a, "without a synchronous standby from") && strings.Contains(a, x.reported)
			})
		})
		if now := c.primary.ask(c.ctx, t, "SHOW "+x.setting); now != before {
			t.Errorf("%s is %s, was %s", x.setting, now, before)
		}
	}
	if s := c.status(); s.Term != c.term {
		t.Errorf("term %d after %d", s.Term, c.term)
	}
}

// TestFailoverAfterUnconfirmedCommitsIsNotSafe covers the case in which sessions of one database do
// not wait for standbys.
func TestFailoverAfterUnconfirmedCommitsIsNotSafe(t *testing.T) {
	c := newQuorumCluster(t, nil)
	c.primary.exec(c.ctx, t, "ALTER DATABASE postgres SET synchronous_commit = local", "CREATE ROLE loader", "ALTER ROLE loader SET synchronous_commit = 'OFF'")
	t.Run("alarm", func(t *testing.T) {
		c := *c
		c.t = t
		c.alarm("role loader, database postgres")
		c.alarm("fsync is off") // every test server runs with fsync off
		testkit.Await(t, 30*time.Second, "an asynchronous rule", func() bool {
			return slices.ContainsFunc(c.status().Rules, func(r ha.SyncRule) bool { return r.K == 0 })
		})
	})
	c.primary.cutOff()
	testkit.Must(t, c.primary.Write(c.ctx, "lost"))
	if s := c.failedOver(); s.Reign.Loss.Kind == ha.LossSafe {
		t.Errorf("an acknowledged row is lost, and the failover is recorded as %v", s.Reign.Loss)
	}
}

// TestAsynchronousRoleIsTheReasonOfALoss covers a role for bulk loads, whose sessions may be too short to be seen.
func TestAsynchronousRoleIsTheReasonOfALoss(t *testing.T) {
	c := newQuorumCluster(t, nil)
	forecasts := func(reason ha.LossReason) func() bool {
		return func() bool { f := c.status().Failover; return f != nil && f.Successor != "" && f.LossReason == reason }
	}
	c.primary.exec(c.ctx, t, "CREATE ROLE loader LOGIN", "ALTER ROLE loader SET synchronous_commit = off")
	testkit.Await(t, 30*time.Second, "a forecast of unconfirmed commits", forecasts("unconfirmed-commits"))
	c.alarm("for role loader")
	c.primary.cutOff()
	if r := c.failedOver().Reign; r.LossReason != "unconfirmed-commits" {
		t.Errorf("the failover is recorded as %v (%s), want the reason unconfirmed-commits", r.Loss, r.LossReason)
	}
}

// TestWeakCommitParameterIsOverridden sets synchronous_commit to a level that does not wait for
// standbys to flush. The engine must override it only while replication is synchronous.
func TestWeakCommitParameterIsOverridden(t *testing.T) {
	for level, want := range map[string]string{"off": "on", "local": "on", "remote_write": "on", "remote_apply": "remote_apply"} {
		t.Run(level, func(t *testing.T) {
			ctx, m := newPrimary(t)
			_, err := m.engine.SetParameters(ctx, m.with(map[string]string{"synchronous_commit": level}))
			testkit.Must(t, err)
			testkit.Must(t, m.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{"m2"}}))
			if got := m.ask(ctx, t, "SHOW synchronous_commit"); got != want {
				t.Errorf("with a synchronous set it is %s, want %s", got, want)
			}
			testkit.Must(t, m.engine.SetSync(ctx, ha.SyncSet{}))
			if got := m.ask(ctx, t, "SHOW synchronous_commit"); got != level {
				t.Errorf("without a synchronous set it is %s, want %s", got, level)
			}
		})
	}
}

// keepsPrimary fails if a new term begins within the given time.
func (c *quorumCluster) keepsPrimary(d time.Duration) {
	c.t.Helper()
	for began := time.Now(); time.Since(began) < d; <-time.After(100 * time.Millisecond) {
		if s := c.status(); s.Term != c.term {
			c.t.Fatalf("a healthy primary was deposed: term %d after %d", s.Term, c.term)
		}
	}
}

// TestFilesAreOverwrittenOnAllMembers overwrites the configuration files on all members, as a
// configuration management tool would.
func TestFilesAreOverwrittenOnAllMembers(t *testing.T) {
	c := newQuorumCluster(t, nil)
	for _, file := range []string{"postgresql.conf", "gausskit.conf", "postgresql.auto.conf", "pg_hba.conf"} {
		for _, h := range c.hosts {
			h.overwrite(t, file, map[string]string{"pg_hba.conf": "local all app trust\n"}[file])
			h.signalPostmaster(t, syscall.SIGHUP)
		}
		c.keepsPrimary(5 * time.Second)
		testkit.Must(t, c.primary.Write(c.ctx, file))
		testkit.Await(t, 30*time.Second, "two synchronous standbys after "+file, func() bool {
			return c.primary.ask(c.ctx, t, "SELECT count(*)::text FROM pg_stat_replication WHERE sync_state = 'quorum'") == "2"
		})
	}
	c.primary.cutOff()
	if s := c.failedOver(); s.Reign.Loss.Kind != ha.LossSafe {
		t.Errorf("the failover is recorded as %v", s.Reign.Loss)
	}
	testkit.Must(t, c.hosts[c.status().Primary].Write(c.ctx, "after the failover"))
}

// TestLongReceiverTimeout covers a long receiver timeout, with which the standbys ping an idle
// primary less often than quorum mode expects.
func TestLongReceiverTimeout(t *testing.T) {
	c := newQuorumCluster(t, nil)
	for _, h := range c.standbys {
		h.exec(c.ctx, t, "ALTER SYSTEM SET wal_receiver_timeout = '1min'", "SELECT pg_reload_conf()")
	}
	c.keepsPrimary(20 * time.Second)
	c.alarm("wal_receiver_timeout is 1m0s")
}
