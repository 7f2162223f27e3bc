// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"slices"

	"github.com/gausskit/gausskit/ha"
)

// checkShadow checks one decision against the shadow mode rules S1 to S3.
func checkShadow(in *ha.Input, d *ha.Decision) error {
	c, told := in.View.Cluster, false // told is true if the note from the previous run records a takeover
	if c == nil {
		c, told = &ha.Cluster{}, in.Self.Note.TakenOver
	}
	ordered := c.TakeOverRev != 0 && c.Reign.Term == 0
	begins := ordered && c.TakeOver.Primary == in.Self.Name
	observesOnly := d.To == ha.StateShadow || (d.From == ha.StateShadow && d.To != ha.StateStarting) ||
		(in.Self.Shadow && !told && d.From == ha.StateStarting && (c.TakeOverRev == 0 || (ordered && !begins)))
	for i := range d.Actions {
		a := &d.Actions[i]
		switch {
		case observesOnly:
			if l := a.Kind.Lane(); l == ha.LaneEngine || l == ha.LaneStop {
				return fmt.Errorf("S1: action %v is issued while another HA tool is in control", a.Kind)
			}
			k := ha.KeysOf(in.Self.Cluster)
			own := []string{k.State() + "sessions/", k.State() + "members/", k.State() + "shadows/"}
			for _, op := range a.Txn.Then {
				if !slices.ContainsFunc(own, func(dir string) bool { return op.Key == dir+string(in.Self.Name) }) {
					return fmt.Errorf("S1: %v changes %s while another HA tool is in control", a.Kind, op.Key)
				}
			}
		case begins && a.Kind == ha.ActStop && d.Machine.Taking == 0 && d.From == ha.StateStarting:
			return fmt.Errorf("S2: during a take-over, the manager stops its server before it is able to begin the first term")
		case begins && (a.Kind == ha.ActAcquire || (d.From == ha.StateStarting && adoptsLists(a))):
			if err := checkBegin(in, a, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// adoptsLists reports whether an action begins a term on shared storage.
func adoptsLists(a *ha.Action) bool {
	_, found := put(a, "/state/reign")
	return found && a.Kind == ha.ActResources
}

// checkBegin checks the transaction that starts the first term after shadow mode. It must fail if
// the takeover request or another member's confirmation has changed.
func checkBegin(in *ha.Input, a *ha.Action, c *ha.Cluster) error {
	if o := &in.View.Obs; !in.View.ObsKnown || !o.Writable || in.View.ObsBegan < in.Machine.Since {
		return fmt.Errorf("S3: the take-over begins without a recent observation that the server accepts writes: %+v", o)
	}
	if k := in.View.Obs.Sync.K; k > 0 {
		op, _ := put(a, "/state/sync")
		rules := decode[[]ha.SyncRule](op)
		if len(rules) != 1 || rules[0].Primary != in.Self.Name || (rules[0].K != k && rules[0].K != 0) {
			return fmt.Errorf("S3: the take-over begins with the synchronous set %v, but the recorded set is %v", in.View.Obs.Sync, rules)
		}
	}
	if rev, ok := cond(a, "/state/takeover"); !ok || rev != c.TakeOverRev {
		return fmt.Errorf("S2: the take-over does not check that the operator's request is unchanged")
	}
	for i := range c.Members {
		m := &c.Members[i]
		if m.Name == in.Self.Name {
			continue
		}
		if rev, ok := cond(a, "/members/"+string(m.Name)); !ok || rev != m.StatusRev {
			return fmt.Errorf("S3: the take-over does not check that the status of %s is unchanged", m.Name)
		}
		rev, ok := cond(a, "/shadows/"+string(m.Name))
		if !ok || rev != m.ShadowRev || (m.SessionRev != 0 && (m.Shadow.Saw != c.TakeOver.ID || m.Shadow.Writes)) {
			return fmt.Errorf("S3: the take-over begins although %s has not checked its server since the request: %+v", m.Name, m.Shadow)
		}
		if m.SessionRev != 0 && m.Status.Instance == m.Session.Instance && m.Status.Writable {
			return fmt.Errorf("S3: the take-over begins while the server of %s accepts writes", m.Name)
		}
	}
	return nil
}
