package sql

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/dml"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/privilege"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// A trigger is a compiled trigger of a table.
type trigger struct {
	frm.Trigger
	name, timing, event string
	tree                *ast.CreateTrigger
	program             *programs.Program
	context             creationContext
}

// loadTriggers returns the triggers of a table. They are cached until the table's definition is read again.
func (s *Session) loadTriggers(source *planner.Source) ([]*trigger, error) {
	if known, ok := source.Triggers.Load().([]*trigger); ok {
		return known, nil
	}
	all := []*trigger{}
	if s.tempTables[tempKey(source.Schema, source.Name)] != source {
		stored, err := s.server.tables.Dir.Triggers(datadir.Name{Schema: source.Schema, Table: source.Name, Path: source.Table.Path})
		if err != nil {
			return nil, err
		}
		for _, t := range stored {
			made, err := s.compileTrigger(t, source)
			if err != nil {
				return nil, err
			}
			all = append(all, made)
		}
	}
	if !source.Triggers.CompareAndSwap(nil, all) { // another session has loaded the triggers concurrently
		return s.loadTriggers(source)
	}
	return all, nil
}

func (s *Session) compileTrigger(t frm.Trigger, source *planner.Source) (*trigger, error) {
	client, connection := collation.DefaultOf(t.ClientCharset), collation.ByName(t.ConnectionCollation)
	known := s.server.programSession(eval.Mode(t.SQLMode), client, connection)
	dialect := programs.ParserOptions(known.Mode, client)
	dialect.Personality, dialect.FoldNames = known.Personality, known.FoldNames
	statement, _, err := parser.Parse([]byte(t.Create), dialect)
	if err != nil {
		return nil, err
	}
	made := &trigger{Trigger: t, tree: statement.(*ast.CreateTrigger), context: creationContext{known.Mode, client, connection, collation.ByName(t.SchemaCollation), values.IsASCII([]byte(t.Create))}}
	if name := made.tree.Table; name.Name != source.Name && !(known.FoldNames && sameName(name.Name, source.Name)) { // the table was renamed
		at := made.tree.TableAt
		t.Create = t.Create[:at[0]] + programs.ToClient(frm.QuoteIdentifier(source.Name), client) + t.Create[at[1]:]
		made.Trigger = t
	}
	made.name, made.timing, made.event = made.tree.Name, made.tree.Time, made.tree.Event
	made.program, err = programs.CompileTrigger(made.tree, source.Table, &programs.Settings{Schema: source.Schema, Collation: collation.ByName(t.SchemaCollation), Session: known})
	return made, err
}

// A dmlHost adapts a Session for package dml.
type dmlHost struct{ session *Session }

func (s dmlHost) Warn(level string, e *errno.Error) { s.session.warn(level, e) }

// IsReferenced reports whether a foreign key refers to a table, even if foreign_key_checks is off.
func (s dmlHost) IsReferenced(source *planner.Source) bool {
	d, ok := source.Rows.(disk.Describer)
	if by, err := s.session.schemaChange().referencingKeys(source); len(by) > 0 || err != nil || !ok { // a temporary table has no foreign keys
		return ok
	}
	details, err := d.Details()
	return err != nil || slices.ContainsFunc(details.ForeignKeys, func(f disk.ForeignKey) bool { return f.Table == source.Name })
}

// FireTriggers runs a table's triggers for a row. A BEFORE trigger may change the row.
func (s dmlHost) FireTriggers(w *dml.Writer, when, event string, old, changed [][]byte) error {
	triggers, err := s.session.loadTriggers(w.Source)
	if err != nil {
		return err
	}
	for _, t := range triggers {
		if t.timing != when || t.event != event {
			continue
		}
		may := func(r *accounts.SecurityContext) error {
			return privilege.CheckTrigger(r, w.Source, t.program, func(a programs.Argument) bool { return s.session.server.isOutput(w.Source.Schema, a) })
		}
		err := s.session.runAsDefiner(t.Definer, may, func() error {
			return s.session.withSavepointLevel(w.Source.Schema, t.context, func() error {
				return s.session.withOwnConditions(true, func() error {
					return s.session.runSubStatement(func(h *programHost) error { return t.program.Fire(h, w.Source.Rows.Form(), old, changed) })
				})
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (s schemaChange) createTrigger(q *ast.CreateTrigger) error {
	schema := s.resolveSchema(q.Table.Schema)
	source, err := s.lockExclusive(schema, q.Table.Name)
	if err != nil {
		return err
	}
	switch {
	case source.View != nil:
		return errno.New(errno.WrongObject, source.Schema, source.Name, "BASE TABLE")
	case s.tempTables[tempKey(schema, q.Table.Name)] == source:
		return errno.New(errno.TrgOnViewOrTempTable, q.Table.Name)
	case s.resolveSchema(q.Schema) != schema:
		return errno.New(errno.TrgInWrongSchema)
	}
	there, err := s.loadTriggers(source)
	if err != nil {
		return err
	}
	var all []frm.Trigger
	for _, t := range there {
		if q.IfNotExists && sameName(t.name, q.Name) {
			return s.noteOrError(true, errno.New(errno.TrgExistsOnTable, q.Name, source.Schema, source.Name))
		}
		if t.timing == q.Time && t.event == q.Event && !s.server.Personality().OrdersTriggers() {
			return errno.New(errno.NotSupportedYet, "multiple triggers with the same action time and event for one table")
		}
		all = append(all, t.Trigger)
	}
	if err := s.locks.acquireForStatement("trigger names of "+schema, mdl.Exclusive); err != nil {
		return err
	}
	if found, _, err := s.findTrigger(schema, q.Name); err != nil || found != nil {
		if err == nil && q.IfNotExists {
			err = errno.New(errno.TrgExistsOnOtherTable, schema, q.Name)
		}
		return firstError(err, errno.New(errno.TrgAlreadyExists))
	}
	at, err := triggerPosition(there, q)
	if err != nil {
		return err
	}
	q = new(*q)
	charset := s.variables.Dialect().Client
	if q.TextFromTrigger = q.StoredText; s.server.Personality().HasDictionaryCatalog() { // a dump must load into a database of another name
		q.TextFromTrigger = programs.ToClient(fmt.Sprintf("TRIGGER %s %s %s ON %s FOR EACH ROW ", frm.QuoteIdentifier(q.Name), q.Time, q.Event, frm.QuoteIdentifier(source.Name)), charset) + q.BodyText
	}
	client, _ := collation.Lookup(charset)
	connection, _ := collation.Lookup(s.variables.Connection)
	id, err := s.server.schemaCollation(schema, s.serverCollation())
	if err != nil {
		return err
	}
	database, _ := collation.Lookup(id)
	definer := s.evalSession.Account
	if q.Definer != nil && !q.Definer.Current {
		definer = q.Definer.User + "@" + q.Definer.Host
	}
	stored := frm.Trigger{Create: programs.TriggerText(q, definer, s.variables.Mode, charset), SQLMode: uint64(s.variables.Mode), Definer: definer, ClientCharset: client.Charset,
		ConnectionCollation: connection.Name, SchemaCollation: database.Name}
	made, err := s.compileTrigger(stored, source)
	if err == nil {
		err = made.program.MissingColumn
	}
	if err != nil {
		return err
	}
	return s.setTriggers(source, slices.Insert(all, at, stored))
}

// isOutput reports whether a trigger in a database needs UPDATE for the column that it passes as an argument.
func (s *Server) isOutput(schema string, a programs.Argument) bool {
	r := s.routines.Get(cmp.Or(a.Call.Schema, schema), a.Call.Name, false)
	if r == nil || !s.Personality().HasRevisedPrivileges() {
		return false
	}
	p, err := r.Program(func() *eval.Session { return s.programSession(r.Mode, r.Client, r.Connection) })
	return err == nil && a.Index < len(p.Parameters) && p.Parameters[a.Index].Mode != "IN"
}

// triggerPosition returns the place of a new trigger among those of its table, which fire in their stored order.
func triggerPosition(there []*trigger, q *ast.CreateTrigger) (int, error) {
	at := slices.IndexFunc(there, func(t *trigger) bool { return t.timing == q.Time && t.event == q.Event && sameName(t.name, q.Neighbor) })
	switch {
	case q.Neighbor == "":
		return len(there), nil
	case at < 0:
		return 0, errno.New(errno.ReferencedTrgDoesNotExist, q.Neighbor)
	case q.Precedes:
		return at, nil
	}
	return at + 1, nil
}

func (s schemaChange) setTriggers(source *planner.Source, all []frm.Trigger) error {
	err := s.server.tables.Dir.SetTriggers(datadir.Name{Schema: source.Schema, Table: source.Name, Path: source.Table.Path}, all)
	s.server.tables.Evict(source.Schema, source.Name)
	step := definitionStep{Action: stepPutTriggers, Schema: source.Schema, Name: source.Name}
	if len(all) > 0 {
		step.File = frm.AppendTriggers(nil, all)
	}
	return s.noteStep(step, err)
}

// findTrigger searches all tables of a database for a trigger.
func (s *Session) findTrigger(schema, name string) (*trigger, *planner.Source, error) {
	if schema == "" && s.client.needsSchema() {
		return nil, nil, errno.New(errno.NoDbError)
	}
	names, err := s.server.tables.Names(schema)
	if err != nil {
		return nil, nil, err
	}
	for _, table := range names {
		source, err := s.server.tables.Open(schema, table)
		if err != nil && !errno.IsNoSuchTable(err) && s.server.mayHaveTrigger(schema, table, name) {
			return nil, nil, err
		}
		if err != nil || source.View != nil {
			continue
		}
		all, err := s.loadTriggers(source)
		if err != nil && !errors.Is(err, datadir.ErrTriggersMissing) {
			return nil, nil, err
		}
		for _, t := range all {
			if sameName(t.name, name) {
				return t, source, nil
			}
		}
	}
	return nil, nil, nil
}

// mayHaveTrigger searches the triggers of a table that cannot be opened.
func (s *Server) mayHaveTrigger(schema, table, name string) bool {
	stored, err := s.tables.Dir.Triggers(datadir.Name{Schema: schema, Table: table, Path: datadir.PathOf(schema, table)})
	return datadir.ReadFailure(err) != nil || slices.ContainsFunc(stored, func(t frm.Trigger) bool { return sameName(datadir.TriggerName(t), name) })
}

func (s schemaChange) dropTrigger(q *ast.DropTrigger) error {
	found, source, err := s.findTrigger(s.resolveSchema(q.Schema), q.Name)
	for locked := ""; found != nil && source.Name != locked; { // the trigger may move to another table during the lock wait
		locked = source.Name
		reveal := s.ignoreTemporary(source.Schema, locked)
		_, err = s.lockExclusive(source.Schema, locked)
		if reveal(); err != nil {
			return err
		}
		found, source, err = s.findTrigger(source.Schema, q.Name)
	}
	if err != nil {
		return err
	}
	if found == nil {
		return s.noteOrError(q.IfExists, errno.New(errno.TrgDoesNotExist))
	}
	if r := s.securityContext(); r != nil {
		if err := r.RequireTable(accounts.Trigger, source.Schema, source.Name); err != nil {
			return err
		}
	}
	all, err := s.loadTriggers(source)
	if err != nil {
		return err
	}
	var left []frm.Trigger
	for _, t := range all {
		if t != found {
			left = append(left, t.Trigger)
		}
	}
	return s.setTriggers(source, left)
}

// showCreateTrigger executes SHOW CREATE TRIGGER.
func (s showStatement) showCreateTrigger(q *ast.Show, out Output) error {
	t, source, err := s.findTrigger(s.resolveSchema(q.Schema), q.Name)
	if err != nil {
		return err
	}
	if t == nil {
		return errno.New(errno.TrgDoesNotExist)
	}
	if r := s.securityContext(); r != nil && r.RequireTable(accounts.Trigger, source.Schema, source.Name) != nil {
		return errno.New(errno.SpecificAccessDeniedError, accounts.Trigger.String())
	}
	columns := []Column{results.StringColumn("Trigger", 64), results.StringColumn("sql_mode", 256), results.StringColumn("SQL Original Statement", 1024),
		results.StringColumn("character_set_client", 32), results.StringColumn("collation_connection", 32), results.StringColumn("Database Collation", 32)}
	row := []values.Value{stringValue(t.name), stringValue(variables.FormatMode(eval.Mode(t.SQLMode))), s.definitionValue(programs.FromClient(t.Create, t.context.client), t.Create),
		s.charsetValue(t.ClientCharset), s.charsetValue(t.ConnectionCollation), s.charsetValue(t.SchemaCollation)}
	if s.server.Personality().HasDictionaryCatalog() { // the time is not stored
		created := results.StringColumn("Created", 22)
		created.Flags &^= results.ColumnNotNull
		columns, row = append(columns, created), append(row, values.Value{})
	}
	return s.sendRows(out, columns, row)
}

// Triggers returns the triggers of a table, if the session may see them.
func (s infoSchemaHost) Triggers(source *planner.Source) (all []infoschema.Trigger, err error) {
	if r := s.securityContext(); r != nil && r.RequireTable(accounts.Trigger, source.Schema, source.Name) != nil {
		return nil, nil
	}
	found, err := s.loadTriggers(source)
	for _, t := range found {
		all = append(all, infoschema.Trigger{
			Name: t.name, Event: t.event, Timing: t.timing, Body: programs.FromClient(t.tree.BodyText, t.context.client), Mode: variables.FormatMode(eval.Mode(t.SQLMode)),
			Definer: t.Definer, Client: t.ClientCharset, Connection: t.ConnectionCollation, Database: t.SchemaCollation, Created: time.Time{},
		})
	}
	return all, err
}
