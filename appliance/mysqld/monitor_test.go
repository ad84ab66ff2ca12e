package mysqld

import (
	"strconv"
	"strings"
	"testing"
)

func TestStatusCounters(t *testing.T) {
	s := start(t)
	s.expect("root", "CREATE TABLE d.counted (id INT PRIMARY KEY, n INT); INSERT d.counted VALUES (1, 1), (2, 2), (3, 2)", "")
	const counted = "; SHOW SESSION STATUS WHERE value > 0 AND variable_name REGEXP '^(Select_|Created_tmp)'"
	for query, want := range map[string]string{
		"SELECT n FROM d.counted WHERE id = 1":                            "1",
		"SELECT id FROM d.counted WHERE n = 1":                            "1 Select_scan 1",
		"SELECT n FROM d.counted WHERE id > 2":                            "2 Select_range 1",
		"SELECT COUNT(*) FROM d.counted a JOIN d.counted b ON a.n = b.n":  "5 Select_full_join 1 Select_scan 1",
		"SELECT COUNT(*) FROM d.counted a JOIN d.counted b ON a.n = b.id": "3 Select_scan 1",
		"SELECT COUNT(*) FROM d.counted GROUP BY n":                       "1 2 Created_tmp_tables 1 Select_scan 1",
	} {
		s.expect("root", "FLUSH STATUS; "+query+counted, want)
	}
	s.expect("root", "SELECT COUNT(*) FROM information_schema.global_status WHERE variable_value > 0 AND variable_name REGEXP '^Innodb_(log_writes|os_log_written|os_log_fsyncs|data_written)$'", "4")
}

// increase returns the amount by which the statements raise a global status counter.
func (s *testServer) increase(counter, statements, want string) {
	s.t.Helper()
	read := "(SELECT variable_value FROM information_schema.global_status WHERE variable_name = '" + counter + "')"
	s.expect("root", "SET @before = "+read+"; "+statements+"; SELECT "+read+" - @before "+want, "1")
}

func TestCountersOfDashboards(t *testing.T) {
	s := start(t)
	s.expect("root", "CREATE TABLE d.big (id INT AUTO_INCREMENT PRIMARY KEY, s VARCHAR(200)); INSERT d.big (s) VALUES ('a')"+
		strings.Repeat("; INSERT d.big (s) SELECT CONCAT(REPEAT('x', 160), UUID()) FROM d.big", 14)+
		"; CREATE TABLE d.other ENGINE=MyISAM SELECT * FROM d.big LIMIT 5", "")
	const small = "SET sort_buffer_size = 32768, tmp_table_size = 1024, max_heap_table_size = 16384; "
	s.increase("Innodb_rows_read", "DO (SELECT MAX(LENGTH(s)) FROM d.big)", "= 16384")
	s.increase("Innodb_rows_read", "DO (SELECT s FROM d.big WHERE id = 1), (SELECT s FROM d.big WHERE id = 0), (SELECT MAX(s) FROM d.other)", "= 1")
	s.increase("Innodb_buffer_pool_read_requests", "DO (SELECT MAX(LENGTH(s)) FROM d.big)", "> 150")
	s.increase("Created_tmp_disk_tables", "DO (SELECT COUNT(*) FROM (SELECT DISTINCT s FROM d.other) x)", "= 0")
	s.increase("Created_tmp_disk_tables", small+"DO (SELECT COUNT(*) FROM (SELECT DISTINCT s FROM d.big) x)", "> 0")
	s.increase("Sort_merge_passes", small+"DO (SELECT s FROM d.big ORDER BY s LIMIT 16000, 1)", "> 0")
	s.increase("Table_locks_immediate", "DO (SELECT MAX(s) FROM d.other)", "> 0")
	s.increase("Handler_rollback", "BEGIN; DELETE FROM d.big WHERE id = 1; ROLLBACK", "= 1")
	s.increase("Opened_tables", "FLUSH TABLES d.other; DO (SELECT MAX(s) FROM d.other)", "= 1")
}

// A repeated select by primary key takes a fast path with its own way of counting.
func TestPointSelectsAreCounted(t *testing.T) {
	s := start(t)
	s.expect("root", "CREATE TABLE d.one (id INT PRIMARY KEY, s CHAR(1)); INSERT d.one VALUES (1, '')", "")
	const point = "SELECT s FROM d.one WHERE id = 1"
	read := func(counter string) int {
		n, _ := strconv.Atoi(strings.TrimPrefix(s.ask("root", "SHOW GLOBAL STATUS LIKE '"+counter+"'"), counter+" "))
		return n
	}
	for _, counter := range []string{"Innodb_rows_read", "Handler_read_key", "Table_locks_immediate", "Innodb_buffer_pool_read_requests"} {
		before := read(counter)
		for range 10 {
			s.expect("root", point, "")
		}
		// InnoDB also requests pages in the background.
		if got := read(counter) - before; got < 10 || got > 10 && !strings.Contains(counter, "pool") {
			t.Errorf("10 selects raise %s by %d", counter, got)
		}
	}
}
