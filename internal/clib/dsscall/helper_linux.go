// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

// Command specifies how to start the helper. The program must call Serve.
type Command struct {
	Path string
	Args []string // without the program's name
	Env  []string // additional environment, as name=value
}

// Helper is a running helper process.
type Helper struct {
	// Library describes the version of the library that the helper opened.
	Library string
	// PID is the helper's process ID.
	PID int

	cmd     *exec.Cmd
	timeout time.Duration
	control *os.File
	memory  []byte
	all     []*channel
	free    *stack
	lost    chan struct{}
	err     error // why the helper exited; valid after the lost channel is closed
	drains  sync.WaitGroup
	closing sync.Once
}

// channel is the connection to one helper thread. After taking a channel from the free stack, the
// caller has exclusive use of the channel and its shared data buffer.
type channel struct {
	f    *os.File // socket for wake-ups
	slot []byte
	mail mailbox
}

// stack holds the free channels. The most recently returned one is reused first, because its thread
// is connected and its memory is likely to be cached.
type stack struct {
	tokens chan struct{} // semaphore with one token per free channel
	mu     sync.Mutex
	list   []*channel
}

func newStack(n int) *stack { return &stack{tokens: make(chan struct{}, n)} }

func (s *stack) put(c *channel) {
	s.mu.Lock()
	s.list = append(s.list, c)
	s.mu.Unlock()
	s.tokens <- struct{}{}
}

// pop removes a channel. The caller must have taken a token.
func (s *stack) pop() *channel {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.list[len(s.list)-1]
	s.list = s.list[:len(s.list)-1]
	return c
}

// ErrGone means that the helper exited before the call started.
var ErrGone = errors.New("dsscall: the helper process exited")

// StartHelper starts a helper process and waits until it has loaded the library. The timeout
// applies to each call whose context has no earlier deadline. If a thread has not responded after
// twice the timeout, the helper is killed. The log argument is the socket that the library writes
// log lines to; it may be nil.
func StartHelper(ctx context.Context, command Command, s Settings, timeout time.Duration, log *os.File) (*Helper, error) {
	file, memory, err := newMemory(s.Threads * shareSize(s))
	if err != nil {
		return nil, err
	}
	h := &Helper{timeout: timeout, memory: memory, free: newStack(s.Threads), lost: make(chan struct{})}
	theirs := []*os.File{nil, file, log}
	s.LogFD = fdLog
	if log == nil {
		s.LogFD, theirs[fdLog-fdControl] = -1, file
	}
	h.control, theirs[0], err = socketPair(syscall.SOCK_STREAM)
	awake := newSpinners()
	for i := 0; i < s.Threads && err == nil; i++ {
		var end *os.File
		c := &channel{}
		if c.f, end, err = socketPair(syscall.SOCK_STREAM); err == nil {
			slot, boxes := share(memory, s, i)
			c.slot, c.mail = slot, newMailbox(boxes, false, c.f, awake)
			theirs = append(theirs, end)
			h.all = append(h.all, c)
		}
	}
	if err == nil {
		err = h.start(command, theirs)
	}
	for _, f := range theirs {
		if f != nil && f != log {
			f.Close()
		}
	}
	if err != nil {
		h.release()
		return nil, err
	}
	if err := h.handshake(ctx, s); err != nil {
		h.Close()
		return nil, err
	}
	return h, nil
}

func (h *Helper) start(command Command, files []*os.File) error {
	h.cmd = exec.Command(command.Path, command.Args...)
	h.cmd.Env = append(append(os.Environ(), command.Env...), envHelper+"=1")
	h.cmd.ExtraFiles = files
	// A separate process group keeps terminal signals away from the helper.
	h.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	output := &tail{}
	h.cmd.Stderr = output
	h.cmd.WaitDelay = time.Second // a process started by the library could keep stderr open
	if err := h.cmd.Start(); err != nil {
		return fmt.Errorf("dsscall: cannot start the helper %s: %w", command.Path, err)
	}
	h.PID = h.cmd.Process.Pid
	for _, c := range h.all {
		h.free.put(c)
	}
	h.drains.Add(1)
	go func() {
		defer h.drains.Done()
		_ = h.cmd.Wait() // ProcessState has more detail
		h.err = fmt.Errorf("%w: %s%s", ErrGone, h.cmd.ProcessState, output)
		close(h.lost)
	}()
	return nil
}

// handshake sends the settings and reads the helper's response.
func (h *Helper) handshake(ctx context.Context, s Settings) error {
	stop := context.AfterFunc(ctx, func() { _ = h.control.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	err := json.NewEncoder(h.control).Encode(s)
	var hello greeting
	if err == nil {
		err = json.NewDecoder(h.control).Decode(&hello)
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("dsscall: the helper does not answer: %w", ctx.Err())
	case err != nil:
		h.kill()
		<-h.lost
		return fmt.Errorf("dsscall: the helper does not answer: %w", h.err)
	case hello.Version != protocolVersion:
		return fmt.Errorf("dsscall: the helper uses protocol version %d, but this program uses %d", hello.Version, protocolVersion)
	case hello.Problem != "":
		return &problem{text: hello.Problem, unsupported: hello.Unsupported}
	}
	h.Library = hello.Library
	return nil
}

// kill kills the process. It is not an error if the process has already exited.
func (h *Helper) kill() { _ = h.cmd.Process.Kill() }

// Kill kills the helper. Calls in progress fail with a LostError.
func (h *Helper) Kill() { h.kill() }

// Lost returns a channel that is closed when the process has exited.
func (h *Helper) Lost() <-chan struct{} { return h.lost }

// gone waits for the helper to exit and returns the error for a call that cannot start.
func (h *Helper) gone() error {
	<-h.lost
	return h.err
}

// Close kills the process, waits for it to exit and releases all resources.
func (h *Helper) Close() error {
	h.closing.Do(func() {
		h.kill()
		<-h.lost
		for range h.all { // once all tokens are taken, no channel is in use and no drain can start
			<-h.free.tokens
		}
		h.drains.Wait()
		h.release()
	})
	return nil
}

func (h *Helper) release() {
	for _, c := range h.all {
		c.f.Close()
	}
	if h.control != nil {
		h.control.Close()
	}
	_ = syscall.Munmap(h.memory) // cannot fail for a mapping from Mmap
}

// acquire takes a channel from the free stack, waiting until the deadline if necessary.
func (h *Helper) acquire(ctx context.Context, free *stack, deadline time.Time) (*channel, error) {
	select {
	case <-h.lost:
		return nil, h.err
	default:
	}
	select {
	case <-free.tokens:
		return free.pop(), nil
	default:
	}
	var late <-chan time.Time
	if !deadline.IsZero() {
		t := time.NewTimer(time.Until(deadline))
		defer t.Stop()
		late = t.C
	}
	select {
	case <-free.tokens:
		return free.pop(), nil
	case <-late:
		return nil, os.ErrDeadlineExceeded
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-h.lost:
		return nil, h.err
	}
}

// deadline returns the deadline for a call, or the zero time if there is none.
func (h *Helper) deadline(ctx context.Context) time.Time {
	var limit time.Time
	if h.timeout > 0 {
		limit = time.Now().Add(h.timeout)
	}
	if d, ok := ctx.Deadline(); ok && (limit.IsZero() || d.Before(limit)) {
		limit = d
	}
	return limit
}

// Call executes c on one of the helper's threads.
func (h *Helper) Call(ctx context.Context, c Call) (Result, error) { return h.call(ctx, h.free, c) }

// call executes c on a channel from the free stack. It puts the channel back when the call
// completes. If the call is abandoned, drain puts it back later.
func (h *Helper) call(ctx context.Context, free *stack, c Call) (Result, error) {
	deadline := h.deadline(ctx)
	ch, err := h.acquire(ctx, free, deadline)
	if err != nil {
		return Result{}, err
	}
	if err := ctx.Err(); err != nil {
		free.put(ch)
		return Result{}, err
	}
	r, err := h.exchange(ctx, ch, c, deadline)
	var lost *LostError
	if errors.As(err, &lost) && !errors.Is(err, ErrGone) {
		h.drains.Add(1)
		go h.drain(ch, free, c)
		return r, err
	}
	free.put(ch)
	return r, err
}

// exchange sends the call and reads the response, in several parts if it is long.
func (h *Helper) exchange(ctx context.Context, ch *channel, c Call, deadline time.Time) (Result, error) {
	r, inSlot, err := h.message(ctx, ch, c, deadline)
	if err != nil || inSlot == 0 {
		return r, err
	}
	all := Result{}
	for {
		all.Data = append(all.Data, ch.slot[:min(r.N, int64(len(ch.slot)))]...)
		if int64(len(all.Data)) >= inSlot {
			return all, nil
		}
		r, _, err = h.message(ctx, ch, Call{Op: opMore, X: int64(len(all.Data))}, deadline)
		if err != nil || r.Failed || r.N == 0 {
			return r, err
		}
	}
}

// message sends one request and reads one response. If the response data is passed through the slot
// (the shared data buffer), inSlot is the total length of the data and r.N is the number of bytes
// currently in the slot.
func (h *Helper) message(ctx context.Context, ch *channel, c Call, deadline time.Time) (r Result, inSlot int64, err error) {
	if len(c.A) > MaxText || len(c.B) > MaxText {
		return TooLong(), 0, nil
	}
	if c.Op == OpWrite {
		copy(ch.slot, c.Buf)
	}
	if err := ch.mail.send(appendRequest(ch.mail.room(), c)); err != nil {
		h.kill() // the helper has closed its end of the socket
		return Result{}, 0, h.gone()
	}
	r, inSlot, err = ch.read(ctx, deadline)
	switch {
	case err == nil && c.Op == OpRead && !r.Failed:
		shift := Shift(c.X)
		copy(c.Buf, ch.slot[shift:shift+min(r.N, c.Y)])
		return r, 0, nil
	case err == nil:
		return r, inSlot, nil
	case ctx.Err() != nil:
		return Result{}, 0, &LostError{ctx.Err()}
	case errors.Is(err, os.ErrDeadlineExceeded):
		if d, ok := ctx.Deadline(); ok && !deadline.Before(d) {
			return Result{}, 0, &LostError{context.DeadlineExceeded} // the context is about to expire
		}
		return Result{}, 0, &LostError{os.ErrDeadlineExceeded}
	}
	h.kill()
	err = h.gone()
	if ch.mail.wasTaken() {
		err = &LostError{err}
	}
	return Result{}, 0, err
}

// read waits for a response.
func (ch *channel) read(ctx context.Context, deadline time.Time) (Result, int64, error) {
	if !ch.mail.watch() {
		if err := ch.sleep(ctx, deadline); err != nil {
			return Result{}, 0, err
		}
	}
	return parseAnswer(ch.mail.take())
}

// sleep blocks until a response arrives, the deadline passes or ctx is done.
func (ch *channel) sleep(ctx context.Context, deadline time.Time) error {
	if err := ch.f.SetReadDeadline(deadline); err != nil {
		return err
	}
	if ctx.Done() != nil {
		fired := make(chan struct{})
		stop := context.AfterFunc(ctx, func() {
			_ = ch.f.SetReadDeadline(time.Unix(1, 0))
			close(fired)
		})
		defer func() {
			if !stop() {
				<-fired // wait for the callback, so that the deadline it sets cannot affect the next call
			}
		}()
	}
	return ch.mail.sleep()
}

// drain waits for the response to an abandoned call. If the thread does not respond, the helper is
// killed.
func (h *Helper) drain(ch *channel, free *stack, c Call) {
	defer h.drains.Done()
	timeout := max(h.timeout, time.Second)
	r, _, err := ch.read(context.Background(), time.Now().Add(timeout))
	if err == nil && c.Op == OpOpen && !r.Failed {
		// Close the handle, which no caller will receive.
		_, err = h.exchange(context.Background(), ch, Call{Op: OpClose, Handle: int32(r.N)}, time.Now().Add(timeout))
	}
	if err != nil {
		h.kill()
	}
	free.put(ch)
}

// Pin reserves one helper thread for the calls of f.
func (h *Helper) Pin(ctx context.Context, f func(Caller) error) error {
	ch, err := h.acquire(ctx, h.free, h.deadline(ctx))
	if err != nil {
		return err
	}
	p := &helperPin{Helper: h, free: newStack(1)}
	p.free.put(ch)
	defer func() {
		<-p.free.tokens
		h.free.put(p.free.pop())
	}()
	return f(p)
}

// helperPin is a Helper restricted to one channel.
type helperPin struct {
	*Helper
	free *stack // holds one channel
}

// Call executes c on the pinned channel.
func (p *helperPin) Call(ctx context.Context, c Call) (Result, error) { return p.call(ctx, p.free, c) }

// Pin runs f with the same channel.
func (p *helperPin) Pin(_ context.Context, f func(Caller) error) error { return f(p) }

// Close does nothing, because a helperPin does not own the helper process.
func (p *helperPin) Close() error { return nil }

// tail keeps the last part of the helper's standard error, to explain why the helper exited. If the
// helper crashes, tail keeps the start of the output instead, which shows the cause and location of
// the crash.
type tail struct {
	mu struct {
		sync.Mutex
		b       []byte
		crashed bool
	}
}

const maxTail = 2048

// trace marks the start of the goroutine dump that follows a crash. The dump can be long.
var trace = []byte("\n\ngoroutine ") // read-only

// Write appends p to the buffer and discards output that exceeds the size limit.
func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.mu.b = append(t.mu.b, p...)
	at := bytes.Index(t.mu.b, trace)
	if !t.mu.crashed && at >= 0 {
		t.mu.crashed = true
		t.mu.b = t.mu.b[max(0, at-maxTail/2):]
	}
	switch n := len(t.mu.b); {
	case t.mu.crashed:
		t.mu.b = t.mu.b[:min(n, maxTail)]
	case n > maxTail:
		t.mu.b = t.mu.b[n-maxTail:]
	}
	return len(p), nil
}

// String returns the kept output, formatted as the end of an error message.
func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := bytes.TrimSpace(t.mu.b)
	if at := bytes.Index(text, trace); at >= 0 {
		if end := bytes.Index(text[at+2:], []byte("\n\n")); end >= 0 {
			text = text[:at+2+end]
		}
	}
	if len(text) == 0 {
		return ""
	}
	return ": " + string(text)
}
