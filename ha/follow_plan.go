// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Plans for the requests to follow another cluster and to stop following it.

// planFollow plans following another cluster.
func (p *Plan) planFollow(c *Cluster) {
	o, lead := &p.Order, c.Grant.Holder
	if o.Source == nil {
		p.Refused = "no source is named"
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
		p.Refused = "the database of this cluster elects, and follows no other cluster"
	case c.Settings.Arbitration == ArbitrationStorage && c.againstTurn(o) != "":
		p.Refused = c.againstTurn(o)
	case c.Settings.Arbitration == ArbitrationStorage && c.FollowingRev == 0:
		p.Steps = []string{
			fmt.Sprintf("%s looks at the servers of %s: they must have this database, and none may accept writes", lead, name),
			"all others stop their servers",
			fmt.Sprintf("%s shuts its server down cleanly; this cluster accepts no writes from then on", lead),
			"all servers are started as those of a standby cluster",
		}
		p.Risk = "no writes anywhere until " + name + " is promoted"
	case o.Hold:
		p.planHold(c)
	case c.FollowingRev != 0 && c.Following.Rival.Address != "" && !o.Force:
		p.refuse("this cluster is superseded, and what it wrote that %s lacks is thrown away when it follows: use force to accept that", name)
	case c.FollowingRev != 0 && c.Following.held():
		p.Steps = []string{fmt.Sprintf("the main standby looks for its upstream at %v, which is %s", o.Source.Addresses, name)}
		p.Risk = "WAL of this cluster that " + name + " lacks is thrown away"
	case c.FollowingRev != 0:
		p.Steps = []string{fmt.Sprintf("the main standby looks for its upstream at %v, which is %s, instead of %v", o.Source.Addresses, name, c.Following.Addresses)}
		p.Risk = "members with WAL that " + name + " lacks are rewound or copied"
	case c.GrantRev == 0 && !o.Force:
		p.Refused = "there is no primary that could stop"
	case c.GrantRev == 0:
		p.Steps = []string{nobodyElected, "the member with the most WAL becomes main standby and streams from " + name}
		p.Risk = "WAL of this cluster that " + name + " lacks is lost" + mayWriteOn(c)
	default:
		p.Steps = []string{
			fmt.Sprintf("%s looks at the servers of %s: they must have this database, and almost all WAL", lead, name),
			fmt.Sprintf("%s writes a checkpoint while writes go on", lead),
			fmt.Sprintf("%s shuts its server down cleanly; this cluster accepts no writes from then on", lead),
			fmt.Sprintf("%s becomes main standby and streams from the primary of %s as soon as there is one; the others stream from %s", lead, name, lead),
		}
		if o.Replace {
			p.Steps[0] = fmt.Sprintf("%s looks at the servers of %s: one has to accept writes", lead, name)
			p.Steps = append(p.Steps, "all members copy the data of "+name+" if that is another database")
			p.Risk = "if " + name + " has another database, all data of this cluster are lost"
			return
		}
		if p.Risk = "no writes anywhere until " + name + " is promoted"; o.Force {
			p.Risk += "; WAL of this cluster that " + name + " lacks is lost"
		}
	}
}

const nobodyElected = "nobody is elected any more; a server that accepts writes is stopped by its manager as soon as that runs"

// mayWriteOn returns a warning if the last primary may accept writes although the grant is free. In
// quorum mode, or with pledges, it does so until its manager learns of the change.
func mayWriteOn(c *Cluster) string {
	if !needsPromises(c) && (c.Reign.FailSafe == nil || c.Reign.Released) {
		return ""
	}
	return fmt.Sprintf("; %s may accept writes until its manager reads of this", c.Reign.Holder)
}

// planHold plans stopping all writes without following a source.
func (p *Plan) planHold(c *Cluster) {
	switch lead := c.Grant.Holder; {
	case c.FollowingRev != 0 && c.Following.held():
		p.Refused = "this cluster follows nobody already, and accepts no writes"
	case c.FollowingRev != 0:
		p.Steps = []string{"the main standby detaches from " + c.Following.Cluster + "; no server accepts writes"}
	case c.GrantRev == 0 && mayWriteOn(c) != "" && !p.Order.Force:
		p.Refused = "there is no primary that could stop" + mayWriteOn(c)
	case c.GrantRev == 0:
		p.Steps = []string{nobodyElected}
		p.Risk = strings.TrimPrefix(mayWriteOn(c), "; ")
	default:
		p.Steps = []string{
			fmt.Sprintf("%s writes a checkpoint while writes go on", lead),
			fmt.Sprintf("%s shuts its server down cleanly; this cluster accepts no writes from then on, and its data stays as it is", lead),
		}
		p.Risk = "no writes anywhere until " + p.Order.Source.Cluster + " or this cluster is promoted"
	}
}

// planPromoteCluster plans the promotion of a standby cluster.
func (p *Plan) planPromoteCluster(c *Cluster) {
	o := &p.Order
	r := sourceReport(c)
	storage := c.Settings.Arbitration == ArbitrationStorage
	switch {
	case r == nil:
		p.Refused = "this is no standby cluster"
		return
	case !o.SourceStopped && !o.Force:
		p.Refused = fmt.Sprintf("if %s still accepts writes, there are two databases: confirm that it is stopped (SourceStopped), or use force", r.Cluster)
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
		p.Steps = append(p.Steps, fmt.Sprintf("%s waits until it has all WAL up to %s, at most %v", r.Main, need, c.Settings.WithDefaults().SwitchoverLimit))
	}
	if storage {
		p.Steps = append(p.Steps,
			fmt.Sprintf("%s looks once more at the servers of %s", r.Main, r.Cluster),
			"all servers are stopped, and this cluster ceases to follow the other",
			"they are started as those of a primary cluster; where a storage array copies the WAL, it has to be writable here by then")
	} else {
		p.Steps = append(p.Steps,
			fmt.Sprintf("%s looks once more at the servers of %s, and fetches what a standby there has", r.Main, r.Cluster),
			fmt.Sprintf("%s takes the grant of term %d, and in the same step this cluster ceases to follow the other", r.Main, c.Reign.Term+1),
			fmt.Sprintf("%s is promoted; the other members follow it", r.Main))
	}
	switch {
	case gaveUp:
		p.Risk = fmt.Sprintf("%s has the WAL of %s: what this cluster acknowledged after that one was promoted is lost", r.Main, r.Cluster)
	case p.Loss.Kind != LossSafe:
		p.Risk = fmt.Sprintf("writes that %s acknowledged and %s has not received are lost: %s", r.Cluster, r.Main, p.Loss)
	}
	if r.Rival.Address != "" && !gaveUp {
		p.Risk = joinRisk(p.Risk, fmt.Sprintf("%s was promoted in the place of this cluster: what it wrote since then is lost, and it stops when it sees this one", r.Cluster))
	}
	if o.Force && !o.SourceStopped {
		p.Risk = joinRisk(p.Risk, fmt.Sprintf("if a server of %s accepts writes, there are two databases, and one of the two is lost", r.Cluster))
	}
}

// sourceTxn adds the writes of these two requests to txn.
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
		if c.FollowingRev == 0 { // this fails any acquisition in progress, and stops a quorum holder with an expired lease from retaking the grant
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

// atOnce reports whether writing the record completes the request: it only changes a standby
// cluster's source, or there is no primary that must stop first.
func (p *Plan) atOnce(c *Cluster) bool {
	return p.Order.Kind == OrderFollowCluster && (c.FollowingRev != 0 || c.GrantRev == 0)
}

// planMain plans a change of the main standby.
func (p *Plan) planMain(c *Cluster) {
	o := &p.Order
	if !o.At.IsZero() {
		p.Refused = "in a standby cluster switchovers are not scheduled: a change of the main standby interrupts no writes"
		return
	}
	for _, name := range mainOrder(c) {
		if name != c.Grant.Holder && (o.To == "" || o.To == name) && (fitness{purpose: toRelieveMain}).judge(c, c.Member(name)) == ReasonEligible {
			p.Target = name
			break
		}
	}
	if p.Target == "" {
		p.Refused = "no other member can be the main standby now"
		if o.To != "" && o.To == c.Grant.Holder {
			p.Refused = string(o.To) + ": is the main standby"
		} else if o.To != "" {
			p.Refused = string(o.To) + ": cannot be the main standby now"
		}
		return
	}
	p.Steps = []string{
		"the grant is given back; no server stops",
		fmt.Sprintf("%s takes the grant of term %d and streams from %s; the others stream from it", p.Target, c.Reign.Term+1, c.Following.Cluster),
	}
}
