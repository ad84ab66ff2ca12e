package exporter

import (
	"cmp"
	"strings"

	"github.com/pandabeardb/panda/appliance/mysqld"
)

const globalStatus = "mysql_global_status_"

// statusGroups are the prefixes of status variables that mysqld_exporter turns into a label.
var statusGroups = []struct{ prefix, name, label, help string }{
	{"com_", globalStatus + "commands_total", "command", "Statements by kind."},
	{"handler_", globalStatus + "handlers_total", "handler", "Calls of storage engines."},
	{"innodb_rows_", globalStatus + "innodb_row_ops_total", "operation", "Row operations of InnoDB."},
	{"performance_schema_", globalStatus + "performance_schema_lost_total", "instrumentation", "Instruments that could not be created."},
}

// failsLint holds the system variables whose metric names promtool rejects.
var failsLint = map[string]bool{"expire_logs_days": true, "sql_slave_skip_counter": true, "skip_counter": true}

const mysqlUpHelp = "1 if the MySQL server answers."

// MySQLDown writes the only series of a MySQL server that is still starting.
func (t *Text) MySQLDown() { t.one("mysql_up", gauge, mysqlUpHelp, 0) }

// MySQL writes mysqld_exporter's series: those of its default collectors, and of binlog_size.
func (t *Text) MySQL(s *mysqld.State, variables mysqld.Fields) {
	t.one("mysql_up", gauge, mysqlUpHelp, 1)
	t.one("mysql_version_info", gauge, "The MySQL server's version.", 1,
		"innodb_version", variables.Text("innodb_version"), "version", variables.Text("version"), "version_comment", variables.Text("version_comment"))
	t.one("mysql_transaction_isolation", gauge, "The default isolation level.", 1, "level", cmp.Or(variables.Text("tx_isolation"), variables.Text("transaction_isolation")))
	t.mysqlStatus(s.Status)
	for _, f := range variables {
		if v, ok := number(f.Value); ok && !failsLint[f.Name] {
			kind := gauge
			if strings.HasSuffix(f.Name, "_count") {
				kind = untyped
			}
			t.one("mysql_global_variables_"+f.Name, kind, "A row of SHOW GLOBAL VARIABLES.", v)
		}
	}
	t.mysqlReplication(s)
	e := &s.Engine
	t.one("panda_mysql_transactions", gauge, "Open transactions.", float64(s.Transactions))
	t.one("panda_mysql_uncommitted_bytes", gauge, "Memory of open transactions.", float64(e.UncommittedBytes))
	t.one("panda_mysql_history_length", gauge, "Old row versions that open snapshots may still need.", float64(e.HistoryLength))
	t.one("panda_mysql_deadlocks_total", counter, "Transactions that were rolled back to end a deadlock.", float64(e.Locks.Deadlocks))
	t.one("panda_mysql_lock_wait_seconds", gauge, "For how long the oldest request for a row, table or metadata lock has been waiting.", s.LongestLockWait.Seconds())
	t.one("panda_mysql_rows_read_total", counter, "Rows that clients' statements examined.", float64(s.Statements.RowsRead))
	t.one("panda_mysql_disk_free_bytes", gauge, "Free space on the disk of MySQL's data directory, or on the binary log's disk if that disk is low on space.", float64(s.DiskFree))
	t.one("panda_mysql_disk_low", gauge, "1 if the free space on MySQL's disk is below both 5 % and 10 GB.", truth(s.DiskLow()))
	t.one("panda_mysql_disk_full", gauge, "1 if MySQL's disk has no room for a table to grow.", truth(s.DiskFull()))
	t.one("panda_mysql_unwritable", gauge, "1 if InnoDB is read-only, because MySQL has left entries in the change buffer.", truth(e.Unwritable))
	t.one("panda_mysql_damage_found_timestamp_seconds", gauge, "When a statement last found a damaged table; 0 if none has since the start.", float64(s.DamageFoundMS)/1000)
	t.one("panda_mysql_redo_lsn", gauge, "The log sequence number of the last commit since the start.", float64(e.LSN))
}

func (t *Text) mysqlStatus(status mysqld.Fields) {
	type row struct {
		label string
		value float64
	}
	grouped := make([][]row, len(statusGroups))
rows:
	for _, f := range status {
		v, ok := number(f.Value)
		name := strings.ToLower(f.Name)
		if !ok || strings.HasPrefix(name, "innodb_buffer_pool_pages_") {
			continue
		}
		for i := range statusGroups {
			if label, ok := strings.CutPrefix(name, statusGroups[i].prefix); ok {
				grouped[i] = append(grouped[i], row{label, v})
				continue rows
			}
		}
		t.one(globalStatus+name, untyped, "A row of SHOW GLOBAL STATUS.", v)
	}
	for i, g := range statusGroups {
		for _, r := range grouped[i] {
			t.one(g.name, counter, g.help, r.value, g.label, r.label)
		}
	}
	pages := func(state string) float64 { return float64(status.Number("Innodb_buffer_pool_pages_" + state)) }
	for _, state := range [...]string{"data", "free", "misc"} {
		t.one(globalStatus+"buffer_pool_pages", gauge, "Pages of the buffer pool by state.", pages(state), "state", state)
	}
	t.one(globalStatus+"buffer_pool_dirty_pages", gauge, "Pages of the buffer pool that are not flushed yet.", pages("dirty"))
	t.one(globalStatus+"buffer_pool_page_changes_total", counter, "State changes of the buffer pool's pages.", pages("flushed"), "operation", "flushed")
}

func (t *Text) mysqlReplication(s *mysqld.State) {
	for _, f := range s.Slave {
		name := strings.ToLower(f.Name)
		v, ok := number(f.Value)
		if strings.HasSuffix(name, "log_file") {
			v, ok = fileNumber(f.Value)
		}
		if ok && !failsLint[name] && name != "master_user" && name != "master_host" {
			t.one("mysql_slave_status_"+name, untyped, "A column of SHOW SLAVE STATUS.", v,
				"channel_name", "", "connection_name", "", "master_host", s.Slave.Text("Master_Host"), "master_uuid", "")
		}
	}
	if len(s.BinaryLogs) == 0 {
		return
	}
	size := uint64(0)
	for _, file := range s.BinaryLogs {
		size += file.Number("File_size")
	}
	last, _ := fileNumber(s.BinaryLogs[len(s.BinaryLogs)-1].Text("Log_name"))
	t.one("mysql_binlog_size_bytes", gauge, "The size of all binary log files.", float64(size))
	t.one("mysql_binlog_files", gauge, "The number of binary log files.", float64(len(s.BinaryLogs)))
	t.one("mysql_binlog_file_number", gauge, "The number in the name of the last binary log file.", last)
}

// fileNumber returns the number that ends the name of a log file.
func fileNumber(name string) (float64, bool) {
	return number(name[strings.LastIndexByte(name, '.')+1:])
}
