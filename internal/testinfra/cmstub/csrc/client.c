// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// A stand-in for CM's client library. Three threads maintain the connection to the agent: one
// connects and sends heartbeats, one sends queued messages, and one reads.

#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define API __attribute__((visibility("default")))

enum { NAME = 32, INSTANCES = 64, QUEUE = 64, LIMIT = 5, POLL = 200 * 1000 };

enum {
	HEARTBEAT = 136, INIT = 137, HEARTBEAT_ACK = 141, LIST = 142, CHANGE = 143, CLOSING = 144, INIT_ACK = 159, LOCK = 160,
	LOCK_ACK = 161
};

enum { CANNOT = 1, CONNECTION = 4, TIMEOUT = 5 };

struct head {
	uint32_t type, connection;
	uint64_t version;
};

struct instance {
	uint32_t node, cm, id, member, status;
};

struct list {
	uint64_t version;
	uint32_t count;
	char resource[NAME];
	struct instance instances[INSTANCES];
};

struct message {
	struct head head;
	uint32_t a, b;
	char name[NAME];
	size_t size;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;  // guards the following variables
static pthread_mutex_t asking = PTHREAD_MUTEX_INITIALIZER; // one request at a time
static pthread_cond_t to_send, answered, greeted;
static struct message queue[QUEUE];
static unsigned first, last;
static int sock = -1;
static bool known, started, broken;
static time_t heard;
static struct list list;
static struct {
	uint32_t owner, code;
} answer;
static uint32_t me;
static char resource[NAME];

static struct timespec in_a_while(void)
{
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	t.tv_sec += LIMIT;
	return t;
}

static time_t now(void)
{
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec;
}

// put queues a message; mutex is held.
static void put(uint32_t type, uint32_t a, uint32_t b, const char *name, size_t size)
{
	if (last - first == QUEUE)
		abort();
	struct message *m = &queue[last++ % QUEUE];
	memset(m, 0xa5, sizeof *m); // the real library does not clear unused fields
	m->head.type = type;
	m->a = a;
	m->b = b;
	if (name != NULL)
		snprintf(m->name, NAME, "%s", name);
	m->size = size;
	pthread_cond_signal(&to_send);
}

// greet identifies this instance and waits for the response; mutex is held.
static bool greet(void)
{
	struct timespec until = in_a_while();
	known = false;
	put(INIT, me, 0, resource, 56);
	pthread_cond_timedwait(&greeted, &mutex, &until);
	return known;
}

// hang_up closes the connection and discards queued messages; mutex is held.
static void hang_up(void)
{
	if (sock >= 0) {
		shutdown(sock, SHUT_RDWR);
		close(sock);
	}
	sock = -1;
	first = last;
	known = broken = false;
}

static void dial(void)
{
	struct sockaddr_un a = {.sun_family = AF_UNIX};
	const char *home = getenv("GAUSSHOME");
	if (home == NULL || snprintf(a.sun_path, sizeof a.sun_path, "%s/bin/agent.socket", home) >= (int)sizeof a.sun_path)
		return;
	int s = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (s < 0 || connect(s, (struct sockaddr *)&a, sizeof a) != 0) {
		if (s >= 0)
			close(s);
		return;
	}
	sock = s;
	heard = now();
	pthread_cond_signal(&to_send); // requests queued while disconnected are sent first
}

static void *keep_link(void *unused)
{
	time_t beat = 0;
	for (;; usleep(POLL)) {
		pthread_mutex_lock(&mutex);
		if (sock < 0) {
			dial();
			beat = now();
			if (sock >= 0 && started && !greet())
				hang_up();
		} else if (broken || now() - heard >= LIMIT) {
			hang_up();
		} else if (known && now() - beat >= 1) {
			put(HEARTBEAT, (uint32_t)list.version, (uint32_t)(list.version >> 32), NULL, 24);
			beat = now();
		}
		pthread_mutex_unlock(&mutex);
	}
	return unused;
}

static void *write_all(void *unused)
{
	for (;;) {
		pthread_mutex_lock(&mutex);
		while (sock < 0 || first == last)
			pthread_cond_wait(&to_send, &mutex);
		struct message m = queue[first++ % QUEUE];
		int s = sock;
		pthread_mutex_unlock(&mutex);
		if (send(s, &m, m.size, MSG_NOSIGNAL) != (ssize_t)m.size) {
			pthread_mutex_lock(&mutex);
			broken = s == sock;
			pthread_mutex_unlock(&mutex);
		}
	}
	return unused;
}

static bool take(int s, void *to, size_t size) { return recv(s, to, size, MSG_WAITALL) == (ssize_t)size; }

// read_one reads a message, and returns false if the connection must be closed.
static bool read_one(int s)
{
	struct head head;
	union {
		char bytes[1328];
		uint32_t words[2];
		struct list list;
	} body;
	if (!take(s, &head, sizeof head))
		return false;
	size_t size = head.type == HEARTBEAT_ACK			? 0
		      : head.type == LIST || head.type == CHANGE	? sizeof body.bytes
		      : head.type == CLOSING || head.type == INIT_ACK	? 8
		      : head.type == LOCK_ACK				? 40
									: SIZE_MAX;
	if (size == SIZE_MAX || (size > 0 && !take(s, &body, size)))
		return false;
	pthread_mutex_lock(&mutex);
	heard = now();
	switch (head.type) {
	case INIT_ACK:
		known = body.bytes[0] != 0;
		pthread_cond_signal(&greeted);
		break;
	case LIST:
	case CHANGE:
		if (known)
			list = body.list;
		break;
	case LOCK_ACK: // regardless of the request
		answer.owner = body.words[0];
		answer.code = body.words[1];
		pthread_cond_signal(&answered);
		break;
	case CLOSING:
		answer.code = CONNECTION;
		pthread_cond_signal(&answered);
		break;
	}
	pthread_mutex_unlock(&mutex);
	return true;
}

static void *read_all(void *unused)
{
	for (;;) {
		pthread_mutex_lock(&mutex);
		int s = sock;
		pthread_mutex_unlock(&mutex);
		if (s >= 0 && read_one(s))
			continue;
		pthread_mutex_lock(&mutex);
		if (s >= 0 && s == sock)
			broken = true;
		pthread_mutex_unlock(&mutex);
		usleep(POLL);
	}
	return unused;
}

API int CmInit(unsigned id, const char *name, void (*changed)(void))
{
	static bool ran;
	pthread_condattr_t a;
	pthread_t t;
	(void)changed;
	if (started || name == NULL || strlen(name) >= NAME)
		return -1;
	pthread_condattr_init(&a);
	pthread_condattr_setclock(&a, CLOCK_MONOTONIC);
	pthread_mutex_lock(&mutex);
	me = id;
	strcpy(resource, name);
	if (!ran) {
		pthread_cond_init(&to_send, &a);
		pthread_cond_init(&answered, &a);
		pthread_cond_init(&greeted, &a);
		if (pthread_create(&t, NULL, keep_link, NULL) != 0 || pthread_create(&t, NULL, write_all, NULL) != 0 ||
		    pthread_create(&t, NULL, read_all, NULL) != 0)
			abort();
	}
	ran = true;
	started = greet();
	pthread_mutex_unlock(&mutex);
	return started ? 0 : -1;
}

API char *CmGetResStats(void)
{
	pthread_mutex_lock(&mutex);
	struct list l = list;
	pthread_mutex_unlock(&mutex);
	char *text = NULL;
	size_t size;
	FILE *f = l.version == 0 ? NULL : open_memstream(&text, &size);
	if (f == NULL)
		return NULL;
	fprintf(f, "{\"version\":%llu,\"res_name\":\"%s\",\"inst_count\":%u,\"inst_status\":[", (unsigned long long)l.version,
		l.resource, l.count);
	for (uint32_t i = 0; i < l.count; i++) {
		struct instance x = l.instances[i];
		fprintf(f, "%s{\"node_id\":%u,\"cm_instance_id\":%u,\"res_instance_id\":%u,\"is_work_member\":%u,\"status\":%u}",
			i > 0 ? "," : "", x.node, x.cm, x.id, x.member, x.status);
	}
	fprintf(f, "]}");
	fclose(f);
	return text;
}

API int CmFreeResStats(char *text)
{
	free(text);
	return text == NULL;
}

// ask sends a request and returns the next response.
static int ask(uint32_t op, uint32_t target, const char *lock, unsigned *owner)
{
	if (!started || lock == NULL || strlen(lock) >= NAME)
		return CANNOT;
	pthread_mutex_lock(&asking);
	pthread_mutex_lock(&mutex);
	struct timespec until = in_a_while();
	answer.code = TIMEOUT;
	put(LOCK, op, target, lock, 56);
	pthread_cond_timedwait(&answered, &mutex, &until);
	int code = (int)answer.code;
	if (code == 0 && owner != NULL)
		*owner = answer.owner;
	pthread_mutex_unlock(&mutex);
	pthread_mutex_unlock(&asking);
	return code;
}

API int CmResLock(const char *lock) { return ask(0, 0xa5a5a5a5, lock, NULL); }
API int CmResUnlock(const char *lock) { return ask(1, 0xa5a5a5a5, lock, NULL); }
API int CmResGetLockOwner(const char *lock, unsigned *id) { return id == NULL ? CANNOT : ask(2, 0xa5a5a5a5, lock, id); }
API int CmResTransLock(const char *lock, unsigned id) { return ask(3, id, lock, NULL); }
