// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/fenceagent"
)

var (
	errFenceTimeout = errors.New("timed out")
	errSlowDevice   = errors.New("its device is too slow")
)

// fenceLimit is the time that a power-off may take, and the key that sets it.
type fenceLimit struct {
	key  string
	time time.Duration
}

// limit returns the shorter of the two timeouts that apply during a promotion.
func (f *Fence) limit(s ha.Settings) fenceLimit {
	if promotion := s.WithDefaults().SwitchoverLimit; promotion < f.timeout() {
		return fenceLimit{"the cluster's switchoverLimit", promotion}
	}
	return fenceLimit{"fence.timeout", f.timeout()}
}

// check returns an error if a device that needs the given time for a query cannot confirm a power-off within the limit.
func (l fenceLimit) check(d fenceagent.Device, metadata fenceagent.Metadata, query time.Duration) error {
	query = query.Round(100 * time.Millisecond)
	needed := metadata.OffTime(d, query)
	if needed < l.time {
		return nil
	}
	pause := ""
	if wait := metadata.PowerWait(d); wait > 0 {
		pause = fmt.Sprintf(" with a power_wait of %v", wait)
	}
	return fmt.Errorf("%w: a query took %v, so a power-off needs at least %v%s, but %s is %v%s",
		errSlowDevice, query, needed, pause, l.key, l.time, cipherAdvice(d, metadata))
}

// cipherAdvice returns the end of a message about a slow device.
func cipherAdvice(d fenceagent.Device, metadata fenceagent.Metadata) string {
	if !metadata.AsksForCiphers(d) {
		return ""
	}
	return "; set the option cipher (usually 3 or 17), without which some controllers delay each command"
}

// powerTimeoutWarnings reports an agent that allows its device more time than the manager does. It contacts no device.
func powerTimeoutWarnings(ctx context.Context, c *Config) []*Problem {
	var agents fenceagent.Cache
	var longest time.Duration
	agent := ""
	for _, entry := range c.Fence.Hosts {
		h, _ := c.Fence.host(entry.Member)
		d, _ := h.device()                                    // a check does not require the secrets
		metadata, _ := c.Fence.describeAgent(ctx, &agents, d) // Check reports the error
		if allowed := metadata.PowerTimeout(d); allowed > longest {
			longest, agent = allowed, filepath.Base(d.Agent)
		}
	}
	if longest <= c.Fence.timeout() {
		return nil
	}
	return []*Problem{c.origin.problem("fence.timeout", "%v is less than the %v that %s allows for a power-off (power_timeout). "+
		"A slower power-off is not confirmed, and with two hosts both can lose power; raise fence.timeout on all hosts, "+
		"or set the option power_timeout to the seconds that the device needs", c.Fence.timeout(), longest, agent)}
}
