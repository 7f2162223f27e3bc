// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// recordRelation returns the step that records this site's partner.
func (s *Site) recordRelation(other sdr.Site, role sdr.Role) plan.Step {
	find := func(ctx context.Context) ([]netip.Addr, uint16, error) {
		st, err := other.Look(ctx)
		if err != nil {
			return nil, 0, err
		}
		return peersOf(st)
	}
	return plan.Step{Name: "relation",
		Before: []plan.Check{s.cmIsConfigured(), {
			What: s.c.Name + " has no relation with a third site",
			Look: plan.Holds{What: relationFile, Ask: func(ctx context.Context) (string, error) {
				r, err := s.load(ctx)
				if err == nil && r.Partner != "" && r.Partner != other.Name() {
					return fmt.Sprintf("the site has a relation with %s (role: %s): stop that relation first", r.Partner, r.Role), nil
				}
				return "", err
			}},
		}},
		Do: []plan.Op{do("write "+relationFile+" on all nodes, with the addresses of "+other.Name(), func(ctx context.Context) error {
			all, port, err := find(ctx)
			if err != nil {
				return err
			}
			user := ""
			if s.c.Login != nil { // shared storage needs no login
				l, err := s.loginFor(ctx)
				if err != nil {
					return err
				}
				user = l.Name
			}
			if role == sdr.RolePrimary {
				if err := s.recordLeader(ctx); err != nil {
					return err
				}
			}
			return s.updateRecord(ctx, func(r *record) error {
				r.Partner = other.Name()
				r.Role = role
				r.Peers = all
				r.PeerPort = port
				r.User = user
				r.Forced = false
				r.Refused = 0
				r.CopyComplete = false
				return nil
			})
		})},
		After: []plan.Check{check("the change is recorded", func(ctx context.Context) (string, error) {
			r, err := s.load(ctx)
			if err != nil {
				return "", err
			}
			all, port, err := find(ctx)
			// gs_sdr's files are written before this package's own relation record. If only
			// gs_sdr's files describe the relation, the step is not complete.
			if r.Saved == 0 || err == nil && !sameRelation(r, other.Name(), role, all, port) {
				return "the relation is not recorded", nil
			}
			return "", err
		})},
		Undo: []plan.Op{do("remove the relation from "+relationFile+" on all nodes", s.forget)},
	}
}

// forget removes the relation from this package's record and from the files of gs_sdr or gs_ddr.
// Those files may describe a relation even if this package never recorded one.
func (s *Site) forget(ctx context.Context) error {
	if s.c.HasCM {
		if err := s.onReachable(ctx, func(ctx context.Context, n *Node) error { return s.remove(ctx, n, s.toolDir(n)) }); err != nil {
			return err
		}
	}
	return s.updateRecord(ctx, func(r *record) error {
		*r = record{Saved: r.Saved, Main: r.Main}
		return nil
	})
}

func (s *Site) isForgotten(ctx context.Context) (string, error) {
	r, err := s.load(ctx)
	if err == nil && r.Partner != "" {
		return fmt.Sprintf("the site still has a relation with %s (role: %s)", r.Partner, r.Role), nil
	}
	return "", err
}

// leaveManaged is the variant of leave for a cluster managed by CM. The cluster remains configured
// as a standby, although the other site no longer accepts its connections. If it were configured as
// an ordinary cluster, CM would promote a server.
func (s *Site) leaveManaged() []plan.Step {
	return []plan.Step{{Name: "leave", Do: []plan.Op{do("remove the relation from "+relationFile+" on all nodes", s.forget)}, After: []plan.Check{
		check("no relation is recorded", s.isForgotten),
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

// yieldedEnd returns the WAL end of the site that stepped down, or the reason why this site must
// not take over.
func (s *Site) yieldedEnd(ctx context.Context, other sdr.Site) (end wal.LSN, why string, err error) {
	st, err := other.Look(ctx)
	if err != nil {
		return 0, "", err
	}
	if st.Writable || st.Role != sdr.RoleYielded || st.End == 0 {
		return 0, fmt.Sprintf("%s has not stepped down: its role is %s", other.Name(), st.Role), nil
	}
	r, err := s.load(ctx)
	if err != nil {
		return 0, "", err
	}
	if r.Refused == st.End {
		return 0, fmt.Sprintf("%s has rejected the switchover at %s", s.c.Name, st.End), nil
	}
	return st.End, "", nil
}

// mainStreams checks that a main standby is streaming from a primary, and returns the reason if the
// check fails.
func (s *Site) mainStreams(ctx context.Context) (string, error) {
	why := s.c.Name + " has no main standby"
	for _, v := range s.servers(ctx) {
		if v.role != roleMain {
			continue
		}
		if v.is(roleMain) && v.peer == rolePrimary {
			return "", nil
		}
		why = v.String()
	}
	return why, nil
}

// errCopied means that a site cannot be restored to its previous state.
var errCopied = errors.New("the data has already been replaced, fully or in part")

func (s *Site) loginFor(ctx context.Context) (gssdr.Login, error) {
	l, err := s.c.Login(ctx)
	if err != nil {
		return l, fmt.Errorf("%w: Login of %s: %w", plan.ErrSecret, s.c.Name, err)
	}
	return l, nil
}

// primary returns the node whose server accepts writes.
func (s *Site) primary(ctx context.Context) (*Node, error) {
	all := s.servers(ctx)
	for _, v := range all {
		if v.isWritable() {
			return v.node, nil
		}
	}
	var text []string
	for _, v := range all {
		text = append(text, v.String())
	}
	return nil, fmt.Errorf("%s has no primary: %s", s.c.Name, strings.Join(text, "; "))
}
