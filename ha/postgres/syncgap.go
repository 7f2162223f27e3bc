// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
)

// appliedNames is a value of synchronous_standby_names that the engine has put into effect
// on a primary.
type appliedNames struct {
	server int // postmaster
	value  string
}

// applied notes that a primary runs with the value that the engine wrote last.
func (e *Engine) applied(srv server) {
	if names := e.written.Load(); names != nil {
		e.inForce.Store(&appliedNames{srv.pid, *names})
	}
}

// wrote notes a value that was written to the files and may not be in effect yet.
func (e *Engine) wrote(names string) {
	if was := e.inForce.Load(); was != nil && was.value != names {
		e.inForce.Store(nil)
	}
	e.written.Store(&names)
}

// syncGap tracks the period in which a primary acknowledged commits without its
// synchronous standbys. The gap stays open until they have flushed those commits.
type syncGap struct {
	mu       sync.Mutex
	server   int
	good     time.Time // last observation without a cause
	reported string    // cause from outside an observation

	cause       string // of the open gap; empty for none
	from, until time.Time
	end         ha.LSN // end of the WAL after the gap; 0 while it lasts

	summary string // of the last gap that was closed
	closed  time.Time

	suspects map[int]time.Time // foreign senders, and when each was first seen
}

const (
	// gapSettle is how long the server's processes get to read a repaired setting.
	gapSettle = 500 * time.Millisecond
	// gapShown is how long a closed gap stays in the status.
	gapShown = 10 * time.Minute
)

// suspect opens a gap at the next observation.
func (g *syncGap) suspect(cause string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reported = cause
}

// observe advances the gap by one observation of a primary and enters the result there.
func (g *syncGap) observe(now time.Time, server int, cause string, o *ha.Observation, log *zap.Logger) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.server != server {
		g.server, g.good, g.cause = server, now, ""
	}
	cause, g.reported = cmp.Or(cause, g.reported), ""
	switch {
	case cause != "":
		if g.cause == "" {
			g.from = g.good
		}
		g.cause, g.until, g.end = cause, now, 0
	case g.cause == "":
		g.good = now
	case now.Sub(g.until) < gapSettle:
	case g.end == 0:
		g.until, g.end = now, o.LSN
	}
	if g.cause != "" && g.end != 0 && flushedBySet(o, g.end) {
		g.summary = fmt.Sprintf("commits may have been acknowledged without a synchronous standby from %s to %s: %s",
			g.from.UTC().Format(time.RFC3339), g.until.UTC().Format(time.RFC3339), g.cause)
		g.cause, g.good, g.closed = "", now, now
		log.Warn("synchronous replication is restored; " + g.summary)
	}
	if g.cause != "" {
		o.Unconfirmed = true
		o.Warnings = o.Warnings.Put(ha.Warning{Code: ha.AlarmUnconfirmedCommits, Since: g.from,
			Text: "acknowledged commits may be missing on the synchronous standbys: " + g.cause})
	} else if g.summary != "" && now.Sub(g.closed) < gapShown {
		o.Warnings = o.Warnings.With(ha.AlarmSyncRestored, g.summary)
	}
}

// flushedBySet reports whether K members of the synchronous set have flushed up to lsn.
func flushedBySet(o *ha.Observation, lsn ha.LSN) bool {
	n := 0
	for _, r := range o.Receivers {
		if r.Flushed >= lsn && o.Sync.Has(r.Member) {
			n++
		}
	}
	return n >= o.Sync.K
}

// lasting returns the senders that were also suspect a while ago. A member's own sender
// lacks its slot for a moment when it ends.
func (g *syncGap) lasting(now time.Time, senders []receiver) []receiver {
	g.mu.Lock()
	defer g.mu.Unlock()
	before := g.suspects
	g.suspects = nil
	return slices.DeleteFunc(senders, func(r receiver) bool {
		if g.suspects == nil {
			g.suspects = map[int]time.Time{}
		}
		g.suspects[r.connection] = cmp.Or(before[r.connection], now)
		return now.Sub(g.suspects[r.connection]) < gapSettle
	})
}

// sortSenders separates the members' senders from those that only have a member's name or
// slot. slots has the sender that holds each slot, or 0; role is the OID of the members'
// role, or 0. A member that does not use the name in the set yet is in neither list.
func sortSenders(all []receiver, set ha.SyncSet, slots map[string]int, role uint32) (members, foreign []receiver) {
	for _, r := range all {
		holder, hasSlot := slots[slotName(r.Member)]
		otherClient := r.logical || r.storesOnly || (role != 0 && r.user != role)
		takesSlot := slices.ContainsFunc(set.Members, func(m ha.MemberID) bool { return m != r.Member && slots[slotName(m)] == r.connection })
		switch listed := set.Has(r.Member); {
		case takesSlot, hasSlot && holder != r.connection, otherClient && (hasSlot || listed):
			foreign = append(foreign, r)
		case r.Member.Validate() == nil && (!listed || placeIn(set, r.name) >= 0):
			members = append(members, r)
		}
	}
	return members, foreign
}

// judgeSync checks that a primary acknowledges only what its synchronous set has flushed.
// It returns the senders that count as members.
func (e *Engine) judgeSync(srv server, a *answer, all []receiver, o *ha.Observation) []receiver {
	names := e.inForce.Load()
	if o.NeedsSetUp = names == nil || names.server != srv.pid; o.NeedsSetUp || names != a.inForce {
		return validMembers(all) // not this engine's server, or the set is being changed
	}
	login, loaded, cause := e.loginFactsOf(srv), a.loaded, ""
	members, foreign := sortSenders(all, o.Sync, a.slots, login.role)
	var others []string
	for _, r := range e.gap.lasting(a.asked, foreign) {
		who := fmt.Sprintf("replication client %q (process %d, from %s)", r.name, r.connection, cmp.Or(r.address, "a Unix socket"))
		if placeIn(o.Sync, r.name) >= 0 {
			cause = who + " counts as a synchronous standby but is not that member"
		} else {
			others = append(others, who)
		}
	}
	if len(others) > 0 {
		o.Warnings = o.Warnings.With(ha.AlarmForeignStandby, strings.Join(others, ", ")+" uses the name or slot of a member; it does not count as a synchronous standby")
	}
	switch {
	case names.value == "":
		cause = ""
	case a.sync != names.value:
		cause = fmt.Sprintf("%s was changed to %q", syncNames, a.sync)
	case login.overrides != "":
		cause = "synchronous_commit does not wait for standbys for " + login.overrides
	case weakLevel(login.commit):
		cause = fmt.Sprintf("synchronous_commit is %s (source: %s)", login.commit, login.source)
	}
	if a.sync != names.value {
		loaded = ""
	}
	e.keepFiles(srv, loaded)
	o.Receivers = receiversOf(members)
	e.gap.observe(a.asked, srv.pid, cause, o, e.log)
	return members
}

func validMembers(all []receiver) []receiver {
	return slices.DeleteFunc(all, func(r receiver) bool { return r.Member.Validate() != nil })
}

func receiversOf(senders []receiver) (list []ha.Receiver) {
	for i := range senders {
		list = append(list, senders[i].Receiver)
	}
	return list
}

// warnOfSettings reports settings that contradict synchronous replication. A standby knows
// that it is in use only in quorum mode.
func (e *Engine) warnOfSettings(a *answer, o *ha.Observation) {
	if o.Sync.K == 0 && a.patience == "" {
		return
	}
	var found []string
	if a.noFsync {
		found = append(found, "fsync is off: a power loss can destroy commits that this server has confirmed")
	}
	if level := e.parameters()[syncCommit]; weakLevel(level) && !a.standby {
		found = append(found, "parameter synchronous_commit = "+level+" is overridden with on, because replication is synchronous")
	}
	o.Warnings = o.Warnings.With(ha.AlarmUnsafeSetting, strings.Join(found, "; "))
}
