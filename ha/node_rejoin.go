// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
)

// keptSaves is how many sets of saved WAL the history lists for each member.
const keptSaves = 16

// reviewTimeout bounds the store requests of one review. A rejoin itself may take days.
const reviewTimeout = 30 * time.Second

// savedWAL is the prefix of the records of saved WAL, one for each member. They are stored outside
// the History prefix, because earlier releases expect only term records there.
func (k Keys) savedWAL() string { return k.cluster + "/saved-wal/" }

// reviewer is the [WALReviewer] and the [RejoinEvidence] of one rejoin.
type reviewer struct {
	keys    Keys
	member  MemberID
	store   dcs.Store
	engine  Engine
	term    Term // the term in which the rejoin began
	protect bool
	copy    bool // the data is replaced on request, or because a DCF node receives no WAL
	givenUp bool // the data is a database that the cluster has replaced

	upstream    Upstream
	checkSource func(context.Context, MemberID) (string, error)
	log         *zap.Logger
}

func (n *Node) rejoin(ctx context.Context, a Action, with runResources) error {
	r := &reviewer{keys: n.keys, member: n.cfg.Name, store: with.store, engine: with.hands, log: n.log}
	if n.cfg.CheckSource != nil {
		r.checkSource = n.checkSource
	}
	return with.hands.Rejoin(ctx, r.specFor(a))
}

// RejoinSpec returns the parameters with which a [Node] performs a member's rejoin, for programs that execute the
// actions of [Decide] themselves. The last argument is like Config.CheckSource, and may be nil.
func (k Keys) RejoinSpec(a Action, member MemberID, store dcs.Store, checkSource func(context.Context, MemberID) (string, error)) RejoinSpec {
	return (&reviewer{keys: k, member: member, store: store, checkSource: checkSource, log: zap.NewNop()}).specFor(a)
}

func (r *reviewer) specFor(a Action) RejoinSpec {
	r.term = a.Term
	r.protect = a.Protect
	r.copy = a.Copy
	r.givenUp = a.GivenUp != ""
	r.upstream = a.Upstream
	return RejoinSpec{Upstream: a.Upstream, Term: a.Term, Copy: a.Copy, GivenUp: a.GivenUp, Reviewer: r, Evidence: r}
}

// ForkPoint implements WALReviewer.
func (r *reviewer) ForkPoint(ctx context.Context, timeline uint32) (LSN, error) {
	ctx, cancel := context.WithTimeout(ctx, reviewTimeout)
	defer cancel()
	c, err := r.keys.loadState(ctx, r.store)
	if err != nil {
		return 0, err
	}
	history, err := r.keys.loadTerms(ctx, r.store)
	if err != nil || groupMayHaveForked(c, history) {
		return 0, err
	}
	if primary := c.Member(c.Reign.Holder); primary != nil && primary.Status.Timeline == timeline {
		return primary.Status.LSN, nil
	}
	return forkPoint(history, timeline), nil
}

// HiddenFork implements RejoinEvidence.
func (r *reviewer) HiddenFork(ctx context.Context, timeline uint32) (LSN, error) {
	ctx, cancel := context.WithTimeout(ctx, reviewTimeout)
	defer cancel()
	c, err := r.keys.loadState(ctx, r.store)
	if err != nil {
		return 0, err
	}
	return c.hiddenFork(timeline), nil
}

// FirstTerm implements RejoinEvidence.
func (r *reviewer) FirstTerm(ctx context.Context) (Reign, error) {
	ctx, cancel := context.WithTimeout(ctx, reviewTimeout)
	defer cancel()
	history, err := r.keys.loadTerms(ctx, r.store)
	if err != nil || len(history) == 0 || history[0].Term != 1 {
		return Reign{}, err
	}
	return history[0].Reign, nil
}

// Review implements WALReviewer.
func (r *reviewer) Review(ctx context.Context, saved SavedWAL) error {
	ctx, cancel := context.WithTimeout(ctx, reviewTimeout)
	defer cancel()
	entries, err := r.keys.loadTerms(ctx, r.store)
	if err != nil {
		return err
	}
	heldIn := saved.Term
	saved.Member, saved.Term = r.member, r.term
	if terms, complete := replacingTerms(entries, &saved); complete && saved.Timeline != 0 {
		saved.Term = terms[len(terms)-1].Term
	}
	if err := r.record(ctx, saved); err != nil {
		return fmt.Errorf("cannot record the saved WAL in the history: %w", err)
	}
	c, err := r.keys.loadState(ctx, r.store)
	if err != nil {
		return err
	}
	why := ""
	if c.elects() && !r.copy {
		why = cmp.Or(refutation(entries, &saved), overlooked(entries, &saved), stillHeld(entries, heldIn, &saved))
	}
	inGroup := c.Settings.Arbitration.hasGroup()
	switch {
	case r.protect && inGroup:
		why = groupHoldReason(entries, &saved)
	case r.protect:
		why = cmp.Or(why, holdReason(entries, &saved))
	}
	if why == "" || c.choseSide(saved.Timeline) {
		return nil
	}
	return &holdError{saved: saved, why: why, promotable: saved.Timeline != c.Reign.Timeline && !r.givenUp && !inGroup}
}

// record adds saved WAL to the member's record, and marks the entries whose files the engine no
// longer retains.
func (r *reviewer) record(ctx context.Context, saved SavedWAL) error {
	key := r.keys.savedWAL() + string(r.member)
	snapshot, err := r.store.Load(ctx, r.keys.savedWAL())
	if err != nil {
		return err
	}
	var list []SavedWAL
	for _, e := range snapshot.Entries {
		if e.Key == key && json.Unmarshal(e.Value, &list) != nil {
			list = nil // an unreadable record must not block every rejoin
		}
	}
	list = slices.DeleteFunc(list, func(s SavedWAL) bool { return s.ID == saved.ID })
	if saver, ok := r.engine.(WALSaver); ok {
		kept, err := saver.SavedWAL(ctx)
		for i := 0; i < len(list) && err == nil; i++ {
			list[i].Expired = list[i].Path != "" && !slices.ContainsFunc(kept, func(s SavedWAL) bool { return s.Path == list[i].Path })
		}
	}
	list = append(list[max(0, len(list)-keptSaves+1):], saved)
	_, err = r.store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: key, Value: encode(list)}}})
	return err
}

// holdError is returned when a rejoin is refused because it might discard acknowledged commits. Its
// text becomes the member's alarm.
type holdError struct {
	saved      SavedWAL
	why        string
	promotable bool // see Member.heldBack
}

func (e *holdError) Error() string {
	state := "does not rejoin until an operator decides which data to keep"
	if !e.promotable {
		state = "may have commits that the primary lacks, and cannot be promoted"
	}
	// The path comes last, because the text of an alarm is cut off when it is long.
	return fmt.Sprintf("%s: %s, and the primary lacks %s", state, e.why, e.saved)
}

func (e *holdError) ProblemCode() string {
	if e.promotable {
		return cause.HeldCommits
	}
	return cause.HeldForExport
}

func (e *holdError) Unwrap() error { return ErrDataAtRisk }

// withSavedWAL adds the members' saved WAL to the history. Each piece of saved WAL is listed under
// the term that superseded it. A term that is not in the history, such as one of a standby cluster,
// gets an entry without a holder.
func (k Keys) withSavedWAL(ctx context.Context, store dcs.Store, terms []TermEntry) ([]TermEntry, error) {
	snapshot, err := store.Load(ctx, k.savedWAL())
	if err != nil {
		return nil, fmt.Errorf("ha: cannot read saved WAL of %s: %w", k.cluster, err)
	}
	for _, e := range snapshot.Entries {
		var list []SavedWAL
		if err := json.Unmarshal(e.Value, &list); err != nil {
			return nil, fmt.Errorf("ha: record %s: %w", e.Key, err)
		}
		for _, s := range list {
			i, found := slices.BinarySearchFunc(terms, s.Term, func(e TermEntry, t Term) int { return cmp.Compare(e.Term, t) })
			if !found && len(terms) > 0 && s.Term+KeptTerms <= terms[len(terms)-1].Term {
				continue
			}
			if !found {
				terms = slices.Insert(terms, i, TermEntry{Reign: Reign{Term: s.Term, Cause: "rejoin", Wall: s.Wall}})
			}
			terms[i].SavedWAL = append(terms[i].SavedWAL, s)
		}
	}
	return terms, nil
}

// holdText returns the text of a refusal without the context that the engine added when it wrapped
// the error.
func holdText(err error) string {
	if hold := (*holdError)(nil); errors.As(err, &hold) {
		return hold.Error()
	}
	if damaged, ok := errors.AsType[*sourceError](err); ok {
		return damaged.Error()
	}
	return err.Error()
}
