// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

package libdcf

/*
#include "libdcf.h"
*/
import "C"

import (
	"unsafe"

	"github.com/gausskit/gausskit/internal/clib"
)

// symbols maps each function to its field in the C function table. Only the functions that a
// replicated log needs are required.
//
// Deliberately not bound: dcf_change_member_role, which dcf_change_member covers;
// dcf_query_leader_info, which returns a node that was voted for and may not be the leader;
// dcf_timeout_notify, whose arguments differ between versions and which has no effect while the
// leader is running; dcf_is_diff_endian and dcf_set_trace_key; dcf_set_timer, which is for another
// product; and dcf_register_thread_memctx_init and dcf_register_decrypt_pwd, which are for the
// database.
func symbols(t *C.struct_gk_dcf) []clib.Symbol {
	required := func(name string, f *unsafe.Pointer) clib.Symbol { return clib.Symbol{Name: "dcf_" + name, Func: f} }
	optional := func(name string, f *unsafe.Pointer) clib.Symbol {
		return clib.Symbol{Name: "dcf_" + name, Func: f, Optional: true}
	}
	return []clib.Symbol{
		required("start", &t.start),
		required("stop", &t.stop),
		required("write", &t.write),
		required("set_param", &t.set_param),
		required("get_errorno", &t.get_errorno),
		required("get_error", &t.get_error),
		required("register_after_writer", &t.register_after_writer),
		required("register_consensus_notify", &t.register_consensus_notify),
		optional("register_status_notify", &t.register_status_notify),
		optional("register_election_notify", &t.register_election_notify),
		optional("register_msg_proc", &t.register_msg_proc),
		optional("register_exception_report", &t.register_exception_report),
		optional("register_log_output", &t.register_log_output),
		optional("get_param", &t.get_param),
		optional("get_version", &t.get_version),
		optional("universal_write", &t.universal_write),
		optional("read", &t.read),
		optional("truncate", &t.truncate),
		optional("set_applied_index", &t.set_applied_index),
		optional("get_last_index", &t.get_last_index),
		optional("get_leader_last_index", &t.get_leader_last_index),
		optional("get_cluster_min_applied_idx", &t.get_cluster_min_applied_idx),
		optional("get_data_commit_index", &t.get_data_commit_index),
		optional("get_node_last_disk_index", &t.get_node_last_disk_index),
		optional("check_if_all_logs_applied", &t.check_if_all_logs_applied),
		optional("get_current_term_and_role", &t.get_current_term_and_role),
		optional("node_is_healthy", &t.node_is_healthy),
		optional("query_cluster_info", &t.query_cluster_info),
		optional("query_stream_info", &t.query_stream_info),
		optional("query_statistics_info", &t.query_statistics_info),
		optional("set_work_mode", &t.set_work_mode),
		optional("promote_leader", &t.promote_leader),
		optional("demote_follower", &t.demote_follower),
		optional("change_member", &t.change_member),
		optional("add_member", &t.add_member),
		optional("remove_member", &t.remove_member),
		optional("set_election_priority", &t.set_election_priority),
		optional("pause_rep", &t.pause_rep),
		optional("send_msg", &t.send_msg),
		optional("broadcast_msg", &t.broadcast_msg),
		optional("get_conn_status", &t.get_conn_status),
		optional("set_exception", &t.set_exception),
	}
}
