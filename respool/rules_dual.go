// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/internal/message/problem"
)

// disaster returns a node's disaster mode, or "single" if it has none, and the location where it is
// set.
func (l *linter) disaster(n *nodeView) (mode string, where at) {
	switch r := l.in.Release; {
	case conf.Known(dms.ParamDisasterMode).Has(r):
		return strings.ToLower(n.settings.Text(dms.ParamDisasterMode, l.dms)), n.guc(dms.ParamDisasterMode)
	case n.isOn("ss_enable_dorado", l.dms):
		return string(Dorado), n.guc("ss_enable_dorado")
	case n.isOn("ss_stream_cluster", l.dms):
		return string(Stream), n.guc("ss_stream_cluster")
	case conf.Known("cluster_run_mode").Has(r) && n.settings["xlog_file_path"] != "":
		return string(Dorado), n.guc("xlog_file_path")
	case conf.Known("ss_enable_dorado").Has(r):
		return "single", n.guc("ss_enable_dorado")
	}
	return "single", n.guc("cluster_run_mode")
}

// dualModes returns how to select a disaster mode with the parameters of the release.
func (l *linter) dualModes() string {
	switch r := l.in.Release; {
	case conf.Known(dms.ParamDisasterMode).Has(r):
		return "set it to dorado or stream"
	case conf.Known("ss_stream_cluster").Has(r):
		return "set ss_enable_dorado = on, or ss_stream_cluster = on"
	case conf.Known("ss_enable_dorado").Has(r):
		return "set ss_enable_dorado = on"
	}
	return "set xlog_file_path to the WAL device that both clusters share"
}

// slots calls a function for each of the node's channels to the other cluster, in numeric order.
func (n *nodeView) slots(each func(name, value string)) {
	for i := 1; i <= 8; i++ {
		name := "cross_cluster_replconninfo" + strconv.Itoa(i)
		if value := n.settings[name]; strings.TrimSpace(value) != "" {
			each(name, value)
		}
	}
}

func (n *nodeView) hasSlots() bool {
	has := false
	n.slots(func(string, string) { has = true })
	return has
}

// part returns the run mode of a node's cluster, or "" if the input does not specify one.
func (l *linter) part(n *nodeView) string {
	if conf.Known("cluster_run_mode").Has(l.in.Release) {
		return n.settings["cluster_run_mode"]
	}
	if n.RunMode == RunModeNone {
		return ""
	}
	return n.RunMode
}

// modes checks rule 20: DSS, the database and CM agree on the run mode and disaster mode.
func (l *linter) modes() {
	l.fromDSS()
	l.fromDMS()
	var parts []string
	for _, s := range l.sites {
		part := ""
		for _, n := range l.withConf(s.nodes) {
			mode, where := l.disaster(n)
			switch {
			case mode == "single" && n.hasSlots():
				l.bad(n, where, "is single, but cross_cluster_replconninfo is set: builds and failover across clusters are refused",
					l.dualModes())
			case mode == string(Dorado):
				l.dorado(n, where)
			case mode == string(Stream):
				l.waits(n)
			}
			if mode != "single" {
				l.startMode(n)
			}
			if p := l.part(n); p != "" {
				if part != "" && p != part {
					l.bad(n, at{key: "-z"}, "is "+p+", but "+part+" on another node of the cluster", "start all nodes of a cluster with the same mode")
				}
				part = p
			}
		}
		parts = append(parts, part)
		l.doubleMode(s, part)
	}
	if len(l.sites) == 2 && parts[0] != "" && parts[0] == parts[1] {
		l.add(SeverityError, l.sites[1], nil, at{key: "-z"}, "both clusters are "+parts[0], "make one primary and the other standby")
	}
	l.sameMode()
}

// waits warns if commits would wait for the other cluster. This happens with the default settings
// that gs_initdb writes.
func (l *linter) waits(n *nodeView) {
	const name = "synchronous_standby_names"
	if names := strings.TrimSpace(n.settings.Text(name, l.dms)); names != "" {
		l.warn(n, n.guc(name), "is "+quoteShort(names)+", and WAL is streamed: writes are blocked while no standby of the other cluster is connected",
			"set it to '', unless that is intended")
	}
}

// startMode checks that gaussdb is started with -z if the release supports it, and that DSS has the
// same run mode.
func (l *linter) startMode(n *nodeView) {
	if l.in.Release.Can(release.RunModeFlag) {
		switch n.RunMode {
		case "":
			l.needs("Node.RunMode")
		case RunModeNone:
			l.bad(n, at{key: "-z"}, "gaussdb is started without -z: the server treats its cluster as standalone",
				"start it with -z cluster_primary or cluster_standby")
		case runPrimary, runStandby:
		default:
			l.bad(n, at{key: "-z"}, quoteShort(n.RunMode)+" is fatal", "use cluster_primary or cluster_standby")
		}
	}
	part := l.part(n)
	mode, _ := l.disaster(n)
	if n.inst == nil || part == "" || mode != string(Dorado) || !dss.ParamReleases("CLUSTER_RUN_MODE").Has(l.in.Release) || !hasLogGroup(l.in.Release) {
		return
	}
	if got := n.text("CLUSTER_RUN_MODE", l); got != "" && got != part {
		l.bad(n, n.ini("CLUSTER_RUN_MODE"), "is "+got+", but the databases run as "+part, "set CLUSTER_RUN_MODE="+part)
	}
}

// dorado checks that WAL has its own volume group and that XLOG_VG_ID refers to it.
func (l *linter) dorado(n *nodeView, where at) {
	if !hasLogGroup(l.in.Release) {
		return
	}
	data, log := n.settings[dms.ParamDataVG], n.settings[dms.ParamXLogVG]
	if data == "" || log == "" {
		return // reported by rule 6
	}
	if data == log {
		l.bad(n, where, "is dorado, but data and WAL share a volume group named "+log, "move WAL to a separate volume group")
		return
	}
	if n.inst == nil || n.vgs == nil {
		l.needs("dss_inst.ini and dss_vg_conf.ini")
		return
	}
	g, ok := n.vgs.Get(log)
	if !ok {
		return // reported by rule 6
	}
	switch id := l.number(n, "XLOG_VG_ID"); {
	case g.ID == 0:
		l.bad(n, n.groupAt(g), "is the first group, and XLOG_VG_ID cannot be 0", "list the data group first")
	case id != int64(g.ID):
		l.bad(n, n.ini("XLOG_VG_ID"), fmt.Sprintf("is %d, but the WAL group %s is number %d", id, log, g.ID), fmt.Sprintf("set XLOG_VG_ID=%d", g.ID))
	}
}

// doubleMode compares CM's mode with that of the databases.
func (l *linter) doubleMode(s *siteView, part string) {
	if s.DoubleMode == nil {
		if part != "" && !s.isTest() {
			l.needs("Site.DoubleMode")
		}
		return
	}
	names := []string{"", runPrimary, runStandby}
	if m := *s.DoubleMode; m < 0 || m > 2 {
		l.add(SeverityError, s, nil, at{key: "ss_double_cluster_mode"}, fmt.Sprintf("is %d", m), "use 0, 1 or 2")
	} else if part != names[m] {
		l.add(SeverityError, s, nil, at{key: "ss_double_cluster_mode"}, fmt.Sprintf("is %d, but the databases run as %s", m, quoteShort(part)),
			fmt.Sprintf("set it to %d on agent and server", max(0, slices.Index(names, part))))
	}
}

// sameMode checks that both clusters have the same disaster mode.
func (l *linter) sameMode() {
	first := ""
	for _, n := range l.all() {
		if !n.has() {
			continue
		}
		mode, where := l.disaster(n)
		if first == "" {
			first = mode
		}
		if mode != first && len(l.sites) == 2 && n.site == l.sites[1] {
			l.bad(n, where, "the disaster mode is "+mode+", but "+first+" in the other cluster", "set the same mode in both")
		}
	}
}

// locks checks rule 22: xlog_lock_file_path is equal within a cluster and differs between clusters.
func (l *linter) locks() {
	firsts := map[string]*siteView{}
	for _, s := range l.sites {
		first, have := "", false
		for _, n := range s.nodes {
			if n.settings["xlog_file_path"] == "" {
				continue
			}
			lock := n.settings["xlog_lock_file_path"]
			if have && lock != first {
				l.bad(n, n.guc("xlog_lock_file_path"), "is "+quoteShort(lock)+", but "+quoteShort(first)+
					" on another node of the cluster", "use the same value on all nodes of a cluster")
			}
			if !have {
				first, have = lock, true
			}
			if o, taken := firsts[lock]; taken && o != s && lock != "" {
				l.bad(n, n.guc("xlog_lock_file_path"), "is also used by cluster "+o.Name+": each cluster would lock the other out of its WAL",
					"give each cluster its own")
			}
		}
		if have {
			firsts[first] = s
		}
	}
}

// sharedLog checks rule 23: xlog_file_path and xlog_file_size suit the disaster mode.
func (l *linter) sharedLog() {
	l.sameLogSize()
	paths := map[string]bool{}
	for _, n := range l.withConf(l.all()) {
		file := n.settings["xlog_file_path"]
		if file == "" {
			continue
		}
		where := n.guc("xlog_file_path")
		mode, _ := l.disaster(n)
		if mode == string(Dorado) && hasLogGroup(l.in.Release) {
			l.warn(n, where, "is set, but dorado mode already keeps its own record in the WAL volume group, so a thread copies WAL needlessly",
				"leave it unset")
		}
		paths[file] = true
		if len(paths) > 1 {
			l.bad(n, where, "differs from the file on the other nodes", "use the same value on all nodes of both clusters")
		}
		const segment = 1 << 30
		p, _ := conf.ParamByName("xlog_file_size")
		value, set := n.value("xlog_file_size")
		if !set {
			continue // the default is a multiple of the segment size
		}
		if v, err := p.Parse(value); err == nil && v.Int()%segment != 0 {
			l.bad(n, n.guc("xlog_file_size"), value+" is not a multiple of 1 GiB, the size of a segment with DSS",
				fmt.Sprintf("use %d", (v.Int()/segment+1)*segment))
		}
	}
}

// sameLogSize reports the nodes of a dual cluster whose xlog_file_size is not the one that most nodes set.
// A standby exits if the shared WAL file has another size (shared_storage_walreceiver.cpp), so this is a
// warning only on a node without that file.
func (l *linter) sameLogSize() {
	const name = "xlog_file_size"
	size := func(n *nodeView) int64 {
		v, _ := conf.Settings(n.settings).Value(name) // 0 for an invalid value, which rule 8 reports
		return v.Int()
	}
	nodes := slices.DeleteFunc(l.all(), func(n *nodeView) bool {
		mode, _ := l.disaster(n)
		return !n.has() || mode == "single" || size(n) == 0
	})
	usual := problem.Most(nodes, func(a, b *nodeView) bool { return b.settings[name] != "" && size(a) == size(b) })
	if usual < 0 {
		return
	}
	for _, n := range nodes {
		want := size(nodes[usual])
		if size(n) == want {
			continue
		}
		severity := SeverityError
		if n.settings["xlog_file_path"] == "" {
			severity = SeverityWarning
		}
		l.add(severity, nil, n, n.guc(name), fmt.Sprintf("is %d, but %d on %s", size(n), want, nodes[usual].label(n)), fmt.Sprintf("set %s = %d", name, want))
	}
}
