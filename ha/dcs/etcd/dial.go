// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Dial makes a store that connects when it can, as the manager of a database wants
// it: one that is started while etcd is away has to look after its server all the
// same. It asks nothing, so its only errors are mistakes in cfg, which match
// dcs.ErrInvalid. Calls fail with dcs.ErrUnavailable until there is a connection,
// and with dcs.ErrDenied when etcd refuses the user. The store owns the connection:
// Close ends it.
func Dial(cfg Config) (*Store, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if cfg.DialTimeout == 0 {
		cfg.DialTimeout = DefaultDialTimeout
	}
	life, end := context.WithCancel(context.Background())
	late := &lateConn{ready: make(chan struct{}), done: make(chan struct{}), tried: make(chan struct{})}
	if cfg.User == "" { // making the client asks nothing
		client, err := clientv3.New(cfg.client(life))
		if err != nil {
			end()
			return nil, &configError{fmt.Errorf("etcd: dial %s: %w", strings.Join(cfg.Endpoints, ", "), err)}
		}
		late.take(client)
		close(late.done)
	} else {
		go late.connect(life, cfg)
	}
	s := newStore(life, late, len(cfg.Endpoints), cfg.Prefix)
	var asking sync.WaitGroup
	asking.Go(func() { s.warnOfOld(life, cfg.Logger) })
	s.owned = closerFunc(func() error {
		end()
		asking.Wait()
		<-late.done
		if late.client == nil {
			return nil
		}
		return late.client.Close()
	})
	return s, nil
}

// lateConn is a connection that may not be there yet. With user and password the
// client library asks etcd for a token before it gives a client.
type lateConn struct {
	ready chan struct{} // closed when client is set
	done  chan struct{} // closed when nobody tries any more

	client *clientv3.Client

	mu    sync.Mutex
	err   error         // of the last try
	tried chan struct{} // closed after the next one
}

var _ grpc.ClientConnInterface = (*lateConn)(nil)

func (l *lateConn) take(client *clientv3.Client) {
	l.client = client
	close(l.ready)
}

// connect tries until it succeeds or life ends.
func (l *lateConn) connect(life context.Context, cfg Config) {
	defer close(l.done)
	for pauses := newPauses(); life.Err() == nil; pause(life, pauses) {
		client, err := clientv3.New(cfg.client(life))
		if err == nil {
			l.take(client)
			return
		}
		l.mu.Lock()
		l.err = err
		close(l.tried)
		l.tried = make(chan struct{})
		l.mu.Unlock()
	}
}

// why says why there is no connection, until the channel is closed.
func (l *lateConn) why() (changed <-chan struct{}, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.err == nil:
		return l.tried, status.Error(codes.Unavailable, "not connected yet")
	case errors.Is(l.err, context.DeadlineExceeded) || code(l.err) == codes.DeadlineExceeded:
		return l.tried, status.Error(codes.Unavailable, "no connection in time") // that of the try, not of the caller
	}
	return l.tried, l.err
}

// Invoke waits for the connection where the caller is ready to, unless etcd has said
// something that waiting does not change.
func (l *lateConn) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	waits := slices.ContainsFunc(opts, func(o grpc.CallOption) bool {
		failFast, ok := o.(grpc.FailFastCallOption)
		return ok && !failFast.FailFast
	})
	for l.isAway() {
		changed, err := l.why()
		if !waits || classify(err) != lost {
			return err
		}
		select {
		case <-l.ready:
		case <-changed:
		case <-ctx.Done():
			return status.FromContextError(ctx.Err()).Err()
		}
	}
	return l.client.ActiveConnection().Invoke(ctx, method, args, reply, opts...)
}

// NewStream does not wait.
func (l *lateConn) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	if l.isAway() {
		_, err := l.why()
		return nil, err
	}
	return l.client.ActiveConnection().NewStream(ctx, desc, method, opts...)
}

func (l *lateConn) isAway() bool {
	select {
	case <-l.ready:
		return false
	default:
		return true
	}
}

// configError is a mistake in a Config.
type configError struct{ error }

// Unwrap gives the problems, and what they are to a caller.
func (e *configError) Unwrap() []error { return []error{dcs.ErrInvalid, e.error} }
