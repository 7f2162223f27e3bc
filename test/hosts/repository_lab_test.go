// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/fakeclock"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// shareLab has a cluster that backs up to a shared directory, and a spare host for restores. Each host has its own
// clock, and mounts the directory in its own mount namespace.
type shareLab struct {
	*lab
	spare             *host
	share, mountPoint string
	serverKeys        []string
	clocks            map[*host]*fakeclock.Clock
	namespaces        map[*host]*fixture.Process // see namespace
	mounted           map[*host]bool
	copies            int // calls of freeze
}

const (
	archiveTimeout = 6 * time.Second
	fileServer     = "files" // the lab's directory with the share and its copies
)

var promisedLag = flag.Duration("promised-lag", 0, "the age of the recovery point that a -program before 0.6.0 promises, such as 20s, since it states none") // read-only

// newShareLab starts a cluster and its application, and waits for the first backup. Like newLab, it may return nil.
func newShareLab(t *testing.T, members int, repositoryKeys string, serverKeys ...string) *shareLab {
	s := newShareHosts(t, members, fixture.PostgreSQL)
	if s == nil {
		return nil
	}
	s.serverKeys = serverKeys
	s.startMembers(repositoryKeys)
	s.startWriter(s.Hosts...)
	return s
}

// newShareHosts returns a lab on which nothing runs yet. Like newLab, it may return nil.
func newShareHosts(t *testing.T, members int, e fixture.Engine) *shareLab {
	fixture.Programs(t, "unshare")
	if e == fixture.PostgreSQL {
		fixture.Programs(t, "pgbackrest")
	}
	l := newLabOf(t, members+1)
	if l == nil {
		return nil
	}
	l.Use(e)
	l.Backoff, l.Pause = 500*time.Millisecond, 300*time.Millisecond
	s := &shareLab{lab: l, share: l.Path(fileServer + "/share"), mountPoint: l.Path("mnt"),
		clocks: map[*host]*fakeclock.Clock{}, namespaces: map[*host]*fixture.Process{}, mounted: map[*host]bool{}}
	s.MustRun(exec.CommandContext(s.Context(), "install", "-d", "-o", e.User(), s.share, s.mountPoint))
	for _, h := range s.Hosts {
		s.clocks[h], s.mounted[h] = fakeclock.New(t), true
	}
	s.Launch = func(h *host) *exec.Cmd { return s.on(h, s.Program, "member", "-c", h.File) }
	s.spare, s.Hosts = s.Hosts[members], s.Hosts[:members]
	s.Cleanup(func() { s.PowerOff(s.spare) })
	return s
}

// startMembers creates the cluster, and waits for its first backup.
func (s *shareLab) startMembers(repositoryKeys string) {
	for _, h := range s.Hosts {
		s.configure(h, s.Hosts, "http: {openRead: true}\nbackupRepository: {location: "+s.mountPoint+", "+repositoryKeys+"}\n")
	}
	s.Boot(s.Hosts...)
	s.awaitPoint("the first backup", time.Now())
}

// configure writes a member file that ends with the given text.
func (s *shareLab) configure(h *host, peers []*host, more string) {
	var list []string
	for _, peer := range peers {
		list = append(list, peer.Name+"="+peer.Addr)
	}
	server := fmt.Sprintf("server: {parameters: {archive_timeout: %v, shared_buffers: %s, max_prepared_transactions: 10}, "+
		"env: {LD_PRELOAD: {env: LD_PRELOAD}, GAUSSKIT_FAKE_CLOCK: {env: GAUSSKIT_FAKE_CLOCK}}, ", archiveTimeout, fixture.ForEngine(s.Engine, "16MB", "64MB"))
	for _, key := range s.serverKeys {
		server += key + ", "
	}
	edits := []string{s.storeLine(), "store: {embedded: {peers: [" + strings.Join(list, ", ") + "]}}", "server: {", server, "settings:\n", patientSettings}
	if len(peers) == 1 {
		edits = append(edits, "{k: 1, quorum: true}", "{k: 0}")
	}
	s.write(h, s.memberFile()+more, append(edits, s.engineEdits(fixture.Without(peers, h))...)...)
}

// namespace returns the ID of a process with a host's mounts. After a power loss, it creates them again, as a boot does.
func (s *shareLab) namespace(h *host) string {
	s.Helper()
	if s.namespaces[h] == nil {
		ready := h.Dir + ".unshared"
		s.Must(os.RemoveAll(ready))
		const script = `! "$1" || mount --bind "$2" "$3"; touch "$0"; exec sleep infinity`
		unshare := h.Command(context.Background(), "unshare", "-m", "sh", "-ec", script, ready, strconv.FormatBool(s.mounted[h]), s.share, s.mountPoint)
		s.namespaces[h] = s.Spawn(unshare, s.Path("unshare.log"))
		s.Await("a mount namespace", func() error { _, err := os.Stat(ready); return err })
	}
	return strconv.Itoa(s.namespaces[h].Process.Pid)
}

// PowerOff also ends the hosts' mount namespaces.
func (s *shareLab) PowerOff(hosts ...*host) {
	s.Helper()
	s.lab.PowerOff(hosts...)
	for _, h := range hosts {
		delete(s.namespaces, h)
	}
}

// on returns a command that has a host's network, mounts and clock.
func (s *shareLab) on(h *host, words ...string) *exec.Cmd {
	cmd := h.Machine.Command(context.Background(), "nsenter", append([]string{"-m", "-i", "-t", s.namespace(h), "--"}, words...)...)
	cmd.Env = append(cmd.Environ(), s.clocks[h].Env()...)
	return cmd
}

// expect runs the command on a host. It must exit with the given code and print the given text.
func (s *shareLab) expect(h *host, code int, text string, args ...string) string {
	s.Helper()
	out, got := fixture.Result(s.on(h, slices.Concat([]string{s.Program}, args, []string{"-c", h.File})...))
	s.Note("%s$ gausskit %s\n%s", h.Addr, strings.Join(args, " "), out)
	if got != code || !strings.Contains(strings.Join(strings.Fields(out), " "), text) {
		s.Fatalf("the exit code is %d, want %d and %q", got, code, text)
	}
	return out
}

func (s *shareLab) shell(script string) string {
	s.Helper()
	cmd := exec.CommandContext(s.Context(), "sh", "-ec", script)
	cmd.Dir = s.share + "/orders"
	return strings.TrimSpace(s.MustRun(cmd))
}

func (s *shareLab) mount(h *host, mounted bool) {
	s.Helper()
	switch {
	case s.mounted[h] == mounted:
	case mounted:
		s.MustRun(s.on(h, "mount", "--bind", s.share, s.mountPoint))
	default:
		s.MustRun(s.on(h, "umount", "-l", s.mountPoint))
	}
	s.mounted[h] = mounted
}

// check runs "status --check", and returns the recovery point of the same answer. That is zero if there is none.
func (s *shareLab) check() (point time.Time, passes bool) {
	cmd := s.Command(s.Hosts[0], "status", "--check", "-o", "json")
	out, err := cmd.Output()
	var status ha.ClusterStatus
	switch {
	case json.Unmarshal(out, &status) != nil:
	case status.Backups.RecoveryPoint.Time != 0:
		point = time.Unix(0, status.Backups.RecoveryPoint.Time)
	case *promisedLag > 0 && status.Backups.Last != 0:
		point = time.Now().Add(-*promisedLag)
	}
	return point, err == nil
}

// awaitPoint waits until the check passes with a recovery point after a time, and returns that point.
func (s *shareLab) awaitPoint(what string, after time.Time) (point time.Time) {
	s.Helper()
	s.Until("a healthy status with a recovery point after "+what, func() (passes bool) {
		point, passes = s.check()
		return passes && point.After(after)
	})
	return point
}

func (s *shareLab) backups() []member.StoredBackup {
	s.Helper()
	return s.backupsOf(s.Hosts[0])
}

func (s *shareLab) backupsOf(h *host) []member.StoredBackup {
	s.Helper()
	var list member.BackupList
	s.Must(json.Unmarshal([]byte(s.MustRun(s.on(h, s.Program, "backup", "list", "-o", "json", "-c", h.File))), &list))
	return list.Archives[0].Backups
}

// freeze copies the repository, as if all hosts were lost now. The backups come first, because they need WAL. The copy
// has no locks of gs_probackup, whose processes are still running.
func (s *shareLab) freeze() (dir string) {
	s.copies++
	dir = s.Path(fmt.Sprint(fileServer, "/frozen", s.copies))
	const script = `cd "$0/orders"; rm -rf "$1"; install -d -o "$2" "$1" "$1/orders"; cp -al $3 "$1/orders"; rm -f "$1"/orders/backups/*/*/backup.pid`
	parts := fixture.ForEngine(s.Engine, "backup archive", "backups wal")
	s.Await("a copy of the repository", func() error {
		return exec.CommandContext(s.Context(), "sh", "-ec", script, s.share, dir, s.Engine.User(), parts).Run() // a file may have expired meanwhile
	})
	return dir
}

// wantRestored restores a repository on the spare host, and checks the result with awaitRestored.
func (s *shareLab) wantRestored(repository, restoreKeys string, upTo time.Time) {
	s.Helper()
	s.prepareSpare(repository, restoreKeys)
	s.Boot(s.spare)
	defer s.PowerOff(s.spare)
	s.awaitRestored(upTo)
}

// prepareSpare gives the spare host an empty disk, and a member file that restores a repository.
func (s *shareLab) prepareSpare(repository, restoreKeys string) {
	s.Helper()
	h := s.spare
	s.PowerOff(h) // its mounts refer to the old disk
	s.replaceDisk(h)
	if s.IsOpenGauss() {
		s.FormatVolumes(h)
	}
	s.configure(h, []*host{h}, "  restore: {cluster: orders, repository: {location: "+repository+"}"+restoreKeys+"}\n")
	s.AddLog(h.Data + ".run/restore.log")
}

// awaitRestored waits for the restore on the spare host, and returns its last row. The result must have the rows that were
// acknowledged before a time, and must be a state that the database has had: it has every acknowledged row before its last one.
func (s *shareLab) awaitRestored(upTo time.Time) (last int64) {
	s.Helper()
	h := s.spare
	s.Until("the restore", func() bool { return s.says(h, "/primary") })
	s.InSession(s.connTo(h), func(conn *pgx.Conn) error { return testbed.RollBackPrepared(s.Context(), conn) })
	rows := s.Rows(testbed.NewLoyalClient(s.connTo(h), table, nil, s.Now))
	last, needed := slices.Max(append(rows, 0)), 0
	for _, ack := range s.app.Ledger.Snapshot() {
		at := s.timeOf(ack)
		if at.Before(upTo) {
			needed++
		}
		if _, restored := slices.BinarySearch(rows, ack.N); !restored && (at.Before(upTo) || ack.N < last) {
			s.Fatalf("the restore ends with row %d, and lacks row %d, which was acknowledged at %v; want all up to %v", last, ack.N, at, upTo)
		}
	}
	s.Note("restored %d rows, which include the %d from before %s", len(rows), needed, upTo.Format(time.StampMilli))
	return last
}

// timeOf returns when a row was acknowledged.
func (s *shareLab) timeOf(ack testbed.Ack) time.Time { return s.Began().Add(ack.When.To) }
