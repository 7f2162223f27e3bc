// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package sites_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/server/v3/embed"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/internal/testinfra/gaussdbsim"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/test/etcdtest"
	"github.com/gausskit/gausskit/test/fixture"
)

// patience is a timeout that expires only on failure. A real gs_initdb takes minutes on a busy
// machine.
const patience = 5 * time.Minute

// machine is a host with a member on it.
type machine struct {
	member
	host *hostlab.Host
	cmd  *exec.Cmd
	node *hostlab.Engine // nil while the machine is off
}

// site is a cluster with an etcd of its own.
type site struct {
	*testing.T
	name     string
	etcd     *etcdtest.Server
	store    dcs.Store
	admin    *ha.Admin
	machines map[ha.MemberID]*machine
}

// home finds openGauss, or builds the simulated version under dir.
func home(t *testing.T, dir string) string {
	if found := os.Getenv("GAUSSHOME"); found != "" {
		return found
	}
	built := filepath.Join(dir, "app")
	if err := gaussdbsim.InstallPlain(t.Context(), built); err != nil {
		t.Fatal(err)
	}
	return built
}

// newSites divides the hosts between two sites that use the same member names. The second site is
// configured to follow the first.
func newSites(t *testing.T, lan *hostlab.LAN, names [2]string) (a, b *site) {
	dir := fixture.Dir(t)
	installed, half := home(t, dir), len(lan.Hosts)/2
	hosts := [2][]*hostlab.Host{lan.Hosts[:half], lan.Hosts[half:]}
	var addresses [2][]string
	for i := range hosts {
		for _, h := range hosts[i] {
			addresses[i] = append(addresses[i], addressOf(h.Addr, port))
		}
	}
	var sites [2]*site
	for i, name := range names {
		s := &site{T: t, name: name, machines: map[ha.MemberID]*machine{}}
		s.openStore(filepath.Join(dir, name+"-etcd"), fmt.Sprintf("10.77.0.254:%d", 2379+i))
		for k, h := range hosts[i] {
			m := &machine{host: h, member: member{
				Cluster: name, Name: memberName(k), Host: h.Addr, Port: port, Peers: map[ha.MemberID]string{}, Others: addresses[1-i],
				Etcd: s.etcd.Endpoints(), DataDir: filepath.Join(dir, name+"-"+string(memberName(k))), Home: installed,
			}}
			for j, other := range hosts[i] {
				if j != k {
					m.Peers[memberName(j)] = other.Addr
				}
			}
			if i == 1 {
				m.Source = &ha.Source{Cluster: names[0], Addresses: addresses[0]}
			}
			s.machines[m.Name] = m
		}
		sites[i] = s
	}
	return sites[0], sites[1]
}

func memberName(i int) ha.MemberID { return ha.MemberID(fmt.Sprintf("m-%d", i+1)) }

// openStore starts the site's etcd at an address that its hosts can reach.
func (s *site) openStore(dir, at string) {
	var err error
	s.etcd, err = etcdtest.Start(s.Context(), dir, func(c *embed.Config) {
		c.ListenClientUrls = []url.URL{{Scheme: "http", Host: at}}
		c.AdvertiseClientUrls = c.ListenClientUrls
	})
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(s.etcd.Stop)
	store, err := etcd.Open(s.Context(), etcd.Config{Endpoints: s.etcd.Endpoints()})
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { _ = store.Close() })
	s.store = store
	s.admin = ha.NewAdmin(store, s.name, "test")
}

// start boots the given machines.
func (s *site) start(names ...ha.MemberID) {
	s.Helper()
	for _, name := range names {
		m := s.machines[name]
		text, err := json.Marshal(m.member)
		if err != nil {
			s.Fatal(err)
		}
		m.cmd = m.host.Command(context.Background(), os.Args[0])
		m.cmd.Env, m.cmd.Stderr = append(os.Environ(), nodeVariable+"="+string(text)), s.Output()
		if m.node, err = hostlab.Connect(m.cmd); err != nil {
			s.Fatal(err)
		}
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
	m.host.Unplug(s.T)
	if err := m.cmd.Process.Kill(); err != nil {
		s.Fatal(err)
	}
	_ = m.node.Close() // reports that the process was killed
	m.node = nil
	if err := killServer(m.DataDir); err != nil {
		s.Fatal(err)
	}
	s.Logf("%s/%s is lost", s.name, name)
}

// until waits until the cluster status satisfies a condition.
func (s *site) until(what string, is func(ha.ClusterStatus) bool) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), patience)
	defer cancel()
	began := time.Now()
	var last ha.ClusterStatus
	for last = range s.admin.Watch(ctx) {
		if is(last) {
			s.Logf("%s: %s, after %v", s.name, what, time.Since(began).Round(100*time.Millisecond))
			return
		}
	}
	for _, m := range last.Members {
		s.Logf("%s: alive %v, %v, %+v", m.Name, m.Alive, m.Role, m.Status)
	}
	s.Fatalf("%s: timed out waiting for %s: %+v", s.name, what, last.Source)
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
	s.until("a primary with its standbys", func(st ha.ClusterStatus) bool {
		now = st.Primary
		return st.Writable && st.Source == nil && alive(st) == members && whole(st, now)
	})
	return now
}

// follows waits until the site is a standby cluster and all its members have received WAL.
func (s *site) follows() (main ha.MemberID) {
	s.Helper()
	s.until("a main standby with its standbys", func(st ha.ClusterStatus) bool {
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
		src.Addresses = append(src.Addresses, s.machines[memberName(i)].address())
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
	ctx, cancel := context.WithTimeout(s.Context(), patience)
	defer cancel()
	for name, m := range s.machines {
		for m.node != nil {
			all, err := m.node.Query("SELECT count(*) FROM rows")
			ours, oerr := m.node.Query("SELECT count(*) FROM rows WHERE key IN ('" + strings.Join(rows, "', '") + "')")
			if all == want && ours == want {
				break
			}
			select {
			case <-ctx.Done():
				s.Fatalf("%s/%s: %q rows, %q of %q: %v", s.name, name, all, ours, rows, errors.Join(err, oerr))
			case <-time.After(50 * time.Millisecond):
			}
		}
	}
	s.Logf("%s has %q", s.name, rows)
}

// TestSecondSite sets up a site and a standby site. The first site loses its primary's machine, and
// then all machines. The second site takes over writes. The first site returns and follows the
// second, until a switchover restores the original roles.
func TestSecondSite(t *testing.T) {
	longtest.Skip(t, "starts two clusters of server processes")
	lan := hostlab.New(t, 4)
	if lan == nil {
		return
	}
	north, south := newSites(t, lan, [2]string{"north", "south"})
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
	if err := north.etcd.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	for name, m := range north.machines {
		m.host.Plug(t)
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
	if err != nil {
		t.Fatal(err)
	}
	if _, err := north.admin.PromoteCluster(t.Context(), ha.PromoteClusterSpec{SourceStopped: true, UpTo: answer.End}); err != nil {
		t.Fatal(err)
	}
	north.write(north.leads(2), "d")
	south.follows()
	north.has("a", "b", "c", "d")
	south.has("a", "b", "c", "d")
}
