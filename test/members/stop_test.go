// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/testbed"
)

// stopCluster runs "gausskit stop". No term may begin, no other alarm may be raised, and no server may remain.
func (s *site) stopCluster(members ...*host) {
	s.Helper()
	term := s.status().Term
	var alarms []string
	stopWatching := s.Go(func(ctx context.Context) {
		for ; ctx.Err() == nil; testbed.Wait(ctx, s.Pause) {
			if status, err := s.admin.Status(ctx); err == nil && len(status.ActiveAlarms()) > 1 {
				alarms = status.Alarms()
			}
		}
	})
	s.Expect(members[0], 0, "the cluster is stopped", "stop", "-y")
	stopWatching()
	if alarms != nil {
		s.Errorf("the stop raised the alarms %q, want only %s", alarms, ha.AlarmClusterStopped)
	}
	if now := s.awaitStopped(members...).Term; now != term {
		s.Errorf("term %d began during the stop, want %d", now, term)
	}
}

// awaitStopped waits until the running managers of all members have confirmed a stop.
func (s *site) awaitStopped(members ...*host) ha.ClusterStatus {
	s.Helper()
	status := s.AwaitStatus(s.admin, "the confirmation of the stop", func(status ha.ClusterStatus) bool {
		unconfirmed := func(m ha.MemberReport) bool { return m.Stale || !m.Alive || m.Status.Halted == "" }
		return !slices.ContainsFunc(status.Members, unconfirmed) && len(status.ActiveAlarms()) == 1
	})
	for _, h := range members {
		if pid, err := h.ReadPID(); !errors.Is(err, fs.ErrNotExist) {
			s.Errorf("the server of %s is process %d (%v), want none", h, pid, err)
		}
	}
	return status
}

// rebootStopped cuts the power of a stopped cluster, and boots its hosts. No server may start.
func (s *site) rebootStopped() {
	s.Helper()
	var before []string
	for _, m := range s.status().Members {
		before = append(before, m.Status.Instance)
	}
	s.PowerOff(s.Hosts...)
	s.Boot(s.Hosts...)
	s.AwaitStatus(s.admin, "the new managers", func(status ha.ClusterStatus) bool {
		return !slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool { return slices.Contains(before, m.Status.Instance) })
	})
	s.awaitStopped(s.Hosts...)
}

// startCluster runs "gausskit start", which must not count as a failover.
func (s *site) startCluster(on *host) {
	s.Helper()
	s.Expect(on, 0, "is the primary", "start", "-y")
	if status := s.status(); status.Pause != nil || !strings.Contains(status.Reign.Cause, "started") {
		s.Errorf("the pause is %+v and the cause of the term %q, want no pause and the start", status.Pause, status.Reign.Cause)
	}
}

// wantShutDown checks that a pg_control of openGauss records a clean shutdown.
func (s *site) wantShutDown(dir fs.FS, of string) {
	s.Helper()
	const stateAt, shutDown, shutDownInRecovery = 20, 1, 2
	f, err := dir.Open("pg_control")
	s.Must(err)
	defer f.Close()
	var control [stateAt + 4]byte
	_, err = io.ReadFull(f, control[:])
	s.Must(err)
	if state := binary.LittleEndian.Uint32(control[stateAt:]); state != shutDown && state != shutDownInRecovery {
		s.Errorf("pg_control of %s has the state %d, want a clean shutdown", of, state)
	}
}
