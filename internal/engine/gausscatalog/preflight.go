// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Outdated returns the databases that need [Repair], and checks that home has the scripts for that.
func (v Server) Outdated(ctx context.Context, span Span, home string) (databases []string, err error) {
	if len(Landmarks(span.From)) == 0 {
		return nil, nil
	}
	err = v.eachDatabase(ctx, func(database string) error {
		older, err := v.needsRepair(ctx, database, span)
		if err != nil || older == 0 {
			return err
		}
		databases = append(databases, database)
		scripts, err := Load(home, Span{older, span.From})
		if err == nil {
			err = errors.Join(v.checkDependents(ctx, database, scripts), v.checkDolphin(ctx, database, scripts))
		}
		if err != nil {
			return fmt.Errorf("its catalogs have version %d instead of %d, and cannot be repaired: %w", older, span.From, err)
		}
		return nil
	})
	return databases, err
}

// dependentsQuery lists the system relations that users' views read, and the users' schemas.
const dependentsQuery = `SELECT DISTINCT concat(n.nspname, '.', c.relname), concat('view ', r.ev_class::regclass::text)
FROM pg_depend d JOIN pg_rewrite r ON r.oid = d.objid JOIN pg_class c ON c.oid = d.refobjid JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE d.classid = 'pg_rewrite'::regclass AND d.refclassid = 1259 AND r.ev_class >= 16384 AND c.oid < 16384
AND NOT EXISTS (SELECT 1 FROM pg_depend e WHERE e.objid = r.ev_class AND e.deptype = 'e')
UNION ALL SELECT nspname::text, concat('schema ', nspname) FROM pg_namespace WHERE oid >= 16384`

// CheckObjects reports the users' objects that the scripts would drop. Each transaction checks that again
// for all kinds of object, but only after the servers have restarted.
func (v Server) CheckObjects(ctx context.Context, s *Scripts) error {
	var problems []error
	err := v.eachDatabase(ctx, func(database string) error {
		at, err := v.stageOf(ctx, database, s.Span)
		if err != nil || at == converted {
			return err
		}
		err = v.checkDependents(ctx, database, s)
		if at == untouched { // an upgrade that has begun may continue
			err = errors.Join(err, v.checkDolphin(ctx, database, s))
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("database %q: %w", database, err))
		}
		return nil
	})
	return errors.Join(append(problems, err)...)
}

const dolphinQuery = "SELECT extversion FROM pg_extension WHERE extname = 'dolphin'"

// checkDolphin refuses to update dolphin. Releases ship different update scripts under the same names, and the wrong
// one fails after the servers have restarted (cpDolphinUpgradeScript in OM). No combination has been tested.
func (v Server) checkDolphin(ctx context.Context, database string, s *Scripts) error {
	if !s.changesDolphin() {
		return nil
	}
	rows, err := v.Query(ctx, database, dolphinQuery)
	if err != nil || len(rows) == 0 {
		return err
	}
	return fmt.Errorf("the scripts would update the extension dolphin %s, which is not supported; "+
		"use gs_upgradectl, or dump the database into a new cluster", rows[0][0])
}

func (v Server) checkDependents(ctx context.Context, database string, s *Scripts) error {
	rows, err := v.Query(ctx, database, dependentsQuery)
	dropped := s.dropped(database)
	var lost []string
	for _, row := range rows {
		if dropped[row[0]] {
			lost = append(lost, fmt.Sprintf("%s (they replace %s)", row[1], row[0]))
		}
	}
	if len(lost) == 0 {
		return err
	}
	return fmt.Errorf("the scripts would drop your %s; rename such a schema, or drop such a view and create it again after the upgrade", strings.Join(lost, ", "))
}

// Risks returns a note for each configured option that the server ignores during an upgrade (knl_session.cpp, functioncmds.cpp).
func (v Server) Risks(ctx context.Context) (notes []string, err error) {
	rows, err := v.Query(ctx, mainDatabase,
		"SELECT setting FROM pg_settings WHERE name LIKE '%behavior_compat_options' UNION ALL SELECT setconfig::text FROM pg_db_role_setting")
	settings := strings.Join(slices.Concat(rows...), " ")
	for _, option := range []string{"proc_outparam_override", "plsql_security_definer", "default_collation"} {
		if strings.Contains(settings, option) {
			notes = append(notes, fmt.Sprintf("Risk: the server ignores the option %s from the first step until the commit or the undo.", option))
		}
	}
	return notes, err
}

// filesQuery lists the files of an installation that a database uses, as patterns.
const filesQuery = `SELECT DISTINCT concat('lib/postgresql/', substr(probin, 9), '*') FROM pg_proc WHERE oid >= 16384 AND probin LIKE '$libdir/%'
UNION ALL SELECT concat('share/postgresql/extension/', extname, '.control') FROM pg_extension WHERE oid >= 16384`

// CheckFiles reports the keys and the extensions in use that only the old installation has, and keys that differ.
func (v Server) CheckFiles(ctx context.Context, old, next string) error {
	keys := []string{"bin/*.key.cipher", "bin/*.key.rand"}
	patterns := slices.Clone(keys)
	err := v.eachDatabase(ctx, func(database string) error {
		rows, err := v.Query(ctx, database, filesQuery)
		patterns = append(patterns, slices.Concat(rows...)...)
		return err
	})
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(matching(old, patterns), func(name string) bool {
		_, err := os.Stat(filepath.Join(next, name))
		return err == nil
	})
	if len(missing) > 0 {
		return fmt.Errorf("%s lacks %s; install the extensions for the new release, and copy the other files from %s", next, strings.Join(missing, ", "), old)
	}
	for _, name := range matching(old, keys) {
		ours, err := os.ReadFile(filepath.Join(old, name))
		theirs, nextErr := os.ReadFile(filepath.Join(next, name))
		if err := errors.Join(err, nextErr); err != nil {
			return fmt.Errorf("cannot compare the keys: %w", err)
		}
		if !bytes.Equal(ours, theirs) {
			return fmt.Errorf("%s in %s cannot decrypt what the old key has encrypted; copy the keys from %s", name, next, old)
		}
	}
	return nil
}

// matching returns the sorted names of the files in dir that match any pattern.
func matching(dir string, patterns []string) (names []string) {
	for _, pattern := range patterns {
		found, _ := fs.Glob(os.DirFS(dir), pattern) // a malformed pattern matches nothing
		names = append(names, found...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// CheckOrigin refuses the scripts of a newer series if the old installation has the same. One of the two then has the other's file.
func (s *Scripts) CheckOrigin(old string) error {
	if series(s.From) == series(s.To) {
		return nil
	}
	if before, err := Load(old, s.Span); err != nil || before.Digest() != s.Digest() {
		return nil
	}
	return fmt.Errorf("%s has the same upgrade scripts as the new release; give each directory the %s of its own release", old, Archive)
}

// CheckUndo checks that the old installation has the scripts that an undo needs. The rollback scripts of a newer
// series also remove what was ported to the old series' patch releases, and [Repair] then restores that.
func CheckUndo(span Span, old string) error {
	ported := Landmarks(span.From)
	if len(ported) == 0 || span.To <= ported[0].last {
		return nil
	}
	if _, err := Load(old, Span{ported[0].Before, span.From}); err != nil {
		return fmt.Errorf("an undo needs the scripts of the running release too: %w", err)
	}
	return nil
}
