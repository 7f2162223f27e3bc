// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package dsscall

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

// ErrGone means that the helper exited before the call started.
var ErrGone = errors.New("dsscall: the helper process exited")

// errSystem is returned because DSS runs only on Linux.
var errSystem = fmt.Errorf("dsscall: DSS is not available on this operating system: %w", errors.ErrUnsupported) // read-only

// Command specifies how to start the helper.
type Command struct {
	Path string
	Args []string
	Env  []string
}

// Helper is not supported on this platform.
type Helper struct {
	Caller
	Library string
	PID     int
}

// StartHelper returns an error on this platform.
func StartHelper(context.Context, Command, Settings, time.Duration, *os.File) (*Helper, error) {
	return nil, errSystem
}

// Kill does nothing.
func (h *Helper) Kill() {}

// IsHelper reports false.
func IsHelper() bool { return false }

// Serve returns an error on this platform.
func Serve(func(Settings) (Library, string, error)) error { return errSystem }

// LogPair returns an error on this platform.
func LogPair() (ours, theirs *os.File, err error) { return nil, nil, errSystem }
