// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/fenceagent"
)

var (
	errNoDevice    = errors.New("fence.hosts has no entry for it")
	errWrongDevice = errors.New("its device reported \"off\" while the host was running, so the options name another host")
)

// fenceDevices is the [ha.Fencer] that uses the devices in the member file.
type fenceDevices struct {
	config func() *Config

	mu sync.Mutex
	// wrong has the members whose devices control another host. Such a device would confirm every power-off.
	wrong map[ha.MemberID]bool
}

func newFenceDevices(config func() *Config) *fenceDevices {
	return &fenceDevices{config: config, wrong: map[ha.MemberID]bool{}}
}

// fencer returns nil if the configuration has no way to fence a host.
func (c *Config) fencer(devices ha.Fencer) ha.Fencer {
	switch {
	case c.Fence.enabled():
		return devices
	case len(c.Storage.Fence.Run) > 0:
		return fenceProgram{program: c.Storage.Fence, variables: c.about()}
	}
	return nil
}

func (*fenceDevices) Level() ha.FenceLevel { return ha.FenceDevice }

// Fence leaves the host off. After an error, the host may still lose power later.
func (f *fenceDevices) Fence(ctx context.Context, info ha.FenceInfo) error {
	switch {
	case info.Old == f.config().Name:
		return errors.New("a member does not power off its own host")
	case f.isWrong(info.Old):
		return errWrongDevice
	}
	return f.use(ctx, info.Old, func(ctx context.Context, d fenceagent.Device) error { return d.Off(ctx) })
}

// power reports whether a member's device says that the host is on.
func (f *fenceDevices) power(ctx context.Context, name ha.MemberID) (on bool, err error) {
	err = f.use(ctx, name, func(ctx context.Context, d fenceagent.Device) (err error) {
		on, err = d.IsOn(ctx)
		return err
	})
	return on, err
}

// isOff is like power for a caller that relies on the answer.
func (f *fenceDevices) isOff(ctx context.Context, name ha.MemberID) (bool, error) {
	if f.isWrong(name) {
		return false, errWrongDevice
	}
	on, err := f.power(ctx, name)
	return err == nil && !on, err
}

// check returns the reason why a member's host could not be powered off. It calls isRunning only after the device
// has reported "off". A false result of isRunning proves nothing.
func (f *fenceDevices) check(ctx context.Context, name ha.MemberID, isRunning func() bool) error {
	if err := f.use(ctx, name, validateDevice); err != nil {
		return err
	}
	on, err := f.power(ctx, name)
	if err == nil && !on && isRunning() {
		on, err = f.power(ctx, name) // the host may have been powered on in between
		f.setWrong(name, f.isWrong(name) || (err == nil && !on))
	}
	if on {
		f.setWrong(name, false)
	}
	if err == nil && f.isWrong(name) {
		return errWrongDevice
	}
	return err
}

// use calls do with a member's device as it is configured now, and with the configured timeout.
func (f *fenceDevices) use(ctx context.Context, name ha.MemberID, do func(context.Context, fenceagent.Device) error) error {
	section := &f.config().Fence
	h, ok := section.host(name)
	if !ok {
		return errNoDevice
	}
	d, err := h.device()
	if err != nil {
		return err
	}
	ctx, cancel := section.withTimeout(ctx)
	defer cancel()
	return do(ctx, d)
}

func (f *fenceDevices) isWrong(name ha.MemberID) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.wrong[name]
}

func (f *fenceDevices) setWrong(name ha.MemberID, wrong bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.wrong[name] = wrong
}

func describeAgent(ctx context.Context, d fenceagent.Device) (fenceagent.Metadata, error) {
	if err := engine.CheckProgram(d.Agent); err != nil {
		return fenceagent.Metadata{}, fmt.Errorf("%w; install the agent (package fence-agents)", err)
	}
	return d.Describe(ctx)
}

// validateDevice checks that the agent is installed, and that the options fit its metadata.
func validateDevice(ctx context.Context, d fenceagent.Device) error {
	metadata, err := describeAgent(ctx, d)
	if err != nil {
		return err
	}
	return metadata.Validate(d)
}
