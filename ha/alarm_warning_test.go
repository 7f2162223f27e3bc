// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/gausskit/gausskit/ha"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

// warningEngine adds a warning to the observations of a simulated server.
type warningEngine struct {
	*engine
	text atomic.Pointer[string]
}

func (e *warningEngine) Observe(ctx context.Context) (ha.Observation, error) {
	o, err := e.engine.Observe(ctx)
	if text := e.text.Load(); text != nil {
		o.Warnings = o.Warnings.With("from-engine", *text)
	}
	return o, err
}

func alarmCodes(s ha.ClusterStatus) []ha.AlarmCode {
	var codes []ha.AlarmCode
	for _, a := range s.ActiveAlarms() {
		codes = append(codes, a.Code)
	}
	return codes
}

// TestWarningsReachAlarmsAndLog checks that a warning keeps its start time when its text changes,
// is logged once when raised and once when cleared, and does not prevent a promotion.
func TestWarningsReachAlarmsAndLog(t *testing.T) {
	inLab(t, func(l *lab) {
		core, logs := observer.New(zap.InfoLevel)
		engines := map[ha.MemberID]*warningEngine{}
		standby := l.other(l.healthy(2, func(c *ha.Config) {
			engines[c.Name] = &warningEngine{engine: l.engines[c.Name]}
			c.Engine, c.Logger = engines[c.Name], zap.New(core)
		}))
		began := time.Now()
		for i := range 5 {
			text := fmt.Sprintf("%d files", i)
			engines[standby].text.Store(&text)
			l.nodes[standby].Warn("from-program", text)
			l.pass(5 * time.Second)
		}
		alarms := l.status().ActiveAlarms()
		if len(alarms) != 2 {
			t.Fatalf("alarms = %+v, want 2", alarms)
		}
		for _, a := range alarms {
			if a.Member != standby || a.Severity != ha.SeverityWarning || a.Text != string(standby)+": 4 files" || a.Since.Sub(began).Abs() > 5*time.Second {
				t.Errorf("alarm = %+v, want the standby's warning, raised at about %v", a, began)
			}
		}
		if _, err := l.admin.Switchover(l.Context(), standby); err != nil {
			t.Fatal(err)
		}
		engines[standby].text.Store(nil)
		l.nodes[standby].Warn("from-program", "")
		l.eventually(time.Minute, "no alarms", func() bool { return len(l.status().Alarms()) == 0 })
		for _, code := range []string{"from-engine", "from-program"} {
			for _, message := range []string{"alarm raised", "alarm cleared"} {
				if n := logs.FilterMessage(message).FilterField(zap.String("code", code)).Len(); n != 1 {
					t.Errorf("%q for %s was logged %d times", message, code, n)
				}
			}
		}
	})
}

func TestAlarmsAreOrderedWorstFirst(t *testing.T) {
	warnings := ha.Warnings{}.With("a-custom-code", "x").With(ha.AlarmGroupCopying, "x").With(ha.AlarmWritesBlocked, "x")
	s := ha.ClusterStatus{Term: 1, Primary: "m2", Writable: true, Members: []ha.MemberReport{
		{Name: "m1", Against: ha.ReasonDead},
		{Name: "m2", Alive: true, Status: ha.MemberStatus{Running: true, Writable: true, Warnings: warnings}},
	}}
	want := []ha.AlarmCode{ha.AlarmWritesBlocked, ha.AlarmManagerDown, ha.AlarmNoCandidate, "a-custom-code", ha.AlarmGroupCopying}
	if got := alarmCodes(s); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestWarningsKeepTheMostSevere(t *testing.T) {
	var w ha.Warnings
	for i := range 100 {
		w = w.With(ha.AlarmCode(fmt.Sprint("code-", i)), "text")
	}
	w = w.With(ha.AlarmWritesBlocked, "text")
	if _, ok := w.Get(ha.AlarmWritesBlocked); !ok || len(w.List()) != 32 {
		t.Errorf("%d warnings; has the critical one: %v", len(w.List()), ok)
	}
}

// FuzzWarnings checks that, for any code and text, the resulting warning is one short line and is
// unchanged by a round trip through the store.
func FuzzWarnings(f *testing.F) {
	f.Add("archive-failing", "line\n\tone\x1b[31m", int64(1))
	f.Add("a\tb\n", strings.Repeat("ü ", 900), int64(0))
	f.Add("", "\xff", int64(-5))
	f.Fuzz(func(t *testing.T, code, text string, since int64) {
		w := ha.Warnings{}.With("other", "text").Put(ha.Warning{Code: ha.AlarmCode(code), Text: text, Since: time.Unix(0, since)})
		for _, warning := range w.List() {
			if len(warning.Text) > 600 || !utf8.ValidString(warning.Text) || strings.ContainsAny(warning.Text, "\n\t\x1b") {
				t.Errorf("text = %q, want one valid line of at most 600 bytes", warning.Text)
			}
		}
		stored, err := json.Marshal(w)
		if err != nil {
			t.Fatal(err)
		}
		var read ha.Warnings
		if err := json.Unmarshal(stored, &read); err != nil || read != w {
			t.Errorf("%s was decoded as %v, %v; want %v", stored, read.List(), err, w.List())
		}
	})
}
