package mysqlsuite

import (
	"compress/gzip"
	"encoding/gob"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	// statementsMax limits the statements recorded from one file. Longer files repeat the same checks on variants of one
	// table.
	statementsMax = 12000
	// attemptsMax is how often the recording of a file is restarted to omit a statement that an original did not
	// answer.
	attemptsMax = 20
	// A write may change tables that it does not name. After such a write, all tables are read, unless there are more than
	// indirectTablesMax.
	indirectTablesMax = 12
)

// A recording holds the steps of a test file and the originals' answers.
type recording struct {
	Options []string
	Steps   []step
	Old     []answer       // of MySQL 5.5.9, or of MySQL 8.4 for its own files
	New     map[int]answer // MySQL 5.7's answers, where they differ
}

func (r *recording) answers(i int) (old, newer *answer) {
	if a, differs := r.New[i]; differs {
		return &r.Old[i], &a
	}
	return &r.Old[i], &r.Old[i]
}

func loadRecording(t *testing.T, file string) *recording {
	f, err := os.Open(file)
	if os.IsNotExist(err) {
		return nil
	}
	must(t, err)
	defer f.Close()
	in, err := gzip.NewReader(f)
	must(t, err)
	r := new(recording)
	must(t, gob.NewDecoder(in).Decode(r))
	return r
}

func (r *recording) save(t *testing.T, file string) {
	f, err := os.Create(file + ".new")
	must(t, err)
	out, _ := gzip.NewWriterLevel(f, gzip.BestSpeed)
	must(t, gob.NewEncoder(out).Encode(r))
	must(t, out.Close())
	must(t, f.Close())
	must(t, os.Rename(f.Name(), file))
}

// An original keeps its server from one file to the next, unless a file may have changed state outside its own
// databases.
type original struct {
	*product
	server *player
}

func (o *original) open(t *testing.T, tests string, options []string) *player {
	if o.server != nil && !slices.Equal(o.server.options, options) {
		o.discard()
	}
	if o.server == nil {
		o.server = o.start(t, tests, options)
		o.server.patience = 8 * time.Second
	}
	return o.server
}

func (o *original) discard() {
	if o.server != nil {
		o.server.stop()
		o.server = nil
	}
}

var changesServer = regexp.MustCompile(`(?i)\b(global|grant|revoke|(create|rename|drop)\s+(user|role|server|tablespace)|password|mysql|outfile|dumpfile|xa|event|install|keycache\w*)\b`)

// reset prepares the server for the next file.
func (o *original) reset(steps []step) {
	s := o.server
	if slices.ContainsFunc(steps, func(st step) bool { return changesServer.MatchString(st.Text) }) {
		o.discard()
		return
	}
	for name := range s.conns {
		if name != observer {
			s.disconnect(name)
		}
	}
	statements := "SET foreign_key_checks = 0;"
	for _, row := range s.ask(observer, "SHOW DATABASES").Rows {
		if !isSystemDatabase(row[0]) {
			statements += "DROP DATABASE " + quote(row[0]) + ";"
		}
	}
	if s.ask(observer, statements+"CREATE DATABASE test").Code != 0 {
		o.discard()
	}
}

func isSystemDatabase(name string) bool {
	return name == "mysql" || name == "sys" || name == "information_schema" || name == "performance_schema"
}

func quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// A recorder runs a test file on an original, and adds steps that read the tables after each write.
type recorder struct {
	recording
	server     *player
	omitted    map[string]bool // positions of the omitted statements
	unanswered string          // the place at which the server stopped answering
	statements int
	indirect   bool           // there are views, stored programs, foreign keys or MERGE tables
	locking    bool           // a session may hold table locks
	pause      map[string]int // the number of writes until a large table is read again
}

var (
	sleepCall  = regexp.MustCompile(`(?i)\bsleep\s*\(\s*[\d.]+\s*\)`)
	lockCall   = regexp.MustCompile(`(?i)\b(get_lock\s*\([^,()]*,)\s*\d+\s*\)`)
	resetsTime = regexp.MustCompile(`(?i)^set\s+(@@|session\s+|@@session\.)?timestamp\s*=\s*(0|default)\s*$`)
	// notSent matches the statements that concern the test runner, other sessions' IDs, other hosts, the optimizer's
	// internals, or the timeouts that bound a run.
	notSent = regexp.MustCompile(`(?i)^\s*(kill|shutdown|restart|clone|change\s+(master|replication)|(start|stop)\s+(slave|replica)|(un)?install)\b|\bmtr\.|debug_sync|` +
		`optimizer_trace|^\s*explain\s+(format|analyze)|` +
		`^set\b.*(lock_wait_timeout|event_scheduler|\bdebug\b|\bwait_timeout)|engine\s*=?\s*['"]?federated`)
	addsIndirection = regexp.MustCompile(`(?is)^\s*(create|alter)\b.*\b(view|trigger|procedure|function|references|union)\b`)
	locksTables     = regexp.MustCompile(`(?i)\block\s+table|\bflush\s+table.*lock`)
	writesNoRows    = regexp.MustCompile(`(?is)^[\s(]*(show|explain|desc|describe|drop|use|prepare|deallocate|grant|revoke|flush|lock|unlock|check|checksum|analyze|handler|help|` +
		`begin|start|commit|savepoint|create\s+(or|algorithm|definer|sql|view|trigger|procedure|function|event|database|schema|user|temporary))\b`)
	onlyEvaluates = regexp.MustCompile(`(?i)^[\s(]*(select|set|do)\b`)
	definesOnly   = regexp.MustCompile(`(?i)^\s*(create|alter|rename|optimize|repair)\b`)
	namesNoTable  = regexp.MustCompile(`(?i)^\s*(execute|rollback|xa)\b`)
	identifier    = regexp.MustCompile(`@?[\w$]+`)
	orderBy       = regexp.MustCompile(`\border\s+by\b`)
	plainName     = regexp.MustCompile(`^\w+$`)
)

func (r *recorder) do(st step) *answer {
	if st.Action == "query" {
		if r.omitted[st.Place] || notSent.MatchString(st.Text) {
			return new(answer)
		}
		st.Text = lockCall.ReplaceAllString(sleepCall.ReplaceAllString(st.Text, "sleep(0)"), "$1 0)")
		st.Text = strings.ReplaceAll(resetsTime.ReplaceAllString(st.Text, fixedTime), r.server.home, vardir)
		st.AnyOrder = !r.server.groupsSorted && (st.AnyOrder || !orderBy.MatchString(outerText(st.Text)))
		r.statements++
	}
	a := r.add(st)
	if st.Action == "query" && r.unanswered == "" {
		r.readTables(st)
	}
	if r.unanswered != "" || r.statements == statementsMax {
		return nil
	}
	return a
}

func (r *recorder) add(st step) *answer {
	a := r.server.play(st)
	if a.Code == noAnswer {
		r.unanswered = st.Place
	}
	r.Steps, r.Old = append(r.Steps, st), append(r.Old, *a)
	return a
}

// readTables reads the tables that a statement may have changed. A table of n rows is read once every n/20 writes.
func (r *recorder) readTables(st step) {
	r.indirect = r.indirect || addsIndirection.MatchString(st.Text)
	r.locking = r.locking || locksTables.MatchString(st.Text)
	if writesNoRows.MatchString(st.Text) {
		return
	}
	words := wordsOf(st.Text)
	if onlyEvaluates.MatchString(st.Text) && !r.callsFunction(words) {
		return
	}
	tables, locked := r.server.baseTables(), map[string]bool{}
	if r.locking {
		for _, row := range r.server.ask(observer, "SHOW OPEN TABLES WHERE In_use > 0").Rows {
			locked[quote(row[0])+"."+quote(row[1])] = true
		}
	}
	all := len(tables) <= indirectTablesMax && (r.indirect && !definesOnly.MatchString(st.Text) || namesNoTable.MatchString(st.Text))
	for _, table := range tables {
		if locked[table] || !all && !slices.Contains(words, tableWord(table)) {
			continue
		}
		if r.pause[table]--; r.pause[table] < 0 && r.unanswered == "" {
			r.pause[table] = r.add(step{Action: "table", Place: st.Place, Name: table}).Count / 20
		}
	}
}

func (r *recorder) callsFunction(words []string) bool {
	return r.indirect && slices.ContainsFunc(r.server.ask(observer, r.server.functions).Rows,
		func(row []string) bool { return slices.Contains(words, row[0]) })
}

func wordsOf(text string) []string { return identifier.FindAllString(strings.ToLower(text), -1) }

// tableWord returns the bare table name in lower case, such as t for `db`.`T`.
func tableWord(table string) string {
	return strings.ToLower(strings.Trim(table[strings.LastIndexByte(table, '.')+1:], "`"))
}

// baseTables lists the tables of the test's databases by reading their files, so that no lock is taken.
func (s *player) baseTables() (tables []string) {
	databases, _ := os.ReadDir(s.data)
	for _, database := range databases {
		name := database.Name()
		if !database.IsDir() || isSystemDatabase(name) || !plainName.MatchString(name) {
			continue
		}
		files, _ := os.ReadDir(filepath.Join(s.data, name))
		for _, file := range files {
			if table := s.tableOf(filepath.Join(s.data, name, file.Name())); plainName.MatchString(table) {
				tables = append(tables, quote(name)+"."+quote(table))
			}
		}
	}
	return slices.Compact(tables)
}

// The helper `record` runs a test file on the originals; `newer` may be nil. A statement that one of them does not
// answer is left out.
func record(t *testing.T, s *suite, name string, old, newer *original) *recording {
	omitted := map[string]bool{}
	for attempt := 1; ; attempt++ {
		r := &recorder{omitted: omitted, pause: map[string]int{}}
		r.Options, r.New = s.serverOptions(name), map[int]answer{}
		r.server = old.open(t, s.dir, r.Options)
		r.interpret(s, name)
		if r.unanswered == "" {
			old.reset(r.Steps)
		} else if old.discard(); attempt < attemptsMax {
			omitted[r.unanswered] = true
			continue
		} else {
			r.Steps = r.Steps[:len(r.Steps)-1]
		}
		if newer == nil {
			t.Logf("%s: %d statements", name, r.statements)
		} else if answered := r.playNewer(newer.open(t, s.dir, r.Options)); answered == len(r.Steps) {
			newer.reset(r.Steps)
		} else if newer.discard(); attempt < attemptsMax {
			omitted[r.Steps[answered].Place] = true
			continue
		} else {
			r.Steps = r.Steps[:answered]
		}
		if len(omitted) > 0 {
			t.Logf("%s: an original did not answer at %v", name, omitted)
		}
		return &r.recording
	}
}

func (r *recorder) interpret(s *suite, name string) {
	in := &interpreter{dir: s.dir, do: r.do, delimiter: ";", current: "default", sent: map[string]step{},
		variables: map[string]string{"MYSQLTEST_VARDIR": vardir, "MYSQL_TMP_DIR": vardir + "/tmp", "MYSQL_TEST_DIR": vardir}}
	r.do(step{Action: "connect", Conn: "default", Place: "0"})
	test, _ := s.files(strings.TrimSuffix(name, onInnoDB))
	in.runFile(test)
}

// playNewer adds the answers of MySQL 5.7, and returns the number of steps that it answered.
func (r *recorder) playNewer(server *player) int {
	for i, st := range r.Steps {
		a := server.play(st)
		if a.Code == noAnswer {
			return i
		}
		if !reflect.DeepEqual(*a, r.Old[i]) {
			r.New[i] = *a
		}
	}
	return len(r.Steps)
}
