// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"bytes"
	"cmp"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
)

// PostgreSQL counts every replication connection whose application_name is in
// synchronous_standby_names, in any letter case. Another standby, pg_receivewal or a
// subscription may well be called m2, so members call themselves m2@gausskit.
//
// A copy of a member's data directory would inherit that name from primary_conninfo.
// So the engine passes it as cluster_name on the server's command line, which the WAL
// receiver uses when primary_conninfo has no application_name. The name is written to the
// file only for a server that was started without it or has the user's own cluster_name.

const qualifier = "@gausskit"

var _ ha.NameQualifier = (*Engine)(nil)

// QualifiesNames implements ha.NameQualifier. It is false for a member name of more than
// 54 bytes, because the server truncates application names.
func (e *Engine) QualifiesNames() bool {
	const most = 63 // NAMEDATALEN
	return len(qualifiedName(e.cfg.Member, true)) <= most
}

func qualifiedName(m ha.MemberID, qualified bool) string {
	if qualified {
		return string(m) + qualifier
	}
	return string(m)
}

// splitName is the inverse of qualifiedName. Like the server, it ignores letter case.
func splitName(name string) (m ha.MemberID, qualified bool) {
	name, qualified = strings.CutSuffix(strings.ToLower(name), qualifier)
	return ha.MemberID(name), qualified
}

// listedNames returns the members of a set as synchronous_standby_names lists them.
func listedNames(set ha.SyncSet) []string {
	names := make([]string, len(set.Members))
	for i, m := range set.Members {
		names[i] = `"` + qualifiedName(m, slices.Contains(set.Qualified, m)) + `"`
	}
	return names
}

// placeIn returns the index of the member that a connection with this name counts as, or -1.
func placeIn(set ha.SyncSet, name string) int {
	m, qualified := splitName(name)
	if set.K == 0 || qualified != slices.Contains(set.Qualified, m) {
		return -1
	}
	return slices.Index(set.Members, m)
}

func (e *Engine) nameOption() string { return "cluster_name=" + qualifiedName(e.cfg.Member, true) }

// nameArgs returns the arguments that give a standby's server its qualified name.
func (e *Engine) nameArgs(mode ha.StartMode) []string {
	if mode != ha.StartStandby || !e.QualifiesNames() || e.fileSetting("cluster_name") != "" {
		return nil
	}
	return []string{"-c", e.nameOption()}
}

// namedByArgs reports whether the server that will read a duty has those arguments.
func (e *Engine) namedByArgs(d duty) bool {
	if d.Stopped {
		return e.nameArgs(ha.StartStandby) != nil
	}
	args, err := os.ReadFile(e.path("postmaster.opts")) // written at each start
	return err == nil && bytes.Contains(args, []byte(strconv.Quote(e.nameOption())))
}

// receiverName is the application_name for primary_conninfo; empty for none.
func (e *Engine) receiverName(d duty) string {
	switch {
	case !d.Upstream.Qualified:
		return e.knownAs(d.Upstream)
	case e.namedByArgs(d):
		return ""
	}
	return qualifiedName(e.cfg.Member, true)
}

// usesQualifiedName reports whether a standby with these settings connects under its
// qualified name.
func (e *Engine) usesQualifiedName(conninfo, cluster string) bool {
	params, err := parseConninfo(conninfo)
	return err == nil && cmp.Or(params["application_name"], cluster) == qualifiedName(e.cfg.Member, true)
}

// processTitle returns the title of a server process without the qualified name, so that
// a member called "archiver" is not mistaken for that process.
func processTitle(pid int) ([]byte, error) {
	title, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
	if _, rest, named := bytes.Cut(title, []byte(qualifier+": ")); named {
		title = append([]byte("postgres: "), rest...)
	} else if !bytes.HasPrefix(title, []byte("postgres:")) {
		title, _, _ = bytes.Cut(title, []byte("cluster_name=")) // the postmaster's arguments
	}
	return title, err
}
