// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/internal/engine"
)

// Permissions that are removed before a start.
const (
	surplusPrivate fs.FileMode = 0o077 // keys, the password file, and data without group access
	surplusShared  fs.FileMode = 0o027 // data that the group may read (initdb --allow-group-access)
	surplusWrite   fs.FileMode = 0o022 // the run directory: clients may have been given access to the socket
)

func (e *Engine) restricter() engine.Restricter {
	return engine.Restricter{UID: e.owner.UID, Log: e.log}
}

// repairPermissions removes the permissions for which the server or libpq would refuse
// the data directory or a private key.
func (e *Engine) repairPermissions() error {
	r := e.restricter()
	surplus := surplusPrivate
	if e.groupReads() {
		surplus = surplusShared
	}
	if err := errors.Join(r.Tree(e.cfg.DataDir, surplus), r.Tree(e.cfg.RunDir, surplusWrite)); err != nil {
		return fmt.Errorf("%w: %w", ErrPermission, err)
	}
	serverKey := e.fileSetting("ssl_key_file")
	if serverKey == "" {
		serverKey = "server.key"
	}
	for _, key := range []string{serverKey, e.cfg.Replication.Params["sslkey"]} {
		if key == "" {
			continue
		}
		if !filepath.IsAbs(key) {
			key = e.path(key)
		}
		if err := r.File(key, surplusPrivate); err != nil {
			e.log.Warn(err.Error()) // the key may be unused; if not, the server names it
		}
	}
	return nil
}

// groupReads reports whether the group's read access to the data has to be kept: the
// server accepts the directory's mode, or the access extends to what is in it.
func (e *Engine) groupReads() bool {
	if top, err := os.Stat(e.cfg.DataDir); err == nil && top.Mode().Perm()&surplusShared == 0 {
		return true
	}
	base, err := os.Stat(e.path("base"))
	return err == nil && base.Mode().Perm()&0o050 == 0o050
}
