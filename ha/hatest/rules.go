// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

func put(a *ha.Action, key string) (dcs.Op, bool) {
	for _, op := range a.Txn.Then {
		if !op.Delete && strings.HasSuffix(op.Key, key) {
			return op, true
		}
	}
	return dcs.Op{}, false
}

func cond(a *ha.Action, key string) (dcs.Revision, bool) {
	for _, c := range a.Txn.If {
		if strings.HasSuffix(c.Key, key) {
			return c.Modified, true
		}
	}
	return 0, false
}

// decode parses a record that a decision writes. An unreadable record yields the zero value, which
// fails the checks.
func decode[T any](op dcs.Op) (v T) {
	_ = json.Unmarshal(op.Value, &v)
	return v
}

// vote is the part of a status that suspects a primary, or reports a final position.
type vote struct{ Suspect, Final ha.Term }

// voteIn returns the vote in a status that a decision writes. Most have none, and need not be parsed.
func voteIn(op dcs.Op) vote {
	if !bytes.Contains(op.Value, []byte(`"suspect"`)) && !bytes.Contains(op.Value, []byte(`"final"`)) {
		return vote{}
	}
	return decode[vote](op)
}

// CheckDecision checks one decision against the steps of the safety argument (docs/internals/safety.md). Each
// check is independent of the code under test. The error starts with the code of the violated rule;
// see [Rules] and [RuleOf]. Rules that span several decisions are checked only by a [Cluster].
func CheckDecision(in *ha.Input, d *ha.Decision) error {
	if err := checkSafeguards(in, d); err != nil {
		return err
	}
	if err := checkShadow(in, d); err != nil {
		return err
	}
	c := in.View.Cluster
	if c == nil {
		return nil
	}
	if err := checkReliance(in, d, c); err != nil {
		return err
	}
	if err := checkPledges(in, d, c); err != nil {
		return err
	}
	if err := checkSuspicion(in, d, c); err != nil {
		return err
	}
	if err := checkNeedless(in, d, c); err != nil {
		return err
	}
	if err := checkCascade(in, d, c); err != nil {
		return err
	}
	if err := checkGroup(in, d, c); err != nil {
		return err
	}
	if err := checkStorage(in, d, c); err != nil {
		return err
	}
	if err := checkSource(in, d, c); err != nil {
		return err
	}
	if err := checkPartner(in, d, c); err != nil {
		return err
	}
	for i := range d.Actions {
		a := &d.Actions[i]
		if err := checkIdentity(in, d, a, c); err != nil {
			return fmt.Errorf("%w (%v)", err, a.Kind)
		}
		var err error
		switch a.Kind {
		case ha.ActPublish:
			err = checkPromise(in, a, c)
		case ha.ActFollow, ha.ActStart, ha.ActRejoin:
			if err = checkAttach(d, a, c); err == nil && a.Kind == ha.ActStart && a.Mode == ha.StartPrimary {
				err = checkSet(in, a, c)
			}
		case ha.ActAcquire:
			err = checkAcquire(in, d, a, c)
		case ha.ActReign:
			if op, ok := put(a, "/state/reign"); ok && !decode[ha.Reign](op).Quorum && d.Machine.Quorum {
				err = fmt.Errorf("Q6: the term record disables quorum mode while the manager relies on it")
			}
		case ha.ActSyncRules:
			if rev, ok := cond(a, "/state/grant"); !ok || rev != d.Machine.GrantRev {
				err = fmt.Errorf("Q7: the synchronous rules could be written after this member has lost the leader lock")
			}
		case ha.ActPromote, ha.ActSetSync:
			err = checkSet(in, a, c)
		}
		if err != nil {
			return fmt.Errorf("%w (%v)", err, a.Kind)
		}
	}
	return nil
}

// checkIdentity checks that the manager does not touch data that belongs to a different database.
// As an exception, a database that was never used may be replaced by a copy.
func checkIdentity(in *ha.Input, d *ha.Decision, a *ha.Action, c *ha.Cluster) error {
	o := &in.View.Obs
	if !observationIsCurrent(in, d) || o.SystemID == "" || c.Identity.SystemID == "" || o.SystemID == c.Identity.SystemID {
		return nil
	}
	switch a.Kind {
	case ha.ActRejoin:
		if o.Unserved && !a.Copy {
			return nil
		}
	case ha.ActStart, ha.ActPromote, ha.ActAcquire, ha.ActFollow, ha.ActSetSync:
	default:
		return nil
	}
	return fmt.Errorf("identity: the cluster's database is %s, but the data belongs to %s", c.Identity.SystemID, o.SystemID)
}

// checkSet checks that a synchronous set is saved in the store before it takes effect. A switch to
// asynchronous replication must also be saved first, unless replication has always been
// asynchronous. That switch is forbidden during a term in quorum mode, because only the standbys'
// votes can then depose the primary.
func checkSet(in *ha.Input, a *ha.Action, c *ha.Cluster) error {
	onRecord := slices.ContainsFunc(c.Rules, func(r ha.SyncRule) bool {
		return r.Primary == in.Self.Name && r.K == a.Sync.K && slices.Equal(r.Members, a.Sync.Members)
	})
	if a.Sync.K == 0 && c.Reign.Quorum {
		return fmt.Errorf("Q6: replication becomes asynchronous during a term in quorum mode")
	}
	restart := a.Kind == ha.ActStart && a.Sync.K == 0 // a restart keeps the previously recorded synchronous set
	if !onRecord && !restart && (a.Sync.K > 0 || len(c.Rules) > 0) {
		return fmt.Errorf("Q7: the synchronous set %v takes effect before it is recorded: %v", a.Sync, c.Rules)
	}
	if why := needless(c, a.Sync, &in.View.Obs); a.Kind == ha.ActSetSync && why != "" {
		return fmt.Errorf("Q8: the synchronous set %v needlessly includes a member that %s", a.Sync, why)
	}
	loose := slices.ContainsFunc(c.Rules, func(r ha.SyncRule) bool { return r.K == 0 && r.Primary == in.Self.Name })
	if a.Kind == ha.ActSetSync && a.Sync.K > 0 && in.View.Obs.Sync.K == 0 && !loose {
		return fmt.Errorf("Q7: the period of asynchronous replication is not recorded: %v", c.Rules)
	}
	return nil
}

// observationIsCurrent reports whether the observation is current, which means that no action on
// the server is running or has run since the observation was made.
func observationIsCurrent(in *ha.Input, d *ha.Decision) bool {
	f := &in.Machine.Flights
	return in.View.ObsKnown && in.View.ObsBegan >= d.Machine.ObsAfter && f[ha.LaneEngine].ID == 0 && f[ha.LaneStop].ID == 0
}

// needless checks whether a synchronous set includes an unsuitable member although enough other
// members are running. It returns the reason (the member receives no WAL, lags, or cannot become
// primary), or "" if there is no such member. A member that streams is needed until enough suitable members
// have the WAL that it has reported, because commits would otherwise wait for them.
func needless(c *ha.Cluster, set ha.SyncSet, o *ha.Observation) string {
	dry := 0
	useless := 0
	able := 0
	why := ""
	var suitable []ha.MemberID
	for _, name := range set.Members {
		m := c.Member(name)
		if m == nil || m.SessionRev == 0 {
			continue
		}
		switch s := &m.Status; {
		case s.Dry:
			dry++
		case s.Lags:
			useless, why = useless+1, "lags"
		case c.Identity.SystemID != "" && s.SystemID != "" && s.SystemID != c.Identity.SystemID:
			useless, why = useless+1, "has another database"
		case s.Unfit != "", s.Health.Unfit != "", s.Tags.NeverPromote, s.Data != ha.DataPresent, busy(s.State), forbidden(c, name),
			!succeeds(c, ha.Successor{Member: name, Claim: m.Session.Claim}):
			useless, why = useless+1, "could not be the next primary"
		default:
			able, suitable = able+1, append(suitable, name)
		}
	}
	switch {
	case set.K == 0:
		return ""
	case dry > 0 && useless+able >= set.K:
		return "takes no log"
	case useless > 0 && able >= set.K && !reliesOnUnsuitable(c, set, suitable, o):
		return why
	}
	return ""
}

// reliesOnUnsuitable reports whether another streaming member of the set has reported WAL that fewer than K of
// the suitable members have flushed.
func reliesOnUnsuitable(c *ha.Cluster, set ha.SyncSet, suitable []ha.MemberID, o *ha.Observation) bool {
	return slices.ContainsFunc(o.Receivers, func(other ha.Receiver) bool {
		m, copies := c.Member(other.Member), 0
		if m == nil || !other.Streaming || !set.Has(m.Name) || slices.Contains(suitable, m.Name) {
			return false
		}
		for _, r := range o.Receivers {
			if slices.Contains(suitable, r.Member) && r.Flushed >= min(m.Status.LSN, o.LSN) {
				copies++
			}
		}
		return copies < set.K
	})
}

// busy reports whether a member's data is being replaced, or its node is shutting down.
func busy(s ha.State) bool {
	return s == ha.StateRebuilding || s == ha.StateStopping || s == ha.StateStopped || s == ha.StateFenced
}

// forbidden reports whether a probe of another running member vetoes this member's promotion.
func forbidden(c *ha.Cluster, name ha.MemberID) bool {
	return slices.ContainsFunc(c.Members, func(m ha.Member) bool {
		return m.Name != name && m.SessionRev != 0 && m.Status.Health.Objects != ""
	})
}

// checkReliance checks that a primary keeps running past its lease deadline only if the store
// records both its active synchronous set and the fact that its term uses quorum mode.
func checkReliance(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	m, o := &d.Machine, &in.View.Obs
	reigned := slices.ContainsFunc(in.Outcomes, func(o ha.Outcome) bool {
		return o.Kind == ha.ActReign && o.Result == ha.ResultDone
	})
	if m.Quorum && m.Loose && !in.Machine.Quorum {
		return fmt.Errorf("Q2: the manager relies on quorum mode while the server may become asynchronous")
	}
	if m.Quorum && !in.Machine.Quorum && !(reigned && in.Machine.AskedQuo) {
		return fmt.Errorf("Q2: the manager relies on quorum mode, but the store does not record that mode")
	}
	overdue := in.Now >= m.Deadline() || (m.Lease == 0 && !m.Pledge.Unleased)
	if d.From == ha.StatePrimary && d.To == ha.StatePrimary && overdue && !m.Quorum && d.Wake > in.Now+1 {
		return fmt.Errorf("Q2: the member stays primary after its deadline %v in lease mode", m.Deadline())
	}
	if d.To == ha.StatePrimary && d.From == ha.StatePrimary && m.Quorum && observationIsCurrent(in, d) && o.Running && o.Writable {
		onRecord := slices.ContainsFunc(c.Rules, func(r ha.SyncRule) bool {
			return r.Primary == in.Self.Name && r.K == o.Sync.K && slices.Equal(r.Members, o.Sync.Members)
		})
		if o.Sync.K == 0 || !onRecord {
			return fmt.Errorf("Q2: the manager relies on the synchronous set %v, which is not recorded: %v", o.Sync, c.Rules)
		}
	}
	return nil
}

// checkPromise checks that a member writes its status only if the stored status is unchanged. It
// also checks that the member reports its WAL position as final only after detaching from the old
// primary.
func checkPromise(in *ha.Input, a *ha.Action, c *ha.Cluster) error {
	key := "/members/" + string(in.Self.Name)
	op, _ := put(a, key)
	if _, ok := cond(a, key); !ok {
		return fmt.Errorf("Q3: a status update does not check that the previous status is unchanged, so it could be applied out of order")
	}
	if !c.Reign.Quorum || c.Reign.Released || c.Reign.Holder == in.Self.Name {
		return nil
	}
	st := voteIn(op)
	if st.Final != c.Reign.Term+1 {
		return nil
	}
	if o := &in.View.Obs; o.Upstream != "" || o.Streaming || !o.Running || !o.Answers || o.Role != ha.RoleStandby {
		return fmt.Errorf("Q3: the standby votes without having detached from the primary: %+v", o)
	}
	if !in.Machine.Detached {
		return fmt.Errorf("Q3: the standby has no upstream, but votes although an earlier request to follow may still take effect: %+v", st)
	}
	if in.View.ObsBegan < in.Machine.ObsAfter || st.Suspect != c.Reign.Term {
		return fmt.Errorf("Q3: the standby votes based on a stale observation, or without suspecting that the primary has failed: %+v", st)
	}
	return nil
}

// checkAttach checks that, in quorum mode, a member does not stream from the primary while its
// promise to stay detached may still be in the store.
func checkAttach(d *ha.Decision, a *ha.Action, c *ha.Cluster) error {
	m := &d.Machine
	startsNode := a.Kind == ha.ActStart && c.Settings.Arbitration == ha.ArbitrationDCF // its upstream serves only for a comparison
	if a.Upstream.Member == "" || startsNode {
		return nil
	}
	if m.PublishedRev == 0 || m.PublishedRev > c.Revision || m.Promised > c.Reign.Term {
		return fmt.Errorf("Q4: the standby reattaches in term %v while its vote may still count (vote %v, published at revision %v, records at %v)",
			c.Reign.Term, m.Promised, m.PublishedRev, c.Revision)
	}
	return nil
}

// checkAcquire checks a transaction that takes the leader lock from a primary in quorum mode. In
// every synchronous set that may be active, enough members must have promised to stay detached from
// that primary. The transaction must fail if one of those promises is withdrawn.
func checkAcquire(in *ha.Input, d *ha.Decision, a *ha.Action, c *ha.Cluster) error {
	op, _ := put(a, "/state/reign")
	next := decode[ha.Reign](op)
	own := c.Reign.Quorum && c.Reign.Holder == in.Self.Name
	if next.Quorum && in.View.Obs.Role == ha.RolePrimary && !own {
		return fmt.Errorf("Q6: a term in quorum mode begins while the server's synchronous set is unknown")
	}
	if rev, ok := cond(a, "/state/sync"); !ok || rev != c.RulesRev {
		return fmt.Errorf("Q5: the transaction does not check that the synchronous rules are unchanged since they were read")
	}
	if d.Election == nil || !c.Reign.Quorum || c.Reign.Released || d.Election.Forced {
		return nil
	}
	promised := map[ha.MemberID]bool{}
	for i := range c.Members {
		m := &c.Members[i]
		if m.SessionRev == 0 || m.Status.Final != c.Reign.Term+1 {
			continue
		}
		rev, ok := cond(a, "/members/"+string(m.Name))
		promised[m.Name] = m.Name == in.Self.Name || (ok && rev == m.StatusRev)
	}
	if (c.Reign.Promoted || c.Reign.Loss.Kind == ha.LossSafe) && promised[c.Reign.Holder] {
		// The old primary's own promise is enough, because only its synchronous set can be active, even
		// if its promotion was interrupted. See docs/internals/durability-proof.md#no-acknowledged-write-is-lost.
		return nil
	}
	for _, r := range c.Rules {
		if r.K == 0 {
			continue // replication is never asynchronous in quorum mode; see checkSet
		}
		n := 0
		for _, name := range r.Members {
			if promised[name] {
				n++
			}
		}
		if !promised[r.Primary] && len(r.Members)-n >= r.K {
			return fmt.Errorf("Q5: %d members of %+v have not voted, so they can still confirm writes", len(r.Members)-n, r)
		}
	}
	return nil
}
