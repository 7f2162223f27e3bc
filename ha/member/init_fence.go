// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/fenceagent"
)

// pairTTL lets the primary of two hosts keep its sessions while it fences the other host. A fenced host's lease is
// revoked, so a failover does not wait for it.
const pairTTL = 15 * time.Second

// planFence checks the devices against the members and the installed agents, and adds the settings that use them.
func (f *initFile) planFence() error {
	if f.Fence.Agent == "" && !f.Fence.enabled() {
		return nil
	}
	if len(f.peers) < 2 {
		return fmt.Errorf("fence devices need at least two members, but only %s is listed", f.self.Name)
	}
	for _, h := range f.Fence.Hosts {
		if !slices.ContainsFunc(f.peers, func(p control.Peer) bool { return p.Name == string(h.Member) }) {
			return fmt.Errorf("a fence option names %q, which is not in the list of members", h.Member)
		}
	}
	var agents fenceagent.Cache
	skipsWait := true
	for _, p := range f.peers {
		h, ok := f.Fence.host(ha.MemberID(p.Name))
		if !ok {
			return fmt.Errorf("no fence option identifies the host of %s; add one, such as --fence-option %[1]s:ip=ADDRESS", p.Name)
		}
		for _, name := range slices.Sorted(maps.Keys(h.Options)) {
			if secretOption.MatchString(name) || toleratedSecret.MatchString(name) {
				return fmt.Errorf("the fence option %s is a secret; write it to a file, and use --fence-secret %[1]s=FILE", name)
			}
		}
		d, _ := h.device() // the secrets are read when they are copied
		metadata, err := f.Fence.describeAgent(context.Background(), &agents, d)
		if err == nil {
			err = metadata.Validate(d)
		}
		if err != nil {
			return fmt.Errorf("the fence device of %s: %w", p.Name, err)
		}
		skipsWait = skipsWait && metadata.Has("power_wait")
	}
	if skipsWait { // the agent would otherwise pause for seconds before it asks whether the host is off
		options := map[string]string{"power_wait": "0"}
		maps.Copy(options, f.Fence.Options)
		f.Fence.Options = options
	}
	f.planFenceSettings()
	return nil
}

// hasTwoVoters reports whether the store loses its majority with either member's host.
func (f *initFile) hasTwoVoters() bool { return len(f.storePeers()) == 2 && len(f.Etcd) == 0 }

func (f *initFile) planFenceSettings() {
	if f.DCF || f.pool != nil {
		return
	}
	f.settings = append(f.settings, "fencing: device")
	if !f.hasTwoVoters() {
		return
	}
	if len(f.timing) == 0 {
		f.settings = append(f.settings, "ttl: "+pairTTL.String(), "heartbeat: 1s", "storeLimit: 1s")
	}
	for i, line := range f.timing {
		value, isTTL := strings.CutPrefix(line, "ttl: ")
		if ttl, _ := time.ParseDuration(value); isTTL && ttl < pairTTL {
			f.timing[i] = "ttl: " + pairTTL.String() + "    # raised for two hosts"
		}
	}
}

// fenceSecretName is the file in the directory of the secrets that holds a copy of an option. The member is empty
// if all hosts share the option.
func fenceSecretName(member ha.MemberID, option string) string {
	if member == "" {
		return "fence-" + option
	}
	return "fence-" + option + "." + string(member)
}

// copyFenceSecrets copies the devices' secrets to the directory that all hosts share.
func (f *initFile) copyFenceSecrets() error {
	for _, section := range f.Fence.sections() {
		for option, secret := range section.Secrets {
			if err := f.secrets.provide(f.secrets.file(fenceSecretName(section.Member, option)), secret.Read); err != nil {
				return fmt.Errorf("the fence secret %s: %w", option, err)
			}
		}
	}
	return nil
}

func (f *initFile) addFence(b *yamlLines) {
	if !f.Fence.enabled() {
		return
	}
	b.add(true, "fence:    # how a member powers off another member's host")
	for _, line := range f.fenceKeys(f.Fence.sections()["fence"]) {
		b.add(true, "  %s", line)
	}
	b.add(f.Fence.Timeout != 0, "  timeout: %v", f.Fence.Timeout)
	b.add(true, "  hosts:")
	for _, h := range f.Fence.Hosts {
		b.add(true, "    - {%s}", strings.Join(f.fenceKeys(h), ", "))
	}
}

// fenceKeys formats the keys that a section sets.
func (f *initFile) fenceKeys(h FenceHost) (keys []string) {
	var options, secrets []string
	for _, name := range slices.Sorted(maps.Keys(h.Options)) {
		options = append(options, scalars(name)+": "+scalars(h.Options[name]))
	}
	for _, name := range slices.Sorted(maps.Keys(h.Secrets)) {
		secrets = append(secrets, scalars(name)+": "+f.secret(fenceSecretName(h.Member, name)))
	}
	add := func(wanted bool, key string) {
		if wanted {
			keys = append(keys, key)
		}
	}
	add(h.Member != "", "member: "+scalars(string(h.Member)))
	add(h.Agent != "", "agent: "+scalars(h.Agent))
	add(len(options) > 0, "options: {"+strings.Join(options, ", ")+"}")
	add(len(secrets) > 0, "secrets: {"+strings.Join(secrets, ", ")+"}")
	return keys
}
