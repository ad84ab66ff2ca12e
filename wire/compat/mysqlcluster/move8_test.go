package mysqlcluster

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// startWithSource8 starts a cluster with the personality 8.4, and MySQL 8.4. Both have GTIDs.
func startWithSource8(t *testing.T) (*Cluster, *mysqld.Server) {
	testenv.LongOnly(t)
	options := filepath.Join(t.TempDir(), "my.cnf")
	if err := os.WriteFile(options, []byte("[mysqld]\nlog-bin=binlog\ngtid-mode=ON\nenforce-gtid-consistency=ON\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := Start(t, Options{Args: func(int) []string { return []string{"--mysql-version", "8.4", "--set", "mysql.config=" + options} }})
	source := mysqld.StartMySQL84(t, t.TempDir(), "--skip-networking=0", "--bind-address="+c.IP(masterHost), fmt.Sprint("--port=", Port), "--skip-name-resolve",
		"--server-id=77", "--gtid-mode=ON", "--enforce-gtid-consistency=ON", "--innodb-flush-log-at-trx-commit=0", "--sync-binlog=0")
	source.Must("CREATE USER mover IDENTIFIED BY 'secret'; GRANT ALL ON *.* TO mover")
	return c, source
}

// awaitGTIDs waits until a replica has the transactions of its source. The functions run a query on each.
func awaitGTIDs(t *testing.T, source, replica func(string) string) {
	t.Helper()
	question := "SELECT GTID_SUBSET('" + source("SELECT @@gtid_executed") + "', @@gtid_executed)"
	testenv.Await(t, "the source's transactions", func() bool { return replica(question) == "1" }, func() string { return replica("SHOW REPLICA STATUS") })
}

// A wagtail is a Wagtail project in a folder. Its programs run without a network.
type wagtail struct {
	t      *testing.T
	dir    string
	visits *atomic.Int64 // acknowledged
}

// Together the visitors offer 100 transactions a second. The four servers share one machine, and must catch up even if it is busy.
const visitors, visitInterval = 8, 80 * time.Millisecond

// visit runs transactions on Django's sessions and on shared counters until `done` is closed.
func (s wagtail) visit(socket string, done <-chan struct{}, visitor int) error {
	conn, err := mysqld.Dial(socket, "root")
	if err != nil {
		return err
	}
	defer conn.Close()
	for i, ticks := 0, time.Tick(visitInterval); err == nil; i++ {
		select {
		case <-done:
			return nil
		case <-ticks:
		}
		conn.Within(time.Minute)
		err = conn.Each(fmt.Sprintf(`SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; UPDATE app.counters SET n = n + 1 WHERE id = (%[1]d + %[2]d) %% 16;
			INSERT app.django_session VALUES ('%[1]d-%[2]d', REPEAT(UUID(), 9), NOW(6)) AS new ON DUPLICATE KEY UPDATE session_data = new.session_data;
			DELETE FROM app.django_session WHERE session_key = '%[1]d-%[3]d'; INSERT app.visits VALUES (%[2]d, 1); COMMIT`, visitor, i%500, i*7%1500), nil)
		if err == nil {
			s.visits.Add(1)
		} else if refused, ok := errors.AsType[*mysqld.Error](err); ok && refused.Code == 1213 {
			err = nil
		}
	}
	return err
}

// startVisitors starts the concurrent load. The returned function ends it.
func (s wagtail) startVisitors(socket string) (stop func()) {
	var running sync.WaitGroup
	done, began, before := make(chan struct{}), time.Now(), s.visits.Load()
	for visitor := range visitors {
		running.Go(func() {
			if err := s.visit(socket, done, visitor); err != nil {
				s.t.Error(err)
			}
		})
	}
	return func() {
		close(done)
		running.Wait()
		s.t.Logf("%d visitors committed %d transactions in %v", visitors, s.visits.Load()-before, time.Since(began).Round(time.Second))
	}
}

func (s wagtail) command(program, script string, args ...string) *exec.Cmd {
	script, _ = filepath.Abs(script)
	cmd := exec.CommandContext(s.t.Context(), "unshare", append([]string{"-n", program, script}, args...)...)
	peer := mysqld.Home(s.t, "apps-python")
	cmd.Dir, cmd.Env = s.dir, append(os.Environ(), "PEER="+peer, "PATH="+filepath.Join(peer, "bin")+":"+os.Getenv("PATH"))
	return cmd
}

// editDuring edits pages and runs visitors through a socket before, while and after the callback runs. The
// product is "mysql" or "panda".
func (s wagtail) editDuring(product, socket string, round uint64, meanwhile func()) {
	defer s.startVisitors(socket)()
	var messages bytes.Buffer
	cmd := s.command("python", "testdata/wagtail_edit.py", fmt.Sprint(testenv.Seed(s.t)+round), socket, product)
	cmd.Stderr = &messages
	input, _ := cmd.StdinPipe()
	output, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	lines, edits := bufio.NewScanner(output), 0
	for ; lines.Scan(); edits++ {
		if edits == 3 {
			meanwhile()
		} else if edits == 15 {
			input.Close()
		}
	}
	if err := cmd.Wait(); err != nil {
		s.t.Fatalf("%v\n%s", err, &messages)
	}
	s.t.Logf("Wagtail made %d edits", edits)
}

// importUntil starts panda import, and returns once the cluster follows. The returned function switches over.
func importUntil(t *testing.T, c *Cluster, n *Node, from, to string) (switchOver func() string) {
	cmd := c.Command(n.Number, n.Binary, "import", "--from", from, "--to", to)
	output, _ := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Process.Kill() })
	var printed bytes.Buffer
	for lines := bufio.NewScanner(io.TeeReader(output, &printed)); !strings.Contains(lines.Text(), "the copy is complete, and"); {
		if !lines.Scan() {
			t.Fatalf("the import ended: %s", &printed)
		}
	}
	return func() string {
		cmd.Process.Signal(os.Interrupt)
		io.Copy(&printed, output)
		if err := cmd.Wait(); err != nil {
			t.Fatalf("%v: %s", err, &printed)
		}
		return printed.String()
	}
}

// TestWagtailMovesInAndBack moves a site that is being edited from MySQL 8.4 into a cluster, whose leader is killed
// meanwhile, and then back.
func TestWagtailMovesInAndBack(t *testing.T) {
	c, source := startWithSource8(t)
	source.Must("CREATE DATABASE app; CREATE USER app IDENTIFIED BY 'secret'; GRANT ALL ON app.* TO app")
	s, n := wagtail{t, t.TempDir(), new(atomic.Int64)}, c.Follower()
	install := s.command("sh", "../mysql8/testdata/apps/run.sh", "wagtail")
	install.Env = append(install.Env, "PORT=0", "DJANGO_SOCKET="+source.Socket())
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	source.Must("SET sql_generate_invisible_primary_key = 1; CREATE TABLE app.visits (page BIGINT, n BIGINT)")
	source.Must("CREATE TABLE app.counters (id INT PRIMARY KEY, n INT DEFAULT 0); " +
		"INSERT app.counters (id) WITH RECURSIVE c (id) AS (SELECT 0 UNION SELECT id + 1 FROM c WHERE id < 15) TABLE c")
	onMySQL, onPanda := func(q string) string { return serverText(t, source, q) }, func(q string) string { return n.Query("%s", q) }
	mysql, panda := fmt.Sprintf("mysql://mover:secret@%s:%d", c.IP(masterHost), Port), "mysql://root@"+n.Address(Port)
	verify := func(from, to string) { t.Log(runPanda(t, n, "import", "--verify", "--from", from+"/app", "--to", to)) }

	var switchOver func() string
	var settled Status
	s.editDuring("mysql", source.Socket(), 0, func() {
		switchOver = importUntil(t, c, n, mysql, panda)
		leader := c.Leader(0)
		leader.Kill()
		c.Leader(0)
		leader.Start()
		settled = c.AwaitSettled()
		verify(mysql, panda)
	})
	printed := switchOver()
	t.Log(printed)
	verify(mysql, panda)

	source.Must("%s; SET GLOBAL super_read_only = 1; CHANGE REPLICATION SOURCE TO SOURCE_HOST='%s', SOURCE_USER='mover', SOURCE_PASSWORD='secret', "+
		"GET_SOURCE_PUBLIC_KEY=1, SOURCE_AUTO_POSITION=1; START REPLICA", regexp.MustCompile(`SET GLOBAL gtid_purged.*`).FindString(printed), c.IP(n.Number))
	s.editDuring("panda", n.Socket(), 1, func() {
		n.Must("ALTER TABLE app.home_homepage ADD note JSON DEFAULT (JSON_ARRAY()); CREATE TABLE app.titles SELECT title FROM app.wagtailcore_page")
		n.Must("ALTER TABLE app.visits ADD KEY (page)")
		awaitGTIDs(t, onPanda, onMySQL)
		verify(panda, mysql)
	})
	awaitGTIDs(t, onPanda, onMySQL)
	source.Must("STOP REPLICA; RESET REPLICA ALL; SET GLOBAL read_only = 0")
	verify(panda, mysql)
	if err := c.CheckReplicas(settled); err != nil {
		t.Error(err)
	}
	s.editDuring("mysql", source.Socket(), 2, func() {})
	expectText(t, source.Conn, "SELECT CONCAT(SUM(n), ' ', (SELECT SUM(n) FROM app.counters)) FROM app.visits", fmt.Sprint(s.visits.Load(), s.visits.Load()))
}

// The groups that only MySQL 8 logs are applied once in each shard, although leaders are killed.
func TestSpreadReplicaOfMySQL8(t *testing.T) {
	c, source := startWithSource8(t)
	n, databases := c.Nodes[0], []string{"own", "tenant_0", "tenant_1"}
	n.Order("spread", "tenant%", "--shards", "2")
	n.Must("CHANGE REPLICATION SOURCE TO SOURCE_HOST='%s', SOURCE_USER='mover', SOURCE_PASSWORD='secret', SOURCE_SSL=1, SOURCE_AUTO_POSITION=1; START REPLICA", c.IP(masterHost))
	for _, name := range databases {
		source.Must("CREATE DATABASE %s; CREATE TABLE %[1]s.trail (n INT, KEY ((n + 1))); CREATE TABLE %[1]s.list (id INT PRIMARY KEY) SELECT 1 id, JSON_ARRAY(REPEAT('x', 99)) j", name)
		source.Must("CREATE TABLE %s.local (at TIMESTAMP CHECK (HOUR(at) = 2)); SET time_zone = '+05:00'; INSERT %[1]s.local VALUES ('2020-01-02 02:00'); SET time_zone = DEFAULT", name)
	}
	catchUp := func() {
		awaitGTIDs(t, func(q string) string { return serverText(t, source, q) }, func(q string) string { return n.Query("%s", q) })
	}
	catchUp()
	awaitBalance(t, c)
	var settled Status
	for round := range 3 {
		source.Within(Patience) // the deadline of the last query may have passed while the cluster settled
		source.Must("SET binlog_row_value_options = PARTIAL_JSON; XA START 'x'; INSERT own.trail VALUES (-1); INSERT tenant_1.trail VALUES (-1); XA END 'x'; XA PREPARE 'x'")
		for i := range 45 {
			source.Must("USE %s; SET binlog_transaction_compression = %d; BEGIN; INSERT trail VALUES (%d); UPDATE tenant_0.list SET j = JSON_SET(j, '$[999]', %[3]d); COMMIT", databases[i%3], i%2, i)
			if i%10 == 0 {
				source.Must("CREATE TABLE copy_%d_%d SELECT * FROM list", round, i)
			}
		}
		leader := c.Leader(round % 2)
		leader.Kill()
		source.Must("XA COMMIT 'x'")
		leader.Start()
		settled = c.AwaitSettled()
		catchUp()
	}
	runPanda(t, n, "import", "--verify", "--from", fmt.Sprintf("mysql://mover:secret@%s:%d", c.IP(masterHost), Port), "--to", "mysql://root@"+n.Address(Port))
	if err := c.CheckReplicas(settled); err != nil {
		t.Error(err)
	}
}

// The followers get a batch as one entry, with the cascades of each transaction, and nothing of one that has failed.
func TestBacklogOfMySQL8(t *testing.T) {
	c, source := startWithSource8(t)
	n, settled := c.Nodes[0], c.AwaitSettled()
	source.Must("CREATE DATABASE d; USE d; CREATE TABLE p (id INT PRIMARY KEY); " +
		"CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES p (id) ON UPDATE CASCADE ON DELETE CASCADE); SET sql_log_bin = 0; CREATE TABLE late (n INT); SET sql_log_bin = 1")
	const before, after = 300, 3000
	for i := 1; i <= before+after; i++ {
		source.Must("BEGIN; INSERT p VALUES (%d); INSERT c VALUES (%[1]d); UPDATE p SET id = -id WHERE id = %d; DELETE FROM p WHERE id = %d; "+
			"INSERT late SELECT 1 WHERE %t; COMMIT", i, i-1, -i/2, i == before)
	}
	n.Must("CHANGE REPLICATION SOURCE TO SOURCE_HOST='%s', SOURCE_USER='mover', SOURCE_PASSWORD='secret', SOURCE_SSL=1, SOURCE_AUTO_POSITION=1; START REPLICA", c.IP(masterHost))
	testenv.Await(t, "the error", func() bool { return strings.Contains(n.Query("SHOW REPLICA STATUS"), "d.late") })
	n.Must("STOP REPLICA SQL_THREAD; CREATE TABLE d.late (n INT); START REPLICA")
	began := time.Now()
	awaitGTIDs(t, func(q string) string { return serverText(t, source, q) }, func(q string) string { return n.Query("%s", q) })
	t.Logf("%.0f transactions a second", after/time.Since(began).Seconds())
	runPanda(t, n, "import", "--verify", "--from", fmt.Sprintf("mysql://mover:secret@%s:%d", c.IP(masterHost), Port), "--to", "mysql://root@"+n.Address(Port))
	if err := c.CheckReplicas(settled); err != nil {
		t.Error(err)
	}
}
