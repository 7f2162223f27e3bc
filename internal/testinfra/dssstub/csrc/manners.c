// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Demonstrates the surprising behavior of libdssapi, which the stand-in must reproduce. dssmanners
// LIBRARY URL DIRECTORY MANNER prints one line per observation. Cases whose name starts with
// "dead-" print "ready" and then wait for a line of input, so that the server can be killed first.

#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { PAGE = 8192, MAPPED = 1 << 31 };

static void *library;
static char dir[512];

static void *need(const char *name)
{
	void *p = dlsym(library, name);
	if (p == NULL) {
		fprintf(stderr, "dssmanners: no %s\n", name);
		exit(2);
	}
	return p;
}

#define CALL(name, types, ...) (((int(*) types)need(name))(__VA_ARGS__))

static const char *at(const char *name)
{
	static char paths[4][600];
	static int next;
	char *path = paths[next++ % 4];
	snprintf(path, sizeof paths[0], "%s/%s", dir, name);
	return path;
}

static int must(int failed, const char *what)
{
	int code = 0;
	const char *text = "";
	if (!failed)
		return 0;
	((void (*)(int *, const char **))need("dss_get_error"))(&code, &text);
	fprintf(stderr, "dssmanners: %s: %d %s\n", what, code, text);
	exit(2);
}

static int make(const char *name, int flags)
{
	int handle;
	must(CALL("dss_fcreate", (const char *, int), at(name), flags), "create");
	must(CALL("dss_fopen", (const char *, int, int *), at(name), O_RDWR, &handle), "open");
	return handle;
}

static void put(int handle, int byte, int size, long long offset)
{
	char *buf = aligned_alloc(4096, (size + 4095) / 4096 * 4096);
	memset(buf, byte, size);
	must(CALL("dss_pwrite", (int, const void *, int, long long), handle, buf, size, offset), "write");
	free(buf);
}

// seen reads size bytes at offset and returns the byte at a given distance.
static int seen(int handle, int size, long long offset, int distance)
{
	int got = 0;
	unsigned char *buf = aligned_alloc(4096, (size + 4095) / 4096 * 4096);
	must(CALL("dss_pread", (int, void *, int, long long, int *), handle, buf, size, offset, &got), "read");
	int byte = distance < got ? buf[distance] : -1;
	free(buf);
	return byte;
}

static long long length(int handle)
{
	long long stat[32];
	must(CALL("dss_fstat", (int, void *), handle, stat), "fstat");
	return stat[1];
}

static void data(void)
{
	int f = make("gap", 0);
	put(f, 0x11, 512, 5 * PAGE);
	printf("before the first write of a file: %02x\n", seen(f, 512, 5 * PAGE - 512, 0));

	f = make("mapped", MAPPED);
	put(f, 0x11, 512, 5 * PAGE + 1024);
	put(f, 0x11, 512, 7 * PAGE);
	printf("with a map, in the same page: %02x, in the page before: %02x, behind the write: %02x\n",
	       seen(f, 512, 5 * PAGE, 0), seen(f, 512, 4 * PAGE, 0), seen(f, 512, 5 * PAGE + 1536, 0));
	put(f, 0x22, PAGE, 2 * PAGE);
	printf("written to a gap of it: %02x\n", seen(f, PAGE, 2 * PAGE, 0));
	must(CALL("dss_aio_post_pwrite", (void *, int, size_t, long long), NULL, f, PAGE, 2 * PAGE), "aio_post_pwrite");
	printf("after dss_aio_post_pwrite: %02x\n", seen(f, PAGE, 2 * PAGE, 0));
	printf("read from within the page before: %02x, from its begin: %02x\n",
	       seen(f, 2 * PAGE, PAGE + 512, PAGE - 512), seen(f, 2 * PAGE, PAGE, PAGE));

	f = make("short", 0);
	put(f, 0x33, 100, 0);
	must(CALL("dss_fcopy", (const char *, const char *), at("short"), at("copy")), "copy");
	int g;
	must(CALL("dss_fopen", (const char *, int, int *), at("copy"), O_RDWR, &g), "open");
	printf("a file of %lld bytes has a copy of %lld\n", length(f), length(g));
}

// answer prints a call's result and the thread's error.
static void answer(int result)
{
	int code = 0, last;
	const char *text = "";
	((void (*)(int *, const char **))need("dss_get_error"))(&code, &text);
	last = code;
	int lost = code == 304 || code == 319 || strstr(text, "ERR-00304,") != NULL || strstr(text, "ERR-00319,") != NULL;
	for (const char *p = text; (p = strstr(p, "\nERR-")) != NULL; p++)
		last = atoi(p + 5);
	printf("returned %d, last error %d%s\n", result, last, lost ? ", connection lost" : "");
	fflush(stdout);
}

static void wait_for_death(void)
{
	char line[16];
	printf("ready\n");
	fflush(stdout);
	if (fgets(line, sizeof line, stdin) == NULL)
		exit(2);
}

static int dead(const char *what)
{
	char buf[4096];
	int number, f = make(what, 0);
	put(f, 0x11, 512, 0);
	must(CALL("dss_symlink", (const char *, const char *), at(what), at("link")), "symlink");
	wait_for_death();
	if (strcmp(what, "dead-mkdir") == 0)
		answer(CALL("dss_dmake", (const char *), at("d")));
	else if (strcmp(what, "dead-create") == 0)
		answer(CALL("dss_fcreate", (const char *, int), at("f"), 0));
	else if (strcmp(what, "dead-remove") == 0)
		answer(CALL("dss_fremove", (const char *), at(what)));
	else if (strcmp(what, "dead-rename") == 0)
		answer(CALL("dss_frename", (const char *, const char *), at(what), at("f")));
	else if (strcmp(what, "dead-truncate") == 0)
		answer(CALL("dss_ftruncate", (int, long long), f, 0));
	else if (strcmp(what, "dead-close") == 0)
		answer(CALL("dss_fclose", (int), f));
	else if (strcmp(what, "dead-write") == 0)
		answer(CALL("dss_pwrite", (int, const void *, int, long long), f, buf, 512, 512));
	else if (strcmp(what, "dead-read") == 0)
		answer(CALL("dss_pread", (int, void *, int, long long, int *), f, aligned_alloc(4096, 4096), 512, 512, &number));
	else if (strcmp(what, "dead-open") == 0)
		answer(CALL("dss_fopen", (const char *, int, int *), at(what), O_RDWR, &number));
	else if (strcmp(what, "dead-list") == 0)
		answer(((void *(*)(const char *))need("dss_dopen"))(dir) == NULL ? -1 : 0);
	else if (strcmp(what, "dead-stat") == 0)
		answer(CALL("dss_stat", (const char *, void *), at(what), buf));
	else if (strcmp(what, "dead-readlink") == 0)
		answer(CALL("dss_readlink", (const char *, char *, int), at("link"), buf, sizeof buf) < 0 ? -1 : 0);
	else if (strcmp(what, "dead-status") == 0)
		answer(CALL("dss_get_inst_status", (void *), buf));
	else if (strcmp(what, "dead-getcfg") == 0)
		answer(CALL("dss_getcfg", (const char *, char *, int), "_LOG_LEVEL", buf, sizeof buf));
	else if (strcmp(what, "dead-setcfg") == 0)
		answer(CALL("dss_setcfg", (const char *, const char *, const char *), "_LOG_LEVEL", "7", "memory"));
	else
		return 2;
	CALL("dss_stat", (const char *, void *), dir, buf); // terminates the process
	printf("the next call returned\n");
	return 0;
}

int main(int argc, char **argv)
{
	if (argc != 5 || (library = dlopen(argv[1], RTLD_NOW | RTLD_LOCAL)) == NULL) {
		fprintf(stderr, "dssmanners: LIBRARY URL DIRECTORY MANNER: %s\n", argc == 5 ? dlerror() : "");
		return 2;
	}
	snprintf(dir, sizeof dir, "%s", argv[3]);
	must(CALL("dss_set_svr_path", (const char *), argv[2]), "server");
	must(CALL("dss_dmake", (const char *), dir), "mkdir");
	if (strcmp(argv[4], "data") != 0)
		return dead(argv[4]);
	data();
	return 0;
}
