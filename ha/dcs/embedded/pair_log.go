// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"context"
	"errors"
	"expvar"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/pkg/v3/pbutil"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// errVotersChanged means that the other node may have committed entries without this one.
var errVotersChanged = errors.New("the node's log has an unfinished change of the voters")

// removeFromLog writes what this node would have written as the next leader: it commits its whole log, followed by the
// removal of the other voter. With two voters, every committed entry is in both logs, but a follower may not know that
// the last ones are committed. A snapshot and etcd's --force-new-cluster would both drop those.
func removeFromLog(log *zap.Logger, dir directory, r removal) (err error) {
	self, selfErr := types.IDFromString(r.ID)
	removed, err := types.IDFromString(r.Other.ID)
	if err := errors.Join(selfErr, err); err != nil {
		return err
	}
	path := datadir.ToWALDir(dir.data())
	if !wal.Repair(log, path) { // the previous process may have been writing
		return errors.New("etcd's log is damaged")
	}
	snapshots, err := wal.ValidSnapshotEntries(log, path)
	if err != nil || len(snapshots) == 0 {
		return errors.Join(errors.New("cannot find a snapshot in etcd's log"), err)
	}
	start := snapshots[len(snapshots)-1]
	w, err := wal.Open(log, path, start)
	if err != nil {
		return fmt.Errorf("cannot open etcd's log: %w", err)
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	_, state, entries, err := w.ReadAll()
	if err != nil {
		return fmt.Errorf("cannot read etcd's log: %w", err)
	}
	changing := slices.ContainsFunc(entries, func(e *raftpb.Entry) bool { return e.GetIndex() > r.Applied && changesVoters(e, removed) })
	if changing || start.GetIndex() > r.Applied {
		return errVotersChanged
	}
	// No node has led the next term, because that takes this node's vote.
	term, index := state.GetTerm()+1, start.GetIndex()+uint64(len(entries))+1
	change := &raftpb.ConfChange{Type: raftpb.ConfChangeRemoveNode.Enum(), NodeId: new(uint64(removed))}
	entry := &raftpb.Entry{Type: raftpb.EntryConfChange.Enum(), Term: &term, Index: &index, Data: pbutil.MustMarshalMessage(change)}
	if err := w.Save(&raftpb.HardState{Term: &term, Vote: new(uint64(self)), Commit: &index}, []*raftpb.Entry{entry}); err != nil {
		return fmt.Errorf("cannot write to etcd's log: %w", err)
	}
	return nil
}

// changesVoters reports whether an entry changes the membership, other than by removing or moving the given node.
func changesVoters(e *raftpb.Entry, other types.ID) bool {
	if e.GetType() == raftpb.EntryNormal {
		return false
	}
	if e.GetType() != raftpb.EntryConfChange {
		return true
	}
	var change raftpb.ConfChange
	pbutil.MustUnmarshalMessage(&change, e.GetData()) // etcd has written it, and its checksum matches
	removesOther := change.GetType() == raftpb.ConfChangeRemoveNode && change.GetNodeId() == uint64(other)
	return !removesOther && change.GetType() != raftpb.ConfChangeUpdateNode
}

// campaign makes the only voter the leader without an election timeout. etcd does that itself only if the node was
// already alone before it replayed its log.
func campaign(ctx context.Context, s *etcdserver.EtcdServer) {
	campaignAlone(ctx, raftStatus, s.Process)
}

// campaignAlone waits until Raft has recorded that the whole log is applied. etcd compacts the applied entries before it
// tells Raft, and an election that begins in between panics when it searches them for changes of the voters.
func campaignAlone(ctx context.Context, status func() raft.Status, step func(context.Context, *raftpb.Message) error) {
	for wait.For(ctx, 20*time.Millisecond) {
		st := status()
		if st.Lead != raft.None {
			return
		}
		if len(st.Config.Voters.IDs()) == 1 && st.Applied >= st.GetCommit() {
			_ = step(ctx, &raftpb.Message{Type: raftpb.MsgTimeoutNow.Enum(), From: &st.ID, To: &st.ID}) // otherwise the timeout elects it
		}
	}
}

// raftStatus returns the state of this process's Raft node, which etcd publishes only as a debugging variable.
func raftStatus() (st raft.Status) {
	if variable, ok := expvar.Get("raft.status").(expvar.Func); ok {
		st, _ = variable.Value().(raft.Status) // it is nil until etcd has started
	}
	return st
}
