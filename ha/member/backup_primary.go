// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/custody"
)

// A primary that was replaced can keep running, because it cannot commit without its standbys. Its
// backup would end after the point where the cluster's WAL has left it, and could not be restored.

// localQuery runs statements on this member's server, and returns their output.
func (c *Config) localQuery(ctx context.Context, statements string) (string, error) {
	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out after %v", timeout))
	defer cancel()
	client, err := c.SQLClient(ctx, c.LocalDSN(), "-X", "-A", "-t", "-q", "-c", statements)
	if err != nil {
		return "", err
	}
	if client.SysProcAttr != nil {
		client.SysProcAttr.Setsid = true // the server's user must not get root's terminal
	}
	// The client then cancels the statement. Otherwise a commit would keep waiting for the standbys.
	client.Cancel, client.WaitDelay = func() error { return client.Process.Signal(os.Interrupt) }, time.Second
	out, err := client.Output()
	return strings.TrimSpace(string(out)), cmp.Or(context.Cause(ctx), err)
}

// runsAsPrimary reports whether this member's server responds, and is not a standby.
func (c *Config) runsAsPrimary(ctx context.Context) bool {
	answer, err := c.localQuery(ctx, "SELECT pg_catalog.pg_is_in_recovery()")
	return err == nil && answer == "f"
}

// rejoinIsHeld reports whether this member keeps data that its primary may lack. A backup of that data would
// become the cluster's newest, and a restore from it would miss all later writes.
func (c *Config) rejoinIsHeld(ctx context.Context) bool {
	if c.Engine != OpenGauss {
		_, err := os.Stat(c.DataDir + "/.") // the backup program reports a directory that it cannot enter
		return err == nil && !custody.MarksIn(c.DataDir).Allow(custody.Backup)
	}
	status, _ := c.statusInStore(ctx) // an unreachable store must not prevent backups
	return slices.ContainsFunc(status.Members, func(m ha.MemberReport) bool {
		_, held := m.Status.Warnings.Get(ha.AlarmRejoinHeld)
		return held && m.Name == c.Name
	})
}

// primaryInStore returns the cluster's primary, or this member if it was the last one. It returns "" if
// the store names neither.
func (c *Config) primaryInStore(ctx context.Context) (ha.MemberID, error) {
	status, err := c.statusInStore(ctx)
	if status.Primary == "" && status.Reign.Holder == c.Name {
		return c.Name, err
	}
	return status.Primary, err
}

func (c *Config) statusInStore(ctx context.Context) (none ha.ClusterStatus, err error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	store, err := OpenStore(c, nil)
	if err != nil {
		return none, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	return ha.NewAdmin(store, c.Cluster, string(c.Name)).Status(ctx)
}

// confirmPrimary returns an error unless the store or the synchronous standbys confirm that this member's
// server has not been replaced.
func (c *Config) confirmPrimary(ctx context.Context, warnings io.Writer) error {
	switch primary, err := c.primaryInStore(ctx); {
	case err == nil && primary == c.Name:
		return nil
	case err == nil && primary != "":
		return fmt.Errorf("%s has been replaced as the primary by %s", c.Name, primary)
	case c.Engine == OpenGauss:
		_, err := fmt.Fprintf(warnings, "warning: the store does not confirm that %s is still the primary\n", c.Name)
		return err
	}
	const commit = "BEGIN READ WRITE; SET LOCAL synchronous_commit = on; SELECT pg_catalog.pg_logical_emit_message(true, 'gausskit', ''); COMMIT"
	if _, err := c.localQuery(ctx, commit); err != nil {
		// The cause is not wrapped, because a timeout would read as a backup that may still complete.
		return fmt.Errorf("%s may have been replaced as the primary: the store does not confirm its role, and a commit failed: %s", c.Name, err.Error())
	}
	return nil
}
