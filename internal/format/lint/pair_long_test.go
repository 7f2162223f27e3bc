// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package lint_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// replicates reports for each change of m1 whether the members exchange WAL and heartbeats, in both roles.
func (s *realServer) replicates(t *testing.T, changes []string) []bool {
	const unchanged = "#"
	if !s.starts(t, unchanged) {
		t.Fatal("the server does not start")
	}
	verdicts := make([]bool, len(changes))
	m2 := s.startMember(t, "m2", "primary", unchanged)
	if !m2.logs(ready, time.Minute) || !s.follows(t, "m1", m2, unchanged) {
		t.Fatal("the members do not replicate with correct files")
	}
	for i, change := range changes {
		verdicts[i] = s.follows(t, "m1", m2, change)
	}
	if !s.follows(t, "m1", m2, unchanged) {
		t.Error("the members no longer replicate with correct files")
	}
	m2.kill()

	for i, change := range changes {
		if verdicts[i] {
			m1 := s.startMember(t, "m1", "primary", change)
			verdicts[i] = m1.logs(ready, time.Minute) && s.follows(t, "m2", m1, change)
			m1.kill()
		}
	}
	return verdicts
}

// connectPatience is enough for several attempts of a standby to connect.
const connectPatience = 6 * time.Second

// follows starts a member as a standby, and reports whether it connects for both WAL and heartbeats.
func (s *realServer) follows(t *testing.T, member string, primary *process, change string) bool {
	primary.forget()
	standby := s.startMember(t, member, "standby", change)
	streams := standby.logs("entering standby mode", time.Minute) && standby.logs("streaming replication successfully connected", connectPatience)
	beats := streams && primary.logs("Adding connection successed", connectPatience)
	standby.kill()
	if !beats {
		t.Logf("%s: %s receives WAL: %t, and sends no heartbeats; its log has %s", change, member, streams, standby.failure())
	}
	return beats
}

// startMember starts a member on a new copy of the stopped server's data directory.
func (s *realServer) startMember(t *testing.T, member, mode, change string) *process {
	dir := filepath.Join(s.dir, member)
	testkit.Must(t, os.RemoveAll(dir))
	testkit.Must(t, exec.Command("cp", "-a", filepath.Join(s.dir, "db"), dir).Run())
	all := pairFiles(change)
	s.write(t, files{member + "/postgresql.conf": all[member+"/postgresql.conf"], member + "/pg_hba.conf": all[member+"/pg_hba.conf"]})
	args := []string{"-D", dir, "-M", mode}
	for _, setting := range []string{"unix_socket_directory=" + dir, "logging_collector=off", "shared_buffers=64MB", "cstore_buffers=16MB", "fsync=off"} {
		args = append(args, "-c", setting)
	}
	return start(t, s.command(t.Context(), "gaussdb", args...))
}
