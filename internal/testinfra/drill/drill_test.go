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
	programFlag  = flag.String("program", "", "gausskit binary to test; default: build this tree")
	durationFlag = flag.Duration("duration", 2*time.Minute, "how long to draw scenarios")
	seedFlag     = flag.Uint64("seed", 0, "seed of the scenarios; default: a new one")
	playFlag     = flag.String("play", "", "comma-separated scenarios to run in order instead of drawing them")

	parametersFlag = flag.String("parameters", "", `more server parameters, as in a member file: "a: 1, b: on"`)
	membersFlag    = flag.Int("members", 0, "keep the cluster at this size (2 to 4); default: start with 3, and add and remove members")
	cascadeFlag    = flag.Bool("cascade", false, "keep the cluster at three members and a cascade standby")
)

// A scenario injects a fault, observes the cluster under it, and does what an operator would
// do to remove the fault. The drill then waits for the cluster to recover by itself.
type scenario struct {
	name     string
	min, max int  // range of cluster sizes that the scenario supports
	postgres bool // needs PostgreSQL's programs
	reloads  bool // needs the real gausskit binary, which can reload its configuration
	resizes  bool // changes the number of members
	run      func(*cluster)
}

func scenarios() []scenario {
	return []scenario{
		{name: "kill-server", min: 1, max: 4, run: killServer},
		{name: "freeze-postmaster", min: 1, max: 4, postgres: true, run: freezePostmaster},
		{name: "lose-host", min: 1, max: 4, run: loseHost},
		{name: "lose-standbys", min: 2, max: 4, run: loseStandbys},
		{name: "cut-off-primary", min: 2, max: 4, run: cutOffPrimary},
		{name: "replace-disk", min: 2, max: 4, run: replaceDisk},
		{name: "blackout", min: 1, max: 4, run: func(c *cluster) { blackout(c, func() {}) }},
		{name: "blackout-empty-store", min: 1, max: 4, run: func(c *cluster) { blackout(c, c.store.erase) }},
		{name: "blackout-restored-store", min: 1, max: 4, run: func(c *cluster) { blackout(c, c.store.restore) }},
		{name: "wipe-store", min: 1, max: 4, run: wipeStore},
		{name: "restore-store", min: 1, max: 4, run: restoreStore},
		{name: "fill-store", min: 1, max: 4, run: fillStore},
		{name: "replace-store", min: 1, max: 4, run: replaceStore},
		{name: "foreign-standby", min: 3, max: 4, postgres: true, run: foreignStandby},
		{name: "restore-into-archive", min: 1, max: 4, postgres: true, run: restoreIntoArchive},
		{name: "break-archive", min: 1, max: 4, postgres: true, run: breakArchive},
		{name: "overwrite-server-files", min: 1, max: 4, postgres: true, run: overwriteServerFiles},
		{name: "overwrite-member-file", min: 1, max: 4, reloads: true, run: overwriteMemberFile},
		{name: "switchover", min: 2, max: 4, run: switchover},
		{name: "reinit", min: 3, max: 4, run: reinit},
		{name: "add-member", min: 1, max: 3, resizes: true, run: addMember},
		{name: "remove-member", min: 2, max: 4, resizes: true, run: removeMember},
		{name: "shrink", min: 3, max: 4, resizes: true, run: shrink},
		{name: "grow", min: 1, max: 2, resizes: true, run: grow},
	}
}

func (s scenario) fits(c *cluster) bool {
	if (s.postgres && c.engine.name != "postgresql") || (s.reloads && c.engine.simulated) {
		return false
	}
	if s.resizes && fixedSize() > 0 {
		return false
	}
	n := len(c.members())
	return n >= s.min && n <= s.max
}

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
	c := newCluster(t, lan, rand.New(rand.NewPCG(seed, 0)))

	count := 0
	if *playFlag != "" {
		for name := range strings.SplitSeq(*playFlag, ",") {
			all := scenarios()
			i := slices.IndexFunc(all, func(s scenario) bool { return s.name == name })
			if i < 0 || !all[i].fits(c) {
				t.Fatalf("scenario %q does not exist, or does not fit this engine with %d members", name, len(c.members()))
			}
			c.play(all[i])
			count++
		}
	} else {
		// Draw scenarios from a shuffled list without repetition, so that a long run covers all of
		// them.
		var deck []scenario
		for end := time.Now().Add(*durationFlag); time.Now().Before(end); count++ {
			fits := func(s scenario) bool { return s.fits(c) }
			if !slices.ContainsFunc(deck, fits) {
				more := scenarios()
				c.rand.Shuffle(len(more), func(i, j int) { more[i], more[j] = more[j], more[i] })
				deck = append(deck, more...)
			}
			i := slices.IndexFunc(deck, fits)
			next := deck[i]
			deck = slices.Delete(deck, i, i+1)
			c.play(next)
		}
	}
	t.Logf("seed %d: %d scenarios, %d acknowledged rows, none lost; status was checked %d times while writes were blocked",
		seed, count, c.app.acknowledged(), c.blockedChecks.Load())
}

func (c *cluster) play(s scenario) {
	c.logf("=== %s (%d members, primary %s)", s.name, len(c.members()), c.primary().name)
	s.run(c)
	c.verify()
	if c.rand.IntN(4) == 0 {
		c.store.snapshot()
	}
}
