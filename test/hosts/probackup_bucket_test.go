// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/s3test"
	"github.com/gausskit/gausskit/test/fixture"
)

// gaussBucket is an openGauss cluster whose hosts share only a bucket.
type gaussBucket struct {
	*newcomer
	s3 *s3test.Server
}

// configure adds the manual's repository to the member files, and saves its keys.
func (g gaussBucket) configure(endpoint, secretKey string) {
	keys := g.Replace(g.example(repositoryManual, "s3://"), "https://s3.example.com", endpoint+"\n    ca: "+g.s3.CA)
	g.addKeys(g.Replace(keys, "14d", "14d\n  verify: off"))
	for name, value := range map[string]string{"s3-access-key": s3test.AccessKey, "s3-secret-key": secretKey, "s3-reader-key": s3test.ReaderKey} {
		g.WriteFile(g.Path(name), value, 0o600)
		for _, h := range g.Hosts {
			g.enter(h, "install -o omm -m 600 "+g.Path(name)+" /etc/gausskit/secrets")
		}
	}
}

// nextSecond waits for the next whole second, and returns it.
func (g gaussBucket) nextSecond() string {
	at := time.Now().Truncate(time.Second).Add(time.Second)
	g.Until("the chosen second", func() bool { return time.Now().After(at) })
	return at.UTC().Format(time.RFC3339)
}

func (g gaussBucket) hasNothingStaged() {
	g.Helper()
	for _, h := range g.Hosts {
		if left, _ := filepath.Glob(h.Dir + "/lib/*/gausskit-orders-*"); len(left) > 0 {
			g.Errorf("%s keeps %v, want no local copy of a backup", h.Name, left)
		}
	}
}

// TestOpenGaussIsRestoredFromS3 takes a full and an incremental backup with a failover between them, destroys everything
// but the bucket, and restores to a chosen second. It then restores in place, with the WAL of that failover.
func TestOpenGaussIsRestoredFromS3(t *testing.T) {
	s3test.Program(t)
	t.Setenv("PATH", os.Getenv("PATH")+":"+filepath.Dir(s3test.Rclone(t)))
	fixture.OnOpenGauss(t, newNewcomer, restoreOpenGaussFromS3)
}

func restoreOpenGaussFromS3(n *newcomer) {
	const address = "10.77.0.254"
	g := gaussBucket{n, s3test.Start(n.T, n.Path("s3"), address)}
	g.Timeout = 8 * time.Minute // a restore downloads every file
	first := g.Hosts[0]
	closed, err := freeport.Take(1)
	g.Must(err)
	g.writeFiles("")
	g.start()
	for _, h := range g.Hosts {
		g.enter(h, "cd /var/lib/gausskit/data; install -d -o omm empty; install -o omm -m 750 PG_VERSION program")
	}
	g.configure(fmt.Sprintf("https://%s:%d", address, closed[0]), s3test.SecretKey)
	g.Signal(syscall.SIGHUP, g.Hosts...)
	g.AwaitOutput(first, 0, "the repository is unreachable", "status")
	g.s3.Await(n.T)
	g.configure(g.s3.Endpoint, "mistyped")
	g.Signal(syscall.SIGHUP, g.Hosts...)
	g.AwaitOutput(first, 0, "the credentials are wrong", "status")
	g.configure(g.s3.Endpoint, s3test.SecretKey)
	g.AwaitOutput(first, 0, "\nbackup", "status")

	g.ChangeTables()
	former := g.awaitFullRedundancy()
	g.PowerOff(former)
	g.wholeAmong(g.Others(former))
	g.Boot(former)
	afterFailover := g.ChangeTables()
	earlier := g.nextSecond()
	g.ChangeTables()
	g.sees(g.awaitFullRedundancy(), "gausskit backup", "backed up")
	g.nextSecond() // the end of a backup is rounded up
	want := g.ChangeTables()
	target := g.nextSecond()
	g.ChangeTables()
	changed := time.Now().UnixNano()
	g.sees(g.standby(), "gausskit backup verify", "found no damage")
	g.Until("a later recovery point", func() bool { return g.clusterStatus(first).Backups.RecoveryPoint.Time > changed })
	if status := g.enter(first, "gausskit status"); strings.Contains(status, "backup-failed") {
		g.Error("the status has backup-failed, want it cleared")
	}
	g.hasNothingStaged()

	g.loseEverything()
	for _, h := range g.Hosts {
		g.enter(h, "rm -r /etc/gausskit/*")
		h.Plug(n.T)
	}
	g.writeFiles("")
	g.configure(g.s3.Endpoint, s3test.SecretKey)
	source := g.backupList().Archives[0]
	if b := source.Backups; len(source.Periods) != 1 || len(b) != 2 || !b[0].Full || b[1].Full {
		g.Errorf("the archive is %+v, want one period, with a full and an incremental backup", source)
	}
	g.addKeys(fmt.Sprintf("setup: {restore: {time: '%s', repository: {location: 's3://backups/production', s3: {endpoint: '%s', ca: %s, "+
		"accessKey: {file: /etc/gausskit/secrets/s3-reader-key}, secretKey: {file: /etc/gausskit/secrets/s3-secret-key}}}}}", target, g.s3.Endpoint, g.s3.CA))
	g.Boot(g.Hosts...)
	g.ExpectTables(want)
	g.enter(g.awaitFullRedundancy(), "cd /var/lib/gausskit/data; test -d empty; test $(stat -c %a program) = 750")
	g.AwaitOutput(first, 0, "\nbackup", "status")
	if all := g.backupList().Archives; len(all) != 2 || fmt.Sprint(all[0]) != fmt.Sprint(source) {
		g.Errorf("the repository has %v, want the unchanged %v and a new archive", all, source)
	}
	g.hasNothingStaged()

	g.sees(g.standby(), fmt.Sprintf("gausskit restore --yes --timeout=%v --to %s", g.Timeout, earlier), "restored up to")
	g.ExpectTables(afterFailover)
}
