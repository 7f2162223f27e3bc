// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/internal/message/cause"
	"github.com/gausskit/gausskit/internal/message/unsupported"
)

// Plans for the requests to follow another cluster and to stop following it.

// planFollow builds the plan for a request to follow another cluster.
func (p *Plan) planFollow(c *Cluster) {
	o, lead := &p.Order, c.Grant.Holder
	if o.Source == nil {
		p.Refused = "no source cluster was specified"
		return
	}
	if err := o.Source.Validate(); err != nil && !(o.Hold && len(o.Source.Addresses) == 0 && ValidateClusterName(o.Source.Cluster) == nil) {
		p.Refused = err.Error()
		return
	}
	p.Refused = c.ownAddress(o.Source)
	if p.Refused != "" {
		return
	}
	name := o.Source.Cluster
	switch {
	case c.Settings.Arbitration.hasGroup():
		p.Refused = "a DCF cluster cannot follow another cluster, because " + unsupported.SecondSite
	case c.Settings.Arbitration.sharesData() && c.againstTurn(o) != "":
		p.Refused = c.againstTurn(o)
	case c.Settings.Arbitration.sharesData() && c.FollowingRev == 0:
		p.Steps = []string{
			fmt.Sprintf("%s checks the servers of %s: they must hold this database, and none may accept writes", lead, name),
			"all other members stop their servers",
			fmt.Sprintf("%s shuts its server down cleanly; this cluster accepts no writes from then on", lead),
			"all servers are restarted as a standby cluster",
		}
		p.Risk = "neither cluster can accept writes until " + name + " is promoted"
	case o.Hold:
		p.planWriteStop(c)
	case c.FollowingRev != 0 && c.Following.Rival.Address != "" && !o.Force:
		p.refuse("this cluster has been superseded; following %s would discard the writes that exist only here; use force to accept that", name)
	case p.replacesDatabase(c):
		p.Steps = []string{fmt.Sprintf("%s checks the servers of %s: one of them must accept writes", lead, name), "all members copy the data of " + name}
		p.Risk = name + " holds a different database, so all data of this cluster is lost"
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
		p.Risk = "neither cluster can accept writes until " + name + " is promoted"
		if o.Force {
			p.Risk += "; WAL of this cluster that " + name + " lacks is lost"
		}
	}
}

const noElections = "no more elections are held; a server that accepts writes is stopped as soon as its manager is running"

// mayStillWrite returns a warning if the last primary may accept writes although the grant is free. In
// quorum mode, or with pledges, the primary keeps accepting writes until its manager learns of the
// change.
func mayStillWrite(c *Cluster) string {
	if !c.outlastsLease() {
		return ""
	}
	return fmt.Sprintf("; %s may accept writes until its manager sees this change", c.Reign.Holder)
}

// planWriteStop builds the plan for a request that stops all writes but names no cluster to follow.
func (p *Plan) planWriteStop(c *Cluster) {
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
	switch {
	case r == nil:
		p.Refused = "this is not a standby cluster"
		return
	case !o.SourceStopped && !o.Force:
		p.refuse("if %s still accepts writes, the two clusters will diverge: confirm that it is stopped (SourceStopped), or use force", r.Cluster)
		return
	case r.Main == "":
		p.Refused = "there is no main standby"
		return
	case r.refusesHandOver(o) != "":
		p.Refused = r.refusesHandOver(o)
		return
	}
	timeline := c.Member(r.Main).Status.Timeline
	need, gaveUp := max(o.UpTo, r.needs(timeline)), r.gaveUp(timeline)
	p.Target, p.Loss = r.Main, Loss{Bytes: r.Has.Behind(max(need, r.Status.LSN))}
	reachesEnd := o.UpTo != 0 && (p.Loss.Bytes == 0 || !o.Force) // without force, the promotion waits for the WAL
	if reachesEnd && !gaveUp && !r.forked(o.UpTo, timeline) {
		p.Loss = Loss{Kind: LossSafe}
	}
	if need > r.Has && !o.Force {
		p.Steps = append(p.Steps, fmt.Sprintf("%s waits until it has all WAL up to %s, for at most %v", r.Main, need, c.Settings.WithDefaults().SwitchoverLimit))
	}
	if c.Settings.Arbitration.sharesData() {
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
		p.risk("%s was promoted to replace this cluster: its writes since then are lost, and it stops when it detects this promotion", r.Cluster)
	}
	if o.Force && !o.SourceStopped {
		p.risk("if a server of %s accepts writes, the two clusters will diverge, and the writes of one of them will be lost", r.Cluster)
	}
}

// planPartner plans setting or removing the partner.
func (p *Plan) planPartner(c *Cluster) {
	src := p.Order.Source
	switch {
	case src == nil && c.PartnerRev == 0:
		p.Refused = "the cluster has no partner"
	case src == nil:
		p.Steps = []string{fmt.Sprintf("stop checking whether %s has been promoted", c.Partner.Cluster)}
		p.Risk = "if " + c.Partner.Cluster + " is promoted while this cluster is running, the two clusters will diverge without an alarm"
	case src.Validate() != nil:
		p.Refused = src.Validate().Error()
	case c.ownAddress(src) != "":
		p.Refused = c.ownAddress(src)
	case c.Settings.Arbitration.hasGroup():
		p.Refused = "a DCF cluster elects its own primary, regardless of any partner"
	case c.FollowingRev != 0:
		p.refuse("this is the standby cluster of %s, which is its partner", c.Following.Cluster)
	case c.Settings.Arbitration.sharesData():
		p.Steps = []string{fmt.Sprintf("once all servers of this cluster are stopped, none is started while a server of %s accepts writes", src.Cluster)}
	default:
		p.Steps = []string{fmt.Sprintf("the primary and each election winner check whether a server of %s was promoted to replace this cluster; if so, no server here accepts writes", src.Cluster)}
	}
}

// againstTurn checks the cluster's stored records and returns the reason, if any, why a cluster on
// shared storage cannot become a standby cluster.
func (c *Cluster) againstTurn(o *Order) string {
	switch {
	case !c.has(func(m *Member) bool { return m.Status.CanFollow }):
		return "the members of this cluster use shared storage, which has its own replication; they cannot follow another cluster"
	case o.Hold:
		return "servers on shared storage read WAL from the source in their configuration files, so they cannot run without a source"
	case o.Replace:
		return "the managers do not copy shared storage: copy it first, and start them with Config.Source"
	case c.FollowingRev != 0:
		return ""
	case c.GrantRev == 0:
		return "there is no primary to stop"
	case c.cannotFollow() != "":
		return cannotHalt(c.cannotFollow())
	}
	return ""
}

// cannotHalt explains why a member keeps a cluster on shared storage from following another.
func cannotHalt(name MemberID) string {
	return fmt.Sprintf("the manager of %s is not running, is an older release, or has a server that is not configured for a second cluster, so it could turn this back into a primary cluster", name)
}

// notObserved returns the message for a request that is rejected because the other cluster or the
// local server could not be queried in time.
func notObserved(cluster string) string {
	return "this member's server does not respond, or no server of " + cluster + " responds"
}

// sourceAcceptsWrites returns the message for a promotion that is rejected because the source
// cluster is still writable.
func sourceAcceptsWrites(cluster, address string) string {
	return fmt.Sprintf("%s at %s accepts writes: stop that cluster, or make it follow this one", cluster, address)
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
		next.Source = *src
		next.Rival = Peer{}
		next.By = by.Actor
		next.Why = o.Reason
		next.Wall = by.Wall
		next.KeepWrites = next.KeepWrites && !o.Force
		put(k.following(), next)
		return
	}
	kind := RequestFollow
	if o.Kind == OrderPromoteCluster {
		kind = RequestPromote
	}
	put(k.request(), Request{
		ID:         by.ID,
		Kind:       kind,
		Replace:    o.Replace,
		Force:      o.Force || o.Hold,
		Term:       c.Reign.Term,
		By:         by.Actor,
		Why:        o.Reason,
		Wall:       by.Wall,
		Source:     src,
		UpTo:       o.UpTo,
		KeepWrites: o.KeepWrites,
	})
}

// atOnce reports whether the request is complete as soon as the new source is saved in the store.
// That is the case if the request only changes a standby cluster's source, or if there is no
// primary that must stop first.
func (p *Plan) atOnce(c *Cluster) bool {
	return p.Order.Kind == OrderFollowCluster && (c.FollowingRev != 0 || c.GrantRev == 0) && !p.replacesDatabase(c)
}

// replacesDatabase reports whether a standby cluster is to copy the new database of its present source.
func (p *Plan) replacesDatabase(c *Cluster) bool {
	o := &p.Order
	if !o.Replace || o.Hold || o.Source == nil || !c.sourceDiffers() {
		return false
	}
	return slices.ContainsFunc(o.Source.Addresses, func(a string) bool { return slices.Contains(c.Following.Addresses, a) })
}

// sourceDiffers reports whether the main standby has found another database in the source, as after a restore there.
func (c *Cluster) sourceDiffers() bool {
	main := c.Member(c.Grant.Holder)
	return c.FollowingRev != 0 && main != nil && main.Alive() && main.Status.problemCode() == cause.SourceDiffers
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
