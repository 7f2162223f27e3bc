// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rowtest

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// Insert writes row n. It returns nil if the database has acknowledged the row.
type Insert func(ctx context.Context, n int64) error

// Group runs writers that share a ledger. All methods may be called from any goroutine.
type Group struct {
	*Ledger
	Began time.Time // the origin of the times in the ledger

	ctx     context.Context // ends the writers
	cancel  context.CancelFunc
	running sync.WaitGroup
	prefix  string // of the keys

	mu      sync.Mutex
	last    time.Time     // of the latest acknowledgement; zero before the first
	longest time.Duration // since the last call of Gap
	failure error
}

// NewGroup returns a group without writers. The caller must call Stop.
func NewGroup(ctx context.Context) *Group {
	g := &Group{Ledger: NewLedger(), Began: time.Now(), prefix: rand.Text()[:8]}
	g.ctx, g.cancel = context.WithCancel(ctx)
	return g
}

// Go starts a writer, which pauses for pace after each attempt.
func (g *Group) Go(pace time.Duration, insert Insert) { g.GoTo("", pace, pace, insert) }

// GoTo starts a writer whose acknowledgements name a member. It pauses for pace after an
// acknowledgement, and for rest after a failure.
func (g *Group) GoTo(member ha.MemberID, pace, rest time.Duration, insert Insert) {
	w := &Writer{To: groupInserter{g, member, insert}, Ledger: g.Ledger, Pace: pace, Rest: rest}
	g.running.Go(func() { w.Write(g.ctx) })
}

// Write makes one attempt to write a row, in the caller's goroutine.
func (g *Group) Write(ctx context.Context, insert Insert) error {
	w := &Writer{To: groupInserter{group: g, insert: insert}, Ledger: g.Ledger}
	_, err := w.writeRow(ctx)
	return err
}

// Stop ends the writers, and waits for them.
func (g *Group) Stop() {
	g.cancel()
	g.running.Wait()
}

// Key returns a text for row n that differs from the keys of other groups.
func (g *Group) Key(n int64) string { return fmt.Sprint(g.prefix, "-", n) }

// Keys returns the keys of the acknowledged rows.
func (g *Group) Keys() (keys []string) {
	for _, n := range g.Rows() {
		keys = append(keys, g.Key(n))
	}
	return keys
}

// Gap returns the longest time between two acknowledgements since the previous call.
func (g *Group) Gap() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	gap := g.longest
	g.longest = 0
	return gap
}

// Silence returns the time since the latest acknowledgement, or [Forever] before the first.
func (g *Group) Silence() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.last.IsZero() {
		return Forever
	}
	return time.Since(g.last)
}

// Err returns the error of the latest failed write, or nil if none has failed.
func (g *Group) Err() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.failure
}

func (g *Group) record(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err != nil {
		g.failure = err
		return
	}
	if !g.last.IsZero() {
		g.longest = max(g.longest, time.Since(g.last))
	}
	g.last = time.Now()
}

type groupInserter struct {
	group  *Group
	member ha.MemberID
	insert Insert
}

func (i groupInserter) Insert(ctx context.Context, n int64) (Ack, error) {
	sent := time.Since(i.group.Began)
	err := i.insert(ctx, n)
	i.group.record(err)
	return Ack{N: n, Member: i.member, When: Interval{sent, time.Since(i.group.Began)}}, err
}

func (groupInserter) Close() {}
