// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/engine"
)

// assumptions holds the state for the check that commits still wait for the synchronous set. A successful SetSync
// does not prove that.
type assumptions struct {
	written   atomic.Pointer[string] // synchronous_standby_names as last written; initially nil
	effective atomic.Pointer[string] // copy of the field above, set once the server is known to use it
	gap       engine.SyncGap
	overrides commitOverrides
	committed atomic.Uint64 // the WAL position up to which a DCF group has committed
}

func (a *assumptions) wrote(names string) {
	if old := a.written.Load(); old == nil || *old != names {
		a.written.Store(&names)
	}
}

// observeGroup collects what checkAssumptions needs on a DCF leader.
func (a *assumptions) observeGroup(ctx context.Context, c *Client, committed ha.LSN) error {
	cause, err := a.overrides.groupCause(ctx, c)
	a.gap.Suspect(cause)
	a.committed.Store(uint64(committed))
	return err
}

// checkAssumptions completes the observation of a server that answers. The before argument is the
// value that assumptions.written had before the server was queried.
func (mc *managedConfig) checkAssumptions(pid int, before *string, o *ha.Observation) {
	a := &mc.assumed
	if !o.Writable {
		a.overrides.forget() // only a primary refreshes them
	}
	if mc.cfg.DCF {
		if o.Writable {
			a.gap.ObserveGroup(time.Now(), pid, ha.LSN(a.committed.Load()), o, mc.log)
		}
		return
	}
	o.Patience = mc.keep.patience()
	written := a.written.Load()
	if o.Role != ha.RolePrimary || written != before {
		return
	}
	if written == nil {
		o.NeedsSetUp = true
		return
	}
	cause := ""
	switch want, err := ParseSyncNames(*written); {
	case err == nil && want.Equal(o.Sync):
		a.effective.Store(written)
	case want.K > 0 && a.effective.Load() == written:
		cause = cmp.Or(o.Problem, "synchronous_standby_names was changed to "+o.Sync.String())
	}
	if o.Sync.K > 0 {
		a.gap.Suspect(a.overrides.cause()) // last, because it is often accepted and must not hide the other causes
	}
	a.gap.Observe(time.Now(), pid, cause, o, mc.log)
}

// nameClash returns a message if two different hosts confirm commits under the same synchronous
// standby name, and "" otherwise. Two WAL senders for the same host are normal during a reconnect.
func nameClash(senders []Downstream, set ha.SyncSet) string {
	hosts := map[ha.MemberID]string{}
	for _, s := range senders {
		m, host := memberNamed(s.Name), s.Channel.Remote.Host
		if s.State != SenderStreaming || s.SyncPriority == 0 || !set.Has(m) || host == "" {
			continue
		}
		if other, seen := hosts[m]; seen && other != host {
			return fmt.Sprintf("both %s and %s count as the synchronous standby %s", other, host, m)
		}
		hosts[m] = host
	}
	return ""
}
