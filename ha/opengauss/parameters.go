// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/atomicfile"
)

// parameters returns the values last passed to SetParameters, or Config.Parameters if it has not
// been called.
func (e *Engine) parameters() map[string]string { return *e.params.Load() }

// SetParameters replaces all of [Config].Parameters while the server is running. Reloadable
// settings take effect before the call returns, and no session is interrupted. Omitted parameters
// revert to the server's defaults. It returns the names of all settings whose new value requires a
// restart ([ha.Admin.Restart]).
//
// The parameters are validated as in [New], and against the server's release. After an error
// nothing has changed. A stopped server gets the parameters when it starts.
//
// The parameters apply only to this Engine. A restarted program must pass them in its Config and,
// if the server kept running, also call SetParameters, which does nothing if they are already in
// effect.
func (e *Engine) SetParameters(ctx context.Context, parameters map[string]string) (waiting []string, err error) {
	v, next := &problems{}, e.cfg
	next.Parameters = maps.Clone(parameters)
	if next.Parameters == nil {
		next.Parameters = map[string]string{}
	}
	next.validateParameters(v)
	e.checkParameters(v, next.Parameters)
	if err := errors.Join(v.list...); err != nil {
		return nil, err
	}
	err = e.do(ctx, "set parameters", func(ctx context.Context) (err error) {
		waiting, err = e.setParameters(ctx, next.Parameters)
		return err
	})
	return waiting, err
}

func (e *Engine) setParameters(ctx context.Context, next map[string]string) ([]string, error) {
	state, err := e.dataState()
	if err != nil {
		return nil, err
	}
	if state != ha.DataPresent { // the file is written when the data is created
		e.params.Store(&next)
		return nil, nil
	}
	srv, err := e.find()
	if err != nil {
		return nil, err
	}
	if srv.astray {
		return nil, errAstray
	}
	want, err := e.isolatedValues(next)
	if err != nil {
		return nil, err
	}
	dropped, err := e.droppedParameters(want)
	if err != nil {
		return nil, err
	}
	old := ownValues(e.parameters())
	for _, name := range dropped {
		old[name] = ""
	}
	changed, err := e.writeParameters(ctx, old, want)
	if err != nil {
		return nil, err
	}
	e.params.Store(&next)
	if err := e.recordParameters(next); err != nil {
		return nil, uncertain(err)
	}
	if srv.pid == 0 {
		return nil, nil
	}
	if len(changed) > 0 {
		e.log.Info("changed the server's parameters", zap.Strings("settings", changed))
		// This session never sees the new value if a user or database setting overrides it.
		const limit = 10 * time.Second
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		set := slices.DeleteFunc(slices.Clone(changed), func(name string) bool { _, ok := want[name]; return !ok })
		if err := e.reload(ctx, want, set); err != nil {
			return nil, err
		}
	}
	return e.pendingRestart(ctx, srv.pid)
}

// parametersRecord is a file in the run directory. It lists the parameters that the engine has
// written, so that the next engine can remove those that are no longer configured.
const parametersRecord = "parameters"

// droppedParameters returns the parameters that the engine wrote earlier but that are no longer
// configured. It never includes the node name, because tablespaces depend on that name.
func (e *Engine) droppedParameters(want map[string]string) ([]string, error) {
	text, err := os.ReadFile(e.runPath(parametersRecord))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	kept := append(slices.Collect(maps.Keys(want)), "pgxc_node_name")
	return slices.DeleteFunc(strings.Fields(string(text)), func(name string) bool {
		return slices.ContainsFunc(kept, func(k string) bool { return strings.EqualFold(k, name) })
	}), nil
}

func (e *Engine) recordParameters(parameters map[string]string) error {
	if len(parameters) == 0 {
		return atomicfile.Remove(e.runPath(parametersRecord))
	}
	text := strings.Join(slices.Sorted(maps.Keys(parameters)), "\n") + "\n"
	return atomicfile.Write(e.runPath(parametersRecord), []byte(text), 0o600, e.owner)
}

// writeParameters replaces the old values in the file with the new ones, and returns the names
// whose values changed. It rejects values that would prevent the server from starting.
func (e *Engine) writeParameters(ctx context.Context, old, next map[string]string) (changed []string, err error) {
	names := slices.Collect(maps.Keys(next))
	for name := range old {
		if _, ok := next[name]; !ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	err = conf.Edit(ctx, e.path(confFile), func(f *conf.File) error {
		changed = nil
		set := func(name, value string) error {
			f.Spell(name)
			if is, ok := f.Get(name); ok && sameSetting(name, is.Value, value) {
				return nil
			}
			changed = append(changed, name)
			return f.Set(name, value)
		}
		for _, name := range names {
			value, ok := next[name]
			if ok {
				if err := set(name, value); err != nil {
					return err
				}
			} else if f.Unset(name) > 0 {
				changed = append(changed, name)
			}
		}
		c, err := conf.LoadFunc(f.Name(), func(path string) ([]byte, error) {
			if path == f.Name() {
				return []byte(f.String()), nil
			}
			return os.ReadFile(path)
		})
		if err != nil {
			return err
		}
		return e.judge(c)
	})
	return changed, err
}
