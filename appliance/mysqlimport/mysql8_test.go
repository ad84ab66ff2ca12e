package mysqlimport

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// retarget replaces the target by one with the personality 8.4.
func (p *pair) retarget(options ...string) {
	p.target.Stop()
	p.target = mysqld.StartPanda(p.t, p.t.TempDir(), append(options, "--panda-mysql-version=8.4", "--server-id=2", "--innodb-flush-log-at-trx-commit=2")...)
	p.config.Target.Address, p.config.Once = p.target.Socket(), false
	p.source.Must("SET NAMES utf8mb4")
	p.target.Must("SET NAMES utf8mb4")
}

// move imports under load, and switches over.
func (p *pair) move(meanwhile string) Result {
	stop := p.transfer()
	switchOver := p.start(p.config, Following)
	p.source.Must("%s", meanwhile)
	p.wantDifferences()
	stop()
	result, err := switchOver()
	if err != nil || !result.Switched {
		p.t.Fatalf("got %+v, %v", result, err)
	}
	p.wantDifferences()
	return result
}

func (p *pair) wantReader(user, password string) {
	c, err := mysqld.DialWithPassword(p.target.Socket(), user, password)
	if err != nil {
		p.t.Fatal(err)
	}
	defer c.Close()
	if reading, writing := c.Each("SELECT * FROM shop.bank", nil), c.Each("DELETE FROM shop.bank", nil); reading != nil || writing == nil {
		p.t.Errorf("%s reads with %v, and writes with %v", user, reading, writing)
	}
}

func TestImportFromMySQL8(t *testing.T) {
	testenv.LongOnly(t)
	t.Run("8.0", func(t *testing.T) {
		importFrom8(pairWith(t, mysqld.StartMySQL80(t, t.TempDir(), append(masterOptions(t), "--character-set-server=utf8mb4")...)))
	})
	t.Run("8.4", func(t *testing.T) {
		gtids := []string{"--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--log-bin=bin"}
		importFrom8(pairWith(t, mysqld.StartMySQL84(t, t.TempDir(), append(masterOptions(t), gtids...)...)), gtids...)
	})
}

func importFrom8(p *pair, gtids ...string) {
	t := p.t
	script, err := os.ReadFile("testdata/shop8.sql")
	if err != nil {
		t.Fatal(err)
	}
	for statement := range strings.SplitSeq(string(script), ";\n") {
		p.source.Must("%s", statement)
	}
	p.config.Source = Endpoint{Network: "tcp", Address: "127.0.0.1:" + string(p.source.Query("SELECT @@port")[0][0]), User: "mover", Password: "move", TLS: gtids == nil}
	if _, err := Run(t.Context(), p.config, new(Progress)); err == nil || !strings.Contains(err.Error(), "--mysql-version 8.4") {
		t.Fatalf("into the personality 5.5: %v", err)
	}
	p.retarget(gtids...)

	p.source.Must("CREATE USER other IDENTIFIED WITH sha256_password BY 'a'; CREATE TABLE chinese (s TEXT CHARSET gb18030)")
	_, err = Run(t.Context(), p.config, new(Progress))
	if e, ok := errors.AsType[*RefusedError](err); !ok || len(e.Refusals) != 2 {
		t.Fatalf("got %v", err)
	}
	p.source.Must("DROP USER other; DROP TABLE chinese; XA START 'a'; INSERT numbered VALUES (3); XA END 'a'; XA PREPARE 'a'")
	if _, err := Run(t.Context(), p.config, new(Progress)); err != errPreparedXA {
		t.Fatalf("got %v", err)
	}
	p.source.Must("XA COMMIT 'a'")

	result := p.move("DELETE FROM document LIMIT 1; INSERT item (name) VALUES ('c'); CREATE TABLE later SELECT * FROM item")
	p.same("SELECT GTID_SUBTRACT(@@gtid_executed, '"+result.TargetGTIDs+"')", "SELECT * FROM shop.ranked ORDER BY id", "SELECT shop.greeting('you'), shop.latin()",
		"INSERT shop.numbered VALUES (9); SELECT my_row_id, a FROM shop.numbered",
		"INSERT shop.item (name) VALUES ('d'); INSERT IGNORE shop.item (name) VALUES ('ü'); SELECT name, loud, mood, sign, raw, rate * 1e0, sold, about FROM shop.item ORDER BY name",
		"SELECT name FROM shop.item WHERE MATCH (about) AGAINST ('bamboo')", "SHOW GRANTS FOR mover", "SHOW GRANTS FOR staff",
		"SELECT * FROM mysql.user WHERE user LIKE 'a_clerk%'",
		"SELECT status, event_comment, event_definition FROM information_schema.events",
		"SELECT routine_comment FROM information_schema.routines WHERE routine_name = 'latin'")
	p.wantReader("a_clerk_with_a_long_name", "secret")
}

func TestImportOlderInto84(t *testing.T) {
	testenv.LongOnly(t)
	run := func(p *pair, column string) {
		p.retarget()
		p.source.Must(`SET sql_mode = 'NO_AUTO_CREATE_USER,ORACLE'; CREATE DATABASE shop; CREATE PROCEDURE shop.p() SELECT 'a' || 'b'; SET sql_mode = '';
			CREATE TABLE shop.bank (id INT(5) UNSIGNED PRIMARY KEY, balance INT, y YEAR, at TIMESTAMP, never TIMESTAMP %s); CREATE TABLE shop.a_child (a INT, b INT);
			INSERT shop.bank (id, balance) VALUES (1, 0); CREATE TABLE shop.word (s VARCHAR(9) PRIMARY KEY) CHARSET utf8mb4; INSERT shop.word VALUES ('ß'), ('ss');
			GRANT SELECT ON shop.* TO clerk@localhost IDENTIFIED BY 'first'; GRANT ALL ON *.* TO boss`, column)
		p.move("GRANT SELECT ON shop.* TO later@localhost IDENTIFIED BY 'second'")
		p.same("CALL shop.p()")
		p.wantReader("clerk", "first")
		p.wantReader("later", "second")
		p.wantOnTarget("SELECT user FROM mysql.global_grants WHERE priv = 'SYSTEM_USER' AND user <> 'root'", "[[boss]]")
	}
	t.Run("5.5", func(t *testing.T) {
		run(pairWith(t, mysqld.Start(t, mysqld.NewDir(t), append(masterOptions(t), "--binlog-format=ROW")...)), "")
	})
	t.Run("5.7", func(t *testing.T) {
		run(pairWith(t, mysqld.StartMySQL57(t, t.TempDir(), masterOptions(t)...)), ", debt INT AS (-balance)")
	})
}

func TestWayBackAfterCopyIsGuarded(t *testing.T) {
	testenv.LongOnly(t)
	options := func() []string { return append(masterOptions(t), "--gtid-mode=ON", "--enforce-gtid-consistency=ON") }
	p := pairWith(t, mysqld.StartMySQL84(t, t.TempDir(), options()...))
	p.retarget(options()...)
	p.source.Must("CREATE USER mover; GRANT ALL ON *.* TO mover; CREATE DATABASE shop; CREATE TABLE shop.t SELECT 1 AS n")
	p.config.Source.User, p.config.Once = "mover", true
	if _, err := Run(t.Context(), p.config, new(Progress)); err != nil {
		t.Fatal(err)
	}
	p.source.Must("CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%s, SOURCE_USER='mover', SOURCE_AUTO_POSITION=1; START REPLICA",
		p.target.Query("SELECT @@port")[0][0])
	status := func() string { return fmt.Sprintf("%s", p.source.Query("SHOW REPLICA STATUS")) }
	testenv.Await(t, "the refusal", func() bool { return strings.Contains(status(), "purged required binary logs") }, status)
}

// The old server must not replay the copy, and must get everything after it, including what a due event writes.
func TestWayBackByGTIDs(t *testing.T) {
	testenv.LongOnly(t)
	options := func() []string {
		return append(masterOptions(t), "--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--binlog-format=ROW")
	}
	p := pairWith(t, mysqld.StartMySQL84(t, t.TempDir(), append(options(), "--event-scheduler=OFF")...))
	p.retarget(append(options(), "--event-scheduler=ON")...)
	p.source.Must(`CREATE USER mover; GRANT ALL ON *.* TO mover; CREATE DATABASE shop; USE shop; CREATE TABLE t (n INT); INSERT t VALUES (1);
		SET timestamp = 1700000000; CREATE EVENT due ON SCHEDULE AT NOW() + INTERVAL 1 HOUR ON COMPLETION PRESERVE DO INSERT t VALUES (2)`)
	p.config.Source.User = "mover"
	result, err := p.start(p.config, Following)()
	if err != nil {
		t.Fatal(err)
	}
	await := func(query, text string) {
		answer := func() string { return fmt.Sprintf("%s", p.source.Query(query)) }
		testenv.Await(t, text, func() bool { return strings.Contains(answer(), text) }, answer)
	}
	if log := fmt.Sprintf("%s", p.target.Query("SHOW BINLOG EVENTS")); strings.Contains(log, "DROP DATABASE IF EXISTS `shop`") {
		t.Error(log)
	}
	p.source.Must("CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%s, SOURCE_USER='mover', SOURCE_AUTO_POSITION=1; START REPLICA",
		p.target.Query("SELECT @@port")[0][0])
	await("SHOW REPLICA STATUS", "purged required binary logs")
	p.source.Must("STOP REPLICA; SET GLOBAL gtid_purged = '+%s'; START REPLICA", result.TargetGTIDs)
	await("SELECT n FROM t", "[[1] [2]]")
}
