// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// streaming implements [procedures] for two clusters in which each server has its own data, as with
// gs_sdr. A main standby streams from the other site's primary, and cascade standbys follow it.
type streaming struct{ *Site }

func (streaming) tool() gssdr.Tool { return gssdr.SDR }

// mayTakeOver returns an error unless a server responds.
func (s streaming) mayTakeOver(ctx context.Context) error {
	if !slices.ContainsFunc(s.servers(ctx), func(v server) bool { return v.err == nil && !v.down }) {
		return errors.New("none of its servers responds: start one as a standby first")
	}
	return nil
}

// mayRefuse returns nil, because only a promotion makes a switchover irreversible.
func (streaming) mayRefuse(context.Context) error { return nil }

// validate returns an error if the configuration lacks a setting that this part of the task needs.
func (s streaming) validate(p sdr.Part) error {
	if (p == sdr.PartOffer || p == sdr.PartJoin) && s.c.Login == nil {
		return fmt.Errorf("%w: Login: required to start disaster recovery", ErrConfig)
	}
	return nil
}

// recordRelation returns the step that records the relation, with the added precondition that each
// server can become a main standby.
func (s streaming) recordRelation(other sdr.Site, role sdr.Role) plan.Step {
	step := s.Site.recordRelation(other, role)
	step.Before = append(step.Before,
		check("each server of "+s.c.Name+" can connect to its own local_bind_address, which a main standby requires", s.reachesItself))
	return step
}

// keptSegments is the number of WAL segments that a primary retains while the other site copies its
// data. gs_sdr uses the same value.
const keptSegments = "16384"

// offer lets the other site copy this one and stream from it.
func (s streaming) offer(other sdr.Site) []plan.Step {
	kept := keptSegments
	keep := map[string]*string{"wal_keep_segments": &kept}
	return []plan.Step{
		s.recordRelation(other, sdr.RolePrimary),
		s.createKeys(),
		s.login(),
		s.admitStep(other),
		s.channels(other),
		s.runModeStep(false),
		{Name: "keep WAL", Why: "retains the WAL that is written while the other site copies the data",
			Do: s.forEach(func(n *Node) string {
				return "gs_guc set -Z datanode -D " + plan.Quote(n.Dir) + " -c wal_keep_segments=" + kept
			},
				func(ctx context.Context, n *Node) error { return s.set(ctx, n, beforeTask, keep) }),
			After: []plan.Check{check("wal_keep_segments is "+kept, func(ctx context.Context) (string, error) {
				return s.every(ctx, func(ctx context.Context, n *Node) (string, error) { return s.hasSettings(ctx, n, keep) })
			})},
			Undo: []plan.Op{do("restore the previous wal_keep_segments", func(ctx context.Context) error { return s.restoreSettings(ctx, beforeTask) })},
		},
		{Name: "offer the keys", Why: "lets a site that is operated by a separate program fetch the keys, until the task ends",
			Do: s.forEach(func(n *Node) string {
				return "copy " + path.Join(s.bin(n), "hadr.key.*") + " to " + path.Join(n.Dir, secureDir)
			}, s.offerKeys),
			After: []plan.Check{check("all servers offer the keys", func(ctx context.Context) (string, error) {
				return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
					_, ok, err := s.keysIn(ctx, n, path.Join(n.Dir, secureDir))
					if err == nil && !ok {
						return "the key files are missing", nil
					}
					return "", err
				})
			})},
			Undo: []plan.Op{do("remove "+secureDir+" in all data directories", s.removeOfferedKeys)},
		},
	}
}

func (s streaming) offerKeys(ctx context.Context, n *Node) error {
	k, err := s.keys(ctx)
	if err != nil {
		return err
	}
	return s.putKeys(ctx, n, path.Join(n.Dir, secureDir), k)
}

// removeOfferedKeys removes the keys from all data directories, including the copies that a full
// build made.
func (s streaming) removeOfferedKeys(ctx context.Context) error {
	return s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.remove(ctx, n, path.Join(n.Dir, secureDir)) })
}

// settle reverts the temporary changes of a task.
func (s streaming) settle() []plan.Step {
	return []plan.Step{{Name: "settle", Why: "reverts the temporary changes of the task",
		Do: []plan.Op{
			do("remove "+secureDir+" and "+maintenanceFile+" in all data directories", func(ctx context.Context) error {
				return errors.Join(s.removeOfferedKeys(ctx), s.setMaintenance(ctx, false), s.removeToolSteps(ctx), s.dropStaleSlots(ctx))
			}),
			do("restore the previous wal_keep_segments", func(ctx context.Context) error { return s.restoreSettings(ctx, beforeTask) }),
			do("remove the rules for builds from "+hbaFile, func(ctx context.Context) error {
				r, err := s.load(ctx)
				if err != nil || len(r.Peers) == 0 || r.isFromGsSdr() {
					return err
				}
				return s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.rules(ctx, n, endRewind) })
			}),
		},
		After: []plan.Check{check("no temporary change remains", func(ctx context.Context) (string, error) {
			r, err := s.load(ctx)
			if err != nil {
				return "", err
			}
			if len(r.Moment) > 0 {
				return "the settings are not restored", nil
			}
			if !r.isFromGsSdr() {
				if why, err := s.remainingBuildRules(ctx, r); err != nil || why != "" {
					return why, err
				}
			}
			return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
				if slots, err := s.staleSlots(ctx, n, r); err != nil || len(slots) > 0 {
					return "the slots " + strings.Join(slots, ", ") + " still exist", err
				}
				for _, name := range append(s.maintenanceFiles(n), path.Join(n.Dir, secureDir)) {
					r, err := s.shell(ctx, n, nil, scripts.IsMissing, name)
					if err != nil || r.Exit == scripts.NotThere {
						return name + " still exists", err
					}
				}
				return "", nil
			})
		})},
	}}
}

// isFromGsSdr reports whether gs_sdr created a streaming relation. The rules for builds then belong to
// that tool, which keeps them for as long as the clusters are paired.
func (r record) isFromGsSdr() bool { return r.User == "" }

// staleSlots returns the slots that a server of a standby site still has for the other site's main
// standby. They remain from the time when it was the primary, and would retain WAL forever.
func (s streaming) staleSlots(ctx context.Context, n *Node, r record) (names []string, err error) {
	if r.Role != sdr.RoleStandby {
		return nil, nil
	}
	rows, err := s.sql(ctx, n, slotsQuery)
	for _, row := range rows {
		if strings.HasSuffix(row[0], "_hadr") {
			names = append(names, row[0])
		}
	}
	return names, err
}

func (s streaming) dropStaleSlots(ctx context.Context) error {
	r, err := s.load(ctx)
	if err != nil {
		return err
	}
	return s.onEach(ctx, func(ctx context.Context, n *Node) error {
		names, err := s.staleSlots(ctx, n, r)
		for _, name := range names {
			err = errors.Join(err, s.dropSlot(ctx, n, name))
		}
		return err
	})
}
