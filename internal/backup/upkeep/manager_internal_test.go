// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// fakeNode is a Node that has no role, and records the alarms.
type fakeNode struct{ alarms, work sync.Map }

func (*fakeNode) Status() ha.LocalStatus { return ha.LocalStatus{} }

func (*fakeNode) Cluster() (ha.ClusterStatus, bool) { return ha.ClusterStatus{}, false }

func (n *fakeNode) Warn(code ha.AlarmCode, text string) { n.alarms.Store(code, text) }

func (n *fakeNode) BeginWork(what string) (progress func(string), end func()) {
	return func(text string) { n.work.Store(what, text) }, func() { n.work.Delete(what) }
}

func TestScheduledTaskIsShownAndItsInterruptionLogged(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	core, logs := observer.New(zap.InfoLevel)
	node := new(fakeNode)
	_, err := Manager{Node: node, Log: zap.New(core)}.runLogged(ctx, "backup", func(out io.Writer) error {
		out.(repository.ProgressWriter).Progress("half")
		if got, _ := node.work.Load("a scheduled backup"); got != "half" {
			t.Errorf("the status shows the progress %v, want half", got)
		}
		cancel()
		return ctx.Err()
	})
	if _, shown := node.work.Load("a scheduled backup"); shown || logs.FilterMessageSnippet("interrupted").Len() != 1 {
		t.Errorf("after %v: still shown: %t, log %v; want the work ended and its interruption logged", err, shown, logs.All())
	}
}

// wantAlarm checks that an alarm contains a text, or is not raised if that text is empty.
func (n *fakeNode) wantAlarm(t *testing.T, code ha.AlarmCode, want string) {
	t.Helper()
	value, _ := n.alarms.Load(code)
	got, _ := value.(string)
	if !strings.Contains(got, want) || (want == "" && got != "") {
		t.Errorf("alarm %s = %q, want %q", code, got, want)
	}
}

// primaryNode is a fakeNode that is the primary of a cluster.
type primaryNode struct {
	fakeNode
	cluster ha.ClusterStatus
}

func (*primaryNode) Status() ha.LocalStatus {
	return ha.LocalStatus{State: ha.StatePrimary, TakesWrites: true}
}

func (n *primaryNode) Cluster() (ha.ClusterStatus, bool) { return n.cluster, true }

// fixedClock is a Clock that is right if it is true.
type fixedClock bool

func (c fixedClock) MaySchedule() bool  { return bool(c) }
func (c fixedClock) MayExpire() bool    { return bool(c) }
func (c fixedClock) Contradicted() bool { return !bool(c) }

var errNoServer = errors.New("no server is installed")

// bareHost is a host without a server or a store.
type bareHost struct{ backup.Host }

func (bareHost) Account() (engine.Account, error) { return engine.Account{}, nil }

func (bareHost) Server(context.Context) (backup.Server, error) { return backup.Server{}, errNoServer }

func (bareHost) Query(context.Context, string) (string, error) { return "", errNoServer }

func newMember(t *testing.T) *backup.Member {
	return &backup.Member{Name: "m1", Engine: backup.PostgreSQL{}, Host: bareHost{}, DataDir: t.TempDir(), RunDir: t.TempDir()}
}

func newManager(m *backup.Member, node Node) Manager {
	return Manager{
		Member: func() *backup.Member { return m }, Node: node, Clock: func() Clock { return fixedClock(true) },
		InCharge: func() bool { return true }, Reloads: new(sync.Mutex), Log: zap.NewNop(),
	}
}

// runJob runs a job until the test ends.
func runJob(t *testing.T, job interface{ run(context.Context) }) {
	var worker sync.WaitGroup
	worker.Go(func() { job.run(t.Context()) })
	t.Cleanup(worker.Wait)
}

func overwrite(t *testing.T, path, text string) {
	t.Helper()
	testkit.Must(t, os.WriteFile(path, []byte(text), 0o600))
}
