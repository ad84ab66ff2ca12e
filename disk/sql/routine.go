package sql

import (
	"errors"
	"math"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/accounts"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/infoschema"
	"github.com/pandabeardb/panda/disk/sql/privilege"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/disk/sql/variables"
)

// findRoutine finds the procedure or function that a statement names.
func (s *Session) findRoutine(n ast.CallProcedure, function bool) (*programs.Routine, error) {
	schema := s.resolveSchema(n.Schema)
	if schema == "" {
		return nil, errno.New(errno.NoDbError)
	}
	if s.route != nil {
		if err := s.route.checkRoutine(schema); err != nil {
			return nil, err
		}
	}
	if r := s.server.routines.Get(schema, n.Name, function); r != nil {
		return r, nil
	}
	return nil, errno.New(errno.SpDoesNotExist, programs.KindOf(function), schema+"."+n.Name)
}

// compileRoutine returns a routine's program, which is compiled on first use.
func (s *Session) compileRoutine(r *programs.Routine) (*programs.Program, error) {
	return r.Program(func() *eval.Session { return s.server.programSession(r.Mode, r.Client, r.Connection) })
}

func (s schemaChange) createRoutine(q *ast.CreateRoutine) error {
	schema := s.resolveSchema(q.Schema)
	if schema == "" {
		return errno.New(errno.NoDbError)
	}
	if exists, err := s.server.hasSchema(schema); err != nil || !exists {
		return firstError(err, errno.New(errno.BadDbError, schema))
	}
	if s.server.routines.Get(schema, q.Name, q.Function) != nil {
		return s.noteOrError(q.IfNotExists, errno.New(errno.SpAlreadyExists, programs.KindOf(q.Function), q.Name))
	}
	made, err := s.defineRoutine(q)
	if err != nil {
		return err
	}
	if err := checkRoutineSize(made); err != nil {
		return err
	}
	if _, err := programs.Compile(q, &programs.Settings{Schema: schema, Collation: made.SchemaCollation, Session: &s.evalSession}); err != nil {
		return err
	}
	if q.Function && expressions.IsBuiltin(q.Name) {
		s.warn("Note", errno.New(errno.NativeFctNameCollision, q.Name))
	}
	if err := s.lockRoutineGrants(); err != nil {
		return err
	}
	if err := s.server.saveRoutine(made); err != nil {
		return err
	}
	s.server.routines.Put(made)
	if !s.grantsAutomatically() {
		return nil
	}
	return s.accountChange().changeGrantTables(func(a *accounts.Accounts, by *accounts.Grantor) ([]accounts.Change, error) {
		if r := s.client.replicator; r != nil {
			return r.grantToCreator(a, *by, made)
		}
		return a.GrantToCreator(by, made.Schema, made.Name, made.Function)
	})
}

// checkRoutineSize refuses parameters or a comment that mysql.proc would cut.
func checkRoutineSize(r *programs.Routine) error {
	if max(len(r.Parameters), len(r.Comment)) > math.MaxUint16 {
		return errno.New(errno.TooLongBody, r.Name)
	}
	return nil
}

// lockRoutineGrants locks the grant tables if creating or dropping a routine changes them.
func (s schemaChange) lockRoutineGrants() error {
	if !s.grantsAutomatically() {
		return nil
	}
	return s.locks.holdCatalogs(programsLock, accountsLock)
}

// lockProgramsOf locks the tables of the stored programs if a database has any.
func (s schemaChange) lockProgramsOf(schema string) error {
	if len(s.server.programsOf(schema)) == 0 {
		return nil
	}
	return s.locks.holdCatalogs(programsLock)
}

// withProgramsOf is changeCatalog for a callback that changes only the programs of one database, if it has any.
func (s schemaChange) withProgramsOf(schema string, change func() error) error {
	if err := s.locks.beginWrite(); err != nil {
		return err
	}
	return s.locks.withCatalogLock(programsLock, func() error {
		if err := s.lockProgramsOf(schema); err != nil {
			return err
		}
		return change()
	})
}

// defineRoutine returns the definition that CREATE stores. The routine's string types default to the collation of the
// routine's own database, which need not be the current one.
func (s schemaChange) defineRoutine(q *ast.CreateRoutine) (_ *programs.Routine, err error) {
	schema, attributes, returns := s.resolveSchema(q.Schema), s.newProgramAttributes(), ""
	if attributes.SchemaCollation, err = s.server.schemaCollation(schema, s.serverCollation()); err != nil {
		return nil, err
	}
	if q.Function {
		returns = ddl.FormatType(&q.Returns, &ddl.Defaults{Personality: s.evalSession.Personality, Engine: "MEMORY",
			Collation: attributes.SchemaCollation, ConvertString: s.evalSession.FromClientCharset, Warn: s.warn})
	}
	return programs.DefineRoutine(q, schema, returns, attributes), nil
}

func (s schemaChange) dropRoutine(q *ast.DropRoutine) error {
	schema := s.resolveSchema(q.Schema)
	if schema == "" && s.client.needsSchema() && !q.Function { // a function may be a loadable one, which has no database
		return errno.New(errno.NoDbError)
	}
	r := s.server.routines.Get(schema, q.Name, q.Function)
	if r == nil {
		return s.noteOrError(q.IfExists, errno.New(errno.SpDoesNotExist, programs.KindOf(q.Function), schema+"."+q.Name))
	}
	if err := s.checkOwner(programs.SplitDefiner(r.Definer)); err != nil {
		return err
	}
	if err := s.lockRoutineGrants(); err != nil {
		return err
	}
	if err := s.server.deleteRoutine(r); err != nil {
		return err
	}
	s.server.routines.Drop(r)
	if !s.grantsAutomatically() {
		return nil
	}
	return s.accountChange().changeGrantTables(func(a *accounts.Accounts, _ *accounts.Grantor) ([]accounts.Change, error) {
		return a.RevokeOnRoutine(r.Schema, r.Name, r.Function), nil
	})
}

// newProgramAttributes returns the definer and settings to store with a program that the session creates. The caller
// adds the collation of the program's database.
func (s schemaChange) newProgramAttributes() programs.Attributes {
	now := s.evalSession.Now.Local()
	return programs.Attributes{
		Definer: s.evalSession.Account, Mode: s.variables.Mode, Client: s.variables.Dialect().Client, Connection: s.variables.Connection,
		Created: now, Modified: now,
	}
}

// programsOf lists the events and routines of a database.
func (s *Server) programsOf(schema string) (all []binlog.ObjectState) {
	for _, e := range s.events.List() {
		if e.Schema == schema {
			all = append(all, binlog.ObjectState{Kind: objectEvent, Schema: schema, Name: e.Name})
		}
	}
	for _, r := range s.routines.List() {
		if r.Schema == schema {
			all = append(all, binlog.ObjectState{Kind: programs.KindOf(r.Function), Schema: schema, Name: r.Name})
		}
	}
	return all
}

// dropPrograms drops the listed programs of a database that is being dropped. It skips those that do not exist.
func (s schemaChange) dropPrograms(all []binlog.ObjectState) (err error) {
	for _, o := range all {
		if o.Kind == objectEvent {
			if d := s.server.events.Get(o.Schema, o.Name); d != nil {
				err = errors.Join(err, s.server.events.DropEvent(s.server, d))
			}
		} else if r := s.server.routines.Get(o.Schema, o.Name, o.Kind == programs.KindOf(true)); r != nil {
			if failed := s.server.deleteRoutine(r); failed != nil {
				return errors.Join(err, failed)
			}
			s.server.routines.Drop(r)
		}
	}
	if r := s.server.replica; r != nil && err == nil { // once the database is gone, repeating its DROP no longer removes them
		err = r.dir.SyncSystemTables()
	}
	return err
}

func (s schemaChange) alterRoutine(q *ast.AlterRoutine) error {
	r, err := s.findRoutine(ast.CallProcedure{Schema: q.Schema, Name: q.Name}, q.Function)
	if err != nil {
		return err
	}
	if err := s.checkOwner(programs.SplitDefiner(r.Definer)); err != nil {
		return err
	}
	changed := r.Altered(&q.Options, s.evalSession.Now.Local())
	if err := checkRoutineSize(changed); err != nil {
		return err
	}
	if err := s.server.saveRoutine(changed); err != nil {
		return err
	}
	s.server.routines.Put(changed)
	return nil
}

// showCreateRoutine executes SHOW CREATE PROCEDURE and SHOW CREATE FUNCTION.
func (s showStatement) showCreateRoutine(q *ast.Show, function bool, out Output) error {
	if s.resolveSchema(q.Schema) == "" {
		return errno.New(errno.NoDbError)
	}
	r, err := s.findRoutine(ast.CallProcedure{Schema: q.Schema, Name: q.Name}, function)
	if err != nil {
		return errno.New(errno.SpDoesNotExist, programs.KindOf(function), q.Name)
	}
	visible, whole := privilege.CanSeeRoutine(s.securityContext(), r)
	if !visible {
		return errno.New(errno.SpDoesNotExist, programs.KindOf(function), q.Name)
	}
	created := s.definitionValue(r.ShowCreate(), string(r.LoggedCreate(false, false)))
	if !whole {
		created = values.Value{}
	}
	client, connection, database := r.Collations()
	title := "Procedure"
	if function {
		title = "Function"
	}
	columns := []Column{results.StringColumn(title, 64), results.StringColumn("sql_mode", 256), results.StringColumn("Create "+title, 1024), results.StringColumn("character_set_client", 32),
		results.StringColumn("collation_connection", 32), results.StringColumn("Database Collation", 32)}
	return s.sendRows(out, columns, []values.Value{stringValue(r.Name), stringValue(variables.FormatMode(r.Mode)), created, s.charsetValue(client),
		s.charsetValue(connection), s.charsetValue(database)})
}

// Routines returns the routines that the session may see.
func (s infoSchemaHost) Routines() (all []infoschema.Routine) {
	for _, r := range s.server.routines.List() {
		visible, whole := privilege.CanSeeRoutine(s.securityContext(), r)
		if !visible {
			continue
		}
		client, connection, database := r.Collations()
		shown := infoschema.Routine{
			Schema: r.Schema, Name: r.Name, Kind: r.Kind(), Body: programs.FromClient(r.Body, r.Client), Comment: r.Comment, Definer: r.Definer,
			Deterministic: r.Options.Deterministic, Data: r.Options.Data, Security: r.Options.Security, Mode: variables.FormatMode(r.Mode),
			Client: client, Connection: connection, Database: database, Created: r.Created, Modified: r.Modified, BodyHidden: !whole,
		}
		if p, err := s.compileRoutine(r); err == nil {
			if p.Returns != nil {
				shown.Returns = p.Returns.Column()
			}
			for _, parameter := range p.Parameters {
				shown.Parameters = append(shown.Parameters, infoschema.Parameter{Mode: parameter.Mode, Column: parameter.Column()})
			}
		}
		all = append(all, shown)
	}
	return all
}

// HasFunction reports whether a stored function exists.
func (s *Session) HasFunction(schema, name string) bool {
	return s.server.routines.Get(schema, name, true) != nil
}
