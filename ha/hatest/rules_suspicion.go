// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"math"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// checkSuspicion checks when a standby reports the primary as failed. It measures how long the
// primary has been silent from the standby's own timestamps.
//
// While the primary's manager is running, the standby must first receive no WAL for SuspectAfter,
// or for half that time if the primary's host has refused a connection (rule V1). After an
// additional HangLimit, it must report the failure as soon as possible (V2). While the primary
// restarts, the standby must wait as long as the primary's manager requests (N6). A primary that
// responds with a rejection is considered alive (N7).
func checkSuspicion(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	m := &d.Machine
	o := &in.View.Obs
	r := &c.Reign
	holder := c.Member(r.Holder)
	fresh := in.View.ObsKnown && in.View.ObsBegan >= m.ObsAfter && m.Flights[ha.LaneEngine].ID == 0 && m.Flights[ha.LaneStop].ID == 0
	if !r.Quorum || r.Released || !r.Promoted || r.Holder == in.Self.Name || holder == nil || !fresh ||
		d.From != ha.StateStandby || d.To != ha.StateStandby || holder.Status.Suspect == r.Term || c.RequestRev != 0 {
		return nil
	}
	set := c.Settings.WithDefaults()
	silent, most := in.View.ObsBegan.Sub(m.Heard), set.SuspectAfter+allowedDelay(c, in.View.Wall)
	if set.AskPrimary {
		most += set.HangLimit
	}
	shortest := set.SuspectAfter
	if m.PortClosed > m.Heard && !o.Streaming {
		shortest /= 2
	}
	least := shortest
	switch s := &holder.Status; { // allow extra time if the primary's manager may be restarting the server
	case !holder.Alive() || s.Instance != r.Instance || s.State != ha.StatePrimary:
	case s.Restarting || (!s.Running && s.WaitFor == 0):
		most += max(set.RestartLimit, ha.DefaultRestartLimit)
	case s.WaitFor > 0:
		least = set.SuspectAfter + min(s.WaitFor, max(set.RestartLimit, 0))
		most += s.WaitFor + set.SuspectAfter/2
	}
	reportsHealthy := holder.Alive() && holder.Status.Instance == r.Instance && holder.Status.Writable
	if firstStream := o.Timeline != 0 && o.Timeline < r.Timeline && m.Sign < m.Since; firstStream && reportsHealthy {
		most += set.TTL // for its login among the new primary's clients
	}
	refused := refusedFor(in, d, holder, &set)
	told, tells := m.Published.Suspect == r.Term, false
	for i := range d.Actions {
		if a := &d.Actions[i]; a.Kind == ha.ActPublish {
			op, _ := put(a, "/members/"+string(in.Self.Name))
			tells = true
			told = voteIn(op).Suspect == r.Term
			if told && silent < shortest {
				return fmt.Errorf("V1: the standby suspects that %s has failed after only %v without a response", r.Holder, silent)
			}
			if told && refused < shortest {
				return fmt.Errorf("N7: the standby suspects that %s has failed, although that server responded with a rejection only %v earlier", r.Holder, refused)
			}
			if told && silent < least {
				return fmt.Errorf("N6: the standby suspects that %s has failed after %v without a response, although that server is restarting and should be given %v",
					r.Holder, silent, least)
			}
		}
	}
	judges := o.Data == ha.DataPresent && o.Answers && !o.Writable && !hasNoVote(in, c)
	free := m.Flights[ha.LaneStore].ID == 0 && m.StoreAt <= in.Now && m.SessionRev != 0 && m.Lease != 0 && m.Loaded
	if judges && (tells || free) && !told && min(silent, refused) > most {
		return fmt.Errorf("V2: the standby still does not suspect that %s has failed after %v without a response", r.Holder, silent)
	}
	return nil
}

// allowedDelay returns how long the default failover limit may delay a suspicion.
func allowedDelay(c *ha.Cluster, wall int64) time.Duration {
	recent := 0
	for _, f := range c.Failovers {
		if f.Automatic && time.Duration(wall-f.Wall).Abs() < c.Settings.WithDefaults().FailoverWindow {
			recent++
		}
	}
	switch {
	case c.Settings.FailoverLimit != 0, recent < ha.DefaultFailoverLimit:
		return 0
	case recent == ha.DefaultFailoverLimit:
		return 4 * time.Second
	}
	return 8 * time.Second
}

// refusedFor returns how long ago the primary last rejected this standby, as of the standby's
// latest observation. A rejection shows that the primary is alive, but only if its manager reports
// it as writable and healthy. Rejections extend the wait by at most HangLimit after the last WAL,
// unless this standby's own server would also reject the other members.
func refusedFor(in *ha.Input, d *ha.Decision, holder *ha.Member, set *ha.Settings) time.Duration {
	m := &d.Machine
	r := &in.View.Cluster.Reign
	s := &holder.Status
	serves := holder.Alive() && s.Instance == r.Instance && s.State == ha.StatePrimary && s.Writable && s.Health.Lost == "" && s.Health.Unfit == ""
	if set.AskPrimary || m.SeenTerm != r.Term || !serves {
		return math.MaxInt64
	}
	if m.Shared {
		return in.View.ObsBegan.Sub(m.Seen)
	}
	return in.View.ObsBegan.Sub(min(m.Seen, m.Heard.Add(set.HangLimit)))
}
