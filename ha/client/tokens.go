// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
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

func newToken(now time.Time) *token {
	return &token{id: now.UTC().Format(tokenTime) + "-" + rand.Text()[:tokenRandom]}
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
	table   string // quoted
	stop    context.CancelFunc
	sweeper sync.WaitGroup
	expired time.Time // when old rows were last deleted; owned by the sweeper

	mu        sync.Mutex
	discarded []string
}

func newTokens(pool *pgxpool.Pool, table pgx.Identifier) *tokens {
	if len(table) == 0 {
		table = pgx.Identifier{DefaultTable}
	}
	ctx, stop := context.WithCancel(context.Background())
	t := &tokens{pool: pool, table: table.Sanitize(), stop: stop}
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

func (t *tokens) create(ctx context.Context, tx pgx.Tx) error {
	statement := "CREATE TABLE IF NOT EXISTS " + t.table + " (token varchar(64) PRIMARY KEY, applied boolean NOT NULL, created timestamptz NOT NULL DEFAULT now())"
	if _, err := tx.Exec(ctx, statement); err != nil {
		return fmt.Errorf("client: cannot create the table for transaction tokens (%s): %w", statement, err)
	}
	return nil
}

// insert adds a token. If applied is false, the row records that the transaction did not commit.
func (t *tokens) insert(ctx context.Context, tx pgx.Tx, of *token, applied bool) error {
	_, err := t.write(ctx, tx, of, fmt.Sprintf("INSERT INTO %s (token, applied) VALUES ($1, %t)", t.table, applied))
	return err
}

// confirm returns the outcome stored in a token's row. It updates the row instead of just reading
// it, so that committing tx waits until the standbys have the row.
func (t *tokens) confirm(ctx context.Context, tx pgx.Tx, of *token) (applied bool, err error) {
	return t.write(ctx, tx, of, "UPDATE "+t.table+" SET created = now() WHERE token = $1")
}

// write runs a statement on a token's row. It also enables warnings for the rest of the
// transaction, because the server reports a canceled wait for the standbys only as a warning.
func (t *tokens) write(ctx context.Context, tx pgx.Tx, of *token, statement string) (applied bool, err error) {
	const returning = ` RETURNING applied, tableoid::bigint,
		CASE WHEN current_setting('client_min_messages') = 'error' THEN set_config('client_min_messages', 'warning', true) END`
	var table int64
	if err := tx.QueryRow(ctx, statement+returning, of.id).Scan(&applied, &table, nil); err != nil {
		return false, fmt.Errorf("client: cannot write a token to %s: %w", t.table, err)
	}
	if of.table = cmp.Or(of.table, table); of.table != table {
		return false, fmt.Errorf("client: the transaction used the table with OID %d, but %s has OID %d in this session; use a schema-qualified name in Options.Table", of.table, t.table, table)
	}
	return applied, nil
}

// discard schedules tokens for deletion.
func (t *tokens) discard(tokens ...string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.discarded) < maxDiscarded {
		t.discarded = append(t.discarded, tokens...)
	}
}

// sweep deletes the discarded tokens, and occasionally the old ones that other clients left behind.
func (t *tokens) sweep(ctx context.Context) {
	t.mu.Lock()
	batch := t.discarded
	t.discarded = nil
	t.mu.Unlock()
	if len(batch) == 0 {
		return
	}
	condition, expired := "token = ANY($1)", t.expired
	if time.Since(expired) > expiryPeriod {
		condition, expired = condition+" OR created < now() - interval '"+retention+"'", time.Now()
	}
	// A lost deletion is harmless, so commit asynchronously instead of tying up a connection to wait
	// for standbys.
	opts := pgx.TxOptions{BeginQuery: "START TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL synchronous_commit = off"}
	err := pgx.BeginTxFunc(ctx, t.pool, opts, func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, "DELETE FROM "+t.table+" WHERE "+condition, batch)
		return err
	})
	if err != nil {
		t.discard(batch...)
		return
	}
	t.expired = expired
}
