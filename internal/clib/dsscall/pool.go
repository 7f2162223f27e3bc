// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"context"
	"errors"
	"os"
	"runtime"
	"sync"
	"time"
)

// ErrClosed means that the [Caller] has been closed.
var ErrClosed = errors.New("dsscall: closed")

// Pool executes calls in this process on a fixed number of goroutines locked to their threads. Each
// connection belongs to a thread, and all open files are lost when the last connected thread exits.
// The threads therefore run until Close and then exit, which makes the library close its
// connections.
type Pool struct {
	lib     Library
	timeout time.Duration
	jobs    chan *job
	closing chan struct{}
	closed  sync.Once
	threads sync.WaitGroup
	free    sync.Pool // of *job
}

// job is a call in progress. It has its own buffer, because a caller may time out and the library
// must not write to memory that the caller has reclaimed.
type job struct {
	call   Call
	pinned func(Thread)
	result Result
	buf    []byte
	done   chan struct{} // capacity 1
	timer  *time.Timer
}

// NewPool starts n threads. timeout limits each call whose context has no earlier deadline; 0 means
// no limit.
func NewPool(lib Library, n int, timeout time.Duration) *Pool {
	p := &Pool{lib: lib, timeout: timeout, jobs: make(chan *job), closing: make(chan struct{})}
	p.free.New = func() any {
		t := time.NewTimer(time.Hour)
		t.Stop()
		return &job{done: make(chan struct{}, 1), timer: t}
	}
	for range n {
		p.threads.Add(1)
		go p.lock(true)
	}
	return p
}

// lock turns the goroutine into a worker with a dedicated thread. The main thread cannot exit, so
// it is never used: a goroutine that lands on the main thread keeps it occupied until a replacement
// goroutine has locked another thread.
func (p *Pool) lock(first bool) {
	runtime.LockOSThread()
	if first && isMainThread() {
		started := make(chan struct{})
		go func() {
			runtime.LockOSThread()
			close(started)
			p.lock(false)
		}()
		<-started
		runtime.UnlockOSThread()
		return
	}
	// No Unlock: the thread ends with the goroutine.
	defer p.threads.Done()
	t := p.lib.Thread()
	defer t.Free()
	for {
		select {
		case j := <-p.jobs:
			if j.pinned != nil {
				j.pinned(t)
			} else {
				j.result = j.do(t)
			}
			j.done <- struct{}{}
		case <-p.closing:
			return
		}
	}
}

func (j *job) do(t Thread) Result {
	if j.call.Op == OpRead {
		return Read(t, j.call, j.buf)
	}
	return t.Do(j.call)
}

// Call executes c on one of the threads.
func (p *Pool) Call(ctx context.Context, c Call) (Result, error) {
	j := p.free.Get().(*job)
	j.call = c
	j.pinned = nil
	j.result = Result{}
	switch c.Op {
	case OpRead:
		j.grow(Room(c.X, c.Y))
	case OpWrite:
		j.grow(c.Y)
		j.call.Buf = j.buf[:copy(j.buf, c.Buf)]
	}
	var late <-chan time.Time
	if p.timeout > 0 {
		j.timer.Reset(p.timeout)
		late = j.timer.C
	}
	select {
	case p.jobs <- j:
	case <-late:
		return Result{}, timedOut(ctx) // all threads were busy
	case <-ctx.Done():
		return Result{}, ctx.Err()
	case <-p.closing:
		return Result{}, ErrClosed
	}
	select {
	case <-j.done:
	case <-late:
		return Result{}, &LostError{timedOut(ctx)}
	case <-ctx.Done():
		return Result{}, &LostError{ctx.Err()}
	}
	r := j.result
	if c.Op == OpRead && !r.Failed {
		shift := Shift(c.X)
		copy(c.Buf, j.buf[shift:shift+r.N])
	}
	j.timer.Stop()
	j.call = Call{}
	p.free.Put(j)
	return r, nil
}

// timedOut returns the error for a timeout. If ctx is also done, it returns the context's error.
func timedOut(ctx context.Context) error {
	if d, ok := ctx.Deadline(); ok && !time.Now().Before(d) {
		return context.DeadlineExceeded
	}
	return os.ErrDeadlineExceeded
}

func (j *job) grow(n int64) {
	if int64(len(j.buf)) < n {
		j.buf = Buffer(int(n))
	}
}

// Pin runs f on one of the threads, where its calls execute directly.
func (p *Pool) Pin(ctx context.Context, f func(Caller) error) error {
	err := errors.New("dsscall: the pinned function called runtime.Goexit")
	j := &job{done: make(chan struct{}, 1)}
	j.pinned = func(t Thread) {
		pin := &pinned{Pool: p, t: t}
		returned := false
		defer func() {
			pin.ended = true
			if !returned { // runtime.Goexit terminates the thread, so start a replacement
				p.threads.Add(1)
				go p.lock(true)
				j.done <- struct{}{}
			}
		}()
		err = f(pin)
		returned = true
	}
	select {
	case p.jobs <- j:
		<-j.done
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-p.closing:
		return ErrClosed
	}
}

// Lost returns nil. There is never a loss to report, because the library terminates the whole
// process if the server dies.
func (p *Pool) Lost() <-chan struct{} { return nil }

// Close waits for calls in progress and stops the threads.
func (p *Pool) Close() error {
	p.closed.Do(func() {
		close(p.closing)
		p.threads.Wait()
		p.lib.Release()
	})
	return nil
}

// pinned is the Caller that Pool.Pin passes to its callback. It executes calls directly on the
// current thread.
type pinned struct {
	*Pool
	t     Thread
	ended bool
	buf   []byte
}

// Call executes c on the calling thread, using the caller's buffer directly if it is aligned.
func (p *pinned) Call(ctx context.Context, c Call) (Result, error) {
	if p.ended {
		return p.Pool.Call(ctx, c)
	}
	if err := ctx.Err(); err != nil {
		return Result{}, err
	}
	switch {
	case c.Op == OpRead && (Shift(c.X) != 0 || c.Y&(BlockSize-1) != 0 || !IsAligned(c.Buf)):
		p.grow(Room(c.X, c.Y))
		r := Read(p.t, c, p.buf)
		shift := Shift(c.X)
		copy(c.Buf, p.buf[shift:shift+r.N])
		return r, nil
	case c.Op == OpWrite && !IsAligned(c.Buf) && (c.X|c.Y)&(BlockSize-1) == 0:
		p.grow(c.Y) // only the buffer is unaligned
		c.Buf = p.buf[:copy(p.buf, c.Buf)]
	}
	return p.t.Do(c), nil
}

func (p *pinned) grow(n int64) {
	if int64(len(p.buf)) < n {
		p.buf = Buffer(int(n))
	}
}

// Pin runs f with the same thread.
func (p *pinned) Pin(ctx context.Context, f func(Caller) error) error {
	if p.ended {
		return p.Pool.Pin(ctx, f)
	}
	return f(p)
}

// Close does nothing, because a pinned Caller does not own the pool.
func (p *pinned) Close() error { return nil }
