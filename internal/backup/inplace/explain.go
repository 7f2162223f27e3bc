// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// explain fills in the texts of a plan.
func (s *state) explain(p *Plan) {
	switch {
	case p.resumes:
		s.explainResume(p)
	case p.request.Action == Discard:
		s.explainDiscard(p)
		return
	case p.request.Action == Restore:
		s.explainRestore(p)
	default:
		s.explainUndo(p)
	}
	for _, name := range slices.Sorted(maps.Keys(p.replies)) {
		if risk := p.replies[name].Risk; risk != "" {
			p.risk("%s: %s", name, risk)
		}
	}
	for _, m := range p.next.Members {
		if m.Absent && p.Steps != nil {
			p.risk("a server on %s could still accept writes, so its host must be off; when its manager returns, it moves its files too", m.Name)
		}
	}
}

func (p *Plan) step(format string, args ...any) {
	p.Steps = append(p.Steps, fmt.Sprintf(format, args...))
}

func (p *Plan) risk(format string, args ...any) {
	p.Risk = strings.TrimPrefix(p.Risk+". Also, "+fmt.Sprintf(format, args...), ". Also, ")
}

func join(names []ha.MemberID) string {
	texts := make([]string, len(names))
	for i, name := range names {
		texts[i] = string(name)
	}
	return strings.Join(texts, ", ")
}

// Title describes the round.
func (r *Record) Title() string {
	what := "the undo"
	if r.Action == Restore {
		what = "the restore to " + r.Target.String()
	}
	return fmt.Sprintf("%s, started by %s at %s", what, r.By, r.Began.Format("2006-01-02 15:04:05-07:00"))
}

func (s *state) explainResume(p *Plan) {
	p.Title = "Continuing " + s.Title()
	if left := s.present(func(m *Member) bool { return p.next.member(m.Name).Absent }); left != nil {
		p.step("stop waiting for %s", join(left))
	}
}

func (s *state) explainRestore(p *Plan) {
	r, choice := &p.next, p.replies[p.next.Restorer].Choice
	p.Title = fmt.Sprintf("Restore cluster %s to %s:", s.keys, r.Target)
	p.step("stop the servers of %s; clients are disconnected", join(r.present(func(*Member) bool { return true })))
	p.step("set their data aside; gausskit restore --undo brings it back")
	p.step("%s restores the backup %s of archive %s (%d MiB, finished at %s), and replays the WAL",
		r.Restorer, choice.Backup, choice.Archive, choice.mebibytes(), choice.Finished.UTC().Format(timeLayout))
	p.step("%s becomes the primary, and checks the result", r.Restorer)
	if standbys := r.present(func(m *Member) bool { return m.Name != r.Restorer }); standbys != nil {
		p.step("the standbys copy the restored database: %s", join(standbys))
	}
	if !r.Target.Time.IsZero() {
		p.risk("the restored database lacks all commits after %s", r.Target)
	}
	if slots := p.replies[s.cluster.Reign.Holder].Slots; slots != nil {
		p.risk("the restored database lacks the replication slots %s, so their subscribers must be set up again", strings.Join(slots, ", "))
	}
	if s.cluster.PartnerRev != 0 {
		p.risk("the standby cluster must copy the restored database; its status shows how")
	}
}

func (s *state) explainUndo(p *Plan) {
	r := &p.next
	names := join(r.present(func(*Member) bool { return true }))
	if s.cancels() {
		p.Title = fmt.Sprintf("Cancel %s:", s.Title())
		p.step("%s keep their data, or bring it back", names)
	} else {
		p.Title = fmt.Sprintf("Bring back the database that cluster %s had until %s:", s.keys, s.Formers[len(s.Formers)-1].Until.Format("2006-01-02 15:04:05-07:00"))
		p.step("stop the servers of %s; clients are disconnected", names)
		p.step("set their data aside, and bring back the former data")
		p.risk("the former database lacks all commits since that time")
	}
	if lacking := r.present(func(m *Member) bool { return m.Lacks }); lacking != nil {
		p.step("these members copy the primary, because their files are missing: %s", join(lacking))
	}
	primary := s.primaryOf(r.Wanted)
	if r.Stopped {
		p.step("leave the cluster stopped, as it was")
	} else {
		p.step("start the cluster with %s as the primary", primary)
	}
	if m := r.member(primary); m == nil || m.Absent {
		p.risk("the cluster waits for its primary %s, until you run gausskit failover", primary)
	}
}

func (s *state) explainDiscard(p *Plan) {
	p.Title = fmt.Sprintf("Delete the data that gausskit restore has set aside in cluster %s:", s.keys)
	for _, m := range p.next.Members {
		reply, asked := p.replies[m.Name]
		var dirs []string
		for _, id := range slices.Sorted(maps.Keys(reply.Aside)) {
			dirs = append(dirs, reply.Aside[id]...)
		}
		if len(reply.Aside) > 0 {
			p.step("%s deletes %s", m.Name, strings.Join(dirs, ", "))
		} else if !asked {
			p.risk("%s keeps its files until you run this command while it takes part", m.Name)
		}
	}
	if p.Steps == nil && len(s.Formers) > 0 {
		p.step("delete the records of the former databases")
	}
	p.risk("the restore can then no longer be undone")
}
