// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build unix

package postmaster

import (
	"errors"
	"io/fs"
	"slices"
	"syscall"
)

// ReadFile is like os.ReadFile for a small file that is read at every observation. It needs four system calls
// instead of ten, because it does not offer the file to the runtime's poller.
func ReadFile(path string) ([]byte, error) {
	const chunk = 512
	fd, err := uninterrupted(func() (int, error) { return syscall.Open(path, syscall.O_RDONLY|syscall.O_CLOEXEC, 0) })
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer syscall.Close(fd)
	for data := make([]byte, 0, chunk); ; data = slices.Grow(data, 1) {
		n, err := uninterrupted(func() (int, error) { return syscall.Read(fd, data[len(data):cap(data)]) })
		switch {
		case err != nil:
			return nil, &fs.PathError{Op: "read", Path: path, Err: err}
		case n == 0:
			return data, nil
		}
		data = data[:len(data)+n]
	}
}

func uninterrupted(call func() (int, error)) (int, error) {
	for {
		if n, err := call(); !errors.Is(err, syscall.EINTR) {
			return n, err
		}
	}
}
