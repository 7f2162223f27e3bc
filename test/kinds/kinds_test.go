// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/fakeclock"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/test/fixture"
)

// The names of the kinds.
const (
	single       = "single"
	witness      = "witness"
	devices      = "devices"
	asynchronous = "asynchronous"
	quorum       = "quorum"
	twoSites     = "sites"
	group        = "dcf"
	pool         = "storage"
)

// A kind is a layout of hosts with its mode.
type kind struct {
	name   string
	hosts  int
	create func(*cluster) // writes the member files of the first site
}

func kinds(e fixture.Engine) []kind {
	plain := func(c *cluster) { c.initialize(c.hosts) }
	all := []kind{
		{quorum, 3, plain},
		{devices, 2, (*cluster).createWithDevices},
		{twoSites, 4, func(c *cluster) { c.initialize(c.hosts[:1]) }},
		{witness, 3, (*cluster).createWithWitness},
		{asynchronous, 3, (*cluster).createAsynchronous},
		{single, 1, plain},
	}
	if e == fixture.OpenGauss {
		all = append(all, kind{group, 3, func(c *cluster) { c.initialize(c.hosts, "--dcf") }}, kind{pool, 3, (*cluster).createPool})
	}
	return all
}

// is reports whether the cluster is of one of the named kinds.
func (c *cluster) is(names ...string) bool { return slices.Contains(names, c.kind.name) }

func only(names ...string) func(*cluster) bool {
	return func(c *cluster) bool { return c.is(names...) }
}

func except(names ...string) func(*cluster) bool {
	return func(c *cluster) bool { return !c.is(names...) }
}

// newCluster returns a healthy cluster with its application, or nil if the test has run in another process.
func newCluster(t *testing.T, e fixture.Engine, k kind) *cluster {
	programs := ""
	if e == fixture.OpenGauss {
		programs = fixture.GaussHome(t)
	} else {
		programs = fixture.Postgres(t).Dir
	}
	lab := fixture.NewNetwork(t, k.hosts)
	if lab == nil {
		return nil
	}
	c := &cluster{Lab: lab, kind: k, programs: programs, followed: map[ha.AlarmCode]bool{}}
	c.Timeout = *timeoutFlag
	c.Pause = 250 * time.Millisecond
	c.KeepFiles = *keepFlag
	c.Explain = c.describe
	c.Build(*programFlag)
	for _, h := range lab.Hosts {
		c.MustRun(exec.Command("chown", e.User()+":", h.Dir))
		c.hosts = append(c.hosts, &host{Host: h, clock: fakeclock.New(t)})
	}
	c.Launch = c.launch
	if !c.is(pool) { // its managers must share the servers' IPC namespace, and it has its own directories
		c.AddDisks()
		c.Use(e)
	}
	k.create(c)
	c.syncDisks()
	c.start(c.sites[0].hosts...)
	c.awaitHealth()
	c.Await("the application's database", func() error { // on shared storage, the first primary creates it while it serves
		_, err := c.SQL(c.Hosts[0])("orders", "SELECT 1")
		return err
	})
	c.CreateTables()
	c.startApplication()
	if c.is(twoSites) {
		c.addSecondSite()
	}
	c.watchClaims()
	return c
}

// syncDisks protects the files that the drill itself has written.
func (c *cluster) syncDisks() {
	for _, h := range c.hosts {
		c.MustRun(exec.Command("sync", "--file-system", h.Dir))
	}
}

func addresses(hosts []*host) (list []string) {
	for _, h := range hosts {
		list = append(list, h.Name+"="+h.Addr)
	}
	return list
}

// initialize runs "gausskit init" for a site's members. The hosts share the directory of the secrets.
func (c *cluster) initialize(members []*host, flags ...string) {
	args := slices.Concat(c.initArguments(), []string{"--programs", c.programs}, flags, addresses(members))
	for _, h := range members {
		c.run(h, append(args, "--data-dir", h.Data)...)
	}
	c.addSite(members)
}

func (c *cluster) initArguments() []string {
	return []string{"init", "--cluster", "orders", "--engine", c.Engine.String(), "--timing", "balanced"}
}

func (c *cluster) createWithWitness() {
	members, third := c.hosts[:2], c.hosts[2]
	flags := []string{"--witness", third.Name + "=" + third.Addr}
	c.initialize(members, flags...)
	c.run(third, slices.Concat(c.initArguments(), flags, addresses(members), []string{"--data-dir", third.Data})...)
	c.addWitness(third)
}

func (c *cluster) addWitness(third *host) {
	third.witness, third.site = true, c.sites[0]
	c.sites[0].hosts = c.hosts
	c.Hosts = c.Hosts[:2] // the lab compares their tables
	c.Cleanup(func() { third.CutPower(c.T) })
}

// createAsynchronous lifts the limit on failovers that can lose rows, because the drill causes many.
func (c *cluster) createAsynchronous() {
	c.initialize(c.hosts)
	c.edit("durability: {k: 1, quorum: true}", "failoverLimit: -1")
}

func (c *cluster) createWithDevices() {
	c.WriteFile(c.Path("ipmi-password"), hostlab.PowerPassword, 0o600)
	flags := []string{"--fence-agent", filepath.Base(hostlab.PowerAgent), "--fence-timeout", "10s", "--fence-secret", "password=" + c.Path("ipmi-password")}
	for _, h := range c.hosts {
		h.power = h.NewPowerSwitch(c.T)
		for name, value := range h.power.Options() {
			flags = append(flags, "--fence-option", h.Name+":"+name+"="+value)
		}
	}
	c.initialize(c.hosts, flags...)
	c.edit("  fencing: device\n", "  fencing: device\n  failoverLimit: -1\n")
}

// edit replaces a text in all member files.
func (c *cluster) edit(old, replacement string) {
	for _, h := range c.hosts {
		c.WriteFile(h.File, c.Replace(c.ReadFile(h.File), old, replacement), 0o644)
	}
}

// addSecondSite follows docs/operate/second-site.md. The first site has one member, and the second three.
func (c *cluster) addSecondSite() {
	first, others := c.hosts[0], c.hosts[1:]
	c.run(first, append([]string{"init", "--partner", "south"}, addresses(others)...)...)
	c.Restart(first.Host)
	for _, h := range others {
		c.run(h, "init", "--standby-of", first.File, "--data-dir", h.Data)
	}
	c.addSite(others)
	c.start(others...)
	c.awaitCopies()
	c.AwaitOutput(first.Host, 0, "", "sdr", "start", "-m", "primary", "--dry-run")
	c.run(first, "sdr", "start", "-m", "primary", "--yes")
	c.awaitHealth()
}
