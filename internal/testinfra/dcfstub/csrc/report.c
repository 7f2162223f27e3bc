// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// The member lists of dcf_start, dcf_change_member and the log, and the output of
// dcf_query_stream_info.

#include "stub.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static const char *const roles[] = {"UNKNOWN", "LEADER", "FOLLOWER", "LOGGER", "PASSIVE", "PRE_CANDIDATE", "CANDIDATE"};

int role_of(const char *name)
{
	for (int i = LEADER; i <= PASSIVE; i++)
		if (strcasecmp(name, roles[i]) == 0)
			return i;
	return -1;
}

static const char *skip(const char *p)
{
	while (isspace((unsigned char)*p))
		p++;
	return p;
}

// word parses a quoted string without escapes.
static const char *word(const char *p, char *out, size_t size)
{
	size_t n = 0;
	if (*p++ != '"')
		return NULL;
	for (; *p != '"'; p++) {
		if (*p == 0 || n + 1 >= size)
			return NULL;
		out[n++] = *p;
	}
	out[n] = 0;
	return skip(p + 1);
}

// object parses one member of the list, and sets a bit in has for each key.
static const char *object(const char *p, struct member *m, unsigned *stream, unsigned *has)
{
	static const char *const keys[] = {"stream_id", "node_id", "ip", "port", "role", "weight", "group", "priority"};
	if (*p != '{')
		return NULL;
	*has = 0;
	do {
		char key[64], value[64] = "";
		p = word(skip(p + 1), key, sizeof key);
		if (p == NULL || *p != ':')
			return NULL;
		p = skip(p + 1);
		int is_text = *p == '"';
		char *end = NULL;
		long long n = is_text ? 0 : strtoll(p, &end, 10);
		p = is_text ? word(p, value, sizeof value) : end == p ? NULL : skip(end);
		if (p == NULL)
			return NULL;
		int k = 0;
		while (k < 8 && strcmp(key, keys[k]) != 0)
			k++;
		if (k == 8)
			continue; // unknown keys are ignored
		if (is_text != (k == 2 || k == 4))
			return NULL;
		*has |= 1u << k;
		switch (k) {
		case 0: *stream = n; break;
		case 1: m->id = n; break;
		case 2: snprintf(m->ip, sizeof m->ip, "%s", value); break;
		case 3: m->port = n; break;
		case 4: m->role = role_of(value); break;
		case 5: m->weight = n; break;
		case 6: m->group = n < 0 ? 0 : n; break;
		case 7: m->priority = n < 0 ? 0 : n; break;
		}
		if ((k == 4 && m->role < 0) || (k == 1 && (n < 0 || n >= NODES)) || (k == 0 && (n < 0 || n >= STREAMS)))
			return NULL;
	} while (*p == ',');
	return *p == '}' ? skip(p + 1) : NULL;
}

int parse_members(const char *json, struct stub *into)
{
	struct in6_addr a;
	const char *p = skip(json);
	if (*p++ != '[')
		return 800;
	for (p = skip(p); *p != ']'; p = *p == ',' ? skip(p + 1) : p) {
		struct member m = {.weight = 1};
		unsigned stream = 0, has;
		if ((p = object(p, &m, &stream, &has)) == NULL || (has & 31) != 31)
			return 800;
		if (inet_pton(AF_INET, m.ip, &a) != 1 && inet_pton(AF_INET6, m.ip, &a) != 1)
			return 202;
		struct stream *s = &into->streams[stream];
		if (find(s, m.id) != NULL)
			return 800;
		for (int i = 0; i < MEMBERS; i++)
			if (s->members[i].id == 0) {
				s->members[i] = m;
				break;
			}
		s->id = stream;
		if (*p != ',' && *p != ']')
			return 800;
	}
	return 0;
}

// parse_change parses the argument of dcf_change_member, a list with one member.
int parse_change(const char *json, struct member *m, unsigned *stream, unsigned *has)
{
	const char *p = skip(json);
	if (*p != '[' || (p = object(skip(p + 1), m, stream, has)) == NULL || *p != ']')
		return -1;
	return (*has & 3) == 3 && *has != 3 ? 0 : -1;
}

int print_members(struct stream *s, char *buf, size_t size)
{
	int n = 1;
	buf[0] = '[';
	for (int i = 0; i < MEMBERS; i++) {
		struct member *m = &s->members[i];
		if (m->id != 0)
			n += snprintf(buf + n, size - n,
				      "%s{\"stream_id\":%u,\"node_id\":%u,\"ip\":\"%s\",\"port\":%u,\"role\":\"%s\",\"weight\":%u,\"group\":%u,\"priority\":%llu}",
				      n > 1 ? "," : "", s->id, m->id, m->ip, m->port, roles[m->role], m->weight, m->group,
				      (unsigned long long)m->priority);
	}
	return n + snprintf(buf + n, size - n, "]");
}

int print_stream(struct stream *s, char *buf, size_t size)
{
	size_t n = 0;
	typedef unsigned long long U;
	struct member *self = find(s, stub.id), *leader = find(s, s->leader);
#define PUT(...)                                                     \
	do {                                                         \
		n += snprintf(buf + n, size - n, __VA_ARGS__);       \
		if (n >= size)                                       \
			return 0;                                    \
	} while (0)
	PUT("{\"stream_id\":%u,\"local_node_id\":%u,\"role\":\"%s\",\"term\":%llu,\"run_mode\":%d,\"work_mode\":%d,", s->id, stub.id,
	    roles[s->role], (U)s->term, (int)number("RUN_MODE"), s->minority);
	PUT("\"hb_interval\":%d,\"elc_timeout\":%d,\"auto_elc_pri_en\":%d,\"elc_switch_thd\":%d,", (int)number("HEARTBEAT_INTERVAL"),
	    (int)number("ELECTION_TIMEOUT"), (int)number("AUTO_ELC_PRIORITY_EN"), (int)number("ELECTION_SWITCH_THRESHOLD"));
	PUT("\"group\":%u,\"priority\":%llu,\"leader_group\":%u,\"is_in_major\":%d,", self ? self->group : 0, (U)s->priority,
	    leader ? leader->group : 0, leader != NULL);
	PUT("\"applied_index\":%llu,\"commit_index\":%llu,\"first_index\":%llu,\"last_index\":%llu,", (U)s->applied, (U)s->commit,
	    (U)s->first, (U)s->last);
	if (s->role == LEADER) {
		uint64_t least = s->applied;
		for (int i = 0; i < MEMBERS; i++)
			if (s->members[i].id != 0 && s->members[i].id != stub.id && s->members[i].applied < least)
				least = s->members[i].applied;
		PUT("\"cluster_min_apply_idx\":%llu,", (U)least);
	}
	if (leader != NULL)
		PUT("\"leader_id\":%u,\"leader_ip\":\"%s\",\"leader_port\":%u,\"nodes\":[", leader->id, leader->ip, leader->port);
	else
		PUT("\"leader_id\":null,\"leader_ip\":null,\"leader_port\":null,\"nodes\":[");
	for (int i = 0, first = 1; i < MEMBERS; i++) {
		struct member *m = &s->members[i];
		if (m->id == 0)
			continue;
		int role = m == leader ? LEADER : m->role == LEADER ? FOLLOWER : m->role;
		PUT("%s{\"node_id\":%u,\"ip\":\"%s\",\"port\":%u,\"role\":\"%s\"", first ? "" : ",", m->id, m->ip, m->port, roles[role]);
		first = 0;
		if (s->role == LEADER && m == self)
			PUT(",\"next_index\":%llu,\"match_index\":%llu,\"apply_index\":%llu", (U)s->last + 1, (U)s->last, (U)s->applied);
		else if (s->role == LEADER)
			PUT(",\"next_index\":%llu,\"match_index\":%llu,\"apply_index\":%llu", (U)m->next, (U)m->match, (U)m->applied);
		PUT("}");
	}
	PUT("]}");
	return (int)n;
}
