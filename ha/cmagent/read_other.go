// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !unix

package cmagent

import "errors"

// Read always fails, because CM's library exists only on Unix.
func (*reader) Read([]byte) (int, error) { return 0, errors.ErrUnsupported }

func (*reader) peek() error { return errors.ErrUnsupported }
