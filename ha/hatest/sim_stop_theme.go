// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import "time"

// clusterStop stops the whole cluster amid the other faults, and usually starts it again. It applies only to some
// seeds, and has its own random source.
func (g *generator) clusterStop() {
	d := aside(g.o.Seed, 0x570b)
	if !d.oneIn(8) {
		return
	}
	at := d.between(time.Second, faultTime/2)
	g.add(at, "stop-cluster")
	if !d.oneIn(4) {
		g.add(at+d.between(10*time.Millisecond, faultTime/2), "start-cluster")
	}
}
