// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// errServer is the error with which the helper exits when the DSS server has exited.
var errServer = errors.New("dsscall: helper: the server has closed the connection")

// watch detects the server's exit by monitoring the library's sockets for a hang-up. The library
// itself notices only at its next request. Until then it keeps reading from volumes that a
// restarted server may have reassigned to other files, and a write that needs space blocks forever.
type watch struct {
	epoll  int
	server string // name of the server's socket
	ended  chan struct{}
}

func newWatch(url string) (*watch, error) {
	fd, err := syscall.EpollCreate1(syscall.EPOLL_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("epoll_create1", err)
	}
	w := &watch{epoll: fd, server: filepath.Base(url), ended: make(chan struct{})}
	go w.wait()
	return w, nil
}

// wait runs for the lifetime of the process and occupies a thread.
func (w *watch) wait() {
	events := make([]syscall.EpollEvent, 1)
	for {
		n, err := syscall.EpollWait(w.epoll, events, -1)
		if n > 0 {
			// If the server merely refused a connection, the library soon closes that socket too.
			time.Sleep(refusal)
			n, err = syscall.EpollWait(w.epoll, events, 0)
		}
		if n > 0 {
			close(w.ended)
			return
		}
		if err != nil && err != syscall.EINTR {
			return // stop monitoring; if the server exits, calls will still time out
		}
	}
}

const refusal = 10 * time.Millisecond

// check adds newly opened server connections to the epoll set. A socket that the library closes is
// removed from the set automatically.
func (w *watch) check() {
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return
	}
	for _, e := range entries {
		fd, err := strconv.Atoi(e.Name())
		if err != nil || !w.isServer(fd) {
			continue
		}
		event := syscall.EpollEvent{Events: syscall.EPOLLRDHUP, Fd: int32(fd)}
		_ = syscall.EpollCtl(w.epoll, syscall.EPOLL_CTL_ADD, fd, &event) // EEXIST: it is watched already
	}
}

func (w *watch) isServer(fd int) bool {
	peer, err := syscall.Getpeername(fd)
	if err != nil {
		return false
	}
	address, ok := peer.(*syscall.SockaddrUnix)
	return ok && strings.HasSuffix(address.Name, w.server) && address.Name != ""
}
