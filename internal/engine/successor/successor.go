// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package successor

import (
	"context"
	"time"
)

// Hint describes a planned handover.
type Hint struct {
	Member  string        // the standby that is to be promoted
	Waited  time.Duration // how much of the request's timeout has passed
	Leaving bool          // the manager is shutting down, so the server does not start again as a standby
}

type key struct{}

// With returns a context that carries h.
func With(ctx context.Context, h Hint) context.Context { return context.WithValue(ctx, key{}, h) }

// From returns the hint of a context, or the zero value.
func From(ctx context.Context) Hint {
	h, _ := ctx.Value(key{}).(Hint)
	return h
}
