// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
)

// run is the drill in one mode. It outlives its clusters: after a failure it continues on a new one.
type run struct {
	mode string
	// noArchive turns PostgreSQL's archive off, so that no member can catch up from it.
	noArchive bool
	create    func(t *testing.T, first bool) *cluster
	lan       *hostlab.LAN
	rand      *rand.Rand
	began     time.Time
	round     int
	deck      []card  // what is left of the round
	faults    []fault // those that the next operations get, in order
	ending    bool    // the deck holds the last cards
	results   results
}

// A card is a scenario to play. Unless it names a fault, a drawn operation gets the next fault that fits.
type card struct {
	scenario
	fault *fault
}

// fits reports whether the card can be played without a change of the cluster's size or store.
func (d card) fits(c *cluster) bool {
	return d.scenario.fits(c) && (d.fault == nil || d.fault.fits(c))
}

// results adds up what the clusters of a run have done.
type results struct {
	passed, mixed, embedded         int
	forecasts                       int // compared with the result of a fault
	failed                          []string
	outages                         []time.Duration // of the events that have healed
	writes, compared, blockedChecks int64
}

func (r results) isEmpty() bool { return r.passed == 0 && len(r.failed) == 0 }

func (r results) String() string {
	return fmt.Sprintf("%d scenarios passed (%d operations with a fault, %d on the embedded store), %d failed %v; "+
		"%d acknowledged writes, %d rows compared; status was checked %d times while writes were blocked, and %d forecasts",
		r.passed, r.mixed, r.embedded, len(r.failed), r.failed, r.writes, r.compared, r.blockedChecks, r.forecasts)
}

// playAll creates clusters until one of them reaches the end of the run, or cannot be created.
func (r *run) playAll(t *testing.T) {
	for n, more := 1, true; more; n++ {
		more = false
		t.Run(fmt.Sprint("cluster-", n), func(t *testing.T) {
			c := r.create(t, r.results.isEmpty())
			defer c.addResults()
			more = true
			if c.hosts[0].gausskit != c.Program {
				c.play(scenario{name: "rolling-upgrade", run: rollingUpgrade})
			}
			for d, ok := r.draw(c); ok; d, ok = r.draw(c) {
				c.playCard(d)
			}
			more = false
		})
		finished := r.ending && len(r.deck) == 0
		more = more && !finished
	}
}

func (r *run) beginsEmbedded() bool {
	if drawn := r.rand.IntN(2) == 0; *storeFlag == "" {
		return drawn && *playFlag == "" && canEmbed()
	}
	return *storeFlag == "embedded"
}

// draw returns the next card. Rounds are shuffled lists without repetition, so that a long run covers all scenarios.
// The major upgrade comes last, because the cluster cannot return to the old version.
func (r *run) draw(c *cluster) (d card, ok bool) {
	mustFinish := r.round == 0 || (r.round == 1 && *coverFlag && len(r.deck) > 0)
	switch {
	case r.ending:
	case *playFlag != "":
		r.ending = true
		r.deck = c.namedCards(strings.Split(*playFlag, ","))
	case !mustFinish && time.Since(r.began) >= *durationFlag:
		c.logf("round %d ends with %d scenarios left out", r.round, len(r.deck))
		r.deck, r.ending = nil, true
		if major := c.scenario("major-upgrade"); major.isPossible(c) {
			r.deck = []card{{scenario: major}}
		}
	case len(r.deck) == 0:
		r.round++
		r.deck = c.allCards()
		r.rand.Shuffle(len(r.deck), func(i, j int) { r.deck[i], r.deck[j] = r.deck[j], r.deck[i] })
	}
	if len(r.deck) == 0 {
		return card{}, false
	}
	i := 0
	if !r.ending {
		i = max(0, slices.IndexFunc(r.deck, func(d card) bool { return d.fits(c) }))
	}
	d = r.deck[i]
	r.deck = slices.Delete(r.deck, i, i+1)
	return d, true
}

// allCards returns the cards of one round.
func (c *cluster) allCards() (deck []card) {
	for _, s := range scenarios() {
		switch {
		case s.name == "major-upgrade" || s.named || !s.isPossible(c):
		case !*pairsFlag:
			deck = append(deck, card{scenario: s})
		case s.mixes:
			for _, f := range faults() {
				if s.mixesWith(f) {
					deck = append(deck, card{s, &f})
				}
			}
		}
	}
	return deck
}

func (c *cluster) namedCards(names []string) (deck []card) {
	all := faults()
	for _, text := range names {
		name, faultName, mixed := strings.Cut(text, "+")
		d := card{scenario: c.scenario(name)}
		if !d.isPossible(c) {
			c.Fatalf("scenario %s does not fit this engine, program or these flags", name)
		}
		if mixed {
			i := slices.IndexFunc(all, func(f fault) bool { return f.name == faultName })
			if i < 0 || !d.mixesWith(all[i]) {
				c.Fatalf("%s: the fault does not exist, or cannot be mixed into this scenario", text)
			}
			d.fault = &all[i]
		}
		deck = append(deck, d)
	}
	return deck
}

// nextFault returns the next fault of a shuffled list that fits the cluster and the scenario.
func (r *run) nextFault(c *cluster, s scenario) *fault {
	for {
		if len(r.faults) == 0 {
			r.faults = faults()
			r.rand.Shuffle(len(r.faults), func(i, j int) { r.faults[i], r.faults[j] = r.faults[j], r.faults[i] })
		}
		f := r.faults[0]
		if r.faults = r.faults[1:]; f.fits(c) && s.mixesWith(f) {
			return &f
		}
	}
}

func (c *cluster) playCard(d card) {
	if d.fault != nil {
		d.min = max(d.min, 3) // a smaller cluster does not survive every fault
		if d.fault.external {
			d.store = externalStore
		}
	}
	c.arrange(d.scenario)
	c.pending = d.fault
	if drawn := *playFlag == "" && d.fault == nil; drawn && d.mixes && len(c.members()) > 2 {
		c.pending = c.session.nextFault(c, d.scenario)
	}
	c.play(d.scenario)
}

// arrange changes the size of the cluster and its store until a scenario fits.
func (c *cluster) arrange(s scenario) {
	for !s.fits(c) {
		low, high := s.min, s.max
		if s.store == embeddedStore {
			low, high = 3, 3
		}
		switch n := len(c.members()); {
		case c.store.embedded || (n >= low && n <= high):
			c.play(c.scenario("move-store"))
		case n < low:
			c.play(c.scenario("add-member"))
		default:
			c.play(c.scenario("remove-member"))
		}
	}
}

func (c *cluster) play(s scenario) {
	began, mixed, embedded := time.Now(), c.pending != nil, c.store.embedded
	if c.playing = s.name; mixed {
		c.playing += "+" + c.pending.name
	}
	c.logf("=== %s (%d members, primary %s, embedded store %t)", c.playing, len(c.members()), c.primary().Name, embedded)
	s.run(c)
	if c.pending != nil {
		c.Fatalf("the scenario has not injected its fault")
	}
	c.verify()
	if c.rand.IntN(4) == 0 {
		c.store.snapshot()
	}
	c.logf("passed %s in %.0fs", c.playing, time.Since(began).Seconds())
	c.played++
	c.playing = ""
	if mixed {
		c.session.results.mixed++
	}
	if embedded {
		c.session.results.embedded++
	}
}

// addResults adds a cluster's work to the results of its run.
func (c *cluster) addResults() {
	r := &c.session.results
	r.passed += c.played
	r.writes += int64(c.app.acknowledged())
	r.compared += c.compared
	r.blockedChecks += c.blockedChecks.Load()
	if db := c.app.db; db != nil {
		r.writes += int64(db.Counts().Acknowledged)
		r.compared += db.Compared()
	}
	if c.Failed() {
		name := cmp.Or(c.playing, "no scenario")
		c.logf("FAILED %s", name)
		r.failed = append(r.failed, name)
	}
}
