// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/host/privilege"
)

// Lock waits until no other process of this host changes the repository.
func (m *Member) Lock(ctx context.Context, out io.Writer) (io.Closer, error) {
	account, err := m.Host.Account()
	if err != nil {
		return nil, err
	}
	var f *os.File
	err = privilege.In(m.RunDir, account.Owner, func() (err error) {
		f, _, err = engine.OpenLog(filepath.Join(m.RunDir, "backup.lock"), account.Owner)
		return err
	})
	if err != nil {
		return nil, err
	}
	if filelock.Try(f) == nil {
		return f, nil
	}
	fmt.Fprintln(out, "waiting for the backup or the check of the repository that is running on this host")
	if err := filelock.Wait(ctx, f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// RemoveStaged frees the space that a killed backup or restore has used on its way to or from a bucket.
func (m *Member) RemoveStaged(ctx context.Context) error {
	if left := (repository.Setup{Staging: m.staging()}); !left.HasStaged() {
		return nil
	}
	lock, err := m.Lock(ctx, io.Discard)
	if err != nil {
		return err
	}
	defer lock.Close()
	s, err := m.Own().Open(ctx)
	if err != nil {
		return err
	}
	return s.RemoveStaged(ctx)
}
