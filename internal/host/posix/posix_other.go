// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package posix

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"syscall"
)

// These signals have Linux's numbers, and cannot be sent.
const (
	SIGCONT = syscall.Signal(18)
	SIGSTOP = syscall.Signal(19)
	SIGUSR1 = syscall.Signal(10)
	SIGUSR2 = syscall.Signal(12)
)

// Require returns an error, because this system is not Unix.
func Require() error { return fmt.Errorf("%w on %s", errors.ErrUnsupported, runtime.GOOS) }

// Kill is unsupported on this platform.
func Kill(int, syscall.Signal) error { return Require() }

// OpenNoFollow is unsupported on this platform.
func OpenNoFollow(path string, _ int, _ fs.FileMode) (*os.File, error) {
	return nil, &fs.PathError{Op: "open", Path: path, Err: Require()}
}

// OpenDir is unsupported on this platform.
func OpenDir(path string) (*os.File, error) { return OpenNoFollow(path, os.O_RDONLY, 0) }

// Access is unsupported on this platform.
func Access(string, uint32) error { return Require() }

// Mkfifo is unsupported on this platform.
func Mkfifo(string, fs.FileMode) error { return Require() }

// StatOf returns false on this platform.
func StatOf(fs.FileInfo) (Stat, bool) { return Stat{}, false }
