// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Calls libdssapi from C, as a baseline: dssbench LIBRARY URL PATH CALL SIZE N makes N calls of
// fstat, status or stat, or of read, write, randread or randwrite with SIZE bytes in a 64 MiB file.
// It prints the total time in nanoseconds, and the time of the fastest 16 consecutive calls, which
// is the cost on an idle machine.

#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { SPAN = 64 << 20, BATCH = 16 };

static long long now(void)
{
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000000LL + t.tv_nsec;
}

static void *library;

static void *need(const char *name)
{
	void *p = dlsym(library, name);
	if (p == NULL) {
		fprintf(stderr, "dssbench: no %s\n", name);
		exit(1);
	}
	return p;
}

int main(int argc, char **argv)
{
	if (argc != 7 || (library = dlopen(argv[1], RTLD_NOW | RTLD_LOCAL)) == NULL) {
		fprintf(stderr, "dssbench: LIBRARY URL PATH CALL SIZE N\n");
		return 2;
	}
	int (*set_server)(const char *) = need("dss_set_svr_path"), (*status)(void *) = need("dss_get_inst_status");
	int (*open_file)(const char *, int, int *) = need("dss_fopen"), (*fstat)(int, void *) = need("dss_fstat");
	int (*stat)(const char *, void *) = need("dss_stat");
	int (*read)(int, void *, int, long long, int *) = need("dss_pread");
	int (*write)(int, const void *, int, long long) = need("dss_pwrite");
	const char *call = argv[4];
	int size = atoi(argv[5]), handle, got, failed = 0;
	long n = atol(argv[6]);
	char room[512], *buf = aligned_alloc(4096, SPAN);
	memset(buf, 1, SPAN);
	if (set_server(argv[2]) || open_file(argv[3], O_RDWR, &handle)) {
		fprintf(stderr, "dssbench: cannot open %s\n", argv[3]);
		return 1;
	}
	int random = strncmp(call, "rand", 4) == 0, does_read = strstr(call, "read") != NULL, does_write = strstr(call, "write") != NULL;
	unsigned long long seed = 1, blocks = size > 0 ? SPAN / size : 1, at = 0;
	long long begin = now(), batch = begin, best = 0;
	for (long i = 0; i < n; i++) {
		seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
		at = random ? (seed >> 33) % blocks : (unsigned long long)i % blocks;
		if (does_read)
			failed |= read(handle, buf, size, at * size, &got);
		else if (does_write)
			failed |= write(handle, buf, size, at * size);
		else if (strcmp(call, "fstat") == 0)
			failed |= fstat(handle, room);
		else if (strcmp(call, "stat") == 0)
			failed |= stat(argv[3], room);
		else
			failed |= status(room);
		if (i % BATCH == BATCH - 1) {
			long long t = now();
			best = best == 0 || t - batch < best ? t - batch : best;
			batch = t;
		}
	}
	printf("%lld %lld\n", now() - begin, best);
	return failed ? 1 : 0;
}
