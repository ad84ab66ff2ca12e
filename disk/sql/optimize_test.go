package sql_test

import "testing"

func TestOptimizeJoinsFragmentedRows(t *testing.T) {
	s := newHouse84(t).guest("test").Session
	const size = "SELECT data_length FROM information_schema.tables WHERE table_name = "
	expectAnswers(t, s,
		"CREATE TABLE grown (a TEXT) ENGINE=MyISAM", "ok",
		"INSERT INTO grown VALUES ('a'), ('b'), ('c')", "ok",
		"UPDATE grown SET a = REPEAT(a, 100)", "ok",
		"CREATE TABLE fresh ENGINE=MyISAM SELECT * FROM grown", "ok")
	compact := answered(s, size+"'fresh'")
	if answered(s, size+"'grown'") == compact {
		t.Fatal("the rows are not fragmented")
	}
	expectAnswers(t, s, "OPTIMIZE TABLE grown", "ok test.grown|optimize|status|OK", size+"'grown'", compact)
}
