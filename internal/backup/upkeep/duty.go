// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upkeep

import (
	"context"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// duty identifies the work of a keeper. When it changes, the work in progress is canceled.
type duty struct {
	repository backup.Repository
	system     string // the cluster's database; empty if there is nothing to do
	primary    bool
}

// duties runs a keeper for each duty.
type duties struct{ Manager }

func (u duties) currentDuty() (d duty) {
	m := u.Member()
	if !m.HasRepository() || !u.InCharge() {
		return d
	}
	status, _ := u.Node.Cluster()
	return dutyOf(m.Repository, u.Node.Status(), status.SystemID)
}

func (u duties) run(life context.Context) {
	const interval = time.Second / 2
	for wait.For(life, interval) {
		duty := u.currentDuty()
		if duty.system == "" {
			continue
		}
		ctx, cancel := context.WithCancel(life)
		var worker sync.WaitGroup
		// A new primary and its predecessor get some time to complete the archive.
		k := &keeper{Manager: u.Manager, duty: duty, began: time.Now()}
		k.traceAt = k.began.Add(catalogInterval)
		if duty.primary {
			source := &localPointSource{member: u.Member, system: duty.system}
			watch := &pointWatch{source: source, node: u.Node, clockAgrees: func() bool { return u.Clock().MaySchedule() }}
			watch.costlySwitch = u.Member().Engine.Traits().CostlySwitch
			worker.Go(func() { watch.run(ctx) })
		}
		worker.Go(func() {
			defer cancel()
			k.run(ctx)
		})
		for wait.For(ctx, interval) {
			if u.currentDuty() != duty {
				break
			}
		}
		cancel()
		worker.Wait()
		warnOfRepository(u.Node, alarmBackupFailed, "")
		u.Node.Warn(alarmBackupInFuture, "")
	}
}
