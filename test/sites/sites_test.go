// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package sites_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/test/etcdtest"
	"github.com/gausskit/gausskit/test/fixture"
)

// machine is a host with a member on it.
type machine struct {
	member
	host *fixture.Host
	node *hostlab.Engine // nil while the machine is off
}

// site is a cluster with an etcd of its own. Both sites of a test share a lab.
type site struct {
	*fixture.Lab
	name     string
	etcd     *etcdtest.Server
	store    dcs.Store
	admin    *ha.Admin
	machines map[ha.MemberID]*machine
}

// newLab returns hosts for two sites, or nil if [fixture.NewNetwork] does.
func newLab(t *testing.T, hosts int) *fixture.Lab {
	l := fixture.NewNetwork(t, hosts)
	if l != nil {
		l.Timeout = 5 * time.Minute // a real gs_initdb takes minutes on a busy machine
	}
	return l
}

// newSites divides the hosts between two sites that use the same member names. The second site is
// configured to follow the first.
func newSites(l *fixture.Lab, home string) (north, south *site) {
	if fixture.HasOpenGauss() {
		l.Use(fixture.OpenGauss)
	}
	half := len(l.Hosts) / 2
	north = newSite(l, "north", "10.77.0.254:2379", home, l.Hosts[:half], l.Hosts[half:])
	south = newSite(l, "south", "10.77.0.254:2380", home, l.Hosts[half:], l.Hosts[:half])
	source := north.asSource()
	for _, m := range south.machines {
		m.Source = &source
	}
	return north, south
}

// newSite starts a site's etcd, and describes its members.
func newSite(l *fixture.Lab, name, etcdAddress, home string, hosts, otherSite []*fixture.Host) *site {
	s := &site{Lab: l, name: name, etcd: l.StartEtcd(name+"-etcd", etcdAddress), machines: map[ha.MemberID]*machine{}}
	store, err := etcd.Open(l.Context(), etcd.Config{Endpoints: s.etcd.Endpoints()})
	l.Must(err)
	l.Cleanup(func() { _ = store.Close() })
	s.store, s.admin = store, ha.NewAdmin(store, name, "test")
	for i, h := range hosts {
		m := &machine{host: h, member: member{
			Cluster: name, Name: memberName(i), Host: h.Addr, Port: h.Port, Peers: map[ha.MemberID]string{},
			Etcd: s.etcd.Endpoints(), DataDir: h.Data, Home: home,
		}}
		for j, peer := range hosts {
			if j != i {
				m.Peers[memberName(j)] = peer.Addr
			}
		}
		for _, other := range otherSite {
			m.Others = append(m.Others, other.Address())
		}
		s.machines[m.Name] = m
	}
	return s
}

func memberName(i int) ha.MemberID { return ha.MemberID(fmt.Sprintf("m-%d", i+1)) }

// start boots the given machines.
func (s *site) start(names ...ha.MemberID) {
	s.Helper()
	for _, name := range names {
		m := s.machines[name]
		text, err := json.Marshal(m.member)
		s.Must(err)
		m.host.Plug(s.T)
		cmd := m.host.Command(context.Background(), os.Args[0])
		cmd.Env, cmd.Stderr = append(os.Environ(), nodeVariable+"="+string(text)), s.Output()
		m.node, err = hostlab.Connect(cmd)
		s.Must(err)
		s.Cleanup(func() {
			if m.node == nil {
				return
			}
			if err := m.node.Close(); err != nil {
				s.Errorf("cannot close %s/%s: %v", s.name, name, err)
			}
			m.node = nil
		})
	}
}

// cut simulates a power failure of a machine.
func (s *site) cut(name ha.MemberID) {
	s.Helper()
	m := s.machines[name]
	s.PowerOff(m.host)
	_ = m.node.Close() // reports that the process was killed
	m.node = nil
	s.Logf("%s/%s is lost", s.name, name)
}

// whole reports whether all other running members stream from the given member, which is either the
// primary or, in a standby cluster, the main standby.
func whole(s ha.ClusterStatus, first ha.MemberID) bool {
	return !slices.ContainsFunc(s.Members, func(m ha.MemberReport) bool {
		return m.Alive && m.Name != first && (!m.Status.Streaming || m.Status.Upstream != first)
	})
}

// leads waits until the site accepts writes and returns its primary.
func (s *site) leads(members int) (now ha.MemberID) {
	s.Helper()
	s.AwaitStatus(s.admin, s.name+" to have a primary with its standbys", func(st ha.ClusterStatus) bool {
		now = st.Primary
		return st.Writable && st.Source == nil && alive(st) == members && whole(st, now)
	})
	return now
}

// follows waits until the site is a standby cluster and all its members have received WAL.
func (s *site) follows() (main ha.MemberID) {
	s.Helper()
	s.AwaitStatus(s.admin, s.name+" to have a main standby with its standbys", func(st ha.ClusterStatus) bool {
		if st.Source == nil || st.Source.Main == "" || !st.Source.Streams || !st.Source.Status.Writable {
			return false
		}
		main = st.Source.Main
		return alive(st) == len(s.machines) && whole(st, main)
	})
	return main
}

func alive(s ha.ClusterStatus) (n int) {
	for _, m := range s.Members {
		if m.Alive {
			n++
		}
	}
	return n
}

func (s *site) asSource() ha.Source {
	src := ha.Source{Cluster: s.name}
	for i := range len(s.machines) {
		src.Addresses = append(src.Addresses, s.machines[memberName(i)].host.Address())
	}
	return src
}

// write inserts a row on the primary.
func (s *site) write(primary ha.MemberID, row string) {
	s.Helper()
	if _, err := s.machines[primary].node.Query("INSERT INTO rows VALUES ('" + row + "') RETURNING key"); err != nil {
		s.Fatalf("%s/%s: write %s: %v", s.name, primary, row, err)
	}
}

// has waits until all running servers of the site have exactly these rows.
func (s *site) has(rows ...string) {
	s.Helper()
	want := fmt.Sprint(len(rows))
	for name, m := range s.machines {
		if m.node == nil {
			continue
		}
		s.Await(fmt.Sprintf("the rows %q on %s/%s", rows, s.name, name), func() error {
			all, err := m.node.Query("SELECT count(*) FROM rows")
			ours, oerr := m.node.Query("SELECT count(*) FROM rows WHERE key IN ('" + strings.Join(rows, "', '") + "')")
			if all != want || ours != want {
				return errors.Join(fmt.Errorf("it has %q rows, and %q of these", all, ours), err, oerr)
			}
			return nil
		})
	}
	s.Logf("%s has %q", s.name, rows)
}

// TestStandbySiteTakesOverAndSwitchesBack sets up a site and a standby site. The first site loses its
// primary's machine, and then all machines. The second site takes over writes. The first site returns
// and follows the second, until a switchover restores the original roles.
func TestStandbySiteTakesOverAndSwitchesBack(t *testing.T) {
	l := newLab(t, 4)
	if l == nil {
		return
	}
	north, south := newSites(l, l.OpenGauss())
	north.start("m-1")
	first := north.leads(1)
	if _, err := north.machines[first].node.Query("CREATE TABLE rows (key text PRIMARY KEY)"); err != nil {
		t.Fatal(err)
	}
	north.start("m-2")
	south.start("m-1", "m-2")
	north.leads(2)
	south.follows()
	north.write(first, "a")
	south.has("a")

	// Another member of the first site becomes primary, and the second site finds it.
	north.cut(first)
	second := north.leads(1)
	south.follows()
	north.write(second, "b")
	south.has("a", "b")

	// The whole first site fails.
	north.cut(second)
	north.etcd.Stop()
	if _, err := south.admin.PromoteCluster(t.Context(), ha.PromoteClusterSpec{SourceStopped: true, Reason: "the site burns"}); err != nil {
		t.Fatal(err)
	}
	south.write(south.leads(2), "c")
	south.has("a", "b", "c")

	// The first site returns, unaware of the failover.
	l.Must(north.etcd.Restart(t.Context()))
	for name := range north.machines {
		north.start(name)
	}
	north.write(north.leads(2), "thrown away")
	if _, err := north.admin.FollowCluster(t.Context(), ha.FollowSpec{Source: south.asSource(), Force: true}); err != nil {
		t.Fatal(err)
	}
	north.follows()
	north.has("a", "b", "c")

	// A planned switchover loses no data.
	answer, err := south.admin.FollowCluster(t.Context(), ha.FollowSpec{Source: north.asSource()})
	l.Must(err)
	if _, err := north.admin.PromoteCluster(t.Context(), ha.PromoteClusterSpec{SourceStopped: true, UpTo: answer.End}); err != nil {
		t.Fatal(err)
	}
	north.write(north.leads(2), "d")
	south.follows()
	north.has("a", "b", "c", "d")
	south.has("a", "b", "c", "d")
}
