// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
)

// TestEachRowFindsItself verifies that looking up each documented message returns the advice for
// that message first.
func TestEachRowFindsItself(t *testing.T) {
	if len(rows()) < 60 {
		t.Fatalf("%d rows on the page", len(rows()))
	}
	for _, r := range rows() {
		found := For(r.About)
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
			alarms, found := alarm.Text, ForAlarm(string(alarm.Code), string(alarm.Member), alarm.Text)
			for _, copied := range []string{alarm.Text, string(alarm.Code), "! text [" + string(alarm.Code) + ", since 03:12:05]"} {
				if len(For(copied)) == 0 {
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
	if found := For("the coffee is cold"); found != nil {
		t.Errorf("For of an unknown text = %v, want nil", found)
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
		"alarm with a code":  {ForAlarm("store-degraded", "", "db-2 is unreachable: timeout"), false},
		"pasted store alarm": {For(storeNode), false},
		"site alarm":         {For("site-1 is unreachable: timeout"), true},
		"pasted site alarm":  {For("  ! site-1 is unreachable: timeout"), true},
	} {
		got := slices.ContainsFunc(c.found, func(r Remedy) bool { return strings.Contains(r.Do, "sdr failover") })
		if got != c.want {
			t.Errorf("%s: advice = %v, want a failover of the site in it: %v", name, c.found, c.want)
		}
	}
}

func TestAdviceNamesNoExampleMemberInACommand(t *testing.T) {
	for _, text := range []string{"rejoin-held", "the control file is damaged: x", "the data is of release 15, the programs in /x"} {
		found := For(text)
		if len(found) == 0 || strings.Contains(found[0].Do, " m2") {
			t.Errorf("For(%q) = %v, want advice that says MEMBER instead of an example name", text, found)
		}
	}
}
