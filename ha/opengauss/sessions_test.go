// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// TestUserSettingsDoNotAffectTheEngine verifies that settings intended for user sessions do not break
// the engine's SQL statements or change their meaning.
func TestUserSettingsDoNotAffectTheEngine(t *testing.T) {
	ctx := t.Context()
	ms := newMembers(t, 2)
	for _, m := range ms {
		if m.cfg.Parameters == nil {
			m.cfg.Parameters = map[string]string{}
		}
		for k, v := range map[string]string{
			"default_transaction_isolation": "serializable", "default_transaction_read_only": "on", "statement_timeout": "1ms",
			"session_timeout": "1s", "client_encoding": "LATIN1", "search_path": "nowhere", "standard_conforming_strings": "off",
		} {
			m.cfg.Parameters[k] = v
		}
		m.engine = m.newEngine()
	}
	primary, standby := ms[0], ms[1]
	testkit.Must(t, primary.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	testkit.Must(t, standby.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: primary.Upstream()}))
	standby.streams(t)
	for _, m := range ms {
		if o, err := m.engine.Observe(ctx); err != nil || !o.Answers || o.Problem != "" || o.Writable != (m == primary) {
			t.Errorf("%s: Observe = %+v, %v; want a response without a problem, and Writable %v", m.cfg.Member, o, err, m == primary)
		}
	}
	testkit.Must(t, primary.engine.SetSync(ctx, ha.SyncSet{K: 1, Members: []ha.MemberID{standby.cfg.Member}}))
	testkit.Must(t, primary.engine.Stop(ctx, ha.StopFast))
	testkit.Must(t, standby.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
	testkit.Must(t, primary.engine.Rejoin(ctx, ha.RejoinSpec{Upstream: standby.Upstream(), Term: 2}))
	primary.streams(t)
}
