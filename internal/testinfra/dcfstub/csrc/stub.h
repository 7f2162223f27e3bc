// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// The parts of the stand-in of libdcf: api.c has the functions that it exports,
// raft.c elects, replicates and applies, net.c carries messages, store.c keeps the
// log in files, report.c writes and reads JSON.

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

// member is a node of a stream. The second half is what this node knows of it.
struct member {
	unsigned id, port; // id 0: no member
	int role;	   // what it was configured as
	unsigned weight, group;
	uint64_t priority;
	char ip[64];

	uint64_t next, match, applied; // for a leader
	int64_t heard, sent;	       // when, in ms
	int asked, granted, connected; // asked for its vote in this round
	int late;		       // added since the start
	int64_t joined;		       // when that was, in ms
	unsigned pause_us;
};

struct stream {
	unsigned id; // 0: not used
	struct member members[MEMBERS];
	struct entry **log; // from first on
	uint64_t first, last, room;
	uint64_t term, commit, applied, begun; // begun: the entry with which this leader began
	unsigned voted, leader;
	int role, round; // round: of an election, so that late answers are not counted
	int64_t deadline, heard, blocked;
	int minority;
	unsigned votes;
	int ready, missing;
	uint64_t priority, start; // start: what dcf_set_applied_index said before the start
	int file;
	char home[PATH];
};

// stub is the node. mu guards all of it; changed tells its threads to look again.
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
int fail(int code, const char *format, ...) __attribute__((format(printf, 2, 3))); // sets the thread's error, gives -1
int64_t number(const char *param);						  // as dcf_get_param has it
const char *text(const char *param);

// api.c
int dcf_write(unsigned, const char *, unsigned, unsigned long long, unsigned long long *);
struct stream *running(unsigned stream); // takes mu; NULL, and not taken, when there is no such stream

// group.c
int change_member(const char *json, unsigned from);
int take_over(struct stream *s, unsigned node, unsigned wait);

// raft.c
int64_t now_ms(void);
void wait_ms(int64_t ms); // with mu; ends early when something changes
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
uint64_t last_data(struct stream *s); // the last committed entry of a user

// net.c
enum request_kind { VOTE, APPEND, FORWARD, COMMITTED, TALK, CHANGE, TAKE, ELECT };
struct request {
	uint32_t kind, stream, from, size; // size: of what follows
	uint64_t term, a, b, c, d;
};
int net_start(const char *ip, unsigned port);
void net_stop(void); // ends others' connections
void link_start(struct stream *s, struct member *m);
int ask(struct stream *s, unsigned node, struct request *q, const void *data); // once, without mu; the answer is in q

// store.c
int store_open(struct stream *s, const char *dir);
void store_close(struct stream *s);
int store_append(struct stream *s, uint64_t index, struct entry *e);
void store_cut(struct stream *s, uint64_t last); // drops what is behind last
void store_vote(struct stream *s);
void store_members(struct stream *s);
void make_dir(const char *path);

// report.c
int parse_members(const char *json, struct stub *into); // 0, or an error code
int parse_change(const char *json, struct member *m, unsigned *stream, unsigned *has);
int print_members(struct stream *s, char *buf, size_t size);
int print_stream(struct stream *s, char *buf, size_t size); // the length, 0 when it does not fit
int role_of(const char *name);				    // -1: none

// apply members of a list that was agreed on
void adopt(struct stream *s, const struct member *list);

#endif
