// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// A stand-in for the persistent reservations of one SCSI disk, to preload on hosts whose volume is a loop device.
// It records the registered keys in a shared file, one byte for each, and fences nothing.

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <scsi/sg.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { KEYS = 65, RESERVE_IN = 0x5e, RESERVE_OUT = 0x5f, READ_KEYS = 0, REGISTER = 0, PREEMPT = 4, PREEMPT_AND_ABORT = 5 };

static int may_send(void) {
	struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};
	struct __user_cap_data_struct sets[2];
	return syscall(SYS_capget, &header, sets) == 0 && (sets[0].effective & 1 << CAP_SYS_RAWIO);
}

static int mark(int file, uint64_t key, char registered) { return key < KEYS && pwrite(file, &registered, 1, key) == 1 ? 0 : -1; }

static int change(int file, int action, const void *parameters) {
	uint64_t keys[2];
	memcpy(keys, parameters, sizeof keys);
	uint64_t own = be64toh(keys[0]), other = be64toh(keys[1]);
	if (action == REGISTER)
		return other ? mark(file, other, 1) : mark(file, own, 0);
	return action == PREEMPT || action == PREEMPT_AND_ABORT ? mark(file, other, 0) : 0;
}

// The lowest key holds the reservation.
static int report(int file, int action, unsigned char *out) {
	char registered[KEYS] = {0};
	uint32_t length = 0;
	if (pread(file, registered, KEYS, 0) < 0)
		return -1;
	for (uint64_t key = 1; key < KEYS && (action == READ_KEYS || length == 0); key++) {
		if (registered[key]) {
			uint64_t encoded = htobe64(key);
			memcpy(out + 8 + length, &encoded, 8);
			length += 8;
		}
	}
	length = htobe32(length);
	memcpy(out + 4, &length, 4);
	return 0;
}

int ioctl(int fd, unsigned long request, ...) {
	va_list rest;
	va_start(rest, request);
	sg_io_hdr_t *io = va_arg(rest, void *);
	va_end(rest);
	if (request != SG_IO || (io->cmdp[0] != RESERVE_IN && io->cmdp[0] != RESERVE_OUT))
		return syscall(SYS_ioctl, fd, request, io);
	if (!may_send()) {
		errno = EPERM;
		return -1;
	}
	int file = open("/mnt/backup/reservations", O_RDWR), action = io->cmdp[1] & 0x1f;
	int result = io->cmdp[0] == RESERVE_IN ? report(file, action, io->dxferp) : change(file, action, io->dxferp);
	close(file);
	return result;
}
