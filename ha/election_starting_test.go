// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// starting describes a server that has not read its WAL yet, and whose published position is outdated.
func starting(s *ha.MemberStatus) {
	s.Final, s.LSN, s.Streaming, s.ProblemCode = 0, 0x2000, false, cause.Unresponsive
}

func TestElectionWaitsForStartingMember(t *testing.T) {
	m3 := of("m3", starting)
	for _, c := range []struct {
		name    string
		records *ha.Cluster
		request ha.Request
		waits   bool
	}{
		{name: "asynchronous", records: records(3, m3), waits: true},
		{name: "unconfirmed commits", records: records(3, m3, rule("m1", 0), rule("m1", 1, "m2")), waits: true},
		{name: "status from before a reboot", records: records(3, m3, of("m3", func(s *ha.MemberStatus) { s.Instance, s.State = "old", ha.StateStopping })), waits: true},
		{name: "rebooted primary", records: records(3, back, of("m1", starting), reign(func(r *ha.Reign) { r.Instance = "old" })), waits: true},
		{name: "primary past restartLimit", records: records(3, back, of("m1", starting), reign(func(r *ha.Reign) { r.Released, r.Lost = true, true }))},
		{name: "proven by the synchronous set", records: records(3, m3, rule("m1", 1, "m2"))},
		{name: "proven by a clean shutdown", records: records(3, m3, reign(func(r *ha.Reign) { r.Released, r.Exact, r.End = true, true, 0x5000 }))},
		{name: "paused", records: records(3, m3, paused)},
		{name: "cannot be observed", records: records(3, m3, of("m3", func(s *ha.MemberStatus) { s.Data = ha.DataUnknown }))},
		{name: "cannot win", records: records(3, m3, of("m3", func(s *ha.MemberStatus) { s.Unfit = "its data is damaged" }))},
		{name: "manager down", records: records(3, m3, member("m3", dead))},
		{name: "never promoted", records: records(3, m3, of("m3", tagged))},
		{name: "start has failed", records: records(3, m3, of("m3", func(s *ha.MemberStatus) { s.Running, s.ProblemCode = false, cause.UpstreamFailed }))},
		{name: "second start", records: records(3, m3, of("m3", func(s *ha.MemberStatus) { s.ProblemCode = cause.UpstreamFailed })), waits: true},
		{name: "a probe needs the server", records: records(3, m3, of("m3", func(s *ha.MemberStatus) { s.Health.Unfit = "refused" })), waits: true},
		{name: "another member is requested", records: records(3, m3), request: ha.Request{Kind: ha.RequestFailover, To: "m2"}},
	} {
		e := ha.Elect(c.records, ha.Settings{}, nil, 30*time.Second, c.request, "m2")
		if (e.Hold == ha.HoldStarting) != c.waits || (e.Chosen == "") != c.waits {
			t.Errorf("%s: want waiting = %t, got\n%s", c.name, c.waits, wordOf(e))
		}
		if e := ha.Elect(c.records, ha.Settings{}, nil, ha.DefaultPromoteLimit, c.request, "m2"); e.Chosen != "m2" {
			t.Errorf("%s: want m2 after promoteLimit, got\n%s", c.name, wordOf(e))
		}
	}
}
