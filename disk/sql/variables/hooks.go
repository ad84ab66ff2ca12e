package variables

import (
	"math"
	"time"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A hook copies a variable's value to its field of Session.
type hook func(s *Session, v setting)

var (
	hooks   = make([]hook, len(sysVars))
	getters = make([]func(s *Session) uint64, len(sysVars)) // for values that exist only as fields

	flushLogAtCommitIndex index // read by DefersLogFlush
	versionIndex          index
)

// installHooks fills hooks and getters. The variable `indexes` must be filled first.
func installHooks() {
	for name, h := range fieldHooks {
		hooks[indexes[name]] = h
	}
	for name, field := range statementFields {
		i := indexes[name]
		getters[i] = func(s *Session) uint64 { return *field(s) }
		hooks[i] = func(s *Session, v setting) { *field(s) = v.number }
	}
	flushLogAtCommitIndex, serverIDIndex = indexes["innodb_flush_log_at_trx_commit"], indexes["server_id"]
	versionIndex = indexes["version"]
	hooks[indexes["timestamp"]] = func(s *Session, v setting) { s.Timestamp, s.Microseconds = v.number, 0 }
	getters[indexes["timestamp"]] = func(s *Session) uint64 {
		if s.Timestamp != 0 {
			return s.Timestamp
		}
		return uint64(time.Now().Unix())
	}
	getters[indexes["sql_big_selects"]] = func(s *Session) uint64 {
		if s.BigSelects {
			return 1
		}
		return 0
	}
	connections := indexes["max_user_connections"]
	getters[connections] = func(s *Session) uint64 { // the account's limit, or else the current global one
		if s.MaxUserConnections > 0 {
			return s.MaxUserConnections
		}
		return s.global.get(connections).number
	}
	getters[indexes["statement_id"]] = func(s *Session) uint64 {
		if s.StatementID == 0 {
			s.StatementID = s.global.statementIDs.Add(1)
		}
		return s.StatementID
	}
	never := func(*Session) uint64 { return 0 } // revealing the seeds would make RAND() predictable
	getters[indexes["rand_seed1"]], getters[indexes["rand_seed2"]] = never, never
}

// statementFields lists the variables that both SET and ordinary statements change.
var statementFields = map[string]func(s *Session) *uint64{
	"error_count":      func(s *Session) *uint64 { return &s.ErrorCount },
	"warning_count":    func(s *Session) *uint64 { return &s.WarningCount },
	"last_insert_id":   func(s *Session) *uint64 { return &s.LastInsertID },
	"identity":         func(s *Session) *uint64 { return &s.LastInsertID },
	"insert_id":        func(s *Session) *uint64 { return &s.InsertID },
	"timestamp":        func(s *Session) *uint64 { return &s.Timestamp },
	"pseudo_thread_id": func(s *Session) *uint64 { return &s.ThreadID },
	"rand_seed1":       func(s *Session) *uint64 { return &s.Seeds[0] },
	"rand_seed2":       func(s *Session) *uint64 { return &s.Seeds[1] },
}

func boolHook(field func(s *Session) *bool) hook {
	return func(s *Session, v setting) { *field(s) = v.number != 0 }
}

func uint64Hook(field func(s *Session) *uint64) hook {
	return func(s *Session, v setting) { *field(s) = v.number }
}

func intHook(field func(s *Session) *int) hook {
	return func(s *Session, v setting) { *field(s) = int(min(v.number, math.MaxInt32)) }
}

func collationHook(field func(s *Session) *uint16) hook {
	return func(s *Session, v setting) { *field(s) = uint16(v.number) }
}

func durationHook(field func(s *Session) *time.Duration) hook {
	return func(s *Session, v setting) { *field(s) = time.Duration(v.number) * time.Second }
}

// fieldHooks lists the variables that have a field in Session.
var fieldHooks = map[string]hook{
	"sql_mode":                        func(s *Session, v setting) { s.Mode = eval.Mode(v.number) },
	"character_set_client":            collationHook(func(s *Session) *uint16 { return &s.Client }),
	"character_set_results":           collationHook(func(s *Session) *uint16 { return &s.Results }),
	"character_set_filesystem":        collationHook(func(s *Session) *uint16 { return &s.Filesystem }),
	"collation_connection":            collationHook(func(s *Session) *uint16 { return &s.Connection }),
	"collation_database":              collationHook(func(s *Session) *uint16 { return &s.Database }),
	"collation_server":                collationHook(func(s *Session) *uint16 { return &s.Server }),
	"time_zone":                       func(s *Session, v setting) { s.Zone, _, _ = values.ParseTimeZone(v.text) },
	"tx_isolation":                    func(s *Session, v setting) { s.Isolation = uint8(v.number) },
	"tx_read_only":                    boolHook(func(s *Session) *bool { return &s.ReadOnly }),
	"completion_type":                 func(s *Session, v setting) { s.Completion = uint8(v.number) },
	"default_storage_engine":          func(s *Session, v setting) { s.Engine = v.text },
	"lc_time_names":                   func(s *Session, v setting) { s.TimeNames = v.text },
	"autocommit":                      boolHook(func(s *Session) *bool { return &s.Autocommit }),
	"explicit_defaults_for_timestamp": boolHook(func(s *Session) *bool { return &s.ExplicitTimestamps }),
	"foreign_key_checks":              boolHook(func(s *Session) *bool { return &s.ForeignKeyChecks }),
	"unique_checks":                   boolHook(func(s *Session) *bool { return &s.UniqueChecks }),
	"sql_safe_updates":                boolHook(func(s *Session) *bool { return &s.SafeUpdates }),
	"sql_big_selects":                 boolHook(func(s *Session) *bool { return &s.BigSelects }),
	"sql_auto_is_null":                boolHook(func(s *Session) *bool { return &s.AutoIsNull }),
	"sql_notes":                       boolHook(func(s *Session) *bool { return &s.Notes }),
	"sql_quote_show_create":           boolHook(func(s *Session) *bool { return &s.QuoteShowCreate }),
	"panda_stale_reads":               boolHook(func(s *Session) *bool { return &s.StaleReads }),
	"sql_warnings":                    boolHook(func(s *Session) *bool { return &s.SQLWarnings }),
	"updatable_views_with_limit":      boolHook(func(s *Session) *bool { return &s.UpdatableViewsWithLimit }),
	"profiling":                       boolHook(func(s *Session) *bool { return &s.Profiling }),
	"innodb_strict_mode":              boolHook(func(s *Session) *bool { return &s.StrictInnoDB }),
	"old_passwords": func(s *Session, v setting) {
		s.OldPasswords = v.number != 0
		s.Limits.OldPasswords = s.OldPasswords
	},
	"gtid_next":     setNextGTID,
	"sql_log_bin":   boolHook(func(s *Session) *bool { return &s.BinaryLog }),
	"binlog_format": func(s *Session, v setting) { s.BinlogFormat = uint8(v.number) },
	"binlog_direct_non_transactional_updates": boolHook(func(s *Session) *bool { return &s.BinlogDirect }),
	"sql_select_limit":                        uint64Hook(func(s *Session) *uint64 { return &s.SelectLimit }),
	"auto_increment_increment":                uint64Hook(func(s *Session) *uint64 { return &s.AutoIncrementStep }),
	"auto_increment_offset":                   uint64Hook(func(s *Session) *uint64 { return &s.AutoIncrementOffset }),
	"panda_optimizer":                         func(s *Session, v setting) { s.Limits.Unoptimized = v.number == 0 },
	"sort_buffer_size":                        uint64Hook(func(s *Session) *uint64 { return &s.SortBuffer }),
	"join_buffer_size":                        uint64Hook(func(s *Session) *uint64 { return &s.JoinBuffer }),
	"tmp_table_size":                          uint64Hook(func(s *Session) *uint64 { return &s.TmpTableSize }),
	"max_heap_table_size":                     uint64Hook(func(s *Session) *uint64 { return &s.MaxHeapTableSize }),
	"max_join_size":                           func(s *Session, v setting) { s.MaxJoinSize, s.BigSelects = v.number, v.number == unlimited },
	"max_error_count":                         intHook(func(s *Session) *int { return &s.MaxErrorCount }),
	"profiling_history_size":                  intHook(func(s *Session) *int { return &s.ProfilingHistorySize }),
	"max_sort_length":                         intHook(func(s *Session) *int { return &s.SortLength }),
	"max_sp_recursion_depth":                  intHook(func(s *Session) *int { return &s.MaxRecursionDepth }),
	"group_concat_max_len":                    intHook(func(s *Session) *int { return &s.Limits.GroupConcatMaxLen }),
	"max_allowed_packet":                      intHook(func(s *Session) *int { return &s.Limits.MaxAllowedPacket }),
	"div_precision_increment":                 intHook(func(s *Session) *int { return &s.Limits.DivPrecisionIncrement }),
	"default_week_format":                     intHook(func(s *Session) *int { return &s.Limits.DefaultWeek }),
	"innodb_lock_wait_timeout":                durationHook(func(s *Session) *time.Duration { return &s.RowLockWait }),
	"lock_wait_timeout":                       durationHook(func(s *Session) *time.Duration { return &s.TableLockWait }),
	"wait_timeout":                            durationHook(func(s *Session) *time.Duration { return &s.WaitTimeout }),
	"interactive_timeout":                     durationHook(func(s *Session) *time.Duration { return &s.InteractiveTimeout }),
	"net_read_timeout":                        durationHook(func(s *Session) *time.Duration { return &s.NetReadTimeout }),
	"net_write_timeout":                       durationHook(func(s *Session) *time.Duration { return &s.NetWriteTimeout }),
	"max_execution_time":                      uint64Hook(func(s *Session) *uint64 { return &s.MaxExecutionTime }),
	"long_query_time": func(s *Session, v setting) {
		s.LongQueryTime = time.Duration(math.Float64frombits(v.number) * float64(time.Second))
	},
}
