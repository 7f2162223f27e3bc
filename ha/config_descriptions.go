// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import "cmp"

// The results of these types' String methods are saved in the store, so they must never change.
// User-facing messages use the descriptions in this file, or String if a value has no description.

// Description returns the reason in human-readable form. Unlike String, which is also the stored
// form, its wording may change between releases.
func (r Reason) Description() string { return cmp.Or(reasonDescriptions[r], r.String()) }

const managerDownText = "its manager is not running, or cannot reach the store"

var reasonDescriptions = map[Reason]string{ // read-only
	ReasonEligible:    "eligible, but another member ranks higher",
	ReasonDead:        managerDownText,
	ReasonNotFinal:    "it has not reported its final WAL position yet",
	ReasonNoData:      "it has no complete database",
	ReasonForeign:     "its data directory holds a different database",
	ReasonBehindSeen:  "it lacks WAL that another member has",
	ReasonReserved:    "the leader lock is reserved for another member",
	ReasonLeaving:     "it is shutting down or rebuilding its data",
	ReasonCoolDown:    "it is in a cool-down period after failures as primary",
	ReasonUnfit:       "one of its probes has failed",
	ReasonObjected:    "a probe of another member forbids it",
	ReasonCascadeLast: "it is a cascade standby, and other members take precedence",
	ReasonStrayed:     "its timeline is not known to be the cluster's",
	ReasonMinority:    "its group is in minority mode",
	ReasonNotRunning:  "its server is not running",
	ReasonNotJoined:   "its server has not joined the other members yet",
}

func (h Hold) description() string { return cmp.Or(waitDescriptions[h], h.String()) }

var waitDescriptions = map[Hold]string{ // read-only
	HoldSettle:   "waiting for members to report their final WAL position",
	HoldSeen:     "too few members of the synchronous set have reported their position",
	HoldTurn:     "waiting for a better candidate to take over",
	HoldOutdated: "the store has older records than the databases, and not all members have reported",
}

func (r ParentReason) description() string { return cmp.Or(parentReasonDescriptions[r], r.String()) }

var parentReasonDescriptions = map[ParentReason]string{ // read-only
	ParentKept:   "the current parent is acceptable",
	ParentNobody: "waiting for a standby that is fit",
}

func (f ParentFault) description() string { return cmp.Or(parentFaultDescriptions[f], f.String()) }

var parentFaultDescriptions = map[ParentFault]string{ // read-only
	ParentDead:        managerDownText,
	ParentLeaving:     "it is shutting down or rebuilding its data",
	ParentUnreachable: "no WAL arrives from it",
}
