package backup_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const accounts = 50

var fillers = testenv.Scale(5_000, 1_000_000)

// fillKeys stores a key of each kind, and enough others for a scan to take a while.
func fillKeys(n *node) {
	r := n.dialRedis()
	var requests [][]string
	for i := range fillers {
		if requests = append(requests, []string{"SET", "filler" + strconv.Itoa(i), "x"}, []string{"HSET", "wide", strconv.Itoa(i), "1"}); len(requests) == 1000 {
			r.Pipeline(requests...)
			requests = nil
		}
	}
	r.Pipeline([]string{"RPUSH", "list", "a", "b"}, []string{"ZADD", "zset", "1.5", "m"}, []string{"SADD", "set", "1"}, []string{"XADD", "stream", "1-1", "f", "v"},
		[]string{"XGROUP", "CREATE", "stream", "g", "0"}, []string{"SET", "later", "v", "PXAT", "4000000000000"}, []string{"SETRANGE", "large", "600000", "end"},
		[]string{"FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 7 end)"})
	n.dialMemcache()("set flagged 42 0 2\r\nhi", 1)
}

func checkKeys(t *testing.T, n *node) {
	t.Helper()
	r := n.dialRedis()
	for request, want := range map[string]string{
		"HLEN wide": ":" + strconv.Itoa(fillers), "GET filler77": "$1 x", "LRANGE list 0 -1": "*2 $1 a $1 b", "ZSCORE zset m": "$3 1.5", "SISMEMBER set 1": ":1",
		"XGROUP DESTROY stream g": ":1", "PEXPIRETIME later": ":4000000000000", "GETRANGE large 600000 -1": "$3 end", "FCALL f 0": ":7",
		"DBSIZE": ":" + strconv.Itoa(fillers+8+accounts+2),
	} {
		if got := strings.Join(strings.Fields(string(r.Call(strings.Fields(request)...))), " "); got != want {
			t.Errorf("%s: got %q, want %q", request, got, want)
		}
	}
	if got := n.dialMemcache()("get flagged", 1); got != "VALUE flagged 42 2" {
		t.Errorf("got %q", got)
	}
	total := 0
	for i := range accounts {
		total += numbers(r.Call("INCRBY", account(i), "0"))[0]
	}
	if total != 100*accounts {
		t.Errorf("the accounts in Redis hold %d", total)
	}
}

// account returns an account's key. Each pair of accounts shares a slot, as transactions in a cluster require.
func account(i int) string { return fmt.Sprintf("{%d}account%d", i%accounts/2, i%accounts) }

// A workload is a set of clients that write until they are stopped.
type workload struct {
	stopped atomic.Bool
	running sync.WaitGroup
}

// run calls the function `step` with 1, 2, … in the background, and returns after the first call.
func (w *workload) run(t *testing.T, step func(i int) error) {
	if err := step(1); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.stop)
	w.running.Go(func() {
		for i := 2; !w.stopped.Load(); i++ {
			if err := step(i); err != nil {
				t.Error(err)
				return
			}
		}
	})
}

func (w *workload) stop() {
	w.stopped.Store(true)
	w.running.Wait()
}

// runKeyBank moves money between keys. It also increments a counter in memcache, then one in Redis, and then calls
// `next`.
func (w *workload) runKeyBank(t *testing.T, n *node, next func(i int) error) {
	r, counter, memcache := n.dialRedis(), n.dialRedis(), n.dialMemcache()
	for i := range accounts {
		r.Call("SET", account(i), "100")
	}
	w.run(t, func(i int) error {
		amount := strconv.Itoa(i % 7)
		r.Pipeline([]string{"MULTI"}, []string{"DECRBY", account(2 * i), amount}, []string{"INCRBY", account(2*i + 1), amount}, []string{"EXEC"})
		return nil
	})
	memcache("set first 0 0 1\r\n0", 1)
	w.run(t, func(i int) error {
		memcache("incr first 1", 1)
		counter.Call("INCR", "second")
		return next(i)
	})
}

const bankTables = `CREATE DATABASE bank; CREATE DATABASE empty; USE bank;
CREATE TABLE account (id INT PRIMARY KEY, balance INT, note CHAR(200), KEY (balance)) ENGINE=InnoDB;
CREATE TABLE ledger (id INT PRIMARY KEY, amount INT) ENGINE=MyISAM;
CREATE TABLE third (n INT) ENGINE=InnoDB; INSERT INTO third VALUES (0);
INSERT INTO account VALUES (0, 100, ''), (1, 100, ''), (2, 100, ''), (3, 100, '');
GRANT SELECT ON bank.* TO auditor@localhost`

func (w *workload) runTableBank(t *testing.T, n *node) {
	for _, statements := range []func(i int) string{
		func(i int) string {
			return fmt.Sprintf("BEGIN; UPDATE bank.account SET balance = balance - %d WHERE id = %d; UPDATE bank.account SET balance = balance + %[1]d WHERE id = %[3]d; COMMIT", i, i%4, i*i%3)
		},
		func(i int) string {
			return fmt.Sprintf("INSERT INTO bank.ledger VALUES (%d, 5), (-%[1]d, -5); DO SLEEP(0.001)", i)
		},
		func(int) string {
			return "CREATE TABLE bank.passing (n INT) ENGINE=InnoDB; RENAME TABLE bank.passing TO bank.passed; DROP TABLE bank.passed; DO SLEEP(0.002)"
		},
	} {
		c := n.dialSQL()
		w.run(t, func(i int) error { return c.Each(statements(i), nil) })
	}
}

func checkTables(t *testing.T, c *mysqld.Conn) {
	t.Helper()
	for statement, want := range map[string]string{
		"SELECT SUM(balance), COUNT(*) FROM bank.account":   "400 4",
		"SELECT SUM(amount), COUNT(*) > 0 FROM bank.ledger": "0 1",
		"CHECK TABLE bank.account":                          "bank.account check status OK",
		"CHECK TABLE bank.ledger EXTENDED":                  "bank.ledger check status OK",
		"SELECT User FROM mysql.db WHERE Db = 'bank'":       "auditor",
		"USE empty; SELECT COUNT(*) > 0 FROM bank.third":    "1",
	} {
		if got := query(t, c, statement); got != want {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
}

func TestBankSurvivesBackupAndRestore(t *testing.T) {
	root := t.TempDir()
	at := func(name string) string { return filepath.Join(root, name) }
	n := startNode(t, "--data", at("data"), "--mysql", "--memory", "512MB")
	r := n.dialRedis()
	r.Pipeline([]string{"SET", "flushed", "1"}, []string{"FLUSHALL"}, []string{"SELECT", "1"}, []string{"SET", "swapped", "1"}, []string{"SWAPDB", "1", "2"})
	fillKeys(n)
	c := n.dialSQL()
	query(t, c, bankTables)
	var w workload
	w.runKeyBank(t, n, func(int) error { return c.Each("UPDATE bank.third SET n = n + 1", nil) })
	w.runTableBank(t, n)
	query(t, n.dialSQL(), "BEGIN; SELECT 1 FROM bank.ledger LIMIT 1") // keeps the table's files open
	panda(t, 0, "backup", at("backup"), "--pid", n.id)
	w.stop()
	wantRefusal(t, "already holds a backup", "backup", at("backup"), "--pid", n.id)
	wantRefusal(t, "inside MySQL's data directory", "backup", at("data/mysql/backup"), "--pid", n.id)
	wantRefusal(t, "is not empty", "restore", at("backup"), "--data", at("data"))
	wantRefusal(t, "the node has keys", "restore", at("backup"), "--live", "--pid", n.id)
	n.stop()
	panda(t, 0, "backup", "--verify", at("backup"))
	checkDamageIsRefused(t, at("backup"))

	panda(t, 0, "restore", at("backup"), "--data", at("restored"))
	n = startNode(t, "--data", at("restored"), "--mysql", "--memory", "256MB", "--loops", "1")
	checkKeys(t, n)
	c, r = n.dialSQL(), n.dialRedis()
	checkTables(t, c)
	counts := numbers(r.Call("MGET", "first", "second"))
	third, _ := strconv.Atoi(query(t, c, "SELECT n FROM bank.third"))
	if counts[0] < counts[1] || counts[1] < third || third == 0 {
		t.Errorf("the three protocols were not backed up at the same moment: their counters are %v and %d", counts, third)
	}
	if r.Call("SELECT", "2"); numbers(r.Call("EXISTS", "swapped"))[0] != 1 {
		t.Error("database 2 lacks its key")
	}

	panda(t, 0, "restore", at("backup"), "--mysql-datadir", at("tables"))
	original := mysqld.Start(t, at("tables"))
	checkTables(t, original.Conn)
	if original.Wrong() || strings.Contains(original.Log(), "not shut down normally") {
		t.Errorf("MySQL's log:\n%s", original.Log())
	}
}

func checkDamageIsRefused(t *testing.T, dir string) {
	flip := func(b []byte) []byte { b[len(b)/2] ^= 1; return b }
	for _, c := range []struct {
		file   string
		damage func([]byte) []byte // nil: the file is removed
		want   string
	}{
		{"keys/0-0000.keys", flip, "0-0000.keys is damaged: its checksum is wrong"},
		{"mysql/bank/ledger.MYD", func(b []byte) []byte { return b[1:] }, "ledger.MYD is damaged: it has"},
		{"mysql/bank/account.frm", nil, "account.frm is missing"},
		{"BACKUP", flip, "BACKUP is damaged"},
		{"BACKUP", nil, "is an incomplete backup"},
		{"BACKUP", func(b []byte) []byte { return bytes.Replace(b, []byte("version 1"), []byte("version 4"), 1) }, "has the format version 4"},
	} {
		name, target := filepath.Join(dir, c.file), dir+"-refused"
		intact, err := os.ReadFile(name)
		if err = errors.Join(err, os.Remove(name)); err == nil && c.damage != nil {
			err = os.WriteFile(name, c.damage(bytes.Clone(intact)), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		wantRefusal(t, c.want, "backup", "--verify", dir)
		wantRefusal(t, c.want, "restore", dir, "--data", target)
		if _, err := os.Stat(target); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: the refused restore left its directory: %v", c.want, err)
		}
		if err := os.WriteFile(name, intact, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// startCluster starts a cluster, and waits until the slots are distributed.
func startCluster(t *testing.T, size int, initFlags ...string) (nodes []*node) {
	first := ""
	for i := range size {
		address := ports.Address(t)
		n := startNode(t, "--memory", "256MB", "--cluster-listen", address, "--cluster-dir", t.TempDir(), "--set", fmt.Sprint("cluster.host=h", i))
		if nodes = append(nodes, n); i == 0 {
			first = address
			panda(t, 0, append([]string{"cluster", "init", "--at", n.admin}, initFlags...)...)
			continue
		}
		token := strings.Fields(panda(t, 0, "cluster", "token", "--at", nodes[0].admin))[0]
		panda(t, 0, "cluster", "join", first, token, "--wait", "--at", n.admin)
	}
	return nodes
}

func TestClusterIsRestoredAtAnotherSize(t *testing.T) {
	testenv.Slow(t)
	dir := filepath.Join(t.TempDir(), "backup")
	three := startCluster(t, 3)
	fillKeys(three[0])
	var w workload
	w.runKeyBank(t, three[1], func(int) error { return nil })
	if out := panda(t, 0, "backup", dir, "--pid", three[2].id); !strings.Contains(out, "of 3 nodes") {
		t.Errorf("got %q", out)
	}
	w.stop()

	two := startCluster(t, 2)
	panda(t, 0, "restore", dir, "--live", "--pid", two[0].id)
	wantRefusal(t, "has keys", "restore", dir, "--live", "--pid", two[0].id)
	panda(t, 0, "restore", dir, "--live", "--overwrite", "--pid", two[1].id)
	two[1].stop() // the other node must have replicas of the stopped node's keys
	checkKeys(t, two[0])

	panda(t, 0, "restore", dir, "--data", dir+"-one")
	checkKeys(t, startNode(t, "--data", dir+"-one", "--memory", "256MB"))
}

func TestOneOwnerRestoresAllDatabases(t *testing.T) {
	dir, n := filepath.Join(t.TempDir(), "backup"), startCluster(t, 1, "--one-owner")[0]
	r := n.dialRedis()
	r.Pipeline([]string{"SELECT", "3"}, []string{"RPUSH", "queue", "job"})
	panda(t, 0, "backup", dir, "--pid", n.id)
	r.Call("FLUSHALL")
	panda(t, 0, "restore", dir, "--live", "--pid", n.id)
	if got := string(r.Call("LPOP", "queue")); got != "$3\r\njob\r\n" {
		t.Errorf("got %q", got)
	}
}
