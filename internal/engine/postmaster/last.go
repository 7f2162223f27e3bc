// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"fmt"
	"os"
	"slices"
	"sync"
)

// Last remembers the server processes that have been seen running in a data directory. This is
// needed because a server keeps running and accepting writes even if the directory is moved or
// another file system is mounted over it. The zero value is ready to use.
type Last struct {
	mu struct {
		sync.Mutex
		seen []sighting
	}
}

// sighting is a server that was seen running.
type sighting struct {
	pid     int
	started uint64
	dir     os.FileInfo // the server's working directory; nil if it could not be inspected
	until   uint64      // when the server was last known to be running, in ticks since boot
}

func (s sighting) alive() bool {
	if !Alive(s.pid) {
		return false
	}
	began, err := startTime(s.pid)
	return err != nil || began == s.started
}

// Saw records that process pid is the server running in dir.
func (l *Last) Saw(pid int, dir os.FileInfo) {
	began, err := startTime(pid)
	if err != nil {
		return // the process has exited
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.seen = slices.DeleteFunc(l.mu.seen, func(s sighting) bool { return s.pid == pid || s.dir != nil && os.SameFile(s.dir, dir) })
	l.mu.seen = append(l.mu.seen, sighting{pid: pid, started: began, dir: dir, until: uptime()})
}

// FindWithoutDir finds the server when its data directory is inaccessible, for example because the disk no
// longer responds. It checks the process that was last seen there, so that the caller can still
// confirm that the server has stopped. If no server was ever seen there, FindWithoutDir returns its error
// argument.
func (l *Last) FindWithoutDir(why error, programs ...string) (pid int, others []int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.mu.seen) == 0 || l.mu.seen[len(l.mu.seen)-1].dir == nil {
		return 0, nil, why
	}
	s := l.mu.seen[len(l.mu.seen)-1]
	others, err = ProcessesIn(s.dir, programs...)
	if s.alive() { // other processes are probably this server's children; check them after it exits
		pid, err = s.pid, nil
	}
	if err != nil {
		err = fmt.Errorf("%w (%w)", err, why)
	}
	return pid, slices.DeleteFunc(others, func(p int) bool { return p == pid }), err
}

// Astray returns the processes of previously seen servers whose working directory is no longer dir.
// Postmasters are listed first. Pass a nil dir if the data directory no longer exists.
func (l *Last) Astray(dir os.FileInfo, programs ...string) ([]int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var heads, others []int
	var kept []sighting
	var doubt error
	for _, s := range l.mu.seen {
		if dir != nil && s.dir != nil && os.SameFile(s.dir, dir) {
			kept = append(kept, s) // this server is still in dir, where the regular scan finds it
			continue
		}
		lives := s.alive()
		if lives {
			heads = append(heads, s.pid)
			s.until = uptime()
		}
		left, err := s.children(lives, programs)
		if err != nil {
			doubt = err
		}
		others = append(others, left...)
		if lives || len(left) > 0 || err != nil {
			kept = append(kept, s)
		}
	}
	l.mu.seen = kept
	if doubt == nil && len(heads) > 0 && !CanScan {
		// The PID may now belong to another program, which must not be signaled.
		doubt = fmt.Errorf("process %d: %w", heads[0], ErrUnseen)
	}
	return append(heads, others...), doubt
}

// children returns the other processes in a server's directory. If the server has exited, only
// processes that started before its exit count, because the directory's inode number may have been
// reused since.
func (s sighting) children(lives bool, programs []string) ([]int, error) {
	if s.dir == nil {
		return nil, nil
	}
	pids, err := processesOf(s.pid, s.dir, programs)
	return slices.DeleteFunc(pids, func(pid int) bool {
		began, err := startTime(pid)
		return pid == s.pid || err != nil || !lives && began > s.until
	}), err
}

// Record encodes the identity of the most recently seen server, so that the manager can find the
// server after a manager restart. It returns "" if no server has been seen, or if this platform
// cannot identify processes reliably.
func (l *Last) Record() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	boot := bootID()
	if len(l.mu.seen) == 0 || boot == "" {
		return ""
	}
	s := l.mu.seen[len(l.mu.seen)-1]
	return fmt.Sprintf("%d %d %s\n", s.pid, s.started, boot)
}

// Recall loads the output of Record. It ignores a server that has exited since, or that ran before
// the last reboot.
func (l *Last) Recall(record string) {
	var s sighting
	var boot string
	if _, err := fmt.Sscan(record, &s.pid, &s.started, &boot); err != nil || boot == "" || boot != bootID() || !s.alive() {
		return
	}
	if dir, err := workingDir(s.pid); err == nil {
		s.dir = dir
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.ContainsFunc(l.mu.seen, func(o sighting) bool { return o.pid == s.pid }) {
		l.mu.seen = append(l.mu.seen, s)
	}
}
