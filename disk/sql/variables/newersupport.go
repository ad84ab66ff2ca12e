package variables

import "github.com/pandabeardb/panda/internal/support"

// newerSupport says what each of newerVars does. SET refuses an unsupported value.
var newerSupport = support.Lists{
	Working: []support.Group{
		{Note: "MySQL 8.4: a FULLTEXT index of InnoDB keeps the values that it was created with", Names: `
			innodb_ft_enable_stopword innodb_ft_max_token_size innodb_ft_min_token_size ngram_token_size`},
		{Note: "MySQL 8.4: does not apply to replicated statements", Names: `sql_require_primary_key`},
		{Note: "MySQL 8.4: applies only while foreign_key_checks is on", Names: `restrict_fk_on_non_standard_key`},
		{Note: "MySQL 8.4: limits, logs and identity", Names: `
			binlog_expire_logs_seconds innodb_redo_log_capacity max_execution_time super_read_only have_statement_timeout server_uuid
			binlog_row_metadata enforce_gtid_consistency gtid_executed gtid_next gtid_owned gtid_purged`},
		{Note: "MySQL 8.4: access and SET PERSIST", Names: `mandatory_roles persisted_globals_load require_secure_transport`},
		{Note: "MySQL 8.4: the goroutines that change rows on a replica, or on a cluster's follower", Names: `replica_parallel_workers slave_parallel_workers`},
		{Note: "MySQL 8.4: the newer names of replication variables", Names: `
			init_replica log_replica_updates replica_compressed_protocol replica_exec_mode replica_load_tmpdir replica_net_timeout
			replica_skip_errors replica_transaction_retries replica_type_conversions sql_replica_skip_counter`},
	},
	NoEffect: []support.Group{
		{Note: "MySQL 8.4: tuning of InnoDB's internals", Names: `
			innodb_adaptive_flushing_lwm innodb_adaptive_hash_index_parts innodb_adaptive_max_sleep_delay innodb_buffer_pool_chunk_size
			innodb_buffer_pool_dump_at_shutdown innodb_buffer_pool_dump_pct innodb_buffer_pool_in_core_file innodb_buffer_pool_load_at_startup
			innodb_change_buffer_max_size innodb_checksum_algorithm innodb_compression_level innodb_ddl_buffer_size innodb_ddl_threads
			innodb_doublewrite_files innodb_doublewrite_pages innodb_fill_factor innodb_flush_log_at_timeout innodb_flush_neighbors
			innodb_flush_sync innodb_flushing_avg_loops innodb_ft_cache_size innodb_ft_result_cache_limit innodb_ft_total_cache_size
			innodb_io_capacity_max innodb_log_checksums innodb_log_compressed_pages innodb_log_write_ahead_size innodb_log_writer_threads
			innodb_lru_scan_depth innodb_max_dirty_pages_pct_lwm innodb_max_purge_lag_delay innodb_max_undo_log_size
			innodb_online_alter_log_max_size innodb_page_cleaners innodb_parallel_read_threads innodb_sort_buffer_size innodb_sync_array_size
			innodb_temp_data_file_path innodb_undo_log_truncate innodb_undo_tablespaces innodb_use_fdatasync
			innodb_fsync_threshold innodb_idle_flush_pct innodb_purge_rseg_truncate_frequency`},
		{Note: "MySQL 8.4: panda keeps its own statistics, and information_schema is always current", Names: `
			eq_range_index_dive_limit histogram_generation_max_mem_size information_schema_stats_expiry innodb_stats_auto_recalc
			innodb_stats_persistent innodb_stats_persistent_sample_pages innodb_stats_transient_sample_pages range_optimizer_max_mem_size
			innodb_stats_include_delete_marked`},
		{Note: "MySQL 8.4: panda either lacks these buffers and caches, or chooses their sizes itself", Names: `
			host_cache_size internal_tmp_mem_storage_engine max_digest_length schema_definition_cache select_into_buffer_size
			set_operations_buffer_size stored_program_definition_cache table_open_cache_instances tablespace_definition_cache
			temptable_max_mmap temptable_max_ram temptable_use_mmap
			ssl_session_cache_timeout`},
		{Note: "MySQL 8.4: windows are always exact, and there is no optimizer trace", Names: `
			windowing_use_high_precision optimizer_trace_max_mem_size`},
		{Note: "MySQL 8.4: tuning of MySQL's replication; panda always commits in the order of the log", Names: `
			binlog_group_commit_sync_delay binlog_group_commit_sync_no_delay_count binlog_order_commits
			binlog_transaction_dependency_history_size replica_parallel_type replica_pending_jobs_size_max
			replica_preserve_commit_order slave_parallel_type slave_preserve_commit_order sync_source_info`},
		{Note: "MySQL 8.4: the output of mysqlbinlog and mysqldump sets them", Names: `
			immediate_server_version original_commit_timestamp original_server_version pseudo_replica_mode pseudo_slave_mode
			show_create_table_skip_secondary_engine show_gipk_in_create_table_and_information_schema`},
		{Note: "MySQL 8.4: as in MySQL, these need session tracking, which the server does not offer to clients", Names: `
			session_track_gtids session_track_schema session_track_state_change session_track_system_variables session_track_transaction_info`},
	},
	Unsupported: []support.Group{
		{Note: "MySQL 8.4: the logs have one format and level of detail", Names: `
			log_error_suppression_list= log_error_verbosity=2 log_slow_extra=OFF log_timestamps=UTC
			innodb_monitor_enable= innodb_status_output=OFF innodb_status_output_locks=OFF log_raw=OFF
			log_throttle_queries_not_using_indexes=0`},
		{Note: "MySQL 8.4: the binary log has one format", Names: `
			binlog_expire_logs_auto_purge=ON binlog_row_value_options= binlog_rows_query_log_events=OFF
			binlog_transaction_compression=OFF`},
		{Note: "MySQL 8.4: only the default is implemented", Names: `
			block_encryption_mode=aes-128-ecb default_collation_for_utf8mb4=utf8mb4_0900_ai_ci default_tmp_storage_engine=InnoDB
			disabled_storage_engines= explain_format=TRADITIONAL innodb_deadlock_detect=ON innodb_dedicated_server=OFF
			innodb_default_row_format=dynamic innodb_page_size=16384 optimizer_trace=enabled=off,one_line=off|enabled=off
			require_row_format=OFF resultset_metadata=FULL show_create_table_verbosity=OFF sql_generate_invisible_primary_key=OFF
			terminology_use_previous=NONE|BEFORE_8_0_26|BEFORE_8_2_0 use_secondary_engine=ON|OFF
			admin_address= admin_port=33062 check_proxy_users=OFF disconnect_on_expired_password=ON end_markers_in_json=OFF innodb_tmpdir=
			tls_ciphersuites=`},
		{Note: "MySQL 8.4: InnoDB's FULLTEXT indexes have one list of stop words", Names: `
			innodb_ft_server_stopword_table= innodb_ft_user_stopword_table=`, Refused: true},
		{Note: "MySQL 8.4: panda does not encrypt its files", Names: `
			binlog_encryption=OFF default_table_encryption=OFF innodb_redo_log_encrypt=OFF innodb_undo_log_encrypt=OFF`, Refused: true},
		{Note: "MySQL 8.4: this restriction is not implemented", Names: `
			default_password_lifetime=0 innodb_read_only=OFF offline_mode=OFF partial_revokes=OFF password_history=0
			password_require_current=OFF password_reuse_interval=0
			ssl_crl= ssl_crlpath=`, Refused: true},
	},
}
