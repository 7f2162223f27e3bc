// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/testinfra/fakeclock"
	"github.com/gausskit/gausskit/internal/testinfra/hostlab"
	"github.com/gausskit/gausskit/internal/testinfra/rowtest"
	"github.com/gausskit/gausskit/test/fixture"
)

// cluster is one or two sites, with the faults that are in effect.
type cluster struct {
	*fixture.Lab
	kind     kind
	programs string
	hosts    []*host
	sites    []*site
	ledger   *rowtest.Ledger

	trial    trial
	cuts     []cut
	defects  []defect
	followed map[ha.AlarmCode]bool // the alarms whose remedies the operator has followed
}

type site struct{ hosts []*host }

type host struct {
	*fixture.Host
	site    *site
	witness bool
	power   *hostlab.PowerSwitch // nil without fence devices
	clock   *fakeclock.Clock     // of its manager and its server

	off bool
	// lost is when the host became unavailable to the operator, until writes resume without it. It is zero otherwise.
	lost time.Duration
}

// A cut is a link that drops all packets.
type cut struct {
	ends    [2]*host
	restore func()
}

// A defect is a fault that an operator repairs by hand, when the remedy for its alarm asks for that.
type defect struct {
	alarm  ha.AlarmCode
	repair func()
}

func (c *cluster) addSite(hosts []*host) {
	s := &site{hosts: hosts}
	for _, h := range hosts {
		h.site = s
	}
	c.sites = append(c.sites, s)
}

// members returns the hosts with a database.
func members(hosts []*host) []*host {
	return slices.DeleteFunc(slices.Clone(hosts), func(h *host) bool { return h.witness })
}

// host returns the host of a member, or nil.
func (c *cluster) host(name ha.MemberID) *host {
	if i := slices.IndexFunc(c.hosts, func(h *host) bool { return h.ID() == name }); i >= 0 {
		return c.hosts[i]
	}
	return nil
}

// standbys returns the other members of the primary's site.
func (c *cluster) standbys() []*host {
	primary := c.primary()
	return fixture.Without(members(primary.site.hosts), primary)
}

func (c *cluster) launch(h *fixture.Host) *exec.Cmd {
	cmd := h.Command(context.Background(), c.Program, "member", "-c", h.File)
	cmd.Env = append(cmd.Environ(), c.host(h.ID()).clock.Env()...)
	return cmd
}

// start powers hosts on if necessary, and starts their managers.
func (c *cluster) start(hosts ...*host) {
	for _, h := range hosts {
		if h.power != nil {
			h.power.PowerOn()
		}
		h.off = false
		c.Boot(h.Host)
	}
}

// powerOff cuts the power of hosts at the same time.
func (c *cluster) powerOff(hosts ...*host) {
	c.Note("power off %v", hosts)
	var machines []*fixture.Host
	for _, h := range hosts {
		h.off = true
		machines = append(machines, h.Host)
	}
	c.PowerOff(machines...)
	for _, h := range hosts {
		if h.power != nil {
			h.power.CutPower()
		}
	}
}

// lose powers hosts off, and keeps the operator from starting them until writes have resumed.
func (c *cluster) lose(hosts ...*host) {
	c.powerOff(hosts...)
	for _, h := range hosts {
		h.lost = c.Now()
	}
}

// separate cuts the links between two groups of hosts. The application and the operator still reach all of them.
func (c *cluster) separate(some, others []*host) {
	c.Note("cut the links between %v and %v", some, others)
	for _, a := range some {
		for _, b := range others {
			there, back := a.DropTo(c.T, b.Machine), b.DropTo(c.T, a.Machine)
			c.cuts = append(c.cuts, cut{[2]*host{a, b}, func() { there(); back() }})
		}
	}
}

// supervise notices the hosts that a device has powered off, and restarts a manager that has exited, as its unit does.
func (c *cluster) supervise() {
	for _, h := range c.hosts {
		switch {
		case h.off:
		case h.power != nil && !h.power.IsOn():
			c.powerOff(h)
		case h.Manager != nil && !h.Manager.IsRunning():
			c.Note("the manager of %s has exited with %v", h, h.Manager.Wait())
			c.Start(h.Host)
		}
	}
}

// run runs a command that must succeed, and returns its output.
func (c *cluster) run(h *host, args ...string) string {
	c.Helper()
	out, code := c.try(h, args...)
	if code != 0 {
		c.Fatalf("gausskit %s on %s exited with %d, want 0\n%s", strings.Join(args, " "), h, code, c.describe())
	}
	return out
}

func (c *cluster) try(h *host, args ...string) (output string, exitCode int) {
	c.Helper()
	output, exitCode = c.Gausskit(h.Host, args...)
	c.Note("%s$ gausskit %s\n%s", h, strings.Join(args, " "), output)
	return output, exitCode
}

// hasFlag reports whether the command with the given arguments has a flag.
func (c *cluster) hasFlag(args []string, flag string) bool {
	help := c.MustRun(exec.Command(c.Program, append(slices.Clip(args), "--help")...))
	return strings.Contains(help, " "+flag+" ") || strings.Contains(help, " "+flag+"[=")
}

// confirmed returns the arguments with the answer to the command's question.
func (c *cluster) confirmed(args []string) []string {
	if !slices.Contains(args, "--yes") && c.hasFlag(args, "--yes") {
		return append(slices.Clip(args), "--yes")
	}
	return args
}

// view is the output of "gausskit status -o json". Without a store, it has only Error and Advice.
type view struct {
	ha.ClusterStatus
	Blocked bool       `json:"writesBlocked"`
	Active  []ha.Alarm `json:"activeAlarms"`
	Error   string     `json:"error"`
}

// read runs a command for a site from outside, with a result in JSON. Any goroutine may call it.
func (c *cluster) read(ctx context.Context, s *site, result any, args ...string) error {
	return decode(exec.CommandContext(ctx, c.Program, append(slices.Clip(args), "-o", "json", "-c", s.hosts[0].File)...), result)
}

func decode(cmd *exec.Cmd, result any) error {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, failed := cmd.Output() // a command that fails can have a result too
	if err := json.Unmarshal(out, result); err != nil {
		return fmt.Errorf("%w: %s", errors.Join(failed, err), &stderr)
	}
	return nil
}

// look returns a site's status. Any goroutine may call it.
func (c *cluster) look(ctx context.Context, s *site) (v view) {
	if err := c.read(ctx, s, &v, "status"); err != nil {
		v.Error = err.Error()
	}
	return v
}

// status returns the status of the site that acknowledged the latest row.
func (c *cluster) status() (v view) {
	c.Helper()
	c.Await("a status", func() error {
		if v = c.look(c.Context(), c.primary().site); v.Error != "" {
			return errors.New(v.Error)
		}
		return nil
	})
	return v
}

func (v *view) has(code ha.AlarmCode) bool {
	return slices.ContainsFunc(v.Active, func(a ha.Alarm) bool { return a.Code == code })
}

// healthy returns nil if a site has no alarm above a notice, has finished its checks, and all its members replicate.
func (v *view) healthy(s *site) error {
	if v.Error != "" {
		return errors.New(v.Error)
	}
	for _, a := range v.Active {
		if a.Severity > ha.SeverityInfo || a.Code == ha.AlarmDataChecking {
			return errors.New(a.Text)
		}
	}
	serving := 0
	for _, m := range v.Members {
		if m.Alive && m.SilentSince.IsZero() && (m.Status.Streaming || m.Status.Writable) {
			serving++
		}
	}
	if want := len(members(s.hosts)); serving != want || v.Blocked || v.Request != nil {
		return fmt.Errorf("%d of %d members are in service, with the alarms %v and the request %v", serving, want, v.Active, v.Request)
	}
	return nil
}

// awaitHealth waits for all sites, without an operator.
func (c *cluster) awaitHealth() {
	c.Helper()
	for _, s := range c.sites {
		c.Await("a healthy cluster", func() error {
			v := c.look(c.Context(), s)
			return v.healthy(s)
		})
	}
}

// awaitAlarm waits until a site reports an alarm.
func (c *cluster) awaitAlarm(code ha.AlarmCode) {
	c.Helper()
	c.Until("the alarm "+string(code), func() bool {
		return slices.ContainsFunc(c.sites, func(s *site) bool {
			v := c.look(c.Context(), s)
			return v.has(code)
		})
	})
}

// describe returns the status of each site, as a person sees it.
func (c *cluster) describe() (text string) {
	for _, s := range c.sites {
		out, _ := fixture.Result(exec.Command(c.Program, "status", "-c", s.hosts[0].File))
		text += out
	}
	return text
}
