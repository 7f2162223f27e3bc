// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux && long

package members

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/test/fixture"
)

// withRepository starts two members that back up to a directory, and waits for the first backup.
func withRepository(t *testing.T) (s *site, primary *host) {
	t.Helper()
	fixture.Postgres(t)
	fixture.Programs(t, "pgbackrest")
	s = emptySite(t)
	s.Build("")
	t.Setenv("APP_PASSWORD", "of the app")
	s.WriteFile(s.Path("password"), "between members\n", 0o600)
	s.Must(os.Mkdir(s.Path("share"), 0o700))
	s.Must(os.Chmod(s.Path("share"), 0o777))
	ports, err := freeport.Take(4)
	s.Must(err)
	for i := range 2 {
		h := s.AddLocalHost(ports[i])
		text := fmt.Sprintf(configuration, h, h.Address(), h.Data, s.store.Endpoints()[0], s.Path("password"), "ttl: 30s", h.Dir+".roles", ports[i+2])
		s.Configure(h, text+"backupRepository: {location: "+s.Path("share")+", retention: 7d, verify: off}\n")
	}
	s.openAdmin(s.Hosts[0])
	s.Start(s.Hosts...)
	s.AwaitStatus(s.admin, "the first backup", func(status ha.ClusterStatus) bool { return status.Backups.Last != 0 })
	return s, s.primary(nil, 1)
}

func (s *site) sql(h *host, statement string) string {
	s.Helper()
	return strings.TrimSpace(s.MustRun(s.Command(h, "sql", statement)))
}

func TestBackupWithABadPageIsUnusable(t *testing.T) {
	s, primary := withRepository(t)
	s.sql(primary, "CREATE TABLE big AS SELECT n, repeat('x', 500) FROM generate_series(1, 30000) n")
	s.sql(primary, "CHECKPOINT")
	_, file, _ := strings.Cut(s.sql(primary, "SELECT pg_relation_filepath('big')"), "base/")
	file = "base/" + strings.Fields(file)[0]
	table, err := os.OpenFile(filepath.Join(primary.Data, file), os.O_WRONLY, 0)
	s.Must(err)
	_, err = table.WriteAt([]byte("damaged"), 1001*8192+4000)
	s.Must(err)
	s.Must(table.Close())

	s.Expect(primary, 4, file, "backup", "--full")
	s.AwaitStatus(s.admin, "an alarm that names "+file, alarmSays(file))
	s.Expect(primary, 7, "backup-unusable", "status", "--check")
	s.Expect(primary, 0, "has damaged pages", "backup", "list")
	s.Expect(primary, 4, file, "backup") // an incremental backup inherits the page
	s.Expect(s.Others(primary)[0], 7, file, "backup", "verify")

	s.sql(primary, "DROP TABLE big")
	s.sql(primary, "CHECKPOINT")
	s.Expect(primary, 0, "backed up", "backup")
	s.Expect(primary, 0, "verified", "backup", "verify")
	s.awaitAlarm(ha.AlarmBackupUnusable, false)
}

// TestEmptyMountPointGetsNoSecondRepository hides the repository, as the loss of a mount does.
func TestEmptyMountPointGetsNoSecondRepository(t *testing.T) {
	s, primary := withRepository(t)
	home, hidden := s.Path("share/orders"), s.Path("hidden")
	awaitAlarmOfPrimary := func() {
		s.Signal(syscall.SIGHUP, s.Hosts...) // the members then read the repository
		s.AwaitStatus(s.admin, "the primary's alarm", func(status ha.ClusterStatus) bool {
			for _, m := range status.Members {
				if _, raised := m.Status.Warnings.Get("backup-failed"); raised && m.Name == status.Primary {
					return alarmSays("does not find the cluster's backups")(status)
				}
			}
			return false
		})
	}
	s.Must(os.Rename(home, hidden))
	s.sql(primary, "CREATE TABLE during (); SELECT pg_switch_wal()")
	awaitAlarmOfPrimary()
	s.Expect(primary, 3, "--start-over", "backup", "--full")
	if _, err := os.Stat(home); err == nil {
		t.Fatalf("a second repository was created:\n%s", s.MustRun(exec.CommandContext(t.Context(), "find", home)))
	}

	s.Must(os.Rename(hidden, home))
	s.Signal(syscall.SIGHUP, s.Hosts...)
	s.awaitAlarm("backup-failed", false)
	s.Await("an archive without a gap", func() error { return s.Command(primary, "backup", "verify").Run() })

	s.Must(os.Rename(home, hidden))
	awaitAlarmOfPrimary()
	s.Expect(primary, 0, "backed up", "backup", "--start-over")
	s.awaitAlarm("backup-failed", false)
}
