// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// The files of a stream: log holds the entries in sequence; vote holds the term, the vote and the
// first index; members holds the member list. Nothing is synced, so the files survive a killed
// process but not a machine crash.

#include "stub.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

struct head {
	uint64_t index, term, key;
	uint32_t size, type;
};

void make_dir(const char *path)
{
	char part[PATH];
	snprintf(part, sizeof part, "%s", path);
	for (char *p = part + 1; *p; p++) {
		if (*p != '/')
			continue;
		*p = 0;
		mkdir(part, 0700);
		*p = '/';
	}
	mkdir(part, 0700);
}

static void keep(struct stream *s, struct entry *e)
{
	uint64_t at = s->last + 1 - s->first;
	if (at >= s->room) {
		s->room = s->room * 2 + 1024;
		s->log = realloc(s->log, s->room * sizeof *s->log);
	}
	s->log[at] = e;
	s->last++;
}

int store_append(struct stream *s, uint64_t index, struct entry *e)
{
	struct head h = {index, e->term, e->key, e->size, e->type};
	struct iovec parts[] = {{&h, sizeof h}, {e->data, e->size}};
	e->offset = lseek(s->file, 0, SEEK_END);
	if (writev(s->file, parts, 2) != (ssize_t)(sizeof h + e->size)) {
		if (ftruncate(s->file, e->offset) != 0)
			abort();
		return -1;
	}
	keep(s, e);
	return 0;
}

void store_cut(struct stream *s, uint64_t last)
{
	if (last >= s->last)
		return;
	if (ftruncate(s->file, s->log[last + 1 - s->first]->offset) != 0)
		abort();
	for (; s->last > last; s->last--)
		free(s->log[s->last - s->first]);
}

static void replace(struct stream *s, const char *name, const void *data, size_t size)
{
	char path[PATH + 16], fresh[PATH + 16];
	snprintf(path, sizeof path, "%s/%s", s->home, name);
	snprintf(fresh, sizeof fresh, "%s/%s.new", s->home, name);
	FILE *f = fopen(fresh, "w");
	if (f == NULL || fwrite(data, 1, size, f) != size || fclose(f) != 0 || rename(fresh, path) != 0)
		abort(); // a lost vote could be granted twice
}

static size_t load(struct stream *s, const char *name, void *data, size_t size)
{
	char path[PATH + 16];
	snprintf(path, sizeof path, "%s/%s", s->home, name);
	FILE *f = fopen(path, "r");
	if (f == NULL)
		return 0;
	size_t n = fread(data, 1, size, f);
	fclose(f);
	return n;
}

void store_vote(struct stream *s)
{
	uint64_t v[] = {s->term, s->voted, s->first};
	replace(s, "vote", v, sizeof v);
}

void store_members(struct stream *s)
{
	char text[8192];
	int n = print_members(s, text, sizeof text);
	replace(s, "members", text, n);
}

// load_log reads entries up to the first incomplete one.
static void load_log(struct stream *s, uint64_t first)
{
	struct head h;
	int64_t at = 0;
	while (pread(s->file, &h, sizeof h, at) == sizeof h) {
		struct entry *e = malloc(sizeof *e + h.size);
		*e = (struct entry){h.term, h.key, h.size, h.type, at};
		if (pread(s->file, e->data, h.size, at + sizeof h) != (ssize_t)h.size) {
			free(e);
			break;
		}
		at += sizeof h + h.size;
		if (h.index < first) {
			free(e);
			continue;
		}
		if (s->last == 0 || h.index != s->last + 1) {
			s->first = h.index;
			s->last = h.index - 1;
		}
		keep(s, e);
	}
	if (ftruncate(s->file, at) != 0)
		abort();
}

int store_open(struct stream *s, const char *dir)
{
	static struct stub old; // only one node starts at a time
	char path[PATH + 16], list[8192] = "";
	uint64_t v[3] = {1, 0, 1};
	snprintf(s->home, sizeof s->home, "%.400s/stream%02u", dir, s->id);
	make_dir(s->home);
	snprintf(path, sizeof path, "%s/log", s->home);
	s->file = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	if (s->file < 0)
		return -1;
	load(s, "vote", v, sizeof v);
	s->term = v[0];
	s->voted = v[1];
	s->first = 1;
	load_log(s, v[2]);
	if (s->last == 0) { // a copy of another node's data includes its log position
		s->first = s->start + 1;
		s->last = s->start;
		store_vote(s);
	}
	s->applied = s->start > s->first - 1 ? s->start : s->first - 1;
	s->commit = s->applied;
	if (load(s, "members", list, sizeof list - 1) > 0) {
		memset(&old, 0, sizeof old);
		if (parse_members(list, &old) == 0)
			memcpy(s->members, old.streams[s->id].members, sizeof s->members);
	} else {
		store_members(s); // the list takes effect even if the start fails
	}
	return 0;
}

void store_close(struct stream *s)
{
	if (s->file > 0)
		close(s->file);
	for (uint64_t i = s->first; s->log != NULL && i <= s->last; i++)
		free(s->log[i - s->first]);
	free(s->log);
}
