// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausscatalog

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/internal/data/custody"
	"github.com/gausskit/gausskit/internal/host/command"
)

// SessionName is the application name of the sessions that run scripts.
const SessionName = "gausskit:upgrade"

// Server is a running server.
type Server struct {
	// Query returns the rows of one statement as text.
	Query func(ctx context.Context, database, sql string) ([][]string, error)
	// Gsql runs statements as the initial user in a session with the given working version, and stops at the first error.
	Gsql func(ctx context.Context, database string, working int, input []byte) (command.Output, error)
	Log  *zap.Logger

	SharedStorage bool
}

// eachDatabase also visits the databases that are created meanwhile. Only during an upgrade does the server
// admit sessions to all databases.
func (v Server) eachDatabase(ctx context.Context, visit func(database string) error) error {
	const query = "SELECT oid, datname FROM pg_database WHERE datallowconn OR current_setting('" + ModeParameter + "') <> '0' " +
		"ORDER BY datname <> '" + mainDatabase + "', oid"
	for seen, found := map[string]bool{}, true; found; {
		rows, err := v.Query(ctx, mainDatabase, query)
		if err != nil {
			return fmt.Errorf("list the databases: %w", err)
		}
		found = false
		for _, row := range rows {
			if seen[row[0]] {
				continue
			}
			seen[row[0]], found = true, true
			if err := visit(row[1]); err != nil {
				return fmt.Errorf("database %q: %w", row[1], err)
			}
		}
	}
	return nil
}

func (v Server) stageOf(ctx context.Context, database string, span Span) (stage, error) {
	rows, err := v.Query(ctx, database, commentQuery)
	if err != nil || len(rows) == 0 {
		return untouched, err
	}
	return span.stageOf(rows[0][0]), nil
}

// olderVersion returns the version of a database whose catalogs are older than the given one, and otherwise 0.
func (v Server) olderVersion(ctx context.Context, database string, version int) (int, error) {
	for _, l := range Landmarks(version) {
		if rows, err := v.Query(ctx, database, l.Query); err != nil || len(rows) == 0 {
			return l.Before, err
		}
	}
	return 0, nil
}

// Run performs an action with scripts in every database that still needs it. home is the installation that has the scripts.
func (v Server) Run(ctx context.Context, permit custody.Permit, r Request, home string) error {
	if err := permit.Check(custody.Upgrade); err != nil {
		return err
	}
	// The session of a manager that was killed can outlive it.
	if _, err := v.Query(ctx, mainDatabase, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '"+SessionName+"'"); err != nil {
		return err
	}
	return v.eachDatabase(ctx, func(database string) error {
		at, err := v.stageOf(ctx, database, r.Span)
		if err != nil {
			return err
		}
		if r.Action != Repair {
			return v.apply(ctx, database, r, at, home)
		}
		older, err := v.needsRepair(ctx, database, r.Span)
		if err != nil || older == 0 {
			return err
		}
		return v.apply(ctx, database, Request{Action: Convert, Span: Span{older, r.From}}, untouched, home)
	})
}

// needsRepair is like olderVersion for the start of the span, but ignores a database whose upgrade has begun.
func (v Server) needsRepair(ctx context.Context, database string, span Span) (int, error) {
	if at, err := v.stageOf(ctx, database, span); err != nil || (at != untouched && span.From != span.To) {
		return 0, err
	}
	return v.olderVersion(ctx, database, span.From)
}

func (v Server) apply(ctx context.Context, database string, r Request, at stage, home string) error {
	kinds, to := route(r.Action, at)
	if len(kinds) > 0 {
		scripts, err := Load(home, r.Span)
		if err != nil {
			return err
		}
		v.Log.Info("running the catalog scripts", zap.String("database", database), zap.Strings("kinds", kinds), zap.Int("from", r.From), zap.Int("to", r.To))
		input := append([]byte(start(v.SharedStorage)), scripts.transaction(database, kinds, to)...)
		if out, err := v.Gsql(ctx, database, r.From, input); err != nil {
			return scriptFailure(out, err)
		}
		if at, err = v.stageOf(ctx, database, r.Span); err != nil || at != to {
			return cmp.Or(err, fmt.Errorf("gsql did not commit the scripts in %s", home))
		}
	}
	switch {
	case r.Action == Prepare && at == prepared:
		if out, err := v.Gsql(ctx, database, r.From, []byte(rebuildIndex)); err != nil {
			return scriptFailure(out, err)
		}
	case r.Action == Convert:
		return v.checkConverted(ctx, database, r.To, home)
	}
	return nil
}

// checkConverted looks for the objects that the scripts must have created.
func (v Server) checkConverted(ctx context.Context, database string, version int, home string) error {
	if query := releaseUpTo(version).result; query != "" {
		if rows, err := v.Query(ctx, database, query); err != nil || len(rows) == 0 {
			return cmp.Or(err, fmt.Errorf("the scripts in %s did not create the objects of catalog version %d", home, version))
		}
	}
	older, err := v.olderVersion(ctx, database, version)
	if err == nil && older != 0 {
		err = fmt.Errorf("the scripts in %s left the catalogs at version %d instead of %d", home, older, version)
	}
	return err
}

// scriptFailure names the script that was running, and quotes the server's message.
func scriptFailure(out command.Output, err error) error {
	script := "the start of the transaction"
	for line := range strings.Lines(string(out.Stdout)) {
		if name, ok := strings.CutPrefix(line, progressPrefix); ok {
			script = strings.TrimSpace(name)
		}
	}
	message := string(out.Stderr)
	if _, last, ok := strings.Cut(message, "ERROR:"); ok {
		message = last
	}
	return fmt.Errorf("%.1500s (%w, at or after %s)", strings.Join(strings.Fields(message), " "), err, script)
}
