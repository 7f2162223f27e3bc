// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

// Linter collects the mistakes in the files of one or more members.
type Linter struct {
	release   release.Release
	names     []string // the parameters of the release
	servers   []*server
	homes     []*home
	lines     map[string][]string // the lines of each file, as written
	corrected map[string]string   // the text of each file, with evident mistakes corrected
	unparsed  map[string]bool
	found     []Finding
	unchecked []string
}

// New returns a Linter for a release of openGauss.
func New(r release.Release) *Linter {
	return &Linter{release: r, names: conf.Names(r), lines: map[string][]string{}, corrected: map[string]string{}, unparsed: map[string]bool{}}
}

// Path checks a file, a data directory or a DSS_HOME of the named member. The name of a file
// determines its format. An error means that a file could not be checked.
func (l *Linter) Path(path, member string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	switch name := strings.ToLower(filepath.Base(path)); {
	case info.IsDir():
		return l.directory(path, member)
	case strings.Contains(name, "pg_hba"):
		return l.hba(path)
	case strings.Contains(name, "dss_inst"):
		return l.readHome(member, "", path, "")
	case strings.Contains(name, "dss_vg"):
		return l.readHome(member, "", "", path)
	}
	return l.serverFile(path, member)
}

func (l *Linter) directory(dir, member string) error {
	if exists(dss.InstPath(dir)) {
		return l.readHome(member, dir, dss.InstPath(dir), dss.VGsPath(dir))
	}
	main := filepath.Join(dir, "postgresql.conf")
	if !exists(main) {
		return fmt.Errorf("%s contains neither postgresql.conf nor cfg/dss_inst.ini", dir)
	}
	if err := l.serverFile(main, member); err != nil {
		return err
	}
	if hba := filepath.Join(dir, "pg_hba.conf"); exists(hba) {
		return l.hba(hba)
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Finish compares the members, and returns all findings, sorted by file and line. Call it once. An
// error means that a file could not be read; the findings are still valid.
func (l *Linter) Finish() ([]Finding, error) {
	l.pairHomes()
	for _, h := range l.homes {
		l.checkHome(h)
	}
	err := l.pool()
	l.compareHomes()
	l.compareChannels()
	l.compareDCF()
	l.compareDMS()
	l.compareParameters()

	var found []Finding
	seen := map[Finding]bool{} // several members can include the same file
	for _, f := range l.found {
		f.Unparsed = l.unparsed[f.File]
		if !seen[f] && !(f.minor && l.hasError(f)) {
			found = append(found, f)
		}
		seen[f] = true
	}
	slices.SortStableFunc(found, func(a, b Finding) int { return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line)) })
	return found, err
}

// Unchecked returns the sorted names of the parameters whose values could not be checked.
func (l *Linter) Unchecked() []string {
	names := slices.DeleteFunc(slices.Clone(l.unchecked), func(name string) bool {
		return strings.Contains(name, "replconninfo") || name == dcf.ParamConfig
	})
	slices.Sort(names)
	return slices.Compact(names)
}

// at returns a finding that has only its location.
func (l *Linter) at(file string, line int, key string) Finding {
	f := Finding{File: file, Line: line, Key: key}
	if lines := l.lines[file]; line > 0 && line <= len(lines) {
		f.Source = shown(lines[line-1])
	}
	return f
}

func (l *Linter) add(f Finding) { l.found = append(l.found, f) }

// addOnce adds a finding unless its line already has one that is at least as severe.
func (l *Linter) addOnce(f Finding) {
	if !l.hasError(f) && !(f.Warning && slices.ContainsFunc(l.found, f.samePlace)) {
		l.add(f)
	}
}

func (l *Linter) hasError(at Finding) bool {
	return slices.ContainsFunc(l.found, func(f Finding) bool { return !f.Warning && f.samePlace(at) })
}

// flaws is the set of a member's parameters that have a reported error and no evident correction.
type flaws map[string]bool

func (f flaws) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return f[name] })
}
