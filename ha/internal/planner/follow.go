// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/wal"
)

// Other is the other cluster in a request.
type Other struct {
	Cluster      string
	Addresses    []string
	Invalid      error // the result of its validation
	HasValidName bool
	Own          string // why it is this cluster itself, if it is
}

// Source is the cluster that a standby cluster follows.
type Source struct {
	Cluster   string
	Addresses []string
	Main      string // this cluster's main standby
	Rival     string // the address of the server that has replaced this cluster, if any
}

// held reports whether the cluster currently follows no source.
func (s *Source) held() bool { return len(s.Addresses) == 0 }

// Promotion is what the promotion of a standby cluster would lose.
type Promotion struct {
	Rejected  string  // why this cluster has rejected the switchover, if it has
	Has, Need wal.LSN // the end of the main standby's WAL, and the position that it must reach
	GaveUp    bool    // its WAL lacks writes that this cluster acknowledged
	Lossless  bool
	Loss      string
}

// Follow builds the plan for a request to follow another cluster.
func (p *Plan) Follow(c *Cluster) {
	o, lead := &p.Order, c.Primary
	if o.Source == nil {
		p.Refused = "no source cluster was specified"
		return
	}
	if o.Source.Invalid != nil && !(o.Hold && len(o.Source.Addresses) == 0 && o.Source.HasValidName) {
		p.Refused = o.Source.Invalid.Error()
		return
	}
	if p.Refused = o.Source.Own; p.Refused != "" {
		return
	}
	name := o.Source.Cluster
	switch {
	case c.HasGroup:
		p.Refused = "a DCF cluster elects its own leader and cannot follow another cluster"
	case c.SharesData && c.againstTurn(o) != "":
		p.Refused = c.againstTurn(o)
	case c.SharesData && c.Source == nil:
		p.Steps = []string{
			fmt.Sprintf("%s checks the servers of %s: they must hold this database, and none may accept writes", lead, name),
			"all other members stop their servers",
			fmt.Sprintf("%s shuts its server down cleanly; this cluster accepts no writes from then on", lead),
			"all servers are restarted as a standby cluster",
		}
		p.Risk = "neither cluster can accept writes until " + name + " is promoted"
	case o.Hold:
		p.planHold(c)
	case c.Source != nil && c.Source.Rival != "" && !o.Force:
		p.refuse("this cluster has been superseded; following %s would discard the writes that exist only here; use force to accept that", name)
	case c.Source != nil && c.Source.held():
		p.Steps = []string{fmt.Sprintf("the main standby connects to %v, which is cluster %s", o.Source.Addresses, name)}
		p.Risk = "WAL of this cluster that " + name + " lacks is discarded"
	case c.Source != nil:
		p.Steps = []string{fmt.Sprintf("the main standby connects to %v, which is cluster %s, instead of %v", o.Source.Addresses, name, c.Source.Addresses)}
		p.Risk = "members with WAL that " + name + " lacks are rewound or copied"
	case !c.Locked && !o.Force:
		p.Refused = "there is no primary to stop"
	case !c.Locked:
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
	if !c.OutlastsLease {
		return ""
	}
	return fmt.Sprintf("; %s may accept writes until its manager sees this change", c.Holder)
}

// planHold builds the plan for a request that stops all writes but names no cluster to follow.
func (p *Plan) planHold(c *Cluster) {
	switch lead := c.Primary; {
	case c.Source != nil && c.Source.held():
		p.Refused = "this cluster already follows no other cluster and accepts no writes"
	case c.Source != nil:
		p.Steps = []string{"the main standby detaches from " + c.Source.Cluster + "; no server accepts writes"}
	case !c.Locked && mayStillWrite(c) != "" && !p.Order.Force:
		p.Refused = "there is no primary to stop" + mayStillWrite(c)
	case !c.Locked:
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

// PromoteCluster plans the promotion of a standby cluster.
func (p *Plan) PromoteCluster(c *Cluster, w Promotion) {
	o := &p.Order
	r := c.Source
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
	case w.Rejected != "":
		p.Refused = w.Rejected
		return
	}
	p.Target = r.Main
	if w.Need > w.Has && !o.Force {
		p.Steps = append(p.Steps, fmt.Sprintf("%s waits until it has all WAL up to %s, for at most %v", r.Main, w.Need, c.SwitchoverLimit))
	}
	if c.SharesData {
		p.Steps = append(p.Steps,
			fmt.Sprintf("%s checks the servers of %s once more", r.Main, r.Cluster),
			"all servers are stopped, and this cluster stops following the other",
			"the servers are restarted as a primary cluster; if a storage array replicates the WAL, the local volume must be writable by then")
	} else {
		p.Steps = append(p.Steps,
			fmt.Sprintf("%s checks the servers of %s once more, and fetches any missing WAL from a standby there", r.Main, r.Cluster),
			fmt.Sprintf("%s acquires the leader lock for term %d, and in the same step this cluster stops following the other", r.Main, c.Term+1),
			fmt.Sprintf("%s is promoted; the other members follow it", r.Main))
	}
	switch {
	case w.GaveUp:
		p.Risk = fmt.Sprintf("%s has the WAL of %s: writes that this cluster acknowledged after the other was promoted are lost", r.Main, r.Cluster)
	case !w.Lossless:
		p.Risk = fmt.Sprintf("writes that %s acknowledged and %s has not received are lost: %s", r.Cluster, r.Main, w.Loss)
	}
	if r.Rival != "" && !w.GaveUp {
		p.risk("%s was promoted to replace this cluster: its writes since then are lost, and it stops when it detects this promotion", r.Cluster)
	}
	if o.Force && !o.SourceStopped {
		p.risk("if a server of %s accepts writes, the two clusters will diverge, and the writes of one of them will be lost", r.Cluster)
	}
}

// Partner plans setting or removing the partner.
func (p *Plan) Partner(c *Cluster) {
	src := p.Order.Source
	switch {
	case src == nil && c.Partner == nil:
		p.Refused = "the cluster has no partner"
	case src == nil:
		p.Steps = []string{fmt.Sprintf("stop checking whether %s has been promoted", c.Partner.Cluster)}
		p.Risk = "if " + c.Partner.Cluster + " is promoted while this cluster is running, the two clusters will diverge without an alarm"
	case src.Invalid != nil:
		p.Refused = src.Invalid.Error()
	case src.Own != "":
		p.Refused = src.Own
	case c.HasGroup:
		p.Refused = "a DCF cluster elects its own primary, regardless of any partner"
	case c.Source != nil:
		p.refuse("this is the standby cluster of %s, which is its partner", c.Source.Cluster)
	case c.SharesData:
		p.Steps = []string{fmt.Sprintf("once all servers of this cluster are stopped, none is started while a server of %s accepts writes", src.Cluster)}
	default:
		p.Steps = []string{fmt.Sprintf("the primary and each election winner check whether a server of %s was promoted to replace this cluster; if so, no server here accepts writes", src.Cluster)}
	}
}

// againstTurn checks the cluster's stored records and returns the reason, if any, why a cluster on
// shared storage cannot become a standby cluster.
func (c *Cluster) againstTurn(o *Order) string {
	switch {
	case !slices.ContainsFunc(c.Members, func(m Member) bool { return m.CanFollow }):
		return "the members of this cluster use shared storage, which has its own replication; they cannot follow another cluster"
	case o.Hold:
		return "servers on shared storage read WAL from the source in their configuration files, so they cannot run without a source"
	case o.Replace:
		return "the managers do not copy shared storage: copy it first, and start them with Config.Source"
	case c.Source != nil:
		return ""
	case !c.Locked:
		return "there is no primary to stop"
	case c.CannotFollow != "":
		return CannotHalt(c.CannotFollow)
	}
	return ""
}

// CannotHalt explains why a member keeps a cluster on shared storage from following another.
func CannotHalt(name string) string {
	return fmt.Sprintf("the manager of %s is not running, is an older release, or has a server that is not configured for a second cluster, so it could turn this back into a primary cluster", name)
}
