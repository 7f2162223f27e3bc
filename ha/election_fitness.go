// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"slices"

	"github.com/gausskit/gausskit/internal/message/enum"
)

// This file is the only place that decides whether a member could be primary now. The requirements
// differ for an election, a switchover and a standby cluster, so the caller passes a purpose. The
// neededFor table lists the requirements for each purpose. Each caller adds the checks that only it
// can make, such as a final position, a lock or a vote.

// purpose is the role for which a member is evaluated.
type purpose uint8

const (
	toBePrimary   purpose = iota // to acquire a free leader lock, or to take over from a primary
	toLead                       // to be elected by the database (ArbitrationDCF)
	toShare                      // to take the lock of a shared storage (ArbitrationStorage)
	toDecide                     // to run alone in a group that has lost its majority
	toBeMain                     // to become the main standby of a standby cluster that has none
	toRelieveMain                // to take over from a main standby
	numPurposes
)

// needs lists what a purpose requires of a member. Every purpose also requires a running manager
// that is neither shutting down nor rebuilding the member's data.
type needs struct {
	tags   bool // the member's tags must allow promotion
	data   bool // the member must have its own complete copy of the database
	probes bool // no health probe may veto the promotion
	server bool // the server must report that it could become primary
	states uint // bit set of allowed states; 0 adds no restriction
}

var neededFor = [numPurposes]needs{ // read-only
	toBePrimary: {tags: true, data: true, probes: true, server: true},
	toLead:      {tags: true, data: true, probes: true, server: true},
	toShare:     {tags: true, probes: true, server: true}, // members need no data of their own
	toDecide:    {tags: true, data: true},                 // a last resort; the plan shows the possible data loss
	// A main standby accepts no writes, and may copy any data that it lacks.
	toBeMain:      {states: 1<<StateStandby | 1<<StateElecting | 1<<StateRebuilding | 1<<StateMainStandby | 1<<StateDemoting},
	toRelieveMain: {data: true, states: 1 << StateStandby},
}

// fitness holds the parameters for evaluating one member.
type fitness struct {
	purpose purpose
	force   bool // a forced request overrides tags, downtime, probes and the server's report
	named   bool // the request names this member; required for a non-promotable cascade standby
	last    bool // the member was the last primary and no other is eligible; resuming that role is not a promotion
}

// judge returns ReasonEligible or the first reason why the member is not eligible. Reasons that
// need an operator come before transient ones.
func (f fitness) judge(c *Cluster, m *Member) Reason {
	if m == nil {
		return ReasonNotThere
	}
	s, need := &m.Status, neededFor[f.purpose]
	forcedByName := f.force && f.named
	awaitsPrimary := c.GrantRev == 0 && f.purpose == toBePrimary && c.hasDatabase(m) // it joins the election once that opens
	rebuilding := s.State == StateRebuilding && !(forcedByName && (awaitsPrimary || m.heldBack(c)))
	leaving := oneOf(s.State, StateStopping, StateStopped) || (s.State == StateHeld && f.purpose == toLead)
	wrongState := need.states != 0 && need.states&(1<<s.State) == 0
	switch {
	case need.tags && s.Tags.NeverPromote && !f.force && !f.last:
		return ReasonNeverPromote
	case need.tags && s.Tags.onlyByForce() && !forcedByName && !f.last:
		return ReasonCascade
	case m.Down() && !f.force:
		return ReasonDowntime
	case !m.Alive():
		return ReasonDead
	case !c.listed(m.Name, m.Session.Claim) && !f.force:
		return ReasonUnlisted
	case s.State == StateFenced, need.data && c.Identity.SystemID != "" && s.SystemID != "" && s.SystemID != c.Identity.SystemID:
		return ReasonForeign
	case leaving || wrongState || (need.data && rebuilding):
		return ReasonLeaving
	case !m.Known, need.data && s.Data != DataPresent:
		return ReasonNoData
	case need.probes && s.Health.Unfit != "" && !f.force:
		return ReasonUnfit
	case need.probes && objected(c, m.Name) && !f.force:
		return ReasonObjected
	case need.server && s.Untaken: // its engine would refuse the promotion, and the server would then be stopped
		return ReasonServerUnfit
	case need.server && s.awaitsDataCheck() && !f.force:
		return ReasonChecking
	case need.server && s.Unfit != "" && !f.force:
		return ReasonServerUnfit
	}
	return ReasonEligible
}

// cannotLead is the message prefix for a server that reports why it could not become primary.
const cannotLead = "could not become primary: "

// against returns the reason why the member cannot replace the primary, based on the store's
// records. It returns 0 if the member is eligible.
func (m *Member) against(c *Cluster, view *Observation) Reason {
	if m.Name == c.Grant.Holder || c.GrantRev == 0 || c.Settings.Arbitration.databaseElects() || c.FollowingRev != 0 {
		return 0
	}
	reason := fitness{}.judge(c, m)
	if reason == ReasonEligible && !m.cascades(c) {
		reason = keepsUpWith(view, m.Name, c.Settings.WithDefaults().MaxLag)
	}
	if reason == ReasonEligible {
		return 0
	}
	return reason
}

// couldLead reports whether a member could become primary now, according to its status.
func (m *Member) couldLead(c *Cluster) bool { return fitness{}.judge(c, m) == ReasonEligible }

// abstains reports whether a member withholds its final position from an election. A member does so
// if it cannot become primary and no synchronous rule relies on it. Such a member may have
// unconfirmed WAL that the others lack, and reporting its position would make them ineligible.
func (m *Member) abstains(c *Cluster) bool {
	return confirming(c.Rules) && !c.countsOn(m.Name) && !c.forcedOn(m.Name) && !m.couldLead(c)
}

// forcedOn reports whether a forced failover allows a member to be the next primary, even if the
// member would otherwise be ineligible.
func (c *Cluster) forcedOn(name MemberID) bool {
	q := &c.Request
	return c.requested(RequestFailover) && q.Force && (q.To == "" || q.To == name)
}

// why returns the details that the member has reported about reason r, or "" if there are none.
func (m *Member) why(r Reason) string {
	switch r {
	case ReasonUnfit:
		return m.Status.Health.Unfit
	case ReasonServerUnfit, ReasonChecking:
		return m.Status.Unfit
	case ReasonUnlisted:
		return r.String()
	case ReasonDowntime:
		return m.Downtime.Reason
	}
	return ""
}

// objected reports whether a probe of another running member forbids the promotion of name.
func objected(c *Cluster, name MemberID) bool {
	return c.has(func(m *Member) bool { return m.Name != name && m.Alive() && m.Status.Health.Objects != "" })
}

// Reason explains why a member is, or is not, chosen for promotion.
type Reason uint8

// The possible reasons. An election assigns one to each member.
const (
	ReasonChosen       Reason = iota + 1 // the best candidate
	ReasonEligible                       // the member could be promoted, but another is better
	ReasonDead                           // its manager is not running
	ReasonNotFinal                       // it has not reported its final position yet
	ReasonNoData                         // it has no complete database
	ReasonForeign                        // its data belongs to another database
	ReasonNeverPromote                   // it is tagged never to be promoted
	ReasonLag                            // its replication lag exceeds the limit
	ReasonBehindSeen                     // it lacks acknowledged WAL that another member has
	ReasonReserved                       // the leader lock is reserved for another member
	ReasonIsPrimary                      // the member already holds the leader lock
	ReasonNotStreaming                   // the member is not receiving the primary's WAL
	ReasonFailedBefore                   // the member's last promotion failed, so other members are preferred
	ReasonNotThere                       // no such member
	ReasonLeaving                        // its manager is shutting down or rebuilding its data
	ReasonDowntime                       // it is under maintenance
	ReasonCoolDown                       // the member recently failed as primary or during promotion, so others are preferred
	ReasonUnfit                          // one of the member's own probes vetoes its promotion
	ReasonObjected                       // another member's probe vetoes the promotion
	ReasonCascade                        // cascade standby that may not be promoted
	ReasonCascadeLast                    // cascade standby that is promoted only when no other member can be
	ReasonStrayed                        // the member's timeline may not be the cluster's, as after a take-over or a promotion by hand
	ReasonNoVote                         // the member's DCF node is a logger, is passive, or has no vote, so it cannot be elected
	ReasonMinority                       // a member of its DCF group runs in minority mode
	ReasonNotRunning                     // its server is not running
	ReasonServerUnfit                    // its server reports that it could not become primary
	ReasonNotJoined                      // the server has not yet joined the shared-storage cluster (in a reform); see ArbitrationStorage
	ReasonUnlisted                       // the member joined after the last primary listed its successors; see Settings.FailSafe
	ReasonChecking                       // its data is being checked after a copy, a rewind or an upgrade; see DataCheck
)

var reasonTexts = [...]string{ // read-only
	ReasonChosen: "chosen", ReasonEligible: "eligible, another is better", ReasonDead: "no node lives under its name",
	ReasonNotFinal: "position not fixed yet", ReasonNoData: "no whole database", ReasonForeign: "data of another database",
	ReasonNeverPromote: "tagged never to be promoted", ReasonLag: "too far behind",
	ReasonBehindSeen: "lacks log that another member has", ReasonReserved: "the grant is handed to another member",
	ReasonIsPrimary: "is the primary", ReasonNotStreaming: "does not stream from the primary",
	ReasonFailedBefore: "its last promotion failed", ReasonNotThere: "no such member",
	ReasonLeaving: "its node is ending or rebuilding its data", ReasonDowntime: "in downtime",
	ReasonCoolDown: "cools down after failures as primary",
	ReasonUnfit:    "one of its probes vetoes", ReasonObjected: "a probe of another member vetoes",
	ReasonCascade: "cascade standby, not tagged promotable", ReasonCascadeLast: "cascade standby, the others come first",
	ReasonStrayed: "not known to have the log of the primary that was taken over",
	ReasonNoVote:  "its group cannot elect it", ReasonMinority: "one member of its group decides alone",
	ReasonNotRunning: "its server does not run", ReasonServerUnfit: "its server could not become primary now",
	ReasonNotJoined: "its server has not come together with the others yet",
	ReasonUnlisted:  "the last primary has not named it as a successor",
	ReasonChecking:  "its data is being checked",
}

// String returns a short description of the reason.
func (r Reason) String() string { return enum.StoredName(r, reasonTexts[:]) }

// MarshalText returns the same text as String.
func (r Reason) MarshalText() ([]byte, error) { return enum.Marshal(r, reasonTexts[:]) }

// UnmarshalText parses the text that String returns.
func (r *Reason) UnmarshalText(text []byte) error { return enum.Unmarshal(r, reasonTexts[:], text) }

// Verdict is an election's assessment of one member.
type Verdict struct {
	Member   MemberID `json:"member"`
	Reason   Reason   `json:"reason"`
	Timeline uint32   `json:"timeline"`
	LSN      LSN      `json:"lsn"`
	Behind   Bytes    `json:"behind"` // distance behind the primary's last known position
	// Why gives details from the member, or the reason for its downtime.
	Why string `json:"why,omitempty"`
}

// recorded prepares verdicts for saving in the store. It replaces newer Reason values with ones
// that managers of earlier releases can read.
func recorded(verdicts []Verdict) []Verdict {
	newer := func(v Verdict) bool { return oneOf(v.Reason, ReasonServerUnfit, ReasonUnlisted, ReasonChecking) }
	if !slices.ContainsFunc(verdicts, newer) {
		return verdicts
	}
	out := slices.Clone(verdicts)
	for i := range out {
		if newer(out[i]) {
			out[i].Reason = ReasonUnfit // the Why field has the details
		}
	}
	return out
}
