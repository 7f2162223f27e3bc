// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// diagRequest is a netlink message that asks for one socket (inet_diag.h: inet_diag_req_v2).
type diagRequest struct {
	header                          unix.NlMsghdr
	family, protocol, extensions, _ uint8
	_                               uint32  // states; ignored in a request for one socket
	localPort, remotePort           [2]byte // in network byte order
	local, remote                   [16]byte
	_                               uint32 // device
	cookie                          [2]uint32
}

const (
	diagInfo       = 2  // INET_DIAG_INFO: the attribute that holds a tcp_info
	diagReplySize  = 72 // of inet_diag_msg, which the attributes follow
	tcpEstablished = 1
)

// Received describes the data that an established TCP connection of any process in this network namespace has
// received. It needs no privileges. The error matches [errors.ErrUnsupported] if the kernel or a sandbox does
// not provide the count, or if neither the connection nor a listener on its local address is visible.
func Received(local, remote netip.AddrPort) (Traffic, error) {
	reply, err := askKernel(local, remote)
	if err == nil {
		var t Traffic
		if t, err = trafficIn(reply); err == nil {
			return t, nil
		}
	}
	permanent := []error{unix.ENOENT, unix.EPERM, unix.EACCES, unix.EINVAL, unix.EAFNOSUPPORT, unix.EPROTONOSUPPORT}
	if slices.Contains(permanent, err) {
		err = fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	}
	return Traffic{}, fmt.Errorf("cannot examine the connection from %s to %s: %w", remote, local, err)
}

func trafficIn(reply []byte) (Traffic, error) {
	if state := reply[1]; state != tcpEstablished { // the kernel describes the listener if the connection is gone
		return Traffic{}, net.ErrClosed
	}
	const countAt = unix.SizeofRtAttr + int(unsafe.Offsetof(unix.TCPInfo{}.Bytes_received))
	const idleAt = unix.SizeofRtAttr + int(unsafe.Offsetof(unix.TCPInfo{}.Last_data_recv))
	for rest := reply[diagReplySize:]; len(rest) >= countAt+8; {
		size, kind := int(binary.NativeEndian.Uint16(rest)), binary.NativeEndian.Uint16(rest[2:])
		if kind == diagInfo && size >= countAt+8 {
			idle := time.Duration(binary.NativeEndian.Uint32(rest[idleAt:])) * time.Millisecond
			return Traffic{Bytes: binary.NativeEndian.Uint64(rest[countAt:]), Idle: idle}, nil
		}
		rest = rest[min(max((size+3)&^3, unix.SizeofRtAttr), len(rest)):]
	}
	return Traffic{}, errors.ErrUnsupported // before Linux 4.1
}

// askKernel returns the body of the kernel's reply, which has at least diagReplySize bytes.
func askKernel(local, remote netip.AddrPort) ([]byte, error) {
	q := diagRequest{family: unix.AF_INET6, protocol: unix.IPPROTO_TCP, extensions: 1 << (diagInfo - 1), cookie: [2]uint32{^uint32(0), ^uint32(0)}}
	q.header = unix.NlMsghdr{Len: uint32(binary.Size(q)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	if local.Addr().Is4() {
		q.family = unix.AF_INET
	}
	binary.BigEndian.PutUint16(q.localPort[:], local.Port())
	binary.BigEndian.PutUint16(q.remotePort[:], remote.Port())
	copy(q.local[:], local.Addr().AsSlice())
	copy(q.remote[:], remote.Addr().AsSlice())
	message, err := binary.Append(nil, binary.NativeEndian, q)
	if err != nil {
		return nil, err
	}
	// The kernel replies before Sendto returns.
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	if err := unix.Sendto(fd, message, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return nil, err
	}
	reply := make([]byte, 4096)
	n, err := unix.Read(fd, reply)
	switch body := reply[unix.SizeofNlMsghdr:]; {
	case err != nil:
		return nil, err
	case binary.NativeEndian.Uint16(reply[4:]) == unix.NLMSG_ERROR:
		return nil, unix.Errno(-int32(binary.NativeEndian.Uint32(body)))
	case n < unix.SizeofNlMsghdr+diagReplySize:
		return nil, errors.New("the kernel's reply is incomplete")
	}
	return reply[unix.SizeofNlMsghdr:n], nil
}
