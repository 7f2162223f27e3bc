// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"path/filepath"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// TestRejectedLoginCountsAsResponse makes a server reject its manager's connections. The server
// must still be reported as responsive, with its previous role.
func TestRejectedLoginCountsAsResponse(t *testing.T) {
	c := newMembers(t, 2)
	c.pair(t)
	// Values from before the rejection must not be reported as current. This applies to a standby's
	// position and to a primary's last contact with its standbys.
	if o := turnAway(t, c[1], ha.RoleStandby); !o.Recovering {
		t.Errorf("a standby's old position counts: %+v", o)
	}
	if o := turnAway(t, c[0], ha.RolePrimary); len(o.Receivers) != 1 || o.Receivers[0].Silent == 0 {
		t.Errorf("a primary's standbys were heard just now: %+v", o)
	}
}

// turnAway makes a server reject its manager, and returns the first observation that reports the
// rejection.
func turnAway(t *testing.T, m *member, role ha.Role) (o ha.Observation) {
	t.Helper()
	ctx := t.Context()
	before, err := m.engine.Observe(ctx)
	if err != nil || !before.Answers || before.Role != role {
		t.Fatalf("Observe = %+v, %v; want a server that responds in role %v", before, err, role)
	}
	conn, err := m.connect(ctx)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	// Add a rule that rejects the manager's user, and terminate the manager's sessions.
	var user string
	if err := conn.QueryRow(ctx, "SELECT current_user").Scan(&user); err != nil {
		t.Fatal(err)
	}
	if err := conf.EditHBA(ctx, filepath.Join(m.cfg.DataDir, "pg_hba.conf"), func(h *conf.HBA) error {
		rule := conf.HBARule{Type: "local", Databases: conf.Words("postgres"), Users: conf.Words(user), Method: "reject"}
		if err := h.Set(rule); err != nil {
			return err
		}
		rule.Type, rule.Address = "host", conf.HBAToken{Text: "127.0.0.1/32"}
		return h.Set(rule)
	}); err != nil {
		t.Fatal(err)
	}
	if err := m.signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	await(t, "a refusal that counts as an answer", func() bool {
		if _, err := conn.Exec(ctx, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'gausskit:manager'"); err != nil {
			t.Fatal(err)
		}
		o, err = m.engine.Observe(ctx)
		if err != nil || !o.Answers || o.Writable != before.Writable || o.Role != role {
			t.Fatalf("Observe while logins are rejected = %+v, %v; want a server that responds in role %v, with Writable %v", o, err, role, before.Writable)
		}
		return o.Problem != ""
	})
	return o
}
