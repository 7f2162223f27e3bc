// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hostcache

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// fallbackAfter is how long callers wait for the name service if an earlier result exists.
	fallbackAfter = 300 * time.Millisecond
	lookupTimeout = 10 * time.Second
)

// Cache remembers the addresses of hosts. It queries the name service for every lookup, so that a changed address
// applies immediately. It is safe for concurrent use.
type Cache struct {
	// Go runs a function in the background. By default, a query has a goroutine that ends with its timeout.
	Go func(func(context.Context))
	// Resolve queries the name service. The default is that of [net.DefaultResolver].
	Resolve func(ctx context.Context, host string) ([]string, error)
	// Connect opens a connection to an IP address. The default is that of [net.Dialer].
	Connect func(ctx context.Context, network, address string) (net.Conn, error)

	mu    sync.Mutex
	hosts map[string]entry
}

type entry struct {
	addresses []string      // of the last successful query
	absent    error         // set if the last response was that the name does not exist
	err       error         // of the last query
	pending   chan struct{} // closed when the running query ends; nil if there is none
	began     time.Time     // of the running query
}

// Lookup returns the addresses of a host.
func (c *Cache) Lookup(ctx context.Context, host string) ([]string, error) {
	if _, err := netip.ParseAddr(host); err == nil {
		return []string{host}, nil
	}
	addresses, _, err := c.lookup(ctx, host)
	return addresses, err
}

// Fallback returns the last addresses of a host if the name service is failing, and otherwise nil. It is meant for
// other programs, which normally resolve the name themselves.
func (c *Cache) Fallback(ctx context.Context, host string) []string {
	if c.entry(host).addresses == nil {
		return nil
	}
	if addresses, current, _ := c.lookup(ctx, host); !current { // nil after an error
		return addresses
	}
	return nil
}

// Err returns the error of the last completed query for a host.
func (c *Cache) Err(host string) error { return c.entry(host).err }

func (c *Cache) entry(host string) entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.hosts[host]
}

func (c *Cache) lookup(ctx context.Context, host string) (addresses []string, current bool, err error) {
	e := c.query(host)
	var expired <-chan time.Time
	if e.addresses != nil || e.absent != nil {
		expired = time.After(fallbackAfter - time.Since(e.began))
	}
	select {
	case <-ctx.Done():
		return nil, false, ctx.Err()
	case <-expired:
		return slices.Clone(e.addresses), false, e.absent
	case <-e.pending:
	}
	if e = c.entry(host); e.addresses == nil {
		return nil, false, e.err
	}
	return slices.Clone(e.addresses), e.err == nil, nil
}

// query starts a query for a host, unless one is running.
func (c *Cache) query(host string) entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.hosts[host]
	if e.pending != nil {
		return e
	}
	if c.hosts == nil {
		c.hosts = map[string]entry{}
	}
	e.pending, e.began = make(chan struct{}), time.Now()
	c.hosts[host] = e
	resolve := c.Resolve
	if resolve == nil {
		resolve = net.DefaultResolver.LookupHost
	}
	background := c.Go
	if background == nil {
		background = func(f func(context.Context)) { go f(context.Background()) }
	}
	background(func(ctx context.Context) {
		defer close(e.pending)
		ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
		defer cancel()
		addresses, err := resolve(ctx, host)
		absent := err
		if err != nil && !isRemoved(err) {
			addresses, absent = e.addresses, e.absent
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		c.hosts[host] = entry{addresses: addresses, absent: absent, err: err}
	})
	return e
}

// isRemoved reports whether the name service works, but lacks the name. The address may then belong to another host.
func isRemoved(err error) bool {
	dns, ok := errors.AsType[*net.DNSError](err)
	return ok && dns.IsNotFound
}
