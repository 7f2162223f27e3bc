// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build cgo && linux

#include "libdss.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

// CALL calls a function of the table with its type.
#define CALL(result, member, ...) ((result(*) GK_TYPES_##member)(lib->member))(__VA_ARGS__)

#define GK_TYPES_get_error (int *, const char **)
#define GK_TYPES_get_lib_version (void)
#define GK_TYPES_show_version (char *)
#define GK_TYPES_set_svr_path (const char *)
#define GK_TYPES_set_conn_timeout (int)
#define GK_TYPES_register_log_callback (void (*)(int, int, const char *, unsigned, const char *, const char *, ...), unsigned)
#define GK_TYPES_register_exit_callback (void (*)(int))
#define GK_TYPES_init_logger (char *, unsigned, unsigned, unsigned long long)
#define GK_TYPES_set_log_level (unsigned)
#define GK_TYPES_get_inst_status (void *)
#define GK_TYPES_is_maintain (unsigned *)
#define GK_TYPES_dmake (const char *)
#define GK_TYPES_dremove (const char *)
#define GK_TYPES_dopen (const char *)
#define GK_TYPES_dread (void *, void *, void **)
#define GK_TYPES_dclose (void *)
#define GK_TYPES_fcreate (const char *, int)
#define GK_TYPES_fremove (const char *)
#define GK_TYPES_frename (const char *, const char *)
#define GK_TYPES_fopen (const char *, int, int *)
#define GK_TYPES_fclose (int)
#define GK_TYPES_pread (int, void *, int, long long, int *)
#define GK_TYPES_pwrite (int, const void *, int, long long)
#define GK_TYPES_ftruncate (int, long long)
#define GK_TYPES_fallocate (int, int, long long, long long)
#define GK_TYPES_fsize_physical (int, long long *)
#define GK_TYPES_get_au_size (int, long long *)
#define GK_TYPES_fstat (int, void *)
#define GK_TYPES_stat (const char *, void *)
#define GK_TYPES_lstat (const char *, void *)
#define GK_TYPES_symlink (const char *, const char *)
#define GK_TYPES_readlink (const char *, char *, int)
#define GK_TYPES_unlink (const char *)
#define GK_TYPES_getcfg (const char *, char *, int)
#define GK_TYPES_setcfg (const char *, const char *, const char *)
#define GK_TYPES_set_main_inst (void)
#define GK_TYPES_disable_grab_lock (void)
#define GK_TYPES_enable_grab_lock (void)
#define GK_TYPES_reopen_vg_handle (const char *)
#define GK_TYPES_get_time_stat (void *, int)
#define GK_TYPES_aio_post_pwrite (void *, int, size_t, long long)

enum { STAT_SIZE = 104, STATUS_SIZE = 52, DIRENT_SIZE = 68, TIMES = 11, TIME_SIZE = 24 };

struct gk_dss_call *gk_dss_new(void)
{
	struct gk_dss_call *c = calloc(1, sizeof *c);
	if (c == NULL)
		return NULL;
	c->data = calloc(1, GK_DATA);
	c->room = GK_DATA;
	if (c->data == NULL) {
		free(c);
		return NULL;
	}
	return c;
}

void gk_dss_free(struct gk_dss_call *c)
{
	gk_dss_forget(c);
	free(c->data);
	free(c);
}

// lost reports whether a thread's errors show that its connection is broken. Later errors in the
// same text are then meaningless, because the library continues without a response.
static int lost(int code, const char *text)
{
	if (code == 304 || code == 319) // ERR_PEER_CLOSED, ERR_PACKET_SEND
		return 1;
	return code != 0 && text != NULL && (strstr(text, "ERR-00304,") != NULL || strstr(text, "ERR-00319,") != NULL);
}

// settle completes a call that used the connection. The result depends on both the return value and
// the thread's error, because a request without a response body appears to succeed even without a
// server (dss_msg_interact in dss_api_impl.c). The error text is thread-local and is copied
// immediately. It returns 1 if the call failed.
static int settle(const struct gk_dss *lib, struct gk_dss_call *c, int failed)
{
	int code = 0;
	const char *text = NULL;
	CALL(void, get_error, &code, &text);
	if (!failed && !lost(code, text))
		return 0;
	c->failed = 1;
	c->code = code;
	c->text[0] = 0;
	if (code != 0 && text != NULL) {
		size_t n = strnlen(text, GK_TEXT - 1);
		memcpy(c->text, text, n);
		c->text[n] = 0;
	}
	return 1;
}

static int lacks(struct gk_dss_call *c, const void *function, const char *name)
{
	if (function != NULL)
		return 0;
	c->failed = 1;
	c->missing = name;
	return 1;
}

// Fail the call if the library lacks the function. The prefix dss_ gives the public name.
#define NEED(member)                                         \
	if (lacks(c, lib->member, "dss_" #member))           \
		return

// read_dir reads a whole directory and packs each entry as type, name length and name.
static void read_dir(const struct gk_dss *lib, struct gk_dss_call *c)
{
	union {
		char room[512]; // leaves room for later versions of the struct
		int32_t type;
	} item;
	void *result = NULL;

	NEED(dopen);
	NEED(dread);
	NEED(dclose);
	void *dir = CALL(void *, dopen, c->a);
	if (settle(lib, c, dir == NULL))
		return;
	for (;;) {
		memset(&item, 0, sizeof item);
		int failed = CALL(int, dread, dir, &item, &result) != 0;
		if (settle(lib, c, failed)) {
			if (lost(c->code, c->text))
				return; // the next call would terminate the process
			break;
		}
		if (result == NULL)
			break;
		size_t n = strnlen(item.room + 4, DIRENT_SIZE - 4 - 1);
		if (c->size + 2 + (int64_t)n > c->room) {
			char *more = realloc(c->data, c->room * 2);
			if (more == NULL) {
				c->failed = 1;
				c->code = 2415; // ERR_DSS_OUT_OF_MEM
				strcpy(c->text, "out of memory for a directory");
				break;
			}
			c->data = more;
			c->room *= 2;
		}
		c->data[c->size++] = (char)item.type;
		c->data[c->size++] = (char)n;
		memcpy(c->data + c->size, item.room + 4, n);
		c->size += n;
	}
	int failed = CALL(int, dclose, dir) != 0;
	if (!c->failed)
		settle(lib, c, failed);
}

static const char *scope_word(int64_t scope)
{
	static const char *const words[] = {NULL, "memory", "pfile", "both"};
	return scope >= 0 && scope < 4 ? words[scope] : NULL;
}

// long: a switch with one line for each function
static void by_name(const struct gk_dss *lib, struct gk_dss_call *c, int op)
{
	int failed = 0, handle = -1;
	unsigned flag = 0;
	switch (op) {
	case GK_STATUS:
		NEED(get_inst_status);
		memset(c->data, 0, 256);
		failed = CALL(int, get_inst_status, c->data);
		c->size = STATUS_SIZE;
		break;
	case GK_MAINTENANCE:
		NEED(is_maintain);
		failed = CALL(int, is_maintain, &flag);
		c->n = flag != 0;
		break;
	case GK_MKDIR:
		NEED(dmake);
		failed = CALL(int, dmake, c->a);
		break;
	case GK_RMDIR:
		NEED(dremove);
		failed = CALL(int, dremove, c->a);
		break;
	case GK_READ_DIR:
		read_dir(lib, c);
		return;
	case GK_CREATE:
		NEED(fcreate);
		failed = CALL(int, fcreate, c->a, c->flags);
		break;
	case GK_REMOVE:
		NEED(fremove);
		failed = CALL(int, fremove, c->a);
		break;
	case GK_RENAME:
		NEED(frename);
		failed = CALL(int, frename, c->a, c->b);
		break;
	case GK_OPEN:
		NEED(fopen);
		failed = CALL(int, fopen, c->a, c->flags, &handle);
		c->n = handle;
		if (settle(lib, c, failed))
			return;
		memset(c->data, 0, 256);
		if (lib->fstat != NULL && CALL(int, fstat, handle, c->data) == 0)
			c->size = STAT_SIZE;
		return;
	case GK_STAT:
		NEED(stat);
		memset(c->data, 0, 256);
		failed = CALL(int, stat, c->a, c->data);
		c->size = STAT_SIZE;
		break;
	case GK_LSTAT:
		NEED(lstat);
		memset(c->data, 0, 256);
		failed = CALL(int, lstat, c->a, c->data);
		c->size = STAT_SIZE;
		break;
	case GK_SYMLINK:
		NEED(symlink);
		failed = CALL(int, symlink, c->a, c->b);
		break;
	case GK_READLINK:
		NEED(readlink);
		memset(c->data, 0, GK_DATA);
		failed = CALL(int, readlink, c->a, c->data, GK_DATA) < 0;
		c->size = strnlen(c->data, GK_DATA);
		break;
	case GK_UNLINK:
		NEED(unlink);
		failed = CALL(int, unlink, c->a);
		break;
	case GK_GET_CONFIG:
		NEED(getcfg);
		memset(c->data, 0, GK_DATA);
		failed = CALL(int, getcfg, c->a, c->data, GK_DATA);
		c->size = strnlen(c->data, GK_DATA);
		break;
	case GK_SET_CONFIG:
		NEED(setcfg);
		failed = CALL(int, setcfg, c->a, c->b, scope_word(c->x));
		break;
	case GK_SET_MAIN:
		NEED(set_main_inst);
		failed = CALL(int, set_main_inst);
		break;
	case GK_GRAB_OFF:
		NEED(disable_grab_lock);
		failed = CALL(int, disable_grab_lock);
		break;
	case GK_GRAB_ON:
		NEED(enable_grab_lock);
		failed = CALL(int, enable_grab_lock);
		break;
	case GK_REOPEN:
		NEED(reopen_vg_handle);
		failed = CALL(int, reopen_vg_handle, c->a);
		break;
	case GK_TIMES:
		NEED(get_time_stat);
		memset(c->data, 0, GK_DATA);
		failed = CALL(int, get_time_stat, c->data, GK_DATA / TIME_SIZE);
		c->size = TIMES * TIME_SIZE;
		break;
	case GK_LOG_LEVEL:
		NEED(set_log_level);
		CALL(void, set_log_level, (unsigned)c->x);
		return; // this call needs no connection and does not clear an earlier error
	default:
		c->failed = 1;
		c->missing = "unknown";
		return;
	}
	settle(lib, c, failed);
}

// length_of returns the length and the allocated size of an open file, which the library reads from
// memory that it shares with the server. It returns 0 on success.
static int length_of(const struct gk_dss *lib, int32_t handle, int64_t *written, int64_t *allocated)
{
	union {
		char bytes[256];
		int64_t words[2]; // allocated, written
	} stat;
	if (!lib->sized || lib->fstat == NULL || CALL(int, fstat, handle, stat.bytes) != 0)
		return -1;
	*allocated = stat.words[0];
	*written = stat.words[1];
	return 0;
}

// content returns how many of the bytes that were read belong to the file. The library returns
// whole blocks, including data after the end of the file, and beyond 4 GiB it ignores the end
// altogether. Its file metadata is as recent as the read.
static int64_t content(const struct gk_dss *lib, int32_t handle, int64_t at, int64_t count)
{
	int64_t written, allocated;
	if (count <= 0 || length_of(lib, handle, &written, &allocated) != 0)
		return count;
	int64_t left = written - at;
	return left < 0 ? 0 : left < count ? left : count;
}

// refresh makes the library fetch the file's metadata from the server.
static int refresh(const struct gk_dss *lib, struct gk_dss_call *c)
{
	long long size = 0;
	return lib->fsize_physical != NULL && settle(lib, c, CALL(int, fsize_physical, c->handle, &size));
}

// write_at writes y bytes at offset x. A file can have a map of its written pages (a flag of
// dss_fcreate). The library reports a newly written page to the server only if the write extends
// the file, not if it fills a gap (dss_read_write_check_need_updt_fs_aux in dss_api_impl.c), so
// such data would read as zeros. The function that databases call after their own direct writes
// corrects the map. It must be called first, because the server then zeroes the rest of the page.
static void write_at(const struct gk_dss *lib, struct gk_dss_call *c, void *buf)
{
	int64_t written, allocated, end = c->x + c->y;
	NEED(pwrite);
	if (length_of(lib, c->handle, &written, &allocated) == 0) {
		if (c->x > written && !(c->flags & GK_GAP))
			return;
		// Without a server, the library would request space forever.
		if (end > allocated && refresh(lib, c))
			return;
		if (end <= written && lib->aio_post_pwrite != NULL) {
			int code = CALL(int, aio_post_pwrite, NULL, c->handle, (size_t)c->y, c->x);
			const char *text = NULL;
			if (code == 0) // regardless of the server's response
				CALL(void, get_error, &code, &text);
			if (settle(lib, c, code != 0))
				return;
		}
	}
	if (!settle(lib, c, CALL(int, pwrite, c->handle, buf, (int)c->y, c->x)))
		c->n = c->y;
}

static void by_handle(const struct gk_dss *lib, struct gk_dss_call *c, int op, void *buf)
{
	int failed = 0, count = 0;
	long long size = 0;
	switch (op) {
	case GK_CLOSE:
		NEED(fclose);
		failed = CALL(int, fclose, c->handle);
		break;
	case GK_READ:
		NEED(pread);
		failed = CALL(int, pread, c->handle, buf, (int)c->y, c->x, &count);
		if (!settle(lib, c, failed))
			c->n = content(lib, c->handle, c->x, count);
		return;
	case GK_WRITE:
		write_at(lib, c, buf);
		return;
	case GK_TRUNCATE:
		NEED(ftruncate);
		failed = CALL(int, ftruncate, c->handle, c->x);
		break;
	case GK_ALLOCATE:
		NEED(fallocate);
		failed = CALL(int, fallocate, c->handle, 0, c->x, c->y);
		break;
	case GK_ALLOCATED:
		NEED(fsize_physical);
		failed = CALL(int, fsize_physical, c->handle, &size);
		c->n = size;
		break;
	case GK_UNIT:
		NEED(get_au_size);
		failed = CALL(int, get_au_size, c->handle, &size);
		c->n = size;
		break;
	case GK_FSTAT:
		NEED(fstat);
		if ((c->flags & GK_FRESH) && refresh(lib, c))
			return;
		memset(c->data, 0, 256);
		failed = CALL(int, fstat, c->handle, c->data);
		c->size = STAT_SIZE;
		break;
	}
	settle(lib, c, failed);
}

void gk_dss_carry_out(const struct gk_dss *lib, struct gk_dss_call *c, int op, void *buf)
{
	c->failed = c->code = 0;
	c->missing = NULL;
	c->n = c->size = 0;
	switch (op) {
	case GK_CLOSE:
	case GK_READ:
	case GK_WRITE:
	case GK_TRUNCATE:
	case GK_ALLOCATE:
	case GK_ALLOCATED:
	case GK_UNIT:
	case GK_FSTAT:
		by_handle(lib, c, op, buf);
		return;
	}
	by_name(lib, c, op);
}

int64_t gk_dss_read(const struct gk_dss *lib, struct gk_dss_call *c, int32_t handle, void *buf, int32_t size, int64_t at)
{
	int count = 0;
	c->handle = handle;
	c->failed = c->code = 0;
	c->missing = NULL;
	c->n = c->size = 0;
	if (lacks(c, lib->pread, "dss_pread") || settle(lib, c, CALL(int, pread, handle, buf, size, at, &count)))
		return -1;
	return content(lib, handle, at, count);
}

// Logging. Each line becomes one message on a socket: log, level, line number and three
// NUL-terminated strings. Sending never blocks the library's threads, so a line is dropped if the
// socket is full. The descriptor is global, like the callback.
static int log_socket = -1;

struct log_head {
	int32_t log, level, line;
};

static size_t put_text(char *to, size_t room, const char *text)
{
	size_t n = text == NULL ? 0 : strnlen(text, room - 1);
	memcpy(to, text == NULL ? "" : text, n);
	to[n] = 0;
	return n + 1;
}

static void log_line(int log, int level, const char *file, unsigned line, const char *module, const char *format, ...)
{
	int saved = errno, fd = __atomic_load_n(&log_socket, __ATOMIC_ACQUIRE);
	char message[2048];
	struct log_head head = {log, level, (int32_t)line};
	if (fd < 0)
		return;
	memcpy(message, &head, sizeof head);
	size_t n = sizeof head;
	n += put_text(message + n, 256, file);
	n += put_text(message + n, 64, module);
	va_list args;
	va_start(args, format);
	vsnprintf(message + n, sizeof message - n, format, args);
	va_end(args);
	n += strnlen(message + n, sizeof message - n - 1) + 1;
	send(fd, message, n, MSG_DONTWAIT | MSG_NOSIGNAL);
	errno = saved;
}

// leaving is called just before the library terminates the process.
static void leaving(int code)
{
	log_line(0, 0, "", 0, "gausskit", "the library ends the process with status %d: its server is gone or a volume failed", code);
}

int gk_dss_setup(const struct gk_dss *lib, struct gk_dss_call *c, const char *server, int timeout, char *log_home,
		 uint32_t log_level, int log_fd)
{
	__atomic_store_n(&log_socket, log_fd, __ATOMIC_RELEASE);
	c->failed = c->code = 0;
	if (CALL(int, set_svr_path, server) != 0 || CALL(int, set_conn_timeout, timeout) != 0) {
		settle(lib, c, 1);
		return -1;
	}
	if (lib->register_exit_callback != NULL)
		CALL(void, register_exit_callback, leaving);
	if (log_fd >= 0 && lib->register_log_callback != NULL)
		CALL(void, register_log_callback, log_line, log_level);
	if (log_home == NULL || *log_home == 0)
		return 0;
	if (lacks(c, lib->init_logger, "dss_init_logger"))
		return -1;
	if (CALL(int, init_logger, log_home, log_level, 10, 64ULL << 20) != 0) {
		settle(lib, c, 1);
		return -1;
	}
	return 0;
}

int gk_dss_version(const struct gk_dss *lib, char *text)
{
	memset(text, 0, 512);
	if (lib->show_version != NULL)
		CALL(void, show_version, text);
	return lib->get_lib_version == NULL ? 0 : CALL(int, get_lib_version);
}

static int claimed;

int gk_dss_claim(void) { return __atomic_exchange_n(&claimed, 1, __ATOMIC_ACQ_REL); }

void gk_dss_unclaim(void)
{
	__atomic_store_n(&log_socket, -1, __ATOMIC_RELEASE);
	__atomic_store_n(&claimed, 0, __ATOMIC_RELEASE);
}
