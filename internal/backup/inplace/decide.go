// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// step is what one member does next.
type step uint8

const (
	stepNone    step = iota // its node runs, or may start
	stepWait                // for its server to stop, or for the other members
	stepLeave               // end the node
	stepPark                // note the round in the journal, and that no node may start
	stepRepeat              // like stepPark, to move the files of an interrupted attempt out of its way
	stepReport              // copy the journal to the record
	stepMove                // move the files
	stepRelease             // let the node start
	stepSettle              // note that the round needs nothing more from this member
	stepDiscard             // delete files that were set aside
	stepLost                // stay held, because the store has lost the round
)

// situation is what a member knows besides its journal.
type situation struct {
	name     ha.MemberID
	nodeRuns bool
	// leftovers is true if the manager has just started, and an earlier one may have restored into a tablespace.
	leftovers bool
}

// nextStep decides what one member does.
func nextStep(r *Record, c *ha.Cluster, j *Journal, me situation) step {
	m := r.member(me.name)
	switch unknown := m == nil || r.Round < j.Round; {
	case j.Move.ID != "":
		return stepMove
	case unknown && j.Parked:
		return stepLost
	case unknown:
		return stepNone
	case j.Parked:
		return stepWhileParked(r, m, j)
	}
	// A member is held once in a round, even if the store is later restored from a snapshot.
	mustPark := j.Round < r.Round && (r.Phase.parks() || m.Has != r.Wanted)
	switch {
	case mustPark && !me.nodeRuns:
		return stepPark
	case mustPark && isStopping(c, me.name):
		return stepWait
	case mustPark:
		return stepLeave
	case j.Round < r.Round, j.Restoring && r.Phase != Restoring:
		return stepSettle
	case me.leftovers && r.Phase == Restoring && c.Identity.SystemID == "":
		return stepRepeat
	case len(m.Discard) > 0 && me.nodeRuns:
		return stepDiscard
	}
	return stepNone
}

func stepWhileParked(r *Record, m *Member, j *Journal) step {
	switch {
	case j.Round < r.Round:
		return stepPark
	case !m.Parked || m.Has != j.Database:
		return stepReport
	case r.Phase == Parking:
		return stepWait
	case j.Database != r.Wanted:
		return stepMove
	case r.Phase.parks():
		return stepWait
	}
	return stepRelease
}

// isStopping reports whether a member's node is about to stop its server with the cluster. That stop is better than the
// node's own, because the standbys and the archive get the primary's last WAL.
func isStopping(c *ha.Cluster, name ha.MemberID) bool {
	m := c.Member(name)
	if m == nil || !m.Alive() {
		return false
	}
	return c.Pause.Stopped && m.Status.Running && m.Status.Halted == ""
}

// verdict is the decision about the round as a whole. Any agent may commit its transaction.
type verdict struct {
	txn     dcs.Txn // empty if there is nothing to do now
	waiting string  // what the round waits for
	failure string  // why it is not expected to finish
	// silent lists the awaited members whose hosts may be lost.
	silent []ha.MemberID
}

// advance decides how the round continues.
func (s *state) advance(now time.Time) verdict {
	next := s.clone()
	switch s.Phase {
	case Parking:
		if names := s.present(func(m *Member) bool { return !m.Parked }); names != nil {
			return verdict{waiting: "stopping " + s.describe(names), silent: s.withoutNode(names)}
		}
		next.Phase = Moving
	case Moving:
		return s.afterMoves()
	case Replacing:
		return s.replaceRecords()
	case Restoring:
		return s.checkRestored()
	case Starting:
		return s.start(now)
	case Joining:
		if waiting := s.awaitedStandbys(); waiting != "" {
			return verdict{waiting: waiting, silent: s.withoutNode(s.present(func(*Member) bool { return true }))}
		}
		next.Phase = Done
	default:
		return verdict{}
	}
	return verdict{txn: s.replace(next, dcs.Txn{})}
}

// afterMoves saves the records of the database that was set aside.
func (s *state) afterMoves() verdict {
	c, next := s.cluster, s.clone()
	if names := s.present(func(m *Member) bool { return m.Has != s.Wanted }); names != nil {
		return verdict{waiting: "moving the files of " + s.describe(names), silent: s.withoutNode(names)}
	}
	if i := slices.IndexFunc(c.Members, func(m ha.Member) bool { return m.Alive() }); i >= 0 {
		return verdict{waiting: fmt.Sprintf("waiting for the manager of %s to leave the store", c.Members[i].Name)}
	}
	var txn dcs.Txn
	next.Phase = Replacing
	switch {
	case s.Wanted == s.Current:
		next.Phase = Starting
	case s.Action == Restore && c.Identity.SystemID != "":
		if ops := s.mirror(s.keys.all(), s.keys.former(s.Current)); ops != nil {
			return verdict{txn: s.guarded(dcs.Txn{Then: ops})}
		}
		next.Formers = append(next.Formers, Former{Database: s.Current, Until: s.Began, Primary: c.Reign.Holder, Stopped: s.Stopped})
		// As after gausskit forget, a host that returns with its saved records must not write them to the store.
		txn.Then = []dcs.Op{{Key: s.keys.forgotten(), Value: encode(append(slices.Clone(c.Forgotten), c.Identity.SystemID))}}
	}
	return verdict{txn: s.replace(next, txn)}
}

// replaceRecords gives the cluster the saved records of the wanted database. A new database has none.
func (s *state) replaceRecords() verdict {
	ops := s.mirror(s.keys.former(s.Wanted), s.keys.all())
	if s.Action == Restore {
		ops = slices.DeleteFunc(ops, func(op dcs.Op) bool { return op.Key == s.keys.forgotten() })
	}
	if len(ops) > 0 {
		return verdict{txn: s.guarded(dcs.Txn{Then: ops})}
	}
	next := s.clone()
	next.Current, next.Phase = s.Wanted, Restoring
	if s.Action == Undo {
		next.Phase = Starting
		next.Formers = slices.DeleteFunc(next.Formers, func(f Former) bool { return f.Database == s.Wanted })
	}
	return verdict{txn: s.replace(next, dcs.Txn{})}
}

// atOnce is the number of changes in one transaction. etcd accepts 128 by default.
const atOnce = 100

// mirror returns the next changes that give the prefix "to" the same records of a database as the prefix "from" has.
func (s *state) mirror(from, to string) (ops []dcs.Op) {
	wanted, found := s.recordsBelow(from), s.recordsBelow(to)
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if _, stays := wanted[name]; !stays {
			ops = append(ops, dcs.Op{Key: to + name, Delete: true})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if value, exists := found[name]; !exists || !bytes.Equal(value, wanted[name]) {
			ops = append(ops, dcs.Op{Key: to + name, Value: wanted[name]})
		}
	}
	return ops[:min(len(ops), atOnce)]
}

// recordsBelow returns the records that belong to one database, by their names below a prefix. The settings, parameters,
// access rules and power-offs belong to the cluster, so a restore does not take an operator's changes back.
func (s *state) recordsBelow(prefix string) map[string][]byte {
	ofCluster := []string{"restore/", "replaced/", "parameters/", "power-offs/", "state/config", "state/changes", "state/accepted", "state/revoked"}
	records := map[string][]byte{}
	for _, e := range s.entries {
		name, below := strings.CutPrefix(e.Key, prefix)
		if below && e.Lease == 0 && !slices.ContainsFunc(ofCluster, func(kept string) bool { return strings.HasPrefix(name, kept) }) {
			records[name] = e.Value
		}
	}
	return records
}

// checkRestored waits for the first primary, compares its database with the target, and waits for its data check.
func (s *state) checkRestored() verdict {
	c := s.cluster
	restorer := cmp.Or(c.Member(s.Restorer), &ha.Member{})
	if c.Identity.SystemID == "" {
		if restorer.Alive() && restorer.Status.ProblemCode == cause.ActionFailed {
			return verdict{failure: fmt.Sprintf("%s: %s", s.Restorer, restorer.Status.Problem)}
		}
		if progress, found := restorer.Status.Warnings.Get(ha.AlarmRestoring); found && restorer.Alive() {
			return verdict{waiting: fmt.Sprintf("%s is %s", s.Restorer, progress.Text)}
		}
		names := []ha.MemberID{s.Restorer}
		return verdict{waiting: "waiting for the restore on " + s.describe(names), silent: s.withoutNode(names)}
	}
	if c.Identity.By != s.Restorer {
		return verdict{failure: fmt.Sprintf("the cluster has taken the database of %s instead of the restored one", c.Identity.By)}
	}
	primary := c.Member(c.Reign.Holder)
	if primary == nil || !c.Reign.Promoted || !slices.Contains([]ha.State{ha.StatePrimary, ha.StateLeading}, primary.Status.State) {
		if restorer.Alive() && restorer.Status.DataCheck.State == ha.DataCheckPending { // it is not promoted before that
			return verdict{waiting: "checking the restored database on " + string(s.Restorer)}
		}
		return verdict{waiting: "starting the restored database on " + s.describe([]ha.MemberID{s.Restorer})}
	}
	next := s.clone()
	next.Phase, next.End = Joining, primary.Status.Backups.Restored
	switch check := primary.Status.DataCheck; {
	case next.End.LSN == 0:
		return verdict{failure: fmt.Sprintf("the database of %s was not restored from a backup", primary.Name)}
	case !s.Target.Time.IsZero() && time.Unix(0, next.End.LastCommit).After(s.Target.Time):
		return verdict{failure: fmt.Sprintf("the restore ended at %s, which is after the target", next.End)}
	case check.State == ha.DataCheckPending:
		return verdict{waiting: "checking the restored database on " + string(primary.Name)}
	case check.State == ha.DataCheckFailed:
		return verdict{failure: fmt.Sprintf("the restored database on %s is damaged: %s", primary.Name, check.Detail)}
	}
	return verdict{txn: s.replace(next, dcs.Txn{})}
}

// start ends the stop of a database that was brought back, unless that stop was an operator's.
func (s *state) start(now time.Time) verdict {
	next := s.clone()
	if s.Stopped {
		next.Phase = Done
		return verdict{txn: s.replace(next, s.markStop(dcs.Txn{}, false))}
	}
	next.Phase = Joining
	plan := ha.MakePlan(string(s.keys), s.cluster, ha.Order{Kind: ha.OrderStart}, nil)
	return verdict{txn: s.replace(next, plan.Txn(s.keys.state(), s.cluster, ha.Issue{Actor: s.By, Wall: now.UnixNano()}))}
}

// awaitedStandbys describes what keeps the cluster from having all of its members, or returns "".
func (s *state) awaitedStandbys() string {
	c := s.cluster
	names := s.present(func(m *Member) bool {
		now := c.Member(m.Name)
		if now == nil || !now.Alive() || now.Status.Instance != now.Session.Instance {
			return true
		}
		if m.Name == c.Grant.Holder {
			return !now.Status.Writable
		}
		return !now.Status.Streaming
	})
	switch {
	case names != nil:
		return "waiting for " + s.describe(names)
	case c.GrantRev == 0 || c.Pause.Starting:
		return "waiting for the cluster to start"
	}
	return ""
}

func (s *state) withoutNode(names []ha.MemberID) []ha.MemberID {
	return slices.DeleteFunc(slices.Clone(names), s.isAlive)
}

// describe lists members with their problems.
func (s *state) describe(names []ha.MemberID) string {
	var texts []string
	for _, name := range names {
		problem := cmp.Or(s.member(name), &Member{}).Problem
		if now := s.cluster.Member(name); now != nil && now.Alive() {
			problem = cmp.Or(problem, now.Status.Problem)
		}
		text := string(name)
		if problem != "" {
			text += " (" + problem + ")"
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}
