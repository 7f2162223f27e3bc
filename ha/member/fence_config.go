// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/internal/host/fenceagent"
	"github.com/gausskit/gausskit/internal/pair/turns"
)

// Fence describes the devices that power off the members' hosts.
type Fence struct {
	// Agent is a ClusterLabs fence agent: a name in /usr/sbin, such as fence_ipmilan, or an absolute path.
	Agent string `json:"agent,omitempty" yaml:"agent,omitempty"`
	// Options are the agent's options for all hosts, by the names under "STDIN PARAMETERS" in its manual page.
	Options map[string]string `json:"options,omitempty" yaml:"options,omitempty"`
	// Secrets are options such as password, each given as {file: PATH} or {env: NAME}.
	Secrets map[string]Secret `json:"secrets,omitempty" yaml:"secrets,omitempty"`
	// Timeout limits a power-off together with its confirmation, and each check of a device. With two hosts, it also determines how long
	// the standby lets the primary go first. During a promotion, settings.switchoverLimit also applies. Default 15 s.
	Timeout ha.Duration `json:"timeout,omitempty" yaml:"timeout,omitempty"`
	// Hosts has one entry for each member.
	Hosts []FenceHost `json:"hosts,omitempty" yaml:"hosts,omitempty"`
}

// FenceHost describes the device of one member's host.
type FenceHost struct {
	// Member is the name of the member.
	Member ha.MemberID `json:"member" yaml:"member"`
	// Agent replaces fence.agent for this host.
	Agent string `json:"agent,omitempty" yaml:"agent,omitempty"`
	// Options identify the host, usually with ip or plug. They are added to fence.options, and take precedence.
	Options map[string]string `json:"options,omitempty" yaml:"options,omitempty"`
	// Secrets are added to fence.secrets, and take precedence.
	Secrets map[string]Secret `json:"secrets,omitempty" yaml:"secrets,omitempty"`
}

const defaultFenceTimeout = turns.DefaultTimeout

func (f *Fence) enabled() bool { return len(f.Hosts) > 0 }

func (f *Fence) covers(name ha.MemberID) bool {
	_, ok := f.host(name)
	return ok
}

// host returns a member's entry, completed with the common keys.
func (f *Fence) host(name ha.MemberID) (FenceHost, bool) {
	i := slices.IndexFunc(f.Hosts, func(h FenceHost) bool { return h.Member == name })
	if i < 0 {
		return FenceHost{}, false
	}
	own := f.Hosts[i]
	h := FenceHost{Member: name, Agent: cmp.Or(own.Agent, f.Agent), Options: map[string]string{}, Secrets: map[string]Secret{}}
	for _, layer := range []FenceHost{{Options: f.Options, Secrets: f.Secrets}, own} {
		for option, value := range layer.Options {
			h.Options[option] = value
			delete(h.Secrets, option)
		}
		for option, secret := range layer.Secrets {
			h.Secrets[option] = secret
			delete(h.Options, option)
		}
	}
	return h, true
}

// device reads the secrets. After an error, those that are unreadable are empty in the result.
func (h FenceHost) device() (fenceagent.Device, error) {
	d := fenceagent.Device{Agent: fenceagent.Path(h.Agent), Options: map[string]string{}, Secrets: map[string]string{}, Env: programEnvironment()}
	for name, value := range h.Options {
		if toleratedSecret.MatchString(name) {
			d.Secrets[name] = value
		} else {
			d.Options[name] = value
		}
	}
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(h.Secrets)) {
		value, err := h.Secrets[name].Read()
		if err != nil {
			errs = append(errs, fmt.Errorf("cannot read the secret %s: %w", name, err))
		}
		d.Secrets[name] = value
	}
	return d, errors.Join(errs...)
}

func (f *Fence) timeout() time.Duration { return cmp.Or(time.Duration(f.Timeout), defaultFenceTimeout) }

// withTimeout limits the calls of an agent.
func (f *Fence) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, f.timeout(), fmt.Errorf("%w after %v (fence.timeout)", errFenceTimeout, f.timeout()))
}

// sections returns the common keys and the hosts' entries by their keys in the member file.
func (f *Fence) sections() map[string]FenceHost {
	all := map[string]FenceHost{"fence": {Agent: f.Agent, Options: f.Options, Secrets: f.Secrets}}
	for i, h := range f.Hosts {
		all[fenceHostKey(i)] = h
	}
	return all
}

func fenceHostKey(i int) string { return fmt.Sprintf("fence.hosts[%d]", i) }

func (f *Fence) addSecrets(all map[string]Secret) {
	for key, section := range f.sections() {
		for name, secret := range section.Secrets {
			all[key+".secrets."+name] = secret
		}
	}
}

// secretOption matches the options in which the agents take credentials.
var secretOption = regexp.MustCompile(`(?i)(passwd|password|secret|secret[_-]key|token|api[_-]?key|hexadecimal[_-]kg)$`) // read-only

// toleratedSecret matches the credentials that release 0.6.0 accepted as plain options, so that such a file must still load.
var toleratedSecret = regexp.MustCompile(`(?i)(community|access[_-]key|passphrase)$`) // read-only

// fenceWarnings reports the credentials that are plain options.
func (c *Config) fenceWarnings() (list []*Problem) {
	for key, section := range c.Fence.sections() {
		for name := range section.Options {
			if toleratedSecret.MatchString(name) {
				list = append(list, c.origin.problem(key+".options."+name, "is a secret; move it to %s.secrets", key))
			}
		}
	}
	return list
}

// fence checks the section without running an agent.
func (k *checker) fence() {
	f := &k.c.Fence
	for key, section := range f.sections() {
		k.fenceSection(key, section)
	}
	k.add(f.Timeout < 0, "fence.timeout", "%v: must not be negative", f.Timeout)
	if !f.enabled() {
		k.add(f.Agent != "" || len(f.Options)+len(f.Secrets) > 0, "fence.hosts", missing)
		return
	}
	k.add(len(k.c.Storage.Fence.Run) > 0, "storage.fence", "cannot be combined with fence.hosts")
	for i := range f.Hosts {
		k.fenceHost(i)
	}
	if e := k.c.Store.Embedded; e != nil && len(e.Peers) == 2 {
		for _, text := range e.Peers {
			peer, err := control.ParsePeer(text) // the store's check reports the error
			k.add(err == nil && !f.covers(ha.MemberID(peer.Name)), "fence.hosts", "%s is missing; with two hosts, each needs a device", peer.Name)
		}
	}
}

func (k *checker) fenceSection(key string, section FenceHost) {
	k.add(strings.Contains(section.Agent, "/") && !filepath.IsAbs(section.Agent), key+".agent",
		"%q: want a name such as fence_ipmilan, or an absolute path", section.Agent)
	for name, value := range section.Options {
		err := fenceagent.CheckOption(name, value)
		k.add(err != nil, key+".options."+name, "%v", err)
		k.add(secretOption.MatchString(name), key+".options."+name, "is a secret; move it to %s.secrets", key)
	}
	for name, secret := range section.Secrets {
		err := fenceagent.CheckOption(name, secret.clear)
		k.add(err != nil, key+".secrets."+name, "%v", err)
		_, twice := section.Options[name]
		k.add(twice, key+".secrets."+name, "is also in %s.options", key)
	}
}

func (k *checker) fenceHost(i int) {
	f, key := &k.c.Fence, fenceHostKey(i)
	h, _ := f.host(f.Hosts[i].Member)
	err := h.Member.Validate()
	k.add(h.Member == "", key+".member", missing)
	k.add(h.Member != "" && err != nil, key+".member", "%v", err)
	k.add(h.Agent == "", key+".agent", "missing; set it here or in fence.agent")
	for _, earlier := range f.Hosts[:i] {
		other, _ := f.host(earlier.Member)
		same := other.Agent == h.Agent && maps.Equal(other.Options, h.Options)
		k.add(other.Member == h.Member, key+".member", "%q: duplicate name", h.Member)
		k.add(other.Member != h.Member && same, key+".options",
			"%s and %s have the same options, so one host would be powered off for both; identify each host, usually with ip or plug", other.Member, h.Member)
	}
}

// fenceAgents checks the options against the installed agents. It contacts no device.
func (k *checker) fenceAgents() {
	f := &k.c.Fence
	var agents fenceagent.Cache
	for i, entry := range f.Hosts {
		h, _ := f.host(entry.Member)
		d, _ := h.device() // a check does not require the secrets
		metadata, err := f.describeAgent(context.Background(), &agents, d)
		if err == nil {
			err = metadata.Validate(d)
		}
		for _, text := range lines(err) {
			k.add(true, fenceHostKey(i), "%s", text)
		}
	}
}
