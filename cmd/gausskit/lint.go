// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/release"
)

func (p *program) lintCommand() *cobra.Command {
	version, strict := "", false
	var values []string
	cmd := &cobra.Command{
		Use:   "lint PATH...",
		Short: "Check openGauss configuration files, and their consistency across members",
		Long: "Check openGauss files without a server: postgresql.conf, pg_hba.conf, dss_inst.ini, dss_vg_conf.ini, and\n" +
			"gausskit member files. A directory must be a data directory or a DSS_HOME. Given the files of several members,\n" +
			"lint also checks that they are consistent: replconninfo, dcf_config, shared storage and parameters. For\n" +
			"shared storage, pass every DSS_HOME and every data directory to check DSS, DMS and the databases as one\n" +
			"cluster.",
		Example: "  gausskit lint /data/m1/postgresql.conf\n  gausskit lint m1.conf m2.conf m3.conf   # also checks consistency\n" +
			"  gausskit lint /srv/dss0 /srv/dn0 /srv/dss1 /srv/dn1   # shared storage\n" +
			"  gausskit lint --value \"replconninfo1=localhost=10.0.0.1 localport=5433 remotehost=10.0.0.2 remoteport=5433\"",
		RunE: func(cmd *cobra.Command, paths []string) error {
			if err := p.options.complete(cmd, p.env); err != nil {
				return err
			}
			if len(paths) == 0 && len(values) == 0 {
				return usage(errors.New("lint needs files or directories, or --value"))
			}
			l := linter{release: release.Latest()}
			if version != "" {
				var err error
				if l.release, err = release.Parse(version); err != nil {
					return usage(err)
				}
			}
			for i, name := range separately(paths) {
				l.path(paths[i], name)
			}
			l.values(values)
			l.pool()
			l.together()
			return errors.Join(p.writeFindings(l.found, l.uncheckedNames(), strict), errors.Join(l.unread...))
		},
	}
	cmd.Flags().StringVar(&version, "release", "", "the `version` of openGauss, such as 6.0.0 (default: the newest known)")
	cmd.Flags().StringArrayVar(&values, "value", nil, "check a postgresql.conf setting, given as `name=value`, instead of a file")
	cmd.Flags().BoolVar(&strict, "strict", false, "exit with code 7 for warnings, too")
	return cmd
}

// finding is a problem in a file, or an inconsistency between files.
type finding struct {
	Severity string `json:"severity"` // error or warning
	Text     string `json:"text"`     // includes the location
}

const (
	severityError   = "error"
	severityWarning = "warning"
)

func (p *program) writeFindings(found []finding, unchecked []string, strict bool) error {
	bad := 0
	for _, f := range found {
		if strict || f.Severity == severityError {
			bad++
		}
	}
	if p.options.output == outputJSON {
		if err := p.writeJSON(append([]finding{}, found...)); err != nil {
			return err
		}
	} else {
		for _, f := range found {
			color := yellow
			if f.Severity == severityError {
				color = red
			}
			fmt.Fprintf(p.out, "%s: %s\n", p.paint(color, f.Severity), plain(f.Text))
		}
	}
	notes := p.out
	switch {
	case p.options.output == outputJSON:
		notes = p.errOut // the JSON array holds only problems
	case len(found) == 0 && len(unchecked) == 0:
		fmt.Fprintln(p.out, "no problems found")
	case len(found) == 0:
		fmt.Fprintln(p.out, "no problems found in the checked values")
	}
	if len(unchecked) > 0 {
		p.wrapped(notes, "values not checked: ", plain(strings.Join(unchecked, ", ")), plainStyle)
	}
	if bad > 0 {
		return &codedError{exitFound, fmt.Errorf("%d problems", bad)}
	}
	return nil
}

// linter collects the problems in the files of one or more members.
type linter struct {
	release   release.Release
	members   []conf.Member
	homes     []dss.Member
	databases []database
	pooled    []string // databases whose shared storage is checked
	places    []place  // locations of the problems found in single files
	found     []finding
	unchecked []string // parameters that conf.Lint cannot validate
	unread    []error
}

// uncheckedNames returns the parameters that were not checked. It omits those that the cross-member
// checks parse, because parsing validates them.
func (l *linter) uncheckedNames() []string {
	names := slices.DeleteFunc(slices.Clone(l.unchecked), func(name string) bool { return strings.Contains(name, "replconninfo") || name == "dcf_config" })
	slices.Sort(names)
	return slices.Compact(names)
}

func (l *linter) add(fatal bool, text string) {
	severity := severityWarning
	if fatal {
		severity = severityError
	}
	l.found = append(l.found, finding{severity, text})
}

// separately returns a member name for each path. It derives the member names from the part of each
// path that differs from the others: m1 and m2 for /data/m1/postgresql.conf and
// /data/m2/postgresql.conf.
func separately(paths []string) []string {
	if len(paths) < 2 {
		return paths
	}
	split, least := make([][]string, len(paths)), 0
	for i, path := range paths {
		split[i] = strings.Split(filepath.Clean(path), string(filepath.Separator))
		if i == 0 || len(split[i]) < least {
			least = len(split[i])
		}
	}
	same := func(at func([]string) string) bool {
		return !slices.ContainsFunc(split, func(parts []string) bool { return at(parts) != at(split[0]) })
	}
	head, tail := 0, 0
	for head < least-1 && same(func(parts []string) string { return parts[head] }) {
		head++
	}
	for head+tail < least-1 && same(func(parts []string) string { return parts[len(parts)-1-tail] }) {
		tail++
	}
	out := make([]string, len(paths))
	for i, parts := range split {
		out[i] = filepath.Join(parts[head : len(parts)-tail]...)
	}
	return out
}

// path checks a file, or the files of a directory.
func (l *linter) path(path, member string) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		l.unread = append(l.unread, err)
	case info.IsDir():
		l.directory(path, member)
	default:
		l.file(path, member)
	}
}

func (l *linter) directory(dir, member string) {
	if _, err := os.Stat(dss.InstPath(dir)); err == nil {
		home, err := dss.OpenHome(dir)
		if err != nil {
			l.unread = append(l.unread, err)
			return
		}
		l.homes = append(l.homes, dss.Member{Name: member, Home: home})
		return
	}
	main := filepath.Join(dir, "postgresql.conf")
	if _, err := os.Stat(main); err != nil {
		l.unread = append(l.unread, fmt.Errorf("%s contains neither postgresql.conf nor cfg/dss_inst.ini", dir))
		return
	}
	l.file(main, member)
	if hba := filepath.Join(dir, "pg_hba.conf"); exists(hba) {
		l.file(hba, member)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// file checks one file. The file name determines which checks apply.
func (l *linter) file(path, member string) {
	name := strings.ToLower(filepath.Base(path))
	var err error
	switch {
	case strings.Contains(name, "pg_hba"):
		var h *conf.HBA
		if h, err = conf.OpenHBA(path); err == nil {
			l.problems(conf.LintHBA(h))
		}
	case strings.Contains(name, "dss_inst"):
		var inst *dss.Inst
		if inst, err = dss.OpenInst(path); err == nil {
			l.homes = append(l.homes, dss.Member{Name: member, Home: dss.Home{Inst: inst}})
		}
	case strings.Contains(name, "dss_vg"):
		var vgs *dss.VGs
		if vgs, err = dss.OpenVGs(path); err == nil {
			l.dss(vgs.Lint())
		}
	case strings.HasSuffix(name, ".yaml") || strings.HasSuffix(name, ".yml") || strings.HasSuffix(name, ".json"):
		l.manager(path)
	default:
		err = l.server(path, member)
	}
	if err != nil {
		l.unread = append(l.unread, err)
	}
}

// manager checks a gausskit member file.
func (l *linter) manager(path string) {
	cfg, err := member.Load(path)
	if err == nil {
		for _, w := range cfg.Warnings() {
			l.add(false, w.Error())
		}
	}
	if err != nil && !errors.Is(err, member.ErrConfig) {
		l.unread = append(l.unread, err)
		return
	}
	if err != nil {
		for _, one := range parts(err) {
			l.add(true, one.Error())
		}
	}
}

// server checks a postgresql.conf and the files that it includes.
func (l *linter) server(path, member string) error {
	if version, err := os.ReadFile(filepath.Join(filepath.Dir(path), "PG_VERSION")); err == nil {
		// openGauss always writes 9.2 to PG_VERSION.
		if n, err := strconv.Atoi(strings.TrimSpace(string(version))); err == nil && n >= 10 {
			return fmt.Errorf("%s belongs to PostgreSQL %d, but lint checks only openGauss files; on that server, run SELECT * FROM pg_file_settings", path, n)
		}
	}
	c, err := conf.Load(path)
	if err != nil {
		return err
	}
	l.problems(conf.Lint(c, l.release))
	l.unchecked = append(l.unchecked, conf.Unchecked(c)...)
	l.members = append(l.members, conf.Member{Name: member, Settings: c.Effective()})
	l.databases = append(l.databases, database{member, path, c.Effective()})
	return nil
}

// values checks name=value pairs as if they were in a postgresql.conf.
func (l *linter) values(values []string) {
	if len(values) == 0 {
		return
	}
	var text strings.Builder
	for _, v := range values {
		name, value, ok := strings.Cut(v, "=")
		quoted, err := conf.Quote(value)
		if !ok || err != nil {
			l.unread = append(l.unread, usage(errors.Join(fmt.Errorf("--value %q: want name=value", v), err)))
			return
		}
		fmt.Fprintf(&text, "%s = %s\n", strings.TrimSpace(name), quoted)
	}
	c, err := conf.LoadFunc("--value", func(string) ([]byte, error) { return []byte(text.String()), nil })
	if err != nil {
		l.unread = append(l.unread, err)
		return
	}
	l.problems(conf.Lint(c, l.release))
	l.unchecked = append(l.unchecked, conf.Unchecked(c)...)
	l.members = append(l.members, conf.Member{Name: "--value", Settings: c.Effective()})
}

func (l *linter) problems(found []conf.Problem) {
	for _, f := range found {
		l.add(f.Reason.IsFatal(), f.String())
		l.places = append(l.places, place{f.File, f.Line})
	}
}

func (l *linter) dss(found dss.Problems) {
	for _, f := range found {
		l.add(!f.Reason.IsWarning(), f.Error())
	}
}
