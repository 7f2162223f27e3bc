// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package clocks

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	interval    = 10 * time.Second
	readTimeout = 5 * time.Second
	// keepReading bridges a few failed requests, so that they do not clear the alarm.
	keepReading = time.Minute
	// jumpLimit is how far the wall clock can be set before it needs a new confirmation.
	jumpLimit = trustLimit / 2
	// maxOffset keeps the difference between two offsets within the range of a duration.
	maxOffset = 100 * 365 * 24 * time.Hour
)

// Peer is another host of the cluster.
type Peer struct {
	Name string
	URL  string // empty while the host cannot be asked
}

// moment is the time on both of this host's clocks.
type moment struct {
	wall      time.Time
	monotonic time.Duration
}

// jump returns by how much the wall clock was set between two moments.
func (m moment) jump(earlier moment) time.Duration {
	return (m.wall.Sub(earlier.wall) - (m.monotonic - earlier.monotonic)).Abs()
}

type sample struct {
	Reading
	at moment
}

// Watch keeps the verdict on this host's clock. Its methods are safe for concurrent use.
type Watch struct {
	self string
	now  func() moment

	mu         sync.Mutex
	anchor     moment // the start, or the last jump
	compared   moment
	aloneSince moment
	samples    map[string]sample
	single     bool
	steady     bool
	outliers   []Outlier
}

// NewWatch returns a watch for the host with the given name. Its clock is unconfirmed.
func NewWatch(self string) *Watch {
	start := time.Now()
	return newWatch(self, func() moment {
		now := time.Now()
		return moment{wall: now.Round(0), monotonic: now.Sub(start)}
	})
}

func newWatch(self string, now func() moment) *Watch {
	start := now()
	return &Watch{self: self, now: now, anchor: start, compared: start, aloneSince: start, samples: map[string]sample{}}
}

// Verdict returns the current verdict. It notices a jump of the clock at once.
func (w *Watch) Verdict() Verdict { return Judge(w.facts()) }

// Due reports whether it is time for the next comparison.
func (w *Watch) Due() bool {
	v := w.Verdict()
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.now()
	waiting := v.State == Unconfirmed && !v.MaySchedule()
	return waiting || now.jump(w.compared) > time.Second || now.monotonic-w.compared.monotonic >= interval
}

func (w *Watch) facts() Facts {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.factsAt(w.now())
}

func (w *Watch) factsAt(now moment) Facts {
	f := Facts{Self: w.self, Single: w.single}
	if now.jump(w.anchor) > jumpLimit {
		return f
	}
	f.Steady, f.Alone = w.steady, now.monotonic-w.aloneSince.monotonic
	for _, name := range slices.Sorted(maps.Keys(w.samples)) {
		f.Readings = append(f.Readings, w.samples[name].Reading)
	}
	return f
}

// Compare reads the clocks of the peers, and returns the outliers. The argument complete says that the cluster has
// no further hosts with a readable clock.
func (w *Watch) Compare(ctx context.Context, via http.RoundTripper, peers []Peer, complete bool) []Outlier {
	fresh := make([]*sample, len(peers))
	var requests sync.WaitGroup
	for i, p := range peers {
		requests.Go(func() { fresh[i] = w.read(ctx, via, p) })
	}
	requests.Wait()

	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.now()
	if now.jump(w.anchor) > jumpLimit {
		w.anchor, w.aloneSince = now, now
		w.steady = false
	}
	for _, s := range fresh {
		if s != nil {
			w.samples[s.Host] = *s
		}
	}
	maps.DeleteFunc(w.samples, func(_ string, s sample) bool {
		return now.monotonic-s.at.monotonic > keepReading || now.jump(s.at) > time.Second
	})
	w.compared, w.single = now, complete && len(peers) == 0
	v := Judge(w.factsAt(now))
	w.steady = v.trusted()
	if v.Contradicted() {
		w.aloneSince = now
	}
	w.outliers = Outliers(w.factsAt(now), w.outliers)
	return w.outliers
}

// read returns nil if the peer's clock cannot be read. Other alarms report an unreachable host.
func (w *Watch) read(ctx context.Context, via http.RoundTripper, p Peer) *sample {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, p.URL, nil)
	if p.URL == "" || err != nil {
		return nil
	}
	sent := w.now()
	response, err := via.RoundTrip(request)
	received := w.now()
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	date, err := http.ParseTime(response.Header.Get("Date"))
	// After this process was frozen, the interval could be wide enough to confirm a wrong clock.
	if err != nil || received.monotonic-sent.monotonic > 2*readTimeout || received.jump(sent) > time.Second {
		return nil
	}
	// The peer read its clock between the two moments, and dropped the fraction of the second.
	least := min(max(date.Sub(received.wall), -maxOffset), maxOffset)
	return &sample{Reading{Host: p.Name, Min: least, Max: least + time.Second + received.wall.Sub(sent.wall).Abs()}, received}
}
