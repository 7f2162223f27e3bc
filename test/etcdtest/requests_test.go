// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcdtest_test

import (
	"context"
	"strings"
	"sync"

	"google.golang.org/grpc/stats"
)

// counter counts the gRPC streams that a client opens and the messages that it sends, by method.
// This includes requests that the client library makes on its own.
type counter struct {
	mu    sync.Mutex
	calls map[string]int
	sent  map[string]int
}

var _ stats.Handler = (*counter)(nil)

type methodKey struct{}

func (c *counter) TagRPC(ctx context.Context, info *stats.RPCTagInfo) context.Context {
	return context.WithValue(ctx, methodKey{}, info.FullMethodName[strings.LastIndexByte(info.FullMethodName, '/')+1:])
}

func (c *counter) HandleRPC(ctx context.Context, s stats.RPCStats) {
	method, _ := ctx.Value(methodKey{}).(string)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch s.(type) {
	case *stats.Begin:
		c.calls[method]++
	case *stats.OutPayload:
		c.sent[method]++
	}
}

func (c *counter) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

func (c *counter) HandleConn(context.Context, stats.ConnStats) {}
