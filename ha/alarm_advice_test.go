// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/message/cause"
)

func TestAdviceWithoutACandidate(t *testing.T) {
	lags := Verdict{Member: "m2", Reason: ReasonLag, Timeline: 2, LSN: 100}
	ahead := Verdict{Member: "m1", Reason: ReasonDowntime, Timeline: 2, LSN: 200}
	obsolete := Verdict{Member: "m1", Reason: ReasonDowntime, Timeline: 1, LSN: 300}
	const end, start, force = "m1 is in downtime", "lack commits of the last primary", "a forced failover"
	for name, c := range map[string]struct {
		verdicts        []Verdict
		requested       MemberID
		planned         bool
		advice, refusal []string
	}{
		"downtime has the WAL":    {[]Verdict{ahead, lags}, "", false, []string{end}, []string{end, force}},
		"downtime is behind":      {[]Verdict{obsolete, lags}, "", false, nil, []string{force}},
		"a target is requested":   {[]Verdict{ahead, lags}, "m2", false, []string{end}, []string{end}},
		"planned stop":            {[]Verdict{ahead, lags}, "", true, []string{end, start}, []string{end, force}},
		"planned stop and no lag": {[]Verdict{{Member: "m2"}}, "", true, nil, nil},
	} {
		check := func(text string, want []string) {
			rest, count := text, 0
			for _, part := range []string{end, start, force} {
				count += strings.Count(text, part)
			}
			for _, part := range want {
				var found bool
				if _, rest, found = strings.Cut(rest, part); !found {
					count = -1
				}
			}
			if count != len(want) {
				t.Errorf("%s: got %q, want the clauses %q in that order", name, text, want)
			}
		}
		e, records := Election{Verdicts: c.verdicts}, Cluster{Reign: Reign{Term: 1, Holder: "m3", Promoted: true, Released: c.planned, Exact: c.planned, End: 200}, Members: []Member{{Name: "m3"}}}
		check(e.explanation(&records), c.advice)
		check(e.refusal(c.requested), c.refusal)
	}
}

func TestStandbysThatRebuildAreNotElecting(t *testing.T) {
	for state, electing := range map[State]bool{StateRebuilding: false, StateStandby: true, StateElecting: true} {
		s := ClusterStatus{Members: []MemberReport{{Alive: true, Status: MemberStatus{State: StatePrimary}}, {Alive: true, Status: MemberStatus{State: StateRebuilding}}, {Alive: true, Status: MemberStatus{State: state}}}}
		if text := s.electionProgress(); strings.Contains(text, "electing") != electing {
			t.Errorf("state %v: the text is %q, want it to mention an election: %t", state, text, electing)
		}
	}
}

func TestReplacedHostIsNamedAsTheCause(t *testing.T) {
	s := ClusterStatus{Members: []MemberReport{{Name: "m2", Alive: true, Status: MemberStatus{Short: 1, ProblemCode: cause.DuplicateName}}}}
	if text := s.lostWAL(); !strings.Contains(text, "old server of m2") {
		t.Errorf("the cause is %q, want the old server of m2", text)
	}
}
