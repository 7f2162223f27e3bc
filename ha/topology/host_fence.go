// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import "context"

// HostFencer is a driver that can fence a server without a database connection. It needs [Hosts].
type HostFencer interface {
	// FenceOnHost stores the fence in the configuration of a primary, running or not, and then
	// stops the server. If the server is started again, it acknowledges no commit until
	// [Operator.SetReadOnly] allows writes or the server rejoins.
	FenceOnHost(ctx context.Context, m Member) error
}
