// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/monotime"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	retryInterval  = 250 * time.Millisecond
	requestTimeout = 10 * time.Second
	// healthyFor is how long a node is considered healthy after a successful read.
	healthyFor = 7 * time.Second
	// quota limits the database file. A cluster's records take less than 1 MiB.
	quota = 256 << 20
)

// node holds the state of a store node. Each node runs in a separate process.
type node struct {
	cfg    control.Config
	self   control.Peer
	dir    directory
	log    *zap.Logger
	client atomic.Pointer[control.Client] // replaced when the peers change
	exit   context.CancelFunc             // makes node.run return
	asked  chan struct{}                  // wakes leaveOnRequest
	joined chan struct{}                  // wakes node.maintain

	instance string // see control.Node

	changes    sync.Mutex   // serializes membership changes, starts and recoveries
	admitted   control.Peer // the node that joined last; guarded by the changes mutex
	admittedAt time.Time

	forcedAt time.Time // time of the last defragmentation of a full store; owned by maintain

	stuck atomic.Bool // the node exits because it cannot follow the leader with its data

	pair    pairing
	sealed  atomic.Bool             // see pair.Voter
	removes atomic.Pointer[removal] // for the next process
	resumes *removal                // from the previous process

	saving sync.Mutex // serializes writes of the identity

	mu           sync.Mutex
	peers        []control.Peer // as last configured; cfg has those of the start
	id           identity       // as stored on disk
	hasData      bool
	server       *etcdserver.EtcdServer // nil until etcd runs
	problem      string
	warnings     []string
	failing      []string
	obsolete     bool // see control.Node
	diskFull     bool
	leaderless   bool // the warnings describe a store without a leader
	lastRead     time.Time
	lastSnapshot time.Time
	requested    os.Signal // signalLeave, signalRestart or nil
	stopping     bool
}

func newNode(cfg control.Config, log *zap.Logger) (*node, error) {
	client, err := control.NewClient(cfg)
	if err != nil {
		return nil, err
	}
	n := &node{cfg: cfg, dir: directory(cfg.Dir), log: log, peers: cfg.Peers, problem: "starting", instance: rand.Text()}
	n.client.Store(client)
	n.pair.clock = monotime.Start()
	n.pair.voter.Cleared = true // see beginPairing
	n.asked, n.joined = make(chan struct{}, 1), make(chan struct{}, 1)
	n.self, _ = cfg.Self()
	if err := n.dir.installRecovered(); err != nil {
		return nil, fmt.Errorf("cannot install the recovered store: %w", err)
	}
	n.id, n.hasData = n.dir.readIdentity()
	if n.hasData && n.id.Name != "" && (n.id.Name != cfg.Name || n.id.Cluster != cfg.Cluster) {
		return nil, fmt.Errorf("%s belongs to member %s of cluster %s; delete it if it was copied from another host", n.dir, n.id.Name, n.id.Cluster)
	}
	if !n.hasData {
		n.id = identity{Members: n.id.Members}
	}
	n.id.Cluster, n.id.Name = cfg.Cluster, cfg.Name
	return n, nil
}

// run runs the node until ctx ends or the node has to exit. To restart the node, the supervisor
// starts a new process, because etcd cannot be restarted reliably within the same process.
func (n *node) run(ctx context.Context) error {
	ctx, n.exit = context.WithCancel(ctx)
	var workers sync.WaitGroup
	defer workers.Wait()
	defer n.exit()
	defer func() { n.client.Load().Close() }()
	listener, err := n.listen()
	if err != nil {
		return err
	}
	workers.Go(func() { n.serve(ctx, listener) })
	workers.Go(func() { n.leaveOnRequest(ctx) })
	workers.Go(func() { n.limitConnections(ctx) })
	workers.Go(func() { n.watchClocks(ctx) })

	e, err := n.start(ctx)
	if e == nil {
		return err
	}
	s := e.Server
	workers.Go(func() { n.checkHealth(ctx, s) })
	workers.Go(func() { n.maintain(ctx, s) })
	if n.resumes != nil {
		workers.Go(func() { campaign(ctx, s) })
	}
	select {
	case err = <-e.Err():
	case <-s.StopNotify():
		err = errors.New("etcd stopped, most likely because this node was removed from the store")
	case <-ctx.Done():
		if voter, _ := n.pair.state(); n.removes.Load() != nil || voter.Waits() {
			return nil // as in a crash, because s.Stop would wait seconds for requests to the host that is off
		}
		n.log.Info("stopping")
		n.setStopping(true)
		failures := 0
		if n.stuck.Load() {
			failures = maxFailures
		}
		_ = n.save(func(id *identity) { id.Failures = failures }) // best effort: the directory may be gone
		// Avoid e.Close, which waits several seconds for the clients' watches to end.
		s.Stop()
	}
	return err
}

// listen opens the control port. It also checks that etcd's ports are free, so that a port conflict
// is found before the node is added to the store.
func (n *node) listen() (net.Listener, error) {
	local := n.local()
	for _, address := range []string{local.ClientAddress(), local.RaftAddress()} {
		l, err := net.Listen("tcp", address)
		if err != nil {
			return nil, err
		}
		_ = l.Close() // nothing was accepted
	}
	return net.Listen("tcp", local.ControlAddress())
}

func (n *node) local() control.Peer { return control.Peer{Host: n.cfg.ListenHost(), Port: n.self.Port} }

// start waits until the node may start etcd, and starts it. It returns nil when ctx ends.
func (n *node) start(ctx context.Context) (*embed.Etcd, error) {
	if n.resumes != nil {
		if err := n.completeRemoval(*n.resumes); err != nil {
			return nil, fmt.Errorf("cannot continue without %s: %w", n.resumes.Other.Name, err)
		}
		return n.startEtcd(ctx, stepRun, nil) // a request to the host that is off would only time out
	}
	began := time.Now()
	for ; ctx.Err() == nil; wait.For(ctx, retryInterval) {
		voter, _ := n.pair.state()
		report := n.inspect(ctx)
		self, failures := n.status(), n.identity().Failures
		if problem := n.checkClone(ctx, &self, &report); problem != "" {
			n.setProblem(problem)
			continue
		}
		next, reason := nextStep(self, failures, &report)
		superseded := next != stepRun && self.HasData
		if next == stepRun && n.identity().CloneOf != "" && report.Leader != "" && report.Newest().StoreID == self.StoreID {
			next, reason = stepJoin, "the original of this clone has used its ID since the copy"
		}
		if next == stepRun && failures >= maxFailures && time.Since(began) < requestTimeout {
			// Delay the next start, so that a recovery request has time to reach the control port.
			next, reason = stepWait, "etcd failed repeatedly; see "+n.dir.log()
		}
		obsolete, full := next == stepWait && self.HasData && !meetsRestored(&self, &report), n.dir.isFull(failures)
		if to := n.identity().LeftTo; next == stepRun && to != "" {
			next, reason = stepWait, "waiting for "+to+", which has run the store alone since this node stopped"
		}
		if full {
			next, reason = stepWait, "no space left on the disk of "+string(n.dir)
		}
		if problem := n.awaitClearance(next, superseded, &report, voter.Doubts); problem != "" {
			next, reason = stepWait, problem
		}
		n.mu.Lock()
		n.obsolete, n.diskFull = obsolete && !full, full
		n.mu.Unlock()
		if next == stepWait {
			n.setProblem(reason)
			continue
		}
		var leader control.Node
		if next == stepJoin {
			n.log.Info("joining the store with a new ID", zap.String("reason", reason), zap.String("leader", report.Leader))
			request, cancel := context.WithTimeout(ctx, requestTimeout)
			var err error
			leader, err = n.client.Load().Join(request, report.Node(report.Leader).Peer, n.self)
			cancel()
			if err != nil {
				n.setProblem("cannot join: " + err.Error())
				wait.For(ctx, time.Second)
				continue
			}
		}
		return n.startEtcd(ctx, next, &leader)
	}
	return nil, nil
}

func (n *node) startEtcd(ctx context.Context, how step, leader *control.Node) (*embed.Etcd, error) {
	n.changes.Lock()
	defer n.changes.Unlock()
	if ctx.Err() != nil {
		return nil, nil
	}
	cfg, id := n.etcdConfig(), n.identity()
	if how != stepRun {
		id = identity{Cluster: id.Cluster, Name: id.Name, Epoch: leader.Epoch, Members: leader.Members, Tentative: true, Answered: id.Answered}
		if err := n.dir.setAside(); err != nil {
			return nil, err
		}
		if err := os.MkdirAll(n.dir.data(), 0o700); err != nil {
			return nil, err
		}
	}
	if how == stepJoin {
		var members []string
		for _, m := range leader.Members {
			members = append(members, m.Name+"="+raftURL(m.Peer))
			if m.Name == n.self.Name {
				id.ID = m.ID
			}
		}
		cfg.ClusterState, cfg.InitialCluster = embed.ClusterStateFlagExisting, strings.Join(members, ",")
	}
	id.Failures++
	id.CloneOf, id.Doubts = "", false
	id.advance(time.Now(), true)
	if err := n.save(func(stored *identity) { *stored = id }); err != nil {
		return nil, err
	}
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		return nil, fmt.Errorf("cannot start etcd: %w", err)
	}
	s := e.Server
	// A joining etcd gets its ID from the first peer that responds, and that peer's member list may be
	// out of date.
	if how == stepJoin && s.MemberID().String() != id.ID {
		s.HardStop()
		return nil, fmt.Errorf("a peer still listed this node under ID %s instead of its new ID %s", s.MemberID(), id.ID)
	}
	if err := n.save(func(id *identity) { id.ID, id.StoreID = s.MemberID().String(), s.Cluster().ID().String() }); err != nil {
		s.HardStop()
		return nil, err
	}
	n.log.Info("started etcd", zap.Stringer("id", s.MemberID()), zap.Stringer("store", s.Cluster().ID()), zap.Bool("created", how == stepCreate))
	n.mu.Lock()
	defer n.mu.Unlock()
	n.server, n.problem = s, "no contact with a leader"
	return e, nil
}

func raftURL(p control.Peer) string { return "https://" + p.RaftAddress() }

// etcdConfig returns the etcd configuration for a new single-member store. If data already exists,
// etcd ignores the initial cluster settings.
func (n *node) etcdConfig() *embed.Config {
	at := func(address string) []url.URL { return []url.URL{{Scheme: "https", Host: address}} }
	cfg := embed.NewConfig()
	cfg.Name, cfg.Dir = n.self.Name, n.dir.data()
	cfg.ListenClientUrls, cfg.AdvertiseClientUrls = at(n.local().ClientAddress()), at(n.self.ClientAddress())
	cfg.ListenPeerUrls, cfg.AdvertisePeerUrls = at(n.local().RaftAddress()), at(n.self.RaftAddress())
	// The random token makes the IDs of the store and of its first member unique.
	cfg.InitialCluster, cfg.InitialClusterToken = n.self.Name+"="+raftURL(n.self), rand.Text()

	files := n.cfg.Certificates
	cfg.ClientTLSInfo = transport.TLSInfo{
		CertFile: files.Cert, KeyFile: files.Key, TrustedCAFile: files.CA, ServerName: files.ServerName, ClientCertAuth: true,
		SkipClientSANVerify: true, // a host with several addresses, or behind NAT, may connect from an unlisted address
	}
	cfg.PeerTLSInfo = cfg.ClientTLSInfo

	const heartbeats = 5 // heartbeats per election timeout; etcd requires at least 5
	cfg.TickMs = uint(cmp.Or(n.cfg.ElectionTimeout, control.DefaultElectionTimeout).Milliseconds() / heartbeats)
	cfg.ElectionMs = heartbeats * cfg.TickMs
	// The leader adds only learners and removes only stopped nodes, neither of which can
	// break a majority. etcd's own check would delay each change by five seconds.
	cfg.StrictReconfigCheck, cfg.MaxLearners = false, control.MaxPeers
	cfg.QuotaBackendBytes = quota
	cfg.SnapshotCount = 1000
	cfg.SnapshotCatchUpEntries = 500
	cfg.MaxWalFiles = 2
	cfg.MaxSnapFiles = 2
	cfg.BackendBatchInterval = time.Second // fewer wake-ups; etcd's log makes each write durable
	cfg.EnableGRPCGateway = false
	cfg.ZapLoggerBuilder = embed.NewZapLoggerBuilder(n.log.Named("etcd").WithOptions(zap.IncreaseLevel(zap.WarnLevel)))
	return cfg
}

func (n *node) identity() identity {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.id
}

// save changes the identity. Other nodes see the change only after it is on disk.
func (n *node) save(change func(*identity)) error {
	n.saving.Lock()
	defer n.saving.Unlock()
	id := n.identity()
	change(&id)
	if err := writeIdentity(n.dir.data(), id); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.id, n.hasData = id, !id.Tentative
	return nil
}

func (n *node) setProblem(text string) {
	n.mu.Lock()
	changed := n.problem != text
	n.problem = text
	n.mu.Unlock()
	if changed {
		n.log.Info(text)
	}
}

// inspect fetches the status of all nodes, including members that are not in the configuration.
func (n *node) inspect(ctx context.Context) control.Report {
	var known []control.Peer
	for _, m := range n.status().Members {
		known = append(known, m.Peer)
	}
	return n.client.Load().Inspect(ctx, known...)
}

func (n *node) status() control.Node {
	n.mu.Lock()
	st := control.Node{
		Peer: n.self, Cluster: n.cfg.Cluster, Peers: n.peers, Role: control.RoleWaiting, Problem: n.problem, Warnings: n.warnings,
		HasData: n.hasData, StoreID: n.id.StoreID, ID: n.id.ID, Epoch: n.id.Epoch, Generation: n.id.Generation, Members: n.id.Members,
		Leaving: n.requested == signalLeave, Stopping: n.stopping || n.sealed.Load(), LastSnapshot: n.lastSnapshot,
		Skipped: n.id.Skipped, Obsolete: n.obsolete, DiskFull: n.diskFull, Instance: n.instance, Failing: n.failing,
	}
	if n.id.CloneOf != "" {
		st.Members = atConfiguredAddresses(st.Members, n.peers)
	}
	s := n.server
	lastRead := n.lastRead
	leaderless := n.leaderless
	n.mu.Unlock()
	if s == nil {
		return st
	}
	st.Role = control.RoleFollower
	if members := membersOf(s, st.Members); len(members) > 0 {
		st.Members = members
	}
	// A new node does not appear in its own member list until it has caught up.
	if i := slices.IndexFunc(st.Members, func(m control.Member) bool { return m.ID == st.ID }); i < 0 || st.Members[i].Learner {
		st.Role = control.RoleLearner
	} else if s.Leader() == s.MemberID() {
		st.Role = control.RoleLeader
	}
	st.Healthy = time.Since(lastRead) < healthyFor && s.Lead() != 0
	st.Problem = cmp.Or(n.pair.view().Problem, st.Problem)
	if st.Healthy {
		st.Problem = ""
	}
	if st.Healthy && leaderless {
		st.Warnings, st.Failing = nil, nil // the store has a leader again
	}
	backend := s.Backend()
	st.Revision = s.KV().Rev()
	st.Size = backend.Size()
	st.SizeInUse = backend.SizeInUse()
	st.Quota = quota
	return st
}

// membersOf returns etcd's current members. It copies their generation numbers from the given list
// of known members.
func membersOf(s *etcdserver.EtcdServer, known []control.Member) []control.Member {
	var members []control.Member
	for _, m := range s.Cluster().Members() {
		member := control.Member{Peer: control.Peer{Name: m.Name}, ID: m.ID.String(), Learner: m.IsLearner}
		if u, err := url.Parse(slices.Concat(m.PeerURLs, []string{""})[0]); err == nil {
			port, _ := strconv.Atoi(u.Port()) // etcd has validated the URL
			member.Host, member.Port = u.Hostname(), port-1
		}
		if i := slices.IndexFunc(known, func(k control.Member) bool { return k.ID == member.ID }); i >= 0 {
			member.Generation = known[i].Generation
		}
		members = append(members, member)
	}
	slices.SortFunc(members, func(a, b control.Member) int { return byName(a.Peer, b.Peer) })
	return members
}

func pauseUnless(ctx context.Context, d time.Duration, woken <-chan struct{}) {
	select {
	case <-ctx.Done():
	case <-woken:
	case <-time.After(d):
	}
}

func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
