// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"strings"
	"testing"
)

func TestAdviceWithoutACandidate(t *testing.T) {
	lags := Excluded{Name: "m2", Reason: "too far behind", Lags: true, Timeline: 2, LSN: 100}
	ahead := Excluded{Name: "m1", Reason: "in downtime", InDowntime: true, Timeline: 2, LSN: 200}
	obsolete := Excluded{Name: "m1", Reason: "in downtime", InDowntime: true, Timeline: 1, LSN: 300}
	const end, start, force = "downtime m1 --end", "start the last primary", "a forced failover"
	for name, c := range map[string]struct {
		n               StalledElection
		advice, refusal []string
	}{
		"downtime has the WAL":    {StalledElection{Members: []Excluded{ahead, lags}}, []string{end}, []string{end, force}},
		"downtime is behind":      {StalledElection{Members: []Excluded{obsolete, lags}}, nil, []string{force}},
		"a target is requested":   {StalledElection{Members: []Excluded{ahead, lags}, Requested: "m2"}, []string{end}, []string{end}},
		"planned stop":            {StalledElection{Members: []Excluded{ahead, lags}, PlannedStop: true}, []string{end, start}, []string{end, force}},
		"planned stop and no lag": {StalledElection{Members: []Excluded{{Name: "m2"}}, PlannedStop: true}, nil, nil},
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
				t.Errorf("%s: got %q, want the fixes %q in that order", name, text, want)
			}
		}
		check(c.n.Advice(), c.advice)
		check(c.n.Refusal(), c.refusal)
	}
}
