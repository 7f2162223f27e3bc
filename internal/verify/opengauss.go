// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// gaussRowText is the text form of row t. openGauss has no seeded hash functions.
const gaussRowText = "textin(record_out(t.*))"

// sampleGauss is the quick check on openGauss, whose pages have other formats than PostgreSQL's.
func (s *session) sampleGauss(ctx context.Context, r *relation) error {
	if r.isSequence() {
		return s.readRows(ctx, r, nil)
	}
	if _, err := s.query(ctx, "SELECT hashtext(%s) FROM %s t LIMIT %d", gaussRowText, r.sqlName, probeRows); err != nil {
		return err
	}
	if r.bytes > smallBytes {
		return nil
	}
	return s.analyzeVerify(ctx, r, "FAST")
}

// analyzeVerify runs openGauss's checker on a table with its partitions, indexes and TOAST data. The
// checker rejects unlogged tables, and reports damage as warnings (verify.cpp: VerifyRowRelFast).
func (s *session) analyzeVerify(ctx context.Context, r *relation, mode string) error {
	if r.Unlogged || r.Kind != "r" {
		return nil
	}
	err := s.execWithWarnings(ctx, "ANALYZE VERIFY "+mode+" "+r.sqlName+" CASCADE")
	if s.standby && hasCode(err, codeReadOnly) {
		s.refused = true
		return nil
	}
	return err
}

// execWithWarnings runs a statement and returns its error, or else its first warning about corruption.
// It reads the messages itself, because a notice handler cannot be added to an open connection.
func (s *session) execWithWarnings(ctx context.Context, sql string) error {
	if err := s.open(ctx); err != nil {
		return err
	}
	ctx, cancel := s.bounded(ctx)
	defer cancel()
	s.conn.Frontend().Send(&pgproto3.Query{String: sql})
	if err := s.conn.Frontend().Flush(); err != nil {
		s.close()
		return err
	}
	var result error
	for {
		message, err := s.conn.ReceiveMessage(ctx)
		if err != nil {
			s.close()
			return err
		}
		switch m := message.(type) {
		case *pgproto3.ReadyForQuery:
			return result
		case *pgproto3.ErrorResponse:
			if result == nil {
				result = pgconn.ErrorResponseToPgError(m)
			}
		case *pgproto3.NoticeResponse:
			if result == nil && m.Code == codeDataCorrupted {
				result = faultf(CorruptHeap, "%s", m.Message)
			} else if result == nil && m.Code == codeIndexCorrupted {
				result = faultf(CorruptIndex, "%s", m.Message)
			}
		}
	}
}
