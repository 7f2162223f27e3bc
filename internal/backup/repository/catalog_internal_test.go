// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/format/pgformat"
)

// In these tests, segment n is archived on day n.
const segment = 16 << 20

func onDay(n int) time.Time { return time.Date(2026, 1, n, 0, 0, 0, 0, time.UTC) }

func backupOn(n int, timeline uint32, size ha.LSN) Backup {
	end := ha.LSN(n)*size + 100
	return Backup{Label: fmt.Sprint("b", n), Full: true, Start: onDay(n), End: onDay(n), EndLSN: end, EndSegment: restore.SegmentAt(timeline, end, size), Note: Note{7, 0, "d"}}
}

func addWAL(files map[string]time.Time, timeline uint32, from, to int) map[string]time.Time {
	for n := from; n <= to; n++ {
		files[restore.SegmentAt(timeline, ha.LSN(n)*segment, segment)] = onDay(n)
	}
	return files
}

func archiveUntil(name string, end int, backups ...int) Archive {
	a := Archive{Name: name}
	for _, n := range backups {
		a.Backups = append(a.Backups, backupOn(n, 1, segment))
	}
	a.trace(addWAL(map[string]time.Time{}, 1, backups[0], end), nil)
	return a
}

func TestATimeIsRestorableIfNoSegmentIsMissingSinceABackup(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		a, files, want := Archive{Name: "1"}, map[string]time.Time{}, map[int]string{}
		size := ha.LSN(1) << (20 + random.IntN(11))
		for n := 1; n < 40; n++ {
			if random.IntN(8) == 0 {
				continue
			}
			if files[restore.SegmentAt(1, ha.LSN(n)*size, size)], want[n] = onDay(n), want[n-1]; random.IntN(5) == 0 {
				a.Backups, want[n] = append(a.Backups, backupOn(n, 1, size)), fmt.Sprint("b", n)
			}
		}
		a.trace(files, nil)
		for n := 1; n < 42; n++ {
			listed := false
			for _, p := range a.Periods() {
				listed = listed || (!onDay(n).Before(p.From) && !onDay(n).After(p.To))
			}
			if _, b, err := (Catalog{a}).Choose(Target{Time: onDay(n)}); b.Label != want[n] || listed != (err == nil) {
				t.Fatalf("day %d with segments of %d bytes: chose %q, %v, and listed %t; want %q", n, size, b.Label, err, listed, want[n])
			}
		}
	}
}

func TestChoose(t *testing.T) {
	failedOver := Archive{Name: "1", Backups: []Backup{backupOn(1, 1, segment), backupOn(6, 1, segment)}}
	history, _ := pgformat.ParseHistory("1\t0/5000100\tpromoted\n")
	failedOver.trace(addWAL(addWAL(map[string]time.Time{}, 1, 1, 6), 3, 5, 9), history)
	replaced := Catalog{archiveUntil("1", 9, 1, 5), archiveUntil("2", 20, 11)}
	upgraded := Catalog{archiveUntil("1", 9, 1), archiveUntil("2", 20, 11)}
	upgraded[0].Backups[0].Note.Version, upgraded[1].Backups[0].Note.Version = 14, 15
	drill := Catalog{archiveUntil("1", 20, 1, 5), archiveUntil("2", 12, 11)}
	damaged := Catalog{unreadable("2", errors.New("empty")), archiveUntil("1", 9, 1, 5)}
	for _, c := range []struct {
		catalog Catalog
		target  Target
		want    string
	}{
		{Catalog{{Name: "1"}}, Target{}, "it has no backup"},
		{replaced, Target{}, "choose one"},
		{replaced, Target{Time: onDay(12)}, "2 b11"},
		{upgraded, Target{}, "2 b11"},
		{Catalog{archiveUntil("1", 12, 1), archiveUntil("2", 20, 11)}, Target{Time: onDay(13)}, "choose one"},
		{Catalog{failedOver}, Target{Timeline: 3}, "1 b1"},
		{replaced, Target{Time: onDay(4)}, "1 b1"},
		{replaced, Target{Time: onDay(10)}, "archive 1 from 2026-01-01 00:00:00+00:00 to 2026-01-09"},
		{replaced, Target{Backup: "b5"}, "1 b5"},
		{replaced, Target{Archive: "3"}, `setup.restore.archive is "3"`},
		{replaced, Target{Backup: "typo"}, `cannot find the backup "typo"`},
		{drill, Target{}, "choose one"},
		{drill, Target{Time: onDay(12)}, "choose one"},
		{drill, Target{Time: onDay(13)}, "1 b5"},
		{drill, Target{Archive: "1"}, "1 b5"},
		{Catalog{failedOver}, Target{Time: onDay(9)}, "1 b1"},
		{Catalog{failedOver}, Target{Timeline: 1}, "1 b6"},
		{damaged, Target{Time: onDay(6)}, "cannot read the archive 2: empty; to restore from another archive"},
		{damaged, Target{Archive: "2"}, "cannot read the archive 2: empty\n"},
		{damaged, Target{Archive: "1"}, "1 b5"},
		{damaged, Target{Backup: "b1"}, "1 b1"},
	} {
		archive, b, err := c.catalog.Choose(c.target)
		if got := fmt.Sprintln(archive, b.Label, err); !strings.Contains(got, c.want) {
			t.Errorf("Choose(%+v) = %s, want %s", c.target, got, c.want)
		}
	}
}

func TestUnreadableArchiveKeepsItsError(t *testing.T) {
	const failed, fine = `"repo":[{"status":{"code":99,"message":"empty"}}]`, `"repo":[{"status":{"code":0}}],"backup":[{"label":"B"}]`
	stanzas, err := parseInfo([]byte(`[{"name":"1",` + failed + `},{"name":"2",` + fine + `},{"name":"foreign",` + failed + `}]`))
	if err != nil {
		t.Fatal(err)
	}
	controls := "./1/A/backup.control:status = OK\n"
	for _, archive := range []string{"1", "2"} {
		for _, line := range []string{"status = OK", "start-time = 2026-01-01 00:00:00+00", "end-time = 2026-01-01 00:00:01+00", "stop-lsn = 0/1", "timelineid = 1"} {
			controls += "./" + archive + "/B/backup.control:" + line + "\n"
		}
	}
	for tool, c := range map[string]Catalog{"pgBackRest": stanzas, "gs_probackup": parseControls(controls)} {
		if len(c) != 2 || c[0].Err == nil || len(c[0].Backups) != 0 || c[1].Err != nil || c[1].Latest().Label != "B" {
			t.Errorf("the catalog of %s is %+v, want an unreadable archive 1, and an archive 2 with a backup", tool, c)
		} else if c[:1].Admit() == nil || c.Admit("1") != nil {
			t.Errorf("%s: want that an unreadable archive admits only its successor", tool)
		}
	}
	if c, err := parseInfo([]byte(`[{"name":"[invalid]",` + failed + `}]`)); err == nil {
		t.Errorf("an unreadable repository has the catalog %v, want an error", c)
	}
}

func TestLabelsIncreaseInEveryZone(t *testing.T) {
	for label, want := range map[string]string{
		"20251231-235959F":                  "20260101-000000",
		"20260101-000000F":                  "20260101-000000",
		"20260101-080000F":                  "20260101-080002",
		"20251228-000000F_20260101-053000I": "20260101-053002",
		"20310131-000000F":                  "20310131-000002",
		"backup.info":                       "20260101-000000",
	} {
		zone, err := time.LoadLocationFromTZData("", zoneFile(labelOffset([]string{label}, onDay(1))))
		if err != nil {
			t.Fatal(err)
		}
		if got := onDay(1).In(zone).Format("20060102-150405"); got != want {
			t.Errorf("the local time after the backup %s is %s, want %s", label, got, want)
		}
	}
}

func TestOnlyTheServersTimeoutsAreSet(t *testing.T) {
	for version, want := range map[int]int{0: 1, 12: 3, 14: 4, 16: 4, 17: 5, 92954: 1} {
		if got := withoutTimeouts(version); strings.Count(got, "_timeout=0") != want {
			t.Errorf("withoutTimeouts(%d) = %s, want %d timeouts", version, got, want)
		}
	}
}

func every(days time.Duration) Schedule {
	return func(last, now time.Time) bool { return now.Sub(last) >= days*day }
}

func TestDue(t *testing.T) {
	for want, change := range map[string]func(*Backup, *Needs){
		`"" false`:                   func(*Backup, *Needs) {},
		`no backup" true`:            func(b *Backup, _ *Needs) { b.Full = false },
		`scheduled" true`:            func(_ *Backup, n *Needs) { n.Full = every(2) },
		`scheduled" false`:           func(_ *Backup, n *Needs) { n.Incremental = every(2) },
		`upgraded" true`:             func(_ *Backup, n *Needs) { n.Note.Version++ },
		`in the future" true`:        func(b *Backup, _ *Needs) { b.End = onDay(30) },
		`needs" true`:                func(b *Backup, _ *Needs) { b.Abandoned = true },
		`verification failed" true`:  func(_ *Backup, n *Needs) { n.Unusable = onDay(2) },
		`lacks WAL`:                  func(b *Backup, _ *Needs) { b.Gap = true },
		`after the last backup" fal`: func(_ *Backup, n *Needs) { n.Discarded = onDay(2) },
		`have changed" false`:        func(_ *Backup, n *Needs) { n.Note.Digest = "other" },
	} {
		a := archiveUntil("1", 3, 1)
		n := Needs{Full: every(7), Incremental: every(3), Note: a.Latest().Note}
		change(&a.Backups[0], &n)
		if reason, full := a.Due(n, onDay(3)); !strings.Contains(fmt.Sprintf("%q %t", reason, full), want) {
			t.Errorf("Due() = %q, %t, want %s", reason, full, want)
		}
	}
}

func TestVerificationDue(t *testing.T) {
	for results, want := range map[ha.Backups]bool{
		{}: true,
		{Verified: ha.VerifiedBackup{At: onDay(1).UnixNano()}}: true, // in another repository
		{Verified: ha.VerifiedBackup{At: onDay(3).UnixNano()}}: false,
		{Verified: ha.VerifiedBackup{At: onDay(9).UnixNano()}}: true, // by a wrong clock
		{Failed: ha.BackupFailure{At: onDay(3).UnixNano()}}:    true,
		{Failed: ha.BackupFailure{At: onDay(5).UnixNano()}}:    false,
	} {
		if got := archiveUntil("1", 6, 2, 4).VerificationDue(every(7), results, onDay(6)); got != want {
			t.Errorf("VerificationDue(%+v) = %t, want %t", results, got, want)
		}
	}
}

func TestExpiryKeepsTheRetentionPeriod(t *testing.T) {
	former, current := archiveUntil("1", 10, 1), archiveUntil(fmt.Sprint(onDay(11).Unix()<<32), 30, 11, 18, 25)
	if archiveUntil("1", 12, 1).Outlived(current, 1, onDay(99)) || !former.Outlived(archiveUntil("1-20260111-000000", 30, 11), 1, onDay(99)) {
		t.Error("an archive must expire only if it ended before the current database was created")
	}
	for _, c := range []struct {
		days, today int
		want        bool
	}{{7, 18, false}, {7, 19, true}, {1, 17, false}, {1, 18, true}, {14, 19, false}} {
		if got := former.Outlived(current, c.days, onDay(c.today)); got != c.want {
			t.Errorf("Outlived() = %t, want %+v", got, c)
		}
	}
	if current.Outlived(current, 1, onDay(99)) || former.Outlived(Archive{Name: "2"}, 1, onDay(99)) {
		t.Error("the only archive with backups would be deleted")
	}
	if got := current.NeededFulls(7, onDay(30), time.Time{}); got != 2 {
		t.Errorf("NeededFulls() = %d, want 2", got)
	}
	unread := Archive{Backups: []Backup{backupOn(11, 1, segment), backupOn(18, 1, segment), backupOn(25, 1, segment)}}
	if got := unread.NeededFulls(7, onDay(30), time.Time{}); got != 3 {
		t.Errorf("without the WAL, NeededFulls() = %d, want all 3", got)
	}
}

func TestExplain(t *testing.T) {
	for output, want := range map[string]string{
		"ERROR: [049]: unable to connect to 'h:1': [111] Connection refused":                        "the repository is unreachable (unable",
		"ERROR: [039]: HTTP request failed with 404 (Not Found):\n*** x <Code>NoSuchBucket</Code>":  "the bucket does not exist",
		"ERROR: [039]: HTTP request failed with 403 (Forbidden):\n*** x <Code>QuotaExceeded</Code>": "the repository is full",
		"WARN: x\nERROR: [041]: unable to open '/quotations/certificates'\nHINT: y":                 "unable to open",
	} {
		if got := explain(output); !strings.HasPrefix(got, want) {
			t.Errorf("explain(%q) = %q, want %q", output, got, want)
		}
	}
}

func FuzzParsers(f *testing.F) {
	f.Add("s3://bucket/a//b/")
	f.Add("4 weeks")
	f.Add(`[{"name": "1", "backup": [{"label": "a", "lsn": {"stop": "0/1"}, "annotation": {"gausskit": "7-0-ab"}}]}]`)
	f.Add("./1/A/c:status = OK\n./1/A/c:start-time = '2026-01-01 00:00:00+05:30'\n./1/A/c:end-time = '2026-01-01 00:00:00+00'\n./1/A/c:stop-lsn = 0/1\n./1/A/c:timelineid = 1")
	f.Fuzz(func(t *testing.T, text string) {
		if l, err := ParseLocation(text); err == nil {
			if again, err := ParseLocation(l.String()); err != nil || again != l {
				t.Errorf("ParseLocation(%q) = %v, %v, want the same", l, again, err)
			}
		}
		if days, err := ParseRetention(text); (err == nil) != (days > 0) {
			t.Errorf("ParseRetention(%q) = %d, %v", text, days, err)
		}
		if host, _, err := ParseEndpoint(text); (err == nil) != (host != "") {
			t.Errorf("ParseEndpoint(%q) = %q, %v", text, host, err)
		}
		stanzas, _ := parseInfo([]byte(text))
		instances := parseControls(text)
		for _, a := range append(stanzas, instances...) {
			if a.trace(nil, nil); strings.Trim(a.Name, "0123456789-") != "" {
				t.Errorf("the archive name %q is not safe in a command", a.Name)
			}
		}
	})
}
