package applier

import (
	"slices"
	"strings"
	"unicode"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/privilege"
)

// A Filter holds the replicate-* options. Tables are written as database.table. The zero value passes everything.
type Filter struct {
	DoSchemas, IgnoreSchemas       []string
	DoTables, IgnoreTables         []string
	WildDoTables, WildIgnoreTables []string
	Rewrites                       [][2]string // from, to
	CaseSensitive                  bool        // applies to the table rules; the database rules always are
}

// rewrite applies replicate-rewrite-db.
func (f *Filter) rewrite(schema string) string {
	for _, r := range f.Rewrites {
		if r[0] == schema {
			return r[1]
		}
	}
	return schema
}

// passesSchema applies the database rules to a statement's default database, or to that of a row event's table.
func (f *Filter) passesSchema(schema string) bool {
	if len(f.DoSchemas) > 0 {
		return slices.Contains(f.DoSchemas, schema)
	}
	return !slices.Contains(f.IgnoreSchemas, schema)
}

// PassesRows reports whether the row events of a table are applied.
func (f *Filter) PassesRows(schema, table string) bool {
	return f.passesSchema(schema) && (!f.hasTableRules() || f.passesTables(schema, &ast.TableName{Name: table}))
}

func (f *Filter) hasTableRules() bool {
	return len(f.DoTables)+len(f.IgnoreTables)+len(f.WildDoTables)+len(f.WildIgnoreTables) > 0
}

// passesTables applies the table rules to the tables that an event changes. The first one that matches a rule decides.
func (f *Filter) passesTables(defaultSchema string, tables ...*ast.TableName) bool {
	for _, t := range tables {
		name := t.Schema + "." + t.Name
		if t.Schema == "" {
			name = defaultSchema + name
		}
		switch {
		case f.namesTable(f.DoTables, name):
			return true
		case f.namesTable(f.IgnoreTables, name):
			return false
		case f.matchesAny(f.WildDoTables, name):
			return true
		case f.matchesAny(f.WildIgnoreTables, name):
			return false
		}
	}
	return len(tables) == 0 || len(f.DoTables)+len(f.WildDoTables) == 0
}

// passesSchemaDDL filters CREATE, ALTER and DROP DATABASE. The patterns for whole databases apply to these statements.
func (f *Filter) passesSchemaDDL(schema string) bool {
	return f.passesSchema(schema) &&
		(f.matchesAny(f.WildDoTables, schema+".") || !f.matchesAny(f.WildIgnoreTables, schema+".") && len(f.WildDoTables) == 0)
}

// passesStatement applies the table rules to a statement.
func (f *Filter) passesStatement(statement ast.Statement, q *Statement) bool {
	if !f.hasTableRules() {
		return true
	}
	if drop, ok := statement.(*ast.DropTable); ok && drop.Temporary && drop.IfExists { // this statement is the cleanup of a closed connection
		return true
	}
	schema, tables := changedObjects(statement, q.UpdatedTables)
	if schema != "" {
		return f.passesSchemaDDL(schema) || q.Personality.ReplicatesListedDatabases() && slices.Contains(f.DoSchemas, schema)
	}
	return f.passesTables(q.Schema, tables...)
}

// changedObjects returns the database or the tables that a statement changes.
func changedObjects(statement ast.Statement, updated uint64) (schema string, tables []*ast.TableName) {
	accountTables := func(names ...string) (string, []*ast.TableName) {
		for _, name := range names {
			tables = append(tables, &ast.TableName{Schema: "mysql", Name: name})
		}
		return "", tables
	}
	switch q := statement.(type) {
	case *ast.Update:
		if updated == 0 {
			break
		}
		for i, t := range fromTables(nil, q.From) {
			if updated>>i&1 != 0 && t != nil {
				tables = append(tables, t)
			}
		}
		return "", tables
	case *ast.Delete:
		from := fromTables(nil, q.From)
		for _, t := range q.Tables {
			if i := slices.IndexFunc(from, func(f *ast.TableName) bool { return f != nil && t.Schema == "" && f.Alias == t.Name }); i >= 0 {
				t = from[i]
			}
			tables = append(tables, t)
		}
		return "", tables
	case *ast.Admin:
		return "", q.Tables
	case *ast.SetStatement: // only SET PASSWORD is logged
		return accountTables("user")
	case *ast.Grant:
		switch {
		case q.Kind.IsRoutine():
			return accountTables("user", "procs_priv")
		case q.Name != "":
			return accountTables("user", "tables_priv", "columns_priv")
		}
		return accountTables("user", "db")
	case *ast.CreateUser, *ast.DropUser, *ast.RenameUser:
		return accountTables("user", "db", "tables_priv", "columns_priv", "procs_priv", "proxies_priv")
	}
	return privilege.Targets(statement)
}

// fromTables appends the tables of a FROM clause in their written order, with nil for a derived table.
func fromTables(all []*ast.TableName, from ast.TableRef) []*ast.TableName {
	if join, ok := from.(*ast.Join); ok {
		if join.Swapped {
			return fromTables(fromTables(all, join.Right), join.Left)
		}
		return fromTables(fromTables(all, join.Left), join.Right)
	}
	t, _ := from.(*ast.TableName)
	return append(all, t)
}

func (f *Filter) namesTable(rules []string, name string) bool {
	return slices.ContainsFunc(rules, func(r string) bool { return r == name || !f.CaseSensitive && strings.EqualFold(r, name) })
}

func (f *Filter) matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(p string) bool { return f.isLike([]rune(p), []rune(name)) })
}

func (f *Filter) isSameLetter(a, b rune) bool {
	return a == b || !f.CaseSensitive && unicode.ToLower(a) == unicode.ToLower(b)
}

func (f *Filter) isLike(pattern, name []rune) bool {
	p, n, retryP, retryN := 0, 0, -1, 0
	for n < len(name) {
		if p < len(pattern) && pattern[p] == '%' {
			p++
			retryP, retryN = p, n
			continue
		}
		escaped := p+1 < len(pattern) && pattern[p] == '\\'
		if escaped {
			p++
		}
		switch {
		case p < len(pattern) && (pattern[p] == '_' && !escaped || f.isSameLetter(pattern[p], name[n])):
			p, n = p+1, n+1
		case retryP < 0:
			return false
		default:
			retryN++
			p, n = retryP, retryN
		}
	}
	return strings.Trim(string(pattern[p:]), "%") == ""
}
