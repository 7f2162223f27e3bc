// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// The parts of the libdcf stand-in: api.c has the exported functions, raft.c elects, replicates and
// applies, net.c carries messages, store.c keeps the log in files, and report.c formats and parses
// JSON.

#ifndef STUB_H
#define STUB_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

enum { STREAMS = 64, NODES = 256, MEMBERS = 32, PATH = 512, MOST_DATA = 1 << 20 };

enum role { UNKNOWN, LEADER, FOLLOWER, LOGGER, PASSIVE, PRE_CANDIDATE, CANDIDATE };
enum run_mode { AUTO, MANUAL, DISABLED };
enum entry_type { USER, CONF }; // CONF: the list of members, as JSON

struct entry {
	uint64_t term, key;
	uint32_t size, type;
	int64_t offset; // in the file
	char data[];
};

// member is a node of a stream. The second half of the fields is this node's view of it.
struct member {
	unsigned id, port; // id 0: no member
	int role;	   // the configured role
	unsigned weight, group;
	uint64_t priority;
	char ip[64];

	uint64_t next, match, applied; // for a leader
	int64_t heard, sent;	       // times in ms
	int asked, granted, connected; // asked for its vote in this round
	int late;		       // added since the start
	int64_t joined;		       // time of joining, in ms
	unsigned pause_us;
};

struct stream {
	unsigned id; // 0: unused
	struct member members[MEMBERS];
	struct entry **log; // starts at index first
	uint64_t first, last, room;
	uint64_t term, commit, applied, begun; // begun: the first entry of this leader's term
	unsigned voted, leader;
	int role, round; // round: numbers the elections, so that late votes are ignored
	int64_t deadline, heard, blocked;
	int minority;
	unsigned votes;
	int ready, missing;
	uint64_t priority, start; // start: the value passed to dcf_set_applied_index before the start
	int file;
	char home[PATH];
};

// stub is the node. mu guards all fields, and changed wakes its threads.
struct stub {
	pthread_mutex_t mu;
	pthread_cond_t changed;
	int running, threads;
	unsigned id;
	int listener;
	struct stream streams[STREAMS];
};
extern struct stub stub;

struct callbacks {
	int (*after_writer)(unsigned, unsigned long long, const char *, unsigned, unsigned long long, int);
	int (*consensus)(unsigned, unsigned long long, const char *, unsigned, unsigned long long);
	int (*status)(unsigned, int);
	int (*election)(unsigned, unsigned);
	int (*message)(unsigned, unsigned, const char *, unsigned);
	int (*exception)(unsigned, int);
	void (*log)(int, int, const char *, unsigned, const char *, const char *, ...);
};
extern struct callbacks callbacks;

// param.c
void forget(void); // clears the thread's error
int fail(int code, const char *format, ...) __attribute__((format(printf, 2, 3))); // sets the thread's error and returns -1
int64_t number(const char *param);						  // as dcf_get_param returns it
const char *text(const char *param);

// api.c
int dcf_write(unsigned, const char *, unsigned, unsigned long long, unsigned long long *);
struct stream *running(unsigned stream); // locks mu; returns NULL without the lock if there is no such stream

// group.c
int change_member(const char *json, unsigned from);
int take_over(struct stream *s, unsigned node, unsigned wait);

// raft.c
int64_t now_ms(void);
void wait_ms(int64_t ms); // mu is held; returns early if the state changes
int begin_thread(void *(*f)(void *), void *arg);
void end_thread(void);
void raft_start(struct stream *s);
struct member *find(struct stream *s, unsigned id);
uint64_t term_at(struct stream *s, uint64_t index);
uint64_t add(struct stream *s, uint32_t type, uint64_t key, const void *data, uint32_t size);
void part(const struct member *m); // a member leaves
void follow(struct stream *s, unsigned leader, uint64_t term);
void campaign(struct stream *s, int force);
void count_votes(struct stream *s);
void count_matches(struct stream *s);
int base_role(struct stream *s);
uint64_t last_data(struct stream *s); // the last committed user entry

// net.c
enum request_kind { VOTE, APPEND, FORWARD, COMMITTED, TALK, CHANGE, TAKE, ELECT };
struct request {
	uint32_t kind, stream, from, size; // size: of the data that follows
	uint64_t term, a, b, c, d;
};
int net_start(const char *ip, unsigned port);
void net_stop(void); // closes incoming connections
void link_start(struct stream *s, struct member *m);
int ask(struct stream *s, unsigned node, struct request *q, const void *data); // one attempt, without mu; the response is returned in q

// store.c
int store_open(struct stream *s, const char *dir);
void store_close(struct stream *s);
int store_append(struct stream *s, uint64_t index, struct entry *e);
void store_cut(struct stream *s, uint64_t last); // removes the entries after last
void store_vote(struct stream *s);
void store_members(struct stream *s);
void make_dir(const char *path);

// report.c
int parse_members(const char *json, struct stub *into); // returns 0 or an error code
int parse_change(const char *json, struct member *m, unsigned *stream, unsigned *has);
int print_members(struct stream *s, char *buf, size_t size);
int print_stream(struct stream *s, char *buf, size_t size); // returns the length, or 0 if it does not fit
int role_of(const char *name);				    // -1: none

// applies a committed member list
void adopt(struct stream *s, const struct member *list);

#endif
