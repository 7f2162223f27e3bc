// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/version"
	"github.com/gausskit/gausskit/plan"
)

// add appends a step for a host, or for a whole cluster if n is nil.
func (p *planner) add(name string, n *node, together bool, ops ...plan.Op) {
	step := plan.Step{Name: name, Do: ops, Together: together}
	if n != nil {
		step.Name, step.Host = name+" "+p.label(n), n.Address
	}
	for slices.ContainsFunc(p.steps, func(s plan.Step) bool { return s.Name == step.Name }) {
		step.Name += " again"
	}
	p.steps = append(p.steps, step)
}

// send returns an operation that sends requests to a host.
func send(what string, n *node, requests ...agent.Request) plan.Op {
	return plan.Call{What: what, Do: func(ctx context.Context, _ func(plan.Advance)) error {
		for _, r := range requests {
			if _, err := n.call(ctx, r); err != nil {
				return err
			}
		}
		return nil
	}}
}

// record returns the request that saves the host's record as it is at this point of the plan.
func (p *planner) record(n *node) agent.Request {
	return agent.Request{Op: agent.OpRecord, Record: new(p.state[n].record)}
}

// before makes a request part of an operation.
func before(n *node, r agent.Request, op plan.Op) plan.Op {
	call := op.(plan.Call)
	return plan.Call{What: call.What, Do: func(ctx context.Context, say func(plan.Advance)) error {
		if _, err := n.call(ctx, r); err != nil {
			return err
		}
		return call.Do(ctx, say)
	}}
}

// after is like [before], for a request that follows the operation's success.
func after(op plan.Op, n *node, r agent.Request) plan.Op {
	call := op.(plan.Call)
	return plan.Call{What: call.What, Do: func(ctx context.Context, say func(plan.Advance)) error {
		if err := call.Do(ctx, say); err != nil {
			return err
		}
		_, err := n.call(ctx, r)
		return err
	}}
}

// userID returns the ID for the server's user on a new host: the same as on the others, because they share backups.
func (p *planner) userID(n *node) int {
	isFree := func(id int, on ...*node) bool {
		return !slices.ContainsFunc(on, func(o *node) bool { return slices.Contains(o.facts.UsedIDs, id) })
	}
	if known := where(p.nodes(), func(o *node) bool { return hasDatabase(o) && o.findings.ID != 0 }); len(known) > 0 {
		other := known[0]
		if isFree(other.findings.ID, n) {
			return other.findings.ID
		}
		if n.findings.ID == 0 && n.needs.Repository != "" {
			p.note("warning: the ID %d of the user %s is taken on %s, which may then lack access to the backups", other.findings.ID, n.needs.User, n.Name)
		}
		return 0
	}
	for id := 800; id > 500; id-- { // distributions count down from 999, or up from 100
		if isFree(id, p.nodes()...) {
			return id
		}
	}
	return 0
}

// install prepares all new hosts at the same time. Nothing runs there yet.
func (p *planner) install() {
	for i, n := range where(p.nodes(), (*node).isNew) {
		record := &p.state[n].record
		record.New, record.Pending = true, true
		record.Previous, record.Config = n.facts.Config, n.transitional()
		if n.lacksOpenGauss() {
			record.Archive, record.Unpacked = filepath.Base(p.archiveName()), n.needs.Programs
		}
		needs, what := n.needs, "set limits and kernel parameters"
		needs.ID = p.userID(n)
		if n.Witness {
			what = "set up the service"
		}
		if n.findings.ID == 0 {
			what = "create the user " + needs.User + ", and " + what
		}
		ops := []plan.Op{send(what, n, p.record(n), agent.Request{Op: agent.OpPrepare, Needs: needs}), p.provide(n)}
		if n.lacksOpenGauss() {
			ops = append(ops, p.unpack(n))
		}
		p.add("prepare", n, i > 0, slices.Concat(ops, []plan.Op{installProgram(n)}, p.copySecrets(n))...)
	}
	for _, s := range p.sites {
		if slices.ContainsFunc(s.nodes, (*node).isNew) || len(s.leavers) > 0 {
			p.describeCreation(s)
		}
	}
	together := false
	for _, n := range where(p.nodes(), isEstablished) {
		var ops []plan.Op
		if len(n.findings.Tools)+len(n.findings.Directories) > 0 || n.needs.Repository != "" {
			ops = append(ops, p.provide(n))
		}
		if n.facts.Record != nil && n.facts.Active && !n.facts.Enabled {
			ops = append(ops, send("enable the unit, so that the member starts after a boot", n, agent.Request{Op: agent.OpStart}))
		}
		if len(ops) > 0 {
			p.add("prepare", n, together, ops...)
			together = true
		}
	}
}

func (p *planner) provide(n *node) plan.Op {
	var parts []string
	if tools := n.findings.Tools; len(tools) > 0 {
		parts = append(parts, "install the packages for "+strings.Join(tools, " and "))
	}
	dirs := slices.Clone(n.findings.Directories)
	if n.isNew() {
		dirs = slices.Insert(dirs, 0, path.Dir(n.needs.State[0]))
	}
	if n.needs.Repository != "" {
		dirs = append(dirs, n.needs.Repository)
	}
	if len(dirs) > 0 {
		parts = append(parts, "set up "+strings.Join(dirs, ", "))
	}
	return send(strings.Join(parts, ", and "), n, agent.Request{Op: agent.OpProvide, Needs: n.needs})
}

func installProgram(n *node) plan.Op {
	return send("install gausskit "+version.String()+" and its units", n, agent.Request{Op: agent.OpInstall})
}

func (p *planner) unpack(n *node) plan.Op {
	what := fmt.Sprintf("unpack %s to %s", filepath.Base(p.archiveName()), n.needs.Programs)
	return plan.Call{What: what, Do: func(ctx context.Context, _ func(plan.Advance)) error {
		content, prefix := p.archive.Content()
		_, err := n.session.Call(ctx, agent.Request{Op: agent.OpUnpack, Text: prefix, Size: p.archive.Size, Needs: n.needs}, content)
		return err
	}}
}

func (p *planner) copySecrets(n *node) []plan.Op {
	files := p.state[n].secrets
	p.state[n].secrets = nil
	if len(files) == 0 {
		return nil
	}
	var shown []string
	for _, file := range files {
		shown = append(shown, path.Base(file))
	}
	return []plan.Op{plan.Call{What: "write the secrets " + strings.Join(shown, ", "), Do: func(ctx context.Context, _ func(plan.Advance)) error {
		for _, file := range files {
			content, err := p.secrets.get(ctx, file)
			if err == nil {
				_, err = n.call(ctx, agent.Request{Op: agent.OpWrite, Text: file, Data: content, Needs: n.needs})
			}
			if err != nil {
				return err
			}
		}
		return nil
	}}}
}

// update returns the operations that give an existing member a configuration and a new manager, or nil if it needs neither.
func (p *planner) update(n *node, config keys.Keys) (ops []plan.Op) {
	state := p.state[n]
	changes := differences(state.config, config)
	if len(changes) == 0 && !state.isStale {
		return nil
	}
	what, text := "restart the manager, while the server keeps running", ""
	if !state.isActive {
		what = "start the member"
	}
	if len(changes) > 0 {
		var err error
		text, err = config.MemberFile()
		p.problems.add(err != nil, n, "its member file would be invalid during the change; apply it in smaller parts: %w", err)
		what = "write the member file, and " + what
	} else {
		config = state.config
	}
	record := &state.record
	record.Previous, record.Config = state.config, config
	record.Pending, record.Restarts = true, record.Restarts || len(changes.Only(serverKeys...)) > 0
	if state.isStale && !n.facts.Installed {
		ops = append(ops, installProgram(n))
	}
	ops = append(slices.Concat(ops, p.copySecrets(n)), send(what, n, configure(text, changes)))
	ops[0] = before(n, p.record(n), ops[0])
	record.Previous, record.Pending = nil, false
	record.Foreign = record.Foreign && text == ""
	*state = hostState{config: config, record: *record, isActive: true}
	return ops
}

// configure returns the request that starts a manager with a file, in which some keys are new.
func configure(text string, changes keys.Keys) agent.Request {
	r := agent.Request{Op: agent.OpConfigure, Text: text}
	if len(changes.Only("backupRepository.location", "backupRepository.s3")) > 0 && strings.Contains(text, "\nbackupRepository:") {
		r.Args = []string{"repository"}
	}
	return r
}

// revive starts the members whose units have stopped, all at once, because each may need the others for a majority.
func (p *planner) revive(s *site) {
	stopped := where(s.established(), func(n *node) bool { return !n.facts.Active && !s.runsElsewhere(n) })
	var updated []*node
	for i, n := range stopped {
		config := n.transitional()
		if p.switchesTLS() {
			config = p.withOptionalTLS(n)
		}
		ops := p.update(n, config)
		if ops == nil {
			ops = []plan.Op{send("start the member", n, agent.Request{Op: agent.OpStart})}
		} else {
			updated = append(updated, n)
		}
		p.state[n].isActive = true
		p.add("start", n, i > 0, ops...)
	}
	if len(stopped) == 0 {
		return
	}
	op := p.awaitOp(stopped)
	for _, n := range updated {
		op = after(op, n, p.record(n))
	}
	p.add("wait for "+s.Cluster, nil, false, op)
}

func (p *planner) takeOver(s *site) {
	first := where(s.nodes, hasDatabase)[0]
	if s.view != nil && s.view.Shadow && !first.want.Is("shadow") {
		p.note("warning: first stop whatever else starts or promotes the servers of %s, such as CM; see docs/deploy/migrate-cm.md", s.Cluster)
		p.add("take over "+s.Cluster, nil, false, send("take over the servers, which keep running", first, agent.Request{Op: agent.OpTakeOver}))
	}
}

// roll gives all existing members a configuration, one at a time and the primary last, and then restarts the servers that need it.
func (p *planner) roll(verb string, config func(*node) keys.Keys) {
	for _, s := range p.sites {
		if s.view == nil {
			continue
		}
		running := where(s.nodes, p.runs)
		rank := func(n *node) int {
			switch {
			case n.facts.Active && !n.isNew() && !s.view.Stopped && obstacle(s.view, n) != "": // the change may be the repair
				return 0
			case n.Name == s.view.Primary:
				return 2
			}
			return 1
		}
		slices.SortStableFunc(running, func(a, b *node) int { return cmp.Compare(rank(a), rank(b)) })
		for _, n := range running {
			needed := running
			if rank(n) == 0 {
				needed = nil
			}
			if ops := p.update(n, config(n)); ops != nil {
				p.add(verb, n, false, p.replaceManager(n, needed, ops, p.record(n))...)
			}
		}
		p.restartServers(s, running)
	}
}

func (p *planner) restartServers(s *site, running []*node) {
	changed := where(running, func(n *node) bool { return p.state[n].record.Restarts })
	if len(changed) == 0 {
		return
	}
	op := plan.Op(plan.Call{
		What: "restart the servers that need it, one at a time; the primary switches over first",
		Do:   func(ctx context.Context, say func(plan.Advance)) error { return p.restartPending(ctx, running, say) },
	})
	for _, n := range changed {
		p.state[n].record.Restarts = false
		op = after(op, n, p.record(n))
	}
	p.add("restart the servers of "+s.Cluster, nil, false, op)
}

// start starts the new members: those of a new cluster at once, and others one at a time.
func (p *planner) start(s *site) {
	joiners := where(s.nodes, (*node).isNew)
	if !s.exists() {
		p.createInstances(s)
	}
	if members := s.established(); len(joiners) > 0 && len(s.leavers) > 0 && slices.ContainsFunc(members, hasDatabase) {
		const what = "switch over, if the primary is about to leave" // it has not learnt of the new members
		p.add("choose the primary of "+s.Cluster, nil, false, p.vacateOp(what, members))
	}
	for i, n := range joiners {
		state := p.state[n]
		text, err := state.record.Config.MemberFile()
		p.problems.add(err != nil, n, "its member file would be invalid until other members have left; remove those first: %w", err)
		begin := send("write the member file, and start the member", n, configure(text, state.record.Config))
		if n.facts.Active && len(differences(n.facts.Config, state.record.Config)) == 0 && n.facts.Installed && !n.facts.Outdated {
			begin = send("let the member continue", n, agent.Request{Op: agent.OpStart}) // it may be copying the database
		}
		state.record.Previous, state.record.Pending = nil, false
		*state = hostState{config: state.record.Config, record: state.record, isActive: true}
		if s.exists() {
			p.add("add", n, false, p.join(n, begin)...)
		} else {
			p.add("start", n, i > 0, begin)
		}
	}
	if len(joiners) > 0 && !s.exists() {
		p.add("wait for "+s.Cluster, nil, false, p.awaitOp(s.nodes))
	}
}

func (p *planner) join(n *node, begin plan.Op) []plan.Op {
	ops := []plan.Op{begin, p.awaitOp([]*node{n})}
	if !p.file.DCF || n.Witness {
		return ops
	}
	members := n.site.established()
	vote := plan.Call{What: "give it a vote", Do: func(ctx context.Context, say func(plan.Advance)) error {
		view, err := p.await(ctx, goal{nodes: []*node{n}}, say)
		if err == nil && view.Members[n.Name].Passive {
			_, err = n.call(ctx, agent.Request{Op: agent.OpVote, Text: n.Name})
		}
		return err
	}}
	join := p.onPrimary("add it to the DCF group, without a vote", members, agent.Request{Op: agent.OpJoin, Text: n.Name, Args: n.groupNode()})
	return slices.Concat([]plan.Op{join}, ops, []plan.Op{vote})
}

func (p *planner) changeSettings(s *site) {
	changes := p.settingChanges(s)
	var args, lines []string
	for _, key := range changes.Names() {
		name := strings.TrimPrefix(key, "settings.")
		args = append(args, name+"="+changes[key])
		lines = append(lines, fmt.Sprintf("%s: %s -> %s", name, s.view.Settings.Show(key), changes.Show(key)))
	}
	if len(args) > 0 {
		p.add("change the settings of "+s.Cluster, nil, false, send("set "+strings.Join(lines, "; "), s.established()[0], agent.Request{Op: agent.OpSettings, Args: args}))
	}
}

// remove takes members out of their cluster, one at a time. Their data stays on their hosts.
func (p *planner) remove(s *site, leavers []*node) {
	staying := where(s.nodes, p.runs)
	for _, l := range leavers {
		if s.view == nil {
			return
		}
		ops := []plan.Op{p.vacateOp("wait for the other members, and switch over if it is the primary", staying)}
		if group := l.groupNode(); group != nil {
			ops = append(ops, p.onPrimary("remove it from the DCF group", staying, agent.Request{Op: agent.OpLeave, Text: l.Name, Args: group}))
		}
		if l.hostsItsMember() {
			ops = append(ops, send("stop and disable the member", l, agent.Request{Op: agent.OpStop}))
		}
		ops = append(ops, plan.Call{What: "remove it from the cluster", Do: func(ctx context.Context, say func(plan.Advance)) error {
			view, err := p.await(ctx, goal{nodes: staying}, say)
			if err == nil && (view.Members[l.Name].Host == l.Address || view.Nodes[l.Name].Host == l.Address) {
				_, err = staying[0].call(ctx, agent.Request{Op: agent.OpRemove, Text: l.Name})
			}
			return err
		}})
		if l.hostsItsMember() {
			ops = append(ops, send("set its member file aside, and keep its data", l, agent.Request{Op: agent.OpRetire}))
		}
		p.add("remove", l, false, ops...)
	}
}

// finish proves that the cluster works, and marks the hosts as done.
func (p *planner) finish() {
	if len(p.steps) == 0 {
		return
	}
	if len(p.sites) > 1 && !p.sites[1].exists() {
		first := where(p.sites[0].nodes, hasDatabase)[0]
		p.add("pair the sites", nil, false, plan.Call{What: "record " + p.sites[1].Cluster + " as the standby site", Do: func(ctx context.Context, say func(plan.Advance)) error {
			view, err := p.await(ctx, goal{nodes: p.sites[0].nodes}, say)
			if err == nil && !view.Paired {
				_, err = first.call(ctx, agent.Request{Op: agent.OpPair})
			}
			return err
		}})
	}
	for _, s := range p.sites {
		op := plan.Op(plan.Call{What: "wait for all members, and commit a transaction on the primary", Do: func(ctx context.Context, say func(plan.Advance)) error {
			return p.commit(ctx, s, say)
		}})
		for _, n := range s.nodes {
			record := &p.state[n].record
			record.New, record.Settings = false, n.want.Only("settings")
			op = after(op, n, p.record(n))
		}
		p.add("check "+s.Cluster, nil, false, op)
	}
}

// runs reports whether a member belongs to its cluster at this point of the plan.
func (p *planner) runs(n *node) bool { return !n.isNew() || !p.state[n].record.Pending }
