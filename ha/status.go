// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// LocalStatus is the status of one manager and of its server.
type LocalStatus struct {
	Member   MemberID `json:"member"`
	State    State    `json:"state"`
	Term     Term     `json:"term,omitempty"` // of the grant that it holds; 0 for none
	Primary  MemberID `json:"primary,omitempty"`
	Role     Role     `json:"role"` // RoleCascade while it streams from a standby
	Running  bool     `json:"running"`
	Writable bool     `json:"writable"`
	LSN      LSN      `json:"lsn"`
	// TakesWrites says that this is the member to which a load balancer, or a
	// health check, sends writes. It is so of one member at most at any moment, see
	// [WritesUntil]. Writable says less: that the server accepts writes, which a
	// former primary of quorum mode that is cut off does, too, and acknowledges none.
	TakesWrites bool          `json:"takesWrites"`
	LeaseFor    time.Duration `json:"leaseFor,omitempty"` // until the holder's deadline (R1); nanoseconds in JSON
	Paused      bool          `json:"paused,omitempty"`
	// Parent is whom a cascade standby has chosen to stream from, and ParentWhy
	// why.
	Parent    MemberID     `json:"parent,omitempty"`
	ParentWhy ParentReason `json:"parentWhy,omitempty"`
	// Degraded: this primary's writes are confirmed by fewer standbys than the
	// settings ask for; see [Durability].Degrade. SyncK is by how many they are.
	Degraded bool `json:"degraded,omitempty"`
	SyncK    int  `json:"syncK,omitempty"`
	// PausedUntil is when the pause ends by itself; zero for never.
	PausedUntil time.Time `json:"pausedUntil,omitzero"`
	// Downtime: somebody works on this member.
	Downtime bool   `json:"downtime,omitempty"`
	Problem  string `json:"problem,omitempty"`
	// Watchdog is armed as long as it guards a server that is, or may be,
	// writable.
	Watchdog GuardState `json:"watchdog,omitempty"`
	// StoreProblem says why the store cannot be used right now, and StoreSince
	// when that began, by the wall clock.
	StoreProblem string    `json:"storeProblem,omitempty"`
	StoreSince   time.Time `json:"storeSince,omitzero"`
	// Quorum says that the member is primary by its standbys' leave: it goes on
	// when its lease runs out, and its deadline means nothing.
	Quorum bool `json:"quorum,omitempty"`
	// ByPledges says that the primary goes on although its lease has run out, because all
	// other members have pledged not to become primary (Settings.FailSafe). A standby says
	// so while its own pledge holds and it sees no lease.
	ByPledges bool `json:"byPledges,omitempty"`
	// Would is, in state shadow, what the manager would do if it were in charge;
	// empty for nothing.
	Would string `json:"would,omitempty"`

	// Upstream is whom the member's server is set to follow, and Streaming says that WAL
	// arrives from there. Applied is how far a standby has applied it.
	Upstream  MemberID `json:"upstream,omitempty"`
	Streaming bool     `json:"streaming,omitempty"`
	Applied   LSN      `json:"applied,omitempty"`
	// Newest is the newest position that the manager knows a primary to have reached: Lag
	// and LagTime of a standby are counted from there. A primary tells its position once
	// in a heartbeat, and nobody hears it while the store is away.
	Newest LSN   `json:"newest,omitempty"`
	Lag    Bytes `json:"lag,omitempty"`
	// LagTime is how long before that word the member last had all that the primary had
	// told; [MaxLimit] when it never had since its manager was started.
	LagTime Duration `json:"lagTime,omitempty"`
	// Sync says that writes wait for this standby, or for others of the synchronous set
	// that it is in.
	Sync bool `json:"sync,omitempty"`
	// Phases are how long it took to make this member the primary that it is.
	Phases TermPhases `json:"phases,omitzero"`
	// Answers says that the server has answered the last question.
	Answers bool `json:"answers,omitempty"`
	// Warnings are the member's active warnings.
	Warnings Warnings `json:"warnings,omitzero"`
	// Backlog is the WAL that the server cannot remove yet.
	Backlog WALBacklog `json:"backlog,omitzero"`
}

// Status returns the newest local status.
func (n *Node) Status() LocalStatus {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.mu.status
	s.TakesWrites = s.TakesWrites && Instant(n.clock.Since()) < n.mu.until
	return s
}

// Pulse says how long ago the manager has decided last, which it does several times in
// Settings.TTL. It hangs when that was twice that time ago or more, or when it has ended:
// then its status may be wrong.
func (n *Node) Pulse() (ago time.Duration, hangs bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	ago = max(Instant(n.clock.Since()).Sub(n.mu.at), 0)
	return ago, n.mu.watchers == nil || ago >= n.mu.patience
}

// Watch delivers the local status, first as it is and then after changes,
// until ctx ends or the manager does; then the channel is closed. A slow receiver
// misses statuses in between, never the last one.
func (n *Node) Watch(ctx context.Context) <-chan LocalStatus {
	out := make(chan LocalStatus, 1)
	n.mu.Lock()
	defer n.mu.Unlock()
	out <- n.mu.status
	if n.mu.watchers == nil {
		close(out)
		return out
	}
	n.mu.watchers[out] = struct{}{}
	context.AfterFunc(ctx, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		if _, ok := n.mu.watchers[out]; ok {
			delete(n.mu.watchers, out)
			close(out)
		}
	})
	return out
}

// publishStatus is called by the loop after each decision.
func (n *Node) publishStatus(now Instant) {
	s := LocalStatus{
		Member: n.cfg.Name, State: n.decision.Machine.State, Problem: n.decision.Machine.Problem, StoreProblem: cmp.Or(n.unreadable, n.view.StoreProblem),
		Role: n.view.Obs.Role, Running: n.view.Obs.Running, Writable: n.view.Obs.Writable && n.view.ObsKnown, LSN: n.view.Obs.LSN,
	}
	s.Problem = cmp.Or(n.decision.Machine.successorProblem(), s.Problem, n.decision.Machine.serverProblem(&n.view.Obs), n.decision.Machine.GuardWhy, n.view.Health.Lost, n.view.Health.Unfit, n.self.problem(&n.view.Obs))
	if s.Problem == "" && n.view.Obs.Unfit != "" {
		s.Problem = cannotLead + n.view.Obs.Unfit
	}
	if why := n.decision.Machine.Pledge.Why; why != "" && s.StoreProblem != "" {
		s.Problem = cmp.Or(s.Problem, "stops when its lease ends, because not all members agree that it goes on: "+why)
	}
	s.Watchdog = n.decision.Machine.Guard
	s.Parent, s.ParentWhy = n.decision.Machine.Cascade.Parent, n.decision.Machine.Cascade.Why
	if s.Writable {
		s.SyncK, s.Degraded = n.view.Obs.Sync.K, n.decision.Machine.Degraded
	}
	if c := n.view.Cluster; c != nil {
		s.Primary, s.Paused = c.Grant.Holder, c.Paused()
		s.ByPledges = goesByPledges(now, &n.decision.Machine, &n.view)
		if c.GrantRev == 0 && (needsPromises(c) || s.ByPledges) {
			s.Primary = c.Reign.Holder
		}
		if c.Paused() && c.Pause.Until != 0 {
			s.PausedUntil = time.Unix(0, c.Pause.Until)
		}
		me := c.Member(n.cfg.Name)
		s.Downtime = me != nil && me.Down()
		s.Role = memberRole(c, n.cfg.Name, n.view.Obs.Role, n.view.Obs.Upstream)
		s.Problem = cmp.Or(s.Problem, onlyCascadeLeft(c, n.cfg.Name, &n.cfg.Tags))
		if d := missingData(c); s.Problem == "" && d != nil && len(d.Unseen) == 0 {
			s.Problem = d.String()
		}
	}
	if sh := n.decision.Machine.Shadow; sh != nil && s.State == StateShadow {
		if s.Primary = sh.Primary; sh.Record.Would.Kind != WouldNothing {
			s.Would = sh.Record.Would.String()
		}
	}
	if n.cfg.Shadow && s.State != StateShadow && s.State != StateStarting {
		s.Problem = cmp.Or(s.Problem, "the cluster has been taken over: remove Shadow from this manager's configuration")
	}
	if n.decision.Machine.GrantRev != 0 {
		s.Term = n.decision.Machine.Term
		leads := s.State == StateLeading || s.State == StateMinority // by its group, not by a lease
		if s.Quorum = n.decision.Machine.Quorum && n.decision.Machine.State == StatePrimary; !s.Quorum && !leads {
			s.LeaseFor = n.decision.Machine.Deadline().Sub(now)
		}
	}
	switch {
	case s.StoreProblem == "":
		n.storeSince = time.Time{}
	case n.storeSince.IsZero():
		n.storeSince = time.Now().Round(0)
	}
	s.StoreSince = n.storeSince
	n.tellStore(now, n.view.StoreProblem)
	n.tellProblem(now, s.Problem)
	s.Warnings = n.decision.Machine.Warnings.Active
	n.logWarnings(s.Warnings)
	until := n.until
	if !s.Writable {
		set := n.settings()
		until = min(until, presumedUntil(&n.decision.Machine, &n.view, &set))
	}
	s.TakesWrites = until > now
	n.replication(&s)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mu.until, n.mu.at, n.mu.cluster = until, now, n.view.Cluster
	n.mu.patience = 2 * n.settings().TTL
	old := n.mu.status
	n.mu.status = s
	old.LeaseFor = s.LeaseFor // moves all the time; nobody waits for it
	if old == s {
		return
	}
	for w := range n.mu.watchers {
		select {
		case <-w:
		default:
		}
		w <- s
	}
}

// serverProblem returns the problem of an observation, unless the manager is creating or
// replacing the data: then missing files and a stopped server are expected.
func (m *Machine) serverProblem(o *Observation) string {
	if f := &m.Flights[LaneEngine]; f.ID != 0 && (f.Kind == ActInit || f.Kind == ActRejoin) {
		return ""
	}
	return o.Problem
}

// replication fills in what the status says of the WAL.
func (n *Node) replication(s *LocalStatus) {
	o, m := &n.view.Obs, &n.decision.Machine
	s.Upstream, s.Streaming, s.Applied = o.Upstream, o.Streaming && n.view.ObsKnown, o.Applied
	s.Backlog = o.Backlog
	s.Answers = o.Running && o.Answers && n.view.ObsKnown
	if s.Term != 0 {
		s.Phases = m.Took.Phases
	}
	c := n.view.Cluster
	if c == nil {
		return
	}
	if s.Newest = lastKnown(c); s.Primary == n.cfg.Name {
		s.Newest = max(s.Newest, o.LSN)
		return
	}
	s.Lag = o.LSN.Behind(s.Newest)
	if s.LagTime = Duration(m.lagTime()); s.Streaming {
		s.Sync = c.confirms(n.cfg.Name)
	}
}

// confirms reports whether each write of the present primary waits for a member, or for
// others of a synchronous set that it is in.
func (c *Cluster) confirms(name MemberID) bool {
	found := false
	for i := range c.Rules {
		if r := &c.Rules[i]; r.Primary == c.Reign.Holder {
			if r.K == 0 || !slices.Contains(r.Members, name) {
				return false
			}
			found = true
		}
	}
	return found
}

// report is what a [ClusterStatus] says of a member.
func (m *Member) report(c *Cluster, view *Observation, last LSN) MemberReport {
	r := MemberReport{Name: m.Name, Alive: m.Alive(), Against: m.against(c, view), Lag: m.Status.LSN.Behind(last)}
	if r.Alive {
		r.Status, r.Role = m.Status, memberRole(c, m.Name, m.Status.Role, m.Status.Upstream)
		if r.LagTime = Duration(m.Status.LagTime); m.Status.HasGuard || m.Status.Guarded {
			r.Guard = GuardOff
		}
		if m.Status.Guarded {
			r.Guard = GuardArmed
		}
	} else {
		r.Status = m.Status.left()
	}
	if m.OrderRev != 0 {
		r.Order = &m.Order
	}
	if m.Down() {
		r.Downtime = &m.Downtime
	}
	return r.qualified(c, m.Session)
}

// left is what of a manager's last word still holds when no manager lives under the name:
// what the member is, and how far its data went. What its server does now nobody
// tells, and a former primary is none for having said so last.
func (s *MemberStatus) left() MemberStatus {
	return MemberStatus{
		State: StateStopped, Instance: s.Instance, Address: s.Address, Tags: s.Tags,
		Data: s.Data, SystemID: s.SystemID, Timeline: s.Timeline, LSN: s.LSN, Applied: s.Applied, Upstream: s.Upstream,
		Storage: s.Storage, Problem: s.Problem,
		Group: GroupStatus{Node: s.Group.Node, Weight: s.Group.Weight, Held: s.Group.Held, Exact: s.Group.Exact, Rebuilt: s.Group.Rebuilt},
	}
}

// MissingData says that no running member has the cluster's database.
type MissingData struct {
	SystemID string `json:"systemId"` // of the database that the store knows
	// Unseen are the other members: their managers do not live, so they may have it.
	// When there are none, it is certain that nobody has it.
	Unseen []MemberID `json:"unseen,omitempty"`
}

// String says what is known, and what to do.
func (d *MissingData) String() string {
	if len(d.Unseen) == 0 {
		return fmt.Sprintf("no member has the cluster's database %s: restore the data (is the volume mounted?), or start over with gausskit forget", d.SystemID)
	}
	names := make([]string, len(d.Unseen))
	for i, m := range d.Unseen {
		names[i] = string(m)
	}
	return fmt.Sprintf("no running member has the cluster's database %s: start the managers of %s, which may have it", d.SystemID, strings.Join(names, ", "))
}

// missingData judges what the members have said in this run of their managers; nil when
// one has the database, or when one that lives has not said what it has.
func missingData(c *Cluster) *MissingData {
	d := MissingData{SystemID: c.Identity.SystemID}
	if d.SystemID == "" || c.GrantRev != 0 || c.FollowingRev != 0 {
		return nil
	}
	live := false
	for i := range c.Members {
		m := &c.Members[i]
		if !m.Alive() {
			d.Unseen = append(d.Unseen, m.Name)
			continue
		}
		live = true
		// What it said before the database was on record may be older than the database.
		if m.StatusRev <= c.IdentityRev || m.Status.Instance != m.Session.Instance || !m.Status.lacks(d.SystemID) {
			return nil
		}
	}
	if !live {
		return nil
	}
	return &d
}

// lacks reports whether the member's data directory certainly does not have a
// database. One that is broken, or that looks like something else, may have it still.
func (s *MemberStatus) lacks(systemID string) bool {
	switch s.Data {
	case DataNone:
		return !s.Running // a server whose files were deleted has them open
	case DataPresent:
		return s.SystemID != "" && s.SystemID != systemID
	}
	return false
}
