// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package mysql

import (
	"context"
	"slices"

	"github.com/gausskit/gausskit/ha/topology"
)

// schedulesEvents reports whether the scheduler is running and has enabled events. Its thread shows
// that even to an account that may not list them.
func (r *reading) schedulesEvents() bool {
	return slices.ContainsFunc(r.threads, func(t row) bool { return t["command"] == "Daemon" && t["user"] == "event_scheduler" })
}

// activeScheduler selects the scheduler's thread unless it has no events. While it starts an event, its state is not
// "Waiting for next activation".
const activeScheduler = "(command = 'Daemon' AND user = 'event_scheduler' AND COALESCE(state, '') <> 'Waiting on empty queue')"

func (f *slowFacts) readEvents(ctx context.Context, s *session, r *reading) error {
	f.events = nil
	if !r.schedulesEvents() {
		return nil
	}
	events, err := s.query(ctx, "SELECT CONCAT(event_schema, '.', event_name) AS name FROM information_schema.events WHERE status = 'ENABLED' ORDER BY 1 LIMIT 10")
	if s.broken {
		return err
	}
	for _, e := range events {
		f.events = append(f.events, e["name"])
	}
	return nil
}

func (r *reading) events() *topology.Events {
	if !r.schedulesEvents() {
		return nil
	}
	return &topology.Events{Names: r.facts.events, Unfenced: r.mariaDB && !r.facts.holds("SUPER")}
}

// setScheduler starts or stops MariaDB's event scheduler. Events run with their definer's privileges,
// which often override read_only. MySQL needs none of this, because super_read_only applies to all.
// A missing privilege is no error, because it must not prevent the rest of a fence; plans report it.
func (o *operation) setScheduler(ctx context.Context, from, to string) error {
	if !o.mariaDB || o.variables["event_scheduler"] != from {
		return nil
	}
	if err := o.exec(ctx, "SET GLOBAL event_scheduler = "+to); !isDenied(err) {
		return err
	}
	return nil
}
