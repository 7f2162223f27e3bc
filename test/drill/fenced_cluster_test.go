// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package drill

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/host/fenceagent"
	"github.com/gausskit/gausskit/internal/message/readiness"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/internal/testinfra/untidy"
	"github.com/gausskit/gausskit/test/fixture"
)

// fenceTimeout is shorter than the default, because a standby waits for it.
const fenceTimeout = 6 * time.Second

// outletsTTL is the manual's ttl for a slow device. The outlets confirm about 12 s after a cut, when a primary with 15 s steps down.
const outletsTTL = 30 * time.Second

// fencedCluster comes from "gausskit init", and its hosts have power switches.
type fencedCluster struct {
	*cluster
	power   map[*host]*hostlab.PowerSwitch
	outlets *hostlab.Outlets // if set, the members use it instead of IPMI
}

// fencedOptions are the differences from the usual fenced cluster.
type fencedOptions struct {
	outlets       bool // one strip of outlets, which allows one login at a time
	repository    bool
	noApplication bool
	// upgradePrograms is the value of server.upgradePrograms.
	upgradePrograms string
}

// newFencedCluster starts the members and the application. The caller defers reportFailure.
func newFencedCluster(t *testing.T, r *run, size int, o fencedOptions) *fencedCluster {
	c := &fencedCluster{cluster: newLab(t, r), power: map[*host]*hostlab.PowerSwitch{}}
	defer c.reportFailure()
	c.Pause = 100 * time.Millisecond
	c.bounds = boundsFor(15*time.Second, time.Second)
	c.engine = c.realEngine()
	c.store = &store{c: c.cluster, embedded: true}
	c.createDir(c.Path("tablespace"))
	c.WriteFile(c.Path("ipmi-password"), hostlab.PowerPassword, 0o600)
	for i, machine := range r.lan.Hosts[:size] {
		h := &host{identity: identity{Host: c.AddHost(fmt.Sprint("m", i+1), machine), gausskit: c.Program, member: true}}
		h.Data = filepath.Join(h.disk(), "data")
		c.formatDisk(h)
		c.hosts = append(c.hosts, h)
		c.power[h] = machine.NewPowerSwitch(t)
	}
	if o.outlets {
		c.outlets = hostlab.NewOutlets(t, c.power[c.hosts[0]], c.power[c.hosts[1]])
		c.bounds = boundsFor(outletsTTL, time.Second)
	}
	c.operator = c.AddHost("operator", hostlab.Loopback())
	c.operator.File = c.hosts[0].File
	for _, h := range c.hosts {
		c.initializeFenced(h)
		if o.upgradePrograms != "" {
			c.WriteFile(h.File, c.Replace(c.ReadFile(h.File), "server:\n", "server:\n  upgradePrograms: "+o.upgradePrograms+"\n"), 0o644)
		}
		if o.outlets {
			c.WriteFile(h.File, c.Replace(c.ReadFile(h.File), "ttl: 15s", "ttl: "+outletsTTL.String()), 0o644)
		}
		if o.repository {
			c.createDir(c.Path("repository"))
			c.WriteFile(h.File, c.ReadFile(h.File)+"backupRepository: {location: "+c.Path("repository")+", retention: 14d}\n", 0o644)
		}
	}
	for _, h := range c.hosts {
		c.boot(h)
	}
	c.poll("a primary with its standbys", c.Timeout, func() error { return c.replicates(c.awaitStatus()) })
	if o.noApplication {
		c.awaitReadiness()
		return c
	}
	c.startApplication(untidy.Config{Interval: 300 * time.Millisecond}, func(h *host) *rowtest.Writer {
		return &rowtest.Writer{To: c.client(h, 3), Rest: 200 * time.Millisecond, Limit: 4 * time.Second}
	})
	c.awaitReadiness()
	return c
}

// realEngine returns the engine that the flags select.
func (c *fencedCluster) realEngine() engine {
	e := engine{name: "opengauss", programs: os.Getenv("GAUSSHOME"), schema: []string{rowsTable}, tables: []string{"acked"}}
	e.parameters = gaussParameters
	switch {
	case *engineFlag == "postgres":
		e.name, e.programs = "postgresql", c.postgresPrograms()
		e.parameters = "shared_buffers: 32MB, " + untidy.Parameters
		e.initOptions = "--wal-segsize=1, --data-checksums, --no-sync, --encoding=UTF8"
	case *engineFlag != "opengauss":
		c.Fatalf("unknown engine %q", *engineFlag)
	case e.programs == "":
		longtest.Missing(c.T, "this test needs a real openGauss in GAUSSHOME")
	}
	e.olderMinor = e.programs
	e.parameters = strings.Trim(e.parameters+", "+*parametersFlag, ", ")
	return e
}

// initializeFenced writes a member file with "gausskit init". It changes only what the application needs, and the limit on failovers.
func (c *fencedCluster) initializeFenced(h *host) {
	args := []string{
		"init", "--cluster", "orders", "--engine", c.engine.name, "--data-dir", h.Data, "--programs", c.engine.programs,
		"--fence-secret", "password=" + c.Path("ipmi-password"),
	}
	if c.outlets != nil {
		args = append(args, "--fence-agent", filepath.Base(hostlab.OutletAgent))
	} else {
		args = append(args, "--fence-agent", filepath.Base(hostlab.PowerAgent), "--fence-timeout", fenceTimeout.String())
	}
	for i, m := range c.hosts {
		args = append(args, m.Name+"="+m.Addr)
		options := c.power[m].Options()
		if c.outlets != nil {
			options = c.outlets.Options(i)
		}
		for name, value := range options {
			args = append(args, "--fence-option", m.Name+":"+name+"="+value)
		}
	}
	c.MustRun(c.commandOn(h, args...))
	c.WriteFile(h.File, c.Replace(c.ReadFile(h.File),
		"server:\n", "server:\n  parameters: {"+c.engine.parameters+"}\n",
		"  fencing: device\n", "  fencing: device\n  failoverLimit: -1\n",
		"  roles: [{name: app, ", "  initOptions: ["+c.engine.initOptions+"]\n  roles: [{name: app, options: [login, superuser], ",
	), 0o644)
	c.MustRun(c.commandOn(h, "member", "--check"))
	password := strings.TrimSpace(c.ReadFile(c.Path("secrets/app-password")))
	h.dsn = fmt.Sprintf("host=%s user=app password=%s dbname=orders sslmode=disable", h.Addr, password)
}

// reportFailure prints what each member sees, and the end of its log, if the test has failed.
func (c *fencedCluster) reportFailure() {
	if !c.Failed() {
		return
	}
	const most = 12_000
	for _, h := range c.hosts {
		status, _ := fixture.Result(c.commandOn(h, "status"))
		store, _ := fixture.Result(c.commandOn(h, "store", "status"))
		log, _ := os.ReadFile(h.Log) // the manager may not have started
		c.logf("%s has power: %t; its manager runs: %t\n%s\n%s\nthe end of %s:\n%s",
			h, c.power[h].IsOn(), h.Manager.IsRunning(), status, store, h.Log, log[max(0, len(log)-most):])
	}
}

// awaitReadiness waits until the cluster has no alarm, and would survive the loss of its primary's host.
func (c *fencedCluster) awaitReadiness() {
	c.Helper()
	c.Await("a cluster that is ready for a failover", func() error {
		if err := c.healed(); err != nil {
			return err
		}
		if s, _ := c.status(); s.Failover == nil || s.Failover.Successor == "" || !s.Failover.Lossless {
			return fmt.Errorf("the forecast is %+v", s.Failover)
		}
		return nil
	})
}

// awaitFenceBlocked waits until the status reports that no member could fence the primary.
func (c *fencedCluster) awaitFenceBlocked() {
	c.Helper()
	c.Await("the alarm and the forecast for a silent device", func() error {
		s, _ := c.status()
		if !slices.Contains(s.alarms(), readiness.FenceBlocked) || s.Failover == nil || s.Failover.Successor != "" {
			return fmt.Errorf("the alarms are %v, and the forecast is %+v", s.alarms(), s.Failover)
		}
		return nil
	})
}

// checkWrites checks that no acknowledged row is lost, and that no two servers have acknowledged rows at the same time.
func (c *fencedCluster) checkWrites() {
	c.Helper()
	c.awaitWrites()
	c.checkRows()
	if late := rowtest.BehindBacks(c.app.ledger.Snapshot()); len(late) > 0 {
		c.Fatalf("two servers acknowledged writes: %s acknowledged %d rows after its successor's first, from %s", late[0].Member, len(late), c.timeOf(late[0]))
	}
}

// verifyFenced waits for the cluster to recover without an operator, and compares the members.
func (c *fencedCluster) verifyFenced() {
	c.Helper()
	c.checkWrites()
	c.awaitReadiness()
	c.checkWrites()
	c.checkPrimaryStayed()
}

// losePower cuts the power of hosts at the same time. Their switches then report "off".
func (c *fencedCluster) losePower(hosts ...*host) {
	for _, h := range hosts {
		h.Unplug(c.T)
	}
	for _, h := range hosts {
		c.powerOff(h)
	}
	for _, h := range hosts {
		c.power[h].CutPower()
	}
}

// powerOn starts a host that is off.
func (c *fencedCluster) powerOn(h *host) {
	c.PowerOff(h.Host) // collects a manager that the switch has killed
	c.power[h].PressOn()
	c.boot(h)
}

// forbidWrites waits, and fails as soon as a row that was sent after the call is acknowledged.
func (c *fencedCluster) forbidWrites(d time.Duration, why string) {
	c.Helper()
	began, known := c.Now(), c.app.acknowledged()
	c.Await("the end of the observation", func() error {
		for _, a := range c.app.ledger.Snapshot()[known:] {
			if a.When.From > began {
				c.Fatalf("%s acknowledged a row at %s, although %s", a.Member, c.timeOf(a), why)
			}
		}
		if c.Now()-began < d {
			return errors.New("too early")
		}
		return nil
	})
}

// deviceTime measures what a survivor needs of the device of a host that is off: a query, and a confirmed power-off.
func (c *fencedCluster) deviceTime(h *host) time.Duration {
	d := fenceagent.Device{Agent: hostlab.PowerAgent, Options: c.power[h].Options(), Secrets: map[string]string{"password": hostlab.PowerPassword}}
	began := time.Now()
	_, err := d.IsOn(c.Context())
	c.Must(errors.Join(err, d.Off(c.Context())))
	return time.Since(began)
}

// With the fencing level "device", a primary that is cut off is replaced only after its host is off.
func TestThreeHostsWithFenceDevices(t *testing.T) {
	r := newRun(t, "three-hosts", 0)
	if r == nil {
		return
	}
	c := newFencedCluster(t, r, 3, fencedOptions{})
	defer c.reportFailure()
	old := c.primary()
	restore := c.power[old].Silence()
	c.awaitFenceBlocked()
	c.logf("with a silent device:\n%s", c.Explain())
	restore()
	c.awaitReadiness()
	repair := c.power[old].Jam()
	reconnect := c.isolate(old)
	c.Until("a request to power the primary off", func() bool { return c.power[old].Offs() > 0 })
	c.forbidWrites(fenceTimeout+2*time.Second, "the former primary's host is still on")
	repair()
	c.awaitSuccessor(old)
	if level := c.awaitStatus().Reign.Fenced; level != ha.FenceDevice || c.power[old].IsOn() {
		c.Fatalf("after the failover: fencing level %v, and %s has power: %t; want device and false", level, old, c.power[old].IsOn())
	}
	reconnect()
	c.powerOn(old)
	c.verifyFenced()
	c.checkData()
	for _, h := range c.hosts {
		if h != old && c.power[h].Offs() > 0 {
			c.Errorf("%s received %d requests to power off, want none", h, c.power[h].Offs())
		}
		if strings.Contains(c.ReadFile(h.Log), hostlab.PowerPassword) {
			c.Errorf("the log of %s contains the device's password", h)
		}
	}
}
