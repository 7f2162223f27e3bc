// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha/internal/periodic"
)

// ProbeVerdict is the result of a probe.
type ProbeVerdict uint8

// The verdicts, from unknown to worst.
const (
	ProbeUnknown ProbeVerdict = iota // not checked yet, or inconclusive
	ProbeHealthy
	ProbeSuspect // degraded: other members are preferred in an election
	ProbeDead    // the checked resource does not work
)

var probeNames = [...]string{"unknown", "healthy", "suspect", "dead"} // read-only

// String returns the verdict in lower case.
func (v ProbeVerdict) String() string { return nameOf(v, probeNames[:]) }

// MarshalText returns the same text as String.
func (v ProbeVerdict) MarshalText() ([]byte, error) { return marshalName(v, probeNames[:]) }

// UnmarshalText parses the text that String returns.
func (v *ProbeVerdict) UnmarshalText(text []byte) error { return unmarshalName(v, probeNames[:], text) }

// ProbeUse is a set of flags that select the effects of a dead verdict. If no flag is set, a dead
// verdict has only two effects: it is shown in the status, and the member ranks behind others in an
// election.
type ProbeUse uint8

// The effects that a dead probe can have.
const (
	// ProbeVetoes prevents this member's promotion, except by a forced failover.
	ProbeVetoes ProbeUse = 1 << iota
	// ProbeTriggers makes a primary step down once the probe has reported ProbeDead for the
	// duration of Probe.Patience, provided that another member can take over. It implies
	// ProbeVetoes, so that this member is not elected again.
	ProbeTriggers
	// ProbeObjects prevents the promotion of any other member, except by a forced failover.
	ProbeObjects
)

// Probe is a custom health check that a node runs periodically, for example of a disk (see package
// ha/probe), a network or an application.
type Probe struct {
	// Name must be unique among the member's probes, and consist of 1 to 16 of the characters a-z,
	// 0-9 and "-".
	Name string
	// Every is the interval between two checks. Default 5 s, at least 10 ms.
	Every time.Duration
	// Limit is the timeout for one check. A check that exceeds it counts as dead, whatever the
	// cause. Default 10 s.
	Limit time.Duration
	// Patience is how long the verdict must stay dead before it triggers a failover. Default 10 s; a
	// negative value means no delay.
	Patience time.Duration
	// Uses selects what the manager does when the probe's verdict is "dead".
	Uses ProbeUse
	// Check runs the check once. Calls never overlap. It should return soon after ctx is done; a
	// call that hangs in the operating system is abandoned when the node is closed.
	Check func(ctx context.Context) (ProbeVerdict, string)
	// Writes marks a probe that writes as a client does. While its verdict is dead on the primary,
	// the cluster reports that writes are blocked.
	Writes bool
}

// MaxProbes is the maximum number of probes per member.
const MaxProbes = 8

// ProbeStatus is the latest verdict of a probe.
type ProbeStatus struct {
	Name    string        `json:"name"`
	Verdict ProbeVerdict  `json:"verdict"`
	Detail  string        `json:"detail,omitempty"`
	Age     time.Duration `json:"age"` // time since the check finished or timed out
}

// Health is the combined result of a member's probes. It is an input to the manager's decisions, and
// is published in the member's status.
type Health struct {
	// Lost is set when a probe that uses ProbeTriggers has been dead for the duration of
	// Probe.Patience. It holds the reason for the failure.
	Lost string `json:"lost,omitempty"`
	// Unfit holds the reason why the member must not be promoted, if there is one.
	Unfit string `json:"unfit,omitempty"`
	// Objects is set if a probe blocks the promotion of all other members (see ProbeObjects). It
	// holds the probe's reason.
	Objects string `json:"objects,omitempty"`
	// Unwritable explains why a write probe is dead. It is empty if none is.
	Unwritable string `json:"unwritable,omitempty"`
	// Weak is true if any probe is suspect or dead.
	Weak bool `json:"weak,omitempty"`
	// Probes lists all verdicts on one line: "data=healthy wal=dead".
	Probes string `json:"probes,omitempty"`
}

func (p Probe) withDefaults() Probe {
	p.Every = cmp.Or(p.Every, 5*time.Second)
	p.Limit = cmp.Or(p.Limit, 10*time.Second)
	p.Patience = max(cmp.Or(p.Patience, 10*time.Second), 0)
	return p
}

// validateProbes returns all violations.
func validateProbes(probes []Probe) []error {
	var errs []error
	if len(probes) > MaxProbes {
		errs = append(errs, fmt.Errorf("Probes: %d are configured, but at most %d are allowed", len(probes), MaxProbes))
	}
	seen := map[string]bool{}
	for i := range probes {
		p := probes[i].withDefaults()
		bad := func(wrong bool, format string, args ...any) {
			if wrong {
				errs = append(errs, fmt.Errorf("Probes[%d] %q: "+format, append([]any{i, p.Name}, args...)...))
			}
		}
		bad(p.Name == "" || len(p.Name) > 16 || strings.Trim(p.Name, "abcdefghijklmnopqrstuvwxyz0123456789-") != "", "name must be 1 to 16 characters from a-z, 0-9 and -")
		bad(seen[p.Name], "name is already in use")
		bad(p.Check == nil, "Check: missing")
		bad(p.Every < 10*time.Millisecond, "Every %v: below 10ms", p.Every)
		bad(p.Limit < 10*time.Millisecond, "Limit %v: below 10ms", p.Limit)
		bad(p.Uses > ProbeVetoes|ProbeTriggers|ProbeObjects, "Uses %d: unknown flags", p.Uses)
		seen[p.Name] = true
	}
	return errs
}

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

// prober runs a node's probes, one goroutine for each.
type prober struct {
	probes []Probe
	news   chan struct{} // signals a change in the probes' results
	group  sync.WaitGroup

	mu struct {
		sync.Mutex
		known  []probed
		health Health
	}
}

func newProber(probes []Probe) *prober {
	b := &prober{news: make(chan struct{}, 1)}
	for _, p := range probes {
		b.probes = append(b.probes, p.withDefaults())
	}
	b.mu.known = make([]probed, len(probes))
	b.mu.health = judgeProbes(b.probes, b.mu.known, time.Now())
	return b
}

// start runs the probes until ctx is done. After that, the wait method returns even if a check
// hangs.
func (b *prober) start(ctx context.Context) {
	for i := range b.probes {
		p := &b.probes[i]
		c := periodic.Check[probeResult]{
			Every: p.Every, Timeout: p.Limit, Hung: probeResult{ProbeDead, "no answer within " + p.Limit.String()},
			Run:    func(ctx context.Context) probeResult { return check(ctx, p) },
			Report: func(r probeResult) { b.set(i, r.verdict, r.detail) },
		}
		b.group.Go(func() { c.Repeat(ctx) })
	}
}

func (b *prober) wait() { b.group.Wait() }

type probeResult struct {
	verdict ProbeVerdict
	detail  string
}

// check runs a probe's Check function. It turns a panic into an unknown verdict, because a bug in a
// probe must not cause a failover.
func check(ctx context.Context, p *Probe) (r probeResult) {
	defer func() {
		if cause := recover(); cause != nil {
			r = probeResult{ProbeUnknown, fmt.Sprintf("it panicked: %v", cause)}
		}
	}()
	if r.verdict, r.detail = p.Check(ctx); r.verdict > ProbeDead {
		return probeResult{ProbeUnknown, "no such verdict"}
	}
	return r
}

func (b *prober) set(i int, v ProbeVerdict, detail string) {
	if len(detail) > maxProbeDetail {
		detail = strings.ToValidUTF8(detail[:maxProbeDetail], "") + "..."
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	k := &b.mu.known[i]
	if k.verdict != v || k.since.IsZero() {
		k.since, k.why = now, detail
	}
	k.verdict, k.detail, k.at = v, detail, now
	if h := judgeProbes(b.probes, b.mu.known, now); h != b.mu.health {
		b.mu.health = h
		select {
		case b.news <- struct{}{}:
		default:
		}
	}
}

func (b *prober) health() Health {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.mu.health
}

// Probes returns the latest verdict of each probe, in the order of Config.Probes.
func (n *Node) Probes() []ProbeStatus {
	b := n.probes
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
