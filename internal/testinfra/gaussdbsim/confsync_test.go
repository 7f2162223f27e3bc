// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package gaussdbsim_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
)

// conf returns the lines of postgresql.conf that set a parameter.
func (n *node) conf() string {
	n.t.Helper()
	text, err := os.ReadFile(n.path("postgresql.conf"))
	if err != nil {
		n.t.Fatal(err)
	}
	var lines []string
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "")
}

func (n *node) show(name string) string {
	n.t.Helper()
	conn := n.open()
	var v string
	if err := conn.QueryRow(n.t.Context(), "show "+name).Scan(&v); err != nil {
		n.t.Fatalf("%s: show %s: %v", n.name, name, err)
	}
	return v
}

func (n *node) reload() {
	n.t.Helper()
	if err := syscall.Kill(n.pid(), syscall.SIGHUP); err != nil {
		n.t.Fatal(err)
	}
}

// TestConfigurationSync verifies that standbys copy the primary's configuration, except for
// member-specific parameters. The behavior depends on the strategy that each server was started
// with.
func TestConfigurationSync(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		primary, standby string
		asks, gets       bool
	}{
		{"all_node", "all_node", true, true},
		{"all_node", "none_node", false, true}, // the standby applies a pushed configuration
		{"none_node", "all_node", true, false}, // the primary answers the standby's request
		{"none_node", "none_node", false, false},
		{"only_sync_node", "none_node", false, true},
	} {
		t.Run(c.primary+" to "+c.standby, func(t *testing.T) {
			t.Parallel()
			nodes := newNodes(t, 2)
			a, b := nodes[0], nodes[1]
			a.append("sync_config_strategy = " + c.primary + "\nwal_receiver_timeout = 7s\nsynchronous_standby_names = ''\n")
			a.start("primary")
			a.exec("create user " + user + " password '" + password + "'")
			b.mustCtl("build", "-b", "full", "-M", "standby")
			b.mustCtl("stop")
			b.append("sync_config_strategy = " + c.standby + "\nwal_receiver_timeout = 8s\nsynchronous_standby_names = 'nobody'\n")
			b.start("standby")
			b.follows()
			want := "8s"
			if c.asks {
				want = "7s"
			}
			b.eventually("as it was when it connected", func() bool { return b.show("wal_receiver_timeout") == want })

			a.append("wal_receiver_timeout = 9s\nsynchronous_standby_names = '*'\n")
			a.reload()
			a.eventually("reloaded", func() bool { return a.show("wal_receiver_timeout") == "9s" })
			if c.gets {
				b.eventually("synchronised", func() bool { return b.show("wal_receiver_timeout") == "9s" })
			}
			a.exec("create table t(id int primary key, v text)")
			b.eventually("replicated", func() bool { return b.rows() == 0 })
			if got := b.show("wal_receiver_timeout"); !c.gets && got != want {
				t.Errorf("wal_receiver_timeout is %s, want %s", got, want)
			}
			for _, line := range []string{fmt.Sprintf("port = %d\n", b.port), "'nobody'", "sync_config_strategy = " + c.standby, "localport=" + fmt.Sprint(b.port+1)} {
				if !strings.Contains(b.conf(), line) {
					t.Errorf("%s: lost %q:\n%s\nwant the line kept", b.name, line, b.conf())
				}
			}
			if got := b.show("synchronous_standby_names"); got != "nobody" {
				t.Errorf("synchronous_standby_names is %q", got)
			}
			// The standby has no socket directory of its own, so it inherits the primary's.
			if got := strings.Contains(b.conf(), "unix_socket_directory = '"+a.dir); got != (c.asks || c.gets) {
				t.Errorf("the primary's unix_socket_directory: %v", got)
			}
		})
	}
}
