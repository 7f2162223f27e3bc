// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Thread-local errors, and the parameters with the same names, ranges and defaults as in the real
// library.

#include "stub.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define EXPORT __attribute__((visibility("default")))

static _Thread_local struct {
	int code;
	char text[2048];
} error;

int fail(int code, const char *format, ...)
{
	va_list args;
	va_start(args, format);
	error.code = code;
	vsnprintf(error.text, sizeof error.text, format, args);
	va_end(args);
	return -1;
}

void forget(void)
{
	error.code = 0;
	error.text[0] = 0;
}

EXPORT int dcf_get_errorno(void) { return error.code; }

// The argument is ignored, as in the real library.
EXPORT const char *dcf_get_error(int code)
{
	(void)code;
	return error.text;
}

enum kind { NUMBER, TEXT, LEVELS, PERMISSION, FIXED, SECRET };

static struct param {
	const char *name;
	enum kind kind;
	int64_t least, most, unit, value; // value: as dcf_get_param returns it
	int late;			  // may be set while the node runs
	char text[512];
} params[] = {
	{"ELECTION_TIMEOUT", NUMBER, 1, 600, 1000, 3000, 1, ""},
	{"HEARTBEAT_INTERVAL", FIXED, 0, 0, 1, 1000, 0, ""},
	{"ELECTION_SWITCH_THRESHOLD", NUMBER, 0, INT32_MAX, 1, 0, 1, ""},
	{"AUTO_ELC_PRIORITY_EN", NUMBER, 0, INT32_MAX, 1, 1, 1, ""},
	{"RUN_MODE", NUMBER, 0, 2, 1, 0, 1, ""},
	{"INSTANCE_NAME", TEXT, 0, 64, 0, 0, 0, ""},
	{"DATA_PATH", TEXT, 0, 255, 0, 0, 0, ""},
	{"LOG_PATH", TEXT, 0, 255, 0, 0, 0, ""},
	{"LOG_LEVEL", LEVELS, 0, 0, 0, 1303, 1, ""},
	{"LOG_FILENAME_FORMAT", NUMBER, 0, 1, 1, 0, 0, ""},
	{"LOG_BACKUP_FILE_COUNT", NUMBER, 1, 100, 1, 10, 1, ""},
	{"MAX_LOG_FILE_SIZE", NUMBER, 1, 1000, 1, 10, 1, ""},
	{"LOG_FILE_PERMISSION", PERMISSION, 600, 640, 1, 600, 0, ""},
	{"LOG_PATH_PERMISSION", PERMISSION, 700, 750, 1, 700, 0, ""},
	{"MEC_AGENT_THREAD_NUM", NUMBER, 1, 1000, 1, 10, 0, ""},
	{"MEC_REACTOR_THREAD_NUM", NUMBER, 1, 100, 1, 1, 0, ""},
	{"MEC_CHANNEL_NUM", NUMBER, 1, 64, 1, 1, 0, ""},
	{"MEM_POOL_INIT_SIZE", NUMBER, 32, INT32_MAX, 1 << 20, 33554432, 0, ""},
	{"MEM_POOL_MAX_SIZE", NUMBER, 32, INT32_MAX, 1 << 20, 268435456, 0, ""},
	{"COMPRESS_ALGORITHM", NUMBER, 0, 2, 1, 0, 0, ""},
	{"COMPRESS_LEVEL", NUMBER, 1, 22, 1, 1, 0, ""},
	{"SOCKET_TIMEOUT", NUMBER, 10, 600000, 1, 5000, 0, ""},
	{"CONNECT_TIMEOUT", NUMBER, 10, 600000, 1, 60000, 0, ""},
	{"REP_APPEND_THREAD_NUM", NUMBER, 1, 1000, 1, 2, 0, ""},
	{"MEC_FRAGMENT_SIZE", NUMBER, 32, 10240, 1024, 65536, 0, ""},
	{"STG_POOL_INIT_SIZE", NUMBER, 32, INT32_MAX, 1 << 20, 33554432, 0, ""},
	{"STG_POOL_MAX_SIZE", NUMBER, 32, INT32_MAX, 1 << 20, 209715200, 0, ""},
	{"MEC_POOL_MAX_SIZE", NUMBER, 32, INT32_MAX, 1 << 20, 104857600, 0, ""},
	{"MEC_BATCH_SIZE", NUMBER, 0, 1024, 1, 0, 0, ""},
	{"FLOW_CONTROL_CPU_THRESHOLD", NUMBER, 0, INT32_MAX, 1, 100, 1, ""},
	{"FLOW_CONTROL_NET_QUEUE_MESSAGE_NUM_THRESHOLD", NUMBER, 0, INT32_MAX, 1, 1024, 1, ""},
	{"FLOW_CONTROL_DISK_RAWAIT_THRESHOLD", NUMBER, 0, INT32_MAX, 1, 100000, 1, ""},
	{"SSL_CERT_NOTIFY_TIME", NUMBER, 7, 180, 1, 30, 0, ""},
	{"DATA_FILE_SIZE", NUMBER, 10, 2048, 1 << 20, 524288000, 0, ""},
	{"DN_FLOW_CONTROL_RTO", NUMBER, 0, INT32_MAX, 1, 0, 1, ""},
	{"DN_FLOW_CONTROL_RPO", NUMBER, 0, INT32_MAX, 1, 0, 1, ""},
	{"LOG_SUPPRESS_ENABLE", NUMBER, 0, 1, 1, 0, 1, ""},
	{"MAJORITY_GROUPS", TEXT, 0, 255, 0, 0, 0, ""},
	{"SSL_CA", TEXT, 0, 255, 0, 0, 0, ""},
	{"SSL_KEY", TEXT, 0, 255, 0, 0, 0, ""},
	{"SSL_CRL", TEXT, 0, 255, 0, 0, 0, ""},
	{"SSL_CERT", TEXT, 0, 255, 0, 0, 0, ""},
	{"SSL_CIPHER", TEXT, 0, 255, 0, 0, 0, ""},
	{"SSL_PWD_PLAINTEXT", SECRET, 0, 64, 0, 0, 0, ""},
	{"SSL_PWD_CIPHERTEXT", SECRET, 0, 255, 0, 0, 0, ""},
};

static struct param *lookup(const char *name)
{
	for (size_t i = 0; i < sizeof params / sizeof *params; i++)
		if (strcmp(params[i].name, name) == 0)
			return &params[i];
	return NULL;
}

int64_t number(const char *name) { return lookup(name)->value; }
const char *text(const char *name) { return lookup(name)->text; }

static int levels(const char *value, int64_t *mask)
{
	static const struct {
		const char *name;
		int bit;
	} known[] = {{"RUN_ERR", 1}, {"RUN_WAR", 2}, {"RUN_INF", 4}, {"DEBUG_ERR", 16}, {"DEBUG_WAR", 32}, {"DEBUG_INF", 64},
		     {"MEC", 128}, {"OPER", 256}, {"TRACE", 512}, {"PROFILE", 1024}};
	char copy[512], *rest = copy, *one;
	*mask = 0;
	if (strcasecmp(value, "NONE") == 0)
		return 0;
	snprintf(copy, sizeof copy, "%s", value);
	while ((one = strsep(&rest, "|")) != NULL) {
		size_t i = 0;
		while (i < 10 && strcasecmp(one, known[i].name) != 0)
			i++;
		if (i == 10)
			return -1;
		*mask |= known[i].bit;
	}
	return 0;
}

EXPORT int dcf_set_param(const char *name, const char *value)
{
	forget();
	struct param *p = lookup(name);
	char *end;
	long long n = strtoll(value, &end, 10);
	int bad = p == NULL || p->kind == FIXED;
	pthread_mutex_lock(&stub.mu);
	if (bad || (stub.running && !p->late))
		bad = 1;
	else if (p->kind == LEVELS)
		bad = levels(value, &p->value);
	else if (p->kind == TEXT || p->kind == SECRET)
		bad = (int64_t)strlen(value) > p->most;
	else
		bad = end == value || *end != 0 || n < p->least || n > p->most;
	if (!bad && (p->kind == NUMBER || p->kind == PERMISSION))
		p->value = n * p->unit;
	else if (!bad)
		snprintf(p->text, sizeof p->text, "%s", value);
	if (!bad && strcmp(name, "ELECTION_TIMEOUT") == 0)
		lookup("HEARTBEAT_INTERVAL")->value = p->value >= 3000 ? 1000 : p->value / 3;
	pthread_mutex_unlock(&stub.mu);
	return bad ? fail(201, "Parameter error, the param type: %s, value: %s", name, value) : 0;
}

// dcf_get_param does not terminate the string, like the real function.
EXPORT int dcf_get_param(const char *name, char *value, unsigned size)
{
	forget();
	struct param *p = lookup(name);
	if (p == NULL || p->kind == SECRET)
		return -1;
	if (p->kind == TEXT) {
		if (size < strlen(p->text))
			return -1;
		memcpy(value, p->text, strlen(p->text));
		return 0;
	}
	snprintf(value, size, "%lld", (long long)p->value);
	return 0;
}
