// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package untidy

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// ErrDifference means that a server's data is wrong or unreadable. Any other error of a check means
// that it could not be completed.
var ErrDifference = errors.New("untidy: the data differs from what clients were told")

const (
	readTimeout = time.Minute
	// A transaction whose client has timed out can still commit between the reads of two servers.
	// A difference between servers therefore counts only if it is found this many times.
	comparisons = 3
)

// Check pauses the workload, waits for the subscription and the standbys to catch up, and compares
// every server with the ledger and each standby with the primary. It retries servers that are
// unreachable until the context ends, so give it a deadline.
func (d *Database) Check(ctx context.Context, primary Server, standbys ...Server) error {
	defer d.Pause()()
	if err := d.AwaitFeed(ctx, primary); err != nil {
		return errors.Join(err, d.CheckAcknowledged(context.WithoutCancel(ctx), primary))
	}
	want := promised(d.ledger.snapshot())
	var between []string
	for range comparisons {
		if err := d.awaitReplay(ctx, primary, standbys); err != nil {
			return err
		}
		reference, found, err := d.inspect(ctx, primary, want)
		between = nil
		for _, s := range standbys {
			got, more, failure := d.inspect(ctx, s, want)
			found, err = append(found, more...), errors.Join(err, failure)
			if err == nil {
				between = append(between, compareServers(s.Name, got, reference)...)
			}
		}
		if err != nil || len(found) > 0 {
			return errors.Join(difference(found), err)
		}
		if len(between) == 0 {
			break
		}
	}
	return difference(between)
}

// CheckAcknowledged compares only the primary with the ledger. It writes nothing and ignores the
// subscription, so it also works while commits are blocked. It gives up after a minute.
func (d *Database) CheckAcknowledged(ctx context.Context, primary Server) error {
	defer d.Pause()()
	return d.CheckRestored(ctx, primary, d.Mark())
}

// CheckRestored is like [Database.CheckAcknowledged], for a copy of the database that was restored to
// a mark. The copy must have exactly the writes before the mark.
func (d *Database) CheckRestored(ctx context.Context, s Server, to Mark) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	writes := d.ledger.snapshot()
	discard(writes[to:])
	for i, w := range writes {
		if w.kind == addFeed {
			writes[i].outcome = min(w.outcome, unknown)
		}
	}
	_, found, err := d.inspect(ctx, s, promised(writes))
	return errors.Join(difference(found), err)
}

// Compared returns the number of rows that all checks have read and compared so far.
func (d *Database) Compared() int64 { return d.compared.Load() }

func difference(found []string) error {
	if len(found) == 0 {
		return nil
	}
	return fmt.Errorf("%w:\n%s", ErrDifference, strings.Join(found, "\n"))
}

// inspect reads a server, and returns its contents and what is wrong with them.
func (d *Database) inspect(ctx context.Context, s Server, want promises) (got contents, found []string, err error) {
	err = await(ctx, "the contents of "+s.Name, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		got, found, err = read(ctx, s)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	for _, rows := range got {
		d.compared.Add(int64(len(rows)))
	}
	return got, append(found, judge(s.Name, got, want)...), nil
}

func compareServers(name string, got, primary contents) []string {
	var found []string
	for _, p := range probes() {
		if text := compare(got[p.part], primary[p.part]); text != "" && !isPrimaryOnly(p.part) {
			found = append(found, fmt.Sprintf("%s: %s: differs from the primary: %s", name, p.part, text))
		}
	}
	return found
}

// awaitReplay commits a row on the primary, and waits until the standbys show it. Unlike a WAL
// position, the row cannot be matched by a server on another timeline.
func (d *Database) awaitReplay(ctx context.Context, primary Server, standbys []Server) error {
	id := d.nextID.Add(1)
	err := await(ctx, "a commit on "+primary.Name, func() error {
		return primary.expect(ctx, fmt.Sprintf("INSERT INTO untidy.markers VALUES (%d) ON CONFLICT DO NOTHING", id), "")
	})
	for _, s := range standbys {
		if err == nil {
			err = await(ctx, "the replay on "+s.Name, func() error {
				return s.expect(ctx, fmt.Sprint("SELECT count(*) FROM untidy.markers WHERE id = ", id), "1")
			})
		}
	}
	return err
}

func (s Server) expect(ctx context.Context, sql, want string) error {
	ctx, cancel := context.WithTimeout(ctx, 3*writeTimeout)
	defer cancel()
	got, err := s.Query(ctx, sql)
	if err == nil && got != want {
		err = fmt.Errorf("%s returns %q, want %q", sql, got, want)
	}
	return err
}

// await repeats try until it succeeds, reports damage, or the context ends.
func await(ctx context.Context, what string, try func() error) error {
	tick := time.NewTicker(300 * time.Millisecond)
	defer tick.Stop()
	for {
		err := try()
		switch {
		case err == nil:
			return nil
		case isDamage(err):
			return fmt.Errorf("%w: %w", ErrDifference, err)
		case !next(ctx, tick):
			return fmt.Errorf("untidy: timed out waiting for %s: %w", what, err)
		}
	}
}

// isDamage reports whether an error means corrupt data (class XX), a missing file (class 58) or a
// missing object (class 42).
func isDamage(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || len(e.Code) < 2 {
		return false
	}
	class := e.Code[:2]
	return class == "XX" || class == "58" || class == "42"
}
