// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
)

// ClusterStatus is the status of a cluster according to its records in the store.
type ClusterStatus struct {
	Cluster  string       `json:"cluster"`
	Revision dcs.Revision `json:"revision"`
	Primary  MemberID     `json:"primary,omitempty"` // the member that holds the leader lock
	Term     Term         `json:"term"`              // latest term
	Writable bool         `json:"writable"`          // the primary reports that its server accepts writes
	Reign    Reign        `json:"reign"`
	Rules    []SyncRule   `json:"rules,omitempty"` // synchronous sets that an election must honour
	// Degraded is set while fewer standbys confirm the primary's writes than the settings require.
	// See [Durability].Degrade.
	Degraded *Degradation `json:"degraded,omitempty"`
	Pause    *Pause       `json:"pause,omitempty"`
	Request  *Request     `json:"request,omitempty"` // the request in progress, if any
	// Scheduled is the scheduled switchover, if any.
	Scheduled *Request `json:"scheduled,omitempty"`
	// Failovers lists recent failovers, oldest first. See Settings.FailoverLimit.
	Failovers []Failover `json:"failovers,omitempty"`
	// NeedsApproval is true while an automatic failover is waiting for Admin.Approve.
	NeedsApproval bool           `json:"needsApproval,omitempty"`
	Settings      Settings       `json:"settings"` // the cluster's settings, with defaults filled in
	Bound         Bound          `json:"bound"`
	Members       []MemberReport `json:"members"`
	// ExpectedOutage is omitted if there is no estimate.
	ExpectedOutage *ExpectedOutage `json:"expectedOutage,omitempty"`
	// Failover says what would happen if the primary failed now. It is omitted if there is no writable
	// primary, or if the database elects its own.
	Failover *FailoverForecast `json:"failover,omitempty"`
	// SystemID identifies the cluster's database. It is empty until one exists.
	SystemID string `json:"systemId,omitempty"`
	// Backups describes the latest backups of that database.
	Backups Backups `json:"backups,omitzero"`
	// Missing is set when no running member has the database that SystemID identifies.
	Missing *MissingData `json:"missing,omitempty"`
	// Shadow is what managers in shadow mode have observed. It remains after a take-over, and is nil
	// if no manager has run in shadow mode. Use Shadow instead of Primary and Writable during shadow
	// mode, because those fields reflect only the cluster's own records.
	Shadow *ShadowReport `json:"shadow,omitempty"`
	// Group is the state of the DCF group. It is nil except with ArbitrationDCF.
	Group *GroupReport `json:"group,omitempty"`
	// Source is the cluster that this standby cluster follows, or nil. When it is set, Primary is
	// the main standby.
	Source *SourceReport `json:"source,omitempty"`
	// ByPledges is true if the primary's lease has expired and it keeps running because all other
	// members have pledged not to become primary; see Settings.FailSafe. The value is not saved in
	// the store, so it is set only in the status that [Node.Cluster] returns.
	ByPledges bool `json:"byPledges,omitempty"`
	// NotFailSafe is set if fail-safe mode is enabled but would not keep the primary running during
	// a store outage. It holds the reason.
	NotFailSafe string `json:"notFailSafe,omitempty"`
	// Partner is the cluster that could replace this one. It is nil if no partner is recorded or if
	// this is a standby cluster.
	Partner *PartnerReport `json:"partner,omitempty"`
	// Revoked lists the servers of a former partner; see [Admin.RevokeAccess].
	Revoked []string `json:"revoked,omitempty"`
	// Accepted lists the acceptances of alarms, including those whose alarm is not raised now.
	Accepted []Acceptance `json:"accepted,omitempty"`
	// Warnings holds problems that the program reading the status has detected itself, such as a
	// full store. They do not come from a member, but are listed among the alarms.
	Warnings Warnings `json:"warnings,omitzero"`
	// Advice has the remedies for the active alarms; see [Advise].
	Advice []Remedy `json:"advice,omitempty"`
}

// Degradation describes how far a cluster's durability is below its settings.
type Degradation struct {
	K     int       `json:"k"`     // standbys that confirm a write; 0 is asynchronous
	Want  int       `json:"want"`  // number of confirming standbys that the settings require
	Since time.Time `json:"since"` // when the degradation began, by the primary's clock; zero if unknown
}

// MemberReport is one member in a [ClusterStatus].
type MemberReport struct {
	Name  MemberID `json:"name"`
	Alive bool     `json:"alive"` // its manager is running
	// Status is the status that the member's manager reports. If the manager is not running, the
	// state is stopped and only the member's description and last WAL position remain; the current
	// state of its server is unknown.
	Status MemberStatus `json:"status"`
	Lag    Bytes        `json:"lag"` // distance behind the primary's last reported position
	// LagTime is the replication lag as a duration, copied from Status.LagTime.
	LagTime Duration `json:"lagTime,omitempty"`
	// Guard is the state of the watchdog that stops the member's server if its manager cannot (see
	// package ha/guard): [GuardArmed], or [GuardOff] while it is not needed. It is omitted if the
	// member has no watchdog.
	Guard GuardState `json:"guard,omitempty"`
	// Role is unknown if the manager is not running. Otherwise it is Status.Role, except that a
	// standby whose upstream is another standby is reported as a cascade standby. The server itself
	// cannot make that distinction.
	Role Role `json:"role"`
	// Against is the reason why the member could not replace the primary now. It is 0 if the member
	// is eligible. It is always 0 in modes where the database elects its own primary.
	Against Reason       `json:"against,omitempty"`
	Order   *MemberOrder `json:"order,omitempty"` // the request in progress for this member, if any
	// Downtime is set while the member is under maintenance.
	Downtime *Downtime `json:"downtime,omitempty"`
	// Former marks a member that was primary in an earlier term and is not a standby yet.
	// It cannot commit, and its Role is unknown.
	Former bool `json:"former,omitempty"`
	// Stale is true if Status is known to be out of date even though the manager's lease has not
	// expired. This happens when the member was replaced as primary, lost contact with its
	// standbys, or stopped renewing its lease.
	Stale bool `json:"stale,omitempty"`
	// SilentSince is set if the manager is late in renewing its lease. It is the time of the last
	// renewal, by the reader's clock. Admin.Status and Admin.Watch set it if the store is a
	// dcs.LeaseAger.
	SilentSince time.Time `json:"silentSince,omitzero"`
}

// StatusOf derives a cluster's status from its records. It is pure. Its forecast ignores the failover limit
// and cool-downs, which depend on the time; see [StatusAt].
func StatusOf(name string, c *Cluster) ClusterStatus { return StatusAt(name, c, time.Unix(0, 0)) }

// StatusAt is like [StatusOf], and also considers the failovers that are recent at the given time.
func StatusAt(name string, c *Cluster, now time.Time) ClusterStatus {
	return statusAt(name, c, now, nil).advised(c)
}

// statusAt takes the managers' policy, or nil if it is unknown or the default. Its result has no advice yet.
func statusAt(name string, c *Cluster, now time.Time, policy Policy) ClusterStatus {
	s := ClusterStatus{
		Cluster: name, Revision: c.Revision, Primary: c.Grant.Holder, Term: c.Reign.Term,
		Reign: c.Reign, Rules: c.Rules, Settings: c.Settings.WithDefaults(), Bound: c.Settings.Bound(),
		SystemID: c.Identity.SystemID, Missing: missingData(c), Backups: latestBackups(c), Accepted: c.Accepted,
	}
	s.Reign.Barrier = ""
	if c.GrantRev != 0 && c.Reign.Promoted && c.Reign.FailSafe == nil {
		_, s.NotFailSafe = c.successors()
	}
	if c.Paused() {
		s.Pause = &c.Pause
	}
	if c.RequestRev != 0 {
		s.Request = &c.Request
	}
	if c.ScheduledRev != 0 {
		s.Scheduled = &c.Scheduled
	}
	s.Failovers = c.Failovers
	s.NeedsApproval = awaitsApproval(c)
	s.Revoked = c.Revoked
	s.Shadow = shadowReport(c)
	s.Group = groupReport(c)
	s.Source = sourceReport(c)
	s.Partner = partnerReport(c)
	last, view := lastKnown(c), observedByStatus(c)
	for i := range c.Members {
		m := &c.Members[i]
		if m.Name == s.Primary {
			s.Writable = m.Alive() && m.Status.Writable
			s.Degraded, s.ExpectedOutage = degradationOf(m, s.Settings.Durability), c.expectedOutage(m, now.UnixNano())
			s.Failover = c.forecast(m, now.UnixNano(), policy)
			s.ExpectedOutage = s.ExpectedOutage.given(s.Failover)
		}
		s.Members = append(s.Members, m.report(c, &view, last))
	}
	return s
}

// degradationOf also covers a primary that cannot apply its synchronous set again, as on a full disk.
func degradationOf(primary *Member, want Durability) *Degradation {
	st := &primary.Status
	stuck := want.Degrade > 0 && st.State == StatePrimary && st.Writable && st.SyncK < want.K
	if !primary.Alive() || (!st.Degraded && !stuck) {
		return nil
	}
	d := &Degradation{K: st.SyncK, Want: want.K}
	if st.Degraded {
		d.Since = time.Unix(0, st.DegradedSince)
	}
	return d
}
