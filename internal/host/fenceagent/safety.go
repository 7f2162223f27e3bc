// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package fenceagent

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

const cutsPath = "only disconnects a host from its network or storage"

// unsafeAgents lists the agents that report "off" for a host that may be running, although their metadata is that of
// a power switch. See get_power_status in the source of each.
var unsafeAgents = map[string]string{ // read-only
	"fence_aws_vpc_net": `reports "off" for a host whose network is blocked`,
	"fence_crosslink":   `reports "off" for a host that does not answer a ping`,
	"fence_dummy":       `only writes "off" to a file`,
	"fence_evacuate":    `reports "off" for a host whose compute service is down`,
	"fence_sbd":         `reports "off" when its message is on the disk, before the host has reacted`,
	"fence_skalar":      `reports "off" for a machine whose hypervisor is unreachable`,
	"fence_zvmip":       `reports "off" for a guest that it does not know, as after a relocation`,
}

// unsafeOptions lists the options that have the same effect.
var unsafeOptions = map[string]string{ // read-only
	"missing_as_off":  `a host that the device does not know, as after a migration or a typing error`,
	"network_fencing": `a host whose network is blocked`,
}

// Prepare returns the device as the agent must receive it. It fails if the agent's "off" would not prove a loss of power.
func (m Metadata) Prepare(d Device) (Device, error) {
	if err := m.checkPowersOff(d); err != nil {
		return Device{}, err
	}
	d.Options = m.withoutFalse(d.Options)
	d.Secrets = m.withoutFalse(d.Secrets)
	return d, nil
}

func (m Metadata) checkPowersOff(d Device) error {
	agent := filepath.Base(d.Agent)
	if !m.offers("off") || !m.offers("status") {
		return fmt.Errorf("%s cannot confirm a power-off, which needs the actions off and status", agent)
	}
	if flaw := m.flaw(agent); flaw != "" {
		return fmt.Errorf("%s %s, so two servers could accept writes; use an agent that powers the host off", agent, flaw)
	}
	values := d.values()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if host, unsafe := unsafeOptions[canonical(name)]; unsafe && !isFalse(values[name]) {
			return fmt.Errorf(`option %s lets %s report "off" for %s, so two servers could accept writes; remove the option`, name, agent, host)
		}
	}
	return nil
}

// flaw says what an agent does instead of a power-off, or returns "".
func (m Metadata) flaw(agent string) string {
	for _, name := range []string{m.Name, agent} {
		if flaw, unsafe := unsafeAgents[name]; unsafe {
			return flaw
		}
	}
	// A host that is still running undoes such fencing itself, or when it starts its cluster software.
	if slices.ContainsFunc(m.Actions, func(a action) bool { return a.Name == "on" && (a.OnTarget || a.Automatic) }) {
		return cutsPath
	}
	return ""
}

// withoutFalse omits the boolean options that are false, because most agents test only whether an option is present.
// An option that is on by default is kept, since its absence would turn it on.
func (m Metadata) withoutFalse(options map[string]string) map[string]string {
	kept := maps.Clone(options)
	maps.DeleteFunc(kept, func(name, value string) bool {
		p := m.find(name)
		return p != nil && p.Content.Type == "boolean" && isFalse(value) && !isTrue(p.Content.Default)
	})
	return kept
}

func isFalse(value string) bool {
	return slices.Contains([]string{"0", "false", "no", "off"}, strings.ToLower(value))
}

func isTrue(value string) bool {
	return slices.Contains([]string{"1", "true", "yes", "on"}, strings.ToLower(value))
}
