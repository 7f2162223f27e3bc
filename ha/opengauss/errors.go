// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"

	"github.com/gausskit/gausskit/internal/engine"
)

var (
	// ErrUnsupported: the release lacks what was asked for.
	ErrUnsupported = errors.New("opengauss: not supported by this release")
	// ErrWouldDestroy: the data is, or may be, that of a primary, and what was
	// asked for would replace it.
	ErrWouldDestroy = errors.New("opengauss: would destroy a primary's data")
	// ErrPasswordArgument: the tool takes the password on its command line only.
	ErrPasswordArgument = errors.New("opengauss: the password would be visible in the process list")
	// ErrForeignData: the directory holds something that must not be touched:
	// no database at all, or one of another cluster.
	ErrForeignData = errors.New("opengauss: the data directory contains foreign data")
	// ErrPortInUse: another program listens on one of the member's ports.
	ErrPortInUse = errors.New("opengauss: port is in use")
	// errNoPassword: another member cannot be asked without one.
	errNoPassword = errors.New("opengauss: no password is configured")
	// ErrPermission: owner or mode of a file or directory keeps the server from
	// working.
	ErrPermission = errors.New("opengauss: wrong owner or permissions")
)

// uncertain marks err, unless it is nil, as that of an action that may have happened.
func uncertain(err error) error { return engine.Uncertain(err) }

// ended turns the end of ctx into an error that says what was waited for.
func ended(ctx context.Context, waiting string) error { return engine.Ended(ctx, waiting) }
