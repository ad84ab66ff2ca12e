package mysqlfaults

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqlcluster"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A call is a verb and its arguments. A program reads it as a tab-separated line, and prints "ok" or an error's code and
// text.
//
//	take HOST              return the connection to its pool, and take a connection to HOST with autocommit on
//	use DATABASE           select a database
//	begin, commit, rollback, ping
//	text STATEMENT         run a statement
//	execute STATEMENT N…   run a statement with integer parameters
type call []string

// A driver executes calls, one at a time.
type driver struct {
	name string
	do   func(call) *failure
}

// A failure is an error as the application sees it. Its code is 0 unless the error came from the server.
type failure struct {
	code int
	text string
}

// startDrivers starts each driver. A driver that supports both server-side and client-side prepared statements is started
// once for each kind.
func startDrivers(t *testing.T) []driver {
	home, classes := mysqld.Home(t, "mysql-clients"), t.TempDir()
	for _, probe := range [][]string{
		{"javac", "-d", classes, "testdata/Driver.java"}, {"php", "-r", "PDO::MYSQL_ATTR_INIT_COMMAND;"}, {"/usr/bin/python3", "-c", "import MySQLdb"}, {"node", "-v"},
	} {
		if out, err := exec.Command(probe[0], probe[1:]...).CombinedOutput(); err != nil {
			t.Skipf("a driver is not installed: %s: %v: %s", probe, err, out)
		}
	}
	t.Setenv("NODE_PATH", filepath.Join(home, "node", "node_modules"))
	drivers := []driver{
		goDriver(t, "go-sql-driver, prepared", "tcp", ""), goDriver(t, "go-sql-driver, interpolated", "tcp", "interpolateParams=true"),
		startProgram(t, "PDO, prepared", "php", "testdata/driver.php", "prepared"), startProgram(t, "PDO, emulated", "php", "testdata/driver.php", "emulated"),
		startProgram(t, "mysql2, execute", "node", "testdata/driver.js", "execute"), startProgram(t, "mysql2, query", "node", "testdata/driver.js", "query"),
		startProgram(t, "mysqlclient", "/usr/bin/python3", "testdata/driver.py"),
	}
	// With useLocalTransactionState, Connector/J 8.0 sends no ROLLBACK if the failed statement follows a ping or a prepare.
	for _, j := range []struct{ name, jar, settings string }{
		{"Connector/J 5.1, prepared", "mysql-connector-java-5.1.*.jar", "useServerPrepStmts=true"},
		{"Connector/J 8.0, emulated", "mysql-connector-j-8.0.*.jar", "useServerPrepStmts=false"},
		{"Connector/J 8.0, cached", "mysql-connector-j-8.0.*.jar", "useServerPrepStmts=true&cachePrepStmts=true&useLocalSessionState=true"},
	} {
		jars, _ := filepath.Glob(filepath.Join(home, "java", j.jar))
		if len(jars) == 0 {
			t.Fatalf("%s has no %s", home, j.jar)
		}
		// The file for UsePerfData is named after the process ID. If a process in another namespace has the same ID,
		// Java prints a warning.
		drivers = append(drivers, startProgram(t, j.name, "java", "-XX:-UsePerfData", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classes+":"+jars[0], "Driver", j.settings))
	}
	return drivers
}

// A driver that skips a ROLLBACK keeps its locks and half of a transaction, and the other tests would blame the server.
func TestDriversRollBackAfterAnError(t *testing.T) {
	testenv.LongOnly(t)
	c := mysqlcluster.Start(t, mysqlcluster.Options{Nodes: 1})
	n := c.Nodes[0]
	n.Must("CREATE DATABASE d")
	for i, d := range startDrivers(t) {
		table := fmt.Sprint("d.t", i)
		n.Must("CREATE TABLE %s (id INT PRIMARY KEY)", table)
		insert := call{"execute", "INSERT INTO " + table + " VALUES (?)", "1"}
		x := &transaction{decisive: -1, cleanup: []call{{"rollback"}},
			actions: []action{{call: call{"begin"}}, {call: insert}, {call: call{"ping"}}, {call: insert}}}
		if x.run(d, c.IP(1), "", func() {}); x.failure == nil || x.failure.code != 1062 {
			t.Fatalf("no duplicate key: %v", x)
		}
		if rows := n.Query("SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED; SELECT COUNT(*) FROM %s", table); rows != "0" {
			t.Errorf("%s has not rolled back: %s rows", d.name, rows)
		}
	}
}

func startProgram(t *testing.T, name string, command ...string) driver {
	program := exec.Command(command[0], command[1:]...)
	program.Stderr = t.Output()
	input, _ := program.StdinPipe() // if creating the pipes fails, Start fails too
	output, _ := program.StdoutPipe()
	if err := program.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		program.Process.Kill()
		program.Wait()
	})
	replies := bufio.NewScanner(output)
	return driver{name, func(c call) *failure {
		output.(*os.File).SetReadDeadline(time.Now().Add(mysqlcluster.Patience))
		if fmt.Fprintln(input, strings.Join(c, "\t")); !replies.Scan() {
			t.Errorf("%s does not answer %q: %v", name, c, replies.Err())
			return &failure{}
		}
		if replies.Text() == "ok" {
			return nil
		}
		number, text, _ := strings.Cut(replies.Text(), " ")
		code, err := strconv.Atoi(number)
		if err != nil {
			t.Errorf("%s has printed %q, so its replies no longer match the calls", name, replies.Text())
		}
		if code >= 2000 { // an error of the client library itself
			code = 0
		}
		return &failure{code, text}
	}}
}

// goClient executes calls with database/sql and its pool.
type goClient struct {
	network, settings string

	pools map[string]*sql.DB
	conn  *sql.Conn
	tx    *sql.Tx
}

func goDriver(t *testing.T, name, network, settings string) driver {
	mysql.SetLogger(&mysql.NopLogger{})
	g := &goClient{network: network, settings: settings, pools: map[string]*sql.DB{}}
	t.Cleanup(func() {
		for _, pool := range g.pools {
			pool.Close()
		}
	})
	return driver{name, func(c call) *failure {
		began := time.Now()
		err := g.do(context.Background(), c[0], c[1:])
		if time.Since(began) >= mysqlcluster.Patience {
			t.Errorf("%s does not answer %q", name, c)
		}
		if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
			return &failure{int(e.Number), e.Message}
		} else if err != nil {
			return &failure{0, err.Error()}
		}
		return nil
	}}
}

func (g *goClient) do(ctx context.Context, verb string, words []string) (err error) {
	switch verb {
	case "take":
		return g.take(ctx, words[0])
	case "use":
		return g.execute(ctx, "USE "+words[0], nil)
	case "begin":
		g.tx, err = g.conn.BeginTx(ctx, nil)
	case "commit":
		err, g.tx = g.tx.Commit(), nil
	case "rollback":
		if g.tx != nil {
			err, g.tx = g.tx.Rollback(), nil
		}
	case "ping": // sql.Tx has no Ping method
		_, err = g.tx.PrepareContext(ctx, "SELECT 1")
	default:
		return g.execute(ctx, words[0], words[1:])
	}
	return err
}

func (g *goClient) take(ctx context.Context, host string) (err error) {
	if g.conn != nil {
		g.conn.Close()
	}
	if g.pools[host] == nil {
		if g.pools[host], err = sql.Open("mysql", fmt.Sprintf("root@%s(%s)/?allowAllFiles=true&multiStatements=true&readTimeout=%v&%s", g.network, host, mysqlcluster.Patience, g.settings)); err != nil {
			return err
		}
	}
	g.conn, err = g.pools[host].Conn(ctx)
	return err
}

func (g *goClient) execute(ctx context.Context, statement string, words []string) (err error) {
	values := make([]any, len(words))
	for i, word := range words {
		values[i], _ = strconv.Atoi(word)
	}
	if g.tx != nil {
		_, err = g.tx.ExecContext(ctx, statement, values...)
	} else {
		_, err = g.conn.ExecContext(ctx, statement, values...)
	}
	return err
}
