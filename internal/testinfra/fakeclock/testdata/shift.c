// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Adds the seconds in the file GAUSSKIT_FAKE_CLOCK to the wall clock of the process that preloads this library.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <elf.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static int (*real_clock)(clockid_t, struct timespec *);
static const volatile int64_t *offset;

static int shifted(clockid_t id, struct timespec *now) {
	int result = real_clock ? real_clock(id, now) : (int)syscall(SYS_clock_gettime, id, now);
	if (result == 0 && offset && (id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE))
		now->tv_sec += *offset;
	return result;
}

int clock_gettime(clockid_t id, struct timespec *now) { return shifted(id, now); }

// The type of the second parameter differs between versions of the C library.
int shifted_gettimeofday(struct timeval *out, void *zone) __asm__("gettimeofday");
int shifted_gettimeofday(struct timeval *out, void *zone) {
	struct timespec now;
	(void)zone;
	shifted(CLOCK_REALTIME, &now);
	if (out)
		*out = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
	return 0;
}

time_t time(time_t *out) {
	struct timespec now;
	shifted(CLOCK_REALTIME, &now);
	if (out)
		*out = now.tv_sec;
	return now.tv_sec;
}

// The kernel compares a deadline with the real clock.
static struct timespec unshifted(const struct timespec *deadline) {
	return (struct timespec){deadline->tv_sec - (offset ? *offset : 0), deadline->tv_nsec};
}

// A condition hides its clock, but only the wall clock has such large values.
int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
	if (deadline->tv_sec < 1000000000)
		return pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC, deadline);
	struct timespec real = unshifted(deadline);
	return pthread_cond_clockwait(condition, mutex, CLOCK_REALTIME, &real);
}

// openGauss exits if this call times out.
int pthread_timedjoin_np(pthread_t thread, void **result, const struct timespec *deadline) {
	struct timespec real = unshifted(deadline);
	return pthread_clockjoin_np(thread, result, CLOCK_REALTIME, &real);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
	struct timespec real = unshifted(deadline);
	return sem_clockwait(semaphore, CLOCK_REALTIME, &real);
}

#ifdef __aarch64__
#define SYMBOL "__kernel_clock_gettime"
#else
#define SYMBOL "__vdso_clock_gettime"
#endif

// Go does not call the C library for the time. It looks the function up in the ELF image that the auxiliary
// vector names; see vdso(7). This image has only that symbol.
static struct image {
	Elf64_Ehdr header;
	Elf64_Phdr segments[2];
	Elf64_Dyn dynamic[5];
	Elf64_Verdef version;
	uint32_t hash[5];
	Elf64_Sym symbols[2];
	char names[32];
} image = {
	.header = {.e_ident = ELFMAG, .e_phoff = offsetof(struct image, segments), .e_phentsize = sizeof(Elf64_Phdr), .e_phnum = 2},
	.segments = {{.p_type = PT_LOAD, .p_memsz = sizeof(struct image)}, {.p_type = PT_DYNAMIC, .p_offset = offsetof(struct image, dynamic)}},
	.dynamic = {
		{DT_HASH, {offsetof(struct image, hash)}}, {DT_SYMTAB, {offsetof(struct image, symbols)}},
		{DT_STRTAB, {offsetof(struct image, names)}}, {DT_VERDEF, {offsetof(struct image, version)}},
	},
	.version = {.vd_flags = VER_FLG_BASE},
	.hash = {1, 2, 1, 0, 0}, // one bucket, which holds symbol 1
	.symbols = {[1] = {.st_name = 1, .st_info = ELF64_ST_INFO(STB_GLOBAL, STT_FUNC), .st_shndx = 1}},
	.names = "\0" SYMBOL,
};

__attribute__((constructor)) static void start(int argc, char **argv) {
	const char *path = getenv("GAUSSKIT_FAKE_CLOCK");
	int file = path ? open(path, O_RDONLY) : -1;
	real_clock = dlsym(RTLD_NEXT, "clock_gettime");
	if (file < 0)
		return;
	void *mapped = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, file, 0);
	close(file);
	if (mapped == MAP_FAILED)
		abort();
	offset = mapped;

	image.symbols[1].st_value = (uintptr_t)shifted - (uintptr_t)&image;
	char **end = argv + argc + 1; // the auxiliary vector follows the environment
	while (*end)
		end++;
	for (Elf64_auxv_t *entry = (Elf64_auxv_t *)(end + 1); entry->a_type != AT_NULL; entry++)
		if (entry->a_type == AT_SYSINFO_EHDR)
			entry->a_un.a_val = (uintptr_t)&image;
}
