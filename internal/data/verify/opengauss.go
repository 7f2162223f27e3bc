// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// gaussRowText is the text form of row t. openGauss has no seeded hash functions.
const gaussRowText = "textin(record_out(t.*))"

// configureGauss applies the settings that not every release has.
func (s *session) configureGauss(ctx context.Context) {
	_, _ = s.send(ctx, quietSettings) // the next statement reports a lost connection
	rows, _ := s.send(ctx, "SELECT setting FROM pg_settings WHERE name = 'ss_enable_dms'")
	s.shared = len(rows) == 1 && rows[0][0] == "on"
}

// sampleGauss is the quick check on openGauss, whose pages have other formats than PostgreSQL's.
func (s *session) sampleGauss(ctx context.Context, r *relation) error {
	const firstRows = 20
	// On a standby, reading the catalogs of every database in full would take most of the time.
	whole := r.bytes <= smallBytes && (!s.standby || r.OID >= firstUserOID)
	err := s.chooseAccess(ctx, r)
	switch {
	case err != nil:
	case r.isSequence():
		_, err = s.gaussSequence(ctx, r)
	case r.access == byQuery && whole && (s.standby || s.shared): // a standby has no checker that would read the pages
		_, err = s.query(ctx, "SELECT count(hashtext(%s)) FROM %s t", gaussRowText, r.sqlName)
	case r.access == byQuery:
		_, err = s.query(ctx, "SELECT hashtext(%s) FROM %s t LIMIT %d", gaussRowText, r.sqlName, firstRows)
	case r.access == byCopy && whole:
		err = s.copyRows(ctx, r, io.Discard)
	default:
		err = s.checkGaussFiles(ctx, r, ownFiles, false)
	}
	if err != nil || !whole {
		return err
	}
	return s.analyzeVerify(ctx, r, "FAST")
}

// analyzeVerify runs openGauss's checker on a table with its partitions, indexes and TOAST data. The
// checker rejects unlogged tables, and reports damage as warnings (verify.cpp: VerifyRowRelFast).
func (s *session) analyzeVerify(ctx context.Context, r *relation, mode string) error {
	if r.Unlogged || r.Kind != kindTable {
		return nil
	}
	err := s.execWithWarnings(ctx, "ANALYZE VERIFY "+mode+" "+r.sqlName+" CASCADE")
	if (s.standby || s.shared) && sqlstate.Is(err, codeReadOnly) { // a standby on shared storage is not in recovery
		s.refused = true
		return s.scanIndexes(ctx, r)
	}
	if err == nil || s.kindOf(err) == Unchecked || s.shared {
		return err
	}
	if index, found := errors.AsType[*indexFault](s.checkGaussFiles(ctx, r, indexFiles, true)); found {
		if s.execWithWarnings(ctx, "ANALYZE VERIFY "+mode+" "+r.sqlName) == nil { // the table itself is intact
			return index
		}
	}
	return err
}

// indexFault is damage in the file of an index, which openGauss checks together with its table.
type indexFault struct {
	error
	index string
}

func (f *indexFault) Unwrap() error { return f.error }

// gaussIndexQuery lists the complete B-trees of a table that begin with a plain column.
const gaussIndexQuery = `SELECT quote_ident(c.relname), quote_ident(attname) FROM pg_index JOIN pg_class c ON c.oid = indexrelid
JOIN pg_am m ON m.oid = c.relam JOIN pg_attribute ON attrelid = indrelid AND attnum = indkey[0]
WHERE indrelid = $1 AND indisvalid AND indisusable AND indpred IS NULL AND attnum > 0 AND amname IN ('btree', 'ubtree')`

// scanIndexes makes a standby read the leaves of a table's B-trees, and so verify their checksums. If the table
// must not be queried, it reads the files instead.
func (s *session) scanIndexes(ctx context.Context, r *relation) error {
	if err := s.chooseAccess(ctx, r); err != nil {
		return err
	}
	if r.access != byQuery {
		return s.checkGaussFiles(ctx, r, indexFiles, true)
	}
	indexes, err := s.queryCatalog(ctx, "indexes", gaussIndexQuery, r.OID)
	if err != nil {
		return err
	}
	for _, v := range indexes {
		hint := "/*+ indexonlyscan(t " + v[0] + ") */"
		if strings.Contains(v[0], "*") { // the name could end the comment
			hint = ""
		}
		_, err := s.query(ctx, "SET LOCAL enable_seqscan = off; SELECT %s count(*) FROM %s t WHERE t.%s IS NOT NULL", hint, r.sqlName, v[1])
		if kind := s.kindOf(err); kind != Unchecked {
			if index, found := errors.AsType[*indexFault](s.checkGaussFiles(ctx, r, indexFiles, true)); found {
				return index
			}
			return faultf(kind, "cannot read the table through the index %s: %s", v[0], describe(err))
		} else if err != nil {
			return err
		}
	}
	return nil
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
