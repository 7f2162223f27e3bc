// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

// backupLab is a cluster with the untidy database and a backup, set up as docs/operate/backup.md
// describes. Each host has its own tablespace directory under the same path.
type backupLab struct {
	*newcomer
	db      *untidy.Database
	servers []untidy.Server // in the order of the hosts
}

// onOwnHost runs the gausskit command with the tablespace directory of the host whose network it is in.
const onOwnHost = `#!/bin/sh -e
own=%[1]s/m$(ip -o -4 address | sed -n 's/.* 10\.77\.0\.\([123]\)\/.*/\1/p')/space
install -d -o postgres $own $own/untidy $own/later %[1]s/space
[ "$1" != member ] || as="setpriv --reuid postgres --regid postgres --init-groups"
exec unshare -m sh -ec 'mount --bind "$0" %[1]s/space; exec "$@"' $own $as %[2]s "$@"
`

func (b *backupLab) command(s *site, h *host) *exec.Cmd {
	return h.Command(s.Context(), b.program, "member", "-c", h.file)
}

func newBackupLab(t *testing.T, tool string) *backupLab {
	if _, err := exec.LookPath("pgbackrest"); err != nil && tool == "pgbackrest" {
		longtest.Missing(t, "%v", err)
	}
	n := newNewcomer(t, "postgres")
	if n == nil {
		return nil
	}
	b := &backupLab{newcomer: n}
	must(t, os.WriteFile(n.dir+"/on-own-host", fmt.Appendf(nil, onOwnHost, n.dir, n.program), 0o755))
	n.system, n.program = b, n.dir+"/on-own-host"
	n.oldNew = []string{"    archive_timeout: 60s\n", "    " + strings.ReplaceAll(untidy.Parameters, ", ", "\n    ") + "\n    wal_keep_size: 0\n"}
	n.writeFiles("")
	n.addKeys("setup: {initOptions: [--wal-segsize=1]}")
	n.enter(n.hosts[0], "install -d -o postgres /mnt/backup /mnt/backup/wal")
	if tool == "pgbackrest" {
		n.installPgBackRest()
		n.addKeys(n.example(backupManual, "archive-push"))
	} else {
		n.addKeys(n.example(backupManual, tool))
	}
	n.boot(n.hosts...)
	primary := n.whole()
	if tool == "pgbackrest" {
		n.enter(primary, strings.Split(n.example(backupManual, "stanza-create"), "\n")[0])
	}
	for _, h := range n.hosts {
		b.servers = append(b.servers, untidy.Server{Name: h.name, DSN: "host=" + h.dir + "/lib/data.run user=postgres dbname=orders"})
	}
	var err error
	b.db, err = untidy.Create(t.Context(), untidy.Config{Servers: b.servers, Tablespace: n.dir + "/space/untidy", Publisher: untidy.NewPublisher(t, "10.77.0.254")}, b.server(primary))
	must(t, err)
	t.Cleanup(b.db.Start(t.Context()))
	n.enter(primary, "gausskit backup")
	return b
}

func (b *backupLab) server(h *host) untidy.Server { return b.servers[slices.Index(b.hosts, h)] }

func (b *backupLab) standby() *host {
	return b.hosts[(slices.Index(b.hosts, b.whole())+1)%len(b.hosts)]
}

// compare checks that every member has exactly the rows that the clients and the publisher wrote.
func (b *backupLab) compare() {
	b.Helper()
	ctx, cancel := context.WithTimeout(b.Context(), patience)
	defer cancel()
	primary := b.server(b.whole())
	must(b, b.db.Check(ctx, primary, slices.DeleteFunc(slices.Clone(b.servers), func(s untidy.Server) bool { return s == primary })...))
}

// nextSegment writes to a WAL segment, waits until it is archived, and returns its file in the archive.
func (b *backupLab) nextSegment() string {
	b.Helper()
	segment := b.query("CREATE TABLE step (); DROP TABLE step; SELECT pg_walfile_name(pg_switch_wal())")
	return b.enter(b.hosts[0], `timeout 120 sh -c 'until find /mnt/backup -name "`+segment+`*" ! -name "*.tmp" ! -name "*.backup" | grep .; do sleep 0.1; done'`)
}

func (b *backupLab) hasNoScratch(h *host) {
	b.Helper()
	if left, err := filepath.Glob(h.dir + "/lib/data.run/gausskit-verify-*"); err != nil || len(left) > 0 {
		b.Errorf("got the scratch directories %q, %v, want none", left, err)
	}
}

func (b *backupLab) metrics(h *host) string {
	b.Helper()
	req, err := http.NewRequestWithContext(b.Context(), http.MethodGet, "http://"+h.Addr+":8008/metrics", nil)
	must(b, err)
	req.Header.Set("Authorization", "Bearer "+b.enter(h, "cat /etc/gausskit/secrets/admin-token"))
	answer, err := http.DefaultClient.Do(req)
	must(b, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	must(b, err)
	return string(text)
}

// TestVerifyPgBackRest verifies a backup beside a workload, with gaps of three kinds in the archive.
func TestVerifyPgBackRest(t *testing.T) {
	b := newBackupLab(t, "pgbackrest")
	if b == nil {
		return
	}
	h := b.standby()
	b.nextSegment()
	middle := b.nextSegment()
	b.nextSegment()
	b.enter(h, "mv "+middle+" /mnt/backup/kept")
	b.expect(h, 7, "the archive goes on", "backup", "verify")
	b.await(h, 7, "backup-unusable", "status", "--check")
	b.enter(h, "head -c 100 /mnt/backup/kept > "+middle)
	b.expect(h, 7, "repair the archive", "backup", "verify")
	b.enter(h, "mv /mnt/backup/kept "+middle+"; gausskit switchover")

	b.nextSegment()
	history := b.enter(h, "find /mnt/backup -name '0*.history' | sort | tail -1")
	b.enter(h, "mv "+history+" /mnt/backup/kept")
	b.expect(h, 7, "on the later timeline", "backup", "verify")
	b.enter(h, "mv /mnt/backup/kept "+history)

	h = b.standby()
	b.sees(h, b.example(backupManual, "gausskit backup verify"), "last transaction at")
	b.hasNoScratch(h)
	b.await(h, 0, "ago: the backup of", "status", "--check")
	b.sees(h, "gausskit status", "\nbackup ")
	b.sees(h, "gausskit status -o json", `"verified"`)
	if last := b.enter(h, "find /mnt/backup -name '0*.history' | sort | tail -1"); last != history {
		t.Errorf("the scratch server has archived %s", last)
	}
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", backupManual))
	must(t, err)
	exported := b.metrics(h)
	for _, name := range regexp.MustCompile(`gausskit_backup_\w+`).FindAllString(string(page), -1) {
		if !strings.Contains(exported, "\n"+name+"{") {
			t.Errorf("the member does not export %s", name)
		}
	}
	b.compare()
}

// TestVerifyBaseBackup verifies a backup beside a workload, and makes the usual mistakes.
func TestVerifyBaseBackup(t *testing.T) {
	b := newBackupLab(t, "pg_basebackup")
	if b == nil {
		return
	}
	h := b.standby()
	b.nextSegment()
	b.addKeys("backupVerify: {run: [/bin/cp, -a, /mnt/backup/latest/., /var/lib/gausskit/data]}")
	b.expect(h, 2, "holds this member's database", "backup", "verify")
	b.addKeys("backupVerify: {run: [/bin/cp, -a, /mnt/backup/misspelled/., .]}")
	b.expect(h, 7, "No such file", "backup", "verify")
	// The change is in a page that the quick check need not sample.
	b.addKeys("backupVerify: {run: [/bin/sh, -c, 'cp -a /mnt/backup/latest/. . && sed -i s/text_pattern_ops/text_pattern_opz/ base.tar']}")
	b.expect(h, 7, "checksum mismatch", "backup", "verify")

	// The replay waits for a file, so that the signals arrive while the server runs.
	b.addKeys("backupVerify: {run: [/bin/cp, -a, /mnt/backup/latest/., .], walCommand: 'touch /mnt/backup/asked; while [ -e /mnt/backup/hold ]; do sleep 0.1; done; cp /mnt/backup/wal/%f %p'}")
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		b.enter(h, "rm -f /mnt/backup/asked; touch /mnt/backup/hold")
		cmd := h.Command(t.Context(), b.program, "backup", "verify", "-c", h.file)
		must(t, cmd.Start())
		b.enter(h, "timeout 120 sh -c 'until [ -e /mnt/backup/asked ]; do sleep 0.1; done'")
		b.expect(h, 1, "another verification is running", "backup", "verify")
		must(t, cmd.Process.Signal(signal))
		if err := cmd.Wait(); err == nil {
			t.Errorf("the command succeeded after %v", signal)
		}
		if signal == syscall.SIGINT {
			b.hasNoScratch(h)
		}
	}
	b.enter(h, "rm /mnt/backup/hold")
	b.expect(h, 0, "verified the backup", "backup", "verify")
	b.hasNoScratch(h)

	b.query("CREATE TABLESPACE later LOCATION '" + b.dir + "/space/later'")
	b.query("CREATE TABLE later TABLESPACE later AS SELECT 1 AS n")
	b.nextSegment()
	must(t, h.end(syscall.SIGTERM)) // no running server shows that the directory is in use
	before := b.fingerprint(h.dir + "/space")
	b.expect(h, 1, "a tablespace was created after the backup", "backup", "verify")
	if b.fingerprint(h.dir+"/space") != before {
		t.Error("the verification has changed the member's tablespaces")
	}
	b.boot(h)
	b.await(b.whole(), 0, "ago: the backup of", "status", "--check")
	b.compare()
}

// markPoint creates the restore point of the manual, and pauses the workload after some more writes.
func (b *backupLab) markPoint() (point untidy.Mark, resume func()) {
	resume = b.db.Pause()
	point = b.db.Mark()
	b.enter(b.whole(), b.example(backupManual, "pg_create_restore_point"))
	resume()
	b.compare()
	return point, b.db.Pause()
}

func (b *backupLab) stopMembers() {
	for _, h := range b.hosts {
		must(b, h.manager.Process.Signal(syscall.SIGTERM))
	}
	for _, h := range b.hosts {
		must(b, h.wait())
	}
}

// setAside runs the command on some hosts, and returns the IDs that it printed.
func (b *backupLab) setAside(hosts ...*host) (ids []string) {
	b.Helper()
	for _, h := range hosts {
		out := b.enter(h, strings.TrimSpace(b.example(backupManual, "gausskit set-aside"))+" --yes")
		_, id, _ := strings.Cut(out, "--undo ")
		ids = append(ids, strings.Fields(id + " none")[0])
	}
	return ids
}

func (b *backupLab) isRestored(point untidy.Mark) {
	b.Helper()
	must(b, b.db.CheckRestored(b.Context(), b.server(b.whole()), point))
	b.await(b.hosts[0], 0, "", "verify")
}

// TestRestoreInPlaceAfterAFailedAttempt follows the manual with pgBackRest. The first attempt leaves files in
// a tablespace.
func TestRestoreInPlaceAfterAFailedAttempt(t *testing.T) {
	b := newBackupLab(t, "pgbackrest")
	if b == nil {
		return
	}
	first := b.hosts[0]
	point, resume := b.markPoint()
	defer resume()
	b.query("DROP TABLE untidy.history CASCADE")
	b.enter(first, "cd /var/lib/gausskit\n"+strings.TrimSpace(b.example(backupManual, "gausskit stop"))+" --yes")
	b.expect(first, 3, "the member is running", "set-aside", "--yes")
	b.stopMembers()
	b.expect(first, 3, "--yes", "set-aside")
	b.setAside(b.hosts...)
	const keys = "setup: {restore: {run: [/usr/bin/pgbackrest, --stanza=orders, restore], name: %s}}"
	b.addKeys(fmt.Sprintf(keys, "misspelled"))
	b.boot(b.hosts...)
	b.await(first, 0, "run gausskit set-aside on every host", "status", "-o", "json")
	b.stopMembers()
	b.setAside(b.hosts...)
	b.addKeys(fmt.Sprintf(keys, "before-migration"))
	b.boot(b.hosts...)
	b.isRestored(point)
}

// TestRestoreInPlaceAndUndo follows the manual with pg_basebackup, at first without some of its steps, and
// then returns to the old database.
func TestRestoreInPlaceAndUndo(t *testing.T) {
	b := newBackupLab(t, "pg_basebackup")
	if b == nil {
		return
	}
	first := b.hosts[0]
	point, resume := b.markPoint()
	defer resume()
	b.enter(first, "gausskit stop --yes --reason restore")
	b.stopMembers()
	b.addKeys(b.example(backupManual, "walCommand"))
	for _, h := range b.hosts {
		b.enter(h, "mv /var/lib/gausskit/data /var/lib/gausskit/by-hand; rm -r /var/lib/gausskit/data.store")
	}
	b.boot(b.hosts...)
	b.await(first, 0, "run gausskit set-aside on every host", "status")
	b.stopMembers()
	for _, h := range b.hosts {
		b.enter(h, "cd /var/lib/gausskit; rm -rf data; mv by-hand data")
	}

	ids := b.setAside(b.hosts...)
	b.boot(b.hosts...)
	b.isRestored(point)

	b.stopMembers()
	b.expect(first, 3, ids[0], "set-aside", "--yes", "--undo", "20200101-000000")
	for i, h := range b.hosts {
		b.enter(h, strings.Replace(strings.TrimSpace(b.example(backupManual, "--undo")), "20260314-094500", ids[i], 1)+" --yes")
	}
	b.boot(b.hosts...)
	b.await(first, 0, "", "start", "--yes")
	resume()
	b.compare()
}
