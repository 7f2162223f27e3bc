// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clocks

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// pair simulates the host m1 and its peer m2, whose clock is right.
type pair struct {
	*Watch
	elapsed, own  time.Duration // own is the offset of the clock of m1
	before, after time.Duration // the delays of a request and of its response
	down          bool
}

func newPair() *pair {
	p := new(pair)
	p.Watch = newWatch("m1", func() moment { return moment{p.trueTime().Add(p.own), p.elapsed} })
	return p
}

func (p *pair) trueTime() time.Time { return time.Unix(1_800_000_000, 0).Add(p.elapsed) }

func (p *pair) RoundTrip(*http.Request) (*http.Response, error) {
	if p.down {
		return nil, errors.New("unreachable")
	}
	p.elapsed += p.before
	header := http.Header{"Date": {p.trueTime().UTC().Format(http.TimeFormat)}}
	p.elapsed += p.after
	return &http.Response{Header: header, Body: http.NoBody}, nil
}

// want compares the clocks after a delay, and checks the state and the alarm.
func (p *pair) want(t *testing.T, after time.Duration, state State, alarm string) {
	t.Helper()
	p.elapsed += after
	got := Describe(p.Compare(t.Context(), p, []Peer{{"m2", "http://m2"}}, true))
	if v := p.Verdict(); v.State != state || !strings.Contains(got, alarm) || (alarm == "" && got != "") {
		t.Errorf("at %v: verdict %#v and alarm %q, want state %d and %q", p.elapsed, v, got, state, alarm)
	}
}

func TestDelaysRaiseNoAlarm(t *testing.T) {
	p := newPair()
	for _, delays := range [][2]time.Duration{{0, 0}, {9 * time.Second, 0}, {0, 9 * time.Second}, {time.Hour, 0}, {0, time.Hour}} {
		p.before, p.after = delays[0], delays[1]
		p.want(t, 999*time.Millisecond, Confirmed, "")
	}
}

func TestFrozenRequestConfirmsNothing(t *testing.T) {
	p := newPair()
	p.own, p.before = 5*time.Minute, time.Hour
	p.want(t, 0, Unconfirmed, "")
}

func TestJumpNeedsANewConfirmation(t *testing.T) {
	p := newPair()
	p.want(t, 0, Confirmed, "")
	if p.Due() {
		t.Error("a comparison is due right after a confirmation, want a pause")
	}
	p.own = 30 * day
	if v := p.Verdict(); v.MaySchedule() || v.MayExpire() || !p.Due() {
		t.Errorf("right after a jump: verdict %#v, due %t; want nothing allowed, and a comparison", v, p.Due())
	}
	p.want(t, time.Second, Disputed, "m1 is 30 days ahead")
	p.want(t, day, Disputed, "m1 is 30 days ahead")
	p.down = true
	p.want(t, interval, Disputed, "m1 is 30 days ahead")
	p.want(t, keepReading, Unconfirmed, "")
	if p.Verdict().MaySchedule() {
		t.Error("a contradicted clock is trusted as soon as its peer is lost, want a wait")
	}
	p.own, p.down = 0, false
	p.want(t, time.Second, Confirmed, "")
	p.down = true
	p.want(t, day, Confirmed, "")
}

func TestMetrics(t *testing.T) {
	p := newPair()
	p.own = -time.Hour
	p.want(t, 0, Disputed, "behind")
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(p.Metrics("orders"))
	got, err := registry.Gather()
	if err != nil || len(got) != 2 || got[0].Metric[0].Gauge.GetValue() != 3600 || got[1].Metric[0].Gauge.GetValue() != 0 {
		t.Errorf("Gather() = %v, %v; want an offset of 3600 and no trust", got, err)
	}
}
