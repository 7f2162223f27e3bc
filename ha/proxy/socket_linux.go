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

	// The arguments and the result of the current system call.
	trap   uintptr
	buffer []byte
	n      uintptr
	errno  syscall.Errno
}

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
	s.attempt = s.try
	return s
}

// try performs the current system call. It returns false if the socket is not ready.
func (s *rawSocket) try(fd uintptr) bool {
	for {
		s.n, _, s.errno = syscall.RawSyscall(s.trap, fd, uintptr(unsafe.Pointer(unsafe.SliceData(s.buffer))), uintptr(len(s.buffer)))
		if s.errno != syscall.EINTR {
			return s.errno != syscall.EAGAIN
		}
	}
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
	return len(b), nil
}
