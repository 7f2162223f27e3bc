// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// relation returns the step that records this site's partner.
func (s *Site) relation(other sdr.Site, role sdr.Role) plan.Step {
	find := func(ctx context.Context) ([]netip.Addr, uint16, error) {
		st, err := other.Look(ctx)
		if err != nil {
			return nil, 0, err
		}
		return peersOf(st)
	}
	step := plan.Step{Name: "relation",
		Before: []plan.Check{s.isOurs(), {What: s.c.Name + " belongs to no third site", Look: plan.Holds{What: relationFile, Ask: func(ctx context.Context) (string, error) {
			r, err := s.load(ctx)
			if err == nil && r.Partner != "" && r.Partner != other.Name() {
				return fmt.Sprintf("the site is %s to %s: stop that relation first", r.Role, r.Partner), nil
			}
			return "", err
		}}}},
		Do: []plan.Op{do("write "+relationFile+" on all nodes: the servers of "+other.Name(), func(ctx context.Context) error {
			all, port, err := find(ctx)
			if err != nil {
				return err
			}
			user := ""
			if s.c.Storage == "" {
				l, err := s.loginFor(ctx)
				if err != nil {
					return err
				}
				user = l.Name
			}
			if role == sdr.RolePrimary {
				if err := s.noteFirst(ctx); err != nil {
					return err
				}
			}
			return s.note(ctx, func(r *record) error {
				r.Partner, r.Role, r.Peers, r.PeerPort, r.User, r.Seized, r.Refused, r.Whole = other.Name(), role, all, port, user, false, 0, false
				return nil
			})
		})},
		After: []plan.Check{check("it is on record", func(ctx context.Context) (string, error) {
			r, err := s.load(ctx)
			if err != nil {
				return "", err
			}
			all, port, err := find(ctx)
			// State read from gs_sdr's files, which are written first, does not count as a record.
			if r.Saved == 0 || err == nil && !sameRelation(r, other.Name(), role, all, port) {
				return "the relation is not recorded", nil
			}
			return "", err
		})},
		Undo: []plan.Op{do("write "+relationFile+" on all nodes: no relation", s.forget)},
	}
	if s.c.Storage == "" {
		step.Before = append(step.Before, check("each server of "+s.c.Name+" reaches itself at its local_bind_address, as a main standby must", s.reachesItself))
	}
	return step
}

// forget removes the relation from the record and from the files of openGauss's tool, which may
// describe a relation that was never recorded.
func (s *Site) forget(ctx context.Context) error {
	if s.c.HasCM {
		if err := s.onSeen(ctx, func(ctx context.Context, n *Node) error { return s.remove(ctx, n, s.cabin(n)) }); err != nil {
			return err
		}
	}
	return s.note(ctx, func(r *record) error {
		*r = record{Saved: r.Saved, Main: r.Main}
		return nil
	})
}

func errNoLogin() error {
	return fmt.Errorf("%w: Login: required to start disaster recovery", ErrConfig)
}

// keptSegments is the number of WAL segments that a primary retains while it is copied. gs_sdr uses
// the same value.
const keptSegments = "16384"

// offer lets the other site copy this one and stream from it.
func (s *Site) offer(other sdr.Site) ([]plan.Step, error) {
	if s.c.Login == nil {
		return nil, errNoLogin()
	}
	kept := keptSegments
	keep := map[string]*string{"wal_keep_segments": &kept}
	return []plan.Step{
		s.relation(other, sdr.RolePrimary),
		s.makeKeys(),
		s.login(),
		s.admitted(other),
		s.channels(other),
		s.mode(false),
		{Name: "keep WAL", Why: "as much as is written while the other site is copied",
			Do: s.forEach(func(n *Node) string {
				return "gs_guc set -Z datanode -D " + plan.Quote(n.Dir) + " -c wal_keep_segments=" + kept
			},
				func(ctx context.Context, n *Node) error { return s.set(ctx, n, beforeTask, keep) }),
			After: []plan.Check{check("wal_keep_segments is "+kept, func(ctx context.Context) (string, error) {
				return s.every(ctx, func(ctx context.Context, n *Node) (string, error) { return s.hasSettings(ctx, n, keep) })
			})},
			Undo: []plan.Op{do("put back wal_keep_segments as it was", func(ctx context.Context) error { return s.putBack(ctx, beforeTask) })},
		},
		{Name: "offer the keys", Why: "for a site that only its own program reaches; until the end of the task",
			Do: s.forEach(func(n *Node) string {
				return "copy " + path.Join(s.bin(n), "hadr.key.*") + " to " + path.Join(n.Dir, secureDir)
			}, s.offerKeys),
			After: []plan.Check{check("all servers offer them", func(ctx context.Context) (string, error) {
				return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
					_, ok, err := s.keysIn(ctx, n, path.Join(n.Dir, secureDir))
					if err == nil && !ok {
						return "the key files are missing", nil
					}
					return "", err
				})
			})},
			Undo: []plan.Op{do("remove "+secureDir+" in all data directories", s.hideKeys)},
		},
	}, nil
}

func (s *Site) offerKeys(ctx context.Context, n *Node) error {
	k, err := s.keys(ctx)
	if err != nil {
		return err
	}
	return s.putKeys(ctx, n, path.Join(n.Dir, secureDir), k)
}

// hideKeys removes the keys from all data directories, including those that a full build copied
// them to.
func (s *Site) hideKeys(ctx context.Context) error {
	return s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.remove(ctx, n, path.Join(n.Dir, secureDir)) })
}

// settle reverts the temporary changes of a task.
func (s *Site) settle() []plan.Step {
	return []plan.Step{{Name: "settle", Why: "what was changed for the time of the task",
		Do: []plan.Op{
			do("remove "+secureDir+" and "+maintenanceFile+" in all data directories", func(ctx context.Context) error {
				return errors.Join(s.hideKeys(ctx), s.maintain(ctx, false), s.endTool(ctx))
			}),
			do("put back wal_keep_segments as it was", func(ctx context.Context) error { return s.putBack(ctx, beforeTask) }),
			do("take the lines for builds out of "+hbaFile, func(ctx context.Context) error {
				r, err := s.load(ctx)
				if err != nil || len(r.Peers) == 0 {
					return err
				}
				return s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.rules(ctx, n, endRewind) })
			}),
		},
		After: []plan.Check{check("nothing is left", func(ctx context.Context) (string, error) {
			r, err := s.load(ctx)
			if err != nil {
				return "", err
			}
			if len(r.Moment) > 0 {
				return "the settings are not restored", nil
			}
			if why, err := s.forBuilds(ctx, r); err != nil || why != "" {
				return why, err
			}
			return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
				for _, name := range append(s.maintenanceFiles(n), path.Join(n.Dir, secureDir)) {
					r, err := s.shell(ctx, n, nil, isMissing, name)
					if err != nil || r.Exit == notThere {
						return name + " still exists", err
					}
				}
				return "", nil
			})
		})},
	}}
}
