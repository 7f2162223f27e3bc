// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hostcache_test

import (
	"context"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/internal/network/hostcache"
)

func TestLookup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := hostcache.Cache{Go: func(f func(context.Context)) { go f(t.Context()) }}
		for _, step := range []struct {
			service, want, fallback string
			wait                    time.Duration
		}{
			{service: "fails"},
			{service: "192.0.2.1", want: "192.0.2.1"},
			{service: "fails", want: "192.0.2.1", fallback: "192.0.2.1"},
			{service: "lacks the name"},
			{service: "192.0.2.2", want: "192.0.2.2"},
			{service: "192.0.2.3", want: "192.0.2.3"},
			{service: "hangs", want: "192.0.2.3", fallback: "192.0.2.3", wait: 300 * time.Millisecond},
			{service: "hangs", want: "192.0.2.3", fallback: "192.0.2.3"},
		} {
			c.Resolve = func(ctx context.Context, _ string) ([]string, error) {
				if step.service == "hangs" {
					<-ctx.Done()
				}
				if net.ParseIP(step.service) == nil {
					return nil, &net.DNSError{IsNotFound: step.service == "lacks the name"}
				}
				return []string{step.service}, nil
			}
			began := time.Now()
			got, err := c.Lookup(t.Context(), "db1")
			if strings.Join(got, "") != step.want || (err == nil) != (step.want != "") {
				t.Errorf("%+v: Lookup = %v, %v; want %q, or an error for none", step, got, err, step.want)
			}
			if got := c.Fallback(t.Context(), "db1"); strings.Join(got, "") != step.fallback || time.Since(began) != step.wait {
				t.Errorf("%+v: Fallback = %v after %v", step, got, time.Since(began))
			}
		}
	})
}
