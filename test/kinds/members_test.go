// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"os"
	"path/filepath"
	"syscall"
)

const membersPage = "operate/members.md"

// hasOwnCopy selects the clusters whose standbys have a copy of the database.
func hasOwnCopy(c *cluster) bool { return hasStandby(c) && !c.is(pool) }

func (c *cluster) replaceHost() {
	h := c.standbys()[0]
	c.retire(h)
	c.addEmpty(h)
}

func (c *cluster) removeAndAdd() {
	primary, h := c.primary(), c.standbys()[0]
	c.retire(h)
	remove := c.printed(membersPage, "gausskit remove m3", "m3", h.Name)
	if _, code := c.try(primary, remove...); code != 0 {
		c.wantOnPage(membersPage, "If it asks for `--force`")
		c.run(primary, append(remove, "--force")...)
	}
	c.addEmpty(h)
}

// retire stops a member, and erases its disk.
func (c *cluster) retire(h *host) {
	c.Stop(syscall.SIGTERM, h.Host)
	c.powerOff(h)
	entries, err := os.ReadDir(h.Dir)
	c.Must(err)
	for _, entry := range entries {
		c.Must(os.RemoveAll(filepath.Join(h.Dir, entry.Name())))
	}
	if c.IsOpenGauss() {
		c.FormatVolumes(h.Host)
	}
	c.syncDisks()
}

func (c *cluster) addEmpty(h *host) {
	c.asPrinted(h, membersPage, "gausskit member --check")
	c.start(h)
}
