// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// connect returns both ends of a connection whose TCP timeout is one second.
func connect(t *testing.T) (client net.Conn, server *net.TCPConn) {
	t.Parallel()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	target := &Target{Address: l.Addr().String(), life: t.Context(), timeout: time.Second}
	if client, err = target.Dial(t.Context(), new(net.Dialer).DialContext); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	if server, err = l.AcceptTCP(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close() })
	return client, server
}

// fill writes for the given time to a server that does not read, and returns the number of bytes.
func fill(t *testing.T, client net.Conn, d time.Duration) int64 {
	_ = client.SetWriteDeadline(time.Now().Add(d)) // the write below reports a closed connection
	n, err := client.Write(make([]byte, 64<<20))
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("a write to a server that does not read ended with %v, want the test's own deadline", err)
	}
	_ = client.SetWriteDeadline(time.Time{}) // likewise
	return int64(n)
}

func TestServerThatDoesNotReadKeepsItsConnection(t *testing.T) {
	client, server := connect(t)
	sent := fill(t, client, 4*time.Second)
	if n, err := io.CopyN(io.Discard, server, sent); err != nil {
		t.Errorf("the server received %d of %d bytes: %v", n, sent, err)
	}
}

func TestDeadServerIsDetected(t *testing.T) {
	for _, state := range []string{"waiting", "sending", "blocked"} {
		t.Run(state, func(t *testing.T) {
			if state != "sending" {
				longtest.Skip(t, "waits for several probes")
			}
			client, server := connect(t)
			if state == "blocked" {
				fill(t, client, time.Second)
			}
			// This filter makes the server's socket drop every packet, like a host without power.
			var filterErr error
			raw, err := server.SyscallConn()
			if err == nil {
				err = errors.Join(server.SetKeepAlive(false), raw.Control(func(fd uintptr) {
					//lint:ignore SA1019 the replacement is not in the standard library
					filterErr = syscall.AttachLsf(int(fd), []syscall.SockFilter{{Code: syscall.BPF_RET | syscall.BPF_K}})
				}))
			}
			if errors.Is(filterErr, syscall.EPERM) {
				longtest.Missing(t, "this kernel lets only root filter a TCP socket")
			}
			if err == nil && state == "sending" {
				_, err = client.Write([]byte("query"))
			}
			if err := errors.Join(err, filterErr, client.SetReadDeadline(time.Now().Add(time.Minute))); err != nil {
				t.Fatal(err)
			}
			if _, err := client.Read(make([]byte, 1)); client.(*conn).Cause() == nil && !errors.Is(err, syscall.ETIMEDOUT) {
				t.Errorf("the read ended with %v, want the TCP timeout", err)
			}
		})
	}
}
