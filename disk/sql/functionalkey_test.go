package sql_test

import (
	"strings"
	"testing"
)

func TestFunctionalKeyChangesNoResult(t *testing.T) {
	s := newHouse84(t).guest("test").Session
	expectAnswers(t, s,
		"CREATE TABLE plain (i INT, e ENUM('a', 'b'), s SET('a', 'b'), y YEAR, d DATE, t TIME)", "ok",
		"INSERT INTO plain VALUES (0, 'a', 'b', 2001, '2001-01-01', '00:00:00'), (1, 'b', 'a,b', 1999, '2020-02-02', '10:00:00')", "ok")
	for _, part := range []string{"NULLIF(e, 'a')", "NULLIF(s, 'a')", "NULLIF(y, 1999)", "IF(i > 0, d, t)", "CAST(t AS DATETIME)", "HOUR(t)", "i + 1",
		"IF(i > 0, e, NULL)", "IF(i > 0, e, e)", "COALESCE(e)", "CASE WHEN i > 0 THEN s END", "IF(i > 0, y, NULL)", "IF(e = 'b', i, NULL)"} {
		expectAnswers(t, s, "SET timestamp = 1500000000", "ok", "CREATE TABLE keyed SELECT * FROM plain", "ok",
			"ALTER TABLE keyed ADD KEY (("+part+"))", "ok", "SET timestamp = 1000000000", "ok")
		for _, comparison := range []string{"= 0", "= 1", "= 2", "< 1", "> 'a'", "< '2002-01-01'"} {
			where := " WHERE " + part + " " + comparison + " ORDER BY i"
			expectAnswers(t, s, "SELECT i FROM keyed"+where, answered(s, "SELECT i FROM plain"+where))
		}
		expectAnswers(t, s, "DROP TABLE keyed", "ok")
	}
}

func TestFunctionalKeyMayTestAnEnum(t *testing.T) {
	s := newHouse84(t).guest("test").Session
	expectAnswers(t, s,
		"CREATE TABLE t (status ENUM('active', 'closed'), email VARCHAR(40), UNIQUE KEY live ((IF(status = 'active', email, NULL))))", "ok",
		"INSERT INTO t VALUES ('active', 'a'), ('closed', 'a'), ('active', 'b')", "ok")
	if plan := answered(s, "DESCRIBE SELECT * FROM t WHERE IF(status = 'active', email, NULL) = 'a'"); !strings.Contains(plan, "|live|live|") {
		t.Errorf("the key is not used: %s", plan)
	}
}

// NO_BACKSLASH_ESCAPES decides what a LIKE in a table definition means when it is defined, not when a row is written.
func TestStoredLikeKeepsItsEscape(t *testing.T) {
	s := newHouse84(t).guest("test").Session
	const plain, noEscapes = "SET sql_mode = ''", "SET sql_mode = NO_BACKSLASH_ESCAPES"
	const like = `s LIKE 'a\_'`
	for _, definer := range []string{plain, noEscapes} {
		expectAnswers(t, s, definer, "ok", "CREATE TABLE t (s VARCHAR(9), g INT AS ("+like+"), KEY ((IF("+like+", 1, 0))))", "ok",
			"INSERT INTO t (s) VALUES ('a_'), (CONCAT('a', CHAR(92), 'x'))", "ok")
		for _, writer := range []string{plain, noEscapes} {
			expectAnswers(t, s, writer, "ok", "INSERT INTO t (s) SELECT s FROM t", "ok", "ALTER TABLE t ENGINE = InnoDB, ALGORITHM = COPY", "ok")
		}
		expectAnswers(t, s, definer, "ok")
		expectAnswers(t, s, "SELECT s, g FROM t ORDER BY s", answered(s, "SELECT s, "+like+" g FROM t ORDER BY s"))
		for _, reader := range []string{plain, noEscapes} {
			expectAnswers(t, s, reader, "ok")
			expectAnswers(t, s, "SELECT s FROM t WHERE IF("+like+", 1, 0) = 1", answered(s, "SELECT s FROM t WHERE "+like))
		}
		expectAnswers(t, s, "DROP TABLE t", "ok")
	}
	// MySQL shows no ESCAPE clause, and a pattern without a backslash needs none.
	expectAnswers(t, s, noEscapes, "ok", "CREATE TABLE t (s VARCHAR(9), CHECK (s LIKE 'é%'), CHECK ('a' LIKE s))", "ok")
	if shown := answered(s, "SHOW CREATE TABLE t"); !strings.Contains(shown, "%'))") || !strings.Contains(shown, "`s` escape ") {
		t.Error(shown)
	}
}
