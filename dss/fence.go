// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/host/wait"
)

// ErrNotFenced is matched by every [FenceError]. It means that the instance may still be able to
// write.
var ErrNotFenced = errors.New("dss: cannot confirm that the instance is fenced")

// DefaultFenceInterval is the pause between two attempts of [Cmd.Fence].
const DefaultFenceInterval = 500 * time.Millisecond

// FenceOptions configures [Cmd.Fence]. The zero value is recommended.
type FenceOptions struct {
	Interval time.Duration // pause between attempts; 0 means DefaultFenceInterval
	// EntryVolumesOnly verifies fencing using only the result of "dsscmd inq_reg", as the openGauss
	// cluster manager (CM) does. That result covers only the entry volumes and does not show whether
	// a reservation is held. Use it for volumes on which "inq -t reg" does not work
	// (DISK_TYPE=VTABLE).
	EntryVolumesOnly bool
}

// Fenced is the evidence that an instance is fenced.
type Fenced struct {
	Victim       int
	Attempts     int
	Elapsed      time.Duration
	Registration Registration
	Volumes      []Reservation // the reservation of each volume; nil if EntryVolumesOnly is set
}

// FenceError reports that fencing could not be verified. It holds the results of the last attempt
// that was not interrupted. Fencing may nevertheless have taken effect on some or all volumes.
type FenceError struct {
	Victim   int
	Attempts int
	Elapsed  time.Duration
	// Kicked indicates that "dsscmd kickh" succeeded at least once. This does not prove that the
	// instance is fenced.
	Kicked       bool
	KickErr      error         // error of the last kickh
	Registration *Registration // the last result of inq_reg; nil if there was none
	RegErr       error         // error of the last inq_reg
	Volumes      []Reservation // the last result of "inq -t reg"; nil if there was none
	VolumesErr   error         // error of the last "inq -t reg"
	Reason       string        // why fencing could not be verified
	Err          error         // why retrying stopped: the context's error, or a permanent error
}

// Error returns the reason and the underlying errors.
func (e *FenceError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: instance %d, after %d attempts in %s: %s", ErrNotFenced, e.Victim, e.Attempts, e.Elapsed.Round(time.Millisecond), e.Reason)
	for _, err := range e.Unwrap() {
		b.WriteString("; " + strings.TrimPrefix(err.Error(), "dss: "))
	}
	return b.String()
}

// Is makes every FenceError match [ErrNotFenced].
func (e *FenceError) Is(target error) bool { return target == ErrNotFenced }

// Unwrap returns the underlying errors.
func (e *FenceError) Unwrap() []error {
	return slices.DeleteFunc([]error{e.KickErr, e.RegErr, e.VolumesErr, e.Err}, func(err error) bool { return err == nil })
}

// Fence revokes another instance's write access and verifies the result. It runs kickh, checks with
// inq_reg that the instance is not registered on any entry volume, and checks with "inq -t reg"
// that no volume has its key and that every volume is reserved by another instance. The reservation
// is what blocks unregistered instances; without one, an instance can write even without a key.
//
// Fence retries until one attempt verifies all of this, ctx is done, or a permanent error occurs,
// so ctx should have a deadline. The error is a [*FenceError].
//
// The fence is not permanent. Running reghl on the victim's host removes the fence, and
// dss_contrl.sh runs reghl when it starts a server. Prevent the victim from rejoining until it has
// been cleaned. Volumes that are plain files have no reservations and cannot be fenced.
func (c Cmd) Fence(ctx context.Context, victim int, opts FenceOptions) (Fenced, error) {
	f := fencing{cmd: c, opts: opts, start: time.Now(), err: FenceError{Victim: victim}}
	if err := f.possible(); err != nil {
		f.err.Reason = "nothing was done"
		return Fenced{}, f.fail(err)
	}
	interval := opts.Interval
	if interval <= 0 {
		interval = DefaultFenceInterval
	}
	for {
		before := f.err
		if f.attempt(ctx) {
			return Fenced{victim, f.err.Attempts, time.Since(f.start), *f.err.Registration, f.err.Volumes}, nil
		}
		if ctx.Err() != nil && before.Attempts > 0 {
			// This attempt was interrupted, so the previous one has more useful observations.
			before.Attempts, before.Kicked = f.err.Attempts, f.err.Kicked
			f.err = before
			return Fenced{}, f.fail(context.Cause(ctx))
		}
		if err := f.permanent(); err != nil {
			return Fenced{}, f.fail(err)
		}
		if !wait.For(ctx, interval) {
			return Fenced{}, f.fail(context.Cause(ctx))
		}
	}
}

type fencing struct {
	cmd   Cmd
	opts  FenceOptions
	start time.Time
	self  int        // ID of the local instance; -1 if unknown
	err   FenceError // the results collected so far
}

// possible returns an error if kickh would reject the request or could not be started.
func (f *fencing) possible() error {
	if err := f.cmd.Validate(); err != nil {
		return err
	}
	if _, err := instanceArg("fence", f.err.Victim); err != nil {
		return err
	}
	inst, err := OpenInst(InstPath(f.cmd.Home))
	if err != nil {
		return err
	}
	if f.self, err = inst.InstanceID(); err != nil {
		return err
	}
	if f.self == f.err.Victim {
		return NewError("fence", "instance "+itoa(f.self), CodeFence, "an instance cannot fence itself")
	}
	return nil
}

func (f *fencing) fail(err error) error {
	f.err.Err, f.err.Elapsed = err, time.Since(f.start)
	if f.err.KickErr == err { // avoid reporting it twice
		f.err.Err = nil
	}
	return &f.err
}

// attempt runs kickh once and verifies the result. It returns true if fencing is confirmed.
// Otherwise it records the reason in f.err.
func (f *fencing) attempt(ctx context.Context) bool {
	e := &f.err
	e.Attempts++
	e.Registration = nil
	e.RegErr = nil
	e.Volumes = nil
	e.VolumesErr = nil
	e.KickErr = f.cmd.Kick(ctx, e.Victim)
	if e.KickErr == nil {
		e.Kicked = true
	} else if e.Reason == "" {
		e.Reason = "kickh failed"
	}
	reg, err := f.cmd.Registration(ctx, e.Victim)
	if err != nil {
		e.RegErr, e.Reason = err, "its registration is not known"
		return false
	}
	e.Registration = &reg
	e.Reason = unproven(reg, e.Victim, f.self)
	if e.Reason != "" {
		return false
	}
	if !f.opts.EntryVolumesOnly {
		e.Volumes, e.VolumesErr = f.cmd.Reservations(ctx)
		if e.VolumesErr != nil {
			e.Reason = "it is not registered on any entry volume, but the state of the other volumes is unknown"
			return false
		}
		e.Reason = unfenced(e.Volumes, e.Victim, f.self)
		if e.Reason != "" {
			return false
		}
	}
	if e.KickErr != nil {
		e.Reason = "it is not registered on any volume, but kickh failed, so its locks may not be cleared"
		return false
	}
	return true
}

// permanent returns the error if a retry cannot fix it, and nil otherwise.
func (f *fencing) permanent() error {
	for _, err := range []error{f.err.KickErr, f.err.RegErr, f.err.VolumesErr} {
		var failed *CommandError
		started := errors.As(err, &failed) && (failed.ExitCode >= 0 || failed.Signal != "")
		switch {
		case errors.Is(err, ErrNoHelper):
			return err
		case err != nil && !started && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)):
			return err
		}
	}
	return nil
}

// unproven returns "" if the result of inq_reg proves that the victim is fenced. Otherwise it
// explains why the result is insufficient.
func unproven(reg Registration, victim, self int) string {
	switch {
	case reg.State != RegNone:
		return "it is " + reg.State.String()
	case reg.Keys != nil && len(reg.Keys) == 0:
		return "the entry volumes show no registration keys, not even this host's"
	case slices.Contains(reg.Keys, victim):
		return "its key is still registered on an entry volume"
	case reg.Keys != nil && !slices.Contains(reg.Keys, self):
		return "this host's key is not registered on the entry volumes, so dsscmd kickh has no effect here"
	}
	return ""
}

// unfenced describes the volumes to which the victim could still write, or returns "" if there are
// none. The local instance (self) must be registered on every volume, because it can verify only
// the volumes on which it is registered.
func unfenced(volumes []Reservation, victim, self int) string {
	if len(volumes) == 0 {
		return "no volume is visible"
	}
	var open []string
	for _, v := range volumes {
		switch {
		case slices.Contains(v.Keys, int64(victim)):
			open = append(open, v.Device+" has its key")
		case v.Holder == int64(victim):
			open = append(open, v.Device+" is reserved by it")
		case v.Holder < 0:
			open = append(open, v.Device+" has no reservation")
		case !slices.Contains(v.Keys, int64(self)):
			open = append(open, v.Device+" does not have this host's key")
		}
	}
	return strings.Join(open, ", ")
}
