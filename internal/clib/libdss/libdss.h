// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// The shim between Go and libdssapi. gk_dss_call calls one function of the library and fetches its
// error on the same thread. Arguments and results, except the data of reads and writes, are in a
// struct in C memory.

#ifndef GK_LIBDSS_H
#define GK_LIBDSS_H

#include <stdint.h>

// gk_dss holds the function pointers, in the order of the table in libdss.go.
struct gk_dss {
	void *get_error, *get_lib_version, *show_version, *set_svr_path, *set_conn_timeout;
	void *register_log_callback, *register_exit_callback, *init_logger, *set_log_level;
	void *get_inst_status, *is_maintain, *dmake, *dremove, *dopen, *dread, *dclose;
	void *fcreate, *fremove, *frename, *fopen, *fclose, *pread, *pwrite;
	void *ftruncate, *fallocate, *fsize_physical, *get_au_size, *fstat, *stat, *lstat;
	void *symlink, *readlink, *unlink, *getcfg, *setcfg;
	void *set_main_inst, *disable_grab_lock, *enable_grab_lock, *reopen_vg_handle, *get_time_stat;
	void *aio_post_pwrite;
	int32_t sized; // the layout of fstat's structure is known
};

enum {
	GK_STATUS, GK_MAINTENANCE, GK_MKDIR, GK_RMDIR, GK_READ_DIR, GK_CREATE, GK_REMOVE, GK_RENAME, GK_OPEN,
	GK_CLOSE, GK_READ, GK_WRITE, GK_TRUNCATE, GK_ALLOCATE, GK_ALLOCATED, GK_UNIT, GK_FSTAT, GK_STAT, GK_LSTAT,
	GK_SYMLINK, GK_READLINK, GK_UNLINK, GK_GET_CONFIG, GK_SET_CONFIG, GK_SET_MAIN, GK_GRAB_OFF, GK_GRAB_ON,
	GK_REOPEN, GK_TIMES, GK_LOG_LEVEL, GK_NUM_OPS
};

enum { GK_TEXT = 2048, GK_DATA = 4096 };

// Flags of GK_WRITE and GK_FSTAT.
enum {
	GK_GAP = 1,  // GK_WRITE: allow writing beyond the end of the file; otherwise such a write does nothing and n is 0
	GK_FRESH = 1 // GK_FSTAT: query the server first, for an instance that is not the master
};

struct gk_dss_call {
	int32_t flags, handle;
	int64_t x, y;
	char a[1100], b[1100];

	int32_t failed, code;
	const char *missing; // the function that the library lacks
	int64_t n;           // the function's numeric result
	int64_t size;        // of data
	char text[GK_TEXT];
	char *data; // room bytes; only a directory can need more than GK_DATA
	int64_t room;
	int32_t connected; // the thread is known to have a connection
};

struct gk_dss_call *gk_dss_new(void);
void gk_dss_free(struct gk_dss_call *c);

// gk_dss_call executes one call. buf is the buffer for GK_READ and GK_WRITE.
void gk_dss_call(const struct gk_dss *lib, struct gk_dss_call *c, int op, void *buf);

// gk_dss_carry_out performs the call itself, and gk_dss_forget cleans up when a thread exits; see
// first.c.
void gk_dss_carry_out(const struct gk_dss *lib, struct gk_dss_call *c, int op, void *buf);
void gk_dss_forget(struct gk_dss_call *c);

// gk_dss_read is a fast path of gk_dss_call for GK_READ.
int64_t gk_dss_read(const struct gk_dss *lib, struct gk_dss_call *c, int32_t handle, void *buf, int32_t size, int64_t at);

// gk_dss_setup applies the process-wide settings. It returns 0, or -1 with the error in c.
int gk_dss_setup(const struct gk_dss *lib, struct gk_dss_call *c, const char *server, int timeout, char *log_home,
		 uint32_t log_level, int log_fd);

// gk_dss_version returns the library's version number, or 0 if it reports none, and writes the
// version string to a buffer of 256 bytes.
int gk_dss_version(const struct gk_dss *lib, char *text);

// gk_dss_claim returns 0 only once until gk_dss_unclaim. The library's settings are process-wide,
// so it can have only one user.
int gk_dss_claim(void);
void gk_dss_unclaim(void);

#endif
