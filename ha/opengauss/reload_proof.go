// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// A reload only logs an invalid value, with which the next start fails. The engine therefore has the gaussdb program
// check the new file before it is saved, and compares pg_settings with the file after the reload.

// parameterChange describes the effect of new parameters on postgresql.conf.
type parameterChange struct {
	values map[string]string // the new values of the settings that change; "" for a removed one
	parsed bool              // the gaussdb program has accepted the new file
}

// planParameters returns what the parameters would change, or an error if the server would not start
// with them. It changes nothing.
func (mc *managedConfig) planParameters(ctx context.Context, next map[string]string) (c parameterChange, err error) {
	written, err := mc.conf.WrittenParameters()
	if err != nil {
		return c, err
	}
	old, err := mc.conf.Open()
	if err != nil {
		return c, err
	}
	f := conf.Parse(old.Name(), old.String())
	if err := mc.editParameters(f, next, written); err != nil {
		return c, err
	}
	c.values = gsconf.ChangedValues(old, f)
	if len(c.values) == 0 {
		return c, nil
	}
	fault, err := mc.startFault(ctx, mc.programs.current(), f)
	c.parsed = err == nil && fault == ""
	if fault == "" {
		return c, ctx.Err()
	}
	// A fault that the file already has must not block an unrelated change.
	if known, err := mc.startFault(ctx, mc.programs.current(), old); err == nil && digits.ReplaceAllString(known, "") != digits.ReplaceAllString(fault, "") {
		return c, fmt.Errorf("the server would not start: %s", explainFault(fault, mc.programs.current(), f))
	}
	return c, ctx.Err()
}

// checkNextStart returns [ha.ErrWouldNotStart] if the gaussdb program rejects the file that Start would
// write.
func (mc *managedConfig) checkNextStart(ctx context.Context, in *installed) error {
	f, err := mc.conf.Open()
	if err != nil {
		return err
	}
	fresh, err := mc.settings(duty{})
	if err != nil {
		return err
	}
	gsconf.EndOverrides(f, fresh, nil)
	for name, value := range fresh {
		if err := f.Set(name, value); err != nil {
			return err
		}
	}
	if c, _ := gsconf.WithIncludes(f); c != nil { // the trial reports a file that cannot be loaded
		if err := in.CheckRedo(c.Effective()); err != nil {
			return fmt.Errorf("%w: %w", ha.ErrWouldNotStart, err)
		}
	}
	return mc.checkParses(ctx, in, f)
}

// checkParses returns [ha.ErrWouldNotStart] if the programs reject a file.
func (mc *managedConfig) checkParses(ctx context.Context, in *installed, f *conf.File) error {
	fault, _ := mc.startFault(ctx, in, f) // an inconclusive check does not block a restart
	if fault == "" {
		return nil
	}
	if plain, err := mc.parseFault(ctx, in, conf.Parse(gsdata.ConfFile, "")); err != nil || plain != "" {
		return nil // the file is not the cause
	}
	return fmt.Errorf("%w: %s", ha.ErrWouldNotStart, explainFault(fault, in, f))
}

var digits = regexp.MustCompile(`\d+`) // read-only

// runningSettings returns the rows of pg_settings by lower-case name. It opens a new session, which
// has the values that the server has loaded, and thereby checks that the server admits sessions.
func (mc *managedConfig) runningSettings(ctx context.Context) (map[string]Row, error) {
	ctx, cancel := context.WithTimeout(ctx, observeLimit)
	defer cancel()
	c := newClient(mc.own)
	defer c.Close()
	all, err := c.probeQuery(ctx, "SELECT name, setting, unit, vartype, context, source FROM pg_settings")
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
func (mc *managedConfig) proveReload(ctx context.Context, pid int, change parameterChange, before map[string]Row) error {
	const interval, again, patience, timeout = 50 * time.Millisecond, 500 * time.Millisecond, 2 * time.Second, 10 * time.Second
	var asked time.Time
	for began := time.Now(); ; {
		if srv, err := gsproc.Find(mc.cfg.DataDir); err == nil && srv.PID != pid {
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
		now, err := mc.runningSettings(ctx)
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
