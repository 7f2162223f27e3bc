// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"context"
	"fmt"

	"github.com/gausskit/gausskit/ha/dcs"
)

// SettingsChange records one change of a running cluster's settings.
type SettingsChange struct {
	ID     int      `json:"id"` // sequence number, from 1
	By     string   `json:"by"`
	Why    string   `json:"why,omitempty"`
	Wall   int64    `json:"wall"` // Unix nanoseconds by the requester's clock
	Before Settings `json:"before"`
	After  Settings `json:"after"`
	Undoes int      `json:"undoes,omitempty"` // ID of the change that this one rolls back
}

// KeptChanges is the number of settings changes that the store keeps.
const KeptChanges = 16

// Changes returns the latest changes of the cluster's settings, at most [KeptChanges], oldest
// first.
func (a *Admin) Changes(ctx context.Context) ([]SettingsChange, error) {
	c, err := a.load(ctx)
	if err != nil {
		return nil, err
	}
	return c.Changes, nil
}

// RollBack restores the settings from before a change, which also undoes all later changes. The
// rollback is recorded as a new change. It is rejected if that change is no longer stored, or if
// the old settings are no longer valid.
func (a *Admin) RollBack(ctx context.Context, change int, why string) error {
	_, err := a.do(ctx, Order{Kind: OrderConfig, Undo: change, Reason: why})
	return err
}

// undo looks up the settings that a rollback restores.
func (p *Plan) undo(c *Cluster) {
	if p.Order.Undo == 0 || p.Order.Settings != nil {
		return
	}
	for i := range c.Changes {
		if ch := &c.Changes[i]; ch.ID == p.Order.Undo {
			before := ch.Before
			p.Order.Settings = &before
			p.Steps = []string{fmt.Sprintf("restore the settings from before change %d of %s", ch.ID, ch.By)}
			return
		}
	}
	p.Refused = fmt.Sprintf("change %d is not in the history", p.Order.Undo)
	if n := len(c.Changes); n > 0 {
		p.Refused += fmt.Sprintf("; the history has changes %d to %d", c.Changes[0].ID, c.Changes[n-1].ID)
	}
}

// changeOp appends a change to the stored list of settings changes.
func (p *Plan) changeOp(k Keys, c *Cluster, by Issue) (dcs.Cond, dcs.Op) {
	next := SettingsChange{
		ID: 1, By: by.Actor, Why: p.Order.Reason, Wall: by.Wall, Before: c.Settings, After: *p.Order.Settings, Undoes: p.Order.Undo,
	}
	if n := len(c.Changes); n > 0 {
		next.ID = c.Changes[n-1].ID + 1
	}
	all := append(append(make([]SettingsChange, 0, len(c.Changes)+1), c.Changes...), next)
	all = all[max(0, len(all)-KeptChanges):]
	return dcs.Cond{Key: k.changes(), Modified: c.ChangesRev}, dcs.Op{Key: k.changes(), Value: encode(all)}
}

func (p *Plan) planConfig(c *Cluster) {
	p.undo(c)
	if p.Refused != "" {
		return
	}
	if p.Order.Settings == nil {
		p.Refused = "the request contains no settings"
		return
	}
	if err := p.Order.Settings.Validate(); err != nil {
		p.Refused = err.Error()
		return
	}
	old, next := c.Settings.WithDefaults(), p.Order.Settings.WithDefaults()
	if old.Arbitration != next.Arbitration && c.Reign.Term != 0 {
		p.refuse("arbitration is %s, and cannot be changed once the cluster has a database", old.Arbitration)
		return
	}
	if next.FailSafe && !old.FailSafe && len(c.Members) > 1 {
		for i := range c.Members {
			if m := &c.Members[i]; m.Status.Peer == "" {
				p.refuse("failSafe: the manager of %s cannot be contacted by the other members, or is an older release that could no longer read the settings; configure an address for that manager, or upgrade it", m.Name)
				return
			}
		}
	}
	p.Steps = append(p.Steps, old.differences(next)...)
	switch {
	case next.Durability.K < old.Durability.K:
		p.Risk = "writes are acknowledged with fewer copies than before"
	case next.Durability.Degrade > 0 && old.Durability.Degrade == 0:
		p.Risk = "writes are acknowledged with fewer copies while standbys are missing, and eventually with none"
	}
	if c.degraded(old) && !c.degraded(next) {
		p.risk("only the primary has the writes since it degraded, and a failover within maxLag would now lose them; let a standby catch up first")
	}
	if next.Fencing < old.Fencing {
		p.risk("it is less certain that a former primary is fenced before another is promoted")
	}
}
