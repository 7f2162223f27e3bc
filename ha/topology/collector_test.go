// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// network is a fake driver that returns scripted results without opening connections. Probes of
// unknown addresses time out.
type network struct {
	mu            sync.Mutex
	servers       map[string]*Member
	probed        []string
	active, most  int
	afterEachRead func(address string)
}

func (*network) Kinds() []Kind { return []Kind{PostgreSQL} }
func (*network) Close() error  { return nil }

func (n *network) Probe(ctx context.Context, address string) (Member, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.probed = append(n.probed, address)
	if m, ok := n.servers[address]; ok && m == nil {
		return Member{}, syscall.ECONNREFUSED
	} else if ok {
		read := *m
		if n.afterEachRead != nil {
			n.afterEachRead(address)
		}
		return read, nil
	}
	n.active++
	n.most = max(n.most, n.active)
	n.mu.Unlock()
	<-ctx.Done()
	n.mu.Lock()
	n.active--
	return Member{}, ctx.Err()
}

// add creates a server with the given host name and port 1. If the upstream argument is not empty,
// the new server streams from that server.
func (n *network) add(name, upstream string) *Member {
	m := &Member{ID: name, Name: name, SystemID: "1", Kind: PostgreSQL, Role: Primary, Writable: true, Received: Position{LSN: 1}}
	if upstream != "" {
		m.Role, m.Writable, m.Upstream = Replica, false, &Upstream{Address: upstream, State: Streaming, Applying: true}
	}
	if parent := n.servers[upstream]; parent != nil {
		parent.Downstreams = append(parent.Downstreams, Downstream{Name: name, Addresses: []string{name + ":1"}})
	}
	n.servers[name+":1"] = m
	return m
}

type collecting struct {
	*network
	*Collector
	t    *testing.T
	last Snapshot
}

// collect runs a test in virtual time, with a primary p and its replica a.
func collect(t *testing.T, test func(*collecting)) {
	synctest.Test(t, func(t *testing.T) {
		n := &network{servers: map[string]*Member{}}
		n.add("p", "")
		n.add("a", "p:1")
		test(&collecting{network: n, Collector: &Collector{Drivers: []Driver{n}}, t: t})
	})
}

func (c *collecting) discover(want string, addresses ...string) {
	c.t.Helper()
	s, err := c.Discover(c.t.Context(), addresses...)
	if err != nil {
		c.t.Fatal(err)
	}
	c.check(s, want)
}

func (c *collecting) refresh(want string) {
	c.t.Helper()
	c.probed = nil
	c.check(c.Refresh(c.t.Context(), c.last), want)
}

// check compares a snapshot with a text of the form "parent>address=alias(failure)".
func (c *collecting) check(s Snapshot, want string) {
	c.t.Helper()
	var members []string
	for _, m := range s.Members {
		text := strings.TrimPrefix(m.Parent+">"+strings.Join(append([]string{m.Address}, m.Aliases...), "="), ">")
		members = append(members, strings.TrimSuffix(text+"("+string(m.Failure)+")", "()"))
	}
	if got := strings.ReplaceAll(strings.Join(members, " "), ":1", ""); got != want {
		c.t.Fatalf("members are %s, want %s", got, want)
	}
	c.last = s
}

func TestMembersAreRememberedAndFound(t *testing.T) {
	collect(t, func(c *collecting) {
		c.add("c", "a:1")
		for _, seed := range []string{"p:1", "a:1", "C:01"} {
			c.discover("p>a a>c p", seed)
		}
		c.servers["a:1"] = nil
		c.add("b", "p:1")
		c.refresh("p>a(refused) p>b a>c p")
		since := c.last.Member("a:1").FailedSince
		<-time.After(time.Second)
		c.refresh("p>a(refused) p>b a>c p")
		if a := c.last.Member("a:1"); a.Role != Replica || !a.FailedSince.Equal(since) {
			t.Errorf("the remembered member is %+v", a)
		}
		c.add("a", "").SystemID = "2"
		c.refresh("p>a(foreign) p>b a>c p")
	})
}

func TestVirtualAddressMoves(t *testing.T) {
	collect(t, func(c *collecting) {
		c.servers["vip:1"] = c.servers["p:1"]
		c.add("b", "vip:1")
		c.discover("p>a p>b p=vip", "vip:1")
		c.servers["vip:1"], c.servers["p:1"] = c.add("a", ""), nil
		c.refresh("a=vip a>b p(refused)")
	})
}

func TestMemberLosesItsVirtualAddress(t *testing.T) {
	collect(t, func(c *collecting) {
		c.servers["vip:1"] = c.servers["p:1"]
		c.servers["a:1"].Upstream.Address = "vip:1"
		c.discover("vip>a vip=p", "p:1")
		c.servers["vip:1"] = c.add("a", "")
		c.refresh("a=vip p(unavailable)")
		c.refresh("a=vip p")
	})
}

func TestMemberAnswersOnlyAtItsAlias(t *testing.T) {
	collect(t, func(c *collecting) {
		c.servers["other:1"] = c.servers["p:1"]
		c.discover("p>a p=other", "other:1")
		c.servers["p:1"] = nil
		c.refresh("p>a p=other(refused)")
		c.refresh("other>a other=p")
	})
}

func TestPrivateReplicationNetwork(t *testing.T) {
	collect(t, func(c *collecting) {
		c.servers["a:1"].Upstream.Address = "private:1"
		c.discover("p>a p", "p:1")
		c.refresh("p>a p")
		if slices.Contains(c.probed, "private:1") {
			t.Error("each refresh waits for the unreachable address")
		}
		c.servers["p:1"], c.servers["a:1"].Upstream = nil, &Upstream{Address: "private:1", State: Connecting}
		c.refresh("p>a p(refused)")
	})
}

func TestLoopbackRefersToTheReportersHost(t *testing.T) {
	collect(t, func(c *collecting) {
		c.servers["a:2"] = c.add("b", "127.0.0.1:1")
		c.discover("p>a a>a:2 p", "a:2")
	})
}

func TestGuessedServerMustBeTheReplica(t *testing.T) {
	collect(t, func(c *collecting) {
		c.Ports = []uint16{2}
		c.servers["a:2"], c.servers["a:1"] = c.servers["a:1"], c.add("clone", "")
		c.discover("p>a:2 p", "p:1")
	})
}

func TestUnidentifiedReplicaIsSearchedAgain(t *testing.T) {
	collect(t, func(c *collecting) {
		a := c.servers["a:1"]
		c.servers["a:1"] = nil
		c.discover("p", "p:1")
		c.servers["a:1"] = a
		c.refresh("p")
		if problems := Analyze(c.last, Thresholds{}); len(problems) != 1 || !strings.Contains(problems[0].Evidence, "a:1: connection refused") {
			t.Errorf("problems: %+v; want len(problems) = 1 and the text \"a:1: connection refused\"", problems)
		}
		<-time.After(time.Minute)
		c.refresh("p>a p")
	})
}

func TestProbesAreBoundedAndTimeOut(t *testing.T) {
	collect(t, func(c *collecting) {
		c.Parallel, c.Timeout = 3, time.Second
		for i := range 9 {
			c.servers["p:1"].Peers = append(c.servers["p:1"].Peers, fmt.Sprintf("x%d:1", i))
		}
		start := time.Now()
		s, err := c.Discover(c.t.Context(), "p:1")
		if err != nil || c.most != 3 || time.Since(start) != 3*time.Second {
			t.Errorf("%d concurrent probes took %s: %v", c.most, time.Since(start), err)
		}
		if m := s.Member("x8:1"); !m.Down() || m.Error != "no answer within 1s" {
			t.Errorf("the silent peer is %+v", m)
		}

		ctx, cancel := context.WithTimeout(c.t.Context(), time.Millisecond)
		defer cancel()
		if m := c.Collector.Probe(ctx, *s.Member("x8:1")); m.Failure != Unavailable {
			t.Errorf("an interrupted probe reports %q", m.Failure)
		}
	})
}

func TestSilenceIsMeasuredFromHeartbeats(t *testing.T) {
	collect(t, func(c *collecting) {
		link := c.servers["a:1"].Upstream
		link.Heartbeat = time.Second
		c.discover("p>a p", "p:1")
		for i, want := range []bool{true, true, false, true} {
			if i == 3 {
				link.Heartbeats++
			}
			<-time.After(time.Second)
			if c.refresh("p>a p"); c.last.Member("a:1").Receiving() != want {
				t.Errorf("after %d s the link is %+v", i+1, c.last.Member("a:1").Upstream)
			}
		}
	})
}

func TestFreshTransactionsAreNotErrant(t *testing.T) {
	collect(t, func(c *collecting) {
		commit := func(intervals string) {
			for _, m := range c.servers {
				m.Received, m.Applied = executed(intervals), executed(intervals)
			}
		}
		commit(":1")
		c.afterEachRead = func(string) { commit(":1-2") }
		c.discover("p>a p", "p:1")
		if problems := Analyze(c.last, Thresholds{}); len(problems) > 0 {
			t.Errorf("problems: %+v; want none", problems)
		}
	})
}

// dialing is a test driver that reports its peer and records which addresses it could connect to.
type dialing struct {
	kind      Kind
	peer      string
	connected sync.Map
}

func (d *dialing) Kinds() []Kind { return []Kind{d.kind} }
func (*dialing) Close() error    { return nil }

func (d *dialing) Probe(ctx context.Context, address string) (Member, error) {
	conn, err := Dial(ctx, address)
	if err != nil {
		return Member{}, err
	}
	d.connected.Store(address, true)
	return Member{ID: address, Kind: d.kind, Role: Primary, Peers: []string{d.peer}}, conn.Close()
}

func TestReportedAddressesAreFollowedOnlyIntoAllowedNetworks(t *testing.T) {
	seed := testkit.NewMute(t).Address
	_, port, _ := net.SplitHostPort(testkit.NewMute(t).Address)
	for _, host := range []string{"127.0.0.1", "localhost", "::ffff:127.0.0.1"} {
		for network, want := range map[string]bool{"127.0.0.1/32": true, "192.0.2.0/24": false} {
			d := &dialing{kind: PostgreSQL, peer: net.JoinHostPort(host, port)}
			c := Collector{Drivers: []Driver{d}, Networks: []netip.Prefix{netip.MustParsePrefix(network)}, Timeout: time.Minute}
			s, err := c.Discover(t.Context(), seed)
			if err != nil {
				t.Fatal(err)
			}
			peer, _ := ParseAddress(d.peer, 0)
			if _, got := d.connected.Load(peer); got != want || (s.Member(peer).Failure == NotAllowed) == want {
				t.Errorf("%s with %s: connected %t, member %+v", peer, network, got, s.Member(peer))
			}
		}
	}
}

func TestDetectionDoesNotMistakeASilentServerForMySQL(t *testing.T) {
	address := testkit.NewMute(t).Address
	c := Collector{Drivers: []Driver{&dialing{kind: MySQL}, &dialing{kind: PostgreSQL}}, Timeout: time.Minute}
	if s, err := c.Discover(t.Context(), address); err != nil || s.Kind != PostgreSQL {
		t.Errorf("kind %q: %v; want PostgreSQL", s.Kind, err)
	}
	if _, err := (&Collector{}).Discover(t.Context(), address); FailureOf(err) != Foreign || errors.Is(err, context.Canceled) {
		t.Errorf("without drivers: %v", err)
	}
}

func FuzzParseAddress(f *testing.F) {
	for text, want := range map[string]string{
		" DB1.example ": "db1.example:7", "db1:05432": "db1:5432", "::1": "[::1]:7", "[::1]": "[::1]:7", "[FD00:0::1]:9": "[fd00::1]:9",
		"": "", ":1": "", "db1:": "", "db1:0": "", "db1:65536": "", "-oProxyCommand:1": "", "a b:1": "",
		"postgres://u:secret@db1:1": "", "password=secret": "", "u:secret": "", "db1:1:postgres:u:secret": "",
	} {
		if got, err := ParseAddress(text, 7); got != want || strings.Contains(fmt.Sprint(err), "secret") {
			f.Errorf("ParseAddress(%q) = %q, %v; want %q", text, got, err, want)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if address, err := ParseAddress(text, 7); err == nil {
			if again, err := ParseAddress(address, 0); again != address {
				t.Errorf("%q gives %q, then %q (%v)", text, address, again, err)
			}
		}
	})
}
