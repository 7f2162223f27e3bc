// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// The shim between Go and libdcf; see doc.go. gk_dcf_call calls one function of the library and
// fetches its error on the same thread.

#ifndef GK_LIBDCF_H
#define GK_LIBDCF_H

#include <stdint.h>

// gk_dcf holds the function pointers, in the order of the table in symbols.go.
struct gk_dcf {
	void *start, *stop, *write, *set_param, *get_errorno, *get_error, *register_after_writer, *register_consensus_notify;
	void *register_status_notify, *register_election_notify, *register_msg_proc, *register_exception_report, *register_log_output;
	void *get_param, *get_version, *universal_write, *read, *truncate, *set_applied_index, *get_last_index, *get_leader_last_index;
	void *get_cluster_min_applied_idx, *get_data_commit_index, *get_node_last_disk_index, *check_if_all_logs_applied;
	void *get_current_term_and_role, *node_is_healthy, *query_cluster_info, *query_stream_info, *query_statistics_info;
	void *set_work_mode, *promote_leader, *demote_follower, *change_member, *add_member, *remove_member;
	void *set_election_priority, *pause_rep, *send_msg, *broadcast_msg, *get_conn_status, *set_exception;
};

enum {
	GK_START, GK_STOP, GK_SET_PARAM, GK_GET_PARAM, GK_WRITE, GK_FORWARD, GK_READ, GK_TRUNCATE, GK_SET_APPLIED,
	GK_LAST_INDEX, GK_LEADER_INDEX, GK_MIN_APPLIED, GK_COMMIT_INDEX, GK_NODE_INDEX, GK_ROLE, GK_CLUSTER_INFO, GK_STREAM_INFO,
	GK_STATISTICS, GK_CONNECTED, GK_WORK_MODE, GK_PROMOTE, GK_DEMOTE, GK_CHANGE, GK_ADD, GK_REMOVE, GK_PRIORITY, GK_PAUSE,
	GK_SEND, GK_BROADCAST, GK_RESUME, GK_NUM_OPS
};

enum { GK_TEXT = 512, GK_SLOTS = 8, GK_STREAMS = 64, GK_LANES = 2 };

struct gk_dcf_call {
	uint32_t stream, node;
	uint64_t x, y; // further arguments: an index, a key, a timeout or a mode

	int32_t ret;  // the function's return value; -1 if the function is missing
	int32_t code; // dcf_get_errorno, if ret indicates a failure
	int32_t role, ready;
	const char *missing; // the function that the library lacks
	uint64_t n;	     // the function's numeric result
	char *data;	     // for GK_READ if buf was too small; the caller must free it
	char text[GK_TEXT];
};

// gk_dcf_call executes one call. buf is the function's input, with its size, or its output buffer.
void gk_dcf_call(const struct gk_dcf *lib, struct gk_dcf_call *c, int op, void *buf, uint32_t size);

// gk_dcf_version returns the library's version string, or "" if it has none.
const char *gk_dcf_version(const struct gk_dcf *lib);

// The event kinds. Log entries use lane 0.
enum { GK_WRITTEN, GK_AGREED, GK_ROLE_IS, GK_LEADER_IS, GK_EXCEPTION, GK_MESSAGE, GK_LOG };

// gk_dcf_event is followed by size bytes, padded to a multiple of 8.
struct gk_dcf_event {
	uint32_t kind, stream;
	uint64_t index, key;
	uint32_t size, unused;
};

// gk_dcf_claim reserves a slot that receives the library's callbacks. It returns the slot, -1 if
// all are in use, or -2 if the library already has one.
int gk_dcf_claim(const struct gk_dcf *lib, int with_log);
void gk_dcf_release(int slot);

// gk_dcf_skip suppresses the entries of a stream up to and including index.
void gk_dcf_skip(int slot, uint32_t stream, uint64_t index);

// gk_dcf_take waits for events in a lane and returns all of them, in memory that is valid until the
// next call for that lane. It returns 0 if the lane is closed and empty.
uint64_t gk_dcf_take(int slot, int lane, char **events);

// gk_dcf_close closes both lanes. Queued events can still be read.
void gk_dcf_close(int slot);

#endif
