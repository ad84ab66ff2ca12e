package mysqlcluster

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const createShop = `CREATE DATABASE shop COLLATE utf8_swedish_ci; USE shop; SET NAMES utf8;
	CREATE TABLE parent (id INT AUTO_INCREMENT PRIMARY KEY, kind ENUM('да', 'нет'), at TIMESTAMP, amount DECIMAL(9, 2), data LONGBLOB);
	CREATE TABLE child (parent INT, note TEXT, CONSTRAINT owner FOREIGN KEY (parent) REFERENCES parent (id) ON UPDATE CASCADE ON DELETE SET NULL);
	CREATE TABLE parts (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 3;
	CREATE TABLE cache (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(9)) ENGINE=MEMORY;
	CREATE TABLE audit (what CHAR(9));
	CREATE FUNCTION twice(n INT) RETURNS INT COMMENT 'é' RETURN 2 * n;
	CREATE VIEW z AS SELECT twice(id) AS n FROM parts; CREATE VIEW a AS SELECT SUM(n) FROM z;
	CREATE TRIGGER added AFTER INSERT ON parent FOR EACH ROW INSERT audit VALUES ('added');
	SET sql_mode = ANSI_QUOTES; CREATE TRIGGER removed AFTER DELETE ON parent FOR EACH ROW INSERT "audit" VALUES ('removed');
	CREATE PROCEDURE total() SELECT COUNT(*) FROM "audit"; SET sql_mode = '';
	CREATE EVENT yearly ON SCHEDULE EVERY 1 YEAR STARTS '2037-01-01' DO DELETE FROM audit;
	INSERT parent VALUES (1, 'нет', '2001-02-03', -1.5, REPEAT('x', 700000)), (2, NULL, 0, NULL, ''), (9, 1, 0, 0, NULL); DELETE FROM parent WHERE id = 9;
	INSERT child VALUES (1, 'a'), (1, 'a'), (NULL, NULL); INSERT parts VALUES (1), (2), (3); INSERT cache (v) VALUES ('one'), ('two');
	GRANT SELECT ON shop.* TO reader@'%'`

const describeShop = `USE shop; SET NAMES utf8; SHOW CREATE DATABASE shop; SHOW CREATE TABLE parent; SHOW CREATE TABLE child; SHOW CREATE TABLE parts;
	SHOW CREATE TABLE cache; SHOW CREATE VIEW a; SHOW TRIGGERS; SHOW CREATE FUNCTION twice; SHOW CREATE PROCEDURE total; SHOW CREATE EVENT yearly;
	SELECT id, kind, at, amount, MD5(data) FROM parent; SELECT * FROM child; SELECT * FROM cache; SELECT * FROM audit; SELECT * FROM a; SHOW GRANTS FOR reader`

func mustRun(t *testing.T, conn *mysqld.Conn, statements string) string {
	t.Helper()
	text, err := Text(conn, statements)
	if err != nil {
		t.Fatalf("%s: %v", statements, err)
	}
	return text
}

// inBackground runs a command, and returns a function that waits for the command to succeed.
func inBackground(t *testing.T, n *Node, args ...string) (wait func()) {
	done := make(chan error, 1)
	go func() {
		_, err := n.TryOrder(args...)
		done <- err
	}()
	return func() {
		t.Helper()
		if err := <-done; err != nil {
			t.Fatal(err)
		}
	}
}

// startWithTarget starts a cluster whose only spread shard already exists, so that rebalancing causes no change of
// leader.
func startWithTarget(t *testing.T, o Options) *Cluster {
	c := Start(t, o)
	c.Nodes[0].Order("spread", "first", "--shards", "1")
	c.Nodes[0].Must("CREATE DATABASE first")
	awaitBalance(t, c)
	return c
}

func TestMoveKeepsEveryObject(t *testing.T) {
	o := Options{Nodes: 1, Loopback: true}
	if testenv.Long() {
		o = Options{}
	}
	c := startWithTarget(t, o)
	n := c.Nodes[len(c.Nodes)-1]
	n.Must("%s", createShop)
	n.Must("CREATE DATABASE other; CREATE TABLE other.t (id INT PRIMARY KEY)")
	for create, drop := range map[string]string{
		"CREATE VIEW other.v AS SELECT * FROM shop.parts":                                 "DROP VIEW other.v",
		"CREATE TABLE other.c (p INT, FOREIGN KEY (p) REFERENCES shop.parent (id))":       "DROP TABLE other.c",
		"CREATE TABLE shop.c (p INT, FOREIGN KEY (p) REFERENCES other.t (id))":            "DROP TABLE shop.c",
		"CREATE TRIGGER other.g AFTER INSERT ON other.t FOR EACH ROW CALL shop.total2()":  "DROP TRIGGER other.g",
		"CREATE PROCEDURE shop.p() DELETE FROM other.t":                                   "DROP PROCEDURE shop.p",
		"CREATE EVENT other.e ON SCHEDULE EVERY 1 YEAR DISABLE DO DELETE FROM shop.audit": "DROP EVENT other.e",
	} {
		n.Must("%s", create)
		refuses(t, n, strings.Fields(drop)[2]+" uses the database", "spread", "shop%")
		n.Must("%s", drop)
	}
	n.Must("CREATE DATABASE shop2; BEGIN; DELETE FROM other.t; SELECT * FROM shop.audit; COMMIT") // the refusals have changed nothing

	before, idle := n.Query("%s", describeShop), n.Connect()
	mustRun(t, idle, "USE shop; PREPARE counting FROM 'SELECT COUNT(*) FROM parent'")
	n.Order("spread", "shop%")
	if after := n.Query("%s", describeShop); after != before {
		t.Errorf("before the move:\n%s\nafter it:\n%s", before, after)
	}
	if shard := n.Order("locate", "shop"); shard != "1" {
		t.Errorf("the database is in shard %s", shard)
	}
	testenv.Await(t, "the original to be dropped", func() bool { return !hasFile(n, 0, "shop") })
	expect(t, n, "SHOW DATABASES LIKE 'shop%'", "shop\nshop2")
	const use = "INSERT parent (kind) VALUES (1); SELECT LAST_INSERT_ID(); UPDATE parent SET id = 5 WHERE id = 1; SELECT SUM(parent) FROM child; EXECUTE counting; CALL total()"
	if got := mustRun(t, idle, use); got != "10\n10\n3\n5" {
		t.Errorf("got %q", got)
	}
	n.Order("slots", "--check")
}

func TestMoveKeepsTableWithoutDefinition(t *testing.T) {
	testenv.Slow(t)
	n := startWithTarget(t, Options{Nodes: 1, Loopback: true}).Nodes[0]
	n.Must("CREATE DATABASE shop; CREATE TABLE shop.t SELECT 7 a")
	definition := only(t, n, "shard-0-*/data/shop/t.frm")
	away := filepath.Join(n.ShardsDir(), "t.frm")
	if err := os.Rename(definition, away); err != nil {
		t.Fatal(err)
	}
	refuses(t, n, "shop.t has files, but no .frm file", "spread", "shop")
	if err := os.Rename(away, definition); err != nil {
		t.Fatal(err)
	}
	n.Order("spread", "shop")
	expect(t, n, "SELECT a FROM shop.t", "7")
}

// A database is not switched to its target while a session depends on the home shard. The move also picks up DDL that
// interrupts the copy.
func TestMoveWaitsForItsUsers(t *testing.T) {
	c := startWithTarget(t, Options{})
	n := c.Nodes[1]
	for i, session := range [][2]string{
		{"BEGIN; INSERT t VALUES (1)", "INSERT t VALUES (2); COMMIT"},
		{"DO GET_LOCK('job', 0)", "INSERT t VALUES (1), (2); DO RELEASE_LOCK('job')"},
		{"CREATE TEMPORARY TABLE s SELECT 1 id", "ALTER TABLE t ADD v INT; INSERT t (id) SELECT id FROM s UNION SELECT 2; DROP TABLE s"},
		{"BEGIN; SAVEPOINT a", "INSERT t VALUES (1), (2); COMMIT"},
		{"USE mysql; CREATE TEMPORARY TABLE DB.s (a INT)", "INSERT DB.t VALUES (1), (2); DROP TABLE DB.s"},
		{"USE mysql; DO GET_LOCK('job', 0); INSERT DB.t VALUES (1)", "INSERT DB.t VALUES (2); DO RELEASE_LOCK('job')"},
	} {
		name, conn := fmt.Sprint("shop", i), n.Connect()
		mustRun(t, conn, fmt.Sprintf("CREATE DATABASE %s; USE %[1]s; CREATE TABLE t (id INT PRIMARY KEY); %s", name, strings.ReplaceAll(session[0], "DB", name)))
		wait := inBackground(t, n, "spread", name)
		testenv.Await(t, "the copy", func() bool { return hasFile(n, 1, name+"/t.frm") })
		if Rest(3 * time.Second); n.Order("locate", name) != "0" || !strings.Contains(n.Order("status"), "moving "+name) {
			t.Fatalf("after %s:\n%s", session[0], n.Order("status"))
		}
		dump := n.Connect()
		mustRun(t, dump, "USE first; START TRANSACTION WITH CONSISTENT SNAPSHOT") // the snapshot is taken in the target shard, which still lacks some rows
		mustRun(t, conn, strings.ReplaceAll(session[1], "DB", name))
		wait()
		expect(t, n, "SELECT SUM(id) FROM "+name+".t", "3")
		if _, err := Text(dump, "SELECT * FROM "+name+".t"); ErrorCode(err) != 1412 {
			t.Errorf("a snapshot from before the move: %v", err)
		}
		dump.Close()
	}
}

func TestMoveWaitsForAFollowersReadPort(t *testing.T) {
	testenv.LongOnly(t)
	c := startWithTarget(t, Options{Loopback: true})
	n := c.Follower()
	n.Must("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY); INSERT shop.t VALUES (1)")
	reader := connectReader(t, n)
	mustRun(t, reader, "USE shop; CREATE TEMPORARY TABLE s SELECT 2 id")
	wait := inBackground(t, n, "spread", "shop")
	testenv.Await(t, "the copy", func() bool { return hasFile(n, 1, "shop/t.frm") })
	if Rest(3 * time.Second); n.Order("locate", "shop") != "0" {
		t.Fatal("the move has not waited")
	}
	expectText(t, reader, "SELECT t.id + s.id FROM t, s; DROP TEMPORARY TABLE s", "3")
	wait()
	expectText(t, reader, "SELECT id FROM t", "1")
}

func TestMoveCanBeCancelled(t *testing.T) {
	c := startWithTarget(t, Options{})
	n, holder := c.Nodes[1], c.Nodes[0].Connect()
	mustRun(t, holder, "CREATE DATABASE shop; CREATE TABLE shop.t (id INT); BEGIN; INSERT shop.t VALUES (1)")
	ended := make(chan error, 1)
	go func() {
		_, err := n.TryOrder("spread", "shop")
		ended <- err
	}()
	testenv.Await(t, "the copy", func() bool { return hasFile(n, 1, "shop/t.frm") })
	n.Order("spread", "--cancel", "sh%")
	if err := <-ended; err == nil || !strings.Contains(err.Error(), "cancelled") || n.Order("locate", "shop") != "0" {
		t.Fatalf("the move: %v", err)
	}
	testenv.Await(t, "the copy to be dropped", func() bool { return !hasFile(n, 1, "shop") })
	mustRun(t, holder, "COMMIT; INSERT shop.t SELECT 2 FROM mysql.user LIMIT 1") // the transaction now depends on the home shard
	n.Order("spread", "shop")
	expect(t, n, "SELECT SUM(id) FROM shop.t", "3")
}

// The slaves of the target shard create the table from its logged text.
func TestMoveLogsExactDefinitions(t *testing.T) {
	n := startWithTarget(t, Options{Nodes: 1, Loopback: true}).Nodes[0]
	n.Must("CREATE DATABASE shop; CREATE TABLE shop.t (f FLOAT DEFAULT 1234567, e ENUM('a', 0x81) CHARSET cp1250)")
	n.Order("spread", "shop")
	if log := n.Query("USE shop; SHOW BINLOG EVENTS"); !strings.Contains(log, "DEFAULT '1.234567e+06'") || !strings.Contains(log, "enum('a',0x81)") {
		t.Error(log)
	}
}

func TestMoveLeavesSlavesTheirCopy(t *testing.T) {
	c := startWithTarget(t, Options{})
	n := c.Nodes[1]
	slave, start := mysqld.Start(t, mysqld.NewDir(t), "--server-id=77"), strings.Fields(n.Query("SHOW MASTER STATUS"))
	slave.Must("CHANGE MASTER TO master_host = '%s', master_user = 'root', master_connect_retry = 1, master_log_file = '%s', master_log_pos = %s", c.IP(n.Number), start[0], start[1])
	slave.Must("START SLAVE")
	catchUp := func() {
		t.Helper()
		end := strings.Fields(n.Query("SHOW MASTER STATUS"))
		if got := serverText(t, slave, fmt.Sprintf("SELECT MASTER_POS_WAIT('%s', %s, 170) >= 0", end[0], end[1])); got != "1" {
			t.Fatalf("the slave does not reach %v: %s", end, serverText(t, slave, "SHOW SLAVE STATUS"))
		}
	}
	n.Must("CREATE DATABASE shop; CREATE TABLE shop.t (id INT); INSERT shop.t VALUES (1); CREATE FUNCTION shop.f() RETURNS INT DETERMINISTIC RETURN 2")
	catchUp()
	refuses(t, n, "pass --force to proceed anyway", "spread", "shop")
	holder, ended := n.Connect(), make(chan error, 1)
	mustRun(t, holder, "BEGIN; SELECT * FROM shop.t")
	go func() {
		_, err := n.TryOrder("spread", "shop", "--force")
		ended <- err
	}()
	testenv.Await(t, "the copy", func() bool { return hasFile(n, 1, "shop/t.frm") })
	if n.Order("spread", "--cancel", "shop"); <-ended == nil {
		t.Fatal("the cancelled move succeeded")
	}
	mustRun(t, holder, "COMMIT")
	refuses(t, n, "pass --force to proceed anyway", "spread", "shop") // although the pattern exists now
	n.Order("spread", "shop", "--force")
	n.Must("CREATE DATABASE later")
	if catchUp(); serverText(t, slave, "SELECT id, shop.f() FROM shop.t") != "1 2" {
		t.Error("the slave has lost its copy")
	}
	for _, n := range c.Nodes {
		testenv.Await(t, "the original to be dropped", func() bool { return !hasFile(n, 0, "shop") })
	}
	expect(t, n, "SELECT COUNT(*) FROM mysql.proc", "0")
	n.Order("slots", "--check")
}

// runBlocked starts a statement, and returns once the statement is blocked on a lock.
func runBlocked(t *testing.T, n *Node, statement string) (result <-chan error) {
	conn, done := n.Connect(), make(chan error, 1)
	go func() { done <- conn.Each(statement, nil) }()
	testenv.Await(t, statement+" to wait", func() bool {
		return n.Query("SELECT COUNT(*) FROM information_schema.processlist WHERE state LIKE '%%lock'") == "1"
	})
	return done
}

func TestMoveWaitsForOlderStatements(t *testing.T) {
	c := startWithTarget(t, Options{})
	n := c.Nodes[0]
	holder := n.Connect()
	mustRun(t, holder, `CREATE DATABASE calls; CREATE TABLE calls.t (id INT); DO GET_LOCK('gate', 0);
		CREATE PROCEDURE calls.p() BEGIN INSERT t VALUES (1); DO GET_LOCK('gate', 600); DO RELEASE_LOCK('gate'); INSERT t VALUES (2); END`)
	called := runBlocked(t, n, "CALL calls.p()")
	other := n.Connect()
	mustRun(t, other, "CREATE DATABASE other; CREATE TABLE other.c (p INT); CREATE DATABASE parents; CREATE TABLE parents.p (id INT PRIMARY KEY)")
	wait := inBackground(t, n, "spread", "calls")
	testenv.Await(t, "the copy", func() bool { return hasFile(n, 1, "calls/t.frm") })
	Rest(3 * time.Second)
	mustRun(t, holder, "DO RELEASE_LOCK('gate')")
	if err := <-called; err != nil {
		t.Errorf("the procedure: %v", err)
	}
	wait()
	expect(t, n, "SELECT SUM(id) FROM calls.t", "3")

	mustRun(t, other, "BEGIN; INSERT other.c VALUES (NULL)")
	altered := runBlocked(t, n, "ALTER TABLE other.c ADD FOREIGN KEY (p) REFERENCES parents.p (id)")
	refused := make(chan error, 1)
	go func() {
		_, err := n.TryOrder("spread", "parents")
		refused <- err
	}()
	testenv.Await(t, "the move to wait", func() bool { return len(refused) > 0 || strings.Contains(n.Order("status", "--json"), "wait for DDL") })
	mustRun(t, other, "COMMIT")
	if failed, refusal := <-altered, <-refused; failed != nil || refusal == nil || !strings.Contains(refusal.Error(), "other.c uses the database parents") {
		t.Errorf("ALTER TABLE: %v; the move: %v", failed, refusal)
	}
	n.Must("INSERT parents.p VALUES (1); INSERT other.c VALUES (1)")
}

// If the target is slow, the rows of MEMORY tables are sent to it twice.
func TestMoveOfMemoryTables(t *testing.T) {
	c := startWithTarget(t, Options{})
	n := c.Nodes[0]
	n.Must(`CREATE DATABASE shop; USE shop; SET max_heap_table_size = 16384; CREATE TABLE m (id INT) ENGINE=MEMORY; INSERT m VALUES (1);
		CREATE TABLE orders (id INT); INSERT orders VALUES (1), (1); CREATE TRIGGER g AFTER DELETE ON m FOR EACH ROW DELETE FROM orders WHERE id = OLD.id`)
	const many = "SELECT a.ID FROM information_schema.COLLATIONS a, information_schema.COLLATIONS b"
	n.Must("CREATE TABLE shop.big ENGINE=MEMORY %s, (SELECT 1 UNION SELECT 2) c", many)
	refuses(t, n, "MEMORY tables have more", "spread", "shop")
	n.Must("DROP TABLE shop.big")
	user, target := n.Connect(), n.Connect()
	mustRun(t, user, "USE shop; DO GET_LOCK('job', 0)")
	wait := inBackground(t, n, "spread", "shop")
	testenv.Await(t, "the copy", func() bool { return hasFile(n, 1, "shop/m.TRG") })
	Rest(time.Second)
	mustRun(t, target, "USE first; FLUSH TABLES WITH READ LOCK")
	mustRun(t, user, "DO RELEASE_LOCK('job')")
	Rest(6 * time.Second)
	mustRun(t, target, "UNLOCK TABLES")
	wait()
	expect(t, n, "SELECT COUNT(*) FROM shop.orders; SELECT id FROM shop.m", "2\n1")
	if _, err := Text(user, "INSERT m "+many); ErrorCode(err) != 1114 {
		t.Errorf("the table has lost its limit: %v", err)
	}
}

// A tenant is a bank with more rows, cascades, a table without a key, and an event.
type tenant struct {
	*Bank
	mu                   sync.Mutex
	renumbered, doubtful int
}

func newTenant(t *testing.T, c *Cluster, name string, doublings int) *tenant {
	b := &tenant{Bank: NewBank(t, c.Nodes[0], name)}
	c.Nodes[0].Must(`USE %s; CREATE TABLE parent (id INT PRIMARY KEY); INSERT parent VALUES (0);
		CREATE TABLE child (id INT, FOREIGN KEY (id) REFERENCES parent (id) ON UPDATE CASCADE); INSERT child VALUES (0), (0);
		CREATE TABLE ticks (at INT); CREATE EVENT tick ON SCHEDULE EVERY 1 SECOND DO INSERT ticks VALUES (UNIX_TIMESTAMP());
		CREATE TABLE bulk (id INT AUTO_INCREMENT PRIMARY KEY, pad CHAR(200)); INSERT bulk (pad) VALUES (REPEAT('x', 200))%s`,
		name, strings.Repeat("; INSERT bulk (pad) SELECT pad FROM bulk", doublings))
	for _, n := range c.Nodes {
		b.AddTeller(n, 40*time.Millisecond)
	}
	b.AddAuditor(c.Nodes[1], ReadPort, 50*time.Millisecond)
	b.Go(c.Nodes[2], Port, 40*time.Millisecond, b.renumber)
	return b
}

// renumber also checks that a read on the same connection sees the write.
func (b *tenant) renumber(conn *mysqld.Conn) error {
	err := conn.Each("UPDATE "+b.database+".parent SET id = id + 1", nil)
	b.mu.Lock()
	defer b.mu.Unlock()
	if err != nil {
		b.doubtful += 1 - min(ErrorCode(err), 1)
		return err
	}
	b.renumbered++
	got, err := Text(conn, "SELECT MIN(id) FROM "+b.database+".child")
	if id, _ := strconv.Atoi(got); err == nil && (id < b.renumbered || id > b.renumbered+b.doubtful) {
		b.t.Errorf("%s: the children have the id %s after %d updates, and %d in doubt", b.database, got, b.renumbered, b.doubtful)
	}
	return err
}

// checkMoved waits for more transfers, and then checks the balances. It also checks that only the target has the
// database.
func (b *tenant) checkMoved(t *testing.T, c *Cluster, doublings int) BankReport {
	before := b.Transfers()
	testenv.Await(t, "transfers after the move", func() bool { return b.Transfers() > before+10 })
	report := b.Check(c.Nodes...)
	expect(t, c.Nodes[0], "USE "+b.database+"; SELECT COUNT(*) FROM parent JOIN child USING (id); SELECT COUNT(*) FROM bulk", fmt.Sprint("2\n", 1<<doublings))
	for _, n := range c.Nodes {
		testenv.Await(t, "the original to be dropped", func() bool { return !hasFile(n, 0, b.database) })
	}
	return report
}

func TestMovesUnderLoad(t *testing.T) {
	c := Start(t, Options{})
	c.Nodes[0].Must("SET GLOBAL event_scheduler = ON")
	const doublings = 14
	var tenants []*tenant
	for i := range 3 {
		tenants = append(tenants, newTenant(t, c, fmt.Sprint("bank", i), doublings))
	}
	staying := NewBank(t, c.Nodes[0], "staying")
	staying.AddTeller(c.Nodes[1], 40*time.Millisecond)
	for _, b := range tenants { // ignore the pauses caused by creating the other databases
		b.Bank.mu.Lock()
		b.report.LongestPause = 0
		b.Bank.mu.Unlock()
	}
	c.Nodes[1].Order("spread", "bank%", "--shards", "2")
	for _, b := range tenants {
		ticks := c.Nodes[0].Query("SELECT COUNT(*) FROM %s.ticks", b.database)
		testenv.Await(t, "the event to run in its new shard", func() bool { return c.Nodes[0].Query("SELECT COUNT(*) FROM %s.ticks", b.database) != ticks })
		report := b.checkMoved(t, c, doublings)
		t.Logf("%s: %+v", b.database, report)
		testenv.Within(t, "the longest pause of "+b.database, report.LongestPause, 2*time.Second)
		if len(report.Errors) > 0 && testenv.Bench() { // on a busy machine, elections happen by chance
			t.Errorf("%s saw errors: %v", b.database, report.Errors)
		}
	}
	staying.Check(c.Nodes...)
	awaitBalance(t, c) // a change of leader would end the check
	c.Nodes[0].Order("slots", "--check")
}

// Each round causes a fault at a different moment of a move: when the target has its first file, at a random later
// time, or as soon as the home shard has recorded the switch to the target.
func TestMovesSurviveFaults(t *testing.T) {
	c := Start(t, Options{})
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	const doublings = 11
	for round := range testenv.Scale(12, 12) {
		name := fmt.Sprint("bank", round, "x")
		b := newTenant(t, c, name, doublings)
		home, through := c.Leader(0), c.Nodes[random.IntN(3)]
		var ordered sync.WaitGroup
		ordered.Go(func() { through.TryOrder("spread", name, "--shards", "1") }) // the command may fail when its node dies
		testenv.Await(t, "the copy to begin", func() bool { return hasFile(home, 1, name) })
		victims := [][]*Node{{home}, {c.Leader(1)}, c.Nodes}[round%3]
		if round/3%2 == 0 {
			Rest(time.Duration(random.IntN(600)) * time.Millisecond)
		} else {
			awaitSwitch(home, name)
		}
		if pauses := round/6%2 == 1 && len(victims) == 1; pauses {
			victims[0].Pause()
			Rest(8 * time.Second)
			victims[0].Resume()
		} else {
			Kill(victims...)
			for _, n := range victims {
				n.Start()
			}
		}
		testenv.Await(t, "the move to end by itself", func() bool { return c.Nodes[0].Order("locate", name) == "1" })
		ordered.Wait()
		t.Logf("round %d: %+v", round, b.checkMoved(t, c, doublings))
		c.AwaitSettled()
	}
	awaitBalance(t, c) // a change of leader would end the check
	c.Nodes[0].Order("slots", "--check")
}

// awaitSwitch polls far more often than Await, since the next steps of a move follow within milliseconds.
func awaitSwitch(n *Node, database string) {
	files, _ := filepath.Glob(filepath.Join(n.ShardsDir(), "shard-0-*", "data", "panda-replica.moves"))
	for start := time.Now(); time.Since(start) < Patience; Rest(time.Millisecond) {
		if moves, _ := os.ReadFile(files[0]); !strings.Contains(string(moves), `"`+database+`":"waiting"`) {
			return
		}
	}
}

func TestOlderNodeRefusesMoves(t *testing.T) {
	testenv.LongOnly(t)
	c := Start(t, Options{Binary: BuildRelease(t, "1.0.0-rc1")})
	c.Nodes[0].Must(createTenant, 1)
	for i, n := range c.Nodes {
		if i > 0 {
			refuses(t, c.Nodes[0], "older version", "spread", "tenant%")
			refuses(t, n, "exist in the home shard", "spread", "tenant%")
			c.Nodes[0].Order("spread", fmt.Sprint("future", i, "%"))
			n.Must("CREATE DATABASE future%d; CREATE TABLE future%[1]d.t (a INT); SELECT * FROM information_schema.tables", i)
			expect(t, n, fmt.Sprintf("SELECT table_name FROM information_schema.tables WHERE table_schema = 'future%d'", i), "t")
		}
		n.Stop()
		n.Binary = testenv.Binary(t)
		n.Start()
		c.AwaitSettled()
	}
	testenv.Await(t, "all nodes to be seen", func() bool {
		_, err := c.Nodes[0].TryOrder("spread", "tenant%")
		return err == nil
	})
	expect(t, c.Nodes[1], "SELECT id FROM tenant_1.t", "1")
	if c.Nodes[0].Order("locate", "tenant_1") == "0" {
		t.Error("the database has not moved")
	}
}
