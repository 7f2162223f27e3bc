// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
)

type marked struct {
	error
	kind error
}

func (m marked) Unwrap() []error { return []error{m.error, m.kind} }

// Refusal returns an error that also matches [ha.ErrRefused], without including its text.
func Refusal(err error) error { return marked{err, ha.ErrRefused} }

// Failure returns an error that also matches [ha.ErrFailed], without including its text.
func Failure(err error) error { return marked{err, ha.ErrFailed} }

// InRepository names the repository in an error, unless that is nil.
func InRepository(s repository.Setup, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("backup repository %s: %w", s.Home(), err)
}

// The states of a repository that end only when an operator acts.
var (
	ErrNotOwned     = errors.New("belongs to other hosts")
	ErrLostFiles    = errors.New("the archive has lost")
	ErrArchivingOff = errors.New("the server does not archive WAL yet, because archive_mode changes only with a restart")
)
