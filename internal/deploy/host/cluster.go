// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// view reads the cluster's state. With settle, it first gives the managers the time to report a pending restart.
func view(ctx context.Context, settle bool) *agent.View {
	v := &agent.View{Members: map[string]agent.Member{}, Nodes: map[string]agent.Node{}}
	if state := unitState(ctx); state["ActiveState"] == "failed" {
		v.Exited = cmp.Or(lastMessages(ctx), "its unit has failed")
	}
	if err := readView(ctx, v, settle); err != nil {
		return &agent.View{Exited: v.Exited, Unavailable: err.Error()}
	}
	return v
}

func readView(ctx context.Context, v *agent.View, settle bool) error {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	c, err := member.Load(member.DefaultFile)
	if err != nil {
		return err
	}
	if c.UsesEmbeddedStore() {
		if err := readNodes(ctx, &c, v); err != nil {
			return err
		}
	}
	store, err := member.OpenStore(&c, nil)
	if err != nil {
		return err
	}
	defer store.Close()
	admin := ha.NewAdmin(store, c.Cluster, "gausskit apply")
	settings, err := admin.Settings(ctx)
	if err != nil {
		return err
	}
	if settle {
		wait.For(ctx, min(settings.WithDefaults().Heartbeat+time.Second/2, 6*time.Second))
		return readView(ctx, v, false)
	}
	status, err := admin.Status(ctx)
	v.Settings = keys.Of(member.Config{Settings: settings}).Only("settings")
	describe(&status, v)
	return err
}

func readNodes(ctx context.Context, c *member.Config, v *agent.View) error {
	cfg, err := c.EmbeddedConfig()
	if err != nil {
		return err
	}
	client, err := control.NewClient(cfg)
	if err != nil {
		return err
	}
	defer client.Close()
	report := client.Inspect(ctx)
	if report.Leader == "" {
		return fmt.Errorf("the store has no leader: %s", strings.Join(report.Problems, "; "))
	}
	for _, m := range report.Members {
		n := report.Node(m.Name)
		awaitsVote := m.Learner && report.Voters < control.MaxVoters
		v.Nodes[m.Name] = agent.Node{Host: m.Host, Healthy: n != nil && n.Healthy && !awaitsVote}
	}
	return nil
}

// describe reduces a status to what a plan depends on.
func describe(s *ha.ClusterStatus, v *agent.View) {
	v.Primary = string(s.Primary)
	v.Standby, v.Paired = s.Source != nil, s.Partner != nil
	if s.Pause != nil {
		v.Held, v.Stopped = "the cluster is paused; end that with gausskit resume", s.Pause.Stopped
	}
	if v.Stopped {
		v.Held = "the cluster is stopped; run gausskit start first"
	}
	for _, alarm := range s.ActiveAlarms() {
		if alarm.Severity >= ha.SeverityWarning {
			v.Alarms = append(v.Alarms, alarm.Text)
		}
	}
	for _, name := range s.RestartOrder() {
		v.RestartOrder = append(v.RestartOrder, string(name))
	}
	for _, m := range s.Members {
		status := &m.Status
		host, _, _ := net.SplitHostPort(status.Address) // it may not have reported
		current := m.Alive && !m.Stale
		confirms := status.Streaming && !status.Group.CatchingUp // until then, a DCF group needs its other followers
		follows := confirms || status.Group.Role == ha.GroupLogger
		serves := follows || (m.Name == s.Primary && s.Writable)
		one := agent.Member{
			Host: host, Instance: status.Instance, Version: status.ManagerVersion, Alive: m.Alive, Passive: status.Group.Role == ha.GroupPassive,
			Serving: current && status.Running && serves,
			Working: current && ((status.State == ha.StateRebuilding && status.Problem == "") || status.Copy.Total > 0),
			Doing:   status.State.String(),
		}
		switch {
		case !m.Alive:
			one.Doing = "its manager is not running"
		case status.State == ha.StateShadow:
			v.Shadow, one.Serving = true, status.Running
		case status.Copy.Total > 0:
			one.Doing = "copying, " + status.Copy.String()
		case status.Problem != "":
			one.Doing += ": " + status.Problem
		}
		isBarred := status.Tags.NeverPromote || status.Tags.Cascade || one.Passive
		one.Eligible = one.Serving && m.Name != s.Primary && m.Against == 0 && !isBarred
		if m.Downtime != nil {
			v.Held = fmt.Sprintf("%s is in downtime; end that with gausskit downtime %[1]s --end", m.Name)
			v.Stopped = false
		}
		v.Members[string(m.Name)] = one
	}
}

// operate runs the command that an operator would, so its guards apply.
func (h *Host) operate(ctx context.Context, r agent.Request) error {
	order := func(args ...string) error { return h.insist(ctx, append(args, "--yes", "--reason=gausskit apply")...) }
	switch r.Op {
	case agent.OpSwitchover:
		return order(strings.Fields("switchover " + r.Text)...)
	case agent.OpRestart:
		return order("restart", r.Text, "--primary")
	case agent.OpRemove:
		return order("remove", r.Text)
	case agent.OpSettings:
		args := []string{"edit-config", "--timeout=1m"}
		for _, change := range r.Args {
			args = append(args, "--set="+change)
		}
		return order(args...)
	case agent.OpJoin, agent.OpLeave:
		isListed, err := h.groupHas(ctx, r.Args[0])
		switch {
		case err != nil || isListed == (r.Op == agent.OpJoin):
			return err
		case isListed:
			return order("group", "leave", "--member", r.Text)
		}
		return order("group", "join", "--member", r.Text, "--node", r.Args[0], "--address", r.Args[1], "--role", "passive")
	case agent.OpVote:
		return order("group", "role", "--member", r.Text, "--role", "follower")
	case agent.OpStartAll:
		return order("start", "--timeout=15m")
	case agent.OpTakeOver:
		return order("take-over", "om")
	case agent.OpForget:
		return order("forget", r.Text)
	case agent.OpPair:
		return h.insist(ctx, "sdr", "start", "-m", "primary", "--yes")
	case agent.OpCommit:
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		_, err := run(ctx, h.self, "sql", "BEGIN; CREATE TABLE gausskit_apply_probe (n int); DROP TABLE gausskit_apply_probe; COMMIT")
		return err
	}
	return fmt.Errorf("unknown request %q", r.Op)
}

// insist repeats a command while it is refused or lacks the store, as happens for a moment after the previous step.
func (h *Host) insist(ctx context.Context, args ...string) (err error) {
	const refused, noStore = 3, 6 // exit codes, with which nothing has changed
	limited, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	for range wait.Attempts(limited, wait.Doubling(time.Second/4, 2*time.Second)) {
		_, err = run(ctx, h.self, args...)
		exit, _ := errors.AsType[*exec.ExitError](err)
		if exit == nil || (exit.ExitCode() != refused && exit.ExitCode() != noStore) {
			break
		}
	}
	return err
}

// groupHas reports whether this host's server knows a node of its DCF group. The store lists only nodes that have a manager.
func (h *Host) groupHas(ctx context.Context, node string) (bool, error) {
	out, err := run(ctx, h.self, "sql", "SELECT * FROM get_paxos_replication_info()", "--", "-At")
	return regexp.MustCompile(`"node_id":\s*` + regexp.QuoteMeta(node) + `\b`).MatchString(out), err
}
