package recorder_test

import (
	"fmt"
	"testing"

	"github.com/pandabeardb/panda/disk/dio/diotest"
	"github.com/pandabeardb/panda/internal/testenv"
)

// The log forgets its table IDs once it has 4,096, which can happen between two table maps of a statement.
func TestRowsOfMoreTablesThanTheLogHasIDs(t *testing.T) {
	testenv.LongOnly(t)
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, "SET binlog_format = ROW; CREATE TABLE u (n INT, v INT); CREATE TABLE t0 LIKE u; INSERT INTO u VALUES (0, 0); INSERT INTO t0 VALUES (0, 0)")
	for i := range 4200 {
		must(t, c, fmt.Sprintf("UPDATE u a, t%d b SET a.n = a.n + 1, b.n = b.n + 1; RENAME TABLE t%[1]d TO t%d", i, i+1))
	}
	s.expectReplayable(t)
}

// The applier caches the rows of a table without a key, and the log has no events for cascades.
func TestReplayOfCascadesBetweenChangesOfTheChild(t *testing.T) {
	s := start(t, diotest.New())
	c := connect(t, s.Server, "test")
	must(t, c, `SET binlog_format = ROW; CREATE TABLE p (id INT PRIMARY KEY, v INT); INSERT INTO p VALUES (1, 0), (2, 0), (3, 0);
		CREATE TABLE c (pid INT, n INT, FOREIGN KEY (pid) REFERENCES p (id) ON UPDATE CASCADE);
		CREATE FUNCTION f() RETURNS INT DETERMINISTIC BEGIN
			UPDATE c SET n = n + 1000 WHERE pid = 1;
			UPDATE p SET id = id + 1 WHERE id > 1 ORDER BY id DESC;
			UPDATE c SET n = n + 1000 WHERE pid = 3;
			RETURN 1;
		END`)
	for n := range 100 {
		must(t, c, fmt.Sprintf("INSERT INTO c SELECT id, %d FROM p", n))
	}
	must(t, c, "DO f()")
	other := start(t, diotest.New()) // the engine of expectReplayable has no foreign keys
	must(t, connect(t, other.Server, "test"), "DROP DATABASE test")
	if replayed, err := s.replayInto(t, other.Server); err != nil || replayed != content(t, s.Server) {
		t.Errorf("the replay gives other rows: %v", err)
	}
}
