// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/host/wait"
	"github.com/gausskit/gausskit/plan"
)

// goal is a state of a cluster to wait for.
type goal struct {
	nodes  []*node // must be healthy; the first is asked
	former string  // the instance of a manager that must have been replaced
	settle bool    // allow time for the managers to report pending restarts
}

// obstacle returns why a member is not healthy, or "".
func obstacle(v *agent.View, n *node) string {
	m, isKnown := v.Members[n.Name]
	switch {
	case v.Unavailable != "":
		return v.Unavailable
	case len(v.Nodes) > 0 && !v.Nodes[n.Name].Healthy:
		return n.Name + ": its store node is not healthy"
	case n.Witness:
	case !isKnown:
		return n.Name + ": its manager has not reported yet"
	case !m.Serving:
		return n.Name + ": " + m.Doing
	}
	return ""
}

func (g goal) obstacles(v *agent.View) (list []string) {
	for _, n := range g.nodes {
		why := obstacle(v, n)
		if why == "" && g.former != "" && v.Members[n.Name].Instance == g.former {
			why = n.Name + ": its new manager has not reported yet"
		}
		if why != "" && !slices.Contains(list, why) {
			list = append(list, why)
		}
	}
	return list
}

// await returns the first view that meets a goal. It waits for as long as a member copies the database, or reaches new states.
func (r *Rollout) await(ctx context.Context, g goal, say func(plan.Advance)) (*agent.View, error) {
	patience := cmp.Or(r.options.Patience, 10*time.Minute)
	request := agent.Request{Op: agent.OpView}
	if g.settle {
		request.Args = []string{"settle"}
	}
	progressed, said := time.Now(), time.Now()
	turn, seen := 0, map[string]bool{}
	for range wait.Attempts(ctx, wait.Doubling(50*time.Millisecond, time.Second/2)) {
		asked := g.nodes[turn%len(g.nodes)] // only a host itself knows that its unit has failed
		turn++
		reply, err := asked.call(ctx, request)
		if err != nil {
			return nil, fmt.Errorf("%v: %w", asked, err)
		}
		view := reply.View
		why := strings.Join(g.obstacles(view), "; ")
		state := strings.Join(strings.FieldsFunc(why, unicode.IsDigit), "") // a message may have the time of a retry
		switch {
		case why == "":
			return view, nil
		case view.Exited != "":
			return nil, fmt.Errorf("%v: the manager has exited: %s", asked, view.Exited)
		case !seen[state] || slices.ContainsFunc(g.nodes, func(n *node) bool { return view.Members[n.Name].Working }):
			progressed, seen[state] = time.Now(), true
		case time.Since(progressed) > patience:
			return nil, fmt.Errorf("no progress for %v: %s", patience, why)
		}
		if time.Since(said) > 10*time.Second {
			say(plan.Advance{Text: why})
			said = time.Now()
		}
	}
	return nil, context.Cause(ctx)
}

func (r *Rollout) awaitOp(nodes []*node) plan.Op {
	what := "wait until it is healthy"
	switch {
	case len(nodes) > 1:
		what = "wait until " + names(nodes) + " are healthy"
	case nodes[0].isNew() && !nodes[0].Witness:
		what = "wait until it has the database, and is healthy"
	}
	return plan.Call{What: what, Do: func(ctx context.Context, say func(plan.Advance)) error {
		_, err := r.await(ctx, goal{nodes: nodes}, say)
		return err
	}}
}

// replaceManager surrounds the operations that restart a manager. They begin when the needed members are healthy,
// and the request follows when the new manager is.
func (r *Rollout) replaceManager(n *node, needed []*node, ops []plan.Op, done agent.Request) []plan.Op {
	var former string
	first := ops[0].(plan.Call)
	ops[0] = plan.Call{What: first.What, Do: func(ctx context.Context, say func(plan.Advance)) error {
		view, err := n.site.view, error(nil)
		if len(needed) > 0 {
			view, err = r.await(ctx, goal{nodes: needed}, say)
		}
		if err != nil {
			return err
		}
		former = view.Members[n.Name].Instance
		return first.Do(ctx, say)
	}}
	healthy := plan.Call{What: "wait until it is healthy", Do: func(ctx context.Context, say func(plan.Advance)) error {
		_, err := r.await(ctx, goal{nodes: []*node{n}, former: former}, say)
		return err
	}}
	return append(ops, after(healthy, n, done))
}

// onPrimary returns an operation that waits for members, and sends a request to the one that is the primary, or else to the first.
func (r *Rollout) onPrimary(what string, nodes []*node, request agent.Request) plan.Op {
	return plan.Call{What: what, Do: func(ctx context.Context, say func(plan.Advance)) error {
		view, err := r.await(ctx, goal{nodes: nodes}, say)
		if err != nil {
			return err
		}
		primary := where(nodes, func(n *node) bool { return n.Name == view.Primary })
		_, err = slices.Concat(primary, where(nodes, hasDatabase))[0].call(ctx, request)
		return err
	}}
}

func successor(v *agent.View, among []*node) string {
	for _, n := range among {
		if v.Members[n.Name].Eligible {
			return n.Name
		}
	}
	return ""
}

// vacateOp returns the operation that makes one of the staying members the primary.
func (r *Rollout) vacateOp(what string, staying []*node) plan.Op {
	return plan.Call{What: what, Do: func(ctx context.Context, say func(plan.Advance)) error {
		view, err := r.await(ctx, goal{nodes: staying}, say)
		leads := func(l *node) bool { return l.Name == view.Primary && l.Address == view.Members[l.Name].Host }
		if err != nil || !slices.ContainsFunc(staying[0].site.leavers, leads) {
			return err
		}
		to := cmp.Or(successor(view, staying), where(staying, hasDatabase)[0].Name) // the switchover says why that one cannot
		say(plan.Advance{Text: "switching over to " + to})
		_, err = staying[0].call(ctx, agent.Request{Op: agent.OpSwitchover, Text: to})
		return err
	}}
}

// restartPending follows the cluster's order of restarts. If only the primary remains, a switchover replaces its restart.
func (r *Rollout) restartPending(ctx context.Context, nodes []*node, say func(plan.Advance)) error {
	settle := true
	for left := 3*len(nodes) + 2; ; left-- {
		view, err := r.await(ctx, goal{nodes: nodes, settle: settle}, say)
		if err != nil || view.Shadow {
			return err
		}
		order := slices.DeleteFunc(view.RestartOrder, func(name string) bool { return nodes[0].site.find(name) == nil && name != view.Primary })
		if len(order) == 0 && settle {
			return nil
		}
		if settle = len(order) == 0; settle {
			continue
		}
		if left <= 0 {
			return fmt.Errorf("%s still needs a restart after several; see its server's log", order[0])
		}
		request, doing := agent.Request{Op: agent.OpRestart, Text: order[0]}, "restarting "+order[0]
		if to := successor(view, nodes); slices.Equal(order, []string{view.Primary}) && to != "" {
			request, doing = agent.Request{Op: agent.OpSwitchover, Text: to}, "switching over to "+to
		}
		say(plan.Advance{Text: doing})
		if _, err := nodes[0].call(ctx, request); err != nil {
			return err
		}
	}
}

// commit waits for a site, and commits a transaction unless the site accepts no writes through gausskit.
func (r *Rollout) commit(ctx context.Context, s *site, say func(plan.Advance)) (err error) {
	attempts := 5 // the primary may be changing
	// A store node restarts a moment after its manager, if the program is new.
	settle := slices.ContainsFunc(s.established(), func(n *node) bool { return !n.facts.Installed })
	for range wait.Attempts(ctx, wait.Every(time.Second)) {
		view, failed := r.await(ctx, goal{nodes: s.nodes, settle: settle}, say)
		if failed != nil {
			return failed
		}
		if view.Standby || view.Shadow {
			return r.reportAlarms(ctx, s, view, say)
		}
		err = fmt.Errorf("%s has no primary", s.Cluster)
		if s.find(view.Primary) != nil {
			_, err = s.find(view.Primary).call(ctx, agent.Request{Op: agent.OpCommit})
		}
		attempts--
		if err == nil || attempts == 0 {
			unreported := r.reportAlarms(ctx, s, view, say) // they may explain a failure
			return cmp.Or(err, unreported)
		}
	}
	return context.Cause(ctx)
}

// reportAlarms reports the alarms that outlast the managers' next reports. Those of the last step end with these.
func (r *Rollout) reportAlarms(ctx context.Context, s *site, earlier *agent.View, say func(plan.Advance)) error {
	if len(earlier.Alarms) == 0 {
		return nil
	}
	reply, err := s.nodes[0].call(ctx, agent.Request{Op: agent.OpView, Args: []string{"settle"}})
	if err != nil {
		return fmt.Errorf("%v: %w", s.nodes[0], err)
	}
	for _, alarm := range reply.View.Alarms {
		say(plan.Advance{Text: "alarm: " + alarm})
	}
	return nil
}
