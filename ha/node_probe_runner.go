// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/internal/panics"
	"github.com/gausskit/gausskit/ha/internal/periodic"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// probed is the state of one probe.
type probed struct {
	verdict ProbeVerdict
	detail  string
	at      time.Time // when the check ended
	since   time.Time // when the verdict last changed
	why     string    // the probe's detail text when the verdict last changed
}

// judgeProbes combines the verdicts of all probes.
func judgeProbes(probes []Probe, known []probed, now time.Time) Health {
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
		if p.Uses&(ProbeVetoes|ProbeTriggers) != 0 {
			h.Unfit = cmp.Or(h.Unfit, why)
		}
		if p.Uses&ProbeTriggers != 0 && now.Sub(k.since) >= p.Patience {
			h.Lost = cmp.Or(h.Lost, why)
		}
		if p.Writes {
			h.Unwritable = cmp.Or(h.Unwritable, k.why, why)
		}
		if p.Uses&ProbeObjects != 0 {
			h.Objects = cmp.Or(h.Objects, why)
		}
	}
	h.Probes = strings.Join(words, " ")
	return h
}

// maxProbeDetail limits the length of a probe's detail in the cluster's records, in bytes.
const maxProbeDetail = 120

// probeRunner runs a node's probes, one goroutine for each.
type probeRunner struct {
	probes []Probe
	panics panics.Reporter
	news   chan struct{} // signals a change in the probes' results
	group  sync.WaitGroup

	mu struct {
		sync.Mutex
		known  []probed
		health Health
	}
}

// newProbeRunner returns a runner for probes whose defaults are filled in.
func newProbeRunner(probes []Probe, report panics.Reporter) *probeRunner {
	b := &probeRunner{probes: probes, panics: report, news: make(chan struct{}, 1)}
	b.mu.known = make([]probed, len(probes))
	b.mu.health = judgeProbes(b.probes, b.mu.known, time.Now())
	return b
}

// start runs the probes until ctx is done. After that, wait returns even if a check
// hangs.
func (b *probeRunner) start(ctx context.Context) {
	for i := range b.probes {
		p := &b.probes[i]
		c := periodic.Check[probeResult]{
			Every: p.Every, Timeout: p.Limit, Hung: probeResult{ProbeDead, "no answer within " + p.Limit.String()},
			Run:    func(ctx context.Context) probeResult { return b.run(ctx, p) },
			Report: func(r probeResult) { b.set(i, r.verdict, r.detail) },
		}
		b.group.Go(func() { c.Repeat(ctx) })
	}
}

// wait returns when all probes have stopped.
func (b *probeRunner) wait() { b.group.Wait() }

type probeResult struct {
	verdict ProbeVerdict
	detail  string
}

// run runs a probe's Check function. It turns a panic into an unknown verdict, because a bug in a
// probe must not cause a failover.
func (b *probeRunner) run(ctx context.Context, p *Probe) (r probeResult) {
	if err := b.panics.Run("the probe", func() { r.verdict, r.detail = p.Check(ctx) }); err != nil {
		return probeResult{ProbeUnknown, err.Error()}
	}
	if r.verdict > ProbeDead {
		return probeResult{ProbeUnknown, "no such verdict"}
	}
	return r
}

func (b *probeRunner) set(i int, v ProbeVerdict, detail string) {
	detail = excerpt.Shorten(detail, maxProbeDetail)
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	k := &b.mu.known[i]
	if k.verdict != v || k.since.IsZero() {
		k.since, k.why = now, detail
	}
	k.verdict = v
	k.detail = detail
	k.at = now
	if h := judgeProbes(b.probes, b.mu.known, now); h != b.mu.health {
		b.mu.health = h
		select {
		case b.news <- struct{}{}:
		default:
		}
	}
}

// health returns the combined result of the latest checks.
func (b *probeRunner) health() Health {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.mu.health
}

// changed signals that the result of health has changed.
func (b *probeRunner) changed() <-chan struct{} { return b.news }

// statuses returns the latest verdict of each probe.
func (b *probeRunner) statuses() []ProbeStatus {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := make([]ProbeStatus, len(b.probes))
	for i := range out {
		k := &b.mu.known[i]
		out[i] = ProbeStatus{Name: b.probes[i].Name, Verdict: k.verdict, Detail: k.detail}
		if !k.at.IsZero() {
			out[i].Age = time.Since(k.at)
		}
	}
	return out
}
