// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// inCharge reports whether the member may change its server and run hooks. It is false in shadow
// mode until the take-over, and after a hand-back.
func (m *Member) inCharge() bool {
	return !m.handedBack() && (!m.Config().Shadow || m.tookOver.Load())
}

// stateChanged notes the end of shadow mode, and passes the change on to hooks.changed.
func (m *Member) stateChanged(c ha.StateChange) {
	if !slices.Contains([]ha.State{ha.StateShadow, ha.StateStarting, ha.StatePromoting, ha.StateStopped}, c.To) {
		if !m.tookOver.Swap(true) {
			close(m.takenOver)
		}
	}
	if m.inCharge() {
		m.notifier.changed(c)
	}
}

// suspendProbes keeps the probes from writing to a server that another HA tool controls.
func (m *Member) suspendProbes(probes []ha.Probe) {
	for i, p := range probes {
		probes[i].Check = func(ctx context.Context) (ha.ProbeVerdict, string) {
			if !m.inCharge() {
				return ha.ProbeUnknown, ""
			}
			return p.Check(ctx)
		}
	}
}

// checkDottedName keeps a member with a dot in its name from joining managers of releases that
// reject such names. Those managers could neither change the synchronous set nor promote their
// servers. They can be recognized because, unlike later releases, they do not save the cluster's
// records.
func checkDottedName(ctx context.Context, c *Config, store dcs.Store) error {
	if !strings.Contains(string(c.Name), ".") {
		return nil
	}
	const timeout = time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	cluster, err := loadCluster(ctx, store, c.Cluster)
	if err != nil || cluster.Member(c.Name) != nil {
		return nil // a member must be able to start while the store is unreachable
	}
	for i := range cluster.Members {
		if m := &cluster.Members[i]; m.Known && !m.Status.Saves {
			return c.origin.problem("name", "%q contains a dot, which the gausskit release of member %s does not support: upgrade %[2]s first", c.Name, m.Name)
		}
	}
	return nil
}

func loadCluster(ctx context.Context, store dcs.Store, name string) (*ha.Cluster, error) {
	keys := ha.KeysOf(name)
	snapshot, err := store.Load(ctx, keys.State())
	if err != nil {
		return nil, err
	}
	return keys.Decode(snapshot)
}
