// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hasite_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/hatest"
	"github.com/gausskit/gausskit/internal/exchange/logintrial"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// logins is a site's side of the login trials. Like openGauss's engine, it withholds a rejected password.
type logins struct {
	password          atomic.Value
	blocked, withheld atomic.Bool
	attempts          atomic.Int32
}

func (g *logins) RetryPasswords() { g.withheld.Store(false) }

func (g *logins) FindSource(_ context.Context, addresses []string) ([]ha.Peer, error) {
	g.attempts.Add(1)
	if g.blocked.Load() || g.withheld.Load() {
		return nil, nil
	}
	return []ha.Peer{{Address: addresses[0]}}, nil
}

func (l *lab) answerTrials(c *cluster, password string) *logins {
	g := new(logins)
	g.password.Store(password)
	var responders sync.WaitGroup
	l.Cleanup(responders.Wait)
	for i, node := range c.nodes {
		r := logintrial.Responder{
			Store: c.store, Cluster: c.Name(), Member: c.names[i], Engine: g, Status: node.Cluster,
			Account: func() (string, []string) { return "gausskit", []string{g.password.Load().(string)} },
		}
		responders.Go(func() { r.Run(l.Context()) })
	}
	wait.For(l.Context(), 5*time.Second)
	return g
}

func (l *lab) statusOf(c *cluster) ha.ClusterStatus {
	l.Helper()
	st, err := c.admin.Status(l.Context())
	testkit.Must(l, err)
	return st
}

// obstacle returns what the dry run of a task finds in its first step.
func (l *lab) obstacle(task sdr.Task, err error) string {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
	all, err := task.Runner().DryRun(l.Context())
	if err != nil {
		l.Fatal(err)
	}
	return strings.Join(all[0].Missing, "; ")
}

func TestDryRunTriesTheLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &lab{TB: t, servers: hatest.NewServers()}
		l.north, l.south = l.start("north", nil), l.start("south", nil)
		north, south := l.answerTrials(l.north, "one"), l.answerTrials(l.south, "another")
		if got := l.obstacle(sdr.Start(l.north, l.south)); !strings.Contains(got, "replication.password") || south.attempts.Load() > 0 {
			t.Errorf("with different passwords: %q after %d logins, want a refusal without a login", got, south.attempts.Load())
		}
		south.password.Store("one")
		south.blocked.Store(true)
		if got := l.obstacle(sdr.Start(l.north, l.south)); !strings.Contains(got, "of south cannot log in to north-") {
			t.Errorf("without access: %q, want a refusal", got)
		}
		south.blocked.Store(false)
		south.withheld.Store(true)
		north.withheld.Store(true)
		l.run(sdr.Start(l.north, l.south))
		if north.withheld.Load() {
			t.Error("north still withholds its password from its own copy")
		}
		north.blocked.Store(true)
		if got := l.obstacle(sdr.Switchover(l.north, l.south)); !strings.Contains(got, "of north cannot log in to south-") {
			t.Errorf("switchover without access: %q, want a refusal", got)
		}
	})
}

func TestSwitchoverNeedsStandbysThatConfirm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		l.run(sdr.Start(l.north, l.south))
		main := l.statusOf(l.south).Primary
		for i, n := range l.south.nodes {
			if l.south.names[i] == main {
				continue
			}
			if got := l.obstacle(sdr.Switchover(l.north, l.south)); got != "" {
				t.Errorf("with a standby: %q, want no obstacle", got)
			}
			if err := n.Close(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		task, err := sdr.Switchover(l.north, l.south)
		testkit.Must(t, err)
		err = task.Runner().Run(t.Context())
		if step, _ := errors.AsType[*plan.StepError](err); step == nil || step.Step != "ready" || !strings.Contains(fmt.Sprint(err), "could not commit") {
			t.Errorf("a switchover to a site without standbys = %v, want a refusal in its first step", err)
		}
	})
}

func TestFormerStandbySiteBecomesTheSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		l.run(sdr.Start(l.north, l.south))
		l.run(sdr.Switchover(l.north, l.south))
		l.run(sdr.Stop(l.south, l.north))
		l.run(sdr.Failover(l.north, sdr.Lost("south")))
		if st := l.statusOf(l.north); st.Partner != nil {
			t.Errorf("after the stop, north has the partner %+v, want none", st.Partner)
		}
		// Earlier releases kept the partner, and revoked its access.
		source := l.addresses(l.south)
		if err := l.north.admin.SetPartner(t.Context(), ha.PartnerSpec{Partner: source}); err != nil {
			t.Fatal(err)
		}
		if err := l.north.admin.RevokeAccess(t.Context(), slices.Clone(source.Addresses)); err != nil {
			t.Fatal(err)
		}
		l.run(sdr.Start(l.north, l.south))
		if st := l.statusOf(l.north); len(st.Revoked) > 0 {
			t.Errorf("after the start, north still revokes %v", st.Revoked)
		}
	})
}

func TestLoginToAStoppedServerNamesThatCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		l.run(sdr.Start(l.north, l.south))
		l.answerTrials(l.north, "one").blocked.Store(true)
		l.answerTrials(l.south, "one")
		testkit.Must(t, l.south.admin.Pause(t.Context(), "keeps the server down"))
		l.servers.Server(l.statusOf(l.south).Primary).Kill()
		wait.For(t.Context(), 5*time.Second)
		if err := l.north.CheckAccess(t.Context(), l.south); !strings.Contains(fmt.Sprint(err), "its server is not running") {
			t.Errorf("CheckAccess = %v, want the state of the server", err)
		}
	})
}
