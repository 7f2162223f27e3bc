// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package members

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/gausskit/gausskit/internal/message/unsupported"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// TestRealPoolSites follows the manual's steps for a second site on shared storage, and moves the writes there and back.
// Release 6.0.2 must be refused.
func TestRealPoolSites(t *testing.T) {
	t.Setenv("TMPDIR", "/var/tmp") // its files are too large for a file system in memory
	all := newPoolNetwork(t, 4)
	if all == nil {
		return
	}
	all.Timeout = 12 * time.Minute // the copy has several GiB
	addresses := strings.NewReplacer("10.1.0.11", all.Hosts[0].Addr, "10.1.0.12", all.Hosts[1].Addr, "10.2.0.11", all.Hosts[2].Addr, "10.2.0.12", all.Hosts[3].Addr)
	northKeys, southKeys := addresses.Replace(fixture.Step(all, poolPage, "# on north")), addresses.Replace(fixture.Step(all, poolPage, "# on south"))
	south := poolAt(all, "south", all.Hosts[2:])
	south.addSiteKeys(southKeys)
	home := os.Getenv("GAUSSHOME")
	if version := all.MustRun(exec.Command("env", "LD_LIBRARY_PATH="+home+"/lib", home+"/bin/gaussdb", "-V")); strings.Contains(version, " 6.0.2 ") {
		south.Expect(south.Hosts[0], 2, unsupported.PoolCopy, "member", "--check")
		return
	}
	north := poolAt(all, "north", all.Hosts[:2])
	north.Start(north.Hosts...)
	primary := north.healthy()
	north.createApplication(primary)
	db := untidy.Gauss{Database: "orders", SharedStorage: true, OneDatabase: true}
	all.Must(db.Create(north.SQL(primary)))
	app, err := gausspgx.ParseConfig(fixture.AppURL("Of_the_app1", 1, all.Hosts...))
	all.Must(err)
	w := all.StartWriter("the application", all.Table(app, "t"), 100*time.Millisecond, 2*time.Second)

	north.stopCluster(north.Hosts...)
	north.addSiteKeys(northKeys)
	north.Restart(north.Hosts[0])
	north.Restart(north.Hosts[1])
	north.startCluster(primary)
	w.Verify("the restart with replication.otherCluster")
	south.Start(south.Hosts...)
	south.awaitRows(db, north.healthy(), north)
	north.Expect(primary, 0, "", "sdr", "start", "-m", "primary", "--partner", "south", "-y")

	for step, sites := range [][2]*pool{{north, south}, {south, north}} {
		from, to := sites[0], sites[1]
		to.Expect(to.Hosts[0], 0, "", "sdr", "switchover", "-m", "primary", "--partner", from.status().Cluster, "-y")
		w.Verify("a switchover of the sites")
		primary = to.healthy()
		all.Must(db.Change(to.SQL(primary), step+1))
		from.awaitRows(db, primary, to)
	}
}

// poolAt creates a pool on two hosts of a network, as a cluster with the given name.
func poolAt(all *site, cluster string, hosts []*host) *pool {
	p := createTrial(&site{Lab: all.Part(hosts), store: all.store}, false)
	p.editFiles("cluster: orders", "cluster: "+cluster)
	p.moveToHosts()
	return p
}

// addSiteKeys adds the manual's keys, whose section "replication" replaces that of the member files.
func (p *pool) addSiteKeys(keys string) {
	p.editFiles("replication:", "# replication:")
	p.appendKeys(p.Replace(keys, "/etc/gausskit/replication-password", p.Path("password")))
}

// awaitRows waits until the pool is a standby cluster, and each of its members has the rows of the source's primary.
func (p *pool) awaitRows(db untidy.Gauss, primary *host, source *pool) {
	p.Helper()
	want, err := db.Digest(source.SQL(primary))
	p.Must(err)
	p.AwaitStatus(p.admin, "a main standby", func(s ha.ClusterStatus) bool { return s.Source != nil && s.Source.Streams })
	for _, h := range p.Hosts {
		p.Await("the rows on "+h.Name, func() error { return db.Check(p.SQL(h), want) })
	}
	p.AwaitOutput(p.Hosts[0], 0, "", "status", "--check")
}
