package recorder

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Definition is a statement that is logged as text in every format: DDL, and changes of accounts.
type Definition struct {
	Text                     []byte // in the client's character set, unless Charset says otherwise
	Charset                  uint16
	Schema                   string // the database that the statement is about, instead of the default one
	InvokerUser, InvokerHost string
	UsesZone                 bool
	UsesMicroseconds         bool
	IsComment                bool
	UsesTemporary            bool
	NewRules                 bool          // see binlog.FlagNewRules
	InsertID                 uint64        // the insert_id from which ALTER TABLE numbers rows, or 0
	Tree                     ast.Statement // may be nil
	generated                bool          // see SetGenerated
	Began                    time.Time
	Failure                  error // set if the statement failed after doing part of its work
}

// SetGenerated replaces the text with a table's definition in UTF-8, as SHOW CREATE TABLE prints it.
func (d *Definition) SetGenerated(text []byte) { d.Text, d.UsesZone, d.generated = text, true, true }

// adaptToGenerated removes the session settings that would make a generated definition fail or change its meaning.
func adaptToGenerated(q *binlog.Query) {
	charset := eval.CollationInfo(q.ClientCharset).Charset
	isUTF8 := strings.HasPrefix(charset, "utf8") && charset == eval.CollationInfo(q.ConnectionCollation).Charset
	if !isUTF8 && (!values.IsASCII(q.Text) || changesASCII(q.ClientCharset, q.Text) || changesASCII(q.ConnectionCollation, q.Text)) {
		q.ClientCharset, q.ConnectionCollation = utf8ID, utf8ID
	}
	q.SQLMode &^= uint64(eval.ModeNoBackslashEscapes | eval.ModeNoZeroDate | eval.ModeNoZeroInDate | eval.ModeTraditional)
}

// changesASCII reports whether the literals of an ASCII text may get other values in a session's character set. A binary
// literal is not converted to a column's ucs2, and a ucs2 literal is not converted to a binary column's bytes.
func changesASCII(id uint16, text []byte) bool {
	return id == collation.Binary || eval.CollationInfo(id).CharMin > 1 || collation.CharsetOf(id).MayChangeASCII(text)
}

// Admits reports whether a definition is to be logged.
func (r *Recorder) Admits(d *Definition) bool {
	if d.Schema != "" {
		return r.Enabled() && r.server.Filter.Admits(d.Schema)
	}
	return r.Enabled() && r.server.Filter.Admits(r.session.Schema)
}

// Event returns the event of a definition, preceded by the events of its context.
func (r *Recorder) Event(d *Definition) []byte {
	h, q := r.header(), r.query(d.Text)
	q.InvokerUser, q.InvokerHost = d.InvokerUser, d.InvokerHost
	q.BeginsGroup = !d.UsesTemporary || !r.unit.active && !r.host.InMultiStatementTransaction()
	if d.Charset != 0 {
		q.ClientCharset = d.Charset
	}
	if d.Schema != "" {
		q.Schema, q.SchemaCollation, h.Flags = d.Schema, 0, binlog.FlagSuppressUse
	}
	if d.UsesZone {
		q.TimeZone = r.variables.Text("time_zone")
	}
	if d.UsesMicroseconds {
		q.Microseconds = uint32(r.session.Now.Nanosecond() / 1000)
	}
	if d.UsesTemporary {
		h.Flags |= binlog.FlagThreadSpecific
	}
	if d.NewRules {
		h.Flags |= binlog.FlagNewRules
	}
	if d.Failure != nil {
		q.ErrorCode = uint16(r.host.ClientError(d.Failure).Code)
	}
	if !d.Began.IsZero() {
		q.ExecTime = uint32(time.Since(d.Began) / time.Second)
	}
	if d.generated {
		adaptToGenerated(&q)
	}
	if d.IsComment {
		return r.server.Log.AppendComment(nil, h, q)
	}
	return binlog.AppendQuery(r.definitionContext(d), h, &q)
}

// definitionContext returns the events for the settings and user variables that a definition depends on. Statements that
// recovery repeats, such as TRUNCATE and DROP, must have none.
func (r *Recorder) definitionContext(d *Definition) (events []byte) {
	create, _ := d.Tree.(*ast.CreateTable)
	alter, _ := d.Tree.(*ast.AlterTable)
	if alter != nil && slices.ContainsFunc(alter.Specs, func(c ast.AlterSpec) bool {
		return c.Kind == ast.ChangePartitions && c.Operation == ast.PartitionTruncate
	}) {
		return nil
	}
	if d.InsertID != 0 {
		events = binlog.AppendIntVar(nil, r.header(), binlog.InsertID, d.InsertID)
	}
	var s summary
	switch q := d.Tree.(type) {
	case *ast.Grant, *ast.CreateUser:
		if bytes.Contains(bytes.ToUpper(d.Text), []byte("IDENTIFIED")) {
			s.traits = usesPassword
		}
	case *ast.CreateView:
		s.addQuery(q.Query)
		s.traits &= usesWeek // a view stores only this setting
	case *ast.CreateTable, *ast.AlterTable:
		ast.Inspect(q, func(node any) bool {
			e, isExpr := node.(ast.Expr)
			if isExpr {
				s.addExprs(e)
			}
			return !isExpr
		})
		s.traits = s.traits&(usesWeek|usesDivision) | usesStopwords // for defaults, generated columns and checks
	case *ast.CreateEvent:
		s.addExprs(q.At, q.Every, q.Starts, q.Ends)
	}
	settings := r.unusualSettings(s.traits, create)
	if alter != nil {
		settings = r.appendExceededPacket(settings)
	}
	return r.appendUserVariables(appendSettings(events, r.header(), settings), s.variables)
}

// WriteDefinition logs a statement that has done its work. If the statement has an intent, its event is synced and
// committed with InnoDB, so that recovery knows whether the event is complete.
func (r *Recorder) WriteDefinition(d *Definition, hasIntent bool) error {
	err := r.write(r.annotated(&binlog.Group{Head: r.Event(d), WithEngine: hasIntent, Durable: hasIntent}, GroupDefinition))
	if err != nil {
		r.server.Log.ReportLostEvents(err)
	}
	return err
}

// WriteTemporaryDefinition logs CREATE or DROP TEMPORARY TABLE, which neither commits nor can be rolled back.
func (r *Recorder) WriteTemporaryDefinition(d *Definition, transactional bool) error {
	switch {
	case r.server.Replicated:
		return nil
	case r.unit.rows:
		r.unit.afterwards = append(r.unit.afterwards, r.Event(d))
		return nil
	case r.unit.active: // slaves repeat the calling statement
		return nil
	case !r.host.InMultiStatementTransaction():
		return r.WriteDefinition(d, false)
	}
	r.pending.definedTemporary = true
	s := r.textStream(transactional)
	if !transactional && r.LogsRowsOnly() {
		s = &r.statement
	}
	err := s.cache.Append(r.Event(d))
	if err != nil {
		r.lost = err
	} else if s == &r.transaction {
		r.pending.keep = s.cache.Len()
	}
	return r.End(r.cacheError(s, err))
}

// WriteCleanup logs a cleanup statement. If the statement is lost, slaves merely keep some unused temporary tables.
func (r *Recorder) WriteCleanup(d *Definition) { r.write(&binlog.Group{Head: r.Event(d)}) }

// Quote returns a string literal in the client's character set.
func (r *Recorder) Quote(text string) []byte { return r.appendQuoted(nil, r.toClient(text)) }
