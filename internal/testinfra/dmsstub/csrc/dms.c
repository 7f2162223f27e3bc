// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// A stand-in for libdms in a process without a database. It reads the sizes at the offset that its
// version's profile uses (STUB_SIZES), and crashes on a page size of 0, like the real library. With
// STUB_OLD it cannot estimate memory.

#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define API __attribute__((visibility("default")))

#ifndef STUB_VERSION
#define STUB_VERSION 179
#endif
#ifndef STUB_SIZES
#define STUB_SIZES 1480
#endif

// The thread's error: the code of the first error and the texts of all.
static __thread int error_code;
static __thread char error_text[2048];

__attribute__((unused)) static int fail(int code, const char *text)
{
	size_t used = strlen(error_text);
	if (error_code == 0)
		snprintf(error_text, sizeof error_text, "%s", text);
	else
		snprintf(error_text + used, sizeof error_text - used, "\nERR-%05d, %s", code, text);
	if (error_code == 0)
		error_code = code;
	return code;
}

API void dms_get_error(int *code, const char **text)
{
	*code = error_code;
	*text = error_text;
}

API void dms_reset_error(void)
{
	error_code = 0;
	error_text[0] = 0;
}

API int dms_get_version(void) { return STUB_VERSION; }

API void dms_show_version(char *text)
{
	strcpy(text, "libdms.so (stand-in build 0) compiled at 2026-01-01 00:00:00 Debug\nlibcbb.a (stand-in build 0)\n");
}

#ifndef STUB_OLD
struct sizes {
	uint64_t buffers;
	uint32_t channels, workers, sessions, unused, page, unused2;
	uint64_t pool;
	uint32_t log_level;
};

// Memory per item in bytes, measured on version 179.
enum { PER_CHANNEL = 69343936, PER_WORKER = 1216, PER_SESSION = 39792, PER_PAGE = 13376 };
static const uint64_t FIXED = 4740600440ULL;

API int dms_calc_mem_usage(void *profile, unsigned long long *total)
{
	struct sizes s;
	memcpy(&s, (char *)profile + STUB_SIZES, sizeof s);
	if (s.page == 0)
		abort();
#ifdef STUB_FAILS
	fail(10006, "dms param is invalid, param = dms_profile's pipe_type");
	return fail(10005, "dms init cbb failed");
#endif
	// floor comes from libm, which the library does not link.
	uint64_t pages = (uint64_t)floor(1.1 * (double)s.buffers / s.page);
	*total = FIXED + (uint64_t)PER_CHANNEL * s.channels + (uint64_t)PER_WORKER * s.workers +
		 (uint64_t)PER_SESSION * s.sessions + (uint64_t)PER_PAGE * pages + s.pool;
	return 0;
}
#endif

// Functions that only a database may call.
#define FORBIDDEN(name) \
	API void name(void) { abort(); }
FORBIDDEN(dms_init)
FORBIDDEN(dms_switchover)
FORBIDDEN(dms_az_failover)
FORBIDDEN(dms_wait_reform)
FORBIDDEN(dms_drc_accessible)
FORBIDDEN(drc_get_page_master_id)
