// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// fence stops the reachable machines of the old primary site from accepting writes. It works
// without a SQL connection, because a server that rejects new logins still commits transactions for
// its existing clients.
func (s streaming) fence() []plan.Step {
	return []plan.Step{
		s.recordStep("fence", "prevents this site from being mistaken for the primary when it returns", func(r record) bool { return r.Role == sdr.RoleOld },
			func(r *record) error { r.Role = sdr.RoleOld; return nil },
			func(r *record) error { r.Role = sdr.RolePrimary; return nil }),
		{
			Name: "stop",
			Do: []plan.Op{do("gs_ctl stop -m immediate on all reachable nodes", func(ctx context.Context) error {
				if err := s.recordLeader(ctx); err != nil {
					return err
				}
				if err := s.halt(ctx, asStandby); err != nil {
					return err
				}
				return s.lostSinceReady(ctx)
			})},
			After: append(s.startsAsOnReachable(asStandby), check("no reachable server accepts writes", s.allDown)),
			Undo:  []plan.Op{do(asPrimary.String(), func(ctx context.Context) error { return s.restartAs(ctx, asPrimary) })},
		},
	}
}

// seize promotes the server with the most WAL, without the other site's cooperation.
func (s streaming) seize(other sdr.Site) []plan.Step {
	step := s.recordStep("seize", "from this point, "+other.Name()+" is the former primary site",
		func(r record) bool { return r.Role == sdr.RolePrimary && r.Forced }, nil,
		func(r *record) error { r.Role, r.Forced = sdr.RoleStandby, false; return nil })
	step.Do = []plan.Op{do("choose the server with the highest term and the most WAL, and write "+relationFile+" on all nodes", func(ctx context.Context) error {
		var best *server
		all := s.servers(ctx)
		for i, v := range all {
			if v.err == nil && !v.down &&
				(best == nil || v.term > best.term || v.term == best.term && (v.flush > best.flush || v.flush == best.flush && v.role == roleMain)) {
				best = &all[i]
			}
		}
		if best == nil {
			return fmt.Errorf("no server of %s responds", s.c.Name)
		}
		return s.updateRecord(ctx, func(r *record) error {
			r.Role = sdr.RolePrimary
			r.Forced = true
			r.Main = best.node.Name
			return nil
		})
	})}
	return append([]plan.Step{step}, s.promote()...)
}
