// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"context"
	"slices"
	"strconv"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// resultCopier saves the results of the backup commands that ran on other hosts. The results and
// the alarms that depend on them then outlast the loss of those hosts.
type resultCopier struct{ Manager }

func (p resultCopier) run(ctx context.Context) {
	const interval = 5 * time.Second
	for failed := false; wait.For(ctx, interval); {
		m := p.Member()
		status, _ := p.Node.Cluster()
		i := slices.IndexFunc(status.Members, func(r ha.MemberReport) bool { return r.Name == m.Name })
		if i < 0 || status.SystemID == "" {
			continue
		}
		own := &status.Members[i].Status
		latest := own.Backups
		// A removed member must not bring an older recovery point back.
		superseded := status.Primary != m.Name && latest.RecoveryPoint != status.Backups.RecoveryPoint
		dropsPoint := superseded || !m.HasRepository()
		if dropsPoint {
			latest.RecoveryPoint = ha.RecoveryPoint{}
		}
		for i := range status.Members {
			if other := &status.Members[i].Status; other.SystemID == status.SystemID && !p.Clock().Contradicted() {
				latest = backup.NewerResults(latest, other.Backups, time.Now())
			}
		}
		if own.Data != ha.DataPresent || own.SystemID != status.SystemID || latest == own.Backups {
			continue
		}
		account, err := m.Host.Account()
		if err == nil {
			records := m.Records(account)
			err = records.Update(ctx, func(b *ha.Backups, now time.Time) {
				if strconv.FormatUint(records.SystemID(), 10) == status.SystemID { // an upgrade may have replaced the database
					*b = backup.NewerResults(*b, latest, now)
				}
				if dropsPoint && b.RecoveryPoint.Term == own.Backups.RecoveryPoint.Term {
					b.RecoveryPoint = ha.RecoveryPoint{}
				}
			})
		}
		if err != nil && !failed && ctx.Err() == nil {
			p.Log.Warn("cannot save the backup results that other members have reported", zap.Error(err))
		}
		failed = err != nil
	}
}
