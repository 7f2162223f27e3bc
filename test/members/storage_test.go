// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/cmagent"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/disk"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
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
func (s *site) addInstance(id, port int, endpoint string) {
	name := ha.MemberID(fmt.Sprint("m", id+1))
	host := filepath.Join(s.dir, string(name))
	p := &process{file: host + "/member.yaml", data: host + "/data", env: []string{memberVariable + "=" + host + "/member.yaml"}}
	s.members[name] = p
	must(s, errors.Join(
		os.MkdirAll(host+"/dss/cfg", 0o755), os.Chmod(host+"/dss", 0o777), gaussdbsim.InstallPlain(s.ctx, host+"/app"),
		os.WriteFile(dss.InstPath(host+"/dss"), fmt.Appendf(nil, "INST_ID = %d\n", id), 0o644),
		os.WriteFile(dss.VGsPath(host+"/dss"), []byte("data:"+s.dir+"/volume\n"), 0o644),
		os.WriteFile(p.file, fmt.Appendf(nil, storageConfiguration, name, port, host, endpoint), 0o600),
	))
	e, err := opengauss.New(opengauss.Config{Member: name, Host: "127.0.0.1", Port: port, DataDir: p.data, Home: host + "/app", Password: "Between_members1", ReadRecord: testbed.ReadSimulatedRecord})
	must(s, err)
	must(s, errors.Join(e.Init(s.ctx), e.Close()))
	must(s, conf.Edit(s.ctx, p.data+"/postgresql.conf", func(f *conf.File) error {
		return errors.Join(f.Set("ss_enable_dss", "on"), f.Set("ss_enable_dms", "on"), f.Set("ss_instance_id", fmt.Sprint(id)))
	}))
}

// sharedPrimary waits until there is a primary with the given number of standbys. The first argument
// names a member that must not be that primary.
func (s *site) sharedPrimary(not ha.MemberID, standbys int) (name ha.MemberID) {
	s.Helper()
	s.eventually("a primary on shared storage", func() bool {
		status, states := s.status(), map[ha.State]int{}
		for _, m := range status.Members {
			if m.Alive && m.Status.Role != ha.RoleUnknown {
				states[m.Status.State]++
			}
		}
		name = status.Primary
		return status.Writable && name != not && states[ha.StateLeading] == 1 && states[ha.StateStandby] == standbys
	})
	return name
}

// TestSharedStorage starts two members on simulated shared storage from their member files. It tests
// a switchover, the replacement of a manager, and the loss of a manager.
func TestSharedStorage(t *testing.T) {
	longtest.Skip(t, "waits for leases to expire")
	s := emptySite(t)
	dir, store := s.dir, s.store
	must(t, os.Chmod(dir, 0o777)) // the servers run as a separate user
	ports, err := freeport.Take(2, 1)
	must(t, err)
	for id, port := range ports {
		s.addInstance(id, port, store.Endpoints()[0])
	}
	must(t, gaussdbsim.MakeVolume(dir+"/volume", s.members["m1"].data))
	cfg := s.openAdmin()
	for name := range s.members {
		s.start(name)
		t.Cleanup(func() { s.end(name, syscall.SIGTERM) })
	}
	first := s.sharedPrimary("", 1)
	if _, err := member.Start(t.Context(), cfg); !errors.Is(err, cmagent.ErrInUse) {
		t.Fatalf("a second manager: %v", err)
	}
	_, err = s.admin.Switchover(t.Context(), "")
	must(t, err)
	second := s.sharedPrimary(first, 1)

	pid := s.serverPID(second)
	s.end(second, syscall.SIGUSR1)
	s.start(second)
	if now := s.sharedPrimary("", 1); now != second || s.serverPID(second) != pid {
		t.Errorf("replacing the manager of %s stopped its server; the primary is %s", second, now)
	}

	must(t, s.members[second].cmd.Process.Kill()) // its servers keep running, and must be fenced
	_ = s.members[second].cmd.Wait()
	s.sharedPrimary(second, 0)
	s.start(second)
	s.sharedPrimary(second, 1)
	v, err := disk.Read(dir + "/volume")
	if err != nil || len(v.Rows) != 3 { // more would mean two concurrent writers
		t.Errorf("primaries wrote in these turns, want 3: %v, %v", v.Rows, err)
	}
}
