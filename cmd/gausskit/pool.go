// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/respool"
)

// Checks for resource pooling, where databases share one storage. If both the DSS_HOME and the data
// directory of a member are given, the cluster-wide rules check them together.

// database is a parsed postgresql.conf.
type database struct {
	name, file string
	settings   conf.Settings
}

// place is a line that has a problem.
type place struct {
	file string
	line int
}

// pool runs the full shared-storage checks on each member for which all files were given. Those
// members are then excluded from the checks for incomplete sets of files.
func (l *linter) pool() {
	r, err := dms.ParseRelease(l.release.Like().String())
	if err != nil {
		return // the member does not use shared storage
	}
	var site respool.Site
	for _, db := range l.databases {
		if !dms.Settings(db.settings).Enabled(r) {
			continue
		}
		i := l.homeOf(db)
		if i < 0 {
			continue
		}
		n, err := readNode(db, l.homes[i].Home.Dir, r)
		if err != nil {
			l.unread = append(l.unread, err)
			continue
		}
		site.Nodes = append(site.Nodes, n)
		l.homes = slices.Delete(l.homes, i, i+1)
		l.pooled = append(l.pooled, db.name)
	}
	if len(site.Nodes) == 0 {
		return
	}
	for _, f := range respool.Lint(respool.Input{Release: l.release, Sites: []respool.Site{site}}).Findings {
		if f.Line > 0 && slices.Contains(l.places, place{f.File, f.Line}) {
			continue // the single-file checks already reported this problem
		}
		text := f.Reason + "; " + f.Mend
		if f.Key != "" {
			text = f.Key + ": " + text
		}
		switch {
		case f.Line > 0:
			text = f.File + ":" + strconv.Itoa(f.Line) + ": " + text
		case f.File != "":
			text = f.File + ": " + text
		case f.Node != "":
			text = f.Node + ": " + text
		}
		l.add(f.Severity == respool.SeverityError, text)
	}
}

// homeOf finds the DSS_HOME directory of db among those given to the linter, and returns its index
// or -1. The directory may have been copied from another host, so it is matched by path suffix, or
// else by instance number. If several match, the one nearest to the data directory is chosen.
func (l *linter) homeOf(db database) int {
	socket := socketDir(db.settings)
	best, most := -1, 0
	for i, m := range l.homes {
		if m.Home.Dir == "" || m.Home.Inst == nil {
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
		for a, b := m.Home.Dir, db.file; a != "" && b != "" && a[0] == b[0]; a, b = a[1:], b[1:] {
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

// readNode reads the files of a member.
func readNode(db database, home string, r dms.Release) (respool.Node, error) {
	dir := filepath.Dir(db.file)
	n := respool.Node{Name: db.name, DSSHome: socketDir(db.settings), DataDir: dir}
	s := dms.Settings(db.settings)
	if url, err := s.URL(r); err == nil { // one of the lint rules reports an invalid URL
		for _, e := range url.Instances {
			if strconv.Itoa(e.ID) == db.settings["ss_instance_id"] {
				n.Host = e.Addr.Addr().String()
			}
		}
	}
	var errs []error
	for _, f := range []struct {
		to   *respool.File
		path string
	}{{&n.Inst, dss.InstPath(home)}, {&n.VGs, dss.VGsPath(home)}, {&n.Postgres, db.file}, {&n.HBA, filepath.Join(dir, "pg_hba.conf")}} {
		text, err := os.ReadFile(f.path)
		if err == nil {
			*f.to = respool.File{Path: f.path, Text: string(text)}
		} else if !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
	}
	return n, errors.Join(errs...)
}
