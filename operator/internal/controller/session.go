// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	memberfile "github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/ha/upgrade"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/decide"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// sessions holds a session for each cluster.
type sessions struct {
	wake func(types.NamespacedName) // requests a pass

	mu  sync.Mutex
	all map[types.NamespacedName]*session
}

func (s *sessions) of(key types.NamespacedName, uid types.UID) *session {
	s.mu.Lock()
	found := s.all[key]
	s.mu.Unlock()
	if found != nil && found.uid == uid {
		return found
	}
	s.close(key)
	created := &session{uid: uid, wake: func() { s.wake(key) }, failures: map[attempt]failure{}}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = map[types.NamespacedName]*session{}
	}
	s.all[key] = created
	return created
}

func (s *sessions) close(key types.NamespacedName) {
	s.mu.Lock()
	found := s.all[key]
	delete(s.all, key)
	s.mu.Unlock()
	if found != nil {
		found.disconnect()
	}
}

// closeAll is called after the last pass has ended.
func (s *sessions) closeAll() {
	for key := range s.all {
		s.close(key)
	}
}

// session is the operator's connection to one cluster's store. It holds nothing that a restart of the
// operator must preserve. Only one pass uses it at a time.
type session struct {
	uid  types.UID
	wake func()
	cfg  control.Config
	conn *connection // nil while the cluster is quiet
	// nodes outlives a connection, because deriving its certificates is slow on purpose.
	nodes    *control.Client
	nodesCfg control.Config
	// active is when a pass last found something to do, or a member that does not work.
	active time.Time
	// seen holds since when each alarm and each level of lag has been present without a break.
	seen map[string]time.Time
	// reports and zones are by the name of the Pod and of the node. asked is when they were read.
	reports map[string]podfs.Report
	zones   map[string]string
	asked   time.Time
	// libraries is the last list that a primary has reported.
	libraries podfs.Libraries
	// verified is the openGauss image for which an upgrade last found nothing left to do.
	verified atomic.Pointer[api.Image]

	mu       sync.Mutex // guards what the connection's goroutines write
	current  *decide.Step
	digest   string // of the last status that the watch has seen
	failures map[attempt]failure
}

// connection owns the goroutines that watch a store and run an operation on it.
type connection struct {
	nodes    *control.Client
	store    *etcd.Store
	admin    *ha.Admin
	editor   *params.Editor
	upgrades upgrade.Client

	life    context.Context
	end     context.CancelFunc
	workers sync.WaitGroup
}

func (s *session) configure(cfg control.Config) { s.cfg = cfg }

// prepare creates the client for the current peers.
func (s *session) prepare() error {
	if s.nodes != nil && reflect.DeepEqual(s.nodesCfg, s.cfg) {
		return nil
	}
	nodes, err := control.NewClient(s.cfg)
	if err == nil {
		s.nodes, s.nodesCfg = nodes, s.cfg
	}
	return err
}

func (s *session) connect() error {
	if s.conn != nil && (reflect.DeepEqual(s.nodesCfg, s.cfg) || s.running() != nil) {
		return nil
	}
	s.disconnect()
	if err := s.prepare(); err != nil {
		return err
	}
	cfg := s.nodes.StoreConfig()
	cfg.Prefix = memberfile.DefaultPrefix
	store, err := etcd.Dial(cfg)
	if err != nil {
		return err
	}
	name := s.cfg.Cluster
	c := &connection{
		nodes: s.nodes, store: store, admin: ha.NewAdmin(store, name, decide.Actor), editor: params.NewEditor(store, name, decide.Actor),
		upgrades: upgrade.Client{Store: store, Cluster: name, Actor: decide.Actor, Reason: "the image was changed"},
	}
	c.life, c.end = context.WithCancel(context.Background())
	c.workers.Go(func() {
		for status := range c.admin.Watch(c.life) {
			s.mu.Lock()
			if now := digest(&status); now != s.digest {
				s.digest = now
				s.wake()
			}
			s.mu.Unlock()
		}
	})
	s.conn = c
	return nil
}

// digest leaves out what changes with every heartbeat, such as WAL positions.
func digest(s *ha.ClusterStatus) string {
	text := fmt.Append(nil, s.Primary, s.Writable, s.Pause != nil, s.Request != nil, s.Backups.Last, s.Rules, s.Source != nil)
	for _, m := range s.Members {
		text = fmt.Append(text, m.Name, m.Alive, m.Status.State, m.Status.Streaming, m.Status.PendingRestart)
	}
	for _, a := range s.ActiveAlarms() {
		text = fmt.Append(text, a.Code, a.Member)
	}
	return string(text)
}

// endPass closes the connection of a cluster that has been quiet for a while, because each takes almost
// 1 MiB. A failure still causes a pass at once, since it changes an EndpointSlice or a Pod.
func (s *session) endPass(isChanging bool) {
	const linger = time.Minute
	if isChanging || s.running() != nil {
		s.active = time.Now()
	} else if time.Since(s.active) > linger {
		s.disconnect()
	}
}

func (s *session) disconnect() {
	if c := s.conn; c != nil {
		c.end()
		c.workers.Wait()
		_ = c.store.Close() // nothing is pending
		c.nodes.Close()
		s.conn = nil
	}
}

// read returns the store's records, or an error if it does not answer, and what its nodes report.
func (s *session) read(ctx context.Context) (*decide.Store, control.Report, error) {
	if err := s.connect(); err != nil {
		return nil, control.Report{}, err
	}
	const timeout = 2 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var (
		nodes     control.Report
		inspected sync.WaitGroup
		store     decide.Store
		errs      [3]error
	)
	inspected.Go(func() { nodes = s.conn.nodes.Inspect(ctx) })
	store.Status, errs[0] = s.conn.admin.Status(ctx)
	store.Parameters, errs[1] = s.conn.editor.Record(ctx)
	store.Upgrade, errs[2] = s.conn.upgrades.Status(ctx)
	inspected.Wait()
	if err := errors.Join(errs[:]...); err != nil {
		return nil, nodes, err
	}
	return &store, nodes, nil
}

// attempt identifies a step. A new generation of the spec makes it another one.
type attempt struct {
	kind       decide.Kind
	member     int
	generation int64
}

// failure is the last error of a step, and when the step may be tried again.
type failure struct {
	err   error
	count int
	until time.Time
}

func (s *session) running() *decide.Step {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current
}

func (s *session) failureOf(a attempt) failure {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failures[a]
}

// start runs an operation in the background, because some take minutes.
func (s *session) start(a attempt, step decide.Step, operation func(context.Context, *connection) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current = &step
	c := s.conn
	c.workers.Go(func() {
		s.finish(a, operation(c.life, c))
		s.wake()
	})
}

func (s *session) finish(a attempt, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	count := s.failures[a].count + 1
	for other := range s.failures {
		if other == a || other.generation != a.generation {
			delete(s.failures, other)
		}
	}
	s.current = nil
	if err != nil {
		longest := 8                  // 2^8 seconds
		if a.kind == decide.Promote { // writes are blocked from the moment that the source stops
			longest = 2
		}
		s.failures[a] = failure{err, count, time.Now().Add(time.Second << min(count, longest))}
	}
}
