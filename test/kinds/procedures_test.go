// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package kinds

import (
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/test/fixture"
)

const exitRefused = 3

func procedures() []event {
	return []event{
		{"switch-sites", only(twoSites), (*cluster).switchSites}, // the site with three members then accepts writes
		{"switchover", nil, (*cluster).switchOver},
		{"failover", nil, (*cluster).failOver},
		{"pause", nil, (*cluster).pause},
		{"restart", nil, (*cluster).restart},
		{"reinit", nil, (*cluster).reinit},
		{"parameters", nil, (*cluster).changeParameters},
		{"patch-hosts", nil, (*cluster).patchHost},
		{"upgrade-gausskit", nil, (*cluster).replaceManagers},
		{"replace-host", hasOwnCopy, (*cluster).replaceHost},
		{"remove-and-add", hasOwnCopy, (*cluster).removeAndAdd},
		{"stop-start", nil, (*cluster).stopAndStart},
		{"verify", nil, func(c *cluster) { c.asPrinted(c.primary(), "operate/verify.md", "gausskit verify --quick") }},
	}
}

// printed returns the arguments of a command that must be on a page of the manual. Pairs of old and new text replace the example's values.
func (c *cluster) printed(page, command string, oldNew ...string) []string {
	c.Helper()
	c.wantOnPage(page, command)
	args := regexp.MustCompile(`"[^"]*"|\S+`).FindAllString(strings.NewReplacer(oldNew...).Replace(command), -1)[1:]
	for i := range args {
		args[i] = strings.Trim(args[i], `"`)
	}
	return c.confirmed(args)
}

func (c *cluster) wantOnPage(page, text string) {
	c.Helper()
	if !strings.Contains(fixture.Page(c, page), text) {
		c.Errorf("docs/%s does not contain %q", page, text)
	}
}

func (c *cluster) asPrinted(h *host, page, command string, oldNew ...string) {
	c.Helper()
	c.run(h, c.printed(page, command, oldNew...)...)
}

// doesNotApply checks that a page excludes this kind of cluster, and that its command changes nothing.
func (c *cluster) doesNotApply(page, sentence, command string, oldNew ...string) {
	c.Helper()
	c.wantOnPage(page, sentence)
	if _, code := c.try(c.primary(), c.printed(page, command, oldNew...)...); code != exitRefused {
		c.Errorf("%s exited with %d, want a refusal", command, code)
	}
}

// promote runs a command that names the next primary as m2, and compares the result with its plan.
func (c *cluster) promote(page, command string) {
	c.Helper()
	if !hasStandby(c) {
		c.doesNotApply(page, "needs a standby", command, "m2", c.primary().Name)
		return
	}
	next := c.standbys()[0]
	args := c.printed(page, command, "m2", next.Name)
	var plan ha.Plan
	c.Must(c.read(c.Context(), next.site, &plan, append(slices.Clone(args), "--dry-run")...))
	if plan.Refused != "" || plan.Target != next.ID() {
		c.Fatalf("the plan of %s is %+v, want %s as the target", command, plan, next)
	}
	if plan.Loss.Kind != ha.LossSafe {
		c.trial.warning = "the plan"
	}
	c.run(next, args...)
	c.awaitCommit()
	if c.primary() != next {
		c.Errorf("FALSE CLAIM: %s has succeeded, but %s accepts writes instead of %s", command, c.primary(), next)
	}
}

func (c *cluster) switchOver() {
	c.promote("operate/switchover.md", `gausskit switchover m2 --reason "new kernel" --yes`)
	c.trial.warning = "" // the manual promises that it loses nothing
}

func (c *cluster) failOver() {
	const page, command = "operate/failover.md", "gausskit failover m2"
	if c.is(group) {
		c.doesNotApply(page, "A DCF group fails over only by itself.", command, "m2", c.standbys()[0].Name)
		return
	}
	c.promote(page, command)
}

func (c *cluster) switchSites() {
	next := fixture.Without(c.sites, c.primary().site)[0]
	c.asPrinted(next.hosts[0], "operate/second-site.md", "gausskit sdr switchover -m primary")
	c.awaitCommit()
	if c.primary().site != next {
		c.Errorf("FALSE CLAIM: the switchover has succeeded, but %s still accepts writes", c.primary())
	}
}

func (c *cluster) pause() {
	const page = "operate/operations.md"
	c.asPrinted(c.primary(), page, `gausskit pause --reason "network work" --yes`)
	c.awaitCommit()
	c.asPrinted(c.primary(), page, "gausskit resume")
}

// restart restarts a standby, and then the primary.
func (c *cluster) restart() {
	const page = "operate/operations.md"
	if hasStandby(c) {
		c.asPrinted(c.primary(), page, "gausskit restart m3", "m3", c.standbys()[0].Name)
		c.awaitHealth()
	}
	c.wantOnPage(page, "`--primary`")
	if c.is(group, pool) {
		c.doesNotApply(page, "With DCF or shared storage, switch over first", "gausskit restart m3", "m3", c.primary().Name+" --primary")
		return
	}
	c.asPrinted(c.primary(), page, "gausskit restart m3", "m3", c.primary().Name+" --primary")
}

func (c *cluster) reinit() {
	const page, command = "operate/reinit.md", "gausskit reinit m3 --yes"
	if !hasStandby(c) {
		c.doesNotApply(page, "The primary cannot be reinitialized", command, "m3", c.primary().Name)
		return
	}
	name := c.standbys()[0].Name
	if c.is(pool) {
		c.doesNotApply(page, "On shared storage, members have no copy of their own", command, "m3", name)
		return
	}
	if c.is(witness, devices) {
		c.doesNotApply(page, "In a pair with synchronous replication, add `--force`", command, "m3", name)
		name += " --force"
	}
	c.asPrinted(c.primary(), page, command, "m3", name)
}

func (c *cluster) changeParameters() {
	change := fixture.ParameterChange{
		Lab: c.Lab, Parameter: "shared_buffers", Value: "200MB", Method: c.Engine.PasswordMethod(),
		Run:  func(h *fixture.Host, args ...string) string { return c.run(c.host(h.ID()), args...) },
		Show: func(h *fixture.Host, name string) (string, error) { return c.SQL(h)("postgres", "SHOW "+name) },
	}
	for _, h := range members(c.primary().site.hosts) {
		change.Members = append(change.Members, h.Host)
	}
	change.WithReload()
	change.WithRestart()
	c.awaitHealth()
	change.Undo()
}

// patchHost reboots the primary's host.
func (c *cluster) patchHost() {
	const page = "operate/patch-hosts.md"
	h := c.primary()
	c.asPrinted(h, page, "gausskit status --check")
	c.asPrinted(h, page, "gausskit store status --check")
	if !hasStandby(c) {
		c.doesNotApply(page, "With one member", "gausskit switchover")
		return
	}
	c.asPrinted(h, page, "gausskit switchover")
	c.asPrinted(h, page, `gausskit downtime m3 --reason "kernel update" --until 1h --yes`, "m3", h.Name)
	c.Stop(syscall.SIGTERM, h.Host)
	c.powerOff(h)
	c.awaitCommit()
	c.start(h)
	c.AwaitOutput(h.Host, 0, "", "status")
	c.asPrinted(h, page, "gausskit downtime m3 --end", "m3", h.Name)
}

// replaceManagers follows the rolling upgrade, with the same program.
func (c *cluster) replaceManagers() {
	const page = "operate/upgrade-gausskit.md"
	primary := c.primary()
	server := c.ServerPID(primary.Host)
	for _, h := range append(fixture.Without(c.hosts, primary), primary) {
		c.asPrinted(h, page, "gausskit member --check")
		c.Restart(h.Host)
		c.awaitHealth()
		c.AwaitOutput(h.Host, 0, "", c.printed(page, "gausskit store status --check")...)
	}
	c.awaitCommit()
	if c.primary() != primary || c.ServerPID(primary.Host) != server {
		c.Errorf("FALSE CLAIM: the server of %s has not kept running as the primary", primary)
	}
}

func (c *cluster) stopAndStart() {
	const page = "operate/stop-start.md"
	h := c.primary()
	c.asPrinted(h, page, `gausskit stop --reason "power maintenance" --yes`)
	c.powerOff(h.site.hosts...)
	c.start(h.site.hosts...)
	c.AwaitOutput(h.Host, 0, "", "start", "--dry-run")
	c.asPrinted(h, page, "gausskit start")
}
