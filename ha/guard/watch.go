// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package guard

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/monotime"
)

// watch is the state of a guard. One goroutine owns it.
type watch struct {
	log     io.Writer
	manager int // connection number of the manager that controls the guard
	dataDir string
	until   time.Duration // deadline in machine uptime; 0: disarmed
	fired   bool
	last    postmaster.Last // the servers seen so far, tracked even if their directory moves
	noted   time.Duration
}

// programs returns the process names of a server.
func programs() []string { return []string{"postgres", "postmaster", "gaussdb"} }

// take executes a manager's request, unless a newer manager has already sent a request. This check
// is needed because a request from a dead or frozen manager can arrive late.
func (w *watch) take(from int, m message) answer {
	if from < w.manager {
		return answer{Error: "another manager has taken this guard over"}
	}
	w.manager = from
	now, ok := monotime.Uptime()
	switch {
	case !ok:
		return answer{Error: "the machine has no clock that advances during suspend"}
	case m.Op == opDisarm:
		w.until, w.fired = 0, false
		return answer{}
	case m.Op != opArm && m.Op != opFeed:
		return answer{Error: fmt.Sprintf("unknown operation %q", m.Op)}
	case m.Op == opFeed && w.fired:
		return answer{Fired: true}
	case m.Until <= now:
		w.check()
		if m.Op == opFeed && w.fired {
			return answer{Fired: true} // the request was read after the previous deadline had also passed
		}
		return answer{Error: "the deadline has already passed"} // the previous deadline still applies
	}
	w.dataDir = m.DataDir
	w.until = m.Until
	w.fired = false
	w.record(now)
	return answer{}
}

// check kills the server if the deadline has passed.
func (w *watch) check() {
	now, _ := monotime.Uptime()
	if w.until == 0 {
		return
	}
	if now < w.until {
		if now-w.noted > time.Second {
			w.record(now)
		}
		return
	}
	w.logf("the guard was not reset in time: its manager is hung, has exited, or has lost its lease; killing the server in %s", w.dataDir)
	w.until, w.fired = 0, true
	killed, err := w.kill()
	switch {
	case err != nil:
		w.logf("killed %d processes; others may remain: %v", killed, err)
	default:
		w.logf("killed %d processes", killed)
	}
}

func (w *watch) logf(format string, args ...any) {
	fmt.Fprintf(w.log, "%s %s\n", time.Now().Format(time.RFC3339Nano), fmt.Sprintf(format, args...))
}

// record remembers which process is the server.
func (w *watch) record(now time.Duration) {
	w.noted = now
	dir, err := os.Stat(w.dataDir)
	if err != nil {
		return
	}
	text, err := os.ReadFile(filepath.Join(w.dataDir, "postmaster.pid"))
	if err != nil {
		return
	}
	first, _, _ := strings.Cut(string(text), "\n")
	if pid, err := strconv.Atoi(strings.TrimSpace(first)); err == nil && postmaster.WorksIn(pid, dir, programs()...) {
		w.last.Saw(pid, dir)
	}
}

// kill kills all processes of the server until none is left.
func (w *watch) kill() (int, error) {
	const timeout = 30 * time.Second // for processes that are stuck in the kernel
	killed := map[int]bool{}
	for began := time.Now(); ; time.Sleep(5 * time.Millisecond) {
		pids, err := w.find()
		for _, pid := range pids {
			killed[pid] = true
			err = errors.Join(err, postmaster.Kill(pid))
		}
		if len(pids) == 0 || time.Since(began) > timeout {
			return len(killed), err
		}
	}
}

// find returns the server's processes, including the postmaster.
func (w *watch) find() ([]int, error) {
	dir, err := os.Stat(w.dataDir)
	if err != nil {
		dir = nil
	}
	var pids []int
	if dir != nil {
		pids, err = postmaster.ProcessesAt(w.dataDir, dir, programs()...)
	}
	lost, lerr := w.last.Astray(dir, programs()...)
	return append(pids, lost...), errors.Join(err, lerr)
}
