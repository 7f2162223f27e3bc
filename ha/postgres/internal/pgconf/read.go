// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgconf

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/postgres/internal/pgdata"
)

// MainFile is the server's main configuration file.
const MainFile = "postgresql.conf"

// AutoFile is written by ALTER SYSTEM. It is read last, so it overrides the managed file.
const AutoFile = "postgresql.auto.conf"

// userFiles returns the configuration files that belong to the user.
func userFiles() []string { return []string{MainFile, AutoFile} }

// maxIncludeDepth is the server's maximum include depth (ParseConfigFile in guc-file.l).
const maxIncludeDepth = 10

// Setting returns the value of a setting from Parameters or from the user's files, following
// includes. It skips unreadable files and lines, which the server reports.
func (cf *Files) Setting(name string) string { return cf.settingIn(name, userFiles()...) }

// settingIn is like Setting but reads only the given files.
func (cf *Files) settingIn(name string, files ...string) string {
	if v, given := cf.Parameters()[name]; given {
		return v
	}
	return cf.readSetting(name, files...)
}

// readSetting is like settingIn but ignores Parameters.
func (cf *Files) readSetting(name string, files ...string) (value string) {
	cf.eachSetting(files, func(n, v string) {
		if n == name {
			value = v
		}
	})
	return value
}

// Effective returns the settings that a server would read if the managed file held the given ones.
func (cf *Files) Effective(managed map[string]string) map[string]string {
	all := map[string]string{}
	set := func(name, value string) {
		if !strings.HasPrefix(name, "include") {
			all[name] = value
		}
	}
	cf.eachSetting([]string{MainFile}, set)
	maps.Copy(all, managed)
	cf.eachSetting([]string{AutoFile}, set)
	return all
}

// Written returns the settings that a server would read now.
func (cf *Files) Written() (map[string]string, error) {
	text, err := os.ReadFile(cf.dir.Path(pgdata.ManagedFile))
	if err != nil {
		return nil, err
	}
	managed, err := Parse(string(text))
	return cf.Effective(managed), err
}

// eachSetting visits the settings and directives of the user's files, in the order in which the server
// reads them.
func (cf *Files) eachSetting(files []string, visit func(name, value string)) {
	var read func(path string, above []string)
	read = func(path string, above []string) {
		// Skip the managed file, which holds the Parameters of the last start.
		if path == cf.dir.Path(pgdata.ManagedFile) || len(above) > maxIncludeDepth || slices.Contains(above, path) {
			return
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return
		}
		for line := range strings.Lines(string(text)) {
			n, v, err := parseLine(strings.TrimRight(line, "\n"))
			if err == nil && n != "" {
				visit(n, v)
			}
			for _, file := range included(path, n, v) {
				read(file, append(above, path))
			}
		}
	}
	for _, file := range files {
		read(cf.dir.Path(file), nil)
	}
}

// AutoSetting returns the value of a setting in postgresql.auto.conf.
func (cf *Files) AutoSetting(name string) string { return cf.readSetting(name, AutoFile) }

// included returns the files that a directive includes, in the order in which the server reads
// them.
func included(from, directive, path string) (files []string) {
	if !strings.HasPrefix(directive, "include") {
		return nil
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(filepath.Dir(from), path)
	}
	switch directive {
	case "include", "include_if_exists":
		return []string{filepath.Clean(path)}
	case "include_dir":
		entries, _ := os.ReadDir(path)
		for _, entry := range entries {
			if name := entry.Name(); strings.HasSuffix(name, ".conf") && !strings.HasPrefix(name, ".") {
				files = append(files, filepath.Join(path, name))
			}
		}
	}
	return files
}
