// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"errors"
	"fmt"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
)

// receiveLimit is how many seconds a source may stay silent. gs_sdr passes the same value to
// gs_ctl.
const receiveLimit = "7200"

// buildCascade tries an incremental build and falls back to a full one.
const buildCascade = `gs_ctl build -b incremental "$@" || gs_ctl build -b standby_full "$@"`

// join makes this site a copy of the other.
func (s *Site) join(other sdr.Site) ([]plan.Step, error) {
	if s.c.Login == nil {
		return nil, errNoLogin()
	}
	steps := []plan.Step{
		s.relation(other, sdr.RoleStandby),
		s.fetchKeys(other),
		s.admitted(other),
		s.channels(other),
		s.mode(true),
		{Name: "stop", Why: "from here on this site accepts no writes",
			Do:    s.stopAll(asStandby),
			After: append(s.startsAs(asStandby), check("no server runs", s.allDownOrStandby)),
			Undo:  []plan.Op{do(asPrimary.String()+", unless their data are those of "+other.Name(), s.startOwn)},
		},
		{Name: "main standby", Why: "its data are replaced; nothing takes that back",
			Do: []plan.Op{
				plan.Call{What: "on the first: gs_ctl build -M hadr_main_standby -r " + receiveLimit + " -q -D <its directory>", Do: func(ctx context.Context, say func(plan.Advance)) error {
					n, err := s.first(ctx)
					if err != nil {
						return err
					}
					if err := s.note(ctx, func(r *record) error { r.Copied = true; return nil }); err != nil {
						return err
					}
					return s.replace(ctx, n, say, "gs_ctl", "build", "-D", n.Dir, "-M", modeMain, "-r", receiveLimit, "-q")
				}},
				do("on the first: gs_ctl start -M hadr_main_standby", func(ctx context.Context) error {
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
			Do: []plan.Op{plan.Call{What: n.Name + ", unless it is the main standby: gs_ctl build -M cascade_standby -r " + receiveLimit + " -D " + plan.Quote(n.Dir) + " -b incremental, else -b standby_full",
				Do: func(ctx context.Context, say func(plan.Advance)) error {
					first, err := s.first(ctx)
					if err != nil || n == first {
						return err
					}
					return s.replace(ctx, n, say, "sh", "-c", buildCascade, "sh",
						"-D", n.Dir, "-M", modeCascade, "-r", receiveLimit)
				}}},
			After: []plan.Check{check(n.Name+" streams", func(ctx context.Context) (string, error) {
				v := s.ask(ctx, n)
				if v.err != nil || v.is(roleMain) || v.is(roleCascade) {
					return "", v.err
				}
				return v.String(), nil
			})},
		})
	}
	steps = append(steps, s.ownRules())
	if s.c.HasCM {
		steps = append(steps, s.managed())
	}
	return steps, nil
}

// allDownOrStandby is like allDown, but also passes if the servers already follow the other site.
func (s *Site) allDownOrStandby(ctx context.Context) (string, error) {
	for _, v := range s.servers(ctx) {
		if v.err != nil || !v.down && v.role != roleMain && v.role != roleCascade {
			return v.String(), v.err
		}
	}
	return "", nil
}

// mainStreams returns a reason unless a main standby is streaming from a primary.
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

// startOwn restarts the site as the ordinary cluster that it was, if it still has its own data.
func (s *Site) startOwn(ctx context.Context) error {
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
