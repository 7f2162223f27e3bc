// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package drill

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

var (
	engineFlag   = flag.String("engine", "postgres", "postgres, or opengauss (from GAUSSHOME, otherwise simulated)")
	modeFlag     = flag.String("mode", "quorum", "quorum or lease")
	storeFlag    = flag.String("store", "", "the store to begin with, external or embedded; default: by the seed")
	programFlag  = flag.String("program", "", "gausskit binary to test; default: build this tree")
	durationFlag = flag.Duration("duration", 2*time.Minute, "how long to draw scenarios")
	coverFlag    = flag.Bool("cover", false, "continue after -duration until every scenario has run")
	seedFlag     = flag.Uint64("seed", 0, "seed of the scenarios; default: a new one")
	playFlag     = flag.String("play", "", "comma-separated scenarios to run in order instead of drawing them; OPERATION+FAULT mixes two")
	// The timeout is generous, so that a test fails only if the cluster does not recover at all.
	timeoutFlag = flag.Duration("patience", 3*time.Minute, "timeout of every wait")

	pgbinFlag      = flag.String("pgbin", "", "directory of PostgreSQL's programs; default: the installed ones. One member runs an older minor release from OLDPGBIN")
	nextMajorFlag  = flag.String("next-major", "", "directory of a later major version of PostgreSQL, to which the run upgrades at its end")
	parametersFlag = flag.String("parameters", "", `more server parameters, as in a member file: "a: 1, b: on"`)
	membersFlag    = flag.Int("members", 0, "keep the cluster at this size (2 to 4); default: start with 3, and add and remove members")
	cascadeFlag    = flag.Bool("cascade", false, "keep the cluster at three members and a cascade standby")
)

// fixedSize returns the number of members that the flags ask for, or 0.
func fixedSize() int {
	if *cascadeFlag {
		return memberHosts
	}
	return *membersFlag
}

func TestDrill(t *testing.T) {
	longtest.Skip(t, "the drill takes minutes")
	if n := fixedSize(); n != 0 && (n < 2 || n > memberHosts) {
		t.Fatalf("-members %d: want 2 to %d", n, memberHosts)
	}
	needPrograms(t)
	lan := hostlab.New(t, memberHosts+2)
	if lan == nil {
		return
	}
	seed := *seedFlag
	if seed == 0 {
		seed = uint64(rand.Uint32())
	}
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	embedded := random.IntN(2) == 0 && *playFlag == "" && canEmbed()
	switch *storeFlag {
	case "external", "embedded":
		embedded = *storeFlag == "embedded"
	case "":
	default:
		t.Fatalf("-store %q: want external or embedded", *storeFlag)
	}
	c := newCluster(t, lan, random, embedded)
	if *playFlag != "" {
		c.playNamed(strings.Split(*playFlag, ","))
	} else {
		c.draw(time.Now().Add(*durationFlag))
	}
	t.Logf("seed %d: %d scenarios, %d acknowledged rows, none lost; status was checked %d times while writes were blocked",
		seed, c.played, c.app.acknowledged(), c.blockedChecks.Load())
	if c.app.db != nil {
		t.Logf("writes to the untidy database: %+v; no difference found", c.app.db.Counts())
	}
}

// canEmbed reports whether the flags allow the embedded store. The drill runs it on three members.
func canEmbed() bool { return *engineFlag == "postgres" && (fixedSize() == 0 || fixedSize() == 3) }

func (c *cluster) playNamed(names []string) {
	for _, text := range names {
		name, faultName, mixed := strings.Cut(text, "+")
		s := c.scenario(name)
		if !s.isPossible(c) {
			c.Fatalf("scenario %s does not fit this engine, program or these flags", name)
		}
		c.arrange(s)
		if mixed {
			i := slices.IndexFunc(faults(), func(f fault) bool { return f.name == faultName })
			if i < 0 || !s.mixes || !faults()[i].fits(c) {
				c.Fatalf("%s: the fault does not exist, or cannot be mixed into this scenario", text)
			}
			c.pending = &faults()[i]
		}
		c.play(s)
	}
}

// draw plays scenarios from shuffled lists without repetition, so that a long run covers all of them.
// The major upgrade comes last, because the cluster cannot return to the old version.
func (c *cluster) draw(end time.Time) {
	major := c.scenario("major-upgrade")
	for round := 1; round == 1 || time.Now().Before(end); round++ {
		deck := slices.DeleteFunc(scenarios(), func(s scenario) bool { return s.name == major.name || !s.isPossible(c) })
		c.rand.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
		for mustFinish := round == 1 && *coverFlag; len(deck) > 0 && (mustFinish || time.Now().Before(end)); {
			i := max(0, slices.IndexFunc(deck, func(s scenario) bool { return s.fits(c) }))
			next := deck[i]
			deck = slices.Delete(deck, i, i+1)
			c.playMixed(next)
		}
		c.logf("round %d ends with %d scenarios left out", round, len(deck))
	}
	if major.isPossible(c) {
		c.playMixed(major)
	}
}

// playMixed plays a scenario. If it is an operation, it gets the next fault of a shuffled list.
func (c *cluster) playMixed(s scenario) {
	c.arrange(s)
	for s.mixes && len(c.members()) > 2 && c.pending == nil {
		if len(c.faults) == 0 {
			c.faults = faults()
			c.rand.Shuffle(len(c.faults), func(i, j int) { c.faults[i], c.faults[j] = c.faults[j], c.faults[i] })
		}
		if c.faults[0].fits(c) {
			c.pending = &c.faults[0]
		}
		c.faults = c.faults[1:]
	}
	c.play(s)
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
	name, began := s.name, time.Now()
	if c.pending != nil {
		name += "+" + c.pending.name
	}
	c.logf("=== %s (%d members, primary %s, embedded store %t)", name, len(c.members()), c.primary().name, c.store.embedded)
	s.run(c)
	c.verify()
	if c.rand.IntN(4) == 0 {
		c.store.snapshot()
	}
	c.played++
	c.logf("passed %s in %.0fs", name, time.Since(began).Seconds())
}
