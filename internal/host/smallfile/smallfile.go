// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package smallfile reads a file that a user named, within a time limit and a size limit.
package smallfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"
)

// readTimeout bounds the reading of one file.
const readTimeout = 5 * time.Second

// ErrTooLarge means that a file exceeds the limit of [Read].
var ErrTooLarge = errors.New("file is too large")

var errReadTimeout = errors.New("timed out: the file may be a pipe without a writer, or on a hung file system")

// Read reads a file. For any type of file, it returns within
// readTimeout and reads at most limit bytes. Pipes are supported, because shells and secret
// managers provide files that way.
func Read(path string, limit int64) ([]byte, error) {
	type result struct {
		text []byte
		err  error
	}
	done := make(chan result, 1)
	deadline := time.Now().Add(readTimeout)
	go func() { // the goroutine exits by the deadline, unless it is stuck in a system call
		text, err := readUntil(path, limit, deadline)
		done <- result{text, err}
	}()
	select {
	case r := <-done:
		return r.text, r.err
	case <-time.After(time.Until(deadline)):
		return nil, &fs.PathError{Op: "read", Path: path, Err: errReadTimeout}
	}
}

func readUntil(path string, limit int64, deadline time.Time) ([]byte, error) {
	fail := func(err error) ([]byte, error) { return nil, &fs.PathError{Op: "read", Path: path, Err: err} }
	if info, err := os.Stat(path); err == nil && info.Mode()&fs.ModeDevice != 0 {
		return fail(errors.New("is a device")) // opening a device can have side effects, such as arming a watchdog
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	_ = f.SetReadDeadline(deadline) // regular files have no deadlines
	for {
		text, err := io.ReadAll(io.LimitReader(f, limit+1))
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			return fail(errReadTimeout)
		case int64(len(text)) > limit:
			return fail(fmt.Errorf("%w: the limit is %d bytes", ErrTooLarge, limit))
		case err != nil || len(text) > 0 || info.Mode()&fs.ModeNamedPipe == 0:
			return text, err
		case time.Now().After(deadline):
			return fail(errReadTimeout)
		}
		const awaitWriter = 20 * time.Millisecond
		<-time.After(awaitWriter)
	}
}
