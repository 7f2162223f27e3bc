// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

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
	agents fenceagent.Cache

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

// check returns the reason why a member's host could not be powered off in time. It calls isRunning only after the device
// has reported "off". A false result of isRunning proves nothing.
func (f *fenceDevices) check(ctx context.Context, name ha.MemberID, limit fenceLimit, isRunning func() bool) error {
	d, metadata, err := f.describe(ctx, name)
	if err == nil {
		err = metadata.Validate(d)
	}
	if err != nil {
		return err
	}
	began := time.Now()
	on, err := f.power(ctx, name)
	took := time.Since(began)
	if err == nil && !on && isRunning() {
		on, err = f.power(ctx, name) // the host may have been powered on in between
		f.setWrong(name, f.isWrong(name) || (err == nil && !on))
	}
	if on {
		f.setWrong(name, false)
	}
	switch {
	case errors.Is(err, errFenceTimeout):
		return fmt.Errorf("%w%s", err, cipherAdvice(d, metadata))
	case err != nil:
		return err
	case f.isWrong(name):
		return errWrongDevice
	}
	return limit.check(d, metadata, took)
}

// describe returns a member's device as it is configured now, and the metadata of its agent.
func (f *fenceDevices) describe(ctx context.Context, name ha.MemberID) (d fenceagent.Device, metadata fenceagent.Metadata, err error) {
	section := &f.config().Fence
	h, ok := section.host(name)
	if !ok {
		return d, metadata, errNoDevice
	}
	if d, err = h.device(); err != nil {
		return d, metadata, err
	}
	metadata, err = section.describeAgent(ctx, &f.agents, d)
	return d, metadata, err
}

// use calls do with a member's device, and with the configured timeout. It refuses a device whose "off" proves nothing.
func (f *fenceDevices) use(ctx context.Context, name ha.MemberID, do func(context.Context, fenceagent.Device) error) error {
	ctx, cancel := f.config().Fence.withTimeout(ctx)
	defer cancel()
	d, metadata, err := f.describe(ctx, name)
	if err == nil {
		d, err = metadata.Prepare(d)
	}
	if err != nil {
		return err
	}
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

// describeAgent checks that a device's agent is installed, and returns its metadata.
func (f *Fence) describeAgent(ctx context.Context, agents *fenceagent.Cache, d fenceagent.Device) (fenceagent.Metadata, error) {
	if err := engine.CheckProgram(d.Agent); err != nil {
		return fenceagent.Metadata{}, fmt.Errorf("%w; install the agent (package fence-agents)", err)
	}
	ctx, cancel := f.withTimeout(ctx)
	defer cancel()
	return agents.Describe(ctx, d)
}
