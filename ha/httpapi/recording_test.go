// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package httpapi

import (
	"fmt"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// pairAt returns the status of a primary at the given position and of one standby. The standby's
// receive lag is lag bytes, and its replay lag is 7 bytes greater.
func pairAt(position ha.LSN, lag ha.Bytes) *ha.ClusterStatus {
	received := position - ha.LSN(lag)
	return &ha.ClusterStatus{Primary: "m1", Writable: true, Term: 1, Members: []ha.MemberReport{
		{Name: "m1", Alive: true, Role: ha.RolePrimary, Status: ha.MemberStatus{Running: true, Writable: true, LSN: position}},
		{Name: "m2", Alive: true, Role: ha.RoleStandby, Lag: lag, Status: ha.MemberStatus{Running: true, Streaming: lag == 0, LSN: received, Applied: received - 7}},
	}}
}

func TestRecordingKeepsTheWorstValues(t *testing.T) {
	var r recording
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	r.add(now, pairAt(1000, 0), "")
	r.add(now.Add(time.Second), pairAt(2000, 500), "")
	r.add(now.Add(2*time.Second), pairAt(3000, 0), "")
	for scale := range activityWindows {
		got := r.read(now.Add(time.Minute), scale).Samples
		if len(got) != 1 || got[0].Written != 2000 || got[0].Members["m2"] != (MemberSample{conditionBusy, 507, -1}) {
			t.Errorf("window %v: %+v; want one sample with 2000 bytes written, and m2 busy", activityWindows[scale], got)
		}
	}

	r.add(now.Add(5*time.Second), pairAt(3000, 0), "m1")
	r.add(now.Add(10*time.Second), pairAt(9000, 0), "")
	if got := r.read(now.Add(time.Minute), 0).Samples; len(got[1].Members) != 1 || got[2].Written != 0 {
		t.Errorf("an outage of the store must leave a gap, and no burst after it: %+v", got)
	}
	r.add(now.Add(-time.Minute), pairAt(9000, 0), "")
	if got := r.read(now, 0).Samples; len(got) != 1 {
		t.Errorf("samples from the future remain after the clock was set back: %+v", got)
	}
}

func TestRecordingsAreBounded(t *testing.T) {
	var all recordings
	r, now := all.of("watched"), time.Now()
	for i := range 1000 {
		now = now.Add(3 * time.Minute)
		all.of("watched").add(now, pairAt(1000, ha.Bytes(i%2)), "")
		all.of(fmt.Sprint("other", i))
	}
	if len(all.others) != keptRecordings || len(r.events) != keptEvents || len(r.samples[2]) != samplesPerWindow+1 {
		t.Errorf("%d recordings, %d events, %d samples", len(all.others), len(r.events), len(r.samples[2]))
	}
	if a := r.read(now, 0); len(a.Samples) != 4 || now.Sub(a.Events[0].At) > a.Window {
		t.Errorf("the last 10 minutes: %+v", a)
	}
}
