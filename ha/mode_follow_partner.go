// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha/dcs"
)

// Partner is the cluster that can take over from this writable cluster. The relationship is mutual.
// Members query the partner's servers to detect whether the partner was promoted without their
// knowledge. A standby cluster's partner is its source. When the standby cluster is promoted, the
// source is recorded as its partner.
type Partner struct {
	Source
	By   string `json:"by,omitempty"`
	Why  string `json:"why,omitempty"`
	Wall int64  `json:"wall,omitempty"` // Unix nanoseconds by the writer's clock
}

// PartnerReport describes the recorded partner, in a [ClusterStatus].
type PartnerReport struct {
	Partner
	// Status is the primary's last observation of the partner. Writable is true if one of the
	// partner's servers accepts writes, and Address identifies that server.
	Status SourceStatus `json:"status,omitzero"`
	// Newer is true if the reported server was promoted to replace this cluster. This cluster's
	// primary then stops, unless the cluster is paused.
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

// ownTimelines returns the highest timeline that a member of this cluster may have created, or may
// be about to create. A server on a later timeline must belong to another cluster, because
// promoting a standby cluster skips timelines; see lineage.ClusterGap.
func (c *Cluster) ownTimelines() uint32 {
	return max(c.Identity.Timeline+uint32(c.Reign.Term), c.Reign.Timeline) + 1
}

// PartnerSpec names the cluster that follows this one.
type PartnerSpec struct {
	// Partner is the other cluster; nil removes the partner.
	Partner *Source
	Reason  string
}

// Order returns the request that SetPartner submits, for use with [Admin.Plan].
func (s PartnerSpec) Order() Order {
	return Order{Kind: OrderPartner, Source: s.Partner, Reason: s.Reason}
}

// SetPartner sets or clears the partner, which is the standby cluster that replicates from this
// one. With a recorded partner, the primary stops when it sees that the partner was promoted to
// replace this cluster, and no other member becomes primary; see [Following].
// [ClusterStatus].Partner shows the record. A switchover between the two clusters keeps the record
// up to date.
func (a *Admin) SetPartner(ctx context.Context, spec PartnerSpec) error {
	_, err := a.do(ctx, spec.Order())
	return err
}

// RevokeAccess withdraws replication access from a former partner cluster's servers at the given
// addresses. Within seconds, each member's [SlotKeeper] removes the resources that it set up for
// those servers. Recording a partner or a source restores their access.
func (a *Admin) RevokeAccess(ctx context.Context, addresses []string) error {
	if _, err := a.store.Commit(ctx, dcs.Txn{Then: []dcs.Op{{Key: a.keys.revoked(), Value: encode(addresses)}}}); err != nil {
		return fmt.Errorf("ha: cannot revoke access: %w", err)
	}
	return nil
}

// restoreAccess returns the write that undoes [Admin.RevokeAccess], if the request records a partner
// or a source.
func (p *Plan) restoreAccess(k Keys, c *Cluster) []dcs.Op {
	if o := &p.Order; c.RevokedRev == 0 || o.Source == nil || len(o.Source.Addresses) == 0 {
		return nil
	}
	return []dcs.Op{{Key: k.revoked(), Delete: true}}
}

// partnerOp returns the store operation that sets or removes the partner record, and its
// precondition.
func (p *Plan) partnerOp(k Keys, c *Cluster, by Issue) (dcs.Cond, dcs.Op) {
	cond := dcs.Cond{Key: k.partner(), Modified: c.PartnerRev}
	if p.Order.Source == nil {
		return cond, dcs.Op{Key: k.partner(), Delete: true}
	}
	return cond, dcs.Op{Key: k.partner(), Value: encode(Partner{Source: *p.Order.Source, By: by.Actor, Why: p.Order.Reason, Wall: by.Wall})}
}

// ownAddress returns a message if an address of the other cluster belongs to a member of this one,
// and "" otherwise.
func (c *Cluster) ownAddress(other *Source) string {
	for i := range c.Members {
		if m := &c.Members[i]; slices.Contains(other.Addresses, m.Status.Address) {
			return fmt.Sprintf("%s is %s, a member of this cluster", m.Status.Address, m.Name)
		}
	}
	return ""
}
