// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/verify"
)

func TestVerifySparesThePrimaryOnSharedStorage(t *testing.T) {
	for _, c := range []struct {
		standbyRuns bool
		only        []string
		want        string // empty for a refusal
	}{{true, nil, "m2"}, {true, []string{"m1", "m2"}, "m2"}, {false, nil, ""}, {false, []string{"m2"}, ""}, {false, []string{"m1"}, "m1"}} {
		status := ha.ClusterStatus{Primary: "m1", Members: []ha.MemberReport{
			{Name: "m1", Alive: true, Status: ha.MemberStatus{Running: true, Writable: true}},
			{Name: "m2", Alive: true, Status: ha.MemberStatus{Running: c.standbyRuns}},
		}}
		status.Settings.Arbitration = ha.ArbitrationStorage
		var o verify.Options
		if _, err := chooseMembers(&o, status, c.only); o.Reader != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%+v: the reader is %q, with error %v", c, o.Reader, err)
		}
	}
}
