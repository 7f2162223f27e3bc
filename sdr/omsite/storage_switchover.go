// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// This file switches the roles of two clusters on shared storage. gs_ddr stops the old primary
// cluster immediately and promotes the other regardless of how much WAL it has. This package shuts
// the servers down cleanly, which writes a checkpoint as the last WAL record, and promotes only a
// server that has replayed that checkpoint.

// storageSendersQuery finds the other site's main standby. On shared storage, the primary sends WAL
// to no other server.
const storageSendersQuery = "select 'gk', peer_role, peer_state, sender_flush_location, receiver_flush_location, pid from pg_stat_get_wal_senders();"

// maxLag is how far the main standby may lag behind when a switchover stops the primary. Clients
// are disconnected while the main standby catches up.
const maxLag = wal.Bytes(16 << 20)

// isFollowed checks that a main standby has nearly all of this site's WAL, and returns the reason
// if the check fails.
func (s sharedStorage) isFollowed(ctx context.Context) (string, error) {
	n, err := s.primary(ctx)
	if err != nil {
		return "", err
	}
	rows, err := s.sql(ctx, n, storageSendersQuery)
	why := "no main standby is receiving WAL"
	for _, row := range rows {
		if len(row) < 4 || row[0] != s.peerRole() {
			continue
		}
		sent, err := wal.ParseLSN(row[2])
		if err != nil {
			return "", err
		}
		has, err := wal.ParseLSN(row[3])
		switch {
		case err != nil:
			return "", err
		case row[1] != stateNormal:
			why = "its state is " + row[1]
		case has.Behind(sent) > maxLag:
			why = fmt.Sprintf("it is %s behind", has.Behind(sent))
		default:
			return "", nil
		}
	}
	return why, err
}

// peerRole returns the role that a primary reports for the other site's main standby.
func (s sharedStorage) peerRole() string {
	if s.c.Storage == gssdr.Dorado {
		return "StandbyCluster_Standby"
	}
	return roleStandby
}

// yield stops writes on the primary site and records where its WAL ends.
func (s sharedStorage) yield(other sdr.Site) []plan.Step {
	return []plan.Step{
		{Name: "ready", Before: []plan.Check{s.cmIsConfigured(), s.condition("the main standby of "+other.Name()+" is receiving WAL", s.isFollowed)}},
		{Name: "stop", Why: "a clean shutdown ends the WAL with a checkpoint; the other site may then take over",
			Do: []plan.Op{
				do(s.stopCommands(), func(ctx context.Context) error { return s.stop(ctx, stopFast) }),
				do("pg_controldata: read the end of the WAL, after starting and stopping all servers again if the shutdown was not clean; "+
					s.modeCommands(runStandby)+"; write "+relationFile+" on all nodes", func(ctx context.Context) error {
					end, err := s.cleanWALEnd(ctx)
					if err != nil {
						return err
					}
					if err := s.setMode(ctx, runStandby); err != nil {
						return err
					}
					return s.updateRecord(ctx, func(r *record) error { r.Role, r.End = sdr.RoleYielded, end; return nil })
				}),
			},
			After: []plan.Check{
				check("the change is recorded", func(ctx context.Context) (string, error) {
					r, err := s.load(ctx)
					if err == nil && r.Role != sdr.RoleYielded {
						return "the end of the WAL is not recorded", nil
					}
					return "", err
				}),
				s.hasMode(runStandby),
				check("no server is running", s.allDown),
			},
			Undo: []plan.Op{do("restore the previous "+relationFile+" on all nodes; "+s.restartCommands(runPrimary), func(ctx context.Context) error {
				if err := s.updateRecord(ctx, func(r *record) error { r.Role, r.End = sdr.RolePrimary, 0; return nil }); err != nil {
					return err
				}
				if err := s.restartAs(ctx, runPrimary); err != nil {
					return err
				}
				return s.until(ctx, func(ctx context.Context) (string, error) { return s.areAll(ctx, storagePrimary) })
			})},
		},
	}
}

// take returns the steps that promote this site once it has all WAL from the site that stepped
// down.
func (s sharedStorage) take(other sdr.Site) []plan.Step {
	accept := s.recordStep("take", "from this point, the other site cannot undo the switchover",
		func(r record) bool { return r.Role == sdr.RolePrimary && !r.Forced }, nil,
		func(r *record) error { r.Role = sdr.RoleStandby; return nil })
	accept.Do = []plan.Op{do("write "+relationFile+" on all nodes", func(ctx context.Context) error {
		main, why, err := s.hasApplied(ctx, other)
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
	steps := append(s.askAboutArray(fmt.Sprintf("In the storage array's console, swap the primary and secondary resources of the WAL replication pair. Is the WAL volume of %s now the primary resource, and that of %s the read-only secondary resource?",
		s.c.Name, other.Name()), true), accept)
	steps[0].Before = []plan.Check{s.condition("the main standby has replayed all WAL of the former primary site "+other.Name(),
		func(ctx context.Context) (string, error) {
			_, why, err := s.hasApplied(ctx, other)
			return why, err
		})}
	return append(steps, s.promote(other)...)
}

// hasApplied checks that this site has replayed all WAL from the site that stepped down and is
// allowed to take over. It returns the reason if the check fails. It also returns the server that
// has the WAL.
func (s sharedStorage) hasApplied(ctx context.Context, other sdr.Site) (main, why string, err error) {
	end, why, err := s.yieldedEnd(ctx, other)
	if err != nil || why != "" {
		return "", why, err
	}
	why = s.c.Name + " has no main standby"
	for _, v := range s.servers(ctx) {
		if v.role != roleMain {
			continue
		}
		if v.replay > end { // end is the start of the last record
			return v.node.Name, "", nil
		}
		why = fmt.Sprintf("%s has replayed the WAL up to %s, but the last record is at %s", v.node.Name, v.replay, end)
	}
	return "", why, nil
}

// promote promotes the main standby while all servers keep running.
func (s sharedStorage) promote(other sdr.Site) []plan.Step {
	return []plan.Step{
		{Name: "run mode", Do: []plan.Op{do(s.modeCommands(runPrimary), func(ctx context.Context) error { return s.setMode(ctx, runPrimary) })},
			After: []plan.Check{s.hasMode(runPrimary)},
			Undo:  []plan.Op{do(s.modeCommands(runStandby), func(ctx context.Context) error { return s.setMode(ctx, runStandby) })},
		},
		{Name: "promote",
			Do: []plan.Op{do("on the main standby, once WAL replay has stopped advancing: gs_ctl failover -D <its directory>", s.promoteMain)},
			After: []plan.Check{check("one server is Primary", func(ctx context.Context) (string, error) {
				if names := writable(s.servers(ctx)); len(names) != 1 {
					return fmt.Sprintf("%d servers accept writes", len(names)), nil
				}
				return "", nil
			})},
			Undo: []plan.Op{do("verify that no server accepts writes", func(ctx context.Context) error {
				for _, v := range s.servers(ctx) {
					switch {
					case v.err != nil: // the server that did not respond may be the primary
						return v.err
					case v.isWritable():
						return fmt.Errorf("%w: %s accepts writes", sdr.ErrTaken, v.node.Name)
					}
				}
				return nil
			})},
		},
		{Name: "standbys", Do: []plan.Op{do(s.startCommands(runPrimary), func(ctx context.Context) error { return s.start(ctx, runPrimary) })},
			After: []plan.Check{check("the others are its standbys", func(ctx context.Context) (string, error) { return s.areAll(ctx, storagePrimary) })}},
		s.admitMain(other), // repeated here because the start task of some earlier releases omitted it
	}
}

// promoteMain promotes the main standby once its replay has stopped advancing. The main standby can
// change between attempts. The output of gs_ctl is unreliable, so the command is repeated until a
// server is the primary.
func (s sharedStorage) promoteMain(ctx context.Context) error {
	var last wal.LSN
	return s.until(ctx, func(ctx context.Context) (string, error) {
		all := s.servers(ctx)
		if len(writable(all)) > 0 {
			return "", nil
		}
		for _, v := range all {
			if v.role != roleMain {
				continue
			}
			if v.replay != last {
				last = v.replay
				return v.node.Name + " is still replaying WAL", nil
			}
			r, err := s.run(ctx, v.node, nil, "gs_ctl", "failover", "-D", v.node.Dir)
			return v.node.Name + ": gs_ctl failover: " + causeLine(string(r.Stderr), string(r.Stdout)), err
		}
		return s.c.Name + " has no main standby", nil
	})
}

// follow returns the steps that turn the old primary site into a standby of the new one.
func (s sharedStorage) follow(other sdr.Site) []plan.Step {
	return []plan.Step{
		s.recordStep("follow", "", func(r record) bool { return r.Role == sdr.RoleStandby }, func(r *record) error { r.Role = sdr.RoleStandby; return nil },
			func(r *record) error { r.Role = sdr.RoleYielded; return nil }),
		s.startAsStandby(other),
	}
}

// fence stops the responding nodes of the old primary site from accepting writes.
func (s sharedStorage) fence() []plan.Step {
	return []plan.Step{
		s.recordStep("fence", "prevents this site from being mistaken for the primary when it returns", func(r record) bool { return r.Role == sdr.RoleOld },
			func(r *record) error { r.Role = sdr.RoleOld; return nil },
			func(r *record) error { r.Role = sdr.RolePrimary; return nil }),
		{Name: "stop",
			Do: []plan.Op{do(s.stopCommands()+"; "+s.modeCommands(runStandby), func(ctx context.Context) error {
				// The servers must stop even if their leader cannot be recorded.
				return errors.Join(s.recordLeader(ctx), s.stopAs(ctx, runStandby), s.lostSinceReady(ctx))
			})},
			After: []plan.Check{s.hasMode(runStandby), check("no reachable server is running", s.allDown)},
			Undo: []plan.Op{do(s.restartCommands(runPrimary), func(ctx context.Context) error {
				if err := s.restartAs(ctx, runPrimary); err != nil {
					return err
				}
				return s.until(ctx, func(ctx context.Context) (string, error) { return s.areAll(ctx, storagePrimary) })
			})},
		},
	}
}

// seize promotes the main standby without the other site's cooperation.
func (s sharedStorage) seize(other sdr.Site) []plan.Step {
	step := s.recordStep("seize", "from this point, "+other.Name()+" is the former primary site",
		func(r record) bool { return r.Role == sdr.RolePrimary && r.Forced },
		func(r *record) error { r.Role, r.Forced = sdr.RolePrimary, true; return nil },
		func(r *record) error { r.Role, r.Forced = sdr.RoleStandby, false; return nil })
	steps := []plan.Step{{Name: "main standby", Why: "the main standby has the most WAL",
		Do: []plan.Op{do(s.startCommands(runStandby)+", unless the servers are running", func(ctx context.Context) error {
			if why, err := s.hasLeader(ctx); err != nil || why == "" {
				return err // the remaining servers are started after the promotion
			}
			return s.start(ctx, runStandby)
		})},
		After: []plan.Check{check("one server is Main Standby", s.hasLeader)}}}
	steps = append(steps, s.askAboutArray(fmt.Sprintf("In the storage array's console, split the WAL replication pair and remove the write protection of the secondary resource. Can %s write to its WAL volume now?", s.c.Name), true)...)
	return append(append(steps, step), s.promote(other)...)
}

// hasLeader checks that a server is the main standby, or has already been promoted.
func (s sharedStorage) hasLeader(ctx context.Context) (string, error) {
	for _, v := range s.servers(ctx) {
		if v.role == roleMain || v.isWritable() {
			return "", nil
		}
	}
	return "no server is Main Standby", nil
}

// dissolve revokes the other site's access and removes that site from the relation record. Removing
// the channels revokes access, because a server trusts only the main standbys listed in them. The
// run mode and ss_disaster_mode are left unchanged, because changing them requires a restart of all
// servers and they have no effect without channels.
func (s sharedStorage) dissolve() []plan.Step {
	return []plan.Step{
		{Name: "channels", Why: "a server trusts every peer that its channels name",
			Do: s.forEach(func(n *Node) string {
				return "gs_guc set -Z datanode -D " + plan.Quote(n.Dir) +
					" -c cross_cluster_replconninfo1 ... -c cross_cluster_replconninfo8; remove the rules for the other site from " + hbaFile
			}, func(ctx context.Context, n *Node) error {
				gone, err := s.crossSiteChannels(ctx, n)
				if err != nil {
					return err
				}
				if err := s.set(ctx, n, nil, gone); err != nil {
					return err
				}
				return s.withdrawMain(ctx, n)
			}),
			After: []plan.Check{check("no server has a channel to the other site", func(ctx context.Context) (string, error) {
				return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
					left, err := s.crossSiteChannels(ctx, n)
					if err != nil || len(left) > 0 {
						return "a channel to the other site remains", err
					}
					return s.admitsMain(ctx, n)
				})
			})},
		},
		{Name: "end the stream",
			Do: []plan.Op{do("gsql: pg_terminate_backend and pg_drop_replication_slot for each main standby", s.endStream)},
			After: []plan.Check{check("no main standby is receiving WAL, and no slot remains", func(ctx context.Context) (string, error) {
				senders, slots, err := s.mainSendersAndSlots(ctx)
				return strings.Join(append(senders, slots...), ", "), err
			})},
		},
		{Name: "forget", Do: []plan.Op{do("remove the relation from "+relationFile+" on all nodes", s.forget)},
			After: []plan.Check{check("no relation is recorded", s.isForgotten)}},
	}
}

// leave stops replication from the other site. The servers keep running: one as a main standby
// without a primary, and the others as its standbys.
func (s sharedStorage) leave() []plan.Step {
	steps := s.leaveManaged()
	steps[0].Do = append(s.forEach(func(n *Node) string {
		return "remove the rules for the other site from " + path.Join(n.Dir, hbaFile)
	}, s.withdrawMain), steps[0].Do...)
	return steps
}

// crossSiteChannels returns the settings that refer to the other site's servers, for removal.
func (s sharedStorage) crossSiteChannels(ctx context.Context, n *Node) (map[string]*string, error) {
	text, err := s.configuration(ctx, n)
	if err != nil {
		return nil, err
	}
	gone := map[string]*string{}
	for slot, value := range channelsIn(text).All() {
		if slot.IsCrossCluster() && value != "" {
			gone[slot.String()] = nil
		}
	}
	return gone, nil
}

// mainSendersAndSlots returns the WAL senders and slots of main standbys.
func (s sharedStorage) mainSendersAndSlots(ctx context.Context) (senders, slots []string, err error) {
	n, err := s.primary(ctx)
	if err != nil {
		return nil, nil, err
	}
	rows, err := s.sql(ctx, n, "select 'gk', 'slot', slot_name from pg_get_replication_slots();\n"+storageSendersQuery)
	for _, row := range rows {
		switch {
		case row[0] == "slot" && isMainSlot(row[1]):
			slots = append(slots, row[1])
		case row[0] == s.peerRole():
			senders = append(senders, row[len(row)-1])
		}
	}
	return senders, slots, err
}

func (s sharedStorage) endStream(ctx context.Context) error {
	return s.until(ctx, func(ctx context.Context) (string, error) {
		senders, slots, err := s.mainSendersAndSlots(ctx)
		if err != nil {
			return "", err
		}
		n, err := s.primary(ctx)
		if err != nil {
			return "", err
		}
		for _, pid := range senders {
			if _, err := s.sql(ctx, n, "select pg_terminate_backend("+pid+");"); err != nil {
				return "", err
			}
		}
		if len(senders) == 0 { // a slot that is in use cannot be dropped
			for _, name := range slots {
				if _, err := s.sql(ctx, n, "select pg_drop_replication_slot('"+name+"');"); err != nil {
					return "", err
				}
			}
		}
		return strings.Join(append(senders, slots...), ", "), nil
	})
}
