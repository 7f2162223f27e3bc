// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"cmp"
	"flag"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

var (
	backupEvents = flag.Int("backup-events", 6, "number of events in TestRepositoryDrill")                                                  // read-only
	firstEvent   = flag.Int("first-event", 1, "TestRepositoryDrill skips the seed's events before this one")                                // read-only
	keepFiles    = flag.Bool("keep-files", false, "a failed TestRepositoryDrill keeps its logs and disk images")                            // read-only
	eventTime    = flag.Duration("event-time", 0, "TestRepositoryDrill omits restores instead of waiting, while its events average longer") // read-only
)

// repositoryDrill lets shares come and go, clocks jump, and hosts lose their power with the data that they have not synced, while
// an application uses two-phase commits. Whenever "status --check" passes, a restore from the repository alone must reach the
// recovery point that it has stated. A restore to a time must end with exactly the row before that time.
type repositoryDrill struct {
	*shareLab
	shareDisk *fixture.Disk
	client    *testbed.TwoPhaseClient
	pending   *drillRestore // runs on the spare host during the next events
	due       time.Time     // when the present event should end, by -event-time

	restores, toATime, omitted, gaps, powerLosses, blackouts int
}

// drillRestore is what a restore must yield.
type drillRestore struct {
	repository string
	upTo       time.Time
	lastRow    int64 // 0 for a restore to the end of the archive
	logStart   int   // in the log of the spare host
}

func TestRepositoryDrill(t *testing.T) {
	create := func(t *testing.T, e fixture.Engine) *shareLab { return newShareHosts(t, 3, e) }
	fixture.EachEngine(t, create, func(s *shareLab) {
		chosen := cmp.Or(*seed, rand.Uint64())
		s.Logf("repeat these events with -seed %d", chosen)
		d := &repositoryDrill{shareLab: s}
		d.start()
		d.play(d.draw(rand.New(rand.NewPCG(chosen, 0)))[*firstEvent-1:])
	})
}

func (d *repositoryDrill) start() {
	d.KeepFiles = *keepFiles
	d.AddDisks()
	d.shareDisk = d.NewDisk(d.Path(fileServer))
	d.startMembers(`retention: 7d, full: "@every 3m", incremental: "@every 40s", verify: off`)
	d.CreateTables()
	d.conn = d.connTo(d.Hosts...)
	d.Table(d.conn, table)
	d.client = testbed.NewTwoPhaseClient(d.conn, table, d.Now)
	d.app = d.StartWriter("the application", d.client, 50*time.Millisecond, 4*time.Second)
	d.awaitPoint("the creation of the table", time.Now())
}

// drillEvent is a fault, and what follows it.
type drillEvent struct {
	cause     func(*host)
	target    *host
	onPrimary bool          // replaces the target
	pause     time.Duration // before the check
	heals     bool
}

// draw returns the events of a seed. They do not depend on the cluster's state, and the primary is the target of half of them.
func (d *repositoryDrill) draw(random *rand.Rand) (events []drillEvent) {
	const day = 24 * time.Hour
	offsets := []time.Duration{30 * day, -30 * day, 3 * time.Hour, -3 * time.Hour}
	failovers := []func(*host){d.switchOver, d.switchOver, d.blackOut, d.losePrimary, d.losePrimary, d.losePrimary}
	kinds := []func() func(*host){
		func() func(*host) { return d.loseShare },
		func() func(*host) {
			offset := offsets[random.IntN(len(offsets))]
			return func(h *host) { d.jumpClock(h, offset) }
		},
		func() func(*host) {
			fail := failovers[random.IntN(len(failovers))]
			return func(*host) { fail(d.awaitFullRedundancy()) }
		},
	}
	for i := range *backupEvents {
		if i%len(kinds) == 0 {
			random.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
		}
		events = append(events, drillEvent{
			target:    d.Hosts[random.IntN(len(d.Hosts))],
			onPrimary: random.IntN(4) == 0,
			cause:     kinds[i%len(kinds)](),
			pause:     time.Duration(random.Int64N(int64(2 * archiveTimeout))),
			heals:     random.IntN(2) == 0,
		})
	}
	return events
}

func (d *repositoryDrill) play(events []drillEvent) {
	first := d.backups()[0].Label
	d.due = time.Now()
	for i, e := range events {
		if e.onPrimary {
			e.target = cmp.Or(d.primaryAmong(d.Hosts), e.target)
		}
		d.Note("event %d of %d", *firstEvent+i, *backupEvents)
		d.due = d.due.Add(*eventTime)
		e.cause(e.target)
		testbed.Wait(d.Context(), e.pause)
		if point, passes := d.check(); passes {
			d.judge(point)
		}
		if e.heals {
			d.heal()
		}
	}
	d.finishRestore()
	d.heal()
	d.finishRestore()
	d.app.CheckRows("the drill")
	if backups := d.backups(); !slices.ContainsFunc(backups, func(b member.StoredBackup) bool { return b.Label == first }) {
		d.Errorf("the backups are %v, want %s among them, which is within the retention period", backups, first)
	}
	d.Logf("%d events, with %d power losses of the primary and %d of everything; %d restores, %d of them to a time and %d up to a gap; %d omitted",
		len(events), d.powerLosses, d.blackouts, d.restores, d.toATime, d.gaps, d.omitted)
}

func (d *repositoryDrill) loseShare(h *host) {
	d.Note("the share is mounted on %s: %t", h, !d.mounted[h])
	d.mount(h, !d.mounted[h])
}

// jumpClock leaves the other clocks right, because no member can know that the majority is wrong.
func (d *repositoryDrill) jumpClock(h *host, offset time.Duration) {
	d.Note("the clock of %s is off by %v", h, offset)
	for _, other := range d.Others(h) {
		d.clocks[other].Set(0)
	}
	d.clocks[h].Set(offset)
}

func (d *repositoryDrill) switchOver(primary *host) {
	out, _ := fixture.Result(d.Command(primary, "switchover", "--yes")) // it may be refused
	d.Note("switchover from %s\n%s", primary, out)
}

func (d *repositoryDrill) losePrimary(primary *host) {
	d.Note("%s loses its power", primary)
	d.powerLosses++
	d.PowerOff(primary)
	d.app.AwaitCommit()
	d.Boot(primary)
}

// blackOut cuts the power of all hosts and of the file server. The last recovery point must survive that.
func (d *repositoryDrill) blackOut(*host) {
	d.finishRestore()
	point, passes := d.check()
	d.Note("all hosts and the file server lose their power")
	d.blackouts++
	d.PowerOff(d.Hosts...)
	d.shareDisk.LosePower()
	if passes {
		d.judge(point)
	}
	d.Boot(d.Hosts...)
	d.app.AwaitCommit()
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
	age := time.Since(point)
	// Beyond this age, an alarm is overdue: archive_timeout, a failover, the grace period, and a margin for a slow machine.
	const oldest = 2 * time.Minute
	if age < 0 || age > oldest {
		d.Fatalf("the check passes with the recovery point %v, which is %v old\n%s", point, age, d.Explain())
	}
	d.Note("the check passes, and the recovery point is %v old", age.Round(time.Millisecond))
	if late := *eventTime > 0 && time.Now().After(d.due); late && d.pending != nil && !d.hasEnded(d.pending) {
		d.Note("omitted a restore, because the previous one still runs")
		d.omitted++
		return
	}
	frozen := d.freeze()
	d.finishRestore()
	d.restores++
	d.pending = &drillRestore{repository: frozen, upTo: point, logStart: len(d.spareLog())}
	d.prepareSpare(frozen, "")
	if target, row := d.chooseTarget(point); row != 0 {
		d.toATime++
		d.pending.upTo, d.pending.lastRow = target, row
		d.prepareSpare(frozen, ", time: '"+target.UTC().Format(time.RFC3339Nano)+"'")
	}
	d.Boot(d.spare)
}

// chooseTarget returns a time just after one of the last rows before a recovery point, and that row. For every other restore it
// returns 0, and also if a commit since the last backup has a wrong date, at which a replay can stop.
func (d *repositoryDrill) chooseTarget(point time.Time) (target time.Time, row int64) {
	acks := slices.DeleteFunc(slices.Clone(d.app.Ledger.Snapshot()), func(ack testbed.Ack) bool { return !d.timeOf(ack).Before(point) })
	back := 2 + d.restores/2%4 // the next commit is of each kind in turn
	if d.restores%2 == 0 || len(acks) < back {
		return target, 0
	}
	ack := acks[len(acks)-back]
	target = d.timeOf(ack).Add(time.Millisecond).Truncate(time.Microsecond)
	between := slices.DeleteFunc(d.backupsOf(d.spare), func(b member.StoredBackup) bool {
		return b.Abandoned || b.Finished.Before(d.client.Misdated()) || b.Finished.After(target)
	})
	if len(between) < 2 { // the first may have begun earlier
		return target, 0
	}
	return target, ack.N
}

func (d *repositoryDrill) finishRestore() {
	d.Helper()
	want := d.pending
	if want == nil {
		return
	}
	d.pending = nil
	d.Until("the end of the restore", func() bool { return d.hasEnded(want) })
	if refusal := d.refusalOf(want); refusal != "" {
		d.acceptGap(want, refusal)
	}
	if last := d.awaitRestored(want.upTo); want.lastRow != 0 && last != want.lastRow {
		d.Fatalf("the restore to %v ends with row %d, want %d", want.upTo, last, want.lastRow)
	}
	d.CheckTablesOn(d.spare)
	d.PowerOff(d.spare)
	d.Must(os.RemoveAll(want.repository))
}

func (d *repositoryDrill) spareLog() string {
	text, _ := os.ReadFile(d.spare.Log) // it is absent before the first restore
	return string(text)
}

// refusalOf returns the error with which a restore has failed, or "".
func (d *repositoryDrill) refusalOf(r *drillRestore) string {
	return regexp.MustCompile(`cannot restore the backup: .*\n`).FindString(d.spareLog()[r.logStart:])
}

func (d *repositoryDrill) hasEnded(r *drillRestore) bool {
	return d.says(d.spare, "/primary") || d.refusalOf(r) != ""
}

// acceptGap repeats a restore as its error advises. The result must still reach the recovery point.
//
// If a primary could not archive, its successor archives a new segment first, and fills the gap before it within seconds.
// The status can pass during the one check that the alarm takes.
func (d *repositoryDrill) acceptGap(r *drillRestore, refusal string) {
	d.Helper()
	advice := regexp.MustCompile(`acceptEnd: \w+/\w+`).FindString(refusal)
	if advice == "" || r.lastRow != 0 {
		d.Fatalf("the restore to %v has failed: %s", r.upTo, refusal)
	}
	d.Note("repeating the restore with %s, because: %s", advice, refusal)
	d.gaps++
	d.prepareSpare(r.repository, ", "+advice)
	d.Boot(d.spare)
}
