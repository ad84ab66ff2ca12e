package sql_test

import "testing"

// TestHandlerOfReusedName checks HANDLER … READ after a view or a temporary table has taken or left the handler's name.
func TestHandlerOfReusedName(t *testing.T) {
	h := newHouse(t)
	a, b := h.guest("test"), h.guest("test")
	a.run("CREATE TABLE t (n INT, KEY (n)) ENGINE=InnoDB SELECT 7 n", "")

	a.run("CREATE TEMPORARY TABLE t (n INT)", "")
	a.run("HANDLER t OPEN", "")
	a.run("DROP TEMPORARY TABLE t", "")
	a.run("HANDLER t READ FIRST", "Unknown table 't' in HANDLER")

	a.run("HANDLER t OPEN AS hidden", "")
	a.run("CREATE TEMPORARY TABLE u SELECT 8 n", "")
	a.run("ALTER TABLE u RENAME t", "")
	a.run("HANDLER hidden READ FIRST", "Unknown table 'hidden' in HANDLER")
	a.run("DROP TEMPORARY TABLE t", "")

	a.run("HANDLER t OPEN AS replaced", "")
	b.run("RENAME TABLE t TO old", "")
	b.run("CREATE VIEW t AS SELECT n FROM old", "")
	a.run("HANDLER replaced READ FIRST", "is not BASE TABLE")
	a.run("HANDLER replaced READ n NEXT", "is not BASE TABLE")
	b.run("RENAME TABLE t TO v, old TO t", "")
	a.run("HANDLER replaced READ n NEXT", "\n7\n")
}
