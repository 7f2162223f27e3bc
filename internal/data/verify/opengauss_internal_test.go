// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/internal/data/datacheck"
)

func TestGrantsOfDDL(t *testing.T) {
	for acl, want := range map[string]bool{
		"": false, "{omm=arwdDxt/omm,Api=r/admin}{omm=UC/omm,=U/omm}": false, "{app=mv/omm}": false,
		"{app=APmiv/omm}": true, "{app=r/omm,=m*i*/omm}": true,
	} {
		if got := grantsDDL.MatchString(acl); got != want {
			t.Errorf("%s grants DDL: %t, want %t", acl, got, want)
		}
	}
}

func TestSegmentTableOnStandby(t *testing.T) {
	e := entry{Kind: kindTable, Table: "public.t"}
	refusal := &pgconn.PgError{Code: codeUnsupported, Message: "bucket and undo segment standby read is not yet supported."}
	if f := (&session{gauss: true}).finding(e, Unchecked, refusal); !f.needsPrimary || f.Fix == fixRepeat {
		t.Errorf("finding = %+v, want no advice to repeat the check", f)
	}
	primary, standby := &member{Member: Member{Name: "m1", Complete: true}}, &member{Member: Member{Name: "m2", Complete: true}}
	c := comparison{run: &run{members: []*member{primary, standby}}, entry: e}
	results := c.resultsOf(map[*member]*reply{primary: {Results: []result{{Access: byCopy}}}, standby: {Results: []result{{Access: unread}}}}, 0)
	if len(results) != 1 || len(c.result.Notes) != 1 || !standby.Complete {
		t.Errorf("results %v, notes %q, standby %+v; want only a note for the standby", results, c.result.Notes, standby.Member)
	}
	if v := c.result.Verdict(Options{}, standby.Member, []datacheck.Object{{Relation: e.Table}}); len(v.Intact) > 0 {
		t.Errorf("the check clears damage in a table that it has not read: %+v", v)
	}
}
