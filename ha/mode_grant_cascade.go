// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/compare"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// Cascade standbys (Tags.Cascade) receive WAL from another standby, which relieves the primary.
// They confirm no writes, have no vote in elections, and are promoted only if that is explicitly
// allowed. Rules C1 to C6 in docs/internals/safeguards.md apply. This file determines which members are
// cascade standbys and chooses their parents; mode_grant_cascade_parent.go applies the choice.

// countsOn reports whether the cluster may still need the member's data. This is true for the last
// primary, and for any member that a stored synchronous rule lists as its primary or as a standby.
func (c *Cluster) countsOn(name MemberID) bool {
	if c.Reign.Holder == name {
		return true
	}
	if c.GrantRev == 0 && c.ledLast(name) {
		return true // its successor was never promoted, and with asynchronous replication no rule names it
	}
	for i := range c.Rules {
		if r := &c.Rules[i]; r.Primary == name || (r.K > 0 && slices.Contains(r.Members, name)) {
			return true
		}
	}
	return false
}

// cascades reports whether the member currently acts as a cascade standby. Even with the cascade
// tag, a member remains an ordinary voting standby as long as the cluster may need its data.
func (m *Member) cascades(c *Cluster) bool { return m.Status.Tags.Cascade && !c.countsOn(m.Name) }

// staysOut reports whether a member stays out of elections: it reports no final position, is not
// waited for, and keeps streaming from its parent. A cascade standby normally stays out. It takes
// part if its promotion was requested, or if it is promotable and no other member is eligible.
func staysOut(c *Cluster, name MemberID, t *Tags) bool {
	q, r := &c.Request, &c.Reign
	switch {
	case !t.Cascade || c.countsOn(name):
		return false
	case c.requested(RequestFailover) && q.To == name && (q.Force || t.Promotable):
		return false
	case !t.Promotable:
		return true
	case r.Released && r.To == name:
		return false
	}
	return c.has(func(m *Member) bool { return m.Name != name && m.stands(c) })
}

func (m *Member) staysOut(c *Cluster) bool { return staysOut(c, m.Name, &m.Status.Tags) }

// stands reports whether a member is running, eligible according to its status, and not a cascade
// standby.
func (m *Member) stands(c *Cluster) bool {
	return m.couldLead(c) && !m.cascades(c) && m.Status.Running
}

// onlyByForce reports whether a member with these tags can be promoted only by a forced failover.
func (t *Tags) onlyByForce() bool { return t.Cascade && !t.Promotable }

// ParentReason is the reason for a cascade standby's choice of parent.
type ParentReason uint8

// The reasons for the choice of a parent.
const (
	ParentNone      ParentReason = iota // nothing was chosen yet
	ParentKept                          // the current parent is acceptable
	ParentPreferred                     // the cascade standby's tag names this parent
	ParentBest                          // the best eligible standby
	ParentPrimary                       // the primary was chosen because no standby is eligible
	ParentHeir                          // the cascade standby is the target of a switchover, so it streams from the primary
	ParentNobody                        // no standby is eligible, and Settings.CascadeWaits forbids using the primary
)

var parentReasons = [...]string{ // read-only
	"none", "will do", "preferred", "best standby", "no standby is fit", "about to take over", "no standby is fit, waits for one",
}

// String returns a short description of the reason.
func (r ParentReason) String() string { return enum.StoredName(r, parentReasons[:]) }

// MarshalText returns the same text as String.
func (r ParentReason) MarshalText() ([]byte, error) { return enum.Marshal(r, parentReasons[:]) }

// UnmarshalText parses the text that String returns.
func (r *ParentReason) UnmarshalText(text []byte) error {
	return enum.Unmarshal(r, parentReasons[:], text)
}

// ParentFault is the reason why a member cannot be a cascade standby's parent.
type ParentFault uint8

// The faults, in the order in which they are checked.
const (
	ParentFit         ParentFault = iota // no fault
	ParentGone                           // there is no such member
	ParentItself                         // the member is the cascade standby itself
	ParentDead                           // the member's manager is not running
	ParentIsPrimary                      // the member is the primary, which is used only if no standby is eligible
	ParentIsCascade                      // the member is another cascade standby; chains are not supported
	ParentDowntime                       // the member is under maintenance
	ParentLeaving                        // the member's manager is shutting down, or a rebuild of its data is pending or running
	ParentFollows                        // the member still streams from this cascade standby, which used to be primary
	ParentUnreachable                    // the cascade standby received no WAL from this member
	ParentElecting                       // the member is taking part in an election
	ParentDry                            // the member is not streaming from the primary
	ParentTimeline                       // the member is not on the primary's timeline yet
	ParentLags                           // the member lags by more than Settings.MaxLag
)

var parentFaults = [...]string{ // read-only
	"fit", "there is no such member", "is the member itself", "no node lives under its name", "is the primary", "is a cascade standby itself", "in downtime",
	"its node is ending or its data is being replaced", "streams from the member itself",
	"nothing comes from it", "takes part in an election", "does not stream from the primary",
	"not on the primary's timeline", "too far behind",
}

// String returns a short description of the fault.
func (f ParentFault) String() string { return enum.StoredName(f, parentFaults[:]) }

// MarshalText returns the same text as String.
func (f ParentFault) MarshalText() ([]byte, error) { return enum.Marshal(f, parentFaults[:]) }

// UnmarshalText parses the text that String returns.
func (f *ParentFault) UnmarshalText(text []byte) error {
	return enum.Unmarshal(f, parentFaults[:], text)
}

// passes reports whether the fault usually clears by itself. Such faults appear in every failover,
// so they do not cause an immediate change of parent.
func (f ParentFault) passes() bool { return f == ParentIsPrimary || f >= ParentUnreachable }

// forms reports whether streaming from a parent with this fault could create a replication cycle.
func (f ParentFault) forms() bool {
	return f == ParentItself || f == ParentIsCascade || f == ParentFollows
}

// ParentInput is the input of [ChooseParent].
type ParentInput struct {
	Cluster  *Cluster
	Settings Settings // the cluster's settings, with defaults filled in
	Member   MemberID // the cascade standby
	Tags     Tags
	Current  MemberID // the current parent, if any
	Streams  bool     // the member is receiving WAL from its current parent
	// Shunned is a parent to avoid, because it sent no WAL although it appeared healthy.
	Shunned MemberID
	// If Patient is true, the current parent is kept while it has a fault that may clear. If Settled
	// is true, a better parent replaces the current one even if the current one has no fault.
	Patient, Settled bool
}

// ParentChoice is a cascade standby's parent and the reason for choosing it.
type ParentChoice struct {
	Parent MemberID        `json:"parent,omitempty"` // empty for none
	Reason ParentReason    `json:"reason"`
	Former MemberID        `json:"former,omitempty"` // the previous parent
	Fault  ParentFault     `json:"fault"`            // why the previous parent can no longer be used
	Others []ParentVerdict `json:"others,omitempty"` // a verdict on each member; set when the parent changes

	// Better is a member that would be a better parent than the current one. The cascade standby
	// switches once that member has been eligible for long enough. Better is either the member in
	// the parent tag or, if the current parent is the primary, a standby.
	Better MemberID `json:"better,omitempty"`
}

// ParentVerdict is the assessment of one member as a parent.
type ParentVerdict struct {
	Member MemberID    `json:"member"`
	Fault  ParentFault `json:"fault"`
	Load   int         `json:"load,omitempty"` // number of other cascade standbys that stream from this member
}

// String returns the parent and the reason, such as "m2, preferred", followed by the former parent
// and its fault if it has one.
func (p ParentChoice) String() string {
	out := string(cmp.Or(p.Parent, "no parent")) + ", " + p.Reason.description()
	if p.Former != "" && p.Fault != ParentFit {
		out += "; " + string(p.Former) + ": " + p.Fault.description()
	}
	return out
}

// ChooseParent chooses a cascade standby's upstream. It is pure and does not allocate. In order of
// preference it chooses:
//
//   - the primary, if the member is the target of a switchover;
//   - the current parent, unless it has a fault or a better one has been fit for
//     long enough;
//   - the member named in its tag, if that is fit;
//   - the best fit standby: in the member's zone, then with the fewest other cascade
//     standbys, then by name;
//   - the primary, unless Settings.CascadeWaits is set.
//
// A standby is fit if it is running, streams from the primary on its timeline within MaxLag, and is
// not a cascade standby itself. A member with the cascade tag therefore follows only members without
// that tag, so there are no chains or cycles.
func ChooseParent(in *ParentInput) ParentChoice {
	c, lead := in.Cluster, in.Cluster.lead()
	out := ParentChoice{Parent: in.Current, Reason: ParentKept, Former: in.Current, Fault: in.fault(c.Member(in.Current), in.Current)}
	if out.Fault.forms() {
		out.Parent, out.Reason = "", ParentNone // drop a parent that could create a replication cycle
	}
	if lead == nil || !c.Reign.Promoted {
		return out // without a primary, no member is eligible and there is no new WAL
	}
	if in.isSwitchoverTarget() {
		out.Parent, out.Reason = lead.Name, ParentHeir
		return out
	}
	best, why := in.best()
	if best == nil {
		best, why = lead, ParentPrimary
	}
	if best.Name != in.Current && (why == ParentPreferred || out.Fault == ParentIsPrimary) {
		out.Better = best.Name
	}
	transient := out.Fault.passes() || (out.Fault == ParentDead && in.Streams)
	keep := in.Current != "" && (out.Fault == ParentFit || (in.Patient && transient))
	if out.Fault == ParentIsPrimary && why != ParentPrimary {
		keep = !in.Settled // the parent was promoted; switch once a standby has proved stable
	}
	switch {
	case in.Current == best.Name:
		out.Reason = ParentKept
	case why == ParentPreferred && in.Settled:
		out.Parent, out.Reason = best.Name, why
	case keep, why == ParentPrimary && in.Patient && in.soon():
	case why == ParentPrimary && in.Settings.CascadeWaits:
		out.Parent, out.Reason = "", ParentNobody
	default:
		out.Parent, out.Reason = best.Name, why
	}
	return out
}

// lead returns the latest primary: the member that holds the grant or, in quorum mode, the holder of
// the latest term even if its lease has expired.
func (c *Cluster) lead() *Member {
	switch {
	case c.GrantRev != 0:
		return c.Member(c.Grant.Holder)
	case needsPromises(c):
		return c.Member(c.Reign.Holder)
	}
	return nil
}

// isSwitchoverTarget reports whether the member is the target of a switchover, so it must stream directly from
// the primary.
func (in *ParentInput) isSwitchoverTarget() bool {
	q := &in.Cluster.Request
	return in.Cluster.RequestRev != 0 && q.To == in.Member && q.Kind == RequestSwitchover && in.Tags.Promotable
}

// best returns the best standby to stream from, or nil if none is eligible. It gives no preference
// to the current parent.
func (in *ParentInput) best() (*Member, ParentReason) {
	c := in.Cluster
	if name := in.Tags.Parent; name != "" {
		if m := c.Member(name); in.fault(m, name) == ParentFit {
			return m, ParentPreferred
		}
	}
	var best *Member
	var load int
	for i := range c.Members {
		m := &c.Members[i]
		if in.fault(m, m.Name) != ParentFit {
			continue
		}
		if n := in.load(m.Name); best == nil || in.before(m, best, n, load) {
			best, load = m, n
		}
	}
	return best, ParentBest
}

// soon reports whether a standby is about to become eligible as a parent, for example just after a
// failover.
func (in *ParentInput) soon() bool {
	return in.Cluster.has(func(m *Member) bool {
		return m.Status.Running && oneOf(in.fault(m, m.Name), ParentElecting, ParentDry, ParentTimeline)
	})
}

// before reports whether member a is a better parent than member b. Both must be eligible.
func (in *ParentInput) before(a, b *Member, loadA, loadB int) bool {
	zone := func(m *Member) bool { return in.Tags.Zone != "" && m.Status.Tags.Zone == in.Tags.Zone }
	return cmp.Or(-compare.Bools(zone(a), zone(b)), cmp.Compare(loadA, loadB), strings.Compare(string(a.Name), string(b.Name))) < 0
}

// load counts the other cascade standbys that have chosen the named member as their parent.
func (in *ParentInput) load(name MemberID) int {
	return in.Cluster.count(func(m *Member) bool {
		return m.Name != in.Member && m.Alive() && m.Status.Tags.Cascade && m.Status.Parent == name
	})
}

// fault returns why a member cannot be the parent, or ParentFit.
func (in *ParentInput) fault(m *Member, name MemberID) ParentFault {
	c := in.Cluster
	switch {
	case m == nil || !m.Known:
		return ParentGone
	case name == in.Member:
		return ParentItself
	case m == c.lead():
		return ParentIsPrimary
	}
	s := &m.Status
	switch {
	case s.Tags.Cascade:
		return ParentIsCascade
	case in.feeds(m): // checked first, because the server keeps streaming without its manager
		return ParentFollows
	case m.Down():
		return ParentDowntime
	case s.Reinit || s.Data != DataPresent || oneOf(s.State, StateRebuilding, StateFenced, StateStopping, StateStopped):
		return ParentLeaving
	case !m.Alive():
		return ParentDead
	case name == in.Shunned:
		return ParentUnreachable
	case s.State != StateStandby:
		return ParentElecting
	case !s.Running || !s.Streaming || s.Upstream != c.Reign.Holder:
		return ParentDry
	case s.Timeline != c.Reign.Timeline:
		return ParentTimeline
	case s.Lags:
		return ParentLags
	}
	return ParentFit
}

// feeds reports whether m's server receives its WAL, directly or indirectly, from the cascade
// standby itself. This can happen if the cascade standby used to be the primary.
func (in *ParentInput) feeds(m *Member) bool {
	for range in.Cluster.Members {
		if m == nil || m == in.Cluster.lead() {
			return false
		}
		if m.Status.Upstream == in.Member {
			return true
		}
		m = in.Cluster.Member(m.Status.Upstream)
	}
	return false
}

// Verdicts returns a verdict for each member, which says whether the member can be the parent and,
// if not, why.
func (in *ParentInput) Verdicts() []ParentVerdict {
	out := make([]ParentVerdict, 0, len(in.Cluster.Members))
	for i := range in.Cluster.Members {
		m := &in.Cluster.Members[i]
		out = append(out, ParentVerdict{Member: m.Name, Fault: in.fault(m, m.Name), Load: in.load(m.Name)})
	}
	return out
}

// validate returns the conflicts in a member's tags.
func (t *Tags) validate(name MemberID) []error {
	var errs []error
	bad := func(wrong bool, format string, args ...any) {
		if wrong {
			errs = append(errs, fmt.Errorf("Tags."+format, args...))
		}
	}
	bad(t.Parent != "" && !t.Cascade, "Parent %q: needs Tags.Cascade", t.Parent)
	bad(t.Parent == name && name != "", "Parent %q: a member cannot be its own parent", t.Parent)
	if t.Parent != "" {
		if err := t.Parent.Validate(); err != nil {
			bad(true, "Parent: %w", err)
		}
	}
	bad(t.Promotable && !t.Cascade,
		"Promotable: applies only with Tags.Cascade; members without that tag can always be promoted unless they are tagged NeverPromote")
	bad(t.Promotable && t.NeverPromote, "Promotable: cannot be combined with NeverPromote")
	bad(t.Preferred && t.Cascade, "Preferred: not allowed on a cascade standby, which is promoted only as a last resort")
	return errs
}

// roleOf derives a member's role from its server's role and upstream. A server cannot know that it
// is a cascade standby, which is a standby whose upstream is also a standby.
func roleOf(c *Cluster, role Role, upstream MemberID) Role {
	lead := c.lead()
	fromPrimary := (lead != nil && lead.Name == upstream) || (lead == nil && c.Reign.Holder == upstream)
	if role != RoleStandby || upstream == "" || fromPrimary {
		return role
	}
	if up := c.Member(upstream); up == nil || !up.Known || up.Status.Role != RoleStandby {
		return role
	}
	return RoleCascade
}

// Tree draws the replication topology, one line per member, with the primary first. Each member is
// indented two spaces below its configured upstream. Members with no upstream, or an unknown one,
// start at the margin.
func (s *ClusterStatus) Tree() string {
	var nodes []display.Node
	for i := range s.Members {
		m := &s.Members[i]
		text := fmt.Sprintf("%s  %s", m.Name, m.Role)
		switch {
		case !m.Alive:
			text += ", no node"
		case m.Name != s.Primary && !m.Status.Streaming:
			text += ", does not stream"
		}
		if why := m.Status.ParentWhy; why != ParentNone && why != ParentKept {
			text += " (" + why.description() + ")"
		}
		nodes = append(nodes, display.Node{Name: string(m.Name), Parent: string(m.Status.Upstream), Text: text})
	}
	return display.Tree(string(s.Primary), nodes)
}
