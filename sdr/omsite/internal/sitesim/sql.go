// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package sitesim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// infoRecord begins the WAL record that sets hadr_user_info.
const infoRecord = "info="

// output collects what gsql prints.
type output struct{ plan.Result }

func (o *output) row(values ...any) {
	o.Stdout = append(o.Stdout, scripts.RowMark...)
	for _, v := range values {
		o.Stdout = fmt.Append(o.Stdout, "|", v)
	}
	o.Stdout = append(o.Stdout, '\n')
}

func (o *output) fail(text string) {
	o.Stderr = append(o.Stderr, "gsql:<stdin>:1: ERROR:  "+text+"\n"...)
}

// gsql simulates the statements that package omsite runs. It recognizes each by a word.
func (h *Host) gsql(w *World, text string) plan.Result {
	var o output
	if h.Role == rolePending && !strings.Contains(text, "stream_replications") {
		o.fail("can not accept connection in pending mode.")
		return o.Result
	}
	for statement := range strings.SplitSeq(text, ";") {
		switch {
		case strings.TrimSpace(statement) == "", strings.Contains(statement, "pg_terminate_backend"):
		case w.Array != nil:
			h.executeDual(w, statement, &o)
		default:
			h.execute(w, statement, &o)
		}
	}
	return o.Result
}

func (h *Host) execute(w *World, statement string, o *output) {
	has := func(word string) bool { return strings.Contains(statement, word) }
	switch {
	case has("pg_stat_get_stream_replications"):
		state := stateNormal
		if h.Upstream == nil && h.Role != rolePrimary {
			state = "Need_repair"
		}
		o.row("role", h.Role, state, h.Detail)
	case has("pg_last_xlog_replay_location"):
		o.row("replay", h.Term, h.End())
	case has("pg_stat_get_wal_receiver"):
		if up := h.Upstream; up != nil {
			o.row("receiver", stateNormal, up.Role, up.End(), h.End())
		}
	case has("pg_control_system"):
		o.row("system", h.System)
	case has("gs_streaming_dr_in_switchover"):
		if h.Barred {
			w.Errorf("%s is asked for the barrier twice since its start, and would hang", h.Name)
		}
		h.Barred = h.Maintained
		h.WAL = append(h.WAL, "barrier")
		o.row(map[bool]string{true: "t", false: "f"}[h.Barred])
	case has("truncation_check"):
		o.row("parted", "t")
	case (has("'current'") || has("pg_current_xlog_location")) && h.Role != rolePrimary:
		o.fail("recovery is in progress")
	case has("'current'"):
		o.row("current", h.End())
	case has("pg_current_xlog_location"):
		o.row(h.End())
	case has("'sync'"):
		value := func(name, otherwise string) string {
			if set, ok := h.setting(name); ok {
				return set
			}
			return otherwise
		}
		o.row("sync", value("synchronous_commit", "on"), value("most_available_sync", "on"), value("synchronous_standby_names", "*"))
	case has("'sender'"):
		for _, down := range w.Hosts {
			if down.Runs && down.Upstream == h && down.Role == roleStandby {
				o.row("sender", "Streaming", 1)
			}
		}
	case has("pg_stat_replication"):
		h.listSenders(w, o)
	case has("drop table"):
		if h.Maintained || h.Role != rolePrimary {
			o.fail("cannot execute DROP TABLE in a read-only transaction")
		}
	case has("pgxc_node_name"):
		o.row(h.Spaces)
	case has("pg_user"):
		o.row(User, "t")
	case has("GLOBAL CONFIGURATION"):
		_, rest, _ := strings.Cut(statement, "hadr_user_info='")
		value, _, _ := strings.Cut(rest, "'")
		h.WAL = append(h.WAL, infoRecord+value)
	case has("gs_global_config"):
		if value := h.userInfo(); value != "" {
			o.row(value)
		}
	case has("pg_get_replication_slots"):
		for _, slot := range h.Slots {
			o.row(slot)
		}
	case has("pg_drop_replication_slot"):
		h.Slots = nil
	default:
		w.unknown("the statement %s", statement)
	}
}

func (h *Host) listSenders(w *World, o *output) {
	for _, down := range w.Hosts {
		if !down.Runs || down.Upstream != h {
			continue
		}
		name := down.Name
		if down.Role == roleMain {
			name = "hadr_" + name
		}
		o.row("WalSender to Standby["+name+"]", down.End(), down.End(), 1)
	}
}

// userInfo returns the current value of hadr_user_info.
func (h *Host) userInfo() string {
	for _, record := range slices.Backward(h.WAL) {
		if value, ok := strings.CutPrefix(record, infoRecord); ok {
			return value
		}
	}
	return ""
}

// executeDual is the variant of execute for shared storage.
func (h *Host) executeDual(w *World, statement string, o *output) {
	has := func(word string) bool { return strings.Contains(statement, word) }
	switch {
	case has("pg_stat_get_stream_replications"):
		role, detail := h.Role, h.Detail
		if role == roleMain && h.Upstream == nil && detail == stateNormal {
			detail = "Disconnected"
		}
		_, isDual := h.setting("ss_disaster_mode")
		if role == rolePrimary && isDual && !strings.Contains(h.Files[confPath], "remotehost=") {
			role = "Unknown"
		}
		o.row("role", role, stateNormal, detail) // db_state ignores replication
	case has("pg_last_xlog_replay_location"):
		o.row("replay", 0, h.End())
	case has("pg_stat_get_wal_receiver"):
		if h.Upstream != nil {
			o.row("receiver", stateNormal, rolePrimary, h.Upstream.End(), h.End())
		}
	case has("'sync'"), has("'sender'"): // package omsite ignores these rows on shared storage
	case has("query_node_reform_info"):
		o.row(w.commands) // a reform finishes immediately
	case has("pg_control_system"):
		o.row("system", h.System)
	case has("'current'"):
		if h.Role == rolePrimary {
			o.row("current", h.End())
		}
	case has("pg_stat_get_wal_senders"):
		peer := map[gssdr.Storage]string{gssdr.Dorado: "StandbyCluster_Standby", gssdr.Stream: roleStandby}[w.Array.Storage]
		for _, down := range w.Hosts {
			if down.Upstream == h {
				o.row(peer, stateNormal, h.End(), down.End(), 1)
			}
		}
	case has("ss_disaster_mode"):
		mode, _ := h.setting("ss_disaster_mode")
		o.row(mode)
	case has("pg_get_replication_slots"):
		for _, slot := range h.Slots {
			o.row("slot", slot)
		}
	case has("pg_drop_replication_slot"):
		h.Slots = nil
		w.share(h)
	default:
		w.unknown("the statement %s", statement)
	}
}
