// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/frozen"
)

// TestEachRowFindsItself verifies that looking up each documented message returns the advice for
// that message first.
func TestEachRowFindsItself(t *testing.T) {
	if len(rows()) < 60 {
		t.Fatalf("%d rows on the page", len(rows()))
	}
	for _, r := range rows() {
		found := Search(r.About)
		if len(found) == 0 || found[0].Code != r.Code || found[0].About != r.About {
			t.Errorf("%s: found %v", r.About, found)
		}
	}
}

// TestAlarmsHaveRemedies verifies that advice is found even when an alarm mentions different names
// than the documented example.
func TestAlarmsHaveRemedies(t *testing.T) {
	member := func(name ha.MemberID, change func(*ha.MemberReport)) ha.MemberReport {
		m := ha.MemberReport{Name: name, Alive: true, Status: ha.MemberStatus{Running: true, Streaming: true}}
		change(&m)
		return m
	}
	none := func(*ha.MemberReport) {}
	status := func(change func(*ha.ClusterStatus)) ha.ClusterStatus {
		s := ha.ClusterStatus{Cluster: "shop", Term: 3, Primary: "db-1", Writable: true}
		change(&s)
		return s
	}
	for _, test := range []struct {
		name   string
		status ha.ClusterStatus
		want   []string // prefixes of the expected remedies
	}{
		{"gone", status(func(s *ha.ClusterStatus) { s.Cluster, s.Term = "shop", 0 }), []string{"Check the cluster name"}},
		{"no manager", status(func(s *ha.ClusterStatus) {
			s.Members = []ha.MemberReport{member("db-1", none), member("db-2", func(m *ha.MemberReport) { m.Alive = false })}
		}), []string{"Start the manager of db-2"}},
		{"no server", status(func(s *ha.ClusterStatus) {
			s.Members = []ha.MemberReport{member("db-1", none), member("db-2", func(m *ha.MemberReport) { m.Status.Running = false })}
		}), []string{"Read the server's log"}},
		{"silent server", status(func(s *ha.ClusterStatus) {
			s.Members = []ha.MemberReport{member("db-1", func(m *ha.MemberReport) { m.Status.Problem = "the server does not answer: context deadline exceeded" })}
		}), []string{"The manager's log", "This is normal while the server starts"}},
		{"failed action", status(func(s *ha.ClusterStatus) {
			s.Members = []ha.MemberReport{member("db-1", func(m *ha.MemberReport) { m.Status.Problem = "set sync: postgres: timeout" })}
		}), []string{"The manager's log", "The action has failed"}},
		{"reworded problem", status(func(s *ha.ClusterStatus) {
			s.Members = []ha.MemberReport{member("db-1", func(m *ha.MemberReport) { m.Status.Problem, m.Status.ProblemCode = "new words", cause.NotInGroup })}
		}), []string{"The manager's log", "Add the node"}},
		{"problem that quotes another message", status(func(s *ha.ClusterStatus) {
			s.Members = []ha.MemberReport{member("db-1", func(m *ha.MemberReport) {
				m.Status.Problem, m.Status.ProblemCode = "the group has no leader", cause.Other
			})}
		}), []string{"The manager's log"}},
		{"election on hold", status(func(s *ha.ClusterStatus) {
			s.Primary, s.Writable = "", false
			s.Members = []ha.MemberReport{member("db-2", func(m *ha.MemberReport) {
				m.Status.State, m.Status.Problem, m.Status.ProblemCode = ha.StateElecting, "new words", cause.TooFewPositions
			})}
		}), []string{"The rest of this alarm's text", "Start the missing members"}},
		{"no heir", status(func(s *ha.ClusterStatus) {
			s.Members = []ha.MemberReport{member("db-1", none), member("db-2", func(m *ha.MemberReport) { m.Against = ha.ReasonLag })}
		}), []string{"For at least one member, fix the reason", "Wait, or raise"}},
		{"paused itself", status(func(s *ha.ClusterStatus) {
			s.Pause = &ha.Pause{Automatic: true, Reason: "3 automatic failovers within 1h0m0s"}
		}), []string{"Find the cause of the failovers"}},
		{"lost data", status(func(s *ha.ClusterStatus) {
			s.Primary, s.Missing = "", &ha.MissingData{SystemID: "99", Unseen: []ha.MemberID{"db-9", "db-8"}}
		}), []string{"Start the members"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			alarm := test.status.ActiveAlarms()[0]
			alarms, found := alarm.Text, ForAlarm(alarm, &test.status)
			for _, copied := range []string{alarm.Text, string(alarm.Code), "! text [" + string(alarm.Code) + ", since 03:12:05]"} {
				if len(Search(copied)) == 0 && !strings.Contains(copied, "new words") {
					t.Errorf("no advice for %q", copied)
				}
			}
			if len(found) != len(test.want) {
				t.Fatalf("%s: want %q, found %v", alarms, test.want, found)
			}
			for i, want := range test.want {
				if !strings.HasPrefix(found[i].Do, want) {
					t.Errorf("%s: want %q, found %v", alarms, want, found[i])
				}
			}
		})
	}
	if found := Search("the coffee is cold"); found != nil {
		t.Errorf("Search of an unknown text = %v, want nil", found)
	}
}

// TestReleasedProblemsGetTheirAdvice checks the codes of problems that earlier releases report as text.
func TestReleasedProblemsGetTheirAdvice(t *testing.T) {
	for text, want := range map[string]string{
		"no election: no member may be promoted":                                                      "`gausskit failover --dry-run`",
		"no promotion: fencing level device is required, and only lease can be reached":               "Repair the fencing device",
		"fencing level device is required, and only lease was reached: timeout":                       "The fencing device has failed",
		"rejoin: orders has no primary":                                                               "The action has failed",
		"orders has no primary":                                                                       "Check the primary site",
		"its server is kept stopped because db-1 runs in minority mode":                               "Wait. The leader's data",
		"its server is kept stopped because its node is not in the group: add it with gausskit group": "Add the node",
	} {
		if found := ForCode(frozen.ProblemCode(text)); len(found) != 1 || !strings.HasPrefix(found[0].Do, want) {
			t.Errorf("advice for %q = %v, want one that starts with %q", text, found, want)
		}
	}
}

// TestEachReasonHasOneEntry guards against a new reason that gets no advice.
func TestEachReasonHasOneEntry(t *testing.T) {
	for r := ha.ReasonChosen; ; r++ {
		if _, err := r.MarshalText(); err != nil {
			return
		}
		var messages [][]string
		for _, a := range reasons {
			if slices.Contains(a.reasons, r) {
				messages = append(messages, a.messages)
			}
		}
		if len(messages) != 1 || !slices.Contains(messages[0], r.Description()) {
			t.Fatalf("entries for the reason %q have the messages %q, want one entry with that text", r.Description(), messages)
		}
	}
}

func TestTextHasNoMarkup(t *testing.T) {
	do, pages := Remedy{Do: "see [Reasons](#reasons), and [that](../opengauss/dcf.md#x)"}.Text()
	want := []string{site + "troubleshoot/alarms.md#reasons", site + "opengauss/dcf.md#x"}
	if do != "see Reasons, and that" || !slices.Equal(pages, want) {
		t.Errorf("Text() = %q, %q, want the text without markup, and %q", do, pages, want)
	}
}

// TestOnlySiteAlarmsGetTheAdviceForSites guards against advice to fail over to another site because
// one node of the store is down.
func TestOnlySiteAlarmsGetTheAdviceForSites(t *testing.T) {
	const storeNode = "store node db-2 is unreachable: start its member"
	for name, c := range map[string]struct {
		found []Remedy
		want  bool
	}{
		"alarm with a code":  {ForAlarm(ha.Alarm{Code: ha.AlarmStoreDegraded, Text: "db-2 is unreachable: timeout"}, nil), false},
		"pasted store alarm": {Search(storeNode), false},
		"site alarm":         {Search("site-1 is unreachable: timeout"), true},
		"pasted site alarm":  {Search("  ! site-1 is unreachable: timeout"), true},
	} {
		got := slices.ContainsFunc(c.found, func(r Remedy) bool { return strings.Contains(r.Do, "sdr failover") })
		if got != c.want {
			t.Errorf("%s: advice = %v, want a failover of the site in it: %v", name, c.found, c.want)
		}
	}
}

func TestAdviceNamesNoExampleMemberInACommand(t *testing.T) {
	for _, text := range []string{"rejoin-held", "the control file is damaged: x", "the data is of release 15, the programs in /x"} {
		found := Search(text)
		if len(found) == 0 || strings.Contains(found[0].Do, " m2") {
			t.Errorf("Search(%q) = %v, want advice that says MEMBER instead of an example name", text, found)
		}
	}
}
