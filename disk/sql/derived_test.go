package sql_test

import "testing"

// A statement with WITH has the standard grammar under either personality.

// newDerivedGuest returns a session with a table t that is large enough for merging, and a small table o.
func newDerivedGuest(t *testing.T) *guest {
	g := newHouse(t).guest("test")
	g.run("CREATE TABLE t (id INT PRIMARY KEY, k INT, s VARCHAR(9), n DECIMAL(6,2) NOT NULL, KEY (k)) ENGINE=InnoDB", "")
	g.run("SET cte_max_recursion_depth = 2000", "")
	g.run(`INSERT INTO t WITH RECURSIVE c (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 1500)
		SELECT i, NULLIF(i % 101, 3), ELT(i % 5, 'a', 'A', 'a ', 'b'), i * 13 % 7 / 4 FROM c`, "")
	g.run("CREATE TABLE o (id INT PRIMARY KEY, k INT) ENGINE=InnoDB", "")
	g.run("INSERT INTO o VALUES (1, 7), (2, NULL), (2000, 500)", "")
	return g
}

func TestExplainFormats(t *testing.T) {
	g := newDerivedGuest(t)
	g.run("EXPLAIN FORMAT=TREE SELECT s FROM t WHERE k = 7", "    -> Index lookup on t using k")
	g.run("EXPLAIN FORMAT=JSON SELECT s FROM t WHERE k = 7", `"index_name": "k"`)
	g.run("EXPLAIN ANALYZE FORMAT=JSON SELECT s FROM t WHERE k = 7", `"rows": 15,`)
	g.run("EXPLAIN FORMAT=TREE WITH RECURSIVE c AS (SELECT 1 UNION ALL SELECT 1 FROM c) SELECT * FROM c", "-> Recursive union")
	g.run("EXPLAIN FORMAT=TREE WITH c AS (SELECT 1) DELETE FROM o", "-> Delete rows of o")
	g.run("EXPLAIN WITH c AS (SELECT 1) UPDATE o SET k = (TABLE c)", "1|UPDATE|o|ALL|")
	g.run("SELECT SUM(k) FROM o", "507")
}

// TestSetOperationKeepsSigns covers a case that no MySQL can judge: EXCEPT under the 5.5 personality, whose UNION clips
// a value to the sign of the first operand.
func TestSetOperationKeepsSigns(t *testing.T) {
	newHouse(t).guest("test").run("SELECT CAST(0 AS UNSIGNED) n EXCEPT SELECT -1", "n\n0\n")
}

func TestWindowCountsTakeAnyWholeParameter(t *testing.T) {
	g := newHouse(t).guest("test")
	g.run("PREPARE s FROM 'SELECT NTILE(?) OVER () n FROM (SELECT 1 UNION SELECT 2) d'", "")
	for value, want := range map[string]string{"2e0": "n\n1\n2\n", "'2'": "n\n1\n2\n", "2.5e0": "Incorrect arguments to ntile"} {
		g.run("SET @n = "+value, "")
		g.run("EXECUTE s USING @n", want)
	}
}
