// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"encoding/json"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// The rules for shared storage.

// storageJudge holds the state for checking the shared storage rules.
type storageJudge struct {
	versions map[string]uint64 // latest version of each instance list, including deleted lists
	owner    uint32            // owner of the database lock
	held     bool
}

func encoded(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		return []byte("null")
	}
	return text
}

// storageCheck checks after every event that a volume never has two writers. A frozen server
// counts, because it may complete a write when it resumes.
func (j *judge) storageCheck() {
	var writer, main *member
	for _, m := range j.c.members {
		if !m.up || !m.db.running || !j.c.volume.knows[m.i] {
			continue
		}
		if m.db.role == ha.RolePrimary {
			if writer != nil {
				j.fail("M7: %s and %s write to one volume", writer.name, m.name)
				return
			}
			writer = m
		}
		if m.sharer.main {
			if main != nil {
				j.fail("M7: the storage servers of %s and %s both write the volume's metadata", main.name, m.name)
				return
			}
			main = m
		}
	}
}

// ruled is called when a reform has made a server the primary.
func (j *judge) ruled(m *member) {
	j.promotions++
	if j.c.opt.Tags[m.name].NeverPromote && j.grant.Holder != m.name {
		j.fail("tags: %s was promoted although it is tagged NeverPromote", m.name)
	}
}

// silenced checks that a server waiting for a reform is given the full promotion timeout. Until
// that timeout expires, the server must not be stopped for being unresponsive or for not yet being
// primary.
func (j *judge) silenced(m *member, in *ha.Input, d *ha.Decision) {
	o, s := &in.View.Obs, &m.sharer
	if d.Trigger != ha.TriggerOutside || d.From == ha.StateStarting || d.From == ha.StateJoining ||
		!m.serves() || (s.joined && j.c.now >= s.answers) || !o.Running || o.Storage.Fenced {
		return
	}
	c := in.View.Cluster
	if c == nil || c.DMS.Of(m.name) == nil {
		return
	}
	holder := c.DMS.Holder(ha.LockReformer)
	deposed := c.Request.Kind == ha.RequestFailover && holder != nil && holder.Name == m.name
	if c.Pause.Stopped || (c.RequestRev != 0 && (c.Request.Agreed || deposed)) {
		return // the servers are being stopped deliberately
	}
	began := s.since
	if in.Machine.Storage.Answered {
		began = s.reform
	}
	if s.hung != 0 {
		began = min(began, s.hung) // the manager cannot tell a hung server from one that waits for a reform
	}
	if waited := time.Duration(j.c.now - began); waited < j.c.set.PromoteLimit*98/100 {
		j.fail("M6: the server of %s is declared failed after %v while it is waiting for a reform", m.name, waited)
	}
}

// storageStored is called when the records have changed.
func (j *judge) storageStored(r *ha.Cluster) {
	s := &j.storage
	if s.versions == nil {
		s.versions = map[string]uint64{}
	}
	for _, x := range []struct {
		name string
		list *ha.Resource
	}{{ha.ResourceDSS, &r.DSS}, {ha.ResourceDMS, &r.DMS}} {
		if x.list.Version == 0 {
			continue
		}
		if x.list.Version < s.versions[x.name] {
			j.fail("M3: version %d of %s is out of order after version %d", x.list.Version, x.name, s.versions[x.name])
		}
		s.versions[x.name] = x.list.Version
		if err := x.list.Check(); err != nil {
			j.fail("M3: %s: %v", x.name, err)
		}
	}
	owner, held := r.DMS.Owner(ha.LockReformer)
	if s.held && (!held || owner != s.owner) {
		j.moved(s.owner)
	}
	if held && (!s.held || owner != s.owner) {
		j.c.tell("the lock of the database is given to %s", r.DMS.Instance(owner).Name)
	}
	s.owner, s.held = owner, held
}

// moved is called when a member has lost the lock. That member must either have stopped being
// primary or be fenced.
func (j *judge) moved(owner uint32) {
	i := int(owner - ha.DMSOffset)
	if i < 0 || i >= len(j.c.members) {
		return
	}
	if m := j.c.members[i]; m.up && m.db.running && j.c.volume.knows[i] && m.db.role == ha.RolePrimary {
		j.fail("M4: the lock is taken from %s, which can still write", m.name)
	}
}

// storageSettled is like settled, for shared storage. In a standby cluster the main standby takes
// the place of the primary.
func (c *Cluster) storageSettled() bool {
	var p *member
	r, state := c.Records(), ha.StateLeading
	if r.FollowingRev != 0 {
		state = ha.StateMainStandby
	}
	for _, m := range c.members {
		if m.serves() && m.db.role == c.volume.leads() && c.volume.knows[m.i] {
			if p != nil {
				return false
			}
			p = m
		}
	}
	if p == nil || !p.alive || p.machine.State != state || c.judge.holder != string(p.name) || ones(c.volume.stable) != len(c.members) {
		return false
	}
	for _, m := range c.members {
		if !c.volume.knows[m.i] || (m != p && (!m.alive || m.machine.State != ha.StateStandby || !m.serves() || m.writable())) || !m.sharer.joined || m.stuck() {
			return false
		}
	}
	if r.RequestRev != 0 {
		return false
	}
	for i := range r.Members {
		if r.Members[i].OrderRev != 0 {
			return false
		}
	}
	return true
}
