// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"path"

	"github.com/gausskit/gausskit/plan"
)

// A build without a password on its command line replaces pg_hba.conf with the source server's
// file, as it does within a cluster. That file admits this site instead of the other one, and has
// no rules for the local servers. The original file is therefore saved during the build.

func (s *Site) keptRules(n *Node) string { return path.Join(s.files(n), hbaFile) }

// replace is like build, for a server whose data is replaced.
func (s *Site) replace(ctx context.Context, n *Node, say func(plan.Advance), args ...string) error {
	if _, ok, err := s.read(ctx, n, s.keptRules(n)); err != nil {
		return err
	} else if !ok { // otherwise a build was interrupted, and the current file may be from any server
		text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
		if err != nil {
			return err
		}
		if err := s.write(ctx, n, s.keptRules(n), text); err != nil {
			return err
		}
	}
	if err := s.build(ctx, n, say, args...); err != nil {
		return err
	}
	return s.restoreRules(ctx, n)
}

// restoreRules restores a node's own pg_hba.conf.
func (s *Site) restoreRules(ctx context.Context, n *Node) error {
	kept, ok, err := s.read(ctx, n, s.keptRules(n))
	if err != nil || !ok {
		return err
	}
	if err := s.edit(ctx, n, path.Join(n.Dir, hbaFile), func(string) (string, error) { return string(kept), nil }); err != nil {
		return err
	}
	if err := s.reload(ctx, n); err != nil {
		return err
	}
	return s.remove(ctx, n, s.keptRules(n))
}

// ownRules returns the step that verifies that pg_hba.conf is restored, and restores it if an
// earlier process was interrupted.
func (s *Site) ownRules() plan.Step {
	return plan.Step{Name: "own rules", Why: "a copy brings the other site's " + hbaFile,
		Do: s.forEach(func(n *Node) string { return "put back " + path.Join(n.Dir, hbaFile) + " as it was before the copy" }, s.restoreRules),
		After: []plan.Check{
			check("none is left to be put back", func(ctx context.Context) (string, error) {
				return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
					_, ok, err := s.read(ctx, n, s.keptRules(n))
					return map[bool]string{true: s.keptRules(n) + " still exists"}[ok], err
				})
			}),
			check("the first line for replication asks for a password, and is for the other site", s.isAdmitted),
		},
	}
}
