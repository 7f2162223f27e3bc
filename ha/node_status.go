// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/ha/internal/latest"
)

// LocalStatus is the status of one manager and of its server.
type LocalStatus struct {
	Member   MemberID `json:"member"`
	State    State    `json:"state"`
	Term     Term     `json:"term,omitempty"` // term of the leader lock that this member holds, or 0
	Primary  MemberID `json:"primary,omitempty"`
	Role     Role     `json:"role"` // RoleCascade while the server streams from a standby
	Running  bool     `json:"running"`
	Writable bool     `json:"writable"`
	LSN      LSN      `json:"lsn"`
	// TakesWrites is true if a load balancer or health check should route writes to this member. It
	// is true for at most one member at any moment; see [WritesUntil]. Writable is weaker: in
	// quorum mode an isolated former primary still accepts writes, although it acknowledges none.
	TakesWrites bool          `json:"takesWrites"`
	LeaseFor    time.Duration `json:"leaseFor,omitempty"` // time left until the holder's deadline; nanoseconds in JSON
	Paused      bool          `json:"paused,omitempty"`
	// Parent is the standby that a cascade standby has chosen to stream from, and ParentWhy is the
	// reason.
	Parent    MemberID     `json:"parent,omitempty"`
	ParentWhy ParentReason `json:"parentWhy,omitempty"`
	// Degraded is true if fewer standbys confirm this primary's writes than the settings require;
	// see [Durability].Degrade. SyncK is the number of standbys that currently confirm them.
	Degraded bool `json:"degraded,omitempty"`
	SyncK    int  `json:"syncK,omitempty"`
	// PausedUntil is when the pause expires, or zero if it does not.
	PausedUntil time.Time `json:"pausedUntil,omitzero"`
	// Downtime is true while this member is under maintenance.
	Downtime bool   `json:"downtime,omitempty"`
	Problem  string `json:"problem,omitempty"`
	// Watchdog is the state of the watchdog. It stays armed while the guarded server might accept
	// writes.
	Watchdog GuardState `json:"watchdog,omitempty"`
	// StoreProblem explains why the store is currently unusable. StoreSince is the wall-clock time
	// when the problem began.
	StoreProblem string    `json:"storeProblem,omitempty"`
	StoreSince   time.Time `json:"storeSince,omitzero"`
	// StoreFull is true if StoreProblem is that the store is out of space. It still serves reads.
	StoreFull bool `json:"storeFull,omitempty"`
	// Quorum is true if the member is primary in quorum mode. It keeps running when its lease
	// expires, so its deadline does not apply.
	Quorum bool `json:"quorum,omitempty"`
	// ByPledges is true if the primary keeps running after its lease has expired, because all other
	// members have pledged not to become primary (Settings.FailSafe). On a standby, ByPledges is
	// true while the standby's own pledge is valid and the primary has no known lease.
	ByPledges bool `json:"byPledges,omitempty"`
	// Would describes the action that a manager in shadow mode would take if it were in charge. It is
	// empty if there is no such action.
	Would string `json:"would,omitempty"`
	// ObservedPrimary is true if another HA tool has made this member's server the primary. It is set
	// only in shadow mode and during the take-over, when TakesWrites is false.
	ObservedPrimary bool `json:"observedPrimary,omitempty"`

	// Upstream is the member that the server is configured to follow, and Streaming is true while
	// WAL arrives from it. Applied is the standby's replay position.
	Upstream  MemberID `json:"upstream,omitempty"`
	Streaming bool     `json:"streaming,omitempty"`
	Applied   LSN      `json:"applied,omitempty"`
	// Newest is the latest primary WAL position known to the manager. A standby's Lag and LagTime
	// are measured from it. A primary publishes its position once per heartbeat, so Newest does not
	// advance while the store is unreachable.
	Newest LSN   `json:"newest,omitempty"`
	Lag    Bytes `json:"lag,omitempty"`
	// LagTime is the replication lag as a duration. It is measured from when the member was last
	// caught up until the primary last reported its position. It is [MaxLimit] if the member has not
	// caught up since its manager started.
	LagTime Duration `json:"lagTime,omitempty"`
	// Sync is true if this standby is in the synchronous set that commits wait for.
	Sync bool `json:"sync,omitempty"`
	// Phases are the durations of the steps that made this member primary.
	Phases TermPhases `json:"phases,omitzero"`
	// Answers is true if the server responded to the last query.
	Answers bool `json:"answers,omitempty"`
	// Warnings are the member's active warnings.
	Warnings Warnings `json:"warnings,omitzero"`
	// Backlog is the WAL that the server cannot remove yet.
	Backlog WALBacklog `json:"backlog,omitzero"`
	// Usage describes the server's WAL archiving, replication slots and connections.
	Usage ServerUsage `json:"usage,omitzero"`
	// Copy is set while the data directory is being copied from another member.
	Copy CopyProgress `json:"copy,omitzero"`
	// ServerProduct is the database product that ServerVersion refers to: "PostgreSQL" or "openGauss".
	ServerProduct string `json:"serverProduct,omitempty"`
	// ServerVersion is the version of the running server, such as "18.1". It is empty while the server
	// does not respond.
	ServerVersion string `json:"serverVersion,omitempty"`
	// ManagerVersion is the version of gausskit that the manager runs. Older releases do not report it.
	ManagerVersion string `json:"managerVersion,omitempty"`
	// Latest is the latest term that the manager has read from the store.
	Latest LatestTerm `json:"latest,omitzero"`
	// Change is set while this member announces a planned change to its clients.
	Change PlannedChange `json:"change,omitzero"`
}

// LatestTerm identifies a term and its primary. Clients follow the highest term that any member knows.
type LatestTerm struct {
	SystemID string   `json:"systemId,omitempty"` // system identifier of the cluster's database
	Term     Term     `json:"term"`
	Holder   MemberID `json:"holder"`             // the member that was elected
	Promoted bool     `json:"promoted,omitempty"` // true from the holder's promotion until it hands over
	// Superseded is true if this member is the holder, and has seen another server accept writes on a
	// later timeline.
	Superseded bool `json:"superseded,omitempty"`
}

// Status returns the latest local status.
func (n *Node) Status() LocalStatus {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.mu.status
	s.TakesWrites = s.TakesWrites && Instant(n.clock.Since()) < n.mu.until
	return s
}

// Pulse returns the time since the manager's last decision. A healthy manager decides several times
// per Settings.TTL. The second result is true if the last decision is at least two TTLs old or the
// manager has exited; its status may then be wrong.
func (n *Node) Pulse() (ago time.Duration, hangs bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	ago = max(Instant(n.clock.Since()).Sub(n.mu.at), 0)
	return ago, n.mu.watchers == nil || ago >= n.mu.hangTimeout
}

// Watch sends the current local status, and a new one after each change. The channel is closed when
// ctx is done or the manager exits. A slow receiver misses intermediate statuses, but never the
// latest.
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
	s.Problem = cmp.Or(n.decision.Machine.successorProblem(), s.Problem, serverProblem(&n.decision.Machine.Flights[LaneEngine], &n.view.Obs),
		n.decision.Machine.GuardWhy, n.view.Health.Lost, n.view.Health.Unfit, n.self.problem(&n.view.Obs))
	if s.Problem == "" && n.view.Obs.Unfit != "" {
		s.Problem = cannotLead + n.view.Obs.Unfit
	}
	if why := n.decision.Machine.Pledge.Why; why != "" && s.StoreProblem != "" {
		s.Problem = cmp.Or(s.Problem, "stops when its lease expires, because not all members have confirmed fail-safe mode: "+why)
	}
	s.ServerProduct = n.view.Obs.ServerProduct
	s.ServerVersion = n.view.Obs.ServerVersion
	s.ManagerVersion = n.self.Version
	s.Watchdog, s.Change = n.decision.Machine.Guard, PlannedChange(n.clients.Change())
	s.Parent, s.ParentWhy = n.decision.Machine.Cascade.Parent, n.decision.Machine.Cascade.Why
	if s.Writable {
		s.SyncK, s.Degraded = n.view.Obs.Sync.K, n.decision.Machine.Degraded
	}
	if c := n.view.Cluster; c != nil {
		s.Primary, s.Paused = c.Grant.Holder, c.Paused()
		s.Latest = LatestTerm{SystemID: c.Identity.SystemID, Term: c.Reign.Term, Holder: c.Reign.Holder, Promoted: c.Reign.Promoted && !c.Reign.Released}
		s.Latest.Superseded = n.decision.Machine.successorProblem() != ""
		s.ByPledges = reliesOnPledges(now, &n.decision.Machine, &n.view)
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
		s.Primary = sh.Primary
		if sh.Record.Would.Kind != WouldNothing {
			s.Would = sh.Record.Would.String()
		}
	}
	if n.cfg.Shadow && s.State != StateShadow && s.State != StateStarting {
		s.Problem = cmp.Or(s.Problem, "the cluster has been taken over: remove Shadow from this manager's configuration")
	}
	if n.decision.Machine.GrantRev != 0 {
		s.Term = n.decision.Machine.Term
		leads := s.State == StateLeading || s.State == StateMinority // elected by the database, without a lease
		s.Quorum = n.decision.Machine.Quorum && n.decision.Machine.State == StatePrimary
		if !s.Quorum && !leads {
			s.LeaseFor = n.decision.Machine.Deadline().Sub(now)
		}
	}
	switch {
	case s.StoreProblem == "":
		n.storeSince = time.Time{}
	case n.storeSince.IsZero():
		n.storeSince = time.Now().Round(0)
	}
	s.StoreSince, s.StoreFull = n.storeSince, n.unreadable == "" && errors.Is(n.storeErr, dcs.ErrFull)
	delay := n.settings().StoreLimit
	n.book.Store(time.Duration(now), n.view.StoreProblem, delay)
	n.book.Problem(time.Duration(now), s.Problem, delay)
	s.Warnings = n.decision.Machine.Warnings.Active
	logWarnings(n.log, n.loggedWarnings, s.Warnings)
	n.loggedWarnings = s.Warnings
	until := n.takesWritesUntil(s.Writable)
	s.TakesWrites = until > now
	n.replication(&s)
	n.observedStatus(&s)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mu.until = until
	n.mu.at = now
	n.mu.cluster = n.view.Cluster
	n.mu.hangTimeout = 2 * n.settings().TTL
	old := n.mu.status
	n.mu.status = s
	old.LeaseFor = s.LeaseFor // changes constantly, so it does not wake watchers
	if old == s {
		return
	}
	for w := range n.mu.watchers {
		latest.Send(w, s)
	}
}

// takesWritesUntil returns until when clients may be sent to the server. A process that has just replaced a
// crashed one is not presumed writable: it rejects logins, after which PgBouncer rejects all its clients.
func (n *Node) takesWritesUntil(writable bool) Instant {
	m := &n.decision.Machine
	switch {
	case writable:
		return n.until
	case m.FellAt > m.AnsweredAt:
		return 0
	}
	set := n.settings()
	return min(n.until, presumedUntil(m, &n.view, &set))
}

// serverProblem returns the problem that an observation reports. It returns "" while the manager is
// creating or replacing the data, because missing files and a stopped server are then expected.
func serverProblem(engine *Flight, o *Observation) string {
	if engine.ID != 0 && (engine.Kind == ActInit || engine.Kind == ActRejoin) {
		return ""
	}
	return o.Problem
}

// replication fills in the WAL and replication fields of the status.
func (n *Node) replication(s *LocalStatus) {
	o, m := &n.view.Obs, &n.decision.Machine
	s.Streaming = o.Streaming && n.view.ObsKnown && !s.Warnings.streamStalled()
	s.Upstream = o.Upstream
	s.Applied = o.Applied
	s.Backlog = o.Backlog
	s.Usage = o.Usage
	s.Copy = o.Copy
	s.Answers = o.Running && o.Answers && n.view.ObsKnown
	if s.Term != 0 {
		s.Phases = m.Took.Phases
	}
	c := n.view.Cluster
	if c == nil {
		return
	}
	s.Newest = lastKnown(c)
	if s.Primary == n.cfg.Name {
		s.Newest = max(s.Newest, o.LSN)
		return
	}
	s.Lag = o.LSN.Behind(s.Newest)
	s.LagTime = Duration(m.lagTime())
	if s.Streaming {
		s.Sync = c.confirms(n.cfg.Name)
	}
}

// confirms reports whether a member is in every synchronous set that the current primary's commits
// wait for.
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

// report returns the member's entry in a [ClusterStatus].
func (m *Member) report(c *Cluster, view *Observation, last LSN) MemberReport {
	r := MemberReport{Name: m.Name, Alive: m.Alive(), Against: m.against(c, view), Lag: m.Status.LSN.Behind(last)}
	if r.Alive {
		r.Status, r.Role = m.Status, memberRole(c, m.Name, m.Status.Role, m.Status.Upstream)
		r.LagTime = Duration(m.Status.LagTime)
		if m.Status.HasGuard || m.Status.Guarded {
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

// left returns the part of a member's last status that remains valid after its manager has exited:
// the member's description and its WAL position. The state of the server is unknown, so a former
// primary is no longer reported as primary.
func (s *MemberStatus) left() MemberStatus {
	return MemberStatus{
		State: StateStopped, Instance: s.Instance, Address: s.Address, Tags: s.Tags,
		Data: s.Data, SystemID: s.SystemID, Timeline: s.Timeline, LSN: s.LSN, Applied: s.Applied, Upstream: s.Upstream,
		Storage: s.Storage, Problem: s.Problem, ProblemCode: s.ProblemCode, Backups: s.Backups,
		ServerProduct: s.ServerProduct, ServerVersion: s.ServerVersion, ManagerVersion: s.ManagerVersion,
		Group: GroupStatus{Node: s.Group.Node, Weight: s.Group.Weight, Held: s.Group.Held, Exact: s.Group.Exact, Rebuilt: s.Group.Rebuilt},
	}
}

// MissingData reports that no running member has the cluster's database.
type MissingData struct {
	SystemID string `json:"systemId"` // identifies the database recorded in the store
	// Unseen lists the members whose managers are not running. One of them may have the database. If
	// the list is empty, no member has the database.
	Unseen []MemberID `json:"unseen,omitempty"`
	// EmbeddedStore is true if the store stops with the managers, so that [Admin.Forget] cannot be used.
	EmbeddedStore bool `json:"embeddedStore,omitempty"`
}

// String describes the problem.
func (d *MissingData) String() string {
	if len(d.Unseen) == 0 {
		return fmt.Sprintf("no member has the cluster's database %s", d.SystemID)
	}
	return fmt.Sprintf("no running member has the cluster's database %s; the managers of %s are not running, and they may have it", d.SystemID, display.Names(d.Unseen))
}

// missingData checks the statuses that the running managers have published. It returns nil if a
// member has the database, or if a running member has not reported its data yet.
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
		live, d.EmbeddedStore = true, d.EmbeddedStore || m.Status.EmbeddedStore
		// A status published before the identity record may predate the database.
		mayHaveIt := m.DuplicateRev != 0 || !m.Status.lacks(d.SystemID) // a second manager with the name cannot report its data
		if m.StatusRev <= c.IdentityRev || m.Status.Instance != m.Session.Instance || mayHaveIt {
			return nil
		}
	}
	if !live {
		return nil
	}
	return &d
}

// lacks reports whether the member's data directory certainly does not contain the given database.
// A broken or foreign directory may still contain it.
func (s *MemberStatus) lacks(systemID string) bool {
	switch s.Data {
	case DataNone:
		return !s.Running // a running server keeps its deleted files open
	case DataPresent:
		return s.SystemID != "" && s.SystemID != systemID
	}
	return false
}
