// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
)

// channels returns the step that adds channels to the other site's servers and flags the existing
// channels within this site as not cross-region.
func (s streaming) channels(other sdr.Site) plan.Step {
	return plan.Step{Name: "channels", Why: "a main standby needs channels to the other site, and the other servers need channels to their own cluster",
		Do: s.forEach(func(n *Node) string {
			return "gs_guc set -Z datanode -D " + plan.Quote(n.Dir) + " -c \"replconninfo...='localhost=" + n.Address +
				" ... remotehost=<each server of " + other.Name() + "> ... iscascade=false iscrossregion=true'\""
		}, func(ctx context.Context, n *Node) error {
			changes, err := s.missingChannels(ctx, n)
			if err != nil {
				return err
			}
			return s.set(ctx, n, beforeRelation, changes)
		}),
		After: []plan.Check{check("each server has channels to all servers of both sites", func(ctx context.Context) (string, error) {
			return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
				changes, err := s.missingChannels(ctx, n)
				if err == nil && len(changes) > 0 {
					return "replication channels are missing", nil
				}
				return "", err
			})
		})},
		Undo: []plan.Op{do("gs_guc set: restore the previous settings", func(ctx context.Context) error { return s.restoreSettings(ctx, beforeRelation) })},
	}
}

// effectiveMethod returns the authentication method that applies to all connections from other
// clusters.
func (s streaming) effectiveMethod(ctx context.Context, n *Node) (string, error) {
	text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
	rule, _ := gssdr.Decides(conf.ParseHBA(hbaFile, string(text)))
	return rule.Method, err
}

func admit(p gssdr.Relation, h *conf.HBA, user, osUser string) error {
	ours := p.RewindRules(osUser)
	other := func(x conf.HBARule) bool {
		return !slices.ContainsFunc(ours, func(o conf.HBARule) bool { return o.String() == x.String() })
	}
	for _, rule := range ours {
		if err := h.SetBefore(rule, other); err != nil {
			return err
		}
	}
	return p.Admit(h, user)
}

func withdraw(p gssdr.Relation, h *conf.HBA, user, osUser string) error {
	p.Withdraw(h, user)
	return endRewind(p, h, user, osUser)
}

func reject(p gssdr.Relation, h *conf.HBA, user, osUser string) error { return p.Bar(h, user, osUser) }

// admitStep returns the step that lets the other site's servers connect with password
// authentication.
func (s streaming) admitStep(other sdr.Site) plan.Step {
	return plan.Step{Name: "rules", Why: "the first replication rule applies to all connections from the other site",
		Do: s.forEach(func(n *Node) string {
			return "insert at the top of " + path.Join(n.Dir, hbaFile) + ": host replication <user> <each server of " +
				other.Name() + "> sha256; and, until the end of the task: host all <operating system user> <the same> trust"
		}, func(ctx context.Context, n *Node) error { return s.rules(ctx, n, admit) }),
		After: []plan.Check{check("the first replication rule requires a password and applies to "+other.Name(), s.isAdmitted)},
		Undo: s.forEach(func(n *Node) string { return "remove those rules from " + path.Join(n.Dir, hbaFile) },
			func(ctx context.Context, n *Node) error { return s.rules(ctx, n, withdraw) }),
	}
}

// isAdmitted checks the pg_hba.conf rules for the other site, and names the nodes on which a rule
// is missing or does not come first.
func (s streaming) isAdmitted(ctx context.Context) (string, error) {
	p, r, err := s.pair(ctx)
	if err != nil {
		return "", err
	}
	return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
		name, err := s.must(ctx, n, nil, "id", "-un")
		if err != nil {
			return "", err
		}
		text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
		if err != nil {
			return "", err
		}
		h := conf.ParseHBA(hbaFile, string(text))
		if err := admit(p, h, r.User, strings.TrimSpace(name)); err != nil || h.String() != string(text) {
			return "the rule is missing or is not first", err
		}
		return "", nil
	})
}

// rejectStep returns the step that locks the other site's servers out.
func (s streaming) rejectStep() plan.Step {
	return plan.Step{Name: "rules", Why: "only a pg_hba.conf rule locks out a main standby, and the first replication rule applies to all of them",
		Do: s.forEach(func(n *Node) string {
			return "insert at the top of " + path.Join(n.Dir, hbaFile) + ": host replication <user> <each server of the other site> reject"
		}, func(ctx context.Context, n *Node) error { return s.rules(ctx, n, reject) }),
		After: []plan.Check{check("the first replication rule rejects connections", func(ctx context.Context) (string, error) {
			return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
				if method, err := s.effectiveMethod(ctx, n); err != nil || method != "reject" {
					return "its method is " + method, err
				}
				return "", nil
			})
		})},
	}
}
