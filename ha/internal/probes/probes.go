// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package probes runs a member's health checks, and combines their verdicts.
package probes

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/internal/enums"
	"github.com/gausskit/gausskit/ha/internal/periodic"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// Verdict is the result of a probe.
type Verdict uint8

// The verdicts, in the order of ha.ProbeVerdict.
const (
	ProbeUnknown Verdict = iota
	ProbeHealthy
	ProbeSuspect
	ProbeDead
)

// VerdictNames are the stored names of the verdicts.
var VerdictNames = [...]string{"unknown", "healthy", "suspect", "dead"} // read-only

// String returns the verdict in lower case.
func (v Verdict) String() string { return enums.Name(v, VerdictNames[:]) }

// Probe is a health check; see ha.Probe.
type Probe struct {
	Name                              string
	Every, Limit, Patience            time.Duration
	Vetoes, Triggers, Objects, Writes bool
	Check                             func(context.Context) (Verdict, string)
}

// Health has the fields of ha.Health.
type Health struct {
	Lost, Unfit, Objects, Unwritable string
	Weak                             bool
	Probes                           string
}

// Status has the fields of ha.ProbeStatus.
type Status struct {
	Name    string
	Verdict Verdict
	Detail  string
	Age     time.Duration
}

// probed is the state of one probe.
type probed struct {
	verdict Verdict
	detail  string
	at      time.Time // when the check ended
	since   time.Time // when the verdict last changed
	why     string    // the probe's detail text when the verdict last changed
}

// judge combines the verdicts of all probes.
func judge(probes []Probe, known []probed, now time.Time) Health {
	var h Health
	words := make([]string, len(probes))
	for i := range probes {
		p, k := &probes[i], &known[i]
		words[i] = p.Name + "=" + k.verdict.String()
		h.Weak = h.Weak || k.verdict == ProbeSuspect || k.verdict == ProbeDead
		if k.verdict != ProbeDead {
			continue
		}
		why := "probe " + p.Name + " is dead: " + k.why
		if p.Vetoes || p.Triggers {
			h.Unfit = cmp.Or(h.Unfit, why)
		}
		if p.Triggers && now.Sub(k.since) >= p.Patience {
			h.Lost = cmp.Or(h.Lost, why)
		}
		if p.Writes {
			h.Unwritable = cmp.Or(h.Unwritable, k.why, why)
		}
		if p.Objects {
			h.Objects = cmp.Or(h.Objects, why)
		}
	}
	h.Probes = strings.Join(words, " ")
	return h
}

// maxDetail limits the length of a probe's detail in the cluster's records, in bytes.
const maxDetail = 120

// Runner runs a node's probes, one goroutine for each.
type Runner struct {
	probes []Probe
	news   chan struct{} // signals a change in the probes' results
	group  sync.WaitGroup

	mu struct {
		sync.Mutex
		known  []probed
		health Health
	}
}

// New returns a runner for probes whose defaults are filled in.
func New(probes []Probe) *Runner {
	b := &Runner{probes: probes, news: make(chan struct{}, 1)}
	b.mu.known = make([]probed, len(probes))
	b.mu.health = judge(b.probes, b.mu.known, time.Now())
	return b
}

// Start runs the probes until ctx is done. After that, Wait returns even if a check
// hangs.
func (b *Runner) Start(ctx context.Context) {
	for i := range b.probes {
		p := &b.probes[i]
		c := periodic.Check[result]{
			Every: p.Every, Timeout: p.Limit, Hung: result{ProbeDead, "no answer within " + p.Limit.String()},
			Run:    func(ctx context.Context) result { return check(ctx, p) },
			Report: func(r result) { b.set(i, r.verdict, r.detail) },
		}
		b.group.Go(func() { c.Repeat(ctx) })
	}
}

// Wait returns when all probes have stopped.
func (b *Runner) Wait() { b.group.Wait() }

type result struct {
	verdict Verdict
	detail  string
}

// check runs a probe's Check function. It turns a panic into an unknown verdict, because a bug in a
// probe must not cause a failover.
func check(ctx context.Context, p *Probe) (r result) {
	defer func() {
		if cause := recover(); cause != nil {
			r = result{ProbeUnknown, fmt.Sprintf("it panicked: %v", cause)}
		}
	}()
	if r.verdict, r.detail = p.Check(ctx); r.verdict > ProbeDead {
		return result{ProbeUnknown, "no such verdict"}
	}
	return r
}

func (b *Runner) set(i int, v Verdict, detail string) {
	detail = excerpt.Shorten(detail, maxDetail)
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	k := &b.mu.known[i]
	if k.verdict != v || k.since.IsZero() {
		k.since, k.why = now, detail
	}
	k.verdict, k.detail, k.at = v, detail, now
	if h := judge(b.probes, b.mu.known, now); h != b.mu.health {
		b.mu.health = h
		select {
		case b.news <- struct{}{}:
		default:
		}
	}
}

// Health returns the combined result of the latest checks.
func (b *Runner) Health() Health {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.mu.health
}

// Changed signals that the result of Health has changed.
func (b *Runner) Changed() <-chan struct{} { return b.news }

// Statuses returns the latest verdict of each probe.
func (b *Runner) Statuses() []Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := make([]Status, len(b.probes))
	for i := range out {
		k := &b.mu.known[i]
		out[i] = Status{Name: b.probes[i].Name, Verdict: k.verdict, Detail: k.detail}
		if !k.at.IsZero() {
			out[i].Age = time.Since(k.at)
		}
	}
	return out
}
