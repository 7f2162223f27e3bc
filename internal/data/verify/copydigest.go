// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"time"
)

// rowSum is a digest of rows that does not depend on their order.
type rowSum struct{ count, sum uint64 }

// Write adds one row.
func (d *rowSum) Write(row []byte) (int, error) {
	hash := sha256.Sum256(row)
	d.count, d.sum = d.count+1, d.sum+binary.BigEndian.Uint64(hash[:])
	return len(row), nil
}

// writesQuery returns whether the server counts writes, the count for a table, and the transactions that may be
// changing it and have not reported their counts.
const writesQuery = `SELECT (SELECT reset_val = 'on' FROM pg_settings WHERE name = 'track_counts'),
  pg_stat_get_tuples_inserted($1) + pg_stat_get_tuples_updated($1) + pg_stat_get_tuples_deleted($1),
  ARRAY(SELECT virtualtransaction FROM pg_locks WHERE relation = $1 AND mode = 'RowExclusiveLock' ORDER BY 1)`

// statisticsDelay exceeds the time after which the statistics show the writes of a busy session.
const statisticsDelay = 3 * time.Second

// copyDigest is like [session.tableDigest]. COPY does not show which transaction wrote a row, so the third
// number changes whenever any transaction ends.
func (s *session) copyDigest(ctx context.Context, r *relation) (numbers, error) {
	var rows, snapshots rowSum
	note := func() error {
		v, err := s.queryRow(ctx, "SELECT txid_current_snapshot()")
		fmt.Fprint(&snapshots, v)
		return err
	}
	if err := note(); err != nil {
		return nil, err
	}
	if err := s.copyRows(ctx, r, &rows); err != nil {
		return nil, err
	}
	err := note()
	return numbers{rows.count, rows.sum, snapshots.sum}, err
}

// writes returns a number that changes within [statisticsDelay] while a table is being written. It returns 0 if the
// server cannot show that.
func (s *session) writes(ctx context.Context, r *relation) (uint64, error) {
	if s.standby || r.access != byCopy || r.isSequence() {
		return 0, nil
	}
	rows, err := s.queryCatalog(ctx, "writes", writesQuery, r.OID)
	if err != nil || len(rows) != 1 || !rows[0].bool(0) {
		return 0, err
	}
	var digest rowSum
	fmt.Fprint(&digest, rows[0])
	return digest.sum, nil
}

// change is what the rounds of a comparison show about writes to a relation. A greater value overrides a smaller one.
type change int

const (
	unchanged        change = iota
	changedElsewhere        // transactions have ended, but neither the rows nor the statistics show a write to this table
	changed
)

// changeBetween compares two rounds on the primary and one standby.
func changeBetween(before, after map[*member]result, primary, standby *member) change {
	sameValues := func(m *member) bool { return slices.Equal(before[m].Values, after[m].Values) }
	sameRows := func(m *member) bool { return judgeTable(before[m].Values, after[m].Values) == difference{} }
	noWrites := after[primary].Writes != 0 && after[primary].Writes == before[primary].Writes
	switch {
	case sameValues(primary) && sameValues(standby):
		return unchanged
	case noWrites && sameRows(primary) && sameRows(standby):
		return changedElsewhere
	}
	return changed
}
