// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package drill

import (
	"context"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/testinfra/untidy"
)

// install points a member at other programs. Its server keeps running.
func (c *cluster) install(h *host, programs string) {
	if h.programs != programs {
		h.programs = programs
		c.restartManager(h)
		c.awaitManager(h)
		c.awaitHealthy()
	}
}

// checkRelease checks that every member runs the release in a directory.
func (c *cluster) checkRelease(programs string) {
	c.Helper()
	c.awaitHealthy()
	want := strings.TrimSpace(c.run(c.onHost(c.spare, programs+"/postgres", "--version")))
	for _, h := range c.members() {
		if got := c.query(h, "SHOW server_version"); !strings.HasSuffix(want, ") "+got) {
			c.Fatalf("gausskit upgrade succeeded, but %s runs %s, want %s", h.name, got, want)
		}
	}
}

// minorUpgrade follows docs/operate/upgrade-database.md#minor-release. It moves all members to the release that the primary does
// not run, which may be a downgrade, and then returns one standby to the other release.
func minorUpgrade(c *cluster) {
	to, other := c.engine.programs, c.engine.olderMinor
	if c.primary().programs == to {
		to, other = other, to
	}
	for _, h := range c.members() {
		c.install(h, to)
	}
	c.operate(step{span: 6 * time.Second}, nil, "upgrade", "--reason", "security fixes")
	c.checkRelease(to)
	c.awaitWrites()
	h := c.others(c.primary())[0]
	c.install(h, other)
	c.request("restart", h.name)
}

// majorUpgrade follows docs/operate/upgrade-database.md#major-version, with a standby whose data checksums differ from the primary's.
func majorUpgrade(c *cluster) {
	e := &c.engine
	primary := c.primary()
	standbys, checksums := c.others(primary), c.query(primary, "SHOW data_checksums") == "on"
	c.setChecksums(standbys[0], !checksums)
	c.setChecksums(standbys[1], checksums)
	c.rewriteHistory()
	var resume func()
	c.must(c.withTimeout(func(ctx context.Context) (err error) {
		resume, err = c.app.db.FinishPrepared(ctx, primary.server())
		return err
	}))
	defer resume()
	args := []string{"upgrade", "--to", untidy.Major(e.nextMajor)}
	c.request(append(args, "--dry-run")...)
	// Just after the commit, the primary has the only copy of the new version's catalogs.
	c.operate(step{span: 20 * time.Second, weak: standbys[0]}, nil, append(args, "--reason", "new version")...)
	c.logf("%s", c.run(c.command("upgrade", "--status")))
	c.checkRelease(e.nextMajor)
	c.awaitWrites()
	// PostgreSQL's manual prescribes these statements after pg_upgrade. They must not lose the publisher's backlog.
	c.query(c.primary(), "ALTER SUBSCRIPTION feed ENABLE")
	c.query(c.primary(), "ALTER SUBSCRIPTION feed REFRESH PUBLICATION WITH (copy_data = false)")
	resume()
	c.verify()

	e.programs, e.olderMinor, e.nextMajor = e.nextMajor, e.nextMajor, ""
	for _, h := range c.hosts {
		if !h.member {
			h.programs = e.programs
		}
		c.install(h, e.programs)
	}
	c.backUp()
	cutOffPrimary(c)
}
