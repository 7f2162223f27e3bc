// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/backup"
	"github.com/gausskit/gausskit/internal/message/unsupported"
)

const byHand = "docs/operate/point-in-time-recovery.md#restore-by-hand"

// Request is what an operator asks for.
type Request struct {
	Action Action
	Target Target
	// Without lists the members that are not waited for.
	Without []ha.MemberID
}

func refuse(format string, args ...any) error { return backup.Refusal(fmt.Errorf(format, args...)) }

func notRunning(name ha.MemberID) error {
	return refuse("the manager of %s is not running; start it, or power its host off and add --without %[1]s", name)
}

func (s *state) isAlive(name ha.MemberID) bool {
	m := s.cluster.Member(name)
	return m != nil && m.Alive()
}

// resumes reports whether a request is for the round in the record, and not for a new one.
func (s *state) resumes(q Request) bool {
	same := q.Action == s.Action && (q.Action == Undo || s.Target.answers(q.Target))
	if !same || s.Reported {
		return false
	}
	if s.Phase != Restoring {
		return true
	}
	return !slices.Contains(q.Without, s.Restorer) && s.advance(time.Time{}).failure == ""
}

// resumed returns the record of a round that no longer waits for some members.
func (s *state) resumed(q Request) (Record, error) {
	next := s.clone()
	if err := s.leaveOut(&next, q.Without, s.Phase == Joining); err != nil {
		return next, err
	}
	if s.Action != Restore || !s.Phase.parks() || !next.member(next.Restorer).Absent {
		return next, nil
	}
	return next, s.chooseRestorer(&next)
}

// leaveOut marks members as absent. While the databases are being exchanged, a node that runs must take part.
func (s *state) leaveOut(next *Record, names []ha.MemberID, mayRun bool) error {
	for _, name := range names {
		m := next.member(name)
		switch {
		case m == nil:
			return refuse("--without %s: the cluster has no such member", name)
		case s.isAlive(name) && !mayRun:
			return refuse("--without %s: its manager is running; stop it, or leave the option out", name)
		}
		m.Absent = true
	}
	if next.present(func(*Member) bool { return true }) == nil {
		return refuse("no member is left to take part")
	}
	return nil
}

func (s *state) chooseRestorer(next *Record) error {
	names := next.present(func(m *Member) bool { return m.Leads })
	if names == nil {
		return refuse("no member can restore the backup, because all have the tag neverPromote or cascade")
	}
	next.Restorer = names[0]
	if primary := s.cluster.Reign.Holder; slices.Contains(names, primary) {
		next.Restorer = primary
	}
	return nil
}

// members returns the members of a new round. The cluster's records lack those that have not started since the last one.
func (s *state) members() []Member {
	var list []Member
	for _, m := range s.Members {
		if s.active() || m.Absent || s.cluster.Member(m.Name) != nil {
			returned := s.isAlive(m.Name) || (m.Has == s.Current && s.cluster.Member(m.Name) != nil)
			list = append(list, Member{Name: m.Name, Absent: m.Absent && !returned, Leads: m.Leads, Has: m.Has, Discard: m.Discard})
		}
	}
	for i := range s.cluster.Members {
		m := &s.cluster.Members[i]
		if !m.Known && !m.Alive() {
			continue
		}
		at := slices.IndexFunc(list, func(listed Member) bool { return listed.Name == m.Name })
		if at < 0 {
			at, list = len(list), append(list, Member{Name: m.Name, Has: s.Current})
		}
		role := m.Status.Group.Role
		list[at].Leads = !m.Status.Tags.NeverPromote && !m.Status.Tags.Cascade && role != ha.GroupLogger && role != ha.GroupPassive
	}
	slices.SortFunc(list, func(a, b Member) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// cancels reports whether an undo ends a restore whose database has not replaced the cluster's yet.
func (s *state) cancels() bool {
	return s.Action == Restore && (s.Phase == Parking || s.Phase == Moving) && s.cluster.Identity.SystemID != ""
}

// draft returns the record of a new round, as far as it does not depend on the members' replies.
func (s *state) draft(q Request) (Record, error) {
	next := Record{
		Round: s.Round + 1, Action: q.Action, Phase: Parking, Current: s.Current, Stopped: s.cluster.Pause.Stopped,
		Members: s.members(), Formers: slices.Clone(s.Formers),
	}
	if err := s.obstacle(q.Action); err != nil {
		return next, err
	}
	if err := s.leaveOut(&next, q.Without, false); err != nil {
		return next, err
	}
	switch {
	case q.Action == Restore:
		next.Target, next.Wanted = q.Target, Database(next.Round)
		if err := s.chooseRestorer(&next); err != nil {
			return next, err
		}
	case s.cancels():
		next.Wanted, next.Stopped = s.Current, s.Stopped
		if s.Phase == Parking { // no file has moved, so the member that the restore waits for is not needed
			next.Phase = Starting
		}
	case len(s.Formers) == 0:
		return next, refuse("there is no former database to bring back; only set-aside can undo a restore by hand")
	default:
		former := s.Formers[len(s.Formers)-1]
		next.Wanted, next.Stopped = former.Database, former.Stopped
	}
	if down := next.present(func(m *Member) bool { return !s.isAlive(m.Name) }); down != nil && !s.Phase.parks() {
		return next, notRunning(down[0])
	}
	return next, nil
}

// obstacle returns why no round can begin now.
func (s *state) obstacle(action Action) error {
	c := s.cluster
	switch {
	case s.Phase.parks() && s.Action == Undo:
		return refuse("an undo is in progress")
	case s.Phase.parks() && action == Restore:
		return refuse("a restore to %s is moving the files", s.Target)
	case s.Phase == Replacing || s.Phase == Starting:
		return refuse("the cluster's records are being replaced; try again in a moment")
	case c.Settings.Arbitration == ha.ArbitrationStorage:
		return refuse("the database on shared storage cannot be set aside, because %s; "+
			"restore to a new pool, as in docs/opengauss/shared-storage.md#back-up-and-restore", unsupported.RestoreInPlace)
	case c.FollowingRev != 0:
		return refuse("a standby cluster copies its database from its source; restore that cluster")
	case c.Pause.Upgrade:
		return refuse("a major upgrade is in progress")
	}
	// A cluster without a primary may never become stoppable. Each node then stops its own server.
	if stop := s.planStop(""); stop.Refused != "" && c.GrantRev != 0 {
		return refuse("%s", stop.Refused)
	}
	return nil
}

func (s *state) planStop(reason string) ha.Plan {
	return ha.MakePlan(string(s.keys), s.cluster, ha.Order{Kind: ha.OrderStop, Reason: reason}, nil)
}

// lastRound returns the latest round that a member knows. It is later than the record's if the store has lost that.
func lastRound(replies map[ha.MemberID]Reply) (round int64) {
	for _, r := range replies {
		round = max(round, r.Round)
	}
	return round
}

// startOver makes a record describe a cluster whose members have had rounds that the store has lost.
func (r *Record) startOver(round int64) {
	r.Current, r.Formers = Database(round), nil
	for i := range r.Members {
		r.Members[i].Has = r.Current
	}
}

// complete adds the members' replies to a draft.
func (s *state) complete(next Record, replies map[ha.MemberID]Reply) (Record, error) {
	if round := lastRound(replies); round > s.Round {
		if next.Action == Undo {
			return next, refuse("the store has lost the record of the last restore; undo it as in %s", byHand)
		}
		next.startOver(round)
		next.Round, next.Wanted = round+1, Database(round+1)
	}
	if next.Action == Undo {
		return next, s.noteMissingFiles(&next, replies)
	}
	choice := replies[next.Restorer].Choice
	next.Target.Archive, next.Target.Backup = choice.Archive, choice.Backup
	for _, name := range slices.Sorted(maps.Keys(replies)) {
		if free := replies[name].Free; free != 0 && free < uint64(choice.Size) {
			return next, refuse("%s has %d MiB free, but needs %d MiB for the restored database beside the old one", name, free>>20, choice.mebibytes())
		}
	}
	return next, nil
}

// noteMissingFiles lets standbys copy the database if their files were deleted. The primary may have had more.
func (s *state) noteMissingFiles(next *Record, replies map[ha.MemberID]Reply) error {
	for name, r := range replies {
		next.member(name).Lacks = r.Lacks
	}
	primary := s.primaryOf(next.Wanted)
	if replies[primary].Lacks {
		return refuse("%s was the primary, but some of the files that it has set aside are missing; "+
			"put them back, or stop it and add --without %[1]s", primary)
	}
	return nil
}

// primaryOf returns the last primary of a database.
func (s *state) primaryOf(db Database) ha.MemberID {
	if i := slices.IndexFunc(s.Formers, func(f Former) bool { return f.Database == db }); i >= 0 {
		return s.Formers[i].Primary
	}
	return s.cluster.Reign.Holder
}

// begin returns the transaction that records a new round, and stops the cluster.
func (s *state) begin(next Record) dcs.Txn {
	reason := "gausskit restore --undo"
	if next.Action == Restore {
		reason = "gausskit restore to " + next.Target.String()
	}
	var txn dcs.Txn
	if stop := s.planStop(reason); stop.Refused == "" && next.Phase == Parking {
		txn = stop.Txn(s.keys.state(), s.cluster, ha.Issue{Actor: next.By, Wall: next.Began.UnixNano()})
		txn = s.markStop(txn, true)
	}
	txn.Then = append(txn.Then, s.archiveRound()...)
	return s.replace(next, txn)
}

// markStop makes a transaction record whether the cluster's stop is that of a round, so that the status does not advise a start.
// The stop is the one in the transaction, or else the present one.
func (s *state) markStop(txn dcs.Txn, ofRound bool) dcs.Txn {
	pause, key := s.cluster.Pause, s.keys.pause()
	at := slices.IndexFunc(txn.Then, func(op dcs.Op) bool { return op.Key == key })
	if at >= 0 {
		pause = ha.Pause{}
		_ = json.Unmarshal(txn.Then[at].Value, &pause) // package ha has just encoded it
		txn.Then = slices.Delete(txn.Then, at, at+1)
	}
	if pause.Stopped {
		pause.Restore = ofRound
		txn.If = append(txn.If, dcs.Cond{Key: key, Modified: s.cluster.PauseRev})
		txn.Then = append(txn.Then, dcs.Op{Key: key, Value: encode(pause)})
	}
	return txn
}

// discarded returns the record that asks members to delete the files in their replies.
func (s *state) discarded(replies map[ha.MemberID]Reply) (Record, error) {
	next := s.clone()
	if s.active() {
		return next, errUnfinished()
	}
	next.Members, next.Formers = s.members(), nil
	next.Phase, next.Reported = Done, true
	if round := lastRound(replies); round > s.Round {
		next = Record{Round: round, Phase: Done, Wanted: Database(round), Members: next.Members, Reported: true}
		next.startOver(round)
	}
	for name, r := range replies {
		if m := next.member(name); m != nil {
			m.Discard = slices.Sorted(maps.Keys(r.Aside))
		}
	}
	return next, nil
}

func errUnfinished() error {
	return refuse("the last restore or undo has not finished; gausskit restore --status shows what it waits for")
}
