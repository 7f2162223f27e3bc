// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// poolAgentTimeout is how long a server waits for the list of members, before it continues with the last one.
const poolAgentTimeout = 100 * time.Millisecond

var errServerNoReform = errors.New("the primary is unreachable, or a reform is pending")

// NewPool returns a set whose servers share one database on one storage. Their instances exist, and
// are numbered from 0. Start their managers with [Server.Config], all with the same cluster and store.
//
// As with DMS, the servers read the list of members that the managers keep in the store. When
// all listed servers run, a reform makes the owner of the database lock the primary. If a server fails,
// commits wait until a reform has removed it. A fenced server exits. The pool cannot be
// a standby cluster.
func NewPool(names ...ha.MemberID) *Servers {
	s, p := NewServers(), &serverPool{}
	for _, v := range s.distinct(names) {
		v.data = ha.DataPresent
		v.systemID = "sim-pool-" + string(names[0])
		v.timeline = 1
		v.standby = true
		v.clean = true
		p.instances = append(p.instances, &serverInstance{Server: v, number: len(p.instances)})
	}
	s.mode = p
	return s
}

// serverPool is the mode of servers on shared storage.
type serverPool struct {
	instances []*serverInstance
	list      ha.Resource // the latest DMS record that any server has read
	listRev   dcs.Revision
	primary   *serverInstance   // nil if there is none
	stable    []*serverInstance // those that took part in the last reform
	log       []serverRow
}

// serverInstance is a server's state in its pool.
type serverInstance struct {
	*Server
	number     int
	registered bool // its host may write to the storage
	joined     bool // it has taken part in a reform since it started
}

func (x *serverInstance) dmsID() uint32 { return uint32(x.number) + ha.DMSOffset }

func (p *serverPool) configure(v *Server, cfg *ha.Config) {
	cfg.Settings.Arbitration = ha.ArbitrationStorage
	for _, x := range p.instances {
		if x.serverState == v.serverState {
			cfg.Engine = poolEngine{v, p, x, cfg.Store, ha.KeysOf(cfg.Cluster).Resource(ha.ResourceDMS)}
		}
	}
}

func (p *serverPool) commitsLocked(*Server) bool { return !p.blockedLocked() }

// blockedLocked reports whether a server of the last reform has failed, so that sessions wait for its pages.
func (p *serverPool) blockedLocked() bool {
	return slices.ContainsFunc(p.stable, func(x *serverInstance) bool { return !x.joined || !x.responds() })
}

func (p *serverPool) settleLocked() {
	if p.primary != nil {
		p.log = slices.Clip(p.primary.log)
	}
	for _, x := range p.instances {
		if !x.registered {
			x.exitLocked()
		}
		x.log = p.log
		x.joined = x.joined && x.running
	}
	if p.primary != nil && !p.primary.running {
		p.setPrimary(nil)
	}
	p.reform()
}

// reform lets the owner of the database lock reconfigure the pool, if that is due and possible.
func (p *serverPool) reform() {
	holder := p.list.Holder(ha.LockReformer)
	if holder == nil || p.list.Doubtful(ha.LockReformer) {
		return
	}
	var owner *serverInstance
	var members []*serverInstance
	for _, x := range p.instances {
		listed := p.list.Instance(x.dmsID())
		if listed == nil || !listed.Member {
			continue
		}
		if listed.Status != ha.ResourceOnline || !x.responds() {
			return
		}
		members = append(members, x)
		if listed == holder {
			owner = x
		}
	}
	if owner == nil || (owner == p.primary && slices.Equal(members, p.stable) && !p.blockedLocked()) {
		return
	}
	p.stable = members
	for _, x := range p.instances {
		x.joined = slices.Contains(members, x)
	}
	p.setPrimary(owner)
}

func (p *serverPool) setPrimary(primary *serverInstance) {
	p.primary = primary
	for _, x := range p.instances {
		x.standby = x != primary
		x.pokeLocked()
	}
}

// poolEngine is the engine of a server on shared storage. It includes the agent that reads the store.
type poolEngine struct {
	*Server
	pool     *serverPool
	instance *serverInstance
	store    dcs.Store
	key      string
}

var _ ha.StorageMember = poolEngine{}

// readList reads the list of members, and lets the servers act on it. It returns the list with its revision.
func (e poolEngine) readList(ctx context.Context) (ha.Resource, dcs.Revision, error) {
	var list ha.Resource
	snapshot, err := e.store.Load(ctx, e.key)
	entry, found := snapshot.Get(e.key)
	if err == nil && found {
		err = json.Unmarshal(entry.Value, &list)
	}
	if err != nil {
		return list, 0, fmt.Errorf("hatest: read the list of members for %s: %w", e.name, err)
	}
	e.set.mu.Lock()
	defer e.set.mu.Unlock()
	if entry.Modified > e.pool.listRev {
		e.pool.list, e.pool.listRev = list.Clone(), entry.Modified
		e.set.changedLocked()
	}
	return list, entry.Modified, nil
}

// poll is like readList, but servers keep their roles if the store does not respond.
func (e poolEngine) poll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, poolAgentTimeout)
	defer cancel()
	_, _, _ = e.readList(ctx)
}

// Observe implements ha.Engine.
func (e poolEngine) Observe(ctx context.Context) (ha.Observation, error) {
	e.poll(ctx)
	if err := ctx.Err(); err != nil {
		return ha.Observation{}, err
	}
	e.set.mu.Lock()
	defer e.set.mu.Unlock()
	o := e.observeLocked()
	o.Storage = &ha.Attachment{Instance: e.instance.number, Fenced: !e.instance.registered, Together: len(e.pool.stable)}
	switch {
	case !o.Answers:
	case !e.instance.joined:
		o.Answers = false
		o.Role = ha.RoleUnknown
		o.Problem = "no answer before the first reform"
	case e.pool.blockedLocked():
		o.Writable, o.Problem = false, "sessions wait for a reform"
	default:
		o.Streaming = e.standby
	}
	return o, nil
}

// Start implements ha.Engine.
func (e poolEngine) Start(ctx context.Context, _ ha.StartSpec) error {
	e.poll(ctx) // an older list could still show the previous server as online
	return e.do(ctx, "start", func() error {
		e.instance.registered = true
		return e.joinLocked()
	})
}

// Promote implements ha.Engine. The primary transfers the database lock to this server.
func (e poolEngine) Promote(ctx context.Context, _ ha.PromoteSpec) error {
	list, rev, err := e.readList(ctx)
	if err != nil {
		return err
	}
	err = e.do(ctx, "promote", func() error {
		from := e.pool.primary
		if from == nil || !e.instance.joined || e.pool.blockedLocked() {
			return errServerNoReform
		}
		if !list.Transfer(ha.LockReformer, from.dmsID(), e.instance.dmsID()) {
			return errServerNoReform
		}
		return nil
	})
	if err != nil {
		return err
	}
	value, err := json.Marshal(list)
	if err == nil {
		_, err = e.store.Commit(ctx, dcs.Txn{If: []dcs.Cond{{Key: e.key, Modified: rev}}, Then: []dcs.Op{{Key: e.key, Value: value}}})
	}
	if err != nil {
		return fmt.Errorf("hatest: transfer the database lock to %s: %w", e.name, err)
	}
	_, _, err = e.readList(ctx)
	return err
}

// FenceHost implements ha.StorageMember.
func (e poolEngine) FenceHost(ctx context.Context, instance int) error {
	return e.do(ctx, "fence a host from", func() error {
		if instance < 0 || instance >= len(e.pool.instances) {
			return fmt.Errorf("the pool has no instance %d", instance)
		}
		e.pool.instances[instance].registered = false
		return nil
	})
}
