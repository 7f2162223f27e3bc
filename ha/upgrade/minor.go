// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/plan"
)

// version is a parsed result of Engine.Versions.
type version struct {
	product string
	numbers []int // never empty
}

const postgreSQL = "PostgreSQL"

func parseVersion(text string) (version, error) {
	i := strings.IndexAny(text, "0123456789")
	if i < 0 {
		return version{}, fmt.Errorf("version %q has no number", text)
	}
	v, rest := version{product: strings.TrimSpace(text[:i])}, text[i:]
	dotted := strings.TrimSuffix(rest, strings.TrimLeft(rest, "0123456789."))
	for word := range strings.SplitSeq(dotted, ".") {
		n, err := strconv.Atoi(word)
		if err != nil {
			return version{}, fmt.Errorf("version %q: %w", text, err)
		}
		v.numbers = append(v.numbers, n)
	}
	return v, nil
}

// series returns the numbers that a minor upgrade must not change.
func (v version) series() []int {
	if v.product == postgreSQL {
		return v.numbers[:1]
	}
	return v.numbers[:min(2, len(v.numbers))]
}

// outdated returns the members whose servers need a restart to run the installed release, and notes for
// the operator. All members must have the same release installed, in the series that they run.
func outdated(answers []check) (members []ha.MemberID, notes []string, err error) {
	var first version
	for i, q := range answers {
		running, rerr := parseVersion(q.Running)
		installed, ierr := parseVersion(q.Installed)
		if err := errors.Join(rerr, ierr); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", q.Member, err)
		}
		if i == 0 {
			first = installed
		}
		switch {
		case !slices.Equal(running.series(), installed.series()):
			return nil, nil, refuse("%s runs %s but would restart with %s, which is another major version; point server.programs at the version that is running",
				q.Member, q.Running, q.Installed)
		case !slices.Equal(installed.numbers, first.numbers):
			return nil, nil, refuse("%s has %s installed, but %s has %s; install the same release on all members",
				answers[0].Member, answers[0].Installed, q.Member, q.Installed)
		case slices.Compare(installed.numbers, running.numbers) < 0:
			notes = append(notes, fmt.Sprintf("This is a downgrade for %s, which runs %s.", q.Member, q.Running))
		}
		if err := q.checkCatalogs(); err != nil {
			return nil, nil, refuse("%s: %v", q.Member, err)
		}
		if q.Running != q.Installed {
			members = append(members, q.Member)
		}
	}
	return members, notes, nil
}

// Minor returns the plan that moves every running server to the release that is installed on its host.
// The standbys restart one at a time, and then the primary hands over to one of them. The plan has no
// steps if all servers already run that release.
//
// If a release of openGauss has another catalog version, the plan also runs its scripts, and leaves the
// upgrade [Uncommitted]. That release may belong to a newer series. See docs/opengauss/upgrade.md.
func (c Client) Minor(ctx context.Context) (plan.Plan, error) {
	s, err := c.records().load(ctx)
	switch {
	case err != nil:
		return plan.Plan{}, err
	case s.Phase.Active():
		return plan.Plan{}, inProgress(s.Record)
	case unsettled(s.cluster) != "":
		return plan.Plan{}, refuse("%s", unsettled(s.cluster))
	case knownDamage(s.cluster) != nil:
		return plan.Plan{}, refuse("%v", knownDamage(s.cluster))
	}
	if p, err := c.planCatalogs(ctx, s); err != nil || p.Name != "" {
		return p, err
	}
	members, absent := participants(s.cluster)
	answers, err := c.records().ask(ctx, members, 0)
	if err != nil {
		return plan.Plan{}, err
	}
	p := plan.Plan{Name: fmt.Sprintf("upgrade of %s to %s", c.Cluster, answers[0].Installed)}
	if members, p.Notes, err = outdated(answers); err != nil {
		return plan.Plan{}, err
	}
	if len(members) == 0 {
		p.Name = fmt.Sprintf("%s already runs the installed release, %s", c.Cluster, answers[0].Installed)
	}
	for _, m := range absent {
		p.Notes = append(p.Notes, fmt.Sprintf("%s is down or in downtime, and is skipped. Run the upgrade again when it has returned.", m))
	}
	return p, c.addRestarts(&p, s.cluster, members)
}

// addRestarts adds the steps that restart the given members, the primary last.
func (c Client) addRestarts(p *plan.Plan, cluster *ha.Cluster, members []ha.MemberID) error {
	var refusals []error
	add := func(m ha.MemberID, name, why string, o ha.Order) {
		o.Reason = cmp.Or(c.Reason, "minor upgrade")
		if preview := ha.MakePlan(c.Cluster, cluster, o, nil); preview.Refused != "" {
			refusals = append(refusals, refuse("cannot %s: %s", name, preview.Refused))
		} else if preview.Risk != "" {
			why += "; " + preview.Risk
		}
		p.Steps = append(p.Steps, newStep(name, why, func(ctx context.Context, say func(plan.Advance)) error {
			return c.upgradeMember(ctx, m, o, progress(say))
		}))
	}
	primary := cluster.Grant.Holder
	for _, m := range members {
		if m != primary {
			add(m, "restart "+string(m), "the standby restarts with the new release and catches up", restart(m))
		}
	}
	switch o := c.restartOrder(cluster, primary); {
	case !slices.Contains(members, primary):
	case o.Kind == ha.OrderSwitchover:
		why := fmt.Sprintf("a standby takes over, which blocks writes briefly, and %s restarts with the new release", primary)
		if cluster.Settings.Arbitration != ha.ArbitrationStorage {
			why += "; unlogged tables are emptied, because standbys do not have their rows"
		}
		add(primary, "switch over", why, o)
	default:
		add(primary, "restart "+string(primary), "the primary restarts in place, because no standby can take over", o)
	}
	return errors.Join(refusals...)
}

// restartOrder returns the request that restarts a member. For the primary, that is a switchover if possible.
func (c Client) restartOrder(cluster *ha.Cluster, m ha.MemberID) ha.Order {
	o, switchover := restart(m), ha.Order{Kind: ha.OrderSwitchover}
	o.Primary = m == cluster.Grant.Holder
	if o.Primary && ha.MakePlan(c.Cluster, cluster, switchover, nil).Refused == "" {
		return switchover
	}
	return o
}

func restart(m ha.MemberID) ha.Order { return ha.Order{Kind: ha.OrderRestart, Member: m, Force: true} }

// upgradeMember submits a request that makes a member run the installed release, and verifies the
// result. With DCF or shared storage a switchover restarts no server, so a restart follows it.
func (c Client) upgradeMember(ctx context.Context, m ha.MemberID, o ha.Order, say func(string)) error {
	for orders := []ha.Order{o, restart(m)}; ; orders = orders[1:] {
		primary, err := c.settle(ctx, m, say)
		if err != nil {
			return err
		}
		answers, err := c.records().ask(ctx, []ha.MemberID{m}, 0)
		switch {
		case err != nil:
			return err
		case answers[0].Running == answers[0].Installed:
			return c.awaitDataCheck(ctx, m, answers[0].Running, say)
		case len(orders) == 0:
			return fail("%s still runs %s after its restart", m, answers[0].Running)
		case orders[0].Kind == ha.OrderSwitchover && primary != m:
			continue // the primary has changed since the plan was made
		}
		if err := c.submit(ctx, orders[0]); err != nil {
			return err
		}
	}
}

// submit plans and applies a request, and waits for its result.
func (c Client) submit(ctx context.Context, o ha.Order) error {
	return c.records().await(ctx, func(s state) (bool, error) {
		_, err := ha.NewAdmin(c.Store, c.Cluster, c.Actor).Apply(ctx, ha.MakePlan(c.Cluster, s.cluster, o, nil))
		switch {
		case errors.Is(err, ha.ErrPlanStale):
			return false, nil
		case dcs.Uncertain(err) && ctx.Err() == nil: // a retry could switch over twice
			return false, fail("%v; run the upgrade again", err)
		}
		return true, err
	})
}

// settleTimeout is how long a minor upgrade waits for a restarted standby to catch up.
const settleTimeout = 10 * time.Minute

// settle waits until all running members follow the primary, and member m is running and has
// caught up with it. It returns the primary.
func (c Client) settle(ctx context.Context, m ha.MemberID, say func(string)) (primary ha.MemberID, err error) {
	began := time.Now()
	err = c.records().await(ctx, func(s state) (bool, error) {
		why := unsettled(s.cluster)
		if !alive(s.cluster, m) {
			why = fmt.Sprintf("the manager of %s is not running", m)
		} else if s.cluster.Member(m).Status.Lags {
			why = fmt.Sprintf("%s is catching up", m)
		}
		if why != "" && time.Since(began) > settleTimeout {
			return false, fail("stopped after waiting for %v: %s", settleTimeout, why)
		}
		say(why)
		primary = s.cluster.Grant.Holder
		return why == "", nil
	})
	return primary, err
}
