// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// The functions of libdcf that concern a single node: start and stop, the log, and status reports.
// The same functions clear the thread's last error as in the real library.

#include "stub.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXPORT __attribute__((visibility("default")))

typedef unsigned long long U;

EXPORT const char *dcf_get_version(void) { return "DCF Stand-in of gausskit"; }

EXPORT int dcf_register_after_writer(int (*f)(unsigned, U, const char *, unsigned, U, int)) { return callbacks.after_writer = f, 0; }
EXPORT int dcf_register_consensus_notify(int (*f)(unsigned, U, const char *, unsigned, U)) { return callbacks.consensus = f, 0; }
EXPORT int dcf_register_status_notify(int (*f)(unsigned, int)) { return callbacks.status = f, 0; }
EXPORT int dcf_register_election_notify(int (*f)(unsigned, unsigned)) { return callbacks.election = f, 0; }
EXPORT int dcf_register_msg_proc(int (*f)(unsigned, unsigned, const char *, unsigned)) { return callbacks.message = f, 0; }
EXPORT int dcf_register_exception_report(int (*f)(unsigned, int)) { return callbacks.exception = f, 0; }
EXPORT int dcf_register_log_output(void (*f)(int, int, const char *, unsigned, const char *, const char *, ...))
{
	return callbacks.log = f, 0;
}

// say logs a line, to the program or to a file, if logging is enabled.
#define say(level, ...)                                                                          \
	do {                                                                                     \
		if (!(number("LOG_LEVEL") & 1))                                                  \
			break;                                                                   \
		if (callbacks.log != NULL)                                                       \
			callbacks.log(0, level, __FILE__, __LINE__, "DCF", __VA_ARGS__);         \
		else                                                                             \
			to_file(__VA_ARGS__);                                                    \
	} while (0)

static void to_file(const char *format, unsigned node)
{
	char path[PATH];
	snprintf(path, sizeof path, "%.400s/run", text("LOG_PATH"));
	make_dir(path);
	strcat(path, "/dcf.rlog");
	FILE *f = fopen(path, "a");
	if (f != NULL) {
		fprintf(f, format, node);
		fputc('\n', f);
		fclose(f);
	}
}

struct stream *running(unsigned stream)
{
	pthread_mutex_lock(&stub.mu);
	if (stub.running && stream > 0 && stream < STREAMS && stub.streams[stream].id != 0)
		return &stub.streams[stream];
	pthread_mutex_unlock(&stub.mu);
	return NULL;
}

static U starts[STREAMS]; // the values passed to dcf_set_applied_index before the start

static void clear(void)
{
	for (int i = 0; i < STREAMS; i++)
		store_close(&stub.streams[i]);
	memset(stub.streams, 0, sizeof stub.streams);
	memset(starts, 0, sizeof starts);
}

static int begin(unsigned id, const char *list)
{
	int code = parse_members(list, &stub);
	struct member *self = NULL;
	if (code == 202)
		return fail(202, "Invalid IP address: %s", list);
	if (code != 0)
		return fail(800, "Failed to parse dcf_config, the cfg_str is %s", list);
	stub.id = id;
	for (int i = 1; i < STREAMS; i++) {
		struct stream *s = &stub.streams[i];
		if (s->id == 0)
			continue;
		s->start = starts[i];
		if (find(s, id) != NULL)
			self = find(s, id);
		if (store_open(s, text("DATA_PATH")) != 0)
			return fail(705, "stg internal error");
		if (find(s, id) != NULL)
			self = find(s, id);
	}
	if (self == NULL)
		return -1; // without setting an error
	stub.running = 1;
	if (net_start(self->ip, self->port) != 0) {
		stub.running = 0;
		return -1;
	}
	for (int i = 1; i < STREAMS; i++)
		if (stub.streams[i].id != 0)
			raft_start(&stub.streams[i]);
	raft_start(NULL);
	return 0;
}

// dcf_start ignores its arguments and does nothing if the node is running.
EXPORT int dcf_start(unsigned id, const char *list)
{
	int failed = 0;
	forget();
	signal(SIGPIPE, SIG_IGN);
	pthread_mutex_lock(&stub.mu);
	if (!stub.running) {
		failed = begin(id, list);
		if (failed)
			clear();
	}
	pthread_mutex_unlock(&stub.mu);
	if (!failed)
		say(2, "node %u starts", id);
	return failed;
}

EXPORT int dcf_stop(void)
{
	pthread_mutex_lock(&stub.mu);
	unsigned id = stub.id;
	if (stub.running) {
		stub.running = 0;
		net_stop();
		while (stub.threads > 0) {
			pthread_cond_broadcast(&stub.changed);
			wait_ms(100);
		}
		clear();
	}
	pthread_mutex_unlock(&stub.mu);
	say(2, "node %u has stopped", id);
	return 0;
}

EXPORT int dcf_write(unsigned stream, const char *buf, unsigned size, U key, U *index)
{
	forget();
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	while (s->role == LEADER && s->blocked > now_ms())
		wait_ms(1);
	U at = s->role == LEADER && s->ready && size <= number("MEM_POOL_MAX_SIZE") / 4 ? add(s, USER, key, buf, size) : 0;
	pthread_mutex_unlock(&stub.mu);
	if (at != 0 && index != NULL)
		*index = at;
	return at != 0 ? 0 : -1;
}

EXPORT int dcf_read(unsigned stream, U index, char *buf, unsigned size)
{
	int n = -1;
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	if (index >= s->first && index <= s->last) {
		struct entry *e = s->log[index - s->first];
		if (e->size <= size) {
			memcpy(buf, e->data, e->size);
			n = e->size;
		}
	}
	pthread_mutex_unlock(&stub.mu);
	return n;
}

EXPORT int dcf_truncate(unsigned stream, U first)
{
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	int failed = first > s->applied + 1;
	if (!failed && first > s->first) {
		for (U i = s->first; i < first; i++)
			free(s->log[i - s->first]);
		memmove(s->log, s->log + (first - s->first), (s->last + 1 - first) * sizeof *s->log);
		s->first = first;
		store_vote(s);
	}
	pthread_mutex_unlock(&stub.mu);
	return failed ? -1 : 0;
}

// dcf_set_applied_index works only before the start here. The real function also moves a running
// node's index, so that entries are skipped or delivered twice.
EXPORT int dcf_set_applied_index(unsigned stream, U index)
{
	forget();
	if (stream == 0 || stream >= STREAMS)
		return -1;
	pthread_mutex_lock(&stub.mu);
	if (stub.running)
		abort();
	starts[stream] = index;
	pthread_mutex_unlock(&stub.mu);
	return 0;
}

// Each of these returns one property of a running stream.
#define LOOK(value)                              \
	struct stream *s = running(stream);      \
	if (s == NULL)                           \
		return -1;                       \
	value;                                   \
	pthread_mutex_unlock(&stub.mu)

EXPORT int dcf_get_last_index(unsigned stream, U *index)
{
	LOOK(*index = s->last);
	return *index != 0 ? 0 : -1;
}

EXPORT int dcf_get_leader_last_index(unsigned stream, U *index)
{
	LOOK(*index = s->leader != 0 ? s->last : 0);
	return *index != 0 ? 0 : -1;
}

#ifndef STUB_OLD
EXPORT int dcf_get_current_term_and_role(unsigned stream, U *term, int *role)
{
	LOOK(*term = s->term; *role = s->role);
	return 0;
}
#endif

EXPORT int dcf_node_is_healthy(unsigned stream, int *role, unsigned *healthy)
{
	LOOK(*role = s->role);
	*healthy = 1; // the real library reports this even after the majority is lost
	return 0;
}

EXPORT int dcf_check_if_all_logs_applied(unsigned stream, unsigned *all)
{
	LOOK(*all = s->ready);
	return 0;
}

EXPORT int dcf_get_cluster_min_applied_idx(unsigned stream, U *index)
{
	LOOK(*index = s->applied);
	return 0;
}

EXPORT int dcf_get_node_last_disk_index(unsigned stream, unsigned node, U *index)
{
	struct member *m;
	LOOK(m = s->role == LEADER ? find(s, node) : NULL; *index = m == NULL ? 0 : node == stub.id ? s->last : m->match);
	return m != NULL ? 0 : -1;
}

#ifndef STUB_OLD
EXPORT int dcf_get_conn_status(unsigned stream, unsigned node)
{
	struct member *m;
	LOOK(m = find(s, node));
	if (m != NULL && m->late)
		abort(); // the real library dereferences a null pointer
	return m != NULL && (m->connected || node == stub.id) ? 0 : -1;
}
#endif

EXPORT int dcf_query_cluster_info(char *buf, unsigned size)
{
	forget();
	pthread_mutex_lock(&stub.mu);
	size_t n = snprintf(buf, size, "{\"local_node_id\":%u,\"stream_list\":[", stub.running ? stub.id : 0), one = 1;
	for (int i = 1, first = 1; i < STREAMS && one > 0 && n < size; i++) {
		if (!stub.running || stub.streams[i].id == 0)
			continue;
		if (!first)
			n += snprintf(buf + n, size - n, ",");
		first = 0;
		n += one = n < size ? print_stream(&stub.streams[i], buf + n, size - n) : 0;
	}
	if (n < size)
		n += snprintf(buf + n, size - n, "]}");
	pthread_mutex_unlock(&stub.mu);
	if (one == 0 || n >= size)
		return fail(801, "Failed to query dcf info"), 0;
	return (int)n + 1;
}

EXPORT int dcf_query_stream_info(unsigned stream, char *buf, unsigned size)
{
	forget();
	struct stream *s = running(stream);
	if (s == NULL)
		return fail(801, "Failed to query dcf info: the node does not run"), 0;
	int n = print_stream(s, buf, size);
	pthread_mutex_unlock(&stub.mu);
	return n > 0 ? n + 1 : (fail(801, "Failed to query dcf info"), 0);
}

EXPORT int dcf_query_statistics_info(char *buf, unsigned size)
{
	forget();
	return snprintf(buf, size, "{\"statistics_info\":[{\"DCFWriteCount\":null},{\"DCFWriteSize\":null}]}") + 1;
}
