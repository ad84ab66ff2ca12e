package sqlproxy

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/cluster/route"
	"github.com/pandabeardb/panda/disk/sql"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/internal/testenv"
)

func TestSeveralShards(t *testing.T) {
	c := startCluster(t, time.Minute)
	c.connect(t, 1, "root", "").expect(`
		USE tenant_1a -> error 1049
		CREATE DATABASE shop; CREATE TABLE shop.t (a INT); INSERT INTO shop.t VALUES (0)
		CREATE DATABASE tenant_1a; CREATE TABLE tenant_1a.t (a INT PRIMARY KEY); INSERT INTO tenant_1a.t VALUES (1)
		CREATE DATABASE tenant_1b; CREATE TABLE tenant_1b.t (a INT); INSERT INTO tenant_1b.t VALUES (2)
		CREATE DATABASE tenant_2a CHARACTER SET utf8; USE tenant_2a; CREATE TABLE t (a INT); INSERT INTO t VALUES (3)
		CREATE FUNCTION f() RETURNS INT RETURN (SELECT a FROM t)`)
	for _, test := range []struct {
		name string
		run  func(*testing.T, *testCluster)
	}{{"moves", testMoves}, {"refusals", testRefusals}, {"without a front", testSessionWithoutFront},
		{"catalog", testCatalog}, {"like", testCreateLike}, {"writing snapshot", testSnapshotWritesAndSavepoints}, {"snapshot", testSnapshot},
		{"transaction boundaries", testTransactionBoundaries}, {"account limits", testAccountLimits}, {"globals", testGlobals}, {"shared", testSharedState}} {
		t.Run(test.name, func(t *testing.T) { test.run(t, c) })
	}
}

func testMoves(t *testing.T, c *testCluster) {
	conn := c.connect(t, 2, "root", "shop")
	conn.expect(`SET @v = 10, div_precision_increment = 1; PREPARE named FROM 'SELECT a + @v FROM tenant_2a.t'`)
	here, there := conn.prepare("SELECT a + ? FROM t"), conn.prepare("SELECT a + ? FROM tenant_1a.t")
	conn.expect(`
		SELECT a FROM t; SELECT @v := @v + a FROM tenant_1a.t; SELECT a / 2 FROM tenant_2a.t; SELECT DATABASE(), @v -> 0 | 11 | 1.5 | shop,11
		SELECT SQL_CALC_FOUND_ROWS a FROM tenant_1b.t LIMIT 0; SELECT FOUND_ROWS() FROM t ->  | 1
		EXECUTE named -> 14
		USE tenant_2a; SELECT a FROM shop.t; SELECT f(), @@character_set_database -> 0 | 3,utf8
		BEGIN; UPDATE tenant_1a.t SET a = 9; SELECT a FROM tenant_1a.t; ROLLBACK; SELECT a FROM tenant_1a.t -> 9 | 1
		DELETE x FROM tenant_1a.t x WHERE a = 100
		SET autocommit = 0; INSERT INTO t VALUES (4); CREATE TABLE shop.u (a INT); ROLLBACK; SET autocommit = 1
		SELECT COUNT(*) FROM t; DELETE FROM t WHERE a = 4; DROP TABLE shop.u -> 2
		SET rand_seed1 = 1, rand_seed2 = 2; SET @r = RAND(); SET rand_seed1 = 1, rand_seed2 = 2; SELECT RAND() = @r FROM tenant_1a.t -> 1
		SELECT RAND() = @r FROM shop.t -> 0
		START TRANSACTION READ ONLY; DROP TABLE tenant_1a.t -> error 1792
		CHECK TABLE tenant_1a.t; DELETE FROM t WHERE a = 100 -> tenant_1a.t,check,status,OK
		SELECT * FROM tenant_7.t -> error 1146`)
	conn.expectPrepared(here, "5", 5)
	conn.expectPrepared(there, "6", 5)
	conn.expect("SELECT a FROM shop.t; DO GET_LOCK('l', 0) -> 0")
	c.connect(t, 1, "root", "tenant_2a").expect("SELECT a FROM tenant_1a.t; SELECT IS_FREE_LOCK('l') -> 1 | 0")
}

func testAccountLimits(t *testing.T, c *testCluster) {
	c.connect(t, 1, "root", "").expect(`
		GRANT SELECT ON *.* TO hourly@'%' WITH MAX_CONNECTIONS_PER_HOUR 1
		GRANT SELECT ON *.* TO single@'%' WITH MAX_USER_CONNECTIONS 1`)
	conn := c.connect(t, 2, "hourly", "shop")
	for range 2 {
		conn.expect("SELECT 1 FROM tenant_1a.t LIMIT 1; SELECT 2 FROM t LIMIT 1 -> 1 | 2")
	}
	if _, err := c.dial(t, 2, "hourly", "shop"); format(nil, err) != "error 1226" {
		t.Errorf("the second login within an hour: %v", err)
	}

	c.connect(t, 2, "single", "tenant_1a")
	e := c.fronts[2].Protocol(false).Engine
	reset, err := e.Connect(&sql.Client{ID: c.fronts[2].nextID(), User: "single", Host: "localhost", AccountUser: "single", AccountHost: "%", IsReset: true}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer reset.Close()
	err = reset.Run([]byte("SELECT a FROM tenant_1a.t"), results.Discard{})
	if refusal, ok := err.(*errno.Error); !ok || refusal.Code != errno.UserLimitReached {
		t.Errorf("a connection that was reset enters a shard in which its account has no connection left: %v", err)
	}
}

func testRefusals(t *testing.T, c *testCluster) {
	c.connect(t, 3, "root", "tenant_1a").expect(`
		SELECT * FROM t, shop.t -> error 1235
		SELECT * FROM t JOIN tenant_1b.t u -> error 1235
		SELECT (SELECT a FROM tenant_2a.t) FROM t -> error 1235
		SELECT tenant_2a.f() FROM t -> error 1235
		INSERT INTO t SELECT * FROM shop.t -> error 1235
		CREATE VIEW v AS SELECT * FROM tenant_1b.t -> error 1235
		CREATE TRIGGER g AFTER INSERT ON t FOR EACH ROW INSERT INTO shop.t VALUES (1) -> error 1235
		CREATE PROCEDURE p() BEGIN IF 1 THEN DELETE FROM shop.t; END IF; END -> error 1235
		CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO DELETE FROM tenant_2a.t -> error 1235
		CREATE TABLE tenant_1b.u (a INT, FOREIGN KEY (a) REFERENCES tenant_1a.t (a)) -> error 1235
		ALTER TABLE shop.t ADD FOREIGN KEY (a) REFERENCES tenant_1a.t (a) -> error 1235
		RENAME TABLE t TO tenant_1b.u -> error 1235
		ALTER TABLE t RENAME TO shop.u -> error 1235
		CREATE PROCEDURE dynamic(text TEXT) BEGIN SET @s = text; PREPARE s FROM @s; EXECUTE s; END
		CALL dynamic('DELETE FROM shop.t') -> error 1235
		CALL dynamic('DELETE FROM tenant_1b.t') -> error 1235
		BEGIN; UPDATE t SET a = 8
		UPDATE shop.t SET a = 8 -> error 1235
		SELECT * FROM tenant_1b.t -> error 1235
		USE shop -> error 1235
		SELECT a FROM t; ROLLBACK -> 8
		CREATE TEMPORARY TABLE scratch (a INT)
		SELECT * FROM shop.t -> error 1235
		DROP TABLE scratch; SELECT * FROM shop.t -> 0
		USE tenant_2a; SELECT f() FROM shop.t -> error 1235`)
}

// The session of an event or of the slave thread has no front that could move it to another shard.
func testSessionWithoutFront(t *testing.T, c *testCluster) {
	server := c.shards[1].server
	s, err := server.Connect(&sql.Client{ID: 1, AllPrivileges: true}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, text := range []string{"CREATE DATABASE tenant_2b", "CREATE USER u", "SET PASSWORD FOR root@localhost = ''"} {
		if e, ok := s.Run([]byte(text), results.Discard{}).(*errno.Error); !ok || e.Code != errno.NotSupportedYet {
			t.Errorf("%s: %v", text, e)
		}
	}
}

func testCatalog(t *testing.T, c *testCluster) {
	for _, database := range []string{"", "tenant_1b"} {
		conn := c.connect(t, 3, "root", database)
		conn.expect(`
			SHOW DATABASES -> information_schema mysql performance_schema shop tenant_1a tenant_1b tenant_2a
			SHOW DATABASES LIKE 'tenant\_2%' -> tenant_2a
			SELECT default_character_set_name FROM information_schema.schemata WHERE schema_name = 'tenant_2a' -> utf8
			SELECT table_name FROM information_schema.tables WHERE table_schema = 'tenant_2a' -> t
			SELECT @@warning_count -> 0
			SELECT table_schema FROM information_schema.tables WHERE table_name = 't' -> shop tenant_1a tenant_1b tenant_2a
			SELECT COUNT(create_time) FROM information_schema.tables WHERE table_name = 't' -> 4
			SELECT COUNT(*), @@warning_count FROM information_schema.tables WHERE table_name IN ('user', 'ENGINES') -> 2,0
			SELECT COUNT(*) FROM information_schema.tables WHERE table_schema IN ('shop', 'tenant_2a', 'tenant_7') -> 2
			SELECT table_schema, column_key, column_default FROM information_schema.columns WHERE table_schema <> 'shop' AND column_name = 'a' -> tenant_1a,PRI,NULL tenant_1b,,NULL tenant_2a,,NULL
			SELECT t.table_schema FROM information_schema.tables t JOIN information_schema.statistics s USING (table_schema, table_name) WHERE t.table_name = 't' -> tenant_1a
			SELECT routine_schema FROM information_schema.routines -> tenant_1a tenant_2a
			BEGIN; SELECT a FROM tenant_1a.t; SELECT table_name FROM information_schema.tables WHERE table_schema = 'shop'; COMMIT -> 1 | t
			SELECT name FROM mysql.proc WHERE db = 'tenant_2a' -> f
			SELECT name FROM mysql.proc WHERE db LIKE 'tenant_2a' -> f
			SELECT name FROM mysql.proc WHERE db LIKE 'tenant_2a' -> f
			SELECT name FROM mysql.proc WHERE db LIKE '%'
			USE mysql; SELECT name FROM proc WHERE db = 'tenant_2a' -> f
			UPDATE mysql.proc SET comment = 'x' WHERE db = 'tenant_2a' -> error 1235
			UPDATE mysql.proc SET comment = 'x' WHERE db = 'shop'
			SELECT table_name FROM information_schema.tables WHERE table_schema IN ('TENANT_2A', 'tenant_2a') -> t
			SHOW TABLES FROM shop -> t
			USE tenant_2a; LOCK TABLES mysql.proc READ; USE tenant_2a; SHOW TABLES; UNLOCK TABLES -> t`)
		conn.expectPrepared(conn.prepare("SELECT routine_name FROM information_schema.routines WHERE routine_schema = ?"), "f", "tenant_2a")
		conn.expectPrepared(conn.prepare("SELECT name FROM mysql.proc WHERE db LIKE ?"), "f", `tenant\_2a`)
	}
}

func testCreateLike(t *testing.T, c *testCluster) {
	c.connect(t, 2, "root", "tenant_2a").expect(`
		CREATE TABLE shop.model (id INT PRIMARY KEY, kind ENUM('a', 'b') DEFAULT 'b') PARTITION BY HASH (id) PARTITIONS 2; CREATE VIEW shop.v AS SELECT 1
		CREATE TABLE u LIKE shop.model; INSERT INTO u (id) VALUES (1); SELECT * FROM u -> 1,b
		INSERT INTO u (id) VALUES (1) -> error 1062
		CREATE TABLE tenant_1a.u LIKE u; CREATE TABLE tenant_1b.u (LIKE tenant_1a.u); SELECT COUNT(*) FROM information_schema.partitions WHERE table_name = 'u' -> 6
		CREATE PROCEDURE scratch() CREATE TEMPORARY TABLE s LIKE shop.t; CALL scratch(); SELECT COUNT(*) FROM s; DROP TABLE s; DROP PROCEDURE scratch -> 0
		CREATE TABLE w LIKE shop.v -> error 1347
		CREATE TABLE w LIKE shop.missing -> error 1146
		CREATE TABLE w LIKE tenant_7.t -> error 1146
		DROP TABLE u; DROP TABLE tenant_1a.u; DROP TABLE tenant_1b.u; DROP TABLE shop.model; DROP VIEW shop.v`)
}

func testSnapshotWritesAndSavepoints(t *testing.T, c *testCluster) {
	const begin = "START TRANSACTION WITH CONSISTENT SNAPSHOT; "
	conn, other := c.connect(t, 2, "root", ""), c.connect(t, 1, "root", "")
	conn.expect(begin + "SAVEPOINT s; UPDATE tenant_1a.t SET a = 7; SELECT a FROM tenant_1a.t -> 7")
	other.expect("SELECT a FROM tenant_1a.t -> 1")
	conn.expect(`
		SELECT a FROM tenant_2a.t -> error 1235
		SET GLOBAL max_connect_errors = 5 -> error 1235
		ROLLBACK TO s; UPDATE tenant_1a.t SET a = a + 1; COMMIT`)
	other.expect("SELECT a FROM tenant_1a.t; UPDATE tenant_1a.t SET a = 1 -> 2")
	conn.expect(begin + `USE tenant_1a; SELECT a FROM t; UPDATE t SET a = 8; ROLLBACK; SELECT a FROM t -> 1 | 1
		` + begin + `SAVEPOINT s; SELECT a FROM t; SAVEPOINT u; SELECT a FROM tenant_2a.t; ROLLBACK TO s -> 1 | 3
		DELETE FROM tenant_2a.t -> error 1235
		SAVEPOINT v; SELECT a FROM t; ROLLBACK TO v; RELEASE SAVEPOINT v -> 1
		ROLLBACK TO u -> error 1305
		DELETE FROM t -> error 1235
		COMMIT; ` + begin + `SELECT a FROM shop.t -> 0
		ROLLBACK TO s -> error 1305
		DELETE FROM t -> error 1235
		DELETE FROM shop.t WHERE a = 9; ` + begin + `SELECT a FROM tenant_2a.t -> 3
		DELETE FROM t -> error 1235
		COMMIT; USE shop; ` + begin + `SELECT a FROM tenant_1a.t; SELECT a FROM tenant_1b.t -> 1 | 2
		DELETE FROM tenant_1a.t -> error 1235
		COMMIT; START TRANSACTION READ ONLY, WITH CONSISTENT SNAPSHOT
		DELETE FROM tenant_1a.t -> error 1792
		COMMIT`)
}

// The limits of a transaction end exactly when it commits.
func testTransactionBoundaries(t *testing.T, c *testCluster) {
	const begin = "START TRANSACTION WITH CONSISTENT SNAPSHOT"
	c.connect(t, 2, "root", "tenant_1a").expect(`
		SET autocommit = 0; DELETE FROM t WHERE a = 0; LOCK TABLES tenant_1b.t WRITE
		DELETE FROM tenant_1b.t WHERE a = 0
		UNLOCK TABLES; ` + begin + `; DO (SELECT 1 FROM tenant_2a.t); DO (SELECT 1 FROM t); LOCK TABLES t WRITE
		DELETE FROM t WHERE a = 0
		UNLOCK TABLES; SET autocommit = 1; XA START 'x'; DELETE FROM t WHERE a = 0
		` + begin + ` -> error 1399
		DO (SELECT 1 FROM tenant_1b.t) -> error 1235
		XA END 'x'; XA ROLLBACK 'x'`)
}

// testSnapshot runs the statements of mysqldump --single-transaction.
func testSnapshot(t *testing.T, c *testCluster) {
	dump, writer := c.connect(t, 1, "root", ""), c.connect(t, 2, "root", "")
	dump.expect("START TRANSACTION WITH CONSISTENT SNAPSHOT; USE tenant_1a; SELECT a FROM t; USE tenant_2a; SET @x = 5 -> 1")
	writer.expect("UPDATE shop.t SET a = a + 100; UPDATE tenant_1b.t SET a = a + 100")
	dump.expect(`
		USE shop; SELECT a, @x FROM t; SELECT a FROM tenant_1b.t -> 0,5 | 2
		DELETE FROM t -> error 1235
		COMMIT; SELECT a FROM t; SELECT a FROM tenant_1b.t -> 100 | 102
		START TRANSACTION WITH CONSISTENT SNAPSHOT; SELECT a FROM tenant_1a.t -> 1`)
	c.elect(sql.HomeShard, 2)
	dump.expect("SELECT a FROM t -> error 1213")
}

func testGlobals(t *testing.T, c *testCluster) {
	for _, s := range c.shards {
		if err := s.server.Variables().Configure("div_precision_increment", "9"); err != nil {
			t.Fatal(err)
		}
	}
	root := c.connect(t, 1, "root", "")
	root.expect(`
		SET GLOBAL div_precision_increment = DEFAULT; SELECT @@global.div_precision_increment FROM tenant_1a.t -> 4
		CREATE TABLE shop.logins (a INT); GRANT SELECT, INSERT ON *.* TO eve@'%'
		SET GLOBAL init_connect = 'INSERT INTO shop.logins VALUES (1); SELECT a INTO @a FROM tenant_1a.t'`)
	if eve, err := c.dial(t, 1, "eve", ""); err == nil && eve.query("DO 1") == "" {
		t.Error("init_connect has succeeded")
	}
	root.expect("SET GLOBAL init_connect = DEFAULT; SELECT COUNT(*) FROM shop.logins; DROP TABLE shop.logins -> 1")
}

func testSharedState(t *testing.T, c *testCluster) {
	root := c.connect(t, 3, "root", "tenant_2a")
	root.expect(`
		GRANT SELECT (a) ON tenant_1a.t TO bob@'%' IDENTIFIED BY 'pw'
		GRANT SELECT (nothing) ON tenant_1a.t TO bob@'%' -> error 1054
		GRANT CREATE ROUTINE, CREATE TEMPORARY TABLES ON tenant_2a.* TO bob@'%'
		SET GLOBAL group_concat_max_len = 77`)
	bob := c.connect(t, 1, "bob:pw", "tenant_1a")
	bob.expect(`
		SELECT a, @@group_concat_max_len FROM t -> 1,77
		SHOW DATABASES -> information_schema tenant_1a tenant_2a
		SELECT * FROM tenant_1b.t -> error 1142
		USE tenant_2a; SELECT table_schema, privileges FROM information_schema.columns WHERE table_schema <> 'information_schema' -> tenant_1a,select
		CREATE TEMPORARY TABLE s LIKE shop.t -> error 1142
		USE tenant_1a
		CREATE DATABASE tenant_5 -> error 1044
		CREATE PROCEDURE tenant_2a.own() SELECT 5; CALL tenant_2a.own() -> 5`)
	if shards := c.fronts[1].config.Directory.Shards(); len(shards) != 3 {
		t.Errorf("a refused CREATE DATABASE has created a shard: %v", shards)
	}
	root.expect("REVOKE SELECT (a) ON tenant_1a.t FROM bob@'%'; SET GLOBAL group_concat_max_len = DEFAULT")
	bob.expect("SELECT a FROM t -> error 1142")
	c.connect(t, 2, "root#1", "").expect("SELECT @@global.group_concat_max_len, USER() -> 1024,root@127.0.0.1")

	c.elect(sql.HomeShard, 0)
	c.connect(t, 1, "bob:pw", "tenant_2a").expect("CALL own() -> 5")
	tenant := c.connect(t, 1, "root", "tenant_2a")
	tenant.expect(`
		SHOW TABLES; SHOW TRIGGERS; SHOW EVENTS; SHOW INDEX FROM t; SHOW COLUMNS FROM t -> t |  |  |  | a,int(11),YES,,NULL,
		SHOW FUNCTION STATUS WHERE db = 'tenant_1a'
		SELECT table_name FROM information_schema.tables WHERE table_schema = DATABASE() -> t
		SELECT COUNT(*) FROM information_schema.tables t JOIN information_schema.columns c USING (table_schema, table_name) WHERE t.table_schema = 'tenant_2a' -> 1`)
	tenant.expectPrepared(tenant.prepare("SELECT column_name FROM information_schema.columns WHERE table_schema = ?"), "a", "tenant_1a")
	if _, err := c.dial(t, 1, "bob:wrong", "tenant_2a"); format(nil, err) != "error 1045" {
		t.Errorf("a wrong password while the home shard is down: %v", err)
	}
}

// A read-port session takes its roles, privileges and variables from the replica on which it is opened.
func TestReaderIsOpenedOnACurrentReplica(t *testing.T) {
	c := startCluster(t, time.Minute)
	root := c.connect(t, 1, "root", "")
	root.expect("CREATE DATABASE tenant_1a; CREATE TABLE tenant_1a.t (a INT); INSERT INTO tenant_1a.t VALUES (1)")
	c.mu.Lock()
	c.shards[1].lags = true
	c.mu.Unlock()
	root.expect("GRANT SELECT ON tenant_1a.* TO late@'%'")
	client := &sql.Client{ID: c.fronts[3].nextID(), User: "late", Host: "far", AccountUser: "late", AccountHost: "%"}
	s, err := c.fronts[3].Protocol(true).Engine.Connect(client, func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Run([]byte("SELECT a FROM tenant_1a.t"), results.Discard{}); err != nil {
		t.Error(err)
	}
}

func TestTemporaryTableOfAMovedDatabaseCanBeDropped(t *testing.T) {
	c := startCluster(t, time.Minute)
	conn := c.connect(t, 1, "root", "")
	conn.expect("CREATE DATABASE tenant_1a; CREATE DATABASE moving; USE moving; CREATE TEMPORARY TABLE a (v INT); CREATE TEMPORARY TABLE b (v INT)")
	c.hasMoved.Store(true)
	conn.expect(`
		DROP TABLE a, permanent -> error 1235
		DROP TEMPORARY TABLE a; DROP TABLE moving.b
		USE tenant_1a`)
}

// openSession returns a session of root without a protocol server.
func (c *testCluster) openSession(node route.NodeID, readOnly bool) *session {
	client := &sql.Client{ID: c.fronts[node].nextID(), User: "root", Host: "localhost", AccountUser: "root", AccountHost: "localhost"}
	s, err := c.fronts[node].Protocol(readOnly).Engine.Connect(client, func() {})
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(s.Close)
	return s.(*session)
}

func (c *testCluster) mustRun(s *session, statements ...string) {
	c.t.Helper()
	for _, text := range statements {
		if err := s.Run([]byte(text), results.Discard{}); err != nil {
			c.t.Fatalf("%s: %v", text, err)
		}
	}
}

func TestReaderReturnsOnlyToACurrentReplica(t *testing.T) {
	c := startCluster(t, time.Minute)
	setBehind := func(node route.NodeID) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.shards[sql.HomeShard].behind = node
	}
	setBehind(1)
	s := c.openSession(1, true)
	c.mustRun(s, "DO 1")
	detour, past := s.link.Load(), time.Now().Add(-time.Second)
	s.returnAt = past
	if c.mustRun(s, "DO 1"); s.link.Load() != detour || !s.returnAt.After(past) {
		t.Error("the session has dropped its link, or has not postponed its return")
	}
	setBehind(0)
	testenv.Await(t, "the session's return", func() bool { // a probe can time out on a busy machine
		s.returnAt = past
		c.mustRun(s, "DO 1")
		return s.link.Load().node == 1
	})
	c.elect(sql.HomeShard, 0)
	if got := c.fronts[1].readerAccess(sql.HomeShard); got != onAnyReplica {
		t.Errorf("without a leader, the access is %d", got)
	}
}

// A shard of 1.0.0-rc1 rewrites the image's record 's' with three flags, and never changes the record 't'.
func TestStaleSavepointsAreIgnored(t *testing.T) {
	c := startCluster(t, time.Minute)
	s := c.openSession(1, false)
	c.mustRun(s, "CREATE DATABASE tenant_1a", "CREATE TABLE tenant_1a.t (a INT)", "CREATE DATABASE shop", "USE shop",
		"START TRANSACTION WITH CONSISTENT SNAPSHOT", "SAVEPOINT old")
	(*s.image["s"])[1+len("shop")] &= 1<<3 - 1
	c.mustRun(s, "SELECT a FROM tenant_1a.t")
	if err := s.Run([]byte("ROLLBACK TO old"), results.Discard{}); err == nil {
		t.Error("the transaction has inherited a savepoint")
	}
}
