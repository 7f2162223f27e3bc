// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/gausskit/gausskit/internal/network/hostcache"
)

// etcd has no option for the dialer of the connections between its nodes. A node's process therefore replaces the
// default resolver with one whose DNS queries are answered from a cache. The hosts file and the search domains
// apply as usual, and a system that resolves through the C library is not affected.

// cachingResolver returns such a resolver. The cache must query another one.
func cachingResolver(hosts *hostcache.Cache) *net.Resolver {
	return &net.Resolver{Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		client, server := net.Pipe()
		go func() { // ends when the resolver closes its end and cancels ctx
			defer server.Close()
			_ = serveQuery(ctx, server, hosts) // the resolver reports the missing response
		}()
		return client, nil
	}}
}

// serveQuery responds to one DNS query on a stream (RFC 1035, section 4.2.2).
func serveQuery(ctx context.Context, conn io.ReadWriter, hosts *hostcache.Cache) error {
	var size uint16
	if err := binary.Read(conn, binary.BigEndian, &size); err != nil {
		return err
	}
	packet := make([]byte, size)
	if _, err := io.ReadFull(conn, packet); err != nil {
		return err
	}
	var m dnsmessage.Message
	if err := m.Unpack(packet); err != nil || len(m.Questions) != 1 {
		return err
	}
	m.Response, m.RecursionAvailable = true, true
	m.Answers, m.RCode = addressRecords(ctx, m.Questions[0], hosts)
	packet, err := m.Pack()
	if err == nil {
		_, err = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(packet))), packet...))
	}
	return err
}

func addressRecords(ctx context.Context, q dnsmessage.Question, hosts *hostcache.Cache) (records []dnsmessage.Resource, code dnsmessage.RCode) {
	if q.Type != dnsmessage.TypeA && q.Type != dnsmessage.TypeAAAA {
		return nil, dnsmessage.RCodeNotImplemented // a node needs no other type
	}
	addresses, err := hosts.Lookup(ctx, q.Name.String())
	if dns, ok := errors.AsType[*net.DNSError](err); ok && dns.IsNotFound {
		return nil, dnsmessage.RCodeNameError
	}
	if err != nil {
		return nil, dnsmessage.RCodeServerFailure
	}
	header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}
	for _, address := range addresses {
		switch ip, _ := netip.ParseAddr(address); { // an invalid address matches no case
		case ip.Is4() && q.Type == dnsmessage.TypeA:
			records = append(records, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: ip.As4()}})
		case ip.Is6() && q.Type == dnsmessage.TypeAAAA:
			records = append(records, dnsmessage.Resource{Header: header, Body: &dnsmessage.AAAAResource{AAAA: ip.As16()}})
		}
	}
	return records, dnsmessage.RCodeSuccess
}
