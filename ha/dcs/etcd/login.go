// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

const (
	loginTimeout    = 30 * time.Second
	maxLoginBackoff = 10 * time.Second
	// reconnectBackoff is the retry delay after a login fails to reach any server. It can be short,
	// because such a login puts no load on etcd.
	reconnectBackoff = 100 * time.Millisecond
	// suspectAfter is how long requests must keep timing out before a new auth token is requested.
	// After a restore from backup, etcd blocks requests whose token is newer than the restored state,
	// instead of rejecting them.
	suspectAfter = 5 * time.Second
)

// loginConn adds an auth token to each request on a connection.
//
// The client library logs in once per rejected request and once per stream, within the timeout of
// that request. For each login, etcd computes a password hash even if the client has given up, so
// these logins can keep a restarted etcd overloaded. loginConn instead runs one login at a time,
// with its own timeout and backoff, and makes requests wait for the result.
type loginConn struct {
	conn     grpc.ClientConnInterface
	user     string
	password func() Secret
	life     context.Context
	log      *zap.Logger // may be nil
	logins   sync.WaitGroup

	mu        sync.Mutex
	token     *string       // nil when a login is needed; empty when etcd needs no token
	confirmed time.Time     // when a request last succeeded, or a login ended
	running   chan struct{} // closed when the current login ends; nil if none is running
	err       error         // error of the last login
	notBefore time.Time     // earliest time of the next login
	backoff   *backoff.ExponentialBackOff
}

var _ grpc.ClientConnInterface = (*loginConn)(nil)

func newLoginConn(life context.Context, conn grpc.ClientConnInterface, user string, password func() Secret) *loginConn {
	l := &loginConn{conn: conn, user: user, password: password, life: life, backoff: newBackoff()}
	l.backoff.InitialInterval, l.backoff.MaxInterval = 250*time.Millisecond, maxLoginBackoff
	l.backoff.Reset()
	return l
}

// Invoke sends a request, and retries it if the auth token is rejected. That is safe because etcd
// did not execute the request.
func (l *loginConn) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	for tries := 1; ; tries++ {
		token, err := l.await(ctx, opts)
		if err != nil {
			return err
		}
		err = l.conn.Invoke(withToken(ctx, *token), method, args, reply, opts...)
		l.record(token, err)
		if !oldToken(err) || tries == maxTokens || ctx.Err() != nil {
			return err
		}
	}
}

// NewStream opens a stream with the current token.
func (l *loginConn) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	token, err := l.await(ctx, opts)
	if err != nil {
		return nil, err
	}
	stream, err := l.conn.NewStream(withToken(ctx, *token), desc, method, opts...)
	if err != nil {
		return nil, err
	}
	return &loginStream{stream, l, token}, nil
}

// loginStream wraps a gRPC stream and notifies the loginConn if etcd rejects the auth token.
type loginStream struct {
	grpc.ClientStream
	conn  *loginConn
	token *string
}

// RecvMsg is described at grpc.ClientStream.
func (s *loginStream) RecvMsg(m any) error {
	err := s.ClientStream.RecvMsg(m)
	if oldToken(err) {
		s.conn.record(s.token, err)
	}
	return err
}

func withToken(ctx context.Context, token string) context.Context {
	if token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, token)
}

// record updates the login state with the result of a request that used the given token.
func (l *loginConn) record(token *string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	timedOut := code(err) == codes.DeadlineExceeded || code(err) == codes.Canceled
	switch {
	case token != l.token: // the token has already been replaced
	case err == nil:
		l.confirmed = time.Now()
	case oldToken(err):
		l.token = nil
	case timedOut && time.Since(l.confirmed) > suspectAfter:
		l.start()
	}
}

// await returns an auth token, waiting for a login if necessary. If the login fails, await waits
// for another attempt only if the call options allow waiting for a connection. A rejection by etcd
// is returned immediately.
func (l *loginConn) await(ctx context.Context, opts []grpc.CallOption) (*string, error) {
	patient := slices.ContainsFunc(opts, func(o grpc.CallOption) bool {
		failFast, ok := o.(grpc.FailFastCallOption)
		return ok && !failFast.FailFast
	})
	for {
		l.mu.Lock()
		if l.token == nil {
			l.start()
		}
		token := l.token
		running := l.running
		failed := l.err
		next := time.Until(l.notBefore)
		l.mu.Unlock()
		var retry <-chan time.Time
		switch {
		case token != nil:
			return token, nil
		case running != nil:
		case l.life.Err() != nil:
			return nil, status.FromContextError(l.life.Err()).Err()
		case patient && code(failed) == codes.Unavailable:
			retry = time.After(next)
		default:
			return nil, failed
		}
		select {
		case <-running:
		case <-retry:
		case <-ctx.Done():
			text := "waiting for the login to etcd"
			if failed != nil {
				text += ": " + rpctypes.ErrorDesc(failed)
			}
			return nil, status.Error(code(ctx.Err()), text)
		}
	}
}

// start begins a login, unless one is already running or the retry delay has not yet passed. The
// caller must hold l.mu.
func (l *loginConn) start() {
	if l.running != nil || time.Now().Before(l.notBefore) || l.life.Err() != nil {
		return
	}
	l.running = make(chan struct{})
	l.logins.Go(l.login)
}

func (l *loginConn) login() {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(l.life), loginTimeout)
	defer cancel()
	var server peer.Peer
	resp, err := pb.NewAuthClient(l.conn).Authenticate(ctx, &pb.AuthenticateRequest{Name: l.user, Password: string(l.password())}, grpc.Peer(&server))
	switch {
	case errors.Is(rpctypes.Error(err), rpctypes.ErrAuthNotEnabled):
		err = nil
		if l.log != nil {
			l.log.Warn("the etcd user and password have no effect: authentication is not enabled in etcd", zap.String("user", l.user))
		}
	case code(err) == codes.DeadlineExceeded: // the login itself timed out; it ignores the callers' deadlines
		err = status.Errorf(codes.Unavailable, "login as %s timed out", l.user)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.running)
	l.running = nil
	l.err = err
	l.confirmed = time.Now()
	switch {
	case err == nil:
		l.token = new(resp.GetToken())
		l.backoff.Reset()
	case server.Addr == nil || errors.Is(rpctypes.Error(err), rpctypes.ErrNoLeader):
		l.notBefore = time.Now().Add(reconnectBackoff)
	default:
		l.notBefore = time.Now().Add(l.backoff.NextBackOff())
	}
}

// wait returns when no login is running. It is called after l.life is done.
func (l *loginConn) wait() {
	l.mu.Lock()
	running := l.running != nil // no login starts after this point
	l.mu.Unlock()
	if running {
		l.logins.Wait()
	}
}
