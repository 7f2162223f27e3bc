// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/clusterfile"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/plan"
)

// Deletions say what an uninstallation deletes besides the programs.
type Deletions struct{ Data, Backups bool }

// PrepareUninstall is like [Prepare], for the removal of all members. The paths come from the hosts, not from the file.
func PrepareUninstall(ctx context.Context, f *clusterfile.File, o Options, d Deletions) (*Rollout, error) {
	r, err := open(f, o)
	if err == nil {
		err = r.reachAll(ctx, r.nodes())
	}
	if err == nil {
		r.checkIdentities()
		for _, s := range r.sites {
			r.readViewOnce(ctx, s)
		}
		r.Plan = r.decideUninstall(d)
		err = r.problems.err()
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// lastConfig returns the configuration of a member that may have been uninstalled, or nil if the host has none of this cluster.
func (n *node) lastConfig() keys.Keys {
	if record := n.facts.Record; n.current() == nil && record != nil && record.Config.Text("cluster") == n.site.Cluster {
		return record.Config
	}
	return n.current()
}

func (r *Rollout) decideUninstall(d Deletions) plan.Plan {
	p := &planner{Rollout: r}
	nodes := where(r.nodes(), func(n *node) bool { return n.lastConfig() != nil })
	for _, s := range slices.Backward(r.sites) {
		for _, l := range r.findLeavers(s) {
			r.problems.add(true, l, "the cluster has this member, but the file omits it; add it, or remove it with gausskit apply")
		}
		p.stopSite(s)
		if d.Data && s.view != nil && len(s.view.Nodes) == 0 {
			forget := agent.Request{Op: agent.OpForget, Text: s.Cluster}
			p.add("forget "+s.Cluster, nil, false, send("delete the cluster's keys from the external etcd", s.established()[0], forget))
		}
	}
	for i, n := range where(nodes, func(n *node) bool { return n.current() != nil }) {
		record := cmp.Or(n.facts.Record, new(agent.Record))
		saved := agent.Request{Op: agent.OpRecord, Record: &agent.Record{Config: n.current(), Sized: record.Sized, Archive: record.Archive, Unpacked: record.Unpacked}}
		p.add("retire", n, i > 0, send("end its remaining processes, and set its member file aside", n, saved, agent.Request{Op: agent.OpRetire}))
	}
	for _, s := range r.sites {
		p.deleteBackups(s, d.Backups)
	}
	for i, n := range nodes {
		p.add("uninstall", n, i > 0, p.uninstall(n, d.Data)...)
	}
	return plan.Plan{Name: "uninstall " + r.sites[0].Cluster, Notes: r.notes, Steps: p.steps}
}

// stopSite stops the primary last, so that no other member replaces it.
func (p *planner) stopSite(s *site) {
	isPrimary := func(n *node) bool { return s.view != nil && s.view.Primary == n.Name }
	for _, wanted := range []bool{false, true} {
		for i, n := range where(s.nodes, func(n *node) bool { return n.current() != nil && isPrimary(n) == wanted }) {
			p.add("stop", n, i > 0, send("stop and disable the member", n, agent.Request{Op: agent.OpStop}))
		}
	}
}

func (p *planner) deleteBackups(s *site, wanted bool) {
	keepers := where(s.nodes, func(n *node) bool { return n.lastConfig()["backupRepository.location"] != "" })
	if len(keepers) == 0 {
		return
	}
	location := keepers[0].lastConfig().Text("backupRepository.location")
	home := strings.TrimSuffix(location, "/") + "/" + s.Cluster
	switch {
	case !wanted:
		p.note("The backups in %s are kept.", home)
	case !path.IsAbs(location):
		p.problems.add(true, s.Cluster, "backups in a bucket are not deleted; omit --delete-backups, and delete %s with the provider's tools", home)
	default:
		p.add("delete the backups of "+s.Cluster, nil, false, send("delete "+home, keepers[0], agent.Request{Op: agent.OpErase, Args: []string{home}}))
	}
}

func (p *planner) uninstall(n *node, deletesData bool) (ops []plan.Op) {
	config := n.lastConfig()
	data, run, store := config.Directories()
	dirs := slices.DeleteFunc(slices.Concat(n.facts.Tablespaces, []string{data, run, store}), func(dir string) bool { return dir == "" })
	if config["storage.dssHome"] != "" {
		dirs = append(dirs, config.Text("storage.dssHome"), path.Clean(data)+".app")
		p.note("The shared volumes are not erased.")
	}
	request, what := agent.Request{Op: agent.OpUninstall}, "remove gausskit, its units, limits and kernel parameters"
	if record := n.facts.Record; record != nil && record.Unpacked != "" {
		request.Needs.Programs, what = record.Unpacked, what+", and "+record.Unpacked
	}
	if !deletesData {
		p.note("The data and the secrets in %s are kept, and gausskit apply starts the cluster again.", keys.SecretsDir)
		return []plan.Op{send(what, n, request)}
	}
	request.Args = []string{"all"}
	return []plan.Op{
		send("delete "+strings.Join(dirs, ", "), n, agent.Request{Op: agent.OpErase, Args: dirs}),
		send(what+"; delete /etc/gausskit", n, request),
	}
}
