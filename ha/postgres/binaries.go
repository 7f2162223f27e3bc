// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/posix"
)

// Binaries is an installation of PostgreSQL's server programs.
type Binaries struct {
	Dir   string // holds postgres, initdb, pg_rewind ...
	Major int    // major version, such as 15
}

// requiredPrograms lists the programs that the engine runs.
var requiredPrograms = [...]string{"postgres", "initdb", "pg_basebackup", "pg_controldata", "pg_rewind"} // read-only

// binaryDirs lists glob patterns for the directories in which packages install the server programs.
var binaryDirs = [...]string{ // read-only
	"/usr/lib/postgresql/*/bin", // Debian, Ubuntu
	"/usr/pgsql-*/bin",          // the PostgreSQL project's RPMs
	"/usr/libexec/postgresql*",  // Alpine
	"/usr/local/pgsql/bin",      // built from source
	"/opt/homebrew/opt/postgresql*/bin",
	"/usr/local/opt/postgresql*/bin",
	"/usr/local/bin", "/usr/bin",
}

// FindBinaries searches for PostgreSQL 12 or later. It returns the installation in $PATH if there
// is one, and otherwise the newest version in the usual package directories. It returns
// ErrNoPostgres if it finds none.
func FindBinaries(ctx context.Context) (Binaries, error) { return findBinaries(ctx, 0, &Config{}) }

// dirsInPath returns the directories in $PATH that contain the postgres program, in order.
func dirsInPath() []string {
	var dirs []string
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		path, err := exec.LookPath(filepath.Join(dir, "postgres"))
		if err != nil || !filepath.IsAbs(path) {
			continue
		}
		if path, err = filepath.EvalSymlinks(path); err == nil && !slices.Contains(dirs, filepath.Dir(path)) {
			dirs = append(dirs, filepath.Dir(path))
		}
	}
	return dirs
}

// findBinaries prefers the given major version unless it is 0, because a server can only start on
// data of its own major version.
func findBinaries(ctx context.Context, major int, cfg *Config) (Binaries, error) {
	if err := posix.Require(); err != nil {
		return Binaries{}, fmt.Errorf("postgres: cannot run the server's programs: %w", err)
	}
	var best Binaries
	for _, dir := range dirsInPath() {
		b, err := binariesIn(ctx, dir, cfg)
		if err == nil && (major == 0 || b.Major == major) {
			return b, nil
		}
		if err == nil && best.Dir == "" {
			best = b
		}
	}
	inPath := best.Dir != ""
	for _, pattern := range binaryDirs {
		dirs, err := filepath.Glob(pattern)
		if err != nil {
			return Binaries{}, err
		}
		for _, dir := range dirs {
			b, err := binariesIn(ctx, dir, cfg)
			switch {
			case err != nil && ctx.Err() != nil: // do not report a cancellation as ErrNoPostgres
				return Binaries{}, fmt.Errorf("the programs in %s do not respond: %w", dir, err)
			case err != nil:
			case b.Major == major:
				return b, nil
			case b.Major > best.Major && !inPath:
				best = b
			}
		}
	}
	if best.Dir == "" {
		return Binaries{}, fmt.Errorf("%w: searched $PATH and %d standard directories; install a package such as postgresql-15, or set Config.BinDir",
			ErrNoPostgres, len(binaryDirs))
	}
	return best, nil
}

// binariesIn checks that dir contains all required programs and determines their version.
func binariesIn(ctx context.Context, dir string, cfg *Config) (Binaries, error) {
	if !filepath.IsAbs(dir) {
		return Binaries{}, fmt.Errorf("%q: want an absolute path", dir)
	}
	var missing []string
	for _, name := range requiredPrograms {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil || info.IsDir() || info.Mode()&0o111 == 0 {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		return Binaries{}, fmt.Errorf("%w: %s lacks %v", ErrNoPostgres, dir, missing)
	}
	probe := command.Cmd{Path: filepath.Join(dir, "postgres"), Args: []string{"--version"}, Env: engine.Environment(dir, "", cfg.variables()...)}
	if as, err := cfg.account(); err == nil { // that user may control the program, or a library that it loads
		probe.User = as.User
	}
	out, err := probe.Run(ctx)
	if err != nil {
		return Binaries{}, fmt.Errorf("%s/postgres --version: %w", dir, err)
	}
	major, err := parseVersion(string(out.Stdout))
	if err != nil {
		return Binaries{}, fmt.Errorf("%s/postgres: %w", dir, err)
	}
	if _, err := capabilitiesOf(major); err != nil {
		return Binaries{}, fmt.Errorf("%w: %s: %w", ErrNoPostgres, dir, err)
	}
	return Binaries{Dir: dir, Major: major}, nil
}
