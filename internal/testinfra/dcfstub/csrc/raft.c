// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Elections, commits, and notifications to the program. All functions except the threads' main
// functions are called with mu held.

#include "stub.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

struct stub stub = {.mu = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};
struct callbacks callbacks;

// notices are queued for the thread that notifies the program of role and leader changes.
static struct notice {
	unsigned stream, leader; // leader 0: a role change
	int role;
} notices[256];
static unsigned noticed, told;

static void notify(struct stream *s, int role, unsigned leader)
{
	if (noticed - told < 256)
		notices[noticed++ % 256] = (struct notice){s->id, leader, role};
}

int64_t now_ms(void)
{
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000LL + t.tv_nsec / 1000000;
}

void wait_ms(int64_t ms)
{
	struct timespec t;
	clock_gettime(CLOCK_REALTIME, &t);
	int64_t ns = t.tv_nsec + ms % 1000 * 1000000;
	t.tv_sec += ms / 1000 + ns / 1000000000;
	t.tv_nsec = ns % 1000000000;
	pthread_cond_timedwait(&stub.changed, &stub.mu, &t);
}

int begin_thread(void *(*f)(void *), void *arg)
{
	pthread_t id;
	if (pthread_create(&id, NULL, f, arg) != 0)
		return -1;
	pthread_detach(id);
	stub.threads++;
	return 0;
}

void end_thread(void)
{
	stub.threads--;
	pthread_cond_broadcast(&stub.changed);
	pthread_mutex_unlock(&stub.mu);
}

static int64_t timeout(void) { return number("ELECTION_TIMEOUT"); }

struct member *find(struct stream *s, unsigned id)
{
	for (int i = 0; i < MEMBERS; i++)
		if (id != 0 && s->members[i].id == id)
			return &s->members[i];
	return NULL;
}

// base_role returns the node's role when it is neither leader nor candidate.
int base_role(struct stream *s)
{
	struct member *self = find(s, stub.id);
	return self == NULL || self->role == LEADER ? FOLLOWER : self->role;
}

uint64_t term_at(struct stream *s, uint64_t index)
{
	return index < s->first || index > s->last ? 0 : s->log[index - s->first]->term;
}

uint64_t last_data(struct stream *s)
{
	uint64_t i = s->commit;
	while (i >= s->first && i > 0 && s->log[i - s->first]->type != USER)
		i--;
	return i;
}

uint64_t add(struct stream *s, uint32_t type, uint64_t key, const void *data, uint32_t size)
{
	struct entry *e = malloc(sizeof *e + size);
	if (e == NULL)
		return 0;
	*e = (struct entry){s->term, key, size, type, 0};
	memcpy(e->data, data, size);
	if (store_append(s, s->last + 1, e) != 0) {
		free(e);
		return 0;
	}
	count_matches(s); // a majority may be this node alone
	pthread_cond_broadcast(&stub.changed);
	return s->last;
}

static void set_deadline(struct stream *s, int64_t least) { s->deadline = now_ms() + least + rand() % (timeout() + 1); }

static void step_down(struct stream *s, int role)
{
	if (s->role == LEADER)
		notify(s, FOLLOWER, 0);
	s->role = role;
	s->ready = 0;
	s->blocked = 0;
}

void follow(struct stream *s, unsigned leader, uint64_t term)
{
	if (term > s->term) {
		s->term = term;
		s->voted = 0;
		store_vote(s);
	}
	step_down(s, base_role(s));
	if (leader != 0 && s->leader != leader)
		notify(s, 0, leader);
	s->leader = leader;
	if (leader != 0)
		s->heard = now_ms();
	set_deadline(s, timeout());
	pthread_cond_broadcast(&stub.changed);
}

// enough reports whether the votes suffice: more than half of the weights, or the number that the
// operator has set.
static int enough(struct stream *s, int (*has)(struct stream *, struct member *, uint64_t), uint64_t what)
{
	unsigned yes = 0, all = 0;
	for (int i = 0; i < MEMBERS; i++) {
		struct member *m = &s->members[i];
		if (m->id == 0 || m->role == PASSIVE)
			continue;
		all += m->weight;
		if (m->id == stub.id || has(s, m, what))
			yes += m->weight;
	}
	return s->minority ? yes >= s->votes : yes * 2 > all;
}

static int has_granted(struct stream *s, struct member *m, uint64_t unused)
{
	(void)s;
	(void)unused;
	return m->granted;
}

static int has_matched(struct stream *s, struct member *m, uint64_t index)
{
	(void)s;
	return m->match >= index;
}

static int has_answered(struct stream *s, struct member *m, uint64_t since)
{
	(void)s;
	return m->heard >= (int64_t)since;
}

static void lead(struct stream *s)
{
	char list[8192];
	s->role = LEADER;
	s->leader = stub.id;
	s->ready = 0;
	for (int i = 0; i < MEMBERS; i++) {
		struct member *m = &s->members[i];
		m->next = s->last + 1;
		m->match = m->applied = 0;
		m->sent = 0;
		m->heard = now_ms();
	}
	notify(s, LEADER, 0);
	int n = print_members(s, list, sizeof list);
	s->begun = s->last + 1;
	add(s, CONF, 0, list, n);
}

// campaign starts an election. Unless it is forced, it begins with a pre-vote, which does not
// change the term.
void campaign(struct stream *s, int force)
{
	if (s->role != PRE_CANDIDATE && s->role != CANDIDATE)
		step_down(s, PRE_CANDIDATE);
	s->leader = 0;
	s->role = PRE_CANDIDATE;
	if (force) {
		s->role = CANDIDATE;
		s->term += s->minority ? 1000 : 1;
		s->voted = stub.id;
		store_vote(s);
	}
	s->round++;
	for (int i = 0; i < MEMBERS; i++)
		s->members[i].asked = s->members[i].granted = 0;
	set_deadline(s, timeout());
	pthread_cond_broadcast(&stub.changed);
	count_votes(s);
}

void count_votes(struct stream *s)
{
	if (s->role == PRE_CANDIDATE && enough(s, has_granted, 0))
		campaign(s, 1);
	else if (s->role == CANDIDATE && enough(s, has_granted, 0))
		lead(s);
}

void count_matches(struct stream *s)
{
	if (s->role != LEADER)
		return;
	uint64_t index = s->commit;
	while (index < s->last && enough(s, has_matched, index + 1))
		index++;
	if (index > s->commit && term_at(s, index) == s->term) {
		s->commit = index;
		pthread_cond_broadcast(&stub.changed);
	}
}

// elect checks one stream's election timer.
static void elect(struct stream *s)
{
	int64_t now = now_ms();
	if (s->role == LEADER) {
		if (number("RUN_MODE") == AUTO && !enough(s, has_answered, now - 2 * timeout()))
			step_down(s, PRE_CANDIDATE), s->leader = 0, set_deadline(s, timeout());
		return;
	}
	if (number("RUN_MODE") != AUTO || base_role(s) != FOLLOWER || find(s, stub.id) == NULL || now < s->deadline)
		return;
	campaign(s, 0);
}

static void *elections(void *unused)
{
	pthread_mutex_lock(&stub.mu);
	while (stub.running) {
		for (int i = 1; i < STREAMS; i++)
			if (stub.streams[i].id != 0)
				elect(&stub.streams[i]);
		pthread_mutex_unlock(&stub.mu);
		usleep(20000);
		pthread_mutex_lock(&stub.mu);
	}
	end_thread();
	return unused;
}

// part imitates the real library, which closes its connection to a departing node and crashes if
// there is none yet. Connecting takes up to a second, or several on a busy machine.
void part(const struct member *m)
{
	if (m->late && now_ms() - m->joined < 3000)
		abort();
}

void adopt(struct stream *s, const struct member *list)
{
	for (int i = 0; i < MEMBERS; i++) {
		struct member *m = &s->members[i];
		int stays = 0;
		for (int j = 0; j < MEMBERS; j++)
			if (m->id != 0 && list[j].id == m->id) {
				stays = 1;
				m->role = list[j].role;
				m->group = list[j].group;
				m->priority = list[j].priority;
			}
		if (!stays && m->id != 0) {
			part(m);
			m->id = 0; // closes its link
		}
	}
	for (int j = 0; j < MEMBERS; j++) {
		if (list[j].id == 0 || find(s, list[j].id) != NULL)
			continue;
		for (int i = 0; i < MEMBERS; i++)
			if (s->members[i].id == 0) {
				s->members[i] = list[j];
				s->members[i].next = s->last + 1;
				s->members[i].late = 1;
				s->members[i].joined = now_ms();
				link_start(s, &s->members[i]);
				break;
			}
	}
	store_members(s);
	if (s->role == FOLLOWER || s->role == PASSIVE)
		s->role = base_role(s);
}

// tell delivers an entry to the program, without holding mu, and returns 0 if it was accepted. A
// logger receives no entries.
static int tell(struct stream *s, uint64_t index, struct entry *e, int own, int logger)
{
	static struct stub list; // local to this thread
	if (e->type == CONF) {
		char json[8192];
		memcpy(json, e->data, e->size);
		json[e->size] = 0;
		memset(&list, 0, sizeof list);
		if (!own && parse_members(json, &list) == 0) {
			pthread_mutex_lock(&stub.mu);
			adopt(s, list.streams[s->id].members);
			pthread_mutex_unlock(&stub.mu);
		}
		return 0;
	}
	if (logger)
		return 0;
	if (own)
		return callbacks.after_writer ? callbacks.after_writer(s->id, index, e->data, e->size, e->key, 0) : 0;
	return callbacks.consensus ? callbacks.consensus(s->id, index, e->data, e->size, e->key) : 0;
}

// apply is the only thread that delivers entries. It retries an entry that the program has not
// accepted.
static void *apply(void *unused)
{
	pthread_mutex_lock(&stub.mu);
	while (stub.running) {
		int idle = 1;
		for (int i = 1; i < STREAMS; i++) {
			struct stream *s = &stub.streams[i];
			while (stub.running && s->id != 0 && s->applied < s->commit) {
				uint64_t index = s->applied + 1;
				struct entry *e = s->log[index - s->first];
				int own = s->role == LEADER && e->term == s->term, logger = base_role(s) == LOGGER;
				pthread_mutex_unlock(&stub.mu);
				int refused = tell(s, index, e, own, logger);
				pthread_mutex_lock(&stub.mu);
				if (refused)
					break;
				s->applied = index;
				if (s->role == LEADER && index >= s->begun)
					s->ready = 1;
				idle = 0;
			}
		}
		if (idle)
			wait_ms(500);
	}
	end_thread();
	return unused;
}

static void *notify_status(void *unused)
{
	pthread_mutex_lock(&stub.mu);
	while (stub.running) {
		if (told == noticed) {
			wait_ms(500);
			continue;
		}
		struct notice n = notices[told++ % 256];
		pthread_mutex_unlock(&stub.mu);
		if (n.leader == 0 && callbacks.status)
			callbacks.status(n.stream, n.role);
		if (n.leader != 0 && callbacks.election)
			callbacks.election(n.stream, n.leader);
		pthread_mutex_lock(&stub.mu);
	}
	told = noticed;
	end_thread();
	return unused;
}

static void *report_exceptions(void *unused)
{
	pthread_mutex_lock(&stub.mu);
	for (int64_t last = 0; stub.running; wait_ms(500)) {
		if (now_ms() - last < 1000)
			continue;
		last = now_ms();
		for (int i = 1; i < STREAMS; i++)
			if (stub.streams[i].missing && callbacks.exception) {
				pthread_mutex_unlock(&stub.mu);
				callbacks.exception(i, 1);
				pthread_mutex_lock(&stub.mu);
			}
	}
	end_thread();
	return unused;
}

// raft_start starts a stream or, for NULL, the threads that all streams share.
void raft_start(struct stream *s)
{
	if (s == NULL) {
		srand((unsigned)now_ms() ^ stub.id << 16 ^ (unsigned)getpid());
		begin_thread(elections, NULL);
		begin_thread(apply, NULL);
		begin_thread(notify_status, NULL);
		begin_thread(report_exceptions, NULL);
		return;
	}
	struct member *self = find(s, stub.id);
	s->role = base_role(s);
	// The preferred node has the shortest election timeout.
	set_deadline(s, timeout());
	if (self != NULL && self->role == LEADER)
		s->deadline = now_ms() + 200;
	for (int i = 0; i < MEMBERS; i++)
		if (s->members[i].id != 0)
			link_start(s, &s->members[i]);
	if (self != NULL && self->role == LEADER && number("RUN_MODE") == MANUAL) {
		s->term++;
		lead(s);
	}
}
