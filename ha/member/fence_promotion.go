// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/poweroff"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/pair"
	"github.com/gausskit/gausskit/internal/pair/turns"
)

// powerDevice controls the power of the members' hosts.
type powerDevice interface {
	ha.Fencer
	// isOff reports whether the device confirms that the host is off.
	isOff(ctx context.Context, name ha.MemberID) (bool, error)
}

// promotionFencer powers the former primary's host off before a promotion, unless the [survivor] has just done that.
type promotionFencer struct {
	powerDevice
	config  func() *Config
	history *powerOffHistory
	log     *zap.Logger
	ended   atomic.Pointer[pair.Ended] // by the survivor's last power-off
}

func (f *promotionFencer) Fence(ctx context.Context, info ha.FenceInfo) error {
	if e := f.ended.Load(); e != nil && e.Covers(info) {
		return nil
	}
	lease := pair.EndedBy(f.history.records.Load(), info.Old).Lease
	f.log.Warn("powering off the former primary's host before the promotion", zap.String("host", string(info.Old)))
	if err := f.powerOff(ctx, info); err != nil {
		return err
	}
	f.history.note(poweroff.Entry{Member: info.Old, Term: info.Term - 1, Requested: true, Lease: lease})
	return nil
}

// powerOff repeats a request that fails at once. A device that allows one login at a time may be busy with a member's check.
func (f *promotionFencer) powerOff(ctx context.Context, info ha.FenceInfo) error {
	const pause = 500 * time.Millisecond
	began, query := time.Now(), f.config().Fence.timeout()/turns.QueriesPerTimeout
	for {
		mayBeBlocked := time.Since(began) < query
		err := f.powerDevice.Fence(ctx, info)
		if err == nil || errors.Is(err, errNoDevice) || errors.Is(err, errWrongDevice) {
			return err
		}
		if !mayBeBlocked || time.Since(began) > 2*query || !wait.For(ctx, pause) {
			return err
		}
	}
}
