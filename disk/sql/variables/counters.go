package variables

// A Counter identifies a status variable.
type Counter uint16

// The counters are in the order in which MySQL 5.5.9 shows them.
const (
	AbortedClients Counter = iota
	AbortedConnects
	BinlogCacheDiskUse
	BinlogCacheUse
	BinlogStmtCacheDiskUse
	BinlogStmtCacheUse
	BytesReceived
	BytesSent
	ComAdminCommands
	ComAssignToKeycache
	ComAlterDb
	ComAlterDbUpgrade
	ComAlterEvent
	ComAlterFunction
	ComAlterProcedure
	ComAlterServer
	ComAlterTable
	ComAlterTablespace
	ComAnalyze
	ComBegin
	ComBinlog
	ComCallProcedure
	ComChangeDb
	ComChangeMaster
	ComCheck
	ComChecksum
	ComCommit
	ComCreateDb
	ComCreateEvent
	ComCreateFunction
	ComCreateIndex
	ComCreateProcedure
	ComCreateServer
	ComCreateTable
	ComCreateTrigger
	ComCreateUdf
	ComCreateUser
	ComCreateView
	ComDeallocSql
	ComDelete
	ComDeleteMulti
	ComDo
	ComDropDb
	ComDropEvent
	ComDropFunction
	ComDropIndex
	ComDropProcedure
	ComDropServer
	ComDropTable
	ComDropTrigger
	ComDropUser
	ComDropView
	ComEmptyQuery
	ComExecuteSql
	ComFlush
	ComGrant
	ComHaClose
	ComHaOpen
	ComHaRead
	ComHelp
	ComInsert
	ComInsertSelect
	ComInstallPlugin
	ComKill
	ComLoad
	ComLockTables
	ComOptimize
	ComPreloadKeys
	ComPrepareSql
	ComPurge
	ComPurgeBeforeDate
	ComReleaseSavepoint
	ComRenameTable
	ComRenameUser
	ComRepair
	ComReplace
	ComReplaceSelect
	ComReset
	ComResignal
	ComRevoke
	ComRevokeAll
	ComRollback
	ComRollbackToSavepoint
	ComSavepoint
	ComSelect
	ComSetOption
	ComSignal
	ComShowAuthors
	ComShowBinlogEvents
	ComShowBinlogs
	ComShowCharsets
	ComShowCollations
	ComShowContributors
	ComShowCreateDb
	ComShowCreateEvent
	ComShowCreateFunc
	ComShowCreateProc
	ComShowCreateTable
	ComShowCreateTrigger
	ComShowDatabases
	ComShowEngineLogs
	ComShowEngineMutex
	ComShowEngineStatus
	ComShowEvents
	ComShowErrors
	ComShowFields
	ComShowFunctionStatus
	ComShowGrants
	ComShowKeys
	ComShowMasterStatus
	ComShowNewMaster
	ComShowOpenTables
	ComShowPlugins
	ComShowPrivileges
	ComShowProcedureStatus
	ComShowProcesslist
	ComShowProfile
	ComShowProfiles
	ComShowRelaylogEvents
	ComShowSlaveHosts
	ComShowSlaveStatus
	ComShowStatus
	ComShowStorageEngines
	ComShowTableStatus
	ComShowTables
	ComShowTriggers
	ComShowVariables
	ComShowWarnings
	ComSlaveStart
	ComSlaveStop
	ComStmtClose
	ComStmtExecute
	ComStmtFetch
	ComStmtPrepare
	ComStmtReprepare
	ComStmtReset
	ComStmtSendLongData
	ComTruncate
	ComUninstallPlugin
	ComUnlockTables
	ComUpdate
	ComUpdateMulti
	ComXaCommit
	ComXaEnd
	ComXaPrepare
	ComXaRecover
	ComXaRollback
	ComXaStart
	Compression
	Connections
	CreatedTmpDiskTables
	CreatedTmpFiles
	CreatedTmpTables
	DelayedErrors
	DelayedInsertThreads
	DelayedWrites
	FlushCommands
	HandlerCommit
	HandlerDelete
	HandlerDiscover
	HandlerPrepare
	HandlerReadFirst
	HandlerReadKey
	HandlerReadLast
	HandlerReadNext
	HandlerReadPrev
	HandlerReadRnd
	HandlerReadRndNext
	HandlerRollback
	HandlerSavepoint
	HandlerSavepointRollback
	HandlerUpdate
	HandlerWrite
	InnodbBufferPoolPagesData
	InnodbBufferPoolPagesDirty
	InnodbBufferPoolPagesFlushed
	InnodbBufferPoolPagesFree
	InnodbBufferPoolPagesMisc
	InnodbBufferPoolPagesTotal
	InnodbBufferPoolReadAhead
	InnodbBufferPoolReadAheadEvicted
	InnodbBufferPoolReadRequests
	InnodbBufferPoolReads
	InnodbBufferPoolWaitFree
	InnodbBufferPoolWriteRequests
	InnodbDataFsyncs
	InnodbDataPendingFsyncs
	InnodbDataPendingReads
	InnodbDataPendingWrites
	InnodbDataRead
	InnodbDataReads
	InnodbDataWrites
	InnodbDataWritten
	InnodbDblwrPagesWritten
	InnodbDblwrWrites
	InnodbHaveAtomicBuiltins
	InnodbLogWaits
	InnodbLogWriteRequests
	InnodbLogWrites
	InnodbOsLogFsyncs
	InnodbOsLogPendingFsyncs
	InnodbOsLogPendingWrites
	InnodbOsLogWritten
	InnodbPageSize
	InnodbPagesCreated
	InnodbPagesRead
	InnodbPagesWritten
	InnodbRowLockCurrentWaits
	InnodbRowLockTime
	InnodbRowLockTimeAvg
	InnodbRowLockTimeMax
	InnodbRowLockWaits
	InnodbRowsDeleted
	InnodbRowsInserted
	InnodbRowsRead
	InnodbRowsUpdated
	InnodbTruncatedStatusWrites
	KeyBlocksNotFlushed
	KeyBlocksUnused
	KeyBlocksUsed
	KeyReadRequests
	KeyReads
	KeyWriteRequests
	KeyWrites
	LastQueryCost
	MaxUsedConnections
	NotFlushedDelayedRows
	OpenFiles
	OpenStreams
	OpenTableDefinitions
	OpenTables
	OpenedFiles
	OpenedTableDefinitions
	OpenedTables
	PerformanceSchemaCondClassesLost
	PerformanceSchemaCondInstancesLost
	PerformanceSchemaFileClassesLost
	PerformanceSchemaFileHandlesLost
	PerformanceSchemaFileInstancesLost
	PerformanceSchemaLockerLost
	PerformanceSchemaMutexClassesLost
	PerformanceSchemaMutexInstancesLost
	PerformanceSchemaRwlockClassesLost
	PerformanceSchemaRwlockInstancesLost
	PerformanceSchemaTableHandlesLost
	PerformanceSchemaTableInstancesLost
	PerformanceSchemaThreadClassesLost
	PerformanceSchemaThreadInstancesLost
	PreparedStmtCount
	QcacheFreeBlocks
	QcacheFreeMemory
	QcacheHits
	QcacheInserts
	QcacheLowmemPrunes
	QcacheNotCached
	QcacheQueriesInCache
	QcacheTotalBlocks
	Queries
	Questions
	RplStatus
	SelectFullJoin
	SelectFullRangeJoin
	SelectRange
	SelectRangeCheck
	SelectScan
	SlaveHeartbeatPeriod
	SlaveOpenTempTables
	SlaveReceivedHeartbeats
	SlaveRetriedTransactions
	SlaveRunning
	SlowLaunchThreads
	SlowQueries
	SortMergePasses
	SortRange
	SortRows
	SortScan
	TableLocksImmediate
	TableLocksWaited
	TcLogMaxPagesUsed
	TcLogPageSize
	TcLogPageWaits
	ThreadsCached
	ThreadsConnected
	ThreadsCreated
	ThreadsRunning
	Uptime
	UptimeSinceFlushStatus
	counterCount
)

var counterNames = [counterCount]string{
	AbortedClients:                       "Aborted_clients",
	AbortedConnects:                      "Aborted_connects",
	BinlogCacheDiskUse:                   "Binlog_cache_disk_use",
	BinlogCacheUse:                       "Binlog_cache_use",
	BinlogStmtCacheDiskUse:               "Binlog_stmt_cache_disk_use",
	BinlogStmtCacheUse:                   "Binlog_stmt_cache_use",
	BytesReceived:                        "Bytes_received",
	BytesSent:                            "Bytes_sent",
	ComAdminCommands:                     "Com_admin_commands",
	ComAssignToKeycache:                  "Com_assign_to_keycache",
	ComAlterDb:                           "Com_alter_db",
	ComAlterDbUpgrade:                    "Com_alter_db_upgrade",
	ComAlterEvent:                        "Com_alter_event",
	ComAlterFunction:                     "Com_alter_function",
	ComAlterProcedure:                    "Com_alter_procedure",
	ComAlterServer:                       "Com_alter_server",
	ComAlterTable:                        "Com_alter_table",
	ComAlterTablespace:                   "Com_alter_tablespace",
	ComAnalyze:                           "Com_analyze",
	ComBegin:                             "Com_begin",
	ComBinlog:                            "Com_binlog",
	ComCallProcedure:                     "Com_call_procedure",
	ComChangeDb:                          "Com_change_db",
	ComChangeMaster:                      "Com_change_master",
	ComCheck:                             "Com_check",
	ComChecksum:                          "Com_checksum",
	ComCommit:                            "Com_commit",
	ComCreateDb:                          "Com_create_db",
	ComCreateEvent:                       "Com_create_event",
	ComCreateFunction:                    "Com_create_function",
	ComCreateIndex:                       "Com_create_index",
	ComCreateProcedure:                   "Com_create_procedure",
	ComCreateServer:                      "Com_create_server",
	ComCreateTable:                       "Com_create_table",
	ComCreateTrigger:                     "Com_create_trigger",
	ComCreateUdf:                         "Com_create_udf",
	ComCreateUser:                        "Com_create_user",
	ComCreateView:                        "Com_create_view",
	ComDeallocSql:                        "Com_dealloc_sql",
	ComDelete:                            "Com_delete",
	ComDeleteMulti:                       "Com_delete_multi",
	ComDo:                                "Com_do",
	ComDropDb:                            "Com_drop_db",
	ComDropEvent:                         "Com_drop_event",
	ComDropFunction:                      "Com_drop_function",
	ComDropIndex:                         "Com_drop_index",
	ComDropProcedure:                     "Com_drop_procedure",
	ComDropServer:                        "Com_drop_server",
	ComDropTable:                         "Com_drop_table",
	ComDropTrigger:                       "Com_drop_trigger",
	ComDropUser:                          "Com_drop_user",
	ComDropView:                          "Com_drop_view",
	ComEmptyQuery:                        "Com_empty_query",
	ComExecuteSql:                        "Com_execute_sql",
	ComFlush:                             "Com_flush",
	ComGrant:                             "Com_grant",
	ComHaClose:                           "Com_ha_close",
	ComHaOpen:                            "Com_ha_open",
	ComHaRead:                            "Com_ha_read",
	ComHelp:                              "Com_help",
	ComInsert:                            "Com_insert",
	ComInsertSelect:                      "Com_insert_select",
	ComInstallPlugin:                     "Com_install_plugin",
	ComKill:                              "Com_kill",
	ComLoad:                              "Com_load",
	ComLockTables:                        "Com_lock_tables",
	ComOptimize:                          "Com_optimize",
	ComPreloadKeys:                       "Com_preload_keys",
	ComPrepareSql:                        "Com_prepare_sql",
	ComPurge:                             "Com_purge",
	ComPurgeBeforeDate:                   "Com_purge_before_date",
	ComReleaseSavepoint:                  "Com_release_savepoint",
	ComRenameTable:                       "Com_rename_table",
	ComRenameUser:                        "Com_rename_user",
	ComRepair:                            "Com_repair",
	ComReplace:                           "Com_replace",
	ComReplaceSelect:                     "Com_replace_select",
	ComReset:                             "Com_reset",
	ComResignal:                          "Com_resignal",
	ComRevoke:                            "Com_revoke",
	ComRevokeAll:                         "Com_revoke_all",
	ComRollback:                          "Com_rollback",
	ComRollbackToSavepoint:               "Com_rollback_to_savepoint",
	ComSavepoint:                         "Com_savepoint",
	ComSelect:                            "Com_select",
	ComSetOption:                         "Com_set_option",
	ComSignal:                            "Com_signal",
	ComShowAuthors:                       "Com_show_authors",
	ComShowBinlogEvents:                  "Com_show_binlog_events",
	ComShowBinlogs:                       "Com_show_binlogs",
	ComShowCharsets:                      "Com_show_charsets",
	ComShowCollations:                    "Com_show_collations",
	ComShowContributors:                  "Com_show_contributors",
	ComShowCreateDb:                      "Com_show_create_db",
	ComShowCreateEvent:                   "Com_show_create_event",
	ComShowCreateFunc:                    "Com_show_create_func",
	ComShowCreateProc:                    "Com_show_create_proc",
	ComShowCreateTable:                   "Com_show_create_table",
	ComShowCreateTrigger:                 "Com_show_create_trigger",
	ComShowDatabases:                     "Com_show_databases",
	ComShowEngineLogs:                    "Com_show_engine_logs",
	ComShowEngineMutex:                   "Com_show_engine_mutex",
	ComShowEngineStatus:                  "Com_show_engine_status",
	ComShowEvents:                        "Com_show_events",
	ComShowErrors:                        "Com_show_errors",
	ComShowFields:                        "Com_show_fields",
	ComShowFunctionStatus:                "Com_show_function_status",
	ComShowGrants:                        "Com_show_grants",
	ComShowKeys:                          "Com_show_keys",
	ComShowMasterStatus:                  "Com_show_master_status",
	ComShowNewMaster:                     "Com_show_new_master",
	ComShowOpenTables:                    "Com_show_open_tables",
	ComShowPlugins:                       "Com_show_plugins",
	ComShowPrivileges:                    "Com_show_privileges",
	ComShowProcedureStatus:               "Com_show_procedure_status",
	ComShowProcesslist:                   "Com_show_processlist",
	ComShowProfile:                       "Com_show_profile",
	ComShowProfiles:                      "Com_show_profiles",
	ComShowRelaylogEvents:                "Com_show_relaylog_events",
	ComShowSlaveHosts:                    "Com_show_slave_hosts",
	ComShowSlaveStatus:                   "Com_show_slave_status",
	ComShowStatus:                        "Com_show_status",
	ComShowStorageEngines:                "Com_show_storage_engines",
	ComShowTableStatus:                   "Com_show_table_status",
	ComShowTables:                        "Com_show_tables",
	ComShowTriggers:                      "Com_show_triggers",
	ComShowVariables:                     "Com_show_variables",
	ComShowWarnings:                      "Com_show_warnings",
	ComSlaveStart:                        "Com_slave_start",
	ComSlaveStop:                         "Com_slave_stop",
	ComStmtClose:                         "Com_stmt_close",
	ComStmtExecute:                       "Com_stmt_execute",
	ComStmtFetch:                         "Com_stmt_fetch",
	ComStmtPrepare:                       "Com_stmt_prepare",
	ComStmtReprepare:                     "Com_stmt_reprepare",
	ComStmtReset:                         "Com_stmt_reset",
	ComStmtSendLongData:                  "Com_stmt_send_long_data",
	ComTruncate:                          "Com_truncate",
	ComUninstallPlugin:                   "Com_uninstall_plugin",
	ComUnlockTables:                      "Com_unlock_tables",
	ComUpdate:                            "Com_update",
	ComUpdateMulti:                       "Com_update_multi",
	ComXaCommit:                          "Com_xa_commit",
	ComXaEnd:                             "Com_xa_end",
	ComXaPrepare:                         "Com_xa_prepare",
	ComXaRecover:                         "Com_xa_recover",
	ComXaRollback:                        "Com_xa_rollback",
	ComXaStart:                           "Com_xa_start",
	Compression:                          "Compression",
	Connections:                          "Connections",
	CreatedTmpDiskTables:                 "Created_tmp_disk_tables",
	CreatedTmpFiles:                      "Created_tmp_files",
	CreatedTmpTables:                     "Created_tmp_tables",
	DelayedErrors:                        "Delayed_errors",
	DelayedInsertThreads:                 "Delayed_insert_threads",
	DelayedWrites:                        "Delayed_writes",
	FlushCommands:                        "Flush_commands",
	HandlerCommit:                        "Handler_commit",
	HandlerDelete:                        "Handler_delete",
	HandlerDiscover:                      "Handler_discover",
	HandlerPrepare:                       "Handler_prepare",
	HandlerReadFirst:                     "Handler_read_first",
	HandlerReadKey:                       "Handler_read_key",
	HandlerReadLast:                      "Handler_read_last",
	HandlerReadNext:                      "Handler_read_next",
	HandlerReadPrev:                      "Handler_read_prev",
	HandlerReadRnd:                       "Handler_read_rnd",
	HandlerReadRndNext:                   "Handler_read_rnd_next",
	HandlerRollback:                      "Handler_rollback",
	HandlerSavepoint:                     "Handler_savepoint",
	HandlerSavepointRollback:             "Handler_savepoint_rollback",
	HandlerUpdate:                        "Handler_update",
	HandlerWrite:                         "Handler_write",
	InnodbBufferPoolPagesData:            "Innodb_buffer_pool_pages_data",
	InnodbBufferPoolPagesDirty:           "Innodb_buffer_pool_pages_dirty",
	InnodbBufferPoolPagesFlushed:         "Innodb_buffer_pool_pages_flushed",
	InnodbBufferPoolPagesFree:            "Innodb_buffer_pool_pages_free",
	InnodbBufferPoolPagesMisc:            "Innodb_buffer_pool_pages_misc",
	InnodbBufferPoolPagesTotal:           "Innodb_buffer_pool_pages_total",
	InnodbBufferPoolReadAhead:            "Innodb_buffer_pool_read_ahead",
	InnodbBufferPoolReadAheadEvicted:     "Innodb_buffer_pool_read_ahead_evicted",
	InnodbBufferPoolReadRequests:         "Innodb_buffer_pool_read_requests",
	InnodbBufferPoolReads:                "Innodb_buffer_pool_reads",
	InnodbBufferPoolWaitFree:             "Innodb_buffer_pool_wait_free",
	InnodbBufferPoolWriteRequests:        "Innodb_buffer_pool_write_requests",
	InnodbDataFsyncs:                     "Innodb_data_fsyncs",
	InnodbDataPendingFsyncs:              "Innodb_data_pending_fsyncs",
	InnodbDataPendingReads:               "Innodb_data_pending_reads",
	InnodbDataPendingWrites:              "Innodb_data_pending_writes",
	InnodbDataRead:                       "Innodb_data_read",
	InnodbDataReads:                      "Innodb_data_reads",
	InnodbDataWrites:                     "Innodb_data_writes",
	InnodbDataWritten:                    "Innodb_data_written",
	InnodbDblwrPagesWritten:              "Innodb_dblwr_pages_written",
	InnodbDblwrWrites:                    "Innodb_dblwr_writes",
	InnodbHaveAtomicBuiltins:             "Innodb_have_atomic_builtins",
	InnodbLogWaits:                       "Innodb_log_waits",
	InnodbLogWriteRequests:               "Innodb_log_write_requests",
	InnodbLogWrites:                      "Innodb_log_writes",
	InnodbOsLogFsyncs:                    "Innodb_os_log_fsyncs",
	InnodbOsLogPendingFsyncs:             "Innodb_os_log_pending_fsyncs",
	InnodbOsLogPendingWrites:             "Innodb_os_log_pending_writes",
	InnodbOsLogWritten:                   "Innodb_os_log_written",
	InnodbPageSize:                       "Innodb_page_size",
	InnodbPagesCreated:                   "Innodb_pages_created",
	InnodbPagesRead:                      "Innodb_pages_read",
	InnodbPagesWritten:                   "Innodb_pages_written",
	InnodbRowLockCurrentWaits:            "Innodb_row_lock_current_waits",
	InnodbRowLockTime:                    "Innodb_row_lock_time",
	InnodbRowLockTimeAvg:                 "Innodb_row_lock_time_avg",
	InnodbRowLockTimeMax:                 "Innodb_row_lock_time_max",
	InnodbRowLockWaits:                   "Innodb_row_lock_waits",
	InnodbRowsDeleted:                    "Innodb_rows_deleted",
	InnodbRowsInserted:                   "Innodb_rows_inserted",
	InnodbRowsRead:                       "Innodb_rows_read",
	InnodbRowsUpdated:                    "Innodb_rows_updated",
	InnodbTruncatedStatusWrites:          "Innodb_truncated_status_writes",
	KeyBlocksNotFlushed:                  "Key_blocks_not_flushed",
	KeyBlocksUnused:                      "Key_blocks_unused",
	KeyBlocksUsed:                        "Key_blocks_used",
	KeyReadRequests:                      "Key_read_requests",
	KeyReads:                             "Key_reads",
	KeyWriteRequests:                     "Key_write_requests",
	KeyWrites:                            "Key_writes",
	LastQueryCost:                        "Last_query_cost",
	MaxUsedConnections:                   "Max_used_connections",
	NotFlushedDelayedRows:                "Not_flushed_delayed_rows",
	OpenFiles:                            "Open_files",
	OpenStreams:                          "Open_streams",
	OpenTableDefinitions:                 "Open_table_definitions",
	OpenTables:                           "Open_tables",
	OpenedFiles:                          "Opened_files",
	OpenedTableDefinitions:               "Opened_table_definitions",
	OpenedTables:                         "Opened_tables",
	PerformanceSchemaCondClassesLost:     "Performance_schema_cond_classes_lost",
	PerformanceSchemaCondInstancesLost:   "Performance_schema_cond_instances_lost",
	PerformanceSchemaFileClassesLost:     "Performance_schema_file_classes_lost",
	PerformanceSchemaFileHandlesLost:     "Performance_schema_file_handles_lost",
	PerformanceSchemaFileInstancesLost:   "Performance_schema_file_instances_lost",
	PerformanceSchemaLockerLost:          "Performance_schema_locker_lost",
	PerformanceSchemaMutexClassesLost:    "Performance_schema_mutex_classes_lost",
	PerformanceSchemaMutexInstancesLost:  "Performance_schema_mutex_instances_lost",
	PerformanceSchemaRwlockClassesLost:   "Performance_schema_rwlock_classes_lost",
	PerformanceSchemaRwlockInstancesLost: "Performance_schema_rwlock_instances_lost",
	PerformanceSchemaTableHandlesLost:    "Performance_schema_table_handles_lost",
	PerformanceSchemaTableInstancesLost:  "Performance_schema_table_instances_lost",
	PerformanceSchemaThreadClassesLost:   "Performance_schema_thread_classes_lost",
	PerformanceSchemaThreadInstancesLost: "Performance_schema_thread_instances_lost",
	PreparedStmtCount:                    "Prepared_stmt_count",
	QcacheFreeBlocks:                     "Qcache_free_blocks",
	QcacheFreeMemory:                     "Qcache_free_memory",
	QcacheHits:                           "Qcache_hits",
	QcacheInserts:                        "Qcache_inserts",
	QcacheLowmemPrunes:                   "Qcache_lowmem_prunes",
	QcacheNotCached:                      "Qcache_not_cached",
	QcacheQueriesInCache:                 "Qcache_queries_in_cache",
	QcacheTotalBlocks:                    "Qcache_total_blocks",
	Queries:                              "Queries",
	Questions:                            "Questions",
	RplStatus:                            "Rpl_status",
	SelectFullJoin:                       "Select_full_join",
	SelectFullRangeJoin:                  "Select_full_range_join",
	SelectRange:                          "Select_range",
	SelectRangeCheck:                     "Select_range_check",
	SelectScan:                           "Select_scan",
	SlaveHeartbeatPeriod:                 "Slave_heartbeat_period",
	SlaveOpenTempTables:                  "Slave_open_temp_tables",
	SlaveReceivedHeartbeats:              "Slave_received_heartbeats",
	SlaveRetriedTransactions:             "Slave_retried_transactions",
	SlaveRunning:                         "Slave_running",
	SlowLaunchThreads:                    "Slow_launch_threads",
	SlowQueries:                          "Slow_queries",
	SortMergePasses:                      "Sort_merge_passes",
	SortRange:                            "Sort_range",
	SortRows:                             "Sort_rows",
	SortScan:                             "Sort_scan",
	TableLocksImmediate:                  "Table_locks_immediate",
	TableLocksWaited:                     "Table_locks_waited",
	TcLogMaxPagesUsed:                    "Tc_log_max_pages_used",
	TcLogPageSize:                        "Tc_log_page_size",
	TcLogPageWaits:                       "Tc_log_page_waits",
	ThreadsCached:                        "Threads_cached",
	ThreadsConnected:                     "Threads_connected",
	ThreadsCreated:                       "Threads_created",
	ThreadsRunning:                       "Threads_running",
	Uptime:                               "Uptime",
	UptimeSinceFlushStatus:               "Uptime_since_flush_status",
}
