// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

// rejoiner tracks whether the data must be rewound or copied, and the progress of that rejoin.
type rejoiner struct {
	*round
	*rejoinerState

	server   observer
	warnings warner

	job *Job
}

type rejoinerState struct {
	needed bool
	done   bool
	source MemberID
	hold   HoldMemory
}

// absorb records the outcome of an action on the engine lane.
func (rj *rejoiner) absorb(o *Outcome) {
	switch o.Kind {
	case ActStart, ActFollow:
		mustStepDown := o.Fault == FaultShortPromotion && rj.resumes()
		rj.needed = rj.needed || o.Fault == FaultNeedsRejoin || mustStepDown
	case ActRejoin:
		rj.done = o.Result == ResultDone
	}
}

// begin forgets the result of the previous rejoin.
func (rj *rejoiner) begin() { rj.done = false }

// clearNeed forgets that the engine has asked for a rejoin.
func (rj *rejoiner) clearNeed() { rj.needed = false }

func (rj *rejoiner) reset() { rj.needed, rj.done = false, false }

func (rj *rejoiner) setSource(name MemberID) { rj.source = name }

// noteBasis records the records on which the next attempt is based; see held.
func (rj *rejoiner) noteBasis() { rj.hold.Basis = rj.holdBasis() }

// endedBeforeFork reports whether a former primary shut down cleanly before the latest timeline
// branched off from that member's timeline. If so, the grant holder has all of the member's WAL.
func (rj *rejoiner) endedBeforeFork() bool {
	o, r := &rj.in.View.Obs, &rj.c.Reign
	beforeFork := o.Timeline == r.Parent && o.Timeline < r.Timeline && o.LSN <= r.Start
	return o.Clean && !rj.needed && r.Promoted && beforeFork
}
