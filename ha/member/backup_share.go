// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"slices"
	"strconv"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member/internal/clocks"
	"github.com/gausskit/gausskit/internal/backup/repository"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// backupRecordCopier saves the results of the backup commands that ran on other hosts. The results and
// the alarms that depend on them then outlast the loss of those hosts.
type backupRecordCopier struct {
	name   ha.MemberID
	host   localHost
	config func() *Config
	node   localNode
	clock  func() clocks.Verdict
	log    *zap.Logger
}

func (p backupRecordCopier) run(ctx context.Context) {
	const interval = 5 * time.Second
	for failed := false; wait.For(ctx, interval); {
		status, _ := p.node.Cluster()
		i := slices.IndexFunc(status.Members, func(r ha.MemberReport) bool { return r.Name == p.name })
		if i < 0 || status.SystemID == "" {
			continue
		}
		own := &status.Members[i].Status
		latest := own.Backups
		// A removed member must not bring an older recovery point back.
		superseded := status.Primary != p.name && latest.RecoveryPoint != status.Backups.RecoveryPoint
		dropsPoint := superseded || !p.config().hasRepository()
		if dropsPoint {
			latest.RecoveryPoint = ha.RecoveryPoint{}
		}
		for i := range status.Members {
			if other := &status.Members[i].Status; other.SystemID == status.SystemID && !p.clock().Contradicted() {
				latest = newerBackups(latest, other.Backups, time.Now())
			}
		}
		if own.Data != ha.DataPresent || own.SystemID != status.SystemID || latest == own.Backups {
			continue
		}
		account, err := p.host.account()
		if err == nil {
			records := p.host.backupRecords(account)
			err = records.Update(ctx, func(b *ha.Backups, now time.Time) {
				if strconv.FormatUint(records.SystemID(), 10) == status.SystemID { // an upgrade may have replaced the database
					*b = newerBackups(*b, latest, now)
				}
				if dropsPoint && b.RecoveryPoint.Term == own.Backups.RecoveryPoint.Term {
					b.RecoveryPoint = ha.RecoveryPoint{}
				}
			})
		}
		if err != nil && !failed && ctx.Err() == nil {
			p.log.Warn("cannot save the backup results that other members have reported", zap.Error(err))
		}
		failed = err != nil
	}
}

// newerBackups returns own with the later results of others. It ignores their results from the future, and
// replaces its own, so that a wrong clock cannot hide later backups.
func newerBackups(own, others ha.Backups, now time.Time) ha.Backups {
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
