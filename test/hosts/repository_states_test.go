// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"io"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/member"
)

// TestRecoveryPointFollowsTheRepository fails over, lets the database idle, and deletes a segment from the archive.
func TestRecoveryPointFollowsTheRepository(t *testing.T) {
	s := newShareLab(t, 3, "retention: 7d, verify: off", "writeProbe: off") // the probe commits
	if s == nil {
		return
	}
	former := s.awaitFullRedundancy()
	s.awaitPoint("the first rows", time.Now())
	s.app.AwaitCommit()
	lost := time.Now()
	s.PowerOff(former)
	s.app.AwaitCommit()
	s.Boot(former)
	s.app.Stop()
	s.awaitPoint("the failover", time.Now())

	s.wantRestored(s.freeze(), "", lost)

	const segments = `ls archive/*/*/*/ | grep -c '^[0-9A-F]\{24\}-'`
	var before string
	s.Until("an idle period without a new segment", func() bool {
		before = s.shell(segments)
		s.awaitPoint("an idle period", time.Now().Add(2*archiveTimeout))
		return s.shell(segments) == before // autovacuum may have committed
	})
	primary := s.awaitFullRedundancy()
	s.expect(primary, 0, "recovery the repository has all commits up to", "status", "--check")
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+primary.Addr+":8008/metrics", nil)
	s.Must(err)
	answer, err := http.DefaultClient.Do(request)
	s.Must(err)
	defer answer.Body.Close()
	metrics, err := io.ReadAll(answer.Body)
	s.Must(err)
	if !strings.Contains(string(metrics), "\ngausskit_recovery_point_age_seconds{") {
		t.Error("the metrics lack the age of the recovery point")
	}

	s.shell(`rm $(ls archive/*/*/*/*.zst | grep -v partial | tail -n 2 | head -n 1)`)
	s.AwaitOutput(primary, 7, "recovery-point-late", "status", "--check")
	s.Until("a recovery point from before the gap", func() bool { // the alarm precedes it
		point, _ := s.check()
		return !point.After(lost)
	})
	point := s.awaitPoint("the backup that closes the gap", time.Now())
	s.wantRestored(s.freeze(), "", point)
}

// TestRepositoryRecoversFromLostFilesAndAWrongClock uses one host, whose clock nothing contradicts.
func TestRepositoryRecoversFromLostFilesAndAWrongClock(t *testing.T) {
	s := newShareLab(t, 1, "retention: 7d")
	if s == nil {
		return
	}
	h := s.Hosts[0]
	s.AwaitOutput(h, 0, "\nverified", "status")
	verified := s.backups()[0].Label
	for _, file := range []string{"archive/*/archive.info", "backup/*/backup.info"} {
		s.expect(h, 0, "backed up", "backup") // it waits until the member has released the repository
		s.shell("rm " + file + "*")
		s.Signal(syscall.SIGHUP, h) // the member then reads the repository
		s.AwaitOutput(h, 7, "archive-damaged", "status", "--check")
		s.expect(h, 0, "--start-over", "explain")
		s.expect(h, 3, "has lost", "backup")
		s.expect(h, 0, "backed up", "backup", "--start-over")
		s.awaitPoint("the repair", time.Now())
	}
	point := s.awaitPoint("the repairs", time.Now())
	s.wantRestored(s.freeze(), ", backup: "+verified, point)

	// The expiry also finishes a deletion that was interrupted after the first files.
	s.shell(`install -d -o postgres archive/1 archive/1/15-1 backup/1; touch -d 2020-01-01 archive/1/15-1/00000002.history`)
	s.reloadWith(h, "retention: 7d", "retention: 7d, verify: '0 0 29 2 *'") // no later verification replaces the first
	s.clocks[h].Set(30 * 24 * time.Hour)
	isFuture := func(b member.StoredBackup) bool { return time.Until(b.Finished) > time.Hour }
	s.Until("a backup at the wrong date", func() bool { return slices.ContainsFunc(s.backups(), isFuture) })
	s.reloadWith(h, "retention: 7d", "retention: 6d") // the member then runs the expiry
	s.Until("the end of the deletion", func() bool { return s.shell("ls archive backup | grep -cx 1 || true") == "0" })
	if oldest := s.backups()[0].Label; oldest != verified {
		t.Errorf("the oldest backup is %s, want the verified %s", oldest, verified)
	}

	s.clocks[h].Set(0)
	s.reloadWith(h, "retention: 6d", "retention: 7d, incremental: '@every 15s'")
	s.AwaitOutput(h, 7, "backup-in-future", "status", "--check")
	s.Until("a full and a scheduled backup at the right date", func() bool {
		all := s.backups()
		return !slices.ContainsFunc(all[len(all)-2:], isFuture) && !all[len(all)-1].Full
	})
	s.expect(h, 0, "--drop-future", "explain")
	s.expect(h, 0, "deleted backup", "backup", "--drop-future")
	point = s.awaitPoint("the deletion", time.Now())
	if all := s.backups(); slices.ContainsFunc(all, isFuture) || all[0].Label != verified {
		t.Errorf("the backups are %v, want all but those from the future", all)
	}
	s.wantRestored(s.freeze(), "", point)
}

// TestBackupThatLacksAFileIsReplaced deletes a file that pgBackRest's catalog does not name.
func TestBackupThatLacksAFileIsReplaced(t *testing.T) {
	s := newShareLab(t, 1, "retention: 7d, verify: off")
	if s == nil {
		return
	}
	h := s.Hosts[0]
	s.expect(h, 0, "backed up", "backup", "--full")
	s.expect(h, 0, "backed up", "backup")
	point := s.awaitPoint("the backups", time.Now())
	s.shell("rm backup/*/" + s.backups()[1].Label + "/pg_data/backup_label.zst")
	s.expect(h, 0, "incremental, not restorable: lacks files", "backup", "list")
	s.wantRestored(s.freeze(), "", point)

	s.Restart(h) // a running member looks again only after an hour
	s.AwaitOutput(h, 7, "recovery-point-late", "status", "--check")
	s.expect(h, 0, "backed up", "backup")
	point = s.awaitPoint("the repair", time.Now())
	if all := s.backups(); !all[3].Full || all[3].Incomplete {
		t.Errorf("the backups are %v, want a complete full one after the incomplete ones", all)
	}
	s.wantRestored(s.freeze(), "", point)
}

// reloadWith replaces a text in a host's member file, and reloads it.
func (s *shareLab) reloadWith(h *host, old, with string) {
	s.Configure(h, s.Replace(s.ReadFile(h.File), old, with))
	s.Signal(syscall.SIGHUP, h)
}

// TestCloneDoesNotWriteToTheArchive runs a copy of a host beside its original, and then lets it replace that.
func TestCloneDoesNotWriteToTheArchive(t *testing.T) {
	s := newShareLab(t, 1, "retention: 7d, verify: off")
	if s == nil {
		return
	}
	original, clone := s.Hosts[0], s.spare
	s.app.Stop()
	s.expect(original, 0, "backed up", "backup")
	s.PowerOff(original)
	s.MustRun(exec.CommandContext(t.Context(), "cp", "-a", original.Dir+"/.", clone.Dir))
	s.Configure(clone, strings.NewReplacer(original.Addr, clone.Addr, original.Dir, clone.Dir).Replace(s.ReadFile(original.File)))
	s.Boot(original)
	s.awaitPoint("the restart", time.Now())

	s.Boot(clone)
	s.AwaitOutput(clone, 0, "recovered the store", "store", "recover", "--yes")
	s.Until("the clone's promotion", func() bool {
		if s.says(clone, "/primary") {
			return true
		}
		out, _ := s.Gausskit(clone, "failover", original.Name, "--force", "--yes") // refused until the original's leases have expired
		s.Note("%s", out)
		return false
	})
	s.AwaitOutput(clone, 7, "archive-not-owned", "status", "--check")
	s.onSocket(clone, "CREATE TABLE of_the_clone ()")
	segment := s.onSocket(clone, "SELECT pg_walfile_name(pg_switch_wal())")
	s.Until("a refused segment", func() bool { return s.onSocket(clone, "SELECT failed_count FROM pg_stat_archiver") != "0" })
	if got := s.onSocket(clone, "SELECT archived_count FROM pg_stat_archiver"); got != "0" {
		t.Errorf("the clone has archived %s files, want none", got)
	}
	s.expect(clone, 3, "belongs to other hosts", "backup")
	s.expect(clone, 3, "belongs to other hosts", "backup", "--start-over")
	s.expect(clone, 0, "--take-over", "explain")
	s.expect(original, 0, "verified", "backup", "verify")
	s.awaitPoint("the start of the clone", time.Now())

	s.expect(clone, 0, "backed up", "backup", "--take-over")
	s.Note("the clone has archived %s", s.shell("ls archive/*/*/*/"+segment+"-*"))
	s.Signal(syscall.SIGHUP, original)
	s.AwaitOutput(original, 7, "archive-not-owned", "status", "--check")
}
