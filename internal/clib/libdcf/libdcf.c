// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

#include "libdcf.h"

#include <stdlib.h>
#include <string.h>

typedef unsigned U;
typedef unsigned long long UL;

// CALL calls a function in the table that returns an int, with the given argument types.
#define CALL(member, types, ...) ((int(*) types)(lib->member))(__VA_ARGS__)

// Fail the call if the library lacks the function. The prefix dcf_ gives the public name.
#define NEED(member)                               \
	do {                                       \
		if (lib->member == NULL) {         \
			c->missing = "dcf_" #member; \
			return -1;                 \
		}                                  \
	} while (0)

const char *gk_dcf_version(const struct gk_dcf *lib)
{
	const char *text = lib->get_version != NULL ? ((const char *(*)(void))lib->get_version)() : NULL;
	return text != NULL ? text : "";
}

// forget clears the thread's last error by reading a parameter. Many functions do not reset it, and
// would appear to have failed with an earlier error.
static void forget(const struct gk_dcf *lib)
{
	char value[64];
	if (lib->get_param != NULL)
		CALL(get_param, (const char *, char *, U), "RUN_MODE", value, sizeof value);
}

// fetch_error copies the thread's error and adds the node's role, because the library gives no
// reason when it rejects a call on account of the role.
static void fetch_error(const struct gk_dcf *lib, struct gk_dcf_call *c)
{
	UL term = 0;
	U ready = 0;
	int role = 0;
	c->code = CALL(get_errorno, (void));
	c->text[0] = 0;
	const char *text = c->code != 0 ? ((const char *(*)(int))lib->get_error)(c->code) : NULL;
	if (text != NULL) {
		size_t n = strnlen(text, GK_TEXT - 1);
		memcpy(c->text, text, n);
		c->text[n] = 0;
	}
	if (lib->get_current_term_and_role != NULL)
		CALL(get_current_term_and_role, (U, UL *, int *), c->stream, &term, &role);
	else if (lib->node_is_healthy != NULL)
		CALL(node_is_healthy, (U, int *, U *), c->stream, &role, &ready);
	ready = 0;
	if (lib->check_if_all_logs_applied != NULL)
		CALL(check_if_all_logs_applied, (U, U *), c->stream, &ready);
	c->role = role;
	c->ready = ready != 0;
}

// read_entry tries the given buffer first and then one of the maximum entry size, because the
// library does not distinguish a missing entry from a long one. It does not clear the thread's
// error in either case.
static int read_entry(const struct gk_dcf *lib, struct gk_dcf_call *c, void *buf, U size)
{
	NEED(read);
	int n = CALL(read, (U, UL, char *, U), c->stream, c->x, buf, size);
	if (n >= 0)
		return n;
	forget(lib);
	if (c->y <= size)
		return CALL(read, (U, UL, char *, U), c->stream, c->x, buf, size);
	c->data = malloc(c->y);
	if (c->data == NULL)
		return -1;
	n = CALL(read, (U, UL, char *, U), c->stream, c->x, c->data, (U)c->y);
	if (n < 0) {
		free(c->data);
		c->data = NULL;
	}
	return n;
}

// role returns the term in n. Versions before 3.0 report only the role.
static int role(const struct gk_dcf *lib, struct gk_dcf_call *c)
{
	UL term = 0;
	U flag = 0;
	int ret;
	if (lib->get_current_term_and_role != NULL) {
		ret = CALL(get_current_term_and_role, (U, UL *, int *), c->stream, &term, &c->role);
	} else {
		NEED(node_is_healthy);
		ret = CALL(node_is_healthy, (U, int *, U *), c->stream, &c->role, &flag);
	}
	flag = 0;
	if (ret == 0 && lib->check_if_all_logs_applied != NULL)
		CALL(check_if_all_logs_applied, (U, U *), c->stream, &flag);
	c->ready = flag != 0;
	c->n = term;
	return ret;
}

// about executes the calls that query the node or its process.
static int about(const struct gk_dcf *lib, struct gk_dcf_call *c, int op, void *buf, U size)
{
	UL index = 0;
	int ret = -1;
	switch (op) {
	case GK_LAST_INDEX:
		NEED(get_last_index);
		ret = CALL(get_last_index, (U, UL *), c->stream, &index);
		break;
	case GK_LEADER_INDEX:
		NEED(get_leader_last_index);
		ret = CALL(get_leader_last_index, (U, UL *), c->stream, &index);
		break;
	case GK_MIN_APPLIED:
		NEED(get_cluster_min_applied_idx);
		ret = CALL(get_cluster_min_applied_idx, (U, UL *), c->stream, &index);
		break;
	case GK_COMMIT_INDEX:
		NEED(get_data_commit_index);
		ret = CALL(get_data_commit_index, (U, int, UL *), c->stream, (int)c->x, &index);
		break;
	case GK_NODE_INDEX:
		NEED(get_node_last_disk_index);
		ret = CALL(get_node_last_disk_index, (U, U, UL *), c->stream, c->node, &index);
		break;
	case GK_ROLE:
		return role(lib, c);
	case GK_CONNECTED:
		NEED(get_conn_status);
		return CALL(get_conn_status, (U, U), c->stream, c->node);
	// These return the length with the NUL byte, and 0 when they fail.
	case GK_CLUSTER_INFO:
		NEED(query_cluster_info);
		index = CALL(query_cluster_info, (char *, U), buf, size);
		ret = index > 0 ? 0 : -1;
		break;
	case GK_STREAM_INFO:
		NEED(query_stream_info);
		index = CALL(query_stream_info, (U, char *, U), c->stream, buf, size);
		ret = index > 0 ? 0 : -1;
		break;
	case GK_STATISTICS:
		NEED(query_statistics_info);
		index = CALL(query_statistics_info, (char *, U), buf, size);
		ret = index > 0 ? 0 : -1;
		break;
	}
	c->n = index;
	return ret;
}

// change executes the calls that modify the group.
static int change(const struct gk_dcf *lib, struct gk_dcf_call *c, int op, void *buf, U size)
{
	switch (op) {
	case GK_WORK_MODE:
		NEED(set_work_mode);
		return CALL(set_work_mode, (U, int, U), c->stream, (int)c->x, (U)c->y);
	case GK_PROMOTE:
		NEED(promote_leader);
		return CALL(promote_leader, (U, U, U), c->stream, c->node, (U)c->x);
	case GK_DEMOTE:
		NEED(demote_follower);
		return CALL(demote_follower, (U), c->stream);
	case GK_CHANGE:
		NEED(change_member);
		return CALL(change_member, (const char *, U), buf, (U)c->x);
	case GK_ADD:
		NEED(add_member);
		return CALL(add_member, (U, U, const char *, U, int, U), c->stream, c->node, buf, (U)(c->y & 0xffff), (int)(c->y >> 16), (U)c->x);
	case GK_REMOVE:
		NEED(remove_member);
		return CALL(remove_member, (U, U, U), c->stream, c->node, (U)c->x);
	case GK_PRIORITY:
		NEED(set_election_priority);
		return CALL(set_election_priority, (U, UL), c->stream, c->x);
	case GK_PAUSE:
		NEED(pause_rep);
		return CALL(pause_rep, (U, U, U), c->stream, c->node, (U)c->x);
	case GK_SEND:
		NEED(send_msg);
		return CALL(send_msg, (U, U, const char *, U), c->stream, c->node, buf, size);
	case GK_BROADCAST:
		NEED(broadcast_msg);
		return CALL(broadcast_msg, (U, const char *, U), c->stream, buf, size);
	case GK_RESUME:
		NEED(set_exception);
		((void (*)(U, int))lib->set_exception)(c->stream, 0);
		return 0;
	}
	return -1;
}

static int call(const struct gk_dcf *lib, struct gk_dcf_call *c, int op, void *buf, U size)
{
	UL index = 0;
	int ret;
	switch (op) {
	case GK_WRITE:
		ret = CALL(write, (U, const char *, U, UL, UL *), c->stream, buf, size, c->x, &index);
		c->n = index;
		return ret;
	case GK_FORWARD:
		NEED(universal_write);
		ret = CALL(universal_write, (U, const char *, U, UL, UL *), c->stream, buf, size, c->x, &index);
		c->n = index;
		return ret;
	case GK_READ:
		return read_entry(lib, c, buf, size);
	case GK_START:
		return CALL(start, (U, const char *), c->node, buf);
	case GK_STOP:
		return CALL(stop, (void));
	case GK_SET_PARAM: // buf holds the name, a NUL byte and the value
		return CALL(set_param, (const char *, const char *), buf, (char *)buf + strlen(buf) + 1);
	case GK_GET_PARAM: // the value replaces the name in buf
		NEED(get_param);
		return CALL(get_param, (const char *, char *, U), (char *)buf + c->x, buf, (U)c->x);
	case GK_TRUNCATE:
		forget(lib);
		NEED(truncate);
		return CALL(truncate, (U, UL), c->stream, c->x);
	case GK_SET_APPLIED:
		NEED(set_applied_index);
		return CALL(set_applied_index, (U, UL), c->stream, c->x);
	}
	forget(lib);
	if (op < GK_WORK_MODE)
		return about(lib, c, op, buf, size);
	return change(lib, c, op, buf, size);
}

void gk_dcf_call(const struct gk_dcf *lib, struct gk_dcf_call *c, int op, void *buf, uint32_t size)
{
	c->missing = NULL;
	c->data = NULL;
	c->code = c->role = c->ready = 0;
	c->n = 0;
	c->ret = call(lib, c, op, buf, size);
	if (c->ret != 0 && c->missing == NULL && !(op == GK_READ && c->ret > 0))
		fetch_error(lib, c);
}
