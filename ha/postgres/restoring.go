// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"context"
	"errors"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/postmaster"
)

// With restore_command, recovery asks the archive for more WAL before it ends, and for
// the histories of newer timelines, one call after the other. The server waits for each
// however long it takes, and ends when somebody ends the command. An archive that hangs,
// often together with the primary that was lost, would so keep everybody from writing.

// errRestoreHangs: the archive does not answer a standby that is to become primary.
var errRestoreHangs = errors.New("restore_command does not return")

// restoring watches the command that the process which applies WAL has started.
type restoring struct {
	startup int    // that process; 0 when it is not known
	command string // process ids of its children
	since   time.Time
}

// hangs reports whether the same command runs for long. An archive that lacks a file
// says so sooner, and one that has it gives a segment in that time. To start again costs
// time, too: all WAL since the last checkpoint is applied once more.
func (r *restoring) hangs() bool {
	const long = 10 * time.Second
	pid := strconv.Itoa(r.startup)
	children, err := os.ReadFile("/proc/" + pid + "/task/" + pid + "/children")
	now := strings.TrimSpace(string(children))
	if r.startup == 0 || err != nil || now == "" {
		r.command = ""
		return false
	}
	if now != r.command {
		r.command, r.since = now, time.Now()
	}
	return time.Since(r.since) > long
}

// doWithoutArchive starts a standby again that asks no archive, and applies what it has.
// It may have been told to become primary. As long as it waits for the archive it is
// none, and stays none when the process that waits is held: what it would acknowledge
// later is not to be ended.
func (e *Engine) doWithoutArchive(ctx context.Context, archive *restoring) error {
	if err := postmaster.Signal(archive.startup, syscall.SIGSTOP); err != nil {
		return err
	}
	if !archive.hangs() { // it has returned in this moment
		return postmaster.Signal(archive.startup, syscall.SIGCONT)
	}
	e.log.Warn("restore_command is blocking the promotion; restarting the standby without it")
	if err := e.stop(ctx, ha.StopKill); err != nil {
		return err
	}
	return e.withRoom(ctx, func() error {
		return e.launch(ctx, duty{Sync: guardNames}, ha.StartStandby, "-c", "restore_command=")
	})
}
