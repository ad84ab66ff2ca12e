package mysqld

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/variables"
	"github.com/pandabeardb/panda/internal/support"
)

// Support says what each option and each system variable of mysqld does.
var Support = variables.Support.Join(newerOptions).Join(support.Lists{
	Working: []support.Group{
		{Note: "startup options without a variable", Names: `ansi character_set_client_handshake console default_time_zone help
			safe_user_create skip_grant_tables skip_host_cache ssl sysdate_is_now table_cache user`},
		{Note: "panda's own: the address of the admin port", Names: `panda_admin`},
		{Note: "the binary log and its slaves", Names: `binlog_do_db binlog_ignore_db show_slave_auth_info`},
		{Note: "accepts the two plugins of semi-synchronous replication, which are built in, and refuses others", Names: `plugin_load`},
		{Note: "replication as a slave", Names: `master_info_file master_retry_count replicate_do_db replicate_do_table replicate_ignore_db
			replicate_ignore_table replicate_rewrite_db replicate_same_server_id replicate_wild_do_table replicate_wild_ignore_table`},
	},
	NoEffect: []support.Group{
		{Note: "the ARCHIVE engine is always available", Names: `archive`},
		{Note: "options for debugging or tuning mysqld's process", Names: `exit_info gdb one_thread skip_stack_trace skip_thread_priority
			super_large_pages temp_pool verbose`},
		{Note: "tuning options without a variable", Names: `innodb_file_io_threads metadata_locks_cache_size myisam_block_size`},
		{Note: "options for testing MySQL's replication, and for its XA log", Names: `abort_slave_event_count
			disconnect_slave_event_count init_rpl_role log_tc log_tc_size
			max_binlog_dump_events sporadic_binlog_dump_fail`},
	},
	Unsupported: []support.Group{
		{Note: "this storage engine is not available", Names: `blackhole=OFF federated=OFF ndbcluster=OFF`},
		{Note: "partitioning, InnoDB and its information_schema tables cannot be switched off", Names: `innodb=ON|FORCE partition=ON|FORCE
			innodb_cmp=ON|FORCE innodb_cmp_reset=ON|FORCE innodb_cmpmem=ON|FORCE innodb_cmpmem_reset=ON|FORCE innodb_lock_waits=ON|FORCE
			innodb_locks=ON|FORCE innodb_trx=ON|FORCE`},
		{Note: "panda does not write these logs or log formats", Names: `innodb_status_file=OFF log_isam log_short_format=OFF`},
		{Note: "loadable functions cannot be loaded", Names: `allow_suspicious_udfs=OFF`},
		{Note: "no key file is read", Names: `des_key_file`},
		{Note: "other processes must not use MyISAM's files while the server runs", Names: `external_locking=OFF`},
		{Note: "error messages are in English", Names: `language=english`},
		{Note: "long parameter values are limited by max_allowed_packet", Names: `max_long_data_size`},
		{Note: "memory is not locked", Names: `memlock=OFF`},
		{Note: "resource limits always apply per account", Names: `old_style_user_limits=OFF`},
		{Note: "the server does not wait for a port that is in use", Names: `port_open_timeout=OFF`},
		{Note: "set the individual options that these imply", Names: `safe_mode=OFF skip_new=OFF`},
		{Note: "DATA DIRECTORY and INDEX DIRECTORY are ignored", Names: `symbolic_links=OFF`},
		{Note: "commit prepared XA transactions with XA COMMIT", Names: `tc_heuristic_recover=ROLLBACK`},
		{Note: "panda initializes a new data directory automatically", Names: `bootstrap`, Refused: true},
		{Note: "the process cannot change its root directory; use systemd's RootDirectory= instead", Names: `chroot`, Refused: true},
	},
})

var supportByName = Support.Index()

// newerOptions are the options of MySQL 8.4 that have no variable here.
var newerOptions = support.Lists{
	NoEffect: []support.Group{
		{Note: "MySQL 8.4: as in MySQL, these need `mysqlx` or `performance_schema`", Names: `mysqlx_bind_address mysqlx_port mysqlx_socket performance_schema_instrument`},
		{Note: "MySQL 8.4: panda does not bind memory to NUMA nodes, and needs no upgrade step", Names: `innodb_numa_interleave upgrade`},
	},
	Unsupported: []support.Group{
		{Note: "MySQL 8.4: both password plugins are always available, and the default is fixed", Names: `mysql_native_password=ON
			default_authentication_plugin=caching_sha2_password`},
		{Note: "MySQL 8.4: there is no X Protocol", Names: `mysqlx=OFF`},
		{Note: "MySQL 8.4: panda initializes a new data directory automatically", Names: `initialize initialize_insecure`, Refused: true},
	},
}

var newerOptionsByName = newerOptions.Index()

// formerOptions are variables of MySQL 8.4 that MySQL 5.5 has only as options.
var formerOptions = strings.Fields(`bind_address binlog_row_event_max_size core_file innodb_force_load_corrupted innodb_print_all_deadlocks
	innodb_random_read_ahead innodb_rollback_segments innodb_stats_method log_bin_index log_slow_admin_statements log_slow_slave_statements
	skip_slave_start slave_max_allowed_packet stored_program_cache`)

// isNewerOption reports whether an option came after MySQL 5.5. Such an option cannot be abbreviated.
func isNewerOption(name string) bool {
	_, listed := newerOptionsByName[name]
	return listed || variables.IsNewer(name) && !slices.Contains(formerOptions, name)
}

// olderName translates an option's name from the vocabulary of REPLICA and SOURCE, if MySQL 5.5 has that option.
func olderName(name string) string {
	older := strings.Trim(strings.NewReplacer("_replica_", "_slave_", "_source_", "_master_").Replace("_"+name+"_"), "_")
	if full, _, _ := resolve(older); full == "" || isNewerOption(full) {
		return name
	}
	return older
}
