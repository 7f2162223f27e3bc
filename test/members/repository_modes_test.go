// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/testinfra/s3test"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// backedUp is an openGauss cluster with backupRepository and the untidy database.
type backedUp struct {
	*site
	db     untidy.Gauss
	writer *fixture.Writer
}

var inBucket = flag.Bool("bucket", false, "keep the backups of DCF and shared storage in S3 instead of a directory")

// repositoryKeys creates a repository, and returns the line of a member file that uses it. Call it before the members start.
func (s *site) repositoryKeys() string {
	const keys = "backupRepository: {retention: 7d, verify: off, location: %s}\n"
	if !*inBucket {
		s.MustRun(exec.Command("install", "-d", "-o", "omm", s.Path("share")))
		return fmt.Sprintf(keys, s.Path("share"))
	}
	s.Setenv("PATH", os.Getenv("PATH")+":"+filepath.Dir(s3test.Rclone(s.T)))
	s3 := s3test.Start(s.T, s.Path("s3"), "10.77.0.254")
	s.WriteFile(s.Path("access-key"), s3test.AccessKey, 0o600)
	s.WriteFile(s.Path("secret-key"), s3test.SecretKey, 0o600)
	s.MustRun(exec.Command("chown", "omm", s.Path("access-key"), s.Path("secret-key")))
	s3.Await(s.T)
	return fmt.Sprintf(keys, fmt.Sprintf("s3://%s/production, s3: {endpoint: '%s', ca: %s, accessKey: {file: %s}, secretKey: {file: %s}}",
		s3test.Bucket, s3.Endpoint, s3.CA, s.Path("access-key"), s.Path("secret-key")))
}

func (s *site) appendKeys(text string) {
	for _, h := range s.Hosts {
		s.WriteFile(h.File, s.ReadFile(h.File)+"\n"+text, 0o644)
	}
}

// editFiles replaces a text in every member file.
func (s *site) editFiles(old, text string) {
	s.Helper()
	for _, h := range s.Hosts {
		before, after, found := strings.Cut(s.ReadFile(h.File), old)
		if !found {
			s.Fatalf("%s lacks %q", h.File, old)
		}
		s.WriteFile(h.File, before+text+after, 0o644)
	}
}

// ownBackups waits until the cluster has recorded a backup in the archive of its present database, and lists those.
func (b *backedUp) ownBackups(h *host) (own member.BackupArchive) {
	b.Helper()
	b.AwaitStatus(b.admin, "a backup", func(s ha.ClusterStatus) bool { return s.Backups.Last != 0 })
	var list member.BackupList
	b.Must(json.Unmarshal([]byte(b.MustRun(b.Command(h, "backup", "list", "-o", "json"))), &list))
	at := slices.IndexFunc(list.Archives, func(a member.BackupArchive) bool { return a.Current && len(a.Backups) > 0 })
	if at < 0 {
		b.Fatalf("the repository has %+v, want a backup of the present database", list)
	}
	return list.Archives[at]
}

func (b *backedUp) startWriter(table string) {
	var err error
	b.app, err = gausspgx.ParseConfig(fixture.AppURL("Of_the_app1", 1, b.Hosts...))
	b.Must(err)
	b.writer = b.StartWriter("the application", b.Table(b.app, table), 100*time.Millisecond, 2*time.Second)
}

// timeUnderWrites runs a command that must succeed, and logs its duration and the longest gap between the writer's commits.
func (b *backedUp) timeUnderWrites(h *host, want, command string, args ...string) {
	b.Helper()
	b.writer.AwaitCommit()
	b.writer.Gaps.Mark()
	began := b.Now()
	b.Expect(h, 0, want, append([]string{command}, args...)...)
	took := b.Now() - began
	b.writer.AwaitCommit()
	gap, commits := b.writer.Blocked()
	b.Note("RESULT gausskit %s took %.1f s, with %d commits and a longest gap of %.2f s", command, took.Seconds(), commits, gap.Seconds())
}

// moment is the content of the database at a whole second.
type moment struct {
	at     time.Time
	tables untidy.Digest
	rows   []int64 // of the writer's table
}

func (m moment) target() string { return m.at.UTC().Format("2006-01-02 15:04:05Z07:00") }

// chooseSecond changes every table before and after a second, and waits until the recovery point has passed both changes.
func (b *backedUp) chooseSecond(primary *host, step int) (m moment) {
	b.Helper()
	b.Must(b.db.Change(b.SQL(primary), step))
	b.writer.Verify("the last change before the target")
	b.writer.Stop()
	var err error
	m.tables, err = b.db.Digest(b.SQL(primary))
	b.Must(err)
	m.rows = b.Rows(b.Table(b.app, "t"))
	m.at = time.Now().Truncate(time.Second).Add(2 * time.Second)
	b.Until("the chosen second", func() bool { return time.Now().After(m.at) })
	b.Exec(b.app, "BEGIN; DELETE FROM t; PREPARE TRANSACTION 'mistake'")
	b.Exec(b.app, "COMMIT PREPARED 'mistake'")
	b.Must(b.db.Change(b.SQL(primary), step+1))
	changed := time.Now().UnixNano()
	b.AwaitStatus(b.admin, "a recovery point after the target", func(s ha.ClusterStatus) bool { return s.Backups.RecoveryPoint.Time > changed })
	b.Note("the target is %s", m.target())
	return m
}

// hasExactly checks the rows of all tables on the members.
func (b *backedUp) hasExactly(m moment, members ...*host) {
	b.Helper()
	for _, h := range members {
		b.Await("the restored rows on "+h.Name, func() error { return b.db.Check(b.SQL(h), m.tables) })
	}
	if got := b.Rows(b.Table(b.app, "t")); !slices.Equal(got, m.rows) {
		b.Fatalf("the restored table has the rows %v, want %v", got, m.rows)
	}
	b.Note("the cluster has the rows of %s", m.target())
}

// TestRealDCFRepository takes backups before and after a failover. It restores them to a second, first on
// new hosts and then in place.
func TestRealDCFRepository(t *testing.T) {
	t.Setenv("TMPDIR", "/var/tmp") // its files are too large for a file system in memory
	s := initGroup(t)
	if s == nil {
		return
	}
	b := &backedUp{site: s, db: untidy.Gauss{Database: "orders", Location: s.AddVolumes("omm") + "/far"}}
	s.appendKeys(s.repositoryKeys())
	s.editFiles("dcf_ssl:", "archive_timeout: 20\n    dcf_ssl:")
	s.Start(s.Hosts...)
	s.openAdmin(s.Hosts[0])
	first := s.wholeGroup()
	b.ownBackups(first)
	b.startWriter("t")
	s.Must(b.db.Create(s.SQL(first)))
	s.Expect(first, 0, "backed up", "backup")
	s.Must(b.db.Change(s.SQL(first), 1))

	s.PowerOff(first)
	b.writer.Verify("the loss of the leader's host")
	second := s.primary(first, 1)
	s.Must(b.db.Change(s.SQL(second), 2))
	s.Expect(second, 0, "backed up", "backup")
	s.Note("the backups are %+v", b.ownBackups(second))
	want := b.chooseSecond(second, 3)
	s.Expect(fixture.Without(s.Others(first), second)[0], 0, "found no damage", "backup", "verify")

	s.PowerOff(s.Hosts...)
	for _, h := range s.Hosts {
		for _, suffix := range []string{"", ".run", ".store"} {
			s.Must(os.RemoveAll(h.Data + suffix))
		}
	}
	s.editFiles("  roles:", "  restore: {time: '"+want.target()+"'}\n  roles:")
	s.FormatVolumes(s.Hosts...)
	s.Timeout = 10 * time.Minute // one wait covers the download, the restore and the founding of the group
	s.Boot(s.Hosts...)
	s.openAdmin(s.Hosts[0])
	leader := s.wholeGroup()
	b.hasExactly(want, s.Hosts...)
	b.startWriter("later")
	s.Expect(leader, 0, "", "switchover", s.Others(leader)[0].Name, "-y")
	b.writer.Verify("a switchover in the restored group")
	b.writer.Stop()
	leader = s.wholeGroup()
	if own := b.ownBackups(leader); !strings.Contains(own.Name, "-") {
		t.Errorf("the restored group backs up to the archive %s, want one with its restore ID", own.Name)
	}

	s.Must(b.db.Change(s.SQL(leader), 5))
	s.Expect(leader, 0, "", "restore", "--to", want.target(), "--yes")
	leader = s.wholeGroup()
	b.hasExactly(want, leader)
	b.startWriter("last")
	b.writer.Verify("the restore in place")
}

// TestRealDCFMemberFromABackup replaces the disk of a follower. Its member fills it from a backup and the archive, and can then lead.
func TestRealDCFMemberFromABackup(t *testing.T) {
	t.Setenv("TMPDIR", "/var/tmp") // its files are too large for a file system in memory
	s := initGroup(t)
	if s == nil {
		return
	}
	b := &backedUp{site: s}
	s.appendKeys(s.repositoryKeys())
	script := fixture.Example(s, "opengauss/opengauss-backup.md", "set -eu\ncatalog=")
	s.WriteFile(s.Path("copy.sh"), "exit 1\n", 0o644)
	s.editFiles("  access:", "  copy: {run: [/bin/sh, "+s.Path("copy.sh")+"]}\n  access:")
	s.editFiles("  roles:", "  create: true\n  roles:")
	s.Start(s.Hosts...)
	s.openAdmin(s.Hosts[0])
	leader := s.wholeGroup()
	archive := b.ownBackups(leader)
	b.startWriter("t")
	s.CreateTables()
	s.AwaitOutput(leader, 0, "backed up", "backup")
	s.WriteFile(s.Path("copy.sh"), s.Replace(script, "catalog=/mnt/backup/catalog instance=orders", "catalog="+s.Path("share/orders")+" instance="+archive.Name), 0o644)

	emptied := s.Others(leader)[0]
	s.PowerOff(emptied)
	s.Must(os.RemoveAll(emptied.Data))
	s.FormatVolumes(emptied)
	s.ChangeTables()
	offset := len(s.ReadFile(emptied.Log))
	s.Boot(emptied)
	s.Until("the end of the copy", func() bool { return strings.Contains(s.ReadFile(emptied.Log)[offset:], "rejoined the cluster") })
	leader = s.wholeGroup()
	log := s.ReadFile(emptied.Log)[offset:]
	if !strings.Contains(log, "running the copy program") || strings.Contains(log, "gs_ctl build") || strings.Count(log, "copying the data") != 1 {
		t.Errorf("want one copy by the program, and no build:\n%s", log)
	}
	s.ChangeTables()
	s.Expect(leader, 0, "", "switchover", emptied.Name, "-y")
	b.writer.Verify("a switchover to the filled member")
	s.wholeGroup()
	b.writer.Stop()
	s.CheckTables()
}

// TestRealPoolRepository loses the primary during a backup, and takes another one on its successor. It then restores a
// new pool to a second.
func TestRealPoolRepository(t *testing.T) {
	t.Setenv("TMPDIR", "/var/tmp") // its files are too large for a file system in memory
	p := newPool(t)
	if p == nil {
		return
	}
	b := &backedUp{site: p.site, db: untidy.Gauss{Database: "orders", SharedStorage: true, OneDatabase: true}}
	p.Timeout = 15 * time.Minute // a restore writes several GiB
	blank := p.base + ".blank"   // what "gausskit init" creates
	p.Cleanup(func() { p.Must(os.RemoveAll(blank)) })
	p.MustRun(exec.Command("cp", "-aT", p.base, blank))
	p.MustRun(exec.Command("install", "-d", "-o", "omm", p.Path("scratch"))) // DSS needs a short path
	repository := p.repositoryKeys() + "backupVerify: {dir: " + p.Path("scratch") + "}\n"
	p.Start(p.Hosts...)
	first := p.healthy()
	p.createApplication(first)
	b.startWriter("t")
	p.Must(b.db.Create(p.SQL(first)))
	p.appendKeys(repository)
	p.Signal(syscall.SIGHUP, p.Hosts...)
	b.ownBackups(first)
	p.Must(b.db.Change(p.SQL(first), 1))

	interrupted := p.Spawn(p.Command(first, "backup"), p.Path("interrupted.log"))
	p.Until("the start of the backup", func() bool {
		_, err := os.Stat(first.Data + "/backup_label")
		return err == nil || !interrupted.IsRunning()
	})
	p.cutPower(first)
	b.writer.Verify("the loss of the primary's host")
	second := p.sharedPrimary(first, 0)
	p.boot(first)
	p.sharedPrimary(first, 1)
	p.Must(b.db.Change(p.SQL(second), 2))
	b.timeUnderWrites(second, "backed up", "backup")
	p.Note("the backups are %+v", b.ownBackups(second))
	b.timeUnderWrites(second, second.Name+" passed", "verify", "--database", "orders")
	want := b.chooseSecond(second, 3)
	p.Expect(second, 3, "empty volume groups", "restore", "--to", want.target(), "--yes")
	p.PowerOff(p.Hosts...)
	p.Must(os.RemoveAll(p.base + "/volumes"))
	first.Plug(t) // for the bucket
	if out, code := p.Gausskit(first, "backup", "verify"); code != 0 || !strings.Contains(out, "found no damage") {
		t.Errorf("the verification exits with %d, want 0:\n%s", code, out)
		t.Log(p.ReadFile(first.Data + ".run/backup-verify.log"))
	}

	p.store.Stop()
	p.Must(os.RemoveAll(p.base))
	p.Must(os.Rename(blank, p.base))
	p.Must(os.RemoveAll(p.Path("etcd")))
	p.Must(p.store.Restart(p.Context()))
	p.Note("only the repository is left")
	p.appendKeys("setup: {restore: {time: '" + want.target() + "'}}\n")
	p.Boot(p.Hosts...)
	p.openAdmin(first)
	p.sharedPrimary(nil, 1)
	b.hasExactly(want, p.Hosts...)
	b.startWriter("later")
	b.writer.Verify("the restore")
	p.Until("the archive of the restored database", func() bool {
		var list member.BackupList
		p.Must(json.Unmarshal([]byte(p.MustRun(p.Command(first, "backup", "list", "-o", "json"))), &list))
		return slices.ContainsFunc(list.Archives, func(a member.BackupArchive) bool { return a.Current && strings.Contains(a.Name, "-") })
	})
}
