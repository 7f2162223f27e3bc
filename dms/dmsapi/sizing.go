// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dmsapi

import (
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/dms"
)

const (
	// DefaultSessions is the number of sessions that every server requests from the library,
	// regardless of max_connections (DMS_MAX_SESSIONS in ss_init.h).
	DefaultSessions = 16320
	// DefaultPageSize is the page size of a default openGauss build (BLCKSZ).
	DefaultPageSize = 8192
)

// Sizing holds the values that determine the library's memory use.
type Sizing struct {
	// Buffers is the memory for pages, in bytes: shared_buffers, segment_buffers
	// and nvm_buffers together. At most 8 TiB.
	Buffers     int64
	Channels    int   // ss_interconnect_channel_count, 1 to 32
	Workers     int   // ss_work_thread_count, 1 to 128
	MessagePool int64 // ss_recv_msg_pool_size, in bytes, at most 1 GiB
	Sessions    int   // 0 means DefaultSessions, which is also the maximum
	PageSize    int   // in bytes; 0 means DefaultPageSize
}

// SizingOf derives the sizing from a node's settings, using the release's defaults for unset
// parameters. The buffers argument sets the Buffers field of [Sizing]. It is passed separately
// because it does not come from shared-storage parameters.
func SizingOf(s dms.Settings, r dms.Release, buffers int64) (Sizing, error) {
	channels, err1 := s.Int("ss_interconnect_channel_count", r)
	workers, err2 := s.Int("ss_work_thread_count", r)
	pool, err3 := s.Bytes("ss_recv_msg_pool_size", r)
	z := Sizing{Buffers: buffers, Channels: int(channels), Workers: int(workers), MessagePool: pool}
	if err := errors.Join(err1, err2, err3); err != nil {
		return Sizing{}, fmt.Errorf("dmsapi: sizing: %w", err)
	}
	return z, z.withDefaults().check()
}

func (s Sizing) withDefaults() Sizing {
	if s.Sessions == 0 {
		s.Sessions = DefaultSessions
	}
	if s.PageSize == 0 {
		s.PageSize = DefaultPageSize
	}
	return s
}

// check rejects values that would make the library divide by zero or overflow 32 bits.
func (s Sizing) check() error {
	var bad []error
	for _, f := range []struct {
		name      string
		value     int64
		low, high int64
	}{
		{"Buffers", s.Buffers, int64(max(s.PageSize, 1)), 8 << 40},
		{"Channels", int64(s.Channels), 1, 32},
		{"Workers", int64(s.Workers), 1, 128},
		{"MessagePool", s.MessagePool, 1, 1 << 30},
		{"Sessions", int64(s.Sessions), 1, DefaultSessions},
		{"PageSize", int64(s.PageSize), 1 << 10, 32 << 10},
	} {
		if f.value < f.low || f.value > f.high {
			bad = append(bad, fmt.Errorf("dmsapi: sizing: %s is %d: want %d to %d", f.name, f.value, f.low, f.high))
		}
	}
	if s.PageSize&(s.PageSize-1) != 0 {
		bad = append(bad, fmt.Errorf("dmsapi: sizing: PageSize is %d: want a power of two", s.PageSize))
	}
	return errors.Join(bad...)
}
