// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/replconn"
)

// This file has the lint checks for parameters with structured values, and for consistency between
// members.

// together checks replication, DCF and shared storage, for one member or across all of them.
func (l *linter) together() {
	for _, f := range dss.LintCluster(l.homes, dss.Target{Release: l.release}) {
		if f.Reason != dss.ReasonNoSettings { // skip findings caused only by a DSS file that was not given
			l.add(!f.Reason.IsWarning(), f.Error())
		}
	}
	if len(l.members) == 0 {
		return
	}
	l.channels()
	l.group()
	l.storage()
	if len(l.members) > 1 {
		var synced []string
		for _, d := range conf.Diff(l.members) {
			if d.Rule == conf.RuleSynced {
				synced = append(synced, d.Name)
				continue
			}
			l.add(true, d.String())
		}
		if len(synced) > 0 {
			l.add(false, "configuration sync will overwrite these standby values with the primary's: "+strings.Join(synced, ", "))
		}
	}
}

// channels checks replconninfo.
func (l *linter) channels() {
	var all []replconn.MemberSettings
	used := false
	for _, m := range l.members {
		var s replconn.Settings
		for slot := range replconn.Slots() {
			if text := m.Settings[slot.String()]; text != "" {
				s, used = s.With(slot, text), true
			}
		}
		all = append(all, replconn.MemberSettings{Member: m.Name, Settings: s})
		for _, f := range s.Lint() {
			if f.Reader == replconn.ReaderSDR && !replicatesAcross(s) {
				continue // this tool reads the values only in cross-cluster replication
			}
			// It is an error if the server rejects or misreads the value, and a warning if only a
			// tool does.
			server := f.Reader == replconn.ReaderServer || f.Reader == replconn.ReaderCareful
			l.add(server && (f.Code <= replconn.CodeReadsOther || f.Code == replconn.CodeTooLong), m.Name+": "+f.String())
		}
	}
	if !used || len(all) < 2 {
		return
	}
	mesh, conflicts := replconn.Rebuild(all)
	for _, c := range conflicts {
		if c.Kind != replconn.ConflictInvalid { // reported above
			l.add(true, c.Error())
		}
	}
	if len(conflicts) == 0 {
		for _, c := range mesh.Check() {
			l.add(true, c.Error())
		}
	}
}

// replicatesAcross reports whether a server replicates to another cluster.
func replicatesAcross(s replconn.Settings) bool {
	for slot, text := range s.All() {
		if slot.IsCrossCluster() && text != "" {
			return true
		}
	}
	return false
}

// group checks dcf_config and the other parameters of DCF.
func (l *linter) group() {
	var nodes []dcf.NodeSettings
	for _, m := range l.members {
		if s := dcf.Settings(m.Settings); s.Enabled() || s[dcf.ParamConfig] != "" {
			nodes = append(nodes, dcf.NodeSettings{Name: m.Name, Settings: s})
		}
	}
	var found dcf.Problems
	switch len(nodes) {
	case 0:
	case 1:
		found = nodes[0].Settings.Check()
	default:
		_, found = dcf.Rebuild(nodes)
	}
	for _, f := range found {
		if f.Node == "" {
			f.Node = nodes[0].Name
		}
		l.add(true, f.Error())
	}
}

// storage checks the parameters of shared storage.
func (l *linter) storage() {
	r, err := dms.ParseRelease(l.release.Like().String())
	if err != nil {
		return // no shared storage
	}
	var nodes []dms.NodeSettings
	for _, m := range l.members {
		if s := dms.Settings(m.Settings); s.Enabled(r) && !slices.Contains(l.pooled, m.Name) {
			nodes = append(nodes, dms.NodeSettings{Name: m.Name, Settings: s})
		}
	}
	var found dms.Problems
	switch len(nodes) {
	case 0:
	case 1:
		found = nodes[0].Settings.Check(r)
	default:
		_, found = dms.Rebuild(nodes, r)
	}
	for _, f := range found {
		l.add(!f.Reason.IsAdvice(), f.Error())
	}
}
