// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package postmaster

import (
	"context"
	"errors"
	"net"
	"os"
	"syscall"

	"github.com/gausskit/gausskit/internal/host/posix"
)

// CanScan is false because this platform cannot list the processes in a directory. Callers must
// rely on the pid file.
const CanScan = false

// Where returns Here if process pid exists. This platform provides no further information.
func Where(pid int, _ os.FileInfo, _ ...string) Place {
	if Alive(pid) {
		return Here
	}
	return Elsewhere
}

// Alive reports whether a process may exist.
func Alive(pid int) bool { return !errors.Is(posix.Kill(pid, 0), syscall.ESRCH) }

// startTime returns 0 on this platform, relying on PIDs not being reused quickly.
func startTime(int) (uint64, error) { return 0, nil }

// uptime returns 0, to match startTime.
func uptime() uint64 { return 0 }

// workingDir is unsupported on this platform.
func workingDir(int) (os.FileInfo, error) { return nil, errors.ErrUnsupported }

// bootID returns "" on this platform.
func bootID() string { return "" }

// ProcessesIn finds no processes on this platform.
func ProcessesIn(os.FileInfo, ...string) ([]int, error) { return nil, nil }

// EndsAreTold returns false, because WaitGone polls.
func EndsAreTold() bool { return false }

// WaitGone returns nil once process pid has exited.
func WaitGone(ctx context.Context, pid int) error {
	return pollGone(ctx, pollInterval, func() bool { return Alive(pid) })
}

// WaitThreadGone returns immediately, because no threads are found on this platform.
func WaitThreadGone(context.Context, int, int) error { return nil }

// SignalThread is supported only on Linux.
func SignalThread(int, int, syscall.Signal) error { return errors.ErrUnsupported }

// Children returns nothing, because this platform cannot list processes.
func Children(int) []int { return nil }

// ScanChildren returns nothing, like Children.
func ScanChildren(int, ...string) ([]int, error) { return nil, nil }

// ProcessesAt finds no processes on this platform.
func ProcessesAt(string, os.FileInfo, ...string) ([]int, error) { return nil, nil }

func processesOf(int, os.FileInfo, []string) ([]int, error) { return nil, nil }

// Catches returns false, because this platform does not show signal handlers.
func Catches(int, syscall.Signal) bool { return false }

func openPath(string) (*os.File, error) { return nil, errors.ErrUnsupported }

// Peer cannot identify a process on this platform.
func Peer(net.Conn) (pid int, program string) { return 0, "" }

// StartedFor cannot read a command line on this platform.
func StartedFor(int, os.FileInfo, string) bool { return false }

// MayRun cannot list the processes on this platform.
func MayRun(string) bool { return true }

// AttachedKeys finds no processes on this platform.
func AttachedKeys(string) map[uint32]int { return nil }
