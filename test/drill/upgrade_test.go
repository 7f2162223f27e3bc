// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"context"
	"errors"
	"slices"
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
	want := strings.TrimSpace(c.MustRun(c.onHost(c.spare, programs+"/postgres", "--version")))
	for _, h := range c.members() {
		if got := c.query(h, "SHOW server_version"); !strings.HasSuffix(want, ") "+got) {
			c.Fatalf("gausskit upgrade succeeded, but %s runs %s, want %s", h.Name, got, want)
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
	c.request("restart", h.Name)
}

// majorUpgrade follows docs/operate/upgrade-database.md#major-version, with a standby whose data checksums differ from the primary's.
func majorUpgrade(c *cluster) {
	e := &c.engine
	primary := c.primary()
	standbys, checksums := c.others(primary), c.query(primary, "SHOW data_checksums") == "on"
	c.setChecksums(standbys[0], !checksums)
	c.setChecksums(standbys[1], checksums)
	c.rewriteHistory()
	var resumePrepared, resumePublished func()
	c.Must(c.WithTimeout(func(ctx context.Context) error { return c.app.db.Mirror(ctx, primary.server()) }))
	c.awaitWrites()
	c.Must(c.WithTimeout(func(ctx context.Context) (err error) {
		resumePublished, err = c.app.db.SuspendMirror(ctx, primary.server())
		return err
	}))
	c.Must(c.WithTimeout(func(ctx context.Context) (err error) {
		resumePrepared, err = c.app.db.FinishPrepared(ctx, primary.server())
		return err
	}))
	args := []string{"upgrade", "--to", untidy.Major(e.nextMajor)}
	c.request(append(args, "--dry-run")...)
	c.undoUpgrade(args)
	// Just after the commit, the primary has the only copy of the new version's catalogs.
	c.operate(step{span: 14 * time.Second, weak: standbys[0]}, nil, append(args, "--reason", "new version")...)
	c.logf("%s", c.MustRun(c.command("upgrade", "--status")))
	c.checkRelease(e.nextMajor)
	c.awaitWrites()
	// PostgreSQL's manual prescribes these statements after pg_upgrade. They must not lose the publisher's backlog.
	c.query(c.primary(), "ALTER SUBSCRIPTION feed ENABLE")
	c.query(c.primary(), "ALTER SUBSCRIPTION feed REFRESH PUBLICATION WITH (copy_data = false)")
	resumePrepared()
	c.Must(c.WithTimeout(func(ctx context.Context) error { return c.app.db.ResumeMirror(ctx, c.primary().server()) }))
	resumePublished()
	c.awaitRows(2 * rowsPerSecond)
	c.Must(c.WithTimeout(func(ctx context.Context) error { return c.app.db.EndMirror(ctx, c.primary().server()) }))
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

// undoUpgrade starts a major upgrade, and undoes it as soon as it blocks writes; see
// docs/operate/upgrade-database.md#undo-an-upgrade-or-recover-from-a-failure.
func (c *cluster) undoUpgrade(args []string) {
	primary := c.primary()
	c.logf("gausskit %s, to be undone", strings.Join(args, " "))
	upgrade := c.Spawn(c.command(slices.Concat(args, []string{"--reason", "mistake", "--yes"})...), c.Path("undone.log"))
	c.Await("the shutdown of the primary's server", func() error {
		if execute(c.Context(), primary, "SELECT 1") == nil {
			return errors.New("it is running")
		}
		return nil
	})
	out, code := c.gausskit("upgrade", "--undo", "--yes")
	c.logf("gausskit upgrade --undo exits with %d: %s", code, lastLine(out))
	_ = upgrade.Wait() // it fails if the undo comes first
	c.verify()
	version := c.query(c.primary(), "SHOW server_version")
	// The command is refused if the upgrade was committed first.
	upgraded := strings.HasPrefix(version, untidy.Major(c.engine.nextMajor))
	if upgraded == (code == 0) {
		c.Fatalf("gausskit upgrade --undo exits with %d, and the primary runs version %s:\n%s", code, version, out)
	}
}
