// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package alarms

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha/internal/chart"
	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// Blocked begins the text of each alarm that means that clients cannot commit.
const Blocked = "writes are blocked"

// UpgradeStopsServer is the cause of blocked writes while a major upgrade converts the primary.
const UpgradeStopsServer = "its server is stopped for a major upgrade, as planned; gausskit upgrade --status shows the progress"

// writeAlarms adds an alarm if clients cannot commit. The alarm gives the reason.
func (s *Cluster) writeAlarms(l *list) {
	holder := s.member(cmp.Or(s.Primary, s.Holder))
	switch {
	case s.Term == 0 && s.ShadowSplit != "":
		l.add(SplitBrain, "split brain: %s and %s both accept writes; stop one of them immediately", s.ShadowPrimary, s.ShadowSplit)
	case s.Term == 0 && s.ShadowPrimary != "", s.Source != nil:
	case s.NeedsApproval:
		l.add(ApprovalNeeded, "%s: the failover from %s waits for approval; run gausskit approve, or bring %[2]s back", Blocked, s.Holder).Since = s.noPrimarySince()
	case s.Term == 0 && len(s.Members) == 0:
		l.add(NoCluster, "the store has no cluster %q", s.Name)
	case s.Missing != "":
		l.add(DataMissing, "%s: there is no primary: %s%s", Blocked, s.Missing, s.otherDatabase()).Since = s.noPrimarySince()
	case s.starting():
		l.add(Starting, "the cluster is starting for the first time and does not accept writes yet")
	case s.Primary == "" && !s.servedByStandbys():
		a := l.add(NoPrimary, "%s%s: there is no primary%s", Blocked, s.unlessCutOff(), s.noPrimaryCause())
		a.Since, a.ProblemCode = s.noPrimarySince(), s.stuckVoter().ProblemCode
		a.Transient = s.HandsOver && s.Released && s.withinGrace()
	case holder != nil:
		s.primaryAlarms(l, holder)
	case !s.Writable:
		l.add(WritesBlocked, "%s: primary %s has not reported its status", Blocked, s.Primary)
	}
}

// primaryAlarms adds the alarm about a primary that cannot commit.
func (s *Cluster) primaryAlarms(l *list, m *Member) {
	own, raised := m.Warnings.Get(WritesBlocked)
	text, since, problem, planned := "", own.Since, "", false
	switch {
	case m.Stale && m.SilentSince.IsZero() && m.State == chart.StatePrimary:
		text, since = fmt.Sprintf("%s: the standbys have lost contact with primary %s %s", Blocked, m.Name, s.electionProgress()), s.noPrimarySince()
		problem = s.stuckVoter().ProblemCode
	case raised:
		text, problem, planned = own.Text, own.ProblemCode, own.Transient && !m.Stale
		if !m.Writable {
			problem = m.ProblemCode
		}
	case !m.SilentSince.IsZero() && !s.servedByStandbys() && s.unlessCutOff() != "":
		text, since = fmt.Sprintf("%s%s: primary %s has stopped renewing its lease", Blocked, s.unlessCutOff(), m.Name), m.SilentSince
	case !m.SilentSince.IsZero() && !s.servedByStandbys():
		text, since = fmt.Sprintf("%s, or will be shortly: primary %s has stopped renewing its lease (its host is down, frozen or cut off)",
			Blocked, m.Name), m.SilentSince
	case s.Primary == "":
		l.addMember(PrimaryUnmanaged, m.Name, "the primary has no lease in the store; its standbys still stream from it, so it should still accept writes")
	case s.Writable:
	case m.State == chart.StatePromoting, m.State == chart.StatePrimary && m.IsStandby,
		!s.Promoted && m.State != chart.StatePrimary:
		text, since = fmt.Sprintf("%s: %s is being promoted", Blocked, m.Name), s.noPrimarySince()
		planned = s.HandsOver
	case m.State == chart.StateDemoting:
		text, planned = SteppingDown(m.Name), m.ProblemCode != cause.ActionFailed // earlier releases report a failed stop only this way
	case s.Pause != nil && s.Pause.Upgrade:
		text = fmt.Sprintf("%s on %s: %s", Blocked, m.Name, UpgradeStopsServer)
	default:
		unresponsive := m.RoleUnknown // the member's problem has its own alarm
		text = fmt.Sprintf("%s on %s: %s", Blocked, m.Name, ServerCause(m.Running, m.Restarting, unresponsive, m.Problem))
		problem, planned = m.ProblemCode, m.Restarting
	}
	if text != "" {
		a := l.add(WritesBlocked, "%s", text)
		a.Member, a.Since, a.ProblemCode = m.Name, since, problem
		a.Transient = planned && s.withinGrace()
	}
}

// SteppingDown returns the text of the alarm about a primary that is stopping its server.
func SteppingDown(name string) string {
	return fmt.Sprintf("%s: %s is stepping down as primary", Blocked, name)
}

// withinGrace reports whether a planned interruption of writes is still short. The managers time it, so
// this is false if none of them could report that it has lasted too long.
func (s *Cluster) withinGrace() bool {
	for _, code := range [...]Code{StoreFull, "store-unreachable"} {
		if _, raised := s.Warnings.Get(code); raised {
			return false
		}
	}
	overdue := func(w Warning) bool { return w.Code.Blocks() && !w.Transient }
	timed := false
	for i := range s.Members {
		if m := &s.Members[i]; m.Alive && !m.Stale {
			if slices.ContainsFunc(m.Warnings.List(), overdue) {
				return false
			}
			timed = true
		}
	}
	return timed
}

// starting reports whether a new cluster is still setting up its first primary, and no member has
// reported a problem that prevents this.
func (s *Cluster) starting() bool {
	pastFirstPromotion := s.Term > 1 || s.Promoted || s.Released || s.Writable
	if pastFirstPromotion || s.Pause != nil {
		return false
	}
	return !slices.ContainsFunc(s.Members, func(m Member) bool {
		critical := func(w Warning) bool { return w.Code.Severity() == SeverityCritical }
		return !m.Alive || m.Problem != "" || slices.ContainsFunc(m.Warnings.List(), critical)
	})
}

// servedByStandbys reports whether enough standbys stream from the primary in quorum mode to
// confirm its commits. Such a primary needs neither its lease nor its manager.
func (s *Cluster) servedByStandbys() bool {
	if !s.Quorum || !s.Promoted || s.Released {
		return false
	}
	if _, full := s.Warnings.Get(StoreFull); full {
		return false // the standbys cannot update their reports
	}
	n := 0
	for i := range s.Members {
		m := &s.Members[i]
		follows := m.Streaming && m.Upstream == s.Holder && m.Suspect != s.Term
		if follows && !m.Stale && !m.Cascade && !m.NeverSync {
			n++
		}
	}
	return n >= max(s.K, 1)
}

// unlessCutOff returns a clause if the last primary needs no lease, and both it and another member are
// out of sight. They may then be committing on the other side of a network partition.
func (s *Cluster) unlessCutOff() string {
	unseen := func(m Member) bool { return !m.Alive || !m.SilentSince.IsZero() }
	needsNoLease := s.Promoted && !s.Released && (s.Quorum || s.FailSafe)
	if m := s.member(s.Holder); !needsNoLease || m == nil || !unseen(*m) {
		return ""
	}
	if !slices.ContainsFunc(s.Members, func(m Member) bool { return m.Name != s.Holder && unseen(m) }) {
		return ""
	}
	return fmt.Sprintf(", unless %s is only cut off from the store", s.Holder)
}

// noPrimarySince returns when a manager first saw the cluster without a primary, if one
// has reported it.
func (s *Cluster) noPrimarySince() (since time.Time) {
	for i := range s.Members {
		if w, ok := s.Members[i].Warnings.Get(NoPrimary); ok && (since.IsZero() || w.Since.Before(since)) {
			since = w.Since
		}
	}
	return since
}

// noPrimaryCause returns the explanation to append to the message "there is no primary".
func (s *Cluster) noPrimaryCause() string {
	last := ""
	if name := s.LastPrimary; name != "" {
		last = fmt.Sprintf(" (the last one was %s)", name)
	}
	switch {
	case !slices.ContainsFunc(s.Members, func(m Member) bool { return m.Alive }):
		return last + "; no manager is connected to the store"
	case s.Request != "":
		return fmt.Sprintf("%s; a %s is in progress%s", last, s.Request, s.electionProblem())
	case s.Pause != nil && s.Pause.Starting:
		return last + s.startingCause()
	case s.Pause != nil:
		return last + "; automatic failover is paused: run gausskit resume or gausskit failover"
	}
	return last + s.electionProblem() + s.lostWAL()
}

// otherDatabase returns a clause about a member that has a database, although not the cluster's.
func (s *Cluster) otherDatabase() string {
	for i := range s.Members {
		if m := &s.Members[i]; m.Alive && m.HasData {
			return fmt.Sprintf("; %s has a different database, so if a major upgrade is in progress, run gausskit upgrade --status first", m.Name)
		}
	}
	return ""
}

// lostWAL returns a clause about the members that cannot vote because they have lost WAL.
func (s *Cluster) lostWAL() string {
	var names []string
	for i := range s.Members {
		switch m := &s.Members[i]; {
		case !m.Alive || !m.LostWAL:
		case m.NameInUse:
			return fmt.Sprintf("; the old server of %s may have the latest commits, so start the last primary, or stop the new manager of %[1]s and start the one on its old host", m.Name)
		default:
			names = append(names, m.Name)
		}
	}
	if names == nil {
		return ""
	}
	return fmt.Sprintf("; WAL was lost on %s, as after a restore from a snapshot or a start by hand; run gausskit failover with the member that has the most WAL, "+
		"and add --force only if that is refused while all members are running", strings.Join(names, ", "))
}

// electionProgress says what the standbys do after they have lost contact with the primary.
func (s *Cluster) electionProgress() string {
	votes := func(m Member) bool {
		return m.Alive && (m.State == chart.StateStandby || m.State == chart.StateElecting)
	}
	rebuilds := func(m Member) bool { return m.Alive && m.State == chart.StateRebuilding }
	if !slices.ContainsFunc(s.Members, votes) && slices.ContainsFunc(s.Members, rebuilds) {
		return "while they rebuild their data"
	}
	return "and are electing a new one" + s.electionProblem()
}

// electionProblem returns the election problem that a member has reported, worded as a clause. It
// returns "" if there is none.
func (s *Cluster) electionProblem() string {
	if problem := s.stuckVoter().Problem; problem != "" {
		return "; " + display.Problem(problem, 300)
	}
	return ""
}

// stuckVoter returns the first member that reports a problem during an election, or an
// empty Member.
func (s *Cluster) stuckVoter() *Member {
	for i := range s.Members {
		if m := &s.Members[i]; m.State == chart.StateElecting && m.Problem != "" {
			return m
		}
	}
	return &Member{}
}

func (s *Cluster) member(name string) *Member {
	if i := slices.IndexFunc(s.Members, func(m Member) bool { return m.Name == name }); i >= 0 {
		return &s.Members[i]
	}
	return nil
}

// ServerCause says why a primary's server does not accept writes.
func ServerCause(running, restarting, unresponsive bool, problem string) string {
	switch {
	case restarting:
		return "its server is being restarted on request"
	case !running && problem != "":
		return "its server is not running (" + display.OneLine(problem, 200) + "); check the server's log"
	case !running:
		return "its server is not running; check the server's log"
	case problem == "", unresponsive:
		return "its server does not answer (it is starting, recovering or hung); check the server's log"
	}
	return display.Problem(problem, 300)
}

// startingCause explains why a starting cluster has no primary yet.
func (s *Cluster) startingCause() string {
	if m := s.member(s.Holder); m == nil || !m.Alive {
		return fmt.Sprintf("; the cluster is starting and waits for %s: start its manager, or run gausskit failover", s.Holder)
	} else if m.NoData || m.BrokenData {
		return fmt.Sprintf("; the cluster is starting and waits for %s, which has no data: mount its volume, or run gausskit failover", m.Name)
	}
	if lost := s.lostWAL(); lost != "" {
		return "; the cluster is starting" + lost
	}
	if problem := s.electionProblem(); problem != "" {
		return "; the cluster is starting" + problem + "; run gausskit resume to let any member be elected"
	}
	return "; the cluster is starting"
}
