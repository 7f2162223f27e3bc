// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"path/filepath"
	"strings"
)

// runDir returns server.runDir or its default.
func (c *Config) runDir() string { return cmp.Or(c.Server.RunDir, filepath.Clean(c.DataDir)+".run") }

// runDirWarnings warns if the run directory is below /run. That is the usual place for a socket, but
// the run directory also holds state that must survive a reboot.
func (c *Config) runDirWarnings() []*Problem {
	if dir := strings.TrimPrefix(filepath.Clean(c.Server.RunDir), "/var"); !strings.HasPrefix(dir+"/", "/run/") {
		return nil
	}
	return []*Problem{c.origin.problem("server.runDir",
		"a reboot empties %s, so this member would lose its saved state, such as its copy of the cluster's records; use a directory on a disk", c.Server.RunDir)}
}
