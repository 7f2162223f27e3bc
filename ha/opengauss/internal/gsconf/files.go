// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gsconf

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
)

// Files are the configuration files in a data directory.
type Files struct{ Dir *gsdata.Dir }

// Path returns the path of postgresql.conf.
func (c *Files) Path() string { return c.Dir.Path(gsdata.ConfFile) }

// ApplicationName returns the application name that the server was started with. It reads the
// configuration file, because the engine restarts the server whenever it changes that name.
func (c *Files) ApplicationName() (name string, known bool) {
	f, err := conf.Open(c.Path())
	if err != nil {
		return "", false
	}
	s, _ := f.Get("application_name")
	return s.Value, true
}

// CollectorFile returns the newest file in log_directory if the server wrote to it within the last
// minute, and "" otherwise.
func (c *Files) CollectorFile() string { return c.NewestCollectorFile(time.Now().Add(-time.Minute)) }

// NewestCollectorFile returns the collector's file that was written last, or "" if none was written after a time.
func (c *Files) NewestCollectorFile(latest time.Time) (newest string) {
	loaded, _ := conf.Load(c.Path())
	if loaded == nil {
		return ""
	}
	dir := cmp.Or(loaded.Effective()["log_directory"], "pg_log")
	if !filepath.IsAbs(dir) {
		dir = c.Dir.Path(dir)
	}
	entries, _ := os.ReadDir(dir) // the collector may be off
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() && info.ModTime().After(latest) {
			newest, latest = filepath.Join(dir, entry.Name()), info.ModTime()
		}
	}
	return newest
}

// WithIncludes loads the configuration that would result if the file were saved.
func WithIncludes(f *conf.File) (*conf.Config, error) {
	return conf.LoadFunc(f.Name(), func(path string) ([]byte, error) {
		if path == f.Name() {
			return []byte(f.String()), nil
		}
		return os.ReadFile(path)
	})
}

// Sample returns the sample file that gs_initdb of the installation in home starts from. Only the
// comments are of interest: the returned file sets no parameter. The names are the parameters that
// the sample had set.
func Sample(home string) (f *conf.File, names []string) {
	text, err := os.ReadFile(filepath.Join(home, "share", "postgresql", "postgresql.conf.sample"))
	if err != nil {
		text = nil
	}
	f = conf.Parse(gsdata.ConfFile, string(text))
	for s := range f.Settings() {
		names = append(names, s.Name)
	}
	for _, name := range names {
		f.Unset(name)
	}
	return f, names
}

// Open reads postgresql.conf without the files that it includes.
func (c *Files) Open() (*conf.File, error) { return conf.Open(c.Path()) }

// Load reads postgresql.conf and the files that it includes; see [conf.Load].
func (c *Files) Load() (*conf.Config, error) { return conf.Load(c.Path()) }

// Edit changes postgresql.conf under the server's lock; see [conf.Edit]. It refuses a file that has lost its content,
// because a change would hide that loss from the next start, which restores the file.
func (c *Files) Edit(ctx context.Context, edit func(*conf.File) error) error {
	return conf.Edit(ctx, c.Path(), func(f *conf.File) error {
		if _, err := os.Stat(c.Dir.RunPath(gsdata.StartedConf)); err == nil && f.String() == "" {
			return fmt.Errorf("%w: %s is empty", conf.ErrChanged, c.Path())
		}
		return edit(f)
	})
}
