// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/poweroff"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
	"github.com/gausskit/gausskit/sdr"
)

func TestUnreadSynchronousSetIsNotShownAsEmpty(t *testing.T) {
	for writable, want := range map[bool]bool{true: true, false: false} {
		s := ha.ClusterStatus{Primary: "m1", Settings: ha.Settings{Durability: ha.Durability{K: 1}}, Members: []ha.MemberReport{
			{Name: "m1", Alive: true, Status: ha.MemberStatus{State: ha.StatePrimary, Writable: writable}},
		}}
		if got := durability(&s); strings.Contains(got, "wait for 0") != want {
			t.Errorf("writable %t: durability() = %q, want the primary's report: %t", writable, got, want)
		}
	}
}

func TestHistoryDoesNotCountAnUnknownPhaseAsZero(t *testing.T) {
	for detected, want := range map[time.Duration]bool{0: true, time.Second: false} {
		var out strings.Builder
		entry := ha.TermEntry{Reign: ha.Reign{Term: 2, Holder: "m2", Former: "m1", Cause: "failover"}, Phases: ha.TermPhases{Detected: detected, Promoted: time.Second}}
		testkit.Must(t, (&historyCommand{program: &program{out: &out}}).writeTerms([]historyTerm{{TermEntry: entry}}))
		if strings.Contains(out.String(), "at least 1s") != want {
			t.Errorf("with a detection of %v, the history is\n%s\nwant a lower bound: %t", detected, &out, want)
		}
	}
}

func TestStatusShowsWorkAndStoppedMembers(t *testing.T) {
	s := ha.ClusterStatus{Pause: &ha.Pause{Stopped: true}, Members: []ha.MemberReport{
		{Name: "m1", Alive: true, Status: ha.MemberStatus{State: ha.StateJoining, Work: ha.Work{What: "a backup", Since: 1, Progress: "3 of 9 files"}}},
	}}
	var out strings.Builder
	new(program).writeDetails(&out, &s)
	new(program).writeMembers(&out, &s)
	if got := out.String(); !strings.Contains(got, "on m1: a backup, since "+moment(1)+": 3 of 9 files") || strings.Contains(got, "joining") {
		t.Errorf("the status is\n%s\nwant the backup with its progress, and m1 stopped", got)
	}
}

func TestStatusNamesThePowerOffThatEndedATerm(t *testing.T) {
	l := newLab(t, "m1", "m2")
	p, now := &program{options: options{cluster: "orders"}}, time.Now().UnixNano()
	testkit.Must(t, poweroff.Save(t.Context(), l.store, "orders", poweroff.Entry{Member: "m1", By: "m2", Wall: now, Term: 1}))
	for term, want := range map[ha.Term]string{2: "m2 found the host of m1 off", 4: "recorded"} {
		if got := p.whyTermBegan(t.Context(), l.store, ha.Reign{Term: term, Former: "m1", Wall: now, Why: "recorded"}); got != want {
			t.Errorf("the reason for term %d is %q, want %q", term, got, want)
		}
	}
}

func TestStoreRecoveryWaitsForTheManager(t *testing.T) {
	for name, c := range map[string]struct {
		member ha.MemberReport
		want   bool
	}{
		"no session":     {ha.MemberReport{Name: "m1"}, false},
		"an old report":  {ha.MemberReport{Name: "m1", Alive: true, Stale: true}, false},
		"still starting": {ha.MemberReport{Name: "m1", Alive: true, Status: ha.MemberStatus{State: ha.StateStarting}}, false},
		"reported":       {ha.MemberReport{Name: "m1", Alive: true, Status: ha.MemberStatus{State: ha.StateStandby}}, true},
		"a witness":      {ha.MemberReport{Name: "m2"}, true},
	} {
		if got := hasReported(&ha.ClusterStatus{Members: []ha.MemberReport{c.member}}, "m1"); got != c.want {
			t.Errorf("%s: hasReported() = %t, want %t", name, got, c.want)
		}
	}
}

func TestSiteTableShowsBlockedCommitsAndUnknownValues(t *testing.T) {
	var out strings.Builder
	north := sdr.State{Cluster: "north", Role: sdr.RolePrimary, Writable: true, Blocked: "no standby", End: 0x10, Members: []sdr.Member{{Seen: true}}}
	south := sdr.State{Cluster: "south", Role: sdr.RoleStandby, Members: []sdr.Member{{Seen: true, Stopped: true}}}
	testkit.Must(t, (&sdrCommands{program: &program{out: &out}}).writeSDR(&sdr.Status{Sites: [2]sdr.Seen{{State: north}, {State: south}}}))
	if got, want := strings.Join(strings.Fields(out.String()), " "), "north primary blocked 1 of 1 0/10 south standby no 0 of 1 not known"; !strings.Contains(got, want) {
		t.Errorf("the table is %q, want %q", got, want)
	}
}

func TestMemberCheckReportsWhatWouldNotWork(t *testing.T) {
	t.Setenv("GAUSSHOME", "")
	l, dir := newLab(t), t.TempDir()
	check := func(rest string) answer {
		file := filepath.Join(dir, "member.yaml")
		head := "cluster: orders\nname: m3\nengine: opengauss\naddress: 127.0.0.1:15432\ndataDir: " + dir + "/data\nstore: {endpoints: ['127.0.0.1:2379']}\n"
		head += "replication: {password: {file: " + dir + "/password}}\n"
		testkit.Must(t, os.WriteFile(dir+"/password", []byte("Secret_123"), 0o600))
		testkit.Must(t, os.WriteFile(file, []byte(head+rest), 0o600))
		return l.run("member", "--check", "-c", file)
	}
	check("").wants(t, exitUsage, "server.programs: missing")
	check("server: {programs: "+dir+"}\n").wants(t, exitDone, "would not start on this host")
	check("fence: {agent: /bin/true, hosts: [{member: m1, options: {ip: a}}]}\n").wants(t, exitUsage, "m3 is missing")
}
