package mysqlapps

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

// A server starts when it is first needed, and again after it has crashed or hung.
type server struct {
	name    string
	t       testing.TB
	start   func() *mysqld.Server
	running *mysqld.Server
}

func (s *server) connect() *connection {
	fresh := s.running == nil
	if fresh {
		s.running = s.start()
		s.running.Must("CREATE DATABASE `empty`")
	}
	c, err := dial(s.running.Socket())
	if err != nil && !fresh && s.name != "panda" { // an original can crash when a connection ends
		s.t.Logf("%s is restarted: %v\n%s", s.name, err, s.discard())
		return s.connect()
	}
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", s.name, err, s.running.Log())
	}
	return c
}

// discard ends the server, and returns the end of its log. Panda's log ends with its stacks, which explain a hang.
func (s *server) discard() string {
	shown := 3000
	if s.name == "panda" {
		s.running.Abort()
		shown = 100_000
	}
	s.running.Kill()
	log := s.running.Log()
	os.RemoveAll(s.running.Dir)
	s.running = nil
	return log[max(0, len(log)-shown):]
}

// A method is a way to send statements.
type method string

const (
	uncached    method = "uncached"    // a leading comment keeps them out of panda's parse cache
	cached      method = "cached"      // the parse cache has seen each shape before
	prepared    method = "prepared"    // the binary protocol, with parameters; a third of the queries open a cursor
	unoptimized method = "unoptimized" // panda_optimizer = OFF
)

// A path runs scripts on a server by one method, in a database of its own.
type path struct {
	*server
	method
	locator

	conn       *connection
	on         *mysqld.Server // the server that conn is connected to
	applied    []string       // the statements whose effects conn and the database hold
	replies    []*reply       // the replies to the statements in `applied`
	statements map[string]uint32
	latin1     bool
}

func newPath(s *server, m method) *path {
	return &path{server: s, method: m, locator: locator{home: string(m)}}
}

// scratch returns a path to the same server that does not touch p's database.
func (p *path) scratch() *path {
	return &path{server: p.server, method: p.method, locator: locator{home: "scratch"}}
}

func (p *path) String() string { return p.name + " " + string(p.method) }

// An outcome is a statement's reply and the state after it.
type outcome struct {
	reply
	state []reply // the compared tables, then the session's variables
}

// sessionStart precedes each script.
const sessionStart = "SET sql_mode = '', timestamp = 1580515200, @i = 2, @s = 'ab', @trace = 0"

const variablesQuery = "SELECT @i, @s, @trace, @result, @other, @out_i, @out_s, @out_d, @out_da, @out_dt, @out_b, LAST_INSERT_ID()"

func (p *path) reset() {
	p.locator = locator{home: p.home}
	if p.conn != nil {
		p.conn.socket.Close()
	}
	p.conn, p.applied, p.statements, p.latin1 = p.connect(), nil, map[string]uint32{}, false
	p.on, p.replies = p.running, nil
	files, _ := filepath.Glob(filepath.Join(p.running.Dir, p.home+"*", "rows*.txt"))
	for _, file := range files {
		os.Remove(file)
	}
	setup := fmt.Sprintf("SET foreign_key_checks = 0; DROP DATABASE IF EXISTS %s; DROP DATABASE IF EXISTS %s; CREATE DATABASE %[2]s CHARSET utf8; USE %[2]s; SET foreign_key_checks = 1; %s",
		p.database(true), p.home, sessionStart)
	if p.method == unoptimized {
		setup += "; SET panda_optimizer = OFF"
	}
	var r reply
	p.conn.send(comQuery, setup, &r, false)
	if p.conn.flush(); r.code != 0 {
		if p.t.Logf("%s is restarted: %s\n%s", p, r.text, p.discard()); p.name == "panda" {
			p.t.Fail()
		}
		p.reset()
	}
}

// run returns the outcomes of a script's statements, starting at the given index. It runs an earlier statement only if
// previous scripts have not already left its effect in place.
func (p *path) run(script []*statement, from int, verbose bool) []outcome {
	var before []*statement
	for _, s := range script[:from] {
		if !s.readOnly {
			before = append(before, s)
		}
	}
	if p.on == nil || p.on != p.running || len(p.applied) > len(before) ||
		!slices.EqualFunc(p.applied, before[:len(p.applied)], func(text string, s *statement) bool { return text == s.String() }) {
		p.reset()
	}
	p.conn.verbose = verbose
	for _, s := range before[len(p.applied):] {
		p.send(s, new(reply))
	}
	outcomes := make([]outcome, len(script)-from)
	for i, s := range script[from:] {
		p.send(s, &outcomes[i].reply)
		p.readState(s, &outcomes[i])
	}
	if p.conn.flush(); p.conn.err != nil {
		log := p.discard()
		if i := slices.IndexFunc(outcomes, func(o outcome) bool { return o.code == lost }); i >= 0 && p.name == "panda" {
			outcomes[i].text = append(outcomes[i].text, log)
		}
	}
	return outcomes
}

func hasPrefix(text string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}

// choosesDecimal matches the queries whose digits may depend on whether the result is materialized, as it is for a
// cursor.
var choosesDecimal = regexp.MustCompile(`(CASE|IF|COALESCE|GREATEST|LEAST).* AS d[_\d]`)

func (p *path) send(s *statement, r *reply) {
	text, comment := s.String(), ""
	if !s.readOnly {
		p.applied, p.replies = append(p.applied, text), append(p.replies, r)
	}
	located := p.follow(text)
	switch {
	case text == resetConnection:
		p.conn.send(comReset, "", r, false)
		clear(p.statements)
		return
	case p.method == prepared && hasPrefix(text, "SELECT", "WITH", "(", "INSERT", "REPLACE", "UPDATE", "DELETE", "CALL", "SET @"):
		var b strings.Builder
		var literals []string
		s.write(&b, &literals)
		for i := range literals {
			literals[i] = p.encode(literals[i])
		}
		key := b.String() // most statements stay prepared across USE
		if p.abroad && localName.MatchString(key) {
			key += " abroad"
		}
		if p.statements[key] == 0 {
			p.statements[key] = p.conn.prepare(p.encode(p.translate(b.String())), r)
		}
		if id := p.statements[key]; id != 0 {
			p.conn.execute(id, literals, r, s.ordered, s.readOnly && s.step%3 == 0 && !choosesDecimal.MatchString(text))
		}
		return
	case p.method == cached && (s.readOnly || s.counted && located == text) && hasPrefix(text, "SELECT", "WITH", "INSERT", "UPDATE", "DELETE"):
		// The cache notes a statement's shape even if its tables do not exist.
		p.conn.send(comInitDB, "empty", nil, false)
		p.conn.send(comQuery, p.encode(located), nil, false)
		p.conn.send(comInitDB, p.database(p.abroad), nil, false)
	case p.method == uncached:
		comment = "/**/"
	}
	p.conn.send(comQuery, comment+p.encode(located), r, s.ordered)
	if charset, ok := strings.CutPrefix(text, "SET NAMES "); ok {
		p.latin1 = charset == "latin1"
	}
	if hasPrefix(text, "SET NAMES", "SET sql_mode") { // a prepared statement stays as it was parsed
		clear(p.statements)
	}
}

// encode converts a text to the connection's character set.
func (p *path) encode(text string) string {
	if !p.latin1 {
		return text
	}
	b := make([]byte, 0, len(text))
	for _, r := range text {
		b = append(b, byte(r))
	}
	return string(b)
}

func (p *path) readState(s *statement, o *outcome) {
	queries := stateQueries(s)
	o.state = make([]reply, len(queries))
	for i, query := range queries {
		p.conn.send(comQuery, p.translate(query), &o.state[i], false)
	}
}

// stateQueries returns the queries for everything that a statement may have changed.
func stateQueries(s *statement) (queries []string) {
	text := s.String()
	for i := range tablesMax {
		if s.writes&(1<<i) != 0 {
			queries = append(queries, fmt.Sprint("SELECT * FROM t", i))
		}
	}
	if s.changesSide {
		queries = append(queries, "SELECT * FROM side")
	}
	if s.changesTenants {
		queries = append(queries, "SELECT * FROM home.tenant", "SELECT * FROM away.tenant", "SELECT * FROM home.tenant_log", "SELECT * FROM away.tenant_log")
	}
	if s.writes != 0 || !s.readOnly && (strings.HasPrefix(text, "SET @") || strings.Contains(text, " INTO @")) {
		queries = append(queries, variablesQuery)
	}
	if strings.HasPrefix(text, "SELECT SQL_CALC_FOUND_ROWS") {
		queries = append(queries, "SELECT FOUND_ROWS()")
	}
	return queries
}

// A difference describes how two outcomes differ. It is empty if they agree.
type difference string

const differentState difference = "state"

func compare(s *statement, a, b *outcome) difference {
	switch {
	case a.code != b.code && (!s.anyError || a.code <= 0 || b.code <= 0):
		return difference(fmt.Sprintf("error %d, not %d", a.code, b.code))
	case !sameState(a, b) && (a.code == 0 || !s.readOnly):
		return differentState
	case a.digest != b.digest && !s.advisory:
		return "rows"
	case s.counted && a.affected != b.affected:
		return "affected rows"
	case s.counted && a.insertID != b.insertID:
		return "insert id"
	}
	return ""
}

func sameState(a, b *outcome) bool {
	return slices.EqualFunc(a.state, b.state, func(x, y reply) bool { return x.code == y.code && x.digest == y.digest })
}
