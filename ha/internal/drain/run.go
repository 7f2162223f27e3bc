// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package drain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/host/wait"
)

const (
	prepareTimeout    = 5 * time.Second
	longPreparation   = time.Second
	checkpointTimeout = 2 * time.Second
	queryTimeout      = time.Second
	queryInterval     = 5 * time.Millisecond
)

// ErrPostponed means that the change must not happen now.
var ErrPostponed = errors.New("postponed")

// Server is the primary's server.
type Server interface {
	// DescribeTransactions names the transactions that are older than age, or returns "".
	DescribeTransactions(ctx context.Context, age time.Duration) (string, error)
	// EndTransactions terminates their sessions.
	EndTransactions(ctx context.Context, age time.Duration) error
}

// Spec describes one run.
type Spec struct {
	Server   Server        // nil if the engine cannot list transactions
	Timeout  time.Duration // how long open transactions may take
	Postpone bool          // fail instead of ending a transaction
	// Checkpoint, if set, is called after a long preparation, whose writes the shutdown would have to flush.
	Checkpoint func(context.Context)
	Log        *zap.Logger
}

// Run announces a change, and waits until clients hold their transactions and the open ones have ended.
// The caller must have reserved the board. Unless ctx is done, the only error is [ErrPostponed].
func (b *Board) Run(ctx context.Context, s Spec) error {
	began := time.Now()
	if err := s.clearLong(ctx); err != nil {
		return err
	}
	b.announce(s.Timeout, s.Postpone)
	b.await(ctx, prepared, prepareTimeout)
	if s.Checkpoint != nil && time.Since(began) > longPreparation {
		limited, cancel := context.WithTimeout(ctx, checkpointTimeout)
		defer cancel()
		s.Checkpoint(limited)
	}
	if err := cmp.Or(s.clearLong(ctx), ctx.Err()); err != nil {
		return err
	}
	held := time.Now()
	b.edit(func() { b.change.Hold = true })
	busy := b.await(ctx, drained, s.Timeout)
	open, err := s.awaitOpen(ctx, held)
	if err := s.obstacle(open, err); err != nil {
		return err
	}
	if busy > 0 || open != "" {
		s.Log.Warn("not all clients have finished their transactions within drainTimeout; continuing", zap.Int("clients", busy), zap.String("transactions", open))
		return nil
	}
	s.Log.Info("clients are holding new transactions", zap.Duration("prepared", held.Sub(began)), zap.Duration("drained", time.Since(held)))
	return nil
}

// clearLong deals with the transactions that have already outlasted the timeout. Waiting for them would
// only hold the other clients.
func (s Spec) clearLong(ctx context.Context) error {
	long, err := s.describe(ctx, s.Timeout)
	if s.Postpone || long == "" {
		return s.obstacle(long, err)
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	err = s.Server.EndTransactions(ctx, s.Timeout) // after a failure, the shutdown ends them
	s.Log.Warn("ending long transactions before a planned change", zap.String("transactions", long), zap.Error(err))
	return nil
}

// awaitOpen waits for the transactions that are open now, and returns those that outlast the timeout. Later ones
// belong to clients that take no part, and would never cease. The same is assumed for the second half of the hold.
func (s Spec) awaitOpen(ctx context.Context, held time.Time) (string, error) {
	for cutoff := held.Add(min(time.Since(held), s.Timeout/2)); ; {
		open, err := s.describe(ctx, time.Since(cutoff))
		pending := open != "" || errors.Is(err, context.DeadlineExceeded) // a busy server may answer the next query
		if !pending || time.Since(held) >= s.Timeout || !wait.For(ctx, queryInterval) {
			return open, err
		}
	}
}

func (s Spec) describe(ctx context.Context, age time.Duration) (string, error) {
	if s.Server == nil {
		return "", errors.ErrUnsupported
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	return s.Server.DescribeTransactions(ctx, age)
}

// obstacle returns why the result of describe postpones the change, or nil.
func (s Spec) obstacle(open string, err error) error {
	switch {
	case !s.Postpone:
	case err != nil:
		return fmt.Errorf("%w, because the open transactions are unknown: %v", ErrPostponed, err)
	case open != "":
		return fmt.Errorf("%w, because transactions have been open for more than %v: %s", ErrPostponed, s.Timeout, open)
	}
	return nil
}
