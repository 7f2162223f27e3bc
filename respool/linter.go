// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/message/problem"
)

// linter is one run of all rules.
type linter struct {
	in      Input
	dms     dms.Release
	sites   []*siteView
	rule    Rule
	found   []Finding
	missing map[Rule][]string
}

// siteView is a site with its files parsed.
type siteView struct {
	Site
	nodes []*nodeView
	// problems found by packages dss and dms, computed once
	dss dss.Problems
	dms dms.Problems
}

// nodeView is a node with its files parsed.
type nodeView struct {
	Node
	site     *siteView
	inst     *dss.Inst // nil if the file was not provided
	vgs      *dss.VGs
	conf     *conf.File
	hba      *conf.HBA
	init     initLine     // the gs_initdb command
	settings dms.Settings // the database's effective settings, keyed by lower-case name
	id       int          // INST_ID; -1 if unknown
	nodes    dss.Nodes
	url      dms.URL
}

func newLinter(in Input) *linter {
	l := &linter{in: in, missing: map[Rule][]string{}}
	// A release that is missing from the DMS tables has no shared storage. Rule 8 reports that.
	l.dms, _ = dms.ParseRelease(in.Release.Like().String())
	for _, s := range in.Sites {
		v := &siteView{Site: s}
		var members []dss.Member
		var settings []dms.NodeSettings
		for _, n := range s.Nodes {
			node := l.read(v, n)
			v.nodes = append(v.nodes, node)
			if node.inst != nil || node.vgs != nil {
				members = append(members, dss.Member{Name: n.Name, Host: n.Host, Home: dss.Home{Dir: n.DSSHome, Inst: node.inst, VGs: node.vgs}})
			}
			if node.conf != nil || node.init.given {
				settings = append(settings, dms.NodeSettings{Name: n.Name, Settings: node.settings})
			}
		}
		if len(members) > 0 {
			v.dss = dss.LintCluster(members, dss.Target{Release: in.Release, TestBuild: v.isTest(), Debug: v.Debug || v.isTest()})
		}
		if len(settings) > 0 {
			_, v.dms = dms.Rebuild(settings, l.dms)
		}
		l.sites = append(l.sites, v)
	}
	return l
}

func (l *linter) read(v *siteView, n Node) *nodeView {
	node := &nodeView{Node: n, site: v, id: -1, settings: dms.Settings{}, init: parseInit(n.Init)}
	if n.Inst.Given() {
		node.inst = dss.ParseInst(n.Inst.Path, n.Inst.Text)
		if id, err := node.inst.InstanceID(); err == nil {
			node.id = id
		}
		node.nodes, _ = node.inst.Nodes()
	}
	if n.VGs.Given() {
		node.vgs = dss.ParseVGs(n.VGs.Path, n.VGs.Text)
	}
	if n.Postgres.Given() {
		node.conf = conf.Parse(n.Postgres.Path, n.Postgres.Text)
	}
	if n.HBA.Given() {
		node.hba = conf.ParseHBA(n.HBA.Path, n.HBA.Text)
	}
	maps.Copy(node.settings, node.init.settings(l.in.Release))
	if node.conf != nil {
		for s := range node.conf.Settings() {
			if is, _ := s.IsInclude(); is {
				continue // rule 8 reports that included files were not checked
			}
			node.settings[strings.ToLower(s.Name)] = s.Value
		}
	}
	node.url, _ = node.settings.URL(l.dms)
	return node
}

func (s *siteView) isTest() bool { return s.Test != nil && *s.Test }

// all returns every node of every site.
func (l *linter) all() []*nodeView {
	var all []*nodeView
	for _, s := range l.sites {
		all = append(all, s.nodes...)
	}
	return all
}

// needs records that the current rule cannot be fully checked because an input is missing.
func (l *linter) needs(what string) { l.missing[l.rule] = append(l.missing[l.rule], what) }

// at is the location of a finding.
type at struct {
	file string
	line int
	key  string
}

func (l *linter) add(severity Severity, site *siteView, node *nodeView, where at, reason, fix string) {
	f := Finding{Rule: l.rule, Severity: severity, File: where.file, Line: where.line, Key: where.key, Reason: reason, Mend: fix}
	if site != nil {
		f.Site = site.Name
	}
	if node != nil {
		f.Site, f.Node = node.site.Name, node.Name
	}
	l.found = append(l.found, f)
}

func (l *linter) bad(n *nodeView, where at, reason, fix string) {
	l.add(SeverityError, nil, n, where, reason, fix)
}

func (l *linter) warn(n *nodeView, where at, reason, fix string) {
	l.add(SeverityWarning, nil, n, where, reason, fix)
}

// guc returns the location of a postgresql.conf parameter.
func (n *nodeView) guc(name string) at {
	if n.conf == nil {
		return at{key: name}
	}
	if s, ok := n.conf.Get(name); ok {
		return at{s.File, s.Line, name}
	}
	return at{file: n.Postgres.Path, key: name}
}

// ini returns the location of a dss_inst.ini parameter.
func (n *nodeView) ini(name string) at {
	if n.inst == nil {
		return at{key: name}
	}
	if s, ok := n.inst.Get(name); ok {
		return at{s.File, s.Line, name}
	}
	return at{file: n.Inst.Path, key: name}
}

// value returns the value of a database parameter and whether it is set explicitly.
func (n *nodeView) value(name string) (value string, set bool) {
	value, set = n.settings[name]
	return value, set
}

// has reports whether the node's postgresql.conf or gs_initdb command was provided.
func (n *nodeView) has() bool { return n.conf != nil || n.init.given }

// isOn reports whether a parameter is valid and on.
func (n *nodeView) isOn(name string, r dms.Release) bool {
	on, err := n.settings.Bool(name, r)
	return err == nil && on
}

// port returns the value of a database port parameter, or 0 if it is unknown.
func (n *nodeView) port(name string) int {
	value, set := n.value(name)
	if !set {
		return 0
	}
	p, err := strconv.Atoi(strings.TrimSpace(value))
	if err != nil || p < 1 || p > 65535 {
		return 0
	}
	return p
}

// text returns a dss_inst.ini parameter, or its default if it is not set.
func (n *nodeView) text(name string, l *linter) string {
	if n.inst == nil {
		return ""
	}
	v, err := n.inst.Value(name, l.in.Release)
	if err != nil {
		return ""
	}
	return v.Text()
}

// socketPath returns the socket path of the member's dssserver, or "" if it is unknown.
func (n *nodeView) socketPath() string {
	if n.inst == nil {
		return ""
	}
	p, err := n.inst.Socket()
	if err != nil {
		return ""
	}
	return path.Clean(p)
}

// hosts groups nodes of all sites by machine, in a stable order.
func (l *linter) hosts() [][]*nodeView {
	by := map[string][]*nodeView{}
	for _, n := range l.all() {
		by[n.Host] = append(by[n.Host], n)
	}
	var groups [][]*nodeView
	for _, host := range slices.Sorted(maps.Keys(by)) {
		groups = append(groups, by[host])
	}
	return groups
}

// with returns the nodes that satisfy the predicate. For the other nodes, it records that the named
// input is missing.
func (l *linter) with(nodes []*nodeView, what string, has func(*nodeView) bool) []*nodeView {
	var some []*nodeView
	for _, n := range nodes {
		if has(n) {
			some = append(some, n)
		} else {
			l.needs(what)
		}
	}
	return some
}

func (l *linter) withConf(nodes []*nodeView) []*nodeView {
	return l.with(nodes, "postgresql.conf or gs_initdb's options", (*nodeView).has)
}

func (l *linter) withInst(nodes []*nodeView) []*nodeView {
	return l.with(nodes, "dss_inst.ini", func(n *nodeView) bool { return n.inst != nil })
}

func (l *linter) withFacts(nodes []*nodeView, what string, has func(Facts) bool) []*nodeView {
	return l.with(nodes, what, func(n *nodeView) bool { return n.Facts != nil && has(*n.Facts) })
}

// quoteShort quotes s, truncated to fit in a finding.
func quoteShort(s string) string { return problem.Quote(s, 80) }

// node returns the node with the given name, or nil.
func (s *siteView) node(name string) *nodeView {
	for _, n := range s.nodes {
		if n.Name == name {
			return n
		}
	}
	return nil
}
