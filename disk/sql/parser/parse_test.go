package parser

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

func parse(t *testing.T, text string, o *Options) ast.Statement {
	t.Helper()
	s, rest, err := Parse([]byte(text), o)
	if err != nil || len(rest) > 0 {
		t.Fatalf("%s: %q, %v", text, rest, err)
	}
	return s
}

// TestColumnNames compares result column names with those of a real server.
func TestColumnNames(t *testing.T) {
	for expr, want := range map[string]string{
		"1 + 1": "1 + 1", " ( 1 )": "1", "+1": "1", "- 1": "- 1", "null": "NULL", `\N`: "NULL", "true": "TRUE",
		"' abc'": "abc", "'a' 'b'": "a", `"a'b"`: "a'b", "_latin1'x'": "x", "date '2001-01-01'": "2001-01-01", "(('x'))": "x",
		"x'41'": "x'41'", "1.50": "1.50", "now( )": "now( )", "1/* c */+2 ": "1/* c */+2", "3+4/*c*/": "3+4",
		"/*!50000 5+5 */ +1": "5+5  +1", "n . a": "a", "(a)": "a", "`A`": "A", "@a:=1": "@a:=1", "count(*)": "count(*)",
	} {
		q := parse(t, "SELECT 0, /*x*/ "+expr+" FROM n", &Options{}).(*ast.SelectStatement).Query
		if got := q.Selects[0].Items[1].Text; strings.TrimSpace(strings.TrimPrefix(got, "/*x*/")) != want {
			t.Errorf("%s is named %q, want %q", expr, got, want)
		}
	}
}

func TestSettings(t *testing.T) {
	expr := func(text string, o Options) ast.Expr {
		e, err := ParseExpr([]byte(text), &o)
		if err != nil {
			t.Errorf("%s: %v", text, err)
		}
		return e
	}
	same := func(what string, a, b ast.Expr) {
		if !reflect.DeepEqual(a, b) {
			t.Errorf("%s: %#v is not %#v", what, a, b)
		}
	}
	same("ANSI_QUOTES", expr(`"a"`, Options{AnsiQuotes: true}), &ast.Column{Name: "a"})
	same("PIPES_AS_CONCAT", expr("a||b", Options{PipesAsConcat: true}), expr("concat(a,b)", Options{}))
	same("NO_BACKSLASH_ESCAPES", expr(`'a\'`, Options{NoBackslashEscapes: true}), &ast.Literal{Kind: ast.LiteralString, Text: []byte(`a\`)})
	same("HIGH_NOT_PRECEDENCE", expr("not a = b", Options{HighNotPrecedence: true}), expr("(not a) = b", Options{}))
	same("IGNORE_SPACE", expr("count (*)", Options{IgnoreSpace: true}), expr("count(*)", Options{}))
	gbk := &ast.Literal{Kind: ast.LiteralString, Text: []byte("\xbf\x5c")}
	same("a character that ends with a backslash", expr("'\xbf\x5c'", Options{Charset: 28}), gbk)
	same("a name in latin1", expr("\xe9t\xe9", Options{Charset: 8}), &ast.Column{Name: "été"})
}

func TestRemainingText(t *testing.T) {
	_, rest, err := Parse([]byte("SELECT 1; \n SELECT 2;"), &Options{})
	if string(rest) != "SELECT 2" || err != nil {
		t.Errorf("the rest is %q, %v", rest, err)
	}
	var e *errno.Error
	if _, _, err := Parse([]byte(" ; "), &Options{}); !errors.As(err, &e) || e.Code != errno.EmptyQuery {
		t.Errorf("an empty statement: %v", err)
	}
	if s, _, err := Parse([]byte("/* nothing */"), &Options{}); s == nil || err != nil {
		t.Errorf("a comment alone: %v", err)
	}
	if _, _, err := Parse([]byte("SELECT ?"), &Options{NoPlaceholders: true}); err == nil {
		t.Error("a placeholder was accepted where none is allowed")
	}
}

func TestParameters(t *testing.T) {
	s := parse(t, "INSERT INTO t VALUES (?, 1 + ?) ON DUPLICATE KEY UPDATE a = ?", &Options{})
	if n := CountParameters(s); n != 3 {
		t.Errorf("%d parameters, want 3", n)
	}
	if p := s.(*ast.Insert).Update[0].Value.(*ast.Parameter); p.Index != 2 {
		t.Errorf("the last parameter has the number %d", p.Index)
	}
}

func TestDepth(t *testing.T) {
	for _, open := range []string{"(", "-", "NOT ", "f(", "(SELECT ", "CASE WHEN ", "INTERVAL(", "a IN (", "a BETWEEN 1 AND "} {
		if _, _, err := Parse([]byte("SELECT "+strings.Repeat(open, 100_000)), &Options{}); err == nil {
			t.Errorf("deeply nested %s… was accepted", open)
		}
	}
	if _, _, err := Parse([]byte("SELECT * FROM "+strings.Repeat("(", 100_000)), &Options{}); err == nil {
		t.Error("(… was accepted after FROM")
	}
	if _, _, err := Parse([]byte(strings.Repeat("IF a THEN ", 100_000)), &Options{Program: true}); err == nil {
		t.Error("deeply nested IF … was accepted")
	}
}
