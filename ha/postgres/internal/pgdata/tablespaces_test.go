// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgdata

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestCheckOwnTablespaces(t *testing.T) {
	for name, c := range map[string]struct {
		location, entry string
		want            error
	}{
		"only this database":                     {"space", "PG_15_202209061", nil},
		"root of a file system":                  {"space", lostFound, nil},
		"name that extends the data directory's": {"data2", "PG_15_202209061", nil},
		"stray file":                             {"space", "export.dump", ErrUnfitTablespace},
		"another major version":                  {"space", "PG_18_202506291", ErrUnfitTablespace},
		"inside the data directory":              {"data/space", "PG_15_202209061", ErrUnfitTablespace},
	} {
		base := t.TempDir()
		d, space := &Dir{DataDir: filepath.Join(base, "data")}, filepath.Join(base, c.location)
		err := errors.Join(os.MkdirAll(d.Path("pg_tblspc"), 0o700), os.MkdirAll(filepath.Join(space, c.entry), 0o700), os.Symlink(space, d.Path("pg_tblspc/16384")))
		if err != nil {
			t.Fatal(err)
		}
		if err := d.CheckOwnTablespaces([]string{space}, 15); !errors.Is(err, c.want) {
			t.Errorf("%s: CheckOwnTablespaces = %v, want %v", name, err, c.want)
		}
	}
}
