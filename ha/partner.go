// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Partner is, of a cluster that accepts writes, the other one of the two that can take
// each other's place. Its members look at the partner's servers, so that they learn when
// it has been promoted without their word. The partner of a standby cluster is the cluster
// that it follows; its promotion puts that on record as its partner.
type Partner struct {
	Source
	By   string `json:"by,omitempty"`
	Why  string `json:"why,omitempty"`
	Wall int64  `json:"wall,omitempty"` // Unix nanoseconds by the clock of who wrote it
}

// PartnerReport is, in a [ClusterStatus], the partner on record.
type PartnerReport struct {
	Partner
	// Status is what the primary saw of it last. Writable says that a server of the
	// partner accepts writes, Address which.
	Status SourceStatus `json:"status,omitzero"`
	// Newer says that this server was promoted in the place of this cluster: without a
	// pause the primary here stops.
	Newer bool `json:"newer,omitempty"`
}

func partnerReport(c *Cluster) *PartnerReport {
	if c.PartnerRev == 0 || c.FollowingRev != 0 {
		return nil
	}
	out := &PartnerReport{Partner: c.Partner}
	if m := c.Member(c.Grant.Holder); c.GrantRev != 0 && m != nil && m.Alive() {
		out.Status = m.Status.Source
		out.Newer = out.Status.Writable && out.Status.Timeline > c.ownTimelines()
	}
	return out
}

// ownTimelines is the newest timeline that a member of this cluster may have begun, or
// may be about to begin. A server on a later one was promoted by an order to another
// cluster, which leaves that many out; see clusterGap.
func (c *Cluster) ownTimelines() uint32 {
	return max(c.Identity.Timeline+uint32(c.Reign.Term), c.Reign.Timeline) + 1
}

// PartnerSpec says which cluster follows this one.
type PartnerSpec struct {
	// Partner is the other cluster; nil for none any more.
	Partner *Source
	Reason  string
}

// Order is the order that SetPartner gives, for [Admin.Plan].
func (s PartnerSpec) Order() Order {
	return Order{Kind: OrderPartner, Source: s.Partner, Reason: s.Reason}
}

// SetPartner puts on record which cluster follows this one, or that none does. With a
// partner on record a primary stops when it sees that the partner was promoted in its
// place, and nobody becomes primary then; see [Following]. [ClusterStatus].Partner shows
// it. A change of places keeps it up to date.
func (a *Admin) SetPartner(ctx context.Context, spec PartnerSpec) error {
	_, err := a.do(ctx, spec.Order())
	return err
}

// planPartner shows what a partner on record means.
func (p *Plan) planPartner(c *Cluster) {
	src := p.Order.Source
	switch {
	case src == nil && c.PartnerRev == 0:
		p.Refused = "the cluster has no partner on record"
	case src == nil:
		p.Steps = []string{fmt.Sprintf("nobody looks any more whether %s has been promoted", c.Partner.Cluster)}
		p.Risk = "if " + c.Partner.Cluster + " is promoted while this cluster works, there are two databases, and nobody is told"
	case src.Validate() != nil:
		p.Refused = src.Validate().Error()
	case c.ownAddress(src) != "":
		p.Refused = c.ownAddress(src)
	case c.Settings.Arbitration == ArbitrationDCF:
		p.Refused = "the database of this cluster decides who is primary, whatever its partner does"
	case c.FollowingRev != 0:
		p.Refused = fmt.Sprintf("this is the standby cluster of %s, which is its partner", c.Following.Cluster)
	case c.Settings.Arbitration == ArbitrationStorage:
		p.Steps = []string{fmt.Sprintf("when no server here runs any more, none is started while one of %s accepts writes", src.Cluster)}
	default:
		p.Steps = []string{fmt.Sprintf("the primary, and whoever is to be elected, look whether a server of %s was promoted in the place of this cluster; then nobody here accepts writes", src.Cluster)}
	}
}

// partnerOp writes the partner, or removes it.
func (p *Plan) partnerOp(k Keys, c *Cluster, by Issue) (dcs.Cond, dcs.Op) {
	cond := dcs.Cond{Key: k.partner(), Modified: c.PartnerRev}
	if p.Order.Source == nil {
		return cond, dcs.Op{Key: k.partner(), Delete: true}
	}
	return cond, dcs.Op{Key: k.partner(), Value: encode(Partner{Source: *p.Order.Source, By: by.Actor, Why: p.Order.Reason, Wall: by.Wall})}
}

// ownAddress says which address of another cluster is a member's of this one, "" for none.
func (c *Cluster) ownAddress(other *Source) string {
	for i := range c.Members {
		if m := &c.Members[i]; slices.Contains(other.Addresses, m.Status.Address) {
			return fmt.Sprintf("%s is %s, a member of this cluster", m.Status.Address, m.Name)
		}
	}
	return ""
}
