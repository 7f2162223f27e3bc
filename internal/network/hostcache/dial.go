// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hostcache

import (
	"cmp"
	"context"
	"net"
	"sync"
	"time"
)

// nextAddressAfter is how long an address is tried alone (RFC 8305, section 5).
const nextAddressAfter = 250 * time.Millisecond

// Dial is like [net.Dialer.DialContext], but resolves the host with [Cache.Lookup].
func (c *Cache) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	var addresses []string
	if err == nil {
		addresses, err = c.Lookup(ctx, host)
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	connect := c.Connect
	if connect == nil {
		connect = new(net.Dialer).DialContext
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var attempts sync.WaitGroup
	conns, errs := make([]net.Conn, len(addresses)), make([]error, len(addresses))
	for i, ip := range addresses {
		ended := make(chan struct{})
		attempts.Go(func() {
			defer close(ended)
			conns[i], errs[i] = connect(ctx, network, net.JoinHostPort(ip, port))
			if errs[i] == nil {
				cancel()
			}
		})
		select {
		case <-ended:
		case <-time.After(nextAddressAfter):
		}
	}
	attempts.Wait()
	first := cmp.Or(conns...)
	if first == nil {
		return nil, cmp.Or(errs...)
	}
	for _, conn := range conns {
		if conn != nil && conn != first {
			_ = conn.Close() // nothing was sent
		}
	}
	return first, nil
}
