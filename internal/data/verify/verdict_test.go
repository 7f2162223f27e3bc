// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify_test

import (
	"testing"

	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/data/verify"
)

func TestVerdictProvesOnlyWhatWasChecked(t *testing.T) {
	const nothing, pages, compared = "nothing", "the pages", "the pages and rows"
	object := datacheck.Object{Database: "shop", Relation: "public.t"}
	found := func(member, relation string, kind verify.Kind) func(*verify.Options, *verify.Result) {
		return func(_ *verify.Options, r *verify.Result) {
			r.Findings = []verify.Finding{{Member: member, Database: "shop", Relation: relation, Kind: kind, Undecided: kind == verify.RowsDiffer}}
		}
	}
	for _, c := range []struct {
		name, want string
		change     func(*verify.Options, *verify.Result)
	}{
		{"a full check", compared, func(*verify.Options, *verify.Result) {}},
		{"a quick check", nothing, func(o *verify.Options, _ *verify.Result) { o.Quick = true }},
		{"a member was left out", pages, func(o *verify.Options, _ *verify.Result) { o.Partial = true }},
		{"a standby was late", pages, func(_ *verify.Options, r *verify.Result) { r.Members[1].Complete = false }},
		{"the member is incomplete", nothing, func(_ *verify.Options, r *verify.Result) { r.Members[0].Complete = false }},
		{"findings were omitted", nothing, func(_ *verify.Options, r *verify.Result) { r.Omitted = 1 }},
		{"its database", compared, func(o *verify.Options, _ *verify.Result) { o.Databases = []string{"shop"} }},
		{"another database", nothing, func(o *verify.Options, _ *verify.Result) { o.Databases = []string{"other"} }},
		{"its database is closed", nothing, func(_ *verify.Options, r *verify.Result) { r.Closed = []string{"shop"} }},
		{"another table", nothing, func(o *verify.Options, _ *verify.Result) { o.Tables = []string{"u"} }},
		{"the table", compared, func(o *verify.Options, r *verify.Result) {
			o.Tables, r.Tables = []string{"t"}, []verify.Table{verify.Table(object)}
		}},
		{"the table is still damaged", nothing, found("p", "public.t", verify.InvalidPage)},
		{"its database is unreadable", nothing, found("p", "", verify.MissingFile)},
		{"another table is damaged", compared, found("p", "public.u", verify.InvalidPage)},
		{"the standby cannot read the table", pages, found("s", "public.t", verify.InvalidPage)},
		{"a difference is undecided", pages, found("s", "public.t", verify.RowsDiffer)},
	} {
		o, r := verify.Options{Primary: "p"}, verify.Result{Members: []verify.Member{{Name: "p", Complete: true}, {Name: "s", Complete: true}}}
		c.change(&o, &r)
		got := nothing
		for _, proof := range r.Verdict(o, r.Members[0], []datacheck.Object{object}).Intact {
			if got = pages; proof.With.Comparison {
				got = compared
			}
		}
		if got != c.want {
			t.Errorf("%s: the verdict proves %s, want %s", c.name, got, c.want)
		}
	}
}
