// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hostlab

import (
	"encoding/binary"
	"errors"
	"net"
	"testing"

	"golang.org/x/sys/unix"
)

// Capture records the frames that cross the bridge of the test's network, which [New] has created. Each call of
// the result returns the frames since the previous call, and fails the test if the kernel has dropped any.
func Capture(t *testing.T) (frames func() []byte) {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatalf("cannot capture packets: %v", err)
		}
	}
	bridge, err := net.InterfaceByName("lan")
	must(err)
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	must(err)
	t.Cleanup(func() { must(unix.Close(fd)) })
	// The kernel keeps all frames until they are read, so a busy machine loses none.
	must(unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 1<<30-1))
	must(unix.SetsockoptPacketMreq(fd, unix.SOL_PACKET, unix.PACKET_ADD_MEMBERSHIP, &unix.PacketMreq{Ifindex: int32(bridge.Index), Type: unix.PACKET_MR_PROMISC}))
	must(unix.Bind(fd, &unix.SockaddrLinklayer{Ifindex: bridge.Index, Protocol: binary.NativeEndian.Uint16([]byte{0, unix.ETH_P_ALL})}))
	return func() (all []byte) {
		for frame := make([]byte, 1<<20); ; {
			n, err := unix.Read(fd, frame)
			if errors.Is(err, unix.EAGAIN) {
				break
			}
			must(err)
			all = append(all, frame[:n]...)
		}
		stats, err := unix.GetsockoptTpacketStats(fd, unix.SOL_PACKET, unix.PACKET_STATISTICS)
		must(err)
		if stats.Drops > 0 || len(all) == 0 {
			t.Fatalf("the capture has %d bytes and lacks %d frames, want all frames", len(all), stats.Drops)
		}
		return all
	}
}
