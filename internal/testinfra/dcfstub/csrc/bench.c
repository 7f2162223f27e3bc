// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// A node that writes from C: dcfbench LIBRARY ID LIST DATA LOG ENTRIES SIZE WINDOW. Up to WINDOW
// entries are in flight, and each counts as committed when after_writer reports it. The program
// waits until it is the leader, and prints entries per second. LIST is the argument of dcf_start.

#define _GNU_SOURCE // usleep

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

typedef unsigned long long U;

static pthread_mutex_t mu = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t some = PTHREAD_COND_INITIALIZER;
static long committed;

static int written(unsigned stream, U index, const char *buf, unsigned size, U key, int error)
{
	(void)stream, (void)index, (void)buf, (void)size, (void)key, (void)error;
	pthread_mutex_lock(&mu);
	committed++;
	pthread_cond_signal(&some);
	pthread_mutex_unlock(&mu);
	return 0;
}

static double seconds(void)
{
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

int main(int argc, char **argv)
{
	if (argc != 9)
		return 2;
	void *lib = dlopen(argv[1], RTLD_NOW | RTLD_LOCAL);
	if (lib == NULL) {
		fprintf(stderr, "%s\n", dlerror());
		return 1;
	}
	int (*set)(const char *, const char *) = (int (*)(const char *, const char *))dlsym(lib, "dcf_set_param");
	int (*start)(unsigned, const char *) = (int (*)(unsigned, const char *))dlsym(lib, "dcf_start");
	int (*hook)(void *) = (int (*)(void *))dlsym(lib, "dcf_register_after_writer");
	int (*ready)(unsigned, unsigned *) = (int (*)(unsigned, unsigned *))dlsym(lib, "dcf_check_if_all_logs_applied");
	int (*write_entry)(unsigned, const char *, unsigned, U, U *) =
		(int (*)(unsigned, const char *, unsigned, U, U *))dlsym(lib, "dcf_write");

	long entries = atol(argv[6]), window = atol(argv[8]);
	unsigned size = atoi(argv[7]), leads = 0;
	char *data = calloc(1, size);
	set("DATA_PATH", argv[4]);
	set("LOG_PATH", argv[5]);
	set("LOG_LEVEL", "RUN_ERR|RUN_WAR");
	set("ELECTION_TIMEOUT", "1");
	hook((void *)written);
	if (start(atoi(argv[2]), argv[3]) != 0)
		return 1;
	for (int i = 0; i < 6000 && (ready(1, &leads) != 0 || !leads); i++)
		usleep(10000);
	double begin = seconds();
	for (long i = 0; i < entries; i++) {
		U index;
		pthread_mutex_lock(&mu);
		while (i - committed >= window)
			pthread_cond_wait(&some, &mu);
		pthread_mutex_unlock(&mu);
		if (write_entry(1, data, size, i, &index) != 0)
			return 1;
	}
	pthread_mutex_lock(&mu);
	while (committed < entries)
		pthread_cond_wait(&some, &mu);
	pthread_mutex_unlock(&mu);
	printf("%.0f\n", entries / (seconds() - begin));
	fflush(stdout);
	_exit(0); // exit without stopping the group
}
