// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	healthInterval   = 3 * time.Second
	inspectInterval  = 10 * time.Second
	degradedInterval = time.Second
	saveInterval     = 10 * time.Second
	// forceInterval is the minimum time between defragmentations of a store that stays full.
	forceInterval = 30 * time.Second
	// followTimeout is how long a voter may fail to follow a leader before it copies the store again.
	followTimeout = 30 * time.Second
	// keptRevisions is how many revisions a compaction retains, so that watches can resume.
	keptRevisions = 1000
	// maxLog is the size at which the log is rotated.
	maxLog = 8 << 20
)

// checkHealth uses linearizable reads to verify that this node can reach a majority and is applying
// its log. Checking for a leader would not be enough, because a node with a hung disk still reports
// one.
func (n *node) checkHealth(ctx context.Context, s *etcdserver.EtcdServer) {
	select {
	case <-s.ReadyNotify():
	case <-ctx.Done():
	}
	for ctx.Err() == nil {
		began := time.Now()
		read, cancel := context.WithTimeout(ctx, healthyFor)
		_, err := s.Range(read, &pb.RangeRequest{Key: []byte{0}, CountOnly: true})
		cancel()
		if err == nil && n.identity().Tentative {
			err = n.save(func(id *identity) {
				id.Members = membersOf(s, nil)
				id.Tentative = false
				id.Failures = 0
			})
		}
		if err == nil {
			err = n.outrankPeer()
		}
		if err != nil {
			wait.For(ctx, retryInterval)
			continue
		}
		n.mu.Lock()
		n.lastRead = began
		n.mu.Unlock()
		wait.For(ctx, healthInterval-time.Since(began)) // a read that has waited for a majority proves little about the present
	}
}

// maintain does the periodic work of a running node until ctx ends.
func (n *node) maintain(ctx context.Context, s *etcdserver.EtcdServer) {
	for saved, followed := time.Now(), time.Now(); ctx.Err() == nil; {
		report := n.inspect(ctx)
		self := n.status()
		if !leftBehind(&self, &report) {
			followed = time.Now()
		} else if time.Since(followed) >= followTimeout {
			n.stuck.Store(true)
			n.log.Warn("restarting to rejoin the store", zap.String("reason", "this node cannot follow the leader "+report.Leader))
			n.exit()
			return
		}
		if next, reason := nextStep(self, 0, &report); next != stepRun && self.HasData {
			n.log.Warn("restarting to rejoin the store", zap.String("reason", reason))
			n.recordDoubt()
			n.exit()
			return
		}
		n.mu.Lock()
		n.warnings, n.leaderless = report.Problems, report.Leader == ""
		n.failing = report.Failing
		n.mu.Unlock()
		errs := []error{n.updateAddress(ctx, s), n.saveMembership(&self)}
		if time.Since(saved) >= saveInterval {
			saved = time.Now()
			errs = append(errs, n.checkpoint(&report), n.snapshotIfDue(s), rotateLog(n.dir.log()))
		}
		if report.Leader == n.self.Name {
			errs = append(errs, compact(ctx, s), n.lead(ctx, s, &report))
		}
		if err := errors.Join(errs...); err != nil && ctx.Err() == nil {
			n.log.Warn("store maintenance failed", zap.Error(err))
			if errors.Is(err, os.ErrNotExist) { // the data directory was deleted
				n.exit()
			}
		}
		if !self.Healthy || awaitsPromotion(&self) {
			wait.For(ctx, 2*retryInterval)
		} else if report.Healthy < report.Voters { // the alarm must end as soon as the node is back
			pauseUnless(ctx, degradedInterval, n.joined)
		} else {
			pauseUnless(ctx, inspectInterval, n.joined)
		}
	}
}

func awaitsPromotion(self *control.Node) bool {
	voters := 0
	for _, m := range self.Members {
		if !m.Learner {
			voters++
		}
	}
	return self.Role == control.RoleLeader && voters < min(len(self.Members), control.MaxVoters)
}

// saveMembership records a changed membership at once. After a restart, the node reports the recorded
// one until etcd runs, and an outdated ID in it would describe a working node as obsolete.
func (n *node) saveMembership(self *control.Node) error {
	same := func(a, b control.Member) bool { return a.ID == b.ID && a.Learner == b.Learner }
	if !self.Healthy || slices.EqualFunc(self.Members, n.identity().Members, same) {
		return nil
	}
	return n.save(func(id *identity) {
		id.Members = self.Members
		id.Contested = id.Contested && len(self.Members) == 1
	})
}

// checkpoint advances this node's generation counter and saves the counters of the other nodes.
func (n *node) checkpoint(r *control.Report) error {
	self := n.status()
	members := slices.Clone(self.Members)
	for i, m := range members {
		if other := r.Node(m.Name); other != nil && other.ID == m.ID && !sawRestore(&self, other) {
			members[i].Generation = max(m.Generation, other.Generation)
		}
	}
	return n.save(func(id *identity) {
		id.advance(time.Now(), false)
		id.Members, id.Failures = members, 0
	})
}

// updateAddress publishes an address that changed in the configuration.
func (n *node) updateAddress(ctx context.Context, s *etcdserver.EtcdServer) error {
	stored, urls := s.Cluster().Member(s.MemberID()), []string{raftURL(n.self)}
	if stored == nil || slices.Equal(stored.PeerURLs, urls) || s.Lead() == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	n.log.Info("publishing this node's new address", zap.Stringer("peer", n.self))
	_, err := s.UpdateMember(ctx, membership.Member{ID: stored.ID, RaftAttributes: membership.RaftAttributes{PeerURLs: urls, IsLearner: stored.IsLearner}})
	return err
}

// lead does the maintenance that is reserved for the leader. Only the leader requests
// defragmentations, and it waits for each, so they never overlap.
func (n *node) lead(ctx context.Context, s *etcdserver.EtcdServer, r *control.Report) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if m := promotable(r); m != nil {
		id, err := types.IDFromString(m.ID)
		if err != nil {
			return err
		}
		n.changes.Lock()
		defer n.changes.Unlock()
		if _, err = s.PromoteMember(ctx, uint64(id)); err == nil {
			n.log.Info("promoted a store node from learner to voter", zap.String("member", m.Name))
		}
		return err
	}
	if node := fragmented(r); node != nil {
		n.log.Info("defragmenting", zap.String("member", node.Name), zap.Int64("size", node.Size), zap.Int64("inUse", node.SizeInUse))
		return n.client.Load().Defragment(ctx, node.Peer)
	}
	return n.reclaimSpace(ctx, s, r)
}

// reclaimSpace clears etcd's out-of-space alarm once all nodes are well below the quota.
func (n *node) reclaimSpace(ctx context.Context, s *etcdserver.EtcdServer, r *control.Report) error {
	alarms := s.Alarms()
	i := slices.IndexFunc(alarms, func(a *pb.AlarmMember) bool { return a.GetAlarm() == pb.AlarmType_NOSPACE })
	if i < 0 {
		return nil
	}
	largest := slices.MaxFunc(r.Nodes, func(a, b control.Node) int { return cmp.Compare(a.Size, b.Size) })
	if largest.Size <= quota/2 {
		n.log.Info("the store is below its quota again")
		_, err := s.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_DEACTIVATE, MemberID: alarms[i].GetMemberID(), Alarm: pb.AlarmType_NOSPACE})
		return err
	}
	// Compacted pages are reported as in use until the next write, but a full store rejects writes.
	// Defragmenting is therefore the only way to find out how much space is free.
	if time.Since(n.forcedAt) < forceInterval {
		return nil
	}
	n.forcedAt = time.Now()
	n.log.Warn("the store is full; defragmenting", zap.String("member", largest.Name), zap.Int64("size", largest.Size))
	return n.client.Load().Defragment(ctx, largest.Peer)
}

// compact drops old revisions. It is triggered by their number and size, not by their age, so
// the store's size does not depend on the rate of writes.
func compact(ctx context.Context, s *etcdserver.EtcdServer) error {
	kept := int64(keptRevisions)
	if s.Backend().SizeInUse() > quota/4 {
		kept = 0
	}
	current, first := s.KV().Rev(), s.KV().FirstRev()
	if current-first <= 2*kept {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	_, err := s.Compact(ctx, &pb.CompactionRequest{Revision: current - kept})
	return err
}

// rotateLog copies the log file and then truncates it. The file cannot be renamed, because it is the
// process's standard error.
func rotateLog(path string) error {
	if info, err := os.Stat(path); err != nil || info.Size() < maxLog {
		return nil
	}
	text, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path+".1", text, 0o600)
	}
	return errors.Join(err, os.Truncate(path, 0))
}
