// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"
	"maps"
	"slices"
	"syscall"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
)

// parameters returns the values last passed to SetParameters, or Config.Parameters if it has not
// been called.
func (mc *managedConfig) parameters() map[string]string { return *mc.params.Load() }

// SetParameters replaces all of [Config].Parameters while the server is running. Reloadable
// settings take effect before the call returns, and no session is interrupted. Omitted parameters
// revert to the lines that postgresql.conf had before. It returns the names of all settings whose
// new value requires a restart ([ha.Admin.Restart]).
//
// The parameters are validated as in [New], and by the gaussdb program. A value that the running
// server does not take is an error too. After an error nothing has changed. A server that is stopped
// or accepts no sessions gets the parameters when it starts.
//
// The parameters apply only to this Engine. A restarted program must pass them in its Config and,
// if the server kept running, also call SetParameters, which does nothing if they are already in
// effect.
func (e *Engine) SetParameters(ctx context.Context, parameters map[string]string) (waiting []string, err error) {
	v, next := &problems{}, e.cfg
	next.Parameters = next.ownParameters(parameters)
	if next.Parameters == nil {
		next.Parameters = map[string]string{}
	}
	next.validateParameters(v)
	e.programs.current().checkParameters(v, next.Parameters)
	if err := e.confirmDoubts(ctx, e.programs.current(), next.Parameters, errors.Join(v.list...)); err != nil {
		return nil, err
	}
	err = e.do(ctx, "set parameters", func(ctx context.Context) (err error) {
		waiting, err = e.managed.setParameters(ctx, next.Parameters)
		return err
	})
	return waiting, err
}

func (mc *managedConfig) setParameters(ctx context.Context, next map[string]string) ([]string, error) {
	state, err := mc.dataState()
	if err != nil {
		return nil, err
	}
	if state != ha.DataPresent { // the file is written when the data is created
		mc.params.Store(&next)
		return nil, nil
	}
	srv, err := mc.procs.Find()
	if err != nil {
		return nil, err
	}
	if srv.Astray {
		return nil, errAstray
	}
	change, err := mc.planParameters(ctx, next)
	if err != nil {
		return nil, err
	}
	var before map[string]Row
	if srv.PID != 0 && len(change.values) > 0 {
		before, _ = mc.runningSettings(ctx) // nil if the server does not answer
	}
	undo, err := mc.writeParameters(ctx, next)
	if err != nil {
		return nil, err
	}
	if len(change.values) > 0 {
		mc.crashes.Reconfigured()
		mc.log.Info("changed the server's parameters", zap.Strings("settings", slices.Sorted(maps.Keys(change.values))))
		mc.warnOfDoubts()
	}
	if srv.PID == 0 {
		return nil, nil
	}
	if len(change.values) > 0 {
		if before == nil { // the server may be crashing, and these values may be the remedy
			return nil, postmaster.Signal(srv.PID, syscall.SIGHUP)
		}
		if err := mc.proveReload(ctx, srv.PID, change, before); err != nil {
			return nil, errors.Join(err, undo(), postmaster.Signal(srv.PID, syscall.SIGHUP))
		}
	}
	waiting, err := mc.pendingRestart(ctx, srv.PID)
	if err != nil && ctx.Err() == nil {
		if _, down := mc.client.State(ctx); down != nil {
			return nil, nil // like a stopped server, it gets the parameters at its next start
		}
	}
	return waiting, err
}

// writeParameters writes the parameters to the file and makes them the engine's. It returns a function
// that reverses this.
func (mc *managedConfig) writeParameters(ctx context.Context, next map[string]string) (undo func() error, err error) {
	written, err := mc.conf.WrittenParameters()
	if err != nil {
		return nil, err
	}
	var before string
	err = mc.conf.Edit(ctx, func(f *conf.File) error {
		before = f.String()
		return mc.editParameters(f, next, written)
	})
	if err != nil {
		return nil, err
	}
	old := mc.params.Swap(&next)
	undo = func() error {
		const timeout = 5 * time.Second // the change may have failed because ctx is done
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		mc.params.Store(old)
		return errors.Join(mc.conf.RecordNames(written), mc.conf.Edit(ctx, func(f *conf.File) error {
			*f = *conf.Parse(f.Name(), before)
			return nil
		}))
	}
	if err := mc.conf.RecordParameters(mc.withDual(next)); err != nil {
		return nil, errors.Join(err, undo())
	}
	return undo, nil
}

// editParameters sets the parameters in a file, and restores the lines of those that are no longer
// configured.
func (mc *managedConfig) editParameters(f *conf.File, next map[string]string, written []string) error {
	next = mc.withDual(next)
	want, err := mc.isolatedValues(next)
	if err != nil {
		return err
	}
	gsconf.EndOverrides(f, want, written)
	gsconf.BeginOverrides(f, next, written)
	for _, name := range slices.Sorted(maps.Keys(want)) {
		f.Spell(name)
		if is, ok := f.Get(name); ok && gsconf.SameSetting(name, is.Value, want[name]) {
			continue
		}
		if err := f.Set(name, want[name]); err != nil {
			return err
		}
	}
	return nil
}
