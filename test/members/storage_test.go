// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/disk"
	"github.com/gausskit/gausskit/test/testbed"
)

const storageConfiguration = `cluster: orders
name: %[1]s
address: 127.0.0.1:%[2]d
engine: opengauss
dataDir: %[3]s/data
storage: {dssHome: %[3]s/dss}
settings: {arbitration: shared storage, failoverLimit: -1}
store: {endpoints: %[4]s}
replication: {password: Between_members1}
server: {programs: %[3]s/app}
http: {listen: off}
`

// readSimulatedVolume lets the engine identify the database on the simulated volume that addInstance
// uses.
func readSimulatedVolume(c *opengauss.SharedConfig) {
	c.SystemID = func() (uint64, error) {
		v, err := disk.Read(filepath.Join(c.DSS.Home, "../../volume"))
		return v.Control.SystemID, err
	}
}

// addInstance creates a simulated instance on shared storage, and its member file.
func (s *site) addInstance(id, port int) {
	h := s.AddLocalHost(port)
	s.Configure(h, fmt.Sprintf(storageConfiguration, h, port, h.Dir, s.store.Endpoints()[0]))
	s.Must(errors.Join(
		os.MkdirAll(h.Dir+"/dss/cfg", 0o755), os.Chmod(h.Dir+"/dss", 0o777), gaussdbsim.InstallPlain(s.Context(), h.Dir+"/app"),
		os.WriteFile(dss.InstPath(h.Dir+"/dss"), fmt.Appendf(nil, "INST_ID = %d\n", id), 0o644),
		os.WriteFile(dss.VGsPath(h.Dir+"/dss"), []byte("data:"+s.Dir+"/volume\n"), 0o644),
	))
	e, err := opengauss.New(opengauss.Config{Member: h.ID(), Host: "127.0.0.1", Port: port, DataDir: h.Data, Home: h.Dir + "/app", Password: "Between_members1", ReadRecord: testbed.ReadSimulatedRecord})
	s.Must(err)
	s.Must(errors.Join(e.Init(s.Context()), e.Close()))
	s.Must(conf.Edit(s.Context(), h.Data+"/postgresql.conf", func(f *conf.File) error {
		return errors.Join(f.Set("ss_enable_dss", "on"), f.Set("ss_enable_dms", "on"), f.Set("ss_instance_id", fmt.Sprint(id)))
	}))
}

// sharedPrimary waits until there is a primary with the given number of standbys. The first argument
// names a member that must not be that primary.
func (s *site) sharedPrimary(not *host, standbys int) *host {
	s.Helper()
	return s.host(s.AwaitStatus(s.admin, "a primary on shared storage", func(status ha.ClusterStatus) bool {
		states := map[ha.State]int{}
		for _, m := range status.Members {
			if m.Alive && m.Status.Role != ha.RoleUnknown {
				states[m.Status.State]++
			}
		}
		return status.Writable && s.host(status.Primary) != not && states[ha.StateLeading] == 1 && states[ha.StateStandby] == standbys
	}).Primary)
}

// TestSharedStorageHasOneWriterAtATime starts two members on simulated shared storage from their
// member files. It tests a switchover, the replacement of a manager, and the loss of a manager.
func TestSharedStorageHasOneWriterAtATime(t *testing.T) {
	s := emptySite(t)
	s.Must(os.Chmod(s.Dir, 0o777)) // the servers run as a separate user
	ports, err := freeport.Take(2, 1)
	s.Must(err)
	for id, port := range ports {
		s.addInstance(id, port)
	}
	s.Must(gaussdbsim.MakeVolume(s.Dir+"/volume", s.Hosts[0].Data))
	cfg := s.openAdmin(s.Hosts[0])
	s.Start(s.Hosts...)
	first := s.sharedPrimary(nil, 1)
	s.AwaitStatus(s.admin, "a status without alarms", func(status ha.ClusterStatus) bool { return len(status.ActiveAlarms()) == 0 })
	if _, err := member.Start(t.Context(), cfg); !errors.Is(err, cmagent.ErrInUse) {
		t.Fatalf("starting a second manager = %v, want ErrInUse", err)
	}
	_, err = s.admin.Switchover(t.Context(), "")
	s.Must(err)
	second := s.sharedPrimary(first, 1)

	pid := s.ServerPID(second)
	s.Restart(second)
	if now := s.sharedPrimary(nil, 1); now != second || s.ServerPID(second) != pid {
		t.Errorf("replacing the manager of %s stopped its server; the primary is %s", second, now)
	}

	s.Kill(second) // its servers keep running, and must be fenced
	s.sharedPrimary(second, 0)
	terms, err := s.admin.History(t.Context())
	if s.Must(err); terms[len(terms)-1].Phases.Promoted == 0 {
		t.Errorf("the history of the failover omits the fencing and the reform: %+v", terms)
	}
	s.Start(second)
	s.sharedPrimary(second, 1)
	v, err := disk.Read(s.Dir + "/volume")
	if err != nil || len(v.Rows) != 3 { // more would mean two concurrent writers
		t.Errorf("primaries wrote in these turns, want 3: %v, %v", v.Rows, err)
	}
}
