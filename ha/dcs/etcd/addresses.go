// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/hostcache"
)

// refreshInterval is how often the names of the endpoints are resolved.
const refreshInterval = time.Minute

// hostOf returns the host of a valid endpoint, and the host with the port.
func hostOf(endpoint string) (host, address string) {
	if u, err := url.Parse(endpoint); err == nil && u.Host != "" {
		endpoint = u.Host
	}
	host, _, _ = net.SplitHostPort(endpoint) // Validate has checked it
	return host, endpoint
}

// isDirect reports whether this host reaches an endpoint without a proxy. gRPC uses one only with its default dialer.
func isDirect(endpoint string) bool {
	_, address := hostOf(endpoint)
	proxy, err := http.ProxyFromEnvironment(&http.Request{URL: &url.URL{Scheme: "https", Host: address}})
	return err == nil && proxy == nil
}

// keepResolved keeps the addresses of an endpoint current until ctx is done. The first connection to a spare
// endpoint may be needed while the name service fails.
func keepResolved(ctx context.Context, hosts *hostcache.Cache, endpoint string) {
	for host, _ := hostOf(endpoint); ctx.Err() == nil; wait.For(ctx, refreshInterval) {
		_, _ = hosts.Lookup(ctx, host) // a connection reports the failure
	}
}
