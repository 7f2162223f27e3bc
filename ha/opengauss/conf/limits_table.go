// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package conf

// This file holds the types and limits that [Lint] uses for parameters that are not in [Params].
//
// Source: the tables of guc.cpp and guc_*.cpp of releases 2.1.0 to 7.0.0-RC2. Where releases
// differ, the widest range and all enum values are listed, so a value that fails here fails on
// every release. A parameter is left out if its type or unit differs between releases, its limits
// depend on the build, or its value has a syntax of its own.

// boolNames lists the Boolean parameters.
const boolNames = "" +
	"acceleration_with_compute_pool, agg_redistribute_enhancement, allow_concurrent_tuple_update, allow_create_sysobject, allow_system_table_mods, " +
	"ansi_nulls, array_nulls, audit_enabled, audit_resource_policy, auto_csn_barrier, autoanalyze, autocommit, autovacuum, b_compatibility_user_host_auth, " +
	"bonjour, bypass_workload_manager, cache_connection, cache_data_on_npu, check_function_bodies, check_implicit_conversions, comm_client_bind, " +
	"comm_cn_dn_logic_conn, comm_debug_mode, comm_no_delay, comm_ssl, comm_stat_mode, comm_tcp_mode, comm_timer_mode, convert_string_to_digit, " +
	"data_sync_retry, debug_assertions, debug_deadlocks, debug_pretty_print, debug_print_parse, debug_print_plan, debug_print_rewritten, " +
	"default_transaction_deferrable, default_with_oids, disable_memory_protect, disable_memory_stats, dolphin_hot_standby, enable_absolute_tablespace, " +
	"enable_acceleration_cluster_wlm, enable_access_server_directory, enable_adio_debug, enable_adio_function, enable_agg_pushdown_for_ca, " +
	"enable_aggr_coerce_type, enable_ai_stats, enable_analyze_check, enable_asp, enable_auto_clean_unique_sql, enable_auto_explain, enable_backend_control, " +
	"enable_bbox_dump, enable_beta_features, enable_beta_opfusion, enable_binary_special_a_format, enable_binary_special_o_format, enable_bitmapscan, " +
	"enable_bloom_filter, enable_bm25_taat, enable_borrow_memory, enable_broadcast, enable_cachedplan_mgr, enable_cgroup_switch, enable_change_hjcost, " +
	"enable_cluster_resize, enable_codegen, enable_codegen_print, enable_compress_hll, enable_compress_spill, enable_consider_usecount, " +
	"enable_constraint_optimization, enable_control_group, enable_copy_server_files, enable_csqual_pushdown, enable_custom_parser, enable_data_replicate, " +
	"enable_dbsd_plugin, enable_dcf, enable_debug_vacuum, enable_default_cfunc_libpath, enable_default_index_deduplication, enable_default_local_index, " +
	"enable_default_pcr_index, enable_default_ustore_table, enable_defer_calculate_snapshot, enable_delta_store, enable_dngather, enable_dolphin_proto, " +
	"enable_dump_trigger_definer, enable_dynamic_workload, enable_dywlm_adjust, enable_early_free, enable_evil_detect, enable_expr_fusion, " +
	"enable_extrapolation_stats, enable_fast_allocate, enable_fast_numeric, enable_fast_query_shipping, enable_ffic_log, enable_force_memory_control, " +
	"enable_force_reuse_connections, enable_force_vector_engine, enable_fstream, enable_functional_dependency, enable_gazelle_performance_mode, " +
	"enable_global_plancache, enable_global_stats, enable_global_syscache, enable_gpc_grayrelease_mode, enable_gtm_free, enable_gtt_concurrent_truncate, " +
	"enable_hadoop_env, enable_hashagg, enable_hashbucket, enable_hashjoin, enable_hdfs_predicate_pushdown, enable_heap_multi_insert_for_insert_select, " +
	"enable_heap_prefetch, enable_hotkeys_collection, enable_hypo_index, enable_ignore_case_in_dquotes, enable_imcsscan, enable_index_nestloop, " +
	"enable_indexonlyscan, enable_indexscan, enable_indexscan_optimization, enable_inner_unique_opt, enable_instance_metric_persistent, " +
	"enable_instr_cpu_timer, enable_instr_rt_percentile, enable_instr_track_wait, enable_iud_fusion, enable_ivfflat_npu, enable_kill_query, " +
	"enable_lc_xlog_flush_optimize, enable_light_proxy, enable_logical_io_statistics, enable_material, enable_memory_context_check_debug, " +
	"enable_memory_context_control, enable_memory_limit, enable_mergejoin, enable_mmap, enable_mot_server, enable_nestloop, enable_nls, " +
	"enable_nodegroup_debug, enable_nonowner_remote_ddl, enable_nonsysadmin_execute_direct, enable_npu, enable_nvm, enable_online_ddl_waitlock, " +
	"enable_opfusion, enable_opfusion_reuse, enable_orc_cache, enable_page_lsn_check, enable_parallel_ddl, enable_parallel_populate, enable_parse_fusion, " +
	"enable_partition_opfusion, enable_partitionwise, enable_pbe_optimization, enable_perm_space, enable_pltype_name_check, enable_pq, " +
	"enable_prevent_job_task_startup, enable_proc_coverage, enable_query_parameterization, enable_rack_memory_cleaner, enable_rack_memory_free_test, " +
	"enable_random_datanode, enable_reaper_backend, enable_record_nettime, enable_recyclebin, enable_redistribute, enable_remote_excute, " +
	"enable_remote_execute, enable_remotegroup, enable_remotejoin, enable_remotelimit, enable_remotesort, enable_resource_record, enable_resource_track, " +
	"enable_risky_query_detection, enable_roach_standby_cluster, enable_router, enable_save_datachanged_timestamp, enable_security_policy, enable_segment, " +
	"enable_seqscan, enable_seqscan_dopcost, enable_seqscan_fusion, enable_set_variable_b_format, enable_show_any_tuples, enable_slow_query_log, " +
	"enable_sonic_hashagg, enable_sonic_hashjoin, enable_sonic_optspill, enable_sort, enable_sortgroup_agg, enable_sql_limit, enable_startwith_debug, " +
	"enable_stateless_pooler_reuse, enable_stmt_track, enable_stream_concurrent_update, enable_stream_operator, enable_stream_recursive, enable_streaming, " +
	"enable_tde, enable_tidscan, enable_tpc_fragment_chunks, enable_transaction_parctl, enable_trigger_shipping, enable_ts_compaction, enable_ts_kvmerge, " +
	"enable_ts_outorder, enable_tsdb, enable_twophase_commit, enable_union_all_subquery_orderby, enable_unshipping_log, enable_upgrade_merge_lock_mode, " +
	"enable_user_metric_persistent, enable_ustore, enable_vacuum_control, enable_vacuum_extreme_xmin, enable_valuepartition_pruning, enable_vector_engine, " +
	"enable_vector_targetlist, enable_verify_active_statements, enable_wdr_snapshot, enable_xlog_insert_record_group, enableseparationofduty, " +
	"enforce_a_behavior, escape_string_warning, exit_on_error, float_suffix_acceptance, force_bitmapand, foreign_key_checks, gds_debug_mod, geqo, " +
	"gtm_backup_barrier, handle_toast_in_autovac, hnsw_use_mmap, ignore_checksum_failure, ignore_system_indexes, integer_datetimes, is_sysadmin, " +
	"isinplaceupgrade, krb_caseins_users, lastval_supported, light_comm, lo_compat_privileges, log_btree_build_stats, log_checkpoints, log_connections, " +
	"log_disconnections, log_duration, log_executor_stats, log_hostname, log_lock_waits, log_pagewriter, log_parser_stats, log_planner_stats, " +
	"log_statement_stats, log_truncate_on_rotation, logging_collector, memorypool_enable, modify_initial_password, ngram_grapsymbol_ignore, " +
	"ngram_punctuation_ignore, omit_encoding_error, operation_mode, optimize_bounded_sort, page_repair_function, partition_iterator_elimination, " +
	"partition_page_estimation, persistent_datanode_connections, plan_cache_type_validation, plsql_show_all_error, quote_all_identifiers, " +
	"raise_errors_if_no_files, require_ssl, reserve_space_for_nullable_atts, show_acce_estimate_detail, show_fdw_remote_plan, sql_inheritance, sql_note, " +
	"ss_enable_reform, ss_enable_verify_page, ssl_use_tlcp, standard_conforming_strings, string_hash_compatible, support_batch_bind, " +
	"support_extended_features, synchronize_seqscans, td_compatible_truncation, trace_locks, trace_lwlocks, trace_notify, trace_sort, trace_syncscan, " +
	"trace_userlocks, track_activities, track_counts, track_io_timing, track_sql_count, track_stmt_parameter, transaction_deferrable, transaction_read_only, " +
	"transform_null_equals, transform_to_numeric_operators, ts_adaptive_threads, unique_checks, update_process_title, uppercase_attribute_name, " +
	"use_elastic_search, use_workload_manager, var_eq_const_selectivity, wal_debug, xc_maintenance_mode, xlog_write_flush_split, zero_damaged_pages"

// freeTextNames lists the parameters that accept any text.
const freeTextNames = "available_zone, bonjour_name, event_source, log_line_prefix, pgxc_node_name, syslog_ident"

// intLimits lists the integer parameters as name:min:max, followed by :unit if there is a unit.
// "max" is the largest int32.
const intLimits = "" +
	"acce_min_datasize_per_thread:0:max:kB, advance_xlog_file_num:0:1000000, alarm_report_interval:0:max, asp_flush_rate:1:10, asp_retention_days:1:7, " +
	"asp_sample_interval:1:10:s, audit_copy_exec:0:1, audit_database_process:0:1, audit_dml_state:0:1, audit_dml_state_select:0:1, " +
	"audit_file_remain_threshold:1:1048576, audit_file_remain_time:0:730, audit_function_exec:0:1, audit_grant_revoke:0:1, audit_login_logout:0:7, " +
	"audit_rotation_size:1024:1048576:kB, audit_set_parameter:0:1, audit_space_limit:1024:1073741824:kB, audit_system_function_exec:0:1, " +
	"audit_system_object:0:268435455, audit_thread_num:1:48, audit_user_locked:0:1, audit_user_violation:0:1, audit_xid_info:0:1, " +
	"auth_iteration_count:2048:134217728, authentication_timeout:1:600:s, auto_explain_log_min_duration:0:max:ms, autoanalyze_timeout:0:2147483:s, " +
	"autovacuum_analyze_threshold:0:max, autovacuum_io_limits:-1:1073741823, autovacuum_max_workers:0:262143, autovacuum_naptime:1:2147483:s, " +
	"autovacuum_vacuum_cost_delay:-1:100:ms, autovacuum_vacuum_cost_limit:-1:10000, autovacuum_vacuum_threshold:0:max, backend_version:0:100000, " +
	"backwrite_quantity:128:131072:8kB, base_page_saved_interval:5:2000, basebackup_timeout:0:max:s, bbox_dump_count:1:20, best_agg_plan:0:3, " +
	"bgwriter_lru_maxpages:0:1000, bgwriter_thread_num:0:8, block_size:8192:8192, bm25_topk:5:200, borrow_work_mem:0:max:kB, bulk_read_ring_size:256:max:kB, " +
	"bulk_write_ring_size:16384:max:kB, cbm_threads_num:1:10, cbm_xlog_files_epoch:1:16, cn_send_buffer_size:8:128:kB, codegen_cost_threshold:0:max, " +
	"comm_ackchk_time:0:20000:ms, comm_control_port:0:65535, comm_fault_injection:-10:max, comm_link_num:1:32, comm_max_receiver:1:50, " +
	"comm_max_stream:1:60000, comm_memory_pool:102400:1073741823:kB, comm_memory_pool_percent:0:100, comm_quota_size:0:2048000:kB, comm_sctp_port:0:65535, " +
	"comm_sender_buffer_size:1:1024, comm_test_msg_len:1:65535, comm_test_rcv_once:1:max, comm_test_recv_sleep:0:max, comm_test_send_once:1:max, " +
	"comm_test_send_sleep:0:max, comm_test_thread_num:0:65535, comm_usable_memory:102400:1073741823:kB, commit_delay:0:100000, commit_siblings:0:1000, " +
	"cost_param:0:max, cpu_collect_timer:1:max, cstore_backwrite_max_threshold:4096:1073741823:kB, cstore_backwrite_quantity:1024:1048576:kB, " +
	"cstore_buffers:16384:1073741823:kB, cstore_prefetch_quantity:1024:1048576:kB, deadlock_timeout:1:max:ms, default_statistics_target:-100:10000, " +
	"defer_csn_cleanup_time:0:max:ms, dfs_partition_directory_length:92:7999, diskann_probes:1:32768, dolphin_server_port:1024:65535, " +
	"ds_limit_write_xlog_size:0:16384:kB, dw_file_num:1:16, dw_file_size:32:256, dynamic_memory_quota:1:100, effective_cache_size:1:max:8kB, " +
	"extra_float_digits:-15:3, fast_extend_file_size:1024:1048576:kB, fencedudfmemorylimit:0:max:kB, force_promote:0:1, from_collapse_limit:1:max, " +
	"geqo_generations:0:max, geqo_pool_size:0:max, geqo_threshold:2:max, gin_fuzzy_search_limit:0:max, gin_pending_list_limit:64:max:kB, " +
	"global_syscache_threshold:16384:1073741824:kB, gms_sql_max_open_cursor_count:10:500, gpc_clean_timeout:300:86400:s, gs_clean_timeout:0:2147483:s, " +
	"gtm_conn_check_interval:0:2147483:s, gtm_connect_retries:1:max, gtm_connect_timeout:1:max:s, gtm_port:1:65535, gtm_port1:1:65535, gtm_port2:1:65535, " +
	"gtm_port3:1:65535, gtm_port4:1:65535, gtm_port5:1:65535, gtm_port6:1:65535, gtm_port7:1:65535, gtm_rw_timeout:1:max:s, hashagg_table_size:0:1073741823, " +
	"heap_bulk_read_size:0:64:8kB, hll_default_regwidth:1:5, hll_default_sparseon:0:1, hll_max_sparse:-1:max, htap_borrow_mem_percent:0:100, " +
	"htap_wait_xlog_lsn_timeout:0:2147483:s, imcs_parallel_populate_workers:8:64, instance_metric_retention_time:0:3650, " +
	"instr_rt_percentile_interval:0:3600:s, instr_unique_sql_count:0:max, io_control_unit:1000:1000000, io_limits:0:1073741823, ivfpq_kreorder:0:max, " +
	"join_collapse_limit:1:max, local_syscache_threshold:1024:524288:kB, log_autovacuum_min_duration:-1:max:ms, log_file_mode:0:511, log_max_size:0:max:kB, " +
	"log_min_duration_statement:-1:max:ms, log_rotation_size:0:2097151:kB, log_temp_files:-1:max:kB, maintenance_work_mem:1024:max:kB, " +
	"max_active_global_temporary_table:0:1000000, max_active_statements:-1:max, max_borrow_memory:0:max:kB, max_cached_tuplebufs:1:max, " +
	"max_cn_temp_file_size:0:10485760:kB, max_compile_functions:1:max, max_concurrent_autonomous_transactions:0:1024, max_datanodes:2:65535, " +
	"max_error_count:0:65535, max_files_per_process:25:max, max_imcs_cache:102400:max:kB, max_inner_tool_connections:1:262143, " +
	"max_io_capacity:30720:10485760:kB, max_loaded_cudesc:100:1073741823, max_parameterized_query_stored:1:512, max_pool_size:1:65535, " +
	"max_pred_locks_per_transaction:10:max, max_query_retry_times:0:20, max_recursive_times:0:max, max_redo_log_size:163840:max:kB, " +
	"max_resource_package:0:max, max_smb_memory:0:13107200:8kB, max_stack_depth:100:max:kB, max_user_defined_exception:1000:1000, " +
	"memorypool_size:131072:1073741823:kB, minimum_pool_size:1:65535, ngram_gram_size:1:4, nvm_buffers:0:1073741823:8kB, parctl_min_cost:-1:max, " +
	"partition_lock_upgrade_timeout:-1:3000, partition_max_cache_size:4096:1073741823:kB, partition_mem_batch:1:65535, password_policy:0:1, " +
	"pca_shared_buffers:8:1073741823:8kB, plan_mode_seed:-1:max, pldebugger_timeout:1:86400:s, plog_merge_age:0:max:ms, pooler_cancel_timeout:0:7200:s, " +
	"pooler_connect_interval_time:0:7200:s, pooler_connect_max_loops:0:20, pooler_connect_timeout:0:7200:s, pooler_maximum_idle_time:0:max:s, " +
	"pooler_port:1:65535, pooler_timeout:0:7200:s, post_auth_delay:0:2147:s, pre_auth_delay:0:60:s, prefetch_quantity:128:131072:8kB, " +
	"psort_work_mem:64:max:kB, query_max_mem:0:max:kB, query_mem:0:max:kB, qunit_case_number:0:max, recyclebin_retention_time:1:max:s, reporiginid:0:max, " +
	"resource_track_cost:-1:max, resource_track_duration:0:max:s, rto_ab_count:0:max, rto_ab_pos:0:max, rto_ab_type:0:max, schedule_splits_threshold:1:max, " +
	"segment_buffers:16:1073741823:8kB, session_history_memory:10240:max:kB, session_sequence_cache:1:max, session_statistics_memory:5120:max:kB, " +
	"ss_fi_cpu_latency_ms:0:max, ss_fi_custom_fault_param:0:max, ss_fi_net_latency_ms:0:max, ss_fi_packet_loss_prob:0:100, ss_fi_process_fault_prob:0:100, " +
	"ss_max_imcs_cache:0:max:kB, statement_timeout:0:max:ms, streaming_batch_memory:4096:1048576:kB, streaming_batch_size:1:100000000, " +
	"streaming_batch_timeout:1:60000:ms, streaming_collect_memory:4096:33554432:kB, streaming_flush_interval:1:1200000:ms, " +
	"streaming_gather_window_interval:5:1440, streaming_num_collectors:1:64, streaming_num_queues:1:64, streaming_num_workers:1:64, " +
	"streaming_router_port:0:65535, sysadmin_reserved_connections:0:262143, table_skewness_warning_rows:0:max, temp_buffers:100:1073741823:8kB, " +
	"temp_file_limit:-1:max:kB, time_record_level:0:10, topsql_retention_time:0:3650, trace_lock_oidmin:0:max, trace_lock_table:0:max, " +
	"track_activity_query_size:100:102400, track_stmt_session_slot:0:max, transaction_pending_time:-1:1073741823, transaction_sync_naptime:0:2147483:s, " +
	"transaction_sync_timeout:0:2147483:s, ts_consumer_workers:1:100, ts_cudesc_threshold:0:10000000, ts_valid_partition:1:30, twophase_clean_workers:1:10, " +
	"udf_memory_limit:204800:max:kB, udfworkermemhardlimit:0:max:kB, undo_limit_size_per_transaction:256:max:8kB, undo_retention_time:0:max:s, " +
	"undo_space_limit_size:102400:max:8kB, undo_zone_count:0:1048576, update_lockwait_timeout:0:max:ms, upgrade_mode:0:max, " +
	"user_metric_retention_time:0:3650, vacuum_bulk_read_size:0:64:8kB, vacuum_cost_delay:0:100:ms, vacuum_cost_limit:1:10000, " +
	"vacuum_cost_page_dirty:0:10000, vacuum_cost_page_hit:0:10000, vacuum_cost_page_miss:0:10000, vacuum_gtt_defer_check_age:0:1000000, " +
	"wal_block_size:8192:8192, wdr_snapshot_query_timeout:100:max:s, wdr_snapshot_retention_days:1:8, work_mem:64:max:kB"

// realLimits lists the floating-point parameters as name:min:max. "max" is the largest float64.
const realLimits = "" +
	"allocate_mem_cost:0:max, autovacuum_analyze_scale_factor:0:100, autovacuum_vacuum_scale_factor:0:100, bgwriter_lru_multiplier:0:10, bm25_b:0:1, " +
	"bm25_k1:0:3, bypass_dram:0:1, bypass_nvm:0:1, candidate_buf_percent_target:0.1:0.85, connection_alarm_rate:0:1, cpu_index_tuple_cost:0:max, " +
	"cpu_operator_cost:0:max, cpu_tuple_cost:0:max, cursor_tuple_fraction:0:1, dirty_page_percent_max:0.1:1, dngather_min_rows:-1:max, geqo_seed:0:1, " +
	"max_score_ratio:0.5:1.3, random_page_cost:0:max, seed:-1:1, seq_page_cost:0:max, stream_multiple:0:max, table_skewness_warning_threshold:0:1"

// enumWords lists the enum parameters as name:word|word.
const enumWords = "" +
	"application_type:not_perfect_sharding_type|perfect_sharding_type, auto_explain_level:log|notice, autovacuum_mode:analyze|mix|none|vacuum, " +
	"backslash_quote:0|1|false|no|off|on|safe_encoding|true|yes, " +
	"backtrace_min_messages:debug|debug1|debug2|debug3|debug4|debug5|error|fatal|info|log|notice|panic|warning, " +
	"block_encryption_mode:aes-128-cbc|aes-128-cfb1|aes-128-cfb128|aes-128-cfb8|aes-128-ofb|aes-192-cbc|aes-192-cfb1|aes-192-cfb128|aes-192-cfb8|aes-192-ofb|aes-256-cbc|aes-256-cfb1|aes-256-cfb128|aes-256-cfb8|aes-256-ofb, " +
	"bytea_output:escape|hex, client_min_messages:debug|debug1|debug2|debug3|debug4|debug5|error|fatal|info|log|notice|panic|warning, " +
	"codegen_strategy:partial|pure, comm_sctp_type:hccs|origin|tcp, constraint_exclusion:0|1|false|no|off|on|partition|true|yes, " +
	"cstore_insert_mode:auto|delta|main, default_transaction_isolation:read committed|read uncommitted|repeatable read|serializable, " +
	"explain_perf_mode:normal|pretty|run|summary, instr_unique_sql_track_type:all|top, intervalstyle:a|iso_8601|postgres|postgres_verbose|sql_standard, " +
	"io_priority:high|low|medium|none, log_error_verbosity:default|terse|verbose, " +
	"log_min_error_statement:debug|debug1|debug2|debug3|debug4|debug5|error|fatal|info|log|notice|panic|warning, " +
	"log_min_messages:debug|debug1|debug2|debug3|debug4|debug5|error|fatal|info|log|notice|panic|warning, log_statement:all|ddl|mod|none, " +
	"memory_trace_level:level1|level2|none, memory_tracking_mode:executor|fullexec|none|normal|peak, multi_stats_type:all|bayesnet|mcv, " +
	"nls_length_semantics:byte|char, opfusion_debug_mode:log|off, plan_cache_mode:auto|force_custom_plan|force_generic_plan, " +
	"remotetype:application|coordinator|datanode|gtm|gtmproxy|gtmtool|internaltool, resource_track_level:none|operator|query, " +
	"resource_track_log:detail|summary, " +
	"rewrite_rule:disable_pullup_expr_sublink|disablerep|enable_sublink_pullup_enhanced|intargetlist|lazyagg|magicset|none|partialpush|predpush|predpushforce|predpushnormal|remove_redundant_distinct_group_by|uniquecheck, " +
	"session_replication_role:local|origin|replica, skew_option:lazy|normal|off, " +
	"sql_beta_feature:a_style_coerce|canonical_pathkey|disable_bitmap_cost_with_lossy_pages|extract_pushdown_or_clause|index_cost_with_leaf_pages_only|join_sel_with_cast_func|no_unique_index_first|none|page_est_opt|param_path_gen|param_path_opt|partition_fdw_on|partition_opfusion|plpgsql_stream_fetchall|predpush_same_level|rand_cost_opt|sel_expr_instr|sel_semi_poisson, " +
	"subscription_conflict_resolution:apply_remote|error|keep_local, " +
	"syslog_facility:local0|local1|local2|local3|local4|local5|local6|local7, " +
	"trace_recovery_messages:debug|debug1|debug2|debug3|debug4|debug5|error|fatal|info|log|notice|panic|warning, track_functions:all|none|pl, " +
	"try_vector_engine_strategy:force|off|optimal, xmlbinary:base64|hex, xmloption:content|document"
