// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

import (
	"strings"
	"unicode"
)

// This file holds the limits that limits_table.go leaves out, in the same form, as pg_settings of 6.0.2
// shows them. They apply to that release only.

const intLimits602 = "" +
	"asp_sample_num:10:100000, backend_flush_after:0:256:8kB, bgwriter_flush_after:0:256:8kB, comm_max_datanode:1:8192, " +
	"effective_io_concurrency:0:1000, failed_login_attempts:0:1000, geqo_effort:1:10, hll_default_log2explicit:0:12, hll_default_log2m:10:16, " +
	"hll_default_log2sparse:0:14, hll_duplicate_check:0:1, hnsw_earlystop_threshold:160:max, hnsw_ef_search:1:1000000, " +
	"idle_in_transaction_session_timeout:0:86400:s, ivfflat_probes:1:32768, job_queue_processes:0:1000, max_coordinators:2:1024, " +
	"max_undo_workers:1:100, memory_fault_percent:0:max, password_max_length:6:999, password_min_digital:0:999, password_min_length:6:999, " +
	"password_min_lowercase:0:999, password_min_special:0:999, password_min_uppercase:0:999, password_notify_time:0:999, password_reuse_max:0:1000, " +
	"sql_use_spacelimit:-1:max:kB"

// realLimits602 includes the 64-bit integers, whose range is all that [Lint] checks.
const realLimits602 = "" +
	"autovacuum_freeze_max_age:100000:576460752303423487, cost_weight_index:1e-10:1e+10, default_limit_rows:-100:max, geqo_selection_bias:1.5:2, " +
	"group_concat_max_len:0:9223372036854775807, hll_default_expthresh:-1:7, password_effect_time:0:999, password_reuse_time:0:3650, " +
	"track_stmt_details_size:0:100000000, vacuum_freeze_min_age:0:576460752303423487, vacuum_freeze_table_age:0:576460752303423487, " +
	"version_retention_age:0:576460752303423487"

// minuteLimits602 lists the integers whose unit is a minute.
const minuteLimits602 = "" +
	"audit_rotation_interval:1:35791394, fault_mon_timeout:0:1440, log_rotation_age:0:35791394, track_thread_wait_status_interval:0:1440, " +
	"unique_sql_retention_time:1:3650, wdr_snapshot_interval:10:60"

// ruleOf602 returns the type and limits for a value of a parameter in this file.
func ruleOf602(name, value string) (p Param, ok bool) {
	for list, kind := range map[string]Kind{intLimits602: KindInt, realLimits602: KindReal, minuteLimits602: KindInt} {
		_, limits, found := strings.Cut(", "+list, ", "+name+":")
		if !found {
			continue
		}
		limits, _, _ = strings.Cut(limits, ", ")
		p = parseLimits(kind, strings.Split(name+":"+limits, ":"))
		hasUnit := strings.TrimRightFunc(strings.TrimSpace(value), unicode.IsLetter) != strings.TrimSpace(value)
		if list == minuteLimits602 && hasUnit { // the server rounds down to minutes
			p.Unit = UnitSecond
			p.Min, p.Max = 60*p.Min, min(60*p.Max+59, maxInt)
		}
		return p, true
	}
	return p, false
}
