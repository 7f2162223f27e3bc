// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// The pauses between two checks of a device. The shorter one follows a failure.
const deviceInterval, deviceRetry = 30 * time.Second, 5 * time.Second

// fenceWatch checks the devices of the other members' hosts, and raises a warning while one of them fails.
type fenceWatch struct {
	config func() *Config
	node   localNode
	check  func(context.Context, *ha.MemberReport) error
	outage *atomic.Bool // see survivor; may be nil
}

func newFenceWatch(devices *fenceDevices, node localNode, outage *atomic.Bool) fenceWatch {
	check := func(ctx context.Context, m *ha.MemberReport) error {
		status, _ := node.Cluster() // without it, the default settings apply
		limit := devices.config().Fence.limit(status.Settings)
		return devices.check(ctx, m.Name, limit, func() bool { return acceptsConnections(ctx, m.Status.Address) })
	}
	return fenceWatch{config: devices.config, node: node, check: check, outage: outage}
}

// deviceRecord is the result of the latest checks of a device.
type deviceRecord struct {
	config   *Config // a reload makes the next check due
	due      time.Time
	failures int // consecutive ones; a single one is normal for a busy management controller
	err      error
}

func (w fenceWatch) run(ctx context.Context) {
	records := map[ha.MemberID]deviceRecord{}
	for w.config().Fence.enabled() && wait.For(ctx, time.Second) {
		status, _ := w.node.Cluster() // without it, there is no member to check
		var ofPrimary, ofOthers []string
		for i := range status.Members {
			m := &status.Members[i]
			if !w.mayHaveToFence(m) {
				continue
			}
			r := w.refresh(ctx, m, records[m.Name])
			records[m.Name] = r
			if r.failures < 2 {
				continue
			}
			text := fmt.Sprintf("cannot power off the host of %s: %s", m.Name, strings.Join(lines(r.err), "; "))
			if m.Name == status.Primary {
				ofPrimary = append(ofPrimary, text)
			} else {
				ofOthers = append(ofOthers, text)
			}
		}
		if ctx.Err() == nil {
			w.node.Warn(readiness.FenceBlocked, strings.Join(ofPrimary, "; "))
			w.node.Warn(readiness.FenceDeviceFailing, strings.Join(ofOthers, "; "))
		}
	}
}

// mayHaveToFence reports whether another member has a device, or needs one because it can become the primary.
func (w fenceWatch) mayHaveToFence(m *ha.MemberReport) bool {
	c, tags := w.config(), &m.Status.Tags
	promotable := !tags.NeverPromote && (!tags.Cascade || tags.Promotable)
	return m.Name != c.Name && (promotable || c.Fence.covers(m.Name))
}

// refresh checks a device if that is due.
func (w fenceWatch) refresh(ctx context.Context, m *ha.MemberReport, last deviceRecord) deviceRecord {
	c := w.config()
	devicesNeeded := w.outage != nil && w.outage.Load()
	if devicesNeeded || (c == last.config && time.Now().Before(last.due)) {
		return last
	}
	err := w.check(ctx, m)
	if err == nil {
		return deviceRecord{config: c, due: time.Now().Add(deviceInterval)}
	}
	pause := deviceRetry
	if errors.Is(err, errSlowDevice) && last.failures > 0 { // frequent checks would keep such a device busy
		pause = deviceInterval
	}
	return deviceRecord{config: c, due: time.Now().Add(pause), failures: last.failures + 1, err: err}
}

// acceptsConnections proves that a host is running now. Its member's record does not, because that outlives the host.
func acceptsConnections(ctx context.Context, address string) bool {
	conn, err := (&net.Dialer{Timeout: 2 * time.Second}).DialContext(ctx, "tcp", address)
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return err == nil
}
