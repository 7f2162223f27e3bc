// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package lint_test

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/host/freeport"
)

// realServer is one data directory of the openGauss in GAUSSHOME.
type realServer struct {
	dir   string
	owner *syscall.Credential // nil unless the test runs as root
	ports []int               // the first is for SQL
}

func newRealServer(t *testing.T) *realServer {
	t.Helper()
	if os.Getenv("GAUSSHOME") == "" {
		t.Skip("needs a real server in GAUSSHOME")
	}
	dir, err := os.MkdirTemp("", "lint") // another user cannot enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	s := &realServer{dir: dir}
	if os.Geteuid() == 0 {
		u, err := user.Lookup("omm")
		if err != nil {
			t.Skipf("needs a user other than root: %v", err)
		}
		uid, _ := strconv.Atoi(u.Uid)
		gid, _ := strconv.Atoi(u.Gid)
		s.owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		if err := os.Chown(dir, uid, gid); err != nil {
			t.Fatal(err)
		}
	}
	if s.ports, err = freeport.Take(4, 1); err != nil {
		t.Fatal(err)
	}
	if banner, err := s.command(t.Context(), "gaussdb", "--version").Output(); !strings.Contains(string(banner), " 6.0.2 ") {
		t.Skipf("no starts are recorded for %s (error %v)", banner, err)
	}
	if err := os.WriteFile(filepath.Join(dir, "password"), []byte("Lint@Test2026\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := s.command(t.Context(), "gs_initdb", "-D", filepath.Join(dir, "db"), "--nodename=m1", "--pwfile=password").CombinedOutput(); err != nil {
		t.Fatalf("gs_initdb: %v\n%s", err, out)
	}
	return s
}

func (s *realServer) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	home := os.Getenv("GAUSSHOME")
	cmd := exec.CommandContext(ctx, filepath.Join(home, "bin", name), args...)
	cmd.Dir = s.dir
	cmd.Env = []string{"GAUSSHOME=" + home, "LD_LIBRARY_PATH=" + home + "/lib", "PATH=" + home + "/bin:/usr/bin:/bin", "GAUSSLOG=" + s.dir, "HOME=" + s.dir}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.owner, Pdeathsig: syscall.SIGQUIT}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGQUIT) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}

func (s *realServer) write(t *testing.T, f files) {
	t.Helper()
	for path, text := range f {
		_ = os.Remove(filepath.Join(s.dir, path+".bak")) // the server may fall back on this copy, if there is one
		if err := os.WriteFile(filepath.Join(s.dir, path), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// run starts the server with the files. If its log shows the awaited text, run calls the function and
// stops the server.
func (s *realServer) run(t *testing.T, f files, await string, running func(), args ...string) (seen bool, log string) {
	t.Helper()
	s.write(t, f)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for _, setting := range []string{"listen_addresses=127.0.0.1", fmt.Sprint("port=", s.ports[0]), "unix_socket_directory=" + s.dir,
		"logging_collector=off", "log_min_messages=warning", "shared_buffers=64MB", "cstore_buffers=16MB", "fsync=off"} {
		args = append(args, "-c", setting)
	}
	cmd := s.command(ctx, "gaussdb", append(args, "-D", filepath.Join(s.dir, "db"))...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		log += lines.Text() + "\n"
		if !seen && strings.Contains(lines.Text(), await) {
			seen = true
			running()
			cancel()
		}
	}
	if err := cmd.Wait(); !seen && ctx.Err() != nil {
		t.Fatalf("the server has neither exited nor logged %q (%v):\n%s", await, err, log)
	}
	return seen, log[max(0, len(log)-1500):]
}

const ready = "database system is ready to accept"

// answers reports whether the server answers a request for TLS from a loopback address.
func answers(t *testing.T, from string, port int) bool {
	t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	c, err := dialer.DialContext(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		t.Errorf("cannot connect from %s: %v", from, err)
		return false
	}
	defer c.Close()
	_, _ = c.Write([]byte{0, 0, 0, 8, 4, 210, 22, 47}) // the read below reports a closed connection
	reply := make([]byte, 1)
	_, err = c.Read(reply)
	return err == nil && reply[0] == 'N'
}

// TestServerGivesRecordedStarts checks starts.tsv, and the effects that lint predicts for a running server.
func TestServerGivesRecordedStarts(t *testing.T) {
	s := newRealServer(t)
	t.Run("starts", func(t *testing.T) {
		accepted := trial{starts: true, kind: "rule"} // one start proves all these rules
		check := func(c trial) {
			if started, log := s.run(t, c.files(), ready, func() {}); started != c.starts {
				t.Errorf("the server starts: %t, want %t, with %s\n%s", started, c.starts, c.text, log)
			}
		}
		for _, c := range trials(t) {
			switch {
			case c.kind == "value":
				s.write(t, c.files())
				if out, err := s.command(t.Context(), "gaussdb", "-D", filepath.Join(s.dir, "db"), "-C", "port").CombinedOutput(); (err == nil) != c.starts {
					t.Errorf("the server accepts the value: %t, want %t, for %s\n%s", err == nil, c.starts, c.text, out)
				}
			case c.kind == "rule" && c.starts:
				accepted.text += c.text + "\n"
			default:
				check(c)
			}
		}
		check(accepted)
	})
	channel := func(slot, port, heartbeat int) string {
		return fmt.Sprintf("replconninfo%d = 'localhost=127.0.0.1 localport=%d localheartbeatport=%d "+
			"remotehost=127.0.0.%d remoteport=%[2]d remoteheartbeatport=%[3]d'", slot, port, heartbeat, slot+1)
	}
	t.Run("listeners", func(t *testing.T) {
		f := trial{text: channel(1, s.ports[1], s.ports[3]) + "; " + channel(2, s.ports[2], s.ports[3])}.files()
		f["db/pg_hba.conf"] += "host all all samenet sha256\nhost all all all sha256\nhost all app 127.2/32 sha256\nhost all all 127.0.0.3/32 reject\n"
		started, log := s.run(t, f, ready, func() {
			for _, port := range s.ports[:3] {
				for from, want := range map[string]bool{"127.0.0.1": true, "127.0.0.2": true, "127.0.0.3": false, "127.0.0.4": false} {
					if got := answers(t, from, port); got != want {
						t.Errorf("port %d answers %s: %t, want %t", port, from, got, want)
					}
				}
			}
		}, "-M", "primary")
		if !started {
			t.Errorf("the server does not start with a port for each peer:\n%s", log)
		}
	})
	for await, text := range map[string]string{
		"could not create Ha listen socket for ReplConnInfoArr": channel(1, s.ports[1], s.ports[0]),
		"Failed to initialize the memory protect":               "max_process_memory = 2GB",
	} {
		if seen, log := s.run(t, trial{text: text}.files(), await, func() {}, "-M", "primary"); !seen {
			t.Errorf("with %s, the log lacks %q:\n%s", text, await, log)
		}
	}
}
