// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// A server that runs reports a wrong value to its log and goes on with the old one. When it is
// started again it does not come up, and nothing says so before.

// CheckRestart implements ha.RestartChecker. The server's program reads the settings as it does
// at a start; the server that runs says in which lines they are wrong, and reads pg_hba.conf
// anew. What shows only when it starts is not found: memory that the machine does not have, a
// certificate that cannot be read.
func (e *Engine) CheckRestart(ctx context.Context) error {
	return e.do(ctx, "check restart", e.checkRestart)
}

func (e *Engine) checkRestart(ctx context.Context) error {
	srv, err := e.find()
	if err != nil || srv.pid == 0 {
		return errors.Join(errNotUp, err)
	}
	// What a start mends by itself is no obstacle.
	if err := e.editFile("postgresql.conf", withInclude); err != nil {
		return err
	}
	var wrong []string
	if _, err := e.mendRunning(ctx, srv); err != nil {
		e.log.Info("cannot repair the configuration before a restart", zap.Error(err)) // the next question tells
	}
	libraries, err := e.tool(ctx, "postgres", nil, "-D", e.cfg.DataDir, "-C", "shared_preload_libraries")
	if failure := (*CommandError)(nil); errors.As(err, &failure) {
		wrong = []string{failure.Line}
	} else if err != nil {
		return err
	}
	told, err := inquire(ctx, e, srv, func(ctx context.Context, conn *pgx.Conn) (told restartFaults, err error) {
		err = conn.QueryRow(ctx, wouldFail).Scan(&told.settings, &told.rules, &told.libDir, &told.libPath)
		return told, err
	})
	switch {
	case err != nil && len(wrong) == 0:
		return err
	case err == nil && len(wrong) > 0 && told.settings != "":
		wrong = []string{told.settings} // with the place
	}
	if told.rules != "" {
		wrong = append(wrong, told.rules)
	}
	if told.libPath == "$libdir" {
		wrong = append(wrong, missingLibraries(told.libDir, libraries)...)
	}
	if len(wrong) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s", ha.ErrWouldNotStart, strings.Join(wrong, "; "))
}

// restartFaults is what a server that runs knows of its next start.
type restartFaults struct{ settings, rules, libDir, libPath string }

// wouldFail asks for it. A value that only needs a restart is not wrong.
const wouldFail = `SELECT
	coalesce((SELECT string_agg(format('%s, line %s: %s = %L: %s', sourcefile, sourceline, name, setting, error), '; ' ORDER BY seqno)
		FROM pg_file_settings WHERE error IS NOT NULL AND error <> 'parameter cannot be changed without restarting the server'), ''),
	coalesce((SELECT string_agg(format('%s, line %s: %s', current_setting('hba_file'), line_number, error), '; ' ORDER BY line_number)
		FROM pg_hba_file_rules WHERE error IS NOT NULL), ''),
	(SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'), current_setting('dynamic_library_path')`

// missingLibraries finds out which libraries that a server loads at its start are not installed.
func missingLibraries(dir, list string) (missing []string) {
	for name := range strings.SplitSeq(strings.TrimSpace(list), ",") {
		name = strings.Trim(strings.TrimSpace(name), `"`)
		if name == "" {
			continue
		}
		path := strings.Replace(name, "$libdir", dir, 1)
		if !strings.Contains(path, "/") {
			path = filepath.Join(dir, name)
		}
		_, plain := os.Stat(path)
		_, full := os.Stat(path + ".so")
		if errors.Is(plain, os.ErrNotExist) && errors.Is(full, os.ErrNotExist) {
			missing = append(missing, fmt.Sprintf("shared_preload_libraries: %s is not installed in %s", name, dir))
		}
	}
	return missing
}
