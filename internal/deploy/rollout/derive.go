// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/keys"
)

// A member's configuration has these layers: what "gausskit init" would write on its host, what depends on the
// host and on the running cluster, the file's keys for all hosts, and those for this host.

const (
	defaultPrograms = "/opt/opengauss"
	storeSecretFile = keys.SecretsDir + "/store-secret"
	parameter       = "server.parameters."
)

// witnessKeys lists the sections for all hosts that also apply to a witness.
var witnessKeys = []string{"store", "log", "disk"} // read-only

// derive sets the wanted configuration of all reachable hosts, and reports the mistakes in it.
func (r *Rollout) derive(ctx context.Context) {
	for _, n := range r.nodes() {
		n.want, n.sized = nil, r.sizeOf(n)
	}
	first := where(r.sites[0].nodes, isReached)
	r.report(first, each(first, func(n *node) error { return r.deriveFirst(ctx, n) }))
	if len(r.sites) == 1 {
		return
	}
	sources := where(first, func(n *node) bool { return n.want != nil && !n.Witness })
	if len(sources) == 0 {
		return
	}
	source, err := r.sourceOfSecondSite(ctx, sources[0])
	r.report(sources[:1], []error{err})
	if err != nil {
		return
	}
	second := where(r.sites[1].nodes, isReached)
	r.report(second, each(second, func(n *node) error { return r.deriveSecond(ctx, n, source) }))
}

// report adds errors as problems, at their place in the file if they concern a key.
func (r *Rollout) report(nodes []*node, errs []error) {
	for i, err := range errs {
		all := []error{err}
		if joined, ok := err.(interface{ Unwrap() []error }); ok {
			all = joined.Unwrap()
		}
		for _, one := range all {
			if p, ok := errors.AsType[*member.Problem](one); ok {
				r.problems.addError(r.file.Problem(nodes[i].site.Site, &nodes[i].Host, p.Key, p.Text))
			} else {
				r.problems.add(one != nil, nodes[i], "%w", one)
			}
		}
	}
}

// given returns the keys that the file sets for a host.
func (n *node) given() keys.Keys {
	given := n.site.Keys
	if n.Witness {
		given = given.Only(witnessKeys...)
	}
	return keys.Keys{}.With(given, n.Keys)
}

func (r *Rollout) programsOf(n *node) string {
	if programs := n.given().Text("server.programs"); programs != "" || r.file.Engine != member.OpenGauss {
		return programs
	}
	return defaultPrograms
}

func membersOf(nodes []*node) (list []string) {
	for _, n := range nodes {
		list = append(list, n.Name+"="+n.Address)
	}
	return list
}

// initOptions returns the arguments of "gausskit init" for a host of the first site.
func (r *Rollout) initOptions(n *node) member.InitOptions {
	f, s := r.file, n.site
	all := keys.Keys{}.With(s.Keys, n.Keys)
	o := member.InitOptions{
		Cluster: s.Cluster, Members: membersOf(where(s.nodes, hasDatabase)), Name: n.Name, Engine: f.Engine, Port: cmp.Or(n.Port, f.Port),
		DataDir: all.Text("dataDir"), Programs: r.programsOf(n), Etcd: all.Texts("store.endpoints"), DatabaseOptions: all.Texts("setup.initOptions"),
		Compatibility: f.Compatibility, Timing: f.Timing, TLS: f.TLS, DCF: f.DCF, Volumes: f.Volumes,
	}
	for _, witness := range membersOf(where(s.nodes, func(n *node) bool { return n.Witness })) {
		o.Witness = witness
	}
	fence, _ := all.Only("fence").Config() // the other keys are missing, and the complete file is validated later
	o.Fence = fence.Fence
	return o
}

func (n *node) draft(ctx context.Context, d agent.Draft) (keys.Keys, error) {
	reply, err := n.call(ctx, agent.Request{Op: agent.OpDraft, Draft: &d})
	return reply.Keys, err
}

func (r *Rollout) deriveFirst(ctx context.Context, n *node) error {
	base, err := n.draft(ctx, agent.Draft{InitOptions: r.initOptions(n)})
	if err != nil {
		return err
	}
	want := r.layer(n, base)
	if len(r.sites) > 1 && !n.Witness {
		if want, err = r.withPartner(ctx, n, want); err != nil {
			return err
		}
	}
	return n.wants(want)
}

func (n *node) wants(want keys.Keys) error {
	c, err := want.Config()
	if err == nil {
		n.want = keys.Of(c)
	}
	return err
}

func (r *Rollout) withPartner(ctx context.Context, n *node, k keys.Keys) (keys.Keys, error) {
	text, err := k.Without("partner").MemberFile()
	if err != nil {
		return nil, err
	}
	second := r.sites[1]
	partnered, err := n.draft(ctx, agent.Draft{Source: text, Partner: second.Cluster, InitOptions: member.InitOptions{Members: membersOf(second.nodes)}})
	return partnered.With(k.Only("partner")), err
}

// sourceOfSecondSite returns a member file of the first site, without the keys of its own host.
func (r *Rollout) sourceOfSecondSite(ctx context.Context, n *node) (string, error) {
	common := *n
	common.Keys, common.sized = nil, nil
	if err := r.deriveFirst(ctx, &common); err != nil {
		return "", err
	}
	return common.want.MemberFile()
}

func (r *Rollout) deriveSecond(ctx context.Context, n *node, source string) error {
	o := member.InitOptions{Name: n.Name, Members: membersOf(where(r.sites[0].nodes, hasDatabase))}
	base, err := n.draft(ctx, agent.Draft{InitOptions: o, Source: source, AsStandby: true})
	if err != nil {
		return err
	}
	own := *n
	own.sized = n.sized.Without(r.sites[0].Keys.Names()...) // the values that the file gives the first site take precedence
	return n.wants(r.layer(&own, base))
}

// layer adds the other layers to the result of init.
func (r *Rollout) layer(n *node, base keys.Keys) keys.Keys {
	common := n.site.Keys
	if r.keepsStoreSecret() && len(base.Only("store.embedded")) > 0 {
		base.Set("store.embedded.secret", member.Secret{File: storeSecretFile})
	}
	if n.Witness {
		if password := common["replication.password"]; password != "" && base.StoreSecret() != storeSecretFile {
			base["store.embedded.secret"] = password
		}
		return base.With(common.Only(witnessKeys...), n.Keys)
	}
	r.setPorts(n, base)
	if r.file.DCF {
		keepGroup(n, base)
	}
	if !base.IsOpenGauss() {
		admitOtherSubnets(n, base)
	}
	if common.Is("tls.optional") {
		base.Set("server.access", withoutTLSRule(base.Texts("server.access")))
	}
	if len(r.file.Volumes) > 0 { // init has replaced the installation with the instance's links to it
		return base.With(n.sized, common.Without("server.programs"), n.Keys.Without("server.programs"))
	}
	return base.With(n.sized, common, n.Keys)
}

// keepsStoreSecret reports whether the store has the secret that TLS has added. It keeps that when TLS is turned off.
func (r *Rollout) keepsStoreSecret() bool {
	return slices.ContainsFunc(r.nodes(), func(n *node) bool { return !n.isNew() && n.current().StoreSecret() == storeSecretFile })
}

// setPorts corrects the addresses of the other members, for which init assumes this member's port.
func (r *Rollout) setPorts(n *node, k keys.Keys) {
	address := func(of *node) string {
		return net.JoinHostPort(of.Address, strconv.Itoa(cmp.Or(of.Port, r.file.Port, 5432)))
	}
	k.Set("address", address(n))
	var peers []map[string]string
	for _, other := range where(n.site.nodes, func(o *node) bool { return o.Name != n.Name && !o.Witness }) {
		peers = append(peers, map[string]string{"name": other.Name, "address": address(other)})
	}
	if k["replication.peers"] != "" {
		k.Set("replication.peers", peers)
	}
}

// admitOtherSubnets lets PostgreSQL members replicate that the rule samenet does not cover.
func admitOtherSubnets(n *node, k keys.Keys) {
	networks := k.Texts("replication.networks")
	for _, other := range where(n.site.nodes, hasDatabase) {
		address, err := netip.ParseAddr(other.Address)
		isNear := slices.ContainsFunc(n.facts.Networks, func(text string) bool {
			network, _ := netip.ParsePrefix(text) // an invalid one contains nothing
			return network.Contains(address)
		})
		if err == nil && !isNear {
			networks = append(networks, netip.PrefixFrom(address, address.BitLen()).String())
		}
	}
	k.Set("replication.networks", networks)
}

// sizeOf returns the parameters that depend on a host's memory. They are chosen once, when its member is added.
func (r *Rollout) sizeOf(n *node) keys.Keys {
	const connections = parameter + "max_connections"
	switch {
	case n.facts.Record != nil:
		return n.facts.Record.Sized
	case !n.isNew() || n.Witness || n.given().Is("shadow") || r.describes:
		return nil
	}
	least, shared := n.facts.Memory, ""
	for _, other := range where(r.nodes(), func(o *node) bool { return isReached(o) && !o.Witness }) {
		least = min(least, other.facts.Memory)
		if record := other.facts.Record; record != nil {
			shared = cmp.Or(shared, record.Sized[connections])
		}
	}
	if shared == "" && r.sites[0].exists() { // the copy brings the values of a cluster that was sized otherwise
		return nil
	}
	sized := sizeFor(r.file.Engine == member.OpenGauss, n.facts.Memory, least)
	sized[connections] = cmp.Or(shared, sized[connections])
	return sized
}

// sizeFor gives a quarter of the memory to the buffers, and three quarters to the whole server. The connections depend on
// the smallest host, because a standby needs as many as its primary: 16 for each GiB in steps of 100, from 200 to 2000.
// 32 GiB thus give 8192MB, 24576MB and 500.
func sizeFor(gauss bool, memory, least uint64) keys.Keys {
	mib, k := memory>>20, keys.Keys{}
	k.Set(parameter+"shared_buffers", fmt.Sprint(max(mib/4, 128), "MB"))
	k.Set(parameter+"max_connections", fmt.Sprint(min(max((least>>26+50)/100*100, 200), 2000)))
	if gauss {
		k.Set(parameter+"max_process_memory", fmt.Sprint(max(mib*3/4, 2048), "MB")) // the server's minimum
	} else {
		k.Set(parameter+"effective_cache_size", fmt.Sprint(mib*3/4, "MB"))
	}
	return k
}
