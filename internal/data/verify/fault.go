// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// SQLSTATE codes, from appendix A of the PostgreSQL manual.
const (
	codeUnsupported      = "0A000"
	codeInvalidParameter = "22023"
	codeReadOnly         = "25006"
	codeNoDatabase       = "3D000"
	codeConflict         = "40001"
	codeDeadlock         = "40P01"
	codeNoColumn         = "42703"
	codeNoFunction       = "42883"
	codeNoTable          = "42P01"
	codeNoSchema         = "3F000"
	classResources       = "53"
	codeLocked           = "55P03"
	codeCanceled         = "57014"
	codeIO               = "58030"
	codeNoFile           = "58P01"
	codeInternal         = "XX000"
	codeDataCorrupted    = "XX001"
	codeIndexCorrupted   = "XX002"
)

const (
	fixRepeat   = "Run the check again."
	fixConflict = "Run the check again when there are fewer writes and no DDL on this table."
	fixLock     = "Run the check again after the transaction that holds the lock has ended."
	fixRoom     = "Check the member's free disk space, quota and memory, and run the check again."
	fixLibrary  = "Install the extension's package on this member's host, or drop the extension."
	fixAccess   = "Repair any damaged index of this table, and install the same gausskit on all hosts; see docs/operate/verify.md#limits."
	fixPrimary  = "This release of openGauss can check a segment table only on the primary."
	fixPath     = "If a function of this index depends on search_path, give it one with ALTER FUNCTION ... SET search_path. Then run the check again."
	fixTable    = "Keep a copy of the data directory. Then copy the data from a member that passes the check, or restore a backup."
)

var (
	errNoAccess  = errors.New("the rows were not compared, because not every member can query them as their owner")
	errUnflushed = errors.New("WAL replay may have repaired it in the cache; run CHECKPOINT on the primary and check again")
)

// fault is a result of this package's own checks.
type fault struct {
	kind   Kind
	detail string
}

func (f *fault) Error() string { return f.detail }

func faultf(kind Kind, format string, args ...any) error {
	return &fault{kind, fmt.Sprintf(format, args...)}
}

// kindOf classifies the error of a check. Only an error that proves damage is not [Unchecked].
func (s *session) kindOf(err error) Kind {
	if f, ok := errors.AsType[*fault](err); ok {
		return f.kind
	}
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok || lacksResources(err) || lacksLibrary(err) {
		return Unchecked
	}
	// These modules of the server read data files. Elsewhere, the general codes say nothing about the data.
	inStorage := s.gauss || slices.Contains([]string{"md.c", "slru.c", "relmapper.c", "genfile.c"}, e.File)
	switch {
	case strings.HasPrefix(e.File, "pl"): // a function in a procedural language can raise any code
		return Unchecked
	case e.Code == codeIndexCorrupted:
		return CorruptIndex
	case e.Code == codeNoFile && inStorage:
		return MissingFile
	case e.Code == codeDataCorrupted, e.Code == codeIO && inStorage:
		return Unreadable
	case e.Code == codeInternal && slices.Contains([]string{"slru.c", "verify_nbtree.c"}, e.File): // a short file in pg_xact, or a broken tree
		return Unreadable
	}
	return Unchecked
}

// lacksResources reports whether the server has failed for lack of disk space or memory. Some of these
// errors have the code of an internal error: a quota, and a failure to write the cache of the catalogs
// (relcache.c), whose message does not even have the cause.
func lacksResources(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return false
	}
	writesCache := e.File == "relcache.c" && (e.Routine == "write_relcache_init_file" || e.Routine == "write_item")
	names := func(cause syscall.Errno) bool {
		return strings.HasSuffix(strings.ToLower(e.Message), ": "+cause.Error())
	}
	return writesCache || strings.HasPrefix(e.Code, classResources) || slices.ContainsFunc([]syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.ENOMEM}, names)
}

// isTransient reports whether a concurrent change or WAL replay can have caused the error.
func isTransient(err error) bool {
	return sqlstate.Is(err, codeConflict, codeDeadlock, codeNoTable, codeNoSchema, codeNoColumn, codeNoFunction, codeInvalidParameter)
}

// describe returns the text of an error, with the server's detail.
func describe(err error) string {
	text := err.Error()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		text = e.Message
		if e.Detail != "" {
			text += " (" + e.Detail + ")"
		}
	}
	const limit = 500
	return strings.ToValidUTF8(text[:min(len(text), limit)], "?")
}

// finding describes the error of a check of a relation, or of the database if e is zero.
func (s *session) finding(e entry, kind Kind, err error) *Finding {
	if tableFileExists := e.OID != 0 && e.Kind != kindIndex && !s.gauss; tableFileExists && kind == MissingFile && sqlstate.Is(err, codeNoFile) {
		kind = Unreadable // checkFiles has passed, so the query lacks the file of an index or a TOAST table
	}
	f := &Finding{
		Database:  s.database,
		Relation:  e.Table,
		Kind:      kind,
		Detail:    describe(err),
		Fix:       fixTable,
		Unlogged:  e.Unlogged,
		unflushed: errors.Is(err, errUnflushed),
	}
	if e.Name != e.Table {
		f.Part = e.Name
	}
	if fault, found := errors.AsType[*indexFault](err); found {
		e.Kind, e.Name = kindIndex, fault.index
		f.Part = fault.index
	}
	_, throughIndex := errors.AsType[*tableFault](err)
	switch {
	case lacksLibrary(err):
		f.Fix = fixLibrary
	case needsPrimary(err):
		f.Fix, f.needsPrimary = fixPrimary, true
	case errors.Is(err, errNoAccess):
		f.Fix = fixAccess
	case e.Kind == kindIndex && sqlstate.Is(err, codeNoFunction):
		f.Fix = fixPath
	case kind == Unchecked && lacksResources(err):
		f.Fix = fixRoom
	case kind == Unchecked && sqlstate.Is(err, codeLocked):
		f.Fix = fixLock
	case kind == Unchecked && sqlstate.Is(err, codeCanceled) && s.yields:
		f.Detail, f.Fix = "the check was canceled repeatedly, because it blocked a lock request or WAL replay", fixConflict
	case kind == Unchecked && sqlstate.Is(err, codeConflict, codeDeadlock):
		f.Fix = fixConflict
	case kind == Unchecked:
		f.Fix = fixRepeat
	case throughIndex:
		// REINDEX would silently remove the only trace of rows that the table has lost.
		f.Detail = "cannot fetch rows through the index: " + f.Detail
	case e.Kind == kindIndex:
		f.Fix, f.Rebuildable = "Run REINDEX INDEX "+e.Name+" on the primary. This also replaces the index on the standbys.", true
	case kind == Unreadable:
		f.Fix = "If an index of this table is also reported, repair the index first. " + fixTable
	}
	return f
}

// attempt runs a check of one relation, and returns nil if it passes or the relation was dropped.
// No lock is held between statements, so an error counts as damage only if it occurs twice and the
// relation still has the same file afterwards.
func (s *session) attempt(ctx context.Context, e entry, check func(*relation) error) *Finding {
	const tries, confirmations, firstDelay = 6, 2, 20 * time.Millisecond
	var (
		failure error
		path    string
		seen    int
	)
	for try := range tries {
		r, err := s.lookup(ctx, e)
		if err == nil && r == nil {
			return nil
		}
		if err == nil && r.path != path {
			path, seen = r.path, 0
		}
		if seen >= confirmations && (err == nil || s.kindOf(err) != Unchecked) {
			f := s.finding(e, s.kindOf(failure), failure)
			f.File = path
			if r != nil && e.Kind == kindIndex && !f.Rebuildable {
				f.File = r.related
			}
			return f
		}
		if err == nil {
			err = s.checkColumnFiles(ctx, r)
		}
		if err == nil {
			err = check(r)
		}
		failure = err
		switch {
		case err == nil:
			return nil
		case s.kindOf(err) != Unchecked:
			seen++
		case isTransient(err), s.yields && sqlstate.Is(err, codeCanceled):
			seen = 0
		default:
			return s.finding(e, Unchecked, err)
		}
		if sleep(ctx, firstDelay<<try) != nil {
			break
		}
	}
	return s.finding(e, Unchecked, failure)
}

func sleep(ctx context.Context, d time.Duration) error {
	if !wait.For(ctx, d) {
		return context.Cause(ctx)
	}
	return nil
}
