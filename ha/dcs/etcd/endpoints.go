// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	// stallAfter is how long a request may be unanswered before all endpoints are probed.
	stallAfter = 100 * time.Millisecond
	// headStart is how much faster another endpoint must answer a probe to replace the current one.
	headStart = 100 * time.Millisecond
	// writeGrace is how long to wait for a pending write after switching to another endpoint, in case
	// the old endpoint is only slow.
	writeGrace   = 200 * time.Millisecond
	probeTimeout = time.Second
	// returnInterval is how often the endpoint on this host is probed while another one is in use.
	returnInterval = 10 * time.Second
)

// selector sends all requests and streams to one endpoint, and moves them together when that
// endpoint fails or stalls while another one responds. etcd's own client uses round robin instead,
// so every third request would time out if one of three members were down.
type selector struct {
	conns   []grpc.ClientConnInterface
	key     []byte // the key that health probes read
	current atomic.Pointer[selection]
	suspect chan *selection // requests a probe of all endpoints
}

// selection holds the state of the selected endpoint. Each switch creates a new selection.
type selection struct {
	index    int
	life     context.Context // ends when another selection replaces this one
	end      context.CancelFunc
	failed   atomic.Bool   // set if the endpoint was replaced because pending requests may hang
	raftTerm atomic.Uint64 // the Raft term in the endpoint's first response
	// newLeader is set if the Raft term has increased since the first response. A write that etcd
	// forwarded to the old leader may then hang, because etcd does not retry it or report an error.
	newLeader atomic.Bool
}

// noteTerm records the Raft term of a response.
func (s *selection) noteTerm(term uint64) {
	if !s.raftTerm.CompareAndSwap(0, term) && term > s.raftTerm.Load() {
		s.newLeader.Store(true)
	}
}

func newSelector(conns []grpc.ClientConnInterface, key string) *selector {
	s := &selector{conns: conns, key: []byte(key), suspect: make(chan *selection, 1)}
	s.use(0)
	return s
}

// use switches to an endpoint.
func (s *selector) use(index int) {
	next := &selection{index: index}
	next.life, next.end = context.WithCancel(context.Background())
	if old := s.current.Swap(next); old != nil {
		old.end()
	}
}

// report requests a probe, unless one is already pending.
func (s *selector) report(of *selection) {
	select {
	case s.suspect <- of:
	default:
	}
}

// run selects endpoints until ctx is done. It prefers an endpoint on this host, because that
// endpoint stays reachable when another host fails.
func (s *selector) run(ctx context.Context, endpoints []string) {
	var finder sync.WaitGroup
	defer finder.Wait()
	recovered := make(chan int)
	finder.Go(func() { s.watchLocal(ctx, endpoints, recovered) })
	for {
		select {
		case <-ctx.Done():
			return
		case local := <-recovered:
			if s.current.Load().index != local {
				s.use(local)
			}
		case current := <-s.suspect:
			if current.life.Err() != nil {
				continue
			}
			best, found := s.search(ctx, current.index)
			current.noteTerm(best.raftTerm)
			if found && (best.index != current.index || current.newLeader.Load()) {
				current.failed.Store(true)
				s.use(best.index)
			}
		}
	}
}

// watchLocal sends the index of the endpoint on this host whenever that endpoint works but is not
// in use.
func (s *selector) watchLocal(ctx context.Context, endpoints []string, recovered chan<- int) {
	local := slices.IndexFunc(endpoints, func(endpoint string) bool { return isLocal(ctx, endpoint) })
	for local >= 0 && ctx.Err() == nil {
		var ready chan<- int
		if s.current.Load().index != local {
			began := time.Now()
			if _, ok := s.probe(ctx, local); ok && time.Since(began) < stallAfter {
				ready = recovered
			}
		}
		select {
		case ready <- local:
		case <-time.After(returnInterval):
		case <-ctx.Done():
		}
	}
}

// isLocal reports whether an endpoint has an address of this host.
func isLocal(ctx context.Context, endpoint string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	host, _ := hostOf(endpoint)
	theirs, lookupErr := net.DefaultResolver.LookupIP(ctx, "ip", host)
	ours, err := net.InterfaceAddrs()
	return errors.Join(lookupErr, err) == nil && slices.ContainsFunc(ours, func(a net.Addr) bool {
		own, ok := a.(*net.IPNet)
		return ok && slices.ContainsFunc(theirs, own.IP.Equal)
	})
}

// response is the result of a successful endpoint probe.
type response struct {
	index    int
	raftTerm uint64 // 0 if unknown
}

// search probes all endpoints. It returns the current one, unless another responds clearly sooner.
func (s *selector) search(ctx context.Context, current int) (best response, found bool) {
	var probes sync.WaitGroup
	defer probes.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	responses := make(chan response, len(s.conns))
	for i := range s.conns {
		probes.Go(func() {
			if r, ok := s.probe(ctx, i); ok {
				responses <- r
			}
		})
	}
	for deadline := time.After(probeTimeout); ; {
		select {
		case r := <-responses:
			if r.index == current {
				return r, true
			}
			if !found {
				best = r
				found = true
				deadline = time.After(headStart)
			}
		case <-deadline:
			return best, found
		case <-ctx.Done():
			return best, false
		}
	}
}

// probe reports whether an endpoint completes a linearizable read within probeTimeout. It needs no
// authentication token: etcd confirms its leader before it checks permissions, so even a rejection
// shows that the endpoint works.
func (s *selector) probe(ctx context.Context, index int) (response, bool) {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), probeTimeout)
	defer cancel()
	for {
		resp, err := pb.NewKVClient(s.conns[index]).Range(ctx, &pb.RangeRequest{Key: s.key, CountOnly: true}, grpc.WaitForReady(true))
		if err == nil || errors.Is(rpctypes.Error(err), rpctypes.ErrUserEmpty) || code(err) == codes.PermissionDenied {
			return response{index, resp.GetHeader().GetRaftTerm()}, true
		}
		if !wait.For(ctx, headStart/2) {
			return response{}, false
		}
	}
}
