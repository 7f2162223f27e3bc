// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"cmp"
	"flag"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

var backupEvents = flag.Int("backup-events", 6, "number of events in TestRepositoryDrill") // read-only

// repositoryDrill lets shares come and go, clocks jump and members fail over. Whenever "status --check" passes, a restore
// from the repository alone must reach the recovery point that it has stated.
type repositoryDrill struct {
	*shareLab
	random   *rand.Rand
	restores int
}

func TestRepositoryDrill(t *testing.T) {
	s := newShareLab(t, 3, `retention: 7d, full: "@every 3m", incremental: "@every 40s", verify: off`)
	if s == nil {
		return
	}
	chosen := cmp.Or(*seed, rand.Uint64())
	t.Logf("repeat these events with -seed %d", chosen)
	d := &repositoryDrill{shareLab: s, random: rand.New(rand.NewPCG(chosen, 0))}
	d.awaitPoint("the creation of the table", time.Now())
	first := d.backups()[0].Label
	events := []func(*host){d.loseShare, d.jumpClock, d.failOver}
	for i := range *backupEvents {
		if i%len(events) == 0 {
			d.random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
		}
		// The primary is the target of half the events. The random numbers do not depend on which member that is.
		target := d.Hosts[d.random.IntN(len(d.Hosts))]
		if d.random.IntN(4) == 0 {
			target = cmp.Or(d.primaryAmong(d.Hosts), target)
		}
		d.Note("event %d of %d", i+1, *backupEvents)
		events[i%len(events)](target)
		testbed.Wait(d.Context(), time.Duration(d.random.Int64N(int64(2*archiveTimeout))))
		if point, passes := d.check(); passes {
			d.judge(point)
		}
		if d.random.IntN(2) == 0 || i == *backupEvents-1 {
			d.heal()
		}
	}
	d.app.CheckRows("the drill")
	if backups := d.backups(); backups[0].Label != first {
		t.Errorf("the oldest backup is %s, want %s, which is within the retention period", backups[0].Label, first)
	}
	t.Logf("%d events, %d restores", *backupEvents, d.restores)
}

func (d *repositoryDrill) loseShare(h *host) {
	d.Note("the share is mounted on %s: %t", h, !d.mounted[h])
	d.mount(h, !d.mounted[h])
}

// jumpClock leaves the other clocks right, because no member can know that the majority is wrong.
func (d *repositoryDrill) jumpClock(h *host) {
	const day = 24 * time.Hour
	offsets := []time.Duration{30 * day, -30 * day, 3 * time.Hour, -3 * time.Hour}
	offset := offsets[d.random.IntN(len(offsets))]
	d.Note("the clock of %s is off by %v", h, offset)
	for _, other := range d.Others(h) {
		d.clocks[other].Set(0)
	}
	d.clocks[h].Set(offset)
}

func (d *repositoryDrill) failOver(*host) {
	planned, primary := d.random.IntN(3) == 0, d.awaitFullRedundancy()
	if planned {
		out, _ := fixture.Result(d.Command(primary, "switchover", "--yes")) // it may be refused
		d.Note("switchover from %s\n%s", primary, out)
		return
	}
	d.Note("%s loses its power", primary)
	d.PowerOff(primary)
	d.app.AwaitCommit()
	d.Boot(primary)
}

func (d *repositoryDrill) heal() {
	d.Note("all shares are mounted, and all clocks are right")
	for _, h := range d.Hosts {
		d.mount(h, true)
		d.clocks[h].Set(0)
	}
	repaired := time.Now()
	var point time.Time
	d.Until("a healthy status with a recovery point after the repair", func() (passes bool) {
		if point, passes = d.check(); !passes {
			d.dropFutureBackups()
		}
		return passes && point.After(repaired)
	})
	d.judge(point)
}

// dropFutureBackups follows the advice of the one alarm that outlasts a repair. A clock that jumps during a backup causes it.
func (d *repositoryDrill) dropFutureBackups() {
	status, _ := d.Gausskit(d.Hosts[0], "status")
	if primary := d.primaryAmong(d.Hosts); primary != nil && strings.Contains(status, "[backup-in-future") {
		out, _ := fixture.Result(d.on(primary, d.Program, "backup", "--drop-future", "-c", primary.File)) // it is refused until the clocks are compared
		d.Note("%s$ gausskit backup --drop-future\n%s", primary, out)
	}
}

func (d *repositoryDrill) judge(point time.Time) {
	d.Helper()
	age, frozen := time.Since(point), d.freeze()
	// Beyond this age, an alarm is overdue: archive_timeout, a failover, the grace period, and a margin for a slow machine.
	const oldest = 2 * time.Minute
	if age < 0 || age > oldest {
		d.Fatalf("the check passes with the recovery point %v, which is %v old\n%s", point, age, d.Explain())
	}
	d.Note("the check passes, and the recovery point is %v old", age.Round(time.Millisecond))
	d.restores++
	d.wantRestored(frozen, "", point)
}
