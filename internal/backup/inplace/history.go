// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// keptRounds is the number of earlier rounds that the store holds.
const keptRounds = 32

// Event summarizes a round.
type Event struct {
	Round  int64     `json:"round"`
	Action Action    `json:"action"`
	By     string    `json:"by,omitempty"`
	Reason string    `json:"reason,omitempty"`
	Began  time.Time `json:"began"`
	Target Target    `json:"target,omitzero"`
	// Finished is true if the round has given the cluster its database.
	Finished bool          `json:"finished"`
	End      ha.RestoreEnd `json:"end,omitzero"`
	// Current is true if the round has restored the database that the cluster has now.
	Current bool `json:"current,omitempty"`
}

func (r *Record) event() Event {
	return Event{
		Round: r.Round, Action: r.Action, By: r.By, Reason: r.Reason, Began: r.Began, Target: r.Target, End: r.End,
		Finished: r.Phase == Joining || r.Phase == Done,
	}
}

// String describes the round without its time.
func (e Event) String() string {
	var text string
	switch {
	case e.Action == Undo && e.Finished:
		text = e.By + " undid a restore"
	case e.Action == Undo:
		text = e.By + " requested the undo of a restore, which has not finished"
	case e.Finished:
		text = fmt.Sprintf("%s restored the cluster to %s, from archive %s", e.By, e.Target, e.Target.Archive)
	default:
		text = fmt.Sprintf("%s requested a restore to %s, which has not finished", e.By, e.Target)
	}
	if e.Reason != "" {
		text += " (" + e.Reason + ")"
	}
	return text
}

// archiveRound returns the changes that keep the latest round in the history, before another replaces its record.
func (s *state) archiveRound() []dcs.Op {
	if s.Action == "" {
		return nil
	}
	return []dcs.Op{{Key: s.keys.event(s.Round), Value: encode(s.event())}, {Key: s.keys.event(s.Round - keptRounds), Delete: true}}
}

// History returns the rounds, oldest first.
func (c Client) History(ctx context.Context) (events []Event, err error) {
	s, err := keys(c.Cluster).loadOwn(ctx, c.Store)
	if err != nil {
		return nil, err
	}
	for _, stored := range s.own.Entries {
		if !strings.HasPrefix(stored.Key, s.keys.events()) {
			continue
		}
		var e Event
		if err := json.Unmarshal(stored.Value, &e); err != nil {
			return nil, fmt.Errorf("cannot parse %s: %w", stored.Key, err)
		}
		events = append(events, e)
	}
	if s.Action != "" {
		events = append(events, s.event())
	}
	for i, e := range events {
		events[i].Current = e.Action == Restore && Database(e.Round) == s.Current
	}
	slices.SortFunc(events, func(a, b Event) int { return cmp.Compare(a.Round, b.Round) })
	return events, nil
}
