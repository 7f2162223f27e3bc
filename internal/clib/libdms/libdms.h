// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// The shim between Go and libdms. Each call enters C once and fetches the error on the same thread.

#ifndef GK_LIBDMS_H
#define GK_LIBDMS_H

#include <stdint.h>

struct gk_dms {
	void *get_error, *reset_error, *get_version, *show_version, *calc_mem_usage;
};

enum { GK_DMS_TEXT = 2048 };

// gk_dms_version returns the version number, and writes the version string to a buffer of
// GK_DMS_TEXT bytes.
int gk_dms_version(const struct gk_dms *lib, char *text);

struct gk_dms_sizes {
	uint64_t buffers, pool; // bytes
	uint32_t channels, workers, sessions, page;
};

enum { GK_DMS_DONE, GK_DMS_FAILED, GK_DMS_UNKNOWN };

struct gk_dms_answer {
	uint64_t total;
	int32_t code;
	char text[GK_DMS_TEXT];
};

// gk_dms_memory queries the memory requirement. at lists the offsets at which the sizes may start
// in the library's structure. The right one is found by testing that a larger pool raises the
// result by the same amount. It returns GK_DMS_UNKNOWN if none fits.
int gk_dms_memory(const struct gk_dms *lib, const struct gk_dms_sizes *s, const int32_t *at, int n, struct gk_dms_answer *a);

#endif
