package sql_test

import "testing"

// The expected values are those of MySQL 5.5.9.
func TestScopeAppliesToFollowingAssignments(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("CREATE PROCEDURE p() SET GLOBAL net_read_timeout = 30, net_retry_count = 2", "")
	for statement, want := range map[string]string{
		"SET GLOBAL net_read_timeout = 30, net_retry_count = 2":                                           "2/1",
		"SET GLOBAL net_read_timeout = 30, @a = 1, @@session.net_write_timeout = 60, net_retry_count = 2": "2/1",
		"SET GLOBAL net_read_timeout = 30, SESSION net_write_timeout = 60, net_retry_count = 2":           "1/2",
		"SET net_retry_count = 3, GLOBAL net_read_timeout = 30, NAMES latin1, net_retry_count = 2":        "2/3",
		"SET GLOBAL net_read_timeout = 30, @@net_retry_count = 2":                                         "1/2",
		"SET @@global.net_read_timeout = 30, net_retry_count = 2":                                         "1/2",
		"CALL p()": "1/2",
	} {
		g.run("SET GLOBAL net_retry_count = 1, SESSION net_retry_count = 1", "")
		g.run(statement, "")
		g.run("SELECT CONCAT(@@global.net_retry_count, '/', @@session.net_retry_count) /* "+statement+" */", "\n"+want+"\n")
	}
	g.run("SET GLOBAL net_read_timeout = 30, insert_id = 5", "is a SESSION variable")
}
