// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package pgsql

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha/topology"
	"github.com/gausskit/gausskit/internal/engine/othermanager"
	"github.com/gausskit/gausskit/internal/format/quote"
)

var syncToken = regexp.MustCompile(`"(?:[^"]|"")*"|[(),]|[^\s(),"]+`) // read-only

// ParseSync parses a value of synchronous_standby_names that a server has accepted. If the value
// has several standby groups, as openGauss allows, the required number of acknowledgements is the
// sum over all groups.
func ParseSync(setting string) topology.Sync {
	sync := topology.Sync{Setting: setting}
	tokens := syncToken.FindAllString(setting, -1)
	grouped, inside := slices.Contains(tokens, "("), false
	for _, token := range tokens {
		switch {
		case token == "(", token == ")":
			inside = token == "("
		case token == ",":
		case grouped && !inside:
			if k, err := strconv.ParseUint(token, 10, 16); err == nil {
				sync.Required += int(k)
			}
		case token[0] == '"':
			sync.Names = append(sync.Names, strings.ReplaceAll(token[1:len(token)-1], `""`, `"`))
		default:
			sync.Names = append(sync.Names, token)
		}
	}
	if len(sync.Names) > 0 {
		sync.Required = max(sync.Required, 1)
	}
	return sync
}

// Waits reports whether a value of synchronous_commit makes commits wait for standbys.
func Waits(synchronousCommit string) bool {
	return !slices.Contains([]string{"off", "local", "false", "no", "0"}, strings.ToLower(synchronousCommit))
}

// OverridesQuery lists the roles and databases that set synchronous_commit.
const OverridesQuery = `SELECT r.rolname, d.datname, substr(s.item, 20) AS value
FROM (SELECT setrole, setdatabase, unnest(setconfig) AS item FROM pg_db_role_setting) s
LEFT JOIN pg_roles r ON r.oid = s.setrole LEFT JOIN pg_database d ON d.oid = s.setdatabase
WHERE s.item LIKE 'synchronous_commit=%' ORDER BY 1, 2`

// SyncOf derives a server's synchronous replication configuration from its settings and from the
// result of [OverridesQuery].
func SyncOf(settings Row, overrides Rows) topology.Sync {
	sync := ParseSync(settings["synchronous_standby_names"])
	if !Waits(settings["synchronous_commit"]) {
		sync.Required = 0
	}
	for _, row := range overrides {
		if sync.Required == 0 || Waits(row["value"]) {
			continue
		}
		owner := "role " + cmp.Or(row["rolname"], "ALL")
		if row["rolname"] == "" && row["datname"] != "" {
			owner = "database " + row["datname"]
		}
		sync.Gaps = append(sync.Gaps, fmt.Sprintf("%s has synchronous_commit=%s", owner, row["value"]))
	}
	return sync
}

// NameOf returns the name that a member uses as a standby. It falls back to the member's address,
// because a primary may not have such a name yet.
func NameOf(m topology.Member) string { return cmp.Or(m.Name, m.Address) }

// HoldsReplay reports whether a standby delays replay, has paused it, or is blocked by a query.
func HoldsReplay(m *topology.Member) bool {
	u := m.Upstream
	return u != nil && (u.Delay > 0 || u.ApplyError != "" || m.Hindrance != "")
}

// PromotedSync returns synchronous_standby_names for a promoted member. It keeps the number of
// required acknowledgements, and lists the former primary in place of the promoted member.
func PromotedSync(m topology.Member, p topology.Promotion) string {
	sync := p.Sync
	parsed := ParseSync(sync.Setting)
	switch {
	case sync.Required == 0:
		return ""
	case sync.Required == parsed.Required && slices.Contains(parsed.Names, "*"):
		return sync.Setting
	case len(sync.Names) == 0 || slices.Contains(sync.Names, "*"):
		return fmt.Sprintf("ANY %d (*)", sync.Required)
	}
	var names []string
	add := func(name string) {
		same := func(other string) bool { return strings.EqualFold(name, other) }
		if name != "" && !slices.ContainsFunc(names, same) {
			names = append(names, name)
		}
	}
	for _, name := range sync.Names {
		if !strings.EqualFold(name, m.Name) {
			add(name)
		}
	}
	admitted := 0
	for i := range p.Replicas {
		if sync.Admits(&p.Replicas[i]) {
			if !HoldsReplay(&p.Replicas[i]) { // otherwise it may connect much later
				admitted++
			}
			add(p.Replicas[i].Name) // a replica may have the same name as the promoted member
		}
	}
	for i := range p.Replicas {
		if admitted < sync.Required {
			add(p.Replicas[i].Name)
		}
	}
	add(NameOf(p.Former))
	for i, name := range names {
		names[i] = quote.Identifier(name)
	}
	for len(names) < sync.Required { // openGauss requires at least as many names as acknowledgements
		names = append(names, quote.Identifier(fmt.Sprintf("gausskit:missing%d", len(names))))
	}
	method := "FIRST"
	if sync.Setting == "" || strings.HasPrefix(strings.ToUpper(strings.TrimSpace(sync.Setting)), "ANY") {
		method = "ANY"
	}
	return fmt.Sprintf("%s %d (%s)", method, sync.Required, strings.Join(names, ", "))
}

// ManagersQuery lists the database sessions that reveal the presence of a cluster manager.
const ManagersQuery = `SELECT DISTINCT application_name FROM pg_stat_activity
WHERE application_name = 'gausskit:manager' OR ` + othermanager.Sessions

// ManagerOf identifies the cluster manager from the result of ManagersQuery. If gausskit is
// connected beside another tool, it is in shadow mode, and the other tool is in charge.
func ManagerOf(sessions Rows) (manager topology.Manager) {
	for _, session := range sessions {
		switch name := session["application_name"]; {
		case othermanager.Of(name) == othermanager.CM:
			return topology.CM
		case othermanager.Of(name) == othermanager.Patroni:
			return topology.Patroni
		case name == "gausskit:manager":
			manager = topology.Gausskit
		}
	}
	return manager
}
