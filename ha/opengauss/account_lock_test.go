// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
)

func TestLockedAccountRaisesAnAlarm(t *testing.T) {
	m, ctx := realMembers(t, 1, nil)[0], t.Context()
	noError(t, m.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary}))
	m.executeAsInitialUser(t, "CREATE USER managers SYSADMIN PASSWORD 'Gauss_123'")
	m.cfg.User = "managers"
	m.engine = m.newEngine()
	m.awaitObservation(t, "no alarm", func(o ha.Observation) bool { return o.Usage.Known && !raises("account-locked")(o) })
	for range 11 { // more than failed_login_attempts
		if _, err := gausspgx.Connect(ctx, m.engine.ConnString("postgres")+" password=Wrong_123"); err == nil {
			t.Fatal("a login with a wrong password succeeded")
		}
	}
	m.awaitObservation(t, "the alarm", raises("account-locked"))
	m.executeAsInitialUser(t, // the alarm's advice
		"SELECT time, client_conninfo FROM pg_query_audit(now() - interval '1 day', now()) WHERE type = 'login_failed'",
		"ALTER USER managers ACCOUNT UNLOCK")
	m.awaitObservation(t, "the end of the alarm", func(o ha.Observation) bool { return !raises("account-locked")(o) })
}

// TestRejoinQuotesTheReceiversError lets the upstream accept connections but never answer.
func TestRejoinQuotesTheReceiversError(t *testing.T) {
	c, ctx := realMembers(t, 2, nil), t.Context()
	c.pair(t)
	up := c[0].Upstream()
	up.Patience = 3 * time.Second
	noError(t, c[1].engine.Follow(ctx, up))
	if rows, err := c[1].queryIn(ctx, "postgres", "SHOW wal_receiver_connect_timeout"); err != nil || rows[0][0] != "3s" {
		t.Errorf("wal_receiver_connect_timeout = %v, %v; want 3s", rows, err)
	}
	noError(t, c[0].Freeze())
	c[1].awaitObservation(t, "the end of the stream", func(o ha.Observation) bool { return !o.Streaming })
	if err := c[1].engine.Rejoin(ctx, ha.RejoinSpec{Upstream: up}); err == nil || !strings.Contains(err.Error(), "timeout expired") {
		t.Errorf("Rejoin = %v, want the receiver's timeout", err)
	}
}
