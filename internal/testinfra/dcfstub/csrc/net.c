// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Nodes exchange requests and responses over TCP. Each node has a link, with a thread and a
// connection, to every other member of a stream, and one thread for each incoming connection.

#define _GNU_SOURCE // accept4

#include "stub.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static int whole(int fd, void *data, size_t size, int out)
{
	for (char *p = data; size > 0;) {
		ssize_t n = out ? send(fd, p, size, MSG_NOSIGNAL) : recv(fd, p, size, 0);
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return -1;
		p += n;
		size -= n;
	}
	return 0;
}

static int address(const char *ip, unsigned port, struct sockaddr_storage *a, socklen_t *size)
{
	struct sockaddr_in *v4 = (struct sockaddr_in *)a;
	struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)a;
	memset(a, 0, sizeof *a);
	*size = sizeof *v4;
	v4->sin_family = AF_INET;
	v4->sin_port = htons(port);
	if (inet_pton(AF_INET, ip, &v4->sin_addr) == 1)
		return 0;
	*size = sizeof *v6;
	v6->sin6_family = AF_INET6;
	v6->sin6_port = htons(port);
	return inet_pton(AF_INET6, ip, &v6->sin6_addr) == 1 ? 0 : -1;
}

// dial connects. A node that does not respond within a second counts as unreachable.
static int dial(const char *ip, unsigned port)
{
	struct sockaddr_storage a;
	socklen_t size;
	struct timeval limit = {1, 0};
	int one = 1;
	if (address(ip, port, &a, &size) != 0)
		return -1;
	int fd = socket(a.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -1;
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
	if (connect(fd, (struct sockaddr *)&a, size) == 0)
		return fd;
	close(fd);
	return -1;
}

static int exchange(int fd, struct request *q, const void *data)
{
	uint32_t kind = q->kind;
	if (whole(fd, q, sizeof *q, 1) != 0 || (q->size > 0 && whole(fd, (void *)data, q->size, 1) != 0))
		return -1;
	return whole(fd, q, sizeof *q, 0) == 0 && q->kind == kind ? 0 : -1;
}

int ask(struct stream *s, unsigned node, struct request *q, const void *data)
{
	pthread_mutex_lock(&stub.mu);
	struct member *m = find(s, node), copy = {0};
	if (m != NULL)
		copy = *m;
	pthread_mutex_unlock(&stub.mu);
	int fd = m != NULL ? dial(copy.ip, copy.port) : -1;
	if (fd < 0)
		return -1;
	q->stream = s->id;
	q->from = stub.id;
	int failed = exchange(fd, q, data);
	close(fd);
	return failed;
}

// link is one node's connection to another.
struct link {
	struct stream *s;
	struct member *m;
	unsigned id;
	char *data;
};

// entries packs the entries that a node lacks: up to MOST_DATA bytes, but at least one entry.
static uint32_t entries(struct link *l, uint64_t *count)
{
	struct stream *s = l->s;
	uint32_t size = 0;
	*count = 0;
	for (uint64_t i = l->m->next; i <= s->last; i++) {
		struct entry *e = s->log[i - s->first];
		uint32_t more = (sizeof *e + e->size + 7) & ~7u;
		if (*count > 0 && size + more > MOST_DATA)
			break;
		if (size + more > MOST_DATA)
			l->data = realloc(l->data, size + more);
		memcpy(l->data + size, e, sizeof *e + e->size);
		size += more;
		++*count;
	}
	return size;
}

// question builds the next request, and returns 0 if none is due.
static int question(struct link *l, struct request *q)
{
	struct stream *s = l->s;
	struct member *m = l->m;
	*q = (struct request){.stream = s->id, .from = stub.id, .term = s->term};
	if ((s->role == PRE_CANDIDATE || s->role == CANDIDATE) && !m->asked && m->role != PASSIVE) {
		q->kind = VOTE;
		q->a = s->last;
		q->b = term_at(s, s->last);
		q->c = s->role == PRE_CANDIDATE;
		q->d = s->priority;
		m->asked = 1;
		return 1;
	}
	int64_t quiet = number("HEARTBEAT_INTERVAL");
	int idle = m->next > s->last || m->next < s->first;
	if (s->role != LEADER || (idle && now_ms() - m->sent < quiet))
		return 0;
	q->kind = APPEND;
	m->sent = now_ms();
	if (m->next < s->first) { // truncated: send a wrong position, which the peer detects
		q->a = s->first - 1;
		q->d = 1;
	} else {
		q->a = m->next - 1;
		q->b = term_at(s, q->a);
		q->size = entries(l, &q->d);
		q->d <<= 1;
	}
	q->c = s->commit;
	return 1;
}

// answered processes a response.
static void answered(struct link *l, const struct request *q, int round)
{
	struct stream *s = l->s;
	struct member *m = l->m;
	m->heard = now_ms();
	m->connected = 1;
	if (q->term > s->term) {
		follow(s, 0, q->term);
		return;
	}
	if (q->kind == VOTE && round == s->round) {
		m->granted = q->a;
		count_votes(s);
	} else if (q->kind == APPEND && s->role == LEADER) {
		m->applied = q->c;
		if (q->a) { // the peer has all entries up to b
			m->match = q->b;
			m->next = q->b + 1;
			count_matches(s);
		} else if (q->d) { // the peer needs no truncated entry
			m->next = q->b + 1;
		} else {
			m->next = q->b < m->next - 1 ? q->b + 1 : m->next > 1 ? m->next - 1 : 1;
		}
	}
}

static void *link_main(void *arg)
{
	struct link *l = arg;
	struct stream *s = l->s;
	int fd = -1;
	l->data = malloc(MOST_DATA);
	pthread_mutex_lock(&stub.mu);
	while (stub.running && l->m->id == l->id) {
		struct request q;
		char ip[64];
		unsigned port = l->m->port, pause = l->m->pause_us;
		snprintf(ip, sizeof ip, "%s", l->m->ip);
		if (fd >= 0 && !question(l, &q)) {
			wait_ms(number("HEARTBEAT_INTERVAL") / 3);
			continue;
		}
		int round = s->round;
		pthread_mutex_unlock(&stub.mu);
		int failed = 0, fresh = fd < 0;
		if (fresh) {
			fd = dial(ip, port);
			failed = fd < 0;
		} else {
			if (q.kind == APPEND && pause > 0)
				usleep(pause);
			failed = exchange(fd, &q, l->data);
		}
		pthread_mutex_lock(&stub.mu);
		if (l->m->id != l->id)
			break;
		l->m->connected = !failed;
		if (!failed && !fresh)
			answered(l, &q, round);
		if (failed) {
			if (fd >= 0)
				close(fd);
			fd = -1;
			l->m->asked = 0;
			int64_t until = now_ms() + 100;
			while (stub.running && now_ms() < until)
				wait_ms(until - now_ms());
		}
	}
	if (fd >= 0)
		close(fd);
	free(l->data);
	free(l);
	end_thread();
	return NULL;
}

void link_start(struct stream *s, struct member *m)
{
	if (m->id == stub.id)
		return;
	struct link *l = calloc(1, sizeof *l);
	*l = (struct link){s, m, m->id, NULL};
	begin_thread(link_main, l);
}

// on_vote grants a vote only to a log that is at least as new, and to one node per term. A node
// that is in contact with its leader grants none.
static void on_vote(struct stream *s, struct request *q)
{
	int newer = q->b > term_at(s, s->last) || (q->b == term_at(s, s->last) && q->a >= s->last);
	int same = q->b == term_at(s, s->last) && q->a == s->last;
	if (q->c) {
		int content = s->role == LEADER || (s->leader != 0 && now_ms() - s->heard < number("ELECTION_TIMEOUT"));
		q->a = newer && !content && !(same && base_role(s) == FOLLOWER && s->priority > q->d);
	} else {
		if (q->term > s->term)
			follow(s, 0, q->term);
		q->a = newer && q->term == s->term && (s->voted == 0 || s->voted == q->from);
		if (q->a) {
			s->voted = q->from;
			store_vote(s);
		}
	}
	q->term = s->term > q->term && !q->c ? s->term : 0;
}

// on_append accepts entries. a is the index before the first one, and b is the term of that index.
static void on_append(struct stream *s, struct request *q, char *data)
{
	uint64_t before = q->a, missing = q->d & 1, commit = q->c;
	if (q->term < s->term) {
		*q = (struct request){.kind = APPEND, .term = s->term};
		return;
	}
	follow(s, q->from, q->term);
	if (missing) {
		s->missing = s->last < before;
		*q = (struct request){.kind = APPEND, .b = s->last, .c = s->applied, .d = !s->missing};
		return;
	}
	int fits = before <= s->last && (before < s->first || term_at(s, before) == q->b);
	uint64_t index = before;
	for (char *p = data; fits && p < data + q->size;) {
		struct entry *from = (struct entry *)p;
		uint32_t size = sizeof *from + from->size;
		index++;
		p += (size + 7) & ~7u;
		if (index < s->first || (index <= s->last && term_at(s, index) == from->term))
			continue;
		store_cut(s, index - 1);
		struct entry *e = malloc(size);
		memcpy(e, from, size);
		if (store_append(s, index, e) != 0) {
			free(e);
			index--;
			break;
		}
	}
	if (fits && commit > s->commit)
		s->commit = commit < index ? commit : index;
	pthread_cond_broadcast(&stub.changed);
	*q = (struct request){.kind = APPEND, .a = fits, .b = fits ? index : before > 0 && before - 1 < s->last ? before - 1 : s->last, .c = s->applied};
}

// serve handles one request. Requests that do not hold mu may block.
static void serve(struct request *q, char *data)
{
	struct stream *s = &stub.streams[q->stream % STREAMS];
	unsigned long long index = 0;
	switch (q->kind) {
	case FORWARD:
		q->a = dcf_write(s->id, data, q->size, q->a, &index) == 0 ? index : 0;
		return;
	case TALK:
		if (callbacks.message)
			callbacks.message(s->id, q->from, data, q->size);
		return;
	case CHANGE:
		q->a = change_member(data, q->from);
		return;
	case TAKE:
		q->a = take_over(s, q->from, (unsigned)q->a);
		return;
	}
	pthread_mutex_lock(&stub.mu);
	if (q->kind == VOTE)
		on_vote(s, q);
	else if (q->kind == APPEND)
		on_append(s, q, data);
	else if (q->kind == COMMITTED)
		q->a = s->role == LEADER ? last_data(s) : 0;
	else if (q->kind == ELECT && base_role(s) == FOLLOWER)
		campaign(s, 1);
	pthread_mutex_unlock(&stub.mu);
}

// open_fds holds the incoming connections.
static int open_fds[1024];

static void *serve_main(void *arg)
{
	int slot = (int)(intptr_t)arg, fd = open_fds[slot];
	struct request q;
	while (whole(fd, &q, sizeof q, 0) == 0) {
		char *data = malloc(q.size + 1);
		if (data == NULL || whole(fd, data, q.size, 0) != 0) {
			free(data);
			break;
		}
		data[q.size] = 0;
		pthread_mutex_lock(&stub.mu);
		int running = stub.running;
		pthread_mutex_unlock(&stub.mu);
		if (running)
			serve(&q, data);
		free(data);
		q.size = 0;
		if (!running || whole(fd, &q, sizeof q, 1) != 0)
			break;
	}
	pthread_mutex_lock(&stub.mu);
	close(fd);
	open_fds[slot] = 0;
	end_thread();
	return NULL;
}

void net_stop(void)
{
	for (int i = 0; i < 1024; i++)
		if (open_fds[i] != 0)
			shutdown(open_fds[i], SHUT_RDWR);
}

static void *accept_main(void *unused)
{
	pthread_mutex_lock(&stub.mu);
	int listener = stub.listener, one = 1;
	struct timeval none = {0, 0};
	while (stub.running) {
		pthread_mutex_unlock(&stub.mu);
		int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
		pthread_mutex_lock(&stub.mu);
		if (fd < 0)
			continue; // timeout
		setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
		setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &none, sizeof none); // inherited from the listener
		int slot = 0;
		while (slot < 1023 && open_fds[slot] != 0)
			slot++;
		open_fds[slot] = fd;
		if (!stub.running || slot == 1023 || begin_thread(serve_main, (void *)(intptr_t)slot) != 0) {
			close(fd);
			open_fds[slot] = 0;
		}
	}
	close(listener);
	end_thread();
	return unused;
}

int net_start(const char *ip, unsigned port)
{
	struct sockaddr_storage a;
	socklen_t size;
	struct timeval limit = {0, 200000};
	int one = 1;
	if (address(ip, port, &a, &size) != 0)
		return fail(202, "Invalid IP address: %s", ip);
	stub.listener = socket(a.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	setsockopt(stub.listener, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
	setsockopt(stub.listener, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
	int taken = dial(ip, port); // with SO_REUSEADDR, two sockets can bind the same port
	if (taken >= 0) {
		close(taken);
		close(stub.listener);
		return fail(506, "Tcp port conflict %s:%u", ip, port);
	}
	if (bind(stub.listener, (struct sockaddr *)&a, size) != 0 || listen(stub.listener, 64) != 0) {
		int code = errno;
		close(stub.listener);
		return fail(507, "Failed to bind socket for %s:%u, error code %d", ip, port, code);
	}
	return begin_thread(accept_main, NULL);
}
