// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

#include "libdcf.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
	KEEP = 4 << 20,	   // bytes of a lane's memory that are kept after a burst
	MOST_TALK = 16 << 20, // maximum bytes of queued messages and log lines
};

// lane is a queue between the library's threads and one reader. It has two buffers: one is filled
// while the reader processes the other.
struct lane {
	pthread_mutex_t mu; // never destroyed, because a stopped library may still log
	pthread_cond_t some;
	char *in, *out;
	size_t used, in_room, out_room;
	int open;
};

// slot is a DCF node in this process.
static struct slot {
	const void *library; // address of its dcf_start, which identifies the library
	int taken;
	struct lane lanes[GK_LANES];
	uint64_t skip[GK_STREAMS];
} slots[GK_SLOTS];

static pthread_mutex_t claims = PTHREAD_MUTEX_INITIALIZER;

// put appends an event. It fails if memory is exhausted, in which case the library delivers a log
// entry again.
static int put(struct lane *l, struct gk_dcf_event e, const void *data, size_t most)
{
	size_t need = (sizeof e + e.size + 7) & ~(size_t)7;
	int failed = -1;
	pthread_mutex_lock(&l->mu);
	if (!l->open || (most != 0 && l->used + need > most))
		goto out;
	if (l->used + need > l->in_room) {
		size_t room = l->in_room * 2 > l->used + need ? l->in_room * 2 : l->used + need + 4096;
		char *more = realloc(l->in, room);
		if (more == NULL)
			goto out;
		l->in = more;
		l->in_room = room;
	}
	memcpy(l->in + l->used, &e, sizeof e);
	if (e.size > 0)
		memcpy(l->in + l->used + sizeof e, data, e.size);
	if (l->used == 0)
		pthread_cond_signal(&l->some);
	l->used += need;
	failed = 0;
out:
	pthread_mutex_unlock(&l->mu);
	return failed;
}

uint64_t gk_dcf_take(int slot, int lane, char **events)
{
	struct lane *l = &slots[slot].lanes[lane];
	pthread_mutex_lock(&l->mu);
	while (l->used == 0 && l->open)
		pthread_cond_wait(&l->some, &l->mu);
	char *full = l->in;
	size_t room = l->in_room, used = l->used;
	if (l->out_room > KEEP) {
		free(l->out);
		l->out = NULL;
		l->out_room = 0;
	}
	l->in = l->out;
	l->in_room = l->out_room;
	l->out = full;
	l->out_room = room;
	l->used = 0;
	pthread_mutex_unlock(&l->mu);
	*events = full;
	return used;
}

void gk_dcf_close(int slot)
{
	for (int i = 0; i < GK_LANES; i++) {
		struct lane *l = &slots[slot].lanes[i];
		pthread_mutex_lock(&l->mu);
		l->open = 0;
		pthread_cond_broadcast(&l->some);
		pthread_mutex_unlock(&l->mu);
	}
}

void gk_dcf_skip(int slot, uint32_t stream, uint64_t index) { slots[slot].skip[stream % GK_STREAMS] = index; }

static int entry(struct slot *s, uint32_t kind, unsigned stream, unsigned long long index, const char *buf, unsigned size,
		 unsigned long long key)
{
	if (index <= s->skip[stream % GK_STREAMS])
		return 0;
	return put(&s->lanes[0], (struct gk_dcf_event){kind, stream, index, key, size, 0}, buf, 0);
}

static int notice(struct slot *s, uint32_t kind, unsigned stream, unsigned long long value)
{
	return put(&s->lanes[1], (struct gk_dcf_event){kind, stream, value, 0, 0, 0}, NULL, 0);
}

// line queues a line of the library's log: the file name, a NUL byte and the text.
static void line(struct slot *s, int type, int level, const char *file, unsigned number, const char *format, va_list args)
{
	char text[2048];
	const char *base = file != NULL ? strrchr(file, '/') : NULL;
	int at = snprintf(text, 256, "%s", base != NULL ? base + 1 : file != NULL ? file : "") + 1;
	if (at > 256)
		at = 256;
	int n = vsnprintf(text + at, sizeof text - at, format, args);
	if (n < 0)
		return;
	if (n > (int)sizeof text - at - 1)
		n = (int)sizeof text - at - 1;
	struct gk_dcf_event e = {GK_LOG, 0, number, (uint64_t)(uint32_t)type << 32 | (uint32_t)level, at + n, 0};
	put(&s->lanes[1], e, text, MOST_TALK);
}

// The callbacks have no argument that identifies the node, so each slot needs its own set.
#define CALLBACKS(i)                                                                                                               \
	static int written_##i(unsigned st, unsigned long long index, const char *buf, unsigned size, unsigned long long key, int err) \
	{                                                                                                                          \
		(void)err;                                                                                                         \
		return entry(&slots[i], GK_WRITTEN, st, index, buf, size, key);                                                    \
	}                                                                                                                          \
	static int agreed_##i(unsigned st, unsigned long long index, const char *buf, unsigned size, unsigned long long key)       \
	{                                                                                                                          \
		return entry(&slots[i], GK_AGREED, st, index, buf, size, key);                                                     \
	}                                                                                                                          \
	static int role_##i(unsigned st, int role) { return notice(&slots[i], GK_ROLE_IS, st, role); }                            \
	static int leader_##i(unsigned st, unsigned node) { return notice(&slots[i], GK_LEADER_IS, st, node); }                   \
	static int exception_##i(unsigned st, int what) { return notice(&slots[i], GK_EXCEPTION, st, what); }                     \
	static int message_##i(unsigned st, unsigned from, const char *buf, unsigned size)                                         \
	{                                                                                                                          \
		return put(&slots[i].lanes[1], (struct gk_dcf_event){GK_MESSAGE, st, from, 0, size, 0}, buf, MOST_TALK);           \
	}                                                                                                                          \
	static void log_##i(int type, int level, const char *file, unsigned n, const char *module, const char *format, ...)        \
	{                                                                                                                          \
		va_list args;                                                                                                      \
		(void)module;                                                                                                      \
		va_start(args, format);                                                                                            \
		line(&slots[i], type, level, file, n, format, args);                                                               \
		va_end(args);                                                                                                      \
	}

CALLBACKS(0)
CALLBACKS(1)
CALLBACKS(2)
CALLBACKS(3)
CALLBACKS(4)
CALLBACKS(5)
CALLBACKS(6)
CALLBACKS(7)

#define ROW(i) {written_##i, agreed_##i, role_##i, leader_##i, exception_##i, message_##i, log_##i}

static void *const callbacks[GK_SLOTS][7] = {ROW(0), ROW(1), ROW(2), ROW(3), ROW(4), ROW(5), ROW(6), ROW(7)};

static void hand(void *register_function, void *callback)
{
	if (register_function != NULL)
		((int (*)(void *))register_function)(callback);
}

// find returns the slot for a library. It prefers the library's previous slot, whose callbacks may
// still be registered, and then an unused one.
static int find(const void *library)
{
	int unused = -1, left = -1;
	for (int i = GK_SLOTS - 1; i >= 0; i--) {
		if (slots[i].library == library)
			return slots[i].taken ? -2 : i;
		if (slots[i].library == NULL)
			unused = i;
		else if (!slots[i].taken)
			left = i;
	}
	return unused >= 0 ? unused : left;
}

int gk_dcf_claim(const struct gk_dcf *lib, int with_log)
{
	pthread_mutex_lock(&claims);
	int slot = find(lib->start);
	if (slot >= 0) {
		struct slot *s = &slots[slot];
		s->library = lib->start;
		s->taken = 1;
		memset(s->skip, 0, sizeof s->skip);
		for (int i = 0; i < GK_LANES; i++) {
			pthread_mutex_lock(&s->lanes[i].mu);
			s->lanes[i].open = 1;
			pthread_mutex_unlock(&s->lanes[i].mu);
		}
	}
	pthread_mutex_unlock(&claims);
	if (slot < 0)
		return slot;
	void *const *f = callbacks[slot];
	hand(lib->register_log_output, with_log ? f[6] : NULL);
	hand(lib->register_after_writer, f[0]);
	hand(lib->register_consensus_notify, f[1]);
	hand(lib->register_status_notify, f[2]);
	hand(lib->register_election_notify, f[3]);
	hand(lib->register_exception_report, f[4]);
	hand(lib->register_msg_proc, f[5]);
	return slot;
}

void gk_dcf_release(int slot)
{
	struct slot *s = &slots[slot];
	gk_dcf_close(slot);
	for (int i = 0; i < GK_LANES; i++) {
		struct lane *l = &s->lanes[i];
		pthread_mutex_lock(&l->mu);
		free(l->in);
		free(l->out);
		l->in = l->out = NULL;
		l->used = l->in_room = l->out_room = 0;
		pthread_mutex_unlock(&l->mu);
	}
	pthread_mutex_lock(&claims);
	s->taken = 0;
	pthread_mutex_unlock(&claims);
}
