// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package engine

import (
	"errors"
	"net/netip"
)

// Received is available only on Linux.
func Received(_, _ netip.AddrPort) (Traffic, error) { return Traffic{}, errors.ErrUnsupported }
