// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/respool"
)

// pairHomes finds the DSS_HOME of each server on shared storage.
func (l *Linter) pairHomes() {
	var unpaired []*server
	pair := func(s *server, h *home) {
		// The directory may be a copy. LSNR_PATH is compared with the server's socket instead.
		s.home = h
		h.paired = true
		h.Home.Dir = ""
	}
	for _, s := range l.servers {
		if _, ok := l.usesDMS(s); !ok {
			continue
		}
		if i := l.homeOf(s); i >= 0 {
			pair(s, l.homes[i])
		} else {
			unpaired = append(unpaired, s)
		}
	}
	// If all others have a partner, the last two belong together even though their ids differ.
	left := slices.DeleteFunc(slices.Clone(l.homes), func(h *home) bool { return h.Home.Dir == "" })
	if len(unpaired) == 1 && len(left) == 1 && len(l.homes) > 1 {
		pair(unpaired[0], left[0])
	}
}

// homeOf finds the DSS_HOME directory of db among those given to the linter, and returns its index
// or -1. The directory may have been copied from another host, so it is matched by path suffix, or
// else by instance number. If several match, the one nearest to the data directory is chosen.
func (l *Linter) homeOf(db *server) int {
	socket := socketDir(db.settings)
	best, most := -1, 0
	for i, m := range l.homes {
		if m.paired || m.Home.Dir == "" || m.Home.Inst == nil {
			continue
		}
		const byPath, byID = 1 << 20, 1 << 19 // match scores, larger than any path length
		score := 0
		if socket != "" && strings.HasSuffix(filepath.Clean(m.Home.Dir), socket) {
			score += byPath
		}
		if id, err := m.Home.Inst.InstanceID(); err == nil && strconv.Itoa(id) == db.settings["ss_instance_id"] {
			score += byID
		}
		if score == 0 {
			continue
		}
		for a, b := m.Home.Dir, db.path; a != "" && b != "" && a[0] == b[0]; a, b = a[1:], b[1:] {
			score++
		}
		if score > most {
			best, most = i, score
		}
	}
	return best
}

// socketDir returns the DSS_HOME path from a database's settings.
func socketDir(s conf.Settings) string {
	if path, ok := strings.CutPrefix(s["ss_dss_conn_path"], "UDS:"); ok {
		return filepath.Dir(path)
	}
	return ""
}

// poolRules has the effect of violating a rule of package respool, and whether the rule depends on
// the ids and lists of the instances.
//
// read-only
var poolRules = map[respool.Rule]struct {
	effect        string
	needsIdentity bool
}{
	1:  {noCluster, true},
	2:  {noCluster, true},
	3:  {"DSS and the databases disagree about the instances", true},
	4:  {"the DSS instances may not work together", true},
	5:  {"the server cannot connect to its dssserver", false},
	6:  {"the server cannot find its files", false},
	9:  {"the instances cannot connect securely", false},
	11: {"a server may be unable to open its port", true},
	12: {"a server may be unable to open its port", true},
	13: {"the instances overwrite each other's files", true},
	16: {"concurrent writes can corrupt the volumes", true},
	25: {"the database is not protected by passwords", false},
}

// pool checks DSS, DMS and the databases as one cluster, for the members of which both the DSS_HOME
// and the data directory were given.
func (l *Linter) pool() error {
	servers := slices.DeleteFunc(slices.Clone(l.servers), func(s *server) bool { return s.home == nil })
	if len(servers) == 0 {
		return nil
	}
	var site respool.Site
	var errs []error
	for _, s := range servers {
		l.compareIDs(s)
		l.checkGroupNames(s)
		n, err := l.node(s)
		site.Nodes, errs = append(site.Nodes, n), append(errs, err)
	}
	for _, p := range respool.Lint(respool.Input{Release: l.release, Sites: []respool.Site{site}}).Findings {
		s := named(servers, p.Node)
		if l.isExplained(s, p) {
			continue
		}
		effect := cmp.Or(poolRules[p.Rule].effect, "the cluster may not start or fail over as intended")
		f := l.at(cmp.Or(p.File, s.path), p.Line, p.Key).saying(p.Reason, advice{effect, p.Mend})
		f.Warning = p.Severity != respool.SeverityError
		if !f.Warning && p.Key != "" {
			s.flawed[p.Key], s.home.flawed[s.home.subject(p.File, p.Key)] = true, true
		}
		l.addOnce(f)
	}
	return errors.Join(errs...)
}

// isExplained reports whether a finding may follow from an error that is already reported.
func (l *Linter) isExplained(s *server, p respool.Finding) bool {
	switch {
	case l.anyFlawed(p.Key) || l.anyHomeFlawed(s.home.subject(p.File, p.Key)):
		return true
	case p.Key == dms.ParamSocket && s.home.flawed["LSNR_PATH"]:
		return true
	case slices.Contains([]string{dms.ParamVG, dms.ParamDataVG, dms.ParamXLogVG}, p.Key):
		return l.anyHomeFlawed(groupsFile)
	}
	doubtful := l.anyFlawed(dms.ParamInstanceID, dms.ParamURL, dms.ParamEnableDMS, dms.ParamEnableDSS) || l.anyHomeFlawed(instID, nodesList)
	return doubtful && poolRules[p.Rule].needsIdentity
}

// compareIDs checks that a server and its DSS instance have the same id. If they differ, the wrong
// one is the id that another member also has.
func (l *Linter) compareIDs(s *server) {
	r, _ := l.usesDMS(s)
	id, err := dms.Settings(s.settings).InstanceID(r)
	inst, instErr := s.home.Home.Inst.InstanceID()
	unreliable := errors.Join(err, instErr) != nil || s.incomplete || s.flawed[dms.ParamInstanceID] || s.home.flawed[instID]
	if unreliable || id == inst {
		return
	}
	const effect = "the wrong host would be fenced"
	s.flawed[dms.ParamInstanceID], s.home.flawed[instID] = true, true
	if slices.ContainsFunc(l.servers, func(o *server) bool { return o != s && o.settings[dms.ParamInstanceID] == strconv.Itoa(id) }) {
		l.add(l.setting(s, dms.ParamInstanceID).saying(fmt.Sprintf("is %d, but INST_ID is %d", id, inst),
			advice{effect, fmt.Sprintf("set ss_instance_id = %d", inst)}))
		return
	}
	set, _ := s.home.Home.Inst.Get(instID)
	at := l.at(cmp.Or(set.File, s.home.Home.Inst.Name()), set.Line, instID)
	l.add(at.saying(fmt.Sprintf("is %d, but ss_instance_id is %d", inst, id), advice{effect, fmt.Sprintf("set INST_ID=%d", id)}))
}

// checkGroupNames reports a volume group that no DSS instance has. A comparison of the servers
// could not determine which of them is wrong.
func (l *Linter) checkGroupNames(s *server) {
	var groups []string
	for _, h := range l.homes {
		if h.paired {
			for _, g := range h.Home.VGs.Groups() {
				groups = append(groups, "+"+g.Name)
			}
		}
	}
	for _, name := range []string{dms.ParamDataVG, dms.ParamXLogVG} {
		value := s.settings[name]
		if value == "" || slices.Contains(groups, value) || s.flawed[name] || l.anyHomeFlawed(groupsFile) {
			continue
		}
		s.flawed[name] = true
		fix := instead(cmp.Or(nearest(value, groups), "a group of that file"), value)
		l.add(l.setting(s, name).saying(quote(value)+" is not a group in "+s.home.Home.VGs.Name(), advice{"the server cannot find its files", fix}))
	}
}

// node returns the corrected files of a member.
func (l *Linter) node(s *server) (respool.Node, error) {
	files := s.home.Home
	n := respool.Node{
		Name: s.name, DataDir: filepath.Dir(s.path),
		Postgres: respool.File{Path: s.path, Text: l.corrected[s.path]},
		Inst:     respool.File{Path: files.Inst.Name(), Text: files.Inst.String()},
		VGs:      respool.File{Path: files.VGs.Name(), Text: files.VGs.String()},
	}
	if socket, err := files.Inst.Socket(); err == nil {
		n.DSSHome = filepath.Dir(socket)
	}
	r, _ := l.usesDMS(s)
	url, _ := dms.Settings(s.settings).URL(r) // checkDMS reports an invalid URL
	for _, e := range url.Instances {
		if strconv.Itoa(e.ID) == s.settings[dms.ParamInstanceID] {
			n.Host = e.Addr.Addr().String()
		}
	}
	path := filepath.Join(n.DataDir, "pg_hba.conf")
	text, checked := l.corrected[path]
	if !checked {
		raw, err := l.read(path)
		if errors.Is(err, fs.ErrNotExist) {
			return n, nil
		} else if err != nil {
			return n, err
		}
		text = l.decode(path, raw, hbaRejected)
	}
	n.HBA = respool.File{Path: path, Text: text}
	return n, nil
}
