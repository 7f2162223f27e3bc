// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"slices"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/datacheck"
)

func (s *site) apply(o ha.Order) ha.Answer {
	s.Helper()
	var answer ha.Answer
	s.Until(o.Kind.String(), func() bool {
		plan, err := s.admin.Plan(s.Context(), o)
		s.Must(err)
		if answer, err = s.admin.Apply(s.Context(), plan); answer.Code == ha.AnswerFailed {
			s.Fatal(err)
		}
		return err == nil
	})
	return answer
}

// damageAndReinit reports damage on a standby, as gausskit verify would, and copies that standby again.
func (s *site) damageAndReinit() {
	h := s.Others(s.primary(nil, 2))[0]
	standby := h.ID()
	state := func() (check ha.DataCheck, synchronous bool) {
		status, err := s.admin.Status(s.Context())
		s.Must(err)
		i := slices.IndexFunc(status.Members, func(m ha.MemberReport) bool { return m.Name == standby })
		counts := func(r ha.SyncRule) bool { return slices.Contains(r.Members, standby) }
		return status.Members[i].Status.DataCheck, slices.ContainsFunc(status.Rules, counts)
	}
	store, cfg := s.openStore(h)
	finding := datacheck.Finding{Object: datacheck.Object{Database: "orders", Relation: "public.t"}, Cause: "rows differ"}
	s.Must(datacheck.Submit(s.Context(), store, cfg.Cluster, standby, datacheck.Verdict{Findings: []datacheck.Finding{finding}}))
	s.Until("the damaged standby to leave the synchronous set", func() bool {
		check, synchronous := state()
		return check.Unfit != "" && !synchronous
	})
	s.apply(ha.Order{Kind: ha.OrderReinit, Member: standby})
	if check, _ := state(); check.State != ha.DataCheckPassed {
		s.Fatalf("after the reinit, the check of %s is %+v, want passed", standby, check)
	}
}

func (s *site) stopAndStart() {
	primary := s.primary(nil, 2)
	s.apply(ha.Order{Kind: ha.OrderStop})
	s.stopInTurn()
	s.Start(s.Hosts...)
	if now := s.apply(ha.Order{Kind: ha.OrderStart}).Primary; now != primary.ID() {
		s.Fatalf("the primary is %s after the start, want %s", now, primary)
	}
}
