// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Definitions shared by the stand-ins for dssserver and libdssapi: the messages on the socket, and
// the layout of the metadata file, which the library maps read-only in place of the server's shared
// memory.

#ifndef STUB_H
#define STUB_H

#include <stdint.h>

enum {
	NODES = 4096,         // files, directories and links of all volume groups
	AU_SIZE = 1 << 20,    // allocation unit
	AUS = 16384,          // units in the volume, which is a sparse file
	PAGE = 8192,          // granularity of the map of written pages
	NAME_SIZE = 64,       // including the NUL
	PATH_SIZE = 1025,
	TEXT_SIZE = 1024,
	VALUE_SIZE = 1100,
	ENTRIES = 16,         // directory entries per response
};

enum node_type { TYPE_DIR, TYPE_FILE, TYPE_LINK, TYPE_LINK_TO_DIR, TYPE_LINK_TO_FILE };

// node is one file. A writer makes seq odd during a change and even afterwards; a reader that sees
// an odd or changed seq retries. Node 0 is unused, and volume groups have parent 0.
struct node {
	uint32_t seq;
	uint32_t used, type, parent, life; // life distinguishes successive uses of a node
	uint32_t aus, first_au;            // a list of aus units, linked through meta.next
	uint32_t mapped;                   // created with the flag, so meta.blank applies
	int64_t create, update;
	uint64_t written;
	char name[NAME_SIZE];
	char target[PATH_SIZE];
};

struct meta {
	struct node nodes[NODES];
	uint32_t next[AUS]; // the next unit of the same file
	uint8_t taken[AUS];
	uint8_t blank[AUS][AU_SIZE / PAGE]; // 1 for a page that was never written
	uint32_t maps;                      // number of units with a formatted map
};

enum op {
	OP_HELLO, OP_STATUS, OP_MKDIR, OP_CREATE, OP_RMDIR, OP_LIST, OP_OPEN, OP_EXTEND, OP_TRUNCATE, OP_ALLOCATE,
	OP_RENAME, OP_REMOVE, OP_COPY, OP_STAT, OP_LSTAT, OP_SYMLINK, OP_READLINK, OP_UNLINK, OP_GETCFG, OP_SETCFG,
	OP_SET_MAIN, OP_GRAB_OFF, OP_GRAB_ON, OP_REOPEN, OP_WRITTEN, OP_CLOSE, OP_REFRESH,
};

struct request {
	uint32_t op, node, life;
	int64_t x, y;
	char a[PATH_SIZE + 100], b[VALUE_SIZE];
};

struct stub_stat { // dss_stat_t
	unsigned long long size, written;
	int64_t create, update;
	char name[NAME_SIZE];
	int32_t type;
};

struct stub_dirent { // dss_dirent_t
	int32_t type;
	char name[NAME_SIZE];
};

struct stub_status { // dss_server_status_t
	int32_t instance_status;
	char instance_text[16];
	int32_t server_status;
	char server_text[16];
	uint32_t local, master, maintain;
};

struct answer {
	int32_t failed, code, pid;
	uint32_t node, life, count;
	char text[TEXT_SIZE]; // an error text or a value
	union {
		struct stub_stat stat;
		struct stub_status status;
		struct stub_dirent entries[ENTRIES];
	} u;
};

#endif
