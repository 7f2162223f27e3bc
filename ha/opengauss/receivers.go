// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/posix"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// receiverThread is the name of the thread that receives WAL, in all releases
// (postmaster.cpp: GaussdbThreadGate).
const receiverThread = "WALreceiver"

// hasReceiver reports whether a server has a receiver thread, even if the thread is still starting
// or connecting and so appears in no view. The second result is false if the server's threads
// cannot be inspected.
func hasReceiver(pid int) (has, known bool) {
	tid, known := findReceiver(pid)
	return tid != 0, known
}

// findReceiver returns the ID of the receiver thread, or 0.
func findReceiver(pid int) (tid int, known bool) { return findThread(pid, receiverThread) }

// findThread returns the ID of a server's thread with the given name, or 0.
func findThread(pid int, thread string) (tid int, known bool) {
	known = eachThread(pid, func(id int, name string) bool {
		if name == thread {
			tid = id
		}
		return tid == 0
	})
	return tid, known
}

// eachThread calls visit for a server's threads until it returns false. The result is false if the
// threads cannot be inspected.
func eachThread(pid int, visit func(tid int, name string) bool) (known bool) {
	tasks := filepath.Join("/proc", strconv.Itoa(pid), "task")
	dir, err := os.Open(tasks)
	if err != nil {
		return false
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	if err != nil {
		return false
	}
	for _, task := range names {
		name, err := os.ReadFile(filepath.Join(tasks, task, "comm")) // the thread may have exited
		tid, nameErr := strconv.Atoi(task)
		if err == nil && nameErr == nil && !visit(tid, strings.TrimSpace(string(name))) {
			break
		}
	}
	return true
}

// watchStream watches the receiver thread of a streaming server, and records in o that the thread's
// exit will be reported. No system view shows that the upstream has stopped sending, but the server
// normally detects this itself and terminates the thread. The connection is watched too, for a receiver that does not.
func (mo *monitor) watchStream(ctx context.Context, pid int, r *Receiver, o *ha.Observation) {
	var overdue, idle time.Duration // both are 0 if the receiver has no timeout
	if timeout, err := time.ParseDuration(mo.managed.keep.wanted()); err == nil && timeout > 0 {
		overdue = timeout + timeout/4
		idle, o.Silent = outlivedTimeout(ctx, r.Channel.idle, o.Address, overdue)
	}
	tid, heard := mo.stream.Watched()
	if heard && tid == 0 {
		tid, _ = findReceiver(pid)
	}
	if !heard || tid == 0 {
		return
	}
	watched, alarmed := mo.stream.Watch(postmaster.Receiver{
		ID: tid, Gone: func(ctx context.Context) error { return postmaster.WaitThreadGone(ctx, pid, tid) },
		Silence: func() (time.Duration, bool) { return r.Channel.idle(), true },
		Before:  mo.silenceBefore,
	}, time.Now().Add(-idle), overdue)
	o.Watched = watched
	if alarmed || (watched && overdue == 0) {
		o.Alarm = 1
	}
}

// outlivedTimeout returns how long the upstream has given no sign of life. It returns that time as silent too if
// the receiver is overdue, and otherwise 0.
//
// After the host's clock is set back, a receiver does not time out until the clock has caught up, even on a later
// connection (walreceiver.cpp: WalRecCheckTimeOut). It does not ping an idle upstream either, so this function does.
func outlivedTimeout(ctx context.Context, connectionIdle func() time.Duration, upstream string, overdue time.Duration) (idle, silent time.Duration) {
	if idle = connectionIdle(); idle < overdue {
		return idle, 0
	}
	ctx, cancel := context.WithTimeout(ctx, min(overdue/2, time.Second))
	defer cancel()
	if upstream == "" || postmaster.Speaks(ctx, upstream) {
		return 0, 0
	}
	if idle = connectionIdle(); idle < overdue {
		return idle, 0
	}
	return idle, idle
}

// silenceBefore estimates how long the upstream had been silent when the WAL receiver exited. If
// the upstream is still silent, the receiver is assumed to have timed out, and the result is its
// timeout. Otherwise the upstream closed the connection, and the result is zero. The result is
// capped at the time since WAL last arrived, because an upstream that is shutting down is also
// silent.
func (mo *monitor) silenceBefore() time.Duration {
	allowed, err := time.ParseDuration(mo.managed.keep.wanted())
	up, uerr := mo.dir.ReadUpstream()
	if err != nil || uerr != nil || up.Address == "" {
		return 0
	}
	ctx, cancel := context.WithTimeout(mo.background, min(allowed/5, 500*time.Millisecond))
	defer cancel()
	if postmaster.Speaks(ctx, up.Address) {
		return 0
	}
	return mo.dir.WALIdleFor(allowed)
}

// recoveryThread is the name of the thread that reads the WAL on a standby.
const recoveryThread = "startup"

// wakeRecovery interrupts a sleep of the thread that reads the WAL. It uses the signal with which
// the server's threads wake each other. Without an accompanying message, that signal has no other
// effect (gs_signal.cpp). It returns false if the thread cannot be found.
func wakeRecovery(pid int) bool {
	tid, _ := findThread(pid, recoveryThread)
	return tid != 0 && postmaster.SignalThread(pid, tid, posix.SIGUSR2) == nil
}

// hurry speeds up a standby's connection to its new upstream. After a receiver exits, recovery
// reads the end of its WAL ten times, sleeping for 100 ms after each read, before it starts another
// receiver (xlog.cpp: ReadRecord).
func (fo *follower) hurry(ctx context.Context) {
	const (
		most    = 300 * time.Millisecond
		between = 4 * time.Millisecond // allows time for each read of the WAL
		settled = 30 * time.Millisecond
	)
	srv, err := gsproc.Find(fo.cfg.DataDir)
	if err != nil || srv.PID == 0 {
		return
	}
	var since time.Time // when a receiver appeared; zero until then
	for began := time.Now(); time.Since(began) < most && wait.For(ctx, between); {
		switch has, known := hasReceiver(srv.PID); {
		case has && since.IsZero():
			since = time.Now()
		case has && time.Since(since) > settled, !known:
			return
		case has:
		case !wakeRecovery(srv.PID):
			return
		default:
			since = time.Time{}
		}
	}
}

// betweenReceivers waits until no WAL receiver is about to start. It returns when a receiver has
// just exited (the next one starts 50 ms later), when one has been running for a while, or when
// none has appeared.
func (fo *follower) betweenReceivers(ctx context.Context) {
	const (
		interval = time.Millisecond
		settled  = 100 * time.Millisecond
		none     = 300 * time.Millisecond
	)
	srv, err := gsproc.Find(fo.cfg.DataDir)
	if err != nil || srv.PID == 0 {
		return
	}
	began, since := time.Now(), time.Time{}
	for {
		has, known := hasReceiver(srv.PID)
		switch {
		case !known, !has && !since.IsZero(), !has && time.Since(began) > none:
			return
		case has && since.IsZero():
			since = time.Now()
		case has && time.Since(since) > settled:
			return
		}
		if !wait.For(ctx, interval) {
			return
		}
	}
}
