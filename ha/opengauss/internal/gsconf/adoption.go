// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
)

// IsUnmanaged reports whether the configuration shows that no engine has ever run the server. It
// returns false if that cannot be determined.
func (c *Files) IsUnmanaged() bool {
	loaded, err := c.Load()
	if err != nil {
		return false
	}
	// An engine puts the socket in its run directory. An earlier engine may have used a different run
	// directory.
	socketDir := loaded.Effective()["unix_socket_directory"]
	claimed, err := engine.Exists(filepath.Join(socketDir, gsdata.ClaimFile))
	return err == nil && !claimed && socketDir != c.Dir.RunDir
}

// originalRecord is the file in the run directory that holds the values which the managed settings
// had before the server was adopted.
const originalRecord = "before-adoption.conf"

// RecordOriginal saves the settings of an unmanaged server. It cannot wait for the adoption, because
// the primary may be adopted first, and then overwrites the configuration of its standbys.
func (c *Files) RecordOriginal(isManaged func(name string) bool) error {
	f, err := c.Open()
	if err != nil {
		return err
	}
	record := conf.Parse(originalRecord, "")
	for s := range f.Settings() {
		if name := strings.ToLower(s.Name); isManaged(name) {
			err = errors.Join(err, record.Set(name, s.Value))
		}
	}
	if err != nil {
		return err
	}
	return c.Dir.Write(c.Dir.RunPath(originalRecord), []byte(record.String()))
}

// Original returns the settings that RecordOriginal saved. There are none if the server was not adopted.
func (c *Files) Original() (*conf.File, error) {
	f, err := conf.Open(c.Dir.RunPath(originalRecord))
	if errors.Is(err, fs.ErrNotExist) {
		return conf.Parse(originalRecord, ""), nil
	}
	return f, err
}
