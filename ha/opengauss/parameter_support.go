// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/message/unsupported"
)

// This file validates the parameters that affect replication, redo, connections and WAL retention.
// The table in docs/opengauss/opengauss-parameters.md lists them.

// givenParameters reads the values of Config.Parameters as the server does.
type givenParameters map[string]string

// is reports whether the named Boolean parameter is set to the given value.
func (g givenParameters) is(name string, want bool) bool {
	v, err := conf.Param{Name: name, Kind: conf.KindBool}.Parse(g[name])
	return err == nil && v.Bool() == want
}

// number returns the value of an integer parameter in the parameter's base unit. It returns false
// if the parameter is unset or invalid.
func (g givenParameters) number(name string) (n int64, ok bool) {
	p, known := conf.ParamByName(name)
	if !known {
		n, err := strconv.ParseInt(g[name], 0, 64)
		return n, err == nil
	}
	v, err := p.Parse(g[name])
	return v.Int(), err == nil
}

// unsupported returns why the engine cannot run a server with a parameter's value, or "" if it can.
func (c Config) unsupported(name string) string {
	g := givenParameters(c.Parameters)
	n, isNumber := g.number(name)
	switch name {
	case "replication_type":
		if isNumber && n != 1 && len(c.Peers) > 0 {
			return "only type 1 makes commits wait for the standbys that the manager chooses"
		}
	case "enable_uwal", "xlog_file_path":
		if g.is(name, true) || (name == "xlog_file_path" && g[name] != "") {
			return "the manager reads the WAL in pg_xlog to decide which member may be promoted"
		}
	case "ss_enable_dss", "ss_enable_dms":
		if g.is(name, true) {
			return "the manager would treat a shared database as this member's own copy; see docs/opengauss/shared-storage.md"
		}
	case "data_directory":
		if filepath.Clean(g[name]) != filepath.Clean(c.DataDir) {
			return "the manager could not find or stop a server that runs in another directory"
		}
	case "max_wal_senders":
		if isNumber && n < 1 {
			return "the server does not start as a primary or standby without WAL senders"
		}
	}
	return ""
}

// UnknownParameters returns a sorted list of the names in Parameters that do not exist in any known
// release.
func (c Config) UnknownParameters() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Parameters)), func(name string) bool { return conf.Known(name) != 0 })
}

// permanentSlots is a parameter of the PostgreSQL engine. Earlier releases accepted it, so only a change of it is refused.
const permanentSlots = "gausskit.permanent_slots"

// ParameterWarnings returns a warning for each parameter that the engine accepts but that has no
// effect or weakens the cluster. The map is keyed by parameter name.
func (c Config) ParameterWarnings() map[string]string {
	warnings := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(c.Parameters)) {
		if why := c.inadvisable(name); why != "" {
			warnings[name] = why
		}
	}
	return warnings
}

func (c Config) inadvisable(name string) string {
	g := givenParameters(c.Parameters)
	n, isNumber := g.number(name)
	switch name {
	case "keep_sync_window", "catchup2normal_wait_time", "ignore_standby_lsn_window":
		return "has no effect: it applies to most_available_sync, which the manager turns off"
	case permanentSlots:
		return "has no effect on openGauss, because " + unsupported.PermanentSlots
	case "enable_stream_replication":
		if g.is(name, false) && !c.DCF {
			return "has no effect: the manager turns it on, because otherwise no commit waits for a standby"
		}
	case "enable_xlog_prune":
		if g.is(name, false) {
			return "the primary keeps all WAL while a member is down, until its disk is full"
		}
	case "enable_double_write":
		if g.is(name, false) && !g.is("enable_incremental_checkpoint", false) {
			return "with incremental checkpoints, nothing else repairs a page that a power loss has torn"
		}
	case "archive_command":
		if strings.ContainsAny(g[name], "|&;<>$`\"") {
			return "openGauss splits the command at white space and runs it without a shell; put the shell syntax into a script"
		}
	case auditParameter:
		if path := g[name]; !filepath.IsAbs(path) || engine.Within(c.DataDir, path) {
			return "has no effect inside the data directory, where a rewind or a copy would overwrite the audit trail; the manager keeps it in the run directory"
		}
	case "primary_slotname":
		return "the manager names each member's slot after the member, and never drops a slot with another name"
	case "hba_file":
		return "the manager writes its own rules and the client rules only to pg_hba.conf in the data directory"
	case "recovery_min_apply_delay":
		if isNumber && n > 0 {
			return "a member takes part in an election only after it has replayed its WAL, so a failover that needs this member waits for the apply delay"
		}
	case "max_standby_streaming_delay":
		if isNumber && (n < 0 || n > ha.DefaultPromoteLimit.Milliseconds()) {
			return "a member takes part in an election only after it has replayed its WAL, so a query that blocks its replay can delay a failover for this long"
		}
	case "max_wal_senders", "max_replication_slots":
		// Allow one WAL sender per peer, one for the other cluster, and two for a build.
		if need := len(c.Peers) + min(len(c.OtherCluster), 1) + 2; isNumber && n < int64(need) && !c.DCF {
			return fmt.Sprintf("a standby or a copy may be rejected: set at least %d", need)
		}
	}
	return ""
}
