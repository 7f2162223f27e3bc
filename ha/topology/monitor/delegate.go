// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package monitor

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/recovery"
)

// This file handles clusters that gausskit members manage. Requests for such a cluster are
// forwarded to its managers.

// targetSeparator appends a plan's target to its state, which does not cover the WAL positions that decide the target.
const targetSeparator = "@"

// confirmed returns the request with the target of the delegated plan that the operator has seen, if any.
func (cmd command) confirmed() recovery.Request {
	r := cmd.Request
	_, target, _ := strings.Cut(cmd.State, targetSeparator)
	r.To = cmp.Or(r.To, target)
	return r
}

// planDelegated returns the managers' plan for a request, both as a recovery.Plan and as an ha.Plan.
func (c *cluster) planDelegated(ctx context.Context, admin *ha.Admin, r recovery.Request) (recovery.Plan, ha.Plan, error) {
	p := recovery.Plan{Request: r}
	kind, ok := map[recovery.Operation]ha.OrderKind{
		recovery.Failover: ha.OrderFailover, recovery.Switchover: ha.OrderSwitchover, recovery.Rebuild: ha.OrderReinit,
	}[r.Operation]
	if !ok {
		p.Refusal = fmt.Sprintf("gausskit members run this cluster and need no %s; they accept switchover, failover and rebuild", r.Operation)
		return p, ha.Plan{}, nil
	}
	status, err := admin.Status(ctx)
	if err != nil {
		return p, ha.Plan{}, err
	}
	c.mu.Lock()
	snapshot := c.rec.Snapshot
	c.mu.Unlock()
	names, addresses := map[string]ha.MemberID{}, map[ha.MemberID]string{}
	for _, report := range status.Members {
		address, _ := topology.ParseAddress(report.Status.Address, 0) // empty for a member without a server
		if m := snapshot.Member(address); m != nil {
			names[m.Address] = report.Name
			names[address] = report.Name
			addresses[report.Name] = m.Address
		}
	}
	for _, address := range []string{r.Member, r.To} {
		if address != "" && names[address] == "" {
			p.Refusal = fmt.Sprintf("%s is not a member of the gausskit cluster %s", address, admin.Cluster())
		}
	}
	if len(addresses) == 0 {
		p.Refusal = fmt.Sprintf("the gausskit cluster %s has none of this cluster's servers", admin.Cluster())
	}
	if p.Refusal != "" {
		return p, ha.Plan{}, nil
	}
	theirs, err := admin.Plan(ctx, ha.Order{Kind: kind, To: names[r.To], Member: names[r.Member], Force: r.Force, Reason: r.Reason})
	if err != nil {
		return p, theirs, err
	}
	p.Primary = addresses[theirs.Primary]
	p.Target = addresses[theirs.Target]
	p.Refusal = theirs.Refused
	p.State = theirs.State
	if kind != ha.OrderReinit && p.Target != "" {
		p.State += targetSeparator + p.Target
	}
	if theirs.Risk != "" {
		p.Risks = []string{theirs.Risk}
	}
	if p.Refusal == "" {
		// The risks of a switchover concern open transactions, slots and settings, but no commit.
		p.NoLoss = r.Operation == recovery.Switchover || (theirs.Risk == "" && r.Operation != recovery.Failover)
		text := "ask the gausskit members: " + cmp.Or(strings.Join(theirs.Steps, "; "), string(r.Operation))
		p.Steps = []recovery.Step{{Action: recovery.ActDelegate, Text: text}}
	}
	return p, theirs, nil
}

func (c *cluster) delegate(ctx context.Context, actor string, r recovery.Request) error {
	admin := c.m.cfg.Admins[c.name]
	if admin == nil {
		return fmt.Errorf("this monitor instance has no access to the store of cluster %s", c.name)
	}
	p, theirs, err := c.planDelegated(ctx, admin, r)
	if err != nil {
		return err
	} else if p.Refusal != "" {
		return fmt.Errorf("%w: %s", ErrRefused, p.Refusal)
	}
	_, err = admin.As(actor).Apply(ctx, theirs)
	return err
}
