// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package reuse

import (
	"os"
	"path/filepath"
	"strings"
)

// Workspace returns the environment entry with which go reuses the root module's compiled packages
// in another module, given by its directory below root. See .ci/go.work.
func Workspace(root, module string) string {
	if file, err := filepath.Abs(filepath.Join(root, ".ci", "go.work")); err == nil {
		if text, err := os.ReadFile(file); err == nil && strings.Contains(string(text), "\t../"+module+"\n") {
			return "GOWORK=" + file
		}
	}
	return "GOWORK=off"
}
