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
			binlog_row_metadata enforce_gtid_consistency gtid_executed gtid_next gtid_owned gtid_purged log_statements_unsafe_for_binlog`},
		{Note: "MySQL 8.4: access and SET PERSIST", Names: `mandatory_roles persisted_globals_load require_secure_transport`},
		{Note: "MySQL 8.4: the goroutines that change rows on a replica, or on a cluster's follower", Names: `replica_parallel_workers slave_parallel_workers`},
		{Note: "MySQL 8.4: the newer names of replication variables", Names: `
			init_replica log_replica_updates replica_compressed_protocol replica_exec_mode replica_load_tmpdir replica_net_timeout
			replica_skip_errors replica_transaction_retries replica_type_conversions sql_replica_skip_counter
			replica_max_allowed_packet skip_replica_start`},
		{Note: "options in MySQL 5.5, and also variables in MySQL 8.4", Names: `
			bind_address binlog_row_event_max_size core_file log_bin_index skip_slave_start`},
		{Note: "MySQL 8.4; under 5.5, administrative statements always reach the slow log, and a slave accepts events of up to 1 GB", Names: `
			log_slow_admin_statements slave_max_allowed_packet`},
		{Note: "MySQL 8.4: read-only; `build_id` and `version_compile_zlib` are empty", Names: `
			build_id log_bin_basename relay_log_basename statement_id version_compile_zlib`},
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
			innodb_fsync_threshold innodb_idle_flush_pct innodb_purge_rseg_truncate_frequency
			innodb_buffer_pool_filename innodb_compression_failure_threshold_pct innodb_compression_pad_pct_max innodb_disable_sort_file_cache
			innodb_doublewrite_batch_size innodb_extend_and_initialize innodb_ft_num_word_optimize innodb_ft_sort_pll_degree
			innodb_log_spin_cpu_abs_lwm innodb_log_spin_cpu_pct_hwm innodb_log_wait_for_flush_spin_hwm innodb_segment_reserve_factor
			innodb_spin_wait_pause_multiplier innodb_validate_tablespace_paths`},
		{Note: "MySQL 8.4: panda keeps its own statistics, and information_schema is always current", Names: `
			eq_range_index_dive_limit histogram_generation_max_mem_size information_schema_stats_expiry innodb_stats_auto_recalc
			innodb_stats_persistent innodb_stats_persistent_sample_pages innodb_stats_transient_sample_pages range_optimizer_max_mem_size
			innodb_stats_include_delete_marked optimizer_max_subgraph_pairs`},
		{Note: "MySQL 8.4: panda either lacks these buffers and caches, or chooses their sizes itself", Names: `
			host_cache_size internal_tmp_mem_storage_engine max_digest_length schema_definition_cache select_into_buffer_size
			set_operations_buffer_size stored_program_definition_cache table_open_cache_instances tablespace_definition_cache
			temptable_max_mmap temptable_max_ram temptable_use_mmap
			ssl_session_cache_timeout`},
		{Note: "MySQL 8.4: windows are always exact, and there is no optimizer trace", Names: `
			windowing_use_high_precision optimizer_trace_features optimizer_trace_limit optimizer_trace_max_mem_size optimizer_trace_offset`},
		{Note: "MySQL 8.4: tuning of MySQL's replication; panda always commits in the order of the log", Names: `
			binlog_group_commit_sync_delay binlog_group_commit_sync_no_delay_count binlog_order_commits
			binlog_transaction_dependency_history_size replica_parallel_type replica_pending_jobs_size_max
			replica_preserve_commit_order slave_parallel_type slave_preserve_commit_order sync_source_info
			binlog_gtid_simple_recovery binlog_max_flush_queue_time gtid_executed_compression_period replica_checkpoint_group
			replica_checkpoint_period replication_optimize_for_static_plugin_config replication_sender_observe_commit_only rpl_read_size
			slave_checkpoint_group slave_checkpoint_period slave_pending_jobs_size_max`},
		{Note: "MySQL 8.4: the output of mysqlbinlog and mysqldump sets them", Names: `
			immediate_server_version original_commit_timestamp original_server_version pseudo_replica_mode pseudo_slave_mode
			show_create_table_skip_secondary_engine show_gipk_in_create_table_and_information_schema`},
		{Note: "MySQL 8.4: as in MySQL, these need session tracking, which the server does not offer to clients", Names: `
			session_track_gtids session_track_schema session_track_state_change session_track_system_variables session_track_transaction_info`},
		{Note: "tuning options in MySQL 5.5, and also variables in MySQL 8.4", Names: `
			innodb_random_read_ahead innodb_rollback_segments innodb_stats_method stored_program_cache`},
		{Note: "MySQL 8.4: as in MySQL, these need `performance_schema`", Names: `
			performance_schema_accounts_size performance_schema_digests_size performance_schema_error_size
			performance_schema_events_stages_history_long_size performance_schema_events_stages_history_size
			performance_schema_events_statements_history_long_size performance_schema_events_statements_history_size
			performance_schema_events_transactions_history_long_size performance_schema_events_transactions_history_size
			performance_schema_hosts_size performance_schema_max_digest_length performance_schema_max_digest_sample_age
			performance_schema_max_index_stat performance_schema_max_memory_classes performance_schema_max_metadata_locks
			performance_schema_max_meter_classes performance_schema_max_metric_classes performance_schema_max_prepared_statements_instances
			performance_schema_max_program_instances performance_schema_max_socket_classes performance_schema_max_socket_instances
			performance_schema_max_sql_text_length performance_schema_max_stage_classes performance_schema_max_statement_classes
			performance_schema_max_statement_stack performance_schema_max_table_lock_stat performance_schema_session_connect_attrs_size
			performance_schema_setup_actors_size performance_schema_setup_objects_size performance_schema_show_processlist
			performance_schema_users_size`},
		{Note: "MySQL 8.4: as in MySQL, these need `admin_address`", Names: `
			admin_ssl_ca admin_ssl_capath admin_ssl_cert admin_ssl_cipher admin_ssl_crl admin_ssl_crlpath admin_ssl_key admin_tls_ciphersuites
			admin_tls_version create_admin_listener_thread`},
		{Note: "MySQL 8.4: these need NDB, Group Replication, a secondary engine, or the plugins for memcached or `sha256_password`, which panda lacks", Names: `
			innodb_api_bk_commit_interval innodb_api_disable_rowlock innodb_api_enable_binlog innodb_api_enable_mdl innodb_api_trx_level
			sha256_password_auto_generate_rsa_keys sha256_password_private_key_path sha256_password_proxy_users sha256_password_public_key_path
			group_replication_consistency replica_allow_batching secondary_engine_cost_threshold slave_allow_batching transaction_allow_batching`},
		{Note: "MySQL 8.4: these only tune a feature that panda refuses", Names: `
			binlog_rotate_encryption_master_key_at_startup binlog_transaction_compression_level_zstd connection_memory_chunk_size
			generated_random_password_length innodb_monitor_disable innodb_monitor_reset innodb_monitor_reset_all max_points_in_geometry
			mysql_native_password_proxy_users select_into_disk_sync_delay table_encryption_privilege_check`},
	},
	Unsupported: []support.Group{
		{Note: "MySQL 8.4: the logs have one format and level of detail", Names: `
			log_error_suppression_list= log_error_verbosity=2 log_slow_extra=OFF log_timestamps=UTC
			innodb_monitor_enable= innodb_status_output=OFF innodb_status_output_locks=OFF log_raw=OFF
			log_throttle_queries_not_using_indexes=0 log_error_services=log_sink_internal log_slow_replica_statements=OFF
			innodb_cmp_per_index_enabled=OFF innodb_ft_aux_table= innodb_ft_enable_diag_print=OFF innodb_print_ddl_logs=OFF`},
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
		{Note: "panda does not write these logs", Names: `
			innodb_print_all_deadlocks=OFF log_slow_slave_statements=OFF`},
		{Note: "use `panda export` to read damaged tables", Names: `
			innodb_force_load_corrupted=OFF`},
		{Note: "MySQL 8.4: panda has fixed rules and limits in their place", Names: `
			authentication_policy=*,, binlog_error_action=ABORT_SERVER caching_sha2_password_digest_rounds=5000
			connection_memory_limit=18446744073709551615 explain_json_format_version=2 global_connection_memory_limit=18446744073709551615
			global_connection_memory_tracking=OFF innodb_optimize_fulltext_only=OFF parser_max_mem_size=18446744073709551615
			protocol_compression_algorithms=zlib,uncompressed rbr_exec_mode=STRICT regexp_stack_limit=0 regexp_time_limit=3
			rpl_stop_replica_timeout=31536000 rpl_stop_slave_timeout=31536000 select_into_disk_sync=OFF server_id_bits=32 ssl_session_cache_mode=ON
			tls_certificates_enforced_validation=OFF xa_detach_on_prepare=OFF`},
		{Note: "MySQL 8.4: the replica verifies checksums, as it receives the events", Names: `
			master_verify_checksum=OFF replica_sql_verify_checksum=ON slave_sql_verify_checksum=ON source_verify_checksum=OFF`},
		{Note: "MySQL 8.4: InnoDB's files are in the data directory, and the buffer pool is not saved", Names: `
			innodb_buffer_pool_dump_now=OFF innodb_buffer_pool_load_abort=OFF innodb_buffer_pool_load_now=OFF innodb_directories=
			innodb_doublewrite_dir= innodb_redo_log_archive_dirs= innodb_temp_tablespaces_dir= innodb_undo_directory=./`},
		{Note: "MySQL 8.4: there is no keyring, and the RSA key is made at each start", Names: `
			caching_sha2_password_auto_generate_rsa_keys=ON caching_sha2_password_private_key_path= caching_sha2_password_public_key_path=
			keyring_operations=OFF persist_only_admin_x509_subject= persist_sensitive_variables_in_plaintext=ON`},
		{Note: "MySQL 8.4: InnoDB's FULLTEXT indexes have one list of stop words", Names: `
			innodb_ft_server_stopword_table= innodb_ft_user_stopword_table=`, Refused: true},
		{Note: "MySQL 8.4: panda does not encrypt its files", Names: `
			binlog_encryption=OFF default_table_encryption=OFF innodb_redo_log_encrypt=OFF innodb_undo_log_encrypt=OFF`, Refused: true},
		{Note: "MySQL 8.4: this restriction is not implemented", Names: `
			default_password_lifetime=0 innodb_read_only=OFF offline_mode=OFF partial_revokes=OFF password_history=0
			password_require_current=OFF password_reuse_interval=0
			ssl_crl= ssl_crlpath= ssl_fips_mode=OFF`, Refused: true},
	},
}
