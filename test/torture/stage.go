// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres"
	"github.com/gausskit/gausskit/test/testbed"
)

// stage holds everything that a run needs: the cluster, the writers, the watcher and the records.
// The close method releases these resources.
type stage struct {
	opts    options
	story   *story
	cluster *testbed.Cluster
	duties  *duties
	ledger  *testbed.Ledger
	watcher *testbed.Watcher
	app     *testbed.Writer   // connects through the proxies to whichever server accepts writes
	loyal   []*testbed.Writer // one writer per member, connected only to that member
	// registers is used only in quorum mode.
	registers *registers

	mu     sync.Mutex
	busy   map[string]bool // components that a fault has reserved
	counts [numKinds]int

	ctx         context.Context // canceled when the run ends or a background task fails
	fail        context.CancelCauseFunc
	background  sync.WaitGroup
	stopWriting context.CancelFunc
	writing     sync.WaitGroup
}

const (
	foundLimit = 15 * time.Minute // timeout for creating the database, which takes minutes on a busy machine
	writeLimit = 3 * time.Second  // timeout for one write, including the connection
	longGap    = 400 * time.Millisecond
)

func newStage(ctx context.Context, opts options, live io.Writer) *stage {
	s := &stage{opts: opts, story: newStory(live), ledger: testbed.NewLedger(), busy: map[string]bool{}}
	s.duties = newDuties(s.story.now)
	s.registers = &registers{now: s.story.now}
	s.ctx, s.fail = context.WithCancelCause(ctx)
	s.stopWriting = func() {}
	s.watcher = &testbed.Watcher{Now: s.story.now, Changed: func(m ha.MemberID, writable bool) {
		if writable {
			s.story.say(string(m), "* accepts writes")
		} else {
			s.story.say(string(m), "* does not accept writes any more")
		}
	}}
	s.app = &testbed.Writer{
		Ledger: s.ledger, Pace: 2 * time.Millisecond, Rest: 20 * time.Millisecond, Limit: writeLimit,
		Failed: func(n int64, err error) { s.story.say("app", "write %d fails: %v", n, err) },
		Acknowledged: func(a testbed.Ack, gap time.Duration) {
			if gap > longGap {
				s.story.say("app", "writes go on at %s after %.3f s", a.Member, gap.Seconds())
			}
		},
	}
	return s
}

// open starts everything and returns once the writers have started.
func (s *stage) open(bin postgres.Binaries) error {
	dir, err := testbed.MakeDir("gktorture", true)
	if err != nil {
		return err
	}
	gauss, err := s.opts.engine.gauss(s.ctx, dir)
	if err != nil {
		return errors.Join(err, testbed.RemoveAll(dir))
	}
	if gauss.Simulated {
		s.story.say("check", "gaussdb and its tools are simulated: GAUSSHOME is not set")
	}
	s.cluster, err = testbed.Open(s.ctx, testbed.Config{
		Name: "torture", Dir: dir, Members: memberNames(), Settings: s.opts.settings, Binaries: bin, Gauss: gauss, Now: s.story.now,
		Parameters: s.opts.engine.parameters(), Unguarded: s.opts.bare, Embedded: s.opts.embedded,
		Hooks: testbed.Hooks{
			StateChanged: s.story.sayState, Failed: func(err error) { s.fail(err) },
			Absent: s.duties.isAbsent, Deaf: s.duties.isDeaf,
		},
	})
	if err != nil {
		return err
	}
	for _, m := range s.cluster.Members {
		s.background.Go(func() { s.watcher.Watch(s.ctx, m) })
		if err := m.Start(s.ctx); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(s.ctx, foundLimit)
	defer cancel()
	if _, err := s.cluster.Admin.AwaitPrimary(ctx); err != nil {
		return err
	}
	if err := s.cluster.Settle(ctx); err != nil {
		return err
	}
	if err := s.cluster.Prepare(ctx); err != nil {
		return err
	}
	return s.startWriters()
}

// startWriters starts the application and a dedicated writer for each of the three members.
func (s *stage) startWriters() (err error) {
	writing, stop := context.WithCancel(s.ctx)
	s.stopWriting = stop
	if s.app.To, err = s.cluster.Client(); err != nil {
		return err
	}
	for _, m := range s.cluster.Servers() {
		client, err := s.cluster.LoyalClient(m)
		if err != nil {
			return err
		}
		s.loyal = append(s.loyal, &testbed.Writer{
			To: client, Ledger: s.ledger, Pace: 10 * time.Millisecond, Rest: 30 * time.Millisecond, Limit: writeLimit,
		})
	}
	s.writing.Go(func() { s.app.Write(writing) })
	for _, w := range s.loyal {
		s.writing.Go(func() { w.Write(writing) })
	}
	if s.quorum() {
		return s.startRegisters(writing)
	}
	return nil
}

// quorum reports whether the synchronous standbys elect the primary.
func (s *stage) quorum() bool { return s.opts.settings.Durability.Quorum }

func modeName(quorum bool) string {
	if quorum {
		return "quorum"
	}
	return "lease"
}

func (s *stage) member(name ha.MemberID) *testbed.Real {
	for _, m := range s.cluster.Servers() {
		if m.Name() == name {
			return m
		}
	}
	return nil
}

func (s *stage) count(f fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts[f.kind]++
}

// keepLogs copies the event log and the logs of the managers and servers to dir, and visualizes the
// registers that failed.
func (s *stage) keepLogs(dir string, bad []badRegister) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	errs := []error{os.WriteFile(filepath.Join(dir, "story.txt"), []byte(s.story.text()), 0o644)}
	for _, b := range bad {
		errs = append(errs, b.visualise(filepath.Join(dir, fmt.Sprintf("register-%d.html", b.register))))
	}
	if s.cluster == nil {
		return errors.Join(errs...)
	}
	errs = append(errs, s.keepStatus(filepath.Join(dir, "status.json")))
	for _, m := range s.cluster.Servers() {
		manager, server := m.Logs()
		logs := map[string]string{manager: "manager", server: "server"}
		if node := s.cluster.StoreNode(m.Name()); node != nil {
			logs[node.Log()] = "store"
		}
		for from, to := range logs {
			text, err := os.ReadFile(from)
			if err == nil {
				err = os.WriteFile(filepath.Join(dir, fmt.Sprintf("%s-%s.log", m.Name(), to)), text, 0o644)
			}
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// keepStatus saves the cluster's status and each manager's own status.
func (s *stage) keepStatus(path string) error {
	status := struct {
		Cluster ha.ClusterStatus
		Members []ha.LocalStatus
	}{Cluster: s.cluster.Status.Get()}
	for _, m := range s.cluster.Members {
		status.Members = append(status.Members, m.Local().Get())
	}
	text, err := json.MarshalIndent(status, "", "  ")
	return errors.Join(err, os.WriteFile(path, text, 0o644))
}

// close stops everything and removes the directory.
func (s *stage) close() error {
	s.stopWriting()
	s.fail(context.Canceled)
	s.writing.Wait()
	s.background.Wait()
	if s.cluster == nil {
		return nil
	}
	return s.cluster.Close()
}
