// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "time"

// caseQuestion runs a part of a decision. If it returns nil, the answer is the kind of the action.
type caseQuestion func(*decider, *situation) any

func (s *situation) me() *Member { return s.Member(s.Self.Name) }

func (s *situation) elector(d *decider) elector {
	e := d.candidacy.elector()
	e.ableFrom, e.delay = s.AbleFrom, time.Duration(s.Delay)
	return e
}

func caseQuestions() map[string]caseQuestion {
	duty := func(do func(*decider, *situation)) caseQuestion {
		return func(d *decider, s *situation) any {
			do(d, s)
			return nil
		}
	}
	return map[string]caseQuestion{
		// The election. A question about a member is about the one that decides.
		"elect": func(d *decider, s *situation) any {
			s.Election = *s.elector(d).elect(s.Self.Name)
			return s.Election.Hold
		},
		"verdict": func(d *decider, s *situation) any {
			return s.elector(d).elect("").Verdicts[1].Reason // of m2
		},
		"top": func(d *decider, s *situation) any { return s.elector(d).top() },
		"lossOf": func(d *decider, s *situation) any {
			e := s.elector(d)
			e.last = lastKnown(d.c)
			loss, reason := e.lossOf(s.me())
			s.Loss = loss
			return reason
		},
		"judgeLoss": func(_ *decider, s *situation) any {
			s.Loss = JudgeLoss(s.LossInput)
			return s.Loss.Kind
		},
		"unsettled":      func(d *decider, s *situation) any { return s.elector(d).unsettled() },
		"lastHasAll":     func(d *decider, s *situation) any { return s.elector(d).lastHasAll() },
		"allSeen":        func(d *decider, s *situation) any { return s.elector(d).allSeen() },
		"mayHaveMoreWAL": func(d *decider, s *situation) any { return s.elector(d).mayHaveMoreWAL(s.me()) },
		"candidate": func(d *decider, s *situation) any {
			s.Candidate = s.elector(d).candidate(s.me())
			return s.Candidate.Member
		},
		"onForeignTimeline":    func(d *decider, s *situation) any { return onForeignTimeline(d.c, s.me()) },
		"shared":               func(_ *decider, s *situation) any { return shared(&s.Reign, s.me()) },
		"oldPrimaryStopped":    func(d *decider, _ *situation) any { return oldPrimaryStopped(d.c) },
		"lastKnown":            func(d *decider, _ *situation) any { return lastKnown(d.c) },
		"ledUnrecorded":        func(d *decider, s *situation) any { return d.c.ledUnrecorded(s.Self.Name) },
		"furthestAfterLostWAL": func(d *decider, _ *situation) any { return d.c.furthestAfterLostWAL() },
		"hasFailoverObstacle":  func(d *decider, _ *situation) any { return d.c.failoverObstacle() != "" },
		"fitness": func(d *decider, s *situation) any {
			return fitness{s.Purpose, s.Force, s.Named, s.Last}.judge(d.c, s.me())
		},
		"against":  func(d *decider, s *situation) any { return s.me().against(d.c, &s.Obs) },
		"abstains": func(d *decider, s *situation) any { return s.me().abstains(d.c) },
		"recorded": func(_ *decider, s *situation) any { return recorded(s.Election.Verdicts)[0].Reason },

		// The synchronous set.
		"wantedSync":         func(d *decider, s *situation) any { return wantedSync(d.c, s.Self.Name, d.set.Durability.K) },
		"lastRecorded":       func(d *decider, _ *situation) any { return d.syncSet.lastRecorded() },
		"protectsAllWrites":  func(d *decider, _ *situation) any { return d.syncSet.protectsAllWrites() },
		"wantsQuorumMode":    func(d *decider, _ *situation) any { return d.syncSet.wantsQuorumMode() },
		"copies":             func(d *decider, s *situation) any { return s.Machine.copies(d.set.Durability.K) },
		"followsOtherwise":   func(_ *decider, s *situation) any { return followsOtherwise(&s.Obs, s.Action.Upstream) },
		"maintain":           duty(func(d *decider, s *situation) { d.syncSet.maintain(s.Blocked) }),
		"degrade":            duty(func(d *decider, _ *situation) { d.syncSet.degrade() }),
		"absorbSetSync":      duty(func(d *decider, s *situation) { d.syncSet.absorb(&s.Outcome) }),
		"absorbStoreFailure": duty(func(d *decider, s *situation) { d.syncSet.absorbStoreFailure(&s.Outcome) }),
		"beginTerm":          duty(func(d *decider, s *situation) { d.syncSet.beginTerm(s.Machine.Resumed) }),
		"dutyPrimary":        duty(func(d *decider, _ *situation) { grantArbiter{d}.dutyPrimary() }),

		"linkedPrimaryIsOwn": func(d *decider, _ *situation) any {
			d.remote.links.Found = []string{"service:5432"}
			known, _ := d.remote.followLinks([]Peer{{Address: "service:5432", SystemID: "db", Timeline: 8, Writable: true}}, "")
			return len(known) == 0
		},

		// Lost WAL.
		"learnWAL": func(d *decider, _ *situation) any {
			d.wal.learn()
			return *d.wal.Reached
		},
		"noteLostWAL": func(d *decider, _ *situation) any {
			d.wal.noteLostWAL()
			return *d.wal.Reached
		},
		"noteShortPromotion": func(d *decider, s *situation) any {
			d.wal.noteShortPromotion(&s.Outcome)
			return *d.wal.Reached
		},
		"unshownReached":       func(d *decider, _ *situation) any { return d.wal.unshownReached() },
		"short":                func(d *decider, _ *situation) any { return d.wal.short() },
		"knowsWhatItConfirmed": func(d *decider, _ *situation) any { return d.wal.knowsWhatItConfirmed() },
		"stillShort":           func(d *decider, s *situation) any { return d.wal.stillShort(&s.Obs) },
		"requiredAtStart":      func(d *decider, s *situation) any { return d.requiredAtStart(s.Action.Mode, d.wal.Reached) },
		"predatesPromotion":    func(d *decider, _ *situation) any { return d.predatesPromotion() },
		"noteRechecked":        duty(func(d *decider, _ *situation) { d.wal.noteRechecked() }),
		"voteAsElected": func(d *decider, s *situation) any {
			d.wal.voteAsElected(&s.me().Status)
			return fitness{}.judge(d.c, s.me())
		},
		"recordShortPromotion": duty(func(d *decider, s *situation) { d.wal.recordShortPromotion(&s.Reign) }),
		"recordTimelineStart":  duty(func(d *decider, s *situation) { d.promotion.recordTimelineStart(&s.Reign) }),

		// The promotion and the rejoin.
		"beginPromotion":  duty(func(d *decider, _ *situation) { d.promotion.begin() }),
		"promote":         duty(func(d *decider, _ *situation) { d.promotion.advance() }),
		"rebuild":         duty(func(d *decider, _ *situation) { grantArbiter{d}.dutyRebuilding() }),
		"learnHold":       duty(func(d *decider, _ *situation) { d.rejoin.learnHold() }),
		"sharesPromotion": func(_ *decider, s *situation) any { return s.Reign.sharesPromotion(&s.Other) },
		"mayHaveLostFork": func(d *decider, _ *situation) any { return d.recovery.mayHaveLostFork() },
		"rejoinAfterFork": func(d *decider, s *situation) any { return d.recovery.rejoinAfterFork(s.Trigger) },
		"endedBeforeFork": func(d *decider, _ *situation) any { return d.rejoin.endedBeforeFork() },
		"replaceable":     func(d *decider, _ *situation) any { return d.data.replaceable() },
		"vouched":         func(d *decider, s *situation) any { return vouched(d.c, s.Self.Name) },
		"reinitDue":       func(d *decider, _ *situation) any { return d.job.reinitDue() },

		// Saved WAL.
		"mayBeAcknowledged": func(_ *decider, s *situation) any { return holdReason(s.History, &s.WAL) != "" },
		"refutesElection":   func(_ *decider, s *situation) any { return refutation(s.History, &s.WAL) != "" },
		"overlooked":        func(_ *decider, s *situation) any { return overlooked(s.History, &s.WAL) != "" },
		"stillHeld":         func(_ *decider, s *situation) any { return stillHeld(s.History, s.WAL.Term, &s.WAL) != "" },
		"forkPoint":         func(_ *decider, s *situation) any { return forkPoint(s.History, s.WAL.Timeline) },

		// Transactions.
		"acquire": duty(func(d *decider, _ *situation) { grantArbiter{d}.acquire("resumed", 0) }),
		"acquireElected": func(d *decider, s *situation) any {
			d.election = s.elector(d).elect(s.Self.Name)
			grantArbiter{d}.acquire(causeFailover, 0)
			return nil
		},
		"release":                duty(func(d *decider, _ *situation) { grantArbiter{d}.release() }),
		"recordReign":            duty(func(d *decider, _ *situation) { grantArbiter{d}.recordReign(false) }),
		"standDown":              duty(func(d *decider, s *situation) { grantArbiter{d}.standDown(s.Reign) }),
		"finishStart":            duty(func(d *decider, _ *situation) { grantArbiter{d}.finishStart(d.lock.revision) }),
		"adopt":                  duty(func(d *decider, _ *situation) { grantArbiter{d}.adopt() }),
		"becomeStandbyCluster":   duty(func(d *decider, s *situation) { grantArbiter{d}.becomeStandbyCluster(s.Reign) }),
		"createStandbyCluster":   duty(func(d *decider, _ *situation) { d.createStandbyCluster() }),
		"promoteCluster":         duty(func(d *decider, s *situation) { d.source().promoteCluster(&s.Request) }),
		"identify":               duty(func(d *decider, s *situation) { d.identify(s.Obs.SystemID) }),
		"expire":                 duty(func(d *decider, _ *situation) { d.expire() }),
		"pauseCluster":           duty(func(d *decider, _ *situation) { d.candidacy.pauseCluster(0) }),
		"failBack":               duty(func(d *decider, _ *situation) { d.handover.failBack() }),
		"makeDue":                duty(func(d *decider, _ *situation) { d.handover.makeDue() }),
		"publish":                duty(func(d *decider, s *situation) { d.publisher.publish(s.me().Status, true) }),
		"publishShadow":          duty(func(d *decider, _ *situation) { d.shadow().publish() }),
		"openSession":            duty(func(d *decider, _ *situation) { d.session.open() }),
		"refill":                 duty(func(d *decider, _ *situation) { d.recovery.refill() }),
		"replaceStandbyIdentity": duty(func(d *decider, _ *situation) { d.recovery.replaceStandbyIdentity() }),
		"dropGrant":              duty(func(d *decider, _ *situation) { d.group().dropGrant() }),
		"recordElected":          duty(func(d *decider, _ *situation) { d.group().recordElected() }),
		"enterMinority":          duty(func(d *decider, s *situation) { d.group().enterMinority(s.Minority, s.Obs.Group) }),
		"rebuildNext":            duty(func(d *decider, s *situation) { d.group().rebuildNext(s.Minority) }),
		"commitRegroup":          duty(func(d *decider, s *situation) { d.group().commitRegroup(&s.Regroup, nil) }),
		"deregister":             duty(func(d *decider, _ *situation) { d.storage().deregister() }),
		"expel":                  duty(func(d *decider, s *situation) { d.storage().expel(s.DMS.Of("m1")) }),
		"recordStorageTerm":      duty(func(d *decider, _ *situation) { d.storage().recordStorageTerm() }),
		"agreeToTurn":            duty(func(d *decider, s *situation) { d.storage().agree(&s.Request) }),
		"turn":                   duty(func(d *decider, _ *situation) { d.storage().turn() }),

		// An operator's transactions are no actions of a manager, so their kind is "none".
		"submit": duty(func(d *decider, s *situation) {
			d.store.commit(ActNone, (&Plan{Order: s.Order}).Txn(d.keys(), d.c, Issue{}))
		}),
		"revertConversion": duty(func(d *decider, _ *situation) { d.store.commit(ActNone, d.keys().RevertConversion(d.c)) }),
		"commitConversion": func(d *decider, s *situation) any {
			txn, err := d.keys().CommitConversion(d.c, s.Self.Name, Conversion{From: s.Obs.SystemID, To: "new", Timeline: s.Obs.Timeline}, 1)
			d.store.commit(ActNone, txn)
			return err
		},
	}
}
