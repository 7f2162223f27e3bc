// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// This file finds the hosts that the store cannot lose, for the plan of a take-over.

const addWitnessPage = "docs/deploy/store.md#add-a-witness"

// storeHostsWatch reports the hosts that the store needs.
type storeHostsWatch struct {
	config  *Config
	process control.Process // nil with an external etcd
	report  func(ha.StoreHosts)
}

func (w storeHostsWatch) run(ctx context.Context) {
	if w.process == nil {
		w.report(etcdHosts(w.config.Store.Endpoints, isOwnHost))
		return
	}
	for ctx.Err() == nil {
		node := w.process.Status()
		w.report(w.config.embeddedHosts(node))
		interval := 2 * time.Second
		if !node.Healthy { // a take-over is refused until the next report
			interval = 200 * time.Millisecond
		}
		wait.For(ctx, interval)
	}
}

// neededHosts returns the hosts without which a store has no majority, separated by commas. The list has the host of each working voter.
func neededHosts(working []string, voters int) string {
	var needed []string
	for _, host := range slices.Compact(slices.Sorted(slices.Values(working))) {
		left := slices.DeleteFunc(slices.Clone(working), func(h string) bool { return h == host })
		if len(left) <= voters/2 {
			needed = append(needed, host)
		}
	}
	return strings.Join(needed, ",")
}

// embeddedHosts describes the embedded store as its local node sees it. A node that is not healthy knows nothing.
func (c *Config) embeddedHosts(node control.Node) ha.StoreHosts {
	if !node.Healthy {
		return ha.StoreHosts{Advice: "wait until its store node is healthy"}
	}
	voters := slices.DeleteFunc(slices.Clone(node.Members), func(m control.Member) bool { return m.Learner })
	var working, names, absent []string
	for _, v := range voters {
		if !slices.Contains(node.Failing, v.Name) {
			working, names = append(working, v.Host), append(names, v.Name)
		}
	}
	for _, p := range node.Peers {
		if !slices.Contains(names, p.Name) {
			absent = append(absent, p.Name)
		}
	}
	hosts := ha.StoreHosts{Needed: neededHosts(working, len(voters)), Own: node.Host, Fences: len(voters) == 2 && c.pairPeer() != ""}
	switch {
	case hosts.Needed == "":
	case len(absent) > 0:
		hosts.Advice = fmt.Sprintf(`start %s, and wait until "gausskit store status" shows all voters healthy`, strings.Join(absent, ", "))
	case len(voters) == 2 && c.Settings.Arbitration == ha.ArbitrationGrant:
		hosts.Advice = "add a witness (" + addWitnessPage + ") or fence devices (docs/deploy/two-hosts.md)"
	default:
		hosts.Advice = "give the store three voters on separate hosts, such as with a witness (" + addWitnessPage + ")"
	}
	return hosts
}

// etcdHosts describes an external etcd, whose servers are all listed as endpoints. If they are all on the loopback
// address, they are local proxies or a trial on one machine, and show nothing.
func etcdHosts(endpoints []string, isOwn func(host string) bool) ha.StoreHosts {
	var all []string
	for _, endpoint := range endpoints {
		address := strings.TrimPrefix(strings.TrimPrefix(endpoint, "http://"), "https://")
		host, _ := splitAddress(strings.TrimSuffix(address, "/"))
		all = append(all, strings.ToLower(host))
	}
	if !slices.ContainsFunc(all, func(host string) bool { return host != "" && !isLoopback(host) }) {
		return ha.StoreHosts{}
	}
	hosts := ha.StoreHosts{Needed: neededHosts(all, len(all))}
	if hosts.Needed == "" {
		return hosts
	}
	if i := slices.IndexFunc(all, isOwn); i >= 0 {
		hosts.Own = all[i]
	}
	hosts.Advice = "run etcd on three hosts, list them all in store.endpoints, and restart the managers"
	return hosts
}
