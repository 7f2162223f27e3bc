// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gausskit/gausskit/operator/internal/endpoints"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// watchLibraries lists the shared libraries that the databases use, while this member leads.
func watchLibraries(ctx context.Context, _ options) error {
	var due time.Time
	for failed := false; ctx.Err() == nil; time.Sleep(3 * time.Second) {
		if !endpoints.Passes(ctx, localManager(), "/leader") {
			due = time.Time{}
			_ = os.Remove(podfs.LibrariesFile) // there usually is none
		} else if began := time.Now(); began.After(due) {
			err := saveLibraries(ctx)
			if err != nil && !failed {
				slog.Warn("cannot list the libraries that the databases use", "error", err)
			}
			// There may be thousands of databases.
			failed, due = err != nil, time.Now().Add(max(30*time.Second, 20*time.Since(began)))
		}
	}
	return nil
}

func saveLibraries(ctx context.Context) error {
	server, err := query(ctx, "postgres", `SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR';
		SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2;
		SELECT btrim(unnest(string_to_array(current_setting('shared_preload_libraries'), ',')), ' "')`)
	if err != nil {
		return err
	}
	dir, used := server[0][0], server[2]
	for _, database := range server[1] {
		found, err := query(ctx, database, "SELECT DISTINCT probin FROM pg_proc WHERE probin IS NOT NULL AND oid >= 16384")
		if err != nil {
			return err
		}
		used = append(used, found[0]...)
	}
	text, _ := json.Marshal(findLibraries(dir, used)) // plain strings
	if err := os.WriteFile(podfs.LibrariesFile+".new", text, 0o644); err != nil {
		return err
	}
	return os.Rename(podfs.LibrariesFile+".new", podfs.LibrariesFile)
}

// query returns the first column of each statement's result. A database's owner cannot change what the names refer to.
func query(ctx context.Context, database, sql string) (columns [][]string, err error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	cfg, err := pgconn.ParseConfig("user=postgres application_name=gausskit-pod search_path=pg_catalog host=" + podfs.RunDir)
	if err != nil {
		return nil, err
	}
	cfg.Database = database
	conn, err := pgconn.ConnectConfig(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, sql).ReadAll()
	for _, result := range results {
		var column []string
		for _, row := range result.Rows {
			column = append(column, string(row[0]))
		}
		columns = append(columns, column)
	}
	return columns, err
}

// findLibraries looks in the server's library directory. A name without $libdir does not count as missing, because
// dynamic_library_path may lead to it.
func findLibraries(dir string, used []string) (found podfs.Libraries) {
	for _, reference := range used {
		name, isFixed := strings.CutPrefix(strings.TrimSuffix(reference, ".so"), "$libdir/")
		if _, err := os.Stat(filepath.Join(dir, name+".so")); err == nil {
			found.Present = append(found.Present, name)
		} else if isFixed {
			found.Missing = append(found.Missing, name)
		}
	}
	slices.Sort(found.Present)
	slices.Sort(found.Missing)
	return podfs.Libraries{Present: slices.Compact(found.Present), Missing: slices.Compact(found.Missing)}
}

// checkLibraries returns an error if this image lacks one of the listed libraries. An image without pg_config passes.
func checkLibraries(ctx context.Context, list string) error {
	if list == "" {
		return nil
	}
	bin, err := postgresDir()
	if err != nil {
		return err
	}
	dir, err := exec.CommandContext(ctx, filepath.Join(bin, "pg_config"), "--pkglibdir").Output()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("run pg_config: %w", err)
	}
	var used []string
	for name := range strings.SplitSeq(list, ",") {
		used = append(used, "$libdir/"+name)
	}
	if missing := findLibraries(strings.TrimSpace(string(dir)), used).Missing; len(missing) > 0 {
		return fmt.Errorf("the image lacks these libraries, which the databases use: %s. Choose another image, or first drop their extensions and stop preloading them", strings.Join(missing, ", "))
	}
	return nil
}
