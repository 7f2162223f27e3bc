// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/message/spell"
)

// programs lists the programs that a runbook may call.
//
// read-only
var programs = []string{"gs_initdb", "gs_ctl", "gs_guc", "gaussdb", "dssserver", "dsscmd", "perctrl", "pg_controldata", "gsql", "cm_ctl"}

// rejects returns the severity with which to report an obsolete option from older guides. The tools
// of 7.0.0-RC2 are known to reject such options; the tools of 5.1.0 to 7.0.0-RC1 were not checked.
func (c command) rejects() Severity {
	if release.Of(release.V700RC2).Has(c.l.in.Release) {
		return SeverityError
	}
	return SeverityWarning
}

// commands checks rule 28: commands use only options that the release's tools accept.
func (l *linter) commands() {
	for _, s := range l.sites {
		started := map[string]int{}
		for i, line := range s.Commands {
			words, err := splitWords(line)
			for len(words) > 0 && strings.Contains(words[0], "=") && !strings.HasPrefix(words[0], "-") {
				words = words[1:] // skip a variable assignment before the command
			}
			if err != nil {
				l.add(SeverityError, s, nil, at{"commands", i + 1, ""}, "unterminated quote", "correct the line")
			}
			if len(words) == 0 || err != nil {
				continue
			}
			c := command{l, s, at{"commands", i + 1, path.Base(words[0])}, words[1:]}
			c.check(started)
		}
	}
}

// command is one line of a runbook.
type command struct {
	l     *linter
	site  *siteView
	where at
	args  []string
}

func (c command) bad(reason, fix string) {
	c.l.add(SeverityError, c.site, nil, c.where, reason, fix)
}

func (c command) warn(reason, fix string) {
	c.l.add(SeverityWarning, c.site, nil, c.where, reason, fix)
}

// flag returns the value of a short option, and whether the option is present.
func (c command) flag(name string) (string, bool) {
	for i, a := range c.args {
		if a == name && i+1 < len(c.args) {
			return c.args[i+1], true
		}
		if a == name {
			return "", true
		}
		if strings.HasPrefix(a, name) && !strings.HasPrefix(a, "--") {
			return a[len(name):], true
		}
	}
	return "", false
}

func (c command) check(started map[string]int) {
	verb := ""
	if len(c.args) > 0 {
		verb = c.args[0]
	}
	switch name := c.where.key; name {
	case "gs_ctl":
		c.gsCtl(verb, started)
	case "gaussdb":
		dir, _ := c.flag("-D")
		c.start(dir, started)
		if mode, ok := c.flag("-z"); ok && mode != runPrimary && mode != runStandby && mode != "cluster_normal" {
			c.bad("-z "+mode+" is fatal", "use cluster_primary or cluster_standby")
		}
	case "pg_controldata":
		if _, ok := c.flag("-I"); ok && c.l.in.Release.Can(release.RunModeFlag) {
			c.l.add(c.rejects(), c.site, nil, c.where, "has no option -I and exits with status 1", "remove it: the cluster has a single control file")
		}
	case "gs_initdb":
		if _, ok := c.flag("-X"); ok && slices.Contains(c.args, "--enable-dss") {
			c.bad("-X cannot be used with --enable-dss", "remove -X")
		}
	default:
		if like := alike(name); like != "" {
			c.bad("is not an openGauss program", "use "+like)
		}
	}
}

func (c command) gsCtl(verb string, started map[string]int) {
	dir, _ := c.flag("-D")
	if verb != "start" && verb != "stop" { // a runbook may stop a former member, and start has its own check
		c.memberDir(dir)
	}
	switch verb {
	case "start", "restart":
		if verb == "start" {
			c.start(dir, started)
		}
		if n := c.dual(dir); n != nil && verb == "start" {
			c.bad("starts "+n.Name+" without -z: the server treats its cluster as standalone", "use gaussdb -D "+dir+" -z "+c.l.wantedPart(n))
		} else if mode, ok := c.flag("-M"); ok && c.l.in.Release.Can(release.RunModeFlag) {
			c.warn("-M "+mode+" is not needed: the DMS reform assigns the role", "remove it")
		}
	case "stop":
		delete(started, dir)
	case "failover":
		c.wantDual("move the lock dms_reformer_lock instead; the reform does the rest")
	case "build":
		if _, ok := c.flag("-g"); ok && c.l.in.Release.Can(release.RunModeFlag) {
			c.l.add(c.rejects(), c.site, nil, c.where, "gs_ctl does not support -g and exits with an error", "remove it")
		}
		c.wantDual("set the disaster mode first")
	}
}

// memberDir reports a data directory that belongs to no member.
func (c command) memberDir(dir string) {
	if !path.IsAbs(dir) || strings.ContainsAny(dir, "$`*?") { // only the shell knows this directory
		return
	}
	var own []string
	for _, n := range c.l.all() {
		if n.DataDir == "" || path.Clean(n.DataDir) == path.Clean(dir) {
			return
		}
		if n.site == c.site && !slices.Contains(own, n.DataDir) {
			own = append(own, n.DataDir)
		}
	}
	if len(own) > 0 {
		c.warn(dir+" is not the data directory of any member", "use -D "+strings.Join(own, " or -D "))
	}
}

// wantDual is called for commands that require a dual cluster. It reports a problem if the cluster
// is not configured as one.
func (c command) wantDual(fix string) {
	for _, n := range c.site.nodes {
		if mode, _ := c.l.disaster(n); mode == "single" && n.has() {
			c.bad("is refused: the disaster mode of "+n.Name+" is single", fix)
			return
		}
	}
}

// dual returns the node whose data directory is dir. It returns nil unless the node is part of a
// dual cluster and the release supports the -z option.
func (c command) dual(dir string) *nodeView {
	for _, n := range c.site.nodes {
		if mode, _ := c.l.disaster(n); n.DataDir == dir && dir != "" && (mode != "single" || n.hasSlots()) && c.l.in.Release.Can(release.RunModeFlag) {
			return n
		}
	}
	return nil
}

// wantedPart returns a node's intended run mode, as far as the input specifies it.
func (l *linter) wantedPart(n *nodeView) string {
	for _, part := range []string{n.settings["cluster_run_mode"], n.RunMode} {
		if part == runPrimary || part == runStandby {
			return part
		}
	}
	return "cluster_primary or cluster_standby"
}

// start records that the command starts the server in dir, and reports a problem if an earlier
// command has already started that server.
func (c command) start(dir string, started map[string]int) {
	if first, again := started[dir]; again && dir != "" {
		reason := "starts " + dir + " a second time"
		for _, n := range c.site.nodes {
			if _, ok := started[n.DataDir]; n.DataDir != "" && !ok {
				c.bad(reason+" and never starts "+n.DataDir, "use -D "+n.DataDir)
				return
			}
		}
		c.warn(reason, "remove the line; the first occurrence is on line "+strconv.Itoa(first))
		return
	}
	started[dir] = c.where.line
}

// alike returns the program that a misspelled name probably refers to, or "".
func alike(name string) string {
	if slices.Contains(programs, name) {
		return ""
	}
	for _, p := range programs {
		if spell.Distance(name, p) <= 2 && len(name) > 4 {
			return p
		}
	}
	return ""
}
