// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsproc"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/engine/postmaster"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
	"github.com/gausskit/gausskit/internal/host/filelock"
	"github.com/gausskit/gausskit/internal/host/posix"
	"github.com/gausskit/gausskit/internal/network/sqlstate"
)

// Native sends gs_ctl's requests to a running server without using gs_ctl. To send a request, it
// writes a file in the data directory and then sends SIGUSR1. It takes the same lock and makes the
// same checks as gs_ctl. gs_ctl polls for the result once per second; Native polls every few
// milliseconds. Files are written atomically and synced before the signal. If ctx is done before
// the server has read the file, Native removes the file, because the request would otherwise take
// effect at the next, unrelated signal.
//
// Native must run on the server's machine, as its user or as root.
//
// Source: pg_ctl.cpp (do_failover, do_switchover, do_notify, do_set_run_mode), xlog.cpp
// (CheckPromoteSignal and related functions), postmaster.cpp (sigusr1_handler).
type Native struct {
	dataDir string
	client  *Client
	release release.Release
	owner   atomicfile.Owner
}

// Owner identifies the owner of files. It is a struct with the int fields UID and GID, which apply
// only if its Set field is true. The zero Owner is the user of this process.
type Owner = atomicfile.Owner

// NewNative returns a Native for the server that runs in dataDir. It uses the client to query the
// server's role. Request files are created with the given owner; the zero Owner is the user of this
// process.
func NewNative(dataDir string, client *Client, r release.Release, owner Owner) (*Native, error) {
	if err := posix.Require(); err != nil {
		return nil, fmt.Errorf("opengauss: cannot signal a server: %w", err)
	}
	if !filepath.IsAbs(dataDir) {
		return nil, fmt.Errorf("opengauss: data directory %q: want an absolute path", dataDir)
	}
	return &Native{dataDir: filepath.Clean(dataDir), client: client, release: r, owner: owner}, nil
}

// Names of the files through which requests are passed to the server.
const (
	fileTerm              = "term_file" // never removed, because a primary rereads the file whenever it is signaled
	fileFailover          = "failover"
	fileSwitchover        = "switchover"
	fileSwitchoverTimeout = "switchover_timeout"
	fileSwitchoverStatus  = "switchoverstatus"
	fileTimeout           = "timeout"
	fileFinishRedo        = "finish_redo_file"
	fileAddMember         = "addmember"
	fileRemoveMember      = "removemember"
	fileChangeRole        = "changerole"
	fileChangeRoleStatus  = "changerolestatus"
	fileSetRunMode        = "startminority"
	fileSetRunModeStatus  = "setrunmodestatus"
)

// requestFiles are the files that a server executes as commands when it finds them.
var requestFiles = [...]string{ // read-only
	fileFailover, fileSwitchover, fileSwitchoverTimeout, fileFinishRedo, "primary", "standby", "cascade_standby",
	fileAddMember, fileRemoveMember, fileChangeRole, fileSetRunMode,
}

// clearRequests removes requests that a server had not read when it exited.
func clearRequests(dataDir string) error {
	var errs []error
	for _, name := range requestFiles {
		errs = append(errs, atomicfile.Remove(filepath.Join(dataDir, name)))
	}
	return errors.Join(errs...)
}

const (
	ctlLock     = "pg_ctl.lock"
	ctlLockSize = 1024
)

// lockCtl takes gs_ctl's lock (pg_ctl.cpp: pg_ctl_lock). Closing the file releases the lock. If the
// lock is held, lockCtl returns ErrBusy instead of waiting.
func lockCtl(dataDir string, owner atomicfile.Owner, c Command) (*os.File, error) {
	f, err := posix.OpenNoFollow(filepath.Join(dataDir, ctlLock), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if owner.Set {
		err = f.Chown(owner.UID, owner.GID)
	}
	if err == nil {
		err = filelock.TryRecord(f)
	}
	if errors.Is(err, filelock.ErrHeld) {
		err = &CommandError{Command: c, ExitCode: -1, Outcome: Busy, Line: "another gs_ctl command holds " + ctlLock}
	} else if err == nil {
		err = f.Truncate(ctlLockSize)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// visit holds the state of one request to the server while the request is in progress.
type visit struct {
	n       *Native
	command Command
	pid     int
	lock    *os.File
	before  HAState
	dcf     bool
	shared  bool // the database is on shared storage
}

// enter takes the lock, finds the server and queries its role.
func (n *Native) enter(ctx context.Context, c Command) (*visit, error) {
	if err := ctx.Err(); err != nil {
		return nil, uncertain(fmt.Errorf("opengauss: %s was not run: %w", c, err))
	}
	lock, err := lockCtl(n.dataDir, n.owner, c)
	if err != nil {
		return nil, err
	}
	v := &visit{n: n, command: c, lock: lock}
	if err := v.inspect(ctx); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return v, nil
}

func (v *visit) inspect(ctx context.Context) error {
	srv, err := gsproc.Find(v.n.dataDir)
	if err != nil {
		return err
	}
	if srv.PID == 0 {
		return &CommandError{Command: v.command, ExitCode: -1, Outcome: NotRunning, Line: "no server is running in " + v.n.dataDir}
	}
	v.pid = srv.PID
	c, err := conf.Load(v.path("postgresql.conf"))
	if c == nil {
		return err
	}
	settings := c.Effective()
	v.dcf, v.shared = isOn(settings, "enable_dcf"), isOn(settings, "ss_enable_dms")
	v.before, err = v.n.client.State(ctx)
	if sqlstate.Is(err, "57P03") && isPending(v.n.dataDir) {
		v.before, err = HAState{Role: ha.RolePending}, nil
	}
	if err != nil && ctx.Err() != nil {
		return ended(ctx, "the server's role")
	}
	if err != nil {
		return v.refuse("cannot query the server's role: %v", err)
	}
	return nil
}

// isPending reports whether a running server is waiting to be assigned a role. The server rejects
// ordinary clients in that state (postmaster.cpp: ProcessStartupPacket).
func isPending(dataDir string) bool {
	s, err := readStateFile(dataDir)
	return err == nil && s.Mode == ModePending
}

// isOn reports whether a configuration turns a parameter on.
func isOn(settings conf.Settings, name string) bool {
	on, err := settings.Value(name)
	return err == nil && on.Bool() // an invalid value prevents the server from starting
}

func (v *visit) leave() { _ = v.lock.Close() } // releases the lock

func (v *visit) refuse(format string, args ...any) error {
	return &CommandError{Command: v.command, ExitCode: -1, Outcome: Refused, Line: fmt.Sprintf(format, args...)}
}

func (v *visit) path(name string) string { return filepath.Join(v.n.dataDir, name) }

// write puts a request into the data directory.
func (v *visit) write(name string, content []byte) error {
	return atomicfile.Write(v.path(name), content, 0o600, v.n.owner)
}

// signal wakes the server. It fails if the server has exited.
func (v *visit) signal() error {
	dir, err := os.Stat(v.n.dataDir)
	if err == nil && !gsproc.WorksIn(v.pid, dir) {
		err = &CommandError{Command: v.command, ExitCode: -1, Outcome: NotRunning, Line: "the server exited"}
	}
	if err != nil {
		return err
	}
	return postmaster.Signal(v.pid, posix.SIGUSR1)
}

// take removes requests that the server has not read, and reports whether there were any.
func (v *visit) take(names ...string) (unread bool, err error) {
	for _, name := range names {
		rerr := os.Remove(v.path(name))
		switch {
		case rerr == nil:
			unread = true
		case !errors.Is(rerr, fs.ErrNotExist):
			err = errors.Join(err, rerr)
		}
	}
	return unread, err
}

// writeTerm stores the term of a promotion. It is written with every request, because the server
// rereads it each time.
func (v *visit) writeTerm(term ha.Term) error {
	if term == 0 || term > maxTerm {
		return fmt.Errorf("opengauss: term %d: want 1 to %d", term, maxTerm)
	}
	return v.write(fileTerm, binary.LittleEndian.AppendUint32(nil, uint32(term)))
}

const (
	// pollInterval is the interval for polling the result of a request.
	pollInterval = 5 * time.Millisecond
	// askAgain is the interval at which gs_ctl repeats a failover request. The server drops a
	// request that arrives before it is ready.
	askAgain = time.Second
)

// await polls the role until it is one of the wanted roles. The again function, which may be nil,
// is called whenever the request must be repeated.
func (v *visit) await(ctx context.Context, again func() error, want ...ha.Role) error {
	return v.until(ctx, askAgain, again, func() (bool, error) {
		s, err := v.n.client.State(ctx)
		return err == nil && slices.Contains(want, s.Role), nil
	})
}

// until polls the done function until it returns true, and periodically calls the again function,
// which may be nil. It fails if the server exits.
func (v *visit) until(ctx context.Context, every time.Duration, again func() error, done func() (bool, error)) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	asked := time.Now()
	for {
		if is, err := done(); is || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		if again != nil && time.Since(asked) >= every {
			asked = time.Now()
			if err := again(); err != nil {
				return err
			}
		}
		if !postmaster.Alive(v.pid) {
			return &CommandError{Command: v.command, ExitCode: -1, Outcome: Failed, Line: "the server exited"}
		}
	}
}

// timedOut returns the error for a request that timed out. If the server had not read the request,
// the error reports it as withdrawn. Otherwise the outcome is unknown.
func (v *visit) timedOut(ctx context.Context, unread bool, waiting string) error {
	if unread {
		return uncertain(fmt.Errorf("opengauss: %s: the request was withdrawn because the server did not read it: %w", v.command, context.Cause(ctx)))
	}
	return ended(ctx, waiting)
}
