// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// errMoved is returned for a request that was interrupted by a switch to another endpoint. The
// request may have been executed.
var errMoved = status.Error(codes.Unavailable, "the etcd member or its leader stopped responding") // read-only

// onEndpoint is a call option that sends a request to the given endpoint instead of the current one.
type onEndpoint struct {
	grpc.EmptyCallOption
	index int
}

// Invoke sends a request to the current endpoint. A read is repeated once if the endpoint changes; any
// other request is sent only once.
func (s *selector) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	for _, o := range opts {
		if to, ok := o.(onEndpoint); ok {
			return s.conns[to.index].Invoke(ctx, method, args, reply, opts...)
		}
	}
	_, read := args.(*pb.RangeRequest)
	for repeat := read; ; repeat = false {
		current := s.current.Load()
		err := s.supervise(ctx, current, read, func(ctx context.Context) error {
			return s.conns[current.index].Invoke(ctx, method, args, reply, opts...)
		})
		if r, ok := reply.(interface{ GetHeader() *pb.ResponseHeader }); ok && err == nil {
			current.noteTerm(r.GetHeader().GetRaftTerm())
			if current.newLeader.Load() {
				s.report(current)
			}
		}
		if moved := s.moveAfter(ctx, current, err); !moved || !repeat || ctx.Err() != nil {
			return err
		}
	}
}

// supervise runs a gRPC call. It triggers endpoint probes if the call stalls, and cancels the call
// if the selector gives up on the endpoint.
func (s *selector) supervise(ctx context.Context, current *selection, repeatable bool, call func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var supervisor sync.WaitGroup
	supervisor.Go(func() {
		for wait := stallAfter; current.life.Err() == nil; wait = min(2*wait, probeTimeout) {
			select {
			case <-ctx.Done():
				return
			case <-current.life.Done():
			case <-time.After(wait):
				s.report(current)
			}
		}
		grace := probeTimeout
		if repeatable {
			grace = 0
		} else if current.failed.Load() {
			grace = writeGrace
		}
		select {
		case <-ctx.Done():
		case <-time.After(grace):
			cancel(errMoved)
		}
	})
	err := call(ctx)
	cancel(nil)
	supervisor.Wait()
	if code(err) == codes.Canceled && errors.Is(context.Cause(ctx), errMoved) {
		return errMoved
	}
	return err
}

// moveAfter waits briefly for a switch to another endpoint if err may be specific to the current
// endpoint. The caller's retry can then use the new endpoint. It reports whether a switch occurred.
func (s *selector) moveAfter(ctx context.Context, current *selection, err error) bool {
	if err == nil || (code(err) != codes.Unavailable && classify(err) != refused) {
		return false
	}
	s.report(current)
	select {
	case <-current.life.Done():
		return true
	case <-time.After(2 * headStart):
	case <-ctx.Done():
	}
	return false
}

// NewStream opens a stream on the current endpoint. The stream ends when the endpoint changes.
func (s *selector) NewStream(ctx context.Context, desc *grpc.StreamDesc, method string, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	stream := &selectedStream{selector: s, current: s.current.Load(), ctx: ctx}
	life, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(stream.current.life, cancel)
	context.AfterFunc(life, func() { stop() })
	err := s.supervise(life, stream.current, true, func(context.Context) (err error) {
		stream.ClientStream, err = s.conns[stream.current.index].NewStream(life, desc, method, opts...)
		return err
	})
	if err != nil {
		cancel()
		return nil, stream.explain(err)
	}
	stream.stalled = time.AfterFunc(stallAfter, func() { s.report(stream.current) })
	return stream, nil
}

// selectedStream requests a probe when a message gets no response.
type selectedStream struct {
	grpc.ClientStream
	selector *selector
	current  *selection
	ctx      context.Context // the caller's context
	stalled  *time.Timer
}

// SendMsg implements grpc.ClientStream.
func (s *selectedStream) SendMsg(m any) error {
	s.stalled.Reset(stallAfter)
	return s.ClientStream.SendMsg(m)
}

// RecvMsg implements grpc.ClientStream.
func (s *selectedStream) RecvMsg(m any) error {
	err := s.ClientStream.RecvMsg(m)
	s.stalled.Stop()
	return s.explain(err)
}

func (s *selectedStream) explain(err error) error {
	if code(err) == codes.Canceled && s.ctx.Err() == nil && s.current.life.Err() != nil {
		return errMoved
	}
	s.selector.moveAfter(s.ctx, s.current, err)
	return err
}
