// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"os"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
)

// IsUnmanaged reports whether the data directory has never been managed by an Engine, judging by
// its configuration files. It returns false if that cannot be determined.
func (e *Engine) IsUnmanaged() bool {
	main, err := os.ReadFile(e.dir.Path("postgresql.conf"))
	if err != nil || pgconf.WithInclude(string(main)) == string(main) {
		return false
	}
	managed, err := engine.Exists(e.dir.Path(pgdata.ManagedFile))
	return err == nil && !managed
}
