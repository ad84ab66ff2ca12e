package mysqld

import "testing"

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
