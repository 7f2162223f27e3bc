// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"slices"

	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// Quick samples every relation of every database that accepts connections. It changes no data,
// installs nothing, and uses amcheck only in databases that have the extension.
//
// An error means that the check could not run to its end, and never that the data is damaged. The
// report then has the findings so far.
func Quick(ctx context.Context, connect Connect) (Report, error) { return quick(ctx, connect, nil) }

// quick checks the given databases, or all of them if the list is empty.
func quick(ctx context.Context, connect Connect, only []string) (Report, error) {
	var report Report
	names, err := databases(ctx, connect)
	if err != nil {
		if s := (&session{database: "postgres"}); s.kindOf(err) != Unchecked {
			report.add(*s.finding(entry{}, s.kindOf(err), err))
			return report, nil
		}
		return report, err
	}
	if len(only) > 0 {
		names = only
	}
	for i, name := range names {
		s := &session{connect: connect, database: name, timeout: sampleTimeout}
		if err := s.sampleDatabase(ctx, i == 0, &report); err != nil {
			return report, err
		}
	}
	return report, context.Cause(ctx)
}

// sampleDatabase is the quick check of the session's database; see [session.walk].
func (s *session) sampleDatabase(ctx context.Context, shared bool, report *Report) error {
	const listingsPerConnection = 20      // a backend never releases what it has cached about a relation
	missing, _ := s.missingLibraries(ctx) // the walk reports a database that cannot be read
	for _, f := range missing {
		report.add(f)
	}
	listings := 0
	return s.walk(ctx, shared, report, func(entries []entry) []entry {
		listings++
		if listings%listingsPerConnection == 0 {
			s.close()
		}
		report.Relations += len(entries)
		return s.screen(ctx, entries)
	}, func(e entry) *Finding {
		if f := s.attempt(ctx, e, func(r *relation) error { return s.sample(ctx, r) }); f != nil && !f.needsPrimary {
			return f
		}
		return nil
	})
}

// walk checks the relations that pick selects from each listing, adds the findings to the report, and closes the
// session. It returns an error only if the server is unreachable or ctx is done.
func (s *session) walk(ctx context.Context, shared bool, report *Report, pick func([]entry) []entry, check func(entry) *Finding) error {
	s.findDataDir(ctx)
	err := s.each(ctx, shared, pick, func(e entry) error {
		f := check(e)
		if f == nil {
			return nil
		}
		err := s.usable(ctx)
		if err == nil || f.Damaged() {
			report.add(*f)
		}
		return err
	})
	s.close()
	report.Databases++
	if err == nil {
		return nil
	}
	f, err := s.databaseFinding(ctx, err)
	if f != nil {
		report.add(*f)
	}
	return err
}

func (s *session) each(ctx context.Context, shared bool, pick func([]entry) []entry, visit func(entry) error) error {
	for after := int64(0); ; {
		entries, err := s.listAgain(ctx, after, shared)
		if err != nil || len(entries) == 0 {
			return err
		}
		after = entries[len(entries)-1].OID
		for _, e := range pick(entries) {
			if err := visit(e); err != nil {
				return err
			}
		}
	}
}

// listAgain repeats a listing that has failed, to rule out a recovery conflict or concurrent DDL.
func (s *session) listAgain(ctx context.Context, after int64, shared bool) ([]entry, error) {
	const tries = 3
	for try := 1; ; try++ {
		entries, err := s.list(ctx, after, shared)
		if final := !isTransient(err) && s.kindOf(err) == Unchecked; final || try == tries {
			return entries, err
		}
	}
}

// usable returns an error if no further relation of the database can be checked.
func (s *session) usable(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return s.open(ctx)
}

// databaseFinding explains why a database could not be checked. It returns no finding if the database
// was dropped, and an error if the server has become unreachable.
func (s *session) databaseFinding(ctx context.Context, failure error) (*Finding, error) {
	names, err := databases(ctx, s.connect)
	if err != nil || !slices.Contains(names, s.database) {
		return nil, err
	}
	kind := s.kindOf(failure)
	if sqlstate.Is(failure, codeNoDatabase, codeInvalidParameter) {
		// The server uses these codes for a missing directory and a missing PG_VERSION, but the database
		// may also have been dropped and created again.
		defer s.close()
		if failure = s.open(ctx); failure == nil {
			return s.finding(entry{}, Unchecked, faultf(Unchecked, "the database was replaced during the check")), nil
		}
		if s.lacksVersionFile(ctx) {
			kind = MissingFile
		}
	}
	return s.finding(entry{}, kind, failure), nil
}

// lacksVersionFile asks, from another database, whether the file PG_VERSION of the session's database
// is missing.
func (s *session) lacksVersionFile(ctx context.Context) bool {
	other := &session{connect: s.connect, database: "postgres", timeout: sampleTimeout}
	if s.database == other.database {
		other.database = "template1"
	}
	defer other.close()
	v, err := other.queryRow(ctx, `SELECT pg_stat_file(CASE WHEN spcname = 'pg_default' THEN 'base'
  ELSE format('pg_tblspc/%%s/PG_%%s_%%s', t.oid, current_setting('server_version_num')::int / 10000, (pg_control_system()).catalog_version_no)
  END || '/' || d.oid || '/PG_VERSION', true) IS NULL
FROM pg_database d JOIN pg_tablespace t ON t.oid = dattablespace WHERE datname = %s`, quote.Literal(s.database))
	return err == nil && v.bool(0)
}
