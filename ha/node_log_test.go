// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"go.uber.org/zap/zapcore"
)

// TestLogDescribesIncidents checks that the logs of the former and the new primary say what
// happened and what was lost, and that the history has the same cause.
func TestLogDescribesIncidents(t *testing.T) {
	var full atomic.Value // the member whose disk is full
	const safe = ": no acknowledged writes were lost"
	for _, c := range []struct {
		name     string
		quorum   bool
		incident func(l *lab, primary ha.MemberID)
		old, new []string // expected log patterns of the old and the new primary, in order
		why      string
		calm     bool // no member logs a warning
	}{{
		name: "host loss", incident: (*lab).crash, why: "OLD: its manager lost its lease",
		new: []string{
			`warn the lease of primary OLD has expired, and its server last responded \d\S*s ago`, `info promoting NEW at \S+ to replace OLD, 0 B behind`,
			`info promoted NEW to primary in`, `info writes resumed on NEW, within \d\S*s of the last response from OLD`,
		},
	}, {
		name: "host loss in quorum mode", quorum: true, incident: (*lab).crash, why: "OLD: it stopped responding to its standbys",
		new: []string{
			`warn primary OLD has not responded for \d\S*s \(seen by m\d, m\d\); starting an election`,
			`info NEW replaced OLD as primary in term 2 \(failover; OLD: it stopped responding to its standbys\)` + safe,
		},
	}, {
		name: "full disk", incident: func(_ *lab, primary ha.MemberID) { full.Store(primary) }, why: "OLD: .*no space left on device",
		old: []string{`warn stepping down as primary: .*no space left on device`, `info stepped down`},
		new: []string{`warn primary OLD stepped down: .*no space left on device`, `info NEW replaced OLD as primary in term 2 \(failover; OLD: .*` + safe},
	}, {
		name: "switchover", calm: true,
		incident: func(l *lab, primary ha.MemberID) {
			if _, err := l.admin.Switchover(l.Context(), l.other(primary)); err != nil {
				l.Fatal(err)
			}
		},
		old: []string{`info switchover to NEW requested by`, `info stepping down as primary: handing over to NEW`, `info NEW replaced OLD as primary in term 2 \(switchover\)` + safe},
		new: []string{`info primary OLD shut down cleanly at`, `info writes resumed on NEW`},
	}} {
		t.Run(c.name, func(t *testing.T) {
			inLab(t, func(l *lab) {
				full.Store(ha.MemberID(""))
				logs, logged := logged(zapcore.InfoLevel)
				old := l.healthy(3, logged, func(cfg *ha.Config) {
					cfg.Settings.Durability = ha.Durability{K: 1, Quorum: c.quorum}
					cfg.Probes = []ha.Probe{{Name: "disk", Uses: ha.ProbeTriggers, Check: func(context.Context) (ha.ProbeVerdict, string) {
						if full.Load() == cfg.Name {
							return ha.ProbeDead, "no space left on device"
						}
						return ha.ProbeHealthy, ""
					}}}
				})
				l.pass(10 * time.Second)
				for _, log := range logs {
					log.TakeAll() // the first start is not part of the incident
				}
				c.incident(l, old)
				l.pass(time.Minute)
				terms := l.history()
				last := terms[len(terms)-1]
				names := strings.NewReplacer("OLD", string(old), "NEW", string(last.Holder))
				if !regexp.MustCompile("^" + names.Replace(c.why) + "$").MatchString(last.Why) {
					t.Errorf("the history gives the cause %q, want %q", last.Why, c.why)
				}
				want := map[ha.MemberID][]string{old: c.old, last.Holder: c.new}
				for name, log := range logs {
					text := strings.Join(texts(log), "\n")
					t.Logf("%s:\n%s", name, text)
					if pattern := names.Replace(strings.Join(want[name], "(?s:.*)")); !regexp.MustCompile(pattern).MatchString(text) {
						t.Errorf("the log of %s does not match %s", name, pattern)
					}
					if c.calm && (strings.Contains(text, " warn ") || strings.Contains(text, " error ")) {
						t.Errorf("%s logged a warning although nothing failed", name)
					}
				}
			})
		})
	}
}
