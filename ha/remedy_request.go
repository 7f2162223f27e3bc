// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package ha

import (
	"fmt"
	"slices"
	"strings"
)

// request returns the step that submits an order, or the zero value if the order would be refused.
func (v *adviser) request(o Order) RemedyStep {
	if v.refusal(o) != "" {
		return RemedyStep{}
	}
	s := runOn("", o.arguments()...)
	s.Order = &o
	return s
}

// configure is like request, for a change of the settings. The assignments describe what edit does.
func (v *adviser) configure(edit func(*Settings), assignments ...string) RemedyStep {
	next := v.c.Settings
	edit(&next)
	o := Order{Kind: OrderConfig, Settings: &next}
	if v.refusal(o) != "" {
		return RemedyStep{}
	}
	args := []string{"edit-config"}
	for _, a := range assignments {
		args = append(args, "--set", a)
	}
	s := runOn("", args...)
	s.Order = &o
	return s
}

// refusal returns why a request would be refused, or "".
func (v *adviser) refusal(o Order) string {
	if !v.storeWorks() {
		return "the store accepts no request"
	}
	return v.plan(o).Refused
}

func (v *adviser) plan(o Order) Plan { return MakePlan(v.s.Cluster, v.c, o, nil) }

// storeWorks reports whether a request can be stored.
func (v *adviser) storeWorks() bool {
	_, unreachable := v.s.Warnings.Get(AlarmStoreUnreachable)
	return !unreachable && !v.s.storeIsFull()
}

// onPrimary returns a command for the primary's host, or the zero value while there is no primary to execute it.
func (v *adviser) onPrimary(args ...string) RemedyStep {
	if !v.s.Writable || v.s.primaryStale() || !v.storeWorks() {
		return RemedyStep{}
	}
	return runOn(v.s.Primary, args...)
}

// arguments returns the command line for the requests that remedies use.
func (o *Order) arguments() []string {
	var args []string
	switch o.Kind {
	case OrderEndDowntime:
		args = []string{"downtime", "--end"}
	case OrderRunMode:
		args = []string{"run-mode", o.Mode.String()}
	case OrderPromoteCluster:
		args = []string{"promote-cluster"}
	case OrderGroup:
		args = []string{"group", "leave", "--member", string(o.Change.Member)}
	case OrderPartner:
		args = []string{"partner", "--none"}
	default:
		args = []string{o.Kind.String()}
	}
	add := func(given bool, words ...string) {
		if given {
			args = append(args, words...)
		}
	}
	add(o.Force && o.Kind != OrderRestart, "--force") // the command always restarts a member that it names
	add(o.Primary, "--primary")
	add(o.SourceStopped, "--source-stopped")
	add(o.To != "", string(o.To))
	add(o.Member != "", string(o.Member))
	add(len(o.Stopped) > 0, "--stopped", commaList(o.Stopped))
	return args
}

func commaList(names []MemberID) string {
	words := make([]string, len(names))
	for i, name := range names {
		words[i] = string(name)
	}
	return strings.Join(words, ",")
}

// restart returns the step that restarts a member's server.
func (v *adviser) restart(name MemberID) RemedyStep {
	return v.request(Order{Kind: OrderRestart, Member: name, Force: true, Primary: name == v.c.Grant.Holder})
}

// offerReinit offers a new copy of a member's data, with force only if that is needed. The terms describe
// the data that the member may have alone.
func (v *adviser) offerReinit(name MemberID, t terms, before ...RemedyStep) {
	o := Order{Kind: OrderReinit, Member: name}
	o.Force = v.refusal(o) != ""
	if o.Force && t.loses == "" && counted(v.c.Rules, name) {
		t.loses = fmt.Sprintf("the writes that only %s has confirmed, if %s fails during the copy", name, v.c.Grant.Holder)
	}
	v.offerOn(t, append(before, v.request(o))...)
}

// offerRemoval offers to give up a member whose manager is not running. That never ends an outage, and the
// member's records may be needed to end one.
func (v *adviser) offerRemoval(name MemberID) {
	m := v.c.Member(name)
	if _, blocked := v.s.WritesBlocked(); blocked || m == nil || m.Alive() {
		return
	}
	t := terms{requires: fmt.Sprintf("%s will not return, and its server is stopped", name)}
	if m.Status.holdsRejoin() {
		t.loses = fmt.Sprintf("the commits that only %s has", name)
	}
	o := Order{Kind: OrderRemove, Member: name}
	if v.c.Settings.Arbitration.hasGroup() && !slices.Contains(v.c.Regroup.Outside, name) { // its node would keep its vote
		o = Order{Kind: OrderGroup, Change: &GroupChange{Kind: NodeLeaves, Member: name}}
	}
	v.offerOn(t, v.request(o))
}
