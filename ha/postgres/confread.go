// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// deepestInclude is the server's maximum include depth (ParseConfigFile in guc-file.l).
const deepestInclude = 10

// fileSetting returns the value of a setting from Parameters or from the user's files, following
// includes. It skips unreadable files and lines, which the server reports.
func (e *Engine) fileSetting(name string) string { return e.settingIn(name, userFiles()...) }

// settingIn is like fileSetting but reads only the given files.
func (e *Engine) settingIn(name string, files ...string) string {
	if v, given := e.parameters()[name]; given {
		return v
	}
	return e.readSetting(name, files...)
}

// readSetting is like settingIn but ignores Parameters.
func (e *Engine) readSetting(name string, files ...string) (value string) {
	var read func(path string, above []string)
	read = func(path string, above []string) {
		// Skip the managed file, which holds the Parameters of the last start.
		if path == e.path(managedFile) || len(above) > deepestInclude || slices.Contains(above, path) {
			return
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return
		}
		for line := range strings.Lines(string(text)) {
			n, v, err := parseConfLine(strings.TrimRight(line, "\n"))
			if err == nil && n == name {
				value = v
			}
			for _, file := range included(path, n, v) {
				read(file, append(above, path))
			}
		}
	}
	for _, file := range files {
		read(e.path(file), nil)
	}
	return value
}

// included returns the files that a directive includes, in the order in which the server reads
// them.
func included(from, directive, path string) (files []string) {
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
