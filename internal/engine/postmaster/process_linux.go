// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postmaster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/internal/host/monotime"
)

// CanScan indicates that ProcessesIn can find all processes in a directory.
const CanScan = true

// Where checks whether process pid is a server process in dir. To qualify, the process must be
// running one of the given programs and have dir as its working directory. An unrelated program in
// that directory, such as a shell, does not qualify.
func Where(pid int, dir os.FileInfo, programs ...string) Place {
	// Check the name first: it is the cheapest test and rules out most processes.
	name, err := programName(pid)
	here := false
	if err == nil && slices.Contains(programs, name) {
		if here, err = isCwd(pid, dir); !hidden(err) {
			err = nil
		}
	}
	switch {
	case err == nil && !here, !Alive(pid):
		return Elsewhere
	case err != nil: // the process exists but is hidden
		return unseen(pid, dir, programs)
	}
	return Here
}

// programName returns the name of the program that a process runs. A failover scans all processes
// several times, so this function avoids os.ReadFile, which needs three times as many system calls.
func programName(pid int) (string, error) {
	fd, err := syscall.Open(procPath(pid, "comm"), syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return "", err
	}
	defer syscall.Close(fd)
	var name [64]byte
	n, err := syscall.Read(fd, name[:])
	return string(bytes.TrimSpace(name[:max(n, 0)])), err
}

func procPath(pid int, name string) string { return "/proc/" + strconv.Itoa(pid) + "/" + name }

// Children returns the children of a process's main thread.
func Children(pid int) (children []int) {
	parent := strconv.Itoa(pid)
	text, err := os.ReadFile(procPath(pid, "task/"+parent+"/children"))
	for field := range strings.FieldsSeq(string(text)) {
		if child, err := strconv.Atoi(field); err == nil {
			children = append(children, child)
		}
	}
	if err == nil || !Alive(pid) {
		return children
	}
	entries, _ := os.ReadDir("/proc") // not every kernel has the file; callers also search for orphans
	for _, entry := range entries {
		if child, err := strconv.Atoi(entry.Name()); err == nil {
			if _, rest, err := readStat(child); err == nil && rest[0] == parent {
				children = append(children, child)
			}
		}
	}
	return children
}

// hidden reports whether err means that the information is unavailable, because access was denied
// or the disk is unresponsive, rather than that the process has exited.
func hidden(err error) bool {
	return err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ESRCH)
}

// isCwd reports whether dir is the working directory of a process. If its main thread has exited,
// the other threads are checked.
func isCwd(pid int, dir os.FileInfo) (bool, error) {
	if onOtherDevice(procPath(pid, "cwd"), dir) {
		return false, nil
	}
	cwd, err := os.Stat(procPath(pid, "cwd"))
	if err == nil {
		return os.SameFile(cwd, dir), nil
	}
	if hidden(err) {
		return false, err
	}
	threads, err := filepath.Glob(procPath(pid, "task/*/cwd"))
	if err != nil {
		return false, err
	}
	for _, path := range threads {
		if cwd, err := os.Stat(path); err == nil {
			return os.SameFile(cwd, dir), nil
		}
	}
	return false, nil
}

// Alive reports whether a process exists and has not fully exited. A killed process counts as alive
// while any of its threads still holds files and locks, even if the main thread is already a
// zombie. A process that exists but is hidden in /proc also counts as alive.
func Alive(pid int) bool {
	if pid <= 0 || !exists(pid) {
		return false
	}
	state, _, err := readStat(pid)
	if err != nil {
		return exists(pid)
	}
	if state != 'Z' && state != 'X' {
		return true
	}
	threads, err := os.ReadDir(procPath(pid, "task"))
	return err == nil && len(threads) > 1
}

// exists reports whether a process exists. It asks the kernel directly, because /proc may be
// restricted or not mounted.
func exists(pid int) bool { return !errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) }

// readStat returns the state of a process and the remaining fields of its stat file, starting with
// the parent's PID (proc(5), /proc/pid/stat, fields 3 and 4).
func readStat(pid int) (state byte, rest []string, err error) {
	stat, err := ReadFile(procPath(pid, "stat"))
	if err != nil {
		return 0, nil, err
	}
	// The format is "pid (name) state ...", and the name may contain any character.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	const known = 20 // number of fields needed, up to and including the start time
	if len(fields) < known || len(fields[0]) != 1 {
		return 0, nil, fmt.Errorf("%s: %q", procPath(pid, "stat"), stat)
	}
	return fields[0][0], fields[1:], nil
}

// startTime returns the start time of a process, in ticks since boot. Together with the PID, it
// identifies the process until the next reboot.
func startTime(pid int) (uint64, error) {
	_, rest, err := readStat(pid)
	if err != nil {
		return 0, err
	}
	const start = 22 - 4 // field 22
	return strconv.ParseUint(rest[start], 10, 64)
}

// bootID returns the identifier of the current boot.
func bootID() string {
	text, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}

// uptime returns the current time in the unit that startTime uses.
func uptime() uint64 {
	const tick = time.Second / 100 // USER_HZ
	up, _ := monotime.Uptime()
	return uint64(up / tick)
}

// ProcessesIn returns the processes that run one of the given programs and have dir as their
// working directory. It returns ErrUnseen if a process might match but cannot be inspected.
func ProcessesIn(dir os.FileInfo, programs ...string) ([]int, error) {
	return scan(dir, programs, func(int) bool { return false })
}

// scan is like ProcessesIn, but ignores a process that cannot be inspected if it is known to be unrelated.
func scan(dir os.FileInfo, programs []string, unrelated func(pid int) bool) ([]int, error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}
	var pids []int
	var doubt error
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		switch Where(pid, dir, programs...) {
		case Here:
			pids = append(pids, pid)
		case Unseen:
			if !unrelated(pid) && Alive(pid) {
				doubt = fmt.Errorf("process %d: %w", pid, ErrUnseen)
			}
		}
	}
	return pids, doubt
}

// pidfd_open has this number on all architectures; PIDFD_NONBLOCK is O_NONBLOCK.
const sysPidfdOpen = 434

// EndsAreTold reports whether the kernel notifies WaitGone of an exit, so that WaitGone need not
// poll.
func EndsAreTold() bool {
	fd, _, errno := syscall.Syscall(sysPidfdOpen, uintptr(os.Getpid()), syscall.O_NONBLOCK, 0)
	if errno != 0 {
		return false
	}
	return syscall.Close(int(fd)) == nil
}

// SignalThread sends sig to one thread of a process. It is not an error if the thread has exited.
func SignalThread(pid, tid int, sig syscall.Signal) error {
	_, _, errno := syscall.RawSyscall(syscall.SYS_TGKILL, uintptr(pid), uintptr(tid), uintptr(sig))
	if errno != 0 && errno != syscall.ESRCH {
		return fmt.Errorf("cannot send signal %v to thread %d of process %d: %w", sig, tid, pid, errno)
	}
	return nil
}

// WaitGone returns nil once process pid has exited. It waits on a pidfd in the runtime's poller,
// without occupying a thread.
func WaitGone(ctx context.Context, pid int) error {
	return waitGone(ctx, pid, 0, pollInterval, func() bool { return Alive(pid) })
}

// WaitThreadGone returns nil once a thread of process pid has exited. Kernels before 6.9 provide no
// notification, so on those kernels it polls five times a second.
func WaitThreadGone(ctx context.Context, pid, tid int) error {
	const pidfdThread = syscall.O_EXCL
	return waitGone(ctx, tid, pidfdThread, 4*pollInterval, func() bool {
		_, err := os.Lstat(procPath(pid, "task/"+strconv.Itoa(tid)))
		return !errors.Is(err, fs.ErrNotExist)
	})
}

func waitGone(ctx context.Context, id int, flags uintptr, every time.Duration, alive func() bool) error {
	fd, _, errno := syscall.Syscall(sysPidfdOpen, uintptr(id), syscall.O_NONBLOCK|flags, 0)
	switch {
	case errno == syscall.ESRCH:
		return nil
	case errno != 0: // an older kernel
		return pollGone(ctx, every, alive)
	}
	syscall.CloseOnExec(int(fd))
	f := os.NewFile(fd, "pidfd")
	defer f.Close()
	conn, err := f.SyscallConn()
	if err != nil {
		return pollGone(ctx, every, alive)
	}
	if f.SetReadDeadline(time.Time{}) != nil { // the runtime's poller does not support this descriptor
		return pollGone(ctx, every, alive)
	}
	stop := context.AfterFunc(ctx, func() {
		_ = f.SetReadDeadline(time.Unix(1, 0)) // fails only if the file is closed and the wait is over
	})
	defer stop()
	reported := false // a thread may remain visible briefly after the notification
	err = conn.Read(func(uintptr) bool {
		done := reported || !alive()
		reported = true
		return done
	})
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return ctx.Err()
	case err != nil:
		return err
	}
	return pollGone(ctx, time.Millisecond, alive)
}

// openPath opens a file of any type, only to refer to it.
func openPath(path string) (*os.File, error) {
	const pathOnly = 0x200000 // O_PATH
	return os.OpenFile(path, pathOnly, 0)
}
