// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/gausskit/gausskit/internal/engine/commitmode"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

const (
	// resolvableFor is how long Cluster.Resolve accepts a token. Token rows are kept much longer,
	// to allow for clock errors: if a row were deleted too early, its transaction would appear to
	// have been rolled back.
	resolvableFor = 7 * 24 * time.Hour
	retention     = "30 days"

	tokenTime     = "20060102T150405"
	tokenRandom   = 26 // characters
	sweepInterval = time.Second
	expiryPeriod  = time.Hour
	maxDiscarded  = 1 << 20 // size limit of the deletion queue; excess tokens are deleted when they expire
)

// token identifies a transaction.
type token struct {
	id string // starts with a timestamp
	// table is the OID of the table that the transaction wrote to. In another session, the table's
	// name could resolve to a different table, in which a missing row would prove nothing.
	table int64
}

func newToken(now time.Time, table int64) *token {
	return &token{now.UTC().Format(tokenTime) + "-" + rand.Text()[:tokenRandom], table}
}

// String returns the text that parseToken reads.
func (t *token) String() string { return fmt.Sprintf("%s.%d", t.id, t.table) }

// parseToken parses a token. It fails if the text is malformed, or if the token's row may have
// expired.
func parseToken(text string, now time.Time) (*token, error) {
	id, oid, _ := strings.Cut(text, ".")
	stamp, random, _ := strings.Cut(id, "-")
	created, timeErr := time.Parse(tokenTime, stamp)
	table, err := strconv.ParseInt(oid, 10, 64)
	switch {
	case text == "":
		return nil, errors.New("the transaction has no token, so only the application's data can show its outcome")
	case timeErr != nil || err != nil || table <= 0 || len(random) != tokenRandom:
		return nil, fmt.Errorf("%.80q is not a transaction token", text)
	case now.Sub(created) > resolvableFor:
		return nil, fmt.Errorf("token %q is more than seven days old, so its row may have been deleted", text)
	}
	return &token{id, table}, nil
}

// tokens is the table of transaction tokens. A token is deleted once the outcome of its transaction
// has been reported.
type tokens struct {
	pool    *pgxpool.Pool
	table   pgx.Identifier
	wait    time.Duration
	stop    context.CancelFunc
	sweeper sync.WaitGroup
	expired map[string]time.Time // when old rows were last deleted from each table; owned by the sweeper

	mu        sync.Mutex
	discarded map[owner][]string
	queued    int // the number of discarded tokens
}

func newTokens(pool *pgxpool.Pool, table pgx.Identifier, wait time.Duration) *tokens {
	if len(table) == 0 {
		table = pgx.Identifier{DefaultTable}
	}
	ctx, stop := context.WithCancel(context.Background())
	t := &tokens{pool: pool, table: slices.Clone(table), wait: wait, stop: stop, expired: map[string]time.Time{}, discarded: map[owner][]string{}}
	t.sweeper.Go(func() {
		for tick := time.Tick(sweepInterval); ; t.sweep(ctx) {
			select {
			case <-tick:
			case <-ctx.Done():
				return
			}
		}
	})
	return t
}

// close stops the sweeper, and makes one brief attempt to delete the remaining tokens.
func (t *tokens) close() {
	t.stop()
	t.sweeper.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), 2*sweepInterval)
	defer cancel()
	t.sweep(ctx)
}

// discard schedules tokens for deletion.
func (t *tokens) discard(in owner, tokens ...string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.queued < maxDiscarded {
		t.discarded[in] = append(t.discarded[in], tokens...)
		t.queued += len(tokens)
	}
}

// sweep deletes the discarded tokens, and occasionally the old ones that other clients left behind.
func (t *tokens) sweep(ctx context.Context) {
	t.mu.Lock()
	batches := t.discarded
	t.discarded, t.queued = map[owner][]string{}, 0
	t.mu.Unlock()
	// A lost deletion is harmless, so commit asynchronously instead of tying up a connection to wait
	// for standbys.
	opts := pgx.TxOptions{BeginQuery: "START TRANSACTION ISOLATION LEVEL READ COMMITTED READ WRITE"}
	for in, batch := range batches {
		condition, expired := "token = ANY($1)", t.expired[in.name]
		if time.Since(expired) > expiryPeriod {
			condition, expired = condition+" OR created < now() - interval '"+retention+"'", time.Now()
		}
		err := pgx.BeginTxFunc(ctx, t.pool, opts, func(tx pgx.Tx) error {
			if err := commitmode.Lower(ctx, tx.Conn().PgConn(), "SET LOCAL synchronous_commit = off"); err != nil {
				return err
			}
			if err := in.assume(ctx, tx.Conn()); err != nil {
				return err
			}
			_, err := tx.Exec(ctx, "DELETE FROM "+in.name+" WHERE "+condition, batch)
			return err
		})
		if err == nil {
			t.expired[in.name] = expired
		} else if !sqlstate.Is(err, codeUndefinedTable) {
			t.discard(in, batch...)
		}
	}
}
