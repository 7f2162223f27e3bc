// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// DataCheckState is the result of the latest check of a member's data.
type DataCheckState string

// The states of a [DataCheck].
const (
	DataCheckPassed       DataCheckState = "passed"       // no check is due, and no damage is known
	DataCheckPending      DataCheckState = "pending"      // an operation has changed the data, and the check has not finished
	DataCheckInconclusive DataCheckState = "inconclusive" // the check could not run; this is no evidence of damage
	DataCheckFailed       DataCheckState = "failed"       // the data is damaged
)

// DataCheck reports whether a member's data was found intact after the last copy, rewind, restore or
// upgrade; see Config.CheckData. It is zero if the member has no data or its manager runs no checks.
//
// A member keeps its vote in elections whatever the result, because it may have confirmed commits.
type DataCheck struct {
	State DataCheckState `json:"state,omitempty"`
	// Detail is the text of the alarm: what was found, and how to fix it.
	Detail string `json:"detail,omitempty"`
	// Unfit, if set, is why the member must not be promoted. Like any unfit member, it then confirms
	// commits only while too few other standbys are available.
	Unfit string `json:"unfit,omitempty"`
	// NoSync excludes the member from the synchronous standbys, even if commits block without it.
	NoSync bool `json:"noSync,omitempty"`
	// Outvoted is true if the only evidence against some rows is that the other members have different ones.
	Outvoted bool `json:"outvoted,omitempty"`
	// IndexesOnly is true if all damage is in indexes. The check then withdraws Unfit when no other member has been elected for some seconds.
	IndexesOnly bool `json:"indexesOnly,omitempty"`
}

// setDataCheck adds the state of the data check, and its alarm, to an observation.
func (o *Observation) setDataCheck(check DataCheck) {
	check.Detail = display.OneLine(check.Detail, maxWarningText)
	o.DataCheck = check
	switch check.State {
	case DataCheckPending:
		o.Warnings = o.Warnings.With(AlarmDataChecking, check.Detail)
	case DataCheckInconclusive:
		o.Warnings = o.Warnings.With(AlarmDataUnchecked, check.Detail)
	case DataCheckFailed:
		w := Warning{Code: AlarmDataDamaged, Text: check.Detail}
		if check.IndexesOnly {
			w.ProblemCode = cause.DamagedIndex
		}
		o.Warnings = o.Warnings.Put(w)
	}
}

// awaitsDataCheck reports whether only a pending check keeps the member from being promoted.
func (s *MemberStatus) awaitsDataCheck() bool {
	return s.DataCheck.State == DataCheckPending && s.Unfit != "" && s.Unfit == s.DataCheck.Unfit
}

// isLastResort reports whether only damaged indexes keep the member from being promoted.
func (m *Member) isLastResort() bool {
	s := &m.Status
	return s.DataCheck.IndexesOnly && s.Unfit != "" && s.Unfit == s.DataCheck.Unfit
}

// hasDoubtfulData reports whether the data check ranks a member below others with the same WAL. The
// last primary keeps its rank until a check has failed, so that an upgrade does not move the role.
func (m *Member) hasDoubtfulData(c *Cluster) bool {
	state := m.Status.DataCheck.State
	unproven := state == DataCheckPending || state == DataCheckInconclusive
	return state == DataCheckFailed || (unproven && m.Name != c.Reign.lastPrimary())
}
