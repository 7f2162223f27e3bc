// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/host/diskspace"
	"github.com/gausskit/gausskit/internal/testinfra/s3test"
	"github.com/gausskit/gausskit/test/fixture"
)

const repositoryManual = "operate/backup.md operate/restore.md"

func (n *newcomer) backupList() (list member.BackupList) {
	n.Helper()
	n.Must(json.Unmarshal([]byte(n.MustRun(n.Command(n.Hosts[0], "backup", "list", "-o", "json"))), &list))
	return list
}

// awaitBackups waits until the current database has at least the given number of backups, and returns its archive.
func (n *newcomer) awaitBackups(count int) (own member.BackupArchive) {
	n.Helper()
	n.Until(fmt.Sprint(count, " backups"), func() bool {
		return slices.ContainsFunc(n.backupList().Archives, func(a member.BackupArchive) bool {
			own = a
			return a.Current && len(a.Backups) >= count
		})
	})
	return own
}

// awaitAlarm waits until the status has a text, and checks that the cluster still commits.
func (n *newcomer) awaitAlarm(text string) {
	n.Helper()
	n.AwaitOutput(n.Hosts[0], 0, text, "status")
	n.query("CREATE TABLE IF NOT EXISTS alive (); INSERT INTO alive DEFAULT VALUES")
}

// restoreToTime adds the manual's setup.restore to the member files, and starts the members.
func (n *newcomer) restoreToTime(target string) {
	n.addKeys(n.Replace(n.example(repositoryManual, "time:"), "2026-03-14 09:30:00+01", target))
	n.Boot(n.Hosts...)
}

// writeAround commits numbered rows before and after a whole second. It returns that second, and the number of rows that
// were acknowledged before it. If a commit is in progress at that second, it chooses the next.
func (n *newcomer) writeAround() (target time.Time, rows int) {
	h := n.awaitFullRedundancy()
	server, err := pgx.ParseConfig(n.enter(h, "gausskit dsn"))
	n.Must(err)
	server.User, server.Database = "app", "orders"
	server.Password = strings.TrimSpace(n.ReadFile(h.Dir + "/etc/secrets/app-password"))
	conn, err := pgx.ConnectConfig(n.Context(), server)
	n.Must(err)
	defer conn.Close(n.Context())
	_, err = conn.Exec(n.Context(), "CREATE TABLE steps (n serial)")
	n.Must(err)
	insert := func() {
		_, err := conn.Exec(n.Context(), "INSERT INTO steps DEFAULT VALUES")
		n.Must(err)
	}
	for !time.Now().Before(target) {
		for target = time.Now().Truncate(time.Second).Add(2 * time.Second); time.Until(target) > 100*time.Millisecond; rows++ {
			insert()
		}
	}
	n.Until("the chosen second", func() bool { return time.Now().After(target) })
	for range 20 {
		insert()
	}
	return target, rows
}

// saveKey writes a secret on all hosts, as an editor on Windows would.
func (n *newcomer) saveKey(name, value string) {
	for _, h := range n.Hosts {
		n.WriteFile(n.Path(name), "\ufeff"+value+" \r\n", 0o600)
		n.enter(h, "install -o postgres -m 600 "+n.Path(name)+" /etc/gausskit/secrets")
	}
}

func (n *newcomer) writeFilesWithBucket(s3 *s3test.Server, secretKey string) {
	n.writeFiles("")
	n.addKeys(n.Replace(n.example(repositoryManual, "s3://"), "https://s3.example.com", s3.Endpoint+"\n    ca: "+s3.CA))
	n.saveKey("s3-access-key", s3test.AccessKey)
	n.saveKey("s3-secret-key", secretKey)
}

// TestRestoreFromS3 follows the manual: it sets up three hosts with TLS and a bucket, destroys everything but
// the bucket and its credentials, and restores the cluster to a chosen second.
func TestRestoreFromS3(t *testing.T) {
	fixture.Programs(t, "pgbackrest")
	s3test.Program(t)
	n := newNewcomer(t, fixture.PostgreSQL)
	if n == nil {
		return
	}
	first, s3 := n.Hosts[0], s3test.Start(t, n.Path("s3"), "10.77.0.254")
	n.writeFilesWithBucket(s3, "mistyped")
	n.Boot(n.Hosts...)
	s3.Await(t)
	n.awaitAlarm("the credentials are wrong")
	n.saveKey("s3-secret-key", s3test.SecretKey)
	n.AwaitOutput(first, 0, "\nverified", "status")
	n.healthy(n.Hosts...)

	// The replay needs the first parameter.
	n.WriteFile(n.Path("values"), "{parameters: {max_prepared_transactions: 7, work_mem: 9MB}, access: [host all nobody all reject]}", 0o644)
	n.enter(first, "gausskit edit-config --server --restart --yes --file "+n.Path("values"))
	n.awaitBackups(2)
	n.enter(first, "gausskit switchover")
	n.query("BEGIN; CREATE TABLE prepared (); PREPARE TRANSACTION 'open'")
	target, rows := n.writeAround()
	n.Expect(n.standby(), 3, "primary's host", "backup")
	n.enter(n.awaitFullRedundancy(), "gausskit backup") // too new for the target; it waits until the WAL is archived
	n.enter(first, n.example(repositoryManual, "backup list"))

	n.loseEverything()
	for _, h := range n.Hosts {
		n.enter(h, "rm -r /etc/gausskit/*")
		h.Plug(t)
	}
	n.writeFilesWithBucket(s3, s3test.SecretKey)
	source := n.backupList().Archives[0]
	if p := source.Periods; len(p) != 1 || target.Before(p[0].From) || target.After(p[0].To) {
		t.Fatalf("the list has the periods %v, want one that contains %v", p, target)
	}
	n.restoreToTime(target.Format(time.RFC3339))
	const facts = "SELECT count(*), max(n), current_setting('work_mem'), (SELECT gid FROM pg_prepared_xacts), current_setting('ssl'), " +
		"(SELECT auth_method FROM pg_hba_file_rules WHERE user_name = '{nobody}') FROM steps"
	if got, want := n.query(facts), fmt.Sprintf("%d|%[1]d|9MB|open|on|reject", rows); got != want {
		t.Errorf("the restored cluster has the rows and settings %s, want %s", got, want)
	}
	n.awaitBackups(1)
	n.healthy(n.Hosts...)
	if all := n.backupList().Archives; len(all) != 2 || fmt.Sprint(all[0]) != fmt.Sprint(source) {
		t.Errorf("the repository has %v, want the unchanged %v and a new archive", all, source)
	}
	if strings.Contains(n.enter(first, "gausskit status"), "restart pending") {
		t.Error("the restored parameters need a restart")
	}
}

// mountVolume mounts a file system of a fixed size until the test ends.
func (n *newcomer) mountVolume(dir, owner, size string) {
	n.MustRun(exec.Command("install", "-d", "-o", owner, dir))
	n.MustRun(exec.Command("mount", "-t", "tmpfs", "-o", "mode=700,uid="+owner+",size="+size, "tmpfs", dir)) // a host may have private mounts
	n.Cleanup(func() { n.Must(syscall.Unmount(dir, syscall.MNT_DETACH)) })
}

// TestFullRepositoryAndAbsentStandbyBlockNoCommit adds a repository to a running cluster, and writes more WAL than the
// primary's volume holds. It then creates an empty database in the cluster's place.
func TestFullRepositoryAndAbsentStandbyBlockNoCommit(t *testing.T) {
	fixture.Programs(t, "pgbackrest")
	n := newNewcomer(t, fixture.PostgreSQL)
	if n == nil {
		return
	}
	first := n.Hosts[0]
	n.writeFiles("")
	n.mountVolume(n.Path("backup"), "postgres", "48m")
	for _, h := range n.Hosts {
		n.mountVolume(h.Data, "postgres", "400m")
	}
	n.addKeys("server: {parameters: {wal_keep_size: 0, min_wal_size: 32MB, max_wal_size: 64MB}}")
	n.Boot(n.Hosts...)
	n.healthy(n.Hosts...)
	n.addKeys(n.Replace(n.example(repositoryManual, "location: /mnt"), "14d", "14d, verify: off"))
	n.Signal(syscall.SIGHUP, n.Hosts...)
	n.enter(first, `timeout 120 sh -c 'until [ $(gausskit status | grep -c "^ *m[1-3] .*restart pending") = 3 ]; do sleep 1; done'`)
	n.enter(first, n.example(repositoryManual, "--pending"))
	primary := n.awaitFullRedundancy()
	n.sees(primary, "gausskit sql 'SHOW ssl'", " on")
	n.awaitBackups(1)
	n.healthy(n.Hosts...)

	n.enter(first, "! cat /dev/zero >/mnt/backup/filler")
	n.query("CREATE TABLE steps (); SELECT pg_switch_wal()")
	n.awaitAlarm("the repository is full")
	absent := n.Others(primary)[1]
	n.Stop(syscall.SIGTERM, absent)
	for i := range 30 {
		n.MustRun(n.Command(primary, "sql", fmt.Sprintf("CREATE TABLE t%d (); SELECT pg_switch_wal()", i)))
		n.Until("room for more WAL", func() bool { return diskspace.WAL(primary.Data).Free > 50<<20 })
	}
	n.AwaitOutput(first, 0, "archive-failing", "status")
	n.enter(first, "rm /mnt/backup/filler")
	n.Start(absent)
	if a := n.awaitBackups(2); len(a.Periods) != 2 {
		t.Errorf("the list has the periods %v, want one before the gap and one after it", a.Periods)
	}
	if n.healthy(n.Hosts...); n.awaitFullRedundancy() != primary {
		t.Error("the primary has changed")
	}

	n.PowerOff(n.Hosts...)
	for _, h := range n.Hosts {
		n.enter(h, "rm -r /var/lib/gausskit/data.*; find /var/lib/gausskit/data -mindepth 1 -delete")
	}
	before := n.fingerprint("/mnt/backup")
	n.Boot(n.Hosts...)
	n.awaitAlarm("another cluster of this name")
	if n.Expect(n.awaitFullRedundancy(), 1, "another cluster", "backup"); n.fingerprint("/mnt/backup") != before {
		t.Error("a new database has changed the repository of another")
	}
}

// TestRestoreFromADirectory takes backups on two primaries, destroys everything but the repository, and restores the
// cluster to a time.
func TestRestoreFromADirectory(t *testing.T) {
	fixture.EachEngine(t, newNewcomer, (*newcomer).restoreFromDirectory)
}

func (n *newcomer) restoreFromDirectory() {
	first := n.Hosts[0]
	// openGauss tracks changes, and responds to pg_cbm_rotate_file, only once in each checkpoint interval.
	n.startWithRepository("server: {parameters: {archive_timeout: 20" + fixture.ForEngine(n.Engine, "", ", incremental_checkpoint_timeout: 3") + "}}")
	n.AwaitOutput(first, 0, "\nverified", "status")
	n.addKeys(withoutVerification)
	n.Signal(syscall.SIGHUP, n.Hosts...)
	n.ChangeTables()
	if n.IsOpenGauss() {
		n.recycleChangeTracking()
	}
	n.enter(first, "gausskit switchover")
	n.ChangeTables()
	count := len(n.awaitBackups(1).Backups)
	n.WriteFile(n.Path("values"), "{parameters: {work_mem: 9MB}, access: []}", 0o644)
	n.enter(first, "gausskit edit-config --server --yes --file "+n.Path("values"))
	if backups := n.awaitEndOfBackups(count + 1).Backups; backups[count].Omitted != "" {
		n.Errorf("the backups are %+v, want a complete last one", backups)
	}
	n.query("INSERT INTO steps VALUES (2)")
	restored := n.ChangeTables()
	target := n.query("SELECT now()")
	n.query("INSERT INTO steps VALUES (3)")
	n.ChangeTables()
	n.awaitRecoveryPoint() // the restore needs no other switch of the WAL
	n.Expect(n.standby(), 0, "found no damage", "backup", "verify")
	if n.IsOpenGauss() { // each primary has recorded its term
		n.enter(first, "cd /mnt/backup/orders; ls terms/*; test ! -e replaced; test $(ls terms/* | wc -l) = 2")
	}

	n.loseEverything()
	for _, h := range n.Hosts {
		n.enter(h, "cd "+h.Dir+"; "+fixture.ForEngine(n.Engine, "rm -r space", "install -d -o omm -m 700 volume/far; mkdir -m 700 volume/far/lost+found"))
	}
	n.restoreToTime(target)
	n.hasSteps("1 2")
	n.ExpectTables(restored)
	n.sees(first, "gausskit sql 'SHOW work_mem'", "9MB")
	n.awaitBackups(1)
	n.sees(first, "gausskit backup list", "incremental")
	n.AwaitOutput(first, 0, "is the primary", "switchover", "--yes")
	n.CheckTables()
	if n.IsOpenGauss() { // pgBackRest does these itself
		n.expireBackups()
		n.interruptBackups()
		n.refuseIncompleteBackup()
	}
}

// awaitRecoveryPoint waits until the status vouches for all commits so far.
func (n *newcomer) awaitRecoveryPoint() {
	n.Helper()
	now := time.Now().UnixNano()
	n.Until("a later recovery point", func() bool { return n.clusterStatus(n.Hosts[0]).Backups.RecoveryPoint.Time > now })
}
