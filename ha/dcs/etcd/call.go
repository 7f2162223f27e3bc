// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/cenkalti/backoff/v7"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// repeatable states whether a request may be resent even though an earlier attempt may have been
// executed.
type repeatable bool

const (
	once       repeatable = false
	regardless repeatable = true
)

// do runs one request, and retries it as long as that is safe and may help. The attempt function
// records in its callError argument whether the request may have been executed.
func (s *Store) do(ctx context.Context, op string, again repeatable, attempt func(ctx context.Context, v *callError) error) error {
	if err := ctx.Err(); err != nil {
		return &dcs.UnavailableError{Op: op, Cause: err}
	}
	joined, leave := s.join(ctx)
	defer leave()
	v := &callError{}
	pauses := newBackoff()
	for tries := 1; ; tries++ {
		if s.life.Err() == nil {
			v.err = attempt(joined, v)
			if v.err == nil {
				return nil
			}
		} else if v.err == nil {
			v.err = dcs.ErrClosed
		}
		c := classify(v.err)
		switch {
		case c != lost && c != refused, v.uncertain && again == once, tries >= s.attempts(), joined.Err() != nil, !pause(joined, pauses):
			v.closed = s.life.Err() != nil
			return v.explain(ctx, op)
		}
	}
}

// attempts returns the maximum number of attempts for a request. The limit allows one failure per
// etcd member (for example, because the member has no leader or is shutting down), plus a final
// attempt.
func (s *Store) attempts() int { return 1 + len(s.endpoints) }

// join returns a context that is done when ctx is done or the store is closed.
func (s *Store) join(ctx context.Context) (context.Context, func()) {
	joined, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.life, cancel)
	return joined, func() {
		stop()
		cancel()
	}
}

// unary wraps Store.do for a request with a single response.
//
// The client library retries requests by itself, up to a hundred times. unary cancels the request's
// context to stop those retries in two cases. The first is when the server reports a cancellation
// or timeout while the caller's context is still active, because a retry could execute a
// transaction twice. The second is when etcd keeps rejecting new authentication tokens.
func (s *Store) unary(ctx context.Context, op string, again repeatable, call func(context.Context, ...grpc.CallOption) error) error {
	return s.do(ctx, op, again, func(ctx context.Context, v *callError) error {
		ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
		defer cancel()
		var to peer.Peer
		var last error // the error that caused us to cancel the client library's retries
		tokens := 0
		finished := func(err error) {
			if err == nil || last != nil {
				return
			}
			// gRPC fills in the peer when the request gets a stream on a connection. Without a
			// peer, the request was never sent.
			v.uncertain = v.uncertain || (to.Addr != nil && classify(err) == lost)
			if oldToken(err) {
				tokens++
			}
			if c := code(err); c == codes.Canceled || c == codes.DeadlineExceeded || tokens >= maxTokens {
				last = err
				cancel()
			}
		}
		err := call(ctx, grpc.Peer(&to), grpc.OnFinish(finished), grpc.WaitForReady(true), grpc.MaxCallRecvMsgSize(math.MaxInt32))
		if errors.Is(err, errMoved) {
			return err
		}
		return cmp.Or(last, err)
	})
}

// maxTokens is how many authentication tokens may be rejected in one attempt. The first may have
// expired, and the second may predate a change of users or roles.
const maxTokens = 3

// oldToken reports whether etcd rejected a request that may succeed with a new token.
func oldToken(err error) bool {
	is := rpctypes.Error(err)
	return errors.Is(is, rpctypes.ErrInvalidAuthToken) || errors.Is(is, rpctypes.ErrAuthOldRevision) || errors.Is(is, rpctypes.ErrUserEmpty)
}

// newBackoff returns the backoff between attempts. It starts short, grows to at most two seconds,
// never gives up, and has jitter so that members do not all retry at the same moment.
func newBackoff() *backoff.ExponentialBackOff {
	b := backoff.NewExponentialBackOff()
	b.InitialInterval = 25 * time.Millisecond
	b.Multiplier = 2
	b.MaxInterval = 2 * time.Second
	b.Reset()
	return b
}

// pause waits, and returns false if ctx is done first.
func pause(ctx context.Context, pauses *backoff.ExponentialBackOff) bool {
	return wait.For(ctx, pauses.NextBackOff())
}

// errEmpty reports a response that lacks a required part.
func errEmpty(what string) error { return fmt.Errorf("etcd: the response is missing %s", what) }
