// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"cmp"
	"flag"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

var (
	playFlag     = flag.String("play", "", "comma-separated events; default: all that apply to the kind")
	programFlag  = flag.String("program", "", "gausskit binary to test; default: build this tree")
	clustersFlag = flag.Int("clusters", 0, "number of clusters that run side by side; default: 3, or 1 for the kinds of openGauss")
	timeoutFlag  = flag.Duration("patience", 5*time.Minute, "timeout of every wait")
	keepFlag     = flag.Bool("keep", false, "keep the logs and data of a failed cluster, instead of printing the logs")
)

// An event is a procedure or a fault. It begins in a healthy cluster, and may leave its faults to the operator.
type event struct {
	name string
	on   func(*cluster) bool // selects the kinds; nil for all
	play func(*cluster)
}

// trial is what the drill knows about the present event.
type trial struct {
	began    time.Duration
	settings ha.Settings    // when it began
	warning  string         // the statement that has announced a loss of rows, if any
	unwarned []string       // the remedies without a warning whose commands ran while a host was lost
	safe     time.Time      // the latest time up to which all writes were said to be safe
	confirms []ha.AlarmCode // the operator can confirm the conditions of the remedies for these alarms
	facts    []string       // unless nil, only conditions with one of these phrases are true
	tried    map[string]bool
	// unconfirmed is true if an alarm has said that commits wait for no other server. A deposed leader then acknowledges them too.
	unconfirmed bool
}

func TestKinds(t *testing.T) {
	events := selectEvents(t, slices.Concat(procedures(), faults(), []event{{"restore", nil, (*cluster).restoreToATime}}))
	for _, e := range []fixture.Engine{fixture.PostgreSQL, fixture.OpenGauss} {
		t.Run(e.String(), func(t *testing.T) {
			sideBySide(t, fixture.ForEngine(e, 3, 1), kinds(e), func(k kind) string { return k.name }, func(t *testing.T, k kind) { drill(t, e, k, events) })
		})
	}
}

// sideBySide runs a subtest for each item, n at a time unless -clusters is set.
func sideBySide[T any](t *testing.T, n int, items []T, name func(T) string, run func(*testing.T, T)) {
	var group sync.WaitGroup
	turns := make(chan struct{}, cmp.Or(*clustersFlag, n))
	for _, item := range items {
		turns <- struct{}{}
		group.Go(func() { // hostlab sets an environment variable, which rules out t.Parallel
			defer func() { <-turns }()
			t.Run(name(item), func(t *testing.T) { run(t, item) })
		})
	}
	group.Wait()
}

func selectEvents(t *testing.T, all []event) (selected []event) {
	if *playFlag == "" {
		return all
	}
	for name := range strings.SplitSeq(*playFlag, ",") {
		i := slices.IndexFunc(all, func(e event) bool { return e.name == name })
		if i < 0 {
			t.Fatalf("-play: there is no event %q", name)
		}
		selected = append(selected, all[i])
	}
	return selected
}

func drill(t *testing.T, engine fixture.Engine, k kind, events []event) {
	c := newCluster(t, engine, k)
	if c == nil {
		return
	}
	for _, e := range events {
		if e.on == nil || e.on(c) {
			c.play(e)
		}
	}
	c.ChangeTables()
	c.CheckTables()
	c.Note("RESULT %s: followed the remedies for %v", k.name, slices.Sorted(maps.Keys(c.followed)))
}

func (c *cluster) play(e event) {
	c.Note("EVENT %s on %s", e.name, c.kind.name)
	c.trial = trial{began: c.Now(), settings: c.status().Settings, tried: map[string]bool{}}
	e.play(c)
	c.settle()
	c.checkLoss()
	c.checkOneWriter()
	c.restoreSettings()
	c.Note("DONE %s on %s after %.0f s", e.name, c.kind.name, (c.Now() - c.trial.began).Seconds())
}
