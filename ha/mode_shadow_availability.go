// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/internal/display"
	"github.com/gausskit/gausskit/internal/message/readiness"
)

// A take-over makes writes depend on the store and on the new settings. This file finds the hosts whose loss would
// then stop writes, so that the operator learns of them while the other HA tool can still be kept.

// StoreHosts describes the hosts that a member's store depends on; see [Node.SetStoreHosts].
type StoreHosts struct {
	// Needed lists each host without which the member has no store, separated by commas.
	Needed string `json:"needed,omitempty"`
	// Own is the member's host, spelled as in Needed. It is empty if no part of the store runs there.
	Own string `json:"own,omitempty"`
	// Fences is true if the member would keep a store of two voters running, by fencing the other host.
	Fences bool `json:"fences,omitempty"`
	// Advice says how to make the store independent of the hosts in Needed.
	Advice string `json:"advice,omitempty"`
}

// SetStoreHosts reports where the store runs. A take-over then needs [TakeOverSpec].Force if the loss of one of those
// hosts would stop writes. With Config.EmbeddedStore, it also needs Force while the primary's manager reports no Own.
// A program that never calls SetStoreHosts needs Force only with two members and no third voter. The report has no effect outside shadow mode. Package ha/member calls it for every store.
//
// SetStoreHosts never blocks, and repeating a call has no effect.
func (n *Node) SetStoreHosts(hosts StoreHosts) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if hosts != n.mu.storeHosts {
		n.mu.storeHosts = hosts
		n.signalReport()
	}
}

// storeHosts returns what the program has reported with SetStoreHosts.
func (n *Node) storeHosts() StoreHosts {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.storeHosts
}

// reportDependencies adds to the record what writes depend on now, and what they would depend on after a take-over.
func (d shadowArbiter) reportDependencies(r *ShadowRecord) {
	r.Store = d.in.View.StoreHosts
	r.Durability, r.FailSafe = d.in.Self.Defaults.Durability, d.in.Self.Defaults.FailSafe
	r.SyncK = max(d.in.View.Obs.Sync.K, d.in.View.Obs.UnnamedSyncK)
}

// sameDependencies compares the fields that reportDependencies sets.
func (r *ShadowRecord) sameDependencies(o *ShadowRecord) bool {
	return r.Store == o.Store && r.Durability == o.Durability && r.FailSafe == o.FailSafe && r.SyncK == o.SyncK
}

// hostLoss predicts what the loss of one host would do after a take-over.
type hostLoss struct {
	c          *Cluster
	lead       *Member
	durability Durability
	failSafe   bool
	source     string     // where the operator changes those settings
	confirmers []MemberID // the standbys that would confirm commits
}

func newHostLoss(c *Cluster, lead *Member, ordered *Settings) hostLoss {
	h := hostLoss{c: c, lead: lead, durability: lead.Shadow.Durability, failSafe: lead.Shadow.FailSafe}
	h.confirmers = c.namesOf(syncMembers{c: c, me: lead.Name, slow: true}.has)
	switch {
	case ordered != nil:
		h.durability, h.failSafe = ordered.Durability, ordered.FailSafe
		h.source = "in the request"
	case c.SettingsRev != 0:
		h.durability, h.failSafe = c.Settings.Durability, c.Settings.FailSafe
		h.source = `with "gausskit edit-config"`
	default: // edit-config would replace all of the file's settings
		h.source = "in the member files, and restart the managers"
	}
	return h
}

// planAvailability adds the risks of losing one host. It refuses a take-over that would stop writes in such a case,
// unless the request is forced.
func (p *Plan) planAvailability(c *Cluster, lead *Member) {
	if len(c.Members) == 1 && lead.Status.EmbeddedStore && lead.Shadow.Store.Needed == lead.Shadow.Store.Own {
		return // the store runs where the only server does
	}
	h := newHostLoss(c, lead, p.Order.Settings)
	p.planStoreLoss(h)
	p.planStandbyLoss(h)
	p.refuseObstacles()
	if p.Refused != "" {
		p.Refused += ". To accept the risk, force the take-over (TakeOverSpec.Force)"
	}
}

// lessAvailable adds a risk that needs the operator's consent.
func (p *Plan) lessAvailable(consequence, advice string) {
	p.risk("%s", consequence)
	if !p.Order.Force {
		p.block(ObstacleAvailability, "", "%s. To avoid that, %s", consequence, advice)
	}
}

func (p *Plan) planStoreLoss(h hostLoss) {
	store := h.lead.Shadow.Store
	if h.lead.Status.EmbeddedStore && store.Own == "" {
		p.planUnknownStore(h)
		return
	}
	var fatal, others []string
	for host := range strings.FieldsFuncSeq(store.Needed, func(r rune) bool { return r == ',' }) {
		lost := h.c.namesOf(func(m *Member) bool { return m.Shadow.Store.Own == host })
		name := "the host " + host
		if len(lost) > 0 {
			name = "the host of " + display.Names(lost)
		}
		switch {
		case len(lost) == len(h.c.Members): // no server would remain under the other tool either
		case h.isFenced(lost):
		case h.writesWithoutStore(lost):
			others = append(others, name)
		default:
			fatal = append(fatal, name)
		}
	}
	if len(others) > 0 {
		p.risk("no failover is possible without %s, which the store needs", strings.Join(others, " or "))
	}
	if len(fatal) > 0 {
		p.lessAvailable(fmt.Sprintf("after the take-over, losing %s stops writes until that host returns or an operator recovers the store, "+
			"because the store needs that host", strings.Join(fatal, " or ")), h.storeAdvice())
	}
}

// planUnknownStore is for an embedded store whose hosts are not reported. A program that was written for an earlier release
// never reports them, and keeps working unless it runs a pair.
func (p *Plan) planUnknownStore(h hostLoss) {
	consequence := fmt.Sprintf("the loss of one host may stop writes: the manager of %s has not reported the store's voters", h.lead.Name)
	voters := strings.Count(h.lead.Status.StoreVoters.All, ",") + 1
	isPair := len(h.c.Members) == 2 && voters < 3
	if h.lead.Shadow.Store == (StoreHosts{}) && !isPair {
		p.risk("%s", consequence)
		return
	}
	p.lessAvailable(consequence, cmp.Or(h.lead.Shadow.Store.Advice, "restart that manager with this release"))
}

// isFenced reports whether a remaining member would power off the lost host, and run the store alone.
func (h hostLoss) isFenced(lost []MemberID) bool {
	return len(lost) > 0 && h.c.has(func(m *Member) bool {
		return m.Alive() && m.Shadow.Store.Fences && deviceProblem(m) == "" && !slices.Contains(lost, m.Name)
	})
}

// deviceProblem returns why a member could not power off another member's host, or "".
func deviceProblem(m *Member) string {
	for _, code := range []AlarmCode{readiness.FenceBlocked, readiness.FenceDeviceFailing} {
		if w, raised := m.Status.Warnings.Get(code); raised {
			return w.Text
		}
	}
	return ""
}

func (h hostLoss) storeAdvice() string {
	if m := h.c.find(func(m *Member) bool { return m.Shadow.Store.Fences && deviceProblem(m) != "" }); m != nil {
		return fmt.Sprintf("fix the fence device (%s %s)", m.Name, deviceProblem(m))
	}
	if h.lead.Shadow.Store.Advice == "" {
		return "run the store on three hosts"
	}
	return h.lead.Shadow.Store.Advice
}

// writesWithoutStore reports whether the primary would continue without the store and the lost members. Neither a
// failover, nor Durability.Degrade, nor a reform of shared storage is possible then, and fail-safe mode needs all members.
func (h hostLoss) writesWithoutStore(lost []MemberID) bool {
	switch {
	case slices.Contains(lost, h.lead.Name):
		return false
	case h.lead.Shadow.Storage != nil:
		return len(lost) == 0
	case h.durability.Quorum:
		return h.confirmsWithout(lost...)
	}
	return h.failSafe && len(lost) == 0
}

// confirmsWithout reports whether enough standbys would remain to confirm commits.
func (h hostLoss) confirmsWithout(lost ...MemberID) bool {
	left := slices.DeleteFunc(slices.Clone(h.confirmers), func(m MemberID) bool { return slices.Contains(lost, m) })
	return len(left) >= h.durability.K
}

func (p *Plan) planStandbyLoss(h hostLoss) {
	if h.durability.Degrade != 0 || h.lead.Shadow.Storage != nil {
		return
	}
	needed := slices.DeleteFunc(slices.Clone(h.confirmers), func(m MemberID) bool {
		return h.confirmsWithout(m) || h.isAwaitedNow(m, p.Order.Manager)
	})
	if len(needed) > 0 {
		p.lessAvailable(fmt.Sprintf("after the take-over, losing the host of %s blocks commits until it returns, because durability.k is %d",
			strings.Join(display.Strings(needed), " or "), h.durability.K), "set durability.degrade "+h.source)
	}
}

// isAwaitedNow reports whether the loss of a standby already blocks commits under the other HA tool. OM never
// changes the synchronous set, whereas Patroni and CM reduce it as far as one standby.
func (h hostLoss) isAwaitedNow(standby MemberID, tool string) bool {
	now := &h.lead.Shadow
	switch {
	case now.SyncK == 0, now.SyncK > 1 && !strings.EqualFold(tool, "om"):
		return false
	case now.Sync.K > 0:
		return now.Sync.Has(standby) && len(now.Sync.Members) <= now.SyncK
	}
	direct := h.c.namesOf(func(m *Member) bool { return m != h.lead && m.Alive() && !m.Status.Tags.Cascade })
	return len(direct)+now.Strangers <= now.SyncK
}
