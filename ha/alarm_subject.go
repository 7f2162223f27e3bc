// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"crypto/sha256"
	"encoding/hex"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/message/readiness"
)

// alarmSubject identifies the state that an operator has accepted. It is stored. If a release words an alarm
// differently, the alarm has a new Cause and is raised again, which is the safe direction.
type alarmSubject struct {
	Code   AlarmCode
	Member MemberID // empty for the cluster, or for whichever member is the primary
	Cause  string   // a digest of the alarm's problem code and text
}

// databaseAlarms lists the alarms whose cause is in the database or in its shared settings, so that
// each primary raises them in turn.
var databaseAlarms = []AlarmCode{ // read-only
	AlarmUnconfirmedCommits, AlarmUnsafeSetting, AlarmSlotsAtRisk, "setup-failed", "backup-failed",
	"archive-not-owned", "backups-unrelated", "backup-in-future", "recovery-point-late", "account-locked",
}

// measuredAlarms lists the alarms whose text has sizes, counts, times or process IDs that change while the cause stays the same.
var measuredAlarms = []AlarmCode{ // read-only
	"recovery-point-late",
	AlarmDiskLow, AlarmDiskFull, AlarmSlotRetention, AlarmWALRetention, AlarmArchiveFailing, "backup-failed", AlarmCrashLoop, AlarmForeignStandby,
	readiness.ReplayBacklog, AlarmStoreNearlyFull, AlarmSourceUnreachable, AlarmPartnerUnreachable, "clock-skew",
	readiness.FenceBlocked, readiness.FenceDeviceFailing,
}

var (
	alarmWord = regexp.MustCompile(`[^\s,;()]+`) // read-only
	// A number with its unit, a time, a WAL position or a WAL file; not a name such as 2024_orders.
	alarmMeasure = regexp.MustCompile(`^(\d[\dA-FTZ.:/%hmsµ-]*|([KMGT]i)?B)$`) // read-only
)

// acceptable reports whether the code can describe an intended state.
func (c AlarmCode) acceptable() bool {
	return c == AlarmClusterStopped || (!c.blocks() && c != AlarmSplitBrain && c != AlarmNoCluster)
}

// subjectOf returns what an acceptance of the alarm covers.
func (s *ClusterStatus) subjectOf(a Alarm) alarmSubject {
	subject := alarmSubject{Code: a.Code, Member: a.Member}
	roams := a.Member == s.Primary && slices.Contains(databaseAlarms, a.Code)
	if roams {
		subject.Member = ""
	}
	words := alarmWord.FindAllString(strings.TrimPrefix(a.Text, string(a.Member)+": "), -1)
	words = slices.DeleteFunc(words, func(w string) bool {
		if _, err := netip.ParseAddr(w); err == nil {
			return false
		}
		isStandby := a.Code == AlarmSlotsAtRisk && s.member(MemberID(w)) != nil
		return isStandby || (slices.Contains(measuredAlarms, a.Code) && alarmMeasure.MatchString(w))
	})
	if m := s.member(a.Member); m != nil && a.Code == AlarmManagerDown {
		words = append(words, m.Status.Instance) // the member's next outage is a different cause
	}
	digest := sha256.Sum256([]byte(a.ProblemCode + "\n" + strings.Join(words, " ")))
	subject.Cause = hex.EncodeToString(digest[:8])
	return subject
}

// isAccepted reports whether an operator has accepted the alarm.
func (s *ClusterStatus) isAccepted(a Alarm) bool {
	return len(s.Accepted) > 0 && a.Code.acceptable() && slices.Contains(convert(s.Accepted, Acceptance.subject), s.subjectOf(a))
}
