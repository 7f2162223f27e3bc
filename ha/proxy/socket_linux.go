// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package proxy

import (
	"cmp"
	"io"
	"net"
	"syscall"
	"unsafe"
)

// rawSocket reads and writes a non-blocking socket without announcing the system calls to the Go
// scheduler. An announced call wakes the runtime's monitor thread, and for small messages that costs
// a third of the proxy's CPU time. A rawSocket is not safe for concurrent use.
type rawSocket struct {
	conn    syscall.RawConn
	attempt func(fd uintptr) bool // the try method, bound once to avoid an allocation per call
	borrow  func(fd uintptr) bool // likewise, the tryBorrowed method

	// The arguments and the result of the current system call.
	trap   uintptr
	buffer []byte
	n      uintptr
	errno  syscall.Errno

	pool     *bufferPool
	borrowed *buffer
	streak   int // reads since the socket was last empty
}

// longStreak is the number of reads without a wait after which system calls are announced. The monitor
// thread may be asleep otherwise, and only it preempts a long transfer in favour of other sessions.
const longStreak = 16

// fastIO returns the cheapest way for one goroutine to read or write c.
func fastIO(c net.Conn) io.ReadWriter {
	tcp, ok := c.(*net.TCPConn) // raw I/O would bypass a wrapper such as TLS
	if !ok {
		return c
	}
	conn, err := tcp.SyscallConn()
	if err != nil {
		return c
	}
	s := &rawSocket{conn: conn}
	s.attempt, s.borrow = s.try, s.tryBorrowed
	return s
}

// try performs the current system call. It returns false if the socket is not ready.
func (s *rawSocket) try(fd uintptr) bool {
	for {
		if data := unsafe.Pointer(unsafe.SliceData(s.buffer)); s.streak < longStreak {
			s.n, _, s.errno = syscall.RawSyscall(s.trap, fd, uintptr(data), uintptr(len(s.buffer)))
		} else {
			s.n, _, s.errno = syscall.Syscall(s.trap, fd, uintptr(data), uintptr(len(s.buffer)))
		}
		if s.errno != syscall.EINTR {
			return s.errno != syscall.EAGAIN
		}
	}
}

// tryBorrowed reads into a buffer of the pool, and returns the buffer at once if the socket is not ready.
func (s *rawSocket) tryBorrowed(fd uintptr) bool {
	b := s.pool.get()
	s.trap, s.buffer = syscall.SYS_READ, b[:]
	done := s.try(fd)
	s.buffer = nil
	if done {
		s.borrowed, s.streak = b, min(s.streak+1, longStreak)
	} else {
		s.pool.put(b)
		s.streak = 0
	}
	return done
}

func (s *rawSocket) readBorrowed(pool *bufferPool) (b *buffer, n int, err error) {
	s.pool = pool
	err = s.conn.Read(s.borrow)
	b, s.borrowed = s.borrowed, nil
	switch {
	case err != nil || s.errno != 0:
		return b, 0, cmp.Or[error](err, s.errno)
	case s.n == 0:
		return b, 0, io.EOF
	}
	return b, int(s.n), nil
}

// Read implements [io.Reader].
func (s *rawSocket) Read(b []byte) (int, error) {
	s.trap, s.buffer = syscall.SYS_READ, b
	if err := s.conn.Read(s.attempt); err != nil || s.errno != 0 {
		return 0, cmp.Or[error](err, s.errno)
	}
	if s.n == 0 && len(b) > 0 {
		return 0, io.EOF
	}
	return int(s.n), nil
}

// Write implements [io.Writer].
func (s *rawSocket) Write(b []byte) (int, error) {
	for s.trap, s.buffer = syscall.SYS_WRITE, b; len(s.buffer) > 0; s.buffer = s.buffer[s.n:] {
		if err := s.conn.Write(s.attempt); err != nil || s.errno != 0 {
			return len(b) - len(s.buffer), cmp.Or[error](err, s.errno)
		}
	}
	s.buffer = nil // an empty slice would keep the pool's buffer from being collected
	return len(b), nil
}
