package mysqlcluster

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
	"github.com/pandabeardb/panda/wire/mysql/client"
)

// expectText runs statements and compares the result with `want`, which holds the rows, "error N", or "closed" for a
// broken connection.
func expectText(t *testing.T, conn *mysqld.Conn, statements, want string) {
	t.Helper()
	conn.Within(Patience)
	got, err := Text(conn, statements)
	if e, ok := errors.AsType[*client.Error](err); ok {
		got = fmt.Sprint("error ", e.Code)
	} else if err != nil {
		got = "closed"
	}
	if got != want {
		t.Errorf("%s: got %q (%v), want %q", statements, got, err, want)
	}
}

// TestSessionsInFailover checks what each kind of session sees when its leader is killed, paused or cut off.
func TestSessionsInFailover(t *testing.T) {
	c := Start(t, Options{})
	c.Nodes[0].Must("CREATE DATABASE d; CREATE TABLE d.t (id INT AUTO_INCREMENT PRIMARY KEY); SET GLOBAL group_concat_max_len = 77")
	for _, fault := range []struct {
		name       string
		begin, end func(*Node)
	}{{"kill", (*Node).Kill, (*Node).Start}, {"pause", (*Node).Pause, (*Node).Resume}, {"partition", c.Isolate, func(*Node) { c.Heal() }}} {
		t.Log(fault.name)
		leader, node := c.Leader(0), c.Follower()
		idle, writer, open, pinned := node.Connect(), node.Connect(), node.Connect(), node.Connect()
		expectText(t, idle, "USE d; DELETE FROM t; SET @v = 5, time_zone = '+03:00'; PREPARE p FROM 'SELECT COUNT(*) + ? FROM t'", "")
		expectText(t, open, "BEGIN; INSERT INTO d.t VALUES (1000)", "")
		expectText(t, pinned, "SELECT GET_LOCK('l', 60)", "1")
		Rest(2 * time.Millisecond) // a session counts as idle only after this time
		fault.begin(leader)
		expectText(t, writer, "INSERT INTO d.t VALUES (NULL)", "")
		expectText(t, idle, "EXECUTE p USING @v; SELECT @@time_zone, @@global.group_concat_max_len", "6\n+03:00 77")
		expectText(t, open, "COMMIT", "error 1213")
		expectText(t, open, "SELECT COUNT(*) FROM d.t", "1")
		expectText(t, pinned, "SELECT 1", "closed")
		fault.end(leader)
		c.AwaitSettled()
	}

	reader, err := c.Follower().Dial(ReadPort)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	expectText(t, reader, "SELECT COUNT(*) FROM d.t", "1")
	expectText(t, reader, "DELETE FROM d.t", "error 1290")
	id, _ := Text(reader, "SELECT CONNECTION_ID()")
	c.Leader(0).Must("KILL %s", id)
	expectText(t, reader, "SELECT 1", "closed")

	node := c.Nodes[0]
	conn := node.Connect()
	expectText(t, conn, "SET @v = 1", "")
	Kill(c.Others(node)...)
	testenv.Await(t, "error 1297", func() bool {
		_, err := Text(conn, "SELECT COUNT(*) FROM d.t")
		e, ok := errors.AsType[*client.Error](err)
		return ok && e.Code == 1297 && strings.Contains(e.Text, "missing nodes")
	})
	if reader, err = node.Dial(ReadPort); err != nil {
		t.Fatal("the read port without a majority: ", err)
	}
	defer reader.Close()
	expectText(t, reader, "SET panda_stale_reads = 1; SELECT COUNT(*) FROM d.t", "1")
	c.Nodes[1].Start()
	c.Leader(0)
	expectText(t, conn, "SELECT @v", "1")
}

// TestOneConnectionOverAllDatabases checks sessions, accounts and dumps over spread databases.
func TestOneConnectionOverAllDatabases(t *testing.T) {
	c := Start(t, Options{})
	c.Nodes[0].Order("spread", "tenant_%")
	count := max(testenv.Scale(5, 50), 5)
	conn := c.Nodes[1].Connect()
	expectText(t, conn, "CREATE DATABASE a; CREATE TABLE a.t (n INT); CREATE DATABASE z; CREATE VIEW z.v AS SELECT * FROM a.t", "")
	for i := range count {
		expectText(t, conn, fmt.Sprintf("CREATE DATABASE tenant_%d; USE tenant_%[1]d; CREATE TABLE t (n INT PRIMARY KEY); INSERT INTO t VALUES (%[1]d);"+
			"CREATE PROCEDURE p() SELECT n FROM t; CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.n = -NEW.n", i), "")
	}
	expectText(t, conn, "SET @sum = 0, sql_mode = 'PIPES_AS_CONCAT'; PREPARE first FROM 'SELECT n || ? FROM tenant_1.t'", "")
	for i, sum := 0, 0; i < count; i++ {
		sum += i
		expectText(t, conn, fmt.Sprintf("USE tenant_%d; SET @sum = @sum + (SELECT n FROM t); CALL p(); EXECUTE first USING @sum", i), fmt.Sprintf("%d\n1%d", i, sum))
	}
	expectText(t, conn, "SELECT COUNT(*) FROM information_schema.schemata", fmt.Sprint(count+5))
	expectText(t, conn, "SELECT * FROM tenant_0.t JOIN tenant_1.t u", "error 1235")

	for i, n := range c.Nodes {
		expectText(t, conn, fmt.Sprintf("GRANT SELECT ON tenant_%d.t TO ann@localhost", i), "")
		ann, err := mysqld.Dial(n.Socket(), "ann")
		if err != nil {
			t.Fatal(err)
		}
		defer ann.Close()
		expectText(t, ann, fmt.Sprintf("SELECT n FROM tenant_%d.t", i), fmt.Sprint(i))
		expectText(t, conn, fmt.Sprintf("REVOKE SELECT ON tenant_%d.t FROM ann@localhost; GRANT CREATE ROUTINE ON tenant_%[1]d.* TO ann@localhost", i), "")
		expectText(t, ann, fmt.Sprintf("SELECT n FROM tenant_%d.t", i), "error 1142")
		expectText(t, ann, fmt.Sprintf("CREATE PROCEDURE tenant_%d.own() SELECT 5; CALL tenant_%[1]d.own(); DROP PROCEDURE tenant_%[1]d.own", i), "5")
	}
	t.Run("mysqldump", func(t *testing.T) { testDump(t, c.Nodes[2]) })
}

// testDump restores a dump of all databases on a standalone server, which must then give the same dump.
func testDump(t *testing.T, n *Node) {
	home := mysqld.Home(t, "mysql-5.7")
	run := func(program, socket, input string, args ...string) string {
		cmd := exec.Command(filepath.Join(home, "bin", program), append([]string{"--no-defaults", "--user=root", "--socket=" + socket}, args...)...)
		var warnings strings.Builder
		cmd.Stdin, cmd.Stderr = strings.NewReader(input), &warnings
		out, err := cmd.Output()
		if err != nil || warnings.Len() > 0 {
			t.Fatalf("%s %s: %v: %s", program, args, err, &warnings)
		}
		return string(out)
	}
	dump := func(socket string, args ...string) string {
		return run("mysqldump", socket, "", append(args, "--all-databases", "--routines", "--events", "--skip-comments",
			"--ignore-table=mysql.proc", "--ignore-table=mysql.event")...)
	}
	locked := dump(n.Socket())
	if dump(n.Socket(), "--single-transaction") != locked {
		t.Error("--single-transaction gives a different dump")
	}
	if !strings.Contains(dump(n.Socket(), "--single-transaction", "--master-data"), "CHANGE MASTER TO") {
		t.Error("--master-data gives no position")
	}
	single := mysqld.StartPanda(t, t.TempDir())
	run("mysql", single.Socket(), locked)
	run("mysql", n.Socket(), locked)
	for _, socket := range []string{single.Socket(), n.Socket()} {
		want, got := strings.Split(locked, "\n"), strings.Split(dump(socket)+"(end)", "\n")
		for i := range len(want) - 1 {
			if got[i] != want[i] {
				t.Errorf("line %d after a restore: %.300s\nwant %.300s", i+1, got[i], want[i])
				break
			}
		}
	}
}

func TestEventCannotUseAnotherShard(t *testing.T) {
	testenv.Slow(t)
	n := startWithTarget(t, Options{Nodes: 1, Loopback: true}).Nodes[0]
	n.Must("CREATE TABLE first.t (id INT); CREATE DATABASE jobs; CREATE TABLE jobs.log (id SERIAL, result TEXT); SET GLOBAL event_scheduler = ON")
	n.Must(`CREATE PROCEDURE jobs.run(statement TEXT) BEGIN
		DECLARE EXIT HANDLER FOR 1235 INSERT log (result) VALUES ('refused');
		DECLARE EXIT HANDLER FOR SQLEXCEPTION INSERT log (result) VALUES ('failed');
		SET @s = statement; PREPARE s FROM @s; EXECUTE s; INSERT log (result) VALUES ('done'); END`)
	n.Must(`CREATE EVENT jobs.e ON SCHEDULE AT NOW() DO BEGIN
		CALL run('DROP TABLE IF EXISTS first.t'); CALL run('DROP DATABASE IF EXISTS first'); CALL run('DELETE FROM first.t');
		CALL run('CREATE TABLE jobs.copy LIKE first.t'); CALL run('SELECT COUNT(*) FROM information_schema.tables INTO @n'); END`)
	testenv.Await(t, "the event", func() bool { return n.Query("SELECT COUNT(*) FROM jobs.log") == "5" })
	expect(t, n, "SELECT GROUP_CONCAT(result ORDER BY id) FROM jobs.log", "refused,refused,refused,done,done")
}
