// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// Tool runs openGauss's programs for one data directory: gs_ctl, gs_guc, gs_initdb and
// pg_controldata. A method that changes the server's state verifies the result by querying the
// server's role. It relies on the tool's output and exit code only if that query is not possible.
// If [ha.Uncertain] is true for an error, the operation may have happened.
//
// Tool is safe for concurrent use. gs_ctl itself allows only one command at a time to change a data
// directory, and the others fail with [ErrBusy].
type Tool struct {
	dataDir string
	run     Runner
	release release.Release
	log     string
}

// ToolConfig selects the programs and the data directory of a [Tool].
type ToolConfig struct {
	// DataDir is the absolute path of the data directory. It must not contain characters that
	// gs_ctl rejects.
	DataDir string
	// Run runs the programs. Use Installation.Run, or a function that runs them remotely.
	Run Runner
	// Release determines which options are used. With release.Unknown, no release-specific feature is
	// available; use ReadRelease to find the release.
	Release release.Release
	// Log is the output file of a server that the tool starts (option -l). Default /dev/null,
	// because the server has its own log.
	Log string
}

// NewTool validates the configuration. It does not access any files.
func NewTool(cfg ToolConfig) (*Tool, error) {
	if !filepath.IsAbs(cfg.DataDir) {
		return nil, fmt.Errorf("opengauss: data directory %q: want an absolute path", cfg.DataDir)
	}
	if cfg.Run == nil {
		return nil, errors.New("opengauss: tool: Run is missing")
	}
	if cfg.Log == "" {
		cfg.Log = "/dev/null"
	}
	if err := errors.Join(checkArgument("data directory", cfg.DataDir), checkArgument("log file", cfg.Log)); err != nil {
		return nil, err
	}
	return &Tool{dataDir: filepath.Clean(cfg.DataDir), run: cfg.Run, release: cfg.Release, log: cfg.Log}, nil
}

// ReadRelease asks the server program for its release.
func ReadRelease(ctx context.Context, run Runner) (release.Release, error) {
	banner, err := readBanner(ctx, run)
	if err != nil {
		return release.Unknown, err
	}
	return release.Parse(banner)
}

func readBanner(ctx context.Context, run Runner) (string, error) {
	out, err := run(ctx, Program{Name: "gaussdb", Args: []string{"--version"}})
	if err == nil && out.Exit != 0 {
		err = fmt.Errorf("opengauss: gaussdb --version: exit code %d: %s", out.Exit, excerpt.LastLine(out.Stdout+out.Stderr))
	}
	return out.Stdout, err
}

// DefaultLimit is gs_ctl's default timeout.
const DefaultLimit = 60 * time.Second

// seconds formats a timeout for gs_ctl in whole seconds. The value is capped at the time left in
// ctx, but is at least 1.
func seconds(ctx context.Context, limit time.Duration) string {
	if limit <= 0 {
		limit = DefaultLimit
	}
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline))
	}
	n := int64((limit + time.Second - 1) / time.Second)
	return strconv.FormatInt(max(n, 1), 10)
}

// collision is gs_ctl's message when another run by the same user is writing to the same log
// directory. The command has then done nothing.
const collision = "another gs_ctl command is running, init_log failed!"

// ctl runs one gs_ctl command. After a collision on the log directory it retries until ctx is done.
func (t *Tool) ctl(ctx context.Context, c Command, args ...string) (Output, error) {
	p := Program{Name: "gs_ctl", Args: slices.Concat([]string{string(c), "-D", t.dataDir}, args)}
	for _, a := range p.Args {
		if err := checkArgument("argument", a); err != nil {
			return Output{}, err
		}
	}
	if err := ctx.Err(); err != nil {
		return Output{}, fmt.Errorf("opengauss: gs_ctl %s was not run: %w", c, err)
	}
	const pause = 50 * time.Millisecond
	for {
		out, err := t.run(ctx, p)
		if err != nil {
			if c.changes() {
				err = uncertain(err)
			}
			return out, err
		}
		if out.Exit != 1 || !strings.Contains(out.Stdout, collision) {
			return out, nil
		}
		if !wait.For(ctx, pause) {
			return out, &CommandError{Command: c, ExitCode: out.Exit, Outcome: Busy, Line: collision}
		}
	}
}

// do runs a state-changing gs_ctl command and parses its output.
func (t *Tool) do(ctx context.Context, c Command, args ...string) (Result, error) {
	out, err := t.ctl(ctx, c, args...)
	if err != nil {
		return Result{Command: c, ExitCode: -1}, err
	}
	r := ReadResult(c, out.Exit, out.Stdout)
	if c == CommandBuild {
		r.output = out.Stdout + out.Stderr
	}
	if r.Outcome != Failed {
		return r, r.Err()
	}
	// The line with the outcome is often only a summary. The loader, and programs that gs_ctl starts, report on standard error.
	if cause := cmp.Or(excerpt.Cause(out.Stdout, out.Stderr), whyFailed(out.Stderr)); cause != "" && !strings.Contains(r.Line, cause) {
		r.Line = strings.TrimPrefix(r.Line+"; "+cause, "; ")
	}
	return r, r.Err()
}

// become runs a gs_ctl command and then checks whether the server has one of the wanted roles. If
// so, the command succeeded even if gs_ctl timed out. If not, the outcome is uncertain even if
// gs_ctl printed "completed".
func (t *Tool) become(ctx context.Context, c Command, want []ha.Role, args ...string) (Result, error) {
	r, err := t.do(ctx, c, args...)
	if ctx.Err() != nil || r.ExitCode < 0 || r.Outcome == Refused || r.Outcome == Busy || r.Outcome == NotRunning {
		return r, err
	}
	q, qerr := t.Query(ctx)
	switch {
	case qerr != nil || !q.IsLive():
		if err == nil {
			r.Outcome, r.Line = Unclear, "cannot query the server's role afterwards"
			err = r.Err()
		}
		return r, err
	case slices.Contains(want, q.HA.Role):
		if r.Outcome != Already {
			r.Outcome = Done
		}
		return r, nil
	case err == nil:
		r.Outcome, r.Line = Unclear, fmt.Sprintf("after the command, the server's role is %s, not %s", FormatRole(q.HA.Role), FormatRole(want[0]))
		return r, r.Err()
	}
	return r, err
}
