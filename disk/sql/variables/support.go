package variables

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/internal/support"
)

// Support says what each system variable does.
var Support = support.Lists{
	Working: []support.Group{
		{Note: "access", Names: `automatic_sp_privileges init_connect init_file local_infile max_connect_errors max_connections max_user_connections
			activate_all_roles_on_login auto_generate_certs print_identified_with_as_hex
			old_passwords read_only secure_auth secure_file_priv skip_name_resolve skip_networking skip_show_database
			ssl_ca ssl_capath ssl_cert ssl_cipher ssl_key tls_version`},
		{Note: "connections", Names: `connect_timeout interactive_timeout max_allowed_packet max_prepared_stmt_count net_read_timeout net_write_timeout
			port socket wait_timeout`},
		{Note: "character sets, names and time", Names: `character_set_client character_set_connection character_set_database character_set_filesystem character_set_results
			character_set_server collation_connection collation_database collation_server default_week_format lc_time_names
			lower_case_table_names time_zone timestamp`},
		{Note: "statements", Names: `auto_increment_increment auto_increment_offset cte_max_recursion_depth default_storage_engine div_precision_increment event_scheduler
			explicit_defaults_for_timestamp foreign_key_checks group_concat_max_len identity insert_id last_insert_id max_error_count max_heap_table_size max_join_size max_sp_recursion_depth
			profiling profiling_history_size rand_seed1 rand_seed2 server_id sql_auto_is_null sql_big_selects sql_max_join_size sql_mode sql_notes
			sql_quote_show_create sql_safe_updates sql_select_limit sql_warnings storage_engine updatable_views_with_limit`},
		{Note: "transactions", Names: `autocommit completion_type innodb_flush_log_at_trx_commit innodb_lock_wait_timeout innodb_rollback_on_timeout
			innodb_table_locks lock_wait_timeout transaction_isolation transaction_read_only tx_isolation tx_read_only`},
		{Note: "table locks of MyISAM and MEMORY; `concurrent_insert = ALWAYS` acts as `AUTO`", Names: `concurrent_insert low_priority_updates sql_low_priority_updates`},
		{Note: "when OFF, each column of an InnoDB key is limited to 767 bytes", Names: `innodb_large_prefix`},
		{Note: "with FORCE, the automatic repair of a MyISAM table may drop damaged rows; with BACKUP, a standalone server first copies the data file", Names: `myisam_recover_options`},
		{Note: "panda's own: the MySQL release that a new data directory behaves like, 5.5 or 8.4", Names: `panda_mysql_version`},
		{Note: "panda's own: the version that is reported to clients, such as 5.7.44", Names: `panda_reported_version`},
		{Note: "replication as a slave", Names: `init_slave max_relay_log_size relay_log relay_log_index relay_log_info_file relay_log_purge relay_log_recovery
			relay_log_space_limit report_host report_password report_port report_user slave_compressed_protocol slave_exec_mode slave_load_tmpdir
			slave_net_timeout slave_skip_errors slave_transaction_retries slave_type_conversions sql_slave_skip_counter`},
		{Note: "MySQL 8.4: [GTIDs and checksums](replication.md#with-mysql-84); under 5.5 they are off", Names: `binlog_checksum gtid_mode`},
		{Note: "the binary log", Names: `binlog_cache_size binlog_direct_non_transactional_updates binlog_format
			binlog_stmt_cache_size expire_logs_days log_bin log_bin_trust_function_creators log_slave_updates max_binlog_cache_size max_binlog_size
			max_binlog_stmt_cache_size pseudo_thread_id sql_log_bin sync_binlog`},
		{Note: "semi-synchronous replication", Names: `rpl_semi_sync_master_enabled rpl_semi_sync_master_timeout rpl_semi_sync_master_wait_no_slave
			rpl_semi_sync_slave_enabled`},
		{Note: "panda's own: OFF runs queries as written, with table scans and nested loops", Names: `panda_optimizer`},
		{Note: "Barracuda lets new InnoDB tables be compressed; ROW_FORMAT=DYNAMIC needs no setting", Names: `innodb_file_format`},
		{Note: "full-text search", Names: `ft_boolean_syntax ft_max_word_len ft_min_word_len ft_query_expansion_limit ft_stopword_file`},
		{Note: "files and memory", Names: `datadir innodb_buffer_pool_size innodb_data_file_path innodb_data_home_dir innodb_log_file_size
			innodb_log_files_in_group innodb_log_group_home_dir innodb_open_files open_files_limit pid_file sort_buffer_size table_open_cache tmpdir`},
		{Note: "on a cluster's read port, reads do not wait until the replica has caught up", Names: `panda_stale_reads`},
		{Note: "logs", Names: `general_log general_log_file log log_error log_output log_queries_not_using_indexes log_slow_queries log_warnings
			long_query_time min_examined_row_limit slow_query_log slow_query_log_file sql_log_off`},
		{Note: "read-only variables that describe the server or the session; `--version` prints the version", Names: descriptive},
	},
	NoEffect: []support.Group{
		{Note: "panda either lacks these buffers and caches, or chooses their sizes itself", Names: `back_log big_tables bulk_insert_buffer_size join_buffer_size
			key_buffer_size key_cache_age_threshold key_cache_block_size key_cache_division_limit large_pages max_length_for_sort_data max_tmp_tables
			multi_range_count net_buffer_length net_retry_count preload_buffer_size query_alloc_block_size query_prealloc_size range_alloc_block_size
			read_buffer_size read_rnd_buffer_size sql_big_tables sql_buffer_result table_definition_cache tmp_table_size
			transaction_alloc_block_size transaction_prealloc_size`},
		{Note: "its value is fixed; it exists because tools that read the binary log query it", Names: `binlog_row_image`},
		{Note: "panda caches plans, not results", Names: `query_cache_limit query_cache_min_res_unit query_cache_size query_cache_type query_cache_wlock_invalidate`},
		{Note: "connections are goroutines", Names: `slow_launch_time thread_cache_size thread_concurrency thread_handling thread_stack timed_mutexes`},
		{Note: "hints for MySQL's optimizer", Names: `engine_condition_pushdown innodb_stats_on_metadata innodb_stats_sample_pages max_seeks_for_key
			myisam_stats_method old optimizer_prune_level optimizer_search_depth optimizer_switch`},
		{Note: "INSERT DELAYED is a plain INSERT", Names: `delayed_insert_limit delayed_insert_timeout delayed_queue_size max_delayed_threads max_insert_delayed_threads`},
		{Note: "there is no limit on how many writers may go ahead of a waiting reader of a MyISAM or MEMORY table", Names: `max_write_lock_count`},
		{Note: "tuning of InnoDB's internals", Names: `innodb_adaptive_flushing innodb_adaptive_hash_index innodb_additional_mem_pool_size
			innodb_autoextend_increment innodb_buffer_pool_instances innodb_change_buffering innodb_commit_concurrency innodb_concurrency_tickets
			innodb_flush_method innodb_io_capacity innodb_log_buffer_size innodb_max_dirty_pages_pct innodb_max_purge_lag innodb_mirrored_log_groups
			innodb_old_blocks_pct innodb_old_blocks_time innodb_purge_batch_size innodb_purge_threads innodb_read_ahead_threshold innodb_read_io_threads
			innodb_spin_wait_delay innodb_sync_spin_loops innodb_thread_concurrency innodb_thread_sleep_delay innodb_use_native_aio
			innodb_use_sys_malloc innodb_write_io_threads`},
		{Note: "every new InnoDB table gets its own file, in the format that its ROW_FORMAT needs", Names: `innodb_file_format_check
			innodb_file_format_max innodb_file_per_table`},
		{Note: "tuning of MyISAM's internals", Names: `delay_key_write myisam_data_pointer_size myisam_max_sort_file_size myisam_mmap_size myisam_repair_threads
			myisam_sort_buffer_size myisam_use_mmap skip_external_locking`},
		{Note: "panda always uses the safe setting of these options", Names: `innodb_checksums innodb_doublewrite innodb_fast_shutdown innodb_support_xa
			max_sort_length old_alter_table sync_frm unique_checks`},
		{Note: "a slave commits its position with the rows, and fetches the relay log again after a crash", Names: `sync_master_info sync_relay_log
			sync_relay_log_info`},
		{Note: "panda never delays a slave, and MySQL 5.5 does not use `rpl_recovery_rank` either", Names: `innodb_replication_delay rpl_recovery_rank`},
		{Note: "semi-synchronous replication writes a log message only when it starts or stops waiting", Names: `rpl_semi_sync_master_trace_level rpl_semi_sync_slave_trace_level`},
		{Note: "as in MySQL, these need `performance_schema`", Names: `performance_schema_events_waits_history_long_size performance_schema_events_waits_history_size
			performance_schema_max_cond_classes performance_schema_max_cond_instances performance_schema_max_file_classes
			performance_schema_max_file_handles performance_schema_max_file_instances performance_schema_max_mutex_classes
			performance_schema_max_mutex_instances performance_schema_max_rwlock_classes performance_schema_max_rwlock_instances
			performance_schema_max_table_handles performance_schema_max_table_instances performance_schema_max_thread_classes
			performance_schema_max_thread_instances`},
		{Note: "panda needs no files of a MySQL installation", Names: `basedir character_sets_dir lc_messages_dir plugin_dir`},
		{Note: "MySQL 5.5 does not use them either", Names: `date_format datetime_format new time_format`},
	},
	Unsupported: []support.Group{
		{Note: "MyISAM tables are not synced after each statement or on a timer", Names: `flush=OFF flush_time=0`},
		{Note: "InnoDB cannot be turned off", Names: `ignore_builtin_innodb=OFF`},
		{Note: "AUTO_INCREMENT has only one lock mode", Names: `innodb_autoinc_lock_mode=1`},
		{Note: "gaps are locked as the isolation level says; use READ COMMITTED", Names: `innodb_locks_unsafe_for_binlog=OFF`},
		{Note: "invalid table options cause warnings, never errors; it works under MySQL 8.4", Names: `innodb_strict_mode=OFF`},
		{Note: "CREATE TABLE does not look for leftover MyISAM files that have no table definition", Names: `keep_files_on_create=OFF`},
		{Note: "error messages are in English", Names: `lc_messages=en_US|en_GB`},
		{Note: "performance_schema has no instruments", Names: `performance_schema=OFF`},
		{Note: "use `panda export` to read damaged tables", Names: `innodb_force_recovery=0`, Refused: true},
	},
}.Join(newerSupport)

// The constant `descriptive` lists the purely informational variables.
const descriptive = `character_set_system error_count external_user have_compress have_crypt have_csv have_dynamic_loading have_geometry have_innodb
	have_ndbcluster have_openssl have_partitioning have_profiling have_query_cache have_rtree_keys have_ssl have_symlink hostname innodb_version
	large_files_support large_page_size license locked_in_memory lower_case_file_system protocol_version proxy_user system_time_zone version
	version_comment version_compile_machine version_compile_os warning_count`

// newerDescriptive lists the purely informational ones among newerVars.
const newerDescriptive = ` build_id gtid_executed gtid_owned gtid_purged have_statement_timeout log_bin_basename relay_log_basename server_uuid
	statement_id version_compile_zlib`

var supportByName = Support.Index()

// IsOption reports whether an option may set a variable. The variable must have a global value, and must not be purely
// informational.
func IsOption(name string) bool {
	i, ok := indexes[name]
	return ok && sysVars[i].flags&hasGlobal != 0 && !slices.Contains(strings.Fields(descriptive+newerDescriptive), name)
}

// HasEffect reports whether a variable changes what this server does.
func HasEffect(name string) bool { return supportByName[name].Class == support.Working }

// unsupportedWarning returns the warning for a SET whose value will have no effect, or nil.
func (g *Global) unsupportedWarning(r *sysVar, value setting) *errno.Error {
	e := supportByName[r.name]
	if e.Class != support.Unsupported || !e.Reported(r.kind.format(value)) || WorksOnlyUnder(g.personality, r.name) {
		return nil
	}
	return &errno.Error{Code: errno.NotSupportedYet, State: errno.State(errno.NotSupportedYet), Text: "'" + r.name + "' is not supported: " + e.Note}
}

// WorksOnlyUnder reports whether the personality implements a variable that Support lists as unsupported.
func WorksOnlyUnder(p personality.Personality, name string) bool {
	return name == "innodb_strict_mode" && p.ValidatesDefinitionsStrictly()
}
