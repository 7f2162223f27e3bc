// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// A stand-in for dssserver: dssstub [-s] [-p] [-t] DIR GROUP...
//
// It listens on DIR/.dss_unix_d_socket and stores the volume groups in DIR/meta and DIR/volume, so
// kill -9 loses no acknowledged change. With -s it acts as a standby, whose errors look like those
// forwarded from a master. With -p it exits when its standard input closes, and therefore with its
// parent. With -t the volume has only 16 allocation units. It prints "DSS SERVER STARTED." when it
// is ready. Suspend it (SIGSTOP) to test unanswered requests.

#define _GNU_SOURCE
#include "stub.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

static struct meta *meta;
static int volume, standby;
static char log_level[32] = "519", dir[512];

static int fail(struct answer *a, int code, const char *format, ...)
{
	va_list args;
	va_start(args, format);
	vsnprintf(a->text, sizeof a->text, format, args);
	va_end(args);
	a->failed = 1;
	a->code = code;
	return -1;
}

static void begin(struct node *n) { __atomic_store_n(&n->seq, n->seq + 1, __ATOMIC_SEQ_CST); }
static void end(struct node *n) { __atomic_store_n(&n->seq, n->seq + 1, __ATOMIC_SEQ_CST); }

static uint32_t find(uint32_t parent, const char *name)
{
	for (uint32_t i = 1; i < NODES; i++) {
		struct node *n = &meta->nodes[i];
		if (n->used && n->parent == parent && strcmp(n->name, name) == 0)
			return i;
	}
	return 0;
}

static uint32_t make(uint32_t parent, const char *name, enum node_type type, const char *target)
{
	for (uint32_t i = 1; i < NODES; i++) {
		struct node *n = &meta->nodes[i];
		if (n->used)
			continue;
		begin(n);
		n->used = 1;
		n->type = type;
		n->parent = parent;
		n->life++;
		n->aus = 0;
		n->mapped = 0;
		n->written = 0;
		n->create = n->update = time(NULL);
		snprintf(n->name, sizeof n->name, "%s", name);
		snprintf(n->target, sizeof n->target, "%s", target);
		end(n);
		return i;
	}
	return 0;
}

// used fills a unit with data that imitates the remains of another file.
static int used(uint32_t au)
{
	static char old[AU_SIZE];
	memset(old, 0xee, sizeof old);
	memset(meta->blank[au], 1, sizeof meta->blank[au]);
	return pwrite(volume, old, sizeof old, (off_t)au * AU_SIZE) == sizeof old ? 0 : -1;
}

// format creates the maps for the next units of mapped files. The real server uses one synchronous
// write per map, and blocks all clients meanwhile.
static void format(void)
{
	struct timespec pause = {3, 0};
	nanosleep(&pause, NULL);
	meta->maps = 1365;
}

// resize changes the number of a file's units, and keeps the first ones.
static int resize(struct node *n, uint64_t units)
{
	uint32_t *last = &n->first_au;
	for (uint32_t i = 0; i < n->aus && i < units; i++)
		last = &meta->next[*last];
	uint32_t au = *last;
	for (uint32_t i = units; i < n->aus; i++) {
		meta->taken[au] = 0;
		fallocate(volume, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)au * AU_SIZE, AU_SIZE);
		au = meta->next[au];
	}
	if (units <= n->aus) {
		n->aus = units;
		return 0;
	}
	uint64_t room = 0;
	for (uint32_t i = 0; i < AUS; i++)
		room += !meta->taken[i];
	if (units - n->aus > room)
		return -1;
	for (uint32_t i = 0; n->aus < units; i++) {
		if (meta->taken[i])
			continue;
		if (n->mapped && meta->maps == 0)
			format();
		if (used(i))
			return -1;
		meta->maps -= n->mapped;
		meta->taken[i] = 1;
		*last = i;
		last = &meta->next[i];
		n->aus++;
	}
	return 0;
}

static int set_size(struct answer *a, struct node *n, uint64_t size, int shrink)
{
	begin(n);
	uint64_t units = (size + AU_SIZE - 1) / AU_SIZE;
	if (shrink && units == 0 && n->aus > 0)
		units = 1; // the real server keeps the first unit
	int failed = (shrink || units > n->aus) && resize(n, units);
	if (!failed && (shrink || size > n->written)) {
		n->written = size;
		n->update = time(NULL);
	}
	end(n);
	return failed ? fail(a, 2401, "DSS no space in the vg") : 0;
}

// written records a client's write. A mapped file is tracked by page: in a new page, the bytes
// after the write are zeroed and those before it are kept.
static int written(struct answer *a, struct node *n, uint64_t offset, uint64_t end)
{
	if (end > (uint64_t)n->aus * AU_SIZE)
		return fail(a, 2400, "Invalid DSS parameter: written size");
	uint32_t au = n->first_au;
	for (uint64_t at = 0; n->mapped && at < end; at += PAGE) {
		uint8_t *blank = &meta->blank[au][at % AU_SIZE / PAGE];
		if (at + PAGE > offset && *blank) {
			static const char zeros[PAGE];
			if (at + PAGE > end && pwrite(volume, zeros, at + PAGE - end, (off_t)au * AU_SIZE + end % AU_SIZE) < 0)
				return fail(a, 2080, "Write volume '%s/volume' failed, volume id 0, reason %d", dir, errno);
			*blank = 0;
		}
		if ((at + PAGE) % AU_SIZE == 0)
			au = meta->next[au];
	}
	return set_size(a, n, end, 0);
}

static void drop(uint32_t i)
{
	struct node *n = &meta->nodes[i];
	begin(n);
	resize(n, 0);
	n->used = 0;
	end(n);
}

// where is a resolved path: the directory, the last name, and the node, which is 0 if it does not
// exist. The directory of a volume group is 0.
struct where {
	uint32_t parent, node;
	char name[PATH_SIZE];
};

static int walk(struct answer *a, const char *path, int follow, struct where *w, int depth);

static int step(struct answer *a, const char *path, size_t upto, int follow, struct where *w, int depth)
{
	w->node = find(w->parent, w->name);
	struct node *n = &meta->nodes[w->node];
	if (w->node == 0 || !follow || n->type != TYPE_LINK)
		return 0;
	if (depth > 8)
		return fail(a, 2190, "The file %s of %.*s does not exist", w->name, (int)upto, path);
	char target[PATH_SIZE];
	memcpy(target, n->target, sizeof target);
	return walk(a, target, 1, w, depth + 1);
}

static int walk(struct answer *a, const char *path, int follow, struct where *w, int depth)
{
	size_t length = strlen(path);
	if (length == 0)
		return fail(a, 2240, "Not a complete absolute path name( )");
	if (path[0] != '+' || length >= PATH_SIZE)
		return fail(a, 2193, "Path %.*s decode error , path should start with +", (int)(1 + strcspn(path + 1, "/")), path);
	size_t at = 1;
	w->node = w->parent = 0;
	for (int level = 0;; level++) {
		size_t n = strcspn(path + at, "/");
		int last = path[at + n] == 0 || path[at + n + 1] == 0;
		snprintf(w->name, sizeof w->name, "%.*s", (int)n, path + at);
		if (n == 0 || strspn(w->name, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_.") != n)
			return fail(a, 2193, "Path %s decode error , name should be [0~9,a~z,A~Z,-,_,.]", w->name);
		if (n >= NAME_SIZE)
			return fail(a, 2240, "Length of dir name(%s) is too long, maximum is 64.", w->name);
		w->parent = w->node;
		if (step(a, path, at + n, follow || !last, w, depth))
			return -1;
		if (level == 0 && w->node == 0)
			return fail(a, 2040, "Failed to find volume group %s, please check vg config file.", w->name);
		if (last)
			return 0;
		if (w->node == 0 || meta->nodes[w->node].type != TYPE_DIR)
			return fail(a, 2190, "The file %s of %.*s does not exist", w->name, (int)(at + n), path);
		at += n + 1;
	}
}

// lookup finds an existing node.
static struct node *lookup(struct answer *a, const char *path, int follow, struct where *w)
{
	if (walk(a, path, follow, w, 0))
		return NULL;
	if (w->node == 0) {
		fail(a, 2190, "The file %s of %s does not exist", w->name, path);
		return NULL;
	}
	return &meta->nodes[w->node];
}

static int mismatch(struct answer *a, const char *name)
{
	return fail(a, 2192, "The type of directory link or file %s is not matched.", name);
}

static int create(struct answer *a, const char *path, enum node_type type, const char *target)
{
	struct where w;
	if (type == TYPE_DIR && strchr(path, '/') == NULL && path[0] == '+')
		return fail(a, 2240, "Not a complete absolute path name(%s)", path);
	if (walk(a, path, 0, &w, 0))
		return -1;
	if (w.node != 0)
		return fail(a, 2241, "Make dir or Create file failed, %s has already existed.", w.name);
	if (make(w.parent, w.name, type, target) == 0)
		return fail(a, 2401, "DSS no space in the vg");
	return 0;
}

static int create_file(struct request *r, struct answer *a)
{
	struct where w;
	if (create(a, r->a, TYPE_FILE, ""))
		return -1;
	if (walk(a, r->a, 1, &w, 0))
		return -1;
	meta->nodes[w.node].mapped = r->x != 0;
	return 0;
}

static void fill_stat(struct answer *a, struct node *n)
{
	struct stub_stat *s = &a->u.stat;
	s->size = n->type == TYPE_LINK ? AU_SIZE : (uint64_t)n->aus * AU_SIZE;
	s->written = n->written;
	s->create = n->create;
	s->update = n->update;
	s->type = n->type;
	memcpy(s->name, n->name, sizeof s->name);
}

static int list(struct request *r, struct answer *a)
{
	struct where w;
	struct node *n = lookup(a, r->a, 1, &w);
	if (n == NULL)
		return -1;
	if (n->type != TYPE_DIR)
		return mismatch(a, w.name);
	uint32_t i = r->x;
	for (; i < NODES && a->count < ENTRIES; i++) {
		if (i == 0 || !meta->nodes[i].used || meta->nodes[i].parent != w.node)
			continue;
		a->u.entries[a->count].type = meta->nodes[i].type;
		memcpy(a->u.entries[a->count++].name, meta->nodes[i].name, NAME_SIZE);
	}
	a->node = i; // where to continue
	return 0;
}

static int remove_dir(struct request *r, struct answer *a)
{
	struct where w;
	struct node *n = lookup(a, r->a, 0, &w);
	if (n == NULL)
		return -1;
	if (n->type != TYPE_DIR || w.parent == 0)
		return mismatch(a, w.name);
	for (uint32_t i = 1; i < NODES; i++)
		if (meta->nodes[i].used && meta->nodes[i].parent == w.node)
			return fail(a, 2231, "Failed to rm dir %s, which has sub node.", r->a);
	drop(w.node);
	return 0;
}

static int rename_file(struct request *r, struct answer *a)
{
	struct where w;
	const char *from = strrchr(r->a, '/'), *to = strrchr(r->b, '/');
	size_t group = strcspn(r->a, "/");
	if (strcspn(r->b, "/") != group || strncmp(r->a, r->b, group) != 0)
		return fail(a, 2151, "Failed to rename from vg %.*s to another vg %.*s, function not supported", (int)group - 1,
			    r->a + 1, (int)strcspn(r->b, "/") - 1, r->b + 1);
	if (from == NULL || to == NULL || from - r->a != to - r->b || strncmp(r->a, r->b, from - r->a) != 0)
		return fail(a, 2150, "Rename failed, reason can not change path.");
	if (strcmp(from, to) == 0)
		return fail(a, 2150, "Rename failed, reason src name is the same as dst.");
	struct node *n = lookup(a, r->a, 0, &w);
	if (n == NULL)
		return -1;
	if (n->type != TYPE_FILE)
		return mismatch(a, w.name);
	uint32_t old = find(w.parent, to + 1);
	if (old != 0)
		drop(old);
	begin(n);
	snprintf(n->name, sizeof n->name, "%s", to + 1);
	end(n);
	return 0;
}

static int copy(struct request *r, struct answer *a)
{
	struct where from, to;
	struct node *n = lookup(a, r->a, 1, &from);
	if (n == NULL)
		return -1;
	if (n->type != TYPE_FILE)
		return mismatch(a, from.name);
	if (create(a, r->b, TYPE_FILE, "") || walk(a, r->b, 1, &to, 0))
		return -1;
	struct node *m = &meta->nodes[to.node];
	uint64_t blocks = (n->written + 511) / 512 * 512; // it supports no smaller blocks
	if (set_size(a, m, blocks, 0)) {
		drop(to.node);
		return -1;
	}
	uint32_t x = n->first_au, y = m->first_au;
	for (uint32_t i = 0; i < m->aus; i++, x = meta->next[x], y = meta->next[y]) {
		off_t in = (off_t)x * AU_SIZE, out = (off_t)y * AU_SIZE;
		if (copy_file_range(volume, &in, volume, &out, AU_SIZE, 0) < 0)
			return fail(a, 2080, "Write volume '%s/volume' failed, volume id 0, reason %d", dir, errno);
	}
	return 0;
}

static int set_config(struct request *r, struct answer *a)
{
	static const char *const names[] = {"_LOG_LEVEL", "_LOG_MAX_FILE_SIZE", "_LOG_BACKUP_FILE_COUNT",
					    "_AUDIT_MAX_FILE_SIZE", "_AUDIT_BACKUP_FILE_COUNT", "_AUDIT_LEVEL"};
	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		if (strcmp(names[i], r->a) != 0)
			continue;
		if (i > 0)
			return 0;
		char *rest;
		long level = strtol(r->b, &rest, 10);
		if (*rest != 0 || level < 0 || level > 4087)
			return fail(a, 112, "Invalid parameter: %s", r->a);
		snprintf(log_level, sizeof log_level, "%ld", level);
		return 0;
	}
	return fail(a, 2400, "Invalid DSS parameter: invalid name when set cfg");
}

static int get_config(struct request *r, struct answer *a)
{
	if (strcmp(r->a, "_LOG_LEVEL") == 0)
		snprintf(a->text, sizeof a->text, "%s", log_level);
	else if (strcmp(r->a, "LSNR_PATH") == 0)
		snprintf(a->text, sizeof a->text, "%s", dir);
	else if (strcmp(r->a, "INST_ID") == 0)
		snprintf(a->text, sizeof a->text, "%d", standby);
	else
		return fail(a, 108, "Invalid %s: 0", r->a);
	return 0;
}

static void status(struct answer *a)
{
	struct stub_status *s = &a->u.status;
	s->instance_status = 3;
	strcpy(s->instance_text, "open");
	s->server_status = standby ? 1 : 2;
	strcpy(s->server_text, standby ? "READONLY" : "READWRITE");
	s->local = standby;
}

// by_node handles the requests that identify a file by the number from OP_OPEN.
static int by_node(struct request *r, struct answer *a)
{
	struct node *n = &meta->nodes[r->node % NODES];
	if (r->op == OP_CLOSE)
		return 0; // even if the file was removed
	if (!n->used || n->life != r->life)
		return fail(a, 2190, "The file %s of %s does not exist", n->name, n->name);
	switch (r->op) {
	case OP_EXTEND: { // allocates space without changing the length
		uint64_t units = (r->x + AU_SIZE - 1) / AU_SIZE;
		begin(n);
		int failed = units > n->aus && resize(n, units);
		end(n);
		return failed ? fail(a, 2401, "DSS no space in the vg") : 0;
	}
	case OP_WRITTEN:
		return written(a, n, r->x, r->x + r->y);
	case OP_TRUNCATE:
		return set_size(a, n, r->x, 1);
	case OP_ALLOCATE:
		return set_size(a, n, r->x + r->y, 0);
	}
	a->u.stat.written = n->written;
	return 0; // OP_REFRESH
}

static int by_path(struct request *r, struct answer *a)
{
	struct where w;
	struct node *n = lookup(a, r->a, r->op != OP_LSTAT && r->op != OP_UNLINK && r->op != OP_READLINK, &w);
	if (n == NULL) {
		if (r->op == OP_READLINK)
			return fail(a, 2281, "The path %s is not a soft link.", r->a);
		return -1;
	}
	a->node = w.node;
	a->life = n->life;
	switch (r->op) {
	case OP_STAT:
	case OP_LSTAT:
		fill_stat(a, n);
		return 0;
	case OP_OPEN:
		a->u.stat.written = n->written;
		return n->type == TYPE_FILE ? 0 : mismatch(a, w.name);
	case OP_REMOVE:
		if (n->type != TYPE_FILE)
			return mismatch(a, w.name);
		drop(w.node);
		return 0;
	case OP_READLINK:
		if (n->type != TYPE_LINK)
			return fail(a, 2281, "The path %s is not a soft link.", r->a);
		snprintf(a->text, sizeof a->text, "%s", n->target);
		return 0;
	}
	if (n->type != TYPE_LINK) // OP_UNLINK
		return fail(a, 2190, "The file %s of %s does not exist", w.name, r->a);
	drop(w.node);
	return 0;
}

static int serve(struct request *r, struct answer *a)
{
	switch (r->op) {
	case OP_HELLO:
		snprintf(a->text, sizeof a->text, "%s", dir);
		a->count = standby;
		return 0;
	case OP_STATUS:
		status(a);
		return 0;
	case OP_MKDIR:
		return create(a, r->a, TYPE_DIR, "");
	case OP_CREATE:
		return create_file(r, a);
	case OP_SYMLINK:
		return create(a, r->b, TYPE_LINK, r->a);
	case OP_RMDIR:
		return remove_dir(r, a);
	case OP_LIST:
		return list(r, a);
	case OP_RENAME:
		return rename_file(r, a);
	case OP_COPY:
		return copy(r, a);
	case OP_GETCFG:
		return get_config(r, a);
	case OP_SETCFG:
		return set_config(r, a);
	case OP_SET_MAIN:
		standby = 0;
		return 0;
	case OP_GRAB_OFF: // fails without an error text if there is no cluster manager
		a->failed = 1;
		return -1;
	case OP_GRAB_ON:
		return 0;
	case OP_REOPEN: {
		struct where w;
		return lookup(a, r->a, 1, &w) == NULL ? -1 : 0;
	}
	case OP_EXTEND:
	case OP_WRITTEN:
	case OP_TRUNCATE:
	case OP_ALLOCATE:
	case OP_CLOSE:
	case OP_REFRESH:
		return by_node(r, a);
	}
	return by_path(r, a);
}

// one handles one request on a connection, and returns -1 if the connection is closed.
static int one(int fd)
{
	struct request r;
	static struct answer a;
	for (size_t n = 0; n < sizeof r;) {
		ssize_t got = recv(fd, (char *)&r + n, sizeof r - n, 0);
		if (got <= 0)
			return -1;
		n += got;
	}
	r.a[sizeof r.a - 1] = r.b[sizeof r.b - 1] = 0;
	memset(&a, 0, sizeof a);
	serve(&r, &a);
	a.pid = getpid();
	if (a.failed && a.code != 0 && standby && r.op != OP_LIST) {
		char text[TEXT_SIZE];
		memcpy(text, a.text, sizeof text);
		snprintf(a.text, sizeof a.text, "Failed to process remote, errcode: %d, errmsg: %.900s", a.code, text);
		a.code = 2417;
	}
	return send(fd, &a, sizeof a, MSG_NOSIGNAL) == (ssize_t)sizeof a ? 0 : -1;
}

static void *map_meta(void)
{
	char path[600];
	snprintf(path, sizeof path, "%s/volume", dir);
	volume = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (volume < 0 || ftruncate(volume, (off_t)AUS * AU_SIZE))
		return NULL;
	snprintf(path, sizeof path, "%s/meta", dir);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || ftruncate(fd, sizeof *meta))
		return NULL;
	void *p = mmap(NULL, sizeof *meta, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	return p == MAP_FAILED ? NULL : p;
}

int main(int argc, char **argv)
{
	int at = 1, watch = 0, tiny = 0;
	for (; at < argc && argv[at][0] == '-'; at++) {
		standby |= strcmp(argv[at], "-s") == 0;
		watch |= strcmp(argv[at], "-p") == 0;
		tiny |= strcmp(argv[at], "-t") == 0;
	}
	if (argc - at < 2) {
		fprintf(stderr, "usage: dssstub [-s] [-p] [-t] DIR GROUP...\n");
		return 2;
	}
	snprintf(dir, sizeof dir, "%s", argv[at++]);
	signal(SIGPIPE, SIG_IGN);
	meta = map_meta();
	if (meta == NULL) {
		perror(dir);
		return 1;
	}
	for (uint32_t i = 0; i < NODES; i++)
		meta->nodes[i].seq += meta->nodes[i].seq & 1; // the previous server died during an update
	if (tiny)
		memset(meta->taken + 16, 1, AUS - 16);
	for (; at < argc; at++)
		if (find(0, argv[at]) == 0)
			make(0, argv[at], TYPE_DIR, "");

	struct sockaddr_un address = {.sun_family = AF_UNIX};
	if ((size_t)snprintf(address.sun_path, sizeof address.sun_path, "%s/.dss_unix_d_socket", dir) >= sizeof address.sun_path) {
		fprintf(stderr, "dssstub: the path of the socket is too long\n");
		return 1;
	}
	unlink(address.sun_path);
	static struct pollfd fds[1024];
	int count = 2;
	fds[1] = (struct pollfd){watch ? 0 : -1, POLLIN, 0};
	fds[0] = (struct pollfd){socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), POLLIN, 0};
	if (bind(fds[0].fd, (struct sockaddr *)&address, sizeof address) || listen(fds[0].fd, 128)) {
		perror(address.sun_path);
		return 1;
	}
	printf("DSS SERVER STARTED.\n");
	fflush(stdout);
	for (;;) {
		if (poll(fds, count, -1) < 0)
			continue;
		if (fds[1].revents)
			return 0;
		for (int i = count - 1; i > 1; i--) {
			if (fds[i].revents && one(fds[i].fd)) {
				close(fds[i].fd);
				fds[i] = fds[--count];
			}
		}
		if (fds[0].revents && count < 1024) {
			int fd = accept(fds[0].fd, NULL, NULL);
			if (fd >= 0)
				fds[count++] = (struct pollfd){fd, POLLIN, 0};
		}
	}
}
