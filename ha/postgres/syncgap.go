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

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/postgres/internal/pgconf"
	"github.com/gausskit/gausskit/internal/engine"
)

// appliedNames is a value of synchronous_standby_names that the engine has put into effect
// on a primary.
type appliedNames struct {
	server int // process ID of the postmaster
	value  string
}

// applied records that the primary has loaded the value of synchronous_standby_names that the
// engine wrote last.
func (mc *managedConfig) applied(srv server) {
	if names := mc.written.Load(); names != nil {
		mc.inForce.Store(&appliedNames{srv.pid, *names})
	}
}

// wrote records a value of synchronous_standby_names that was written to the configuration files
// but may not be in effect yet.
func (mc *managedConfig) wrote(names string) {
	if was := mc.inForce.Load(); was != nil && was.value != names {
		mc.inForce.Store(nil)
	}
	if names == "" {
		mc.syncConfirmed.Store(0)
	}
	mc.written.Store(&names)
}

// syncGap tracks a period in which the primary may acknowledge commits that its synchronous
// standbys have not confirmed. It also tracks the WAL senders that may cause this.
type syncGap struct {
	engine.SyncGap
	mu       sync.Mutex
	suspects map[int]time.Time // when each non-member WAL sender was first seen
}

// persistent returns the WAL senders that have appeared to serve a non-member for some time. A
// single observation is not enough, because a member's own sender briefly has no slot while it
// exits.
func (g *syncGap) persistent(now time.Time, senders []receiver) []receiver {
	const brief = 500 * time.Millisecond
	g.mu.Lock()
	defer g.mu.Unlock()
	before := g.suspects
	g.suspects = nil
	return slices.DeleteFunc(senders, func(r receiver) bool {
		if g.suspects == nil {
			g.suspects = map[int]time.Time{}
		}
		g.suspects[r.connection] = cmp.Or(before[r.connection], now)
		return now.Sub(g.suspects[r.connection]) < brief
	})
}

// sortSenders separates the members' senders from those that merely use a member's name or slot.
// The slots argument maps each slot to the sender that holds it, or to 0. The role argument is the
// OID of the replication role, or 0. A member that does not yet use the name listed in the
// synchronous set is in neither result, nor is one that is between two timelines.
func sortSenders(all []receiver, set ha.SyncSet, slots map[string]int, role uint32) (members, foreign []receiver) {
	for _, r := range all {
		holder, hasSlot := slots[slotName(r.Member)]
		otherClient := r.logical || r.storesOnly || (role != 0 && r.user != role)
		takesSlot := slices.ContainsFunc(set.Members, func(m ha.MemberID) bool { return m != r.Member && slots[slotName(m)] == r.connection })
		// A sender releases its slot at the end of a timeline, and confirms nothing until it streams the next.
		betweenTimelines := hasSlot && holder == 0 && !r.Streaming
		switch listed := set.Has(r.Member); {
		case betweenTimelines && !takesSlot && !otherClient:
		case takesSlot, hasSlot && holder != r.connection, otherClient && (hasSlot || listed):
			foreign = append(foreign, r)
		case r.Member.Validate() == nil && (!listed || pgconf.IndexIn(set, r.name) >= 0):
			members = append(members, r)
		}
	}
	return members, foreign
}

// checkSync checks that a primary acknowledges a commit only after its synchronous standbys have
// flushed it. It returns the senders that count as members.
func (mc *managedConfig) checkSync(srv server, login loginInfo, a *observationRow, all []receiver, o *ha.Observation) []receiver {
	names := mc.inForce.Load()
	o.NeedsSetUp = names == nil || names.server != srv.pid
	if o.NeedsSetUp || names != a.inForce {
		return validMembers(all) // not this engine's server, or the set is being changed
	}
	cause := ""
	weak := login.pinned && pgconf.WeakLevel(login.commit)
	members, foreign := sortSenders(all, o.Sync, a.slots, login.role)
	var others []string
	for _, r := range mc.gap.persistent(a.asked, foreign) {
		who := fmt.Sprintf("replication client %q (process %d, from %s)", r.name, r.connection, cmp.Or(r.address, "a Unix socket"))
		if r.mayConfirm(o.Sync) {
			cause = who + " counts as a synchronous standby but is not that member"
		} else {
			others = append(others, who)
		}
	}
	if len(others) > 0 {
		o.Warnings = o.Warnings.With(ha.AlarmForeignStandby, strings.Join(others, ", ")+
			" uses the name or slot of a member; it does not count as a synchronous standby")
	}
	switch {
	case names.value == "":
		cause = ""
	case a.sync != names.value:
		cause = fmt.Sprintf("%s was changed to %q", pgconf.SyncNames, a.sync)
	case weak && (login.overrides == "" || login.source == "configuration file" || login.source == "command line"):
		cause = fmt.Sprintf("synchronous_commit is %s (source: %s)", login.commit, login.source)
	case cause == "" && login.overrides != "": // last, because it is often accepted and must not hide the others
		cause = "synchronous_commit does not wait for standbys for " + login.overrides
	}
	mc.keepFiles(srv, a.loaded, a.sync != names.value || (weak && login.source == "configuration file"))
	o.Receivers = receiversOf(members)
	mc.gap.Observe(a.asked, srv.pid, cause, o, mc.log)
	return members
}

// mayConfirm reports whether a sender can release commits. One that has not begun to stream cannot, such as the
// sender that a member leaves behind if its host or network fails while it connects.
func (r receiver) mayConfirm(set ha.SyncSet) bool {
	return pgconf.IndexIn(set, r.name) >= 0 && (r.Streaming || r.Flushed != 0)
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

// warnOfSettings reports settings that contradict synchronous replication. Outside quorum mode, a
// standby knows only from its upstream whether replication is synchronous.
func (mo *monitor) warnOfSettings(srv server, a *observationRow, o *ha.Observation) {
	var found []string
	if mo.custodian.watchFsync(a.noFsync || a.noImages) {
		found = append(found, unflushedWarning)
		o.Warnings = o.Warnings.With(ha.AlarmUnsafeSetting, unflushedWarning)
	}
	unsafeStandby := a.standby && a.noFsync && mo.traits.upstreamIsDurable()
	if o.Sync.K == 0 && a.wantedTimeout == "" && !unsafeStandby {
		return
	}
	if a.noFsync {
		found = append(found, engine.FsyncOff)
	}
	if want, slow := a.slowReceiver(); slow {
		found = append(found, fmt.Sprintf("wal_receiver_timeout is %v instead of %v: a primary that falls silent is noticed late or not at all",
			a.receiverTimeout, want))
	}
	if level := mo.conf.Parameters()[pgconf.SyncCommit]; pgconf.WeakLevel(level) && !a.standby {
		found = append(found, "parameter synchronous_commit = "+level+" is overridden with on, because replication is synchronous")
	}
	if warning := mo.logins.loginInfoOf(srv).subscriptions.warning; warning != "" && o.Sync.K > 0 {
		found = append(found, warning)
	}
	o.Warnings = o.Warnings.With(ha.AlarmUnsafeSetting, strings.Join(found, "; "))
}

// slowReceiver reports whether the user has disabled the receiver's timeout, or set it higher than
// quorum mode requires.
func (a *observationRow) slowReceiver() (want time.Duration, slow bool) {
	want, err := time.ParseDuration(a.wantedTimeout)
	return want, err == nil && (a.receiverTimeout == 0 || a.receiverTimeout > want)
}

// unprobed returns how much of a silent period passed before the WAL receiver sent a ping. An idle
// upstream is not expected to send anything during that time. The receiver pings only after half of
// its timeout, which matters if the timeout is long.
func (a *observationRow) unprobed(silent time.Duration) time.Duration {
	want, slow := a.slowReceiver()
	switch {
	case !slow:
		return 0
	case a.receiverTimeout == 0:
		return silent
	}
	return min(silent, (a.receiverTimeout-want)/2)
}
