// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"
)

// SSH is the [Transport] that runs the system's ssh, so the user's configuration, agent and known hosts apply.
type SSH struct {
	Config string // replaces the user's configuration file; optional
	// Prompts lets ssh ask on the terminal for a password, or about an unknown host key.
	Prompts bool
}

// ErrSSH means that ssh itself has failed.
var ErrSSH = errors.New("ssh")

// Open implements [Transport].
func (t SSH) Open(_ context.Context, destination, command string) (io.ReadWriteCloser, error) {
	args := []string{"-T", "-a", "-x", "-e", "none", "-o", "ClearAllForwardings=yes", "-o", "ConnectTimeout=10", "-o", "ServerAliveInterval=10"}
	if !t.Prompts {
		args = append(args, "-o", "BatchMode=yes")
	}
	if t.Config != "" {
		args = append(args, "-F", t.Config)
	}
	c := &sshConn{cmd: exec.Command("ssh", append(args, "--", destination, command)...), ended: make(chan struct{})}
	c.cmd.Stderr, c.cmd.WaitDelay = &c.stderr, time.Second // a shared connection keeps the pipe open
	out, outEnd, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer outEnd.Close()
	c.out, c.cmd.Stdout = out, outEnd
	if c.in, err = c.cmd.StdinPipe(); err == nil {
		err = c.cmd.Start()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cannot run ssh: %w", err), out.Close())
	}
	go func() {
		defer close(c.ended)
		_ = c.cmd.Wait() // failure reads the status
	}()
	return c, nil
}

type sshConn struct {
	cmd     *exec.Cmd
	in      io.WriteCloser
	out     *os.File
	stderr  bytes.Buffer
	ended   chan struct{} // closed when ssh has exited
	closing sync.Once
}

func (c *sshConn) Read(p []byte) (int, error) {
	n, err := c.out.Read(p)
	if err != nil {
		err = c.failure()
	}
	return n, err
}

func (c *sshConn) Write(p []byte) (int, error) {
	n, err := c.in.Write(p)
	if err != nil {
		err = c.failure()
	}
	return n, err
}

// failure returns the last lines that ssh or the command has printed.
func (c *sshConn) failure() error {
	_ = c.Close() // it cannot fail
	lines := strings.FieldsFunc(c.stderr.String(), func(r rune) bool { return r == '\n' || r == '\r' })
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "Warning: Permanently added") })
	text := strings.Join(lines[max(0, len(lines)-2):], " ")
	switch {
	case c.cmd.ProcessState.ExitCode() == 255:
		return fmt.Errorf("%w: %s", ErrSSH, strings.TrimPrefix(text, "ssh: "))
	case text == "":
		return io.EOF
	}
	return errors.New(text)
}

// Close lets an idle agent exit, so that its lock and its temporary copy are gone when the command returns.
func (c *sshConn) Close() error {
	c.closing.Do(func() {
		_ = c.in.Close() // ssh may have exited
		select {
		case <-c.ended:
		case <-time.After(2 * time.Second):
			_ = c.cmd.Process.Kill() // the same
			<-c.ended
		}
		_ = c.out.Close() // nothing is read any more
	})
	return nil
}
