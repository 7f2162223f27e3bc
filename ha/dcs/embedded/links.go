// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"context"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/deadlink"
)

// limitConnections lets no connection of this process outlive a failed link, so that etcd opens new ones as soon as the
// link is back. etcd exposes neither its dialer nor its connections. It sets a read timeout for the streams from its peers in
// http.Transport.Dial, which has no effect beside DialContext (NewTimeoutTransport in its package transport).
func (n *node) limitConnections(ctx context.Context) {
	for wait.For(ctx, time.Second) {
		deadlink.LimitAll(deadlink.Silence(n.cfg.ElectionTimeout))
	}
}
