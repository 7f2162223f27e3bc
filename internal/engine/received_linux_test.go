// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestReceivedCountsOnlyThePeersData(t *testing.T) {
	began := time.Now()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	testkit.Must(t, err)
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	testkit.Must(t, err)
	defer client.Close()
	server, err := l.Accept()
	testkit.Must(t, err)
	defer server.Close()
	local, remote := netip.MustParseAddrPort(server.LocalAddr().String()), netip.MustParseAddrPort(server.RemoteAddr().String())
	before, err := engine.Received(local, remote)
	if errors.Is(err, errors.ErrUnsupported) {
		t.Skipf("this kernel or sandbox does not describe sockets: %v", err)
	}
	testkit.Must(t, err)
	send := func(from, to net.Conn, want uint64) {
		t.Helper()
		_, werr := from.Write([]byte("x"))
		_, rerr := to.Read(make([]byte, 1))
		got, err := engine.Received(local, remote)
		if testkit.Must(t, werr, rerr, err); got.Bytes != want {
			t.Errorf("received %d bytes, want %d", got.Bytes, want)
		}
		if age := time.Since(began); got.Idle > age+20*time.Millisecond { // the kernel counts in ticks
			t.Errorf("the connection is idle for %v, want at most its age of %v", got.Idle, age)
		}
	}
	send(server, client, before.Bytes) // an acknowledgment is no message
	send(client, server, before.Bytes+1)
	testkit.Must(t, client.Close())
	if _, err := server.Read(make([]byte, 1)); err == nil {
		t.Fatal("the connection is still open")
	}
	unknown := netip.AddrPortFrom(remote.Addr(), 1)
	for _, peer := range []netip.AddrPort{remote, unknown} {
		if _, err := engine.Received(local, peer); !errors.Is(err, net.ErrClosed) {
			t.Errorf("connection from %s: got %v, want it closed", peer, err)
		}
	}
	if _, err := engine.Received(netip.AddrPortFrom(netip.MustParseAddr("127.0.0.2"), local.Port()), unknown); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("without a listener: got %v, want it unsupported", err)
	}
}
