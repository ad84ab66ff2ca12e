package parser

import (
	"errors"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
	"github.com/pandabeardb/panda/internal/testenv"
	"github.com/pandabeardb/panda/wire/compat/mysqld"
)

var rewrite = flag.Bool("rewrite", false, "regenerate testdata from a real server")

// A judge asks a real server to parse a statement without running it.
type judge struct {
	*mysqld.Server
	t *testing.T
}

func newJudge(t *testing.T) *judge {
	j := &judge{mysqld.Start(t, mysqld.NewDir(t)), t}
	j.Must("CREATE DATABASE d; USE d; SET NAMES utf8")
	return j
}

// refusal returns the server's parse error for a text, or "" if the server accepts it. It returns "unknown" for any
// other error, which may have occurred before parsing was complete.
func (j *judge) refusal(text string) string {
	err := j.Each(fmt.Sprintf("SET @q = _utf8 0x%x; PREPARE s FROM @q", text), nil)
	var e *mysqld.Error
	if err != nil && !errors.As(err, &e) {
		j.t.Fatalf("%v: %q\n%s", err, text, j.Log())
	}
	switch {
	case e == nil:
		return ""
	case !whileParsing[errno.Code(e.Code)]:
		return "unknown"
	}
	return fmt.Sprint(e.Code, " ", e.Text)
}

// whileParsing lists the errors that this package also detects. Other errors depend on existing tables, variables or
// functions.
var whileParsing = map[errno.Code]bool{
	errno.ParseError: true, errno.WrongUsage: true, errno.DupArgument: true, errno.CantUseOptionHere: true,
	errno.UnknownCharacterSet: true, errno.UnknownCollation: true, errno.CollationCharsetMismatch: true,
	errno.ConflictingDeclarations: true, errno.KeyPart0: true, errno.SpBadstatement: true, errno.SpVarcondAfterCurshndlr: true,
	errno.SpCursorAfterHandler: true, errno.SpBadCursorSelect: true, errno.SpBadSqlstate: true, errno.SpLabelMismatch: true,
	errno.DupSignalSet: true, errno.ViewSelectClause: true, errno.ViewSelectDerived: true, errno.ViewSelectVariable: true,
	errno.PartitionsMustBeDefinedError: true, errno.PartitionRequiresValuesError: true, errno.PartitionWrongValuesError: true,
	errno.NoPartsError: true, errno.DerivedMustHaveAlias: true, errno.IllegalGrantForTable: true, errno.IllegalValueForType: true,
	errno.WrongStringLength: true, errno.SpUndeclaredVar: true, errno.NotSupportedYet: true, errno.NonUpdatableTable: true,
}

func refusal(text string) string {
	_, _, err := Parse([]byte(text), &Options{SingleStatement: true})
	var e *errno.Error
	if errors.As(err, &e) {
		return fmt.Sprint(e.Code, " ", e.Text)
	}
	return ""
}

const statementsFile, refusalsFile = "testdata/statements.sql", "testdata/refusals.txt"

func read(t testing.TB, name string) []string {
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}

// TestStatements parses statements of all kinds. refusals.txt holds the response of 5.5.9 to each, one per line.
func TestStatements(t *testing.T) {
	statements := read(t, statementsFile)
	if *rewrite {
		j := newJudge(t)
		var refusals []string
		for _, s := range statements {
			refusals = append(refusals, strings.TrimPrefix(j.refusal(s), "unknown"))
		}
		if err := os.WriteFile(refusalsFile, []byte(strings.Join(refusals, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for i, want := range read(t, refusalsFile) {
		if got := refusal(statements[i]); got != want {
			t.Errorf("%s\n got %s\nwant %s", statements[i], got, want)
		}
	}
}

// TestSyntaxErrors compares syntax errors with a real server, after removing or inserting a word in each statement.
func TestSyntaxErrors(t *testing.T) {
	j := newJudge(t)
	seed, rounds := testenv.Seed(t), testenv.Scale(1, 20)
	r := rand.New(rand.NewSource(int64(seed)))
	statements := read(t, statementsFile)
	for range rounds {
		for _, s := range statements {
			s = mutate(r, s)
			if want, got := j.refusal(s), refusal(s); got != want && want != "unknown" && !isKnownDifference(s, got, want) {
				t.Errorf("%s\n got %s\nwant %s", s, got, want)
			}
		}
	}
}

// knownDifferences lists the malformed statements that the two parsers report differently. A pattern is matched against
// the statement, panda's error and MySQL's error, joined by " | ".
var knownDifferences = map[string]*regexp.Regexp{
	"panda checks partitioning functions and column lists after parsing": regexp.MustCompile(`\| 1064 (Constant, random|Inconsistency in usage)[^|]*$`),
	"the position of a wrong number of subpartitions":                    regexp.MustCompile(`(\| 1064 Wrong number of subpartitions[^|]*){2}$`),
	"the position of a wrong type of subpartitions":                      regexp.MustCompile(`SUBPARTITION BY +RANGE .*(\| 1064 [^|]*){2}$`),
	"the position of a function call in a column list":                   regexp.MustCompile(`^INSERT t \(a, t\.b \( .*(\| 1064 [^|]*){2}$`),
	"the position of an error in a parenthesized table or query":         regexp.MustCompile(`^SELECT a FROM +\(.*(UNION|ORDER BY).*(\| 1064 [^|]*){2}$`),
	"the position of an error in a variable with two scopes":             regexp.MustCompile(`@@global\. global .*(\| 1064 [^|]*){2}$`),
	"panda resolves the variables of a program after parsing":            regexp.MustCompile(`^CREATE .*\| (1064|1323) .*\| 1327 `),
	"a misplaced or repeated clause is followed by a syntax error":       regexp.MustCompile(`\| (1221 Incorrect usage of UPDATE|1225) .*\| 1064 `),
	"TABLE is a query of MySQL 8":                                        regexp.MustCompile(`^( *|[ (]+|CREATE .*)TABLE .*\| 1064 [^|]* near 'TABLE [^|]*$`),
	"MySQL 8 has an alias in DELETE":                                     regexp.MustCompile(`^DELETE [A-Z_ ]*FROM +\w+ +[a-z]\w*[^|]*\|  \| 1064 `),
	"MySQL 8 has functional key parts":                                   regexp.MustCompile(`(KEY|INDEX)[^|]*[(,] *\([^|]*\|[^|]*\| 1064 [^|]* near '\(`),
	"MySQL 8 has generated columns":                                      regexp.MustCompile(`^(CREATE|ALTER) TABLE .*\| 1064 .*\| 1064 [^|]* near 'AS `),
	"MySQL 8 has ALTER USER and ALTER CHECK":                             regexp.MustCompile(`ALTER +(USER|CHECK) .*\| 1064 .*\| 1064 [^|]* near '(USER|CHECK) `),
	"MySQL 8 has nested query expressions":                               regexp.MustCompile(`\( *\( *SELECT.*\| 1064 [^|]* near '(UNION|LIMIT) [^|]*$`),
	"MySQL 8 has default expressions":                                    regexp.MustCompile(`DEFAULT +\(.*\| 1064 .*\| 1064 [^|]* near '\(`),
	"MySQL 8 has WHERE without FROM":                                     regexp.MustCompile(`^SELECT \S+ +WHERE .*\| 1064 [^|]* near 'WHERE [^|]*$`),
	"MySQL accepts a comma at the start of IGNORE_SERVER_IDS":            regexp.MustCompile(`IGNORE_SERVER_IDS=\( *,[^|]*\| 1064 `),
}

func isKnownDifference(text, got, want string) bool {
	for _, pattern := range knownDifferences {
		if pattern.MatchString(text + " | " + got + " | " + want) {
			return true
		}
	}
	return false
}

func mutate(r *rand.Rand, text string) string {
	p := newParser([]byte(text), &Options{})
	var tokens []lexer.Token
	for ; !p.Is(lexer.EOF) && !p.Is(lexer.Illegal); p.Next() {
		tokens = append(tokens, p.Tok)
	}
	if len(tokens) < 2 {
		return text
	}
	a, b := tokens[r.Intn(len(tokens))], tokens[r.Intn(len(tokens))]
	other := " " + text[b.From:b.To] + " "
	switch r.Intn(3) {
	case 0:
		other = ""
	case 1:
		other += text[a.From:a.To]
	}
	return text[:a.From] + other + text[a.To:]
}

// TestWords checks, against a real server, where each keyword may be used as a name.
func TestWords(t *testing.T) {
	j := newJudge(t)
	source, err := os.ReadFile("lexer/words_gen.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range regexp.MustCompile(`\{"(\w+)"`).FindAllSubmatch(source, -1) {
		for _, form := range []string{"SELECT 1 AS %s", "SELECT %s FROM t", "SELECT a FROM t %s", "CREATE PROCEDURE p() %s: BEGIN END"} {
			s := fmt.Sprintf(form, name[1])
			if want, got := j.refusal(s), refusal(s); got != want && want != "unknown" {
				t.Errorf("%s\n got %s\nwant %s", s, got, want)
			}
		}
	}
}
