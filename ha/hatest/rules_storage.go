// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
)

// checkStorage checks one decision of a node on shared storage.
func checkStorage(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	if c.Settings.Arbitration != ha.ArbitrationStorage || c.SettingsRev == 0 {
		return nil
	}
	for i := range d.Actions {
		a := &d.Actions[i]
		var err error
		switch a.Kind {
		case ha.ActAcquire, ha.ActSetSync, ha.ActFollow, ha.ActDetach, ha.ActRejoin, ha.ActInit, ha.ActSyncRules:
			err = fmt.Errorf("M0: the action does not apply to shared storage, where the database lock selects the primary")
		case ha.ActPromote:
			if q := &c.Request; c.RequestRev == 0 || q.Kind != ha.RequestSwitchover || q.To != in.Self.Name {
				err = fmt.Errorf("M0: a switchover to %s begins without an operator's request", in.Self.Name)
			}
		case ha.ActKick:
			err = checkKick(a, c)
		case ha.ActStart:
			if err = checkPlace(in, d, c); err == nil && a.Following != (c.FollowingRev != 0) {
				err = fmt.Errorf("F8: %s is started in the wrong cluster run mode", in.Self.Name)
			}
			if s := in.View.Obs.Storage; err == nil && !a.Following && s != nil && s.Follows && !c.Reign.Main {
				err = fmt.Errorf("F8: %s is started in primary cluster mode on storage that another tool configured as a standby", in.Self.Name)
			}
		case ha.ActResources, ha.ActReign:
			err = checkLists(in, d, a, c)
		}
		if err != nil {
			return fmt.Errorf("%w (%v)", err, a.Kind)
		}
	}
	return nil
}

// checkKick checks that a node never fences its own host, and fences another host only after
// marking it for fencing in the store. While a host is marked, it is not reported as the owner of
// any lock.
func checkKick(a *ha.Action, c *ha.Cluster) error {
	x := c.DMS.Instance(uint32(a.Host) + ha.DMSOffset)
	if x == nil || x.Name != a.To || !x.Fencing {
		return fmt.Errorf("M2: the host of %s is fenced before the decision is recorded: %+v", a.To, x)
	}
	return nil
}

// checkPlace checks that a server is started only if it has its own entry in the instance list, its
// node has a valid session, and the server was observed to be stopped.
func checkPlace(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	x := c.DMS.Of(in.Self.Name)
	switch {
	case x == nil || x.Fencing || (x.Since != in.Machine.Storage.Mine && !signedIn(in)):
		return fmt.Errorf("M5: %s is started without its own entry in the member list: %+v", in.Self.Name, x)
	case d.Machine.Storage.Mine != 0:
		return fmt.Errorf("M5: %s is started with a member list entry that the next start could reuse", in.Self.Name)
	case !observationIsCurrent(in, d) || in.View.Obs.Running || (!in.Machine.Stopped && !stopped(in)):
		return fmt.Errorf("M5: %s is started without having been observed as stopped", in.Self.Name)
	case d.Machine.Lease == 0 || in.Now >= d.Machine.Deadline():
		return fmt.Errorf("M5: %s is started although its lease may have expired", in.Self.Name)
	}
	return nil
}

func signedIn(in *ha.Input) bool { return ended(in, ha.ActResources) }
func stopped(in *ha.Input) bool  { return ended(in, ha.ActStop) }

func ended(in *ha.Input, k ha.ActionKind) bool {
	for i := range in.Outcomes {
		if in.Outcomes[i].Kind == k && in.Outcomes[i].Result == ha.ResultDone {
			return true
		}
	}
	return false
}

// checkLists checks that the instance lists are written only if they are unchanged since they were
// read, and that a member's entry and locks are not removed while its server may still be active.
func checkLists(in *ha.Input, d *ha.Decision, a *ha.Action, c *ha.Cluster) error {
	if rev, ok := cond(a, "/resources/"+ha.ResourceDMS); !ok || rev != c.DMSRev {
		return fmt.Errorf("M3: the transaction does not check that the member list is unchanged since it was read")
	}
	next := c.DMS
	if op, ok := put(a, "/resources/"+ha.ResourceDMS); ok {
		next = decode[ha.Resource](op)
	}
	if c.DMSRev == 0 && len(next.Instances) > 0 {
		return fmt.Errorf("M3: the transaction checks only that no member list exists, so it would miss a list that was created and deleted in between")
	}
	if x, was := next.Of(in.Self.Name), c.DMS.Of(in.Self.Name); x != nil && (was == nil || *x != *was) &&
		x.Member && x.Status == ha.ResourceOffline && x != next.Holder(ha.LockReformer) {
		return fmt.Errorf("M6: every reform waits for %s, which is still starting", x.Name)
	}
	for i := range c.DMS.Instances {
		if x := &c.DMS.Instances[i]; next.Instance(x.ID) == nil {
			if err := checkDropped(in, d, a, c, x); err != nil {
				return err
			}
		}
	}
	if err := checkVersion(&c.DMS, &next); err != nil {
		return err
	}
	return checkOwner(in, a, c, &next)
}

// checkDropped checks the removal of a member from the instance list. A node may remove its own
// member after observing that the server has stopped. Any other node needs proof that the host was
// marked and then fenced, and must have seen no activity from the member since.
func checkDropped(in *ha.Input, d *ha.Decision, a *ha.Action, c *ha.Cluster, x *ha.ResourceInstance) error {
	if x.Name == in.Self.Name {
		if !observationIsCurrent(in, d) || in.View.Obs.Running || (!in.Machine.Stopped && !stopped(in)) {
			return fmt.Errorf("M1: %s is removed from the member list without having been observed as stopped", x.Name)
		}
		return nil
	}
	if !x.Fencing || d.Machine.Storage.Proof != x.Since {
		return fmt.Errorf("M1: %s is removed from the member list without proof that it was fenced after being marked for fencing", x.Name)
	}
	var session dcs.Revision // a running manager that cannot use its instance starts no server
	if m := c.Member(x.Name); m != nil && !m.Status.Running && (m.Status.State == ha.StateFenced || m.Status.Data == ha.DataNone) {
		session = m.SessionRev
	}
	if rev, ok := cond(a, "/sessions/"+string(x.Name)); !ok || rev != session {
		return fmt.Errorf("M1: %s is removed from the member list without checking whether its manager has returned", x.Name)
	}
	return nil
}

// checkVersion checks that no two lists have the same version.
func checkVersion(old, next *ha.Resource) error {
	same := len(old.Instances) == len(next.Instances)
	for i := 0; same && i < len(old.Instances); i++ {
		same = old.Instances[i] == next.Instances[i]
	}
	if (same && next.Version != old.Version) || (!same && next.Version <= old.Version) {
		return fmt.Errorf("M3: invalid change of the member list's version from %d to %d", old.Version, next.Version)
	}
	return nil
}

// checkOwner checks that a member takes the lock only for itself, only while the lock is free, and
// only while its server is in the instance list. The same transaction must begin the member's term.
// Only the lock's owner may be recorded as the holder of a term.
func checkOwner(in *ha.Input, a *ha.Action, c *ha.Cluster, next *ha.Resource) error {
	was, is := c.DMS.Holder(ha.LockReformer), next.Holder(ha.LockReformer)
	op, reigns := put(a, "/state/reign")
	r := decode[ha.Reign](op)
	switch {
	case is != nil && (was == nil || was.ID != is.ID):
		if was != nil && next.Instance(was.ID) != nil {
			return fmt.Errorf("M4: the lock is taken from %s, which is still in the member list", was.Name)
		}
		requested := c.RequestRev != 0 && c.Request.Kind == ha.RequestFailover && c.Request.To == is.Name
		paused := c.PauseRev != 0 && !c.Pause.Starting && !requested
		if is.Name != in.Self.Name || is.Fencing || is.Status != ha.ResourceOnline || paused {
			return fmt.Errorf("M4: the lock is given to the ineligible member %s: %+v", is.Name, is)
		}
		if !reigns || r.Holder != is.Name || r.Term != c.Reign.Term+1 {
			return fmt.Errorf("M4: the lock is given to %s without beginning a new term: %+v", is.Name, r)
		}
	case reigns && !r.Released && (is == nil || is.Name != r.Holder):
		return fmt.Errorf("M4: a term is recorded for %s, which does not hold the lock", r.Holder)
	}
	return nil
}

// checkAllHalted checks that a shared-storage cluster switches between the primary and standby
// roles only while all its servers are stopped.
func checkAllHalted(in *ha.Input, a *ha.Action, c *ha.Cluster) error {
	if op, ok := put(a, "/resources/"+ha.ResourceDMS); !ok || len(decode[ha.Resource](op).Instances) > 0 {
		return fmt.Errorf("F8: the cluster switches between primary and standby while its member list is not empty")
	}
	for i := range c.Members {
		m := &c.Members[i]
		if m.Name == in.Self.Name || c.FollowingRev != 0 {
			continue // in a standby cluster, a server that starts late cannot start in primary mode
		}
		if rev, ok := cond(a, "/members/"+string(m.Name)); !ok || rev != m.StatusRev || (m.Known && m.Status.Halted != c.Request.ID) {
			return fmt.Errorf("F8: the cluster starts following another cluster before %s has reported that its servers are stopped", m.Name)
		}
	}
	return nil
}
