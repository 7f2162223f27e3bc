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
)

// Server is a running dssserver, the stand-in or a real one. Its volume groups outlive
// it.
type Server struct {
	program string
	dir     string
	args    []string
	env     []string     // nil: that of this process
	ready   func() error // waits until a real one serves
	also    func()       // what ends with it; may be nil
	process *exec.Cmd
	stderr  bytes.Buffer
}

// Start runs the server's program with its files in dir, and waits until it
// serves the groups. args go before them: "-s" makes it a standby. The path of
// the socket in dir must be shorter than 108 bytes.
func Start(program, dir string, args []string, groups ...string) (*Server, error) {
	s := &Server{program: program, dir: dir, args: slices.Concat([]string{"-p"}, args, []string{dir}, groups)}
	return s, s.Restart()
}

// URL is the server's address, for dss.ClientConfig.
func (s *Server) URL() string { return "UDS:" + filepath.Join(s.dir, ".dss_unix_d_socket") }

// Restart starts the server that was killed.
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
		_, err = s.process.StdinPipe() // its end is that of this process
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

// Kill ends the server with SIGKILL and waits until it is gone.
func (s *Server) Kill() {
	if s.process != nil && s.process.Process != nil {
		_ = s.process.Process.Kill() // gone already is as good
		_ = s.process.Wait()         // says that it was killed
	}
	s.process = nil
}

// End ends the server for good. A real one is asked to, so that it gives back the
// memory that it shares with clients.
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
	_ = s.Thaw()         // a test may have failed with a frozen one
	_ = s.process.Wait() // says how it ended
	s.process = nil
}

// Freeze stops the server (SIGSTOP): it takes requests and answers none.
func (s *Server) Freeze() error { return s.process.Process.Signal(syscall.SIGSTOP) }

// Thaw lets it go on, with the requests that it has.
func (s *Server) Thaw() error { return s.process.Process.Signal(syscall.SIGCONT) }
