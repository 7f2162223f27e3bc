// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/clusterfile"
	"github.com/gausskit/gausskit/internal/deploy/keys"
)

// Export returns the file of the running cluster that has a member at a destination for ssh.
func Export(ctx context.Context, destination string, o Options) (*clusterfile.File, error) {
	o.ReadOnly = true
	f := &clusterfile.File{Path: destination, Sites: []clusterfile.Site{{Hosts: []clusterfile.Host{{Name: "host", Address: destination}}}}}
	if user, _, ok := strings.Cut(strings.TrimPrefix(destination, "ssh://"), "@"); ok {
		f.SSHUser = user
	}
	r, err := open(f, o)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if err := r.discover(ctx); err != nil {
		return nil, err
	}
	return f, r.describe(ctx)
}

// ExportXML is like [Export], for the running cluster that OM has installed from a file.
func ExportXML(ctx context.Context, f *clusterfile.File, o Options) (*clusterfile.File, error) {
	o.ReadOnly = true
	r, err := open(f, o)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if err := r.reachAll(ctx, r.nodes()); err != nil {
		return nil, err
	}
	r.readView(ctx, r.sites[0])
	return f, r.describe(ctx)
}

func (r *Rollout) reachAll(ctx context.Context, nodes []*node) error {
	err := r.reach(ctx, nodes)
	for _, n := range nodes {
		r.problems.add(n.failure != nil, n, "%w", n.failure)
		r.problems.add(n.facts.Invalid != "", n, "%s", n.facts.Invalid)
	}
	return cmp.Or(err, r.problems.err())
}

// discover replaces the only host with all hosts of its cluster, and of the other site.
func (r *Rollout) discover(ctx context.Context) error {
	own := r.sites[0]
	seed := own.nodes[0]
	if err := r.reachAll(ctx, own.nodes); err != nil {
		return err
	}
	config := seed.current()
	if config == nil {
		return problems{fmt.Errorf("%s has no %s; for a cluster of OM, pass its XML file", seed.destination, member.DefaultFile)}.err()
	}
	r.readView(ctx, own)
	own.Cluster, seed.Name = config.Text("cluster"), config.Text("name")
	if err := r.addMembers(ctx, own, own.knownMembers(), seed); err != nil {
		return err
	}
	config = where(own.nodes, hasDatabase)[0].current()
	if peers := config.Texts("partner.store.embedded.peers"); len(peers) > 0 {
		other := &site{Site: &clusterfile.Site{Cluster: config.Text("partner.cluster")}}
		r.sites = append(r.sites, other)
		if err := r.addMembers(ctx, other, peersOf(peers), nil); err != nil {
			return err
		}
		r.readView(ctx, other)
		if config["standbyOf.cluster"] != "" {
			slices.Reverse(r.sites)
		}
	}
	return nil
}

// addMembers connects to the members of a site. The seed is one of them that is connected already, or nil.
func (r *Rollout) addMembers(ctx context.Context, s *site, members []clusterfile.Host, seed *node) error {
	var all, others []*node
	for _, h := range members {
		n := &node{Host: h, site: s, destination: r.rememberedDestination(r.sites[0], h)}
		switch {
		case slices.ContainsFunc(all, func(known *node) bool { return known.Name == h.Name }):
			continue
		case seed != nil && h.Name == seed.Name:
			seed.Address, n = h.Address, seed
		default:
			others = append(others, n)
		}
		all = append(all, n)
	}
	if seed != nil && !slices.Contains(all, seed) {
		all = append(all, seed)
	}
	s.nodes = all
	if err := r.reachAll(ctx, others); err != nil {
		return err
	}
	for _, n := range all {
		r.problems.add(!n.hostsItsMember(), n, "the cluster lists this member, but the host does not have its member file")
		n.Witness = n.current().Is("witness")
		if !n.Witness {
			n.Address, _, _ = net.SplitHostPort(n.current().Text("address")) // the file is valid
		}
		if n.destination != r.file.Destination(n.Host) {
			n.SSH = n.destination
		}
	}
	r.problems.add(!slices.ContainsFunc(all, hasDatabase), s.Cluster, "no member has a database")
	return r.problems.err()
}

// runsUnderOM reports whether an XML file describes servers that exist, and that no run has created.
func (r *Rollout) runsUnderOM(ctx context.Context) bool {
	return slices.ContainsFunc(r.nodes(), func(n *node) bool {
		if record := n.facts.Record; record != nil {
			return len(record.Sized) == 0
		}
		reply, _ := n.call(ctx, agent.Request{Op: agent.OpInspect, Needs: agent.Needs{DataDir: n.Keys.Text("dataDir")}}) // a later call reports the error
		return reply.Findings.HasData
	})
}

// actualConfigs returns what each host runs with, or for a server of OM what "gausskit init --adopt" would write.
func (r *Rollout) actualConfigs(ctx context.Context) (map[*node]keys.Keys, error) {
	actual := map[*node]keys.Keys{}
	for _, n := range r.nodes() {
		k, err := n.current(), error(nil)
		if k == nil {
			k, err = n.draft(ctx, agent.Draft{XML: r.file.XML, InitOptions: member.InitOptions{Name: n.Name, Cluster: n.site.Cluster}})
		}
		r.problems.add(err != nil, n, "%w", err)
		for _, key := range k.PlainSecrets() {
			r.problems.add(true, n, "%s in %s is a secret in plain text; move it to a file first, and use {file: PATH}", key, member.DefaultFile)
		}
		actual[n] = k
	}
	return actual, r.problems.err()
}

// describe replaces the file's content with what the hosts have, as differences from the defaults.
func (r *Rollout) describe(ctx context.Context) error {
	actual, err := r.actualConfigs(ctx)
	if err != nil {
		return err
	}
	r.describes = true
	r.describeKind(actual)
	for _, s := range r.sites {
		members := where(s.nodes, hasDatabase)
		settings := actual[members[0]].Only("settings")
		if s.view != nil && !s.view.Shadow {
			settings = s.view.Settings
		}
		r.derive(ctx)
		if len(r.problems) > 0 {
			return r.problems.err()
		}
		common := differences(members[0].want, actual[members[0]])
		for _, n := range members {
			own := differences(n.want, actual[n])
			maps.DeleteFunc(common, func(key, value string) bool { return own[key] != value })
		}
		maps.Copy(s.Keys, common)
		maps.Copy(s.Keys, members[0].want.Only("settings").Changes(settings))
		r.addHostKeys(ctx, s, actual)
	}
	r.derive(ctx)
	sites := make([]clusterfile.Site, len(r.sites))
	for i, s := range r.sites {
		sites[i] = *s.Site
		sites[i].Hosts = nil
		for _, n := range s.nodes {
			sites[i].Hosts = append(sites[i].Hosts, n.Host)
			left := differences(n.want, actual[n])
			r.problems.add(n.want != nil && len(left) > 0, n, "a cluster file cannot express its keys %s", strings.Join(left.Names(), ", "))
		}
	}
	r.file.Sites = sites
	return r.problems.err()
}

// addHostKeys adds what still differs for each host. The keys for all hosts may be invalid without these, so a
// failed derivation leaves the earlier one in place.
func (r *Rollout) addHostKeys(ctx context.Context, s *site, actual map[*node]keys.Keys) {
	earlier := map[*node]keys.Keys{}
	for _, n := range s.nodes {
		earlier[n] = n.want
	}
	r.derive(ctx)
	r.problems = nil
	for _, n := range s.nodes {
		if n.want == nil {
			n.want = earlier[n].With(s.Keys)
		}
		maps.Copy(n.Keys, differences(n.want, actual[n]))
	}
}

// describeKind sets the file's own keys, and the member keys from which init derives others.
func (r *Rollout) describeKind(actual map[*node]keys.Keys) {
	f, members := r.file, where(r.sites[0].nodes, hasDatabase)
	first := actual[members[0]]
	if first.IsOpenGauss() {
		f.Engine = member.OpenGauss
	}
	f.TLS, f.DCF = offersTLS(first), first.Text("settings.arbitration") == ha.ArbitrationDCF.String()
	f.Port = portOf(first.Text("address"))[0]
	if modes := slices.Compact(slices.Sorted(maps.Values(compatibilities(first)))); len(modes) == 1 {
		f.Compatibility = modes[0]
	}
	for _, s := range r.sites {
		s.Keys = keys.Keys{}
		for _, n := range s.nodes {
			n.Keys = keys.Keys{}
			if port := portOf(actual[n].Text("address")); len(port) > 0 && port[0] != f.Port {
				n.Port = port[0]
			}
			f.Tablespaces = append(f.Tablespaces, n.facts.Tablespaces...)
		}
	}
	slices.Sort(f.Tablespaces)
	f.Tablespaces = slices.Compact(f.Tablespaces)
	r.sites[0].Keys = first.Only("store.endpoints")
	pool := members[0].facts.Pool
	if pool != nil && !slices.ContainsFunc(members, func(n *node) bool { return actual[n]["dataDir"] != first["dataDir"] }) {
		f.Volumes = pool.Volumes
		if first.Text("dataDir") != member.DefaultDataDir {
			r.sites[0].Keys["dataDir"] = first["dataDir"]
		}
		if pool.Programs != defaultPrograms {
			r.sites[0].Keys.Set("server.programs", pool.Programs)
		}
	}
	if !slices.ContainsFunc(members, func(n *node) bool { return len(actual[n].Only("fence").Changes(first.Only("fence"))) > 0 }) {
		maps.Copy(r.sites[0].Keys, first.Only("fence"))
	}
}
