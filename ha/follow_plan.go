// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Plans for the requests to follow another cluster and to stop following it.

// planFollow builds the plan for a request to follow another cluster.
func (p *Plan) planFollow(c *Cluster) {
	o, lead := &p.Order, c.Grant.Holder
	if o.Source == nil {
		p.Refused = "no source cluster was specified"
		return
	}
	if err := o.Source.Validate(); err != nil && !(o.Hold && len(o.Source.Addresses) == 0 && validName(o.Source.Cluster)) {
		p.Refused = err.Error()
		return
	}
	if p.Refused = c.ownAddress(o.Source); p.Refused != "" {
		return
	}
	name := o.Source.Cluster
	switch {
	case c.Settings.Arbitration == ArbitrationDCF:
		p.Refused = "a DCF cluster elects its own leader and cannot follow another cluster"
	case c.Settings.Arbitration == ArbitrationStorage && c.againstTurn(o) != "":
		p.Refused = c.againstTurn(o)
	case c.Settings.Arbitration == ArbitrationStorage && c.FollowingRev == 0:
		p.Steps = []string{
			fmt.Sprintf("%s checks the servers of %s: they must hold this database, and none may accept writes", lead, name),
			"all other members stop their servers",
			fmt.Sprintf("%s shuts its server down cleanly; this cluster accepts no writes from then on", lead),
			"all servers are restarted as a standby cluster",
		}
		p.Risk = "neither cluster can accept writes until " + name + " is promoted"
	case o.Hold:
		p.planHold(c)
	case c.FollowingRev != 0 && c.Following.Rival.Address != "" && !o.Force:
		p.refuse("this cluster has been superseded; following %s would discard the writes that exist only here; use force to accept that", name)
	case c.FollowingRev != 0 && c.Following.held():
		p.Steps = []string{fmt.Sprintf("the main standby connects to %v, which is cluster %s", o.Source.Addresses, name)}
		p.Risk = "WAL of this cluster that " + name + " lacks is discarded"
	case c.FollowingRev != 0:
		p.Steps = []string{fmt.Sprintf("the main standby connects to %v, which is cluster %s, instead of %v", o.Source.Addresses, name, c.Following.Addresses)}
		p.Risk = "members with WAL that " + name + " lacks are rewound or copied"
	case c.GrantRev == 0 && !o.Force:
		p.Refused = "there is no primary to stop"
	case c.GrantRev == 0:
		p.Steps = []string{noElections, "the member with the most WAL becomes main standby and streams from " + name}
		p.Risk = "WAL of this cluster that " + name + " lacks is lost" + mayStillWrite(c)
	default:
		p.Steps = []string{
			fmt.Sprintf("%s checks the servers of %s: they must hold this database, and almost all of its WAL", lead, name),
			fmt.Sprintf("%s writes a checkpoint while writes continue", lead),
			fmt.Sprintf("%s shuts its server down cleanly; this cluster accepts no writes from then on", lead),
			fmt.Sprintf("%s becomes main standby and streams from the primary of %s as soon as there is one; the others stream from %s", lead, name, lead),
		}
		if o.Replace {
			p.Steps[0] = fmt.Sprintf("%s checks the servers of %s: one of them must accept writes", lead, name)
			p.Steps = append(p.Steps, "all members copy the data of "+name+" if it holds a different database")
			p.Risk = "if " + name + " holds a different database, all data of this cluster is lost"
			return
		}
		if p.Risk = "neither cluster can accept writes until " + name + " is promoted"; o.Force {
			p.Risk += "; WAL of this cluster that " + name + " lacks is lost"
		}
	}
}

const noElections = "no more elections are held; a server that accepts writes is stopped as soon as its manager is running"

// mayStillWrite returns a warning if the last primary may accept writes although the grant is free. In
// quorum mode, or with pledges, the primary keeps accepting writes until its manager learns of the
// change.
func mayStillWrite(c *Cluster) string {
	if !needsPromises(c) && (c.Reign.FailSafe == nil || c.Reign.Released) {
		return ""
	}
	return fmt.Sprintf("; %s may accept writes until its manager sees this change", c.Reign.Holder)
}

// planHold builds the plan for a request that stops all writes but names no cluster to follow.
func (p *Plan) planHold(c *Cluster) {
	switch lead := c.Grant.Holder; {
	case c.FollowingRev != 0 && c.Following.held():
		p.Refused = "this cluster already follows no other cluster and accepts no writes"
	case c.FollowingRev != 0:
		p.Steps = []string{"the main standby detaches from " + c.Following.Cluster + "; no server accepts writes"}
	case c.GrantRev == 0 && mayStillWrite(c) != "" && !p.Order.Force:
		p.Refused = "there is no primary to stop" + mayStillWrite(c)
	case c.GrantRev == 0:
		p.Steps = []string{noElections}
		p.Risk = strings.TrimPrefix(mayStillWrite(c), "; ")
	default:
		p.Steps = []string{
			fmt.Sprintf("%s writes a checkpoint while writes continue", lead),
			fmt.Sprintf("%s shuts its server down cleanly; this cluster accepts no writes from then on, and keeps its data", lead),
		}
		p.Risk = "neither cluster can accept writes until " + p.Order.Source.Cluster + " or this cluster is promoted"
	}
}

// planPromoteCluster plans the promotion of a standby cluster.
func (p *Plan) planPromoteCluster(c *Cluster) {
	o := &p.Order
	r := sourceReport(c)
	storage := c.Settings.Arbitration == ArbitrationStorage
	switch {
	case r == nil:
		p.Refused = "this is not a standby cluster"
		return
	case !o.SourceStopped && !o.Force:
		p.Refused = fmt.Sprintf("if %s still accepts writes, the two clusters will diverge: confirm that it is stopped (SourceStopped), or use force", r.Cluster)
		return
	case r.Main == "":
		p.Refused = "there is no main standby"
		return
	case r.refusesHandOver(o) != "":
		p.Refused = r.refusesHandOver(o)
		return
	}
	p.Target = r.Main
	timeline := c.Member(r.Main).Status.Timeline
	need, gaveUp := max(o.UpTo, r.needs(timeline)), r.gaveUp(timeline)
	missing := r.Has.Behind(max(need, r.Status.LSN))
	reachesEnd := o.UpTo != 0 && (missing == 0 || !o.Force) // without force, the promotion waits for the WAL
	if p.Loss = (Loss{Kind: LossUnknown, Bytes: missing}); reachesEnd && !gaveUp && !r.forked(o.UpTo, timeline) {
		p.Loss = Loss{Kind: LossSafe}
	}
	if need > r.Has && !o.Force {
		p.Steps = append(p.Steps, fmt.Sprintf("%s waits until it has all WAL up to %s, for at most %v", r.Main, need, c.Settings.WithDefaults().SwitchoverLimit))
	}
	if storage {
		p.Steps = append(p.Steps,
			fmt.Sprintf("%s checks the servers of %s once more", r.Main, r.Cluster),
			"all servers are stopped, and this cluster stops following the other",
			"the servers are restarted as a primary cluster; if a storage array replicates the WAL, the local volume must be writable by then")
	} else {
		p.Steps = append(p.Steps,
			fmt.Sprintf("%s checks the servers of %s once more, and fetches any missing WAL from a standby there", r.Main, r.Cluster),
			fmt.Sprintf("%s acquires the leader lock for term %d, and in the same step this cluster stops following the other", r.Main, c.Reign.Term+1),
			fmt.Sprintf("%s is promoted; the other members follow it", r.Main))
	}
	switch {
	case gaveUp:
		p.Risk = fmt.Sprintf("%s has the WAL of %s: writes that this cluster acknowledged after the other was promoted are lost", r.Main, r.Cluster)
	case p.Loss.Kind != LossSafe:
		p.Risk = fmt.Sprintf("writes that %s acknowledged and %s has not received are lost: %s", r.Cluster, r.Main, p.Loss)
	}
	if r.Rival.Address != "" && !gaveUp {
		p.Risk = joinRisk(p.Risk, fmt.Sprintf("%s was promoted to replace this cluster: its writes since then are lost, and it stops when it detects this promotion", r.Cluster))
	}
	if o.Force && !o.SourceStopped {
		p.Risk = joinRisk(p.Risk, fmt.Sprintf("if a server of %s accepts writes, the two clusters will diverge, and the writes of one of them will be lost", r.Cluster))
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
