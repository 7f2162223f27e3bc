// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssstub

import (
	"bufio"
	"bytes"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// Server is a running dssserver, either the stand-in or a real one. Its volume groups survive a
// restart.
type Server struct {
	program string
	dir     string
	args    []string
	env     []string     // if nil, the server inherits this process's environment
	ready   func() error // waits until a real server is ready
	also    func()       // additional cleanup; may be nil
	process *exec.Cmd
	stderr  bytes.Buffer
}

// Start runs the server with its files in dir, and waits until the given volume groups are
// available. Any args are placed before the group names on the command line; pass "-s" for a
// standby. The path of the socket in dir must be shorter than 108 bytes.
func Start(program, dir string, args []string, groups ...string) (*Server, error) {
	s := &Server{program: program, dir: dir, args: slices.Concat([]string{"-p"}, args, []string{dir}, groups)}
	return s, s.Restart()
}

// URL is the server's address, for dss.ClientConfig.
func (s *Server) URL() string { return "UDS:" + filepath.Join(s.dir, ".dss_unix_d_socket") }

// Restart starts the server again after Kill.
func (s *Server) Restart() error {
	s.stderr.Reset()
	s.process = exec.Command(s.program, s.args...)
	s.process.Stderr = &s.stderr
	s.process.Env = s.env
	if s.ready != nil {
		if err := s.process.Start(); err != nil {
			return fmt.Errorf("dssstub: start server: %w", err)
		}
		return s.ready()
	}
	out, err := s.process.StdoutPipe()
	if err == nil {
		_, err = s.process.StdinPipe() // the server exits with this process
	}
	if err == nil {
		err = s.process.Start()
	}
	if err != nil {
		return fmt.Errorf("dssstub: start server: %w", err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil || !strings.HasPrefix(line, "DSS SERVER STARTED") {
		s.Kill()
		return fmt.Errorf("dssstub: start server: said %q, %q: %w", line, s.stderr.String(), err)
	}
	return nil
}

// Kill sends SIGKILL to the server and waits for it to exit.
func (s *Server) Kill() {
	if s.process != nil && s.process.Process != nil {
		_ = s.process.Process.Kill() // it may have exited already
		_ = s.process.Wait()         // the error only says that the process was killed
	}
	s.process = nil
}

// End stops the server permanently. A real server is shut down gracefully, so that it frees its
// shared memory.
func (s *Server) End() {
	if s.also != nil {
		defer s.also()
		s.also = nil
	}
	if s.ready == nil || s.process == nil && s.Restart() != nil {
		s.Kill()
		return
	}
	_ = s.process.Process.Signal(syscall.SIGTERM)
	_ = s.Thaw()         // a failed test may have left it frozen
	_ = s.process.Wait() // only reports the exit status
	s.process = nil
}

// Freeze suspends the server (SIGSTOP), so that it accepts requests but answers none.
func (s *Server) Freeze(t testing.TB) { testkit.Freeze(t, s.process.Process.Pid) }

// Thaw resumes the server, which then handles the pending requests.
func (s *Server) Thaw() error { return s.process.Process.Signal(syscall.SIGCONT) }
