// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/opengauss/release"
	"github.com/gausskit/gausskit/ha/topology/service"
	"github.com/gausskit/gausskit/internal/format/configfile"
	"github.com/gausskit/gausskit/internal/format/gsrelease"
	checks "github.com/gausskit/gausskit/internal/format/lint"
	"github.com/gausskit/gausskit/lint"
)

func (p *program) lintCommand() *cobra.Command {
	version, strict := "", false
	var values []string
	cmd := &cobra.Command{
		Use:   "lint PATH...",
		Short: "Check openGauss configuration files, and their consistency across members",
		Long: "Check openGauss files without a server: postgresql.conf, pg_hba.conf, dss_inst.ini, dss_vg_conf.ini, OM's\n" +
			"cluster XML, gs_sdr's JSON, and gausskit's member and monitor files. A file's name or content shows its kind.\n" +
			"A directory must be a data directory or a DSS_HOME. Given the files of several members,\n" +
			"lint also checks that they are consistent: replconninfo, dcf_config, shared storage and parameters. For\n" +
			"shared storage, pass every DSS_HOME and every data directory to check DSS, DMS and the databases as one\n" +
			"cluster. Each finding has the file and line, the effect and the likely fix. No file is changed.\n\n" +
			"The exit code is 7 for an error, or 1 if a file cannot be read or a postgresql.conf has a syntax error.",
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
			r := release.Latest()
			if version != "" {
				var err error
				if r, err = gsrelease.Closest(version); err != nil {
					return usage(err)
				}
			}
			report, unread := lintAll(paths, lint.Options{Release: r, Values: values})
			return p.writeLint(report.Findings, report.Unchecked, unread, strict)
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

// writeFindings prints findings that have only a text.
func (p *program) writeFindings(found []finding) error {
	var all []lint.Finding
	for _, f := range found {
		all = append(all, lint.Finding{Warning: f.Severity == severityWarning, Problem: f.Text})
	}
	return p.writeLint(all, nil, nil, false)
}

// writeLint prints the findings, and returns the result of the command. unread is the error for the
// files that could not be checked.
func (p *program) writeLint(found []lint.Finding, unchecked []string, unread error, strict bool) error {
	list := []finding{}
	for _, f := range found {
		severity, color := severityError, red
		if f.Warning {
			severity, color = severityWarning, yellow
		}
		list = append(list, finding{severity, f.String()})
		if p.options.output != outputJSON {
			fmt.Fprintf(p.out, "%s: %s\n", p.paint(color, severity), plain(f.Summary()))
			for _, d := range (checks.Finding{Source: f.Source, Effect: f.Effect, Fix: f.Fix}).Details() {
				fmt.Fprintf(p.out, "  %-7s %s\n", d[0]+":", plain(d[1]))
			}
		}
	}
	notes := p.out
	switch {
	case p.options.output == outputJSON:
		if err := p.writeJSON(list); err != nil {
			return err
		}
		notes = p.errOut // the JSON array holds only problems
	case len(found) > 0 || unread != nil:
	case len(unchecked) == 0:
		fmt.Fprintln(p.out, "no problems found")
	default:
		fmt.Fprintln(p.out, "no problems found in the checked values")
	}
	if len(unchecked) > 0 {
		p.wrapped(notes, "values not checked: ", plain(strings.Join(unchecked, ", ")), plainStyle)
	}
	return errors.Join(lintResult(found, strict), unread)
}

// lintResult returns the error that sets the exit code. A postgresql.conf that cannot be parsed has
// the code of a file that cannot be read.
func lintResult(found []lint.Finding, strict bool) error {
	bad := slices.DeleteFunc(slices.Clone(found), func(f lint.Finding) bool { return f.Warning && !strict })
	if len(bad) == 0 {
		return nil
	}
	err := fmt.Errorf("%d problems", len(bad))
	if len(bad) == 1 {
		err = errors.New("1 problem")
	}
	if slices.ContainsFunc(bad, func(f lint.Finding) bool { return !f.Unparsed }) {
		return &codedError{exitFound, err}
	}
	return err
}

// lintAll checks the arguments of the command. The error names those that could not be checked.
func lintAll(paths []string, o lint.Options) (lint.Report, error) {
	for _, v := range o.Values {
		if _, err := checks.SettingLine(v); err != nil {
			return lint.Report{}, usage(fmt.Errorf("--value %w", err))
		}
	}
	var found []lint.Finding
	var others []string
	var unread []error
	for _, path := range paths {
		if !checks.IsOwnFile(path) {
			others = append(others, path)
			continue
		}
		more, err := lintManagerFile(path)
		found, unread = append(found, more...), append(unread, err)
	}
	report, err := lint.Files(others, o)
	report.Findings = append(found, report.Findings...)
	return report, errors.Join(append(unread, err)...)
}

// These match a key that only one kind of file has at its top level.
var (
	memberKey  = regexp.MustCompile(`(?m)^"?(cluster|address)"?\s*:`)                                             // read-only
	monitorKey = regexp.MustCompile(`(?m)^(clusters|mysql|opengauss|ssh)\s*:|"(clusters|MySQLTopologyUser)"\s*:`) // read-only
	patroniKey = regexp.MustCompile(`(?m)^(scope|restapi)\s*:`)                                                   // read-only
)

// loadManagerFile loads a member file or a monitor file. It returns the warnings, and the name of the
// program that reads the file.
func loadManagerFile(path string) (warnings []error, reader string, err error) {
	raw, _ := configfile.ReadFile(path, configfile.MaxSize) // Load reports these errors
	text, _ := configfile.Decode(raw)
	switch {
	case memberKey.MatchString(text):
	case patroniKey.MatchString(text):
		return nil, "", fmt.Errorf("%s is a file of Patroni, which lint does not check; convert it with gausskit import-patroni", path)
	case monitorKey.MatchString(text):
		cfg, err := service.Load(path)
		if err == nil {
			warnings = cfg.Warnings()
		}
		return warnings, "monitor", err
	}
	cfg, err := member.Load(path)
	if err == nil {
		for _, w := range cfg.Warnings() {
			warnings = append(warnings, w)
		}
	}
	return warnings, "manager", err
}

// lintManagerFile checks a member file or a monitor file. Its problems already quote the value and the fix.
func lintManagerFile(path string) ([]lint.Finding, error) {
	var found []lint.Finding
	warnings, reader, err := loadManagerFile(path)
	switch {
	case err == nil:
		for _, w := range warnings {
			found = append(found, lint.Finding{Warning: true, Problem: w.Error(), Effect: "the " + reader + " starts, and logs this warning"})
		}
	case errors.Is(err, member.ErrConfig):
		for _, one := range parts(err) {
			found = append(found, lint.Finding{Problem: one.Error(), Effect: "the " + reader + " does not start with this file"})
		}
	default:
		return nil, err
	}
	return found, nil
}
