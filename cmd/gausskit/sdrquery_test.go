// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// TestQueryEqualsGsSdr compares the query with the output of gs_sdr 7.0.0-RC2 in the same state. The
// flag -capture of TestTwoSitesUnderCM in test/cmlab saves that output.
func TestQueryEqualsGsSdr(t *testing.T) {
	standby := func(partner, state string) sdr.Seen {
		return sdr.Seen{State: sdr.State{Cluster: "south", Role: sdr.RoleStandby, Partner: partner,
			Members: []sdr.Member{{Main: true, Seen: true, State: state}, {Seen: true, State: "Normal"}}}}
	}
	primary := sdr.Seen{State: sdr.State{Cluster: "north", Role: sdr.RolePrimary, Partner: "south", Writable: true}}
	alone := sdr.Seen{State: sdr.State{Cluster: "north", Role: sdr.RoleAlone, Writable: true}}
	lost := sdr.Seen{State: sdr.State{Cluster: "north"}, Unseen: "unreachable"}
	connected, cut := standby("north", "Normal"), standby("north", "Need repair")
	paired := func(local, other sdr.Seen) sdr.Status {
		return sdr.Status{Sites: [2]sdr.Seen{local, other}, Primary: "north", Standby: "south", RPO: sdr.Measure{Known: true}, RTO: sdr.Measure{Known: true}}
	}
	for _, x := range []struct {
		state  string
		status sdr.Status
	}{
		{"alone", sdr.Status{Sites: [2]sdr.Seen{alone, standby("", "Need repair")}, Primary: "north"}},
		{"alone", sdr.Status{Sites: [2]sdr.Seen{standby("", "Need repair"), alone}, Primary: "north"}}, // after a stop
		{"primary", paired(primary, connected)},
		{"standby", paired(connected, primary)},
		{"primary-disconnected", paired(primary, cut)},
		{"standby-disconnected", paired(cut, primary)},
		{"standby-disconnected", sdr.Status{Sites: [2]sdr.Seen{cut, lost}, Standby: "south"}},
	} {
		want, err := os.ReadFile(filepath.Join("testdata", "gs_sdr", x.state+".gs_sdr_t_query.txt"))
		if err != nil {
			t.Fatal(err)
		}
		_, rest, _ := strings.Cut(string(want), "recovery query ")
		id, _, _ := strings.Cut(rest, "\n")
		run, err := gssdr.ParseTraceID(id)
		if err != nil {
			t.Fatal(err)
		}
		if got := answerOf(&x.status, gssdr.SDR, true).Console(run); got != string(want) {
			t.Errorf("in the state %s of %s, the query prints\n%s\nwant\n%s", x.state, x.status.Sites[0].Cluster, got, want)
		}
	}
}
