// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package postgres_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// archivingPair is a primary and a standby that archive to and restore from one directory.
type archivingPair struct {
	*testing.T
	ctx              context.Context
	base, backup     string
	archive          archive
	primary, standby *member
}

// newArchivingPair creates an archivingPair. The servers take restore_command from Parameters, or
// from the named file.
func newArchivingPair(t *testing.T, file string) *archivingPair {
	t.Helper()
	needPostgres(t)
	p := &archivingPair{T: t, ctx: testContext(t), base: tempDir(t)}
	p.archive, p.primary, p.standby = newArchive(t, p.base), newCopy(t, p.base, "m1"), newCopy(t, p.base, "m2")
	for _, m := range []*member{p.primary, p.standby} {
		if p.archive.use(m, file == ""); file != "" {
			m.addLine(t, file, p.archive.restore())
		}
	}
	p.primary.start(p.ctx, t)
	p.standby.follow(p.ctx, t, p.primary)
	p.backup = p.primary.backup(p.ctx, t, filepath.Join(p.base, "backup"))
	return p
}

// restoreElsewhere restores the backup outside the cluster, but keeps the cluster's settings. It then
// writes the row "foreign", and archives the new timeline.
func (p *archivingPair) restoreElsewhere(name ha.MemberID, history string) *member {
	p.Helper()
	p.primary.fill(p.ctx, p, "before "+string(name), 2)
	eventually(p.ctx, p, func() bool { return len(p.primary.waiting(p)) == 0 })
	auto, err := os.ReadFile(filepath.Join(p.backup, "postgresql.auto.conf"))
	testkit.Must(p, err)
	r := restored(p, p.base, name, p.backup, string(auto))
	r.byHand(p.ctx, p, "-c", "archive_mode=on")
	eventually(p.ctx, p, func() bool { return r.Write(p.ctx, "foreign"+string(name)) == nil })
	r.fill(p.ctx, p, string(name), 2)
	eventually(p.ctx, p, func() bool { return p.archive.has(history) && len(r.waiting(p)) == 0 })
	testkit.Must(p, r.engine.Stop(p.ctx, ha.StopImmediate))
	return r
}

// fetched copies a file from the archive into a member's pg_wal. Earlier releases allowed the
// server to fetch such files itself.
func (p *archivingPair) fetched(m *member, name string) {
	p.Helper()
	testkit.Must(p, exec.Command("cp", "-p", filepath.Join(p.archive.dir, name), filepath.Join(m.cfg.DataDir, "pg_wal")).Run())
}

// replicates checks that a row written on one member reaches the other, and that the receiving
// member has no foreign row.
func (p *archivingPair) replicates(from, to *member) {
	p.Helper()
	key := rowKey()
	testkit.Must(p, from.Write(p.ctx, key))
	eventually(p.ctx, p, func() bool {
		if o := to.observe(p.ctx, p); o.Timeline > from.observe(p.ctx, p).Timeline {
			p.Fatalf("%s is on timeline %d", to.cfg.Member, o.Timeline)
		}
		found, _ := to.Has(p.ctx, key)
		return found
	})
	if n := to.ask(p.ctx, p, "SELECT count(*)::text FROM rows WHERE key LIKE 'foreign%'"); n != "0" {
		p.Errorf("%s has %s rows of the restored copy", to.cfg.Member, n)
	}
}

// TestForeignTimelineAfterPowerLoss covers the case in which all members start as standbys after a
// restored copy has archived its timeline. No member fails, and the former primary keeps its last
// rows.
func TestForeignTimelineAfterPowerLoss(t *testing.T) {
	for _, c := range []struct {
		name, file          string
		checkpoint, fetched bool
	}{
		{name: "before the checkpoint", checkpoint: true},
		{name: "before the checkpoint, fetched", checkpoint: true, fetched: true, file: "postgresql.conf"},
		{name: "after the checkpoint", file: "postgresql.auto.conf"},
		{name: "after the checkpoint, fetched", fetched: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newArchivingPair(t, c.file)
			p.restoreElsewhere("r1", "00000002.history")
			testkit.Must(t, p.primary.Write(p.ctx, "last"))
			if c.checkpoint {
				testkit.Must(t, p.primary.engine.Checkpoint(p.ctx))
			}
			p.replicates(p.primary, p.standby)
			for _, m := range []*member{p.primary, p.standby} {
				if testkit.Must(t, m.engine.Stop(p.ctx, ha.StopImmediate)); c.fetched {
					p.fetched(m, "00000002.history")
				}
			}
			for _, m := range []*member{p.primary, p.standby} {
				testkit.Must(t, m.engine.Start(p.ctx, ha.StartSpec{Mode: ha.StartStandby}))
				eventually(p.ctx, t, func() bool { o := m.observe(p.ctx, t); return o.Answers && !o.Recovering })
			}
			testkit.Must(t, p.primary.engine.Promote(p.ctx, ha.PromoteSpec{Term: 2, Timeline: 3}))
			if found, err := p.primary.Has(p.ctx, "last"); !found {
				t.Fatalf("the last row is lost: %v", err)
			}
			testkit.Must(t, p.standby.engine.Follow(p.ctx, p.primary.Upstream()))
			p.replicates(p.primary, p.standby)
		})
	}
}

// TestForeignTimelineAheadOfAStandby covers a restored copy that starts its own timeline while the
// standby is down or detached, so that the standby could follow the wrong timeline.
func TestForeignTimelineAheadOfAStandby(t *testing.T) {
	for _, how := range []string{"stopped", "stopped, fetched", "running", "running, fetched"} {
		t.Run(how, func(t *testing.T) {
			p := newArchivingPair(t, "")
			running := strings.HasPrefix(how, "running")
			switch {
			case !running:
				testkit.Must(t, p.standby.engine.Stop(p.ctx, ha.StopFast))
			case strings.HasSuffix(how, "fetched"): // the standby must not reach the switch point yet
				p.standby.ask(p.ctx, t, "SELECT pg_wal_replay_pause()::text")
				fallthrough
			default:
				testkit.Must(t, p.standby.engine.Detach(p.ctx))
			}
			p.restoreElsewhere("r1", "00000002.history")
			if strings.HasSuffix(how, "fetched") {
				p.fetched(p.standby, "00000002.history")
			}
			testkit.Must(t, p.standby.engine.Start(p.ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: p.primary.Upstream()}))
			p.replicates(p.primary, p.standby)
		})
	}
}

// TestPromotionSkipsForeignTimelines covers the case in which restored copies have used the next
// two timeline IDs. The former primary is rewound to the new timeline.
func TestPromotionSkipsForeignTimelines(t *testing.T) {
	p := newArchivingPair(t, "")
	p.restoreElsewhere("r1", "00000002.history")
	p.restoreElsewhere("r2", "00000003.history")
	p.replicates(p.primary, p.standby)
	testkit.Must(t, p.standby.engine.Detach(p.ctx))
	testkit.Must(t, p.primary.Write(p.ctx, "diverged"))
	testkit.Must(t, p.primary.engine.Stop(p.ctx, ha.StopImmediate))
	testkit.Must(t, p.standby.engine.Promote(p.ctx, ha.PromoteSpec{Term: 1, Timeline: 2}))
	if o := p.standby.observe(p.ctx, t); o.Timeline != 4 {
		t.Errorf("promoted to timeline %d, want 4", o.Timeline)
	}
	eventually(p.ctx, t, func() bool { return p.archive.has("00000004.history") })

	p.archive.plant(t, 5, "1\t0/10000\tno recovery target specified\n")
	testkit.Must(t, p.primary.engine.Rejoin(p.ctx, ha.RejoinSpec{Upstream: p.standby.Upstream(), Term: 1, NoCopy: true}))
	p.replicates(p.standby, p.primary)
}

func (a archive) plant(t testing.TB, timeline uint32, history string) (name string) {
	t.Helper()
	name = fmt.Sprintf("%08X.history", timeline)
	testkit.Must(t, os.WriteFile(filepath.Join(a.dir, name), []byte(history), 0o644))
	return name
}

// TestStandbyStopsAtTheSwitchPoint covers the case in which a standby was down during a failover,
// and the former primary has archived WAL that the new primary lacks. The standby must not replay
// that WAL.
func TestStandbyStopsAtTheSwitchPoint(t *testing.T) {
	for _, upstream := range []bool{true, false} {
		t.Run(fmt.Sprintf("upstream %v", upstream), func(t *testing.T) {
			p := newArchivingPair(t, "")
			late := newCopy(t, p.base, "m3")
			p.archive.use(late, true)
			late.follow(p.ctx, t, p.primary)
			testkit.Must(t, late.engine.Stop(p.ctx, ha.StopFast))
			p.primary.fill(p.ctx, t, "shared", 2)
			p.replicates(p.primary, p.standby)
			back := p.archive.away(t)
			testkit.Must(t, p.standby.engine.Promote(p.ctx, ha.PromoteSpec{Term: 2, Timeline: 3}))
			back()
			p.primary.fill(p.ctx, t, "foreign", 2)
			p.standby.fill(p.ctx, t, "new", 1)
			eventually(p.ctx, t, func() bool { return len(p.primary.waiting(t))+len(p.standby.waiting(t)) == 0 })
			spec := ha.StartSpec{Mode: ha.StartStandby, Timeline: 3}
			if upstream {
				spec = ha.StartSpec{Mode: ha.StartStandby, Upstream: p.standby.Upstream()}
			}
			testkit.Must(t, late.engine.Start(p.ctx, spec))
			eventually(p.ctx, t, func() bool { found, _ := late.Has(p.ctx, "new0"); return found })
			testkit.Must(t, late.engine.Follow(p.ctx, p.standby.Upstream()))
			p.replicates(p.standby, late)
		})
	}
}

// TestStandbyReplaysAPreparedTransactionBeforeASwitch covers a standby that catches up from the archive,
// when one segment holds a prepared transaction, a shutdown checkpoint and a timeline switch.
func TestStandbyReplaysAPreparedTransactionBeforeASwitch(t *testing.T) {
	needPostgres(t)
	for name, segments := range map[string]int{"incomplete segment": 0, "missing segment": 3} {
		t.Run(name, func(t *testing.T) {
			ctx, base := testContext(t), tempDir(t)
			a, old, heir, late := newArchive(t, base), newCopy(t, base, "m1"), newCopy(t, base, "m2"), newCopy(t, base, "m3")
			for _, m := range []*member{old, heir, late} {
				m.cfg.Parameters["max_prepared_transactions"] = "5"
				a.use(m, true)
			}
			old.start(ctx, t)
			heir.follow(ctx, t, old)
			old.fill(ctx, t, "shared", 1)
			testkit.Must(t, old.Write(ctx, "seen"))
			late.follow(ctx, t, old)
			eventually(ctx, t, func() bool { found, _ := late.Has(ctx, "seen"); return found })
			testkit.Must(t, late.engine.Stop(ctx, ha.StopFast))
			old.fill(ctx, t, "missed", segments)
			old.exec(ctx, t, "BEGIN; CREATE TABLE prepared (); PREPARE TRANSACTION 'order'")
			eventually(ctx, t, func() bool { return len(old.waiting(t)) == 0 }) // the archive command cannot repeat a segment
			testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
			old.start(ctx, t) // crash recovery ends with a shutdown checkpoint
			testkit.Must(t, old.Write(ctx, "recovered"))
			eventually(ctx, t, func() bool { found, _ := heir.Has(ctx, "recovered"); return found && len(old.waiting(t)) == 0 })
			testkit.Must(t, old.engine.Stop(ctx, ha.StopKill))
			testkit.Must(t, heir.engine.Promote(ctx, ha.PromoteSpec{Term: 2}))
			heir.exec(ctx, t, "COMMIT PREPARED 'order'")
			heir.fill(ctx, t, "new", 1)
			eventually(ctx, t, func() bool { return len(heir.waiting(t)) == 0 })
			eventually(ctx, t, func() bool {
				_ = late.engine.Start(ctx, ha.StartSpec{Mode: ha.StartStandby, Upstream: heir.Upstream()}) // the first start fetches the segment, and fails
				found, _ := late.Has(ctx, "new0")
				return found
			})
			late.exec(ctx, t, "SELECT FROM prepared")
		})
	}
}

// alarm returns the text of the alarm with this code, or "".
func (f *family) alarm(code ha.AlarmCode) string {
	for _, a := range f.status().ActiveAlarms() {
		if a.Code == code {
			return a.Text
		}
	}
	return ""
}

// TestForeignTimelineIsAnAlarm verifies that a timeline created outside the cluster raises an alarm
// that names its history file. The next term number must be higher than that timeline's ID, so that
// the cluster never reuses the ID.
func TestForeignTimelineIsAnAlarm(t *testing.T) {
	f := newFamily(t, 3)
	a := newArchive(t, tempDir(t))
	for _, m := range f.members {
		a.use(m, true)
	}
	f.startAll()
	own := f.status().Reign.Timeline
	name := a.plant(t, own+1, "1\t0/10000\tno recovery target specified\n")
	f.until("the alarm names "+name, func() bool { return strings.Contains(f.alarm("foreign-timeline"), name) })
	f.switchOver("m-2")
	f.until("the alarm ends", func() bool { return f.alarm("foreign-timeline") == "" })
	f.switchOver("m-3")
	if got := f.status().Reign.Timeline; got != own+3 {
		t.Errorf("timeline %d after %d, a foreign one and two switchovers", got, own)
	}
}
