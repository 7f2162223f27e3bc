// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/latest"
)

// A member's last report stays in the store until its lease expires, even if its host is gone. This
// file detects outdated reports before the lease expires.

// qualified returns the member's report, corrected where other records prove it wrong.
func (r MemberReport) qualified(c *Cluster, session Session) MemberReport {
	s := &r.Status
	earlierRun := s.Instance != "" && s.Instance != session.Instance
	switch {
	case r.Alive && earlierRun && r.Name != c.Grant.Holder: // the report predates a manager restart, or was restored into the store
		*s = s.left()
		r.Stale = true
		r.Role = RoleUnknown
		s.State = StateStarting
		s.Problem = ""
		s.ProblemCode = ""
	case !r.Alive || c.Reign.Term == 0 || s.State == StateShadow || s.State == StateFenced:
	case r.Name == c.Reign.Holder:
		r.Stale = s.State == StatePrimary && s.Writable && suspected(c)
	case s.State == StatePrimary, s.State == StateLeading: // the report was written before the current term began
		r.Former = true
		r.Stale = true
		r.Role = RoleUnknown
		s.Role = RoleUnknown
		s.Writable = false
		s.Warnings = Warnings{}
	case s.Role == RolePrimary && (!s.Writable || s.State == StateDemoting):
		r.Former, r.Role = true, RoleUnknown
	}
	return r
}

const (
	// renewalSlack is how late a lease renewal may be before the manager counts as silent.
	// etcd reports the age of a lease in whole seconds.
	renewalSlack = 3 * time.Second
	// silenceInterval is how often Watch checks the leases.
	silenceInterval = 2 * time.Second
)

// detectsSilence reports whether the Admin can detect that a manager has stopped renewing its lease
// before that lease expires.
func (a *Admin) detectsSilence(set Settings) bool {
	_, ok := a.store.(dcs.LeaseAger)
	return ok && set.Heartbeat+renewalSlack+time.Second < set.TTL
}

// silentMembers finds the managers that are late in renewing their leases, and returns the time of
// each one's last renewal. A lease that cannot be checked counts as renewed.
func (a *Admin) silentMembers(ctx context.Context, c *Cluster) map[MemberID]time.Time {
	set := c.Settings.WithDefaults()
	ager, ok := a.store.(dcs.LeaseAger)
	if !ok || !a.detectsSilence(set) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, set.StoreLimit)
	defer cancel()
	silent := map[MemberID]time.Time{}
	for i := range c.Members {
		if m := &c.Members[i]; m.Alive() {
			if age, err := ager.LeaseAge(ctx, m.Lease); err == nil && age >= set.Heartbeat+renewalSlack {
				silent[m.Name] = time.Now().Add(-age).Truncate(time.Second)
			}
		}
	}
	return silent
}

// withSilent returns the status with Stale set for each member whose lease renewal is overdue.
func (s ClusterStatus) withSilent(silent map[MemberID]time.Time) ClusterStatus {
	if len(silent) == 0 {
		return s
	}
	s.Members = slices.Clone(s.Members)
	for i := range s.Members {
		m := &s.Members[i]
		if since, ok := silent[m.Name]; ok && m.Alive {
			m.Stale, m.SilentSince = true, since
		}
	}
	return s
}

// watchSilence forwards each status, marking the members whose lease renewal is overdue. It resends
// the last status when a manager stops or resumes renewing, because the store sends no update for
// these events.
func (a *Admin) watchSilence(ctx context.Context, statuses <-chan reading) <-chan reading {
	type silence = map[MemberID]time.Time
	return latest.Poll[reading, silence]{
		Every:   silenceInterval,
		Combine: func(r reading, silent silence) reading { return reading{r.withSilent(silent), r.records} },
		Needed: func(last reading, silent silence) bool {
			return len(silent) > 0 || a.detectsSilence(last.Settings)
		},
		Check: func(last reading, silent silence) (silence, bool) {
			limited, cancel := context.WithTimeout(ctx, last.Settings.StoreLimit)
			defer cancel()
			c, err := a.load(limited)
			if err != nil {
				return nil, false
			}
			next := a.silentMembers(ctx, c)
			return next, !maps.EqualFunc(next, silent, func(time.Time, time.Time) bool { return true })
		},
	}.Forward(statuses)
}

// withLocal returns the status corrected with the node's own local status, which is current even
// while the store is unreachable or rejects writes.
func (s ClusterStatus) withLocal(local *LocalStatus) ClusterStatus {
	cutOff := local.StoreProblem != "" && time.Since(local.StoreSince) >= s.Settings.StoreLimit
	if cutOff {
		s.Warnings = s.Warnings.Put(Warning{
			Code: AlarmStoreUnreachable, Since: local.StoreSince,
			Text: string(local.Member) + " cannot use the store, so its view of the other members is out of date: " + local.StoreProblem,
		})
	}
	var members []MemberReport
	for _, m := range s.Members {
		if m.Name == local.Member {
			m.Status.Warnings = local.Warnings
		}
		if m.Name == local.Member && m.Alive && cutOff {
			m.Status.State = local.State
			m.Status.Running = local.Running
			m.Status.Writable = local.Writable
			m.Status.Streaming = local.Streaming
			m.Role = local.Role
			if m.Name == s.Primary && !local.Writable && local.State != StatePrimary {
				s.Primary, s.Writable = "", false // the primary has stepped down, but could not write that to the store
				m.Former, m.Role = true, RoleUnknown
			}
		}
		members = append(members, m)
	}
	s.Members = members
	return s
}
