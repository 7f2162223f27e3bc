// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/test/fixture"
)

func TestMain(m *testing.M) {
	os.Exit(fixture.Main(m, func(c *member.Config) { c.SharedStorage = readSimulatedVolume }))
}

const gaussConfiguration = `cluster: orders
name: %s
address: %s
engine: opengauss
dataDir: %s
store: {endpoints: %s}
replication: {password: Between_members1, peers: %s}
server: {programs: %s, access: [host orders app 127.0.0.1/32 sha256]}
setup:
  initOptions: [--locale=C, -E, UTF8]
  roles: [{name: app, password: Of_the_app1}]
  databases: [{name: orders, owner: app}]
settings: {durability: {k: 1, quorum: true}}
http: {listen: off}
`

// anyOpenGauss returns the real installation, or builds the stand-in, which cannot have the untidy tables.
func (s *site) anyOpenGauss() (home string) {
	if fixture.HasOpenGauss() {
		s.Build(*program)
		s.Use(fixture.OpenGauss)
	}
	return s.OpenGauss()
}

// TestOpenGaussKeepsRowsThroughCrashReinitAndStop runs three openGauss members, with a role and a
// database from the configuration file. The servers are real if GAUSSHOME is set, and simulated
// otherwise. An application writes before and after the primary's server is killed. Then a standby is
// copied again, and the whole cluster is stopped and started.
func TestOpenGaussKeepsRowsThroughCrashReinitAndStop(t *testing.T) {
	s := emptySite(t)
	home := s.anyOpenGauss()
	ports, err := freeport.Take(3, 1) // the following port is used for replication
	s.Must(err)
	for _, port := range ports {
		s.AddLocalHost(port)
	}
	for _, h := range s.Hosts {
		s.Configure(h, fmt.Sprintf(gaussConfiguration, h, h.Address(), h.Data, s.store.Endpoints()[0], fixture.Peers(s.Others(h)), home))
	}
	s.openAdmin(s.Hosts[0])
	s.Start(s.Hosts...)
	first := s.primary(nil, 2)

	s.app, err = gausspgx.ParseConfig(fixture.AppURL("Of_the_app1", 5, s.Hosts...))
	s.Must(err)
	s.Exec(s.app, "CREATE TABLE t (row int PRIMARY KEY)")
	s.Exec(s.app, "INSERT INTO t VALUES (1)")
	s.CreateTables()
	s.SignalServer(syscall.SIGKILL, first)
	s.Exec(s.app, "INSERT INTO t VALUES (2)")
	s.primary(nil, 2)
	s.ChangeTables()
	s.damageAndReinit()
	s.stopAndStart()
	s.hasRows(2)
	s.CheckTables()
}
