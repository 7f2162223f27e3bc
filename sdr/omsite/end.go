// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// fence stops the reachable machines of the old primary site from accepting writes. It does not
// depend on a login, because a server that rejects gsql still commits for its existing clients.
func (s *Site) fence() []plan.Step {
	return []plan.Step{
		s.noted("fence", "so that nobody takes it for the primary when it comes back", func(r record) bool { return r.Role == sdr.RoleOld },
			func(r *record) error { r.Role = sdr.RoleOld; return nil },
			func(r *record) error { r.Role = sdr.RolePrimary; return nil }),
		{Name: "stop", Do: []plan.Op{do("gs_ctl stop -m immediate on all nodes that answer", func(ctx context.Context) error {
			if err := s.noteFirst(ctx); err != nil {
				return err
			}
			if err := s.halt(ctx, asStandby); err != nil {
				return err
			}
			return s.lostSinceReady(ctx)
		})}, After: append(s.startsAsSeen(asStandby), check("none that answers accepts writes", s.allDown)), Undo: []plan.Op{do(asPrimary.String(), func(ctx context.Context) error { return s.restartAs(ctx, asPrimary) })}},
	}
}

// seize promotes the server with the most WAL, without the other site's cooperation.
func (s *Site) seize(other sdr.Site) []plan.Step {
	grab := s.noted("seize", "from here on "+other.Name()+" is the old primary", func(r record) bool { return r.Role == sdr.RolePrimary && r.Seized }, nil,
		func(r *record) error { r.Role, r.Seized = sdr.RoleStandby, false; return nil })
	grab.Do = []plan.Op{do("choose the server with the highest term and the most WAL, and write "+relationFile+" on all nodes", func(ctx context.Context) error {
		var best *server
		all := s.servers(ctx)
		for i, v := range all {
			if v.err == nil && !v.down && (best == nil || v.term > best.term || v.term == best.term && (v.flush > best.flush || v.flush == best.flush && v.role == roleMain)) {
				best = &all[i]
			}
		}
		if best == nil {
			return fmt.Errorf("no server of %s responds", s.c.Name)
		}
		return s.note(ctx, func(r *record) error {
			r.Role, r.Seized, r.Main = sdr.RolePrimary, true, best.node.Name
			return nil
		})
	})}
	return append([]plan.Step{grab}, s.promote()...)
}

// dissolve stops admitting the other site and forgets it. Removing the channels would not end the
// stream; only a pg_hba.conf rule keeps a main standby out.
func (s *Site) dissolve() []plan.Step {
	return []plan.Step{
		s.barred(),
		{Name: "end the stream",
			Do: []plan.Op{do("gsql: pg_terminate_backend and pg_drop_replication_slot for each main standby", s.endStream)},
			After: []plan.Check{check("no main standby streams, and no slot is left", func(ctx context.Context) (string, error) {
				left, err := s.mainSlots(ctx)
				return strings.Join(left, ", "), err
			})},
		},
		{Name: "forget", Do: []plan.Op{
			do("gsql: put back hadr_user_info as it was", s.forgetLogin),
			do("gs_guc set: put back all settings as they were before the relation", func(ctx context.Context) error { return s.putBack(ctx, beforeRelation) }),
			do("write "+relationFile+" on all nodes: no relation", s.forget),
		}, After: []plan.Check{check("no relation is on record", s.isForgotten)}},
	}
}

func (s *Site) isForgotten(ctx context.Context) (string, error) {
	r, err := s.load(ctx)
	if err == nil && r.Partner != "" {
		return "the site is still " + string(r.Role) + " to " + r.Partner, nil
	}
	return "", err
}

// mainSlots returns the slots and WAL senders of main standbys.
func (s *Site) mainSlots(ctx context.Context) ([]string, error) {
	n, err := s.primary(ctx)
	if err != nil {
		return nil, err
	}
	rows, err := s.sql(ctx, n, "select 'gk', slot_name from pg_get_replication_slots();\n"+senders)
	var left []string
	for _, row := range rows {
		if strings.HasSuffix(row[0], "_hadr") || strings.Contains(row[0], "[hadr_") {
			left = append(left, row[0])
		}
	}
	return left, err
}

func (s *Site) endStream(ctx context.Context) error {
	n, err := s.primary(ctx)
	if err != nil {
		return err
	}
	rows, err := s.sql(ctx, n, senders)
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
			if strings.HasSuffix(name, "_hadr") { // a slot that is in use is retried in the next round
				if _, err := s.sql(ctx, n, "select pg_drop_replication_slot('"+name+"');"); err != nil {
					return "", err
				}
			}
		}
		return strings.Join(left, ", "), nil
	})
}

// leave stops following. The servers keep their data and accept no writes. Each waits for a primary
// in its own cluster, and gs_ctl failover can promote it.
func (s *Site) leave() []plan.Step {
	if s.c.HasCM {
		return s.leaveManaged()
	}
	return []plan.Step{
		{Name: "leave", Do: []plan.Op{
			do("gs_ctl stop -m immediate on all", func(ctx context.Context) error { return s.onEach(ctx, s.stopNow) }),
			do("take the lines for the other site out of "+hbaFile, func(ctx context.Context) error {
				r, err := s.load(ctx)
				if err != nil || len(r.Peers) == 0 {
					return err
				}
				return s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.rules(ctx, n, withdraw) })
			}),
			do("gs_guc set: put back all settings as they were before the relation", func(ctx context.Context) error { return s.putBack(ctx, beforeRelation) }),
			do("gs_ctl start -M standby on all", func(ctx context.Context) error {
				return s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.start(ctx, n, modeStandby) })
			}),
			do("write "+relationFile+" on all nodes: no relation", s.forget),
		}, After: []plan.Check{
			check("no relation is on record", s.isForgotten),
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

// leaveManaged is leave for a cluster managed by CM. CM would promote a server if the cluster were
// configured as an ordinary one, so it remains configured as the standby of a site that no longer
// admits it.
func (s *Site) leaveManaged() []plan.Step {
	return []plan.Step{{Name: "leave", Do: []plan.Op{do("write "+relationFile+" on all nodes: no relation", s.forget)}, After: []plan.Check{
		check("no relation is on record", s.isForgotten),
		check("no server accepts writes", func(ctx context.Context) (string, error) {
			for _, v := range s.servers(ctx) {
				if v.err != nil || v.isWritable() {
					return v.String(), v.err
				}
			}
			return "", nil
		}),
	}}}
}
