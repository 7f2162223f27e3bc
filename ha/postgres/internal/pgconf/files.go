// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"sync/atomic"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// Options holds the part of the engine's configuration that is written to the files.
type Options struct {
	Superuser   string
	MemberRules func(tls bool) []string // pg_hba.conf rules for the manager and the members, with ssl on or off
	Access      []string                // pg_hba.conf rules for clients
	Parameters  map[string]string       // settings that override the user's files
}

// Files is the set of configuration files in a data directory.
type Files struct {
	dir         *pgdata.Dir
	log         *zap.Logger
	superuser   string
	memberRules func(tls bool) []string
	params      atomic.Pointer[map[string]string]
	access      atomic.Pointer[[]string]
}

// New returns the configuration files of dir. It does not access them.
func New(dir *pgdata.Dir, opts Options) *Files {
	cf := &Files{dir: dir, log: dir.Log, superuser: opts.Superuser, memberRules: opts.MemberRules}
	cf.params.Store(&opts.Parameters)
	cf.access.Store(&opts.Access)
	return cf
}

// Parameters returns the current parameters, which the caller must not modify.
func (cf *Files) Parameters() map[string]string { return *cf.params.Load() }

// SwapParameters replaces the parameters and returns the old ones. It writes no file.
func (cf *Files) SwapParameters(next map[string]string) map[string]string {
	return *cf.params.Swap(&next)
}

// Access returns the current pg_hba.conf rules for clients.
func (cf *Files) Access() []string { return *cf.access.Load() }

// SwapAccess replaces the rules for clients and returns the old ones. It writes no file.
func (cf *Files) SwapAccess(next []string) []string { return *cf.access.Swap(&next) }
