// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"maps"

	"github.com/gausskit/gausskit/ha"
)

// On shared storage the engine has settings and rules of its own only for Config.OtherCluster. Otherwise it writes those
// that it is given, and leaves the files alone while there are none.

// sharedMode is set in the instance of a SharedEngine.
type sharedMode struct {
	listen   string                 // Config.Listen, without its default
	dual     map[string]string      // the parameters for Config.OtherCluster
	systemID func() (uint64, error) // SharedConfig.SystemID
}

// withDual adds the parameters for another cluster on shared storage, if there is one.
func (in *instance) withDual(parameters map[string]string) map[string]string {
	if in.shared == nil || len(in.shared.dual) == 0 {
		return parameters
	}
	all := maps.Clone(in.shared.dual)
	maps.Copy(all, parameters)
	return all
}

// values returns the settings to write for the given parameters.
func (s *sharedMode) values(parameters map[string]string) map[string]string {
	values := map[string]string{}
	maps.Copy(values, parameters)
	if s.listen != "" {
		values[listenParameter] = s.listen
	}
	return values
}

// dataState returns the state of the files in which the engine writes parameters and rules.
func (in *instance) dataState() (ha.DataState, error) {
	if in.shared == nil {
		return in.dir.State()
	}
	return in.dir.SharedState()
}

// SetParameters is like [Engine.SetParameters].
func (e *SharedEngine) SetParameters(ctx context.Context, parameters map[string]string) (waiting []string, err error) {
	if len(parameters) == 0 && !e.hasParameters() {
		return nil, nil
	}
	return e.db.SetParameters(ctx, parameters)
}

// SetAccess is like [Engine.SetAccess].
func (e *SharedEngine) SetAccess(ctx context.Context, rules []string) error {
	if len(rules) == 0 && !e.hasRules() {
		return nil
	}
	return e.db.SetAccess(ctx, rules)
}

// Review is like [Engine.Review].
func (e *SharedEngine) Review(ctx context.Context, parameters map[string]string, rules, changed []string) (restart []string, err error) {
	return e.db.Review(ctx, parameters, rules, changed)
}

// hasParameters reports whether there are parameters to write or to remove.
func (e *SharedEngine) hasParameters() bool {
	written, err := e.db.conf.WrittenParameters()
	return err != nil || len(written) > 0 || len(e.db.shared.values(e.db.withDual(e.db.managed.parameters()))) > 0
}

// hasRules reports whether there are rules to write or to remove.
func (e *SharedEngine) hasRules() bool {
	return len(e.db.managed.accessRules()) > 0 || len(e.db.shared.dual) > 0 || e.db.conf.HasClientRules() || e.db.conf.HasMemberRules(e.db.user())
}

// writeSettings writes the parameters and the rules before a start.
func (e *SharedEngine) writeSettings(ctx context.Context) error {
	if e.hasParameters() {
		if _, err := e.db.managed.writeParameters(ctx, e.db.managed.parameters()); err != nil {
			return err
		}
	}
	if !e.hasRules() {
		return nil
	}
	return e.db.managed.admit(ctx, false)
}

// observeRestart reports parameters that wait for a restart. It skips a server in a reform, whose queries block.
func (e *SharedEngine) observeRestart(ctx context.Context, pid int, o *ha.Observation) {
	if !o.Writable && !o.Streaming {
		return
	}
	names, _ := e.db.managed.pendingRestart(ctx, pid) // the next observation repeats a failed query
	o.PendingRestart = len(names) > 0
}
