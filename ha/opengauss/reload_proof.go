// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/command"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/postmaster"
	"github.com/gausskit/gausskit/internal/wait"
)

// A reload only logs an invalid value, with which the next start fails. The tables of package conf
// cannot validate strings such as time zones. The engine therefore has the gaussdb program parse the
// new file before it is saved, and compares pg_settings with the file after the reload.

// parameterChange describes the effect of new parameters on postgresql.conf.
type parameterChange struct {
	values map[string]string // the new values of the settings that change; "" for a removed one
	parsed bool              // the gaussdb program has accepted the new file
}

// planParameters returns what the parameters would change, or an error if the server would not start
// with them. It changes nothing.
func (e *Engine) planParameters(ctx context.Context, next map[string]string) (c parameterChange, err error) {
	written, err := e.conf.WrittenParameters()
	if err != nil {
		return c, err
	}
	old, err := conf.Open(e.conf.Path())
	if err != nil {
		return c, err
	}
	f := conf.Parse(old.Name(), old.String())
	if err := e.editParameters(f, next, written); err != nil {
		return c, err
	}
	if c.values = changedValues(old, f); len(c.values) == 0 {
		return c, nil
	}
	fault, err := e.parseFault(ctx, f)
	if c.parsed = err == nil && fault == ""; fault == "" {
		return c, ctx.Err()
	}
	// A fault that the file already has must not block an unrelated change.
	if known, err := e.parseFault(ctx, old); err == nil && digits.ReplaceAllString(known, "") != digits.ReplaceAllString(fault, "") {
		return c, fmt.Errorf("the server would not start: %s", fault)
	}
	return c, ctx.Err()
}

// checkNextStart returns [ha.ErrWouldNotStart] if the gaussdb program rejects the file that Start would
// write.
func (e *Engine) checkNextStart(ctx context.Context) error {
	f, err := conf.Open(e.conf.Path())
	if err != nil {
		return err
	}
	fresh, err := e.settings(duty{})
	if err != nil {
		return err
	}
	for name, value := range fresh {
		if err := f.Set(name, value); err != nil {
			return err
		}
	}
	fault, _ := e.parseFault(ctx, f) // an inconclusive check does not block a restart
	if fault == "" {
		return nil
	}
	if plain, err := e.parseFault(ctx, conf.Parse(gsdata.ConfFile, "")); err != nil || plain != "" {
		return nil // the file is not the cause
	}
	return fmt.Errorf("%w: %s", ha.ErrWouldNotStart, fault)
}

var (
	digits   = regexp.MustCompile(`\d+`)                                // read-only
	severity = regexp.MustCompile(`^.*?\b(LOG|WARNING|ERROR|FATAL): +`) // read-only
)

// changedValues returns the settings that differ between two files, with their values in the second.
func changedValues(old, next *conf.File) map[string]string {
	changed := map[string]string{}
	for _, s := range slices.Concat(slices.Collect(old.Settings()), slices.Collect(next.Settings())) {
		a, inOld := old.Get(s.Name)
		b, inNext := next.Get(s.Name)
		if name := strings.ToLower(s.Name); !strings.HasPrefix(name, gsconf.OriginalPrefix) && (inOld != inNext || !sameSetting(name, a.Value, b.Value)) {
			changed[name] = b.Value
		}
	}
	return changed
}

// parseFault has the gaussdb program read a copy of the file as it does at startup, and returns the
// error that it reports, or "". With -C it exits before it uses the data directory (postmaster.cpp:
// PostmasterMain).
func (e *Engine) parseFault(ctx context.Context, f *conf.File) (fault string, err error) {
	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	lines := slices.Collect(strings.Lines(f.String()))
	for s := range f.Settings() {
		if is, _ := s.IsInclude(); is && !filepath.IsAbs(s.Value) {
			path, err := conf.Quote(e.dir.Path(s.Value))
			if err != nil {
				return "", err
			}
			lines[s.Line-1] = s.Name + " " + path + "\n"
		} else if slices.Contains(ownPlaces[:], strings.ToLower(s.Name)) {
			lines[s.Line-1] = "\n"
		}
	}
	dir, err := engine.ScratchDir(e.cfg.RunDir, "gausskit-trial")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := e.dir.Write(filepath.Join(dir, gsdata.ConfFile), []byte(strings.Join(lines, ""))); err != nil {
		return "", err
	}
	if e.dir.Owner.Set {
		if err := os.Chown(dir, e.dir.Owner.UID, e.dir.Owner.GID); err != nil {
			return "", err
		}
	}
	cmd := e.in.cmd(Program{Name: serverProgram, Args: []string{"-D", dir, "-C", "port"}})
	cmd.Dir = dir
	out, err := cmd.Run(ctx)
	if exit, ok := errors.AsType[*command.ExitError](err); !ok || exit.Signal != "" {
		return "", err
	}
	return severity.ReplaceAllString(whyFailed(strings.ReplaceAll(string(out.Stderr)+string(out.Stdout), dir, e.cfg.DataDir)), ""), nil
}

// runningSettings returns the rows of pg_settings by lower-case name. It opens a new session, which
// has the values that the server has loaded, and thereby checks that the server admits sessions.
func (e *Engine) runningSettings(ctx context.Context) (map[string]Row, error) {
	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	c := newClient(e.own)
	defer c.Close()
	all, err := c.look(ctx, "SELECT name, setting, unit, vartype, context, source FROM pg_settings")
	if err != nil {
		return nil, err
	}
	rows := map[string]Row{}
	for _, row := range slices.Concat(all...) {
		rows[strings.ToLower(row.Field("name"))] = row
	}
	return rows, nil
}

// proveReload reloads the server until it has taken the changed values. It repeats the signal, which
// the server ignores while its file is locked. The before argument holds the earlier settings.
func (e *Engine) proveReload(ctx context.Context, pid int, change parameterChange, before map[string]Row) error {
	const interval, again, patience, timeout = 50 * time.Millisecond, 500 * time.Millisecond, 2 * time.Second, 10 * time.Second
	var asked time.Time
	for began := time.Now(); ; {
		if srv, err := findServer(e.cfg.DataDir); err == nil && srv.pid != pid {
			return nil // the next server reads the file
		}
		if time.Since(asked) > again {
			if err := postmaster.Signal(pid, syscall.SIGHUP); err != nil {
				return err
			}
			asked = time.Now()
		}
		if !wait.For(ctx, interval) {
			return ended(ctx, "the server to reload its configuration")
		}
		now, err := e.runningSettings(ctx)
		certain, doubtful := notTaken(change.values, before, now)
		if !change.parsed {
			certain = append(certain, doubtful...)
		}
		switch settled := len(doubtful) == 0 || time.Since(began) > patience; {
		case err == nil && len(certain) == 0 && settled:
			return nil
		case time.Since(began) < timeout:
		case err != nil:
			return fmt.Errorf("new sessions fail after the change of %s: %w", strings.Join(slices.Sorted(maps.Keys(change.values)), ", "), err)
		default:
			return fmt.Errorf("the server did not take the new value of %s; its log has the reason", strings.Join(certain, ", "))
		}
	}
}

// notTaken returns the reloadable parameters that still have their earlier value instead of the
// wanted one. A string is only doubtful, because the server may show the wanted value in another form.
func notTaken(want map[string]string, before, now map[string]Row) (certain, doubtful []string) {
	for _, name := range slices.Sorted(maps.Keys(want)) {
		row, listed := now[name]
		has := row.Field("setting")
		followsFile := row.Field("source") == "default" || row.Field("source") == "configuration file" // not a setting of the user or session
		if !listed || !followsFile || row.Field("context") == "postmaster" {
			continue
		}
		if want[name] == "" || has != before[name].Field("setting") || samePath(has, want[name]) {
			continue
		}
		p := paramOf(row)
		is, err := p.Parse(has)
		wanted, werr := p.Parse(want[name])
		switch {
		case err != nil || werr != nil || p.Kind == conf.KindText:
			doubtful = append(doubtful, name)
		case is != wanted:
			certain = append(certain, name)
		}
	}
	return certain, doubtful
}
