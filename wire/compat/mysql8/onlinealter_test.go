package mysql8

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// The writers make each change in the tables t and twin. Only t is altered.
const twinTables = `CREATE DATABASE app; USE app; SET cte_max_recursion_depth = 10000;
	CREATE TABLE parent (id INT PRIMARY KEY);
	CREATE TABLE t (id CHAR(8) PRIMARY KEY, u INT UNIQUE, p INT, body VARCHAR(300), twice INT AS (p * 2), KEY (twice), FULLTEXT (body));
	CREATE TABLE twin LIKE t; ALTER TABLE twin DROP KEY body;
	ALTER TABLE t ADD FOREIGN KEY (p) REFERENCES parent (id) ON UPDATE CASCADE;
	ALTER TABLE twin ADD FOREIGN KEY (p) REFERENCES parent (id) ON UPDATE CASCADE;
	INSERT INTO parent WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2000) SELECT i FROM n;
	INSERT INTO t (id, u, p, body) SELECT CONCAT('k', id), id, id, RPAD(CONCAT('All all word', id % 50), 300, '.') FROM parent;
	INSERT INTO twin (id, u, p, body) SELECT id, u, p, body FROM t`

var twinChanges = []string{
	"UPDATE $t SET body = 'all word$b' WHERE id = 'k$a'",
	"UPDATE $t SET id = UPPER(id) WHERE id = 'k$a'",
	"UPDATE IGNORE $t SET id = 'k$b' WHERE id = 'k$a'",
	"UPDATE $t SET u = NULL WHERE u = $b; UPDATE $t SET u = $b WHERE id = 'k$a'",
	"DELETE FROM $t WHERE id = 'k$a'",
	"REPLACE $t (id, u, body) VALUES ('k$a', $b, 'all new')",
	"INSERT $t (id, body) VALUES ('k$a', 'all new') ON DUPLICATE KEY UPDATE body = 'all again'",
	"UPDATE $t JOIN parent ON p = parent.id SET body = 'all joined$b' WHERE parent.id IN (3$a, 3$b)",
	"REPLACE $t (id, body) VALUES ('n$a', 'all kept'); SAVEPOINT s; DELETE FROM $t WHERE id IN ('n$a', 'k$b'); ROLLBACK TO s",
}

// changeTwins makes random changes until the server is gone.
func changeTwins(t *testing.T, c *mysqld.Conn, random *rand.Rand, done *atomic.Int64) {
	for ; ; done.Add(1) {
		text := twinChanges[random.IntN(len(twinChanges))]
		text = strings.ReplaceAll(text, "$t", "t") + "; " + strings.ReplaceAll(text, "$t", "twin")
		switch random.IntN(8) {
		case 0:
			text = "UPDATE parent SET id = -id WHERE id IN (1$a, -1$a)"
		case 1: // the outdated child in the copy must not restrict this
			text = "DELETE FROM t WHERE p = 2$a; DELETE FROM twin WHERE p = 2$a; DELETE FROM parent WHERE id = 2$a"
		}
		text = strings.NewReplacer("$a", fmt.Sprint(random.IntN(100)), "$b", fmt.Sprint(random.IntN(100))).Replace(text)
		err := c.Each("USE app; BEGIN; "+text+[]string{"; COMMIT", "; COMMIT", "; ROLLBACK"}[random.IntN(3)], nil)
		const deadlock = 1213
		if refused, ok := errors.AsType[*mysqld.Error](err); ok && refused.Code != deadlock {
			t.Errorf("%s: %v", text, err)
			c.Each("ROLLBACK", nil)
		} else if !ok && err != nil {
			return
		}
	}
}

func connectTo(t *testing.T, s *mysqld.Server) *mysqld.Conn {
	c, err := s.As("root")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	c.Within(5 * time.Minute)
	return c
}

// Writers go on while ALTER TABLE copies a table, and lose nothing, even if the server crashes.
func TestOnlineAlter(t *testing.T) {
	testenv.LongOnly(t)
	dir, seed := t.TempDir(), testenv.Seed(t)
	s := mysqld.StartPanda(t, dir, "--panda-mysql-version=8.4")
	s.Must("%s", twinTables)
	for round := range 4 {
		var group sync.WaitGroup
		var done atomic.Int64
		for i := range 2 {
			c := connectTo(t, s)
			group.Go(func() { changeTwins(t, c, rand.New(rand.NewPCG(seed, uint64(2*round+i))), &done) })
		}
		awaitWrites := func(n int64) {
			n += done.Load()
			testenv.Await(t, "writes during ALTER TABLE", func() bool { return done.Load() > n })
		}
		s.Must("BEGIN; SELECT 1 FROM t LIMIT 1") // ALTER TABLE cannot end yet
		altered, c := make(chan error), connectTo(t, s)
		go func() { altered <- c.Each(fmt.Sprintf("ALTER TABLE app.t ADD c%d INT FIRST, LOCK = NONE", round), nil) }()
		awaitWrites(200)
		s.Must("COMMIT")
		if err := <-altered; err != nil {
			t.Error(err)
		}
		s.Must("ALTER TABLE t ADD KEY (body(%d), u), ADD UNIQUE (id, twice)", 8+round) // in place
		group.Go(func() { c.Each("ALTER TABLE app.t FORCE", nil) })
		awaitWrites(int64(10 + 40*round))
		s.Kill()
		group.Wait()
		s = mysqld.StartPanda(t, dir)
		s.Must("USE app")
		checkTwins(t, s)
	}
}

func checkTwins(t *testing.T, s *mysqld.Server) {
	text := func(query string) string { return fmt.Sprintf("%s", s.Query(query)) }
	for have, want := range map[string]string{
		"SELECT id, u, p, body, twice FROM t ORDER BY id":                                                     "SELECT id, u, p, body, p * 2 FROM twin ORDER BY id",
		"SELECT COUNT(*), MAX(MATCH (body) AGAINST ('all')) < 1e-8 FROM t WHERE MATCH (body) AGAINST ('all')": "SELECT COUNT(*), TRUE FROM twin",
		"CHECK TABLE t": "SELECT 'app.t', 'check', 'status', 'OK'",
	} {
		if text(have) != text(want) {
			t.Fatalf("%s: %.300s", have, text(have))
		}
	}
}

// Other sessions act between the copy of a table and its swap.
func TestBeforeTheSwap(t *testing.T) {
	testenv.LongOnly(t)
	s := mysqld.StartPanda(t, t.TempDir(), "--panda-mysql-version=8.4", "--innodb-lock-wait-timeout=2")
	s.Must("%s", twinTables)
	reader, alterer, altered := connectTo(t, s), connectTo(t, s), make(chan error)
	read := func(text string) {
		if err := reader.Each(text, nil); err != nil {
			t.Fatal(err)
		}
	}
	awaitLock := func(kind string) {
		testenv.Await(t, "the wait of ALTER TABLE", func() bool {
			return len(s.Query("SELECT 1 FROM performance_schema.metadata_locks WHERE lock_status = 'PENDING' AND lock_type LIKE '"+kind+"'")) > 0
		})
	}
	begin := func(change string) {
		read("BEGIN; SELECT 1 FROM app.t LIMIT 1")
		go func() { altered <- alterer.Each("ALTER TABLE app.t "+change, nil) }()
		awaitLock("%")
	}

	begin("ADD extra INT")
	if tables := s.Query("SHOW TABLES"); len(tables) != 3 {
		t.Errorf("the copy is listed: %s", tables)
	}
	s.Must("BEGIN; UPDATE parent SET id = -1 WHERE id = 1")
	read("COMMIT")
	awaitLock("EXCLUSIVE")
	s.Must("UPDATE t SET u = u WHERE p = -1; COMMIT")
	if err := <-altered; err != nil {
		t.Errorf("beside a cascade: %v", err)
	}

	s.Must("BEGIN; UPDATE parent SET id = -2 WHERE id = 2")
	go func() { altered <- alterer.Each("ALTER TABLE app.t MODIFY extra BIGINT", nil) }()
	awaitLock("SHARED_NO_WRITE")
	s.Must("UPDATE t SET u = u WHERE p = -2; COMMIT")
	if err := <-altered; err != nil {
		t.Errorf("a blocking copy beside a cascade: %v", err)
	}

	s.Must("LOCK TABLES twin WRITE; RENAME TABLE twin TO renamed")
	go func() { altered <- alterer.Each("RENAME TABLE app.renamed TO app.twin", nil) }()
	awaitLock("EXCLUSIVE")
	s.Must("UNLOCK TABLES")
	if err := <-altered; err != nil {
		t.Error(err)
	}

	begin("DROP u")
	s.Must("CREATE TABLE child (u INT, FOREIGN KEY (u) REFERENCES t (u))")
	read("COMMIT")
	if err := <-altered; err == nil {
		t.Error("the column of a new foreign key was dropped")
	}
	checkTwins(t, s)
}
