// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// A full copy and pg_rewind both fetch all the upstream's files, including a certificate issued for
// the upstream's host name. Clients and members that use verify-full could then no longer connect.
// A member therefore preserves its own certificate and key outside the data directory.

// certificateDir holds the preserved files during a copy or rewind.
const certificateDir = "own"

// certificateFiles lists the settings that name the preserved files, with their defaults.
var certificateFiles = [...]struct { // read-only
	setting, standard string
	secret            bool // the server does not start if the file is group-readable
}{
	{"ssl_cert_file", "server.crt", false}, {"ssl_key_file", "server.key", true},
}

// certificatePath returns the path of the TLS file that a setting names, or "" if the file is
// outside the data directory.
func (cf *Files) certificatePath(setting, usual string) string {
	path := cf.Setting(setting)
	if path == "" {
		path = usual
	}
	if !filepath.IsAbs(path) {
		path = cf.dir.Path(path)
	}
	if !engine.Within(cf.dir.DataDir, path) {
		return ""
	}
	return path
}

// SaveCertificate copies the member's certificate and key to certificateDir. Files saved by an
// earlier attempt are kept, because the data directory may already contain the upstream's
// certificate.
func (cf *Files) SaveCertificate() error {
	if kept, err := engine.Exists(cf.dir.RunPath(certificateDir)); kept || err != nil {
		return err
	}
	for _, f := range certificateFiles {
		if path := cf.certificatePath(f.setting, f.standard); path != "" {
			if err := cf.copyIfExists(path, cf.dir.RunPath(filepath.Join(certificateDir, f.setting)), f.secret); err != nil {
				return err
			}
		}
	}
	return nil
}

// RestoreCertificate restores the saved certificate and key to the paths in the new configuration.
func (cf *Files) RestoreCertificate() error {
	for _, f := range certificateFiles {
		if path := cf.certificatePath(f.setting, f.standard); path != "" {
			if err := cf.copyIfExists(cf.dir.RunPath(filepath.Join(certificateDir, f.setting)), path, f.secret); err != nil {
				return err
			}
		}
	}
	return os.RemoveAll(cf.dir.RunPath(certificateDir))
}

// copyIfExists copies a file if it exists. A symbolic link is copied as a link.
func (cf *Files) copyIfExists(from, to string, secret bool) error {
	info, err := os.Lstat(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := cf.dir.MakeDir(filepath.Dir(to)); err != nil {
		return err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		target, err := os.Readlink(from)
		if err == nil {
			err = atomicfile.Remove(to)
		}
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	}
	text, err := cf.dir.ReadFile(from)
	if errors.Is(err, pgdata.ErrPermission) {
		return nil // the server could not read it either
	}
	if err != nil {
		return err
	}
	if secret {
		return atomicfile.Write(to, text, 0o600, cf.dir.Owner)
	}
	return cf.dir.WritePath(to, string(text))
}
