// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package supervise

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/host/logqueue"
)

const (
	minDelay = 100 * time.Millisecond
	maxDelay = 5 * time.Second
	// steadyAfter is how long a manager must run for its failure to count as the first one.
	steadyAfter = 30 * time.Second
	// maxStopTries is how many managers may fail to stop the server before the supervisor exits.
	maxStopTries = 3
	// exitInvalid is the exit status for an invalid configuration.
	exitInvalid = 2
)

// Supervisor describes the manager to run.
type Supervisor struct {
	Path string   // the program; it is looked up at each start, so a restart picks up an upgrade
	Args []string // including the program's name
	Log  io.Writer
}

// outcome describes how one manager ended.
type outcome struct {
	status  syscall.WaitStatus
	started bool // it reported Started
	again   bool // it reported Again, or was asked to
	stopped bool // it was sent a request to stop
}

// history is what the supervisor knows from earlier managers and signals.
type history struct {
	started   bool // a manager has accepted the configuration
	stopping  bool
	stopTries int
}

// finished reports whether the supervisor exits after a manager has ended.
func (h history) finished(o outcome) bool {
	switch {
	case h.stopping && (!h.started || h.stopTries >= maxStopTries):
		return true
	case o.again || o.status.Signaled():
		return false
	case o.status.ExitStatus() == exitInvalid:
		return !h.started
	}
	return o.status.ExitStatus() == 0 || (o.stopped && o.started)
}

// Run runs managers until one has shut down, and returns that manager's exit status. It reaps all
// children of this process, and forwards SIGTERM, SIGINT, SIGHUP and SIGUSR1. If a request to stop
// arrives between two managers, the next one gets it, because only a manager can hand over.
func (s Supervisor) Run() (int, error) {
	runtime.LockOSThread() // the parent-death signal fires when the thread exits
	defer runtime.UnlockOSThread()
	if err := adoptOrphans(); err != nil {
		return 0, fmt.Errorf("supervisor: cannot adopt orphaned processes: %w", err)
	}
	memory, err := newMemory()
	if err != nil {
		return 0, fmt.Errorf("supervisor: cannot create a file in memory: %w", err)
	}
	defer memory.Close()
	r := &run{Supervisor: s, memory: memory, signals: make(chan os.Signal, 8), exits: make(chan os.Signal, 1)}
	signal.Notify(r.signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGUSR1)
	defer signal.Stop(r.signals)
	signal.Notify(r.exits, syscall.SIGCHLD)
	defer signal.Stop(r.exits)
	// Otherwise a write to standard error ends the process once the reader of that pipe has exited.
	brokenPipes := make(chan os.Signal, 1)
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	defer signal.Stop(brokenPipes)
	log := &logqueue.Writer{Out: s.Log}
	defer func() { _ = log.Sync() }() // never fails
	for delay := time.Duration(0); ; r.pause(delay) {
		began := time.Now()
		o, err := r.manage()
		r.started = r.started || o.started
		if r.stopping {
			r.stopTries++
		}
		if err != nil && (!r.started || r.stopTries >= maxStopTries) {
			return 0, fmt.Errorf("supervisor: %w", err)
		}
		code, how := describe(o.status)
		if err != nil {
			how = err.Error()
		} else if r.finished(o) {
			return code, nil
		}
		if o.again || time.Since(began) > steadyAfter {
			delay = 0
		}
		if !o.again {
			delay = min(max(2*delay, minDelay), maxDelay)
			fmt.Fprintf(log, "gausskit: supervisor: %s; starting it again in %v\n", how, delay)
		}
	}
}

// describe returns a shell's exit code for a status, and a text.
func describe(status syscall.WaitStatus) (int, string) {
	if status.Signaled() {
		const base = 128
		return base + int(status.Signal()), fmt.Sprintf("the manager was terminated by a signal (%v)", status.Signal())
	}
	return status.ExitStatus(), fmt.Sprintf("the manager exited with status %d", status.ExitStatus())
}

// run is the state of Supervisor.Run.
type run struct {
	Supervisor
	history
	memory         *os.File
	signals, exits chan os.Signal
}

func isStop(s os.Signal) bool { return s == syscall.SIGTERM || s == syscall.SIGINT }

// pause waits between two managers. The next manager reads the configuration anyway, so any signal
// only ends the wait.
func (r *run) pause(d time.Duration) {
	for over := time.After(d); ; {
		select {
		case <-r.exits:
			reap(0)
		case s := <-r.signals:
			r.stopping = r.stopping || isStop(s)
			return
		case <-over:
			return
		}
	}
}

// manage starts a manager and waits until it has exited.
func (r *run) manage() (o outcome, err error) {
	from, to, err := os.Pipe()
	if err != nil {
		return o, fmt.Errorf("cannot start the manager: %w", err)
	}
	defer from.Close()
	pid, err := r.start(to)
	if err = errors.Join(err, to.Close()); err != nil {
		return o, fmt.Errorf("cannot start the manager: %w", err)
	}
	reports := make(chan Report)
	go func() { // ends at the deadline that is set below
		defer close(reports)
		for b := make([]byte, 1); ; reports <- Report(b[0]) {
			if _, err := from.Read(b); err != nil {
				return
			}
		}
	}()
	var held []os.Signal // until the manager handles signals
	if r.stopping {
		held = append(held, syscall.SIGTERM)
	}
	for listening, exited := false, false; !exited || reports != nil; {
		select {
		case s := <-r.signals:
			if !r.stopping || isStop(s) {
				held = append(held, s)
			}
			r.stopping = r.stopping || isStop(s)
		case report, open := <-reports:
			if !open {
				reports = nil
			}
			listening = listening || report == Listening
			o.started = o.started || report == Started
			o.again = o.again || report == Again
		case <-r.exits:
			if status, found := reap(pid); found {
				o.status, exited = status, true
				_ = from.SetReadDeadline(time.Now().Add(time.Second)) // pipes support deadlines
			}
		}
		// A manager that is being replaced would take a request to stop for a second signal.
		for ; listening && !exited && !o.again && len(held) > 0; held = held[1:] {
			s, _ := held[0].(syscall.Signal)
			_ = syscall.Kill(pid, s) // the process exists until it is reaped
			o.again, o.stopped = s == syscall.SIGUSR1, o.stopped || isStop(s)
		}
	}
	return o, nil
}

func (r *run) start(reports *os.File) (int, error) {
	attr := &syscall.ProcAttr{
		Env:   slices.Concat([]string{variable + "=" + strconv.Itoa(os.Getpid())}, os.Environ()), // the first value counts
		Files: []uintptr{os.Stdin.Fd(), os.Stdout.Fd(), os.Stderr.Fd(), reports.Fd(), r.memory.Fd()},
		Sys:   attributes(),
	}
	return syscall.ForkExec(r.Path, r.Args, attr)
}

// reap collects all children that have exited, and returns the status of the given one.
func reap(pid int) (status syscall.WaitStatus, found bool) {
	for {
		var s syscall.WaitStatus
		switch got, err := syscall.Wait4(-1, &s, syscall.WNOHANG, nil); {
		case errors.Is(err, syscall.EINTR):
		case got <= 0:
			return status, found
		case got == pid:
			status, found = s, true
		}
	}
}
