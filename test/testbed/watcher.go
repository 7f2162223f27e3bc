// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"context"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
)

const (
	probePause = 5 * time.Millisecond  // delay between two probes of a server
	deafPause  = 20 * time.Millisecond // delay after a probe that got no response
)

// Probe is the state that a server reports.
type Probe struct {
	Writable bool
	Run      string // an identifier that changes each time the server starts
	LSN      ha.LSN
}

// Watcher continuously checks which servers accept writes, bypassing the proxies.
type Watcher struct {
	Now func() time.Duration
	// Changed is called when a member starts or stops accepting writes, and when its server accepts
	// writes after a restart.
	Changed func(m ha.MemberID, writable bool)
	// Answered is called each time a server responds to a probe.
	Answered func(p Probe)

	state Latest[sightings]
}

// sightings holds a watcher's observations.
type sightings struct {
	spans []*Span // ordered by start time
	open  map[ha.MemberID]*Span
	asked int
}

// Span is a period in which a member certainly accepted writes. Each probe shows the server's state
// at some unknown moment between the request and the reply. A span therefore runs from the first
// probe's reply to the last probe's request.
type Span struct {
	Member ha.MemberID
	Run    string
	Time   Interval
}

// Watch probes one member until ctx is done.
func (w *Watcher) Watch(ctx context.Context, m Member) {
	for ctx.Err() == nil {
		limited, cancel := context.WithTimeout(ctx, time.Second)
		asked := w.Now()
		p, err := m.Probe(limited)
		answered := w.Now()
		cancel()
		pause := probePause
		if err != nil {
			p, pause = Probe{}, deafPause
		}
		if ctx.Err() == nil {
			w.Add(m.Name(), p, Interval{From: asked, To: answered})
		}
		Wait(ctx, pause)
	}
}

// Add records the result of a probe, with the times at which it was sent and answered.
func (w *Watcher) Add(m ha.MemberID, p Probe, when Interval) {
	changed := false
	w.state.Update(func(s *sightings) { changed = s.add(m, p, when) })
	if changed && w.Changed != nil {
		w.Changed(m, p.Writable)
	}
	if w.Answered != nil {
		w.Answered(p)
	}
}

func (s *sightings) add(m ha.MemberID, p Probe, when Interval) (changed bool) {
	if s.open == nil {
		s.open = map[ha.MemberID]*Span{}
	}
	s.asked++
	open := s.open[m]
	switch {
	case !p.Writable:
		delete(s.open, m)
		return open != nil
	case open != nil && open.Run == p.Run:
		open.Time.To = max(open.Time.To, when.From)
		return false
	}
	s.open[m] = &Span{m, p.Run, Interval{From: when.To, To: when.To}}
	s.spans = append(s.spans, s.open[m])
	return true
}

// Asked returns the number of probes sent, including those that got no response.
func (w *Watcher) Asked() int { return w.state.Get().asked }

// Overlap is a period in which two members accepted writes.
type Overlap struct {
	A, B ha.MemberID
	Time Interval
}

// Overlaps returns the periods in which two members accepted writes.
func (w *Watcher) Overlaps() []Overlap {
	var out []Overlap
	w.state.View(func(s *sightings) {
		for i, b := range s.spans {
			for _, a := range s.spans[:i] {
				both := Interval{From: max(a.Time.From, b.Time.From), To: min(a.Time.To, b.Time.To)}
				if a.Member != b.Member && both.From < both.To {
					out = append(out, Overlap{a.Member, b.Member, both})
				}
			}
		}
	})
	return out
}

// Runs returns the [Probe.Run] identifiers of the servers that have accepted writes so far.
func (w *Watcher) Runs() map[string]bool {
	out := map[string]bool{}
	w.state.View(func(s *sightings) {
		for _, sp := range s.spans {
			out[sp.name()] = true
		}
	})
	return out
}

func (s *Span) name() string { return string(s.Member) + "/" + s.Run }

// AwaitNew waits until a server with a new [Probe.Run] identifier accepts writes. The map argument
// holds the identifiers that are already known.
func (w *Watcher) AwaitNew(ctx context.Context, before map[string]bool) error {
	_, err := w.state.Await(ctx, func(s *sightings) bool {
		for _, sp := range s.open {
			if !before[sp.name()] {
				return true
			}
		}
		return false
	})
	return err
}

// spread runs f concurrently for all items and waits for all calls to return.
func spread[T any](items []T, f func(T) error) []error {
	errs := make([]error, len(items))
	var group sync.WaitGroup
	for i, item := range items {
		group.Go(func() { errs[i] = f(item) })
	}
	group.Wait()
	return errs
}
