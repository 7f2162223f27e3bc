// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
)

// A running server logs an invalid value and keeps the old one. It then fails at its next start,
// with no other warning.

// CheckRestart implements ha.RestartChecker. The postgres program parses the settings as it would
// at startup, and the running server identifies the invalid lines and parses pg_hba.conf again.
// A trial start then finds errors in the TLS files, the log directory and pg_ident.conf. Insufficient
// memory and a library that fails to load are not detected.
func (e *Engine) CheckRestart(ctx context.Context) error {
	return e.do(ctx, "check restart", e.trial.checkRestart)
}

func (st *startTrial) checkRestart(ctx context.Context) error {
	srv, err := st.procs.find()
	if err != nil || srv.pid == 0 {
		return errors.Join(errNotUp, err)
	}
	// Problems that a start repairs automatically do not count.
	if err := st.conf.EditFile("postgresql.conf", pgconf.WithInclude); err != nil {
		return err
	}
	var wrong []string
	if _, err := st.managed.repairRunning(ctx, srv); err != nil {
		st.log.Info("cannot repair the configuration before a restart", zap.Error(err)) // the following query reports the problem
	}
	libraries, err := st.programs.run(ctx, "postgres", nil, "-D", st.cfg.DataDir, "-C", "shared_preload_libraries")
	if failure := (*CommandError)(nil); errors.As(err, &failure) {
		wrong = []string{failure.Line}
	} else if err != nil {
		return err
	}
	told, err := inquire(ctx, st.local, srv, func(ctx context.Context, conn *pgx.Conn) (told restartFaults, err error) {
		err = conn.QueryRow(ctx, restartFaultsQuery).Scan(&told.settings, &told.rules, &told.libDir, &told.libPath)
		return told, err
	})
	switch {
	case err != nil && len(wrong) == 0:
		return err
	case err == nil && len(wrong) > 0 && told.settings != "":
		wrong = []string{told.settings} // includes the file and line
	}
	if told.rules != "" {
		wrong = append(wrong, told.rules)
	}
	if told.libPath == "$libdir" {
		wrong = append(wrong, missingLibraries("shared_preload_libraries", told.libDir, libraries)...)
	}
	if len(wrong) == 0 {
		fault := st.nextStartFault(ctx)
		if fault == "" {
			return nil
		}
		wrong = []string{fault}
	}
	return fmt.Errorf("%w: %s", ha.ErrWouldNotStart, strings.Join(wrong, "; "))
}

// restartFaults holds the configuration errors that would make the running server fail at its next
// start.
type restartFaults struct{ settings, rules, libDir, libPath string }

// restartFaultsQuery queries restartFaults. A value that merely requires a restart is not an error.
const restartFaultsQuery = `SELECT
	coalesce((SELECT string_agg(format('%s, line %s: %s = %L: %s', sourcefile, sourceline, name, setting, error), '; ' ORDER BY seqno)
		FROM pg_file_settings WHERE error IS NOT NULL AND error NOT LIKE '%cannot be changed without restarting the server'), ''),
	coalesce((SELECT string_agg(format('%s, line %s: %s', current_setting('hba_file'), line_number, error), '; ' ORDER BY line_number)
		FROM pg_hba_file_rules WHERE error IS NOT NULL), ''),
	(SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'), current_setting('dynamic_library_path')`

// missingLibraries returns the preload libraries that are not installed.
func missingLibraries(setting, dir, list string) (missing []string) {
	for _, name := range regexp.MustCompile(`(?:"[^"]*"|[^,])+`).FindAllString(list, -1) { // a quoted name can contain commas
		name = strings.Trim(strings.TrimSpace(name), `"`)
		if name == "" {
			continue
		}
		path := strings.Replace(name, "$libdir", dir, 1)
		if !strings.Contains(path, "/") {
			path = filepath.Join(dir, name)
		} else if !filepath.IsAbs(path) {
			continue // the server resolves it in the data directory
		}
		_, plain := os.Stat(path)
		_, full := os.Stat(path + ".so")
		if errors.Is(plain, os.ErrNotExist) && errors.Is(full, os.ErrNotExist) {
			missing = append(missing, fmt.Sprintf("%s: %s is not installed in %s", setting, name, dir))
		}
	}
	return missing
}
