// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// switches checks rule 7: parameters have the values that shared storage requires.
func (l *linter) switches() {
	l.fromDMS()
	l.withConf(l.all())
}

// names checks rule 8: the release knows every parameter and accepts its value.
func (l *linter) names() {
	if !l.in.Release.Can(release.SharedStorage) {
		l.add(SeverityError, nil, nil, at{}, "release "+l.in.Release.String()+" has no shared storage", "use "+release.SharedStorage.Releases().String())
		return
	}
	l.fromDMS()
	for _, n := range l.with(l.all(), "postgresql.conf", func(n *nodeView) bool { return n.conf != nil }) {
		whole, _ := conf.LoadFunc(n.Postgres.Path, func(p string) ([]byte, error) {
			if p == n.Postgres.Path {
				return []byte(n.Postgres.Text), nil
			}
			return nil, os.ErrNotExist
		})
		for s := range n.conf.Settings() {
			if is, _ := s.IsInclude(); is {
				l.needs("the files that " + n.Postgres.Path + " includes")
			}
		}
		lines := strings.Split(n.Postgres.Text, "\n")
		for _, p := range conf.Lint(whole, l.in.Release) {
			l.name(n, p, lines)
		}
	}
}

func (l *linter) name(n *nodeView, p conf.Problem, lines []string) {
	where := at{p.File, p.Line, p.Name}
	switch p.Reason {
	case conf.ReasonSyntax:
		if p.Line > 0 && p.Line <= len(lines) && isHBALine(lines[p.Line-1]) {
			l.bad(n, where, "is a line of pg_hba.conf: the server does not start", "move it to pg_hba.conf")
			return
		}
		l.bad(n, where, p.Detail+": the server does not start", "correct the line")
	case conf.ReasonUnknown:
		if n.site.hasDebugParam(p.Name, l.in.Release) {
			return
		}
		fix := "remove the line"
		switch {
		case p.Name == "cluster_run_mode" && l.in.Release.Can(release.RunModeFlag):
			fix += ", and start with gaussdb -z " + l.clusterRunMode(n)
		case p.Name == "ss_enable_reform":
			fix += ": reform is always on, and needs CM, a substitute for CM, or test builds"
		}
		detail := p.Detail
		if first, last := debugReleases(p.Name); first != "" && conf.Known(p.Name) == 0 {
			detail = "release " + l.in.Release.String() + " does not know it; debug builds of " + first + " to " + last + " do"
		}
		l.bad(n, where, detail+": the server does not start", fix)
	case conf.ReasonValue:
		l.bad(n, where, p.Detail, "correct the value")
	case conf.ReasonDebug:
		if !n.site.Debug && !n.site.isTest() {
			l.warn(n, where, p.Detail, "remove the line, or use a debug build")
		}
	case conf.ReasonDuplicate:
		l.warn(n, where, p.Detail, "remove one of the lines")
	case conf.ReasonUnlisted:
		l.warn(n, where, p.Detail+": the server may not start", "look it up in the release's documentation")
	}
}

// hasDebugParam reports whether the site's servers know a parameter because they are debug builds.
func (s Site) hasDebugParam(name string, r release.Release) bool {
	known, err := dms.ParseRelease(r.Like().String())
	p, ok := dms.ParamByName(strings.ToLower(name), known)
	return s.Debug && err == nil && ok && p.Build == dms.BuildDebug
}

// debugReleases returns the first and last release whose debug builds know a
// parameter.
func debugReleases(name string) (first, last string) {
	for r := range dms.Releases() {
		if p, ok := dms.ParamByName(strings.ToLower(name), r); ok && p.Build == dms.BuildDebug {
			last = r.String()
			if first == "" {
				first = last
			}
		}
	}
	return first, last
}

func (l *linter) clusterRunMode(n *nodeView) string {
	value, _ := n.value("cluster_run_mode")
	return value
}

// isHBALine reports whether a line that is invalid in postgresql.conf is a pg_hba.conf rule.
func isHBALine(line string) bool {
	_, ok, err := conf.ParseHBARule(line)
	return ok && err == nil
}

// ssl checks rule 9: all nodes agree on ss_enable_ssl, and have certificates if it is on.
func (l *linter) ssl() {
	l.fromDMS()
	for _, n := range l.withConf(l.all()) {
		if !n.isOn(dms.ParamSSL, l.dms) || !n.isOn("ssl", l.dms) {
			continue
		}
		for _, name := range []string{"ssl_ca_file", "ssl_cert_file", "ssl_key_file"} {
			if value, _ := n.value(name); value == "" {
				l.bad(n, n.guc(name), "is not set, but ss_enable_ssl and ssl are on: the instances cannot connect",
					"specify the file, or set ss_enable_ssl off")
			}
		}
		// Its library overwrites the certificate's name with an empty one (CBB, mes_func.c: mes_init_ssl).
		if release.Of(release.V600, release.V601, release.V602).Has(l.in.Release) {
			l.warn(n, n.guc(dms.ParamSSL), "has no effect in release "+l.in.Release.String()+": data pages cross the network in clear text",
				"encrypt the network between the hosts, unless it is trusted")
		}
	}
}

// alike checks rule 10: all nodes have the same interconnect, message pool, thread and catalog
// settings.
func (l *linter) alike() {
	l.fromDMS()
	l.withConf(l.all())
}

// initdb checks rule 24: the gs_initdb options are valid.
func (l *linter) initdb() {
	l.fromDMS()
	for _, n := range l.with(l.all(), "gs_initdb's command", func(n *nodeView) bool { return n.init.given }) {
		where := at{key: "gs_initdb"}
		i := n.init
		if i.err != nil {
			l.bad(n, where, "unterminated quote", "correct the line")
			continue
		}
		if i.program != "" && !strings.HasSuffix("/"+i.program, "/gs_initdb") {
			l.bad(n, where, quoteShort(i.program)+" is not an openGauss program", "use gs_initdb")
		}
		for _, w := range i.stray {
			l.bad(n, where, shownWord(w), "remove it")
		}
		l.initOptions(n, where)
		l.initPassword(n, where)
	}
}

// shownWord describes a stray word but shows at most its option letter, because the word may be a
// misplaced password.
func shownWord(w string) string {
	if len(w) > 1 && w[0] == '-' {
		return quoteShort(w[:2]) + " is not a known option"
	}
	return "an argument does not belong to any option"
}

func (l *linter) initOptions(n *nodeView, where at) {
	i := n.init
	name, _ := i.option("nodename")
	switch {
	case name == "":
		l.bad(n, where, "--nodename is missing", "give the node a name")
	case strings.ToLower(name) != name:
		l.bad(n, where, "--nodename="+name+" is not in lower case", "use "+strings.ToLower(name))
	}
	for _, o := range []struct{ name, flag string }{{"dms_url", "--dms_url"}, {"instance-id", "-I"}, {"vgname", "--vgname"}, {"socketpath", "--socketpath"}} {
		if v, ok := i.option(o.name); !ok || v == "" {
			l.bad(n, where, o.flag+" is missing", "add it")
		}
	}
	if vg, ok := i.option("vgname"); ok {
		for part := range strings.SplitSeq(vg, ",") {
			if !strings.HasPrefix(part, "+") || strings.Contains(part, "/") {
				l.bad(n, where, "--vgname="+vg+": want '+' before each name, and no '/'", "use +data or +data,+log")
				break
			}
		}
	}
	const limit = 320
	if url, _ := i.option("dms_url"); len(url) > limit {
		l.bad(n, where, fmt.Sprintf("--dms_url has %d characters, but gs_initdb accepts at most %d", len(url), limit),
			"use shorter addresses or fewer instances, and add the others later")
	}
	if _, ok := i.option("xlogdir"); ok {
		l.bad(n, where, "-X cannot be used with --enable-dss", "remove -X")
	}
	if dir, ok := i.option("pgdata"); ok && n.DataDir != "" && dir != n.DataDir {
		l.warn(n, where, "-D is "+dir+", but the data directory is "+n.DataDir, "use the same path in both")
	}
}

// initPassword checks the password passed to gs_initdb with -w. The password must meet gs_initdb's
// rules. A password on the command line is also visible to all users of the machine.
func (l *linter) initPassword(n *nodeView, where at) {
	password, ok := n.init.option("pwpasswd")
	if !ok {
		return
	}
	user, _ := n.init.option("username")
	if reason := weakPassword(password, user); reason != "" {
		l.bad(n, where, "-w: the password "+reason+": gs_initdb refuses it",
			"choose a password with 8 to 32 characters and at least three kinds of character, and pass it with --pwfile")
		return
	}
	l.warn(n, where, "-w: all users of the machine can read the password", "pass it with --pwfile")
}

// weakPassword returns the reason why gs_initdb would reject a password, without revealing the
// password (CheckInitialPasswd in initdb.cpp).
func weakPassword(password, user string) string {
	kinds := [4]bool{}
	for _, r := range password {
		switch {
		case unicode.IsDigit(r):
			kinds[0] = true
		case unicode.IsUpper(r):
			kinds[1] = true
		case unicode.IsLower(r):
			kinds[2] = true
		default:
			kinds[3] = true
		}
	}
	count := 0
	for _, k := range kinds {
		if k {
			count++
		}
	}
	reversed := []rune(user)
	slices.Reverse(reversed)
	switch {
	case len(password) < 8:
		return "has fewer than 8 characters"
	case len(password) > 32:
		return "has more than 32 characters"
	case count < 3:
		return "has fewer than three kinds of characters"
	case user != "" && (strings.EqualFold(password, user) || strings.EqualFold(password, string(reversed))):
		return "is the user name or its reverse"
	}
	return ""
}

// trust checks rule 25: pg_hba.conf does not trust all addresses.
func (l *linter) trust() {
	for _, n := range l.with(l.all(), "pg_hba.conf", func(n *nodeView) bool { return n.hba != nil }) {
		for i, line := range strings.Split(n.HBA.Text, "\n") {
			r, ok, err := conf.ParseHBARule(line)
			if err != nil {
				l.bad(n, at{n.HBA.Path, i + 1, ""}, "the server refuses the whole file: "+err.Error(), "correct the line")
				continue
			}
			if ok && r.Method == "trust" && matchesAll(r) {
				l.warn(n, at{n.HBA.Path, i + 1, strings.Join(strings.Fields(line), " ")},
					"clients from any address can log in without a password", "use sha256, or limit trust to the addresses that need it")
			}
		}
	}
}

func matchesAll(r conf.HBARule) bool {
	if r.Type == "local" {
		return false
	}
	a := r.Address.Text
	return a == "all" || strings.HasSuffix(a, "/0") || r.Mask == "0.0.0.0"
}

// onDemand checks rule 26: on-demand recovery has more than one parse worker.
func (l *linter) onDemand() {
	l.fromDMS()
	l.withConf(l.all())
}

// clocks checks rule 27: the machines' clocks and time zones agree.
func (l *linter) clocks() {
	nodes := l.withFacts(l.all(), "Facts.Clock and Facts.Zone", func(f Facts) bool { return !f.Clock.IsZero() })
	for _, n := range nodes[min(1, len(nodes)):] {
		first := nodes[0].Facts
		allowed := first.Drift + n.Facts.Drift
		if allowed == 0 {
			allowed = time.Second
		}
		if d := n.Facts.Clock.Sub(first.Clock).Abs(); d > allowed {
			l.warn(n, at{key: "clock"}, fmt.Sprintf("differs by %s from that of %s", d, nodes[0].Name), "run a time service on all machines")
		}
		if n.Facts.Zone != first.Zone {
			l.warn(n, at{key: "time zone"}, fmt.Sprintf("is %q, but %q on %s", n.Facts.Zone, first.Zone, nodes[0].Name), "set the same zone on all machines")
		}
	}
}
