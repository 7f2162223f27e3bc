// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
)

// maxUnobserved limits how long the settings from a primary's last successful probe are trusted. If
// the primary keeps running for longer than this, they may have changed.
const maxUnobserved = time.Minute

// Evidence is what consecutive polls have shown about a primary and its replicas. It is the basis
// for proving that no commit is lost. The evidence is valid only while polling continues, so it
// must not be restored from a store, except as part of a [Job].
type Evidence struct {
	Primary string        `json:"primary,omitempty"`
	Seen    time.Time     `json:"seen,omitzero"`  // the last poll that reached Primary
	Alive   time.Time     `json:"alive,omitzero"` // the last poll with any sign that the primary was alive
	Sync    topology.Sync `json:"sync,omitzero"`  // the primary's synchronous settings at the last poll that reached it
	// Floor is the minimum position that a replica must have reached to become the new primary. It
	// covers every write that was seen on a replica that acknowledges commits or can pass them on. It
	// also covers every write made before the current synchronous rule and the current set of
	// replicas took effect.
	Floor topology.Position `json:"floor,omitzero"`
	// Serving is the primary's state when it was last seen accepting writes.
	Serving *topology.Member `json:"serving,omitempty"`
	// Restarted lists the replicas that have restarted since the last poll that reached the primary.
	Restarted []string `json:"restarted,omitempty"`
	// Foreign lists the replicas that have changes that the primary lacks. Each entry holds the
	// GTIDs of those changes, if any.
	Foreign map[string]topology.GTIDSet `json:"foreign,omitempty"`
	// Idle holds the state of each replica that received nothing in the last two polls that reached
	// the primary.
	Idle map[string]topology.LinkState `json:"idle,omitempty"`
	// Since is the first poll that reached Primary.
	Since time.Time `json:"since,omitzero"`
	// Trail holds past positions of the primary that some replica lacks, oldest first.
	Trail []mark `json:"trail,omitempty"`
}

// Observe returns the evidence about the named primary, updated after a poll. The before argument
// is the result of the previous poll.
func (e Evidence) Observe(primary string, before, now topology.Snapshot) Evidence {
	if e.Primary != primary {
		e = Evidence{Primary: primary, Alive: now.Taken}
	}
	p := now.Member(primary)
	if p == nil {
		return e
	}
	if !p.Down() {
		e.Alive = now.Taken
	}
	regrouped := false
	for i := range now.Members {
		m, was := &now.Members[i], before.Member(now.Members[i].Address)
		if was == nil || m == p {
			continue
		}
		if !m.Started.Equal(was.Started) && !was.Started.IsZero() {
			e.Restarted = with(e.Restarted, m.Address)
		}
		regrouped = regrouped || m.Parent != was.Parent || p.Sync.Admits(m) != p.Sync.Admits(was)
	}
	if isPrimary(p) && p.Seen.After(e.Seen) {
		e.recordProbe(p, before, regrouped || len(before.Members) != len(now.Members))
		e.findIdle(before, now)
		e.extendTrail(p, now)
	}
	e.findOwnWrites(p, now)
	for _, m := range now.Children(primary) {
		if was := before.Member(m.Address); was != nil && isReplica(m) && e.own(m.Address, m.Received).Compare(e.own(m.Address, was.Received)) == topology.Ahead {
			e.Alive = now.Taken
		}
	}
	for i := range now.Members {
		m := &now.Members[i]
		if !isReplica(m) || top(now, m) != primary || !e.raisesFloor(now, m) {
			continue
		}
		if has := e.own(m.Address, m.Received); has.Contains(e.Floor) || e.Floor.IsZero() {
			e.Floor = has
		}
	}
	return e
}

// raisesFloor reports whether a new primary must have what a replica has received. That excludes a
// replica that neither acknowledges commits nor can pass them on, and the replicas below it.
func (e *Evidence) raisesFloor(now topology.Snapshot, m *topology.Member) bool {
	if chain := now.Ancestors(m.Address); len(chain) > 1 {
		m = chain[len(chain)-2]
	}
	return e.Sync.Admits(m) || e.withholds(m) == ""
}

// findIdle records the replicas that do not receive from a running primary. One poll is not enough,
// because the primary may have failed just after its own probe.
func (e *Evidence) findIdle(before, now topology.Snapshot) {
	e.Idle = nil
	for _, m := range now.Children(e.Primary) {
		was := before.Member(m.Address)
		if isReplica(m) && !m.Receiving() && (was == nil || !was.Receiving()) {
			put(&e.Idle, m.Address, linkState(m))
		}
	}
}

// failing reports whether a replica was unable to connect while the primary was running.
func (e *Evidence) failing(m *topology.Member) bool {
	return e.Idle[m.Address] == topology.Connecting || e.Idle[m.Address] == topology.Failed
}

// findOwnWrites adds the transactions that originated on a replica, or on its other sources, to
// Foreign. Their GTIDs identify them even if they were written after the primary was last seen.
func (e *Evidence) findOwnWrites(p *topology.Member, now topology.Snapshot) {
	e.Foreign = maps.Clone(e.Foreign)
	for i := range now.Members {
		m := &now.Members[i]
		if !isReplica(m) || m.Applied.GTIDs == nil || p.Received.GTIDs == nil {
			continue
		}
		own := m.Applied.GTIDs.Subtract(*p.Received.GTIDs)
		if m.Received.GTIDs != nil {
			own = m.Received.GTIDs.Subtract(*p.Received.GTIDs)
		}
		for _, server := range own.Origins() {
			outside := hasSeveralSources(m) && server != origin(p) && !slices.Contains(p.Received.GTIDs.Origins(), server)
			if server != origin(m) && !outside {
				own = own.Without(server)
			}
		}
		if !own.Empty() {
			put(&e.Foreign, m.Address, e.Foreign[m.Address].Union(own))
		}
	}
}

// recordProbe records a successful probe of the primary.
func (e *Evidence) recordProbe(p *topology.Member, before topology.Snapshot, regrouped bool) {
	sameRule := e.Sync.Required == p.Sync.Required && slices.Equal(e.Sync.Names, p.Sync.Names)
	unbroken := e.Sync.Strict() && p.Sync.Strict() && e.Sync.Unacknowledged == p.Sync.Unacknowledged
	sameReplicas := !regrouped && len(e.Restarted) == 0
	observed := p.Seen.Sub(e.Seen) <= maxUnobserved && p.Received.Contains(e.Floor)
	if !sameRule || !unbroken || !sameReplicas || !observed {
		e.Floor = p.Received
	}
	e.Seen = p.Seen
	e.Sync = p.Sync
	e.Restarted = nil
	e.Foreign = nil
	if e.Since.IsZero() {
		e.Since = p.Seen
	}
	if p.Writable {
		e.Serving = new(*p)
	}
	// Use the replica positions from the previous poll. They were read before this probe of the
	// primary, so the primary's position should include all of them.
	for i := range before.Members {
		m := &before.Members[i]
		if order := m.Received.Compare(p.Received); m.Address == p.Address || (order != topology.Ahead && order != topology.Diverged) {
			continue
		}
		var errant topology.GTIDSet
		if m.Received.GTIDs != nil {
			errant = m.Received.GTIDs.Subtract(*p.Received.GTIDs)
		} else if slices.ContainsFunc(p.Downstreams, func(d topology.Downstream) bool { return d.Member == m.Address && d.Streaming }) {
			continue // a standby that is streaming cannot have diverged
		}
		put(&e.Foreign, m.Address, errant)
	}
}

// own returns the part of a replica's position that came from the primary. For a replica whose WAL
// has diverged, that part is empty.
func (e *Evidence) own(address string, has topology.Position) topology.Position {
	errant, foreign := e.Foreign[address]
	switch {
	case !foreign:
		return has
	case has.GTIDs == nil:
		return topology.Position{}
	}
	// A second source keeps adding transactions, so everything from a foreign origin is left out.
	own := has.GTIDs.Subtract(errant)
	for _, server := range errant.Origins() {
		if e.Serving != nil && server != origin(e.Serving) {
			own = own.Without(server)
		}
	}
	return topology.Position{GTIDs: &own}
}

// serving returns the old primary's state, with the settings that its successor should inherit. The
// current settings may differ, because a fence or a restart may have replaced them.
func (c *Cluster) serving(old *topology.Member) *topology.Member {
	if was := c.Evidence.Serving; was != nil && was.Address == old.Address {
		return was
	}
	return old
}

// unproven returns the reason why the primary's synchronous settings do not guarantee that replicas
// have all acknowledged commits. It returns "" if the guarantee holds.
func (c *Cluster) unproven() string {
	e := &c.Evidence
	switch {
	case e.Primary != c.State.Primary || e.Seen.IsZero():
		return "this monitor has not seen it as a running primary, so its synchronous settings are unknown"
	case e.Alive.Sub(e.Seen) > maxUnobserved:
		return fmt.Sprintf("it ran for %v after its last successful probe, so its synchronous settings are unknown", e.Alive.Sub(e.Seen).Round(time.Second))
	case e.Sync.Required == 0:
		return "its replication is asynchronous"
	case e.Sync.FellBack:
		return "its synchronous replication had fallen back to asynchronous"
	case len(e.Sync.Gaps) > 0:
		return "it can acknowledge commits that no replica has (" + strings.Join(e.Sync.Gaps, "; ") + ")"
	}
	return ""
}

// acknowledgers returns everything that may acknowledge the old primary's commits: known replicas,
// unidentified connections and configured standby names that match no member. It omits the members
// for which the excluded function returns true.
func (c *Cluster) acknowledgers(old *topology.Member, excluded func(*topology.Member) bool) []string {
	rule := c.Evidence.Sync
	var found, unidentified []string
	spare := rule.Connected
	for _, d := range old.Downstreams {
		if m := c.Snapshot.Member(d.Member); m == nil && rule.Admits(&topology.Member{Name: d.Name}) {
			unidentified = append(unidentified, strings.TrimSpace("an unidentified replica "+d.Name))
		} else if m != nil && rule.Admits(m) {
			spare--
		}
	}
	for _, m := range c.where(func(m *topology.Member) bool { return m != old && !excluded(m) }) {
		connected := slices.ContainsFunc(old.Downstreams, func(d topology.Downstream) bool { return d.Member == m.Address && d.Synchronous })
		listed := slices.ContainsFunc(old.Downstreams, func(d topology.Downstream) bool { return d.Member == m.Address })
		if connected || ((listed || m.Parent == old.Address) && rule.Admits(m)) {
			found = append(found, m.Address)
		}
	}
	if len(rule.Names) == 0 { // the server does not say which connections acknowledge, only how many
		unidentified = unidentified[:max(0, min(len(unidentified), spare))]
	}
	for _, name := range rule.Names {
		if name != "*" && len(c.where(func(m *topology.Member) bool { return c.isNamed(m, name) })) == 0 {
			found = append(found, fmt.Sprintf("the unknown standby %q (remove it from synchronous_standby_names, or set it as a member's standbyName)", name))
		}
	}
	return append(found, unidentified...)
}

func (c *Cluster) isNamed(m *topology.Member, name string) bool {
	// A promotion lists a former primary that has no name by its address.
	names := []string{m.Name, m.Address, c.State.Names[m.Address], c.Traits[m.Address].StandbyName}
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}

// mayHaveLostLog reports whether a replica may have dropped transactions that it acknowledged.
// MySQL and MariaDB can discard their relay logs at a restart; WAL stays on disk, but a restarted
// standby that holds its replay does not know where that WAL ends.
func (c *Cluster) mayHaveLostLog(m *topology.Member) bool {
	return (m.Binlog != nil || holdsReplay(m)) && slices.Contains(c.Evidence.Restarted, m.Address)
}
