// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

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
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/fixture"
)

var (
	engineFlag   = flag.String("engine", "postgres", "postgres, or opengauss (from GAUSSHOME, otherwise simulated)")
	modeFlag     = flag.String("mode", "quorum", "quorum or lease; the modes of a comma-separated list run side by side, on one cluster each")
	storeFlag    = flag.String("store", "", "the store to begin with, external or embedded; default: by the seed")
	programFlag  = flag.String("program", "", "gausskit binary to test; default: build this tree")
	previousFlag = flag.String("previous", "", "gausskit binary of an earlier release, which creates the first cluster; the run begins with a rolling upgrade")
	durationFlag = flag.Duration("duration", 2*time.Minute, "how long to draw scenarios")
	coverFlag    = flag.Bool("cover", false, "continue after -duration until every scenario has run")
	pairsFlag    = flag.Bool("pairs", false, "draw from all pairs of an operation and a fault, instead of from the scenarios")
	seedFlag     = flag.Uint64("seed", 0, "seed of the scenarios; default: a new one")
	playFlag     = flag.String("play", "", "comma-separated scenarios to run in order instead of drawing them; OPERATION+FAULT mixes two; with TestHealing, each is EVENT or EVENT+DEFECT+DEFECT")
	// The timeout is generous, so that a test fails only if the cluster does not recover at all.
	timeoutFlag = flag.Duration("patience", 5*time.Minute, "timeout of every wait that has no predicted bound")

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
	longtest.Timed(t) // the status must explain blocked writes within a bound
	if n := fixedSize(); n != 0 && (n < 2 || n > memberHosts) {
		t.Fatalf("-members %d: want 2 to %d", n, memberHosts)
	}
	if !slices.Contains([]string{"", "external", "embedded"}, *storeFlag) {
		t.Fatalf("-store %q: want external or embedded", *storeFlag)
	}
	sideBySide(t, strings.FieldsFunc(*modeFlag, func(r rune) bool { return r == ',' || r == ' ' }), drill)
}

// sideBySide runs a subtest for each name at the same time.
func sideBySide(t *testing.T, names []string, run func(t *testing.T, name string)) {
	// Each subtest runs in a process of its own, which inherits the flags that are set.
	if err := flag.Set("seed", fmt.Sprint(cmp.Or(*seedFlag, uint64(rand.Uint32())))); err != nil {
		t.Fatal(err)
	}
	var group sync.WaitGroup
	for _, name := range names {
		// hostlab sets an environment variable, which rules out t.Parallel.
		group.Go(func() { t.Run(name, func(t *testing.T) { run(t, name) }) })
	}
	group.Wait()
}

// newRun returns a run in a network of its own. The stream tells the runs of one seed apart. Like hostlab.New,
// it returns nil if the test has run in another process.
func newRun(t *testing.T, mode string, stream int) *run {
	fixture.Programs(t, "unshare", "setpriv") // Debian: util-linux
	if *engineFlag == "postgres" && *pgbinFlag == "" {
		fixture.Postgres(t)
	}
	lan := hostlab.New(t, memberHosts+2)
	if lan == nil {
		return nil
	}
	t.Logf("%s, seed %d", mode, *seedFlag)
	return &run{mode: mode, lan: lan, rand: rand.New(rand.NewPCG(*seedFlag, uint64(stream))), began: time.Now()}
}

func drill(t *testing.T, mode string) {
	stream := slices.Index([]string{"quorum", "lease"}, mode)
	if stream < 0 {
		t.Fatalf("-mode %q: want quorum or lease", mode)
	}
	fixture.Programs(t, "etcd", "etcdctl") // Debian: etcd-server, etcd-client
	r := newRun(t, mode, stream)
	if r == nil {
		return
	}
	r.create = func(t *testing.T, first bool) *cluster {
		if first {
			return newCluster(t, r, r.beginsEmbedded(), *previousFlag)
		}
		return newCluster(t, r, r.beginsEmbedded(), "")
	}
	r.playAll(t)
	t.Logf("%s mode, seed %d, %v: %v", mode, *seedFlag, time.Since(r.began).Round(time.Second), r.results)
}

// newFixedCluster returns a cluster with the embedded store, for a test that plays one variant of a procedure. Like
// newRun, it may return nil.
func newFixedCluster(t *testing.T, mode string) *cluster {
	if !canEmbed() || *previousFlag != "" {
		t.Skip("the flags are those of TestDrill")
	}
	r := newRun(t, mode, 0)
	if r == nil {
		return nil
	}
	r.noArchive = true
	return newCluster(t, r, true, "")
}

// canEmbed reports whether the flags allow the embedded store. The drill runs it on three members.
func canEmbed() bool { return *engineFlag == "postgres" && (fixedSize() == 0 || fixedSize() == 3) }
