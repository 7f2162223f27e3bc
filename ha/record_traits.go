// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"
	"strings"
	"time"
)

// traits describe the kind of cluster. Plans, the forecast and alarms take these facts from here and not from
// the settings, because a setting can be without effect: a standby site has no commits to confirm, for example.
type traits struct {
	arbitration Arbitration
	quorum      bool // quorum mode is in effect
	standbySite bool // the cluster follows another one, and accepts no writes

	k        int           // the confirmations that a commit needs
	currentK int           // less than k while the primary is degraded
	degrade  time.Duration // 0 if commits wait indefinitely

	voters      StoreVoters // as the last primary reported them
	needsDevice bool        // a failover after the loss of a host needs a fence device

	operation operation
}

// operation is the work on the whole cluster during which the absence of a primary is expected.
type operation uint8

const (
	operationNone operation = iota
	operationFirstStart
	operationStop
	operationStart
	operationUpgrade
)

// traitsOf returns the traits of a cluster. The pause and the status of the last primary are zero if there is none.
func traitsOf(set *Settings, r *Reign, pause *Pause, primary *MemberStatus, standbySite bool) traits {
	t := traits{arbitration: set.Arbitration, quorum: r.Quorum, standbySite: standbySite, voters: primary.StoreVoters}
	t.needsDevice = len(t.voters.all()) == 2 || oneOf(set.Fencing, FenceStorage, FenceDevice)
	if !standbySite {
		t.k, t.degrade = set.Durability.K, set.Durability.Degrade
	}
	t.currentK = t.k
	if primary.Degraded {
		t.currentK = min(primary.SyncK, t.k)
	}
	switch {
	case pause.Stopped:
		t.operation = operationStop
	case pause.Starting:
		t.operation = operationStart
	case pause.Upgrade:
		t.operation = operationUpgrade
	case r.Term <= 1 && !r.Promoted && !r.Released:
		t.operation = operationFirstStart
	}
	return t
}

func (c *Cluster) traits() traits {
	primary := &MemberStatus{}
	if m := c.Member(c.Reign.Holder); m != nil {
		primary = &m.Status
	}
	return traitsOf(&c.Settings, &c.Reign, &c.Pause, primary, c.FollowingRev != 0)
}

func (s *ClusterStatus) traits() traits {
	primary, pause := &MemberStatus{}, &Pause{}
	if m := s.member(s.Reign.Holder); m != nil {
		primary = &m.Status
	}
	if s.Pause != nil {
		pause = s.Pause
	}
	return traitsOf(&s.Settings, &s.Reign, pause, primary, s.Source != nil)
}

// commitFate is what a lack of standbys does to commits.
type commitFate uint8

const (
	commitsContinue commitFate = iota
	commitsDegrade             // they wait for traits.degrade, and then need fewer confirmations
	commitsBlock
)

// commitsWith returns what happens to the present primary's commits if only so many standbys can confirm them.
func (t traits) commitsWith(standbys int) commitFate {
	switch {
	case standbys >= t.currentK:
		return commitsContinue
	case t.degrade > 0:
		return commitsDegrade
	}
	return commitsBlock
}

// afterPromotion returns the traits under the next primary, which does not inherit a degradation.
func (t traits) afterPromotion() traits {
	t.currentK = t.k
	return t
}

// commitsAlone reports whether the primary has degraded to no confirmation, and has recorded that.
func (c *Cluster) commitsAlone() bool {
	t, primary := c.traits(), c.Member(c.Grant.Holder)
	marked := slices.ContainsFunc(c.Rules, func(r SyncRule) bool { return r.Degraded && r.Primary == c.Grant.Holder })
	return marked && primary != nil && t.k > 0 && t.currentK == 0
}

// confirmers lists the members that confirm the commits of a primary, or would if it had no better ones.
func (c *Cluster) confirmers(primary MemberID) []MemberID {
	usable := syncMembers{c: c, me: primary, slow: true}
	return c.namesOf(func(m *Member) bool { return usable.has(m) && m.Status.receivesWAL() })
}

// receivesWAL reports whether a standby streams. A connection on which nothing arrives does not count.
func (s *MemberStatus) receivesWAL() bool { return s.Streaming && !s.Dry }

func (v StoreVoters) all() []MemberID  { return splitNames(v.All) }
func (v StoreVoters) down() []MemberID { return splitNames(v.Down) }

func splitNames(list string) []MemberID {
	return convert(strings.FieldsFunc(list, func(r rune) bool { return r == ',' }), func(s string) MemberID { return MemberID(s) })
}
