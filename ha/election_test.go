// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

// records returns the records of members m1 to mn in term 7, whose primary m1 is lost. m1 was last
// seen at 0/5000, which is also the final position of all other members. The functions in changes
// adapt the records to a test case.
func records(n int, changes ...func(*ha.Cluster)) *ha.Cluster {
	c := &ha.Cluster{
		Revision: 100, SettingsRev: 1, IdentityRev: 2, ReignRev: 3,
		Identity: ha.Identity{SystemID: "db", By: "m1"},
		Reign:    ha.Reign{Term: 7, Holder: "m1", Instance: "run1", Promoted: true, Timeline: 4, Start: 0x1000},
	}
	for i := range n {
		m := ha.Member{Name: ha.MemberID(fmt.Sprintf("m%d", i+1)), Known: true, StatusRev: 10, SessionRev: 20}
		m.Session.Instance = fmt.Sprintf("run%d", i+1)
		m.Status = ha.MemberStatus{
			Instance: m.Session.Instance, Data: ha.DataPresent, SystemID: "db", State: ha.StateElecting, Role: ha.RoleStandby,
			Running: true, Timeline: 4, LSN: 0x5000, Final: 8,
		}
		c.Members = append(c.Members, m)
	}
	old := &c.Members[0]
	old.SessionRev, old.Session = 0, ha.Session{}
	old.Status.Final, old.Status.Role, old.Status.State = 0, ha.RolePrimary, ha.StatePrimary
	for _, change := range changes {
		change(c)
	}
	return c
}

// of returns a function that applies a change to the named member's status.
func of(name ha.MemberID, change func(*ha.MemberStatus)) func(*ha.Cluster) {
	return func(c *ha.Cluster) { change(&c.Member(name).Status) }
}

func member(name ha.MemberID, change func(*ha.Member)) func(*ha.Cluster) {
	return func(c *ha.Cluster) { change(c.Member(name)) }
}

func at(lsn ha.LSN) func(*ha.MemberStatus) { return func(s *ha.MemberStatus) { s.LSN = lsn } }

func reign(change func(*ha.Reign)) func(*ha.Cluster) {
	return func(c *ha.Cluster) { change(&c.Reign) }
}

func rule(primary ha.MemberID, k int, members ...ha.MemberID) func(*ha.Cluster) {
	return func(c *ha.Cluster) {
		c.RulesRev = 9
		c.Rules = append(c.Rules, ha.SyncRule{Primary: primary, K: k, Members: members})
	}
}

// back brings m1 back as a standby with a final position.
func back(c *ha.Cluster) {
	m := c.Member("m1")
	m.SessionRev, m.Session.Instance = 20, "run1"
	m.Status.Final, m.Status.Role, m.Status.State = 8, ha.RoleStandby, ha.StateElecting
}

// cutShort changes the records so that the last holder had all WAL when it was elected, but its
// promotion is not recorded.
func cutShort(c *ha.Cluster) {
	c.Reign.Promoted, c.Reign.Loss = false, ha.Loss{Kind: ha.LossSafe}
}

// later gives m2 and m3 data from a primary that is not recorded in the store.
func later(c *ha.Cluster) {
	c.Identity.Timeline = 1
	for _, name := range []ha.MemberID{"m2", "m3"} {
		c.Member(name).Status.Timeline = 1 + uint32(c.Reign.Term) + 1
	}
}

// degraded lets m1 acknowledge writes without a standby, although the settings ask for one.
func degraded(c *ha.Cluster) {
	c.Settings.Durability = ha.Durability{K: 1, Degrade: 5 * time.Second}
	rule("m1", 0)(c)
}

// markedDegraded records that m1 acknowledged writes alone. The settings no longer show it.
func markedDegraded(c *ha.Cluster) {
	rule("m1", 1, "m2")(c)
	c.Rules = append(c.Rules, ha.SyncRule{Primary: "m1", Degraded: true})
}

// refilled begins a store recovery in which all members have reported.
func refilled(restored bool) func(*ha.Cluster) {
	return func(c *ha.Cluster) {
		c.RecoveryRev, c.Recovery = 5, ha.Recovery{Term: c.Reign.Term, Instance: c.Reign.Instance, Restored: restored}
	}
}

func tagged(s *ha.MemberStatus) { s.Tags.NeverPromote = true }

func dead(m *ha.Member) { m.SessionRev, m.Session = 0, ha.Session{} }

// wordOf formats an election as text: each member's verdict, the reason for waiting, and the
// winner.
func wordOf(e *ha.Election) string {
	var b strings.Builder
	for _, v := range e.Verdicts {
		fmt.Fprintf(&b, "%s: %s\n", v.Member, v.Reason)
	}
	fmt.Fprintf(&b, "hold: %s\nchosen: %s", e.Hold, e.Chosen)
	return b.String()
}

func TestElectionVerdicts(t *testing.T) {
	const long = time.Minute
	for _, c := range []struct {
		name    string
		records *ha.Cluster
		free    time.Duration
		request ha.Request
		me      ha.MemberID // m2 when empty
		want    map[ha.MemberID]ha.Reason
		hold    ha.Hold
		chosen  ha.MemberID
	}{
		{name: "the smaller name among equals", records: records(3), chosen: "m2",
			want: map[ha.MemberID]ha.Reason{"m1": ha.ReasonDead, "m2": ha.ReasonChosen, "m3": ha.ReasonEligible}},
		{name: "records of a backup, and not all are there", records: records(3, later, of("m2", at(0x6000))), hold: ha.HoldOutdated,
			want: map[ha.MemberID]ha.Reason{"m1": ha.ReasonDead, "m2": ha.ReasonEligible, "m3": ha.ReasonEligible}},
		{name: "records of a backup, and who is missing had no data", records: records(3, later, of("m1", func(s *ha.MemberStatus) { s.Data = ha.DataNone })), chosen: "m2",
			want: map[ha.MemberID]ha.Reason{"m1": ha.ReasonDead, "m2": ha.ReasonChosen, "m3": ha.ReasonEligible}},
		{name: "records of a backup, and all are there", records: records(3, back, later), chosen: "m2",
			want: map[ha.MemberID]ha.Reason{"m1": ha.ReasonEligible, "m2": ha.ReasonChosen, "m3": ha.ReasonEligible}},
		{name: "the higher position", records: records(3, of("m2", at(0x4FFF))), me: "m3", chosen: "m3",
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonEligible, "m3": ha.ReasonChosen}},
		{name: "the later timeline before the higher position", chosen: "m3", me: "m3",
			records: records(3, of("m3", func(s *ha.MemberStatus) { s.Timeline, s.LSN = 5, 0x4000 })),
			want:    map[ha.MemberID]ha.Reason{"m2": ha.ReasonEligible, "m3": ha.ReasonChosen}},
		{name: "after a failed promotion, an older timeline lags by what it lacks since they parted", me: "m3", hold: ha.HoldNoCandidate,
			records: records(3, reign(func(r *ha.Reign) { r.Promoted, r.Parent, r.Last = false, 3, r.Start+ha.LSN(ha.DefaultMaxLag)+1 }), member("m2", dead),
				of("m3", func(s *ha.MemberStatus) { s.Timeline, s.LSN = 3, 2*ha.LSN(ha.DefaultMaxLag) })),
			want: map[ha.MemberID]ha.Reason{"m3": ha.ReasonLag}},
		{name: "a longer timeline that only has the number of the primary's", me: "m3", chosen: "m3",
			records: records(3, reign(func(r *ha.Reign) { r.Origin = "4 0/1000" }),
				of("m2", func(s *ha.MemberStatus) { s.LSN, s.Origin = 0x9000, "4 0/800" }),
				of("m3", func(s *ha.MemberStatus) { s.Origin = "4 0/1000" })),
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonStrayed, "m3": ha.ReasonChosen}},
		{name: "such a timeline confirms no writes", me: "m1", chosen: "m1",
			records: records(3, back, rule("m1", 1, "m2", "m3"), reign(func(r *ha.Reign) { r.Origin, r.Lineage = "4 0/1000", "7 m1 1 4 1000 true 0" }),
				of("m2", func(s *ha.MemberStatus) { s.LSN, s.Applied, s.Origin = 0x9000, 0x9000, "4 0/800" })),
			want: map[ha.MemberID]ha.Reason{"m1": ha.ReasonChosen, "m2": ha.ReasonStrayed}},
		{name: "priority among equals", me: "m3", chosen: "m3",
			records: records(3, of("m3", func(s *ha.MemberStatus) { s.Tags.Priority = 1 })),
			want:    map[ha.MemberID]ha.Reason{"m2": ha.ReasonEligible, "m3": ha.ReasonChosen}},
		{name: "data before priority", chosen: "m2",
			records: records(3, of("m3", func(s *ha.MemberStatus) { s.Tags.Priority = 9; s.LSN = 0x4FFF })),
			want:    map[ha.MemberID]ha.Reason{"m2": ha.ReasonChosen, "m3": ha.ReasonEligible}},
		{name: "the old primary's zone among equals", me: "m3", chosen: "m3",
			records: records(3, of("m1", func(s *ha.MemberStatus) { s.Tags.Zone = "a" }), of("m2", func(s *ha.MemberStatus) { s.Tags.Zone = "b" }),
				of("m3", func(s *ha.MemberStatus) { s.Tags.Zone = "a" })),
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonEligible, "m3": ha.ReasonChosen}},
		{name: "no data", records: records(3, of("m2", func(s *ha.MemberStatus) { s.Data = ha.DataNone })), me: "m3", chosen: "m3",
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonNoData, "m3": ha.ReasonChosen}},
		{name: "broken data", records: records(3, of("m2", func(s *ha.MemberStatus) { s.Data = ha.DataBroken })), me: "m3", chosen: "m3",
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonNoData}},
		{name: "never told anything", records: records(3, member("m2", func(m *ha.Member) { m.Known = false })), me: "m3", chosen: "m3",
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonNoData}},
		{name: "another database", records: records(3, of("m2", func(s *ha.MemberStatus) { s.SystemID = "other" })), me: "m3", chosen: "m3",
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonForeign}},
		{name: "rebuilding", records: records(3, of("m2", func(s *ha.MemberStatus) { s.State = ha.StateRebuilding })), me: "m3", chosen: "m3",
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonLeaving}},
		{name: "stopping", records: records(3, of("m2", func(s *ha.MemberStatus) { s.State = ha.StateStopping })), me: "m3", chosen: "m3",
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonLeaving}},
		{name: "tagged", records: records(3, of("m2", func(s *ha.MemberStatus) { s.Tags.NeverPromote = true })), me: "m3", chosen: "m3",
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonNeverPromote}},
		{name: "tagged, and there is nobody else", hold: ha.HoldNoCandidate,
			records: records(3, of("m2", func(s *ha.MemberStatus) { s.Tags.NeverPromote = true }), member("m3", dead)),
			want:    map[ha.MemberID]ha.Reason{"m2": ha.ReasonNeverPromote, "m3": ha.ReasonDead}},
		{name: "tagged, but it was primary, and there is nobody else", me: "m1", chosen: "m1",
			records: records(3, back, of("m1", tagged), of("m2", tagged), member("m3", dead)),
			want:    map[ha.MemberID]ha.Reason{"m1": ha.ReasonChosen, "m2": ha.ReasonNeverPromote}},
		{name: "tagged, but it was primary, and another one may still come", me: "m1", free: time.Second, hold: ha.HoldNoCandidate,
			records: records(3, back, of("m1", tagged), of("m2", tagged), member("m3", dead))},
		{name: "tagged and last primary, and another may be promoted", chosen: "m2", records: records(3, back, of("m1", tagged)),
			want: map[ha.MemberID]ha.Reason{"m1": ha.ReasonNeverPromote, "m2": ha.ReasonChosen}},
		{name: "tagged and last holder, but it never was primary", me: "m1", hold: ha.HoldNoCandidate,
			records: records(3, back, of("m1", tagged), of("m2", tagged), member("m3", dead), reign(func(r *ha.Reign) { r.Promoted = false }))},
		{name: "the last primary alone has what was confirmed before it", me: "m1", chosen: "m1",
			records: records(4, back, member("m2", dead), member("m3", dead), member("m4", dead), rule("m1", 1, "m2", "m3"), rule("m4", 1, "m2", "m3"))},
		{name: "one that never was primary has not, alone", me: "m1", hold: ha.HoldSeen,
			records: records(4, back, member("m2", dead), member("m3", dead), member("m4", dead), rule("m1", 1, "m2", "m3"), rule("m4", 1, "m2", "m3"),
				reign(func(r *ha.Reign) { r.Promoted = false }))},
		{name: "one that was cut short as it became primary has, when it was elected as one that lacks nothing", me: "m1", chosen: "m1",
			records: records(4, back, member("m2", dead), member("m3", dead), member("m4", dead), rule("m4", 1, "m2", "m3"), cutShort)},
		{name: "cut short, and it has not spoken", hold: ha.HoldSeen,
			records: records(4, member("m3", dead), member("m4", dead), rule("m4", 1, "m2", "m3"), cutShort)},
		{name: "cut short, and another is on a newer timeline", me: "m1", hold: ha.HoldSeen,
			records: records(4, back, of("m2", func(s *ha.MemberStatus) { s.Timeline = 5 }), member("m3", dead), member("m4", dead), rule("m4", 1, "m2", "m3"), cutShort)},
		{name: "the last primary has not spoken", hold: ha.HoldSeen,
			records: records(4, member("m3", dead), member("m4", dead), rule("m1", 1, "m2", "m3"), rule("m4", 1, "m2", "m3"))},
		{name: "too far behind", me: "m3", chosen: "m3",
			records: records(3, of("m1", at(0x5000+ha.LSN(16*ha.MiB))), of("m2", at(0x4FFF))),
			want:    map[ha.MemberID]ha.Reason{"m2": ha.ReasonLag, "m3": ha.ReasonChosen}},
		{name: "behind a seen one, in synchronous replication", me: "m3", chosen: "m3",
			records: records(3, of("m2", at(0x4FFF)), rule("m1", 1, "m2", "m3")),
			want:    map[ha.MemberID]ha.Reason{"m2": ha.ReasonBehindSeen, "m3": ha.ReasonChosen}},
		{name: "the furthest may not be promoted, the others lack its log", hold: ha.HoldNoCandidate,
			records: records(3, of("m2", at(0x4FFF)), of("m3", func(s *ha.MemberStatus) { s.Tags.NeverPromote = true }), rule("m1", 1, "m2", "m3")),
			want:    map[ha.MemberID]ha.Reason{"m2": ha.ReasonBehindSeen, "m3": ha.ReasonNeverPromote}},
		{name: "behind a degraded primary", hold: ha.HoldNoCandidate, records: records(2, of("m2", at(0x4FFF)), degraded),
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonLag}},
		{name: "level with a degraded primary", chosen: "m2", records: records(2, degraded), want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonChosen}},
		{name: "level with the last report of a primary that was marked as degraded", hold: ha.HoldNoCandidate, records: records(2, markedDegraded),
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonLag}},
		{name: "level with the end of a primary that was marked as degraded", chosen: "m2",
			records: records(2, markedDegraded, reign(func(r *ha.Reign) { r.Released, r.Exact, r.End = true, true, 0x5000 }))},
		{name: "in a restored store, half of the members have no data", hold: ha.HoldOutdated,
			records: records(2, back, refilled(true), of("m1", func(s *ha.MemberStatus) { s.Data = ha.DataNone }), rule("m1", 1, "m2"))},
		{name: "in an emptied store, a last primary that may have degraded has no data", hold: ha.HoldOutdated,
			records: records(3, back, refilled(false), of("m1", func(s *ha.MemberStatus) { s.Data = ha.DataNone }), rule("m1", 1, "m2", "m3"),
				func(c *ha.Cluster) { c.Settings.Durability = ha.Durability{K: 1, Degrade: 5 * time.Second} })},
		{name: "in an emptied store, a last primary that may have added a member has no data", hold: ha.HoldOutdated,
			records: records(3, back, refilled(false), of("m1", func(s *ha.MemberStatus) { s.Data = ha.DataNone }), rule("m1", 1, "m2", "m3"))},
		{name: "one was promoted by hand to the timeline of a term that resumed", hold: ha.HoldOutdated,
			records: records(3, back, rule("m1", 1, "m2", "m3"), func(c *ha.Cluster) { c.Identity.Timeline = 1 },
				of("m2", func(s *ha.MemberStatus) { s.Timeline, s.Forked = 5, true }))},
		{name: "in an emptied store, the last primary vouches for a member that is still starting", me: "m1", chosen: "m1",
			records: records(3, back, refilled(false), of("m3", func(s *ha.MemberStatus) { s.Final = 0 }), rule("m1", 1, "m2", "m3"))},
		{name: "in a restored store, it may have been restored too", hold: ha.HoldOutdated,
			records: records(3, back, refilled(true), of("m3", func(s *ha.MemberStatus) { s.Final = 0 }), rule("m1", 1, "m2", "m3"))},
		{name: "one was promoted by hand", hold: ha.HoldOutdated,
			records: records(3, back, rule("m1", 1, "m2", "m3"), func(c *ha.Cluster) { c.Identity.Timeline = 1 },
				of("m2", func(s *ha.MemberStatus) { s.Timeline, s.Forked = 9, true }))},
		{name: "too few seen", hold: ha.HoldSeen, records: records(3, member("m3", dead), rule("m1", 1, "m2", "m3")),
			want: map[ha.MemberID]ha.Reason{"m3": ha.ReasonDead}},
		{name: "too few seen, forced", chosen: "m2", records: records(3, member("m3", dead), rule("m1", 1, "m2", "m3")),
			request: ha.Request{Kind: ha.RequestFailover, Force: true}, want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonChosen}},
		{name: "forced past the tag and the lag", chosen: "m2",
			records: records(3, of("m1", at(0x6000+ha.LSN(16*ha.MiB))), of("m2", func(s *ha.MemberStatus) { s.Tags.NeverPromote = true }), member("m3", dead)),
			request: ha.Request{Kind: ha.RequestFailover, To: "m2", Force: true}, want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonChosen}},
		{name: "another one is asked for", me: "m3", chosen: "m3", records: records(3),
			request: ha.Request{Kind: ha.RequestFailover, To: "m3"}, want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonReserved, "m3": ha.ReasonChosen}},
		{name: "not even force passes a primary that may write", hold: ha.HoldOldPrimary,
			records: records(3, member("m1", func(m *ha.Member) { m.SessionRev, m.Session.Instance = 30, "run1" })),
			request: ha.Request{Kind: ha.RequestFailover, To: "m2", Force: true}},
		{name: "its last promotion failed", me: "m3", chosen: "m3",
			records: records(3, reign(func(r *ha.Reign) { r.Holder, r.Failed, r.Released = "m2", true, true })),
			want:    map[ha.MemberID]ha.Reason{"m2": ha.ReasonFailedBefore, "m3": ha.ReasonChosen}},
		{name: "its last promotion failed, and there is nobody else", chosen: "m2",
			records: records(3, reign(func(r *ha.Reign) { r.Holder, r.Failed, r.Released = "m2", true, true }), member("m3", dead)),
			want:    map[ha.MemberID]ha.Reason{"m2": ha.ReasonChosen}},
		{name: "position not fixed yet", free: time.Millisecond, hold: ha.HoldSettle, records: records(3, of("m3", func(s *ha.MemberStatus) { s.Final = 7 })),
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonEligible, "m3": ha.ReasonNotFinal}},
		{name: "position not fixed in time", chosen: "m2", records: records(3, of("m3", func(s *ha.MemberStatus) { s.Final = 7 })),
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonChosen, "m3": ha.ReasonNotFinal}},
		{name: "not waiting for a member without data", free: time.Millisecond, chosen: "m2",
			records: records(3, of("m3", func(s *ha.MemberStatus) { s.Final, s.Data = 0, ha.DataNone }))},
		{name: "a better one goes first", me: "m3", free: time.Millisecond, hold: ha.HoldTurn, chosen: "m2", records: records(3),
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonChosen, "m3": ha.ReasonEligible}},
		{name: "a better one did not go", me: "m3", chosen: "m3", records: records(3),
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonEligible, "m3": ha.ReasonChosen}},
		{name: "the first term goes to no member that is behind", me: "m3", chosen: "m2",
			records: records(3, reign(func(r *ha.Reign) { *r = ha.Reign{} }), of("m2", func(s *ha.MemberStatus) { s.Final = 1 }),
				of("m3", func(s *ha.MemberStatus) { s.Final, s.LSN = 1, 0x4000 })),
			want: map[ha.MemberID]ha.Reason{"m2": ha.ReasonChosen, "m3": ha.ReasonBehindSeen}},
		{name: "handed to another", free: time.Second, chosen: "m3", hold: ha.HoldTurn,
			records: records(3, reign(func(r *ha.Reign) { r.Released, r.Exact, r.End, r.To = true, true, 0x5000, "m3" }))},
		{name: "handed to one that has the end: no wait for the others", me: "m3", free: time.Millisecond, chosen: "m3",
			records: records(3, of("m2", func(s *ha.MemberStatus) { s.Final = 7 }),
				reign(func(r *ha.Reign) { r.Released, r.Exact, r.End, r.To = true, true, 0x5000, "m3" }))},
		{name: "handed to one, but how far the log goes is not known", me: "m3", free: time.Millisecond, hold: ha.HoldSettle,
			records: records(3, of("m2", func(s *ha.MemberStatus) { s.Final = 7 }),
				reign(func(r *ha.Reign) { r.Released, r.To = true, "m3" }))},
		{name: "handed to one by a member that had failed over and was not promoted", me: "m3", free: time.Millisecond, hold: ha.HoldSettle,
			records: records(3, of("m2", func(s *ha.MemberStatus) { s.Final = 7 }),
				reign(func(r *ha.Reign) { r.Released, r.Exact, r.End, r.To, r.Promoted = true, true, 0x5000, "m3", false }))},
		{name: "handed to one that still lacks the end", me: "m3", free: time.Second, hold: ha.HoldNoCandidate,
			records: records(3, asked, reign(func(r *ha.Reign) { r.Released, r.Exact, r.End, r.To = true, true, 0x5100, "m3" })),
			want:    map[ha.MemberID]ha.Reason{"m3": ha.ReasonLag}},
		{name: "handed to one that never got the end, and a failover accepts the loss", me: "m3", chosen: "m3",
			records: records(3, failoverPending, reign(func(r *ha.Reign) { r.Released, r.Exact, r.End, r.To = true, true, 0x5100, "m3" }))},
		{name: "the primary stopped as planned, and no standby has the end", me: "m3", hold: ha.HoldNoCandidate,
			records: records(3, reign(func(r *ha.Reign) { r.Released, r.Exact, r.End, r.To = true, true, 0x5100, "m3" }))},
		{name: "nobody handed it to the dead", chosen: "m2", free: time.Millisecond,
			records: records(3, member("m3", dead), reign(func(r *ha.Reign) { r.Released, r.To = true, "m3" }))},
		{name: "the primary stopped and says so", chosen: "m1", me: "m1",
			records: records(3, member("m1", func(m *ha.Member) { m.SessionRev, m.Status.Final = 30, 8 }))},
		{name: "a later run of the primary's node found nothing writable", chosen: "m2",
			records: records(3, member("m1", func(m *ha.Member) {
				m.SessionRev, m.Session.Instance, m.Status.Instance, m.Status.State = 30, "run1b", "run1b", ha.StateStandby
			}))},
		{name: "a later run of the primary's node is still looking", hold: ha.HoldOldPrimary,
			records: records(3, member("m1", func(m *ha.Member) {
				m.SessionRev, m.Session.Instance, m.Status.Instance, m.Status.State = 30, "run1b", "run1b", ha.StateStarting
			}))},
		{name: "a later run of the primary's node has not spoken", hold: ha.HoldOldPrimary,
			records: records(3, member("m1", func(m *ha.Member) { m.SessionRev, m.Session.Instance, m.Status.State = 30, "run1b", ha.StateStandby }))},
		{name: "the first primary", chosen: "m2", records: records(3, reign(func(r *ha.Reign) { *r = ha.Reign{} }),
			of("m2", func(s *ha.MemberStatus) { s.Final = 1 }), of("m3", func(s *ha.MemberStatus) { s.Final = 1 }))},
	} {
		t.Run(c.name, func(t *testing.T) {
			e := ha.Elect(c.records, c.records.Settings, nil, cmp.Or(c.free, long), c.request, cmp.Or(c.me, "m2"))
			for _, v := range e.Verdicts {
				if want, ok := c.want[v.Member]; ok && v.Reason != want {
					t.Errorf("%s: %v, want %v", v.Member, v.Reason, want)
				}
			}
			if e.Hold != c.hold || e.Chosen != c.chosen && e.Hold == ha.HoldNone {
				t.Errorf("want hold %q, chosen %q, got:\n%s", c.hold, c.chosen, wordOf(e))
			}
			if len(e.Verdicts) != len(c.records.Members) || e.Term != c.records.Reign.Term+1 {
				t.Errorf("election of term %v with %d verdicts, want the next term and a verdict for each member", e.Term, len(e.Verdicts))
			}
		})
	}
}

// TestLossIsReported checks that the record of an election states how much data the promotion
// loses.
func TestLossIsReported(t *testing.T) {
	c := records(3, of("m2", at(0x4000)), of("m3", at(0x4000)))
	if e := ha.Elect(c, ha.Settings{}, nil, time.Minute, ha.Request{}, "m2"); e.Chosen != "m2" || e.Behind != 0x1000 {
		t.Errorf("asynchronous election: %s behind, want m2 and 4 KiB:\n%s", e.Behind, wordOf(e))
	}
	c = records(3, of("m2", at(0x4000)), of("m3", at(0x4000)), rule("m1", 1, "m2", "m3"))
	if e := ha.Elect(c, ha.Settings{}, nil, time.Minute, ha.Request{}, "m2"); e.Chosen != "m2" || e.Behind != 0 {
		t.Errorf("synchronous: %s behind, want m2 chosen and unacknowledged WAL not counted as lost: %s", e.Behind, wordOf(e))
	}
	forced := ha.Request{Kind: ha.RequestFailover, Force: true}
	if e := ha.Elect(c, ha.Settings{}, nil, time.Minute, forced, "m2"); e.Behind != 0x1000 || !e.Forced {
		t.Errorf("forced election: %s behind, want 4 KiB:\n%s", e.Behind, wordOf(e))
	}
	c = records(4, back, member("m2", dead), member("m3", dead), member("m4", dead), rule("m4", 1, "m2", "m3"), cutShort)
	if e := ha.Elect(c, ha.Settings{}, nil, time.Minute, ha.Request{}, "m1"); e.Loss.Kind != ha.LossSafe {
		t.Errorf("cut short again, it would not be enough any more: %s, %s", e.Loss, wordOf(e))
	}
	c = records(3, of("m2", func(s *ha.MemberStatus) { s.Timeline = 9 }), member("m3", dead), reign(func(r *ha.Reign) { r.Adopted = true }))
	c.Identity.Timeline = 9
	forced.To = "m2"
	if e := ha.Elect(c, ha.Settings{}, nil, time.Minute, forced, "m2"); e.Chosen != "m2" || e.Loss.Kind != ha.LossUnknown {
		t.Errorf("forced, with a log that may be another one: %s, %s", e.Loss, wordOf(e))
	}
}

// TestPolicyRanksOnlyEligibleMembers checks that a policy ranks eligible members but cannot make an ineligible member
// eligible.
func TestPolicyRanksOnlyEligibleMembers(t *testing.T) {
	last := func(a, b ha.Candidate) int { return -strings.Compare(string(a.Member), string(b.Member)) }
	c := records(4, of("m4", func(s *ha.MemberStatus) { s.Tags.NeverPromote = true }))
	if e := ha.Elect(c, ha.Settings{}, last, time.Minute, ha.Request{}, "m3"); e.Chosen != "m3" {
		t.Errorf("election with a custom policy:\n%s\nwant m3 chosen", wordOf(e))
	}
	indifferent := func(a, b ha.Candidate) int { return 0 }
	if e := ha.Elect(c, ha.Settings{}, indifferent, time.Millisecond, ha.Request{}, "m3"); e.Hold != ha.HoldTurn || e.Chosen != "m2" {
		t.Errorf("all members must come to the same order: %s", wordOf(e))
	}
}

// randomRecords returns arbitrary records. Each field has few values, so that important
// combinations occur often.
func randomRecords(r *rand.Rand) *ha.Cluster {
	c := records(2 + r.IntN(6))
	for i := range c.Members {
		m := &c.Members[i]
		s := &m.Status
		s.LSN, s.Timeline = ha.LSN(0x4000+0x100*r.IntN(5)), uint32(3+r.IntN(2))
		s.Tags.Priority, s.Tags.NeverPromote = r.IntN(3), r.IntN(8) == 0
		s.Final = ha.Term(7 + r.IntN(4)/3) // most members have not reported a final position for term 8
		if r.IntN(3) > 0 {
			s.Final = 8
		}
		if r.IntN(4) == 0 {
			dead(m)
		}
		if r.IntN(8) == 0 {
			s.Data = ha.DataState(r.IntN(5))
		}
		if r.IntN(8) == 0 {
			s.State = ha.State(r.IntN(10))
		}
	}
	for range r.IntN(3) {
		perm := r.Perm(len(c.Members))
		var names []ha.MemberID
		for _, i := range perm[1 : 1+r.IntN(len(perm))] {
			names = append(names, c.Members[i].Name)
		}
		rule(c.Members[perm[0]].Name, r.IntN(3), names...)(c)
	}
	if r.IntN(2) == 0 {
		c.Reign.Released, c.Reign.Exact = true, r.IntN(2) == 0
		c.Reign.End = ha.LSN(0x4000 + 0x100*r.IntN(5))
		c.Reign.To = ha.MemberID(fmt.Sprintf("m%d", 1+r.IntN(len(c.Members))))
	}
	return c
}

// TestElectionProperties checks the invariants of elections on random records.
func TestElectionProperties(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	chosen, synchronous := 0, 0
	for i := range 20_000 {
		c := randomRecords(r)
		me := c.Members[r.IntN(len(c.Members))].Name
		free := time.Duration(r.IntN(9)) * time.Second
		e := ha.Elect(c, ha.Settings{}, nil, free, ha.Request{}, me)
		count := 0
		for _, v := range e.Verdicts {
			if v.Reason == ha.ReasonChosen {
				count++
			}
		}
		if want := min(len(e.Chosen), 1); count != want {
			t.Fatalf("case %d: %d members are chosen:\n%s", i, count, wordOf(e))
		}
		if e.Hold != ha.HoldNone {
			continue
		}
		chosen++
		winner := c.Member(e.Chosen)
		switch s := winner.Status; {
		case !winner.Alive(), s.Final != 8, s.Data != ha.DataPresent, s.SystemID != "db", s.Tags.NeverPromote,
			s.State == ha.StateRebuilding, s.State == ha.StateStopping, s.State == ha.StateStopped:
			t.Fatalf("case %d: %s must not be promoted: %+v", i, e.Chosen, s)
		}
		loose := func(r ha.SyncRule) bool { return r.K == 0 }
		if lost := winner.Status.LSN.Behind(ha.LastKnown(c)); slices.ContainsFunc(c.Rules, loose) && (lost > ha.DefaultMaxLag || e.Behind < lost) {
			t.Fatalf("case %d: after an asynchronous stretch %d bytes may be lost, and the verdict is %d", i, lost, e.Behind)
		}
		if !slices.ContainsFunc(c.Rules, func(r ha.SyncRule) bool { return r.K > 0 }) {
			continue
		}
		synchronous++
		final := func(m *ha.Member) bool { return m.Alive() && m.Status.Final == 8 }
		if !acknowledgedSeen(c.Rules, c.Members, final) {
			t.Fatalf("case %d: too few were seen: %s", i, wordOf(e))
		}
		for j := range c.Members {
			m := &c.Members[j]
			if final(m) && cmp.Or(cmp.Compare(m.Status.Timeline, winner.Status.Timeline), cmp.Compare(m.Status.LSN, winner.Status.LSN)) > 0 {
				t.Fatalf("case %d: %s was chosen, %s is ahead:\n%s", i, e.Chosen, m.Name, wordOf(e))
			}
		}
	}
	if chosen < 1000 || synchronous < 100 {
		t.Errorf("only %d elections ended, %d of them synchronous: the random records are too narrow", chosen, synchronous)
	}
}

// TestMembersElectTheSameWinner checks that members with the same records at the same time choose the same
// winner. This holds until the best candidate's time runs out and the second may take the grant.
func TestMembersElectTheSameWinner(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for i := range longtest.Size(500, 5_000) {
		c := randomRecords(r)
		if c.Member(c.Reign.To) == nil {
			c.Reign.To = ""
		}
		var winner ha.MemberID
		for j := range c.Members {
			e := ha.Elect(c, ha.Settings{}, nil, ha.DefaultElectionWait, ha.Request{}, c.Members[j].Name)
			if e.Chosen != c.Members[j].Name || e.Hold != ha.HoldNone {
				continue
			}
			if winner != "" {
				t.Fatalf("case %d: both %s and %s would go:\n%s", i, winner, e.Chosen, wordOf(e))
			}
			winner = e.Chosen
		}
	}
}

// TestElectionWaitsExpire checks that an election that waits for a deadline is evaluated again at that
// deadline, without a busy loop.
func TestElectionWaitsExpire(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	from := ha.Instant(time.Hour)
	for i := range longtest.Size(500, 5_000) {
		c := randomRecords(r)
		me := c.Members[r.IntN(len(c.Members))].Name
		free := time.Duration(0)
		for step := range 20 {
			e := ha.Elect(c, ha.Settings{}, nil, free, ha.Request{}, me)
			if e.Until == 0 {
				break
			}
			if next := e.Until.Sub(from); next > free {
				free = next
			} else {
				t.Fatalf("case %d, step %d: free for %v, and asked to look again at %v", i, step, free, next)
			}
			if step == 19 {
				t.Fatalf("case %d: still waiting after %v: %s", i, free, wordOf(e))
			}
		}
	}
}

func TestDefaultPolicyIsATotalOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	draw := func() ha.Candidate {
		return ha.Candidate{
			Member: ha.MemberID(fmt.Sprintf("m%d", r.IntN(4))), Tags: ha.Tags{Priority: r.IntN(3)}, Timeline: uint32(r.IntN(3)),
			LSN: ha.LSN(r.IntN(3)), SameZone: r.IntN(2) == 0, Failed: r.IntN(2) == 0,
		}
	}
	sign := func(n int) int { return cmp.Compare(n, 0) }
	for range longtest.Size(5_000, 50_000) {
		a, b, c := draw(), draw(), draw()
		ab, ba := sign(ha.DefaultPolicy(a, b)), sign(ha.DefaultPolicy(b, a))
		if ab != -ba {
			t.Fatalf("not antisymmetric: %+v, %+v: %d, %d", a, b, ab, ba)
		}
		if ab == 0 && a != b {
			t.Fatalf("not total: %+v, %+v are the same", a, b)
		}
		if ab <= 0 && ha.DefaultPolicy(b, c) <= 0 && ha.DefaultPolicy(a, c) > 0 {
			t.Fatalf("not transitive: %+v, %+v, %+v", a, b, c)
		}
	}
}

// The default policy ranks a member with more WAL above a preferred member.
func ExampleDefaultPolicy() {
	all := []ha.Candidate{
		{Member: "m1", LSN: 0x500, Tags: ha.Tags{Priority: 1}},
		{Member: "m2", LSN: 0x900, Failed: true},
		{Member: "m3", LSN: 0x900},
	}
	slices.SortFunc(all, ha.DefaultPolicy)
	fmt.Println(all[0].Member, all[1].Member, all[2].Member)
	// Output: m3 m1 m2
}

// TestTimelinesAreNumberedOnce checks that the next term's timeline is later than all known ones,
// even if the store has lost its record of some of them.
func TestTimelinesAreNumberedOnce(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*ha.Cluster)
		own    uint32
		want   uint32 // expected timeline of term 8
	}{
		"as usual":                    {func(*ha.Cluster) {}, 8, 9},
		"a member has a later one":    {of("m3", func(s *ha.MemberStatus) { s.Timeline = 12 }), 8, 13},
		"this member has a later one": {func(*ha.Cluster) {}, 14, 15},
		"the record has a later one":  {reign(func(r *ha.Reign) { r.Timeline = 11 }), 8, 12},
		"data of another database":    {of("m3", func(s *ha.MemberStatus) { s.Timeline, s.SystemID = 12, "other" }), 8, 9},
		"the partner's timelines":     {func(c *ha.Cluster) { c.PartnerRev = 3; c.Member("m3").Status.Timeline = 500 }, 8, 9},
		"timelines are not numbered":  {func(c *ha.Cluster) { c.Identity.Timeline = 0 }, 20, 8},
	} {
		records := records(3, func(c *ha.Cluster) { c.Identity.Timeline = 1 }, c.change)
		if id := records.Renumbered(8, c.own); id.Timeline+8 != c.want {
			t.Errorf("%s: term 8 has timeline %d, want %d", name, id.Timeline+8, c.want)
		}
	}
}

// TestOnlyRevertedRecordsShowARestore checks that a restore from a backup is detected only when a record reverts to
// an older version. A deleted record or a superseded update is not treated as a restore.
func TestOnlyRevertedRecordsShowARestore(t *testing.T) {
	known := &ha.Cluster{Revision: 20, ReignRev: 10, Members: []ha.Member{{Name: "m1", StatusRev: 18, SessionRev: 5}}}
	for name, c := range map[string]struct {
		records ha.Cluster
		want    bool
	}{
		"the same":      {*known, false},
		"newer":         {ha.Cluster{Revision: 30, ReignRev: 30, Members: []ha.Member{{Name: "m1", StatusRev: 25}, {Name: "m2", StatusRev: 21}}}, false},
		"deleted":       {ha.Cluster{Revision: 21}, false},
		"overtaken":     {ha.Cluster{Revision: 9, ReignRev: 3}, false},
		"older reign":   {ha.Cluster{Revision: 1000, ReignRev: 3}, true},
		"older status":  {ha.Cluster{Revision: 20, ReignRev: 10, Members: []ha.Member{{Name: "m1", StatusRev: 12, SessionRev: 5}}}, true},
		"older session": {ha.Cluster{Revision: 25, ReignRev: 10, Members: []ha.Member{{Name: "m1", StatusRev: 22, SessionRev: 2}}}, true},
	} {
		if got := c.records.WentBack(known); got != c.want {
			t.Errorf("%s: WentBack = %v, want %v", name, got, c.want)
		}
	}
	if known.WentBack(nil) {
		t.Error("the first records went back")
	}
}

func TestWinnerOnAnUnrecordedTimelineIsNotLossless(t *testing.T) {
	restoredByHand := of("m1", func(s *ha.MemberStatus) { s.Timeline, s.LSN = 9, 0x3000 })
	c := records(3, back, restoredByHand, rule("m1", 1, "m2", "m3"), func(c *ha.Cluster) { c.Identity.Timeline = 1 })
	if e := ha.Elect(c, ha.Settings{}, nil, time.Minute, ha.Request{}, "m1"); e.Chosen != "m1" || e.Loss.Kind != ha.LossUnknown {
		t.Errorf("Elect chose %q with loss %v, want m1 with an unknown loss", e.Chosen, e.Loss)
	}
}
