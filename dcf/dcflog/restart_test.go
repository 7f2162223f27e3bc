// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package dcflog_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dcf/dcflog"
	"github.com/gausskit/gausskit/internal/testinfra/dcfstub"
)

// restart closes a node and starts it again with the same directories.
func restart(t testing.TB, m *member, applied uint64) *member {
	t.Helper()
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	cfg := m.cfg
	cfg.Applied = map[int]uint64{dcf.ServerStream: applied}
	return start(t, cfg)
}

// alone starts a single-node group, whose node is the leader.
func alone(t testing.TB, cfg dcflog.Config) *member {
	t.Helper()
	m := start(t, cfg)
	m.awaitWritable(t)
	return m
}

func (m *member) awaitWritable(t testing.TB) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), patience)
	defer stop()
	if err := m.log().AwaitWritable(ctx); err != nil {
		t.Fatal(err)
	}
}

// TestDeliveryResumesAfterARestart restarts a node in the same process. Delivery must resume after the last index that
// the application has applied.
func TestDeliveryResumesAfterARestart(t *testing.T) {
	m := alone(t, configOf(t, groupOf(t, 1), 1))
	var last uint64
	for i := range 10 {
		index, err := m.log().Write(t.Context(), fmt.Append(nil, "entry ", i))
		if err != nil {
			t.Fatal(err)
		}
		last = index
	}
	again := restart(t, m, 0)
	again.await(t, "all entries", func(m *machine) bool { return len(m.entries) == 10 })

	behind := restart(t, again, last-3)
	behind.awaitWritable(t)
	if _, err := behind.log().Write(t.Context(), []byte("new")); err != nil {
		t.Fatal(err)
	}
	behind.await(t, "the new entries", func(m *machine) bool { return len(m.entries) == 4 })
	if e := behind.entries[0]; string(e.Data) != "entry 7" || e.Index != last-2 {
		t.Errorf("the first one is %+v", e)
	}
	if e := behind.entries[3]; string(e.Data) != "new" || !e.Own {
		t.Errorf("the last one is %+v", e)
	}
}

// TestCloseUnblocksAndFailsCalls verifies that closing a node unblocks all waiting calls and makes
// later calls fail.
func TestCloseUnblocksAndFailsCalls(t *testing.T) {
	m := start(t, configOf(t, groupOf(t, 3), 1)) // without the other nodes, nothing is ever committed
	ended := make(chan error, 3)
	go func() { ended <- m.log().Await(context.Background(), 99) }()
	go func() { ended <- m.log().AwaitWritable(context.Background()) }()
	go func() { ended <- second(m.log().AwaitLeader(context.Background())) }()
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := <-ended; !errors.Is(err, dcflog.ErrClosed) {
			t.Error(err)
		}
	}
	for name, err := range map[string]error{
		"write": second(m.log().Write(t.Context(), []byte("x"))), "read": second(m.log().Read(1)), "cluster": second(m.Cluster()),
		"set": m.Set(dcf.Settings{"dcf_election_timeout": "2"}), "run mode": m.log().SetRunMode(dcf.RunNormal, 0),
	} {
		if !errors.Is(err, dcflog.ErrClosed) {
			t.Errorf("%s on a closed node = %v, want ErrClosed", name, err)
		}
	}
	if err := m.Close(); err != nil || m.Version() != "" {
		t.Errorf("closed again: %v, version %q; want m.Version() = \"\" and no error", err, m.Version())
	}
}

// TestStartReturnsTheLibraryError verifies that Start returns the library's error.
func TestStartReturnsTheLibraryError(t *testing.T) {
	cfg := configOf(t, groupOf(t, 1), 1)
	m := start(t, cfg)
	other := configOf(t, cfg.Group, 1)
	other.Library = library(t, 2)
	var e *dcflog.Error
	if _, err := dcflog.Start(other); !errors.As(err, &e) || e.Code != 506 || e.Name() != "ERR_TCP_PORT_CONFLICTED" {
		t.Errorf("the port is taken: %v", err)
	}
	if ok, err := m.log().Connected(1); !ok || err != nil {
		t.Errorf("the first node: %v, %v", ok, err)
	}
	// The library can be used again, and the directory still holds the membership that the failed
	// start stored.
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	other.Group = groupOf(t, 1)
	info, err := start(t, other).log().Info()
	if n, ok := info.Node(1); err != nil || !ok || n.Port != int(cfg.Group.Nodes[0].Addr.Port()) {
		t.Errorf("%v, %v; want the group of the first try", info, err)
	}
}

// TestNewNodeFromACopy adds a node to a group whose log was truncated. The node gets the
// application state from another node, and receives the log entries after its Applied index.
func TestNewNodeFromACopy(t *testing.T) {
	ctx, stop := context.WithTimeout(t.Context(), 3*patience) // covers one group startup, two node starts and three membership changes
	defer stop()
	group := groupOf(t, 3)
	members := startGroup(t, group)
	leader := members[0]
	var last uint64
	for i := range 20 {
		index, err := leader.log().Write(ctx, fmt.Append(nil, "old ", i))
		if err != nil {
			t.Fatal(err)
		}
		last = index
	}
	for _, m := range members {
		if err := m.log().Await(ctx, last); err != nil {
			t.Fatal(err)
		}
	}
	for _, m := range members { // truncating any earlier could discard entries that a slow node needs
		if err := m.log().Truncate(last); err != nil {
			t.Fatal(err)
		}
	}
	grown := group.Clone()
	grown.Nodes = append(grown.Nodes, dcf.Node{ID: 4, Addr: addresses(t, 1)[0], Role: dcf.RoleFollower})
	steps, problems := dcf.Steps(group, grown)
	if len(problems) > 0 || len(steps) != 2 {
		t.Fatalf("Steps to add a node = %v, %v; want 2 steps and no problems", steps, problems)
	}
	if err := leader.log().ChangeGroup(ctx, steps[0]); err != nil {
		t.Fatal(err)
	}
	// Without the application state, the node cannot catch up and reports ExceptionMissingLog.
	empty := start(t, configOf(t, grown, 4))
	empty.awaitNotice(t, "exception 1 missing log")
	if err := errors.Join(empty.log().Resume(), empty.Close()); err != nil {
		t.Fatal(err)
	}
	cfg := configOf(t, grown, 4)
	cfg.Applied = map[int]uint64{dcf.ServerStream: last}
	fourth := start(t, cfg)
	if _, err := fourth.log().AwaitLeader(ctx); err != nil {
		t.Fatal(err)
	}
	if err := leader.log().ChangeGroup(ctx, steps[1]); err != nil {
		t.Fatal(err)
	}
	index, err := leader.log().Write(ctx, []byte("for all four"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := leader.log().Connected(4); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("connected to a late node: %v", err)
	}
	if err := fourth.log().Await(ctx, index); err != nil {
		info, err2 := fourth.log().Info()
		t.Fatalf("%v; %v, %v, notices %q", err, info, err2, fourth.notices)
	}
	if e := fourth.entries[0]; len(fourth.entries) != 1 || string(e.Data) != "for all four" {
		t.Errorf("%d entries, the first is %+v", len(fourth.entries), e)
	}
	info, err := leader.log().Info()
	if n, ok := info.Node(4); err != nil || !ok || n.Role != dcf.RoleFollower {
		t.Errorf("Info() = %v, %v; want node 4 as a follower", info, err)
	}
	back, problems := dcf.Steps(grown, group)
	if len(problems) > 0 || len(back) != 1 {
		t.Fatalf("Steps to remove the node = %v, %v; want 1 step and no problems", back, problems)
	}
	if err := leader.log().ChangeGroup(ctx, back[0]); err != nil {
		t.Fatal(err)
	}
	if info, err = leader.log().Info(); err != nil || len(info.Nodes) != 3 {
		t.Errorf("Info() after the removal = %v, %v; want 3 nodes", info, err)
	}
}

// TestNewNodeLeaves verifies that a node that has just joined can leave without crashing any node.
func TestNewNodeLeaves(t *testing.T) {
	ctx, stop := context.WithTimeout(t.Context(), 2*patience)
	defer stop()
	group := groupOf(t, 3)
	leader := startGroup(t, group)[0]
	node := dcf.Node{ID: 4, Addr: addresses(t, 1)[0], Role: dcf.RolePassive}
	for _, kind := range []dcf.StepKind{dcf.StepAdd, dcf.StepRemove} {
		if err := leader.log().ChangeGroup(ctx, dcf.Step{Kind: kind, Node: node}); err != nil {
			t.Fatalf("ChangeGroup(%v): %v", kind, err)
		}
	}
	if info, err := leader.log().Info(); err != nil || len(info.Nodes) != 3 {
		t.Errorf("Info() after the new node left = %v, %v; want 3 nodes", info, err)
	}
	if _, err := leader.log().Write(ctx, []byte("with a majority")); err != nil {
		t.Error(err)
	}
}

// TestFunctionsMissingFromAnOldLibraryAreUnsupported verifies that each function missing from the first library version fails with
// ErrUnsupported, while the others work.
func TestFunctionsMissingFromAnOldLibraryAreUnsupported(t *testing.T) {
	if library(t, 1); shared.real {
		t.Skip("needs the stub library, which can act as an older release")
	}
	dir := t.TempDir()
	path, err := dcfstub.BuildOld(t.Context(), dir, compilerFlags()...)
	if err != nil {
		t.Fatal(err)
	}
	cfg := configOf(t, groupOf(t, 1), 1)
	cfg.Library = path
	m := alone(t, cfg)
	if _, err := m.log().Write(t.Context(), []byte("x")); err != nil {
		t.Fatal(err)
	}
	for name, err := range map[string]error{
		"forward": second(m.log().Forward(t.Context(), []byte("x"))), "barrier": second(m.log().Barrier(t.Context())),
		"step down": m.log().StepDown(), "connected": second(m.log().Connected(1)), "priority": m.log().SetPriority(t.Context(), 3),
		"change": m.log().ChangeGroup(t.Context(), dcf.Step{Kind: dcf.StepChange, Node: dcf.Node{ID: 1, Priority: 1}, Priority: true}),
	} {
		if !errors.Is(err, errors.ErrUnsupported) {
			t.Errorf("%s with an old library = %v, want ErrUnsupported", name, err)
		}
	}
	if role, term, err := m.log().Role(); role != dcf.RoleLeader || term != 0 || err != nil {
		t.Errorf("Role() with an old library = %v, %d, %v; want leader and term 0", role, term, err)
	}
}

// TestLibraryLogGoesToEventsOrFiles verifies that the library's log goes to Events.Log if it is set, and to files
// otherwise.
func TestLibraryLogGoesToEventsOrFiles(t *testing.T) {
	for _, wanted := range []bool{true, false} {
		cfg := configOf(t, groupOf(t, 1), 1)
		cfg.Settings = dcf.Settings{"dcf_log_level": "RUN_ERR|RUN_WAR|RUN_INF"}
		lines := make(chan dcflog.LogLine, 1000)
		if wanted {
			cfg.Events.Log = func(l dcflog.LogLine) { lines <- l }
		}
		n, err := dcflog.Start(cfg)
		if err != nil {
			t.Fatal(err)
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
		_, err = os.Stat(filepath.Join(cfg.LogDir, "run", "dcf.rlog"))
		if wanted != (len(lines) > 0) || wanted == (err == nil) {
			t.Errorf("lines wanted: %v, got %d; the file: %v", wanted, len(lines), err)
		}
		if wanted {
			if l := <-lines; l.File == "" || l.Line == 0 || l.Text == "" || l.Level > dcflog.LogInfo || time.Duration(l.Kind) > 8 {
				t.Errorf("log line = %+v, want a file, a line, a text, a level up to info and a known kind", l)
			}
		}
	}
}
