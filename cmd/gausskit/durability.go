// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// applySettings stores new settings. If they raise the durability, it also waits until the primary
// confirms them, because a primary that is cut off from the store keeps the old ones.
func applySettings(ctx context.Context, admin *ha.Admin, plan ha.Plan) (ha.Answer, error) {
	if plan.Refused != "" {
		return admin.Apply(ctx, plan)
	}
	before, err := admin.Settings(ctx) // a later change makes the plan stale
	if err != nil {
		return ha.Answer{}, err
	}
	answer, err := admin.Apply(ctx, plan)
	if err != nil || !raises(before.Durability, plan.Order.Settings.Durability) {
		return answer, err
	}
	watch, cancel := context.WithCancel(ctx)
	defer cancel()
	why := "the store did not respond"
	for s := range admin.Watch(watch) {
		if awaitsNextPrimary(&s) {
			answer.Why = "the cluster has no primary now, and the next one starts with the new durability"
			return answer, nil
		}
		if why = notInForce(&s, plan.Order.Settings.Durability); why == "" {
			answer.Term, answer.Primary = s.Term, s.Primary
			return answer, nil
		}
	}
	answer.Code = ha.AnswerUncertain
	answer.Why = fmt.Sprintf("the settings are stored, but the new durability is not confirmed: %s. Until it is, a failover can lose acknowledged writes", why)
	return answer, &codedError{exitUncertain, unconfirmedError(answer.Why)}
}

// unconfirmedError means that settings are stored, but not known to be in force.
type unconfirmedError string

func (e unconfirmedError) Error() string { return string(e) }

// raises reports whether the next durability guarantees something that the old one does not.
func raises(old, next ha.Durability) bool {
	stopsDegrading := old.Degrade > 0 && next.Degrade == 0
	stricter := next.K > old.K || (next.Spread && !old.Spread) || stopsDegrading
	return next.K > 0 && stricter
}

// awaitsNextPrimary reports whether the cluster is known to have no primary, and is not electing one.
func awaitsNextPrimary(s *ha.ClusterStatus) bool {
	if s.Term == 0 || s.Source != nil {
		return true
	}
	if s.Primary != "" || !s.Reign.Released {
		return false
	}
	if s.Pause != nil && s.Pause.Stopped {
		return true
	}
	// During a pause, only the last primary may take the role.
	return !slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool {
		return m.Alive && (s.Pause == nil || m.Name == s.Reign.Holder)
	})
}

// notInForce returns why the primary is not known to commit with the given durability, or "" if it is.
func notInForce(s *ha.ClusterStatus, want ha.Durability) string {
	report := func(name ha.MemberID) ha.MemberReport {
		if i := slices.IndexFunc(s.Members, func(m ha.MemberReport) bool { return m.Name == name }); i >= 0 {
			return s.Members[i]
		}
		return ha.MemberReport{}
	}
	primary := report(s.Primary)
	switch {
	case !primary.Alive:
		return fmt.Sprintf("no primary is connected to the store (the last one was %s)", s.Reign.Holder)
	case primary.Stale:
		return fmt.Sprintf("the status of primary %s is out of date", s.Primary)
	case !s.Writable:
		return fmt.Sprintf("the server of primary %s does not accept writes", s.Primary)
	case primary.Status.SyncK < want.K:
		return fmt.Sprintf("primary %s last reported that commits wait for %d of %d standbys", s.Primary, primary.Status.SyncK, want.K)
	case len(s.Rules) == 0 || s.Rules[len(s.Rules)-1].K < want.K:
		// A primary records a weaker set before it uses it, but reports it only afterwards.
		return fmt.Sprintf("primary %s has not recorded a synchronous set with %d confirmations", s.Primary, want.K)
	case !want.Spread || primary.Status.Narrow: // Narrow is the fallback that the setting allows
		return ""
	}
	// A primary removes the rule for a set only after it has stopped using that set.
	for _, rule := range s.Rules {
		for _, name := range rule.Members {
			if zone := report(name).Status.Tags.Zone; zone == "" || zone == primary.Status.Tags.Zone {
				return fmt.Sprintf("%s may still confirm commits, although it is not in another zone than primary %s", name, s.Primary)
			}
		}
	}
	return ""
}
