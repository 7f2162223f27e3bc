// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/command"
)

// programs runs the PostgreSQL programs that match the data, as the server's user.
type programs struct {
	cfg       *Config
	dir       *pgdata.Dir
	log       *zap.Logger
	home      string // of the server's user
	installed atomic.Pointer[installation]
	syncfs    atomic.Pointer[syncfsSupport]
}

// installation holds the binaries that an engine runs and the capabilities of their version.
type installation struct {
	Binaries
	capabilities
}

func (p *programs) bin() Binaries { return p.installed.Load().Binaries }

func (p *programs) caps() capabilities { return p.installed.Load().capabilities }

// syncfsSupport is the result of hasSyncfs for one server program.
type syncfsSupport struct {
	program os.FileInfo
	has     bool
}

// hasSyncfs reports whether recovery_init_sync_method can be syncfs. That depends on the system on which the
// server was built, and a server without it does not start with that value.
func (p *programs) hasSyncfs(ctx context.Context) bool {
	program, err := os.Stat(filepath.Join(p.bin().Dir, "postgres"))
	if err != nil || !p.caps().syncfs || !syncfsReportsErrors() {
		return false
	}
	if known := p.syncfs.Load(); known != nil && os.SameFile(known.program, program) {
		return known.has
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	const name = "recovery_init_sync_method"
	out, _ := p.run(ctx, "postgres", nil, "-C", name, "-c", name+"=syncfs", "-c", "config_file=/dev/null", "-D", "/") // the default is safe
	has := strings.TrimSpace(out) == "syncfs"
	p.syncfs.Store(&syncfsSupport{program, has})
	return has
}

// install switches the engine to the given binaries.
func (p *programs) install(b Binaries) error {
	caps, err := capabilitiesOf(b.Major)
	if err == nil {
		p.installed.Store(&installation{b, caps})
	}
	return err
}

// find selects the binaries. If a database exists, it looks for those of the same major version.
func (p *programs) find(ctx context.Context) error {
	major, err := pgdata.MajorOf(p.cfg.DataDir)
	if err != nil {
		major = 0 // the data is absent or unreadable, which is reported elsewhere
	}
	if b, err := p.upgradeBinaries(ctx, major); err == nil {
		return p.install(b)
	}
	var found Binaries
	if p.cfg.BinDir == "" {
		found, err = findBinaries(ctx, major, p.cfg)
	} else {
		found, err = binariesIn(ctx, p.cfg.BinDir, p.cfg)
		if !filepath.IsAbs(p.cfg.BinDir) {
			return nil // Validate reports this
		}
	}
	if err != nil {
		return err
	}
	return p.install(found)
}

// matchData switches to binaries of the data's major version, if it finds them. It looks in
// Config.UpgradeBinDir, and then in Config.BinDir or, if that is not set, among the installed versions.
func (p *programs) matchData(ctx context.Context, major int) error {
	if major == p.bin().Major {
		return nil
	}
	if b, err := p.upgradeBinaries(ctx, major); err == nil {
		return p.install(b)
	}
	if p.cfg.BinDir == "" {
		b, err := findBinaries(ctx, major, p.cfg)
		if err != nil {
			return err
		}
		if b.Major == major {
			p.log.Info("using the binaries that match the data directory's major version", zap.String("programs", b.Dir), zap.Int("release", major))
			return p.install(b)
		}
	} else if b, err := binariesIn(ctx, p.cfg.BinDir, p.cfg); err == nil && b.Major == major { // an upgrade was reverted
		return p.install(b)
	}
	return p.versionError("the data", major)
}

func (p *programs) versionError(what string, major int) error {
	return fmt.Errorf("%w: %s is of release %d, the programs in %s are of release %d", ErrVersion, what, major, p.bin().Dir, p.bin().Major)
}

// matchUpstream calls matchData before copying an upstream of the given major version. Zero means
// unknown.
func (p *programs) matchUpstream(ctx context.Context, major int) error {
	if major == 0 {
		return nil
	}
	err := p.matchData(ctx, major)
	if errors.Is(err, ErrVersion) {
		return fmt.Errorf("%w: %w", ha.ErrCannotCopy, p.versionError("the upstream", major))
	}
	return err
}

// dataMajor returns the major version of the data, and therefore of any server running on it. If
// that is unreadable, it returns the version of the binaries.
func (p *programs) dataMajor() int {
	if major, err := pgdata.MajorOf(p.cfg.DataDir); err == nil {
		return major
	}
	return p.bin().Major
}

// environment returns the environment of the server, its programs and its archive commands.
func (p *programs) environment() []string {
	variables := p.cfg.variables()
	if _, err := netip.ParseAddr(p.cfg.Host); err != nil {
		// The members use host names. A WAL receiver ignores signals while it resolves one, and an election
		// waits for its exit. By default that takes 10 seconds for each name server that does not respond.
		variables = append([]string{"RES_OPTIONS=timeout:1"}, variables...)
	}
	return engine.Environment(p.bin().Dir, p.home, variables...)
}

// variables returns Config.Env as name=value.
func (c *Config) variables() []string { return engine.Variables(c.Env) }

// run runs a PostgreSQL program as the server's user. On failure it returns a *CommandError with
// the relevant lines of the output.
func (p *programs) run(ctx context.Context, name string, stdin []byte, args ...string) (string, error) {
	out, err := p.output(ctx, name, stdin, args...)
	return string(out.Stdout), err
}

// output is like run but returns both standard output and standard error.
func (p *programs) output(ctx context.Context, name string, stdin []byte, args ...string) (command.Output, error) {
	return p.execute(ctx, name, command.Cmd{Args: args, Stdin: stdin})
}

// execute completes cmd with the program's path, environment and user, and runs it.
func (p *programs) execute(ctx context.Context, name string, cmd command.Cmd) (command.Output, error) {
	cmd.Path = filepath.Join(p.bin().Dir, name)
	cmd.Env = p.environment()
	cmd.User = p.dir.User
	out, err := cmd.Run(ctx)
	if err == nil {
		return out, nil
	}
	if ctx.Err() != nil {
		return command.Output{}, uncertain(err)
	}
	line := pgdata.FailureLines(string(out.Stderr) + string(out.Stdout))
	if exit := (*command.ExitError)(nil); errors.As(err, &exit) {
		if exit.Signal != "" && line == "" {
			line = "ended by signal " + exit.Signal
		}
		return command.Output{}, &CommandError{Command: name, ExitCode: exit.Code, Line: line}
	}
	return command.Output{}, fmt.Errorf("%s: %w", name, err)
}

// serverArgs returns the arguments of a server for the data directory. With -D alone, the server would open the
// data_directory of its configuration, which in a copy or a backup can be another server's.
func (p *programs) serverArgs(args ...string) []string {
	return append([]string{"-D", p.cfg.DataDir, "-c", "data_directory=" + p.cfg.DataDir}, args...)
}

// controlData runs pg_controldata and parses its output.
func (p *programs) controlData(ctx context.Context) (pgdata.Control, error) {
	c, err := p.runControlData(ctx)
	if errors.Is(err, pgdata.ErrDamaged) { // this also happens while a running server is writing the file
		c, err = p.runControlData(ctx)
	}
	if err != nil {
		return pgdata.Control{}, p.explainControlError(err)
	}
	return c, nil
}

func (p *programs) runControlData(ctx context.Context) (pgdata.Control, error) {
	out, err := p.output(ctx, "pg_controldata", nil, "-D", p.cfg.DataDir)
	if err != nil {
		return pgdata.Control{}, err
	}
	return pgdata.ParseControl(string(out.Stderr) + string(out.Stdout)) // warnings go to stdout or stderr, depending on the version
}

// explainControlError returns the real cause when pg_controldata fails on data of another major
// version. In that case, pg_controldata wrongly reports a damaged control file.
func (p *programs) explainControlError(err error) error {
	if major := p.dataMajor(); major != p.bin().Major {
		return p.versionError("the data", major)
	}
	return err
}
