// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/dcf"
	"github.com/gausskit/gausskit/internal/message/enum"
)

// Member is one member of a cluster with its settings.
type Member struct {
	Name     string
	Settings Settings
}

// Rule is the constraint on a parameter's values across the members of a cluster.
type Rule uint8

// The rules for a parameter's values across members.
const (
	// RuleOwn means that each member has its own value, which may or may not equal the others.
	RuleOwn Rule = iota
	// RuleSynced means that configuration sync overwrites the standbys' values with the primary's,
	// so any difference will be lost.
	RuleSynced
	// RuleEqual means that all members need the same value. Otherwise the cluster fails, either
	// immediately or after the next failover.
	RuleEqual
	// RuleNotLower means that a standby does not replay WAL if its value is lower than the
	// primary's. If all values are equal, any member can be primary.
	RuleNotLower
	// RuleDistinct means that each member needs a unique value.
	RuleDistinct
	numRules
)

var ruleNames = [numRules]string{"own", "synced", "equal", "not-lower", "distinct"}

// String returns the rule's name, "equal" for instance.
func (r Rule) String() string { return enum.Name(r, ruleNames[:]) }

// equalOnAll lists the parameters that must be equal on all members, because the WAL, commit
// acknowledgement or membership depends on them.
var equalOnAll = [...]string{
	"wal_level", "hot_standby", "replication_type", "synchronous_commit", "most_available_sync", "full_page_writes",
	"password_encryption_type", "repl_auth_mode", "repl_uuid", "stream_cluster_run_mode", "cluster_run_mode",
	"enable_dcf", "enable_uwal", "xlog_file_path", "xlog_file_size", "enable_mix_replication",
	"ss_enable_dss", "ss_enable_dms", "ss_enable_ssl", "ss_enable_catalog_centralized", "ss_interconnect_url",
	"ss_interconnect_type", "ss_dss_data_vg_name", "ss_disaster_mode", "ss_enable_ondemand_recovery",
	"ss_enable_ondemand_realtime_build", "ss_enable_scrlock", "ss_enable_bcast_snapshot", "ss_enable_bcast_getoldestxmin",
}

// RuleOf returns the rule that governs how a parameter's value may differ between members.
func RuleOf(name string) Rule {
	name = strings.ToLower(name)
	switch name {
	case "pgxc_node_name": // tablespaces require the same name on all members, and openGauss OM sets it that way
		return RuleOwn
	case "application_name", "dcf_node_id", "ss_instance_id":
		return RuleDistinct
	case "max_locks_per_transaction":
		// PostgreSQL has five parameters that must be at least as high on a standby as on the
		// primary. openGauss checks only this one (CheckRequiredParameterValues in xlog.cpp).
		return RuleNotLower
	}
	d, isDCF := dcf.ParamByName(name)
	switch {
	case isDCF && !d.Local, slices.Contains(equalOnAll[:], name):
		return RuleEqual
	case isDCF, IsMemberOwn(name):
		return RuleOwn
	}
	return RuleSynced
}

// Difference is a parameter whose values violate its rule.
type Difference struct {
	Name   string
	Rule   Rule
	Values []string // one per member, in the order passed to [Diff]; an unset parameter shows its default, if known
	Detail string
}

// String returns the name, the rule and the violation.
func (d Difference) String() string { return d.Name + ": " + d.Rule.String() + ": " + d.Detail }

// Diff compares the settings of a cluster's members and returns, sorted by name, every parameter
// whose values violate the parameter's rule (see [RuleOf]). Different spellings of the same value
// compare equal, such as 6s and 6000 for wal_sender_timeout. A parameter that a member does not set
// has its default value.
func Diff(members []Member) []Difference {
	names := map[string]bool{}
	for _, m := range members {
		for name := range m.Settings {
			names[strings.ToLower(name)] = true
		}
	}
	var found []Difference
	for _, name := range slices.Sorted(maps.Keys(names)) {
		rule := RuleOf(name)
		values, same := valuesOf(name, members)
		broken := len(values) > 1
		switch rule {
		case RuleOwn:
			broken = false
		case RuleDistinct:
			broken = broken && same.repeated
		default:
			broken = broken && !same.all
		}
		if broken {
			found = append(found, Difference{name, rule, values, detail(rule, values, members)})
		}
	}
	return found
}

type equality struct {
	all      bool // all members have the same value
	repeated bool // two members set the same value
}

func valuesOf(name string, members []Member) ([]string, equality) {
	same := equality{all: true}
	p, typed := ParamByName(name)
	var values []string
	seen := map[any]bool{}
	for _, m := range members {
		text, set := m.Settings[name]
		if !set {
			text = p.Default
		}
		values = append(values, text)
		var key any = text
		if v, err := p.Parse(text); typed && err == nil {
			key = v
		}
		same.repeated = same.repeated || seen[key] && set && text != ""
		same.all = same.all && (len(seen) == 0 || seen[key])
		seen[key] = true
	}
	return values, same
}

func detail(rule Rule, values []string, members []Member) string {
	parts := make([]string, len(members))
	for i, m := range members {
		parts[i] = fmt.Sprintf("%s has %q", m.Name, values[i])
	}
	list := strings.Join(parts, ", ")
	switch rule {
	case RuleEqual:
		return "must be equal: " + list
	case RuleNotLower:
		return "no standby may have less than the primary: " + list
	case RuleDistinct:
		return "must differ: " + list
	case RuleSynced:
		return "the primary's value will overwrite the others: " + list
	}
	return list
}
