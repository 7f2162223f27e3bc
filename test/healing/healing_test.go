// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package healing

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/test/fixture"
)

var (
	clustersFlag = flag.String("clusters", "quorum,witness,asynchronous", "the kinds of clusters, which run side by side")
	eventsFlag   = flag.Int("events", 3, "number of events on each cluster")
	seedFlag     = flag.Uint64("seed", 0, "seed of the events; default: a new one")
	playFlag     = flag.String("play", "", "comma-separated events to run instead of drawing them, each as EVENT or EVENT+FAULT+FAULT")
	programFlag  = flag.String("program", "", "gausskit binary to test; default: build this tree")
	pgbinFlag    = flag.String("pgbin", "", "directory of PostgreSQL's programs; default: the installed ones")
	timeoutFlag  = flag.Duration("patience", 2*time.Minute, "timeout of the waits that have no predicted bound")
)

// kind is a cluster's layout and mode.
type kind struct {
	name     string
	witness  bool   // the third host has no database
	settings string // replaces the settings that "gausskit init" writes
}

const initSettings = "durability: {k: 1, quorum: true}"

func kinds() []kind {
	return []kind{
		{name: "quorum", settings: initSettings},
		{name: "witness", witness: true, settings: "durability: {k: 1, degrade: 5s}"},
		// The limit stops failovers that can lose rows, by design.
		{name: "asynchronous", settings: "failoverLimit: -1"},
	}
}

func TestHealing(t *testing.T) {
	fixture.Programs(t, "unshare", "setpriv") // Debian: util-linux
	// Each cluster runs in a process of its own, which inherits the flags that are set.
	setFlag(t, "seed", fmt.Sprint(cmp.Or(*seedFlag, uint64(rand.Uint32()))))
	if *pgbinFlag == "" {
		setFlag(t, "pgbin", fixture.Postgres(t).Dir)
	}
	if *programFlag == "" {
		setFlag(t, "program", fixture.Gausskit(t, fixture.Dir(t)))
	}
	var group sync.WaitGroup
	defer group.Wait()
	for stream, name := range strings.Split(*clustersFlag, ",") {
		i := slices.IndexFunc(kinds(), func(k kind) bool { return k.name == name })
		if i < 0 {
			t.Fatalf("-clusters %q: want quorum, witness or asynchronous", name)
		}
		random := rand.New(rand.NewPCG(*seedFlag, uint64(stream)))
		// hostlab sets an environment variable, which rules out t.Parallel.
		group.Go(func() { t.Run(fmt.Sprint(name, "-", stream+1), func(t *testing.T) { run(t, kinds()[i], random) }) })
	}
}

func setFlag(t *testing.T, name, value string) {
	t.Helper()
	if err := flag.Set(name, value); err != nil {
		t.Fatal(err)
	}
}

// run plays the trials of one kind of cluster. After a miss it continues on a new cluster.
func run(t *testing.T, k kind, random *rand.Rand) {
	lan := hostlab.New(t, 3)
	if lan == nil {
		return
	}
	trials := drawTrials(random, *eventsFlag)
	if *playFlag != "" {
		trials = namedTrials(t, *playFlag)
	}
	var outages []time.Duration
	var missed []trial
	for created := true; created && len(trials) > 0; {
		created = false
		var current trial
		passed := t.Run("cluster", func(t *testing.T) {
			c := newCluster(t, k, lan, random)
			for created = true; len(trials) > 0; {
				current, trials = trials[0], trials[1:]
				outages = append(outages, c.play(current))
			}
		})
		if created && !passed {
			missed = append(missed, current)
		}
	}
	t.Logf("RESULT %s, seed %d: %d events healed, %d missed %v", k.name, *seedFlag, len(outages), len(missed), missed)
	if slices.Sort(outages); len(outages) > 0 {
		t.Logf("RESULT %s: median outage %.1f s, longest %.1f s", k.name, outages[len(outages)/2].Seconds(), slices.Max(outages).Seconds())
	}
}
