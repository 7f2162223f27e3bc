// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package repository

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/internal/engine"
)

// CreateTablespaces creates the missing directories of a backup's tablespaces, as the server's user. The tool would do
// that too, but cannot create one beside the data directory while [engine.ConfineVariable] is on.
func (s Setup) CreateTablespaces(ctx context.Context, archive, backup string) error {
	list := pgBackRest{s}.tablespaceLocations
	if s.Gauss {
		list = s.gaussTablespaceLocations
	}
	locations, err := list(ctx, archive, backup)
	if err != nil {
		return fmt.Errorf("cannot list the tablespaces of the backup %s: %w", backup, err)
	}
	for _, dir := range locations {
		if !filepath.IsAbs(dir) || engine.Within(s.DataDir, dir) {
			continue
		}
		if _, err := s.shell(ctx, shortTimeout, `umask 077; mkdir -p "$1"`, dir); err != nil {
			return fmt.Errorf("cannot create the tablespace directory %s; create it on every host, for the server's user: %w", dir, err)
		}
	}
	return nil
}

func (p pgBackRest) tablespaceLocations(ctx context.Context, archive, backup string) (dirs []string, err error) {
	out, err := p.run(ctx, shortTimeout, p.command("--stanza="+archive, "--set="+backup, "--output=json", "info"))
	if err != nil {
		return nil, err
	}
	var stanzas []struct {
		Backup []struct {
			Tablespace []struct{ Destination string } // only of the selected backup
		}
	}
	if err := json.Unmarshal(out, &stanzas); err != nil {
		return nil, fmt.Errorf("cannot parse the output of pgbackrest info: %w", err)
	}
	for _, s := range stanzas {
		for _, b := range s.Backup {
			for _, t := range b.Tablespace {
				dirs = append(dirs, t.Destination)
			}
		}
	}
	return dirs, nil
}

func (s Setup) gaussTablespaceLocations(ctx context.Context, archive, backup string) (dirs []string, err error) {
	read := probackup{s}.tablespaceMap
	if s.NeedsRclone() {
		read = gaussBucket{s}.tablespaceMap
	}
	text, err := read(ctx, archive, backup)
	for line := range strings.Lines(text) {
		if _, location, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); relativeLocation(location) == "" {
			dirs = append(dirs, location)
		}
	}
	return dirs, err
}
