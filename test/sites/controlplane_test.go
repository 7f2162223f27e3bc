// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package sites_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/controlplane"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/regions"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestControlPlaneSiteSwitchover runs the scenario that package controlplane runs on omsitetest. The
// clusters have no managers.
func TestControlPlaneSiteSwitchover(t *testing.T) {
	lan := hostlab.New(t, 4)
	if lan == nil {
		return
	}
	home := os.Getenv("GAUSSHOME")
	if home == "" {
		home = fixture.Dir(t)
		testkit.Must(t, gaussdbsim.InstallPlain(t.Context(), home))
	}
	var hosts []regions.Host
	for _, h := range lan.Hosts {
		hosts = append(hosts, regions.Host{Address: h.Addr, Enter: h.Enter()})
	}
	north, south := regions.On(t, home, "north", hosts[:2]...), regions.On(t, home, "south", hosts[2:]...)
	north.Start()
	south.Start()
	north.SQL(north.Members[0], "create user dr_user with replication password 'Secret_12'; create table t(i bigint primary key)")
	controlplane.SiteSwitchover(t, unmanagedSite(t, north), unmanagedSite(t, south))
}

// onMembers is an executor for the hosts of a cluster.
type onMembers []regions.Member

// Run implements [plan.Executor].
func (members onMembers) Run(ctx context.Context, host string, c plan.Command) (plan.Result, error) {
	m := members[slices.IndexFunc(members, func(m regions.Member) bool { return m.Name == host })]
	c.Args = slices.Concat(strings.Fields(m.Enter), c.Args)
	return plan.Local{AnyHost: true}.Run(ctx, host, c)
}

func unmanagedSite(t *testing.T, c *regions.Cluster) controlplane.Site {
	cfg := omsite.Config{
		Name: c.Name, Port: c.Port, Exec: onMembers(c.Members), Parallel: len(c.Members), Patience: 4 * time.Minute, Poll: 200 * time.Millisecond,
		Login: func(context.Context) (gssdr.Login, error) { return gssdr.NewLogin("dr_user", "Secret_12") },
	}
	for _, m := range c.Members {
		cfg.Nodes = append(cfg.Nodes, omsite.Node{Name: m.Name, Host: m.Name, Address: m.Address, Dir: m.Dir, Env: m.Env()})
	}
	site, err := omsite.New(cfg)
	testkit.Must(t, err)
	writer := c.Members[0]
	insert := func(_ context.Context, row int64) (err error) {
		for _, m := range c.Members {
			out := c.Ask(m, fmt.Sprintf("set statement_timeout = 2000; insert into t values (%d)", row))
			if out.Exit == 0 {
				writer = m
				return nil
			}
			err = errors.Join(err, errors.New(out.Text))
		}
		return err
	}
	rows := func(context.Context) (all []int64, err error) {
		for line := range strings.FieldsSeq(c.SQL(writer, "select i from t")) {
			n, err := strconv.ParseInt(line, 10, 64)
			if err != nil {
				return nil, err
			}
			all = append(all, n)
		}
		return all, nil
	}
	return controlplane.Site{Site: site, Table: controlplane.Table{Insert: insert, Rows: rows}}
}
