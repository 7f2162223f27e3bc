// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/test/fixture"
)

// writePairFiles gives two hosts management controllers, and runs gausskit init on them.
func (n *newcomer) writePairFiles() map[*host]*hostlab.PowerSwitch {
	n.WriteFile(n.Path("ipmi-password"), hostlab.PowerPassword, 0o600)
	command := "gausskit init --cluster orders --fence-agent fence_ipmilan --fence-secret password=" + n.Path("ipmi-password")
	if n.IsOpenGauss() {
		command += " --engine opengauss --timing careful"
	}
	power := map[*host]*hostlab.PowerSwitch{}
	for _, h := range n.Hosts {
		power[h] = h.NewPowerSwitch(n.T)
		command += fmt.Sprintf(" %s=%s", h.Name, h.Addr)
		for name, value := range power[h].Options() {
			command += fmt.Sprintf(" --fence-option %s:%s=%s", h.Name, name, value)
		}
	}
	n.enter(n.Hosts[0], command)
	n.enter(n.Hosts[0], "cp -rp /etc/gausskit/secrets "+n.Hosts[1].Dir+"/etc/")
	n.enter(n.Hosts[1], command)
	return power
}

func (n *newcomer) healthyPair() {
	n.Helper()
	n.AwaitOutput(n.Hosts[0], 0, "2 of 2 voters", "store", "status", "--check")
	n.replicating(n.Hosts...)
}

// TestUnfitDevicesAreReported uses real agents. The simulated controller ignores the query for cipher suites.
func TestUnfitDevicesAreReported(t *testing.T) {
	n := newNewcomerOf(t, 2, fixture.PostgreSQL)
	if n == nil {
		return
	}
	first := n.Hosts[0]
	initWith := func(agent string, options ...string) []string {
		return append([]string{"init", "--cluster=orders", "--data-dir=" + first.Data, "m1=" + first.Addr, "m2=" + n.Hosts[1].Addr,
			"--fence-agent=" + agent, "--fence-option=m1:plug=1", "--fence-option=m2:plug=2"}, options...)
	}
	n.Expect(first, 2, "fence_ifmib only disconnects a host", initWith("fence_ifmib")...)
	n.Expect(first, 2, "--fence-secret community=FILE", initWith("fence_apc_snmp", "--fence-option=community=confidential")...)
	n.Expect(first, 0, "15s is less than the 1m0s that fence_aws allows", initWith("fence_aws")...)
	n.Must(os.Remove(first.File))

	n.writePairFiles()
	n.Boot(n.Hosts...)
	n.healthyPair()
	standby := n.standby()
	working := n.ReadFile(standby.File)
	n.Configure(standby, strings.NewReplacer(`cipher: "3"`, "ipmitool_timeout: 1", "cipher: 3", "ipmitool_timeout: 1").Replace(working))
	n.Signal(syscall.SIGHUP, standby)
	n.AwaitOutput(standby, 0, "but fence.timeout is 15s; set the option cipher", "status")
	n.sees(standby, "! gausskit status --check", "a query took")
	n.Configure(standby, working)
	n.Signal(syscall.SIGHUP, standby)
	n.healthyPair()

	// Release 0.6.0 accepted this section.
	n.addKeys(`fence: {agent: fence_ifmib, secrets: {}, options: {ip: 10.77.0.254, community: confidential},
  hosts: [{member: m1, options: {plug: 1}}, {member: m2, options: {plug: 2}}]}`)
	n.Expect(standby, 2, "fence_ifmib only disconnects a host", "member", "--check")
	n.Restart(standby)
	n.AwaitOutput(standby, 0, "fence_ifmib only disconnects a host", "status")
	n.Expect(standby, 0, "wrote", "support-bundle", n.Path("bundle.tar.gz"))
	if text := n.enter(standby, "tar -xzOf "+n.Path("bundle.tar.gz")); strings.Contains(text, "confidential") {
		t.Error("the support bundle contains the community")
	}
}
