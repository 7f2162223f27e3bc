// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package clustergen_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
	"github.com/gausskit/gausskit/internal/testinfra/mysqltest"
)

var (
	clusters  = flag.Int("clusters", 3, "number of random clusters for each database")
	firstSeed = flag.Uint64("seed", 1, "seed of the first random cluster")
	only      = flag.String("scenario", "", "scenario that replaces the fixed ones")
)

func engines() []engine {
	return []engine{mysqlEngine(mysqltest.MariaDB), mysqlEngine(mysqltest.MySQL), postgresEngine(), openGaussEngine()}
}

// engine is a database with its oddities.
type engine struct {
	name     string
	oddities []oddity // applied in this order
	// start returns a cluster whose commits wait for any one replica, with an empty table.
	start func(t *testing.T, l layout) cluster
	cases []string // the scenarios of known faults
}

// cluster is a running cluster. Server 0 is the primary, and the direct replicas come next.
type cluster interface {
	addresses() []string
	driver() topology.Driver
	// write returns nil only if the server has acknowledged the row. It is safe for concurrent use.
	write(ctx context.Context, server int, id int64) error
	rows(ctx context.Context, server int) ([]int64, error)
	kill(server int)
	restart(server int)
	freeze(server int)
	thaw(server int)
	// stall keeps a replica from receiving. The returned function is called once the primary is dead.
	stall(server int) (resume func())
}

// oddity is one way in which a cluster is untidy. Its flags say what the monitor may or must do about
// it, independently of what the monitor predicts.
type oddity struct {
	name      string
	onReplica bool // it affects one direct replica; otherwise the primary or the whole cluster
	late      bool // it is applied once the monitor knows the cluster
	excludes  []string

	unfit     bool   // the replica must not be promoted
	silent    bool   // the replica may be unable to acknowledge commits
	slow      bool   // the replica can take over in a failover, but not in a switchover
	withholds bool   // a failover may be refused, with a warning, if only this replica has a commit
	blocks    bool   // it justifies a refusal in any case
	lossy     bool   // replication is not strictly synchronous, so the monitor gets a fence hook
	unfenced  bool   // the database cannot keep the old primary read-only across a restart
	announces string // text that the prediction must contain

	rule recovery.Promotion
	// apply may be nil. Its result, unless nil, checks at the end that the settings are as they were.
	apply func(c cluster, server int) (check func() error)
}

type placement struct {
	oddity
	server int
}

// layout describes a cluster. Each replica has at most one oddity.
type layout struct {
	replicas int
	placed   []placement
}

// on returns the server that has an oddity.
func (l layout) on(name string) (server int, ok bool) {
	if i := slices.IndexFunc(l.placed, func(p placement) bool { return p.name == name }); i >= 0 {
		return l.placed[i].server, true
	}
	return 0, false
}

func (l layout) has(name string) bool { _, ok := l.on(name); return ok }

func (l layout) any(match func(placement) bool) bool { return slices.ContainsFunc(l.placed, match) }

// of returns a replica's oddity, or the zero value.
func (l layout) of(server int) oddity {
	if i := slices.IndexFunc(l.placed, func(p placement) bool { return p.onReplica && p.server == server }); i >= 0 {
		return l.placed[i].oddity
	}
	return oddity{}
}

// count returns the number of direct replicas whose oddity matches.
func (l layout) count(match func(oddity) bool) (n int) {
	for server := 1; server <= l.replicas; server++ {
		if match(l.of(server)) {
			n++
		}
	}
	return n
}

// The faults. Those that need strict replication become a crash without it.
const (
	crash      = "crash"
	reboot     = "reboot" // the primary crashes, and restarts after the failover
	freeze     = "freeze" // the primary hangs, and resumes after the failover
	stall      = "stall"  // the predicted successor falls behind, and then the primary crashes
	switchover = "switchover"
)

type scenario struct {
	layout
	fault string
}

func (s scenario) String() string {
	words := []string{fmt.Sprint("replicas=", s.replicas)}
	for _, p := range s.placed {
		words = append(words, strings.TrimSuffix(fmt.Sprint(p.name, "@", p.server), "@0"))
	}
	return strings.Join(append(words, s.fault), " ")
}

func (e engine) allOddities() []oddity {
	return append(slices.Clone(e.oddities),
		oddity{name: "preferred", onReplica: true, rule: recovery.Prefer},
		oddity{name: "never", onReplica: true, unfit: true, rule: recovery.Never},
		oddity{name: "dead-replica", onReplica: true, late: true, unfit: true, silent: true, blocks: true,
			apply: func(c cluster, server int) func() error { c.kill(server); return nil }},
	)
}

// parse reads the result of [scenario.String].
func (e engine) parse(t *testing.T, text string) scenario {
	s, all := scenario{layout: layout{replicas: 2}}, e.allOddities()
	words := strings.Fields(text)
	s.fault = words[len(words)-1]
	for _, word := range words[:len(words)-1] {
		name, number, _ := strings.Cut(strings.Replace(word, "=", "@", 1), "@")
		n, _ := strconv.Atoi(number) // 0 without a number
		if i := slices.IndexFunc(all, func(o oddity) bool { return o.name == name }); i >= 0 {
			s.placed = append(s.placed, placement{all[i], n})
		} else if s.replicas = n; name != "replicas" {
			t.Skipf("%s has no oddity %s", e.name, name)
		}
	}
	return s
}

func (e engine) generate(seed uint64) scenario {
	random, all := rand.New(rand.NewPCG(seed, 38)), e.allOddities()
	faults := []string{crash, reboot, freeze, stall, stall, switchover, switchover}
	s := scenario{layout{replicas: 2 + random.IntN(2)}, faults[random.IntN(len(faults))]}
	free, wanted := random.Perm(s.replicas), 2+random.IntN(3)
	var chosen []int
	servers := map[int]int{}
	for _, i := range random.Perm(len(all)) {
		o := all[i]
		clashes := s.any(func(p placement) bool {
			return slices.Contains(p.excludes, o.name) || slices.Contains(o.excludes, p.name)
		})
		lastVoice := o.silent && s.count(func(o oddity) bool { return !o.silent }) == 1
		if len(chosen) == wanted || clashes || lastVoice || (o.onReplica && len(free) == 0) {
			continue
		}
		if o.onReplica {
			servers[i], free = free[0]+1, free[1:]
		}
		chosen, s.placed = append(chosen, i), append(s.placed, placement{o, servers[i]})
	}
	slices.Sort(chosen)
	for k, i := range chosen {
		s.placed[k] = placement{all[i], servers[i]}
	}
	return s
}

func TestRandomClusters(t *testing.T) {
	for _, e := range engines() {
		t.Run(e.name, func(t *testing.T) {
			for seed := *firstSeed; seed < *firstSeed+uint64(*clusters); seed++ {
				t.Run(fmt.Sprint(seed), func(t *testing.T) { run(t, e, e.generate(seed)) })
			}
		})
	}
}

// regressions runs the fixed scenarios of one database.
func regressions(t *testing.T, e engine) {
	if *only != "" {
		e.cases = strings.Split(*only, ",")
	}
	for _, text := range e.cases {
		t.Run(text, func(t *testing.T) { run(t, e, e.parse(t, text)) })
	}
}

func TestScenariosAreVariedAndRepeatable(t *testing.T) {
	for _, e := range engines() {
		used := map[string]bool{}
		for seed := range uint64(200) {
			s := e.generate(seed)
			if again := e.parse(t, e.generate(seed).String()); again.String() != s.String() {
				t.Errorf("%s, seed %d: the scenario is %q, and then %q", e.name, seed, s, again)
			}
			for _, p := range s.placed {
				used[p.name] = true
			}
		}
		if len(used) != len(e.allOddities()) {
			t.Errorf("%s: 200 seeds use %d oddities, want all %d", e.name, len(used), len(e.allOddities()))
		}
	}
}
