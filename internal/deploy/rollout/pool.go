// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/deploy/agent"
)

// On shared storage, each server has the addresses of all instances, and reads them only when it starts. An instance is
// created through a dssserver that must have the volumes to itself. A pool therefore grows only while it is stopped.

const poolPage = "docs/opengauss/shared-storage.md"

func (n *node) sharesStorage() bool { return n.want["storage.dssHome"] != "" }

func (n *node) lacksInstance() bool { return n.isNew() && n.sharesStorage() && n.facts.Pool == nil }

// instances returns the address of each instance after the run, in the order of their IDs. A new host takes the ID of one
// that is gone, except for the first. The result is nil unless "gausskit init" has created the pool.
func (s *site) instances() (list []string) {
	for _, n := range s.established() {
		if pool := n.facts.Pool; pool != nil && len(pool.Instances) > len(list) {
			list = slices.Clone(pool.Instances)
		}
	}
	for _, n := range where(s.nodes, hasDatabase) {
		if list == nil || !n.isNew() || slices.Contains(list, n.Address) {
			continue
		}
		if free := slices.IndexFunc(list[1:], s.isGone); free >= 0 {
			list[free+1] = n.Address
		} else {
			list = append(list, n.Address)
		}
	}
	return list
}

// isGone reports whether the run has no connection to the host at an address.
func (s *site) isGone(address string) bool {
	return !slices.ContainsFunc(slices.Concat(s.nodes, where(s.leavers, isReached)), func(n *node) bool { return n.Address == address })
}

// growsPool reports whether the run adds members to an existing cluster on shared storage.
func (s *site) growsPool() bool {
	return s.exists() && slices.ContainsFunc(s.nodes, func(n *node) bool { return n.isNew() && n.sharesStorage() })
}

// outdatedLists returns the members whose files lack an instance.
func (s *site) outdatedLists() []*node {
	list := s.instances()
	return where(slices.Concat(s.nodes, s.leavers), func(n *node) bool {
		return n.facts.Pool != nil && !slices.Equal(n.facts.Pool.Instances, list)
	})
}

func (p *planner) checkPool(s *site) {
	if !s.growsPool() {
		return
	}
	list, bare := s.instances(), where(s.nodes, (*node).lacksInstance)
	if list == nil || len(p.file.Volumes) == 0 {
		p.problems.add(true, s.Cluster, "only a pool that gausskit has created can get members, and the file needs its volumes; see %s#add-or-replace-a-member", poolPage)
		return
	}
	found := len(p.problems)
	const restore = "restore a backup into a new pool instead; see " + poolPage + "#back-up-and-restore"
	for _, n := range bare {
		p.problems.add(n.Address == list[0], n, "gs_initdb creates the first instance only on empty volumes; %s", restore)
	}
	for _, address := range list {
		p.problems.add(len(bare) > 0 && s.isGone(address), s.Cluster,
			"a new instance needs proof that no dssserver runs on %s, which the servers list; put a host with that address in the file, or %s", address, restore)
	}
	for _, n := range where(s.nodes, func(n *node) bool { return n.facts.Pool != nil }) {
		own := n.facts.Pool
		p.problems.add(slices.Index(own.Instances, n.Address) != slices.Index(list, n.Address), n, "another host now has the ID of its instance; erase this host")
		p.problems.add(!slices.Equal(own.Volumes, p.file.Volumes), n, "its volumes are %s, and cannot change", strings.Join(own.Volumes, " and "))
	}
	needsStop := len(bare)+len(s.outdatedLists()) > 0 && len(p.problems) == found
	p.problems.add(needsStop && !s.view.Stopped, s.Cluster, "on shared storage, members can be added only while all servers are stopped, because "+
		"openGauss reads ss_interconnect_url only at a start; run gausskit stop on a member, and then this command, which starts the cluster again")
}

// createInstances adds the steps for the members that lack an instance, one at a time.
func (p *planner) createInstances(s *site) {
	for _, n := range where(s.nodes, (*node).lacksInstance) {
		o := p.initOptions(n)
		if s.exists() { // the order decides the IDs
			o.Members = nil
			for _, address := range s.instances() {
				all := slices.Concat(s.nodes, s.leavers)
				if named := where(all, func(m *node) bool { return m.Address == address }); len(named) > 0 {
					o.Members = append(o.Members, uniqueName(named[0], s)+"="+address)
				}
			}
		}
		request := agent.Request{Op: agent.OpInstance, Draft: &agent.Draft{InitOptions: o}}
		p.add("create the instance of", n, false, send("create the instance on "+strings.Join(p.file.Volumes, " and "), n, request))
	}
}

// uniqueName tells a leaver from the new member that gets its name.
func uniqueName(n *node, s *site) string {
	if listed := s.find(n.Name); listed != nil && listed != n {
		return fmt.Sprint("former", slices.Index(s.leavers, n))
	}
	return n.Name
}

// growPool prepares a stopped cluster for its new members, and starts it.
func (p *planner) growPool(s *site) {
	if !s.growsPool() || s.view == nil || !s.view.Stopped {
		return
	}
	p.createInstances(s)
	list := s.instances()
	for i, n := range s.outdatedLists() {
		request := agent.Request{Op: agent.OpRelist, Text: n.lastConfig().Text("dataDir"), Args: list}
		p.add("list the instances on", n, i > 0, send("set ss_interconnect_url and DSS_NODES_LIST to "+strings.Join(list, ", "), n, request))
	}
	p.add("start "+s.Cluster, nil, false, send("start the servers", s.established()[0], agent.Request{Op: agent.OpStartAll}))
}
