// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

// unsignedRelease is the last release before fail-safe messages were signed.
const unsignedRelease = "c33d067b"

// TestFailSafeDuringAnUpgrade runs fail-safe mode with mixed versions. A primary on the old release
// must still receive pledges from upgraded standbys. An upgraded primary must ignore pledges from a
// standby on the old release, and raise an alarm before they are needed.
func TestFailSafeDuringAnUpgrade(t *testing.T) {
	const ttl = 10 * time.Second
	s := newSite(t, "ttl: 10s, heartbeat: 2s, storeLimit: 2s, failSafe: true")
	current, old := s.program, fixture.Released(t, unsignedRelease, "cmd/gausskit")
	settled := func() ha.MemberID {
		s.eventually("a primary that has named its successors", func() bool {
			status, err := s.admin.Status(s.ctx)
			return err == nil && status.Writable && status.Reign.FailSafe != nil && len(status.Reign.FailSafe.Successors) == 3
		})
		return s.primary("", 2)
	}
	replace := func(name ha.MemberID, program string) {
		s.end(name, syscall.SIGUSR1)
		s.program = program
		s.start(name)
		<-time.After(ttl) // wait for the previous manager's session to expire
	}
	outlivesLease := func() bool {
		conn, err := s.connect()
		must(t, err)
		defer conn.Close(s.ctx)
		s.store.Stop()
		defer func() { must(t, s.store.Restart(s.ctx)) }()
		<-time.After(ttl + ttl/2)
		_, err = conn.Exec(s.ctx, "CREATE TEMP TABLE t ()")
		return err == nil
	}
	primary := settled()
	replace(primary, old)
	if now := settled(); now != primary {
		_, err := s.admin.Switchover(s.ctx, primary)
		must(t, err)
		settled()
	}
	if !outlivesLease() {
		t.Error("an older primary with current standbys stopped without etcd")
	}
	settled()
	replace(primary, current)
	primary = settled()
	standby := map[bool]ha.MemberID{true: "m2", false: "m1"}[primary == "m1"]
	replace(standby, old)
	alarmed := func() bool {
		status, err := s.admin.Status(s.ctx)
		return err == nil && slices.ContainsFunc(status.ActiveAlarms(), func(a ha.Alarm) bool {
			return a.Code == ha.AlarmNoFailSafe && strings.Contains(a.Text, "does not sign")
		})
	}
	s.eventually("an alarm about the older standby", alarmed)
	if outlivesLease() {
		t.Error("the primary counted an unsigned answer")
	}
	settled()
	replace(standby, current)
	s.eventually("the end of the alarm", func() bool { return !alarmed() })
}
