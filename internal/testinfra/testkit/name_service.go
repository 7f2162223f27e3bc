// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testkit

import (
	"context"
	"net"
	"sync/atomic"
)

// NameService is a fake resolver that knows one name. It sends no packets.
type NameService struct {
	Name         string
	Addresses    []string
	Fails, Hangs atomic.Bool
}

// Resolve is like [net.Resolver.LookupHost].
func (s *NameService) Resolve(ctx context.Context, host string) ([]string, error) {
	switch {
	case s.Hangs.Load():
		<-ctx.Done()
		return nil, ctx.Err()
	case s.Fails.Load():
		return nil, &net.DNSError{Name: host, Err: "server misbehaving"}
	case host != s.Name:
		return nil, &net.DNSError{Name: host, Err: "no such host", IsNotFound: true}
	}
	return s.Addresses, nil
}

// Phases is an iterator during whose three steps the service works, fails and hangs.
func (s *NameService) Phases(yield func(string) bool) {
	for _, phase := range []string{"works", "fails", "hangs"} {
		s.Fails.Store(phase == "fails")
		s.Hangs.Store(phase == "hangs")
		if !yield(phase) {
			return
		}
	}
}
