// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// TestLastStatusOfAnExitedNodeIsNotCurrent checks that a member is no longer listed as primary or
// standby after its node exits, whether cleanly or not.
func TestLastStatusOfAnExitedNodeIsNotCurrent(t *testing.T) {
	for _, end := range []func(*lab, ha.MemberID){
		func(l *lab, m ha.MemberID) {
			if err := l.nodes[m].Close(l.Context()); err != nil {
				l.Fatal(err)
			}
		},
		(*lab).crash,
	} {
		inLab(t, func(l *lab) {
			old := l.healthy(3)
			l.write(old, "a")
			l.pass(5 * time.Second)
			for _, gone := range []ha.MemberID{old, l.other(old)} {
				end(l, gone)
				l.eventually(time.Minute, "another primary", func() bool { s := l.status(); return s.Writable && s.Primary != gone })
				l.pass(10 * time.Second)
				s := l.status()
				for _, m := range s.Members {
					st := &m.Status
					if m.Name != gone {
						continue
					}
					if m.Alive || m.Role != ha.RoleUnknown || st.Role != ha.RoleUnknown || st.State != ha.StateStopped || st.Running || st.Writable || st.Streaming {
						t.Errorf("report of the stopped %s = %+v, want no role and no running server", gone, m)
					}
					if st.Address == "" || st.LSN == 0 || st.Data != ha.DataPresent {
						t.Errorf("what is known of %s: %+v", gone, st)
					}
				}
				l.start(l.config(gone))
				l.settled(3)
			}
		})
	}
}

// TestDurationsAreTextAndStayNumbers checks that each duration is still available as a number, as
// in older releases, and also as text.
func TestDurationsAreTextAndStayNumbers(t *testing.T) {
	s := ha.StatusOf("c1", &ha.Cluster{Settings: ha.Settings{TTL: 4 * time.Second}})
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	var old struct { // the JSON format of older releases, with numbers only
		Settings map[string]any
		Bound    map[string]struct{ Detect, Decide, Promote time.Duration }
	}
	var now struct {
		Bound map[string]struct{ DetectText, DecideText, PromoteText, TotalText ha.Duration }
	}
	if err := json.Unmarshal(text, &old); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &now); err != nil {
		t.Fatal(err)
	}
	b := s.Bound.NodeCrash
	if p := old.Bound["nodeCrash"]; old.Settings["ttl"] != "4s" || p.Detect != b.Detect || p.Decide != b.Decide || p.Promote != b.Promote || b.Detect == 0 {
		t.Errorf("numeric bound = %+v in %s, want %+v", p, text, b)
	}
	if p := now.Bound["nodeCrash"]; time.Duration(p.DetectText) != b.Detect || time.Duration(p.DecideText) != b.Decide || time.Duration(p.PromoteText) != b.Promote || time.Duration(p.TotalText) != b.Total() {
		t.Errorf("bound as text = %+v in %s, want %+v", p, text, b)
	}
	if !strings.Contains(string(text), `"detectText":"5.5s"`) {
		t.Errorf("JSON = %s, want detectText", text)
	}
	var back ha.ClusterStatus
	strict := json.NewDecoder(strings.NewReader(string(text)))
	strict.DisallowUnknownFields()
	if err := strict.Decode(&back); err != nil || back.Bound != s.Bound {
		t.Errorf("decoded bound = %+v, %v; want %+v", back.Bound, err, s.Bound)
	}
	h := ha.TermEntry{Phases: ha.TermPhases{Detected: time.Second, Decided: 20 * time.Millisecond}}
	text, err = json.Marshal(h)
	if err != nil || !strings.Contains(string(text), `"detected":1000000000,"detectedText":"1s"`) {
		t.Errorf("JSON = %s, %v; want the duration as a number and as text", text, err)
	}
	h = ha.TermEntry{}
	if err := json.Unmarshal(text, &h); err != nil || h.Phases.Detected != time.Second || h.Phases.Decided != 20*time.Millisecond {
		t.Errorf("decoded entry = %+v, %v; want phases of 1s and 20ms", h, err)
	}
	for in, want := range map[string]ha.Duration{`"1m30s"`: ha.Duration(90 * time.Second), `1500000000`: ha.Duration(1500 * time.Millisecond), `"soon"`: -1, `"5"`: -1, `1.5`: -1, `null`: 0} {
		var d ha.Duration
		if err := json.Unmarshal([]byte(in), &d); (err != nil) != (want < 0) || want >= 0 && d != want {
			t.Errorf("%s was decoded as %v, %v; want %v (negative: an error)", in, d, err, want)
		}
	}
}

// TestGuardsAreListed checks that the status shows which members have a watchdog, and which is
// armed.
func TestGuardsAreListed(t *testing.T) {
	inLab(t, func(l *lab) {
		primary := l.healthy(3, func(c *ha.Config) {
			if c.Name != "m3" {
				l.dog(c, ha.WatchdogAutomatic)
			}
		})
		l.pass(10 * time.Second)
		if primary == "m3" {
			if _, err := l.admin.Switchover(l.Context(), "m1"); err != nil {
				t.Fatal(err)
			}
			primary = l.settled(3)
			l.pass(10 * time.Second)
		}
		for _, m := range l.status().Members {
			want := ha.GuardOff
			switch m.Name {
			case "m3":
				want = ha.GuardUnknown
			case primary:
				want = ha.GuardArmed
			}
			text, err := json.Marshal(m)
			if shown := strings.Contains(string(text), fmt.Sprintf(`"guard":%q`, want)); err != nil || m.Guard != want || shown != (m.Name != "m3") {
				t.Errorf("%s: guard %v, want %v: %s", m.Name, m.Guard, want, text)
			}
		}
	})
}
