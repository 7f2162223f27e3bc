// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dcflog_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dcf/dcflog"
)

// TestGroup shares one group among its subtests, because the real library takes seconds to start
// and stop a group.
func TestGroup(t *testing.T) {
	members := startGroup(t, groupOf(t, 3))
	for _, step := range []struct {
		name string
		test func(t *testing.T, members []*member)
	}{
		{"writers", testWriters}, {"refusals", testRefusals}, {"read", testRead}, {"reports", testReports},
		{"messages", testMessages}, {"settings", testSettings}, {"truncate", testTruncate},
		{"promote", testPromote},
	} {
		t.Run(step.name, func(t *testing.T) { step.test(t, members) })
	}
}

// testWriters writes from many goroutines, on the leader and through a follower. Each write must
// get a unique index that is the same on all nodes.
func testWriters(t *testing.T, members []*member) {
	const writers, each = 64, 20
	var mu sync.Mutex
	acknowledged := map[uint64]string{}
	var all sync.WaitGroup
	for w := range writers {
		write := members[0].log().Write
		if w%8 == 0 {
			write = members[1].log().Forward
		}
		all.Go(func() {
			for i := range each {
				text := fmt.Sprintf("%d/%d", w, i)
				index, err := write(t.Context(), []byte(text))
				if err != nil {
					t.Errorf("cannot write %q: %v", text, err)
					return
				}
				mu.Lock()
				if old, ok := acknowledged[index]; ok {
					t.Errorf("%s and %s are both at %d", old, text, index)
				}
				acknowledged[index] = text
				mu.Unlock()
			}
		})
	}
	all.Wait()
	for _, m := range members {
		m.await(t, "all entries", func(m *machine) bool { return len(m.entries) == writers*each })
		m.checkOrder(t)
		for _, e := range m.entries {
			if acknowledged[e.Index] != string(e.Data) || e.Own != (m == members[0]) {
				t.Fatalf("node %d has %+v, want %s", m.ID(), e, acknowledged[e.Index])
			}
		}
	}
}

// checkOrder checks that each entry was delivered once, in log order.
func (m *machine) checkOrder(t testing.TB) {
	t.Helper()
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, e := range m.entries {
		if i > 0 && e.Index <= m.entries[i-1].Index {
			t.Fatalf("entry %d after %d", e.Index, m.entries[i-1].Index)
		}
	}
}

func testRefusals(t *testing.T, members []*member) {
	leader, follower := members[0].log(), members[1].log()
	for name, got := range map[string]struct{ err, want error }{
		"write on a follower":  {second(follower.Write(t.Context(), []byte("x"))), dcflog.ErrNotLeader},
		"submit on a follower": {second(follower.Submit(1, []byte("x"))), dcflog.ErrNotLeader},
		"pause on a follower":  {follower.Pause(1, time.Millisecond), dcflog.ErrNotLeader},
		"step down":            {follower.StepDown(), dcflog.ErrNotLeader},
		"promote another":      {follower.Promote(t.Context(), members[2].ID()), dcflog.ErrNotLeader},
		"remove":               {follower.ChangeGroup(t.Context(), dcf.Step{Kind: dcf.StepRemove, Node: dcf.Node{ID: members[2].ID()}}), dcflog.ErrNotLeader},
		"read ahead":           {second(leader.Read(1 << 40)), dcflog.ErrNoEntry},
		"wait for too long":    {leader.Await(short(t), 1<<40), context.DeadlineExceeded},
		"the library is taken": {second(dcflog.Start(members[0].cfg)), dcflog.ErrInUse},
	} {
		if !errors.Is(got.err, got.want) {
			t.Errorf("%s: %v, want %v", name, got.err, got.want)
		}
	}
	for name, err := range map[string]error{
		"empty entry": second(leader.Write(t.Context(), nil)), "empty message": leader.Broadcast(nil),
		"long message": leader.Send(2, make([]byte, dcflog.MaxMessage+1)), "long pause": leader.Pause(2, time.Minute),
		"votes": leader.SetRunMode(dcf.RunMinority, 0), "no votes": leader.SetRunMode(dcf.RunNormal, 1), "mode": leader.SetRunMode(7, 1),
		"long entry":     second(leader.Write(t.Context(), make([]byte, 65<<20))),
		"truncate ahead": leader.Truncate(1 << 40), "unknown node": leader.Promote(t.Context(), 77),
		"remove itself": leader.ChangeGroup(t.Context(), dcf.Step{Kind: dcf.StepRemove, Node: dcf.Node{ID: members[0].ID()}}),
		"no parameter":  members[0].Set(dcf.Settings{"port": "1"}), "too late": members[0].Set(dcf.Settings{"dcf_mec_channel_num": "2"}),
		"bad value": members[0].Set(dcf.Settings{"dcf_election_timeout": "3s"}),
	} {
		if err == nil {
			t.Errorf("%s: no error; want an error", name)
		}
	}
}

// second returns only the error of a two-value result.
func second[T any](_ T, err error) error { return err }

func short(t testing.TB) context.Context {
	ctx, stop := context.WithTimeout(t.Context(), 50*time.Millisecond)
	t.Cleanup(stop)
	return ctx
}

// testRead writes entries of various sizes and reads them back on each node.
func testRead(t *testing.T, members []*member) {
	for _, size := range []int{1, 1000, 64 << 10, 64<<10 + 1, 1 << 20, 3 << 20} {
		data := bytes.Repeat([]byte{byte(size), 7}, size/2+1)[:size]
		index, err := members[0].log().Write(t.Context(), data)
		if err != nil {
			t.Fatalf("%d bytes: %v", size, err)
		}
		for _, m := range members {
			if err := m.log().Await(t.Context(), index); err != nil {
				t.Fatal(err)
			}
			if got, err := m.log().Read(index); err != nil || !bytes.Equal(got, data) {
				t.Errorf("node %d: %d bytes: %d, %v", m.ID(), size, len(got), err)
			}
			m.mu.Lock()
			if e := m.entries[len(m.entries)-1]; e.Index != index || !bytes.Equal(e.Data, data) {
				t.Errorf("node %d reported entry %d with %d bytes, want %d", m.ID(), e.Index, len(e.Data), size)
			}
			m.mu.Unlock()
		}
	}
	key := uint64(1<<63 + 5)
	index, err := members[0].log().Submit(key, []byte("mine"))
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range members {
		m.await(t, "the key", func(m *machine) bool {
			e := m.entries[len(m.entries)-1]
			return e.Index == index && e.Key == key
		})
		if at, err := m.log().Barrier(t.Context()); err != nil || at != index || m.log().Applied() != index {
			t.Errorf("node %d: barrier at %d, %v; applied %d, want %d", m.ID(), at, err, m.log().Applied(), index)
		}
	}
}

func testReports(t *testing.T, members []*member) {
	for i, m := range members {
		all, err := m.Cluster()
		info, err2 := m.log().Info()
		role, term, err3 := m.log().Role()
		if err := errors.Join(err, err2, err3); err != nil {
			t.Fatal(err)
		}
		if len(all.Streams) != 1 || all.LocalNodeID != m.ID() || info.LocalNodeID != m.ID() || len(info.Nodes) != 3 || len(info.Extra) > 0 ||
			info.Leader == nil || info.Leader.ID != members[0].ID() || info.ElectionTimeout != calm() || !info.InMajority ||
			info.Role != role || info.Term != term || (role == dcf.RoleLeader) != (i == 0) || info.Last < info.Commit || info.First != 1 {
			t.Errorf("node %d: %v, %v %d; want role %v in term %d, and a log that begins at 1", m.ID(), info, role, term, role, term)
		}
		if ok, err := m.log().Connected(members[(i+1)%3].ID()); err != nil || !ok {
			t.Errorf("node %d: no connection: %v", m.ID(), err)
		}
		if list, err := m.Statistics(); err != nil || len(list) == 0 {
			t.Errorf("node %d: statistics %v, %v", m.ID(), list, err)
		}
		if m.Version() == "" || !slices.Equal(m.Streams(), []int{1}) || m.Log(2) != nil {
			t.Errorf("version %q, streams %v", m.Version(), m.Streams())
		}
	}
	if ok, err := members[0].log().Connected(77); ok || !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("connected to a node that is not there: %v", err)
	}
}

func testMessages(t *testing.T, members []*member) {
	a, b, c := members[0], members[1], members[2]
	if err := errors.Join(a.log().Send(b.ID(), []byte("hello")), b.log().Broadcast([]byte("to all"))); err != nil {
		t.Fatal(err)
	}
	b.awaitNotice(t, fmt.Sprintf("message 1 %d hello", a.ID()))
	a.awaitNotice(t, fmt.Sprintf("message 1 %d to all", b.ID()))
	c.awaitNotice(t, fmt.Sprintf("message 1 %d to all", b.ID()))
}

func testSettings(t *testing.T, members []*member) {
	m := members[2]
	if err := m.Set(dcf.Settings{"dcf_election_timeout": "2"}); err != nil {
		t.Fatal(err)
	}
	if err := m.log().SetPriority(t.Context(), 7); err != nil {
		t.Fatal(err)
	}
	if err := m.log().SetPriority(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	info, err := m.log().Info()
	if err != nil || info.ElectionTimeout != 2*time.Second || info.Priority != 0 {
		t.Errorf("Info() = %v, %v; want an election timeout of 2s and priority 0", info, err)
	}
	if err := members[0].log().Pause(m.ID(), time.Millisecond); err != nil {
		t.Error(err)
	}
	if err := members[0].log().Pause(m.ID(), 0); err != nil {
		t.Error(err)
	}
}

func testTruncate(t *testing.T, members []*member) {
	log := members[0].log()
	first := log.Applied() - 3
	if err := log.Truncate(first); err != nil {
		t.Fatal(err)
	}
	_, err := log.Read(first - 1)
	if _, err2 := log.Read(first); err2 != nil || !errors.Is(err, dcflog.ErrNoEntry) {
		t.Errorf("before the first: %v, the first: %v", err, err2)
	}
	if info, err := log.Info(); err != nil || info.First != first {
		t.Errorf("%v, %v; want the first entry to be %d", info, err, first)
	}
}

// testPromote transfers leadership to a follower, and then lets the former leader promote itself.
func testPromote(t *testing.T, members []*member) {
	leader, follower := members[0], members[1]
	ctx, stop := context.WithTimeout(t.Context(), patience)
	defer stop()
	if err := leader.log().Promote(ctx, follower.ID()); err != nil {
		t.Fatal(err)
	}
	if err := follower.log().AwaitWritable(ctx); err != nil {
		t.Fatal(err)
	}
	follower.awaitNotice(t, "role 1 LEADER")
	leader.awaitNotice(t, "role 1 FOLLOWER")
	leader.awaitNotice(t, fmt.Sprintf("leader 1 %d", follower.ID()))
	index, err := follower.log().Write(ctx, []byte("from the new one"))
	if err != nil {
		t.Fatal(err)
	}
	if err := leader.log().Await(ctx, index); err != nil {
		t.Fatal(err)
	}
	if err := leader.log().Promote(ctx, leader.ID()); err != nil {
		t.Fatal(err)
	}
	if _, err := leader.log().Write(ctx, []byte("back")); err != nil { // blocks until the node is writable
		t.Fatal(err)
	}
	for _, m := range members { // shorten the timeout so that the nodes elect a leader soon
		if err := m.Set(dcf.Settings{"dcf_election_timeout": "1"}); err != nil {
			t.Fatal(err)
		}
	}
	if err := leader.log().StepDown(); err != nil {
		t.Fatal(err)
	}
	if _, err := leader.log().AwaitLeader(ctx); err != nil {
		t.Fatal(err)
	}
	leader.checkOrder(t)
}
