// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"crypto/sha256"
	"encoding/hex"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// Subject identifies the state that an operator has accepted. It is stored. If a release words an alarm
// differently, the alarm has a new Cause and is raised again, which is the safe direction.
type Subject struct {
	Code   Code
	Member string // empty for the cluster, or for whichever member is the primary
	Cause  string // a digest of the alarm's problem code and text
}

// ofDatabase lists the alarms whose cause is in the database or in its shared settings, so that
// each primary raises them in turn.
var ofDatabase = []Code{"unconfirmed-commits", "unsafe-setting", "logical-slots-at-risk", "setup-failed", "backup-failed"} // read-only

// measured lists the alarms whose text has sizes, counts, times or process IDs that change while the cause stays the same.
var measured = []Code{ // read-only
	"disk-low", "disk-full", "slot-retention", "wal-retention", "archive-failing", "backup-failed", "crash-loop", "foreign-standby",
	ReplayBacklog, StoreNearlyFull, SourceUnreachable, PartnerUnreachable,
}

var (
	word = regexp.MustCompile(`[^\s,;()]+`) // read-only
	// A number with its unit, a time, a WAL position or a WAL file; not a name such as 2024_orders.
	measure = regexp.MustCompile(`^(\d[\dA-FTZ.:/%hmsµ-]*|([KMGT]i)?B)$`) // read-only
)

// Acceptable reports whether the code can describe an intended state.
func (c Code) Acceptable() bool {
	return c == ClusterStopped || (!c.Blocks() && c != SplitBrain && c != NoCluster)
}

// SubjectOf returns what an acceptance of the alarm covers.
func (s *Cluster) SubjectOf(a Alarm) Subject {
	subject := Subject{Code: a.Code, Member: a.Member}
	roams := a.Member == s.Primary && slices.Contains(ofDatabase, a.Code)
	if roams {
		subject.Member = ""
	}
	words := word.FindAllString(strings.TrimPrefix(a.Text, a.Member+": "), -1)
	words = slices.DeleteFunc(words, func(w string) bool {
		if _, err := netip.ParseAddr(w); err == nil {
			return false
		}
		isStandby := a.Code == "logical-slots-at-risk" && s.member(w) != nil
		return isStandby || (slices.Contains(measured, a.Code) && measure.MatchString(w))
	})
	if m := s.member(a.Member); m != nil && a.Code == ManagerDown {
		words = append(words, m.Instance) // the member's next outage is a different cause
	}
	digest := sha256.Sum256([]byte(a.ProblemCode + "\n" + strings.Join(words, " ")))
	subject.Cause = hex.EncodeToString(digest[:8])
	return subject
}

// IsAccepted reports whether an operator has accepted the alarm.
func (s *Cluster) IsAccepted(a Alarm) bool {
	return len(s.Accepted) > 0 && a.Code.Acceptable() && slices.Contains(s.Accepted, s.SubjectOf(a))
}
