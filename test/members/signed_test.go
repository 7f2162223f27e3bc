// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"slices"
	"strings"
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
	current, old := s.Program, fixture.Released(t, unsignedRelease, "cmd/gausskit")
	settled := func() *host {
		s.awaitSuccessors()
		return s.primary(nil, 2)
	}
	replace := func(h *host, program string) {
		s.Program = program
		s.Restart(h)
		<-time.After(ttl) // wait for the previous manager's session to expire
	}
	outlivesLease := func() bool {
		conn := s.connect()
		s.store.Stop()
		defer func() { s.Must(s.store.Restart(s.Context())) }()
		<-time.After(ttl + ttl/2)
		_, err := conn.Exec(s.Context(), "CREATE TEMP TABLE t ()")
		return err == nil
	}
	primary := settled()
	replace(primary, old)
	if now := settled(); now != primary {
		_, err := s.admin.Switchover(s.Context(), primary.ID())
		s.Must(err)
		settled()
	}
	if !outlivesLease() {
		t.Error("an older primary with current standbys stopped without etcd")
	}
	settled()
	replace(primary, current)
	primary = settled()
	standby := s.Others(primary)[0]
	replace(standby, old)
	alarmed := func() bool {
		status, err := s.admin.Status(s.Context())
		return err == nil && slices.ContainsFunc(status.ActiveAlarms(), func(a ha.Alarm) bool {
			return a.Code == ha.AlarmNoFailSafe && strings.Contains(a.Text, "does not sign")
		})
	}
	s.Until("an alarm about the older standby", alarmed)
	if outlivesLease() {
		t.Error("the primary counted an unsigned answer")
	}
	settled()
	replace(standby, current)
	s.Until("the end of the alarm", func() bool { return !alarmed() })
}
