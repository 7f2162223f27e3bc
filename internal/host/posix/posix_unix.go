// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package posix

import (
	"io/fs"
	"os"
	"syscall"
)

// Signals that package syscall defines only on Unix.
const (
	SIGCONT = syscall.SIGCONT
	SIGSTOP = syscall.SIGSTOP
	SIGUSR1 = syscall.SIGUSR1
	SIGUSR2 = syscall.SIGUSR2
)

// Require returns an error unless this system is Unix.
func Require() error { return nil }

// Kill sends a signal, as kill(2) does.
func Kill(pid int, sig syscall.Signal) error { return syscall.Kill(pid, sig) }

// OpenNoFollow is like [os.OpenFile], but fails if the last element of the path is a symbolic link.
func OpenNoFollow(path string, flag int, perm fs.FileMode) (*os.File, error) {
	return os.OpenFile(path, flag|syscall.O_NOFOLLOW, perm)
}

// OpenDir opens a directory. Unlike [os.Open], it cannot block on a named pipe.
func OpenDir(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY, 0)
}

// Access checks this process's permissions for a path, as access(2) does.
func Access(path string, mode uint32) error { return syscall.Access(path, mode) }

// Mkfifo creates a named pipe.
func Mkfifo(path string, perm fs.FileMode) error { return syscall.Mkfifo(path, uint32(perm)) }

// StatOf returns the status of a file. The result is false if info is not from the operating system.
func StatOf(info fs.FileInfo) (Stat, bool) {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return Stat{}, false
	}
	return Stat{Device: uint64(st.Dev), Inode: st.Ino, Links: uint64(st.Nlink), UID: st.Uid, GID: st.Gid}, true
}
