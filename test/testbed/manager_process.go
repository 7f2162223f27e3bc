// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// manager is the process of a member's manager.
type manager struct {
	cmd   *exec.Cmd
	stdin io.WriteCloser
	meant chan struct{} // closed when the process is expected to exit
	done  chan struct{} // closed when the process has exited
	err   error         // exit error; valid after done is closed
}

// startManager starts a member's manager process and sends it the configuration s. The program
// defaults to the current executable. The last argument is a callback that is invoked if the
// manager exits unexpectedly.
func startManager(program string, s spec, told func(report), ended func(error)) (_ *manager, err error) {
	if program == "" {
		if program, err = os.Executable(); err != nil {
			return nil, err
		}
	}
	log, err := os.OpenFile(s.path(".log"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd := exec.Command(program)
	cmd.Env = append(os.Environ(), managerVariable+"=1")
	cmd.Stderr = log
	// Use a separate process group, so that Ctrl-C reaches only the testbed.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	orders, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start the manager of %s: %w", s.Name, err)
	}
	p := &manager{cmd: cmd, stdin: stdin, meant: make(chan struct{}), done: make(chan struct{})}
	go p.attend(stdout, told, func(err error) { // this goroutine ends when the process exits; p.kill and p.stop wait for that
		ended(fmt.Errorf("the manager of %s has ended by itself (%w): %s", s.Name, err, lastLine(s.path(".log"))))
	})
	_, err = stdin.Write(append(orders, '\n'))
	return p, err
}

// attend forwards the manager's reports and detects its exit.
func (p *manager) attend(stdout io.Reader, told func(report), ended func(error)) {
	defer close(p.done)
	lines := bufio.NewScanner(stdout)
	for lines.Scan() {
		var r report
		if json.Unmarshal(lines.Bytes(), &r) == nil {
			told(r)
		}
	}
	p.err = p.cmd.Wait()
	select {
	case <-p.meant:
	default:
		err := p.err
		if err == nil {
			err = errors.New("exit status 0")
		}
		ended(err)
	}
}

// kill sends SIGKILL and waits for the process to exit.
func (p *manager) kill() error {
	close(p.meant)
	return p.finish()
}

func (p *manager) finish() error {
	err := p.cmd.Process.Kill()
	<-p.done
	if errors.Is(err, os.ErrProcessDone) {
		return nil
	}
	return err
}

// stop shuts the process down gracefully, and kills it if ctx is done first.
func (p *manager) stop(ctx context.Context) error {
	close(p.meant)
	if _, err := io.WriteString(p.stdin, stopWord+"\n"); err != nil {
		return errors.Join(err, p.finish())
	}
	select {
	case <-p.done:
		return p.err
	case <-ctx.Done():
		return errors.Join(context.Cause(ctx), p.finish())
	}
}

// lastLine returns the last line of a log, or the first data race in it.
func lastLine(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	if _, race, found := strings.Cut(string(text), "WARNING: DATA RACE"); found {
		race, _, _ = strings.Cut(race, "\n=====")
		return "data race" + race
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return lines[len(lines)-1]
}
