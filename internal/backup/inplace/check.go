// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/exchange"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// Before a round, a client asks all members. The question and the replies expire with the client's lease. A member
// replies twice, so that a slow check is not taken for a manager that cannot restore.

// Question asks the members whether they can do their part.
type Question struct {
	Action   Action      `json:"action"`
	Target   Target      `json:"target,omitzero"`
	Restorer ha.MemberID `json:"restorer,omitempty"` // it also looks for the backup
	// Primary is the latest primary. No other member knows the cluster's last commit.
	Primary ha.MemberID `json:"primary,omitempty"`
	Wanted  Database    `json:"wanted"` // of an undo
	// Cancels is true for an undo before the members are known to have moved their files.
	Cancels bool `json:"cancels,omitempty"`
}

// Reply is one member's answer to a [Question].
type Reply struct {
	Done    bool   `json:"done,omitempty"`
	Problem string `json:"problem,omitempty"`
	Round   int64  `json:"round"` // in the member's journal
	Risk    string `json:"risk,omitempty"`
	// Free is the space on the database's volumes, in bytes, or 0 if it is unknown.
	Free   uint64 `json:"free,omitempty"`
	Choice Choice `json:"choice,omitzero"`
	// Slots names the logical replication slots of a primary.
	Slots []string `json:"slots,omitempty"`
	// Lacks is true if the member does not have all files that an undo would bring back.
	Lacks bool `json:"lacks,omitempty"`
	// Aside lists the directories that are set aside, by the ID of their plan.
	Aside map[string][]string `json:"aside,omitempty"`
}

// Choice is the backup from which a target is restored.
type Choice struct {
	Archive  string    `json:"archive"`
	Backup   string    `json:"backup"`
	Finished time.Time `json:"finished"`
	Size     int64     `json:"size"` // of the database, in bytes
}

// mebibytes returns the size, rounded up.
func (c Choice) mebibytes() int64 { return (c.Size + 1<<20 - 1) >> 20 }

// answerChecks replies to the questions that have no final reply of this member.
func (a *Agent) answerChecks(ctx context.Context, s *state) error {
	for _, e := range s.own.Entries {
		id, isCheck := strings.CutPrefix(e.Key, s.keys.checks())
		var q Question
		if !isCheck || json.Unmarshal(e.Value, &q) != nil || replyOf(s.own, s.keys, id, a.Member).Done {
			continue
		}
		key := s.keys.reply(id, string(a.Member))
		if _, err := exchange.Answer(ctx, a.Store, e, key, Reply{}); err != nil {
			return err
		}
		if _, err := exchange.Answer(ctx, a.Store, e, key, a.answer(ctx, e, q)); err != nil {
			return err
		}
	}
	return nil
}

// answer runs the member's check until the question expires.
func (a *Agent) answer(ctx context.Context, e dcs.Entry, q Question) (reply Reply) {
	undo := ""
	if q.Action == Undo {
		undo = a.Journal.asideOf(q.Wanted)
	}
	err := exchange.WhileUnchanged(ctx, a.Store, e.Key, e.Modified, func(ctx context.Context) (err error) {
		reply, err = a.Check(ctx, q, undo, a.Journal.Aside)
		return err
	})
	if err != nil {
		reply.Problem = err.Error()
	}
	if q.Action == Undo && undo == "" && !q.Cancels {
		reply.Lacks = true
	}
	reply.Done, reply.Round = true, a.Journal.Round
	return reply
}

func replyOf(own dcs.Snapshot, k keys, id string, name ha.MemberID) (r Reply) {
	if e, found := own.Get(k.reply(id, string(name))); found && json.Unmarshal(e.Value, &r) != nil {
		return Reply{Done: true, Problem: "its reply cannot be parsed; run the same release of gausskit on all hosts"}
	}
	return r
}

// replyTimeout is how long a client waits for a member to begin its check.
const replyTimeout = 30 * time.Second

// ask returns the replies of members. It refuses if one of them does not reply, or has a problem.
func (c Client) ask(ctx context.Context, q Question, names []ha.MemberID) (replies map[ha.MemberID]Reply, refusal error) {
	const ttl = 15 * time.Second
	err := exchange.Renewing(ctx, c.Store, ttl, func(ctx context.Context, lease dcs.LeaseID) error {
		k, id := keys(c.Cluster), fmt.Sprintf("%016x", uint64(lease))
		if _, err := exchange.Put(ctx, c.Store, k.checks()+id, lease, q); err != nil {
			return err
		}
		for began := time.Now(); wait.For(ctx, pollInterval); {
			s, err := k.load(ctx, c.Store)
			if err != nil {
				return err
			}
			if replies, refusal = s.collect(id, names, time.Since(began) > replyTimeout); replies != nil || refusal != nil {
				return nil
			}
		}
		return context.Cause(ctx)
	})
	if err != nil {
		return nil, fmt.Errorf("cannot check the members: %w", err)
	}
	return replies, refusal
}

// collect returns the replies to a question, or nil if some are missing.
func (s *state) collect(id string, names []ha.MemberID, late bool) (map[ha.MemberID]Reply, error) {
	replies := map[ha.MemberID]Reply{}
	for _, name := range names {
		_, began := s.own.Get(s.keys.reply(id, string(name)))
		switch r := replyOf(s.own, s.keys, id, name); {
		case r.Problem != "":
			return nil, refuse("%s: %s", name, r.Problem)
		case r.Done:
			replies[name] = r
		case late && !began && s.isAlive(name):
			return nil, refuse("the manager of %s does not reply; if it is an older release, upgrade it, or follow %s", name, byHand)
		case late && !s.isAlive(name) && (!began || !s.Phase.parks()):
			return nil, notRunning(name)
		}
	}
	if slices.ContainsFunc(names, func(name ha.MemberID) bool { return !replies[name].Done }) {
		return nil, nil
	}
	return replies, nil
}
