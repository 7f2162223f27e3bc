// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package verify

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/data/datacheck"
	"github.com/gausskit/gausskit/internal/format/quote"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// doubt is what keeps a relation from passing, although it is no proof of damage. A first check needs proof to report
// damage, and a repeated one needs proof to clear it.
type doubt int

const (
	doubtNothing    doubt = iota
	doubtReferences       // references to blocks that a table lacks
	doubtGaps             // also pages of zeros, and fewer blocks than the statistics record
)

// Repeater repeats single tests on one server. It implements [datacheck.Repeater].
type Repeater struct{ Connect Connect }

// Files returns the files that a finding applies to now. They are those that it names and the server still uses, or
// else the current files of its relation.
func (p Repeater) Files(ctx context.Context, f datacheck.Finding) (string, error) {
	if f.Relation == "" {
		return "", nil
	}
	s := &session{connect: p.Connect, database: f.Database, timeout: sampleTimeout}
	defer s.close()
	parts, err := s.partsOf(ctx, f)
	if files := usedFiles(parts, f); len(files) > 0 || err != nil {
		return strings.Join(files, " "), err
	}
	var files []string
	for _, part := range parts {
		if (f.Rebuildable && strings.HasPrefix(f.Cause, part.Name+": ")) || (!f.Rebuildable && part.Name == part.Table) {
			files = append(files, part.path)
		}
	}
	return strings.Join(files, " "), nil
}

// Repeat runs the test behind a finding again. An empty report means that the cause is gone.
func (p Repeater) Repeat(ctx context.Context, f datacheck.Finding) (datacheck.Report, error) {
	s := &session{connect: p.Connect, database: f.Database, defines: f.Needs.Checker}
	defer s.close()
	var found Report
	err := s.open(ctx)
	switch {
	case sqlstate.Is(err, codeNoDatabase) && p.wasDropped(ctx, f):
		err = nil
	case err != nil:
	case f.Library != "":
		found.Findings, err = s.missingLibraries(ctx)
		found.Findings = slices.DeleteFunc(found.Findings, func(g Finding) bool { return g.Library != f.Library })
	case f.Relation == "":
		err = s.sampleDatabase(ctx, true, &found)
	default:
		err = s.repeat(ctx, f, &found)
	}
	var report datacheck.Report
	for _, g := range found.Findings {
		if g.Damaged() {
			report.Findings = append(report.Findings, g.Record(f.Needs.AllIndexed))
		} else {
			report.Skipped = append(report.Skipped, g.Record(false))
		}
	}
	return report, err
}

// wasDropped tells a dropped database from one that was renamed or has lost its directory.
func (p Repeater) wasDropped(ctx context.Context, f datacheck.Finding) bool {
	s, err := (&worker{connect: p.Connect}).anySession(ctx)
	if err != nil {
		return false
	}
	defer s.close()
	file, _, _ := strings.Cut(f.Files, " ")
	rows, err := s.query(ctx, "SELECT datname, oid FROM pg_database")
	return err == nil && !slices.ContainsFunc(rows, func(v row) bool { return v[0] == f.Database || v[1] == path.Base(path.Dir(file)) })
}

// repeat checks a table again. If this server alone cannot find the damage again, its files must have been replaced.
func (s *session) repeat(ctx context.Context, f datacheck.Finding, found *Report) error {
	parts, err := s.partsOf(ctx, f)
	if err != nil || len(parts) == 0 {
		return err
	}
	if replaced := f.Files != "" && len(usedFiles(parts, f)) == 0; !replaced {
		if !s.canRepeat(f) {
			return faultf(Unchecked, "only a full check can repeat this test")
		}
		s.doubt = doubtReferences
		if f.Evidence == datacheck.Absent {
			s.doubt = doubtGaps
		}
	}
	s.findDataDir(ctx)
	w := &worker{work: s, side: &session{connect: s.connect, database: s.database, timeout: sampleTimeout}}
	defer w.side.close()
	return w.guard(ctx, func(ctx context.Context) error {
		for _, part := range parts {
			if f.Rebuildable && part.Kind != kindIndex && !s.gauss {
				continue
			}
			if g := s.inspectAll(ctx, part.entry, f.Needs.AllIndexed); g != nil {
				found.add(*g)
				break
			}
		}
		return nil
	})
}

func (s *session) canRepeat(f datacheck.Finding) bool {
	hasChecker := s.tools.heap.name != "" || (f.Rebuildable && s.tools.btree.name != "")
	if s.gauss {
		hasChecker = !s.standby && !s.shared
	}
	return !f.Needs.Comparison && f.Evidence != datacheck.Fading && (hasChecker || !f.Needs.Checker)
}

// part is a table, or one of its indexes or TOAST relations.
type part struct {
	entry
	path string
}

func usedFiles(parts []part, f datacheck.Finding) []string {
	return slices.DeleteFunc(strings.Fields(f.Files), func(file string) bool {
		return !slices.ContainsFunc(parts, func(p part) bool { return p.path == file })
	})
}

// partsQuery finds tables by their name, and by their files in case they were renamed.
const partsQuery = `WITH named AS (SELECT coalesce((SELECT indrelid FROM pg_index WHERE indexrelid = c.oid), c.oid) AS id FROM pg_class c
  WHERE c.oid = to_regclass(%s) OR relfilenode::text = ANY (string_to_array(%s, ' '))),
tables AS (SELECT oid, reltoastrelid FROM pg_class WHERE relkind <> 't' AND (oid IN (TABLE named) OR reltoastrelid IN (TABLE named)))
SELECT c.oid, c.relkind, c.oid::regclass, t.oid::regclass, pg_relation_filepath(c.oid) FROM tables t JOIN pg_class c
ON c.oid = ANY (ARRAY[t.oid, t.reltoastrelid] || ARRAY(SELECT indexrelid FROM pg_index WHERE indrelid IN (t.oid, t.reltoastrelid))) ORDER BY 1`

const gaussPartsQuery = `SELECT oid, relkind, oid::regclass, oid::regclass, relfilenode FROM pg_class WHERE relkind IN ('r', 'm', 'S', 'L')`

// partsOf lists the relations of a finding's table. The list is empty if the table was dropped.
func (s *session) partsOf(ctx context.Context, f datacheck.Finding) (parts []part, err error) {
	if err := s.open(ctx); err != nil {
		return nil, err
	}
	nodes := strings.Fields(f.Files)
	for i, file := range nodes {
		nodes[i] = path.Base(file)
	}
	var rows []row
	if s.gauss {
		rows, err = s.query(ctx, gaussPartsQuery)
		rows = slices.DeleteFunc(rows, func(v row) bool { return v[2] != f.Relation && !slices.Contains(nodes, v[4]) })
	} else {
		rows, err = s.query(ctx, partsQuery, quote.Literal(f.Relation), quote.Literal(strings.Join(nodes, " ")))
	}
	if err == nil && len(rows) == 0 && f.Files == "" && strings.Contains(f.Relation, "?") {
		err = faultf(Unchecked, "the name of the table may not be valid UTF-8")
	}
	for _, v := range rows {
		parts = append(parts, part{entry{OID: v.int(0), Kind: v[1], Name: strings.ToValidUTF8(v[2], "?"), Table: strings.ToValidUTF8(v[3], "?")}, v[4]})
	}
	return parts, err
}
