// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package hosts

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

const storePage = "deploy/store.md"

var prebuilt = flag.String("program", "", "the gausskit command for the tests of the embedded store; empty builds it") // read-only

// lab consists of three hosts that have only PostgreSQL, the gausskit binary, and the files from
// docs/deploy/store.md. host.dir represents a host's disk.
type lab struct {
	*site
	gausskit
	app  *testbed.Writer
	conn *pgx.ConnConfig
}

func newLab(t *testing.T) *lab {
	t.Helper()
	s := newHosts(t)
	if s == nil {
		return nil
	}
	dir := s.dir
	l := &lab{site: s, gausskit: gausskit{program: *prebuilt}}
	l.system = &l.gausskit
	if l.program == "" {
		l.program = fixture.Gausskit(t, dir)
	}
	must(t, os.WriteFile(filepath.Join(dir, "replication-password"), []byte("3q2+7wAAdGhlIHNlY3JldCBvZiBhbGw9\n"), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "app-password"), []byte(appPassword+"\n"), 0o600))
	for _, h := range l.hosts {
		must(t, os.Mkdir(h.dir, 0o755))
		t.Cleanup(func() {
			l.powerOff(h)
			for _, log := range []string{h.log, filepath.Join(h.dir, "data.store", "store.log")} {
				if text, err := os.ReadFile(log); err == nil && t.Failed() {
					t.Logf("%s:\n%s", log, tail(string(text)))
				}
			}
		})
	}
	l.began = time.Now()
	return l
}

// block returns the code block from the documentation that starts with the given text.
func (l *lab) block(begin string) string {
	text, err := manual(storePage, begin)
	must(l, err)
	return strings.ReplaceAll(text, "10.77.0.1", "10.77.0.") // .11 to .13 become .1 to .3
}

// write applies the given replacements and saves a host's member file.
func (l *lab) write(h *host, text string, oldNew ...string) {
	l.Helper()
	for i := 0; i < len(oldNew); i += 2 {
		if !strings.Contains(text, oldNew[i]) {
			l.Fatalf("the page's file lacks %q", oldNew[i])
		}
		text = strings.Replace(text, oldNew[i], oldNew[i+1], 1)
	}
	text = strings.NewReplacer("name: m1\n", "name: "+h.name+"\n", "address: 10.77.0.1:", "address: "+h.Addr+":",
		"/var/lib/gausskit", h.dir, "/etc/gausskit", l.dir).Replace(text)
	must(l, os.WriteFile(h.file, []byte(text), 0o600))
}

func (l *lab) memberFile() string { return l.block("cluster: orders\n") }

// storeLine returns the line of the member file that configures the store.
func (l *lab) storeLine() string {
	_, rest, _ := strings.Cut(l.memberFile(), "\nstore:")
	line, _, _ := strings.Cut(rest, "\n")
	return "store:" + line
}

func (l *lab) boot(hosts ...*host) {
	for _, h := range hosts {
		h.Plug(l.T)
		must(l, l.start(h))
	}
}

func (l *lab) powerOff(hosts ...*host) {
	for _, h := range hosts {
		h.Unplug(l.T)
	}
	for _, h := range hosts {
		h.CutPower(l.T)
		_ = h.wait() // killed
	}
}

func (l *lab) replaceDisk(h *host) {
	must(l, os.RemoveAll(h.dir))
	must(l, os.Mkdir(h.dir, 0o755))
}

// restartManager emulates systemctl restart.
func (l *lab) restartManager(h *host) {
	must(l, h.end(syscall.SIGUSR1))
	must(l, l.start(h))
}

// run runs the command on a host, and returns its output and exit code.
func (l *lab) run(h *host, args ...string) (string, int) {
	cmd := h.Command(l.Context(), l.program, append(args, "-c", h.file)...)
	out, _ := cmd.CombinedOutput() // the exit code reports any failure
	return string(out), cmd.ProcessState.ExitCode()
}

// expect runs the command once and checks its exit code and output.
func (l *lab) expect(h *host, code int, text string, args ...string) {
	l.Helper()
	out, got := l.run(h, args...)
	if got != code || !strings.Contains(out, text) {
		l.Fatalf("gausskit %s on %s: exit code %d, want %d and %q:\n%s", strings.Join(args, " "), h.name, got, code, text, out)
	}
	l.note("gausskit %s\n%s", strings.Join(args, " "), out)
}

// await reruns gausskit until it exits with the given code and prints the given text.
func (l *lab) await(h *host, code int, text string, args ...string) {
	l.Helper()
	for until := time.Now().Add(patience); ; testbed.Wait(l.Context(), 500*time.Millisecond) {
		out, got := l.run(h, args...)
		if got == code && strings.Contains(out, text) {
			return
		}
		if time.Now().After(until) {
			l.Fatalf("gausskit %s on %s: exit code %d, want %d and %q:\n%s", strings.Join(args, " "), h.name, got, code, text, out)
		}
	}
}

func (l *lab) store(h *host) (r control.Report) {
	l.Helper()
	out, _ := l.run(h, "store", "status", "-o", "json")
	must(l, json.Unmarshal([]byte(out), &r))
	return r
}

// healthy waits until the store has three voters and the given members have no alarms.
func (l *lab) healthy(members ...*host) {
	l.Helper()
	l.await(members[0], 0, "3 of 3 voters", "store", "status", "--check")
	l.replicating(members...)
}

func (l *lab) replicating(members ...*host) {
	l.Helper()
	databases := &site{T: l.T, hosts: members}
	databases.whole()
	l.await(members[0], 0, "", "status", "--check")
}

// startWriter starts an application that is configured with all members and finds the primary
// itself.
func (l *lab) startWriter(members ...*host) {
	var addrs []string
	for _, h := range members {
		addrs = append(addrs, h.Addr+":5432")
	}
	var err error
	l.conn, err = pgx.ParseConfig("postgres://app@" + strings.Join(addrs, ",") + "/orders?sslmode=disable&target_session_attrs=read-write&connect_timeout=1")
	must(l, err)
	l.conn.Password = appPassword
	l.ask(l.conn, func(conn *pgx.Conn) error {
		_, err := conn.Exec(l.Context(), "CREATE TABLE IF NOT EXISTS "+table+" (n bigint PRIMARY KEY)")
		return err
	})
	l.app = &testbed.Writer{
		To:     testbed.NewLoyalClient(l.conn, table, nil, func() time.Duration { return time.Since(l.began) }),
		Ledger: testbed.NewLedger(), Pace: 20 * time.Millisecond, Rest: 50 * time.Millisecond, Limit: 4 * time.Second,
		Acknowledged: func(_ testbed.Ack, gap time.Duration) {
			if gap >= time.Second {
				l.note("writes resumed after %.1f s", gap.Seconds())
			}
		},
	}
	ctx, stop := context.WithCancel(l.Context())
	var writing sync.WaitGroup
	writing.Go(func() { l.app.Write(ctx) })
	l.Cleanup(func() {
		stop()
		writing.Wait()
	})
	l.verify("the application started")
}

// verify waits for a new commit, and checks that every acknowledged row exists.
func (l *lab) verify(after string) {
	l.Helper()
	if err := l.taken(l.app); err != nil {
		out, _ := l.run(l.hosts[0], "status")
		l.Fatalf("%s: the check of the application's writes failed: %v\n%s", after, err, out)
	}
	acks := l.app.Ledger.Snapshot()
	if lost := l.app.Ledger.Compare(acks, l.rows(l.conn)); len(lost) > 0 {
		l.Fatalf("%s: %d of %d acknowledged rows are lost", after, len(lost), len(acks))
	}
	l.note("%s: all %d acknowledged rows exist", after, len(acks))
}

// create starts the documented three-member cluster and the application.
func (l *lab) create(oldNew ...string) {
	for _, h := range l.hosts {
		l.write(h, l.memberFile(), oldNew...)
	}
	l.boot(l.hosts...)
	l.replicating(l.hosts...)
	l.startWriter(l.hosts...)
}

// runs reports whether a process exists and is not a zombie.
func runs(pid int) bool {
	_, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid))
	return err == nil
}
