// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux && !darwin && !freebsd

package diskspace

import "errors"

func usageOf(string) (Usage, error) { return Usage{}, errors.ErrUnsupported }
