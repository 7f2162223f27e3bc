// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package supervise

import (
	"errors"
	"os"
	"syscall"
)

func adoptOrphans() error { return errors.ErrUnsupported }

func newMemory() (*os.File, error) { return nil, errors.ErrUnsupported }

func attributes() *syscall.SysProcAttr { return nil }
