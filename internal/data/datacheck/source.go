// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package datacheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/exchange"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/internal/message/excerpt"
)

// A copy or a rewind gives a member the damage of its source, and destroys what may be the only
// intact copy. The member therefore asks the source's agent for a check first.

// inquiry is a member's request for a check of its source, and then the answer.
type inquiry struct {
	Source   ha.MemberID `json:"source"`
	Brief    bool        `json:"brief,omitempty"` // commits may be waiting for the member, so a smaller sample is enough
	Answered bool        `json:"answered,omitempty"`
	Damage   []Finding   `json:"damage,omitempty"`  // tables only; an index can be rebuilt
	Failure  string      `json:"failure,omitempty"` // why the check could not run
	// Unreadable describes a file that the source's server cannot read.
	Unreadable string `json:"unreadable,omitempty"`
}

// briefCheck is how long a source samples its data for a brief inquiry.
const briefCheck = 20 * time.Second

type urgencyKey struct{}

// WithUrgency marks the context of a [Check] for which commits may be waiting.
func WithUrgency(ctx context.Context) context.Context {
	return context.WithValue(ctx, urgencyKey{}, true)
}

// IsUrgent reports whether [WithUrgency] has marked ctx.
func IsUrgent(ctx context.Context) bool { return ctx.Value(urgencyKey{}) != nil }

func (k keys) inquiry(m ha.MemberID) string { return k.all() + "inquiries/" + string(m) }

// CheckSource has another member check its data, and waits for the result until ctx is done. It
// describes a damaged table of that member that is not known to be damaged here too, and returns ""
// if there is none. The inquiry is brief if ctx leaves no time for a complete check. The error wraps ha.ErrCannotCopy if
// the source cannot read one of its files. It implements ha.Config.CheckSource.
func (a *Agent) CheckSource(ctx context.Context, source ha.MemberID) (damage string, err error) {
	answer, err := a.inquire(ctx, source)
	if err != nil {
		answer = inquiry{Damage: a.publishedDamage(ctx, source), Failure: err.Error()}
	}
	own := objectsOf(a.damagedTables())
	for _, f := range answer.Damage {
		if !slices.Contains(own, f.Object) {
			return excerpt.Shorten(f.String(), 200), nil
		}
	}
	if answer.Unreadable != "" {
		return "", fmt.Errorf("%w: on %s, %s", ha.ErrCannotCopy, source, answer.Unreadable)
	}
	if answer.Failure != "" {
		return "", errors.New(answer.Failure)
	}
	return "", nil
}

// publishedDamage returns the damage that a member has reported earlier, which still counts if the
// member does not answer in time. The record does not tell damaged tables from damaged indexes.
func (a *Agent) publishedDamage(ctx context.Context, member ha.MemberID) (found []Finding) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	known, _ := Known(ctx, a.cfg.Store, a.cfg.Cluster) // without the store, the result stays unknown
	for _, object := range known[member] {
		found = append(found, Finding{Object: object, Cause: "an earlier check found damage"})
	}
	return found
}

// inquire writes an inquiry and waits for its answer. The record expires if this manager crashes.
func (a *Agent) inquire(ctx context.Context, source ha.MemberID) (answer inquiry, err error) {
	deadline, limited := ctx.Deadline()
	brief := limited && time.Until(deadline) < checkTimeout
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	err = exchange.Within(ctx, a.cfg.Store, checkTimeout, func(ctx context.Context, lease dcs.LeaseID) error {
		written, err := exchange.Put(ctx, a.cfg.Store, a.keys.inquiry(a.cfg.Member), lease, inquiry{Source: source, Brief: brief})
		if err != nil {
			return err
		}
		lost := func(ctx context.Context) error { return a.awaitLoss(ctx, source) }
		return exchange.Guarded(ctx, lost, func(ctx context.Context) (err error) {
			answer, err = a.awaitAnswer(ctx, written)
			return err
		})
	})
	return answer, err
}

func (a *Agent) awaitAnswer(ctx context.Context, written dcs.Revision) (answer inquiry, err error) {
	key := a.keys.inquiry(a.cfg.Member)
	err = exchange.Await(ctx, a.cfg.Store.Watch(ctx, key), written, func(s dcs.Snapshot) (bool, error) {
		answer = inquiry{}
		if e, _ := s.Get(key); json.Unmarshal(e.Value, &answer) != nil {
			return false, errors.New("the request is no longer in the store")
		}
		return answer.Answered, nil
	})
	if err != nil && ctx.Err() != nil {
		return inquiry{}, fmt.Errorf("its manager did not answer: %w", err)
	}
	return answer, err
}

// awaitLoss returns an error once the records show that a member's manager is gone, or that it has ceased to be the
// primary. It returns nil when ctx is done. A member that waits for an answer cannot take part in the election that follows.
func (a *Agent) awaitLoss(ctx context.Context, member ha.MemberID) error {
	keys, wasPrimary := ha.KeysOf(a.cfg.Cluster), false
	for wait.For(ctx, time.Second) {
		snapshot, err := a.cfg.Store.Load(ctx, keys.State())
		if err != nil {
			continue // the inquiry has its own timeout
		}
		c, err := keys.Decode(snapshot)
		if err != nil {
			continue
		}
		switch m := c.Member(member); {
		case m == nil:
		case !m.Alive():
			return errors.New("it is no longer running")
		case m.Status.State == ha.StatePrimary:
			wasPrimary = true
		case wasPrimary:
			return errors.New("it is no longer the primary")
		}
	}
	return nil
}

// answerInquiries is the step that checks this member's data for the members that want to copy it.
func (a *Agent) answerInquiries(ctx context.Context, s dcs.Snapshot) (again bool) {
	answers := map[bool]inquiry{}
	for _, e := range s.Entries {
		var q inquiry
		if !strings.HasPrefix(e.Key, a.keys.inquiry("")) || json.Unmarshal(e.Value, &q) != nil {
			continue
		}
		if q.Source != a.cfg.Member || q.Answered {
			continue
		}
		if !answers[q.Brief].Answered {
			answers[q.Brief] = a.inspect(ctx, q.Brief)
		}
		_, err := exchange.Answer(ctx, a.cfg.Store, e, e.Key, answers[q.Brief])
		again = again || (err != nil && !errors.Is(err, dcs.ErrConflict))
	}
	return again
}

// inspect runs the quick check, and returns the answer to an inquiry. It includes earlier findings,
// which a sample can miss.
func (a *Agent) inspect(ctx context.Context, brief bool) inquiry {
	if known := a.damagedTables(); slices.ContainsFunc(known, func(f Finding) bool { return f.Outdated }) {
		return inquiry{Source: a.cfg.Member, Answered: true, Damage: known}
	}
	if err := a.checkFiles(ctx); err != nil {
		return inquiry{Source: a.cfg.Member, Answered: true, Damage: a.damagedTables(), Unreadable: err.Error()}
	}
	timeout := checkTimeout
	if brief {
		ctx, timeout = WithUrgency(ctx), briefCheck
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	m := readMark(a.cfg.RunDir)
	report, err := a.cfg.Check(ctx, nil)
	if len(report.Findings)+len(report.Pending) > 0 {
		a.record(m, Verdict{Findings: report.Findings, Pending: report.Pending}, nil)
	}
	answer := inquiry{Source: a.cfg.Member, Answered: true, Damage: a.damagedTables()}
	if enough := brief && report.Sampled; err != nil && !enough {
		answer.Failure = excerpt.Shorten(err.Error(), maxCause)
	}
	return answer
}

// filesTimeout is short enough for a forced reinit, which also waits for a brief check.
const filesTimeout = 5 * time.Second

func (a *Agent) checkFiles(ctx context.Context) error {
	if a.cfg.CheckFiles == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, filesTimeout)
	defer cancel()
	return a.cfg.CheckFiles(ctx)
}

// damagedTables returns the known damage, except that which is confined to indexes and does not block a copy.
func (a *Agent) damagedTables() []Finding {
	r, _ := a.snapshot()
	return slices.DeleteFunc(slices.Clone(r.findingsFor(readMark(a.cfg.RunDir))), func(f Finding) bool { return f.Rebuildable && !a.cfg.IndexesBlockCopies })
}
