// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"reflect"
	"time"

	"github.com/gausskit/gausskit/ha/internal/latest"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// statuses sends the status for each version of the records, until their channel is closed. It sends another
// when a failover limit or a cool-down expires, because that changes the forecast but no record.
func (a *Admin) statuses(ctx context.Context, records <-chan *Cluster) <-chan reading {
	out := make(chan reading, 1)
	go func() {
		defer close(out)
		var (
			c    *Cluster
			sent *FailoverForecast
			due  <-chan time.Time
		)
		for {
			changed := false
			select {
			case c, changed = <-records:
				if !changed {
					return
				}
			case <-due:
			}
			s := statusAt(a.cluster, c, time.Now(), a.electionPolicy())
			if changed || (!reflect.DeepEqual(s.Failover, sent) && a.checkStore(ctx) == nil) {
				sent = s.Failover
				latest.Send(out, reading{s, c})
			}
			due = nil
			if len(c.Failovers) > 0 {
				due = time.After(cause.Recheck)
			}
		}
	}()
	return out
}

// checkStore returns an error if the store cannot be read.
func (a *Admin) checkStore(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, cause.Recheck)
	defer cancel()
	_, err := a.load(ctx)
	return err
}
