// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"time"

	"github.com/gausskit/gausskit/ha/internal/alarms"
	"github.com/gausskit/gausskit/ha/internal/chart"
	"github.com/gausskit/gausskit/ha/internal/enums"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Severity is the urgency of an alarm. A greater value is more urgent.
type Severity uint8

// The severities.
const (
	SeverityInfo     Severity = iota + 1 // work is in progress and normally completes without help
	SeverityWarning                      // redundancy is reduced, or an outage will follow unless an operator acts
	SeverityCritical                     // clients cannot commit, or data is at risk
)

var severityNames = [...]string{"", "info", "warning", "critical"} // read-only

// String returns the severity in lower case.
func (s Severity) String() string { return enums.Name(s, severityNames[:]) }

// MarshalText returns the same text as String.
func (s Severity) MarshalText() ([]byte, error) { return enums.Marshal(s, severityNames[:]) }

// UnmarshalText parses the text that String returns.
func (s *Severity) UnmarshalText(text []byte) error {
	return enums.Unmarshal(s, severityNames[:], text)
}

// Alarm is a condition of a cluster that an operator should look at.
type Alarm struct {
	Code     AlarmCode `json:"code"`
	Severity Severity  `json:"severity"`
	Member   MemberID  `json:"member,omitempty"` // empty if the alarm is about the whole cluster
	Text     string    `json:"text"`             // one human-readable line, including the member's name
	Since    time.Time `json:"since,omitzero"`   // when the condition began; zero if unknown
	// ProblemCode is the [MemberStatus].ProblemCode of the problem behind the alarm, if there is one.
	ProblemCode string `json:"problemCode,omitempty"`
}

// Alarms returns the texts of [ClusterStatus.ActiveAlarms].
func (s ClusterStatus) Alarms() []string {
	var texts []string
	for _, a := range s.ActiveAlarms() {
		texts = append(texts, a.Text)
	}
	return texts
}

// ActiveAlarms returns the alarms of the cluster, worst first. A healthy cluster has none.
// Alarms about a member in downtime are left out, and so are [ClusterStatus.AcceptedAlarms].
func (s ClusterStatus) ActiveAlarms() []Alarm { return s.alarmsWhere(false) }

// AcceptedAlarms returns the alarms whose condition holds, and which an operator has accepted; see [Admin.AcceptAlarm].
func (s ClusterStatus) AcceptedAlarms() []Alarm { return s.alarmsWhere(true) }

func (s *ClusterStatus) alarmsWhere(accepted bool) (list []Alarm) {
	c := s.summary()
	for _, a := range c.Alarms() {
		if c.IsAccepted(a) == accepted {
			list = append(list, alarmOf(a))
		}
	}
	return list
}

func alarmOf(a alarms.Alarm) Alarm {
	return Alarm{Code: AlarmCode(a.Code), Severity: Severity(a.Severity()), Member: MemberID(a.Member), Text: a.Text, Since: a.Since, ProblemCode: a.ProblemCode}
}

// WritesBlocked returns the most severe of the alarms which indicate that clients cannot commit.
// Such an alarm can be active while Writable is true: a server that waits for a synchronous standby
// accepts writes but acknowledges none. A standby cluster never reports such an alarm.
func (s ClusterStatus) WritesBlocked() (Alarm, bool) {
	for _, a := range s.summary().Alarms() {
		if a.Code.Blocks() {
			return alarmOf(a), true
		}
	}
	return Alarm{}, false
}

// summary returns the facts from which the alarms are derived.
func (s *ClusterStatus) summary() *alarms.Cluster {
	r := &s.Reign
	c := &alarms.Cluster{
		Name: s.Cluster, Primary: string(s.Primary), Writable: s.Writable, NeedsApproval: s.NeedsApproval,
		ByPledges: s.ByPledges, NotFailSafe: s.NotFailSafe, K: s.Settings.Durability.K,
		Term: uint64(s.Term), TermBegan: r.Wall, Holder: string(r.Holder), LastPrimary: string(r.lastPrimary()),
		Promoted: r.Promoted, Released: r.Released, Quorum: r.Quorum, FailSafe: r.FailSafe != nil,
		Degraded: (*alarms.Degradation)(s.Degraded), BackupFailure: alarms.BackupFailure(s.Backups.Failed), Warnings: s.Warnings.set,
	}
	c.HandsOver, c.QuorumMode, c.Accepted = r.handsOver(), s.Settings.Durability.Quorum, convert(s.Accepted, Acceptance.subject)
	c.Forecast = s.Failover.summary()
	if s.Request != nil {
		c.Request = s.Request.Kind.String()
	}
	if s.Missing != nil {
		c.Missing = s.Missing.String()
	}
	if s.Shadow != nil {
		c.ShadowPrimary, c.ShadowSplit = string(s.Shadow.Primary), string(s.Shadow.Split)
	}
	if p := s.Pause; p != nil {
		c.Pause = &alarms.Pause{Reason: p.Reason, By: p.By, Wall: p.Wall, Automatic: p.Automatic, Upgrade: p.Upgrade, Stopped: p.Stopped, Starting: p.Starting}
	}
	if g := s.Group; g != nil {
		c.Group = &alarms.Group{Majority: g.Majority}
		if m := g.Minority; m != nil {
			c.Group.Minority = &alarms.Minority{Survivor: string(m.Survivor), Step: m.Step.String(), By: m.By, Founding: m.Founding, Done: m.Step == MinorityDone}
		}
	}
	if f := s.Source; f != nil {
		c.Source = &alarms.Source{Cluster: f.Cluster, Main: string(f.Main), Rival: f.Rival.Address, Held: f.held(), Streams: f.Streams, Lost: f.Status.Lost}
	}
	if p := s.Partner; p != nil {
		c.Partner = &alarms.Partner{Cluster: p.Cluster, Address: p.Status.Address, Newer: p.Newer, Writable: p.Status.Writable, Lost: p.Status.Lost}
	}
	for i := range s.Members {
		m := s.Members[i].summary()
		if f := s.Failover; f != nil && f.LastResort && f.Successor == s.Members[i].Name && m.Streaming {
			m.Against = ""
		}
		c.Members = append(c.Members, m)
	}
	return c
}

func (r *MemberReport) summary() alarms.Member {
	s := &r.Status
	m := alarms.Member{
		Name: string(r.Name), Alive: r.Alive, Stale: r.Stale, Former: r.Former, Downtime: r.Downtime != nil, SilentSince: r.SilentSince,
		State: chart.State(s.State), IsPrimary: s.Role == RolePrimary, IsStandby: s.Role == RoleStandby, RoleUnknown: s.Role == RoleUnknown,
		HasData: s.Data == DataPresent, NoData: s.Data == DataNone, BrokenData: s.Data == DataBroken,
		Running: s.Running, Writable: s.Writable, Streaming: s.Streaming, Restarting: s.Restarting,
		LostWAL: s.Short != 0, HoldsRejoin: s.holdsRejoin(), Cascade: s.Tags.Cascade, NeverSync: s.Tags.NeverSync, NeverPromote: s.Tags.NeverPromote,
		Upstream: string(s.Upstream), ParentWhy: s.ParentWhy.description(), Suspect: uint64(s.Suspect), NameInUse: s.ProblemCode == cause.DuplicateName,
		Problem: s.Problem, ProblemCode: s.problemCode(), ProbeFailure: s.Health.Unfit, Warnings: s.Warnings.set,
	}
	m.Instance, m.Timeline, m.GetsData = s.Instance, s.Timeline, s.getsData()
	if r.Against != 0 {
		m.Against = r.Against.Description()
	}
	return m
}

// getsData reports whether the member's data is being copied or rewound. Both need a stopped server, so a
// standby that is running in StateRebuilding is only trying to reach its upstream.
func (s *MemberStatus) getsData() bool {
	reconnects := s.Running && s.Data == DataPresent && s.Role != RolePrimary && !s.Reinit
	return (s.State == StateRebuilding && !reconnects) || (s.Data == DataNone && !s.Running)
}
