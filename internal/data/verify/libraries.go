// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"errors"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// libraryQuery lists the libraries of data types, access methods and operator classes, each with one function.
const libraryQuery = `SELECT probin, min(oid) FROM pg_proc WHERE probin IS NOT NULL AND oid = ANY (ARRAY(
  SELECT typoutput::oid FROM pg_type UNION SELECT amhandler::oid FROM pg_am UNION SELECT amproc::oid FROM pg_amproc)) GROUP BY 1 ORDER BY 1`

// missingLibraries returns a finding for each library that the database's data needs and the server cannot load.
func (s *session) missingLibraries(ctx context.Context) (missing []Finding, err error) {
	if err := s.open(ctx); err != nil || s.gauss {
		return nil, err
	}
	rows, err := s.query(ctx, libraryQuery)
	for _, v := range rows {
		if _, err := s.query(ctx, "SELECT fmgr_c_validator('%d'::oid)", v.int(1)); lacksLibrary(err) {
			f := s.finding(entry{}, Unchecked, err)
			f.Library, f.Detail = v[0], "the server cannot load the library "+v[0]+": "+f.Detail
			missing = append(missing, *f)
		}
	}
	return missing, err
}

// lacksLibrary reports whether an error comes from the server's loader, which uses the codes of missing data files.
func lacksLibrary(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && (strings.HasPrefix(e.File, "dfmgr.") || (e.Code == codeNoFile && strings.Contains(e.Message, "$libdir")))
}
