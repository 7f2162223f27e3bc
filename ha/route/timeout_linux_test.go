// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"net"
	"syscall"
	"testing"
	"time"
)

func TestSocketTimeouts(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	target := &Target{Address: l.Addr().String(), life: t.Context(), timeout: 10 * time.Second}
	c, err := target.Dial(t.Context(), new(net.Dialer).DialContext)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	socket, err := c.(*conn).Conn.(*net.TCPConn).File()
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	for option, want := range map[int]int{tcpUserTimeout: 10000, syscall.TCP_KEEPIDLE: 2, syscall.TCP_KEEPINTVL: 2} {
		if got, err := syscall.GetsockoptInt(int(socket.Fd()), syscall.IPPROTO_TCP, option); got != want {
			t.Errorf("option %d is %d, %v; want %d", option, got, err, want)
		}
	}
}
