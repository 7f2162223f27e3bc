// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/command"
)

// Binaries is an installation of PostgreSQL's server programs.
type Binaries struct {
	Dir   string // holds postgres, initdb, pg_rewind ...
	Major int    // 15
}

// programs are what the engine runs.
var programs = [...]string{"postgres", "initdb", "pg_basebackup", "pg_controldata", "pg_rewind"} // read-only

// binaryDirs are where packages put the server's programs, as patterns.
var binaryDirs = [...]string{ // read-only
	"/usr/lib/postgresql/*/bin", // Debian, Ubuntu
	"/usr/pgsql-*/bin",          // the PostgreSQL project's RPMs
	"/usr/libexec/postgresql*",  // Alpine
	"/usr/local/pgsql/bin",      // built from source
	"/opt/homebrew/opt/postgresql*/bin",
	"/usr/local/opt/postgresql*/bin",
	"/usr/local/bin", "/usr/bin",
}

// FindBinaries looks for PostgreSQL 12 or later, first in $PATH and then where
// packages put it, and returns the newest release found in the usual places,
// or the one in $PATH. The error is ErrNoPostgres when there is none.
func FindBinaries(ctx context.Context) (Binaries, error) { return findBinaries(ctx, 0) }

// dirsInPath are the directories in $PATH that have a server's program, in their order.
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

// findBinaries prefers the programs of one release, if it is not 0: a server starts on
// data of its own release only.
func findBinaries(ctx context.Context, major int) (Binaries, error) {
	var best Binaries
	for _, dir := range dirsInPath() {
		b, err := binariesIn(ctx, dir)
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
			b, err := binariesIn(ctx, dir)
			switch {
			case err != nil && ctx.Err() != nil: // not "there are none"
				return Binaries{}, fmt.Errorf("the programs in %s do not answer: %w", dir, err)
			case err != nil:
			case b.Major == major:
				return b, nil
			case b.Major > best.Major && !inPath:
				best = b
			}
		}
	}
	if best.Dir == "" {
		return Binaries{}, fmt.Errorf("%w: looked in $PATH and %d usual places; install a package such as postgresql-15, or give Config.BinDir", ErrNoPostgres, len(binaryDirs))
	}
	return best, nil
}

// installation is the programs that an engine runs, and what their release can do.
type installation struct {
	Binaries
	capabilities
}

func (e *Engine) bin() Binaries      { return e.installed.Load().Binaries }
func (e *Engine) caps() capabilities { return e.installed.Load().capabilities }

// install takes programs into use.
func (e *Engine) install(b Binaries) error {
	caps, err := capabilitiesOf(b.Major)
	if err == nil {
		e.installed.Store(&installation{b, caps})
	}
	return err
}

// fit sees to it that the programs are of the release of the data, if they may be
// chosen and are there.
func (e *Engine) fit(ctx context.Context, major int) error {
	if major == e.bin().Major {
		return nil
	}
	if e.cfg.BinDir == "" {
		b, err := findBinaries(ctx, major)
		if err != nil {
			return err
		}
		if b.Major == major {
			e.log.Info("using the binaries that match the data directory's major version", zap.String("programs", b.Dir), zap.Int("release", major))
			return e.install(b)
		}
	}
	return e.otherRelease("the data", major)
}

func (e *Engine) otherRelease(what string, major int) error {
	return fmt.Errorf("%w: %s is of release %d, the programs in %s are of %d", ErrVersion, what, major, e.bin().Dir, e.bin().Major)
}

// fitUpstream does the same before a copy of an upstream of that release; 0 is not
// known.
func (e *Engine) fitUpstream(ctx context.Context, major int) error {
	if major == 0 {
		return nil
	}
	err := e.fit(ctx, major)
	if errors.Is(err, ErrVersion) {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, e.otherRelease("the upstream", major))
	}
	return err
}

// binariesIn checks that dir holds all programs and asks for their release.
func binariesIn(ctx context.Context, dir string) (Binaries, error) {
	if !filepath.IsAbs(dir) {
		return Binaries{}, fmt.Errorf("%q: want an absolute path", dir)
	}
	var missing []string
	for _, name := range programs {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil || info.IsDir() || info.Mode()&0o111 == 0 {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		return Binaries{}, fmt.Errorf("%w: %s lacks %v", ErrNoPostgres, dir, missing)
	}
	out, err := command.Cmd{Path: filepath.Join(dir, "postgres"), Args: []string{"--version"}, Env: environment()}.Run(ctx)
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

// environment is what the programs and the server get to see: messages in
// English, which the engine reads, and no PG... variable of the caller.
func environment(more ...string) []string {
	return slices.Concat([]string{"LC_ALL=C", "PATH=/usr/local/bin:/usr/bin:/bin"}, more)
}

// tool runs one of the programs as the server's user. Its failure becomes a
// *CommandError with the decisive lines of its output.
func (e *Engine) tool(ctx context.Context, name string, stdin []byte, args ...string) (string, error) {
	out, err := e.output(ctx, name, stdin, args...)
	return string(out.Stdout), err
}

// output is tool with all that the program wrote.
func (e *Engine) output(ctx context.Context, name string, stdin []byte, args ...string) (command.Output, error) {
	out, err := command.Cmd{
		Path: filepath.Join(e.bin().Dir, name), Args: args, Env: environment(), Stdin: stdin, User: e.user,
	}.Run(ctx)
	if err == nil {
		return out, nil
	}
	if ctx.Err() != nil {
		return command.Output{}, uncertain(err)
	}
	line := decisive(string(out.Stderr) + string(out.Stdout))
	if exit := (*command.ExitError)(nil); errors.As(err, &exit) {
		if exit.Signal != "" && line == "" {
			line = "ended by signal " + exit.Signal
		}
		return command.Output{}, &CommandError{Command: name, ExitCode: exit.Code, Line: line}
	}
	return command.Output{}, fmt.Errorf("%s: %w", name, err)
}
