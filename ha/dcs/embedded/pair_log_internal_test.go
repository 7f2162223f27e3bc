// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded

import (
	"errors"
	"expvar"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/pkg/v3/pbutil"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestRemovalCommitsEntriesBeyondTheCommitIndex(t *testing.T) {
	change := func(kind raftpb.ConfChangeType, node uint64) *raftpb.Entry {
		return &raftpb.Entry{Type: raftpb.EntryConfChange.Enum(), Data: pbutil.MustMarshalMessage(&raftpb.ConfChange{Type: &kind, NodeId: &node})}
	}
	for name, c := range map[string]struct {
		last *raftpb.Entry
		want error
	}{
		"a record":                       {&raftpb.Entry{Data: []byte("degraded")}, nil},
		"the removal of the other voter": {change(raftpb.ConfChangeRemoveNode, 2), nil},
		"the removal of this voter":      {change(raftpb.ConfChangeRemoveNode, 1), errVotersChanged},
		"a third voter":                  {change(raftpb.ConfChangeAddNode, 3), errVotersChanged},
	} {
		dir := directory(t.TempDir())
		path := datadir.ToWALDir(dir.data())
		entries := []*raftpb.Entry{change(raftpb.ConfChangeAddNode, 2), c.last}
		for i, e := range entries {
			e.Term, e.Index = new(uint64(5)), new(uint64(i+1))
		}
		w, err := wal.Create(zap.NewNop(), path, nil)
		testkit.Must(t, err)
		testkit.Must(t, w.Save(&raftpb.HardState{Term: new(uint64(5)), Commit: new(uint64(1))}, entries))
		testkit.Must(t, w.Close())

		if err := removeFromLog(zap.NewNop(), dir, removal{ID: "1", Other: control.Member{ID: "2"}, Applied: 1}); !errors.Is(err, c.want) {
			t.Errorf("%s: removeFromLog returned %v, want %v", name, err, c.want)
		}
		w, err = wal.OpenForRead(zap.NewNop(), path, &walpb.Snapshot{Index: new(uint64(0)), Term: new(uint64(0))})
		testkit.Must(t, err)
		_, state, entries, err := w.ReadAll()
		testkit.Must(t, err) // ReadAll has closed the files
		wantCommit, wantEntries := uint64(3), 3
		if c.want != nil {
			wantCommit, wantEntries = 1, 2
		}
		if state.GetCommit() != wantCommit || len(entries) != wantEntries {
			t.Errorf("%s: %d of %d entries are committed, want %d of %d", name, state.GetCommit(), len(entries), wantCommit, wantEntries)
		}
	}
}

// TestCampaignWaitsUntilTheLogIsApplied takes etcd's steps after a restart, and pauses between the compaction and Advance.
func TestCampaignWaitsUntilTheLogIsApplied(t *testing.T) {
	if _, ok := expvar.Get("raft.status").(expvar.Func); !ok {
		t.Error("etcd does not publish raft.status, so a survivor would wait for its election timeout")
	}
	synctest.Test(t, func(t *testing.T) {
		const last = 228
		log := raft.NewMemoryStorage()
		for i := range uint64(last) {
			testkit.Must(t, log.Append([]*raftpb.Entry{{Term: new(uint64(1)), Index: new(i + 1)}}))
		}
		testkit.Must(t, log.SetHardState(&raftpb.HardState{Term: new(uint64(1)), Commit: new(uint64(last))}))
		node := raft.RestartNode(&raft.Config{ID: 1, ElectionTick: 5, HeartbeatTick: 1, Storage: log, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 8})
		defer node.Stop()
		<-node.Ready()
		node.ApplyConfChange(&raftpb.ConfChange{Type: raftpb.ConfChangeAddNode.Enum(), NodeId: new(uint64(1))})
		testkit.Must(t, log.Compact(1))

		go campaignAlone(t.Context(), node.Status, node.Step)
		wait.For(t.Context(), time.Second)
		node.Advance()
		wait.For(t.Context(), time.Second)
		if st := node.Status(); st.RaftState != raft.StateCandidate {
			t.Errorf("the node is a %v without a tick, want a candidate", st.RaftState)
		}
	})
}
