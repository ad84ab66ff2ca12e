package programs

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A Routine is a procedure or function as stored in mysql.proc.
type Routine struct {
	Attributes
	Schema, Name     string
	Function         bool
	Returns, Comment string
	Parameters, Body string // in the creator's character set
	Options          ast.RoutineOptions

	compiling sync.Mutex
	program   atomic.Pointer[Program]
}

// DefineRoutine builds the Routine for CREATE PROCEDURE or CREATE FUNCTION. The parameter `returns` is a function's
// return type in SQL.
func DefineRoutine(q *ast.CreateRoutine, schema, returns string, c Attributes) *Routine {
	if q.Definer != nil && !q.Definer.Current {
		c.Definer = q.Definer.User + "@" + q.Definer.Host
	}
	if returnCharset(returns) == "binary" { // the members of an ENUM or SET still have the client's bytes
		returns = FromClient(returns, c.Client)
	}
	return &Routine{Attributes: c, Schema: schema, Name: q.Name, Function: q.Function, Parameters: q.Params, Returns: returns, Body: q.Text,
		Comment: string(q.Options.Comment), Options: q.Options}
}

// Altered returns a copy with ALTER PROCEDURE or ALTER FUNCTION applied. Characteristics that the statement omits
// are unchanged.
func (r *Routine) Altered(o *ast.RoutineOptions, now time.Time) *Routine {
	made := &Routine{Attributes: r.Attributes, Schema: r.Schema, Name: r.Name, Function: r.Function, Parameters: r.Parameters, Returns: r.Returns,
		Body: r.Body, Comment: r.Comment, Options: r.Options}
	made.Modified = now
	if o.HasComment {
		made.Comment = string(o.Comment)
	}
	if o.Data != "" {
		made.Options.Data = o.Data
	}
	if o.Security != "" {
		made.Options.Security = o.Security
	}
	return made
}

// Kind returns PROCEDURE or FUNCTION.
func (r *Routine) Kind() string { return KindOf(r.Function) }

// KindOf returns FUNCTION if `function` is set, and PROCEDURE otherwise.
func KindOf(function bool) string {
	if function {
		return "FUNCTION"
	}
	return "PROCEDURE"
}

// ShowCreate returns the statement that recreates the routine, in UTF-8.
func (r *Routine) ShowCreate() string {
	before, after := r.header("DEFINER="+r.formatDefiner()+" ", r.quoteName(r.Name))
	return before + FromClient(r.Parameters, r.Client) + after + FromClient(r.Body, r.Client)
}

// LoggedCreate returns the statement for the binary log, in the creator's character set.
func (r *Routine) LoggedCreate(qualified, ifNotExists bool) []byte {
	name := r.quoteName(r.Name)
	if qualified {
		name = r.quoteName(r.Schema) + "." + name
	}
	if ifNotExists {
		name = "IF NOT EXISTS " + name
	}
	return r.createStatement("DEFINER="+r.formatDefiner()+" ", name)
}

// createStatement returns the CREATE statement in the creator's character set.
func (r *Routine) createStatement(definer, name string) []byte {
	before, after := r.header(definer, name)
	return []byte(ToClient(before, r.Client) + r.Parameters + ToClient(after, r.Client) + r.Body)
}

// header returns the text before the parameters and the text between them and the body, in UTF-8.
func (r *Routine) header(definer, name string) (before, after string) {
	b := []byte(")")
	if r.Function {
		b = append(b, " RETURNS "+r.Returns...)
	}
	b = append(b, '\n')
	if r.Options.Data != "" && r.Options.Data != "CONTAINS SQL" {
		b = append(b, "    "+r.Options.Data+"\n"...)
	}
	if r.Options.Deterministic {
		b = append(b, "    DETERMINISTIC\n"...)
	}
	if r.Options.Security == "INVOKER" {
		b = append(b, "    SQL SECURITY INVOKER\n"...)
	}
	if r.Comment != "" {
		b = append(b, "    COMMENT "+r.quoteComment(r.Comment)+"\n"...)
	}
	return "CREATE " + definer + r.Kind() + " " + name + "(", string(b)
}

// Program returns the compiled routine, compiling it on first use. An error is not cached, because it may be a
// temporary lack of memory.
func (r *Routine) Program(s func() *eval.Session) (*Program, error) {
	if p := r.program.Load(); p != nil {
		return p, nil
	}
	r.compiling.Lock()
	defer r.compiling.Unlock()
	if p := r.program.Load(); p != nil {
		return p, nil
	}
	o, session := r.parserOptions(), s()
	settings := &Settings{Schema: r.Schema, Collation: r.SchemaCollation, Session: session}
	o.Personality, o.FoldNames, o.Sources = session.Personality, session.FoldNames, &settings.Sources
	text := r.createStatement("", r.quoteName(r.Name))
	statement, _, err := parser.Parse(text, o)
	if err != nil {
		return nil, err
	}
	p, err := Compile(statement.(*ast.CreateRoutine), settings)
	if err != nil {
		return nil, err
	}
	p.IsASCII = values.IsASCII(text)
	r.program.Store(p)
	return p, nil
}

// storedMode formats a mode for mysql.proc and mysql.event, whose sql_mode column spells one SET member differently.
func storedMode(m eval.Mode) string {
	return strings.Replace(variables.FormatMode(m), "ALLOW_INVALID_DATES", "INVALID_DATES", 1)
}

// SelectRoutines is the query whose rows RoutineFromRow accepts.
const SelectRoutines = "SELECT db,name,type,sql_data_access,is_deterministic,security_type,param_list,returns,body,definer,created,modified," +
	"sql_mode+0,comment,character_set_client,collation_connection,db_collation,body_utf8 FROM mysql.proc"

// RoutineFromRow builds a Routine from a row of mysql.proc.
func RoutineFromRow(row []values.Value) *Routine {
	t := func(i int) string { return string(row[i].Text(nil)) }
	when := func(i int) time.Time {
		at, _ := time.ParseInLocation(time.DateTime, t(i), time.Local)
		return at
	}
	returns := t(7)
	if isStoredInClientCharset(returns) {
		returns = FromClient(returns, collation.DefaultOf(t(14)))
	}
	return &Routine{
		Attributes: Attributes{Definer: t(9), Mode: eval.Mode(row[12].Uint()), Client: collation.DefaultOf(t(14)), Connection: collation.ByName(t(15)),
			SchemaCollation: collation.ByName(t(16)), Created: when(10), Modified: when(11)},
		Schema: t(0), Name: t(1), Function: t(2) == "FUNCTION", Parameters: t(6), Returns: returns, Body: storedBody(t(8), t(17), t(14)), Comment: t(13),
		Options: ast.RoutineOptions{Data: strings.ReplaceAll(t(3), "_", " "), Deterministic: t(4) == "YES", Security: t(5)},
	}
}

// isStoredInClientCharset reports whether mysql.proc has the ENUM or SET members of a return type in the creator's
// character set instead of UTF-8. Releases 0.3.0 and 1.0.0-rc1 store and read the members of these types that way.
func isStoredInClientCharset(returns string) bool {
	charset := returnCharset(returns)
	return charset == "binary" || strings.HasPrefix(charset, "utf8")
}

// returnCharset returns the name of a return type's character set, or "" if the type has none.
func returnCharset(returns string) string {
	_, rest, _ := strings.Cut(returns[strings.LastIndexByte(returns, ')')+1:], " CHARSET ")
	name, _, _ := strings.Cut(rest, " ")
	return name
}

// storedBody returns the body of a stored routine or event in its creator's character set. The column body_utf8 is not
// valid SQL, because MySQL removes escapes and introducers from its literals.
func storedBody(body, bodyUTF8, clientCharset string) string {
	if body == bodyUTF8 { // earlier releases stored UTF-8 in both columns; MySQL does not convert comments
		client := collation.DefaultOf(clientCharset)
		if converted := ToClient(body, client); FromClient(converted, client) == body {
			return converted
		}
	}
	return body
}

// ReplaceSQL returns the statement that stores the routine in mysql.proc.
func (r *Routine) ReplaceSQL() string {
	client, connection, schemas := r.Collations()
	deterministic, security, data := "NO", "DEFINER", "CONTAINS_SQL"
	if r.Options.Deterministic {
		deterministic = "YES"
	}
	if r.Options.Security != "" {
		security = r.Options.Security
	}
	if r.Options.Data != "" {
		data = strings.ReplaceAll(r.Options.Data, " ", "_")
	}
	returns := r.Returns
	if isStoredInClientCharset(returns) {
		returns = ToClient(returns, r.Client)
	}
	cells := []string{r.Schema, r.Name, r.Kind(), r.Name, "SQL", data, deterministic, security, r.Parameters, returns, r.Body, r.Definer,
		r.Created.Format(time.DateTime), r.Modified.Format(time.DateTime), storedMode(r.Mode), r.Comment, client, connection, schemas, FromClient(r.Body, r.Client)}
	for i := range cells {
		cells[i] = quoteString(cells[i])
	}
	return "REPLACE INTO mysql.proc VALUES (" + strings.Join(cells, ",") + ")"
}

// DeleteSQL returns the statement that removes the routine from mysql.proc.
func (r *Routine) DeleteSQL() string {
	return fmt.Sprintf("DELETE FROM mysql.proc WHERE db=%s AND name=%s AND type='%s'", quoteString(r.Schema), quoteString(r.Name), r.Kind())
}

// quoteString returns a string literal for a statement that this package generates.
func quoteString(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(text) + "'"
}
