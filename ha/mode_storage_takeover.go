// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// This file has the take-over from CM. The servers get their member lists and locks from CM's agent, and keep
// them while no agent responds. A take-over therefore records the lists that the servers have, and the managers'
// agents then serve them (docs/internals/storage-proof.md#taking-over-from-cm).

// firstAdoptedVersion exceeds the version of any list from CM, which counts its changes from 1. An agent sends a server
// only lists with a higher version than the one it has.
const firstAdoptedVersion = 1 << 30

// sharer is a member whose server has joined the others.
type sharer struct {
	name MemberID
	Attachment
}

// sharersOf returns the servers that a take-over would list, or why they may differ from those in CM's lists. Own
// replaces the record of its member.
func sharersOf(c *Cluster, own sharer) (list []sharer, obstacle string) {
	list = append(list, own)
	for i := range c.Members {
		m := &c.Members[i]
		switch r := &m.Shadow; {
		case m.Name == own.name, !m.Alive():
		case r.Storage == nil:
			return nil, fmt.Sprintf("%s is not configured for shared storage", m.Name)
		case r.Joined:
			if at := slices.IndexFunc(list, func(x sharer) bool { return x.Instance == r.Storage.Instance }); at >= 0 {
				return nil, fmt.Sprintf("%s and %s both have the instance number %d", list[at].name, m.Name, r.Storage.Instance)
			}
			list = append(list, sharer{m.Name, *r.Storage})
		case m.Status.Running:
			return nil, fmt.Sprintf("the server of %s has not joined the primary yet; wait until the other HA tool reports it as normal", m.Name)
		}
	}
	switch own.Together {
	case len(list):
		return list, ""
	case 0:
		return nil, fmt.Sprintf("%s cannot read from pg_control which servers share the storage", own.name)
	}
	return nil, fmt.Sprintf("%d servers share the storage, but the managers observe %d; start a manager beside each server", own.Together, len(list))
}

// adopt adds the lists of the running servers to the transaction that begins the first term (S3), and commits it. It
// returns an obstacle instead if their locks are unknown.
func (d storageArbiter) adopt(next Reign, txn dcs.Txn) (obstacle string) {
	own := d.in.View.Obs.Storage
	if own == nil || own.Fenced {
		return fmt.Sprintf("%s has no access to the shared storage", d.in.Self.Name)
	}
	sharers, obstacle := sharersOf(d.c, sharer{d.in.Self.Name, *own})
	if obstacle != "" {
		return obstacle
	}
	l, obstacle := adoptedLists(sharers)
	if obstacle != "" || !d.store.ready() || !d.leaseSure() {
		return obstacle
	}
	d.lock.noteTaking()
	txn.Then = append(txn.Then, dcs.Op{Key: d.keys().term(next.Term), Value: encode(d.lock.termEntry(next))})
	d.commitLists(l, txn)
	return ""
}

// adoptedLists returns the lists and the locks of the servers. The first one is the primary.
func adoptedLists(sharers []sharer) (l *lists, obstacle string) {
	l = &lists{dms: Resource{Reserved: LockReformer}, after: firstAdoptedVersion}
	masters := 0
	for _, x := range sharers {
		if x.Instance < 0 || x.Instance >= MaxInstances {
			return nil, fmt.Sprintf("%s has the invalid instance number %d", x.name, x.Instance)
		}
		if err := l.put(x.name, uint32(x.Instance), ResourceOnline, true, false); err != nil {
			return nil, err.Error()
		}
		if x.Master {
			masters++
			l.dss.Give(LockDSS, uint32(x.Instance))
		}
	}
	if masters != 1 {
		return nil, fmt.Sprintf("%d of the running members report that their dssserver is the master, instead of one; check them with dsscmd getstatus", masters)
	}
	l.dms.Give(LockReformer, uint32(sharers[0].Instance)+DMSOffset)
	return l, ""
}
