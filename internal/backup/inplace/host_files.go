// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/backup/setaside"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// HostFiles implements [Files].
type HostFiles struct{ setaside.Host }

// SaveJournal implements [Files].
func (f HostFiles) SaveJournal(j Journal) error {
	text, err := json.Marshal(j)
	if err != nil {
		return err
	}
	return privilege.In(f.RunDir, f.Owner, func() error {
		return atomicfile.Write(filepath.Join(f.RunDir, JournalName), append(text, '\n'), 0o600, f.Owner)
	})
}

// Move implements [Files].
func (f HostFiles) Move(ctx context.Context, undo string, begin func(id string) error) error {
	_, err := f.Run(ctx, undo, func(p *setaside.Plan) error {
		if p.Undoes != undo {
			return fmt.Errorf("an interrupted gausskit set-aside is bringing back %s; run that command again", p.Undoes)
		}
		return begin(p.ID)
	})
	return err
}
