// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// deepestInclude is how deep the server follows includes (ParseConfigFile in guc-file.l).
const deepestInclude = 10

// fileSetting is what Parameters or the user's files say of a setting, with those that they
// include. A file or a line that cannot be read is the server's business.
func (e *Engine) fileSetting(name string) string { return e.settingIn(name, userFiles()...) }

// settingIn is fileSetting for some of the files.
func (e *Engine) settingIn(name string, files ...string) string {
	if v, given := e.parameters()[name]; given {
		return v
	}
	return e.readSetting(name, files...)
}

// readSetting is settingIn without Parameters.
func (e *Engine) readSetting(name string, files ...string) (value string) {
	var read func(path string, above []string)
	read = func(path string, above []string) {
		// Our own file has Parameters as they were at the last start.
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

// included are the files that a line of a file includes, in the server's order.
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
