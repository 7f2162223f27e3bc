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
	"github.com/gausskit/gausskit/internal/host/smallfile"
)

// maxSize is the size limit of a file in bytes, far above what a configuration needs.
const maxSize = 1 << 20

// Linter collects the mistakes in the files of one or more members.
type Linter struct {
	release   release.Release
	names     []string // the parameters of the release
	servers   []*server
	homes     []*home
	ruleFiles []ruleFile
	raw       map[string][]byte   // the content of each file
	lines     map[string][]string // the lines of each file, as written
	corrected map[string]string   // the text of each file, with evident mistakes corrected
	unparsed  map[string]bool
	found     []Finding
	worst     map[place]severity // of the findings at each place
	unchecked []string
}

// New returns a Linter for a release of openGauss.
func New(r release.Release) *Linter {
	return &Linter{release: r, names: conf.Names(r), raw: map[string][]byte{}, lines: map[string][]string{}, corrected: map[string]string{},
		unparsed: map[string]bool{}, worst: map[place]severity{}}
}

// Path checks a file, a data directory or a DSS_HOME of the named member. The name of a file
// determines its format, or else its content. An error means that a file could not be checked.
func (l *Linter) Path(path, member string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.IsDir() {
		return l.directory(path, member)
	}
	raw, err := l.read(path)
	if err != nil {
		return err
	}
	switch kind := kindOf(filepath.Base(path), raw); kind {
	case kindServer:
		return l.serverFile(path, member)
	case kindHBA:
		return l.hba(path)
	case kindInst:
		return l.readHome(member, "", path, "")
	case kindGroups:
		return l.readHome(member, "", "", path)
	case kindXML:
		l.installation(path, raw)
		return nil
	case kindSites:
		return l.relation(path, raw)
	case kindOwn:
		return fmt.Errorf("%s is %s; check it with member.Load or service.Load", path, kind)
	default:
		return fmt.Errorf("%s is %s, which lint does not check", path, kind)
	}
}

// read returns the content of a file, up to a size far above that of any configuration. It reads each
// path once, because it may be a pipe.
func (l *Linter) read(path string) (raw []byte, err error) {
	raw, ok := l.raw[path]
	if ok || path == os.DevNull {
		return raw, nil
	}
	if raw, err = smallfile.Read(path, maxSize); err == nil {
		l.raw[path] = raw
	}
	return raw, err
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
	if !l.reportSeveralClusters() {
		l.compareChannels()
		l.compareDCF()
		l.compareDMS()
		l.compareParameters()
		l.compareStandbyNames()
	}
	for _, f := range l.ruleFiles {
		l.checkRules(f)
	}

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

// Unchecked returns the parameters, and other parts of the files, that could not be checked, in alphabetical order.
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

func (l *Linter) add(f Finding) {
	l.found = append(l.found, f)
	l.worst[f.place()] = max(l.worst[f.place()], f.severity())
}

// addOnce adds a finding unless its line already has one that is at least as severe.
func (l *Linter) addOnce(f Finding) {
	if l.worst[f.place()] < f.severity() {
		l.add(f)
	}
}

func (l *Linter) hasError(at Finding) bool { return l.worst[at.place()] == severityError }

// flaws is the set of a member's parameters that have a reported error and no evident correction.
type flaws map[string]bool

func (f flaws) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return f[name] })
}
