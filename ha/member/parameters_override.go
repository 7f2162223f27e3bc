// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
)

// parameterOverrides holds the values with which parts override the server's parameters. Each has one writer.
type parameterOverrides struct {
	readOnly atomic.Bool  // from readOnlyGuard: a volume is below Disk.ReadOnly
	walLimit atomic.Int64 // from walLimiter, in bytes; 0 if there is enough space
}

// serverControl lets a part change the server's configuration between reloads.
type serverControl struct {
	reloads  *sync.Mutex
	inCharge func() bool // false while another HA tool owns the server's files
	// writeParameters writes the current parameters with their overrides, and returns those that need a restart.
	// The caller must hold reloads.
	writeParameters func(context.Context) (waiting []string, err error)
}

func (m *Member) writeParameters(ctx context.Context) (waiting []string, err error) {
	return m.parameters.SetParameters(ctx, m.Config().ownParameters())
}

// SetParameters overrides the parameters for backupRepository, and while a volume is short of space.
func (e reviewingEngine) SetParameters(ctx context.Context, parameters map[string]string) ([]string, error) {
	parameters = withWALLimit(parameters, e.member.overrides.walLimit.Load())
	parameters = e.member.Config().backups().WithArchiving(parameters)
	if !e.member.overrides.readOnly.Load() {
		return e.Engine.SetParameters(ctx, parameters)
	}
	overridden := map[string]string{readOnlyParameter: "on"}
	for name, value := range parameters {
		if !strings.EqualFold(name, readOnlyParameter) {
			overridden[name] = value
		}
	}
	return e.Engine.SetParameters(ctx, overridden)
}
