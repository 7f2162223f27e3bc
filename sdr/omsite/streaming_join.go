// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"fmt"
	"path"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// receiveTimeout is how many seconds a build waits for data from the source server. gs_sdr passes
// the same value to gs_ctl.
const receiveTimeout = "7200"

// join makes this site a copy of the other.
func (s streaming) join(other sdr.Site) []plan.Step {
	steps := []plan.Step{
		s.recordRelation(other, sdr.RoleStandby),
		s.fetchKeys(other),
		s.admitStep(other),
		s.channels(other),
		s.runModeStep(true),
		{Name: "stop", Why: "from this point, this site accepts no writes",
			Do:    s.stopAll(asStandby),
			After: append(s.startsAs(asStandby), check("no server is running", s.allDownOrStandby)),
			Undo:  []plan.Op{do(asPrimary.String()+", unless their data was replaced with that of "+other.Name(), s.startWithOwnData)},
		},
		{Name: "main standby", Why: "replaces the data of this server, which cannot be undone",
			Do: []plan.Op{
				plan.Call{
					What: "on the leading node: gs_ctl build -M hadr_main_standby -r " + receiveTimeout + " -q -D <its directory>",
					Do: func(ctx context.Context, report func(plan.Advance)) error {
						n, err := s.first(ctx)
						if err != nil {
							return err
						}
						if err := s.updateRecord(ctx, func(r *record) error { r.Copied = true; return nil }); err != nil {
							return err
						}
						if err := s.replace(ctx, n, other, report, "gs_ctl", "build", "-D", n.Dir, "-M", modeMain, "-r", receiveTimeout, "-q"); err != nil {
							return err
						}
						return s.checkTablespaces(ctx, n)
					},
				},
				do("on the leading node: gs_ctl start -M hadr_main_standby", func(ctx context.Context) error {
					n, err := s.first(ctx)
					if err != nil {
						return err
					}
					return s.start(ctx, n, modeMain)
				}),
			},
			After: []plan.Check{check("one server is Main Standby and streams from the primary of "+other.Name(), s.mainStreams)},
		},
	}
	for _, n := range s.nodes() {
		steps = append(steps, plan.Step{Name: "cascade standby " + n.Name,
			Do: []plan.Op{plan.Call{
				What: n.Name + ", unless it is the main standby: gs_ctl build -M cascade_standby -r " +
					receiveTimeout + " -D " + plan.Quote(n.Dir) + " -b incremental, or -b standby_full if that fails",
				Do: func(ctx context.Context, report func(plan.Advance)) error {
					first, err := s.first(ctx)
					if err != nil || n == first {
						return err
					}
					return s.replace(ctx, n, other, report, "sh", "-c", scripts.BuildCascade, "sh",
						"-D", n.Dir, "-M", modeCascade, "-r", receiveTimeout)
				},
			}},
			After: []plan.Check{check(n.Name+" streams", func(ctx context.Context) (string, error) {
				v := s.query(ctx, n)
				if v.err != nil || v.is(roleMain) || v.is(roleCascade) {
					return "", v.err
				}
				return v.String(), nil
			})},
		})
	}
	steps = append(steps, s.restoreRulesStep())
	if s.c.HasCM {
		steps = append(steps, s.handOverToCM())
	}
	return steps
}

// allDownOrStandby is like allDown, but also passes if the servers already follow the other site.
func (s streaming) allDownOrStandby(ctx context.Context) (string, error) {
	for _, v := range s.servers(ctx) {
		if v.err != nil || !v.down && v.role != roleMain && v.role != roleCascade {
			return v.String(), v.err
		}
	}
	return "", nil
}

// startWithOwnData restarts the site as a standalone cluster again, provided that its data has not
// been replaced.
func (s streaming) startWithOwnData(ctx context.Context) error {
	r, err := s.load(ctx)
	if err != nil {
		return err
	}
	if r.Copied {
		return fmt.Errorf("%w: the servers of %s stay stopped", errCopied, s.c.Name)
	}
	if err := s.restartAs(ctx, asPrimary); err != nil {
		return err
	}
	return s.until(ctx, func(ctx context.Context) (string, error) { return s.areAll(ctx, asPrimary) })
}

// A build without a password on its command line replaces pg_hba.conf with the source server's
// file, as it does within a cluster. That file admits this site instead of the other one, and has
// no rules for the local servers. The original file is therefore saved during the build.

func (s streaming) savedRules(n *Node) string { return path.Join(s.files(n), hbaFile) }

// replace runs a build that overwrites the server's data, and preserves the server's own
// pg_hba.conf.
func (s streaming) replace(ctx context.Context, n *Node, other sdr.Site, report func(plan.Advance), args ...string) error {
	if err := s.dropVirtualIPs(ctx, n); err != nil {
		return err
	}
	if err := s.takeNodeName(ctx, n, other); err != nil {
		return err
	}
	if _, ok, err := s.read(ctx, n, s.savedRules(n)); err != nil {
		return err
	} else if !ok { // keep an existing backup: an interrupted build may have overwritten pg_hba.conf
		text, _, err := s.read(ctx, n, path.Join(n.Dir, hbaFile))
		if err != nil {
			return err
		}
		if err := s.write(ctx, n, s.savedRules(n), text); err != nil {
			return err
		}
	}
	if err := s.build(ctx, n, report, args...); err != nil {
		return err
	}
	return s.restoreRules(ctx, n)
}

// restoreRules restores a node's own pg_hba.conf.
func (s streaming) restoreRules(ctx context.Context, n *Node) error {
	kept, ok, err := s.read(ctx, n, s.savedRules(n))
	if err != nil || !ok {
		return err
	}
	if err := s.edit(ctx, n, path.Join(n.Dir, hbaFile), func(string) (string, error) { return string(kept), nil }); err != nil {
		return err
	}
	if err := s.reload(ctx, n); err != nil {
		return err
	}
	return s.remove(ctx, n, s.savedRules(n))
}

// restoreRulesStep returns the step that verifies that pg_hba.conf is restored, and restores it if
// an earlier process was interrupted.
func (s streaming) restoreRulesStep() plan.Step {
	return plan.Step{Name: "own rules", Why: "a build overwrites the local file with the other site's " + hbaFile,
		Do: s.forEach(func(n *Node) string {
			return "restore the file " + path.Join(n.Dir, hbaFile) + " that was saved before the copy"
		}, s.restoreRules),
		After: []plan.Check{
			check("no saved file remains to be restored", func(ctx context.Context) (string, error) {
				return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
					_, ok, err := s.read(ctx, n, s.savedRules(n))
					return map[bool]string{true: s.savedRules(n) + " still exists"}[ok], err
				})
			}),
			check("the first replication rule requires a password and applies to the other site", s.isAdmitted),
		},
	}
}
