// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"strings"
	"time"
)

// dropLargePackets imitates a wrong MTU between the primary's server and one standby, which can then connect
// but receives no WAL. The alarm must outlast the standby's attempts to rejoin.
func dropLargePackets(c *cluster) {
	c.primaryStays()
	primary := c.primary()
	standby := c.others(primary)[0]
	tc := func(args string) { c.MustRun(primary.Command(c.Context(), "tc", strings.Fields(args)...)) }
	c.logf("drop packets of 1 KiB or more from the server of %s to %s", primary.Name, standby.Name)
	tc("qdisc add dev eth0 root handle 1: htb")
	defer tc("qdisc del dev eth0 root")
	tc("class add dev eth0 parent 1: classid 1:1 htb rate 1mbit")
	tc("qdisc add dev eth0 parent 1:1 pfifo limit 0")
	const filter = "filter add dev eth0 parent 1: protocol ip "
	tc(filter + "prio 1 u32 match u16 0 0xfc00 at 2 flowid 1:0")
	tc(filter + "prio 2 u32 match ip dst " + standby.Addr + " match ip sport 5432 0xfffe flowid 1:1")

	c.awaitAlarm(standby.Name + ": ")
	logged := len(c.ReadFile(standby.Log))
	for began, tick := time.Now(), time.NewTicker(time.Second); time.Since(began) < 5*ttl && next(c.Context(), tick); {
		out, code := c.gausskit("status", "--check")
		if time.Since(began) > 2*ttl && (code != exitAlarm || !strings.Contains(alarmsOf(out), standby.Name+": ")) {
			c.Fatalf("status --check exits with %d, want a lasting alarm about %s:\n%s", code, standby.Name, out)
		}
	}
	if log := c.ReadFile(standby.Log)[logged:]; strings.Contains(log, "rejoined the cluster") {
		c.Errorf("%s reports a completed rejoin, but has received no WAL:\n%s", standby.Name, log)
	}
}
