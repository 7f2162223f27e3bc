// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"

	"golang.org/x/net/dns/dnsmessage"
)

// nameServerAddress is the test's own address in the hosts' network.
const nameServerAddress = "10.77.0.254"

// nameServer resolves the names of the hosts.
type nameServer struct {
	addresses    map[string][4]byte
	fails, hangs atomic.Bool
}

func (c *cluster) startNameServer() *nameServer {
	s := &nameServer{addresses: map[string][4]byte{}}
	for _, h := range c.hosts {
		s.addresses[h.domain()+"."] = netip.MustParseAddr(h.Addr).As4()
	}
	conn, err := net.ListenPacket("udp", nameServerAddress+":53")
	c.Must(err)
	c.Go(func(context.Context) { s.serve(conn) })
	c.Cleanup(func() { c.Must(conn.Close()) })
	return s
}

func (s *nameServer) serve(conn net.PacketConn) {
	for packet := make([]byte, 1500); ; {
		n, from, err := conn.ReadFrom(packet)
		if err != nil {
			return
		}
		var query dnsmessage.Message
		if s.hangs.Load() || query.Unpack(packet[:n]) != nil || len(query.Questions) != 1 {
			continue
		}
		if reply, err := s.answer(query).Pack(); err == nil {
			_, _ = conn.WriteTo(reply, from) // the host may be gone
		}
	}
}

func (s *nameServer) answer(query dnsmessage.Message) *dnsmessage.Message {
	q := query.Questions[0]
	reply := &dnsmessage.Message{Header: dnsmessage.Header{ID: query.ID, Response: true, Authoritative: true, RecursionAvailable: true}, Questions: query.Questions}
	switch address, known := s.addresses[q.Name.String()]; {
	case s.fails.Load():
		reply.RCode = dnsmessage.RCodeServerFailure
	case !known:
		reply.RCode = dnsmessage.RCodeNameError
	case q.Type == dnsmessage.TypeA:
		reply.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}, Body: &dnsmessage.AResource{A: address}}}
	}
	return reply
}
