// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package gaussdbsim_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/regions"
)

// related sets up disaster recovery between two clusters of two members, using commands that were
// verified on real servers.
func related(t *testing.T) (p, s *regions.Cluster) {
	p, s = regions.New(t, home, "one", "127.0.0.11", "127.0.0.12"), regions.New(t, home, "two", "127.0.0.13", "127.0.0.14")
	p.Start()
	p.SQL(p.Members[0], "create user dr_user with replication password 'Secret_12'; create table t(i int primary key)")
	first := p.Members[0]
	p.Must(first, "gs_guc", "generate", "-S", "default", "-o", "hadr", "-D", filepath.Join(first.Home, "bin"))
	value := strings.TrimSpace(p.Must(first, "gs_encrypt", "-f", "hadr", "dr_user|Secret_12"))
	p.SQL(p.Members[0], "ALTER GLOBAL CONFIGURATION with(hadr_user_info ='"+value+"');")
	for _, side := range [][2]*regions.Cluster{{p, s}, {s, p}} {
		for _, m := range side[0].Members {
			args := []string{"set", "-D", m.Dir}
			n := 0
			for _, c := range side {
				for _, peer := range c.Members {
					if peer == m {
						continue
					}
					n++
					args = append(args, "-c", fmt.Sprintf("replconninfo%d='localhost=%s localport=%d remotehost=%s remoteport=%d iscascade=%t iscrossregion=%t'",
						n, m.Address, side[0].Port+1, peer.Address, c.Port+1, c == side[0], c != side[0]))
				}
			}
			side[0].Must(m, "gs_guc", args...)
			hba(t, m, "host replication all 127.0.0.0/16 sha256\n")
		}
	}
	for _, m := range p.Members {
		p.Must(m, "gs_ctl", "reload", "-D", m.Dir)
	}
	s.Must(s.Members[0], "gs_ctl", "build", "-D", s.Members[0].Dir, "-M", "hadr_main_standby", "-r", "7200", "-q", "-Q", "force_copy_from_local", "-U", "dr_user", "-P", "Secret_12")
	copyKeys(t, first, s.Members[0])
	s.Must(s.Members[0], "gs_ctl", "start", "-D", s.Members[0].Dir, "-M", "hadr_main_standby")
	s.Becomes(s.Members[0], "Main Standby|Normal")
	s.Must(s.Members[1], "gs_ctl", "build", "-D", s.Members[1].Dir, "-M", "cascade_standby", "-b", "standby_full")
	s.Becomes(s.Members[1], "Cascade Standby|Normal")
	return p, s
}

// hba prepends a line to pg_hba.conf.
func hba(t *testing.T, m regions.Member, line string) {
	path := filepath.Join(m.Dir, "pg_hba.conf")
	b, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path, append([]byte(line), b...), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func copyKeys(t *testing.T, from, to regions.Member) {
	for _, name := range []string{"hadr.key.cipher", "hadr.key.rand"} {
		b, err := os.ReadFile(filepath.Join(from.Home, "bin", name))
		if err == nil {
			err = os.WriteFile(filepath.Join(to.Home, "bin", name), b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestSwitchoverOfClusters swaps the roles of two clusters, using the same procedure as on real
// servers.
func TestSwitchoverOfClusters(t *testing.T) {
	t.Parallel()
	p, s := related(t)
	a, b := p.Members, s.Members
	is := func(c *regions.Cluster, m regions.Member, text, want string) {
		t.Helper()
		if got := strings.TrimSpace(c.Ask(m, text).Text); got != want {
			t.Errorf("%s %s: %s: %q, want %q", c.Name, m.Name, text, got, want)
		}
	}
	const barrier, truncated, got = "select * from gs_streaming_dr_in_switchover()", "select * from gs_streaming_dr_service_truncation_check()",
		"select * from gs_streaming_dr_get_switchover_barrier()"
	is(p, a[0], barrier, "f")
	is(p, a[0], truncated, "f")
	is(p, a[0], "select slot_name, active from pg_get_replication_slots()", "dn_6001_hadr|t\ndn_6002|t")
	is(p, a[0], "select hadr_receiver_node_name, current_rpo from gs_hadr_local_rto_and_rpo_stat()", "hadr_dn_6001|0")
	is(s, b[0], "select length(value) from gs_global_config where name='hadr_user_info'", "88")
	for i, mode := range []string{"primary", "standby"} {
		if err := os.WriteFile(filepath.Join(a[i].Dir, "cluster_maintance"), []byte("streaming switchover"), 0o600); err != nil {
			t.Fatal(err)
		}
		p.Must(a[i], "gs_ctl", "restart", "-D", a[i].Dir, "-m", "immediate", "-M", mode)
	}
	s.Becomes(b[0], "Main Standby|Normal")
	is(p, a[0], "insert into t values (1)", "ERROR:  cannot execute INSERT in a read-only transaction")
	is(p, a[0], "show default_transaction_read_only", "off")
	p.SQL(a[0], "start transaction read write; insert into t values (2); commit")
	is(p, a[0], barrier, "WARNING:  LWLock HadrSwitchoverLock is held when commit transaction\nt")
	is(p, a[0], truncated, "f")
	is(s, b[0], got, "f")
	s.Eventually("the barrier", func() bool {
		p.Ask(a[0], truncated)
		return strings.TrimSpace(s.Ask(b[0], got).Text) == "t"
	})
	is(s, b[1], got, "t")
	is(p, a[0], truncated, "t")
	is(p, a[0], "set statement_timeout = 100; start transaction read write; insert into t values (3)", "SET\nBEGIN\nERROR:  canceling statement due to statement timeout")
	end := strings.TrimSpace(p.SQL(a[0], "select pg_current_xlog_location()"))
	for _, m := range a {
		p.Must(m, "gs_ctl", "stop", "-D", m.Dir, "-m", "immediate")
	}
	is(s, b[0], "select lsn from pg_last_xlog_replay_location()", end)
	if out := s.Try(b[0], "gs_ctl", "failover", "-D", b[0].Dir, "-t", "1"); out.Exit != 1 || !strings.Contains(out.Text, "failover timeout") {
		t.Errorf("a main standby was promoted: %+v", out)
	}
	s.Must(b[0], "gs_ctl", "stop", "-D", b[0].Dir, "-m", "immediate")
	s.Must(b[0], "gs_ctl", "start", "-D", b[0].Dir, "-M", "pending")
	s.Must(b[0], "gs_ctl", "notify", "-D", b[0].Dir, "-M", "primary", "-T", "101")
	s.SQL(b[0], "insert into t values (4)")
	s.Must(b[1], "gs_ctl", "restart", "-D", b[1].Dir, "-m", "immediate", "-M", "standby")
	s.Becomes(b[1], "Standby|Normal")
	for _, m := range a {
		if err := os.Remove(filepath.Join(m.Dir, "cluster_maintance")); err != nil {
			t.Fatal(err)
		}
		p.Must(m, "gs_ctl", "start", "-D", m.Dir, "-M", "cascade_standby")
	}
	if out := p.Try(a[0], "gs_ctl", "failover", "-D", a[0].Dir, "-t", "1"); out.Exit != 1 {
		t.Errorf("gs_ctl knows that it succeeded: %+v", out)
	}
	p.Becomes(a[0], "Main Standby|Normal")
	p.Becomes(a[1], "Cascade Standby|Normal")
	p.Eventually("rows", func() bool { return strings.TrimSpace(p.Ask(a[1], "select count(*) from t").Text) == "2" })
}

// TestMainStandbyAuthentication verifies that the authentication method of the first replication
// line in pg_hba.conf applies to all replication connections, regardless of that line's address and
// user.
func TestMainStandbyAuthentication(t *testing.T) {
	t.Parallel()
	p, s := related(t)
	primary, main := p.Members[0], s.Members[0]
	files := func(password string) regions.Output {
		return s.Try(main, "gs_ctl", "build", "-D", main.Dir, "-M", "standby", "-b", "copy_secure_files", "-U", "dr_user", "-P", password, "-C",
			fmt.Sprintf("localhost=%s localport=%d remotehost=%s remoteport=%d", main.Address, s.Port+1, primary.Address, p.Port+1))
	}
	if out := files("Secret_12"); out.Exit != 1 || !strings.Contains(out.Text, "after copy is null") || !strings.HasSuffix(out.Text, "completed("+main.Dir+").\n") {
		t.Errorf("nothing offered: %+v", out)
	}
	dir := filepath.Join(primary.Dir, "gs_secure_files")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "version.cfg"), []byte("7.0\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out := files("Wrong_123"); out.Exit != 1 || !strings.Contains(out.Text, "Invalid username/password") {
		t.Errorf("a wrong password: %+v; want out.Exit = 1 and the text \"Invalid username/password\"", out)
	}
	if out := files("Secret_12"); out.Exit != 0 {
		t.Errorf("the right password: %+v; want out.Exit = 0", out)
	}
	hba(t, primary, "host replication nobody 10.1.2.3/32 trust\n")
	if out := files("Wrong_123"); out.Exit != 0 {
		t.Errorf("a trust rule for another user and address does not admit the login: %+v", out)
	}
	hba(t, primary, "host replication nobody 10.1.2.3/32 reject\n")
	s.Must(main, "gs_ctl", "restart", "-D", main.Dir, "-m", "immediate", "-M", "hadr_main_standby")
	s.Becomes(main, "Main Standby|Need repair")
	p.Becomes(p.Members[1], "Standby|Normal")
}
