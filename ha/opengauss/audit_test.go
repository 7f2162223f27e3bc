// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package opengauss_test

import (
	"fmt"
	"os"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// audits reports whether the member's audit trail has the creation of a user.
func (m *member) audits(t *testing.T, user string) bool {
	t.Helper()
	const query = "SELECT 1 FROM pg_query_audit(now() - interval '1 hour', now() + interval '1 hour') WHERE type = 'ddl_user' AND object_name = '%s'"
	rows, err := m.queryIn(t.Context(), "postgres", fmt.Sprintf(query, user))
	noError(t, err)
	return len(rows) > 0
}

func (m *member) createAudited(t *testing.T, user string) {
	t.Helper()
	noError(t, m.execute(t.Context(), "CREATE USER "+user+" PASSWORD 'Of_the_app1'"))
	await(t, "the audit record of "+user, func() bool { return m.audits(t, user) })
}

// TestAuditTrailStaysWithItsMember rewinds and then copies a former primary whose trail is still in the data directory, as
// after an upgrade from 0.6.0. The source also has records there.
func TestAuditTrailStaysWithItsMember(t *testing.T) {
	c, ctx := realMembers(t, 2, map[string]string{"log_directory": "logs"}), t.Context()
	old, next := c[0], c[1]
	c.pair(t)
	old.createAudited(t, "carol")
	noError(t, next.engine.Stop(ctx, ha.StopFast), old.Write(ctx, "lost"), old.engine.Stop(ctx, ha.StopKill))
	noError(t, os.RemoveAll(old.path("pg_audit")), os.Rename(old.cfg.DataDir+".run/gausskit-audit", old.path("pg_audit")))
	noError(t, conf.Edit(ctx, old.path("postgresql.conf"), func(f *conf.File) error {
		f.Unset("audit_directory")
		return nil
	}))
	noError(t, next.engine.Start(ctx, ha.StartSpec{Mode: ha.StartPrimary, Term: 2}))
	next.createAudited(t, "dave")
	noError(t, os.RemoveAll(next.path("pg_audit")), copyDir(next.cfg.DataDir+".run/gausskit-audit", next.path("pg_audit")))
	logs, err := os.ReadDir(old.path("logs"))
	noError(t, err)

	for _, spec := range []ha.RejoinSpec{{Upstream: next.Upstream(), NoCopy: true}, {Upstream: next.Upstream(), Copy: true}} {
		noError(t, old.engine.Rejoin(ctx, spec))
		old.streams(t)
		if own, foreign := old.audits(t, "carol"), old.audits(t, "dave"); !own || foreign {
			t.Errorf("after %+v, the trail has its own record: %t, and the source's: %t; want only its own", spec, own, foreign)
		}
		if copied, _ := os.ReadDir(old.path("pg_audit")); len(copied) > 0 {
			t.Errorf("after %+v, the data directory has the source's audit files %v", spec, copied)
		}
	}
	if _, err := os.Stat(old.path("logs/" + logs[0].Name())); err != nil {
		t.Errorf("the member's log is gone: %v", err)
	}
}
