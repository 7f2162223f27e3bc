// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"sync/atomic"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsconf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
)

// managedConfig computes, checks and writes the files that a server reads at startup: the engine's part
// of postgresql.conf and pg_hba.conf, and the connection lock. It opens no session, so its callers
// reload the server.
type managedConfig struct {
	cfg      Config
	user     string // see Engine.user
	programs *programs
	dir      *gsdata.Dir
	conf     *gsconf.Files

	params atomic.Pointer[map[string]string] // see parameters
	access atomic.Pointer[[]string]          // see accessRules

	// These watch the running server for settings that differ from the written ones.
	assumed *assumptions
	keep    *keeper
}
