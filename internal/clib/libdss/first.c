// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

// The first connection of a process must not be opened concurrently. A thread that connects while
// another opens the first connection frees that thread's table of open files, and the next
// dss_fopen crashes the process (dss_init and dss_init_err_proc in dss_api_impl.c, in releases
// since August 2024).

#include "libdss.h"

#include <pthread.h>
#include <string.h>

static int connected; // threads that have a connection; atomic

static pthread_mutex_t first = PTHREAD_MUTEX_INITIALIZER;
static unsigned begun;   // attempts at the first connection; atomic
static unsigned in_vain; // the last attempt that found no server, and its error; guarded by first
static int why;
static char why_text[GK_TEXT];

// note records that a successful call had a connection.
static void note(struct gk_dss_call *c)
{
	if (c->failed || c->connected)
		return;
	c->connected = 1;
	__atomic_add_fetch(&connected, 1, __ATOMIC_RELEASE);
}

void gk_dss_forget(struct gk_dss_call *c)
{
	if (c->connected)
		__atomic_sub_fetch(&connected, 1, __ATOMIC_RELEASE);
	c->connected = 0;
}

static int found_no_server(const struct gk_dss_call *c)
{
	return c->failed && c->missing == NULL && (c->code == 2418 || strstr(c->text, "ERR-02418,") != NULL);
}

void gk_dss_call(const struct gk_dss *lib, struct gk_dss_call *c, int op, void *buf)
{
	if (op == GK_LOG_LEVEL) { // this call needs no connection
		gk_dss_carry_out(lib, c, op, buf);
		return;
	}
	if (__atomic_load_n(&connected, __ATOMIC_ACQUIRE) > 0) {
		gk_dss_carry_out(lib, c, op, buf);
		note(c);
		return;
	}
	unsigned before = __atomic_load_n(&begun, __ATOMIC_ACQUIRE);
	pthread_mutex_lock(&first);
	if (in_vain > before) {
		// Each attempt can take long, so the result of one that started after this call applies to
		// it too.
		c->failed = 1;
		c->missing = NULL;
		c->code = why;
		memcpy(c->text, why_text, sizeof c->text);
	} else {
		unsigned mine = __atomic_add_fetch(&begun, 1, __ATOMIC_ACQ_REL);
		gk_dss_carry_out(lib, c, op, buf);
		note(c);
		if (found_no_server(c)) {
			in_vain = mine;
			why = c->code;
			memcpy(why_text, c->text, sizeof why_text);
		}
	}
	pthread_mutex_unlock(&first);
}
