// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"context"
	"errors"

	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
)

var (
	// ErrUnsupported means that the release lacks the requested feature.
	ErrUnsupported = errors.New("opengauss: not supported by this release")
	// ErrWouldDestroy means that the operation would replace data that belongs, or might belong, to a
	// primary.
	ErrWouldDestroy = errors.New("opengauss: the operation would destroy a primary's data")
	// ErrPasswordArgument means that the tool accepts the password only on its command line.
	ErrPasswordArgument = errors.New("opengauss: the password would be visible in the process list")
	// ErrForeignData means that the directory contains data that must not be touched: files that
	// are not a database, or another cluster's database.
	ErrForeignData = gsdata.ErrForeignData // read-only
	// ErrPortInUse means that another program is listening on one of the member's ports.
	ErrPortInUse = errors.New("opengauss: port is in use")
	// errNoPassword means that other members cannot be queried, because no password is configured.
	errNoPassword = errors.New("opengauss: no password is configured")
	// ErrPermission means that the owner or mode of a file or directory prevents the server from
	// working.
	ErrPermission = gsdata.ErrPermission // read-only
)

// uncertain marks a non-nil err as the error of an action that may have happened.
func uncertain(err error) error { return engine.Uncertain(err) }

// ended returns the error to report when ctx is done. The error says what the caller was waiting
// for.
func ended(ctx context.Context, waiting string) error { return engine.Ended(ctx, waiting) }
