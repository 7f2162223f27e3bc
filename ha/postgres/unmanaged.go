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
func (e *Engine) IsUnmanaged() bool { return e.unmanaged() }

func (in *instance) unmanaged() bool {
	main, err := os.ReadFile(in.dir.Path("postgresql.conf"))
	if err != nil || pgconf.WithInclude(string(main)) == string(main) {
		return false
	}
	managed, err := engine.Exists(in.dir.Path(pgdata.ManagedFile))
	return err == nil && !managed
}
