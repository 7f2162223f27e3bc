// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

#include "libdms.h"

#include <string.h>

// CALL calls a function of the table with its type.
#define CALL(type, member, ...) ((type)(lib->member))(__VA_ARGS__)

typedef void (*get_error_t)(int *, const char **);
typedef void (*reset_error_t)(void);
typedef int (*get_version_t)(void);
typedef void (*show_version_t)(char *);
typedef int (*calc_mem_usage_t)(void *, unsigned long long *);

int gk_dms_version(const struct gk_dms *lib, char *text)
{
	memset(text, 0, GK_DMS_TEXT);
	if (lib->show_version != NULL)
		CALL(show_version_t, show_version, text);
	return CALL(get_version_t, get_version);
}

// The sizes have this order in every version that has the function. Only the preceding fields
// differ.
enum { BUFFERS = 0, CHANNELS = 8, WORKERS = 12, SESSIONS = 16, PAGE = 24, POOL = 32 };

// ROOM exceeds the size of the structure in every known version, at most 10848 bytes.
enum { ROOM = 32 << 10 };

struct profile {
	_Alignas(16) char bytes[ROOM];
};

static void put(struct profile *p, int at, const void *value, size_t size) { memcpy(p->bytes + at, value, size); }

// ask makes one call. All fields other than the sizes are zero, which selects TCP and no callbacks.
static int ask(const struct gk_dms *lib, const struct gk_dms_sizes *s, int at, uint64_t pool, unsigned long long *total)
{
	struct profile p;
	memset(&p, 0, sizeof p);
	// The library divides by the page size. In an unknown build the sizes may start at another
	// offset, so the neighboring fields must not be zero: the callbacks before them, which are not
	// called, and the log settings after them.
	for (int near = at - 64; near < at; near += 4)
		put(&p, near, &s->page, sizeof s->page);
	put(&p, at + 40, &s->page, sizeof s->page);
	put(&p, at + 48, &s->page, sizeof s->page);

	put(&p, at + BUFFERS, &s->buffers, sizeof s->buffers);
	put(&p, at + CHANNELS, &s->channels, sizeof s->channels);
	put(&p, at + WORKERS, &s->workers, sizeof s->workers);
	put(&p, at + SESSIONS, &s->sessions, sizeof s->sessions);
	put(&p, at + PAGE, &s->page, sizeof s->page);
	put(&p, at + POOL, &pool, sizeof pool);
	*total = 0;
	return CALL(calc_mem_usage_t, calc_mem_usage, &p, total);
}

// fetch_error copies the error immediately, because its text is thread-local.
static void fetch_error(const struct gk_dms *lib, struct gk_dms_answer *a, int code)
{
	const char *text = NULL;
	int first = 0;
	CALL(get_error_t, get_error, &first, &text);
	a->code = first != 0 ? first : code;
	if (text != NULL)
		memcpy(a->text, text, strnlen(text, sizeof a->text - 1));
}

int gk_dms_memory(const struct gk_dms *lib, const struct gk_dms_sizes *s, const int32_t *at, int n, struct gk_dms_answer *a)
{
	const uint64_t more = 1 << 20;
	int result = GK_DMS_UNKNOWN;
	memset(a, 0, sizeof *a);
	for (int i = 0; i < n; i++) {
		unsigned long long total, larger;
		if (lib->reset_error != NULL)
			CALL(reset_error_t, reset_error);
		int code = ask(lib, s, at[i], s->pool, &total);
		if (code == 0)
			code = ask(lib, s, at[i], s->pool + more, &larger);
		if (code != 0) {
			fetch_error(lib, a, code);
			result = GK_DMS_FAILED;
		} else if (larger == total + more) {
			a->total = total;
			return GK_DMS_DONE;
		}
	}
	return result;
}
