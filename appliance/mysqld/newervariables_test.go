package mysqld

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestVariablesOf84DescribeTheServer(t *testing.T) {
	dir := t.TempDir()
	s := startWith(t, "--no-defaults", "--datadir="+dir, "--panda-mysql-version=8.4", "--bind-address=127.0.0.1", "--log-bin=bin", "--log-bin-index=list",
		"--relay-log=relay", "--binlog-row-event-max-size=1000", "--skip-replica-start", "--core-file", "--performance-schema-users-size=-1",
		"--gtid-mode=ON", "--enforce-gtid-consistency", "--regexp-time-limit=50")
	if w := s.config.Warnings; len(w) != 1 || !strings.Contains(w[0], "--regexp-time-limit is not supported") {
		t.Errorf("warnings %q", w)
	}
	s.expect("root", "SELECT @@log_bin_basename, @@log_bin_index, @@relay_log_basename", fmt.Sprintf("%[1]s/bin %[1]s/list.index %[1]s/relay", dir))
	if files, _ := filepath.Glob(s.ask("root", "SELECT @@log_bin_basename") + ".0*1"); len(files) != 1 {
		t.Errorf("the log's files: %q", files)
	}
	s.expect("root", `SELECT @@bind_address, @@binlog_row_event_max_size, @@skip_replica_start, @@core_file, @@performance_schema_users_size,
		@@regexp_time_limit, @@secure_file_priv IS NULL`, "127.0.0.1 768 1 1 -1 3 0")
	s.expect("root", "SET @id = @@statement_id; SELECT @@statement_id > @id, @@statement_id = @@statement_id", "1 1")
	s.expect("root", "SET xa_detach_on_prepare = ON", "E1235")
	s.expect("root", "SET GLOBAL sql_log_bin = 0", "E1228")

	const id = "11111111-1111-1111-1111-111111111111:1"
	s.expect("root", "SET gtid_next = '"+id+"'; SELECT @@gtid_owned", id)
	s.expect("root#2", "SELECT @@gtid_owned = '', @@global.gtid_owned", "1 "+id)
	s.expect("root", "CREATE DATABASE d; SELECT @@gtid_owned = ''; SET gtid_next = AUTOMATIC", "1")

	s.expect("root", "CREATE TABLE d.t (a INT); SET GLOBAL log_output = 'TABLE', GLOBAL slow_query_log = ON", "")
	s.expect("root#2", "SET long_query_time = 0", "")
	s.expect("root#2", "ALTER TABLE d.t ADD b INT", "")
	s.expect("root", "SET GLOBAL log_slow_admin_statements = ON", "")
	s.expect("root#2", "ALTER TABLE d.t ADD c INT", "")
	s.expect("root#2", "SELECT sql_text FROM mysql.slow_log WHERE sql_text LIKE 'ALTER%'", "ALTER TABLE d.t ADD c INT")

	const unsafe = "SET binlog_format = STATEMENT; INSERT INTO d.t (a) VALUES (SLEEP(0))"
	for _, logged := range []bool{false, true} {
		s.expect("root", fmt.Sprintf("SET GLOBAL log_statements_unsafe_for_binlog = %t; %s", logged, unsafe), "")
		s.log.Lock()
		if strings.Contains(string(s.log.text), "SLEEP(0)") != logged {
			t.Errorf("log_statements_unsafe_for_binlog = %t:\n%s", logged, s.log.text)
		}
		s.log.Unlock()
	}
}

func TestFormerOptionsAreNoVariablesOf55(t *testing.T) {
	s := start(t, "--bind=127.0.0.1", "--skip-slave", "--loose-stored-program-cache=any", "--log-slow-admin-statements=0")
	if len(s.config.Warnings) > 0 {
		t.Errorf("warnings %q", s.config.Warnings)
	}
	for _, name := range formerOptions {
		s.expect("root", "SELECT @@"+name, "E1193")
	}
}

func TestFormerOptionsAcceptAnyValueUnder84(t *testing.T) {
	s := startWith(t, "--no-defaults", "--datadir="+t.TempDir(), "--panda-mysql-version=8.4", "--skip-slave-start=yes", "--stored-program-cache=any")
	if w := s.config.Warnings; len(w) != 1 || !strings.Contains(w[0], "--stored-program-cache is ignored") {
		t.Errorf("warnings %q", w)
	}
	s.expect("root", "SELECT @@skip_replica_start, @@stored_program_cache", "1 256")
}

func TestListenHosts(t *testing.T) {
	for want, c := range map[string]*Config{"*": {}, "::1,*": {Hosts: []string{"ignored"}, Addresses: []string{"[::1]:1", "[::1]:2", ":3"}}} {
		if got := c.listenHosts(); got != want {
			t.Errorf("%s; want %s", got, want)
		}
	}
}
