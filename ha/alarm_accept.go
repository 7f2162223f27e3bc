// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/display"
)

// Acceptance records that the state behind an alarm is intended; see [Admin.AcceptAlarm].
type Acceptance struct {
	Code AlarmCode `json:"code"`
	// Member is empty for an alarm about the cluster, and for one that moves with the primary.
	Member MemberID `json:"member,omitempty"`
	Cause  string   `json:"cause"` // an opaque value that distinguishes the causes of one code
	Text   string   `json:"text"`  // the alarm's text when it was accepted
	By     string   `json:"by"`
	Reason string   `json:"reason"`
	Wall   int64    `json:"wall"` // when it was accepted, in Unix nanoseconds
}

func (a Acceptance) subject() alarmSubject {
	return alarmSubject{Code: a.Code, Member: a.Member, Cause: a.Cause}
}

// isReplacedBy reports whether a later acceptance makes this one useless. A member's earlier outage does not recur.
func (a Acceptance) isReplacedBy(next Acceptance) bool {
	return a.Code == next.Code && a.Member == next.Member && (a.Cause == next.Cause || a.Code == AlarmManagerDown)
}

// maxAcceptances limits the size of the record, which every manager watches.
const maxAcceptances = 100

// readAccepted decodes the acceptances. An unreadable record accepts nothing, and must not stop a manager.
func (c *Cluster) readAccepted(e dcs.Entry, prev *Cluster) {
	if read(e, &c.Accepted, &c.AcceptedRev, &prev.Accepted, prev.AcceptedRev) != nil {
		c.Accepted = nil
	}
}

// AcceptAlarm declares that the current alarms with this code describe an intended state. If member is not
// empty, it accepts only that member's alarms. It returns the acceptances that it has stored.
//
// An accepted alarm moves from [ClusterStatus.ActiveAlarms] to [ClusterStatus.AcceptedAlarms] until
// [Admin.RevokeAcceptance] is called. The same code with a different cause is raised again. No decision
// of the managers depends on an acceptance.
//
// The error wraps [ErrRefused] if the reason is empty, if no such alarm is raised, or if the alarm reports
// an outage or a split brain.
func (a *Admin) AcceptAlarm(ctx context.Context, code AlarmCode, member MemberID, reason string) (added []Acceptance, err error) {
	refuse := func(why string) error {
		return acceptanceError(fmt.Sprintf("cannot accept %s: %s", alarmName(code, member), why))
	}
	switch reason = display.OneLine(reason, maxWarningText); {
	case reason == "":
		return nil, refuse("a reason is required")
	case !code.acceptable():
		return nil, refuse("it never describes an intended state")
	}
	status, err := a.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, alarm := range status.allAlarms() {
		if alarm.Code == code && oneOf(member, "", alarm.Member) {
			s := status.subjectOf(alarm)
			added = append(added, Acceptance{
				Code: code, Member: s.Member, Cause: s.Cause, Text: alarm.Text, By: a.actor, Reason: reason, Wall: time.Now().UnixNano(),
			})
		}
	}
	if added == nil {
		return nil, refuse("no such alarm is raised")
	}
	err = a.editAcceptances(ctx, func(c *Cluster) error {
		others := slices.DeleteFunc(c.Accepted, func(old Acceptance) bool { return slices.ContainsFunc(added, old.isReplacedBy) })
		c.Accepted = slices.Concat(others, added)
		if len(c.Accepted) > maxAcceptances {
			return refuse(fmt.Sprintf("a cluster can have at most %d acceptances; revoke one first", maxAcceptances))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return added, nil
}

// RevokeAcceptance deletes the acceptances with this code, and returns them. If member is not empty, it
// deletes only those that apply to that member. The error wraps [ErrRefused] if there is none.
func (a *Admin) RevokeAcceptance(ctx context.Context, code AlarmCode, member MemberID) (revoked []Acceptance, err error) {
	err = a.editAcceptances(ctx, func(c *Cluster) error {
		all := c.Accepted
		c.Accepted, revoked = nil, nil
		for _, old := range all {
			ofPrimary := old.Member == "" && member == c.Reign.Holder
			if old.Code == code && (oneOf(member, "", old.Member) || ofPrimary) {
				revoked = append(revoked, old)
			} else {
				c.Accepted = append(c.Accepted, old)
			}
		}
		if revoked == nil {
			return acceptanceError(alarmName(code, member) + " is not accepted")
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return revoked, nil
}

// editAcceptances stores the acceptances as edit leaves them. It starts again after a concurrent change.
func (a *Admin) editAcceptances(ctx context.Context, edit func(*Cluster) error) error {
	for {
		c, err := a.load(ctx)
		if err != nil {
			return err
		}
		if err := edit(c); err != nil {
			return err
		}
		op := dcs.Op{Key: a.keys.accepted(), Delete: len(c.Accepted) == 0}
		if !op.Delete {
			op.Value = encode(c.Accepted)
		}
		_, err = a.store.Commit(ctx, dcs.Txn{If: []dcs.Cond{{Key: op.Key, Modified: c.AcceptedRev}}, Then: []dcs.Op{op}})
		if err == nil {
			return nil
		}
		if !errors.Is(err, dcs.ErrConflict) {
			return fmt.Errorf("ha: cannot store the accepted alarms of %s: %w", a.cluster, err)
		}
	}
}

func alarmName(code AlarmCode, member MemberID) string {
	if member == "" {
		return fmt.Sprintf("the alarm %q", code)
	}
	return fmt.Sprintf("the alarm %q of %q", code, member)
}

// acceptanceError refuses a change of the acceptances.
type acceptanceError string

func (e acceptanceError) Error() string { return "ha: " + string(e) }

func (acceptanceError) Unwrap() error { return ErrRefused }
