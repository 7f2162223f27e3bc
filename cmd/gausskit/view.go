// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/remedy"
)

// The human-readable views of a cluster, shared by list, status and watch.

// writeHeading prints a one-line summary of the cluster.
func (p *program) writeHeading(w io.Writer, s *ha.ClusterStatus) {
	state := p.paint(red, "no primary")
	alarm, blocked := s.WritesBlocked()
	switch {
	case alarm.Code == ha.AlarmStarting:
		state = p.paint(yellow, "starting")
	case alarm.Code == ha.AlarmClusterStopped:
		state = p.paint(yellow, "stopped"+since(alarm, " "))
	case blocked && s.Primary != "":
		state = fmt.Sprintf("primary %s, %s", s.Primary, p.paint(red, "writes are blocked"+since(alarm, " ")+unless(alarm)))
	case blocked:
		state = p.paint(red, "no primary, writes are blocked"+since(alarm, " ")+unless(alarm))
	case s.Source != nil:
		state = fmt.Sprintf("standby cluster of %s, main standby %s", plain(s.Source.Source.Cluster), p.paint(green, string(s.Source.Main)))
	case s.Writable:
		state = "primary " + p.paint(green, string(s.Primary))
	case s.Term != 0 && s.Primary == "": // the standbys still follow the last primary
		state = p.paint(yellow, fmt.Sprintf("primary %s, without a lease", s.Reign.Holder))
	case s.Term == 0 && s.Shadow != nil:
		state = "observed in shadow mode, primary " + plain(string(s.Shadow.Primary))
	}
	term := ""
	if s.Term != 0 {
		term = ", term " + s.Term.String()
	}
	if s.Pause != nil && !s.Pause.Stopped {
		term += ", " + p.paint(yellow, "paused")
	}
	fmt.Fprintf(w, "%s: %s%s\n", p.paint(bold, s.Cluster), state, term)
}

// unless returns the clause that qualifies an alarm about blocked writes, or "".
func unless(a ha.Alarm) string {
	if a.Unless == "" {
		return ""
	}
	return ", unless " + plain(a.Unless)
}

// since returns the separator followed by a text such as "since 03:12:05". The date is included
// unless it is today's. It returns "" for an alarm without a start time.
func since(a ha.Alarm, separator string) string {
	if a.Since.IsZero() {
		return ""
	}
	layout := time.DateTime
	if a.Since.Local().Format(time.DateOnly) == time.Now().Format(time.DateOnly) {
		layout = time.TimeOnly
	}
	return separator + "since " + a.Since.Local().Format(layout)
}

// alarmLine is an alarm's text with its code, start time and severity.
func alarmLine(a ha.Alarm) string {
	return words(fmt.Sprintf("%s [%s%s] (%s)", a.Text, a.Code, since(a, ", "), a.Severity))
}

// shownEntries is how many entries the status command prints from the shadow mode journal.
const shownEntries = 10

// writeDetails prints the durability mode and the operations in progress.
func (p *program) writeDetails(w io.Writer, s *ha.ClusterStatus) {
	say := func(label, format string, args ...any) {
		p.wrapped(w, fmt.Sprintf("%-10s ", label), plain(fmt.Sprintf(format, args...)), plainStyle)
	}
	if r := &s.Reign; r.Term != 0 {
		say("since", "%s, cause: %s", moment(r.Wall), termCause(r))
	}
	if s.Term != 0 && s.Settings.Arbitration != ha.ArbitrationStorage && s.Source == nil {
		say("writes", "%s", durability(s))
	}
	if f := s.Failover; f != nil {
		say("failover", "%s", forecastText(f))
	}
	if text := outageText(s); text != "" {
		say("outage", "%s", text)
	}
	backupLines(s.Backups, time.Now(), say)
	if q := s.Pause; q != nil && !q.Stopped {
		say("paused", "%s", pauseText(q))
	}
	if q := s.Request; q != nil {
		say("running", "%s%s, by %s since %s", q.Kind, target(q.To), q.By, moment(q.Wall))
	}
	if q := s.Scheduled; q != nil {
		say("scheduled", "%s%s at %s, by %s", q.Kind, target(q.To), moment(q.NotBefore), q.By)
	}
	if g := s.Group; g != nil {
		say("group", "leader %s in the group's term %s, %s mode", orNone(g.Leader), g.Term, g.Mode)
	}
	if src := s.Source; src != nil && (src.Status.LSN == 0 || src.Status.Lost != 0) {
		say("source", "the lag behind %s is unknown", src.Source.Cluster)
	} else if src != nil {
		say("source", "%s of WAL behind %s", src.Lag, src.Source.Cluster)
	}
	if sh := s.Shadow; sh != nil && s.Term == 0 {
		for _, e := range sh.Entries[max(0, len(sh.Entries)-shownEntries):] {
			say("shadow", "%s", e)
		}
	}
	for i := range s.Members {
		m := &s.Members[i]
		if d := m.Downtime; d != nil {
			say("downtime", "%s, by %s since %s%s: %s", m.Name, d.By, moment(d.Wall), until(d.Until), d.Reason)
		}
		if o := m.Order; o != nil {
			say("running", "%s of %s, by %s since %s", o.Kind, m.Name, o.By, moment(o.Wall))
		}
		if job := m.Status.Work; job.What != "" && !m.Stale {
			say("running", "on %s: %s, since %s", m.Name, job.What, strings.TrimSuffix(moment(job.Since)+": "+job.Progress, ": "))
		}
		if c := m.Status.Copy; c.Total > 0 && !m.Stale {
			say("copying", "to %s: %s", m.Name, c)
		}
	}
}

func pauseText(q *ha.Pause) string {
	return fmt.Sprintf("by %s since %s%s: %s", q.By, moment(q.Wall), until(q.Until), q.Reason)
}

// aloneInGroup returns the member of a DCF group that commits without a majority, or "".
func aloneInGroup(g *ha.GroupReport) ha.MemberID {
	switch {
	case g == nil:
	case g.Minority != nil && g.Minority.Step >= ha.MinorityAlone && g.Minority.Step < ha.MinorityDone:
		return g.Minority.Survivor
	case g.Mode == ha.RunMinority:
		return g.Leader
	}
	return ""
}

// durability describes the mode, and how many standbys confirm a commit.
func durability(s *ha.ClusterStatus) string {
	d := s.Settings.Durability
	mode := "lease mode"
	switch {
	case aloneInGroup(s.Group) != "":
		return fmt.Sprintf("minority mode: confirmed by %s alone, so its loss can lose writes", aloneInGroup(s.Group))
	case s.Settings.Arbitration == ha.ArbitrationDCF:
		return "confirmed by the majority of the DCF group"
	case d.Quorum:
		mode = "quorum mode"
	}
	text := mode + ", asynchronous: a failover can lose writes"
	if d.K > 0 {
		text = fmt.Sprintf("%s, each commit is confirmed by %d of the standbys", mode, d.K)
	}
	if g := s.Degraded; g != nil {
		text += fmt.Sprintf("; degraded to %d", g.K)
		if !g.Since.IsZero() {
			text += " since " + g.Since.Format(time.DateTime)
		}
		return text
	}
	for _, m := range s.Members {
		serves := m.Name == s.Primary && m.Alive && m.Status.State == ha.StatePrimary
		if serves && m.Status.Writable && m.Status.SyncK < d.K { // only a writable server reports its synchronous set
			return fmt.Sprintf("%s, durability.k is %d, but the primary reports that commits wait for %d of the standbys", mode, d.K, m.Status.SyncK)
		}
	}
	return text
}

func until(wall int64) string {
	if wall == 0 {
		return ""
	}
	return " until " + moment(wall)
}

func target(to ha.MemberID) string {
	if to == "" {
		return ""
	}
	return " to " + string(to)
}

func orNone(m ha.MemberID) string {
	if m == "" {
		return "none"
	}
	return string(m)
}

// writeMembers prints one line per member.
func (p *program) writeMembers(w io.Writer, s *ha.ClusterStatus) {
	t := table{
		head:  []string{"MEMBER", "ADDRESS", "ROLE", "STATE", "TL", "LSN", "LAG", "VERSION", "GAUSSKIT", "NOTES"},
		spare: []string{"LSN", "GAUSSKIT", "TL", "VERSION"},
	}
	for i := range s.Members {
		m := &s.Members[i]
		role, state := cell{text: m.Role.String()}, cell{text: m.Status.State.String()}
		switch {
		case !m.Alive:
			role, state = cell{"?", faint}, cell{"no manager", red}
		case m.Former && m.Stale:
			role, state = cell{"former primary", yellow}, cell{"unknown", red}
		case m.Former:
			role, state.style = cell{"former primary", yellow}, yellow
		case m.Stale:
			role.style, state = faint, cell{"unknown", red}
		case !m.Status.Running && s.Pause != nil && s.Pause.Stopped:
			state = cell{"stopped", yellow}
		case !m.Status.Running && (m.Status.State == ha.StatePrimary || m.Status.State == ha.StateStandby):
			state = cell{"no server", red}
		case m.Name == s.Primary && m.Status.Writable:
			role.style = green
		case m.Name != s.Primary && !m.Status.Streaming:
			state.style = yellow
		}
		lag, position := "", ""
		if m.Status.LSN != 0 {
			position = m.Status.LSN.String()
		}
		if m.Alive && !m.Stale && m.Name != s.Primary && m.Status.LSN != 0 {
			lag = m.Lag.String()
		}
		t.add(cell{string(m.Name), bold}, cell{text: m.Status.Address}, role, state, cell{text: number(m.Status.Timeline)},
			cell{text: position}, cell{text: lag}, cell{text: m.Status.ServerVersion}, cell{text: m.Status.ManagerVersion},
			cell{text: strings.Join(notes(s, m), ", ")})
	}
	t.write(p, w)
}

func number(n uint32) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n)
}

// notes returns the remarks for a member's row.
func notes(s *ha.ClusterStatus, m *ha.MemberReport) []string {
	var out []string
	add := func(yes bool, format string, args ...any) {
		if yes {
			out = append(out, fmt.Sprintf(format, args...))
		}
	}
	synchronous := slices.ContainsFunc(s.Rules, func(r ha.SyncRule) bool {
		return r.Primary == s.Primary && r.K > 0 && slices.Contains(r.Members, m.Name)
	})
	add(synchronous, "sync")
	add(m.Former, "cannot commit")
	add(!m.SilentSince.IsZero(), "last heard %s ago", time.Since(m.SilentSince).Round(time.Second))
	add(m.Alive && !m.Stale && m.Name != s.Primary && !m.Status.Streaming && m.Status.State == ha.StateStandby, "not streaming")
	add(m.Alive && m.Status.Upstream != "" && m.Status.Upstream != s.Primary && m.Name != s.Primary, "from %s", m.Status.Upstream)
	add(m.Downtime != nil, "downtime")
	add(m.Order != nil, "operation in progress")
	add(m.Status.PendingRestart, "restart pending")
	return out
}

// writeAlarms prints the active alarms and the acceptances.
func (p *program) writeAlarms(w io.Writer, s *ha.ClusterStatus) {
	for _, a := range s.ActiveAlarms() {
		color := yellow
		if a.Severity == ha.SeverityCritical {
			color = red
		}
		p.wrapped(w, "! ", alarmLine(a), color)
	}
	p.writeAcceptanceStates(w, s)
}

// writeClusters prints one line per cluster.
func (p *program) writeClusters(w io.Writer, clusters []ha.ClusterStatus) {
	t := table{head: []string{"CLUSTER", "PRIMARY", "TERM", "MEMBERS", "ALARMS"}}
	for i := range clusters {
		s, alive := &clusters[i], 0
		for j := range s.Members {
			if s.Members[j].Alive {
				alive++
			}
		}
		primary := cell{string(s.Primary), green}
		if _, blocked := s.WritesBlocked(); blocked || (!s.Writable && s.Source == nil) {
			primary = cell{strings.TrimSpace(string(s.Primary) + " (no writes)"), red}
		}
		t.add(cell{s.Cluster, bold}, primary, cell{text: s.Term.String()}, cell{text: fmt.Sprintf("%d of %d", alive, len(s.Members))},
			cell{remedy.Shell(strings.Join(s.Alarms(), "; ")), red})
	}
	t.write(p, w)
}
