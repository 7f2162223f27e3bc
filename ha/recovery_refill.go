// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// At startup, a manager first compares the store with the records that it saved on disk
// (Self.Saved). If the store lacks those records, the manager writes them back. This is called a
// refill. A running manager goes through startup again if the store reverts to older records or is
// refilled.

// SaveMemory is the part of a [Machine] that says which records were last saved to disk.
//
// Deprecated: This part of a [Machine] is opaque, and exported only so that a [Record] can be stored.
type SaveMemory struct {
	Mark   int64        `json:"mark,omitempty"`   // changes whenever a record that must be saved changes
	Status dcs.Revision `json:"status,omitempty"` // revision of this member's status
	State  State        `json:"state,omitempty"`  // the member's state in that status
	At     Instant      `json:"at,omitempty"`
}

// storeRecovery detects an empty or restored store, and repopulates it from the saved records.
type storeRecovery struct {
	*round
	*storeRecoveryState

	server    observer
	store     storeWriter
	session   session
	lock      leaderLock
	engine    engineControl
	jobStatus jobStatus
	warnings  warner

	promotion *promotionState
	publisher *publisherState
	remote    *remoteClusterState
	rejoin    *rejoinerState
	startup   *startupState
}

type storeRecoveryState struct {
	lastSave SaveMemory
}

// noteSave updates SaveMemory when the current records need to be saved. That update sets
// [Decision].Save.
func (sr *storeRecovery) noteSave() {
	c, me := sr.c, sr.c.Member(sr.in.Self.Name)
	worthSaving := me != nil && c.founded() && !c.recovering()
	if !worthSaving || !sr.joined() || sr.hasPromotedData() {
		return
	}
	was := sr.lastSave
	now := SaveMemory{Mark: c.mark(), Status: me.StatusRev, State: me.Status.State, At: sr.now}
	// Save the revision of this member's own status from time to time. The member can then detect that
	// the store was restored from a snapshot, even if no other record differs. The saved statuses also
	// show which writes were confirmed, if the other hosts are restored.
	refresh := now.Status != was.Status && sr.now >= was.At.Add(sr.set.Heartbeat)
	if now.Mark != was.Mark || now.State != was.State || refresh {
		sr.lastSave = now
	}
}

// founded reports whether the records describe a cluster that may acknowledge writes without this
// member's knowledge. That begins before the first election: a member that is down during the
// election must remember that the other members exist.
func (c *Cluster) founded() bool {
	return c.Reign.Term != 0 || (c.Identity.SystemID != "" && c.elects() && c.TakeOverRev == 0)
}

// joined reports whether this member has accepted the store's records, and either has the cluster's
// database or is waiting for a copy of it.
func (sr *storeRecovery) joined() bool {
	if sr.state == StateStarting || sr.state == StateShadow || sr.publisher.revision == 0 {
		return false
	}
	return sr.state == StateRebuilding || sr.in.View.Obs.SystemID == sr.c.Identity.SystemID
}

// mark returns a value that changes on each write or deletion of a record that a refill would
// restore.
func (c *Cluster) mark() int64 {
	revs := [...]dcs.Revision{
		c.AcceptedRev, c.IdentityRev, c.SettingsRev, c.ReignRev, c.RulesRev, c.PauseRev, c.FollowingRev, c.PartnerRev,
		c.MinorityRev, c.RegroupRev, c.DSSRev, c.DMSRev, c.FailoversRev, c.RevokedRev,
	}
	var mark int64
	for _, rev := range revs {
		mark = mark*31 + int64(rev)
	}
	for i := range c.Members {
		m := &c.Members[i]
		mark = mark*31 + int64(m.DowntimeRev) + min(int64(m.StatusRev), 1)
	}
	return mark
}

// savedRecords returns the records that this member saved, or nil when it has none or the cluster
// has since been deleted with Admin.Forget.
func (rd *round) savedRecords() *Cluster {
	s := rd.in.Self.Saved
	if s == nil || s.timesForgotten(s.Identity.SystemID) < rd.c.timesForgotten(s.Identity.SystemID) {
		return nil
	}
	return s
}

// hasSaved reports whether this or an earlier run of the manager has saved the cluster's records.
func (sr *storeRecovery) hasSaved() bool {
	return sr.savedRecords() != nil || (sr.in.Self.CanSave && sr.lastSave.Mark != 0)
}

// judgesStore reports whether this manager is starting, is in charge, and has read the store.
func (sr *storeRecovery) judgesStore() bool {
	return sr.state == StateStarting && sr.session.recordsLoaded && !shadowed(sr.in.Self, sr.in.View.Cluster) && !sr.adopting()
}

// mustRefill reports whether the store lacks records that this member has saved on disk.
func (sr *storeRecovery) mustRefill() bool {
	s := sr.savedRecords()
	if s == nil || !sr.judgesStore() {
		return false
	}
	if sr.c.Identity.SystemID != "" {
		lacks, _ := sr.c.lacks(s, sr.in.Self.Name)
		return lacks
	}
	if !sr.server.fresh() {
		return false
	}
	switch o := &sr.in.View.Obs; o.Data {
	case DataPresent:
		own := o.SystemID == s.Identity.SystemID || o.SystemID == s.Identity.GivenUp
		return o.SystemID != "" && (own || s.Pause.Upgrade) // only the others know whether that upgrade was committed or reverted
	case DataNone, DataBroken:
		return len(s.Members) > 1 // another member may have the data, so this one must not create a database
	}
	return false
}

// waitsForStore reports whether an empty or outdated store prevents a starting manager from doing its
// normal work.
func (sr *storeRecovery) waitsForStore() bool {
	return sr.state == StateStarting && (sr.mustRefill() || sr.bringsPrimaryData() || sr.startsLater())
}

// recoverStore runs instead of the normal duties while waitsForStore is true.
func (sr *storeRecovery) recoverStore() {
	switch {
	case sr.mustRefill():
		sr.refill()
	case sr.bringsPrimaryData():
		sr.replaceStandbyIdentity()
	}
}

// startsLater reports whether a stopped server in a DCF group or on shared storage must wait for
// the other members before it starts. Their records may show that this server must stay down, or
// that a member must be fenced.
func (sr *storeRecovery) startsLater() bool {
	return sr.set.Arbitration.databaseElects() && !sr.in.View.Obs.Running && sr.c.awaitsMembers()
}

// afterRecovery replaces a trigger that was derived from records that are about to change.
func (sr *storeRecovery) afterRecovery(t Trigger) Trigger {
	if t == TriggerForeign && sr.storeMissedUpgrade() {
		return TriggerSteady
	}
	if t == TriggerDiverged && sr.leftStartupEarly() && !sr.session.recordsLoaded {
		return TriggerSteady // the cluster may have no database to copy
	}
	if sr.missedStoreCheck() && (t == TriggerSteady || t == TriggerGrantFree || t == TriggerDiverged) {
		t = TriggerReady
	}
	if !sr.waitsForStore() {
		return sr.rejoinAfterFork(sr.fencePromotedData(t))
	}
	switch t {
	case TriggerReady, TriggerDiverged, TriggerOutside, TriggerHeld:
		return TriggerSteady
	case TriggerWritable:
		if sr.mustRefill() && sr.savedAsPrimary() {
			return TriggerSteady
		}
	}
	return t
}

// leftStartupEarly reports whether this standby may not have compared its data with the records yet.
func (sr *storeRecovery) leftStartupEarly() bool {
	return sr.state == StateStandby && !sr.set.Arbitration.databaseElects() && sr.lastSave.Mark == 0
}

// missedStoreCheck reports whether this manager had to stop a writable server before it could
// refill the store or record its database. In that case the manager must restart its run.
func (sr *storeRecovery) missedStoreCheck() bool {
	if !sr.leftStartupEarly() || !sr.session.recordsLoaded {
		return false
	}
	if s := sr.savedRecords(); s != nil && sr.c.Identity.SystemID != "" {
		lacks, _ := sr.c.lacks(s, sr.in.Self.Name)
		return lacks
	}
	return sr.c.Identity.SystemID == ""
}

// savedAsPrimary reports whether the saved records let a writable server run until the store is
// refilled. In lease mode the server may run only for the lease's safety margin (R1); in quorum mode
// there is no limit.
func (sr *storeRecovery) savedAsPrimary() bool {
	r := &sr.savedRecords().Reign
	if r.Holder != sr.in.Self.Name || r.Released || sr.in.View.Closing {
		return false
	}
	return (r.Quorum && sr.in.View.Obs.Sync.K > 0) || !sr.reached(sr.startup.writableSince.Add(sr.set.Margin))
}

// refill writes the saved records to the store and begins a recovery.
func (sr *storeRecovery) refill() {
	if !sr.store.ready() {
		return
	}
	c := sr.c
	s := sr.savedRecords()
	k := sr.keys()
	reign := s.refilledReign()
	reign.Term = max(reign.Term, c.Reign.Term)
	rec := sr.nextRecovery(&reign)
	if rec.Fork.Acknowledged {
		reign.Loss = Loss{}
	}

	txn := dcs.Txn{If: append(sr.lock.unchanged(), sr.session.unchanged())}
	restore := func(key string, is dcs.Revision, exists bool, value any) {
		txn.If = append(txn.If, dcs.Cond{Key: key, Modified: is})
		if exists {
			txn.Then = append(txn.Then, dcs.Op{Key: key, Value: encode(value)})
		} else if is != 0 {
			txn.Then = append(txn.Then, dcs.Op{Key: key, Delete: true})
		}
	}
	txn.Then = append(txn.Then, dcs.Op{Key: k.reign(), Value: encode(reign)}, dcs.Op{Key: k.grant(), Delete: true})
	restore(k.recovery(), c.RecoveryRev, true, rec)
	restore(k.identity(), c.IdentityRev, true, s.Identity)
	if !c.recovering() || !c.orderedSince(s, c.SettingsRev) {
		restore(k.settings(), c.SettingsRev, s.SettingsRev != 0, s.Settings)
		restore(k.changes(), c.ChangesRev, s.ChangesRev != 0, s.Changes)
	}
	restore(k.rules(), c.RulesRev, s.RulesRev != 0, s.Rules)
	if !c.orderedSince(s, c.PauseRev) {
		restore(k.pause(), c.PauseRev, s.PauseRev != 0, s.Pause)
	}
	restore(k.failovers(), c.FailoversRev, s.FailoversRev != 0, s.Failovers)
	restore(k.following(), c.FollowingRev, s.FollowingRev != 0, s.Following)
	restore(k.partner(), c.PartnerRev, s.PartnerRev != 0, s.Partner)
	restore(k.revoked(), c.RevokedRev, s.RevokedRev != 0, s.Revoked)
	if s.AcceptedRev != 0 && !c.orderedSince(s, c.AcceptedRev) {
		restore(k.accepted(), c.AcceptedRev, true, s.Accepted)
	}
	restore(k.takeOver(), c.TakeOverRev, s.TakeOverRev != 0, s.TakeOver)
	restore(k.minority(), c.MinorityRev, s.MinorityRev != 0, s.Minority)
	restore(k.regroup(), c.RegroupRev, s.RegroupRev != 0, s.Regroup)
	if c.DMSRev <= c.RecoveryRev { // otherwise servers are already using the member lists in the store
		restore(k.Resource(ResourceDSS), c.DSSRev, s.DSSRev != 0, s.DSS)
		restore(k.Resource(ResourceDMS), c.DMSRev, s.DMSRev != 0, s.DMS)
	}
	forgotten := c.mergeForgotten(s)
	restore(k.forgotten(), c.ForgottenRev, len(forgotten) > 0, forgotten)
	if !c.recovering() { // requests in a snapshot were answered long ago
		restore(k.request(), c.RequestRev, false, nil)
		restore(k.scheduled(), c.ScheduledRev, false, nil)
	}
	txn.Then = append(txn.Then, sr.refillMembers(&txn, rec.Fork.Primary != "")...)
	sr.store.commit(ActIdentify, txn)
}

// orderedSince reports whether an operator wrote the record with this revision after the store had
// lost the saved records. A refill leaves such a record alone.
func (c *Cluster) orderedSince(saved *Cluster, rev dcs.Revision) bool {
	switch {
	case rev == 0:
		return false
	case c.recovering():
		return rev != c.RecoveryRev
	}
	return c.Identity.SystemID == "" || rev > saved.Revision
}

// nextRecovery returns the Recovery record for a refill that writes the given reign.
func (sr *storeRecovery) nextRecovery(reign *Reign) Recovery {
	c, s := sr.c, sr.savedRecords()
	rec := Recovery{
		By: sr.in.Self.Name, Wall: sr.in.View.Wall, Term: reign.Term, Instance: reign.Instance,
		Count: s.recoveries(), Revision: int64(s.Revision), Settled: max(c.Recovery.Settled, s.Recovery.Settled),
	}
	if c.recovering() {
		rec.Restored, rec.Fork = c.Recovery.Restored, c.Recovery.Fork
		rec.Held = c.Recovery.Held && c.Reign.Term == s.Reign.Term
	} else {
		rec.Restored = c.Identity.SystemID != ""
		rec.Held = c.GrantRev != 0 && c.Grant.Term == s.Reign.Term && c.Grant.Instance == s.Reign.Instance
	}
	if _, forked := c.lacks(s, sr.in.Self.Name); forked && c.Reign.Term != 0 {
		rec.Fork = c.forkFrom(s)
	} else if s.Reign.Chosen {
		rec.Fork = s.Recovery.Fork // it is not resolved yet
	}
	return rec
}

// refillMembers returns the changes that restore the saved list of members, and adds their
// conditions to txn. After a fork it keeps members that are in the store but not in the saved list.
func (sr *storeRecovery) refillMembers(txn *dcs.Txn, forked bool) []dcs.Op {
	c := sr.c
	s := sr.savedRecords()
	k := sr.keys()
	var ops []dcs.Op
	for i := range s.Members {
		was := &s.Members[i]
		is := cmp.Or(c.Member(was.Name), &noMember)
		if was.Known && !is.Known {
			status := was.Status
			status.Problem = ""
			status.ProblemCode = ""
			status.Warnings = Warnings{}
			txn.If = append(txn.If, dcs.Cond{Key: k.member(was.Name)})
			ops = append(ops, dcs.Op{Key: k.member(was.Name), Value: encode(status)})
		}
		switch {
		case c.orderedSince(s, is.DowntimeRev):
		case was.Down():
			ops = append(ops, dcs.Op{Key: k.downtime(was.Name), Value: encode(was.Downtime)})
		case is.Down():
			ops = append(ops, dcs.Op{Key: k.downtime(was.Name), Delete: true})
		}
		if is.OrderRev != 0 && !c.recovering() {
			ops = append(ops, dcs.Op{Key: k.order(was.Name), Delete: true})
		}
	}
	if forked || c.Reign.Term == 0 {
		return ops
	}
	for i := range c.Members {
		m := &c.Members[i]
		if seenSince := c.recovering() && m.StatusRev > c.RecoveryRev; m.Known && !seenSince && s.Member(m.Name) == nil {
			txn.If = append(txn.If, dcs.Cond{Key: k.member(m.Name), Modified: m.StatusRev})
			ops = append(ops, dcs.Op{Key: k.member(m.Name), Delete: true}) // the member has since been removed
		}
	}
	return ops
}

// timesForgotten returns how many times Admin.Forget has deleted a cluster with this system
// identifier.
func (c *Cluster) timesForgotten(systemID string) int {
	n := 0
	for _, id := range c.Forgotten {
		if id == systemID {
			n++
		}
	}
	return n
}

// mergeForgotten returns the shortest list that covers both c.Forgotten and saved.Forgotten.
func (c *Cluster) mergeForgotten(saved *Cluster) []string {
	all := Cluster{Forgotten: slices.Clone(c.Forgotten)}
	for _, id := range saved.Forgotten {
		if all.timesForgotten(id) < saved.timesForgotten(id) {
			all.Forgotten = append(all.Forgotten, id)
		}
	}
	return all.Forgotten
}

// hasStandbyData reports whether the data directory was last used by a standby, and so holds a copy
// of another server's database.
func (o *Observation) hasStandbyData() bool {
	return !o.Unserved && (o.Role == RoleStandby || o.Role == RoleCascade || o.Role == RoleMainStandby)
}

// ownIdentity builds the cluster's Identity record from this member's database.
func (sr *storeRecovery) ownIdentity() Identity {
	o := &sr.in.View.Obs
	used := sr.set.Arbitration.managersElect() && !o.Unserved && !o.hasStandbyData()
	return Identity{SystemID: o.SystemID, By: sr.in.Self.Name, Timeline: o.Timeline, Used: used}
}

// awaitPrimaryData extends the transaction in which a standby records the database's identity, so
// that it also begins a recovery. The identity keeps members without data from creating a database,
// and the recovery delays the election.
func (sr *storeRecovery) awaitPrimaryData(txn *dcs.Txn, systemID string) {
	if systemID == "" || sr.set.Arbitration.databaseElects() || !sr.in.View.Obs.hasStandbyData() {
		return
	}
	txn.Then = append(txn.Then, dcs.Op{Key: sr.keys().recovery(), Value: encode(Recovery{By: sr.in.Self.Name, Wall: sr.in.View.Wall})})
}

// bringsPrimaryData reports whether awaitPrimaryData has begun a recovery that is waiting for this
// member, the former primary.
func (sr *storeRecovery) bringsPrimaryData() bool {
	c, o := sr.c, &sr.in.View.Obs
	if !c.awaitsPrimaryData() || !sr.judgesStore() || !sr.server.fresh() {
		return false
	}
	if o.Data != DataPresent || o.SystemID != c.Identity.SystemID || o.hasStandbyData() {
		return false
	}
	if c.has(func(m *Member) bool { return c.hasDatabase(m) && m.Status.Timeline > o.Timeline }) {
		return false // another member was promoted after this one
	}
	return o.Timeline >= c.Identity.Timeline
}

// replaceStandbyIdentity ends a recovery begun by awaitPrimaryData, as if this member had started
// first.
func (sr *storeRecovery) replaceStandbyIdentity() {
	if !sr.store.ready() {
		return
	}
	c, k := sr.c, sr.keys()
	txn := dcs.Txn{
		If: append(sr.lock.unchanged(), sr.session.unchanged(), dcs.Cond{Key: k.recovery(), Modified: c.RecoveryRev}),
		Then: []dcs.Op{
			{Key: k.identity(), Value: encode(sr.ownIdentity())},
			{Key: k.recovery(), Delete: true},
		},
	}
	if c.SettingsRev == c.RecoveryRev { // the settings came from the standby's configuration
		txn.If = append(txn.If, dcs.Cond{Key: k.settings(), Modified: c.SettingsRev})
		txn.Then = append(txn.Then, dcs.Op{Key: k.settings(), Value: encode(sr.in.Self.Defaults)})
	}
	sr.store.commit(ActIdentify, txn)
}

// endRecovery ends a store recovery as part of the transaction that takes the grant for the next
// term. The recovery ends only if an election was held or all members have reported.
func (sr *storeRecovery) endRecovery(txn *dcs.Txn, next *Reign) {
	c, k := sr.c, sr.keys()
	if choosesAgain := c.Reign.Chosen && sr.election != nil; !c.recovering() && !choosesAgain {
		return
	}
	txn.If = append(txn.If, dcs.Cond{Key: k.recovery(), Modified: c.RecoveryRev})
	if sr.election != nil || c.allReported() {
		rec := c.Recovery
		rec.Settled = next.Term
		txn.Then = append(txn.Then, dcs.Op{Key: k.recovery(), Value: encode(rec)})
	}
}

// learnRecovery makes the member publish its status again after the store was refilled, and raises
// the recovery alarms.
func (sr *storeRecovery) learnRecovery() {
	c, o := sr.c, &sr.in.View.Obs
	sr.warnings.warn(AlarmStoreRecovery, cmp.Or(c.recoveryAlarm(), sr.promotedDataAlarm())) // empty when there is none
	sr.warnings.warn(AlarmNoDatabase, sr.noDatabaseAlarm())
	s := sr.savedRecords()
	if s == nil {
		return
	}
	text := ""
	if sr.state == StateFenced && o.SystemID == s.Identity.SystemID && c.Identity.SystemID != o.SystemID {
		text = otherDatabaseText(o.SystemID, c.Identity.SystemID)
	}
	sr.warnings.warn(AlarmDatabaseReplaced, text)
}

// noDatabaseAlarm explains why a member without data does not create the cluster's database.
func (sr *storeRecovery) noDatabaseAlarm() string {
	s := sr.in.Self
	if s.CanInit || s.Source != nil || sr.c.IdentityRev != 0 || !sr.judgesStore() {
		return ""
	}
	if sr.in.View.Obs.Data != DataNone || !sr.reached(sr.since.Add(2*sr.set.ElectionWait)) {
		return ""
	}
	if sr.c.awaitsRestore() {
		return ""
	}
	return cannotCreateText
}
