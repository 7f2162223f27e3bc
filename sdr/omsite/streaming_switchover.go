// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// yield stops writes on the primary site, so that the other site has every commit in this site's
// WAL.
func (s streaming) yield(other sdr.Site) []plan.Step {
	return []plan.Step{
		{Name: "ready", Before: []plan.Check{s.cmIsConfigured(), s.condition("the main standby of "+other.Name()+" streams", s.isFollowed)}},
		{Name: "read-only", Why: "a server started with this file rejects writes, unless a transaction explicitly requests them",
			Do: []plan.Op{
				do("write "+maintenanceFile+" in all data directories", func(ctx context.Context) error {
					if err := s.recordLeader(ctx); err != nil {
						return err
					}
					return s.setMaintenance(ctx, true)
				}),
				do("gs_ctl stop -m immediate on all, then "+asPrimary.String(), func(ctx context.Context) error { return s.restartAs(ctx, asPrimary) }),
			},
			After: []plan.Check{check("the primary rejects writes", s.isReadOnly)},
			Undo: []plan.Op{
				do("remove "+maintenanceFile+" in all data directories", func(ctx context.Context) error { return s.setMaintenance(ctx, false) }),
				do("gs_ctl stop -m immediate on all, then "+asPrimary.String(), func(ctx context.Context) error {
					if err := s.restartAs(ctx, asPrimary); err != nil {
						return err
					}
					if err := s.updateRecord(ctx, func(r *record) error { r.Barred = false; return nil }); err != nil {
						return err
					}
					return s.until(ctx, func(ctx context.Context) (string, error) { return s.areAll(ctx, asPrimary) })
				}),
			},
		},
		{Name: "barrier", Why: "the server writes no WAL after the barrier until it is restarted",
			Do: []plan.Op{
				do("gsql: select gs_streaming_dr_in_switchover(), once for each start of the server", s.putBarrier),
			},
			After: []plan.Check{check("gs_streaming_dr_service_truncation_check() has been called and the main standby of "+
				other.Name()+" has all WAL", s.barrierReplicated)},
		},
		{Name: "stop", Why: "from this point, the other site may take over",
			Do: append(s.stopAll(asStandby),
				do("gs_ctl query -L on all: the barrier is the last record; write "+relationFile+" on all nodes", func(ctx context.Context) error {
					if err := unmet(s.endsAtBarrier(ctx)); err != nil {
						return err
					}
					return s.updateRecord(ctx, func(r *record) error { r.Role = sdr.RoleYielded; return nil })
				})),
			After: []plan.Check{
				check("the change is recorded", func(ctx context.Context) (string, error) {
					r, err := s.load(ctx)
					if err == nil && r.Role != sdr.RoleYielded {
						return "the end of the WAL is not recorded", nil
					}
					return "", err
				}),
				check("no server is running", s.allDown),
			},
			Undo: []plan.Op{do("restore the previous "+relationFile+" on all nodes", func(ctx context.Context) error {
				return s.updateRecord(ctx, func(r *record) error { r.Role, r.End = sdr.RolePrimary, 0; return nil })
			})},
		},
	}
}

// isFollowed checks that a main standby is streaming from the primary, and returns the reason if
// the check fails.
func (s streaming) isFollowed(ctx context.Context) (string, error) {
	n, err := s.primary(ctx)
	if err != nil {
		return "", err
	}
	rows, err := s.sql(ctx, n, sendersQuery)
	for _, row := range rows {
		if strings.Contains(row[0], "[hadr_") {
			return "", nil
		}
	}
	return "no main standby is streaming", err
}

// sendersQuery includes the application name, which is the only way to recognize the main standby.
const sendersQuery = "select 'gk', application_name, receiver_flush_location, receiver_replay_location, pid from pg_stat_replication;"

// isReadOnly checks that clients cannot write by default, and returns the reason if the check
// fails. The statement used for the check modifies no data.
func (s streaming) isReadOnly(ctx context.Context) (string, error) {
	n, err := s.primary(ctx)
	if err != nil {
		return "", err
	}
	_, err = s.sql(ctx, n, "drop table if exists gausskit_no_such_table;")
	if err != nil && strings.Contains(err.Error(), "read-only transaction") {
		return "", nil
	}
	return n.Name + " accepts writes", err
}

// putBarrier writes the switchover barrier to the WAL and records the barrier's end position. The
// SQL function that writes the barrier hangs if it is called twice in one server process. If an
// earlier attempt may have called it, the server is restarted first.
func (s streaming) putBarrier(ctx context.Context) error {
	r, err := s.load(ctx)
	if err != nil {
		return err
	}
	if r.Barred {
		if err := s.restartAs(ctx, asPrimary); err != nil {
			return err
		}
	}
	if err := s.updateRecord(ctx, func(r *record) error { r.Barred, r.End = true, 0; return nil }); err != nil {
		return err
	}
	var n *Node
	err = s.until(ctx, func(ctx context.Context) (string, error) {
		n, err = s.primary(ctx)
		return "", err
	})
	if err != nil {
		return err
	}
	output, err := s.queryValue(ctx, n, "select 'gk', * from gs_streaming_dr_in_switchover();")
	if err == nil && output != "t" {
		err = fmt.Errorf("%s: gs_streaming_dr_in_switchover: %q: the server was not started with %s", n.Name, output, maintenanceFile)
	}
	if err != nil {
		return err
	}
	text, err := s.queryValue(ctx, n, "select 'gk', pg_current_xlog_location();")
	if err != nil {
		return err
	}
	end, err := wal.ParseLSN(text)
	if err != nil {
		return err
	}
	v := s.query(ctx, n)
	return s.updateRecord(ctx, func(r *record) error { r.End, r.Term = end, max(r.Term, v.term); return nil })
}

// barrierReplicated checks that the main standby has all WAL up to the barrier, and returns the
// reason if that cannot be confirmed. It also triggers the handshake in which the servers confirm
// the barrier, because a gs_sdr process on the other site waits for that handshake.
func (s streaming) barrierReplicated(ctx context.Context) (string, error) {
	r, err := s.load(ctx)
	if err != nil {
		return "", err
	}
	if r.End == 0 || !r.Barred {
		return "there is no barrier", nil
	}
	n, err := s.primary(ctx)
	if err != nil {
		return "", err
	}
	rows, err := s.sql(ctx, n, "select 'gk', 'parted', * from gs_streaming_dr_service_truncation_check();\n"+sendersQuery)
	if err != nil {
		return "", err
	}
	why := "no main standby is streaming"
	for _, row := range rows {
		if !strings.Contains(row[0], "[hadr_") {
			continue
		}
		if row[1] == r.End.String() && row[2] == r.End.String() {
			return "", nil
		}
		why = fmt.Sprintf("the main standby has received %s and replayed %s, but the WAL ends at %s", row[1], row[2], r.End)
	}
	return why, nil
}

// endsAtBarrier checks that the WAL of each stopped server ends at the barrier, and names the
// servers that have later records. Such records can exist because clients may write again after a
// restart. The position that gs_ctl reports is the start of the last record.
func (s streaming) endsAtBarrier(ctx context.Context) (string, error) {
	r, err := s.load(ctx)
	if err != nil {
		return "", err
	}
	return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
		text, err := s.must(ctx, n, nil, "gs_ctl", "query", "-D", n.Dir, "-L", r.End.String())
		if err != nil {
			return "", err
		}
		_, rest, _ := strings.Cut(text, "MAX_LSN:")
		word, _, _ := strings.Cut(strings.TrimSpace(rest), "\n")
		last, err := wal.ParseLSN(strings.TrimSpace(word))
		if err != nil {
			return "", fmt.Errorf("%s: gs_ctl query -L: %w", n.Name, err)
		}
		if r.End == 0 || last >= r.End {
			return fmt.Sprintf("a record at %s follows the barrier, which ends at %s", last, r.End), nil
		}
		return "", nil
	})
}

// take returns the steps that promote this site once it has all WAL from the site that stepped
// down.
func (s streaming) take(other sdr.Site) []plan.Step {
	accept := s.recordStep("take", "from this point, the other site cannot undo the switchover",
		func(r record) bool { return r.Role == sdr.RolePrimary && !r.Forced }, nil,
		func(r *record) error { r.Role = sdr.RoleStandby; return nil })
	accept.Before = []plan.Check{s.condition("the main standby has all WAL of the former primary site "+other.Name(), func(ctx context.Context) (string, error) {
		_, why, err := s.hasAllWAL(ctx, other)
		return why, err
	})}
	accept.Do = []plan.Op{do("write "+relationFile+" on all nodes", func(ctx context.Context) error {
		main, why, err := s.hasAllWAL(ctx, other)
		if err := unmet(why, err); err != nil {
			return err
		}
		return s.updateRecord(ctx, func(r *record) error {
			r.Role = sdr.RolePrimary
			r.Forced = false
			r.Main = main
			return nil
		})
	})}
	return append([]plan.Step{accept}, s.promote()...)
}

// hasAllWAL checks that this site has all WAL from the site that stepped down and is allowed to
// take over. It returns the reason if the check fails. It also returns the server that has the WAL.
func (s streaming) hasAllWAL(ctx context.Context, other sdr.Site) (main, why string, err error) {
	end, why, err := s.yieldedEnd(ctx, other)
	if err != nil || why != "" {
		return "", why, err
	}
	why = s.c.Name + " has no main standby"
	for _, v := range s.servers(ctx) {
		if v.role == roleMain && v.flush == end && v.replay == end {
			return v.node.Name, "", nil
		}
		if v.role == roleMain {
			why = fmt.Sprintf("%s has received %s and replayed %s, but needs %s", v.node.Name, v.flush, v.replay, end)
		}
	}
	return "", why, nil
}

// termStep is the amount by which a promotion raises the term. gs_sdr uses the same value.
const termStep = 100

// promote makes the leading server the primary. A main standby rejects gs_ctl failover, so it is
// restarted in pending mode and then notified to become the primary.
func (s streaming) promote() []plan.Step {
	back := do("gs_ctl stop -m immediate on all, then "+asStandby.String(), func(ctx context.Context) error {
		for _, v := range s.servers(ctx) {
			switch {
			case v.err != nil: // the server that did not respond may be the primary
				return v.err
			case v.isWritable():
				return fmt.Errorf("%w: %s accepts writes", sdr.ErrTaken, v.node.Name)
			}
		}
		if err := s.writeRunMode(ctx, runStandby); err != nil {
			return err
		}
		return s.restartAs(ctx, asStandby)
	})
	return []plan.Step{
		{Name: "promote",
			Do: []plan.Op{do("on the leading node: gs_ctl stop -m immediate, gs_ctl start -M pending, gs_ctl notify -M primary -T <the highest term of all servers + 100>", s.promoteFirst)},
			After: []plan.Check{check("one server is Primary and accepts writes", func(ctx context.Context) (string, error) {
				if names := writable(s.servers(ctx)); len(names) != 1 {
					return fmt.Sprintf("%d servers accept writes", len(names)), nil
				}
				why, err := s.isReadOnly(ctx)
				if err == nil && why == "" {
					return "the primary is read-only", nil
				}
				return "", err
			})},
			Undo: []plan.Op{back},
		},
		{Name: "standbys", Why: "cascade standbys do not follow a primary",
			Do: []plan.Op{do("on the others: gs_ctl restart -m immediate -M standby", func(ctx context.Context) error {
				if s.c.HasCM {
					return s.startAs(ctx, asPrimary)
				}
				first, err := s.first(ctx)
				if err != nil {
					return err
				}
				return s.onEach(ctx, func(ctx context.Context, n *Node) error {
					v := s.query(ctx, n)
					if v.err != nil || v.isWritable() || v.role == roleStandby {
						return v.err // an unresponsive server may be the primary
					}
					return s.restart(ctx, n, s.followerMode(ctx, asPrimary, n, first))
				})
			})},
			After: []plan.Check{check("the other servers follow the primary", func(ctx context.Context) (string, error) { return s.areAll(ctx, asPrimary) })},
		},
		s.runModeStep(false),
	}
}

func (s streaming) promoteFirst(ctx context.Context) error {
	n, err := s.first(ctx)
	if err != nil {
		return err
	}
	term := uint64(0)
	for _, v := range s.servers(ctx) {
		if v.isWritable() {
			return nil
		}
		term = max(term, v.term)
	}
	if err := s.reach(ctx, n); err != nil { // check before the other servers are stopped
		return fmt.Errorf("%s: %w", n.Name, err)
	}
	if err := s.writeRunMode(ctx, runPrimary); err != nil {
		return err
	}
	if err := s.updateRecord(ctx, func(r *record) error {
		r.Term = max(r.Term, term+termStep)
		term = r.Term
		return nil
	}); err != nil {
		return err
	}
	if s.c.HasCM {
		if err := s.halt(ctx, asPrimary); err != nil {
			return err
		}
	}
	if v := s.query(ctx, n); v.role != rolePending {
		if err := s.restart(ctx, n, modePending); err != nil {
			return err
		}
	}
	return s.notifyPrimary(ctx, n, term)
}

// notifyPrimary promotes a pending server. The server becomes the primary only after it has
// replayed all its WAL, so success is determined from the server's role and not from the exit
// status of gs_ctl.
func (s streaming) notifyPrimary(ctx context.Context, n *Node, term uint64) error {
	output, v := "", server{role: rolePending}
	err := s.until(ctx, func(ctx context.Context) (string, error) {
		if v.role == rolePending || v.err != nil { // a pending server rejects ordinary queries
			r, err := s.ctlWithTimeout(ctx, n, "notify", "-D", n.Dir, "-M", modePrimary, "-T", fmt.Sprint(term))
			if err != nil {
				return "", err
			}
			output = causeLine(string(r.Stderr), string(r.Stdout))
		}
		v = s.query(ctx, n)
		if v.down || v.isWritable() {
			return "", nil
		}
		return fmt.Sprintf("%v; gs_ctl notify: %s", v, output), nil
	})
	if v.down {
		return fmt.Errorf("%s: the server exited during its promotion; gs_ctl notify: %s", n.Name, output)
	}
	return err
}

// follow returns the steps that turn the former primary site into a standby of the other site.
func (s streaming) follow(other sdr.Site) []plan.Step {
	is := func(r record) bool { return r.Role == sdr.RoleStandby }
	return []plan.Step{
		s.recordStep("follow", "", is, func(r *record) error { r.Role, r.Barred = sdr.RoleStandby, false; return nil },
			func(r *record) error { r.Role = sdr.RoleYielded; return nil }),
		s.runModeStep(true),
		{Name: "standbys",
			Before: []plan.Check{s.condition(other.Name()+" accepts writes", func(ctx context.Context) (string, error) {
				st, err := other.Look(ctx)
				if err == nil && !st.Writable {
					return fmt.Sprintf("its role is %s", st.Role), nil
				}
				return "", err
			})},
			Do: []plan.Op{
				do("remove "+maintenanceFile+" in all data directories", func(ctx context.Context) error { return s.setMaintenance(ctx, false) }),
				do(asStandby.String(), func(ctx context.Context) error { return s.startAs(ctx, asStandby) }),
			},
			After: []plan.Check{
				check("one server is Main Standby and streams from the primary of "+other.Name(), s.mainStreams),
				check("the others follow it", func(ctx context.Context) (string, error) { return s.areAll(ctx, asStandby) }),
			},
			Undo: s.stopAll(asStandby),
		},
	}
}
