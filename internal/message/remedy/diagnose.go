// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"

	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// Symptom identifies an alarm.
type Symptom struct{ Code, Member, ProblemCode string }

// Finding is an alarm's place among the other alarms of the cluster. The numbers are positions in their list.
type Finding struct {
	Index int
	// Roots lists the alarms that probably cause this one, and that have no known cause themselves.
	Roots []int
}

// scope says which member a cause must be about.
type scope uint8

const (
	anyMember scope = iota
	sameMember
	aStandby // any member other than the latest primary
	thePrimary
)

// codes is a set of alarm codes and problem codes.
type codes []string

// has reports whether the set has the alarm's code, or its problem's. An alarm about blocked writes only
// quotes a member's problem, so it does not stand for that problem.
func (c codes) has(a Symptom) bool {
	ownProblem := a.Code == "member-problem" || a.ProblemCode == cause.AwaitsStandbys
	return slices.Contains(c, a.Code) || (ownProblem && slices.Contains(c, a.ProblemCode))
}

var (
	hostLost = codes{"manager-down", "manager-silent", "former-primary"} // read-only
	// serverFails are the symptoms of a server that does not start or answer.
	serverFails = codes{"server-down", cause.Unresponsive, cause.UpstreamFailed} // read-only
	// outOfService are the states in which a member neither confirms commits nor can be promoted.
	outOfService = slices.Concat(hostLost, serverFails, codes{ // read-only
		"not-streaming", "rejoining", "rejoin-held", "data-damaged", "files-missing", "crash-loop", "database-replaced",
		cause.ReplicationRejected, cause.ControlFile, cause.OtherRelease, cause.DataUnreadable, cause.ForeignFiles, cause.NeedsBuild,
	})
)

// causation lists which alarms lead to which. It has no cycle.
var causation = []struct { // read-only
	causes  codes
	of      scope
	effects codes
}{
	{codes{readiness.ArchiveUnreachable}, anyMember, codes{"archive-failing", "backup-failed"}},
	{codes{"archive-not-owned", "archive-damaged", "backups-unrelated"}, anyMember, codes{"archive-failing"}},
	{codes{"archive-not-owned", "archive-damaged", "backups-unrelated", "archive-failing", "backup-failed", "foreign-timeline"}, anyMember,
		codes{"recovery-point-late"}},
	{codes{readiness.ArchiveUnreachable}, sameMember, codes{"not-streaming", cause.Unresponsive, cause.UpstreamFailed}},
	{codes{"disk-full"}, sameMember, codes{"crash-loop", "probe-failed", "records-not-saved", cause.ActionFailed, readiness.DetachBlocked}},
	{codes{"disk-full", "files-missing", "crash-loop", "database-replaced"}, sameMember, serverFails},
	{codes{"files-missing", "rejoin-held"}, sameMember, codes{cause.ServerUnfit}},
	{codes{"certificate-expired"}, anyMember, codes{cause.ReplicationRejected}},
	{codes{"foreign-standby"}, anyMember, codes{"not-streaming"}},
	{codes{"store-unreachable", "store-full"}, anyMember, codes{"fail-safe-active", "primary-without-lease", "no-primary"}},
	{codes{"host-unreachable"}, anyMember, codes{"store-unreachable", "no-primary", "writes-blocked"}},
	{codes{"host-fenced"}, anyMember, codes{"manager-down", "degraded", "no-failover-candidate"}},
	{hostLost, sameMember, codes{"primary-without-lease"}},
	{hostLost, anyMember, codes{"store-degraded", "fail-safe-unavailable", "majority-lost"}},
	{outOfService, aStandby, codes{cause.AwaitsStandbys, "degraded", "no-failover-candidate", "wal-retention"}},
	{codes{"degraded", "failover-limit", "probe-failed", "data-checking", cause.ServerUnfit, cause.ReplayPaused, readiness.DetachBlocked,
		readiness.PromotionBlocked, readiness.FenceBlocked}, aStandby, codes{"no-failover-candidate"}},
	{slices.Concat(serverFails, codes{"disk-full", "no-new-connections", "probe-failed"}), thePrimary, codes{"writes-blocked"}},
	{codes{"auto-paused", "long-pause", "store-recovery", "no-database", readiness.RestoreStalled, "majority-lost"}, anyMember, codes{"no-primary"}},
	{codes{cause.OldPrimaryWrites, cause.TooFewPositions, cause.OutdatedStore, cause.NoCandidate, cause.OnlyCascade,
		cause.FencingUnavailable, cause.FencingFailed, cause.Veto}, anyMember, codes{"no-primary"}},
}

// Diagnose orders the alarms, which are given worst first, so that each follows its root causes. The
// first finding is thus the root cause of the worst alarm.
func Diagnose(alarms []Symptom, primary string) (findings []Finding) {
	add := func(index int, roots []int) {
		if !slices.ContainsFunc(findings, func(f Finding) bool { return f.Index == index }) {
			findings = append(findings, Finding{index, roots})
		}
	}
	for i := range alarms {
		roots := rootsOf(i, alarms, primary)
		for _, root := range roots {
			add(root, nil)
		}
		add(i, roots)
	}
	return findings
}

// rootsOf searches the causes of an alarm breadth first, and returns those without a cause.
func rootsOf(effect int, alarms []Symptom, primary string) (roots []int) {
	seen := []int{effect}
	for i := 0; i < len(seen); i++ {
		explained := false
		for at, a := range alarms {
			if !leadsTo(a, alarms[seen[i]], primary) {
				continue
			}
			explained = true
			if !slices.Contains(seen, at) {
				seen = append(seen, at)
			}
		}
		if i > 0 && !explained {
			roots = append(roots, seen[i])
		}
	}
	return roots
}

func leadsTo(a, effect Symptom, primary string) bool {
	inScope := [...]bool{
		anyMember: true, sameMember: a.Member == effect.Member, aStandby: a.Member != primary,
		thePrimary: a.Member == primary && effect.ProblemCode != cause.AwaitsStandbys,
	}
	for _, rule := range causation {
		if inScope[rule.of] && rule.causes.has(a) && rule.effects.has(effect) {
			return true
		}
	}
	return false
}
