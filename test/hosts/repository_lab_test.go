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
	namespaces        map[*host]string // the ID of a process in each
	mounted           map[*host]bool
}

const archiveTimeout = 6 * time.Second

var promisedLag = flag.Duration("promised-lag", 0, "the age of the recovery point that a -program before 0.6.0 promises, such as 20s, since it states none") // read-only

// newShareLab starts a cluster and its application, and waits for the first backup. Like newLab, it may return nil.
func newShareLab(t *testing.T, members int, repositoryKeys string, serverKeys ...string) *shareLab {
	bin := fixture.Postgres(t)
	fixture.Programs(t, "pgbackrest", "unshare")
	network := fixture.NewNetwork(t, members+1)
	if network == nil {
		return nil
	}
	t.Setenv("PATH", os.Getenv("PATH")+":"+bin.Dir)
	network.Backoff, network.Pause = 500*time.Millisecond, 300*time.Millisecond
	s := &shareLab{lab: &lab{Lab: network, system: gausskit{}}, share: network.Path("share"), mountPoint: network.Path("mnt"), serverKeys: serverKeys,
		clocks: map[*host]*fakeclock.Clock{}, namespaces: map[*host]string{}, mounted: map[*host]bool{}}
	s.Build(*prebuilt)
	s.Explain = func() string { out, _ := s.Gausskit(s.Hosts[0], "status"); return out }
	s.WriteFile(s.Path("replication-password"), "3q2+7wAAdGhlIHNlY3JldCBvZiBhbGw9\n", 0o600)
	s.WriteFile(s.Path("app-password"), appPassword+"\n", 0o600)
	s.MustRun(exec.CommandContext(s.Context(), "install", "-d", "-o", "postgres", s.share, s.mountPoint))
	for _, h := range s.Hosts {
		s.clocks[h] = fakeclock.New(t)
		ready := h.Dir + ".unshared"
		unshare := exec.CommandContext(context.Background(), "unshare", "-m", "sh", "-c", `touch "$0"; exec sleep infinity`, ready)
		holder := s.Spawn(unshare, s.Path("unshare.log"))
		s.Await("a mount namespace", func() error { _, err := os.Stat(ready); return err })
		s.namespaces[h] = strconv.Itoa(holder.Process.Pid)
		s.mount(h, true)
	}
	s.Launch = func(h *host) *exec.Cmd { return s.on(h, s.Program, "member", "-c", h.File) }
	s.spare, s.Hosts = s.Hosts[members], s.Hosts[:members]
	s.Cleanup(func() { s.PowerOff(s.spare) })
	for _, h := range s.Hosts {
		s.configure(h, s.Hosts, "http: {openRead: true}\nbackupRepository: {location: "+s.mountPoint+", "+repositoryKeys+"}\n")
	}
	s.Boot(s.Hosts...)
	s.awaitPoint("the first backup", time.Now())
	s.startWriter(s.Hosts...)
	return s
}

// configure writes a member file that ends with the given text.
func (s *shareLab) configure(h *host, peers []*host, more string) {
	var list []string
	for _, peer := range peers {
		list = append(list, peer.Name+"="+peer.Addr)
	}
	server := fmt.Sprintf("server: {parameters: {archive_timeout: %v, shared_buffers: 16MB}, "+
		"env: {LD_PRELOAD: {env: LD_PRELOAD}, GAUSSKIT_FAKE_CLOCK: {env: GAUSSKIT_FAKE_CLOCK}}, ", archiveTimeout)
	for _, key := range s.serverKeys {
		server += key + ", "
	}
	edits := []string{s.storeLine(), "store: {embedded: {peers: [" + strings.Join(list, ", ") + "]}}", "server: {", server, "settings:\n", patientSettings}
	if len(peers) == 1 {
		edits = append(edits, "{k: 1, quorum: true}", "{k: 0}")
	}
	s.write(h, s.memberFile()+more, edits...)
}

// on returns a command that has a host's network, mounts and clock.
func (s *shareLab) on(h *host, words ...string) *exec.Cmd {
	cmd := h.Command(context.Background(), "nsenter", append([]string{"-m", "-t", s.namespaces[h], "--"}, words...)...)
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
	var list member.BackupList
	s.Must(json.Unmarshal([]byte(s.MustRun(s.on(s.Hosts[0], s.Program, "backup", "list", "-o", "json", "-c", s.Hosts[0].File))), &list))
	return list.Archives[0].Backups
}

// freeze copies the repository, as if all hosts were lost now. The backups come first, because they need WAL.
func (s *shareLab) freeze() (dir string) {
	dir = s.Path("frozen")
	s.Await("a copy of the repository", func() error {
		const script = `rm -rf "$1"; install -d -o postgres "$1" "$1/orders"; cp -al "$0/orders/backup" "$0/orders/archive" "$1/orders"`
		return exec.CommandContext(s.Context(), "sh", "-ec", script, s.share, dir).Run() // a file may have expired meanwhile
	})
	return dir
}

// wantRestored restores a repository on the spare host. The result must have the rows that were acknowledged before a time,
// and must be a state that the database has had: it has every acknowledged row before its last one.
func (s *shareLab) wantRestored(repository, restoreKeys string, upTo time.Time) {
	s.Helper()
	h, began := s.spare, time.Now().Add(-s.Now())
	s.replaceDisk(h)
	s.configure(h, []*host{h}, "  restore: {cluster: orders, repository: {location: "+repository+"}"+restoreKeys+"}\n")
	s.AddLog(h.Data + ".run/restore.log")
	s.Boot(h)
	defer s.PowerOff(h)
	s.Until("the restore", func() bool { return s.says(h, "/primary") })
	rows := s.Rows(testbed.NewLoyalClient(s.connTo(h), table, nil, s.Now))
	last, needed := slices.Max(append(rows, 0)), 0
	for _, ack := range s.app.Ledger.Snapshot() {
		at := began.Add(ack.When.To)
		if at.Before(upTo) {
			needed++
		}
		if _, restored := slices.BinarySearch(rows, ack.N); !restored && (at.Before(upTo) || ack.N < last) {
			s.Fatalf("the restore ends with row %d, and lacks row %d, which was acknowledged at %v; the recovery point is %v", last, ack.N, at, upTo)
		}
	}
	s.Note("restored %d rows, which include the %d from before %s", len(rows), needed, upTo.Format(time.StampMilli))
}
