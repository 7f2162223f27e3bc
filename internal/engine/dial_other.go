// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package engine

import (
	"context"
	"net"
)

// DialAs connects as the current user, because openGauss runs only on Linux.
func DialAs(ctx context.Context, _ int, path string) (net.Conn, error) {
	var d net.Dialer
	return d.DialContext(ctx, "unix", path)
}
