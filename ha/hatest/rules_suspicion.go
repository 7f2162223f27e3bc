// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"math"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// checkSuspicion checks V1, V2, N6 and N7 on one decision of a standby, based on the silence that the
// standby itself has recorded.
//
// V1: the standby suspects a holder with a running node only after SuspectAfter without WAL, or
// after half of that if the holder's host has since refused a connection. V2: after a further
// HangLimit without WAL, it reports its suspicion as soon as it can. N6: during a restart of the
// holder's server, the standby waits exactly as long as the holder's node requests. N7: a server
// that has rejected the member is alive.
func checkSuspicion(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
	m, o, r := &d.Machine, &in.View.Obs, &c.Reign
	holder := c.Member(r.Holder)
	fresh := in.View.ObsKnown && in.View.ObsBegan >= m.ObsAfter && m.Flights[ha.LaneEngine].ID == 0 && m.Flights[ha.LaneStop].ID == 0
	if !r.Quorum || r.Released || !r.Promoted || r.Holder == in.Self.Name || holder == nil || !fresh ||
		d.From != ha.StateStandby || d.To != ha.StateStandby || holder.Status.Suspect == r.Term || c.RequestRev != 0 {
		return nil
	}
	set := c.Settings.WithDefaults()
	silent, most := in.View.ObsBegan.Sub(m.Heard), set.SuspectAfter
	if set.AskPrimary {
		most += set.HangLimit
	}
	shortest := set.SuspectAfter
	if m.PortClosed > m.Heard && !o.Streaming {
		shortest /= 2
	}
	least := shortest
	switch s := &holder.Status; { // the primary's node knows of the failure, and may restart the server
	case !holder.Alive() || s.Instance != r.Instance || s.State != ha.StatePrimary:
	case s.Restarting || (!s.Running && s.WaitFor == 0):
		most += max(set.RestartLimit, ha.DefaultRestartLimit)
	case s.WaitFor > 0:
		least = set.SuspectAfter + min(s.WaitFor, max(set.RestartLimit, 0))
		most += s.WaitFor + set.SuspectAfter/2
	}
	refused := refusedFor(in, d, holder, &set)
	told, tells := m.Published.Suspect == r.Term, false
	for i := range d.Actions {
		if a := &d.Actions[i]; a.Kind == ha.ActPublish {
			op, _ := put(a, "/members/"+string(in.Self.Name))
			tells = true
			told = decode[ha.MemberStatus](op).Suspect == r.Term
			if told && silent < shortest {
				return fmt.Errorf("V1: the standby suspects that %s has failed after only %v without a response", r.Holder, silent)
			}
			if told && refused < shortest {
				return fmt.Errorf("N7: the standby suspects that %s has failed, although that server responded with a rejection only %v earlier", r.Holder, refused)
			}
			if told && silent < least {
				return fmt.Errorf("N6: the standby suspects that %s has failed after %v without a response, although that server is restarting and should be given %v", r.Holder, silent, least)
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

// refusedFor returns the time from when the holder's server last rejected a member until that
// member's latest observation. A rejection counts only while the holder's manager reports a
// writable server and no probe disagrees. It counts for at most HangLimit after the last WAL,
// unless the member's own server would reject the others too.
func refusedFor(in *ha.Input, d *ha.Decision, holder *ha.Member, set *ha.Settings) time.Duration {
	m, r, s := &d.Machine, &in.View.Cluster.Reign, &holder.Status
	serves := holder.Alive() && s.Instance == r.Instance && s.State == ha.StatePrimary && s.Writable && s.Health.Lost == "" && s.Health.Unfit == ""
	if set.AskPrimary || m.SeenTerm != r.Term || !serves {
		return math.MaxInt64
	}
	if m.Shared {
		return in.View.ObsBegan.Sub(m.Seen)
	}
	return in.View.ObsBegan.Sub(min(m.Seen, m.Heard.Add(set.HangLimit)))
}
