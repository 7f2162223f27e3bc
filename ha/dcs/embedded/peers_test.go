// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package embedded_test

import (
	"slices"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

func TestNewPeersRestartNoNode(t *testing.T) {
	c := newCluster(t, 2)
	both := c.configs[0].Peers
	c.configs[0].Peers = both[:1]
	c.start(0)
	c.put("k")
	pid := c.pid(0)
	for _, peers := range [][]control.Peer{both, both[:1], both} {
		c.processes[0].Detach()
		c.configs[0].Peers = peers
		c.start(0)
		c.await("m1 reports the new peers", func(r *control.Report) bool { return slices.Equal(r.Node("m1").Peers, peers) })
	}
	c.start(1)
	c.healthy(2)
	c.wantKeys("m2", "k")
	if got := c.pid(0); got != pid {
		t.Errorf("m1 runs in process %d, want the same as before, %d", got, pid)
	}
}
