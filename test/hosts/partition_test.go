// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package hosts

import (
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/test/fixture"
	"github.com/gausskit/gausskit/test/testbed"
)

// TestOneMemberTakesWrites cuts the primary off from the other members, but not from its clients and
// their health checks. It also checks that an idle primary keeps passing /primary without the store.
func TestOneMemberTakesWrites(t *testing.T) {
	fixture.EachEngine(t, newLabOn, (*lab).partitionThePrimary)
}

func (l *lab) partitionThePrimary() {
	l.startMembers()
	primary := l.settled()
	l.cutStore("add")
	for began := time.Now(); time.Since(began) < *away; testbed.Wait(l.Context(), l.Pause) {
		if !l.says(primary, "/primary") {
			l.Errorf("%s fails /primary after %v without the store", primary.Name, time.Since(began))
			break
		}
	}
	if out, code := l.Gausskit(primary, "store", "status", "--check"); code == 0 {
		l.Errorf("the store was not cut:\n%s", out)
	}
	l.cutStore("del")

	app := l.startApplication("haproxy", l.balance(), nil)
	for range *rounds {
		for _, lost := range []string{"from and to", "from", "to"} {
			old := l.settled()
			l.partition(old, lost, "add")
			l.watchHandOver(old, lost)
			l.partition(old, lost, "del")
			l.awaitFullRedundancy()
			l.ChangeTables()
			app.Verify("the partition")
		}
	}
}

func (l *lab) ip(h *host, args string) {
	l.MustRun(h.Command(l.Context(), "ip", strings.Fields(args)...))
}

// cutStore adds or deletes rules that drop the packets between the nodes of the embedded store.
func (l *lab) cutStore(verb string) {
	for _, h := range l.Hosts {
		for _, end := range []string{"sport", "dport"} {
			l.ip(h, "rule "+verb+" ipproto tcp "+end+" 7379-7380 blackhole")
		}
	}
}

// partition adds or deletes routes that drop the packets from a host to the other hosts, to it, or both.
func (l *lab) partition(h *host, lost, verb string) {
	for _, other := range l.Others(h) {
		if strings.Contains(lost, "from") {
			l.ip(h, "route "+verb+" blackhole "+other.Addr)
		}
		if strings.Contains(lost, "to") {
			l.ip(other, "route "+verb+" blackhole "+h.Addr)
		}
	}
}

// watchHandOver returns when another member has passed /primary for a while. The old primary must fail every
// check that begins after the first success of that member.
func (l *lab) watchHandOver(old *host, lost string) {
	const watched = 3 * time.Second
	var last, first time.Duration
	for began := time.Now(); first == 0 || time.Since(began) < first+watched; testbed.Wait(l.Context(), l.Pause) {
		for _, h := range l.Others(old) {
			if first == 0 && l.says(h, "/primary") {
				first = time.Since(began)
			}
		}
		if l.says(old, "/primary") {
			if last = time.Since(began); first != 0 {
				l.Fatalf("%s passes /primary after %v, and its successor has done so since %v", old.Name, last, first)
			}
		}
		if time.Since(began) > l.Timeout {
			l.Fatalf("no member has replaced %s", old.Name)
		}
	}
	l.Logf("RESULT packets %s the primary are lost: it passed /primary for %.2f s, and its successor after %.2f s", lost, last.Seconds(), first.Seconds())
}
