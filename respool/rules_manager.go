// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dms"
)

const simulated = "simulation"

// manager checks rule 17: DSS_CM_SO_NAME matches the builds, and the library can be found.
func (l *linter) manager() {
	l.fromDSS()
	for _, n := range l.withInst(l.all()) {
		library := n.text("DSS_CM_SO_NAME", l)
		if n.site.Test == nil {
			l.needs("Site.Test")
		}
		if n.Facts == nil {
			l.needs("Facts.Libraries, DSSTest and DMSTest")
			continue
		}
		f := n.Facts
		if f.DMSTest == nil {
			l.needs("Facts.DMSTest")
		}
		if library == simulated && f.DSSTest == nil {
			l.needs("Facts.DSSTest")
		}
		if library != "" && library != simulated && f.Libraries == nil {
			l.needs("Facts.Libraries")
		}
		where := n.ini("DSS_CM_SO_NAME")
		switch {
		case library == simulated && f.DSSTest != nil && !*f.DSSTest && n.site.isTest():
			l.bad(n, where, "is simulation, but dssserver is built without DSSTEST", "set DSS_CM_SO_NAME=libclient.so, or build DSS for tests")
		case library == simulated && f.DMSTest != nil && !*f.DMSTest:
			l.bad(n, where, "is simulation, but libdms.so uses CM: DSS and the database would follow different managers",
				"build DMS for tests (DMSTest), or use CM for both")
		case library != "" && library != simulated && f.DMSTest != nil && *f.DMSTest:
			l.bad(n, where, "is "+library+", but libdms.so is a test build and reads the simulation's file",
				"build DMS without DMSTest, or use the simulated CM for both DSS and DMS")
		}
		if library != "" && library != simulated && f.Libraries != nil &&
			!slices.ContainsFunc(f.Libraries, func(p string) bool { return path.Base(p) == path.Base(library) }) {
			l.bad(n, where, library+" is not in the library search path: dssserver exits", "install CM's client library in GAUSSHOME/lib")
		}
	}
}

// simulation checks rule 18: the simulated CM's file is configured, writable and valid.
func (l *linter) simulation() {
	owner := map[string]*siteView{} // keyed by host and path
	for _, s := range l.sites {
		if !slices.ContainsFunc(s.nodes, func(n *nodeView) bool {
			return n.text("DSS_CM_SO_NAME", l) == simulated || n.Simulation.Given() || n.Env["CM_CONFIG_PATH"] != ""
		}) {
			continue
		}
		for _, n := range s.nodes {
			l.simulationEnv(n)
			if !n.Simulation.Given() {
				l.needs("the simulation's file")
				continue
			}
			key := n.Host + "\x00" + n.Simulation.Path
			if o, taken := owner[key]; taken && o != s {
				l.bad(n, at{file: n.Simulation.Path}, "is also used by cluster "+o.Name, "give each cluster its own")
			} else {
				owner[key] = s
			}
			l.simulationFile(n)
			if n.Facts != nil && n.Facts.Writable != nil && !*n.Facts.Writable {
				l.bad(n, at{file: n.Simulation.Path}, "is not writable, but a switchover must write it", "make it writable for the servers' user")
			}
		}
	}
}

func (l *linter) simulationEnv(n *nodeView) {
	if n.Env == nil {
		l.needs("Node.Env")
		return
	}
	where := at{key: "CM_CONFIG_PATH"}
	switch p := n.Env["CM_CONFIG_PATH"]; {
	case p == "":
		l.bad(n, where, "is not exported: the servers assume that all instances are online and that instance 0 is the primary",
			"export it to dssserver and gaussdb")
	case n.Simulation.Given() && path.Clean(p) != path.Clean(n.Simulation.Path):
		l.bad(n, where, "is "+p+", but the file is "+n.Simulation.Path, "name the same file")
	}
}

// simulationFile parses the file as CBB does. Only two keys are allowed, both numeric.
func (l *linter) simulationFile(n *nodeView) {
	values := map[string]uint64{}
	for i, line := range strings.Split(n.Simulation.Text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		key, value, ok := strings.Cut(line, "=")
		key = strings.ToUpper(strings.TrimSpace(key))
		where := at{n.Simulation.Path, i + 1, key}
		number, err := strconv.ParseUint(strings.TrimSpace(value), 10, 64)
		switch {
		case !ok || key != "REFORMER_ID" && key != "BITMAP_ONLINE":
			where.key = ""
			l.bad(n, where, "only REFORMER_ID and BITMAP_ONLINE are allowed: the file is refused", "remove the line")
		case err != nil:
			l.bad(n, where, "want a number", "correct the value")
		default:
			if _, again := values[key]; again {
				l.bad(n, where, "appears twice: the file is refused", "remove one of the lines")
			}
			values[key] = number
		}
	}
	reformer, ok := values["REFORMER_ID"]
	online, ok2 := values["BITMAP_ONLINE"]
	where := at{file: n.Simulation.Path, key: "REFORMER_ID"}
	switch {
	case !ok || !ok2:
		l.bad(n, where, "REFORMER_ID and BITMAP_ONLINE are both required", "set both")
	case reformer >= dms.MaxInstances || online>>reformer&1 == 0:
		l.bad(n, where, fmt.Sprintf("is %d, which is not in BITMAP_ONLINE, %d (%s)", reformer, online, dms.InstanceSet(online)),
			"choose an online instance as the reformer")
	case len(n.url.Instances) > 0 && dms.InstanceSet(online)&^n.url.Set() != 0:
		l.bad(n, at{file: n.Simulation.Path, key: "BITMAP_ONLINE"}, fmt.Sprintf("has instances %s, which ss_interconnect_url does not have",
			dms.InstanceSet(online)&^n.url.Set()), "list only instances of the cluster")
	}
}
