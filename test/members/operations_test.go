// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package members

import (
	"slices"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/datacheck"
)

func (s *site) apply(o ha.Order) ha.Answer {
	s.Helper()
	var answer ha.Answer
	s.eventually(o.Kind.String(), func() bool {
		plan, err := s.admin.Plan(s.ctx, o)
		must(s, err)
		if answer, err = s.admin.Apply(s.ctx, plan); answer.Code == ha.AnswerFailed {
			s.Fatal(err)
		}
		return err == nil
	})
	return answer
}

// damageAndReinit reports damage on a standby, as gausskit verify would, and copies that standby again.
func (s *site) damageAndReinit() {
	standby := ha.MemberID("m1")
	if s.primary("", 2) == standby {
		standby = "m2"
	}
	state := func() (check ha.DataCheck, synchronous bool) {
		status, err := s.admin.Status(s.ctx)
		must(s, err)
		i := slices.IndexFunc(status.Members, func(m ha.MemberReport) bool { return m.Name == standby })
		counts := func(r ha.SyncRule) bool { return slices.Contains(r.Members, standby) }
		return status.Members[i].Status.DataCheck, slices.ContainsFunc(status.Rules, counts)
	}
	cfg, err := member.Load(s.members[standby].file)
	must(s, err)
	store, err := member.OpenStore(&cfg, nil)
	must(s, err)
	defer func() { must(s, store.Close()) }()
	finding := datacheck.Finding{Object: datacheck.Object{Database: "orders", Relation: "public.t"}, Cause: "rows differ"}
	must(s, datacheck.Submit(s.ctx, store, cfg.Cluster, standby, datacheck.Verdict{Findings: []datacheck.Finding{finding}}))
	s.eventually("the damaged standby leaves the synchronous set", func() bool {
		check, synchronous := state()
		return check.Unfit != "" && !synchronous
	})
	s.apply(ha.Order{Kind: ha.OrderReinit, Member: standby})
	if check, _ := state(); check.State != ha.DataCheckPassed {
		s.Fatalf("after the reinit, the check of %s is %+v, want passed", standby, check)
	}
}

func (s *site) stopAndStart() {
	primary := s.primary("", 2)
	s.apply(ha.Order{Kind: ha.OrderStop})
	for name := range s.members {
		s.end(name, syscall.SIGTERM)
	}
	for name := range s.members {
		s.start(name)
	}
	if now := s.apply(ha.Order{Kind: ha.OrderStart}).Primary; now != primary {
		s.Fatalf("the primary is %s after the start, want %s", now, primary)
	}
}
