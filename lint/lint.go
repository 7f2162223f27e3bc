// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package lint

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/ha/opengauss/release"
	checks "github.com/gausskit/gausskit/internal/format/lint"
)

// Options are the optional arguments of [Files].
type Options struct {
	// Release is the release of openGauss that reads the files. The default is [release.Latest].
	Release release.Release
	// Values are settings of the form name=value, without quotes. They are checked as one more
	// postgresql.conf, whose findings have the file name "--value".
	Values []string
}

// Report is the result of [Files].
type Report struct {
	Findings []Finding // sorted by file and line
	// Unchecked names what could not be checked: parameters with an unknown syntax, and the other
	// site if the files of only one site were given.
	Unchecked []string
}

// Finding is one mistake. The wording of its texts can change between releases.
type Finding struct {
	Warning bool   // the setting works, but probably not as intended; otherwise the finding is an error
	File    string // a path that was given, or a file in or included from it
	Line    int    // counted from 1; 0 if the mistake is not on one line
	Key     string // the parameter; may be empty
	Problem string // what is wrong
	Source  string // the line, cut before any secret; may be empty
	Effect  string // what the server or tool does as a result
	Fix     string // the likely correction; empty if Problem includes it
	// Unparsed means that the file is part of a postgresql.conf that the server cannot parse.
	Unparsed bool
}

// Summary returns "FILE:LINE: KEY: PROBLEM", a format that editors recognize.
func (f Finding) Summary() string { return f.texts().Summary() }

// String returns the summary, the source, the effect and the fix in one line.
func (f Finding) String() string { return f.texts().String() }

func (f Finding) texts() checks.Finding {
	return checks.Finding{File: f.File, Line: f.Line, Key: f.Key, Problem: f.Problem, Source: f.Source, Effect: f.Effect, Fix: f.Fix}
}

// Files checks the files of one cluster, or of the two clusters of a disaster recovery pair. It changes no file.
//
// A path is a data directory, a DSS_HOME, or one of these files, of at most 1 MiB: postgresql.conf with the files
// that it includes, pg_hba.conf, dss_inst.ini, dss_vg_conf.ini, OM's cluster XML, or the JSON file of gs_sdr. The
// name of a file, or else its content, shows its kind. Findings name a member by the part of its path
// that differs from the other paths.
//
// Mistakes in the files are findings, not errors. The error lists the paths and values that could not be
// checked, and wraps their causes, such as [io/fs.ErrNotExist]. The report is then valid for the others.
func Files(paths []string, o Options) (Report, error) {
	l := checks.New(cmp.Or(o.Release, release.Latest()))
	var unread []error
	for i, member := range memberNames(paths) {
		unread = append(unread, l.Path(paths[i], member))
	}
	var values strings.Builder
	for _, v := range o.Values {
		line, err := checks.SettingLine(v)
		if err != nil {
			unread = append(unread, fmt.Errorf("lint: value %w", err))
		}
		values.WriteString(line)
	}
	if values.Len() > 0 {
		unread = append(unread, l.Values(values.String()))
	}
	found, err := l.Finish()
	report := Report{Unchecked: l.Unchecked()}
	for _, f := range found {
		report.Findings = append(report.Findings, Finding{f.Warning, f.File, f.Line, f.Key, f.Problem, f.Source, f.Effect, f.Fix, f.Unparsed})
	}
	return report, errors.Join(append(unread, err)...)
}

// memberNames returns a member name for each path. It derives the member names from the part of each
// path that differs from the others: m1 and m2 for /data/m1/postgresql.conf and
// /data/m2/postgresql.conf.
func memberNames(paths []string) []string {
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
