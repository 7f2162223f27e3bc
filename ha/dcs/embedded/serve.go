// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/pair"
)

// rejection is the error returned when a request is refused without any change to the store.
type rejection struct{ error }

// serve answers on the control port until ctx ends.
func (n *node) serve(ctx context.Context, l net.Listener) {
	config, err := n.cfg.TLS()
	if err != nil {
		n.log.Error("cannot open the control port", zap.Error(errors.Join(err, l.Close())))
		n.exit()
		return
	}
	server := &http.Server{
		Handler: n.routes(ctx), ReadHeaderTimeout: requestTimeout, IdleTimeout: time.Minute,
		ErrorLog: log.New(io.Discard, "", 0), // rejected clients report the reason themselves
	}
	closed := make(chan struct{})
	context.AfterFunc(ctx, func() {
		defer close(closed)
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = server.Shutdown(last) // lets a recovery send its reply; the process exits either way
	})
	_ = server.Serve(tls.NewListener(l, config)) // Serve always returns an error
	n.exit()
	<-closed
}

func (n *node) routes(life context.Context) http.Handler {
	mux := http.NewServeMux()
	handle := func(pattern string, limit int64, f func(ctx context.Context, body []byte) ([]byte, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
			if err == nil {
				body, err = f(r.Context(), body)
			}
			switch {
			case errors.As(err, new(rejection)):
				http.Error(w, err.Error(), http.StatusConflict)
			case err != nil:
				http.Error(w, err.Error(), http.StatusInternalServerError)
			default:
				_, _ = w.Write(body) // the client reports a broken connection
			}
		})
	}
	const small = 4 << 10
	handle("GET "+control.PathStatus, 0, func(context.Context, []byte) ([]byte, error) { return json.Marshal(n.status()) })
	handle("GET "+control.PathSnapshot, 0, func(context.Context, []byte) ([]byte, error) { return n.snapshot(n.running()) })
	handle("POST "+control.PathRecover, control.MaxSnapshot, func(ctx context.Context, body []byte) ([]byte, error) {
		return nil, n.recoverStore(ctx, body)
	})
	handle("POST "+control.PathDefragment, small, func(context.Context, []byte) ([]byte, error) {
		if s := n.running(); s != nil {
			return nil, s.Defragment()
		}
		return nil, rejection{errors.New("etcd is not running")}
	})
	handle("POST "+pair.PathProbe, small, func(_ context.Context, body []byte) ([]byte, error) { return n.probe(life, body) })
	handle("POST "+pair.PathContinue, small, n.continueAlone)
	handle("POST "+pair.PathStart, small, n.startAlone)
	handle("POST "+pair.PathDisarm, small, n.disarm)
	handle("POST "+pair.PathState, small, n.pairState)
	handle("POST "+control.PathJoin, small, n.asLeader(n.admit))
	handle("POST "+control.PathRemove, small, n.asLeader(n.dismiss))
	handle("POST "+control.PathHandOver, small, n.asLeader(func(ctx context.Context, s *etcdserver.EtcdServer, _ []byte) error {
		report := n.inspect(ctx)
		return n.handOver(ctx, s, &report)
	}))
	return mux
}

func (n *node) running() *etcdserver.EtcdServer {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.server
}

// asLeader returns a handler that applies the change only if this node is the leader. Changes are
// serialized, and the response contains the leader's updated status.
func (n *node) asLeader(change func(context.Context, *etcdserver.EtcdServer, []byte) error) func(context.Context, []byte) ([]byte, error) {
	return func(ctx context.Context, body []byte) ([]byte, error) {
		n.changes.Lock()
		defer n.changes.Unlock()
		if self := n.status(); !self.Healthy || self.Role != control.RoleLeader {
			return nil, rejection{errors.New("this node is not the leader")}
		}
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		if err := change(ctx, n.running(), body); err != nil {
			return nil, err
		}
		return json.Marshal(n.status())
	}
}

// admit adds a learner with a new ID. The learner replaces any existing member that has the same
// name or address.
func (n *node) admit(ctx context.Context, s *etcdserver.EtcdServer, body []byte) error {
	var peer control.Peer
	if err := errors.Join(json.Unmarshal(body, &peer), peer.Validate()); err != nil {
		return rejection{err}
	}
	// Check that the joining node is reachable. Otherwise it could replace an existing member and then
	// never catch up.
	if joiner := n.client.Load().Status(ctx, peer); joiner.Role != control.RoleWaiting {
		return rejection{fmt.Errorf("no node is waiting to join at %s: %s %s", peer.ControlAddress(), joiner.Role, joiner.Problem)}
	}
	// Wait for the previously admitted node to start. Its etcd would fail if the membership changed
	// between the join request and startup.
	for n.admitted.Name != peer.Name && time.Since(n.admittedAt) < healthyFor && n.client.Load().Status(ctx, n.admitted).Role == control.RoleWaiting {
		wait.For(ctx, retryInterval/5)
	}
	defer func() { n.admitted, n.admittedAt = peer, time.Now() }()
	for _, m := range n.status().Members {
		if m.Name == peer.Name || m.ClientAddress() == peer.ClientAddress() {
			if err := n.remove(ctx, s, m); err != nil {
				return err
			}
		}
	}
	learner := membership.Member{
		ID:             types.ID(rand.Uint64() | 1<<60),
		RaftAttributes: membership.RaftAttributes{PeerURLs: []string{raftURL(peer)}, IsLearner: true},
		Attributes:     membership.Attributes{Name: peer.Name},
	}
	n.log.Info("adding a node to the store as a learner", zap.Stringer("peer", peer), zap.Stringer("id", learner.ID))
	_, err := s.AddMember(ctx, learner)
	wake(n.joined)
	return err
}

// dismiss removes the member with the given name, if there is one.
func (n *node) dismiss(ctx context.Context, s *etcdserver.EtcdServer, body []byte) error {
	var name string
	if err := json.Unmarshal(body, &name); err != nil {
		return rejection{err}
	}
	for _, m := range n.status().Members {
		if m.Name == name {
			return n.remove(ctx, s, m)
		}
	}
	return nil
}

// remove removes a member from the store. It refuses if the member's node is running and has not
// been asked to stop. Such a node would rejoin at once, and two hosts with the same name would
// evict each other forever.
func (n *node) remove(ctx context.Context, s *etcdserver.EtcdServer, m control.Member) error {
	if st := n.client.Load().Status(ctx, m.Peer); st.ID == m.ID && st.Role != control.RoleWaiting && !st.Leaving {
		return rejection{fmt.Errorf("%s is running at %s: stop that member first", m.Name, m.ClientAddress())}
	}
	id, err := types.IDFromString(m.ID)
	if err != nil {
		return err
	}
	if id == s.MemberID() {
		report := n.inspect(ctx)
		return errors.Join(rejection{fmt.Errorf("%s was the store's leader: try again", m.Name)}, n.handOver(ctx, s, &report))
	}
	n.log.Info("removing a node from the store", zap.String("member", m.Name), zap.String("id", m.ID))
	_, err = s.RemoveMember(ctx, uint64(id))
	return err
}
