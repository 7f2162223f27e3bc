// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package client

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

const (
	// resolvableFor is how long a token can be resolved. Rows are kept much longer, so that a wrong
	// clock does not make a deleted token look like a rollback.
	resolvableFor = 7 * 24 * time.Hour
	retention     = "30 days"

	tokenTime     = "20060102T150405"
	tokenRandom   = 26 // characters
	sweepInterval = time.Second
	expiryPeriod  = time.Hour
	maxDiscarded  = 1 << 20 // further tokens are left to expire
)

// newToken returns a unique token that begins with the time.
func newToken(now time.Time) string {
	return now.UTC().Format(tokenTime) + "-" + rand.Text()[:tokenRandom]
}

// checkToken fails if the absence of the token's row would prove nothing.
func checkToken(token string, now time.Time) error {
	stamp, random, _ := strings.Cut(token, "-")
	created, err := time.Parse(tokenTime, stamp)
	switch {
	case err != nil || len(random) != tokenRandom:
		return fmt.Errorf("%.80q is not a transaction token", token)
	case now.Sub(created) > resolvableFor:
		return fmt.Errorf("token %q is more than seven days old, so its row may have been deleted", token)
	}
	return nil
}

// tokens is the table of transaction tokens. It deletes those whose outcome has been reported.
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
		return fmt.Errorf("client: create the table for transaction tokens (%s): %w", statement, err)
	}
	return nil
}

// insert adds a token. A row that is not applied records that its transaction did not commit.
func (t *tokens) insert(ctx context.Context, tx pgx.Tx, token string, applied bool) error {
	if _, err := tx.Exec(ctx, "INSERT INTO "+t.table+" (token, applied) VALUES ($1, $2)", token, applied); err != nil {
		return fmt.Errorf("client: insert a token into %s: %w", t.table, err)
	}
	return nil
}

// confirm reads a token with a write, so that the commit waits until the standbys have the row.
func (t *tokens) confirm(ctx context.Context, tx pgx.Tx, token string) (applied bool, err error) {
	if err = tx.QueryRow(ctx, "UPDATE "+t.table+" SET created = now() WHERE token = $1 RETURNING applied", token).Scan(&applied); err != nil {
		return false, fmt.Errorf("client: confirm a token in %s: %w", t.table, err)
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
	// A lost deletion is harmless, so it does not hold a connection while it waits for standbys.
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
