// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// A stand-in for libdssapi, with the same symbols and quirks. Connections and errors are per
// thread. When the last connected thread exits, all handles are closed. A call that finds the
// server dead continues as if it had a response, and reports success if the response has no body;
// the thread's next call terminates the process. A process works with only one run of a server, and
// crashes if two threads open the first connection concurrently. Reads must be aligned to 512
// bytes. A negative offset is accepted and causes damage. A file with a map of its written pages
// reads as zeros wherever the map says so, even if the map is wrong.
//
// With STUB_OLD defined it imitates the releases up to 7.0.0-RC2: dss_fallocate is missing, and the
// call that finds the server dead terminates the process.

#define _GNU_SOURCE
#include "stub.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define API __attribute__((visibility("default")))

enum { HANDLE_BASE = 0x20000000, HANDLES = 4096, BLOCK = 512 };
static const long long MAX_FILE = 8LL << 40;

// The thread's error: the code of the first error and the texts of all.
static __thread int error_code;
static __thread char error_text[2048];

static void set_error(int code, const char *format, ...)
{
	char line[1200];
	va_list args;
	va_start(args, format);
	vsnprintf(line, sizeof line, format, args);
	va_end(args);
	if (error_code == 0) {
		error_code = code;
		snprintf(error_text, sizeof error_text, "%s", line);
		return;
	}
	size_t used = strlen(error_text);
	snprintf(error_text + used, sizeof error_text - used, "\nERR-%05d, %s", code, line);
}

API void dss_get_error(int *code, const char **text)
{
	*code = error_code;
	*text = error_text;
}

static int invalid(const char *what)
{
	set_error(2400, "Invalid DSS parameter: %s", what);
	return -1;
}

typedef void (*log_output)(int, int, const char *, unsigned, const char *, const char *, ...);
typedef void (*exit_output)(int);

static log_output log_callback;
static unsigned log_mask;
static exit_output exit_callback;

#define RUN_LOG(level, mask, ...)                                                                     \
	do {                                                                                          \
		if (log_callback != NULL && (log_mask & (mask)))                                      \
			log_callback(0, level, __FILE__, __LINE__, "", __VA_ARGS__);            \
	} while (0)

API void dss_register_log_callback(log_output callback, unsigned level)
{
	log_callback = callback;
	log_mask = level;
}

API void dss_set_log_level(unsigned level) { log_mask = level; }
API void dss_register_exit_callback(exit_output callback) { exit_callback = callback; }

static void leave(void)
{
	RUN_LOG(0, 1, "[DSS API] ABORT INFO : dss server stoped, application need restart.");
	if (exit_callback != NULL)
		exit_callback(1);
	_exit(1);
}

// Process-wide state: settings, the server's run, the metadata and the handles.
static char server_url[300] = "UDS:/tmp/.dss_unix_d_socket";
static int connect_timeout = 30000;

struct handle {
	int used, flags;
	uint32_t node, life;
	long long offset;
	uint64_t known; // the length that the server last reported, which a standby relies on
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int server_pid, connected, standby;
static int no_table; // the table of open files was freed; see attach
static const struct meta *meta;
static struct handle handles[HANDLES];
static char volume_path[600];

struct conn {
	int socket, volume, closed;
};

static __thread struct conn *mine;
static pthread_key_t key;
static pthread_once_t once = PTHREAD_ONCE_INIT;

static void disconnect(void *p)
{
	struct conn *c = p;
	close(c->socket);
	if (c->volume >= 0)
		close(c->volume);
	free(c);
	mine = NULL;
	pthread_mutex_lock(&lock);
	if (--connected == 0) {
		no_table = 0;
		memset(handles, 0, sizeof handles);
		munmap((void *)meta, sizeof *meta);
		meta = NULL;
	}
	pthread_mutex_unlock(&lock);
}

static void make_key(void)
{
	pthread_key_create(&key, disconnect);
	signal(SIGPIPE, SIG_IGN);
}

static int receive(int fd, void *p, size_t size, int timeout)
{
	for (size_t n = 0; n < size;) {
		struct pollfd f = {fd, POLLIN, 0};
		int ready = poll(&f, 1, timeout);
		if (ready == 0)
			return -2;
		ssize_t got = ready < 0 ? -1 : recv(fd, (char *)p + n, size - n, 0);
		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			return -1;
		n += got;
	}
	return 0;
}

static int say_unreachable(int number)
{
	set_error(2418, "Failed to connect dss server, errcode: %d, errmsg: %s.", number, strerror(number));
	return -1;
}

static int hello(int fd, struct answer *a)
{
	static __thread struct request r;
	memset(&r, 0, sizeof r);
	r.op = OP_HELLO;
	if (send(fd, &r, sizeof r, MSG_NOSIGNAL) != (ssize_t)sizeof r || receive(fd, a, sizeof *a, connect_timeout)) {
		set_error(305, "connect wait for server response timeout");
		return say_unreachable(0);
	}
	return 0;
}

// attach records which run of the server this process uses. A thread that finds nothing attached
// and then waits for another thread to attach frees that thread's table of open files (dss_init,
// dss_init_err_proc).
static int attach(const struct answer *a, int first)
{
	if (server_pid != 0 && server_pid != a->pid) {
		set_error(2421, "DSS server has reboot or close, dss client need reboot or close.");
		return -1;
	}
	no_table |= first && meta != NULL;
	if (meta == NULL) {
		usleep(20000); // it reads the configuration first
		char path[600];
		snprintf(path, sizeof path, "%.500s/meta", a->text);
		int fd = open(path, O_RDONLY | O_CLOEXEC);
		void *p = fd < 0 ? MAP_FAILED : mmap(NULL, sizeof *meta, PROT_READ, MAP_SHARED, fd, 0);
		if (fd >= 0)
			close(fd);
		if (p == MAP_FAILED) {
			set_error(2371, "Failed to attach the shared memory of the server");
			return -1;
		}
		meta = p;
		snprintf(volume_path, sizeof volume_path, "%.500s/volume", a->text);
	}
	server_pid = a->pid;
	standby = a->count;
	connected++;
	return 0;
}

static int connect_thread(void)
{
	if (strncmp(server_url, "UDS:", 4) != 0) {
		set_error(2411, "Invalid unix domain socket url:%s, length %zu.", server_url, strlen(server_url));
		return say_unreachable(0);
	}
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	snprintf(address.sun_path, sizeof address.sun_path, "%.107s", server_url + 4);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof address)) {
		int number = errno;
		if (fd >= 0)
			close(fd);
		return say_unreachable(number);
	}
	struct answer a;
	if (hello(fd, &a)) {
		close(fd);
		return -1;
	}
	int first = __atomic_load_n(&meta, __ATOMIC_ACQUIRE) == NULL;
	pthread_mutex_lock(&lock);
	int failed = attach(&a, first);
	pthread_mutex_unlock(&lock);
	if (failed) {
		close(fd);
		return -1;
	}
	struct conn *c = calloc(1, sizeof *c);
	c->socket = fd;
	c->volume = -1;
	mine = c;
	pthread_setspecific(key, c);
	RUN_LOG(2, 4, "connected to server %d", a.pid);
	return 0;
}

// enter is called first by every function that needs the server's data.
static int enter(void)
{
	error_code = 0;
	error_text[0] = 0;
	pthread_once(&once, make_key);
	if (mine == NULL)
		return connect_thread();
	if (mine->closed)
		leave();
	return 0;
}

static const char *const verbs[] = {
	[OP_STATUS] = "get inst status", [OP_MKDIR] = "make dir", [OP_CREATE] = "create file", [OP_RMDIR] = "remove dir",
	[OP_LIST] = "open dir", [OP_OPEN] = "open file", [OP_EXTEND] = "extend file", [OP_TRUNCATE] = "truncate file",
	[OP_ALLOCATE] = "fallocate", [OP_RENAME] = "rename file", [OP_REMOVE] = "remove file", [OP_COPY] = "copy file",
	[OP_STAT] = "get ftid by path", [OP_LSTAT] = "get ftid by path", [OP_SYMLINK] = "symlink", [OP_READLINK] = "readlink",
	[OP_UNLINK] = "unlink", [OP_GETCFG] = "getcfg", [OP_SETCFG] = "setcfg", [OP_SET_MAIN] = "set main inst",
	[OP_GRAB_OFF] = "disable grab lock", [OP_GRAB_ON] = "enable grab lock", [OP_REOPEN] = "reopen volume",
	[OP_WRITTEN] = "update written size", [OP_CLOSE] = "close file", [OP_REFRESH] = "refresh file",
};

// lost handles a request whose server has exited. After ten attempts, the request itself is parsed
// as the response, which succeeds if the response has no body.
static int lost(const struct request *r)
{
	mine->closed = 1;
	if (r->op != OP_REFRESH) // this error is not always reported first
		set_error(304, "uds connection is closed");
	for (int i = 0; i < 9; i++)
		set_error(319, "Send packet has no more space to put data, buff size: 2136, head size: 92, put size: 92");
#ifdef STUB_OLD
	leave();
#endif
	switch (r->op) {
	case OP_OPEN:
	case OP_LIST:
		set_error(101, "Current text buffer is 152, longer than the maximum 92");
		return -1;
	case OP_READLINK:
		set_error(2281, "The path %s is not a soft link.", r->a);
		return -1;
	case OP_STATUS:
	case OP_GETCFG:
	case OP_STAT:
	case OP_LSTAT:
		set_error(101, "Current text buffer is 56643805, longer than the maximum 50324507");
		break;
	default:
		return 0;
	}
	set_error(2403, "DSS client exec cmd '%s' failed, reason get result connect error.", verbs[r->op]);
	return -1;
}

// ask sends a request and waits for the response, without a timeout.
static int ask(struct request *r, struct answer *a)
{
	if (mine->closed) // closed by an earlier request of the same call
		return lost(r);
	if (send(mine->socket, r, sizeof *r, MSG_NOSIGNAL) != (ssize_t)sizeof *r || receive(mine->socket, a, sizeof *a, -1))
		return lost(r);
	if (!a->failed)
		return 0;
	if (a->code != 0)
		set_error(a->code, "%s", a->text);
	return -1;
}

static int call(enum op op, const char *one, const char *two, struct answer *a)
{
	struct request r = {.op = op};
	snprintf(r.a, sizeof r.a, "%s", one);
	snprintf(r.b, sizeof r.b, "%s", two);
	return ask(&r, a);
}

static int path_call(enum op op, const char *one, const char *two)
{
	struct answer a;
	if (enter())
		return -1;
	if (one == NULL || two == NULL)
		return invalid("path");
	return call(op, one, two, &a);
}

static int copy_text(char *buf, int size, const char *text, const char *problem)
{
	if ((size_t)size <= strlen(text))
		return invalid(problem);
	memcpy(buf, text, strlen(text) + 1);
	return 0;
}

// Connection and process.

API int dss_set_svr_path(const char *url)
{
	if (url == NULL)
		return invalid("conn path");
	if (*url == 0) {
		set_error(2193, "Path  decode error , conn path is empty");
		return -1;
	}
	snprintf(server_url, sizeof server_url, "%s", url);
	return 0;
}

API int dss_set_conn_timeout(int ms)
{
	if (ms < 0 && ms != -1)
		return invalid("invalid timeout when set connection timeout");
	connect_timeout = ms;
	return 0;
}

API void dss_set_default_conn_timeout(int ms) { connect_timeout = ms <= 0 ? -1 : ms; }

API int dss_set_conn_opts(int option, void *value)
{
	(void)value;
	return option == 0 ? 0 : invalid("invalid key when set connection options");
}

API int dss_get_lib_version(void) { return 5; }

API void dss_show_version(char *buf)
{
	memset(buf, 0, 256);
	snprintf(buf, 256, "libdss.so (stand-in of gausskit)");
}

API int dss_init_logger(char *home, unsigned level, unsigned backups, unsigned long long size)
{
	(void)level, (void)backups, (void)size;
	return home == NULL ? invalid("log_home") : 0;
}

API void dss_refresh_logger(char *field, unsigned long long *value) { (void)field, (void)value; }

// Directories.

struct dir {
	uint32_t count, at;
	struct stub_dirent entries[];
};

API int dss_dmake(const char *path) { return path_call(OP_MKDIR, path, ""); }
API int dss_dremove(const char *path) { return path_call(OP_RMDIR, path, ""); }

API void *dss_dopen(const char *path)
{
	if (enter())
		return NULL;
	struct request r = {.op = OP_LIST};
	struct answer a;
	struct dir *d = calloc(1, sizeof *d);
	snprintf(r.a, sizeof r.a, "%s", path);
	do {
		if (ask(&r, &a)) {
			free(d);
			return NULL;
		}
		d = realloc(d, sizeof *d + (d->count + a.count) * sizeof *d->entries);
		memcpy(d->entries + d->count, a.u.entries, a.count * sizeof *d->entries);
		d->count += a.count;
		r.x = a.node;
	} while (a.node < NODES);
	return d;
}

API int dss_dread(void *dir, struct stub_dirent *item, struct stub_dirent **result)
{
	struct dir *d = dir;
	if (item == NULL || result == NULL)
		return invalid("dss_dir_item_t");
	*result = NULL;
	if (d != NULL && d->at < d->count) {
		*item = d->entries[d->at++];
		*result = item;
	}
	return 0;
}

API int dss_dclose(void *dir)
{
	free(dir);
	return 0;
}

// Files.

API int dss_fcreate(const char *path, int flag)
{
	struct answer a;
	struct request r = {.op = OP_CREATE, .x = flag & (1 << 31)};
	if (enter())
		return -1;
	if (path == NULL)
		return invalid("path");
	snprintf(r.a, sizeof r.a, "%s", path);
	return ask(&r, &a);
}

API int dss_fremove(const char *path) { return path_call(OP_REMOVE, path, ""); }
API int dss_frename(const char *from, const char *to) { return path_call(OP_RENAME, from, to); }

API int dss_fcopy(const char *from, const char *to)
{
	if (enter())
		return -1;
	if (from[0] != '+' || to[0] != '+')
		return -1; // without setting an error, like the real library
	struct answer a;
	return call(OP_COPY, from, to, &a);
}

API int dss_fopen(const char *path, int flags, int *handle)
{
	struct answer a;
	*handle = -1;
	if (enter() || call(OP_OPEN, path, "", &a))
		return -1;
	if (no_table)
		raise(SIGSEGV);
	pthread_mutex_lock(&lock);
	for (int i = 0; i < HANDLES && *handle < 0; i++) {
		if (handles[i].used)
			continue;
		handles[i] = (struct handle){1, flags, a.node, a.life, 0, a.u.stat.written};
		*handle = HANDLE_BASE + i;
	}
	pthread_mutex_unlock(&lock);
	return *handle < 0 ? invalid("too many open files") : 0;
}

// get returns a copy of the open handle with a number.
static int get(int number, struct handle *h)
{
	if (number < HANDLE_BASE || number >= HANDLE_BASE + HANDLES)
		return invalid("value of handle must be a positive integer and less than max_open_file.");
	pthread_mutex_lock(&lock);
	*h = handles[number - HANDLE_BASE];
	pthread_mutex_unlock(&lock);
	return h->used ? 0 : -1; // a closed handle sets no error
}

static int by_handle(const struct handle *h, enum op op, long long x, long long y)
{
	struct request r = {.op = op, .node = h->node, .life = h->life, .x = x, .y = y};
	struct answer a;
	return ask(&r, &a);
}

// refresh fetches the file's current metadata from the server.
static int refresh(int number, struct handle *h)
{
	struct request r = {.op = OP_REFRESH, .node = h->node, .life = h->life};
	struct answer a = {0};
	if (ask(&r, &a))
		return -1;
	if (!mine->closed)
		h->known = a.u.stat.written;
	pthread_mutex_lock(&lock);
	handles[number - HANDLE_BASE].known = h->known;
	pthread_mutex_unlock(&lock);
	return 0;
}

API int dss_fclose(int number)
{
	struct handle h;
	if (enter() || get(number, &h) || by_handle(&h, OP_CLOSE, 0, 0))
		return -1;
	pthread_mutex_lock(&lock);
	handles[number - HANDLE_BASE].used = 0;
	pthread_mutex_unlock(&lock);
	return 0;
}

// view is a consistent snapshot of the node fields that a reader needs.
struct view {
	uint64_t written;
	uint32_t aus, first, mapped;
	struct stub_stat stat;
};

static int look(const struct handle *h, struct view *v)
{
	const struct node *n = &meta->nodes[h->node];
	for (;;) {
		uint32_t seq = __atomic_load_n(&n->seq, __ATOMIC_SEQ_CST);
		if (!n->used || n->life != h->life)
			return -1;
		v->written = n->written;
		v->aus = n->aus;
		v->first = n->first_au;
		v->mapped = n->mapped;
		v->stat = (struct stub_stat){(uint64_t)n->aus * AU_SIZE, n->written, n->create, n->update, "", n->type};
		memcpy(v->stat.name, n->name, NAME_SIZE);
		if ((seq & 1) == 0 && __atomic_load_n(&n->seq, __ATOMIC_SEQ_CST) == seq)
			break;
		sched_yield();
	}
	if (standby && h->known < v->written)
		v->written = v->stat.written = h->known;
	return 0;
}

// on_volume maps a file offset to an offset in the volume.
static off_t on_volume(const struct view *v, long long offset)
{
	uint32_t au = v->first;
	for (long long i = offset / AU_SIZE; i > 0; i--)
		au = __atomic_load_n(&meta->next[au], __ATOMIC_SEQ_CST) % AUS;
	return (off_t)au * AU_SIZE + offset % AU_SIZE;
}

static int volume_fd(void)
{
	if (mine->volume < 0)
		mine->volume = open(volume_path, O_RDWR | O_CLOEXEC | (getenv("DSSSTUB_DIRECT") != NULL ? O_DIRECT : 0));
	return mine->volume;
}

static int access_mode(const struct handle *h, int refused, const char *what)
{
	if ((h->flags & O_ACCMODE) != refused)
		return 0;
	set_error(2181, "Insufficient permission to %s file, while the permission is %d.", what, refused == O_WRONLY ? 2 : 1);
	return -1;
}

static int bad_read(int reason)
{
	set_error(2070, "Read volume '%s' failed, volume id 0, reason %d", volume_path, reason);
	return -1;
}

// blank zeroes the pages that the map marks as never written. It advances in page-sized steps from
// the start of the read, not from a page boundary.
static void blank(char *buf, long long n, off_t at)
{
	const uint8_t *map = meta->blank[at / AU_SIZE];
	for (long long page = at % AU_SIZE / PAGE, done = 0; done < n; page++, done += PAGE)
		if (page < AU_SIZE / PAGE && map[page])
			memset(buf + done, 0, n - done < PAGE ? n - done : PAGE);
}

API int dss_pread(int number, void *buf, int size, long long offset, int *got)
{
	struct handle h;
	struct view v;
	if (enter() || get(number, &h))
		return -1;
	if (got == NULL)
		return invalid("read _size is NULL");
	if (access_mode(&h, O_WRONLY, "pread"))
		return -1;
	if (offset < 0)
		return 0; // does nothing and reports success
	*got = 0;
	if (size < 0)
		return invalid("size must be a positive integer");
	if (size % BLOCK != 0 || offset % BLOCK != 0)
		return bad_read(EINVAL);
	if (look(&h, &v))
		return -1;
	if ((uint64_t)(offset + size) > v.written && (refresh(number, &h) || look(&h, &v)))
		return -1; // the file may have grown
	while (size > 0 && (uint64_t)offset < v.written) {
		long long n = AU_SIZE - offset % AU_SIZE;
		n = n < size ? n : size;
		ssize_t r = pread(volume_fd(), buf, n, on_volume(&v, offset));
		if (r != n)
			return bad_read(r < 0 ? errno : EIO);
		if (v.mapped)
			blank(buf, n, on_volume(&v, offset));
		if ((uint64_t)(offset + n) > v.written) {
			// Whole blocks are returned, including any data after the end of the file.
			long long left = v.written - offset;
			n = (left + BLOCK - 1) / BLOCK * BLOCK;
			memset((char *)buf + left, 0xa5, n - left);
		}
		*got += n;
		buf = (char *)buf + n;
		offset += n;
		size -= n;
	}
	return 0;
}

// put writes aligned data directly from the buffer and other data through a copy, where the real
// library uses a second descriptor.
static int put(const char *buf, long long n, off_t at)
{
	if (getenv("DSSSTUB_DIRECT") == NULL || ((uintptr_t)buf | n | at) % BLOCK == 0)
		return pwrite(mine->volume, buf, n, at) == n ? 0 : -1;
	off_t from = at / BLOCK * BLOCK, to = (at + n + BLOCK - 1) / BLOCK * BLOCK;
	char *copy = aligned_alloc(BLOCK, to - from);
	int failed = pread(mine->volume, copy, to - from, from) != to - from;
	memcpy(copy + (at - from), buf, n);
	failed = failed || pwrite(mine->volume, copy, to - from, from) != to - from;
	free(copy);
	return failed ? -1 : 0;
}

API int dss_pwrite(int number, const void *buf, int size, long long offset)
{
	struct handle h;
	struct view v;
	if (enter() || get(number, &h))
		return -1;
	if (size < 0)
		return invalid("size must be a positive integer");
	if (offset > MAX_FILE)
		return invalid("offset must less than DSS_MAX_FILE_SIZE");
	if (access_mode(&h, O_RDONLY, "pwrite"))
		return -1;
	if (offset < 0)
		offset += 4LL << 30; // the write lands far beyond the first unit
	if (look(&h, &v))
		return -1;
	// Space is requested until it is granted, which is forever without a server.
	while ((uint64_t)(offset + size) > (uint64_t)v.aus * AU_SIZE)
		if (by_handle(&h, OP_EXTEND, offset + size, 0) || look(&h, &v))
			return -1;
	if (volume_fd() < 0)
		return bad_read(errno);
	long long from = offset, all = size;
	while (size > 0) {
		long long n = AU_SIZE - offset % AU_SIZE;
		n = n < size ? n : size;
		if (put(buf, n, on_volume(&v, offset))) {
			set_error(2080, "Write volume '%s' failed, volume id 0, reason %d", volume_path, errno);
			return -1;
		}
		buf = (const char *)buf + n;
		offset += n;
		size -= n;
	}
	// The map is updated only when the file grows. Pages in an earlier gap stay blank even after
	// they are written.
	if ((uint64_t)offset <= v.written)
		return 0;
	return by_handle(&h, OP_WRITTEN, from, all) || (standby && refresh(number, &h)) ? -1 : 0;
}

// A database calls this after writing directly to the volume. It marks all new pages as written.
API int dss_aio_post_pwrite(void *iocb, int number, size_t size, long long offset)
{
	struct handle h;
	struct view v;
	(void)iocb;
	if (enter() || get(number, &h) || look(&h, &v))
		return -1;
	int news = (uint64_t)(offset + size) > v.written;
	for (long long at = offset / PAGE * PAGE; v.mapped && !news && at < (long long)(offset + size); at += PAGE) {
		off_t there = on_volume(&v, at);
		news = meta->blank[there / AU_SIZE][there % AU_SIZE / PAGE];
	}
	if (news)
		by_handle(&h, OP_WRITTEN, offset, size);
	return 0; // regardless of the result
}

static void move(int number, long long offset)
{
	pthread_mutex_lock(&lock);
	handles[number - HANDLE_BASE].offset = offset;
	pthread_mutex_unlock(&lock);
}

API int dss_fread(int number, void *buf, int size, int *got)
{
	struct handle h;
	if (enter() || get(number, &h) || dss_pread(number, buf, size, h.offset, got))
		return -1;
	move(number, h.offset + *got);
	return 0;
}

API int dss_fwrite(int number, const void *buf, int size)
{
	struct handle h;
	if (enter() || get(number, &h) || dss_pwrite(number, buf, size, h.offset))
		return -1;
	move(number, h.offset + size);
	return 0;
}

API int dss_append(int number, const void *buf, int size)
{
	(void)number, (void)buf, (void)size;
	return enter(), -1;
}

API long long dss_fseek(int number, long long offset, int origin)
{
	struct handle h;
	struct view v;
	if (enter() || get(number, &h) || look(&h, &v) || origin < 0 || origin > 3 || (origin >= 2 && offset > 0))
		return -1;
	long long base = origin == 0 ? 0 : origin == 1 ? h.offset : (long long)v.written;
	if (base + offset < 0) {
		set_error(2130, "Failed to seek file, vgid:0, fid:%u, offset:%lld, file size:%llu", h.node, offset, v.stat.size);
		return -1;
	}
	move(number, base + offset);
	return base + offset;
}

API int dss_ftruncate(int number, long long length)
{
	struct handle h;
	if (enter() || get(number, &h))
		return -1;
	return length < 0 ? invalid("length must be a positive integer") : by_handle(&h, OP_TRUNCATE, length, 0);
}

#ifndef STUB_OLD
API int dss_fallocate(int number, int mode, long long offset, long long length)
{
	struct handle h;
	if (enter() || get(number, &h))
		return -1;
	if (mode != 0) {
		set_error(2416, "Invalid fallocate mode id : %d.", mode);
		return -1;
	}
	return by_handle(&h, OP_ALLOCATE, offset, length);
}
#endif

API int dss_fstat(int number, struct stub_stat *s)
{
	struct handle h;
	struct view v;
	if (enter() || get(number, &h) || look(&h, &v))
		return -1;
	*s = v.stat;
	return 0;
}

API int dss_fsize_physical(int number, long long *size)
{
	struct view v;
	struct handle h;
	if (enter() || get(number, &h) || refresh(number, &h) || look(&h, &v))
		return -1;
	*size = v.stat.size;
	return 0;
}

static int stat_call(enum op op, const char *path, struct stub_stat *s)
{
	struct answer a;
	if (enter())
		return -1;
	if (s == NULL)
		return invalid("dss_stat_info_t");
	if (call(op, path, "", &a))
		return -1;
	*s = a.u.stat;
	return 0;
}

API int dss_stat(const char *path, struct stub_stat *s) { return stat_call(OP_STAT, path, s); }
API int dss_lstat(const char *path, struct stub_stat *s) { return stat_call(OP_LSTAT, path, s); }

API void dss_fsize_maxwr(const char *path, long long *size)
{
	struct stub_stat s;
	*size = dss_stat(path, &s) ? LLONG_MAX : (long long)s.written;
}

API int dss_get_fname(int number, char *buf, int size)
{
	struct handle h;
	struct view v;
	if (get(number, &h) || look(&h, &v))
		return -1;
	snprintf(buf, size, "%s", v.stat.name);
	return 0;
}

API int dss_get_au_size(int number, long long *size)
{
	struct handle h;
	if (enter() || get(number, &h))
		return -1;
	*size = AU_SIZE;
	return 0;
}

API int dss_check_size(int size)
{
	if (size % AU_SIZE == 0)
		return 0;
	set_error(2407, "Failed to specify size %d which is not  aligned with DSS allocate-unit size %d", size, AU_SIZE);
	return -1;
}

API int dss_align_size(int size) { return (size + AU_SIZE - 1) / AU_SIZE * AU_SIZE; }

// Functions that no program should call abort, so that a test detects their use.
API int dss_compare_size_equal(const char *group, long long *size) { (void)group, (void)size; abort(); }
API int dss_get_addr(void) { abort(); }
API int dss_aio_prep_pread(void) { abort(); }
API int dss_aio_prep_pwrite(void) { abort(); }

// Links.

API int dss_symlink(const char *target, const char *path) { return path_call(OP_SYMLINK, target, path); }
API int dss_unlink(const char *path) { return path_call(OP_UNLINK, path, ""); }

API int dss_readlink(const char *path, char *buf, int size)
{
	struct answer a;
	if (enter() || call(OP_READLINK, path, "", &a) || copy_text(buf, size, a.text, "value of str_len is not large enough."))
		return -1;
	return strlen(buf);
}

// Instance and configuration.

API int dss_get_inst_status(struct stub_status *s)
{
	struct answer a;
	if (enter() || call(OP_STATUS, "", "", &a))
		return -1;
	*s = a.u.status;
	return 0;
}

API int dss_is_maintain(unsigned *maintain)
{
	struct stub_status s;
	if (dss_get_inst_status(&s))
		return -1;
	*maintain = s.maintain;
	return 0;
}

API int dss_set_main_inst(void) { return path_call(OP_SET_MAIN, "", ""); }
API int dss_disable_grab_lock(void) { return path_call(OP_GRAB_OFF, "", ""); }
API int dss_enable_grab_lock(void) { return path_call(OP_GRAB_ON, "", ""); }
API int dss_reopen_vg_handle(const char *group) { return path_call(OP_REOPEN, group, ""); }

API int dss_getcfg(const char *name, char *buf, int size)
{
	struct answer a;
	if (enter())
		return -1;
	if (name == NULL)
		return invalid("invalid name when get cfg");
	if (call(OP_GETCFG, name, "", &a))
		return -1;
	return copy_text(buf, size, a.text, "value of str_len is not large enough when getcfg.");
}

API int dss_setcfg(const char *name, const char *value, const char *scope)
{
	(void)scope;
	return path_call(OP_SETCFG, name, value);
}

API int dss_get_time_stat(void *items, int count)
{
	if (count < 11) {
		set_error(2400, "buffer size %d is smaller than required event count 11", count);
		return -1;
	}
	unsigned long long (*rows)[3] = items;
	for (int i = 0; i < 11; i++)
		rows[i][0] = 20 * i, rows[i][1] = 10 * i, rows[i][2] = 2 * i;
	return 0;
}
