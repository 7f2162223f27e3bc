// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// The functions of libdcf that involve other nodes: forwarded entries, messages, membership and
// leadership.

#include "stub.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#define EXPORT __attribute__((visibility("default")))

typedef unsigned long long U;

#ifndef STUB_OLD // the first version has none of these

// Requests to the leader are numbered cyclically from 0 to 255. A response that arrives after its
// request has timed out is mistaken for the response to the next request with that number.
enum { NUMBERS = 256 };

struct asked {
	unsigned next;
	int late[NUMBERS];
	U answer[NUMBERS];
};

static struct asked writes, commits;

// put_question sends a request to the leader, and returns what the caller treats as the response.
static int put_question(struct asked *all, struct stream *s, unsigned leader, struct request *q, const char *buf, U if_late)
{
	pthread_mutex_lock(&stub.mu);
	unsigned number = all->next++ % NUMBERS;
	pthread_mutex_unlock(&stub.mu);
	int failed = ask(s, leader, q, buf) != 0;
	pthread_mutex_lock(&stub.mu);
	if (all->late[number]) {
		failed = all->late[number] = 0;
		q->a = all->answer[number];
	} else if (failed) {
		all->late[number] = 1;
		all->answer[number] = if_late;
	}
	pthread_mutex_unlock(&stub.mu);
	return failed;
}

EXPORT int dcf_universal_write(unsigned stream, const char *buf, unsigned size, U key, U *index)
{
	forget();
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	unsigned leader = s->leader;
	U last = s->last;
	pthread_mutex_unlock(&stub.mu);
	if (leader == 0 || size == 0)
		return -1;
	if (leader == stub.id)
		return dcf_write(stream, buf, size, key, index);
	struct request q = {.kind = FORWARD, .size = size, .a = key};
	if (put_question(&writes, s, leader, &q, buf, last + 1) != 0 || q.a == 0)
		return 1; // the real library waits 3 s before it returns this
	if (index != NULL)
		*index = q.a;
	return 0;
}

EXPORT int dcf_get_data_commit_index(unsigned stream, int type, U *index)
{
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	unsigned leader = s->leader;
	*index = last_data(s);
	pthread_mutex_unlock(&stub.mu);
	if (type == 1 || leader == stub.id)
		return 0;
	struct request q = {.kind = COMMITTED};
	if (leader == 0)
		return -1;
	if (put_question(&commits, s, leader, &q, NULL, *index) != 0)
		return 1;
	*index = q.a;
	return 0;
}

EXPORT int dcf_demote_follower(unsigned stream)
{
	forget();
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	if (s->role == LEADER)
		follow(s, 0, s->term);
	s->leader = 0;
	pthread_mutex_unlock(&stub.mu);
	return 0;
}

EXPORT int dcf_set_election_priority(unsigned stream, U priority)
{
	static int64_t last[STREAMS];
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	if (now_ms() - last[stream] >= 1000 && number("AUTO_ELC_PRIORITY_EN")) {
		last[stream] = now_ms();
		s->priority = priority;
	}
	pthread_mutex_unlock(&stub.mu);
	return 0;
}

#endif

EXPORT int dcf_send_msg(unsigned stream, unsigned node, const char *text, unsigned size)
{
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	int known = find(s, node) != NULL;
	pthread_mutex_unlock(&stub.mu);
	if (!known || size == 0 || size > 512 << 10)
		return -1;
	struct request q = {.kind = TALK, .size = size};
	ask(s, node, &q, text); // delivery is not confirmed
	return 0;
}

EXPORT int dcf_broadcast_msg(unsigned stream, const char *text, unsigned size)
{
	unsigned ids[MEMBERS];
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	for (int i = 0; i < MEMBERS; i++)
		ids[i] = s->members[i].id;
	pthread_mutex_unlock(&stub.mu);
	for (int i = 0; i < MEMBERS; i++)
		if (ids[i] != 0 && ids[i] != stub.id)
			dcf_send_msg(stream, ids[i], text, size);
	return 0;
}

EXPORT int dcf_pause_rep(unsigned stream, unsigned node, unsigned us)
{
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	struct member *m = s->role == LEADER && us <= 1000000 ? find(s, node) : NULL;
	if (m != NULL)
		m->pause_us = us;
	pthread_mutex_unlock(&stub.mu);
	return m != NULL ? 0 : -1;
}

EXPORT void dcf_set_exception(unsigned stream, int exception)
{
	struct stream *s = running(stream);
	if (s == NULL)
		return;
	s->missing = exception;
	pthread_mutex_unlock(&stub.mu);
}

EXPORT int dcf_set_work_mode(unsigned stream, int mode, unsigned votes)
{
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	int failed = mode < 0 || mode > 1 || (mode == 1 && votes == 0);
	if (!failed) {
		s->minority = mode;
		s->votes = votes;
		if (mode == 1 && s->leader == 0 && s->role != LEADER && base_role(s) == FOLLOWER)
			campaign(s, 1);
	}
	pthread_mutex_unlock(&stub.mu);
	return failed ? -1 : 0;
}

// take_over runs on the leader and transfers leadership to a follower. Writes wait until the
// follower has caught up.
int take_over(struct stream *s, unsigned node, unsigned wait)
{
	pthread_mutex_lock(&stub.mu);
	int64_t end = now_ms() + wait;
	struct member *m = find(s, node);
	s->blocked = end;
	while (stub.running && s->role == LEADER && m != NULL && m->match < s->last && now_ms() < end)
		wait_ms(1);
	int ready = s->role == LEADER && m != NULL && (m->match == s->last || wait == 0);
	pthread_mutex_unlock(&stub.mu);
	struct request q = {.kind = ELECT};
	return ready && ask(s, node, &q, NULL) == 0 ? 0 : -1;
}

EXPORT int dcf_promote_leader(unsigned stream, unsigned node, unsigned wait)
{
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	struct member *m = find(s, node);
	unsigned leader = s->leader;
	int electable = m != NULL && m->role != PASSIVE && m->role != LOGGER && number("RUN_MODE") != DISABLED;
	pthread_mutex_unlock(&stub.mu);
	if (!electable || leader == 0 || (leader != stub.id && node != stub.id))
		return -1;
	if (leader == node)
		return 0;
	if (leader == stub.id)
		return take_over(s, node, wait);
	struct request q = {.kind = TAKE, .a = wait};
	return ask(s, leader, &q, NULL) == 0 && q.a == 0 ? 0 : -1;
}

// agree runs on the leader, with mu held. It writes the new member list to the log and waits for
// the commit. It returns 1 after a timeout.
static int agree(struct stream *s, unsigned wait)
{
	char list[8192];
	int n = print_members(s, list, sizeof list);
	U index = add(s, CONF, 0, list, n);
	int64_t end = now_ms() + (wait < 3000 ? 3000 : wait);
	store_members(s);
	while (stub.running && s->applied < index && now_ms() < end)
		wait_ms(10);
	return s->applied < index;
}

EXPORT int dcf_add_member(unsigned stream, unsigned node, const char *ip, unsigned port, int role, unsigned wait)
{
	struct in6_addr a;
	int failed = -1;
	forget();
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	struct member m = {.id = node, .port = port, .role = role, .weight = 1, .next = s->last + 1, .late = 1, .joined = now_ms()};
	snprintf(m.ip, sizeof m.ip, "%s", ip);
	if (inet_pton(AF_INET, ip, &a) != 1 && inet_pton(AF_INET6, ip, &a) != 1)
		fail(202, "Invalid IP address: %s", ip);
	else if (s->role == LEADER && node > 0 && node < NODES && find(s, node) == NULL)
		for (int i = 0; i < MEMBERS; i++)
			if (s->members[i].id == 0) {
				s->members[i] = m;
				link_start(s, &s->members[i]);
				failed = agree(s, wait);
				break;
			}
	pthread_mutex_unlock(&stub.mu);
	return failed;
}

EXPORT int dcf_remove_member(unsigned stream, unsigned node, unsigned wait)
{
	int failed = -1;
	forget();
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	struct member *m = find(s, node);
	if (s->role == LEADER && m != NULL && node != stub.id) {
		part(m);
		m->id = 0;
		failed = agree(s, wait);
	}
	pthread_mutex_unlock(&stub.mu);
	return failed;
}

int change_member(const char *json, unsigned from)
{
	struct member want = {0};
	unsigned stream = 0, has, voters = 0;
	if (parse_change(json, &want, &stream, &has) != 0)
		return -1;
	struct stream *s = running(stream);
	if (s == NULL)
		return -1;
	struct member *m = find(s, want.id);
	for (int i = 0; i < MEMBERS; i++)
		voters += s->members[i].id != 0 && s->members[i].role != PASSIVE;
	int new_role = has >> 4 & 1, failed = -1;
	int allowed = m != NULL && s->leader != 0 && (s->leader == stub.id || want.id == stub.id);
	if (new_role && allowed)
		allowed = (want.role == FOLLOWER || (want.role == PASSIVE && voters > 3)) && m->role != LOGGER && want.id != s->leader;
	if (allowed && s->role == LEADER) {
		if (new_role)
			m->role = want.role;
		if (has >> 6 & 1)
			m->group = want.group;
		if (has >> 7 & 1)
			m->priority = want.priority;
		failed = agree(s, 5000);
	} else if (allowed && from == stub.id) {
		struct request q = {.kind = CHANGE, .size = strlen(json)};
		unsigned leader = s->leader;
		pthread_mutex_unlock(&stub.mu);
		return ask(s, leader, &q, json) == 0 ? (int)q.a : -1;
	}
	pthread_mutex_unlock(&stub.mu);
	return failed;
}

#ifndef STUB_OLD

EXPORT int dcf_change_member(const char *json, unsigned wait)
{
	(void)wait;
	forget();
	return change_member(json, stub.id);
}

#endif
