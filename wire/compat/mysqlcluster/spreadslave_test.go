package mysqlcluster

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const (
	masterHost    = 254 // the host that the test itself runs on
	masterTenants = 4
)

func startMasterIn(t *testing.T, c *Cluster, dir string) *mysqld.Server {
	return mysqld.Start(t, dir, "--skip-networking=0", "--bind-address="+c.IP(masterHost), fmt.Sprint("--port=", Port), "--skip-name-resolve",
		"--server-id=77", "--log-bin=old", "--max-binlog-size=262144", "--innodb-flush-log-at-trx-commit=0", "--log-bin-trust-function-creators", "--skip-grant-tables=0")
}

// startMaster starts a real server with the databases own and tenant_0, tenant_1, …
func startMaster(t *testing.T, c *Cluster) *mysqld.Server {
	master := startMasterIn(t, c, mysqld.NewDir(t))
	serverText(t, master, "GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION")
	for _, name := range masterDatabases() {
		serverText(t, master, "CREATE DATABASE "+name+"; USE "+name+`; CREATE TABLE counter (id INT PRIMARY KEY, n INT); INSERT counter VALUES (1, 0);
			CREATE TABLE trail (n INT, what CHAR(36)); CREATE TABLE numbered (id INT AUTO_INCREMENT PRIMARY KEY, n INT);
			CREATE TRIGGER counted AFTER UPDATE ON counter FOR EACH ROW INSERT numbered (n) VALUES (NEW.n);
			CREATE EVENT yearly ON SCHEDULE EVERY 1 YEAR STARTS '2037-01-01' DO DELETE FROM trail`) // trail has no key, so that a row that is applied twice stays visible
	}
	return master
}

func masterDatabases() []string {
	names := []string{"own"}
	for i := range masterTenants {
		names = append(names, fmt.Sprint("tenant_", i))
	}
	return names
}

// writeToMaster runs transactions that each use two databases, until stop is called. If `defines` is true, it also runs
// DDL in tenant_0.
func writeToMaster(t *testing.T, master *mysqld.Server, defines bool) (stop func()) {
	writer, err := master.As("root")
	if err != nil {
		t.Fatal(err)
	}
	var stopped atomic.Bool
	written, names := make(chan error, 1), masterDatabases()
	go func() {
		defer writer.Close()
		var err error
		for i := 0; !stopped.Load() && err == nil; i++ {
			Rest(5 * time.Millisecond)
			text := fmt.Sprintf(`SET binlog_format = %s, @v = %d; USE %s; BEGIN; UPDATE counter SET n = n + 1; SAVEPOINT s; INSERT %s.trail VALUES (@v, RAND()); COMMIT`,
				[]string{"ROW", "STATEMENT"}[i%2], i, names[i%len(names)], names[i/3%len(names)])
			if defines && i%75 == 0 { // statements that cannot be repeated
				text += "; USE tenant_0; CREATE TABLE a SELECT * FROM counter; CREATE TABLE b LIKE own.trail; RENAME TABLE a TO c, b TO a; ALTER TABLE c ADD KEY (n); DROP TABLE a, c"
			}
			writer.Within(Patience)
			err = writer.Each(text, nil)
		}
		written <- err
	}()
	return func() {
		if stopped.Store(true); <-written != nil {
			t.Fatal("the master has refused a statement")
		}
	}
}

func awaitMaster(t *testing.T, c *Cluster, master *mysqld.Server) {
	t.Helper()
	end := strings.Fields(serverText(t, master, "SHOW MASTER STATUS"))
	testenv.Await(t, "the cluster to reach the master's end", func() bool {
		conn := c.Nodes[0].Connect()
		defer conn.Close()
		if status, _ := Text(conn, "SHOW SLAVE STATUS"); strings.Contains(status, " Yes No ") && strings.Contains(status, "rror") { // during a change of leader, the slave stops without an error
			t.Fatalf("the slave has stopped: %s", status)
		}
		got, _ := Text(conn, fmt.Sprintf("SELECT MASTER_POS_WAIT('%s', %s, 1) >= 0", end[0], end[1]))
		return got == "1"
	})
}

func checkEqualsMaster(t *testing.T, c *Cluster, master *mysqld.Server) {
	t.Helper()
	for _, name := range masterDatabases() {
		query := "USE " + name + "; SHOW TABLES; SELECT n FROM counter; SELECT COUNT(*), SUM(CRC32(CONCAT(n, what))) FROM trail; SELECT COUNT(*), SUM(id * n) FROM numbered"
		expect(t, c.Nodes[1], query, serverText(t, master, query))
		if isHome := c.Nodes[0].Order("locate", name) == "0"; isHome != (name == "own") {
			t.Errorf("%s is in the wrong shard", name)
		}
	}
	awaitBalance(t, c) // a change of leader would end the check
	c.Nodes[0].Order("slots", "--check")
}

const followMaster = "CHANGE MASTER TO master_host = '%s', master_user = 'root', master_connect_retry = 1; START SLAVE"

// Two databases are spread from the start, and the others move while the slave fills them. Then each node fails in turn.
func TestSlaveFillsSpreadDatabases(t *testing.T) {
	c := Start(t, Options{})
	master := startMaster(t, c)
	c.Nodes[0].Order("spread", "tenant_0", "--shards", "2")
	c.Nodes[0].Order("spread", "tenant_1")
	c.Nodes[0].Must(followMaster, c.IP(masterHost))
	stop := writeToMaster(t, master, true)
	awaitMaster(t, c, master)
	c.Nodes[1].Order("spread", "tenant%")
	for round := range 6 {
		n := c.Leader(round % 3)
		end, back := n.Kill, n.Start
		if round >= 4 {
			end, back = n.Pause, n.Resume
		}
		end()
		Rest(5 * time.Second)
		back()
		c.AwaitSettled()
		stop() // on a busy machine the slave is slower than the writer, and its lag would grow with each round
		awaitMaster(t, c, master)
		stop = writeToMaster(t, master, true)
		Rest(time.Second) // the next fault must hit a busy slave
	}
	stop()
	awaitMaster(t, c, master)
	checkEqualsMaster(t, c, master)
}

func TestSlaveForwardsEveryKindOfEvent(t *testing.T) {
	c := Start(t, Options{})
	master, n := startMaster(t, c), c.Nodes[1]
	n.Order("spread", "tenant%", "--shards", "2")
	n.Must(followMaster, c.IP(masterHost))
	awaitMaster(t, c, master)
	awaitBalance(t, c) // a change of leader would lose the temporary table
	file := filepath.Join(t.TempDir(), "rows")
	if err := os.WriteFile(file, []byte("7\tloaded\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	serverText(t, master, `USE tenant_1; LOAD DATA INFILE '`+file+`' INTO TABLE trail;
		CREATE TEMPORARY TABLE scratch SELECT * FROM trail; INSERT trail SELECT * FROM scratch; DROP TABLE scratch;
		GRANT CREATE ROUTINE ON tenant_1.* TO ann@localhost; GRANT INSERT ON tenant_1.trail TO ann@localhost;
		CREATE DEFINER = ann@localhost FUNCTION note() RETURNS INT BEGIN INSERT trail VALUES (8, 'noted'); RETURN 1; END; DO note();
		CREATE TABLE own.m (a INT) ENGINE=MEMORY; BEGIN; INSERT trail VALUES (9, 'kept'); SAVEPOINT s; INSERT own.m VALUES (1);
		INSERT trail VALUES (9, 'undone'); INSERT tenant_2.trail VALUES (9, 'undone'); INSERT tenant_3.trail VALUES (9, 'undone'); ROLLBACK TO s; COMMIT;
		SET binlog_format = ROW; INSERT trail SELECT a.ID, 'many' FROM information_schema.COLLATIONS a, information_schema.COLLATIONS b; DELETE FROM trail WHERE n > 20;
		SET binlog_format = STATEMENT`)
	awaitMaster(t, c, master)
	checkEqualsMaster(t, c, master)
	expect(t, n, "SELECT Table_name FROM mysql.tables_priv; SELECT Routine_name FROM mysql.procs_priv", "trail\nnote") // a slave treats the definer as the creator

	awaitError := func(text string) {
		t.Helper()
		testenv.Await(t, "the slave to stop with "+text, func() bool { return strings.Contains(n.Query("SHOW SLAVE STATUS"), text) })
	}
	n.Must("INSERT tenant_2.counter VALUES (2, 0)")
	n.Must("STOP SLAVE SQL_THREAD") // so that the failing transaction is merged with others
	others := strings.Repeat("INSERT tenant_1.trail VALUES (1, 'other'); INSERT tenant_3.trail VALUES (1, 'other'); ", 200)
	serverText(t, master, "SET binlog_format = ROW; "+others+"BEGIN; INSERT tenant_1.trail VALUES (1, 'once'); INSERT tenant_2.counter VALUES (2, 0); COMMIT; "+others+"SET binlog_format = STATEMENT")
	n.Must("START SLAVE")
	awaitError("Duplicate entry")
	expect(t, n, "SELECT SUM(what = 'once'), SUM(what = 'other') FROM tenant_1.trail", "0 200")
	n.Must("DELETE FROM tenant_2.counter WHERE id = 2; START SLAVE")
	serverText(t, master, "INSERT tenant_1.trail SELECT * FROM own.trail")
	awaitError("uses both tenant_1 and own")
	n.Must("SET GLOBAL sql_slave_skip_counter = 1; START SLAVE")
	awaitMaster(t, c, master)
	checkEqualsMaster(t, c, master)

	for range 2 { // in the second round, the shard has already stored the same position, but for another log
		n.Must("STOP SLAVE; RESET SLAVE")
		serverText(t, master, "RESET MASTER; UPDATE tenant_1.counter SET n = n + 1")
		n.Must(followMaster, c.IP(masterHost))
		awaitMaster(t, c, master)
	}
	checkEqualsMaster(t, c, master)
}

// startSpreadSlave returns a cluster that has caught up with its master, and whose leaders stay where they are.
func startSpreadSlave(t *testing.T) (*Cluster, *mysqld.Server) {
	c := Start(t, Options{})
	master := startMaster(t, c)
	c.Nodes[0].Order("spread", "tenant%", "--shards", "2")
	c.Nodes[0].Must(followMaster, c.IP(masterHost))
	awaitMaster(t, c, master)
	awaitBalance(t, c)
	return c, master
}

// The slave has no connection to the shards when it receives the event of the master's restart.
func TestMasterRestartDropsTemporaryTablesInShards(t *testing.T) {
	c, master := startSpreadSlave(t)
	n := c.Nodes[1]
	inEachTenant := func(format string) {
		for i := range masterTenants {
			serverText(t, master, fmt.Sprintf("SET pseudo_thread_id = 500; "+format, i))
		}
		awaitMaster(t, c, master)
	}
	serverText(t, master, "SET GLOBAL innodb_flush_log_at_trx_commit = 1; UPDATE own.counter SET n = 1") // the crash loses nothing
	inEachTenant("CREATE TEMPORARY TABLE tenant_%d.trail (n INT, what CHAR(36))")
	n.Must("STOP SLAVE")
	master.Kill()
	master = startMasterIn(t, c, master.Dir)
	n.Must("START SLAVE")
	inEachTenant("INSERT tenant_%d.trail VALUES (1, 'real')")
	checkEqualsMaster(t, c, master)
}

// A statement that has failed halfway must be committed before the next group, because that group may make the slave
// rewind.
func TestSlaveAppliesFailedStatementOnce(t *testing.T) {
	c, master := startSpreadSlave(t)
	n := c.Nodes[1]
	for i := range masterTenants {
		serverText(t, master, fmt.Sprintf("USE tenant_%d; CREATE TABLE m (id INT, n INT, u INT UNIQUE) ENGINE=MEMORY; INSERT m VALUES (1, 0, 1), (2, 0, 2)", i))
		awaitMaster(t, c, master)
		n.Must("STOP SLAVE SQL_THREAD")
		if _, err := Text(master.Conn, "UPDATE m SET n = n + 1, u = 1"); ErrorCode(err) != 1062 {
			t.Fatalf("the master has reported %v, want a duplicate key", err)
		}
		serverText(t, master, "INSERT m VALUES (3, 0, 3); INSERT trail VALUES (1, LEFT('"+strings.Repeat("x", 40<<10)+"', 1))") // a backlog, so that groups are merged
		end := strings.Fields(serverText(t, master, "SHOW MASTER STATUS"))
		testenv.Await(t, "the relay log to fill", func() bool { return strings.Contains(n.Query("SHOW SLAVE STATUS"), " "+end[0]+" "+end[1]+" ") })
		n.Must("START SLAVE")
		awaitMaster(t, c, master)
		query := fmt.Sprintf("SELECT * FROM tenant_%d.m ORDER BY id", i)
		expect(t, n, query, serverText(t, master, query))
	}
}

func TestMoveWaitsForDDLOfSlave(t *testing.T) {
	c := startWithTarget(t, Options{})
	master, n := startMaster(t, c), c.Nodes[0]
	n.Must(followMaster, c.IP(masterHost))
	awaitMaster(t, c, master)
	holder := n.Connect()
	mustRun(t, holder, "BEGIN; INSERT own.trail VALUES (NULL, NULL)")
	serverText(t, master, "ALTER TABLE own.trail ADD FOREIGN KEY (n) REFERENCES tenant_0.counter (id)")
	testenv.Await(t, "the slave to wait", func() bool { return strings.Contains(n.Query("SHOW PROCESSLIST"), "ALTER TABLE own.trail") })
	refused := make(chan error, 1)
	go func() {
		_, err := n.TryOrder("spread", "tenant_0")
		refused <- err
	}()
	testenv.Await(t, "the move to wait", func() bool { return len(refused) > 0 || strings.Contains(n.Order("status", "--json"), "wait for DDL") })
	mustRun(t, holder, "COMMIT")
	if err := <-refused; err == nil || !strings.Contains(err.Error(), "own.trail uses the database tenant_0") {
		t.Errorf("the move: %v", err)
	}
	awaitMaster(t, c, master)
}

func TestImportFillsSpreadDatabases(t *testing.T) {
	c := Start(t, Options{})
	master, n := startMaster(t, c), c.Nodes[1]
	n.Order("spread", "tenant%", "--shards", "2")
	eachTenant(t, c.Nodes, masterTenants, 1, "CREATE DATABASE IF NOT EXISTS tenant_%d")
	awaitBalance(t, c)
	stop := writeToMaster(t, master, false)
	arguments := []string{"import", "--from", fmt.Sprintf("mysql://root@%s:%d", c.IP(masterHost), Port), "--to", "mysql://root@" + n.Address(Port)}
	var out bytes.Buffer
	cmd := c.Command(n.Number, n.Binary, arguments...)
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Process.Kill()
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	testenv.Await(t, "the import to follow", func() bool { return len(ended) > 0 || strings.Contains(n.Query("SHOW SLAVE STATUS"), " Yes Yes ") })
	Rest(time.Second)
	stop()
	cmd.Process.Signal(os.Interrupt)
	if err := <-ended; err != nil {
		t.Fatalf("%v: %s", err, &out)
	}
	if printed := out.String(); strings.Contains(printed, "MASTER_LOG_FILE") || !strings.Contains(printed, "is a spread database") {
		t.Errorf("the import offers a position for switching back that omits the spread databases: %s", printed)
	}
	checkEqualsMaster(t, c, master)
	expect(t, n, "SELECT status, COUNT(*) FROM information_schema.events GROUP BY 1", fmt.Sprint("ENABLED ", masterTenants+1))
	runPanda(t, n, append(arguments, "--verify")...)
}

func TestImportDoesNotFollowSpreadDatabases(t *testing.T) {
	c := Start(t, Options{})
	target, n := startMasterIn(t, c, mysqld.NewDir(t)), c.Nodes[0]
	serverText(t, target, "GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION")
	n.Order("spread", "tenant%", "--shards", "1")
	eachTenant(t, c.Nodes, 1, 1, "CREATE DATABASE IF NOT EXISTS tenant_%d")
	cmd := c.Command(n.Number, n.Binary, "import", "--from", "mysql://root@"+n.Address(Port), "--to", fmt.Sprintf("mysql://root@%s:%d", c.IP(masterHost), Port))
	output, _ := cmd.StderrPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer cmd.Process.Kill()
	if first, _ := bufio.NewReader(output).ReadString('\n'); !strings.Contains(first, "tenant_0 is a spread database on the source") {
		t.Errorf("the import printed %q", first)
	}
}

// The import converts MyISAM tables to InnoDB. The cluster could then roll back a logged statement, although the source
// keeps that statement's rows.
func TestImportNamesChangedEngines(t *testing.T) {
	c := Start(t, Options{})
	master, n := startMaster(t, c), c.Nodes[0]
	serverText(t, master, "CREATE TABLE own.visits (n INT) ENGINE=MyISAM")
	arguments := []string{"import", "--from", fmt.Sprintf("mysql://root@%s:%d/own", c.IP(masterHost), Port), "--to", "mysql://root@" + n.Address(Port)}
	out, err := c.Command(n.Number, n.Binary, arguments...).CombinedOutput()
	if err == nil || !bytes.Contains(out, []byte("binlog_format")) || !bytes.Contains(out, []byte("visits")) {
		t.Fatalf("following a source that logs statements: %v: %s", err, out)
	}
	if out, err := c.Command(n.Number, n.Binary, append(arguments, "--once")...).CombinedOutput(); err != nil || !bytes.Contains(out, []byte("(MyISAM to InnoDB)")) {
		t.Errorf("with --once: %v: %s", err, out)
	}
}

// TestSlaveCatchesUpAcrossShards compares how long the slave takes to apply the same backlog without and with spread
// databases.
func TestSlaveCatchesUpAcrossShards(t *testing.T) {
	c := Start(t, Options{})
	master, n := startMaster(t, c), c.Nodes[0]
	n.Must(followMaster, c.IP(masterHost))
	const transactions = 5000
	catchUp := func() time.Duration {
		awaitMaster(t, c, master)
		awaitBalance(t, c)
		n.Must("STOP SLAVE SQL_THREAD")
		serverText(t, master, "SET binlog_format = ROW")
		for i := range transactions {
			serverText(t, master, fmt.Sprintf("UPDATE tenant_%d.counter SET n = n + 1", i%masterTenants))
		}
		start := time.Now()
		n.Must("START SLAVE")
		awaitMaster(t, c, master)
		return time.Since(start)
	}
	atHome := catchUp()
	n.Order("spread", "tenant%", "--shards", "2")
	testenv.Within(t, fmt.Sprintf("%d transactions, which took %v in the home shard,", transactions, atHome), catchUp(), 10*atHome)
	checkEqualsMaster(t, c, master)
}
