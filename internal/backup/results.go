// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/engine"
)

// Recorded returns the cluster's results together with this host's, which the cluster learns only after a delay.
func (m *Member) Recorded(cluster ha.Backups) ha.Backups {
	return NewerResults(m.Records(engine.Account{}).Read(), cluster, time.Now())
}

// NewerResults returns own with the later results of others. It ignores their results from the future, and
// replaces its own, so that a wrong clock cannot hide later backups.
func NewerResults(own, others ha.Backups, now time.Time) ha.Backups {
	newer := func(theirs, ours int64) bool {
		return theirs <= now.UnixNano() && (theirs > ours || ours > now.Add(repository.ClockTolerance).UnixNano())
	}
	completes := others.Last == own.Last && own.Stored == "" // an older manager copies only the time
	if (newer(others.Last, own.Last) && others.Last != 0) || completes {
		own.Last, own.Stored = others.Last, others.Stored
	}
	if newer(others.Verified.At, own.Verified.At) {
		own.Verified = others.Verified
	}
	if newer(others.Failed.At, own.Failed.At) {
		own.Failed = others.Failed
	}
	if own.Failed.At < own.Verified.At && own.Verified.At <= now.Add(repository.ClockTolerance).UnixNano() {
		own.Failed = ha.BackupFailure{}
	}
	return own
}
