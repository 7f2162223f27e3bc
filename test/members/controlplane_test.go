// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"context"
	"fmt"
	"os"
	"testing"

	"example.com/controlplane"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// These tests run the scenarios that package controlplane runs on the test doubles.

// TestControlPlaneStreamingFailover uses real servers if GAUSSHOME is set, and simulated ones otherwise.
func TestControlPlaneStreamingFailover(t *testing.T) {
	lab := fixture.NewNetwork(t, 3)
	if lab == nil {
		return
	}
	s := &site{Lab: lab}
	s.Program, s.store = os.Args[0], s.StartEtcd("etcd", "10.77.0.254:2379")
	home := s.anyOpenGauss()
	for _, h := range s.Hosts {
		text := fmt.Sprintf(gaussConfiguration, h, h.Address(), h.Data, "10.77.0.254:2379", fixture.Peers(s.Others(h)), home)
		s.Configure(h, s.Replace(text, "127.0.0.1/32", "10.77.0.0/24"))
	}
	s.openAdmin(s.Hosts[0])
	s.Start(s.Hosts...)
	s.primary(nil, 2)
	controlplane.Failover(t, s.forScenario())
	s.CheckTables()
}

func TestControlPlaneMinorityProcedure(t *testing.T) {
	s := newGroup(t)
	if s == nil {
		return
	}
	s.wholeGroup()
	c, running := s.forScenario(), s.Hosts
	c.PowerOff = func(name ha.MemberID) {
		s.PowerOff(s.host(name))
		running = fixture.Without(running, s.host(name))
		if len(running) == 1 { // the lost hosts also ran most of the store
			s.AwaitOutput(running[0], 0, "", "store", "recover", "-y")
		}
	}
	controlplane.MinorityProcedure(t, c)
	s.CheckTables()
}

func TestControlPlaneWriteInDoubt(t *testing.T) {
	const store = "10.77.0.254:2379"
	s := initGroup(t, "--etcd", store)
	if s == nil {
		return
	}
	s.store = s.StartEtcd("etcd", store)
	s.Start(s.Hosts...)
	s.openAdmin(s.Hosts[0])
	s.wholeGroup()
	controlplane.WriteInDoubt(t, s.forScenario())
	s.CheckTables()
}

func TestControlPlanePoolFailover(t *testing.T) {
	p := newPool(t)
	if p == nil {
		return
	}
	p.Start(p.Hosts...)
	p.createApplication(p.healthy())
	p.Engine, p.Tables = fixture.OpenGauss, untidy.Gauss{Database: "orders", SharedStorage: true}
	c := p.forScenario()
	c.PowerOff = func(name ha.MemberID) { p.cutPower(p.host(name)) }
	c.Boot = func(name ha.MemberID) { p.boot(p.host(name)) }
	controlplane.Failover(t, c)
	p.CheckTables()
}

// forScenario describes a running openGauss cluster whose members have hosts of their own, and creates the untidy tables.
func (s *site) forScenario() controlplane.Cluster {
	s.Helper()
	var err error
	s.app, err = gausspgx.ParseConfig(fixture.AppURL("Of_the_app1", 1, s.Hosts...))
	s.Must(err)
	table := s.Table(s.app, "t")
	s.CreateTables()
	insert := func(ctx context.Context, row int64) error {
		_, err := table.Insert(ctx, row)
		return err
	}
	return controlplane.Cluster{
		Admin: s.admin, Members: len(s.Hosts), Table: controlplane.Table{Insert: insert, Rows: table.Rows},
		PowerOff: func(name ha.MemberID) { s.PowerOff(s.host(name)) },
		Boot:     func(name ha.MemberID) { s.Boot(s.host(name)) },
	}
}
