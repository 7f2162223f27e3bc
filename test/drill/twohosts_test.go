// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

var resumeFlag = flag.Duration("resume", 5*time.Second, "TestTwoHostsDrill: time within which writes resume after a power loss, in addition to the device's time")

// pair is a cluster of two hosts, with their roles at the start of an event.
type pair struct {
	*fencedCluster
	first, second *host // the primary and the standby
}

// TestTwoHostsDrill plays events on two hosts with fence devices, where an operator only powers hosts on. It checks
// a time bound, so it needs an idle machine.
func TestTwoHostsDrill(t *testing.T) {
	longtest.Timed(t)
	named := namedPairEvents(t)
	if *seedFlag == 0 { // the test runs in another process, which inherits the flags that are set
		if err := flag.Set("seed", fmt.Sprint(rand.Uint32())); err != nil {
			t.Fatal(err)
		}
	}
	r := newRun(t, "two-hosts", 0)
	if r == nil {
		return
	}
	c := newFencedCluster(t, r, 2, fencedOptions{})
	defer c.reportFailure()
	gaps := map[string][]string{}
	defer func() {
		for _, name := range slices.Sorted(maps.Keys(gaps)) {
			t.Logf("RESULT %-22s longest gaps in writes: %s", name, strings.Join(gaps[name], ", "))
		}
		t.Logf("RESULT %s, seed %d, %v: %d events passed, %d acknowledged rows",
			c.engine.name, *seedFlag, time.Since(r.began).Round(time.Second), c.played, c.app.acknowledged())
	}()
	play := func(e pairEvent) {
		gaps[e.name] = append(gaps[e.name], fmt.Sprintf("%.1f s", c.playPair(e).Seconds()))
	}
	for _, e := range named {
		play(e)
	}
	for draw, began := deck(r.rand, pairEvents()), time.Now(); named == nil && time.Since(began) < *durationFlag; {
		play(draw())
	}
}

// namedPairEvents returns the events in the flag -play, where "all" stands for each event once.
func namedPairEvents(t *testing.T) (named []pairEvent) {
	all := pairEvents()
	if *playFlag == "all" {
		return all
	}
	for name := range strings.FieldsFuncSeq(*playFlag, func(r rune) bool { return r == ',' }) {
		i := slices.IndexFunc(all, func(e pairEvent) bool { return e.name == name })
		if i < 0 {
			t.Fatalf("-play %s: unknown event; see pairEvents", name)
		}
		named = append(named, all[i])
	}
	return named
}

// playPair plays an event on a healthy cluster, waits for its recovery, and returns the longest gap in writes.
func (c *fencedCluster) playPair(e pairEvent) time.Duration {
	c.awaitWrites()
	p := pair{c, c.primary(), c.others(c.primary())[0]}
	c.logf("=== %s (primary %s)", e.name, p.first)
	checkOffs := p.limitOffs(map[*host]int{p.first: e.primaryOffs, p.second: e.standbyOffs})
	c.app.gaps.Mark()
	if e.keepsPrimary {
		c.primaryStays()
	}
	e.play(p)
	c.verifyFenced()
	gap, _ := c.app.gaps.Measured(c.Now())
	c.checkData()
	checkOffs()
	c.logf("passed %s; the longest gap in writes was %.1f s", e.name, gap.Seconds())
	c.played++
	return gap
}

// limitOffs fails the test if a host's switch receives more requests than allowed, until stop is called.
func (p pair) limitOffs(allowed map[*host]int) (stop func()) {
	before := map[*host]int{p.first: p.power[p.first].Offs(), p.second: p.power[p.second].Offs()}
	stopWatching := p.Go(func(ctx context.Context) {
		for tick, more := time.NewTicker(100*time.Millisecond), true; more; {
			more = next(ctx, tick)
			for h, most := range allowed {
				if n := p.power[h].Offs() - before[h]; n > most {
					p.Errorf("%s received %d requests to power off, want at most %d", h, n, most)
					return
				}
			}
		}
	})
	return func() {
		stopWatching()
		if p.Failed() {
			p.FailNow()
		}
	}
}
