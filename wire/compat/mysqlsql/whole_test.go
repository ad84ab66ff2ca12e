package mysqlsql

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var (
	inputFile   = flag.String("file", "", "a file for TestExpressions or TestWritten to read instead of the file in testdata")
	reduceCount = flag.Int("reduce", 0, "how many differing statements TestStatements shrinks")
)

// A side is one of the two servers. It is restarted if it crashes.
type side struct {
	*mysqld.Server
	start func() *mysqld.Server
	seed  uint64
	falls int
	lost  error // the error of an auxiliary statement, which only observes or restores data

	isPanda bool
	later   []*side // for panda: a timeout is no failure if one of these is too slow as well
}

// limit returns the time for one statement.
func (s *side) limit() time.Duration {
	if s.isPanda {
		return pandaAnswerMax
	}
	return answerMax
}

// query runs an auxiliary statement. 5.5.9 sometimes crashes just after it has answered the previous statement.
func (s *side) query(format string, args ...any) [][][]byte {
	s.Within(s.limit()) // the last deadline may have passed while the other servers worked
	rows, err := s.Rows(fmt.Sprintf(format, args...))
	s.lost = cmp.Or(s.lost, err)
	return rows
}

var callsRandom = regexp.MustCompile(`rand\(|uuid`)

func (s *side) restart(t testing.TB, statement, changes string, err error) outcome {
	late := errors.Is(err, os.ErrDeadlineExceeded)
	// 5.5.9 evaluates a subquery with RAND() or UUID() as early as its other columns allow. Panda and the later versions
	// evaluate it for each row of the whole join, which can take hundreds of times longer.
	excused := late && s.lost == nil && callsRandom.MatchString(statement) &&
		slices.ContainsFunc(s.later, func(l *side) bool { return l.ask(t, statement, changes).late })
	if s.isPanda && !excused {
		t.Errorf("panda crashed or hung: %v\n%s\n%.8000s", err, statement, s.Log())
	}
	s.falls, s.lost = s.falls+1, nil
	s.Kill()
	s.begin(t)
	return outcome{failed: "the server crashed: " + err.Error(), fell: true, late: late}
}

func (s *side) begin(t testing.TB) {
	s.Server = s.start()
	for _, statement := range preparation(s.seed) {
		if err := s.Each(statement, nil); err != nil {
			t.Fatalf("%v\n%s", err, statement)
		}
	}
}

// An outcome is all that a client can see of a statement.
type outcome struct {
	failed   string // the error's code
	message  string
	columns  []string // names
	types    []string
	origins  []string // the tables and columns that the result columns come from, with their keys
	rows     []string
	warnings []string
	warned   int      // the number of warnings; only the first ones are shown
	changed  []string // the table afterwards
	created  []string // the definition of a table that the statement made
	vars     []string // the user variables afterwards
	fell     bool     // the server was restarted
	late     bool     // the reason was a timeout
}

// typeFlags are the flags that describe a column's type: NOT NULL, UNSIGNED, ZEROFILL, BLOB, ENUM and SET.
const typeFlags = expressions.FlagNotNull | expressions.FlagUnsigned | expressions.FlagZerofill | expressions.FlagBlob | expressions.FlagEnum | expressions.FlagSet

// A statement is skipped if the original needs more than answerMax. Panda gets more time, so that only a hang fails.
const (
	answerMax      = 20 * time.Second
	pandaAnswerMax = 10 * answerMax
)

// ask sends a statement, and then undoes its changes.
func (s *side) ask(t testing.TB, text, changes string) (o outcome) {
	s.Within(s.limit())
	a, err := s.Ask(text)
	var refused *mysqld.Error
	switch {
	case errors.As(err, &refused):
		o.failed, o.message = fmt.Sprintf("error %d", refused.Code), refused.Text
	case err != nil:
		return s.restart(t, text, changes, err)
	default:
		for _, c := range a.Columns {
			o.columns = append(o.columns, c.Name)
			o.types = append(o.types, fmt.Sprintf("type %d charset %d length %d decimals %d flags %d", c.Type, c.Charset, c.Length, c.Decimals, c.Flags&typeFlags))
			o.origins = append(o.origins, fmt.Sprintf("%s.%s.%s flags %d", c.Table, c.OrgTable, c.OrgName, c.Flags))
		}
		o.rows = printed(a.Rows)
		if a.Columns == nil {
			counts, _, _ := strings.Cut(a.Info, "  Warnings:")
			o.rows = []string{fmt.Sprintf("%d rows, number %d", a.Affected, a.InsertID)}
			o.message = counts
		}
		if o.warned = int(a.Warnings); o.warned > 0 {
			o.warnings = printed(s.query("show warnings"))
		}
	}
	if changes != "" {
		o.changed, o.created = s.restore(changes)
	}
	if s.lost != nil {
		return s.restart(t, text, changes, s.lost)
	}
	return o
}

// run is like ask, for a generated statement. It also reads the variables that the statement assigns.
func (s *side) run(t testing.TB, st *statement) outcome {
	if st.assigns {
		s.query("set @r=0, @p=0")
	}
	o := s.ask(t, st.String(), st.changes)
	if st.assigns && o.failed == "" {
		o.vars = printed(s.query("select @r, @p"))
	}
	return o
}

// restore returns a table's changed content, and then restores its original content.
func (s *side) restore(table string) (changed, created []string) {
	if table == "made" {
		if rows, err := s.Rows("select * from made"); err == nil {
			changed = sorted(printed(rows))
			for _, row := range s.query("show create table made") {
				created = strings.Split(string(row[1]), "\n")
			}
			s.query("drop table made")
		}
		return changed, created
	}
	changed = printed(s.query("select * from %s order by id", table))
	s.query("truncate %s", table)
	s.query("insert into %s select * from k%s", table, table)
	return changed, nil
}

func printed(rows [][][]byte) (all []string) {
	for _, row := range rows {
		values := make([]string, len(row))
		for i, v := range row {
			values[i] = quoted(v)
		}
		all = append(all, strings.Join(values, " "))
	}
	return all
}

func sorted(rows []string) []string {
	rows = slices.Clone(rows)
	slices.Sort(rows)
	return rows
}

// wrongResults are the kinds of difference that make a result wrong. The other kinds are only reported.
var wrongResults = []string{"errors", "rows", "table", "definition", "variables"}

// refusesTimeAsText matches the errors with which MySQL refuses to compare a date or time with a string in a character
// set other than latin1. Panda allows such comparisons.
var refusesTimeAsText = regexp.MustCompile(`^error (1267: .*NUMERIC|1271: )`)

// The method `apart` returns the most serious kind of difference between two outcomes. In a sorted result, rows that tie
// may come in any order, and so may their warnings. If there are more warnings than the server shows, only their number
// is compared.
func (o *outcome) apart(p *outcome, ordered bool) (kind, want, have string) {
	if p.failed != o.failed && refusesTimeAsText.MatchString(o.failed+": "+o.message) {
		return "lenient", "", ""
	}
	rows, others := o.rows, p.rows
	if ordered && slices.Equal(keysOf(rows), keysOf(others)) {
		rows, others = sorted(rows), sorted(others)
	}
	warnings, theirs := o.warnings, p.warnings
	if !ordered {
		rows, others = sorted(rows), sorted(others)
	} else if o.warned == p.warned {
		if warnings, theirs = sorted(warnings), sorted(theirs); o.warned > len(warnings) {
			warnings, theirs = nil, nil
		}
	}
	for _, part := range []struct {
		name       string
		want, have []string
	}{
		{"errors", []string{o.failed}, []string{p.failed}}, {"rows", rows, others}, {"table", o.changed, p.changed},
		{"definition", o.created, p.created}, {"variables", o.vars, p.vars},
		{"messages", []string{o.message}, []string{p.message}}, {"names", o.columns, p.columns},
		{"types", o.types, p.types}, {"warnings", warnings, theirs}, {"origins", o.origins, p.origins},
	} {
		if !slices.Equal(part.want, part.have) {
			i := 0
			for i < min(len(part.want), len(part.have)) && part.want[i] == part.have[i] {
				i++
			}
			show := func(lines []string) string {
				return fmt.Sprintf("%d: %.300s", len(lines), strings.Join(lines[min(i, len(lines)):min(i+3, len(lines))], " / "))
			}
			if part.name == "warnings" && maps.Equal(warningTexts(part.want), warningTexts(part.have)) {
				return "repeats", show(part.want), show(part.have)
			}
			if part.name == "errors" {
				return part.name, o.failed + ": " + o.message, p.failed + ": " + p.message
			}
			return part.name, show(part.want), show(part.have)
		}
	}
	if !ordered && !slices.Equal(o.rows, p.rows) {
		return "order", "", ""
	}
	return "", "", ""
}

// The predicate `tied` reports whether two results differ only in the string that represents a group. A group may hold
// several strings that compare equal, such as 'abc' and 'ABC', and SQL does not define which of them is returned.
func (o *outcome) tied(p *outcome, s *statement) bool {
	ours, theirs := keysOf(o.rows), keysOf(p.rows)
	if !s.ordered() {
		ours, theirs = sorted(ours), sorted(theirs)
	}
	return picksOne.MatchString(s.String()) && slices.Equal(ours, theirs)
}

var picksOne = regexp.MustCompile(`group by|select distinct|union (distinct|select)`)

// warningTexts returns the distinct texts of warnings. How often each warning occurs, and for which row, depends on how
// often 5.5 computes an expression while it plans, sorts and sends.
func warningTexts(warnings []string) map[string]bool {
	texts := map[string]bool{}
	for _, w := range warnings {
		texts[rowNumbers.ReplaceAllString(w, "")] = true
	}
	return texts
}

var rowNumbers = regexp.MustCompile(` at row \d+`)

// keysOf returns the rows as ORDER BY compares them. Texts are equal if they differ only in case, accents or trailing
// spaces.
func keysOf(rows []string) (keys []string) {
	for _, row := range rows {
		keys = append(keys, blanks.ReplaceAllString(accents.Replace(strings.ToLower(row)), `"`))
	}
	return keys
}

var (
	accents = strings.NewReplacer("ż", "z", "ó", "o", "é", "e")
	blanks  = regexp.MustCompile(` +"`)
)

// sides starts both servers with the same tables.
func sides(t *testing.T, seed uint64) (original, ours *side) {
	original = &side{seed: seed, start: func() *mysqld.Server {
		return mysqld.Start(t, mysqld.NewDir(t), "--innodb-flush-log-at-trx-commit=0", "--character-set-server=utf8")
	}}
	ours = &side{seed: seed, isPanda: true, start: func() *mysqld.Server {
		return mysqld.StartPanda(t, t.TempDir(), "--innodb-flush-log-at-trx-commit=0", "--character-set-server=utf8")
	}}
	original.begin(t)
	ours.begin(t)
	return original, ours
}

// laterSides starts MySQL 5.7 and 8.0 with the same tables, unless the differences from 5.5.9 are recorded in a file.
func laterSides(t *testing.T, seed uint64) (all []*side) {
	if isGateRun() {
		return nil
	}
	for _, start := range []func(testing.TB, string, ...string) *mysqld.Server{mysqld.StartMySQL57, mysqld.StartMySQL80} {
		s := &side{seed: seed, start: func() *mysqld.Server {
			return start(t, t.TempDir(), "--innodb-flush-log-at-trx-commit=0", "--character-set-server=utf8", "--sql-mode=", "--log-bin-trust-function-creators", "--explicit-defaults-for-timestamp=0")
		}}
		s.begin(t)
		all = append(all, s)
	}
	return all
}

// The predicate `agrees` reports whether two servers give a statement the same result.
func (s *side) agrees(t testing.TB, other *side, st *statement) bool {
	a, b := s.run(t, st), other.run(t, st)
	kind, _, _ := a.apart(&b, st.ordered())
	return !slices.Contains(wrongResults, kind) || kind == "rows" && a.tied(&b, st)
}

// TestWritten compares the statements of testdata/statements.txt: statements that have differed in the past. The number
// of times that a warning is repeated may differ.
func TestWritten(t *testing.T) {
	t.Parallel()
	path, seed := *inputFile, uint64(1)
	if path == "" {
		path = "testdata/statements.txt"
	} else {
		seed = testenv.Seed(t)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	intended, err := os.ReadFile("testdata/differences/written.txt")
	if err != nil {
		t.Fatal(err)
	}
	original, ours := sides(t, seed)
	seen := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		statement, changes := strings.TrimSpace(line), ""
		if statement == "" || statement[0] == '#' {
			continue
		}
		if m := changed.FindStringSubmatch(statement); m != nil {
			changes = m[1]
		}
		a, b := original.ask(t, statement, changes), ours.ask(t, statement, changes)
		kind, want, have := a.apart(&b, true)
		entry := kind + " " + statement + "\n"
		if seen[entry] = true; kind != "" && kind != "repeats" && !strings.Contains(string(intended), "\n"+entry) {
			t.Errorf("%s of %s\n\twant %s\n\thave %s", kind, statement, want, have)
		} else if *inputFile != "" {
			t.Logf("%s\n\t%.300s", statement, fmt.Sprint(a.failed, a.rows, a.types, a.warnings))
		}
	}
	for entry := range strings.Lines(string(intended)) {
		if *inputFile == "" && entry != "\n" && entry[0] != '#' && !seen[entry] {
			t.Errorf("this listed difference no longer occurs: %s", entry)
		}
	}
}

// The pattern `changed` matches a statement that changes a table, and captures the table.
var changed = regexp.MustCompile(`^(?:insert|update|replace|delete|create table)\b.*?\b(t[1-4]|made)\b`)

// TestStatements compares whole random statements. With the gate's seed, exactly the statements listed in
// testdata/differences/statements.txt give a wrong result; with another seed, at most 15 in 1,000 may differ from all of
// MySQL 5.5.9, 5.7 and 8.0. docs/differences.md lists the kinds of difference.
func TestStatements(t *testing.T) {
	t.Parallel()
	count, seed := testenv.Scale(3000, 50000), testenv.Seed(t)
	original, ours := sides(t, seed)
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 4))}
	kinds, wrong, later := map[string]int{}, differences{}, laterSides(t, seed)
	ours.later = later
	for i := range count {
		s := g.statement()
		compare := func() (kind, want, have string) {
			a := original.run(t, s)
			if a.fell {
				return "", "", ""
			}
			b := ours.run(t, s)
			if b.late {
				return "timeout", "", ""
			}
			if kind, want, have = a.apart(&b, s.ordered()); kind == "rows" && a.tied(&b, s) {
				kind = "ties"
			}
			return kind, want, have
		}
		kind, want, have := compare()
		if slices.Contains(wrongResults, kind) && original.spoilt() {
			original.begin(t)
			kind, want, have = compare()
		}
		if slices.Contains(wrongResults, kind) && slices.ContainsFunc(later, func(l *side) bool { return l.agrees(t, ours, s) }) {
			kind = "corrected later"
		}
		if kind != "" {
			kinds[kind]++
		}
		if !slices.Contains(wrongResults, kind) {
			continue
		}
		if len(wrong) < *reduceCount {
			codes := errorCodes(want, have)
			reduce(s.node, func() bool {
				k, w, h := compare()
				same := k == kind && errorCodes(w, h) == codes
				if same {
					want, have = w, h
				}
				return same
			})
		}
		wrong.add(i, kind, s.String(), want, have)
	}
	t.Logf("%d of %d give a wrong result; all differences: %v; the original crashed %d times", len(wrong), count, kinds, original.falls)
	wrong.check(t, "statements", count, 15)
}

// The method `spoilt` stops a server that has overwritten its shared empty string, which is a bug of 5.5.9. In such a
// server, functions with an empty result return the overwritten content.
func (s *side) spoilt() bool {
	s.Within(answerMax)
	rows, err := s.Rows("select left('a',0)")
	if err == nil && len(rows) == 1 && len(rows[0][0]) == 0 {
		return false
	}
	s.falls++
	s.Kill()
	return true
}

// errorCodes returns the error codes of both servers, because different codes indicate different causes.
func errorCodes(want, have string) string {
	return fmt.Sprint(errorCode.FindString(want), errorCode.FindString(have))
}

var errorCode = regexp.MustCompile(`^error \d+`)
