// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"strings"

	"github.com/gausskit/gausskit/plan"
)

// dissolve revokes the other site's access and removes that site from the relation record. Removing
// the channels would not end the stream; only a pg_hba.conf rule keeps a main standby out.
func (s streaming) dissolve() []plan.Step {
	return []plan.Step{
		s.rejectStep(),
		{Name: "end the stream",
			Do: []plan.Op{do("gsql: pg_terminate_backend and pg_drop_replication_slot for each main standby", s.endStream)},
			After: []plan.Check{check("no main standby is streaming, and no slot remains", func(ctx context.Context) (string, error) {
				left, err := s.mainSlots(ctx)
				return strings.Join(left, ", "), err
			})},
		},
		{Name: "forget", Do: []plan.Op{
			do("gsql: restore the previous hadr_user_info", s.restoreLogin),
			do("gs_guc set: restore all settings to their values before the relation",
				func(ctx context.Context) error { return s.restoreSettings(ctx, beforeRelation) }),
			do("remove the relation from "+relationFile+" on all nodes", s.forget),
		}, After: []plan.Check{check("no relation is recorded", s.isForgotten)}},
	}
}

const slotsQuery = "select 'gk', slot_name from pg_get_replication_slots();"

func (s streaming) dropSlot(ctx context.Context, n *Node, name string) error {
	_, err := s.sql(ctx, n, "select pg_drop_replication_slot('"+name+"');")
	return err
}

// mainSlots returns the slots and WAL senders of main standbys.
func (s streaming) mainSlots(ctx context.Context) ([]string, error) {
	n, err := s.primary(ctx)
	if err != nil {
		return nil, err
	}
	rows, err := s.sql(ctx, n, slotsQuery+"\n"+sendersQuery)
	var left []string
	for _, row := range rows {
		if strings.HasSuffix(row[0], "_hadr") || strings.Contains(row[0], "[hadr_") {
			left = append(left, row[0])
		}
	}
	return left, err
}

func (s streaming) endStream(ctx context.Context) error {
	n, err := s.primary(ctx)
	if err != nil {
		return err
	}
	rows, err := s.sql(ctx, n, sendersQuery)
	if err != nil {
		return err
	}
	for _, row := range rows {
		if strings.Contains(row[0], "[hadr_") {
			if _, err := s.sql(ctx, n, "select pg_terminate_backend("+row[len(row)-1]+");"); err != nil {
				return err
			}
		}
	}
	return s.until(ctx, func(ctx context.Context) (string, error) {
		left, err := s.mainSlots(ctx)
		if err != nil {
			return "", err
		}
		for _, name := range left {
			if strings.HasSuffix(name, "_hadr") { // if the slot is still in use, the next poll tries to drop it again
				if err := s.dropSlot(ctx, n, name); err != nil {
					return "", err
				}
			}
		}
		return strings.Join(left, ", "), nil
	})
}

// leave stops replication from the other site. The servers keep their data and accept no writes.
// Each server waits for a primary in its own cluster, and gs_ctl failover can promote it.
func (s streaming) leave() []plan.Step {
	if s.c.HasCM {
		return s.leaveManaged()
	}
	return []plan.Step{
		{Name: "leave", Do: []plan.Op{
			do("gs_ctl stop -m immediate on all", func(ctx context.Context) error { return s.onEach(ctx, s.stopNow) }),
			do("remove the rules for the other site from "+hbaFile, func(ctx context.Context) error {
				r, err := s.load(ctx)
				if err != nil || len(r.Peers) == 0 {
					return err
				}
				return s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.rules(ctx, n, withdraw) })
			}),
			do("gs_guc set: restore all settings to their values before the relation",
				func(ctx context.Context) error { return s.restoreSettings(ctx, beforeRelation) }),
			do("gs_ctl start -M standby on all", func(ctx context.Context) error {
				return s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.start(ctx, n, modeStandby) })
			}),
			do("remove the relation from "+relationFile+" on all nodes", s.forget),
		}, After: []plan.Check{
			check("no relation is recorded", s.isForgotten),
			check("each server is Standby", func(ctx context.Context) (string, error) {
				for _, v := range s.servers(ctx) {
					if v.err != nil || v.role != roleStandby {
						return v.String(), v.err
					}
				}
				return "", nil
			}),
		}},
	}
}
