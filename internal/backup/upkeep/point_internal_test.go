// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// modelServer is a pointSource that commits before each sample, and archives a segment at once unless it is stalled.
type modelServer struct {
	sync.Mutex
	insert, archived ha.LSN
	stalled          bool
	switches         int // by the watch
	missing          string
	err              error
	point            ha.RecoveryPoint
}

const modelSegment = 16 << 20

func (m *modelServer) do(change func()) {
	m.Lock()
	defer m.Unlock()
	change()
}

func (m *modelServer) sample(context.Context) (s repository.Sample, timeout time.Duration, _ error) {
	m.do(func() {
		m.insert += 100
		s = repository.Sample{At: time.Now(), Timeline: 2, LSN: m.insert, SegmentSize: modelSegment, Commits: fmt.Sprint(m.insert)}
	})
	return s, time.Minute, nil
}

func (m *modelServer) switchWAL(context.Context) error {
	m.do(func() {
		m.switches++
		m.insert += modelSegment - m.insert%modelSegment
	})
	return nil
}

func (*modelServer) isQueued(string) bool { return false }

func (m *modelServer) reach(context.Context, ha.Backups) (r repository.Reach, err error) {
	m.do(func() {
		if !m.stalled {
			m.archived = m.insert - m.insert%modelSegment
		}
		r, err = repository.Reach{Backup: repository.Backup{Label: "b"}, Timeline: 2, End: m.archived, Missing: m.missing}, m.err
	})
	return r, err
}

func (m *modelServer) save(_ context.Context, p ha.RecoveryPoint) error {
	m.do(func() { m.point = p })
	return nil
}

func (m *modelServer) age() (age time.Duration) {
	m.do(func() { age = time.Since(time.Unix(0, m.point.Time)) })
	return age
}

func TestRecoveryPointStaysWithinTheTimeoutOrRaisesTheAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, node := &modelServer{insert: modelSegment}, &primaryNode{}
		runJob(t, &pointWatch{source: server, node: node, clockAgrees: func() bool { return true }})
		for range 300 { // also the first second of a new primary
			wait.For(t.Context(), time.Second)
			if age := server.age(); age > time.Minute {
				t.Fatalf("the recovery point is %v old, want at most archive_timeout", age)
			}
		}
		for want, fault := range map[string]func(){
			"which the server finished": func() { server.stalled = true },
			"advance: unreachable":      func() { server.err = errors.New("unreachable") },
			"the repository lacks X":    func() { server.missing = "X" },
		} {
			node.wantAlarm(t, alarmRecoveryPointLate, "")
			server.do(fault)
			wait.For(t.Context(), 4*time.Minute)
			node.wantAlarm(t, alarmRecoveryPointLate, want)
			server.do(func() {
				server.stalled = false
				server.missing, server.err = "", nil
			})
			wait.For(t.Context(), 30*time.Second)
		}
		server.do(func() { server.stalled, server.archived = true, 0 })
		wait.For(t.Context(), 30*time.Second)
		server.do(func() {
			if server.point.Time != 0 {
				t.Errorf("the recovery point of an emptied repository is %+v, want none", server.point)
			}
		})
	})
}

func TestRecoveryPointFollowsTheServersOwnSwitches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, node := &modelServer{insert: modelSegment}, &primaryNode{}
		node.cluster.Backups.RecoveryPoint.Term = 1 // of the former primary
		runJob(t, &pointWatch{source: server, node: node, clockAgrees: func() bool { return true }, costlySwitch: true})
		for second := 1; second < 600; second++ {
			wait.For(t.Context(), time.Second)
			if age := server.age(); age > 71*time.Second {
				t.Fatalf("after %d s the recovery point is %v old, want at most archive_timeout and two samples", second, age)
			}
			if second%60 == 0 {
				server.do(func() { server.insert += modelSegment - server.insert%modelSegment })
			}
		}
		server.do(func() {
			if server.switches != 1 {
				t.Errorf("the watch has switched %d times, want once, after the promotion", server.switches)
			}
		})
	})
}

func TestDoubtfulClockDatesNoRecoveryPoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &modelServer{insert: modelSegment}
		runJob(t, &pointWatch{source: server, node: &primaryNode{}, clockAgrees: func() bool { return false }})
		wait.For(t.Context(), 5*time.Minute)
		server.do(func() {
			if server.point != (ha.RecoveryPoint{}) || server.archived < 5*modelSegment {
				t.Errorf("the point is %+v with WAL up to %v, want no point, and a segment each minute", server.point, server.archived)
			}
		})
	})
}

// hungServer never finishes a sample.
type hungServer struct{ modelServer }

func (*hungServer) sample(ctx context.Context) (repository.Sample, time.Duration, error) {
	<-ctx.Done()
	return repository.Sample{}, 0, ctx.Err()
}

func TestSlowServerIsNotBlamedOnTheRepository(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &primaryNode{}
		runJob(t, &pointWatch{source: &hungServer{}, node: node})
		wait.For(t.Context(), 3*time.Minute)
		node.wantAlarm(t, alarmRecoveryPointLate, "the server does not respond")
	})
}
