// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package respool

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Severity is the seriousness of a finding.
type Severity uint8

// The severities.
const (
	SeverityError   Severity = iota + 1 // a component does not start, or data is at risk
	SeverityWarning                     // the cluster works, but probably not as intended
)

// String returns "error" or "warning".
func (s Severity) String() string {
	switch s {
	case SeverityError:
		return "error"
	case SeverityWarning:
		return "warning"
	}
	return fmt.Sprintf("Severity(%d)", uint8(s))
}

// MarshalText implements [encoding.TextMarshaler] by returning the severity's name.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Rule is the number of a rule. [Rules] returns the descriptions.
type Rule int

// Finding is one problem that the linter found. It is comparable.
type Finding struct {
	Rule     Rule
	Severity Severity
	Site     string // the cluster
	Node     string // the member; empty if all members are affected
	File     string // empty if the finding is not in a file
	Line     int    // starting at 1; 0 if no line is affected
	Key      string // the parameter, option or line; empty if the whole file or node is affected
	Reason   string // the problem and its consequence
	Mend     string // the suggested fix
}

// String describes the finding in one line.
func (f Finding) String() string {
	var b strings.Builder
	if f.Site != "" {
		b.WriteString(f.Site + ": ")
	}
	if f.Node != "" {
		b.WriteString(f.Node + ": ")
	}
	if f.File != "" {
		b.WriteString(f.File)
		if f.Line > 0 {
			fmt.Fprintf(&b, ":%d", f.Line)
		}
		b.WriteString(": ")
	}
	if f.Key != "" {
		b.WriteString(f.Key + ": ")
	}
	fmt.Fprintf(&b, "%s; %s (rule %d, %s)", f.Reason, f.Mend, f.Rule, f.Severity)
	return b.String()
}

// Unjudged is a rule that could not be checked, or could be checked only in part.
type Unjudged struct {
	Rule  Rule
	Needs string // the missing input
}

// Report is what [Lint] found.
type Report struct {
	Findings []Finding  // sorted by rule, then by site, node and line
	Unjudged []Unjudged // sorted by rule
}

// Of returns the findings of a rule.
func (r Report) Of(rule Rule) []Finding {
	var of []Finding
	for _, f := range r.Findings {
		if f.Rule == rule {
			of = append(of, f)
		}
	}
	return of
}

// Errors returns the findings that are errors.
func (r Report) Errors() []Finding {
	var errs []Finding
	for _, f := range r.Findings {
		if f.Severity == SeverityError {
			errs = append(errs, f)
		}
	}
	return errs
}

// rule is a rule's description and the function that checks it.
type rule struct {
	text  string
	check func(*linter)
}

// RuleCommands is the rule that checks runbook commands.
const RuleCommands Rule = 28

// rules lists the deployment rules by number.
//
// Source: gs_initdb (ss_initdb.cpp), postmaster.cpp, ss_init.cpp, DSS's dss_param.c, CBB's
// cm_res_mgr, and the files that the installer writes.
//
// read-only
var rules = [...]rule{
	1:  {"ss_instance_id, gs_initdb's -I and INST_ID are the same number, unique, and 0 to n-1", (*linter).ids},
	2:  {"ss_interconnect_url is the same on all nodes, with entries 0 to n-1 in order, single-digit ids, IPv4 addresses, and an address of the node's machine in its own entry", (*linter).url},
	3:  {"ss_interconnect_url and DSS_NODES_LIST have the same instances", (*linter).lists},
	4:  {"the DSS files are valid for dssserver and consistent with each other", (*linter).dssFiles},
	5:  {"ss_dss_conn_path is the socket in LSNR_PATH, absolute, of at most 107 bytes", (*linter).socket},
	6:  {"ss_dss_data_vg_name and ss_dss_xlog_vg_name name groups of dss_vg_conf.ini, with '+'", (*linter).groupNames},
	7:  {"ss_enable_dss and ss_enable_dms on, enable_segment on, enable_double_write off, no temp_tablespaces", (*linter).switches},
	8:  {"the release knows every parameter and accepts its value", (*linter).names},
	9:  {"ss_enable_ssl is the same on all nodes, and certificates are configured if it is on", (*linter).ssl},
	10: {"interconnect, message pool, threads and catalog settings are the same on all nodes", (*linter).alike},
	11: {"no port is used twice on a host or lies in the host's ephemeral port range", (*linter).ports},
	12: {"ports are 1024 or above, and DSS and DMS have different ones on a host", (*linter).lowPorts},
	13: {"instances of a host share no directory; sockets are on a local file system", (*linter).directories},
	14: {"volumes exist, are the same on all hosts, have the right owner, and belong to no other group", (*linter).volumes},
	15: {"volumes are large enough", (*linter).sizes},
	16: {"STORAGE_MODE suits the hosts and volumes", (*linter).storageMode},
	17: {"DSS_CM_SO_NAME matches the builds, and the library can be found", (*linter).manager},
	18: {"the simulated CM's file is configured for every process, is writable, and has valid content", (*linter).simulation},
	19: {"libraries and servers of DSS and DMS have the same version", (*linter).versions},
	20: {"CLUSTER_RUN_MODE, gaussdb's -z, CM's mode and the disaster mode agree", (*linter).modes},
	21: {"cross_cluster_replconninfo connects the clusters in both directions, and pg_hba.conf allows the connections", (*linter).cross},
	22: {"xlog_lock_file_path is the same within a cluster and differs between clusters", (*linter).locks},
	23: {"xlog_file_path and xlog_file_size are what the mode needs", (*linter).sharedLog},
	24: {"gs_initdb accepts its options", (*linter).initdb},
	25: {"pg_hba.conf does not trust all addresses", (*linter).trust},
	26: {"ss_enable_ondemand_recovery has more than one parse worker", (*linter).onDemand},
	27: {"clocks and time zones of the machines agree", (*linter).clocks},
	28: {"commands use only options that the release's tools accept", (*linter).commands},
}

// Rules returns the descriptions of the rules, indexed by rule number. Element 0 is empty.
func Rules() []string {
	texts := make([]string, len(rules))
	for i, r := range rules {
		texts[i] = r.text
	}
	return texts
}

// Lint lists what would break in a cluster, or a pair of clusters, with these files. Each finding
// has a file, key, reason and suggested fix. Lint uses only its argument and does no I/O.
func Lint(in Input) Report {
	l := newLinter(in)
	for i, r := range rules {
		if r.check != nil {
			l.rule = Rule(i)
			r.check(l)
		}
	}
	found := slices.Compact(l.found)
	return Report{found, unchecked(l.missing)}
}

// unchecked returns one entry for each rule that could not be fully checked, listing all inputs
// that the rule lacked.
func unchecked(missing map[Rule][]string) []Unjudged {
	var all []Unjudged
	for r, needs := range missing {
		slices.Sort(needs)
		all = append(all, Unjudged{r, strings.Join(slices.Compact(needs), "; ")})
	}
	slices.SortFunc(all, func(a, b Unjudged) int { return cmp.Compare(a.Rule, b.Rule) })
	return all
}
