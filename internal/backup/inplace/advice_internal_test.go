// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// restoring runs a restore until m2 is about to restore the backup.
func (m *model) restoring(q Request) {
	testkit.Must(m, m.request(q))
	for n := 0; m.load().Phase != Restoring; n++ {
		m.hosts[n%len(m.hosts)].tick()
	}
}

func (m *model) status() Status {
	s, err := m.client().Status(m.Context())
	testkit.Must(m, err)
	return s
}

func TestAdviceNamesTheCommandThatContinuesWithoutALostHost(t *testing.T) {
	m := newModel(t)
	q := Request{Action: Restore, Target: Target{Time: time.Unix(10, 0).UTC()}}
	m.restoring(q)
	m.hosts[1].powerOff()
	m.settle()
	const want = "gausskit restore --to '1970-01-01 00:00:10+00:00' --archive 7 --without m2"
	if got := m.status().Advice; !strings.HasSuffix(got, want) {
		t.Fatalf("the advice is %q, want it to end with %q", got, want)
	}
	q.Target.Archive, q.Without = "7", []ha.MemberID{"m2"}
	m.run(q)
	m.wantServing(restored(10))
	if got := m.status().Advice; got != "" {
		t.Errorf("after the restore, the advice is %q, want none", got)
	}
	m.failing = true
	m.run(restoreTo(20))
	if got := m.status().Advice; !strings.Contains(got, "--undo") {
		t.Errorf("after a failure, the advice is %q, want the undo", got)
	}
}

func TestAlarmsShowTheRound(t *testing.T) {
	running, failed := ha.MemberReport{Name: "m2", Alive: true}, ha.MemberReport{Name: "m2", Alive: true}
	failed.Status.ProblemCode = cause.ActionFailed
	own := ha.MemberReport{Name: "m1", Alive: true}
	restores := Record{Phase: Restoring, Restorer: "m2", Members: []Member{{Name: "m1"}, {Name: "m2"}}}
	without := Record{Phase: Done, Restorer: "m1", Members: []Member{{Name: "m1"}, {Name: "m2", Absent: true}}}
	cluster := func(system string, primary ha.MemberID, members ...ha.MemberReport) ha.ClusterStatus {
		return ha.ClusterStatus{SystemID: system, Primary: primary, Members: members}
	}
	for name, c := range map[string]struct {
		record Record
		self   ha.MemberID
		status ha.ClusterStatus
		late   bool
		want   alarms
	}{
		"another member restores":   {restores, "m1", cluster("", "", own, running), false, alarms{waiting: "waiting for m2"}},
		"this member restores":      {restores, "m2", cluster("", "", own, running), false, alarms{}},
		"the restorer is lost":      {restores, "m1", cluster("", "", own), true, alarms{stalled: "m2 is not running"}},
		"the restore has failed":    {restores, "m1", cluster("", "", own, failed), false, alarms{stalled: "failed on m2"}},
		"the database exists":       {restores, "m1", cluster("7", "", own), true, alarms{}},
		"a member was left out":     {without, "m1", cluster("7", "m1", own), true, alarms{absent: "without m2"}},
		"only the primary says so":  {without, "m1", cluster("7", "", own), true, alarms{}},
		"that member has returned":  {without, "m1", cluster("7", "m1", own, running), true, alarms{}},
		"another has its place now": {without, "m1", cluster("7", "m1", own, ha.MemberReport{Name: "m3"}), true, alarms{}},
	} {
		got := c.record.alarmsOf(c.self, &c.status, c.late)
		for _, texts := range [][2]string{{got.waiting, c.want.waiting}, {got.stalled, c.want.stalled}, {got.absent, c.want.absent}} {
			if !strings.Contains(texts[0], texts[1]) || (texts[0] == "") != (texts[1] == "") {
				t.Errorf("%s: the alarms are %+v, want %+v", name, got, c.want)
			}
		}
	}
}

func TestHistoryHasEveryRound(t *testing.T) {
	m := newModel(t)
	m.run(restoreTo(10))
	m.failing = true
	m.run(restoreTo(20))
	m.run(undo)
	m.run(discard)
	events, err := m.client().History(t.Context())
	testkit.Must(t, err)
	var got []string
	for _, e := range events {
		got = append(got, fmt.Sprintf("%s by %s: finished %t, current %t", e.Action, e.By, e.Finished, e.Current))
	}
	want := []string{"restore by ann: finished true, current true", "restore by ann: finished false, current false", "undo by ann: finished true, current false"}
	if !slices.Equal(got, want) {
		t.Errorf("the history is %q, want %q", got, want)
	}
}

func TestPlanNamesTheSlotsThatAreLost(t *testing.T) {
	s := newModel(t).load()
	p := Plan{request: restoreTo(10), replies: map[ha.MemberID]Reply{"m2": {Slots: []string{"billing", "search"}}}}
	s.explain(&p)
	if !strings.Contains(p.Risk, "slots billing, search,") {
		t.Errorf("the risk is %q, want both slots", p.Risk)
	}
}
