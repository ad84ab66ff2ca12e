package overload

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/pandabeardb/panda/internal/invariant"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

const (
	stressWorkers = 12
	stressRows    = 24 // few rows, so that operations conflict
	stressNames   = 3
)

// A stress is one run: its server, and the workers' shared state.
type stress struct {
	t           *testing.T
	server      *mysqld.Server
	raceBuild   bool
	connections [stressWorkers]atomic.Int64 // the workers' connection IDs, for KILL
	ledger      sync.Map                    // maps the ID of each answered INSERT to whether it succeeded
	findings    sync.Map                    // the findings already reported, by kind

	mu      sync.Mutex
	answers map[int]int // by error code
}

func TestStress(t *testing.T) {
	testenv.LongOnly(t)
	t.Setenv("PANDA_TEST_BINARY", testenv.RaceBinary(t))
	runStress(t, testenv.Scale(0, 600), true)
}

// TestStressAtFullSpeed uses the ordinary build, which runs many more operations than a race build can.
func TestStressAtFullSpeed(t *testing.T) {
	runStress(t, testenv.Scale(0, 120), invariant.On)
}

// runStress runs a fixed number of operations, and then more until the given number of seconds have passed.
func runStress(t *testing.T, seconds int, raceBuild bool) {
	seed, dir := testenv.Seed(t), t.TempDir()
	s := &stress{t: t, raceBuild: raceBuild, answers: map[int]int{}, server: mysqld.StartPanda(t, dir, "--innodb-open-files=4")}
	s.server.Must("%s; INSERT INTO account VALUES %s", stressSchema, numbered(stressRows, "(#, 0)", ","))

	end := time.Now().Add(time.Duration(seconds) * time.Second)
	var workers sync.WaitGroup
	for i := range stressWorkers {
		workers.Go(func() {
			w := &worker{stress: s, number: i, random: rand.New(rand.NewPCG(seed, uint64(i)))}
			defer w.disconnect()
			for n := 0; (n < 120 || time.Now().Before(end)) && w.connect(); n++ {
				w.step(n)
			}
		})
	}
	done := make(chan struct{})
	var breaker sync.WaitGroup
	breaker.Go(func() { s.breakStalls(done, rand.New(rand.NewPCG(seed, stressWorkers))) })
	workers.Wait()
	close(done)
	breaker.Wait()
	t.Logf("answers by error code: %v", s.answers)
	if s.answers[0] < 40*stressWorkers {
		t.Error("too few statements succeeded to prove anything")
	}
	s.checkLog()
	s.server.Must("SET GLOBAL event_scheduler = OFF; SET lock_wait_timeout = 120")
	s.checkTables()
	definitions := s.definitions()
	s.server.Stop()
	s.checkLog()

	s.server = mysqld.StartPanda(t, dir)
	s.server.Must("USE d")
	s.checkTables()
	if again := s.definitions(); again != definitions {
		t.Errorf("definitions before the restart:\n%s\nand after it:\n%s", definitions, again)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, "*", "*sql-*")); len(left) > 0 {
		t.Errorf("files of ALTER TABLE are left: %v", left)
	}
	s.checkLog()
}

// breakStalls kills a statement whenever no statement has been answered for a moment. As in MySQL, neither lock manager
// detects a cycle of table locks and row locks as a deadlock. Such a cycle would stall all workers for a second.
func (s *stress) breakStalls(done <-chan struct{}, random *rand.Rand) {
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	for last := -1; ; {
		select {
		case <-done:
			return
		case <-ticker.C:
		}
		s.mu.Lock()
		now := s.answers[0]
		s.mu.Unlock()
		if now == last {
			s.server.Each(fmt.Sprint("KILL QUERY ", s.connections[random.IntN(stressWorkers)].Load()), nil)
		}
		last = now
	}
}

// login connects as a user. Only in a race build does it retry a lost connection: there, netpoll finds a connection by
// its descriptor, so the hangup of a closed socket can reach a new connection with the same descriptor.
// TestKillSparesNewConnections checks that the ordinary build loses no login.
func (s *stress) login(user string) (*mysqld.Conn, error) {
	conn, err := s.server.As(user)
	for retries := 0; s.raceBuild && codeOf(err) < 0 && !errors.Is(err, os.ErrDeadlineExceeded) && retries < 2; retries++ {
		s.t.Logf("retrying a login: %v", err)
		conn, err = s.server.As(user)
	}
	return conn, err
}

// report fails the test, once for each kind of finding.
func (s *stress) report(kind any, format string, values ...any) {
	if _, again := s.findings.LoadOrStore(kind, true); !again {
		s.t.Errorf(format, values...)
	}
}

func (s *stress) checkLog() {
	log := s.server.Log()
	for _, mark := range []string{"DATA RACE", "panic", "fatal error", "SIGQUIT"} {
		if at := strings.Index(log, mark); at >= 0 {
			s.report("log", "the server's log has:\n%.200000s", log[at:])
		}
	}
}

func (s *stress) checkTables() {
	for _, query := range slices.Concat(invariants, finalInvariants) {
		for k := range stressNames {
			query := strings.NewReplacer("%k", strconv.Itoa(k), "%n", strconv.Itoa(stressRows)).Replace(query)
			if rows, err := s.server.Rows(query); len(rows) > 0 || err != nil && (codeOf(err) != 1146 || !strings.Contains(query, "FROM n")) {
				s.report(query, "afterwards %s: %s %v", query, rows, err)
			}
		}
	}
	for _, table := range s.server.Query("SHOW FULL TABLES WHERE Table_type = 'BASE TABLE' AND Tables_in_d <> 'united'") {
		for _, row := range s.server.Query("CHECK TABLE " + string(table[0])) {
			if string(row[2]) == "error" || string(row[2]) == "Error" {
				s.t.Errorf("CHECK TABLE: %s", row)
			}
		}
	}
	stored := map[string]bool{}
	for _, row := range s.server.Query("SELECT id FROM ledger") {
		stored[string(row[0])] = true
	}
	for id, succeeded := range s.ledger.Range {
		if stored[id.(string)] != succeeded {
			s.report("ledger", "the INSERT of %s succeeded: %v, but the row is there: %v", id, succeeded, stored[id.(string)])
		}
	}
}

// definitions lists the definitions that the server keeps both in memory and on disk.
func (s *stress) definitions() (all string) {
	for _, from := range []string{
		"routine_type, routine_name, routine_comment FROM information_schema.ROUTINES",
		"event_schema, event_name FROM information_schema.EVENTS",
		"trigger_name, event_object_table FROM information_schema.TRIGGERS",
		"table_name, constraint_name FROM information_schema.TABLE_CONSTRAINTS WHERE table_schema = 'd'",
		"grantee, table_name, privilege_type FROM information_schema.TABLE_PRIVILEGES",
		"grantee, privilege_type FROM information_schema.USER_PRIVILEGES WHERE privilege_type = 'USAGE'",
	} {
		var lines []string
		for _, row := range s.server.Query("SELECT " + from) {
			lines = append(lines, fmt.Sprintf("%s", row))
		}
		slices.Sort(lines)
		all += fmt.Sprintln(lines)
	}
	return all
}

// A worker is one client.
type worker struct {
	*stress
	number int
	random *rand.Rand
	conn   *mysqld.Conn
}

// connect makes sure that the worker has a connection. It returns false if the server is gone.
func (w *worker) connect() bool {
	for tries := 0; w.conn == nil; tries++ {
		conn, err := w.login("root")
		if err != nil || tries == 10 {
			w.report("connect", "cannot connect: %v", err)
			return false
		}
		conn.Within(hangAfter)
		rows, err := conn.Rows("USE d; SELECT CONNECTION_ID()")
		if err != nil {
			w.report(codeOf(err), "a new connection: %v", err)
			conn.Close()
			continue
		}
		id, _ := strconv.ParseInt(string(rows[0][0]), 10, 64)
		w.conn = conn
		w.connections[w.number].Store(id)
	}
	return true
}

func (w *worker) disconnect() {
	if w.conn != nil {
		w.conn.Close()
		w.conn = nil
	}
}

func (w *worker) step(n int) {
	switch chance := w.random.IntN(100); {
	case chance < 10:
		template := invariants[w.random.IntN(len(invariants))]
		query := w.fill(template)
		if rows, code := w.run(query); code == 0 && len(rows) > 0 {
			w.report(template, "%s: %s", query, rows)
		}
	case chance < 15:
		id := strconv.Itoa(n*stressWorkers + w.number)
		if _, code := w.run("INSERT INTO ledger (id) VALUES (" + id + ")"); code >= 0 {
			w.ledger.Store(id, code == 0)
		}
	case chance < 17:
		w.visitAsGuest()
	default:
		for statement := range strings.SplitSeq(w.fill(w.pick().text), "; ") {
			if _, code := w.run(statement); code != 0 {
				w.reset()
				return
			}
		}
	}
}

// reset rolls back and unlocks after a failed operation.
func (w *worker) reset() {
	if w.conn != nil && w.conn.Each("ROLLBACK; UNLOCK TABLES", nil) != nil {
		w.disconnect()
	}
}

func (w *worker) run(statement string) (rows [][][]byte, code int) {
	w.conn.Within(hangAfter)
	rows, err := w.conn.Rows(statement)
	code = codeOf(err)
	w.mu.Lock()
	w.answers[code]++
	w.mu.Unlock()
	switch {
	case code == 0:
	case code < 0: // killed
		if strings.Contains(err.Error(), "timeout") {
			w.report("hang", "no answer to %s", statement)
			syscall.Kill(w.server.Pid(), syscall.SIGQUIT) // makes the server write its stacks to its log
		}
		w.disconnect()
	case strings.Contains(statement, " tight") && (code == 1005 || code == 1025): // the foreign key already exists, or does not exist yet
	case expectedErrors[code] == "":
		w.report(fmt.Sprint(code, strings.Fields(statement)[0]), "%s: %v", statement, err)
	}
	return rows, code
}

// visitAsGuest checks two privileges of an account. One is never revoked, and must always work. The other is never
// granted, and must never work.
func (w *worker) visitAsGuest() {
	conn, err := w.login("guest")
	if err != nil {
		w.report("guest", "the guest cannot log in: %v", err)
		return
	}
	defer conn.Close()
	conn.Within(hangAfter)
	if err := conn.Each("SELECT * FROM d.secret", nil); codeOf(err) != 1142 {
		w.report("secret", "the guest reads a table without a privilege: %v", err)
	}
	if err := conn.Each("SELECT * FROM d.account", nil); err != nil && codeOf(err) != 1205 {
		w.report("account", "the guest has lost a privilege: %v", err)
	}
}

func (w *worker) pick() operation {
	for {
		const weightMax = 12
		if o := operations[w.random.IntN(len(operations))]; w.random.IntN(weightMax) < o.weight {
			return o
		}
	}
}

// fill resolves the choices and placeholders in an operation.
func (w *worker) fill(text string) string {
	for end := strings.IndexByte(text, '}'); end >= 0; end = strings.IndexByte(text, '}') {
		start := strings.LastIndexByte(text[:end], '{')
		choices := strings.Split(text[start+1:end], "|")
		text = text[:start] + choices[w.random.IntN(len(choices))] + text[end+1:]
	}
	number := func(below int) string { return strconv.Itoa(w.random.IntN(below)) }
	for strings.Contains(text, "%x") {
		text = strings.Replace(text, "%x", number(stressRows), 1)
	}
	victim := strconv.FormatInt(w.connections[w.random.IntN(stressWorkers)].Load(), 10)
	return strings.NewReplacer("%k", number(stressNames), "%r", number(stressRows), "%s", number(stressRows), "%n", strconv.Itoa(stressRows), "%c", victim).Replace(text)
}
