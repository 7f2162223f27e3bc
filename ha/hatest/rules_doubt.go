// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hatest

import (
	"fmt"
	"math"
	"time"

	"github.com/gausskit/gausskit/ha"
)

// checkDoubt checks V1 and V2 on one decision of a standby, by the silence that
// it has noted itself: it doubts a holder whose node lives only after the WAL
// has been silent for SuspectAfter, whatever it saw when it asked that one's
// server; and when the WAL has been silent for HangLimit more, it says so as
// soon as it can say anything. And N6: it waits for a server whose node brings it back,
// as long as that node says, and no longer. And N7: a server that has turned the member away
// lives.
func checkDoubt(in *ha.Input, d *ha.Decision, c *ha.Cluster) error {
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
	least := set.SuspectAfter
	switch s := &holder.Status; { // its node knows, and may start it again
	case !holder.Alive() || s.Instance != r.Instance || s.State != ha.StatePrimary:
	case s.Restarting || (!s.Running && s.WaitFor == 0):
		most += max(set.RestartLimit, ha.DefaultRestartLimit)
	case s.WaitFor > 0:
		least += min(s.WaitFor, max(set.RestartLimit, 0))
		most += s.WaitFor + set.SuspectAfter/2
	}
	refused := refusedFor(in, d, holder, &set)
	told, tells := m.Published.Suspect == r.Term, false
	for i := range d.Actions {
		if a := &d.Actions[i]; a.Kind == ha.ActPublish {
			op, _ := put(a, "/members/"+string(in.Self.Name))
			tells = true
			told = decode[ha.MemberStatus](op).Suspect == r.Term
			if told && silent < set.SuspectAfter {
				return fmt.Errorf("V1: doubts %s after a silence of %v", r.Holder, silent)
			}
			if told && refused < set.SuspectAfter {
				return fmt.Errorf("N7: doubts %s, whose server has turned it away %v before", r.Holder, refused)
			}
			if told && silent < least {
				return fmt.Errorf("N6: doubts %s after a silence of %v, whose server is being brought back: worth waiting for %v", r.Holder, silent, least)
			}
		}
	}
	judges := o.Data == ha.DataPresent && o.Answers && !o.Writable && !voiceless(in, c)
	free := m.Flights[ha.LaneStore].ID == 0 && m.StoreAt <= in.Now && m.SessionRev != 0 && m.Lease != 0 && m.Loaded
	if judges && (tells || free) && !told && min(silent, refused) > most {
		return fmt.Errorf("V2: does not doubt %s after a silence of %v", r.Holder, silent)
	}
	return nil
}

// refusedFor is how long before the look at its own server a member was last turned away by
// the holder's, as far as that counts: while that one's manager says that it accepts writes,
// and no probe says otherwise; and for HangLimit after the last WAL, unless the member's own
// server would turn the others away as well.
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
