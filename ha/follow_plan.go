// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/internal/planner"
)

// Plans for the requests to follow another cluster and to stop following it.

// planPromoteCluster plans the promotion of a standby cluster.
func (p *Plan) planPromoteCluster(c *Cluster) {
	o, w, loss := &p.Order, planner.Promotion{}, Loss{}
	if r := sourceReport(c); r != nil && r.Main != "" {
		timeline := c.Member(r.Main).Status.Timeline
		w = planner.Promotion{Rejected: r.refusesHandOver(o), Has: r.Has, Need: max(o.UpTo, r.needs(timeline)), GaveUp: r.gaveUp(timeline)}
		loss.Bytes = r.Has.Behind(max(w.Need, r.Status.LSN))
		reachesEnd := o.UpTo != 0 && (loss.Bytes == 0 || !o.Force) // without force, the promotion waits for the WAL
		if w.Lossless = reachesEnd && !w.GaveUp && !r.forked(o.UpTo, timeline); w.Lossless {
			loss = Loss{Kind: LossSafe}
		}
		w.Loss = loss.String()
	}
	if p.draft(c, func(d *planner.Plan, c *planner.Cluster) { d.PromoteCluster(c, w) }); p.Refused == "" {
		p.Loss = loss
	}
}

// sourceTxn adds to txn the writes for a request to follow another cluster or to stop following it.
func (p *Plan) sourceTxn(k Keys, c *Cluster, by Issue, txn *dcs.Txn) {
	o, src := &p.Order, p.Order.Source
	put := func(key string, v any) { txn.Then = append(txn.Then, dcs.Op{Key: key, Value: encode(v)}) }
	txn.If = append(txn.If, dcs.Cond{Key: k.following(), Modified: c.FollowingRev})
	if o.Hold {
		if len(src.Addresses) > 0 {
			txn.If = append(txn.If, dcs.Cond{Key: k.partner(), Modified: c.PartnerRev})
			put(k.partner(), Partner{Source: *src, By: by.Actor, Why: o.Reason, Wall: by.Wall})
		}
		src = &Source{Cluster: src.Cluster}
	}
	if p.atOnce(c) {
		next := c.Following
		// The write below makes any concurrent attempt to acquire the grant fail. It also prevents
		// a quorum-mode primary whose lease has expired from taking the grant again.
		if c.FollowingRev == 0 {
			next.End, next.Timeline = lastKnown(c), c.Reign.Timeline
			r := c.Reign
			r.Released = true
			put(k.reign(), r)
		}
		next.Source, next.Rival, next.By, next.Why, next.Wall = *src, Peer{}, by.Actor, o.Reason, by.Wall
		next.KeepWrites = next.KeepWrites && !o.Force
		put(k.following(), next)
		return
	}
	kind := RequestFollow
	if o.Kind == OrderPromoteCluster {
		kind = RequestPromote
	}
	put(k.request(), Request{
		ID: by.ID, Kind: kind, Replace: o.Replace, Force: o.Force || o.Hold, Term: c.Reign.Term, By: by.Actor, Why: o.Reason, Wall: by.Wall, Source: src, UpTo: o.UpTo,
		KeepWrites: o.KeepWrites,
	})
}

// atOnce reports whether the request is complete as soon as the new source is saved in the store.
// That is the case if the request only changes a standby cluster's source, or if there is no
// primary that must stop first.
func (p *Plan) atOnce(c *Cluster) bool {
	return p.Order.Kind == OrderFollowCluster && (c.FollowingRev != 0 || c.GrantRev == 0)
}

// planMain plans a change of the main standby.
func (p *Plan) planMain(c *Cluster) {
	o := &p.Order
	if !o.At.IsZero() {
		p.Refused = "a standby cluster does not schedule switchovers, because changing the main standby interrupts no writes"
		return
	}
	for _, name := range mainOrder(c) {
		if name != c.Grant.Holder && (o.To == "" || o.To == name) && (fitness{purpose: toRelieveMain}).judge(c, c.Member(name)) == ReasonEligible {
			p.Target = name
			break
		}
	}
	if p.Target == "" {
		p.Refused = "no other member can become the main standby now"
		if o.To != "" && o.To == c.Grant.Holder {
			p.Refused = string(o.To) + ": is the main standby"
		} else if o.To != "" {
			p.Refused = string(o.To) + ": cannot become the main standby now"
		}
		return
	}
	p.Steps = []string{
		"the main standby releases the leader lock; no server stops",
		fmt.Sprintf("%s acquires the leader lock for term %d and streams from %s; the other members stream from it", p.Target, c.Reign.Term+1, c.Following.Cluster),
	}
}
