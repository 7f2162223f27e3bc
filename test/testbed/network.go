// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"errors"
	"fmt"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/etcdtest"
)

// Party identifies one end of a connection. It is a member name or one of the constants below.
type Party string

// The parties that are not members.
const (
	PartyEtcd Party = "etcd"
	PartyApp  Party = "app"   // the clients of the database
	PartyOps  Party = "admin" // the operator, who requests switchovers and watches the status
)

// Link carries the connections from one party to another.
type Link struct {
	From, To Party
	*etcdtest.Proxy
}

// Network holds a proxy for each ordered pair of parties.
type Network struct{ links []*Link }

// Add creates the proxy for connections from one party to another. addr is the destination's
// address.
func (n *Network) Add(from, to Party, addr string) error { return n.AddAt(0, from, to, addr) }

// AddAt creates a proxy on the given port of 127.0.0.1. If two parties have several proxies, a
// fault affects all of them, and [Network.Way] returns the address of the first proxy.
func (n *Network) AddAt(port int, from, to Party, addr string) error {
	p, err := etcdtest.NewProxyAt(port, addr)
	if err == nil {
		n.links = append(n.links, &Link{from, to, p})
	}
	return err
}

// build creates the proxies to the servers of a cluster. The callback named between creates the
// proxy from one member to another.
func (n *Network) build(members []ha.MemberID, address map[ha.MemberID]string, between func(from, to ha.MemberID) error) error {
	var errs []error
	for _, m := range members {
		errs = append(errs, n.Add(PartyApp, Party(m), address[m]))
		for _, o := range members {
			if o != m {
				errs = append(errs, between(m, o))
			}
		}
	}
	return errors.Join(errs...)
}

// Way returns the host:port that the first party uses to reach the second.
func (n *Network) Way(from, to Party) string {
	for _, l := range n.links {
		if l.From == from && l.To == to {
			return l.Addr()
		}
	}
	return ""
}

// Close closes all connections.
func (n *Network) Close() {
	for _, l := range n.links {
		l.Close()
	}
}

// Trouble is a kind of network fault between two parties.
type Trouble uint8

// The kinds of network faults.
const (
	TroubleCut    Trouble = iota // connections are closed and refused
	TroubleSilent                // nothing arrives in either direction, not even a close
	TroubleOneWay                // data from the first party does not arrive
	TroubleSlow                  // all data is delayed
	TroubleLossy                 // every fifth packet is lost, see etcdtest.Proxy.Lose
	NumTroubles
)

var troubleNames = [NumTroubles]string{"cut", "silent", "one way", "slow", "lossy"} // read-only

// String returns the name of the fault.
func (t Trouble) String() string { return troubleNames[t] }

// slowBy is the additional delay on a slow connection.
const slowBy = 150 * time.Millisecond

// lossShare is the fraction of packets that a lossy connection loses.
const lossShare = 0.2

// Impair breaks all connections between two parties.
func (n *Network) Impair(a, b Party, t Trouble) {
	n.each(a, b, func(l *Link) {
		switch t {
		case TroubleCut:
			l.Cut()
		case TroubleSilent:
			l.Freeze()
		case TroubleOneWay:
			if l.From == a {
				l.HoldAsks()
			} else {
				l.HoldAnswers()
			}
		case TroubleSlow:
			l.Delay(slowBy)
		case TroubleLossy:
			l.Lose(lossShare)
		}
	})
}

// ImpairAll breaks all connections of all parties in the same way.
func (n *Network) ImpairAll(t Trouble) {
	for _, l := range n.links {
		n.Impair(l.From, l.To, t)
	}
}

// HealAll removes all faults.
func (n *Network) HealAll() {
	for _, l := range n.links {
		l.Heal()
	}
}

// Heal removes all faults between two parties.
func (n *Network) Heal(a, b Party) { n.each(a, b, func(l *Link) { l.Heal() }) }

func (n *Network) each(a, b Party, f func(*Link)) {
	for _, l := range n.links {
		if l.From == a && l.To == b || l.From == b && l.To == a {
			f(l)
		}
	}
}

// Others returns the parties that have a link to or from p.
func (n *Network) Others(p Party) []Party {
	var out []Party
	seen := map[Party]bool{p: true}
	for _, l := range n.links {
		for _, o := range []Party{l.From, l.To} {
			if (l.From == p || l.To == p) && !seen[o] {
				seen[o] = true
				out = append(out, o)
			}
		}
	}
	return out
}

// LinkName names the connections between two parties.
func LinkName(a, b Party) string {
	if b < a {
		a, b = b, a
	}
	return fmt.Sprintf("%s-%s", a, b)
}
