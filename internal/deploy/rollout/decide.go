// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/plan"
)

// planner builds the steps. It tracks the state that each host will have after the steps so far.
type planner struct {
	*Rollout
	steps []plan.Step
	state map[*node]*hostState
}

type hostState struct {
	config   keys.Keys
	record   agent.Record
	secrets  []string // still to be written
	isStale  bool     // the manager must be replaced, even if its file does not change
	isActive bool
}

// serverKeys lists the sections whose changes may need a restart of the servers.
var serverKeys = []string{"server", "tls", "backupRepository", "replication.otherCluster", "replication.params"} // read-only

// decide returns the plan, and adds the problems that depend on all hosts. The order keeps writes going: the members
// learn of a new host before it starts, and forget an old one only after it has left.
func (r *Rollout) decide() plan.Plan {
	p := &planner{Rollout: r, state: map[*node]*hostState{}}
	for _, n := range r.nodes() {
		p.state[n] = p.initialState(n)
	}
	p.describeChanges()
	p.install()
	for _, s := range r.sites {
		r.checkStoreSecrets(s)
		p.checkSite(s)
		p.growPool(s)
		p.revive(s)
		p.takeOver(s)
		p.remove(s, where(s.leavers, func(l *node) bool { return s.find(l.Name) != nil }))
	}
	if p.switchesTLS() {
		p.roll("offer TLS on", p.withOptionalTLS)
	}
	p.roll("update", (*node).transitional)
	for _, s := range r.sites {
		p.start(s)
		p.changeSettings(s)
		p.remove(s, where(s.leavers, func(l *node) bool { return s.find(l.Name) == nil }))
	}
	p.roll("update the list of members on", func(n *node) keys.Keys { return n.want })
	p.finish()
	return plan.Plan{Name: "apply " + r.file.Path + " to " + r.sites[0].Cluster, Notes: r.notes, Steps: p.steps}
}

func (p *planner) initialState(n *node) *hostState {
	state := &hostState{config: n.facts.Config, secrets: p.secretsFor(n), isActive: n.facts.Active}
	state.record = (agent.Record{Config: n.facts.Config, Settings: n.current().Only("settings"), Foreign: true})
	if n.facts.Record != nil {
		state.record = *n.facts.Record
	}
	record := &state.record
	hasOwnSettings := len(record.Config.Only(initialKeys...).Changes(n.facts.Config.Only(initialKeys...))) > 0 && !record.Pending
	isForeign := record.Foreign || n.isEdited() || n.facts.Annotated || hasOwnSettings
	record.Foreign = n.current() != nil && isForeign
	if n.isEdited() { // the manager may not have loaded the edit
		record.Restarts = record.Restarts || len(differences(record.Config, n.want).Only(serverKeys...)) > 0
	}
	record.Sized, record.Hosts = n.sized, map[string]string{}
	for _, other := range slices.Concat(n.site.leavers, p.nodes()) {
		record.Hosts[other.Address] = other.destination
	}
	isOld := !n.facts.Installed || n.facts.Outdated
	state.isStale = isOld || record.Pending || n.isEdited() || len(state.secrets) > 0
	return state
}

// describeChanges notes each difference once, with the hosts that have it.
func (p *planner) describeChanges() {
	var lines []string
	hosts := map[string][]string{}
	for _, n := range where(p.nodes(), func(n *node) bool { return n.current() != nil }) {
		for _, line := range describeChanges(n.current(), n.want) {
			if hosts[line] == nil {
				lines = append(lines, line)
			}
			hosts[line] = append(hosts[line], p.label(n))
		}
		changes := differences(n.current(), n.want)
		if len(changes) > 0 && p.state[n].record.Foreign {
			p.note("The member file of %s has content that apply did not write. A copy is kept beside it, as member.yaml.before-TIME.", n.Name)
		}
		if len(changes.Only("setup.roles", "setup.databases")) > 0 && !n.want.Is("setup.reconcile") {
			p.note("warning: setup.roles and setup.databases change an existing database only with setup.reconcile: true")
		}
		if requiresTLS(n.want) && !requiresTLS(n.current()) {
			p.note("warning: new connections of clients will need TLS. To give them time, first apply tls: {optional: true}")
		}
	}
	for _, line := range lines {
		p.note("%s: %s", strings.Join(hosts[line], ", "), line)
	}
}

// checkSite refuses the changes that a cluster's state does not allow.
func (p *planner) checkSite(s *site) {
	if !s.exists() {
		return
	}
	joiners := where(s.nodes, (*node).isNew)
	changed := where(s.established(), func(n *node) bool { return p.state[n].isStale || len(differences(n.current(), n.want)) > 0 })
	stopped := where(s.established(), func(n *node) bool { return !n.facts.Active && !s.runsElsewhere(n) })
	regroups := len(joiners)+len(s.leavers) > 0
	if s.view == nil {
		needsView := regroups || len(stopped) == 0 || slices.ContainsFunc(changed, func(n *node) bool { return n.facts.Active })
		p.problems.add(needsView, s.Cluster, "cannot read the cluster's state: %s. Start its members; gausskit explain on a host says more", s.blind)
		return
	}
	changes := regroups || len(changed)+len(stopped)+len(p.settingChanges(s)) > 0
	startsPool := s.view.Stopped && s.growsPool()
	p.problems.add(s.view.Held != "" && changes && !startsPool, s.Cluster, "%s", s.view.Held)
	for _, n := range changed {
		manager := s.view.Members[n.Name].Version
		p.problems.add(s.runsElsewhere(n), n, "its manager does not run in the unit gausskit-member, so it cannot be replaced; see docs/deploy/run-a-member.md#systemd")
		p.problems.add(!n.facts.Installed && isNewer(manager), n, "it runs gausskit %s, which is newer than this command", manager)
	}
	for _, n := range s.established() {
		if why := obstacle(s.view, n); why != "" && n.facts.Active && !s.view.Stopped {
			p.note("warning: %s. Other members are changed only while it is healthy; to drop it, remove it from the file", why)
		}
	}
	if s.view.Stopped && !changes {
		p.note("warning: %s is stopped; gausskit start starts it", s.Cluster)
	}
	p.checkPool(s)
	needsCopy := slices.ContainsFunc(joiners, func(n *node) bool { return !n.Witness && !n.findings.HasData })
	p.problems.add(needsCopy && !slices.ContainsFunc(s.established(), hasDatabase), s.Cluster, "one member with the database must stay until the new ones have it")
	p.problems.add(s.view.Shadow && len(s.leavers) > 0, s.Cluster, "members can be removed only after the take-over")
	p.checkLeavers(s)
}

// runsElsewhere reports whether a manager runs outside its unit. The session of one that has just stopped may still exist.
func (s *site) runsElsewhere(n *node) bool {
	return !n.facts.Active && n.facts.Record == nil && s.view != nil && s.view.Members[n.Name].Alive
}

func (p *planner) checkLeavers(s *site) {
	for _, l := range s.leavers {
		isRunning := s.view.Members[l.Name].Alive && s.view.Members[l.Name].Host == l.Address
		isVoting := s.view.Nodes[l.Name].Healthy && s.view.Nodes[l.Name].Host == l.Address
		p.problems.add(!l.hostsItsMember() && (isRunning || isVoting), l, "the file omits this member, but it runs, and cannot be stopped: %w",
			cmp.Or(l.failure, errReused))
		if !isReached(l) && l.failure != errReused {
			p.note("warning: %v is unreachable (%v). Keep that host off, or erase its data", l, l.failure)
		}
	}
	settings := s.view.Settings.With(p.settingChanges(s))
	k, _ := strconv.Atoi(settings["settings.durability.k"]) // the default is 0
	standbys := len(where(s.nodes, hasDatabase)) - 1
	p.problems.add(len(s.leavers) > 0 && k > standbys && settings["settings.durability.degrade"] == "", s.Cluster,
		"commits wait for %d standbys, but only %d would remain; lower settings.durability.k", k, standbys)

	// A member that keeps its name leaves before its new host has a copy.
	moved := where(s.leavers, func(l *node) bool { return s.find(l.Name) != nil && s.view.Members[l.Name].Serving })
	k, _ = strconv.Atoi(s.view.Settings["settings.durability.k"])
	standbys = len(where(s.established(), hasDatabase)) + len(where(s.leavers, func(l *node) bool { return s.view.Members[l.Name].Serving })) - len(moved) - 1
	p.problems.add(len(moved) > 0 && k > standbys && s.view.Settings["settings.durability.degrade"] == "", s.Cluster,
		"commits would wait until the new hosts of %s have the database; move fewer members in one run, or give the new hosts new names", names(moved))
}

// hostsItsMember reports whether a leaver's host can be reached, and has not been given to another member.
func (n *node) hostsItsMember() bool {
	return isReached(n) && n.current().Text("cluster") == n.site.Cluster && n.current().Text("name") == n.Name
}

// transitional returns the configuration that a member has until the others have joined and left.
func (n *node) transitional() keys.Keys {
	k := n.want.With()
	leavers := where(n.site.leavers, func(l *node) bool { return n.site.find(l.Name) == nil && l.failure != errReused })
	from := n.current()
	if n.isNew() && n.site.exists() {
		from = slices.Concat(where(n.site.established(), hasDatabase), n.site.established())[0].current()
	} else if group := from[dcfConfig]; group != "" && !n.isNew() {
		k[dcfConfig] = group
	}
	for _, key := range []string{"store.embedded.peers", "replication.peers", "replication.networks", "fence.hosts"} {
		items := k.Items(key)
		for _, item := range from.Items(key) {
			isListed := slices.ContainsFunc(items, func(listed json.RawMessage) bool { return string(listed) == string(item) })
			if !isListed && slices.ContainsFunc(leavers, func(l *node) bool { return l.isNamedIn(string(item)) }) {
				items = append(items, item)
			}
		}
		if len(items) > 0 && (k[key] != "" || (key == "replication.peers" && !n.Witness)) {
			k.Set(key, items)
		}
	}
	return k
}

func (n *node) isNamedIn(item string) bool {
	forms := []string{`"` + n.Name + `=`, `"name":"` + n.Name + `"`, `"member":"` + n.Name + `"`, `"` + n.Address + `/`}
	return slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(item, form) })
}

func offersTLS(k keys.Keys) bool   { return k["tls.authority"] != "" }
func requiresTLS(k keys.Keys) bool { return offersTLS(k) && !k.Is("tls.optional") }

// switchesTLS reports whether the members need a stage in which they accept connections with and without TLS. That
// stage is over once a member has its final setting.
func (p *planner) switchesTLS() bool {
	members := where(p.nodes(), func(n *node) bool { return isEstablished(n) && !n.Witness })
	if len(members) == 0 || members[0].want.Is("tls.optional") {
		return false
	}
	return !slices.ContainsFunc(members, func(n *node) bool {
		return offersTLS(n.current()) == offersTLS(n.want) && !n.current().Is("tls.optional")
	})
}

func (p *planner) withOptionalTLS(n *node) keys.Keys {
	k := n.transitional()
	if n.Witness {
		return k
	}
	if !offersTLS(k) {
		k = k.With(n.current().Only("tls"))
	}
	k.Set("tls.optional", true)
	if rules := k.Texts("server.access"); len(rules) > 0 {
		k.Set("server.access", withoutTLSRule(rules))
	}
	return k
}

func withoutTLSRule(rules []string) []string {
	for i, rule := range rules {
		if rest, ok := strings.CutPrefix(rule, "hostssl "); ok {
			rules[i] = "host " + rest
		}
	}
	return rules
}

// settingChanges returns the cluster's settings that must change. Those that the file states always apply. A derived one,
// such as the durability for the number of hosts, applies when it changes, unless an operator has chosen another value.
func (p *planner) settingChanges(s *site) keys.Keys {
	members := where(s.established(), hasDatabase)
	if s.view == nil || s.view.Shadow || len(members) == 0 {
		return nil
	}
	want := members[0].want.Only("settings")
	changes := s.view.Settings.Changes(want)
	maps.DeleteFunc(changes, func(key, _ string) bool {
		isTiming := p.file.Timing != "" && want[key] != "" && !keys.Within(key, "settings.durability", "settings.fencing")
		follows := slices.ContainsFunc(members, func(n *node) bool { return p.state[n].record.Settings[key] == s.view.Settings[key] })
		return s.Keys[key] == "" && !isTiming && !follows
	})
	return changes
}

// describeCreation notes what cannot be changed later, and what was chosen for the user.
func (p *planner) describeCreation(s *site) {
	first := where(s.nodes, hasDatabase)[0]
	dialects := map[string]string{"A": "Oracle, in which '' is NULL", "B": "MySQL", "C": "Teradata", "D": "SQL Server", "PG": "PostgreSQL"}
	modes := compatibilities(first.want)
	for _, name := range slices.Sorted(maps.Keys(modes)) {
		if !s.exists() && !first.findings.HasData {
			p.note("The database %s gets the compatibility mode %s (%s). It cannot be changed later; for another, set compatibility now.",
				name, modes[name], dialects[modes[name]])
		}
	}
	if p.file.XML != nil && p.file.DCF && !s.exists() {
		p.note("warning: the XML file's dcf_config is not used; every node of the DCF group gets a vote and the port %d", dcfPort)
	}
	bySize := map[string][]*node{}
	for _, n := range where(s.nodes, func(n *node) bool { return n.isNew() && len(n.sized) > 0 }) {
		var values []string
		for _, key := range n.sized.Names() {
			values = append(values, strings.TrimPrefix(key, parameter)+" "+n.want.Show(key))
		}
		size := fmt.Sprintf("%.1f GiB of memory: %s", float64(n.facts.Memory)/(1<<30), strings.Join(values, ", "))
		bySize[size] = append(bySize[size], n)
	}
	for _, size := range slices.Sorted(maps.Keys(bySize)) {
		p.note("%s: %s", names(bySize[size]), size)
	}
	isPlain := first.want["settings.arbitration"] == "" && first.want["standbyOf.cluster"] == ""
	if len(where(s.nodes, hasDatabase)) > 1 && isPlain && first.want["settings.durability.k"] == "" {
		p.note("warning: %s replicates asynchronously, so a failover can lose writes; see docs/start/modes.md", s.Cluster)
	}
	if len(s.nodes) == 2 && first.want["store.endpoints"] == "" && first.want["fence.hosts"] == "" {
		p.note("warning: the loss of either host stops writes in %s; add a witness or fence devices", s.Cluster)
	}
}
