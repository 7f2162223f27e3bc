// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// Shadow mode (docs/internals/safeguards.md#shadow-mode-and-take-over): managers run alongside another HA
// tool, observe, and report what they would do, but do not act until Admin.TakeOver.

// WouldKind is a kind of action that a manager in shadow mode would take.
type WouldKind uint8

// The kinds of action, in order of increasing importance.
const (
	WouldNothing WouldKind = iota
	WouldSync              // change the active synchronous set
	WouldFollow            // switch the local standby to another upstream
	WouldStart             // restart the local server as primary, or start it as a standby
	WouldRejoin            // rejoin the primary, with its existing data or a new copy
	WouldStop              // stop the local server because it must not accept writes
	WouldWait              // an election is due but cannot succeed yet; see Would.Hold
	WouldPromote           // take the leader lock and promote the local server
)

var wouldNames = [...]string{"nothing", "sync", "follow", "start", "rejoin", "stop", "wait", "promote"} // read-only

// String returns the kind in lower case.
func (k WouldKind) String() string { return enum.StoredName(k, wouldNames[:]) }

// MarshalText returns the same text as String.
func (k WouldKind) MarshalText() ([]byte, error) { return enum.Marshal(k, wouldNames[:]) }

// UnmarshalText parses the text that String returns.
func (k *WouldKind) UnmarshalText(text []byte) error { return enum.Unmarshal(k, wouldNames[:], text) }

// Would describes the action that a manager in shadow mode would take now if it controlled the
// server.
type Would struct {
	Kind   WouldKind `json:"kind,omitempty"`
	Member MemberID  `json:"member,omitempty"` // member whose manager would act
	To     MemberID  `json:"to,omitempty"`     // the upstream, for WouldFollow and WouldRejoin
	Set    string    `json:"set,omitempty"`    // the synchronous set for WouldSync, formatted by SyncSet.String
	Hold   Hold      `json:"hold,omitempty"`   // the reason for WouldWait
	Term   Term      `json:"term,omitempty"`   // the primary's timeline plus one, for WouldPromote
	Cause  string    `json:"cause,omitempty"`  // the reason for WouldPromote
}

// String returns a short description, such as "promote m2 (failover)".
func (w Would) String() string {
	switch w.Kind {
	case WouldNothing:
		return "do nothing"
	case WouldSync:
		return fmt.Sprintf("set the synchronous set of %s to %s", w.Member, w.Set)
	case WouldFollow:
		return fmt.Sprintf("make %s follow %s", w.Member, w.To)
	case WouldRejoin:
		return fmt.Sprintf("rejoin %s to %s", w.Member, w.To)
	case WouldWait:
		return fmt.Sprintf("promote no member (%s): %s", w.Member, w.Hold.description())
	case WouldPromote:
		return fmt.Sprintf("promote %s (%s)", w.Member, w.Cause)
	}
	return fmt.Sprintf("%s the server of %s", w.Kind, w.Member)
}

// ShadowKind is the kind of a [ShadowEntry].
type ShadowKind uint8

// The kinds of entries.
const (
	ShadowWould   ShadowKind = iota + 1 // a manager would have taken an action during the entry's time range
	ShadowChanged                       // another member became primary
	ShadowBack                          // the primary recovered, but the managers would already have failed over
	ShadowSplit                         // two servers accepted writes during the entry's time range
)

var shadowKindNames = [...]string{"", "would", "changed", "back", "split"} // read-only

// String returns the kind in lower case.
func (k ShadowKind) String() string { return enum.StoredName(k, shadowKindNames[:]) }

// MarshalText returns the same text as String.
func (k ShadowKind) MarshalText() ([]byte, error) { return enum.Marshal(k, shadowKindNames[:]) }

// UnmarshalText parses the text that String returns.
func (k *ShadowKind) UnmarshalText(text []byte) error {
	return enum.Unmarshal(k, shadowKindNames[:], text)
}

// ShadowEntry is one entry in the journal of a manager in shadow mode.
type ShadowEntry struct {
	Kind ShadowKind `json:"kind"`
	By   MemberID   `json:"by"`            // member whose manager recorded it
	Wall int64      `json:"wall"`          // start time in Unix nanoseconds, by the recording manager's clock
	End  int64      `json:"end,omitempty"` // end of a ShadowWould or ShadowSplit entry; 0 while it lasts
	// Would is what the manager would have done. If the entry records an observed event, Would is
	// the promotion that the manager would have made before that event, if any.
	Would Would `json:"would,omitzero"`
	// After is the delay between the time this manager would have promoted a member and the time the
	// primary chosen by the other HA tool accepted writes. It is measured on this manager's monotonic
	// clock.
	After    time.Duration `json:"after,omitempty"`
	From     MemberID      `json:"from,omitempty"`     // the previous primary, for ShadowChanged, ShadowBack and ShadowSplit
	To       MemberID      `json:"to,omitempty"`       // the new primary, or the second primary for ShadowSplit
	Timeline uint32        `json:"timeline,omitempty"` // the new primary's timeline
	Why      string        `json:"why,omitempty"`      // the condition that would have caused the action
	Verdicts []Verdict     `json:"verdicts,omitempty"` // one verdict for each member, for WouldPromote and WouldWait
	Loss     Loss          `json:"loss,omitzero"`      // the data loss that the promotion would have caused
}

// String describes the entry in one sentence.
func (e ShadowEntry) String() string {
	due := fmt.Sprintf("%v after %s would have been promoted", e.After.Round(100*time.Millisecond), e.Would.Member)
	if e.Would.Kind == WouldNothing {
		due = "gausskit would have done nothing"
	}
	switch e.Kind {
	case ShadowChanged:
		return fmt.Sprintf("%s became primary after %s: %s", e.To, e.From, due)
	case ShadowBack:
		return fmt.Sprintf("%s is primary again: %s", e.To, due)
	case ShadowSplit:
		return fmt.Sprintf("split brain: the servers of %s and %s accept writes at the same time", e.From, e.To)
	}
	if e.End == 0 {
		return "would " + e.Would.String()
	}
	return fmt.Sprintf("would have, for %v: %s", time.Duration(e.End-e.Wall).Round(100*time.Millisecond), e.Would)
}

// KeptShadowEntries is the number of journal entries that the store keeps for each manager.
const KeptShadowEntries = 32

// ShadowRecord describes what a manager in shadow mode would report and do if it were in charge. The
// manager publishes it in addition to the member's status. Managers outside shadow mode never read
// it.
type ShadowRecord struct {
	Instance string `json:"instance"` // identifies this run of the manager

	As       State   `json:"as"`                 // the state that the manager would be in if it were in charge
	Suspect  Term    `json:"suspect,omitempty"`  // like MemberStatus.Suspect, but holds a timeline number
	Final    Term    `json:"final,omitempty"`    // like MemberStatus.Final, but holds a timeline number
	Released Term    `json:"released,omitempty"` // term in which this manager would have released the leader lock
	End      LSN     `json:"end,omitempty"`      // end of WAL that the manager would have recorded when releasing the leader lock
	Exact    bool    `json:"exact,omitempty"`
	Lost     bool    `json:"lost,omitempty"`
	Start    LSN     `json:"start,omitempty"` // on a primary, an upper bound on where its timeline began
	Sync     SyncSet `json:"sync,omitzero"`   // on a primary, the active synchronous set, by member name
	// Alien is true if the active synchronous set contains names that match no member.
	Alien bool `json:"alien,omitempty"`
	// Strangers is the number of this server's standbys that have no manager in shadow mode.
	Strangers int      `json:"strangers,omitempty"`
	Alias     MemberID `json:"alias,omitempty"` // the name by which the upstream knows this member

	// Saw holds the ID of a take-over request once the manager has read the request and checked its
	// server again. The Writes field is the result of that check: true if the server accepts writes,
	// or is frozen and would accept them on resuming.
	Saw    string `json:"saw,omitempty"`
	Writes bool   `json:"writes,omitempty"`
	// OtherManager names the HA tool that has a session on the server, if there is one.
	OtherManager string `json:"otherManager,omitempty"`
	// Storage is nil unless the member is on shared storage. Joined is then true if its server has finished a reform.
	Storage *Attachment `json:"storage,omitempty"`
	Joined  bool        `json:"joined,omitempty"`

	// Store is what the program has reported with [Node.SetStoreHosts].
	Store StoreHosts `json:"store,omitzero"`
	// Durability and FailSafe are the manager's configured settings, which a take-over may give the cluster.
	Durability Durability `json:"durability,omitzero"`
	FailSafe   bool       `json:"failSafe,omitempty"`
	// SyncK is the number of standbys that a primary's commits wait for, even if Sync cannot name them.
	SyncK int `json:"syncK,omitempty"`

	Would   Would         `json:"would,omitzero"`
	Since   int64         `json:"since,omitempty"`   // when Would last changed, in Unix nanoseconds
	Entries []ShadowEntry `json:"entries,omitempty"` // the journal, oldest first
}

// same reports whether two records are equivalent.
func (r *ShadowRecord) same(o *ShadowRecord) bool {
	sameVote := r.Instance == o.Instance && r.As == o.As && r.Suspect == o.Suspect && r.Final == o.Final
	sameRelease := r.Released == o.Released && r.End == o.End && r.Exact == o.Exact && r.Lost == o.Lost
	sameStandbys := r.Sync.Equal(o.Sync) && r.Alien == o.Alien && r.Strangers == o.Strangers
	sameServer := r.Start == o.Start && r.Alias == o.Alias && r.Saw == o.Saw && r.Writes == o.Writes
	sameStorage := r.Storage == o.Storage || (r.Storage != nil && o.Storage != nil && *r.Storage == *o.Storage)
	if !sameStorage || r.Joined != o.Joined || !r.sameDependencies(o) {
		return false
	}
	if !sameVote || !sameRelease || !sameStandbys || !sameServer {
		return false
	}
	return r.OtherManager == o.OtherManager && r.Would == o.Would && r.Since == o.Since && slices.EqualFunc(r.Entries, o.Entries, func(x, y ShadowEntry) bool {
		samePeriod := x.Wall == y.Wall && x.End == y.End
		return samePeriod && x.Kind == y.Kind && x.Would == y.Would && x.To == y.To
	})
}

// TakeOver is a request to end shadow mode and start managing the cluster. After the request is
// executed, it remains in the store as a record.
type TakeOver struct {
	ID      string   `json:"id"`
	Primary MemberID `json:"primary"` // the current primary; its manager begins the first term
	Manager string   `json:"manager"` // the HA tool that the operator has declared stopped
	// Without lists the members that the take-over should include even though their managers are not
	// running.
	Without []MemberID `json:"without,omitempty"`
	// Settings are the cluster's settings after the take-over. If nil, the settings in the store are
	// used. If the store has none, the primary's manager uses its configured settings.
	Settings *Settings `json:"settings,omitempty"`
	By       string    `json:"by"`
	Why      string    `json:"why,omitempty"`
	Wall     int64     `json:"wall"` // Unix nanoseconds
}

// TakeOverLimit is how long a take-over request may wait for the primary's manager, by the wall
// clock. After that the request expires, because a late take-over would surprise operators.
const TakeOverLimit = 30 * time.Second

// shadowKeys returns the only keys that a shadow node may change.
func (k Keys) shadowKeys(name MemberID) [3]string {
	return [...]string{k.session(name), k.member(name), k.shadow(name)}
}

// shadowTxn reports whether a transaction changes nothing but a shadow
// node's own records.
func shadowTxn(k Keys, name MemberID, txn dcs.Txn) bool {
	own := k.shadowKeys(name)
	for _, op := range txn.Then {
		if !slices.Contains(own[:], op.Key) {
			return false
		}
	}
	return true
}

// shadowed reports whether a node may only observe. That is the case if the node is configured for
// shadow mode and the cluster has not been taken over, or if the other managers are in shadow mode.
// Between a take-over request and the first term, only the primary named in the request may act.
func shadowed(self *Self, c *Cluster) bool {
	switch {
	case c == nil:
		return self.Shadow && !self.Note.TakenOver
	case c.TakeOverRev != 0:
		return c.Reign.Term == 0 && c.TakeOver.Primary != self.Name
	case c.IdentityRev != 0: // the cluster is already managed
		return self.Shadow
	}
	return self.Shadow || c.Shadowed()
}

// Shadowed reports whether the cluster's managers are in shadow mode.
func (c *Cluster) Shadowed() bool {
	return c.Reign.Term == 0 && c.IdentityRev == 0 && c.has(func(m *Member) bool {
		return m.Alive() && m.Known && m.Status.State == StateShadow
	})
}

// The code below isolates a node in shadow mode. Whatever the node decides, its actions run with
// restricted access to the engine and the store.

// errShadow means that a node in shadow mode was about to act. This should not happen, because
// [Duties] allows no such action in shadow mode.
var errShadow = errors.New("ha: shadow mode: not allowed")

// observerEngine is the part of an engine that observation needs.
type observerEngine interface {
	Observe(ctx context.Context) (Observation, error)
}

// runResources are the engine and store handles with which a node's actions run.
type runResources struct {
	eyes  observerEngine
	hands Engine // nil while another HA tool is in charge
	store dcs.Store
}

// resourcesFor returns the handles for a node in the given state.
func (n *Node) resourcesFor(s State) runResources {
	if s == StateShadow {
		return runResources{eyes: n.cfg.Engine, store: shadowStore{n.cfg.Store, n.keys, n.cfg.Name}}
	}
	return runResources{eyes: n.cfg.Engine, hands: n.cfg.Engine, store: n.cfg.Store}
}

// shadowStore is a store wrapper that lets a node change only its own session, status and record.
type shadowStore struct {
	dcs.Store
	keys Keys
	name MemberID
}

// Commit refuses transactions that change anything other than the node's own session, status and
// shadow record.
func (s shadowStore) Commit(ctx context.Context, txn dcs.Txn) (dcs.Revision, error) {
	if !shadowTxn(s.keys, s.name, txn) {
		return 0, fmt.Errorf("%w: cannot change other members' records", errShadow)
	}
	return s.Store.Commit(ctx, txn)
}

// reportShadow reports journal entries that have begun or ended.
func (n *Node) reportShadow(from *Shadow, d *Decision) {
	entries := d.Machine.Shadow.Record.Entries
	old := entries[:max(0, len(entries)-1)] // already reported before the manager restarted
	if from != nil {
		old = from.Record.Entries
	}
	for i := range entries {
		e := &entries[i]
		if slices.ContainsFunc(old, func(o ShadowEntry) bool {
			return o.Kind == e.Kind && o.Wall == e.Wall && o.End == e.End && o.To == e.To
		}) {
			continue
		}
		ev := ShadowEvent{Member: n.cfg.Name, Entry: *e}
		if e.Kind == ShadowWould && e.End == 0 {
			ev.Record = d.Would
		}
		n.log.Info("recorded a shadow mode observation", zap.Stringer("entry", *e))
		n.events.shadowed(ev)
	}
}
