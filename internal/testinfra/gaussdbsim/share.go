// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gaussdbsim

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/datadir"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/disk"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim/xlog"
)

// MakeVolume creates a shared volume from the database in a data directory, whose server must be
// stopped. With real servers, gs_initdb --enable-dss or a build does this. The volume is
// world-writable, because the servers may run as another user.
func MakeVolume(volume, dataDir string) error {
	data := datadir.Dir(dataDir)
	control, err := data.ReadControl()
	if err != nil {
		return err
	}
	log, err := os.ReadFile(filepath.Join(data.Path(datadir.XLogDir), xlog.FileName))
	if err != nil {
		return err
	}
	dir := disk.LogDir(volume)
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	if err := errors.Join(writeOpen(volume, nil), writeOpen(filepath.Join(dir, xlog.FileName), log)); err != nil {
		return err
	}
	l, err := xlog.Open(dir)
	if err != nil {
		return err
	}
	end := l.End()
	return errors.Join(l.Close(), disk.Change(volume, func(s *disk.State) error {
		s.Control = disk.Control{SystemID: control.SystemID, State: string(control.State), End: end.LSN, Term: end.Term}
		return nil
	}))
}

func writeOpen(name string, text []byte) error {
	const everybody fs.FileMode = 0o666
	return errors.Join(os.WriteFile(name, text, everybody), os.Chmod(name, everybody))
}
