// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"
	"strings"
	"testing"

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
			t.Errorf("%s: found %v; want the advice %v first", r.About, found, r.Code)
		}
	}
}

// TestPastedAlarmsFindAdvice uses other names than the documented examples.
func TestPastedAlarmsFindAdvice(t *testing.T) {
	for pasted, want := range map[string]string{
		"manager-down":                         "Start the manager",
		"db-2: its manager is not running":     "Start the manager",
		"! text [server-down, since 03:12:05]": "Read the server's log",
	} {
		if found := Search(pasted); len(found) == 0 || !strings.HasPrefix(found[0].Do, want) {
			t.Errorf("Search(%q) = %v, want advice that starts with %q", pasted, found, want)
		}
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
		"alarm with a code":  {ForCode("store-degraded"), false},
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
