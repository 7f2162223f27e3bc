// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// startup remembers what a new manager process found: its server, and the status of the previous
// process.
type startup struct {
	*round
	*startupState

	session *sessionState
}

type startupState struct {
	writableSince      Instant
	unobservedSince    Instant
	wasStandby         bool
	stoppedWithManager bool
}

// learnPreviousRun reads the last status of the previous manager process. The record me may be nil.
func (su *startup) learnPreviousRun(me *Member) {
	if me != nil && su.state == StateStarting && me.Known && me.Status.Instance != su.in.Self.Instance {
		su.stoppedWithManager = me.Status.State == StateStopping // the server was stopped with its manager, and restarts with it
		su.wasStandby = me.Status.State == StateStandby || me.Status.State == StateMainStandby || su.stoppedWithManager
	}
}

// noteWritable records when this manager process first found that its server was, or might be,
// writable.
func (su *startup) noteWritable() {
	if su.writableSince == 0 || (!su.session.recordsLoaded && su.standbysDecide()) { // the time limit starts once the records can be read
		su.writableSince = su.now
	}
}

// noteRunning requires a fresh observation.
func (su *startup) noteRunning() {
	if su.in.View.Obs.Running {
		su.stoppedWithManager = false
	}
}

func (su *startup) reset() { su.writableSince, su.unobservedSince = 0, 0 }

func (su *startup) noteUnobserved(judges bool) {
	switch {
	case !judges || !su.mayWriteUnseen():
		su.unobservedSince = 0
	case su.unobservedSince == 0:
		su.unobservedSince = su.now
	}
}

// unobservedTooLong reports whether observations have failed for longer than the server would be
// allowed to run if it were known to be writable.
func (su *startup) unobservedTooLong() bool { return su.lasts(su.unobservedSince, su.set.Margin) }

// mayWriteUnseen reports whether the server cannot be observed and may be accepting writes
// unsafely. It returns false if the server is known to be a standby or in quorum mode. Otherwise
// the server is unsafe because the previous manager's lease will expire, and this manager does not
// take over the grant until it has observed the server (R1).
func (su *startup) mayWriteUnseen() bool {
	switch v, r := &su.in.View, &su.c.Reign; {
	case v.ObsKnown || v.ObsBegan == 0:
		return false
	case !su.session.recordsLoaded && su.standbysDecide(): // rely on the last observation; the records may predate the server's term
		return false
	case v.Cluster == nil:
		return !su.in.Self.expectsQuorum(nil)
	case r.Holder == su.in.Self.Name && !r.Released && !su.isStandbyCluster():
		return !r.Quorum
	}
	return su.c.Reign.Term != 0 && !su.wasStandby
}

// standbysDecide reports whether a server that this node found writable may keep running while the
// store is unreachable. Everything that the node knows must indicate quorum mode, and commits must
// wait for standbys. Such a server is safe even without a manager, because it cannot acknowledge
// writes once the standbys have detached.
func (su *startup) standbysDecide() bool {
	o := &su.in.View.Obs
	quorumMode := su.in.Self.expectsQuorum(su.in.View.Cluster) && su.in.Self.Defaults.Arbitration.managersElect()
	commitsWait := o.Answers && o.Writable && o.Sync.K > 0
	return quorumMode && commitsWait && !su.in.View.Closing
}
