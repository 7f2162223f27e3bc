// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package sites_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/regions"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/hasite"
	"github.com/gausskit/gausskit/sdr/omsite"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// The there type is a [plan.Executor] that runs programs on the members' hosts.
type there map[string]string

// Run implements [plan.Executor].
func (e there) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	c.Args = slices.Concat(strings.Fields(e[host]), c.Args)
	return plan.Local{AnyHost: true}.Run(ctx, host, c)
}

// relate sets up disaster recovery between two clusters as gs_sdr does: without managers, and with
// servers started in main standby and cascade standby mode.
func relate(l *fixture.Lab, p, s *regions.Cluster) {
	l.Helper()
	p.Start()
	s.Start()
	p.SQL(p.Members[0], "create user dr_user with replication password '"+password+"'; create user gausskit with sysadmin password '"+password+"'; CREATE TABLE rows (key text PRIMARY KEY)")
	var both [2]sdr.Site
	for i, c := range []*regions.Cluster{p, s} {
		run := there{}
		cfg := omsite.Config{Name: c.Name, Port: c.Port, Parallel: len(c.Members), Exec: run, Patience: l.Timeout, Poll: 100 * time.Millisecond,
			Login: func(context.Context) (gssdr.Login, error) { return gssdr.NewLogin("dr_user", password) }}
		for _, m := range c.Members {
			run[m.Name] = m.Enter
			cfg.Nodes = append(cfg.Nodes, omsite.Node{Name: m.Name, Host: m.Name, Address: m.Address, Dir: m.Dir, Env: m.Env()})
		}
		site, err := omsite.New(cfg)
		l.Must(err)
		both[i] = site
	}
	perform(l)(sdr.Start(both[0], both[1]))
	s.Becomes(s.Members[0], "Main Standby|Normal")
	s.Becomes(s.Members[1], "Cascade Standby|Normal")
	// The managers query each other's servers as user gausskit.
	for _, c := range []*regions.Cluster{p, s} {
		for _, m := range c.Members {
			err := conf.EditHBA(l.Context(), filepath.Join(m.Dir, "pg_hba.conf"), func(h *conf.HBA) error {
				return h.Set(conf.HBARule{Type: "host", Databases: conf.Words("postgres"), Users: conf.Words("gausskit"), Method: "sha256", Address: conf.HBAToken{Text: "10.77.0.0/24"}})
			})
			l.Must(err)
			c.Must(m, "gs_ctl", "reload", "-D", m.Dir)
		}
	}
}

// TestTakeOverOfDisasterRecovery starts managers on two clusters that were set up as gs_sdr would,
// while a client keeps writing. The main standby role moves between members of the standby site
// without any server being rebuilt. The standby site must never accept writes, even while only one
// member has a manager or after that manager is killed. Finally, the test switches over to the
// standby site and back.
func TestTakeOverOfDisasterRecovery(t *testing.T) {
	l := newLab(t, 4)
	if l == nil {
		return
	}
	installed := l.OpenGauss()
	var hosts []regions.Host
	for _, h := range l.Hosts {
		hosts = append(hosts, regions.Host{Address: h.Addr, Enter: h.Enter()})
	}
	p, s := regions.On(t, installed, "north", hosts[:2]...), regions.On(t, installed, "south", hosts[2:]...)
	relate(l, p, s)
	var marks []string // a rebuild would delete these files
	for _, m := range s.Members {
		marks = append(marks, filepath.Join(m.Dir, "not-copied"))
		l.Must(os.WriteFile(marks[len(marks)-1], nil, 0o644))
	}

	for i, m := range slices.Concat(p.Members, s.Members) {
		l.Hosts[i].Data, l.Hosts[i].Port = m.Dir, []int{p.Port, s.Port}[i/len(p.Members)]
	}
	a, b := newSites(l, installed)
	for i := range p.Members { // each host has its own installation
		a.machines[memberName(i)].Home, b.machines[memberName(i)].Home = p.Members[i].Home, s.Members[i].Home
	}
	never := neverWritable(l, s)

	a.start("m-1")
	a.leads(1)
	a.start("m-2")
	a.leads(2)
	a.write("m-1", "a")
	hasRows(t, s, "1") // still running as gs_sdr set it up

	b.start("m-2") // the cascade standby; the main standby has no manager
	b.AwaitStatus(b.admin, "a main standby", func(st ha.ClusterStatus) bool {
		return st.Source != nil && st.Source.Main == "m-2" && st.Source.Streams && !st.Members[0].Status.Untaken
	})
	a.write("m-1", "b")
	hasRows(t, s, "2")
	s.Becomes(s.Members[0], "Main Standby|Normal") // the main standby is unchanged
	b.start("m-1")
	b.follows()
	a.write("m-1", "c")
	b.has("a", "b", "c")
	for _, m := range marks {
		if _, err := os.Stat(m); errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: the data were copied", m)
		}
	}
	never()

	north, south := hasite.New(a.store, "north", "test"), hasite.New(b.store, "south", "test")
	perform(l)(sdr.Start(north, south)) // detects the existing setup and registers the sites as partners
	for _, m := range marks {
		if _, err := os.Stat(m); errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: the data were copied by a start of what works", m)
		}
	}
	perform(l)(sdr.Switchover(north, south))
	b.write(b.leads(2), "d")
	a.follows()
	a.has("a", "b", "c", "d")
	perform(l)(sdr.Switchover(south, north))
	a.write(a.leads(2), "e")
	b.follows()
	b.has("a", "b", "c", "d", "e")
}

// visit queries a server as the managers do, regardless of how the server was started.
func visit(ctx context.Context, c *regions.Cluster, m regions.Member, sql string) (value string, err error) {
	ctx, cancel := context.WithTimeout(ctx, queryLimit)
	defer cancel()
	conn, err := gausspgx.Connect(ctx, fmt.Sprintf("host=%s port=%d user=gausskit password=%s dbname=postgres sslmode=prefer", m.Address, c.Port, password))
	if err != nil {
		return "", err
	}
	var got any
	err = conn.QueryRow(ctx, sql).Scan(&got)
	return fmt.Sprint(got), errors.Join(err, conn.Close(context.WithoutCancel(ctx)))
}

// hasRows waits until all servers of a cluster have the given number of rows.
func hasRows(t *testing.T, c *regions.Cluster, want string) {
	t.Helper()
	for _, m := range c.Members {
		c.Eventually(m.Name+": rows", func() bool {
			got, err := visit(t.Context(), c, m, "SELECT count(*) FROM rows")
			return err == nil && got == want
		})
	}
}

// neverWritable continuously checks that no server of a cluster accepts writes, until the returned
// function is called.
func neverWritable(l *fixture.Lab, c *regions.Cluster) func() {
	asked := 0
	stop := l.Go(func(ctx context.Context) {
		for ; ctx.Err() == nil; testbed.Wait(ctx, 100*time.Millisecond) {
			for _, m := range c.Members {
				switch got, err := visit(ctx, c, m, "SELECT pg_is_in_recovery()"); {
				case err != nil: // the server is restarting
				case got != "true":
					l.Errorf("%s %s accepts writes: %s", c.Name, m.Name, got)
				default:
					asked++
				}
			}
		}
	})
	return func() {
		stop()
		l.Logf("%s has answered %d times that it accepts no writes", c.Name, asked)
	}
}
