// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package opengauss_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/ha/topology/opengauss"
	"github.com/gausskit/gausskit/ha/topology/topologytest"
	"github.com/gausskit/gausskit/internal/testinfra/gausstest"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const password = gausstest.Password

// lab is a real openGauss cluster, with a driver and its latest snapshot.
type lab struct {
	*gausstest.Cluster
	t         *testing.T
	driver    *opengauss.Driver
	collector *topology.Collector
	snapshot  topology.Snapshot
}

func (l *lab) ctx() context.Context {
	ctx, cancel := context.WithTimeout(l.t.Context(), 5*time.Minute)
	l.t.Cleanup(cancel)
	return ctx
}

func (l *lab) member(name string) topology.Member { return *l.snapshot.Member(l.Address(name)) }

func newLab(t *testing.T, names ...string) *lab {
	l := &lab{t: t, Cluster: gausstest.New(t, nil, names...)}
	l.driver = l.login("dba", password)
	l.collector = &topology.Collector{Drivers: []topology.Driver{l.driver}, Timeout: 30 * time.Second}
	return l
}

func (l *lab) login(user, password string) *opengauss.Driver {
	driver := opengauss.New(opengauss.Config{Credentials: topology.Credentials{User: user, Password: password}, Hosts: l.Hosts})
	l.t.Cleanup(func() { testkit.Must(l.t, driver.Close()) })
	return driver
}

// expect waits until the problems are exactly the given ones, each written as "code server".
func (l *lab) expect(want ...string) {
	l.t.Helper()
	testkit.Eventually(l.t, func() (err error) {
		if len(l.snapshot.Members) == 0 {
			if l.snapshot, err = l.collector.Discover(l.t.Context(), l.Address(l.Names[0])); err != nil {
				return err
			}
		}
		l.snapshot = l.collector.Refresh(l.t.Context(), l.snapshot)
		problems := topology.Analyze(l.snapshot, topology.Thresholds{})
		var got []string
		for _, p := range problems {
			if p.Code != topology.InactiveSlot { // the server creates slots by itself, and keeps them
				got = append(got, fmt.Sprint(p.Code, " ", l.Name(p.Member)))
			}
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("problems are %q, want %q\n%+v", got, want, problems)
		}
		return nil
	})
}

func (l *lab) conformance(driver topology.Driver) topologytest.Cluster {
	parents := map[string]string{l.Address("p"): ""}
	for child, parent := range map[string]string{"s1": "p", "s2": "p", "c1": "s1", "c2": "s2"} {
		parents[l.Address(child)] = l.Address(parent)
	}
	return topologytest.Cluster{
		Driver: driver, Parents: parents, Kill: l.Kill,
		Write: func(ctx context.Context, address string) error {
			_, err := gausstest.Query(ctx, address, "INSERT INTO app.t VALUES (1)")
			return err
		},
		Count: func(ctx context.Context, address string) (int, error) {
			text, err := gausstest.Query(ctx, address, "SELECT count(*) FROM app.t")
			if err != nil {
				return 0, err
			}
			return strconv.Atoi(text)
		},
	}
}

func TestRealDCFGroup(t *testing.T) {
	l := newLab(t, "d1", "d2", "d3")
	l.expect()
	leader := *l.snapshot.Primary()
	viewer := &topology.Collector{Drivers: []topology.Driver{l.login("viewer", password)}, Timeout: 30 * time.Second}
	for _, name := range l.Names {
		s, err := viewer.Discover(l.ctx(), l.Address(name))
		testkit.Must(l.t, err)
		missing := s.Member(l.Address(name)).MissingRights
		if len(s.Children(leader.Address)) != 2 || !slices.Equal(missing, []string{`GRANT gs_role_replication TO "viewer"`}) {
			t.Errorf("from %s: %+v; want two followers, and the grant of gs_role_replication as the only missing right", name, s.Members)
		}
	}
	if g := leader.Group; g == nil || g.Kind != topology.DCF || g.Size != 3 {
		t.Errorf("group: %+v; want a DCF group of three", g)
	}
	if err := l.driver.Fence(l.ctx(), leader); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("fencing a group member: %v; want ErrUnsupported", err)
	}
	l.Sh("gs_ctl setrunmode -D %s -x minority -v 1", l.Name(leader.Address))
	l.expect("minority-mode " + l.Name(leader.Address))
}

// TestRealCluster runs all steps on one cluster, because creating a cluster takes minutes.
func TestRealCluster(t *testing.T) {
	l := newLab(t, "p", "s1", "s2", "c1", "c2")
	l.expect()
	testkit.Must(l.t, l.driver.Follow(l.ctx(), l.member("c1"), l.member("s1")))
	testkit.Must(l.t, l.driver.Follow(l.ctx(), l.member("c2"), l.member("s2")))
	topologytest.TestDiscovery(t, l.conformance(l.driver))
	topologytest.TestDiscovery(t, l.conformance(l.login("viewer", password)))
	if m, err := l.login("app", password).Probe(l.ctx(), l.Address("s1")); err != nil || !slices.Equal(m.MissingRights, []string{`ALTER USER "app" MONADMIN`}) {
		t.Errorf("without rights: %v, %v", m.MissingRights, err)
	}
	wrong := l.login("viewer", "Wrong@12345")
	for range 20 {
		if _, err := wrong.Probe(l.ctx(), l.Address("p")); topology.FailureOf(err) != topology.Denied {
			t.Fatalf("wrong password: %v; want topology.FailureOf(err) = Denied", err)
		}
	}
	if _, err := l.login("viewer", password).Probe(l.ctx(), l.Address("p")); err != nil {
		t.Errorf("polling with a wrong password locked the account: %v", err)
	}
	t.Log("discovery passed")

	topologytest.TestOperations(t, l.conformance(l.driver))
	t.Log("failover and rejoin passed")
	l.expect()
	testkit.Must(l.t, l.driver.Switchover(l.ctx(), *l.snapshot.Primary(), l.member("p")))
	l.expect()
	t.Log("switchover passed")

	// Promote a standby while the primary is still running, so that the two servers diverge.
	l.Sh("gs_ctl failover -D s1")
	_, err := gausstest.Query(l.ctx(), l.Address("s1"), "SET synchronous_commit = local; INSERT INTO app.t SELECT generate_series(1, 1000)")
	testkit.Must(l.t, err)
	_, err = gausstest.Query(l.ctx(), l.Address("p"), "INSERT INTO app.t VALUES (1)")
	testkit.Must(l.t, err)
	l.expect("multiple-primaries s1")
	testkit.Must(l.t, l.driver.Stop(l.ctx(), l.member("s1")))
	l.Start("s1", "standby")
	l.expect("needs-rebuild s1")
	testkit.Must(l.t, l.driver.Rejoin(l.ctx(), l.member("s1"), l.member("p")))
	l.expect()
	if saved, _ := filepath.Glob(l.Dir + "/s1.gausskit-wal-*/0*"); len(saved) == 0 {
		t.Error("the diverged WAL was not saved")
	}
	t.Log("rewind passed")
	testkit.Must(l.t, l.driver.Rebuild(l.ctx(), l.member("s2"), l.member("p")))
	testkit.Must(l.t, l.driver.Stop(l.ctx(), l.member("c1")))
	l.expect("dead-replica c1")
	testkit.Must(l.t, l.driver.Start(l.ctx(), l.member("c1")))
	l.expect()
}
