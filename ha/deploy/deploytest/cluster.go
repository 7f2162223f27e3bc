// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package deploytest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/keys"
)

// cluster is what the store and the database of a simulated cluster know.
type cluster struct {
	primary  string
	members  map[string]*host // including witnesses
	votes    map[string]bool  // of the nodes in its DCF group
	settings keys.Keys

	isPaired, isStopped bool
}

func (h *host) isWitness() bool { return h.server.Is("witness") }

// settle creates a cluster when all its first members run, lets others join, and replaces a lost primary.
func (h *Hosts) settle() {
	for _, address := range slices.Sorted(maps.Keys(h.hosts)) {
		one := h.hosts[address]
		if one.manager == nil {
			continue
		}
		name, c := one.manager.Text("name"), h.clusters[one.manager.Text("cluster")]
		if c == nil && !one.isWitness() && h.allRun(one.manager.Texts("store.embedded.peers")) {
			c = &cluster{members: map[string]*host{}, votes: map[string]bool{}, settings: one.manager.Only("settings")}
			h.clusters[one.manager.Text("cluster")] = c
			for _, peer := range one.manager.Texts("store.embedded.peers") {
				c.votes[strings.Split(peer, "=")[0]] = true
			}
			h.settle()
		}
		if c == nil || (c.members[name] != nil && c.members[name] != one) {
			continue
		}
		c.members[name] = one
		if leader := c.members[c.primary]; !one.isWitness() && (leader == nil || leader.isOff) {
			c.primary = name
		}
		one.hasData = one.hasData || (!one.isWitness() && c.whyNotServing(name) == "")
	}
}

func (h *Hosts) allRun(peers []string) bool {
	return !slices.ContainsFunc(peers, func(peer string) bool {
		_, address, _ := strings.Cut(peer, "=")
		return h.hosts[address] == nil || h.hosts[address].manager == nil
	})
}

// whyNotServing applies the rules of replication between a member and the primary.
func (c *cluster) whyNotServing(name string) string {
	m, primary := c.members[name], c.members[c.primary]
	if c.isStopped || m.manager == nil || primary == nil || primary.manager == nil {
		return "it or the primary is stopped"
	}
	sameSecret := func(a, b string) bool { return bytes.Equal(m.secrets[a], primary.secrets[b]) }
	needsTLS := func(h *host) bool { return h.manager["tls.authority"] != "" && !h.manager.Is("tls.optional") }
	_, isInGroup := c.votes[name]
	switch {
	case !sameSecret(m.manager.StoreSecret(), primary.manager.StoreSecret()):
		return "the store rejects its secret"
	case m == primary || m.isWitness():
	case !sameSecret(m.manager.File("replication.password"), primary.manager.File("replication.password")):
		return "the primary rejects its password"
	case m.manager.IsOpenGauss() && m.manager["storage.dssHome"] == "" && !strings.Contains(primary.manager["replication.peers"], `"`+m.address+":"):
		return "the primary has no channel to it"
	case m.pool != nil && !slices.Equal(m.pool.Instances, primary.pool.Instances):
		return "the primary lists other instances"
	case (needsTLS(m) && primary.server["tls.authority"] == "") || (needsTLS(primary) && m.server["tls.authority"] == ""):
		return "only one side has TLS"
	case c.settings.Text("settings.arbitration") == "dcf" && !isInGroup:
		return "its node is not in the group"
	}
	return ""
}

func (s *session) cluster() *cluster {
	config, _ := s.config() // an invalid file names no cluster
	return s.all.clusters[config.Text("cluster")]
}

func (s *session) view() *agent.View {
	c := s.cluster()
	if c == nil {
		return &agent.View{Unavailable: "the store does not exist yet"}
	}
	v := &agent.View{Primary: c.primary, Paired: c.isPaired, Settings: c.settings, Members: map[string]agent.Member{}, Nodes: map[string]agent.Node{}}
	if c.isStopped {
		v.Held, v.Stopped = "the cluster is stopped", true
	}
	healthy := 0
	for _, name := range slices.Sorted(maps.Keys(c.members)) {
		m := c.members[name]
		v.Nodes[name] = (agent.Node{Host: m.address, Healthy: m.manager != nil})
		if m.manager != nil {
			healthy++
		}
		if m.isWitness() {
			continue
		}
		why := c.whyNotServing(name)
		hasVote, isInGroup := c.votes[name]
		v.Standby = m.server["standbyOf.cluster"] != ""
		v.Members[name] = agent.Member{
			Host: m.address, Instance: m.address + "/" + strconv.Itoa(m.instance), Alive: m.manager != nil, Doing: why,
			Serving: why == "", Eligible: why == "" && name != c.primary, Passive: isInGroup && !hasVote,
		}
		startKeys := []string{"server.parameters.shared_buffers", "tls"}
		if m.manager != nil && len(m.server.Only(startKeys...).Changes(m.manager.Only(startKeys...))) > 0 {
			v.RestartOrder = append(v.RestartOrder, name)
		}
	}
	if i := slices.Index(v.RestartOrder, c.primary); i >= 0 {
		v.RestartOrder = append(slices.Delete(v.RestartOrder, i, i+1), c.primary)
	}
	if healthy == 0 {
		return &agent.View{Unavailable: "the store has no leader"}
	}
	return v
}

func (s *session) stop() error {
	if c := s.cluster(); c != nil && c.members[c.primary] == s.host {
		for name, m := range c.members {
			if m != s.host && m.manager != nil {
				return fmt.Errorf("the primary would stop while %s runs", name)
			}
		}
	}
	s.manager = nil
	return nil
}

func (s *session) erase(dirs []string) {
	if s.record != nil && slices.Contains(dirs, s.record.Config.Text("dataDir")) {
		s.hasData, s.pool = false, nil
		delete(s.all.clusters, s.record.Config.Text("cluster"))
	}
}

func (s *session) operate(r agent.Request) error {
	c := s.cluster()
	if c == nil {
		return errors.New("the store does not exist")
	}
	m := c.members[r.Text]
	switch r.Op {
	case agent.OpSwitchover:
		if m == nil || c.whyNotServing(r.Text) != "" {
			return fmt.Errorf("%s cannot become the primary", r.Text)
		}
		former := c.members[c.primary]
		former.server, c.primary = former.manager, r.Text
	case agent.OpRestart:
		m.server = m.manager
	case agent.OpRemove:
		if m == nil || m.manager != nil {
			return fmt.Errorf("%s is no member, or is running", r.Text)
		}
		delete(c.members, r.Text)
	case agent.OpSettings:
		for _, change := range r.Args {
			name, value, _ := strings.Cut(change, "=")
			c.settings = c.settings.With(keys.Keys{"settings." + name: value})
		}
	case agent.OpJoin:
		c.votes[r.Text] = c.votes[r.Text] && m != nil
	case agent.OpVote:
		c.votes[r.Text] = true
	case agent.OpLeave:
		delete(c.votes, r.Text)
	case agent.OpStartAll:
		c.isStopped = false
	case agent.OpPair:
		c.isPaired = true
	case agent.OpCommit:
		return c.commit(s.host)
	default:
		return fmt.Errorf("deploytest: %s is not simulated", r.Op)
	}
	return nil
}

func (c *cluster) commit(on *host) error {
	standbys := 0
	for name, m := range c.members {
		if m != on && !m.isWitness() && c.whyNotServing(name) == "" {
			standbys++
		}
	}
	k, _ := strconv.Atoi(c.settings["settings.durability.k"]) // the default is 0
	if c.members[c.primary] != on || (standbys < k && c.settings["settings.durability.degrade"] == "") {
		return errors.New("the commit is not acknowledged")
	}
	return nil
}
