// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sdr

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/plan"
)

// This file contains the checks that a task runs before it changes anything. It also builds the
// information that is shown to the operator in confirmation prompts.

// holds returns a check on the state that a site reports.
func holds(s Site, what string, why func(State) string) plan.Check {
	return plan.Check{What: what, Look: plan.Holds{What: "state of the site " + s.Name(), Ask: func(ctx context.Context) (string, error) {
		st, err := s.Look(ctx)
		if err != nil {
			return "", err
		}
		return why(st), nil
	}}}
}

// ready runs the site's preflight checks, if it has any.
func ready(ctx context.Context, s Site, p Part) error {
	if pre, ok := s.(Preflight); ok {
		return pre.Ready(ctx, p)
	}
	return nil
}

// withPreflight extends a check so that it also asks each site whether it is ready for its part of
// the task.
func withPreflight(c plan.Check, a Site, pa Part, b Site, pb Part) plan.Check {
	look := c.Look.(plan.Holds)
	c.Look = plan.Holds{What: look.What, Ask: func(ctx context.Context) (string, error) {
		if why, err := look.Ask(ctx); why != "" || err != nil {
			return why, err
		}
		return "", errors.Join(ready(ctx, a, pa), ready(ctx, b, pb))
	}}
	return c
}

// canOffer checks that the primary site accepts writes, that the standby site is allowed to
// replicate from it, and that both sites pass their preflight checks.
func canOffer(primary, standby Site) plan.Check {
	c := withPreflight(isPrimary(primary), primary, PartOffer, standby, PartJoin)
	look := c.Look.(plan.Holds)
	c.Look = plan.Holds{What: look.What, Ask: func(ctx context.Context) (string, error) {
		if why, err := look.Ask(ctx); why != "" || err != nil {
			return why, err
		}
		to, err := standby.Look(ctx)
		if err != nil {
			return "", err
		}
		from := seen(ctx, primary)
		if why := from.rejects(&to); why != "" {
			return why, nil
		}
		return "", checkAccess(ctx, standby, primary)
	}}
	return c
}

// accessChecker is a site that can try the login with which it would replicate from another.
type accessChecker interface {
	CheckAccess(ctx context.Context, source Site) error
}

func checkAccess(ctx context.Context, s, source Site) error {
	if c, ok := s.(accessChecker); ok {
		return c.CheckAccess(ctx, source)
	}
	return nil
}

// rejects names a reachable server of this site that would refuse replication connections from a
// server of the other site. It returns "" if there is no such server.
func (s *State) rejects(other *State) string {
	for _, m := range s.Members {
		admitted := strings.Fields(m.Admits)
		for _, o := range other.Members {
			host, _, err := net.SplitHostPort(o.Address)
			if err != nil || !m.Seen || !o.Seen {
				continue
			}
			if len(admitted) > 0 && !slices.Contains(admitted, host) {
				return fmt.Sprintf("%s of %s does not admit %s of %s: add %s to replication.otherCluster in the member files of %[2]s, and restart their managers",
					m.Name, s.Cluster, o.Name, other.Cluster, o.Address)
			}
		}
	}
	return ""
}

func isPrimary(s Site) plan.Check {
	return holds(s, s.Name()+" accepts writes", func(st State) string {
		switch {
		case st.Role == RoleStandby, st.Role == RoleOld:
			return s.Name() + " is " + st.relation()
		case st.Role != RoleYielded && !st.Writable: // if the site has already stepped down, the switchover can continue
			return "none of its servers accepts writes"
		}
		return ""
	})
}

// canSwitch checks that the old primary site accepts writes or has stepped down, and that the
// target site replicates from it. The check also passes if the sites have already switched roles,
// in which case the steps have nothing left to do.
func canSwitch(from, to Site) plan.Check {
	what := fmt.Sprintf("%s accepts writes, and %s follows it", from.Name(), to.Name())
	return plan.Check{What: what, Look: plan.Holds{What: "state of both sites", Ask: func(ctx context.Context) (string, error) {
		a, err := from.Look(ctx)
		if err != nil {
			return "", err
		}
		b, err := to.Look(ctx)
		switch {
		case err != nil:
			return "", err
		case b.Writable && !a.Writable && a.Partner == to.Name():
			if a.Role == RoleStandby { // a site whose steps would stop its servers again refuses here
				return "", ready(ctx, from, PartYield)
			}
			return "", nil
		case !a.Writable && (a.Role == RolePrimary || a.Role == RoleAlone):
			return fmt.Sprintf("no server of %s accepts writes", from.Name()), nil
		case !a.Writable && a.Role != RoleYielded:
			return fmt.Sprintf("%s is %s", from.Name(), a.relation()), nil
		case b.Role != RoleStandby || b.Partner != from.Name():
			return fmt.Sprintf("%s is %s", to.Name(), b.relation()), nil
		case b.Unfit != "" && a.Writable: // writes would stop, and no server could take over
			return fmt.Sprintf("%s cannot take over: %s", to.Name(), b.Unfit), nil
		case a.Writable && b.rejects(&a) != "": // the old primary site would be unable to replicate from the new one
			return b.rejects(&a), nil
		case a.Writable:
			return "", errors.Join(ready(ctx, from, PartYield), ready(ctx, to, PartTake), checkAccess(ctx, from, to))
		}
		return "", nil
	}}}
}

// isReachable checks that the site to be fenced is reachable. If the check fails, its message tells
// the operator how to proceed.
func isReachable(s Site) plan.Check {
	return plan.Check{What: s.Name() + " can be fenced", Look: plan.Holds{What: "state of the site " + s.Name(), Ask: func(ctx context.Context) (string, error) {
		_, err := s.Look(ctx)
		if errors.Is(err, ErrUnseen) {
			return fmt.Sprintf("%v; if the site is lost, request a failover without it", err), nil
		}
		return "", err
	}}}
}

// hasSteppedDown returns a check that prevents a takeover from a site that may still accept writes.
func hasSteppedDown(s Site) plan.Check {
	return holds(s, s.Name()+" has stopped accepting writes", func(st State) string {
		if st.Writable || st.Role != RoleYielded && st.Role != RoleStandby {
			return s.Name() + " is " + st.relation()
		}
		return ""
	})
}

// relation describes the site's role for messages.
func (s State) relation() string {
	partner := cmp.Or(s.Partner, "another site")
	var text string
	switch s.Role {
	case RoleUnknown:
		text = "in an unknown state"
	case RoleAlone:
		text = "not in a disaster recovery relation"
	case RoleYielded:
		text = "a former primary site that has stepped down for " + partner
	case RoleOld:
		text = "a former primary site that was replaced by " + partner
	default:
		text = fmt.Sprintf("the %s site of %s", s.Role, partner)
	}
	if s.Writable {
		text += " and accepts writes"
	}
	return text
}

// rejection makes the standby site reject the pending switchover, so that the old primary site can
// safely accept writes again.
func rejection(from, to Site) plan.Op {
	return plan.Call{
		What: fmt.Sprintf("%s permanently rejects the pending takeover from %s", to.Name(), from.Name()),
		Do: func(ctx context.Context, _ func(plan.Advance)) error {
			st, err := from.Look(ctx)
			if err != nil && !errors.Is(err, ErrUnseen) {
				return err
			}
			if err == nil && st.Writable {
				return nil // the site has not stepped down
			}
			if err = to.Refuse(ctx, st); errors.Is(err, ErrTaken) {
				return fmt.Errorf("%w: %w", plan.ErrNoWayBack, err)
			}
			return err
		},
	}
}

// replaced describes the data that is discarded when a site becomes the standby of another.
func replaced(s, primary Site) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		st, err := s.Look(ctx)
		switch {
		case err != nil:
			return "", err
		case slices.Contains(st.OpenCodes, cause.SourceDiffers):
			return fmt.Sprintf("%s holds another database than %s, with WAL up to %s", s.Name(), primary.Name(), st.End), nil
		case st.Role == RoleStandby && st.Partner == primary.Name():
			return "", plan.ErrNeedless
		}
		return fmt.Sprintf("%s is %s; it has %d servers and WAL up to %s", s.Name(), st.relation(), len(st.Members), st.End), nil
	}
}

// missing describes the data that is lost when a site takes over without the other's cooperation.
func missing(to, from Site) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		st, err := to.Look(ctx)
		if err == nil && st.Unfit != "" { // no server can take over, so fencing the other site would be pointless
			err = fmt.Errorf("sdr: %s cannot take over: %s", to.Name(), st.Unfit)
		}
		if err == nil {
			err = errors.Join(ready(ctx, to, PartSeize), ready(ctx, from, PartFence))
		}
		if err != nil {
			return "", err
		}
		s := Status{Sites: [2]Seen{{State: st}, seen(ctx, from)}, At: time.Now().Round(0)}
		new(Monitor).measure(&s, &s.Sites[1], &s.Sites[0])
		clock := func(t time.Time) string { return t.Local().Format(time.TimeOnly) }
		// The old primary site may have written more WAL after its last report. The computed loss is
		// therefore a lower bound, and data may be lost even if the computed amount is zero.
		amount := "an unknown amount"
		if s.RPO.Bytes > 0 {
			amount = fmt.Sprintf("at least %s", s.RPO.Bytes)
		}
		text := fmt.Sprintf("At %s %s lacked %s of the WAL of %s", clock(s.At), to.Name(), amount, from.Name())
		if s.Safe.IsZero() {
			text += ", for an unknown time"
		} else {
			text += ", and had every commit acknowledged before " + clock(s.Safe)
		}
		old := &s.Sites[1]
		switch {
		case old.Unseen != "":
			text += "; " + from.Name() + " is unreachable"
		case old.Writable && old.Blocked != "":
			text += "; " + from.Name() + " has a primary whose commits are blocked"
		case old.Writable:
			text += "; " + from.Name() + " accepts writes"
		default:
			text += "; " + from.Name() + " accepts no writes"
		}
		var unreachable []string
		for _, m := range old.Members {
			if !m.Seen {
				unreachable = append(unreachable, m.Name)
			}
		}
		if len(unreachable) > 0 {
			text += fmt.Sprintf(", as far as is known: the state of %s is unknown, and a server that cannot be stopped may continue to accept writes",
				strings.Join(unreachable, ", "))
		}
		if old.Unseen != "" || len(unreachable) > 0 {
			text += ". " + restartWarning(to, from)
		}
		if st.Blocked != "" {
			text += ". " + to.Name() + ": " + st.Blocked
		}
		return text, nil
	}
}

// restartWarning returns advice for the operator on how to prevent an unfenced machine from
// restarting its server as a primary.
func restartWarning(to, from Site) string {
	text := "Keep the unreachable machines of " + from.Name() + " off the clients' network"
	if p, ok := to.(Preflight); ok && p.FenceAdvice() != "" { // both sites are operated by the same software
		text += ": " + p.FenceAdvice()
	}
	return text
}

// Lost returns a placeholder for an unreachable site, so that [Failover] and [Stop] can proceed
// without it.
func Lost(name string) Site { return lostSite(name) }

type lostSite string

func isLost(s Site) bool {
	_, lost := s.(lostSite)
	return lost
}

func (l lostSite) Name() string                          { return string(l) }
func (l lostSite) Look(context.Context) (State, error)   { return State{}, l.unseen() }
func (l lostSite) Steps(Part, Site) ([]plan.Step, error) { return nil, nil }
func (l lostSite) Refuse(context.Context, State) error   { return l.unseen() }
func (l lostSite) Progress() plan.Store                  { return nil }
func (l lostSite) unseen() error                         { return fmt.Errorf("%w: %s", ErrUnseen, string(l)) }
