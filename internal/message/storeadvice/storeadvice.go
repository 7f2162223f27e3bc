// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package storeadvice computes the remedies for a store that is down, from what one host can see. While the
// store works, ha.Advise does that from its records.
package storeadvice

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/message/remedy"
)

// Condition is the state of a voter of the embedded store.
type Condition uint8

// The conditions.
const (
	Intact      Condition = iota
	Unreachable           // its node does not respond
	DiskFull
	Empty    // its store directory has no data
	Obsolete // its store directory is damaged, or was restored from an older copy
	Moved    // its address differs from the one that the other nodes know
)

// Voter is a voter of the embedded store.
type Voter struct {
	Name ha.MemberID
	Condition
	// KnownOn is true if a fence device reports that the host of an unreachable voter is on.
	KnownOn bool
}

// Store is what a host knows about an embedded store without a leader.
type Store struct {
	Voters []Voter
	Newest ha.MemberID // the reachable node with the newest data; empty if none has any
	// Degrades is true if one host may have continued alone, as with two hosts and fence devices.
	Degrades bool
}

// External returns the remedy for an etcd cluster that does not respond.
func External(endpoints []string) []ha.Remedy {
	return []ha.Remedy{of("", "", ha.RemedyStep{
		Action: ha.RemedyRepair,
		Text:   fmt.Sprintf("Check that etcd is running at %s, and that --etcd or store.endpoints has the right addresses.", strings.Join(endpoints, ", ")),
	})}
}

// Embedded returns the remedies for an embedded store. A recovery comes last, and is not offered beside a host that is known to be on.
func Embedded(s Store) []ha.Remedy {
	var all []ha.Remedy
	var unreachable []string
	anyOn, damaged := false, false
	for _, v := range s.Voters {
		all = append(all, v.remedies()...)
		if v.Condition == Unreachable {
			unreachable = append(unreachable, string(v.Name))
		}
		anyOn = anyOn || v.KnownOn
		damaged = damaged || v.Condition > DiskFull
	}
	needed := damaged || len(unreachable) > 0
	if len(all) == 0 && !needed {
		return []ha.Remedy{of("", "", ha.RemedyStep{Action: ha.RemedyConnect, Text: "Check the network between the members, and store.embedded.peers."})}
	}
	if anyOn || s.Newest == "" || !needed {
		return all
	}
	if slices.ContainsFunc(s.Voters, func(v Voter) bool { return v.Condition == Empty }) {
		all = append(all, s.finishSetAside())
	}
	return append(all, s.recovery(unreachable))
}

func (v Voter) remedies() []ha.Remedy {
	step := func(action ha.RemedyAction, format string) ha.RemedyStep {
		return ha.RemedyStep{Action: action, Host: v.Name, Text: fmt.Sprintf(format, v.Name)}
	}
	var steps []ha.RemedyStep
	switch v.Condition {
	case Unreachable:
		steps = []ha.RemedyStep{
			step(ha.RemedyStart, "Power on the host of %s if it is off, and start its manager, or restart it if it hangs."),
			step(ha.RemedyConnect, "Check that %s reaches the other members."),
		}
	case DiskFull:
		steps = append(steps, step(ha.RemedyRepair, "Free disk space on %s."))
	case Empty:
		steps = append(steps, step(ha.RemedyRepair, "Mount the volume with the store directory of %s."))
	case Moved:
		steps = append(steps, step(ha.RemedyRepair, "Correct the address of %s in store.embedded.peers, unless its move is intended."))
	default:
		return nil
	}
	r := of("", "", steps...)
	r.Member = v.Name
	return []ha.Remedy{r}
}

func runOn(host ha.MemberID, args ...string) ha.RemedyStep {
	command := append([]string{"gausskit"}, args...)
	return ha.RemedyStep{Action: ha.RemedyRun, Host: host, Command: command, Text: remedy.Run(command, string(host))}
}

// finishSetAside is for a restore by hand that has skipped a host.
func (s *Store) finishSetAside() ha.Remedy {
	steps := []ha.RemedyStep{{Action: ha.RemedyRepair, Text: "Stop all managers."}}
	for _, v := range s.Voters {
		if v.Condition != Empty {
			steps = append(steps, runOn(v.Name, "set-aside"))
		}
	}
	return of("you have set the other hosts' data aside for a restore", "", steps...)
}

func (s *Store) recovery(names []string) ha.Remedy {
	run := runOn(s.Newest, "store", "recover")
	unreachable := strings.Join(names, ", ")
	if len(names) == 0 {
		return of("the store directories cannot be brought back, or the move is intended", "", run)
	}
	if len(names) > 1 {
		requires := fmt.Sprintf("%s cannot return soon, are off, and stay off until they can reach %s", unreachable, s.Newest)
		return of(requires, "the writes that only they have", run)
	}
	requires := fmt.Sprintf("%s cannot return soon, is off, and stays off until it can reach %s", unreachable, s.Newest)
	if s.Degrades {
		return of(requires, fmt.Sprintf("the writes that %s has acknowledged alone", unreachable), run)
	}
	return of(requires, fmt.Sprintf("the writes that only %s has", unreachable), run)
}

func of(requires, loses string, steps ...ha.RemedyStep) ha.Remedy {
	last := &steps[len(steps)-1]
	last.Text = remedy.WithLoss(last.Text, loses)
	texts := make([]string, len(steps))
	for i := range steps {
		texts[i] = steps[i].Text
	}
	return ha.Remedy{Alarm: ha.AlarmStoreUnreachable, Text: remedy.Join(requires, texts), Requires: requires, Loses: loses, Steps: steps}
}
