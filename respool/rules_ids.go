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
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
)

// ids checks rule 1: instance IDs are consistent, unique and contiguous.
func (l *linter) ids() {
	l.fromDSS()
	l.fromDMS()
	for _, s := range l.sites {
		var known []int
		for _, n := range l.withConf(s.nodes) {
			id, err := n.settings.InstanceID(l.dms)
			if err != nil {
				continue // reported by rule 8
			}
			known = append(known, id)
			if want, given := n.init.option("instance-id"); given && want != strconv.Itoa(id) {
				l.bad(n, n.guc(dms.ParamInstanceID), fmt.Sprintf("is %d, but the database was created with -I %s", id, want), "set it to "+want)
			}
			if _, set := n.value(dms.ParamInstanceID); n.id >= 0 && n.id != id && !set {
				l.bad(n, n.guc(dms.ParamInstanceID), fmt.Sprintf("is not set, which means %d, but INST_ID is %d", id, n.id), fmt.Sprintf("set it to %d", n.id))
			} else if n.id >= 0 && n.id != id {
				l.bad(n, n.ini("INST_ID"), fmt.Sprintf("is %d, but ss_instance_id is %d: the wrong host would be fenced", n.id, id),
					fmt.Sprintf("set INST_ID=%d", id))
			}
		}
		l.withInst(s.nodes)
		slices.Sort(known)
		for i, id := range slices.Compact(known) {
			if id != i && len(known) == len(s.nodes) {
				l.add(SeverityError, s, nil, at{key: dms.ParamInstanceID}, fmt.Sprintf("no node has id %d, but one has id %d", i, id),
					"number the nodes 0 to n-1")
				break
			}
		}
	}
}

// url checks rule 2: ss_interconnect_url is valid and the same on all nodes.
func (l *linter) url() {
	l.fromDMS()
	for _, n := range l.withConf(l.all()) {
		id, err := n.settings.InstanceID(l.dms)
		self, ok := n.url.Instance(id)
		if err != nil || !ok {
			continue
		}
		if n.Facts == nil || len(n.Facts.Addresses) == 0 {
			l.needs("Facts.Addresses")
			continue
		}
		if !self.Addr.Addr().IsLoopback() && !slices.Contains(n.Facts.Addresses, self.Addr.Addr()) {
			l.bad(n, n.guc(dms.ParamURL), fmt.Sprintf("entry %d has %s, which is not an address of this machine", id, self.Addr.Addr()),
				"use an address of the machine")
		}
	}
}

// lists checks rule 3: ss_interconnect_url and DSS_NODES_LIST list the same instances.
func (l *linter) lists() {
	l.fromDSS()
	for _, n := range l.withInst(l.withConf(l.all())) {
		if len(n.url.Instances) == 0 || n.nodes == nil {
			continue // reported by rules 2 and 4
		}
		var inURL, inList dms.InstanceSet
		inURL = n.url.Set()
		for _, i := range n.nodes {
			inList |= dms.SetOf(i.ID)
		}
		if inURL != inList {
			l.bad(n, n.ini("DSS_NODES_LIST"), fmt.Sprintf("has instances %s, but ss_interconnect_url has %s", inList, inURL), "list the same instances in both")
		}
		for _, i := range n.url.Instances {
			if o, ok := n.nodes.Get(i.ID); ok && o.Addr.Addr() != i.Addr.Addr() {
				l.warn(n, n.ini("DSS_NODES_LIST"),
					fmt.Sprintf("instance %d is at %s, but ss_interconnect_url lists it at %s", i.ID, o.Addr.Addr(), i.Addr.Addr()),
					"check that both addresses belong to the same machine")
			}
		}
	}
}

// dssFiles checks rule 4: the DSS configuration files are valid and consistent.
func (l *linter) dssFiles() {
	l.fromDSS()
	l.withInst(l.all())
	l.with(l.all(), "dss_vg_conf.ini", func(n *nodeView) bool { return n.vgs != nil })
	// Package dss compares instances only within a cluster, so compare across clusters here.
	for _, group := range l.hosts() {
		for i, n := range group {
			for _, o := range group[:i] {
				if n.site != o.site && n.id >= 0 && n.id == o.id && n.inst != nil && o.inst != nil && l.number(n, "_SHM_KEY") == l.number(o, "_SHM_KEY") {
					l.bad(n, n.ini("_SHM_KEY"),
						fmt.Sprintf("instance %d of cluster %s on this host has the same shared memory key, so the two instances would corrupt each other's memory",
							o.id, o.site.Name),
						"give one of them another _SHM_KEY")
				}
			}
		}
	}
}

func (l *linter) number(n *nodeView, name string) int64 {
	v, err := n.inst.Value(name, l.in.Release)
	if err != nil {
		return -1
	}
	return v.Int()
}

// socket checks rule 5: ss_dss_conn_path names the socket in LSNR_PATH.
func (l *linter) socket() {
	l.fromDMS()
	for _, n := range l.withInst(l.withConf(l.all())) {
		value, _ := n.value(dms.ParamSocket)
		p, ok := strings.CutPrefix(value, "UDS:")
		want := n.socketPath()
		if !ok || !path.IsAbs(p) || want == "" || l.reportedBy(n, dms.ParamSocket) {
			if !ok && value == "" {
				l.bad(n, n.guc(dms.ParamSocket), "is not set: the database looks for its dssserver in /tmp", "set it to 'UDS:"+want+"'")
			}
			continue
		}
		if path.Clean(p) != want {
			l.bad(n, n.guc(dms.ParamSocket), "is "+quoteShort(value)+", but the socket of instance "+strconv.Itoa(n.id)+" is "+want, "set it to 'UDS:"+want+"'")
		}
	}
}

// reportedBy reports whether the current rule already has a finding for a node's parameter.
func (l *linter) reportedBy(n *nodeView, key string) bool {
	return slices.ContainsFunc(l.found, func(f Finding) bool {
		return f.Rule == l.rule && f.Site == n.site.Name && f.Node == n.Name && f.Key == key
	})
}

// groupNames checks rule 6: the database's volume groups are listed in dss_vg_conf.ini.
func (l *linter) groupNames() {
	l.fromDMS()
	names := []string{dms.ParamVG}
	if conf.Known(dms.ParamDataVG).Has(l.in.Release) {
		names = []string{dms.ParamDataVG, dms.ParamXLogVG}
	}
	for _, n := range l.withConf(l.all()) {
		if n.vgs == nil {
			l.needs("dss_vg_conf.ini")
			continue
		}
		for _, name := range names {
			value, set := n.value(name)
			if !set || value == "" || !strings.HasPrefix(value, "+") {
				continue // already reported by package dms
			}
			if _, ok := n.vgs.Get(value); !ok {
				l.bad(n, n.guc(name), quoteShort(value)+" is not a group in "+n.VGs.Path, "use one of these: "+groupList(n.vgs))
			}
		}
	}
}

func groupList(v *dss.VGs) string {
	var names []string
	for _, g := range v.Groups() {
		names = append(names, "+"+g.Name)
	}
	return strings.Join(names, ", ")
}
