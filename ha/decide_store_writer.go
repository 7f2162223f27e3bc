// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "github.com/gausskit/gausskit/ha/dcs"

// storeWriter sends this node's transactions, and knows whether the cached records include them.
// Each transaction is conditional on the revisions that the decision read, so it has no effect if
// they have changed.
type storeWriter struct {
	*round
	*storeWriterState

	watchdog *watchdogKeeperState
}

type storeWriterState struct {
	needsReload    bool
	awaitedRev     dcs.Revision // revision of the latest write, until the cached records include it
	retryAt        Instant
	conflictsUntil Instant // when past conflicts stop adding to the retry delay
}

// ready reports whether a transaction may start now. If the cached records lack this node's
// last write, a transaction based on them would only cause a conflict.
func (sw *storeWriter) ready() bool {
	return sw.idle(LaneStore) && !sw.stale() && sw.reached(sw.retryAt)
}

// stale reports whether the records are missing, or known to be out of date.
func (sw *storeWriter) stale() bool {
	return sw.needsReload || sw.awaitedRev != 0 || sw.in.View.Cluster == nil
}

// commit starts a transaction on the store lane.
func (sw *storeWriter) commit(k ActionKind, txn dcs.Txn) {
	sw.order(Action{Kind: k, Txn: txn, Limit: sw.set.StoreLimit, Note: sw.noteBefore(k)})
}

// absorb records the outcome of an action on the store lane.
func (sw *storeWriter) absorb(o *Outcome) {
	if o.Result != ResultDone {
		sw.needsReload = true
		sw.retryAt = sw.retryTime(o.Fault)
		return
	}
	switch o.Kind {
	case ActIdentify, ActSyncRules, ActReign, ActAnswer, ActPause, ActExpire, ActDue, ActShadow, ActMinority, ActResources, ActNodes:
		sw.awaitedRev, sw.retryAt = o.Revision, sw.now.Add(sw.set.StoreLimit/10)
	case ActLoad:
		sw.needsReload, sw.awaitedRev = false, 0
	}
}

// retryTime returns when to retry after a store failure. Most failures are followed by a pause. A
// conflict only means that another member wrote first, and its write can be read immediately, so an
// election need not wait. At most three consecutive conflicts are retried without a pause.
func (sw *storeWriter) retryTime(f Fault) Instant {
	const atOnce = 3
	pause := sw.set.StoreLimit / 10
	if f != FaultConflict {
		return sw.now.Add(pause)
	}
	sw.conflictsUntil = max(sw.conflictsUntil, sw.now).Add(pause)
	return max(sw.now, sw.conflictsUntil.Add(-atOnce*pause))
}

// learn checks whether the cached records now include this node's latest write.
func (sw *storeWriter) learn() {
	if sw.awaitedRev != 0 && sw.c.Revision >= sw.awaitedRev {
		sw.awaitedRev, sw.retryAt = 0, 0
	}
}

// deleteExpired deletes a record if it is unchanged.
func (sw *storeWriter) deleteExpired(record dcs.Cond) {
	if sw.ready() {
		sw.commit(ActExpire, dcs.Txn{If: []dcs.Cond{record}, Then: []dcs.Op{{Key: record.Key, Delete: true}}})
	}
}

// answer records the response to the current request.
func (sw *storeWriter) answer(code AnswerCode, why string) {
	sw.finishRequest(dcs.Cond{Key: sw.keys().request(), Modified: sw.c.RequestRev}, sw.newAnswer(sw.c.Request.ID, code, why))
}

// refuseForWrites rejects the current request because the other cluster accepts writes.
func (sw *storeWriter) refuseForWrites(why string) {
	a := sw.newAnswer(sw.c.Request.ID, AnswerRefused, why)
	a.OtherWrites = true
	sw.finishRequest(dcs.Cond{Key: sw.keys().request(), Modified: sw.c.RequestRev}, a)
}

// finishRequest deletes a request from the store and records its answer.
func (sw *storeWriter) finishRequest(order dcs.Cond, a Answer) {
	if sw.ready() {
		txn := dcs.Txn{}
		sw.c.end(sw.keys(), &txn, order, a)
		sw.commit(ActAnswer, txn)
	}
}
