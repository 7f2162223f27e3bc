// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/pgformat"
	"github.com/gausskit/gausskit/internal/format/walfile"
)

// TestRecoveryPointNeverOverstates runs a model of a server whose archive stalls and loses segments.
func TestRecoveryPointNeverOverstates(t *testing.T) {
	const interval, timeout = 25 * time.Second, time.Minute
	type commit struct {
		at  time.Time
		end ha.LSN
	}
	for seed := range uint64(300) {
		random, tracker := rand.New(rand.NewPCG(seed, 0)), NewTracker(ha.RecoveryPoint{})
		now, insert := onDay(1), ha.LSN(3*segment+500)
		reach := Reach{Backup: Backup{Label: "b", Start: now, EndLSN: 2 * segment}, Timeline: 1, End: 2 * segment}
		var commits []commit
		faulty, tellsCommits := seed%2 == 0, seed%3 != 0
		for range 60 {
			commitsNow := random.IntN(2) == 0
			insert += ha.LSN(random.IntN(2) * (100 + random.IntN(segment/2)))
			now = now.Add(interval)
			if commitsNow {
				insert += 100
				commits = append(commits, commit{now.Add(-time.Second), insert})
			}
			s := Sample{At: now, Timeline: 1, LSN: insert, SegmentSize: segment}
			if tellsCommits {
				s.Commits = fmt.Sprint(len(commits))
			}
			tracker.Add(s)
			if tracker.NeedsSwitch(timeout, now.Add(interval)) {
				insert = (insert/segment+1)*segment + segmentHeader
				tracker.Switched(now)
			}
			switch fault := random.IntN(6); {
			case !faulty || fault > 2:
				reach.End = insert / segment * segment
			case fault == 0:
				reach.End = max(2*segment, reach.End-segment)
			}
			tracker.Confirm(reach, func(string) bool { return false })
			point := time.Unix(0, tracker.Point(now).Time)
			if i := slices.IndexFunc(commits, func(c commit) bool { return c.at.Before(point) && c.end > reach.End }); i >= 0 {
				t.Fatalf("seed %d: the point is %v with WAL up to %v, which lacks the commit %v", seed, point, reach.End, commits[i])
			}
			if _, waited := tracker.Waiting(now); !faulty && (now.Add(interval).Sub(point) > timeout || waited != 0) {
				t.Fatalf("seed %d: at %v the point is %v and a segment has waited for %v, want at most %v until the next check",
					seed, now, point, waited, timeout)
			}
		}
	}
}

func TestIdleServerSwitchesOnce(t *testing.T) {
	tracker, switches := NewTracker(ha.RecoveryPoint{}), 0
	for n := 1; n < 9; n++ { // a checkpoint adds WAL each day
		tracker.Add(Sample{At: onDay(n), Timeline: 1, LSN: ha.LSN((1+switches)*segment + n*200), SegmentSize: segment, Commits: "same"})
		if tracker.NeedsSwitch(time.Minute, onDay(n+1)) {
			switches++
			tracker.Switched(onDay(n))
		}
		tracker.Confirm(Reach{Timeline: 1, End: 2 * segment}, func(string) bool { return false })
	}
	if got := tracker.Point(onDay(8)).Time; switches != 1 || got != onDay(8).UnixNano() {
		t.Errorf("after %d switches the point is %v, want one switch and the time of the last sample", switches, time.Unix(0, got))
	}
}

func TestReach(t *testing.T) {
	history, _ := pgformat.ParseHistory("1\t0/5000100\tpromoted\n")
	name := func(timeline uint32, n ha.LSN) string { return restore.SegmentAt(timeline, n*segment, segment) }
	for lost, want := range map[string]struct {
		end     ha.LSN
		missing bool
	}{
		"":                     {8 * segment, false},
		name(3, 7):             {7 * segment, false},
		name(1, 5):             {8 * segment, false}, // the new timeline has its WAL
		name(3, 5):             {5 * segment, true},
		name(1, 3):             {3 * segment, true},
		name(1, 2):             {0, true},
		name(1, 1):             {0, true},
		walfile.HistoryName(2): {5*segment + 0x100, true},
	} {
		files := map[string]bool{walfile.HistoryName(2): true, walfile.HistoryName(3): true}
		for file := range addWAL(addWAL(map[string]time.Time{}, 1, 1, 6), 3, 5, 7) {
			files[file] = true
		}
		delete(files, lost)
		got := walPath{segment, 3, history}.reach(backupOn(2, 1, segment), segment+40, files)
		if got.End != want.end || (got.Missing != "") != want.missing || (want.missing && got.Missing != lost) {
			t.Errorf("without %q, the restore ends at %v and lacks %q, want %+v", lost, got.End, got.Missing, want)
		}
	}
	b := backupOn(2, 1, segment)
	if got := (walPath{size: segment}).reach(b, b.EndLSN, nil); got.End != b.EndLSN || got.Missing != "" {
		t.Errorf("a backup with its own WAL reaches %+v, want its end", got)
	}
}

func TestLostAncestor(t *testing.T) {
	a := Archive{Backups: []Backup{{Label: "f"}, {Label: "i", parent: "f"}, {Label: "orphan", parent: "gone"}}}
	for _, c := range [][3]string{{"i", "", ""}, {"i", "f", "f"}, {"i", "i", "i"}, {"f", "i", ""}, {"orphan", "", "gone"}} {
		if got := a.lostAncestor(a.labeled(c[0]), func(label string) bool { return label != c[1] }); got != c[2] {
			t.Errorf("without the files of %q, backup %s lacks %q, want %q", c[1], c[0], got, c[2])
		}
	}
}

func TestFullDirectoriesAreReadInTurn(t *testing.T) {
	var seen Listings
	reads := map[string]int{}
	for range 7 {
		names, err := seen.read([]string{"a", "b", "c", "open"}, 2, func(dir string) ([]string, error) {
			reads[dir]++
			if dir == "open" {
				return []string{"1"}, nil
			}
			return []string{"1", "2"}, nil // a full directory
		})
		if len(names) != 7 || err != nil {
			t.Fatalf("read() = %v, %v, want 7 names", names, err)
		}
	}
	if got, want := fmt.Sprint(reads), "map[a:3 b:3 c:3 open:7]"; got != want {
		t.Errorf("the directories were read %s times, want %s", got, want)
	}
}

func TestExpiryDistrustsDates(t *testing.T) {
	for name, c := range map[string]struct {
		days     []int // of the full backups, in the order in which they were taken
		verified time.Time
		want     int
	}{
		"ordinary":                   {[]int{1, 8, 15, 29}, time.Time{}, 2},
		"an old one was verified":    {[]int{1, 8, 15, 29}, onDay(8), 3},
		"one is from a clock behind": {[]int{15, 25, 2, 29}, time.Time{}, 4},
		"one is from a clock ahead":  {[]int{1, 15, 90, 29}, time.Time{}, 3},
		"the oldest is ahead":        {[]int{90, 8, 15, 29}, time.Time{}, 3},
	} {
		var a Archive
		for i, n := range c.days {
			b := backupOn(n, 1, segment)
			b.EndLSN, b.Until = ha.LSN(i+1)*segment, b.End
			a.Backups = append(a.Backups, b)
		}
		if got := a.NeededFulls(7, onDay(30), c.verified); got != c.want {
			t.Errorf("%s: NeededFulls() = %d, want %d", name, got, c.want)
		}
	}
	a := archiveUntil("1", 30, 1, 8, 15)
	a.Backups[2].Damaged = true
	if got := a.NeededFulls(7, onDay(30), time.Time{}); got != 2 {
		t.Errorf("NeededFulls() = %d, want 2, which includes the last intact backup", got)
	}
}

func TestOnlyRunningMembersBecomeOwners(t *testing.T) {
	member := func(address string, alive bool) ha.MemberReport {
		return ha.MemberReport{Alive: alive, Status: ha.MemberStatus{Address: address}}
	}
	a := Archive{Owners: []string{"down", "primary", "removed"}}
	status := ha.ClusterStatus{Members: []ha.MemberReport{member("down", false), member("new", true), member("original", false), member("primary", true)}}
	primary := Claimant{Name: "m1", Address: "primary", Nodes: map[ha.MemberID]string{"m1": "node"}}
	got := fmt.Sprint(a.NextOwners(primary, &status), a.NextOwners(primary, &ha.ClusterStatus{}))
	if want := "[down new node primary] [down node primary removed]"; got != want {
		t.Errorf("the owners with and without the store are %s, want %s", got, want)
	}
	if !(Archive{Owners: []string{"node", "former Pod"}}).IsOwnedBy(primary) {
		t.Error("a member whose server has moved is no owner, want that its store node suffices")
	}
	if a.IsOwnedBy(Claimant{Address: "new"}) || a.IsOwnedByAStandby(primary, &status) {
		t.Error("a member that is not listed owns the archive, want that it waits for a standby that is")
	}
	controls := parseControls("owners:1 a:1\nowners:1 [::1]:2\n./1/pg_probackup.conf:x = y\n")
	if got := fmt.Sprint(controls[0].Owners); len(controls) != 1 || got != "[a:1 [::1]:2]" {
		t.Errorf("the catalog is %+v, want one archive with two owners", controls)
	}
}
