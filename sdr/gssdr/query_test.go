// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr_test

import (
	"errors"
	"strings"
	"testing"
	"testing/quick"
	"time"

	"github.com/gausskit/gausskit/sdr/gssdr"
)

// TestParseAnswer parses the output of gs_sdr on both clusters of a relation.
func TestParseAnswer(t *testing.T) {
	for _, tt := range []struct {
		file, run string
		want      gssdr.Answer
	}{
		{"gs_sdr_query_primary.txt", "9f658f3a2d0511eebbb208002716c96f", gssdr.Answer{Status: gssdr.StatusArchive, RPO: "0", RTO: "0"}},
		{"gs_sdr_query_standby.txt", "ad8afd5c2d0511ee88cf080027fd3332", gssdr.Answer{Status: gssdr.StatusRestore}},
	} {
		text := golden(t, tt.file)
		got, err := gssdr.ParseAnswer(text)
		if err != nil || got != tt.want {
			t.Errorf("%s: ParseAnswer = %+v, %v; want %+v", tt.file, got, err, tt.want)
		}
		run, err := gssdr.ParseTraceID(tt.run)
		if err != nil {
			t.Fatal(err)
		}
		if out := got.Console(run); out != text {
			t.Errorf("%s: printed\n%s\nwant\n%s", tt.file, out, text)
		}
	}
	const shared = "Successfully do [dorado] disaster recovery [query].\nresult:\n{'ddr_cluster_stat': 'switchover', 'ddr_failover_stat': '', 'ddr_switchover_stat': '30%'}"
	got, err := gssdr.ParseAnswer(shared)
	if want := (gssdr.Answer{Tool: gssdr.DDR, Status: gssdr.StatusSwitchover, Switchover: "30%"}); err != nil || got != want || !strings.HasSuffix(shared, got.String()) {
		t.Errorf("gs_ddr: %+v, %v, printed as %s", got, err, got)
	}
	const whole = `--------------------------------------------------------------------------------
SS DUAL-CLUSTER [stream] disaster recovery query 9f658f3a2d0511eebbb208002716c96f
--------------------------------------------------------------------------------
Start [stream] disaster [query].
Start check archive.
Start check recovery.
Successfully do [stream] disaster recovery [query].
result:
{'ddr_cluster_stat': 'archive', 'ddr_failover_stat': '', 'ddr_switchover_stat': ''}
`
	run, err := gssdr.ParseTraceID("9f658f3a2d0511eebbb208002716c96f")
	if out := (gssdr.Answer{Tool: gssdr.DDR, Status: gssdr.StatusArchive, Storage: gssdr.Stream}).Console(run); err != nil || out != whole {
		t.Errorf("gs_ddr prints\n%s\nwant\n%s", out, whole)
	}
	for _, bad := range []string{"", "{}", "{'hadr_cluster_stat': 'archive'}", "{'ddr_cluster_stat': 'x', 'ddr_failover_stat': '', 'ddr_switchover_stat': ''}",
		strings.Replace(gssdr.Answer{Status: gssdr.StatusArchive}.String(), "'RPO': ''", "'RPO': '-1'", 1)} {
		if a, err := gssdr.ParseAnswer(bad); !errors.Is(err, gssdr.ErrInvalid) {
			t.Errorf("%q is %+v, %v; want ErrInvalid", bad, a, err)
		}
	}
}

// TestAnswerWithAnOutdatedStatusFile checks the tool's output for a cluster whose status file is
// outdated.
func TestAnswerWithAnOutdatedStatusFile(t *testing.T) {
	for _, tt := range []struct {
		seen gssdr.Seen
		want string
	}{
		{gssdr.Seen{}, "{'hadr_cluster_stat': 'normal', 'hadr_failover_stat': '', 'hadr_switchover_stat': '', 'RPO': '', 'RTO': ''}"},
		{gssdr.Seen{Word: "archive", Healthy: true, Primary: true, Link: gssdr.LinkUp, RPO: "1", RTO: "2"}, "{'hadr_cluster_stat': 'archive', 'hadr_failover_stat': '', 'hadr_switchover_stat': '', 'RPO': '1', 'RTO': '2'}"},
		{gssdr.Seen{Word: "archive", Healthy: true, Primary: true, Link: gssdr.LinkDown}, "{'hadr_cluster_stat': 'archive_fail', 'hadr_failover_stat': '', 'hadr_switchover_stat': '', 'RPO': '', 'RTO': ''}"},
		{gssdr.Seen{Word: "archive_fail", Healthy: true, Main: true, Link: gssdr.LinkUp}, "{'hadr_cluster_stat': 'archive_fail', 'hadr_failover_stat': '', 'hadr_switchover_stat': '', 'RPO': '', 'RTO': ''}"},
		{gssdr.Seen{Word: "recovery_fail", Healthy: true, Main: true}, "{'hadr_cluster_stat': 'recovery', 'hadr_failover_stat': '', 'hadr_switchover_stat': '', 'RPO': '', 'RTO': ''}"},
		{gssdr.Seen{Word: "recovery", Healthy: true, Main: true, Link: gssdr.LinkDown}, "{'hadr_cluster_stat': 'recovery_fail', 'hadr_failover_stat': '', 'hadr_switchover_stat': '', 'RPO': '', 'RTO': ''}"},
		{gssdr.Seen{Word: "switchover", Switchover: "30%", Failover: "10%"}, "{'hadr_cluster_stat': 'switchover', 'hadr_failover_stat': '', 'hadr_switchover_stat': '30%', 'RPO': '', 'RTO': ''}"},
		{gssdr.Seen{Word: "promote"}, "{'hadr_cluster_stat': 'promote', 'hadr_failover_stat': '0%', 'hadr_switchover_stat': '', 'RPO': '', 'RTO': ''}"},
	} {
		if got := tt.seen.Answer(gssdr.SDR).String(); got != tt.want {
			t.Errorf("%+v is answered by\n%s, want\n%s", tt.seen, got, tt.want)
		}
	}
}

func TestSeconds(t *testing.T) {
	check := func(n uint32) bool {
		d := time.Duration(n) * time.Millisecond
		got, ok := gssdr.SecondsOf(d).Duration()
		return ok && got >= d && got-d < time.Second
	}
	if err := quick.Check(check, nil); err != nil {
		t.Error(err)
	}
	for _, s := range []gssdr.Seconds{"", "x", "-1", "99999999999999"} {
		if d, ok := s.Duration(); ok {
			t.Errorf("%q are %v; want no duration", s, d)
		}
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add(golden(f, "gs_sdr_query_primary.txt"))
	f.Add("{'ddr_cluster_stat': 'archive', 'ddr_failover_stat': '', 'ddr_switchover_stat': ''}")
	f.Fuzz(func(t *testing.T, text string) {
		a, err := gssdr.ParseAnswer(text)
		if err != nil {
			return
		}
		if back, err := gssdr.ParseAnswer(a.String()); err != nil || back != a {
			t.Fatalf("%+v comes back as %+v, %v", a, back, err)
		}
	})
}
