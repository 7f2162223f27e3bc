// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"time"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// Watchdog is a device that resets the machine unless it is fed in time. It covers the case that a
// manager cannot handle: a killed or frozen manager does not stop its server when the lease expires.
// Package ha/watchdog implements it for the Linux device.
//
// A manager arms the watchdog before its server can become writable. It feeds the watchdog only if the
// new timeout would still end before the lease can expire. The manager calls one method at a time, and
// makes no more calls after the final Disarm has returned nil.
type Watchdog interface {
	// Arm starts the device and returns its timeout: the longest time from a feed until it fires.
	// The timeout must not exceed the within argument, and must be as close to that value as the
	// device allows. Arm counts as a feed, and reconfigures a device that is already armed. If Arm
	// fails, the device must not fire, even though Feed is never called.
	Arm(ctx context.Context, within time.Duration) (time.Duration, error)
	// Feed restarts the timeout of an armed device. It must not feed after ctx's deadline. Check
	// the clock immediately before feeding, because a frozen process can miss a timer.
	Feed(ctx context.Context) error
	// Disarm stops the device from firing. It is called when the server is stopped or is a standby.
	// The device may have been armed by an earlier manager process. Disarming a device that is not
	// armed is not an error.
	Disarm(ctx context.Context) error
}

// WatchdogMode selects how a manager uses the device in [Config].Watchdog.
type WatchdogMode uint8

// The watchdog modes.
const (
	// WatchdogAutomatic uses the device if there is one. If it cannot be armed, the manager continues
	// without it and reports that in its status. A primary in quorum mode does not use the device. Its
	// writes do not depend on the lease, so they can continue while the manager is frozen.
	WatchdogAutomatic WatchdogMode = iota
	// WatchdogRequired lets the server be writable only while the device is armed. This also
	// applies in quorum mode, where the device is fed as long as the manager runs.
	WatchdogRequired
	// WatchdogOff never uses the device.
	WatchdogOff
)

var watchdogNames = [...]string{"automatic", "required", "off"} // read-only

// String returns the mode in lower case.
func (w WatchdogMode) String() string { return enum.StoredName(w, watchdogNames[:]) }

// MarshalText returns the same text as String.
func (w WatchdogMode) MarshalText() ([]byte, error) { return enum.Marshal(w, watchdogNames[:]) }

// UnmarshalText parses the text that String returns.
func (w *WatchdogMode) UnmarshalText(text []byte) error {
	return enum.Unmarshal(w, watchdogNames[:], text)
}

// GuardState is the state of a manager's watchdog, as far as the manager knows.
type GuardState uint8

// The states of a watchdog.
const (
	GuardUnknown GuardState = iota // an earlier run may have left the watchdog armed
	GuardOff
	GuardArmed
)

var guardNames = [...]string{"unknown", "off", "armed"} // read-only

// String returns the state in lower case.
func (g GuardState) String() string { return enum.StoredName(g, guardNames[:]) }

// MarshalText returns the same text as String.
func (g GuardState) MarshalText() ([]byte, error) { return enum.Marshal(g, guardNames[:]) }

// UnmarshalText parses the text that String returns.
func (g *GuardState) UnmarshalText(text []byte) error { return enum.Unmarshal(g, guardNames[:], text) }

// errFeedLate means that the deadline for arming or feeding has passed. Doing it now could let the
// device fire after the lease has expired.
var errFeedLate = errors.New("ha: cannot arm or reset the watchdog: too little time remains before the deadline")

// askWatchdog arms, feeds or disarms the device. It checks both the context and the node's clock,
// because only the latter counts time spent suspended.
func (n *Node) askWatchdog(ctx context.Context, a Action, began Instant, out *Outcome) (err error) {
	late := func() bool { return ctx.Err() != nil || Instant(n.clock.Since()).Sub(began) >= a.Limit }
	switch a.Kind {
	case ActArm:
		if late() {
			return errFeedLate
		}
		if out.Span, err = n.cfg.Watchdog.Arm(ctx, a.TTL); err != nil {
			return err
		}
		if late() { // a device that is armed late also fires late
			return errors.Join(errFeedLate, n.disarm(ctx))
		}
		if out.Span <= 0 || out.Span > a.TTL {
			_ = n.disarm(ctx)
			return errors.New("ha: watchdog: the device cannot fire within " + a.TTL.String())
		}
		return nil
	case ActFeed:
		if late() {
			return errFeedLate
		}
		return n.cfg.Watchdog.Feed(ctx)
	}
	return n.cfg.Watchdog.Disarm(ctx)
}

// leaveWatchdog disarms the device when the node exits without leaving a primary running. An armed
// device would reset a healthy machine.
func (n *Node) leaveWatchdog() error {
	if !n.self.HasWatchdog || !n.decision.Machine.MayDisarm() {
		return nil
	}
	return n.disarm(context.Background())
}

// disarm disarms the device, even if the action's deadline has passed.
func (n *Node) disarm(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	return n.panics.Call("the watchdog", func() error { return n.cfg.Watchdog.Disarm(ctx) })
}
