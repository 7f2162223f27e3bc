// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"bytes"
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
	"time"
)

// journal copies a service's output from a named pipe to a file, and can stall or disappear as a log collector does.
type journal struct {
	c       *cluster
	path    string
	pipe    *os.File
	log     *os.File
	copying sync.WaitGroup
}

func (c *cluster) newJournal(file string) *journal {
	log, err := os.Create(file)
	c.Must(err)
	j := &journal{c: c, path: file + "-pipe", log: log}
	c.Must(syscall.Mkfifo(j.path, 0o666))
	j.resume()
	c.Cleanup(func() {
		j.disconnect()
		c.Must(errors.Join(log.Close(), os.Remove(j.path)))
	})
	return j
}

func (j *journal) open() *os.File {
	pipe, err := os.OpenFile(j.path, os.O_RDWR, 0)
	j.c.Must(err)
	return pipe
}

// admit lets start open the pipe for writing, which would block while the journal is disconnected.
func (j *journal) admit(start func(pipe string)) {
	defer j.open().Close()
	start(j.path)
}

func (j *journal) resume() {
	if j.pipe == nil {
		j.pipe = j.open()
	}
	j.c.Must(j.pipe.SetDeadline(time.Time{}))
	j.copying.Go(func() { _, _ = io.Copy(j, j.pipe) }) // stall and disconnect stop the copy with an error
}

// Write omits the bytes with which stall fills the pipe.
func (j *journal) Write(p []byte) (int, error) {
	_, err := j.log.Write(bytes.ReplaceAll(p, []byte{0}, nil))
	return len(p), err
}

// stall stops reading and fills the pipe, so that the next write blocks.
func (j *journal) stall() {
	j.c.Must(j.pipe.SetReadDeadline(time.Now()))
	j.copying.Wait()
	j.c.Must(j.pipe.SetWriteDeadline(time.Now().Add(100 * time.Millisecond)))
	if _, err := j.pipe.Write(make([]byte, 2<<20)); !errors.Is(err, os.ErrDeadlineExceeded) {
		j.c.Fatalf("filling %s: %v, want a timeout", j.path, err)
	}
}

// disconnect closes the pipe, so that writes fail with EPIPE.
func (j *journal) disconnect() {
	if j.pipe != nil {
		j.c.Must(j.pipe.Close())
		j.copying.Wait()
		j.pipe = nil
	}
}
