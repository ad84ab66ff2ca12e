package parser

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand"
	"os"
	"regexp"
	"slices"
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

// TestSyntaxErrors compares syntax errors with a real server, after removing, replacing or inserting a token in each
// statement. The long tier tries every such mutation, and the other tiers try one for each statement.
func TestSyntaxErrors(t *testing.T) {
	j := newJudge(t)
	r := rand.New(rand.NewSource(int64(testenv.Seed(t))))
	unseen := maps.Clone(knownDifferences)
	for _, statement := range read(t, statementsFile) {
		texts := mutations(statement)
		if !testenv.Long() {
			texts = []string{texts[r.Intn(len(texts))]}
		}
		for _, s := range texts {
			want, got := j.refusal(s), refusal(s)
			if got == want || want == "unknown" {
				continue
			}
			names := matchingDifferences(s, got, want)
			if len(names) == 0 {
				t.Errorf("%s\n got %s\nwant %s", s, got, want)
			}
			for _, name := range names {
				delete(unseen, name)
			}
		}
	}
	if testenv.Long() && len(unseen) > 0 {
		t.Errorf("these known differences no longer occur: %q", slices.Sorted(maps.Keys(unseen)))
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
	"panda resolves the variables of a program after parsing":            regexp.MustCompile(`^CREATE .*\| ((1064|1323) .*| )\| 1327 `),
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
	"the position of an error after a subquery that lacks FROM":          regexp.MustCompile(`\( SELECT \w+ CROSS JOIN .*(\| 1064 [^|]*){2}$`),
	"the position of an error after DEFAULT TIMESTAMP":                   regexp.MustCompile(`DEFAULT +TIMESTAMP .*\| 1064 [^|]* near 'TIMESTAMP [^|]*\| 1064 `),
	"the position of an error after UNTIL as a label":                    regexp.MustCompile(`UNTIL +: .*\| 1064 [^|]* near ':[^|]*\| 1064 `),
	"the position of an error after FETCH NEXT without FROM":             regexp.MustCompile(`FETCH NEXT +INTO .*\| 1064 .*\| 1064 [^|]* near 'INTO `),
	"panda accepts a keyword as the name of a full-text parser":          regexp.MustCompile(`WITH +PARSER +[A-Z_]+ .*\| 1064 [^|]* near '[A-Z_]+ x?\)[^|]*$`),
	"panda accepts COLLATE BINARY without quotes":                        regexp.MustCompile(`COLLATE +BINARY.*\| (1253 [^|]*| )\| 1064 [^|]* near 'BINARY`),
	"MySQL 8 has fractional seconds":                                     regexp.MustCompile(`(DATETIME|TIMESTAMP) \(\d+\).*\| 1064 [^|]* near '\(\d+\)[^|]*$`),
	"MySQL 8 has a union in a parenthesized operand of UNION":            regexp.MustCompile(`UNION +\(SELECT 1 UNION .*\| 1064 .*\| 1064 [^|]* near 'UNION `),
	"MySQL 8 has RENAME KEY":                                             regexp.MustCompile(`RENAME +KEY .*\| 1064 .*\| 1064 [^|]* near 'KEY `),
	"MySQL 8 has IF NOT EXISTS for routines":                             regexp.MustCompile(`^CREATE PROCEDURE +IF .*\| 1064 .*\| 1064 [^|]* near 'IF `),
}

// matchingDifferences returns the names of the known differences that explain two different errors.
func matchingDifferences(text, got, want string) (names []string) {
	for name, pattern := range knownDifferences {
		if pattern.MatchString(text + " | " + got + " | " + want) {
			names = append(names, name)
		}
	}
	return names
}

// mutations returns every text that results from removing one token of a statement, replacing it with one of the
// statement's tokens, or inserting one of them before it. A statement of a single token is returned unchanged.
func mutations(text string) (texts []string) {
	p := newParser([]byte(text), &Options{})
	var tokens []lexer.Token
	for ; !p.Is(lexer.EOF) && !p.Is(lexer.Illegal); p.Next() {
		tokens = append(tokens, p.Tok)
	}
	if len(tokens) < 2 {
		return []string{text}
	}
	for _, a := range tokens {
		texts = append(texts, text[:a.From]+text[a.To:])
		for _, b := range tokens {
			head := text[:a.From] + " " + text[b.From:b.To] + " "
			texts = append(texts, head+text[a.To:], head+text[a.From:])
		}
	}
	slices.Sort(texts)
	return slices.Compact(texts)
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
