// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package watchdog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// DefaultPath is the device that New uses if none is configured.
const DefaultPath = "/dev/watchdog"

var (
	// ErrUnsupported means that the package supports no watchdog on this system.
	ErrUnsupported = errors.New("watchdog: not supported on this system")
	// ErrTooShort means that the device does not support the required timeout.
	ErrTooShort = errors.New("watchdog: the device does not support such a short timeout")
	// ErrNotArmed means that Feed was called before Arm.
	ErrNotArmed = errors.New("watchdog: not armed")
	// ErrClosed means that the device was closed.
	ErrClosed = errors.New("watchdog: closed")
)

// Config selects the device.
type Config struct {
	// Path is the device file. Empty means DefaultPath, the system's first watchdog.
	Path string
}

// Device is a watchdog device. It implements ha.Watchdog. The device is not opened, and therefore
// not armed, until Arm is called. Its methods are safe for concurrent use and are serialized.
type Device struct {
	path string
	sys  string // the device's sysfs directory, or empty
	open func(path string) (handle, error)

	mu      sync.Mutex
	h       handle        // nil: not open
	span    time.Duration // the current timeout
	closed  bool
	stop    chan struct{} // stops the background feeding; nil if there is none
	stopped sync.WaitGroup
}

// handle is an open device.
type handle interface {
	SetTimeout(seconds int) error
	Timeout() (seconds int, err error)
	KeepAlive() error
	Write(p []byte) (int, error)
	Close() error
}

// New returns the configured device, disarmed. It returns [ErrUnsupported] if this system is not
// supported. It also fails if the configured path is not valid for a device.
func New(cfg Config) (*Device, error) {
	path := cmp.Or(cfg.Path, DefaultPath)
	if !supported {
		return nil, fmt.Errorf("watchdog: cannot use %s: %w", path, ErrUnsupported)
	}
	if !filepath.IsAbs(path) {
		return nil, fmt.Errorf("watchdog: invalid path %q: want an absolute path such as %s", path, DefaultPath)
	}
	name := filepath.Base(path)
	if name == "watchdog" {
		name = "watchdog0" // the kernel's other name for the first device
	}
	return &Device{path: path, sys: filepath.Join("/sys/class/watchdog", name), open: openDevice}, nil
}

// Arm opens the device, sets its timeout, feeds it, and returns the timeout. The timeout is the
// given duration, rounded down to whole seconds. Arm returns [ErrTooShort] if the device's minimum
// timeout is longer than that duration. It returns the system's error if the device cannot be
// opened, usually because another process has it open (EBUSY). After an error the device is
// disarmed.
func (d *Device) Arm(ctx context.Context, within time.Duration) (time.Duration, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return 0, ErrClosed
	}
	seconds := int(within / time.Second)
	if seconds < 1 {
		return 0, fmt.Errorf("watchdog: cannot arm %s to fire within %v: %w", d.path, within, ErrTooShort)
	}
	if err := withTimeout(ctx); err != nil {
		return 0, fmt.Errorf("watchdog: cannot arm %s: %w", d.path, err)
	}
	d.stopFeeding()
	if d.h == nil {
		h, err := d.open(d.path)
		if err != nil {
			return 0, fmt.Errorf("watchdog: arm: %w", err)
		}
		d.h = h
	}
	span, err := d.set(seconds)
	if err == nil {
		err = withTimeout(ctx) // the caller is no longer waiting
	}
	if err != nil {
		return 0, errors.Join(fmt.Errorf("watchdog: cannot arm %s: %w", d.path, err), d.disarm())
	}
	return span, nil
}

// set makes the device fire after at most the given number of seconds.
func (d *Device) set(seconds int) (time.Duration, error) {
	serr := d.h.SetTimeout(seconds) // not all devices support this, so the timeout is read back
	got, err := d.h.Timeout()
	if err != nil {
		return 0, errors.Join(serr, err)
	}
	d.span = time.Duration(got) * time.Second
	if got < 1 || got > seconds {
		return 0, errors.Join(fmt.Errorf("the timeout is %d s, but %d s was requested: %w", got, seconds, ErrTooShort), serr)
	}
	return d.span, d.h.KeepAlive()
}

// Feed restarts the device's timer, unless the deadline of ctx has passed.
func (d *Device) Feed(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.closed:
		return ErrClosed
	case d.h == nil || d.stop != nil:
		return ErrNotArmed
	}
	if err := withTimeout(ctx); err != nil {
		return fmt.Errorf("watchdog: cannot reset %s: %w", d.path, err)
	}
	if err := d.h.KeepAlive(); err != nil {
		return fmt.Errorf("watchdog: cannot reset %s: %w", d.path, err)
	}
	return nil
}

// withTimeout returns an error if ctx is done or its deadline has passed. It checks the clock
// directly, because the context's timer may not have fired yet if the process was frozen.
func withTimeout(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if end, ok := ctx.Deadline(); ok && !time.Now().Before(end) {
		return context.DeadlineExceeded
	}
	return nil
}

// Disarm stops the device, even if an earlier run of the program left it running. A device that
// cannot be stopped is fed in the background; see the package comment.
func (d *Device) Disarm(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.closed:
		return ErrClosed
	case d.stop != nil:
		return nil // already fed in the background
	case d.h == nil && !d.active():
		return nil // opening the device would arm it
	}
	if err := withTimeout(ctx); err != nil {
		return fmt.Errorf("watchdog: cannot disarm %s: %w", d.path, err)
	}
	if err := d.disarm(); err != nil {
		return fmt.Errorf("watchdog: cannot disarm %s: %w", d.path, err)
	}
	return nil
}

// disarm closes the device with the kernel's "magic close" sequence, which stops the timer. If the
// device keeps running, disarm feeds it in the background.
func (d *Device) disarm() error {
	if d.h == nil {
		h, err := d.open(d.path)
		if err != nil {
			return err
		}
		d.h = h
	}
	if d.describes("nowayout") == "1" {
		return d.keepFeeding()
	}
	if _, err := d.h.Write([]byte("V")); err != nil { // "magic close": otherwise the timer keeps running
		return err
	}
	err := d.h.Close()
	d.h = nil
	if err == nil && d.active() { // nowayout is in effect, although the device does not report it
		if d.h, err = d.open(d.path); err == nil {
			err = d.keepFeeding()
		}
	}
	return err
}

// keepFeeding feeds the open device in the background until stopFeeding is called.
func (d *Device) keepFeeding() error {
	seconds, err := d.h.Timeout()
	if err == nil {
		err = d.h.KeepAlive()
	}
	if err != nil {
		return err
	}
	h, stop := d.h, make(chan struct{})
	d.stop = stop
	d.stopped.Go(func() {
		tick := time.NewTicker(max(time.Duration(seconds)*time.Second/3, 100*time.Millisecond))
		defer tick.Stop()
		for {
			select {
			case <-stop:
				return
			case <-tick.C:
				_ = h.KeepAlive() // retried soon; nothing else can be done for a broken device
			}
		}
	})
	return nil
}

// stopFeeding stops the feeding that keepFeeding started, and leaves the device open.
func (d *Device) stopFeeding() {
	if d.stop != nil {
		close(d.stop)
		d.stopped.Wait()
		d.stop = nil
	}
}

// Close releases the device permanently. A device that is armed or cannot be stopped resets the
// machine within its timeout, so disarm it first.
func (d *Device) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stopFeeding()
	d.closed = true
	if d.h == nil {
		return nil
	}
	err := d.h.Close()
	d.h = nil
	return err
}

// Info holds the device attributes that can be read without opening the device.
type Info struct {
	Identity string `json:"identity,omitempty"` // the driver's name, such as "Software Watchdog"
	Active   bool   `json:"active"`             // the timer is running
	NoWayOut bool   `json:"noWayOut"`           // the timer cannot be stopped once started
}

// Info reads the device's attributes from sysfs. The error wraps os.ErrNotExist if the device does
// not exist or the kernel does not describe it.
func (d *Device) Info() (Info, error) {
	if _, err := os.Stat(d.sys); err != nil {
		return Info{}, fmt.Errorf("watchdog: cannot describe %s: %w", d.path, err)
	}
	return Info{Identity: d.describes("identity"), Active: d.active(), NoWayOut: d.describes("nowayout") == "1"}, nil
}

func (d *Device) active() bool { return d.describes("state") == "active" }

// describes returns the value of a sysfs attribute, or "" if the kernel does not provide it.
func (d *Device) describes(attribute string) string {
	text, err := os.ReadFile(filepath.Join(d.sys, attribute))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}
