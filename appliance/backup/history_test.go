package backup_test

import (
	"bufio"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pandabeardb/panda/appliance/backup"
	"github.com/pandabeardb/panda/internal/ports"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A script is an endless sequence of atomic steps. The state after any number of steps is known. A step fails if it is
// run out of order.
type script interface {
	// connect returns the number of completed steps, and a function that runs the next step.
	connect(n *node) (done int, step func(k int) error, hangUp func() error, err error)
	// read returns the number of steps in a restored folder, and the folder's content. The node n serves that folder.
	read(n *node, folder string) (done int, content string)
	content(done int) string
}

// A client runs a script through any node that answers, and records the time of each step.
type client struct {
	script
	name  string
	pause time.Duration

	mu           sync.Mutex
	began, known []time.Time // for each step: its first attempt, and when the client learned that it was done
}

func (c *client) note(times *[]time.Time, steps int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(*times) < steps {
		*times = append(*times, time.Now())
	}
}

func (c *client) steps() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.known)
}

func (c *client) run(t *testing.T, nodes []*node, stop <-chan struct{}) {
	rest := func(d time.Duration) bool {
		select {
		case <-stop:
			return false
		case <-time.After(d):
			return true
		}
	}
	for i := 0; rest(50 * time.Millisecond); i++ {
		done, step, hangUp, err := c.connect(nodes[i%len(nodes)])
		if err == nil && done < c.steps() {
			t.Errorf("%s: the server has %d steps after it acknowledged %d", c.name, done, c.steps())
			return
		}
		for ; err == nil; done++ {
			if c.note(&c.known, done); !rest(c.pause) {
				break
			}
			c.note(&c.began, done+1)
			err = step(done + 1)
		}
		if hangUp != nil {
			hangUp()
		}
	}
}

// check compares a restored folder with the client's progress at the given time: the steps begun and the steps
// acknowledged.
func (c *client) check(t *testing.T, n *node, folder string, at time.Time) {
	least, _ := slices.BinarySearchFunc(c.known, at, time.Time.Compare)
	most, _ := slices.BinarySearchFunc(c.began, at, time.Time.Compare)
	done, content := c.read(n, folder)
	if done < least || done > most {
		t.Errorf("%s at %s: %d steps were restored, but %d were acknowledged and %d begun", c.name, at.Format(time.TimeOnly), done, least, most)
	}
	if want := c.content(done); content != want {
		t.Errorf("%s at %s, after %d steps:\n got %s\nwant %s", c.name, at.Format(time.TimeOnly), done, content, want)
	}
}

const cells = 8 // keys, fields or rows of a script

// draw returns the kind of a step, the cell that it changes, and a value that identifies both.
func draw(seed uint64, k, kinds int) (kind, cell, value int) {
	r := rand.New(rand.NewPCG(seed, uint64(k)))
	kind, cell = r.IntN(kinds), r.IntN(cells)
	return kind, cell, 10*k + cell
}

func present(values []int) []int {
	return slices.DeleteFunc(slices.Clone(values), func(v int) bool { return v == 0 })
}

// A keyScript changes strings, a hash and a list in one slot.
type keyScript struct{ seed uint64 }

const keyStep = `if tonumber(redis.call('GET', KEYS[1])) ~= ARGV[1] - 1 then return redis.error_reply('ERR out of turn') end
redis.call(ARGV[2], KEYS[2], unpack(ARGV, 3)) return redis.call('INCR', KEYS[1])`

func (s keyScript) key(name any) string { return fmt.Sprintf("{%d}%v", s.seed, name) }

func (s keyScript) connect(n *node) (int, func(int) error, func() error, error) {
	conn, err := net.Dial("tcp", n.redis)
	if err != nil {
		return 0, nil, nil, err
	}
	in := bufio.NewReader(conn)
	call := func(args ...any) (int, error) {
		request := fmt.Appendf(nil, "*%d\r\n", len(args))
		for _, arg := range args {
			request = fmt.Appendf(request, "$%d\r\n%v\r\n", len(fmt.Sprint(arg)), arg)
		}
		conn.SetDeadline(time.Now().Add(10 * time.Second))
		conn.Write(request)
		reply, _ := in.ReadString('\n')
		return strconv.Atoi(strings.Trim(reply, ":\r\n"))
	}
	done, err := call("INCRBY", s.key("steps"), 0)
	return done, func(k int) error {
		kind, cell, value := draw(s.seed, k, 6)
		change := [][]any{{s.key(cell), k, "SET", value}, {s.key(cell), k, "DEL"}, {s.key("hash"), k, "HSET", cell, value}, {s.key("hash"), k, "HDEL", cell},
			{s.key("list"), k, "RPUSH", value}, {s.key("list"), k, "LPOP"}}[kind]
		_, err := call(append([]any{"EVAL", keyStep, 2, s.key("steps")}, change...)...)
		return err
	}, conn.Close, err
}

func (s keyScript) content(done int) string {
	strings, hash, list := make([]int, cells), make([]int, cells), []int{}
	for k := 1; k <= done; k++ {
		switch kind, cell, value := draw(s.seed, k, 6); kind {
		case 0, 1:
			strings[cell] = value * (1 - kind)
		case 2, 3:
			hash[cell] = value * (3 - kind)
		case 4:
			list = append(list, value)
		default:
			list = list[min(1, len(list)):]
		}
	}
	return fmt.Sprint(present(strings), present(hash), list)
}

func (s keyScript) read(n *node, _ string) (int, string) {
	r, keys, fields := n.dialRedis(), []string{"MGET"}, []string{"HMGET", s.key("hash")}
	for cell := range cells {
		keys, fields = append(keys, s.key(cell)), append(fields, strconv.Itoa(cell))
	}
	return numbers(r.Call("INCRBY", s.key("steps"), "0"))[0],
		fmt.Sprint(numbers(r.Call(keys...)), numbers(r.Call(fields...)), numbers(r.Call("LRANGE", s.key("list"), "0", "-1")))
}

// connectSQL implements script.connect, given a query that counts the steps, and a function that returns a step's
// statements.
func connectSQL(n *node, count string, statements func(k int) string) (int, func(int) error, func() error, error) {
	conn, err := mysqld.Dial(n.mysql, "root")
	if err != nil {
		return 0, nil, nil, err
	}
	done := 0
	conn.Within(30 * time.Second)
	err = conn.Each(count, func(values [][]byte) (err error) {
		done, err = strconv.Atoi(string(values[0]))
		return err
	})
	return done, func(k int) error {
		conn.Within(30 * time.Second)
		return conn.Each(statements(k), func([][]byte) error { return nil })
	}, conn.Close, err
}

// A tableScript changes rows in transactions. It creates its database when it first connects.
type tableScript struct {
	seed     uint64
	database string
}

func (s tableScript) connect(n *node) (int, func(int) error, func() error, error) {
	return connectSQL(n, fmt.Sprintf(`CREATE DATABASE IF NOT EXISTS %s; USE %[1]s; CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY, v BIGINT);
		CREATE TABLE IF NOT EXISTS steps (k INT PRIMARY KEY); ALTER TABLE steps MODIFY k BIGINT; ALTER TABLE steps MODIFY k INT;
		SELECT COUNT(*) FROM steps`, s.database), func(k int) string {
		kind, cell, value := draw(s.seed, k, 3)
		change := []string{"REPLACE t VALUES (%d, %d)", "DELETE FROM t WHERE id = %d AND %d", "UPDATE t SET v = v + %[2]d WHERE id >= %[1]d"}[kind]
		return fmt.Sprintf("BEGIN; INSERT INTO steps VALUES (%d); %s; COMMIT", k, fmt.Sprintf(change, cell, value))
	})
}

func (s tableScript) content(done int) string {
	rows := make([]int, cells)
	for k := 1; k <= done; k++ {
		kind, cell, value := draw(s.seed, k, 3)
		if kind < 2 {
			rows[cell] = value * (1 - kind)
		}
		for id := cell; kind == 2 && id < cells; id++ {
			rows[id] += value * min(rows[id], 1)
		}
	}
	return fmt.Sprint(present(rows), done)
}

func (s tableScript) read(n *node, folder string) (int, string) {
	definitions, _ := filepath.Glob(filepath.Join(folder, "mysql-shards", "*", s.database, "steps.frm"))
	var conn *mysqld.Conn
	if len(definitions) > 0 {
		shard := mysqld.StartPanda(n.t, filepath.Dir(filepath.Dir(definitions[0])))
		defer shard.Stop()
		conn = shard.Conn
	} else if _, err := os.Stat(filepath.Join(folder, "mysql", s.database, "steps.frm")); err == nil {
		conn = n.dialSQL()
	} else {
		return 0, s.content(0)
	}
	done, _ := strconv.Atoi(query(n.t, conn, "SELECT COUNT(*) FROM "+s.database+".steps"))
	return done, fmt.Sprintf("[%s] %s", query(n.t, conn, "SELECT IFNULL(GROUP_CONCAT(v ORDER BY id SEPARATOR ' '), '') FROM "+s.database+".t"),
		query(n.t, conn, "SELECT IFNULL(MAX(k), 0) FROM "+s.database+".steps"))
}

// A grantScript creates one account with each step.
type grantScript struct{}

const countGrants = "SELECT COUNT(*) FROM mysql.db JOIN mysql.user USING (User, Host) WHERE Host = 'elsewhere'"

func (grantScript) connect(n *node) (int, func(int) error, func() error, error) {
	return connectSQL(n, countGrants, func(k int) string { return fmt.Sprintf("GRANT SELECT ON shop.* TO u%d@elsewhere IDENTIFIED BY 'x'", k) })
}

func (grantScript) content(done int) string { return strconv.Itoa(done) }

func (grantScript) read(n *node, _ string) (int, string) {
	conn := n.dialSQL()
	done, _ := strconv.Atoi(query(n.t, conn, countGrants))
	return done, query(n.t, conn, "SELECT COUNT(*) FROM mysql.db JOIN mysql.user USING (User, Host) WHERE Password = PASSWORD('x')")
}

// A history is a set of clients that write while nodes crash, together with the archive that the first node writes
// meanwhile.
type history struct {
	t       *testing.T
	random  *rand.Rand
	archive string
	nodes   []*node
	clients []*client
	stop    chan struct{}
	running sync.WaitGroup
}

func newHistory(t *testing.T) *history {
	return &history{t: t, random: rand.New(rand.NewPCG(testenv.Seed(t), 0)), archive: filepath.Join(t.TempDir(), "archive"), stop: make(chan struct{})}
}

func (h *history) addNode(args ...string) *node {
	options := filepath.Join(h.t.TempDir(), "my.cnf")
	must(h.t, os.WriteFile(options, []byte("[mysqld]\nmax_binlog_size=16K\n"), 0o600))
	if len(h.nodes) == 0 {
		args = append(args, "--archive", h.archive, "--set", "archive.backup_every=13s")
	}
	n := startNode(h.t, append(args, "--data", filepath.Join(h.t.TempDir(), "data"), "--fsync", "always", "--mysql", "--set", "mysql.config="+options)...)
	h.nodes = append(h.nodes, n)
	return n
}

func (h *history) addClient(s script, pause time.Duration) {
	c := &client{script: s, name: fmt.Sprintf("%T%v", s, s), pause: pause}
	h.clients = append(h.clients, c)
	h.running.Go(func() { c.run(h.t, h.nodes, h.stop) })
}

// awaitProgress waits until each client has run a step, and the archive extends the given number of seconds past that
// time.
func (h *history) awaitProgress(seconds int) {
	for _, c := range h.clients {
		before := c.steps()
		testenv.Await(h.t, c.name, func() bool { return c.steps() > before })
	}
	h.nodes[0].awaitArchived(time.Now())
	h.nodes[0].awaitArchived(time.Now().Truncate(time.Second).Add(time.Duration(seconds) * time.Second))
}

// run injects faults. It then restores to random points in time until `count` restores have included both keys and
// tables.
func (h *history) run(faults, count int, between func(fault int)) {
	finish := sync.OnceFunc(func() {
		close(h.stop)
		h.running.Wait()
	})
	defer finish()
	h.nodes[0].awaitArchived(time.Now())
	first := time.Now().Truncate(time.Second).Add(time.Second)
	for range 3 {
		h.addClient(keyScript{h.random.Uint64N(1e6)}, 20*time.Millisecond)
	}
	h.addClient(tableScript{h.random.Uint64(), "shop"}, 20*time.Millisecond)
	h.addClient(grantScript{}, 300*time.Millisecond)
	seconds := count/faults + 1
	for fault := range faults {
		between(fault)
		h.awaitProgress(seconds)
		<-time.After(time.Duration(h.random.Int64N(int64(time.Second)))) // a random moment within the second
		victim := h.nodes[fault%len(h.nodes)]
		if fault%4 == 3 {
			victim.stop()
		} else {
			victim.kill()
		}
		if victim != h.nodes[0] && fault%2 == 1 {
			h.awaitProgress(1) // the other nodes take over
		}
		if len(h.nodes) == 1 && fault%2 == 1 {
			<-time.After(2 * time.Second) // whole seconds of downtime
		}
		victim.start()
	}
	h.awaitProgress(1)
	last := time.Now().Truncate(time.Second)
	finish()
	h.nodes[0].awaitArchived(last)
	for _, n := range h.nodes {
		n.kill()
	}
	found := verify(h.t, h.archive)
	h.t.Log(found)
	whole, withoutKeys := 0, 0
	for _, second := range h.random.Perm(int(last.Sub(first)/time.Second) + 1) {
		if h.checkAt(first.Add(time.Duration(second)*time.Second), found.Gaps) {
			whole++
		} else if withoutKeys++; len(h.nodes) == 1 {
			h.t.Error("a single node's archive lacks the keys for some second")
		}
		if whole == count {
			h.t.Logf("%d restores were exact, and %d more without keys, within %s", whole, withoutKeys, last.Sub(first))
			return
		}
	}
	h.t.Errorf("only %d of %d seconds could be restored with their keys", whole, whole+withoutKeys)
}

// checkAt restores to a time, and reports whether the archive had the keys for that time. The archive must have the
// tables for every time. The reported gaps must predict each refusal.
func (h *history) checkAt(at time.Time, gaps []backup.Gap) (withKeys bool) {
	h.t.Run(at.Format("150405"), func(t *testing.T) {
		folder := filepath.Join(t.TempDir(), "restored")
		args := []string{"restore", h.archive, "--data", folder, "--until", at.Format(time.RFC3339)}
		out, err := exec.Command(testenv.Binary(t), args...).CombinedOutput()
		if withKeys = !strings.Contains(string(out), "does not have the keys as of"); !withKeys {
			args = append(args, "--only", "tables")
			out, err = exec.Command(testenv.Binary(t), args...).CombinedOutput()
		}
		inexact := strings.Contains(string(out), "has no commit times")
		if inGap(gaps, "keys", at) == withKeys || inGap(gaps, "tables", at) != inexact {
			t.Errorf("the restore contradicts the gaps that were found: %s", out)
		}
		if inexact { // no statement here takes long, so the events' timestamps are precise enough
			t.Log("the restore needs --allow-inexact")
			panda(t, 0, append(args, "--allow-inexact")...)
		} else if err != nil {
			t.Fatal(errors.Join(err, errors.New(string(out))))
		}
		n := startNode(t, "--data", folder, "--mysql")
		for _, c := range h.clients {
			if _, ofKeys := c.script.(keyScript); withKeys || !ofKeys {
				c.check(t, n, folder, at)
			}
		}
	})
	return withKeys
}

func TestRestoresEqualWhatClientsSaw(t *testing.T) {
	t.Parallel()
	h := newHistory(t)
	h.addNode()
	h.run(testenv.Scale(1, 8), testenv.Scale(1, 20), func(int) {})
}

// newClusterHistory starts three nodes that spread the databases whose names begin with tenant_.
func newClusterHistory(t *testing.T) *history {
	testenv.LongOnly(t)
	h, first := newHistory(t), ""
	for i := range 3 {
		address := ports.Address(t)
		n := h.addNode("--cluster-listen", address, "--set", fmt.Sprint("cluster.host=h", i), "--set", "cluster.level=quorum")
		if i == 0 {
			first = address
			panda(t, 0, "cluster", "init", "--mysql", "--at", n.admin)
			continue
		}
		token := strings.Fields(panda(t, 0, "cluster", "token", "--at", h.nodes[0].admin))[0]
		panda(t, 0, "cluster", "join", first, token, "--wait", "--at", n.admin)
	}
	panda(t, 0, "cluster", "spread", `tenant\_%`, "--shards", "4", "--at", h.nodes[0].admin)
	return h
}

func TestRestoresEqualWhatClientsSawInACluster(t *testing.T) {
	h := newClusterHistory(t)
	h.run(6, 20, func(fault int) {
		if fault%3 == 0 { // the new database's shard is newer than the last backup
			h.addClient(tableScript{h.random.Uint64(), fmt.Sprint("tenant_", fault)}, 40*time.Millisecond)
		}
	})
}
