// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// follow runs the watch command until its output contains a text, and returns the whole output.
func (l *lab) follow(s screen, until string, args ...string) string {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), time.Minute)
	defer cancel()
	out, in := io.Pipe()
	ended := make(chan int, 1)
	go func() {
		code := l.program(s, "", in, io.Discard).run(ctx, append([]string{"watch"}, args...))
		_ = in.Close() // closing a pipe never fails
		ended <- code
	}()
	var all strings.Builder
	for b := make([]byte, 1<<16); ; {
		n, err := out.Read(b)
		all.Write(b[:n])
		if strings.Contains(all.String(), until) {
			cancel()
		}
		if err != nil {
			break
		}
	}
	if code := <-ended; code != int(exitDone) || !strings.Contains(all.String(), until) {
		l.t.Errorf("code %d, want %q in:\n%s", code, until, all.String())
	}
	return all.String()
}

// TestWatchPrintsChanges verifies that watch prints one line per change if there is no terminal. On
// a terminal, the screen is restored afterwards.
func TestWatchPrintsChanges(t *testing.T) {
	l := newLab(t)
	l.records(night())
	l.follow(screen{}, "alarm: "+l.status().Alarms()[0])
	l.follow(screen{}, `"primary":"m1"`, "-o", "json")

	l.env["NO_COLOR"] = "1"
	seen := l.follow(screen{out: true, size: func() (int, int, bool) { return 60, 12, true }}, "Ctrl-C exits")
	if !strings.HasPrefix(seen, "\x1b[?1049h") || !strings.Contains(seen, "\x1b[?25h\x1b[?1049l") {
		t.Errorf("the terminal is not given back: %q", seen)
	}
	_, screenful, _ := strings.Cut(seen, "\x1b[H")
	screenful, _, _ = strings.Cut(screenful, "\x1b[J")
	lines := strings.Split(screenful, "\r\n")
	if len(lines) != 12 {
		t.Errorf("%d lines on a screen of 12: %q", len(lines), lines)
	}
	for _, line := range lines {
		if line = strings.NewReplacer("\x1b[K", "", "\x1b[0m", "").Replace(line); len([]rune(line)) > 60 {
			t.Errorf("too wide: %q", line)
		}
	}
}

// TestWatchMarksStaleData verifies that the output is marked as possibly outdated while the store
// is unreachable.
func TestWatchMarksStaleData(t *testing.T) {
	l := newLab(t)
	l.records(night())
	p := watchCommand{program: l.program(screen{}, "", io.Discard, io.Discard)}
	p.options.cluster = "orders"
	records, err := l.store.Load(t.Context(), ha.KeysOf("orders").State())
	if err != nil {
		t.Fatal(err)
	}
	var view live
	for _, u := range []dcs.Update{{Snapshot: records}, {Err: errors.New("no leader")}, {Err: errors.New("no leader")}} {
		if err := p.learn(&view, ha.KeysOf("orders"), u); err != nil {
			t.Fatal(err)
		}
	}
	if shown := strings.Join(p.screenLines(&view, 100, 30), "\n"); !strings.Contains(shown, "so this view may be outdated: no leader") || !strings.Contains(shown, "primary m1") {
		t.Errorf("screen without the store lacks the warning or the last known primary:\n%s", shown)
	}
	if n := len(view.events); n != 3 { // two events for alarms and one for the store
		t.Errorf("%d events: %v; want 3", n, view.events)
	}
	if err := p.learn(&view, ha.KeysOf("orders"), dcs.Update{Snapshot: records}); err != nil || view.problem != nil {
		t.Errorf("learn after the store returned = %v with problem %v, want neither", err, view.problem)
	}
}

func TestWatchNoticesTheEndOfTheFailoverLimit(t *testing.T) {
	then := time.Now().Add(-2 * time.Hour)
	c := &ha.Cluster{
		GrantRev: 1, Grant: ha.Grant{Holder: "m1", Term: 2}, Reign: ha.Reign{Holder: "m1", Term: 2, Promoted: true},
		Settings: ha.Settings{FailoverLimit: 1}, Failovers: []ha.Failover{{Automatic: true, Wall: then.UnixNano()}},
		Members: []ha.Member{
			{Name: "m1", Known: true, SessionRev: 1, Status: ha.MemberStatus{State: ha.StatePrimary, Data: ha.DataPresent, Running: true, Writable: true}},
			{Name: "m2", Known: true, SessionRev: 2, Status: ha.MemberStatus{State: ha.StateStandby, Data: ha.DataPresent, Running: true, Streaming: true}},
		},
	}
	for shown, want := range map[time.Time]bool{then: true, time.Now(): false} {
		l := live{records: c, status: new(ha.StatusAt("orders", c, shown))}
		if got := l.forecastExpired(); got != want {
			t.Errorf("forecastExpired() = %t for %+v, want %t", got, l.status.Failover, want)
		}
	}
}
