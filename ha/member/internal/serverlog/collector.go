// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package serverlog

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

func below(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// PostgresFiles returns the file that PostgreSQL's logging collector writes to, if it runs. With
// several formats, that is the first one, because all have the same messages.
func PostgresFiles(dataDir string) []string {
	names, _ := os.ReadFile(filepath.Join(dataDir, "current_logfiles")) // exists only with the collector
	line, _, _ := strings.Cut(string(names), "\n")
	if _, name, ok := strings.Cut(line, " "); ok {
		return []string{below(dataDir, name)}
	}
	return nil
}

// GaussFiles finds the file of the logging collector of openGauss, which does not record the name.
type GaussFiles struct {
	DataDir string

	dir    string
	readAt time.Time
}

// Current returns the newest file in log_directory, if there is one.
func (g *GaussFiles) Current() (newest []string) {
	const rereadAfter = 10 * time.Second
	if time.Since(g.readAt) > rereadAfter {
		if loaded, _ := conf.Load(filepath.Join(g.DataDir, "postgresql.conf")); loaded != nil { // the engine reports an invalid file
			g.dir, g.readAt = below(g.DataDir, cmp.Or(loaded.Effective()["log_directory"], "pg_log")), time.Now()
		}
	}
	entries, _ := os.ReadDir(g.dir) // the collector may be off
	var latest time.Time
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() && info.ModTime().After(latest) {
			newest, latest = []string{filepath.Join(g.dir, entry.Name())}, info.ModTime()
		}
	}
	return newest
}
