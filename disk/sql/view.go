package sql

import (
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/deparse"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/functions"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

var (
	viewAlgorithms   = map[string]int{"TEMPTABLE": 1, "MERGE": 2}
	viewCheckOptions = map[string]int{"LOCAL": 1, "CASCADED": 2}
)

const (
	securityInvoker     = 0
	securityDefiner     = 1
	viewTimestampFormat = "2006-01-02 15:04:05"
)

// createView executes CREATE VIEW and ALTER VIEW. The view stores its query with all names fully qualified.
func (s schemaChange) createView(q *ast.CreateView) error {
	schema := s.resolveSchema(q.View.Schema)
	if schema == "" {
		return errno.New(errno.NoDbError)
	}
	if err := s.checkTableName(schema, q.View.Name); err != nil {
		return err
	}
	if err := s.lockViewName(schema, q.View.Name); err != nil {
		return err
	}
	old, err := s.server.tables.Open(schema, q.View.Name)
	if err != nil && !q.Alter { // a view whose text cannot be parsed still exists, and can be replaced
		if isView, _ := s.server.tables.IsView(schema, q.View.Name); isView {
			old, err = &planner.Source{View: &planner.View{}}, nil
		}
	}
	switch {
	case err == nil && old.View == nil && (q.Replace || q.Alter):
		return errno.New(errno.WrongObject, schema, q.View.Name, "VIEW")
	case err == nil && !q.Replace && !q.Alter:
		return errno.New(errno.TableExistsError, q.View.Name)
	case err != nil && (q.Alter || !errno.IsNoSuchTable(err)):
		return err
	}
	if err := s.server.tables.CheckNoOrphan(schema, q.View.Name, nil, nil); err != nil {
		return err
	}
	s.plans.openedTables = s.plans.openedTables[:0]
	q = ast.Clone(q) // planning modifies the AST, which a routine or a prepared statement reuses
	p := newCheckingPlanner(s.Session, nil)
	p.QualifyNames = true
	plan, err := p.PlanQuery(q.Query)
	if err != nil {
		return err
	}
	if err := s.checkViewTables(schema, q.View.Name); err != nil {
		return err
	}
	if len(q.Columns) > 0 && len(q.Columns) != len(plan.Columns) {
		return errno.New(errno.ViewWrongList)
	}
	p.NameViewColumns(q.Query, q.Columns)
	if slices.ContainsFunc(q.Query.FirstSelect().Items, func(i ast.SelectItem) bool { return i.HasAlias && i.Alias == "" }) {
		return errno.New(errno.WrongColumnName, "")
	}
	if err := ddl.CheckUniqueNames(deparse.ColumnNames(q.Query.FirstSelect().Items)); err != nil {
		return err
	}
	functions.ResolveOffsets(q.Query, p.Session)
	v := s.buildViewDefinition(q, p.ReadsJSON())
	if v.Check > 0 && !(v.Updatable && s.supportsCheckOption(q.Query.Selects[0].From)) {
		return errno.New(errno.ViewNonupdCheck, schema, q.View.Name)
	}
	if q.Alter && q.Security == "" {
		v.Security = old.View.Definition.Security
	}
	if q.Alter && v.Algorithm == 0 {
		v.Algorithm = old.View.Definition.Algorithm
		v.Updatable = (&planner.View{Query: q.Query, Definition: v}).Mergeable()
	}
	if q.Alter && q.Definer == nil {
		if v.Definer = old.View.Definition.Definer; s.checkDefiner(v.Definer) != nil {
			return s.checkDefiner(v.Definer)
		}
	}
	return s.putView(schema, q.View.Name, v)
}

// checkViewTables refuses the definition that has just been planned if it reads a temporary table or the view itself.
func (s schemaChange) checkViewTables(schema, name string) error {
	for _, t := range s.plans.openedTables {
		switch {
		case s.tempTables[tempKey(t.Schema, t.Name)] == t:
			return errno.New(errno.ViewSelectTmptable, t.Name)
		case t.Schema == schema && t.Name == name:
			return errno.New(errno.NoSuchTable, schema, name)
		}
	}
	return nil
}

// lockViewName locks the name of an existing or new view exclusively.
func (s schemaChange) lockViewName(schema, name string) error {
	if err := s.locks.lockSchema(schema, mdl.SharedRead); err != nil {
		return err
	}
	var err error
	lock := func() error { return s.locks.acquire(schema+"."+name, mdl.Exclusive) }
	if isView, _ := s.server.tables.IsView(schema, name); isView {
		err = s.withFence(schema, name, lock)
	} else { // the statement leaves a base table as it is
		err = lock()
	}
	if err != nil {
		return err
	}
	return s.noteExclusiveLock(schema, name)
}

// buildViewDefinition returns the contents of a view's .frm file.
func (s schemaChange) buildViewDefinition(q *ast.CreateView, readsJSON bool) *frm.View {
	client, _ := collation.Lookup(s.variables.Dialect().Client)
	connection, _ := collation.Lookup(s.variables.LiteralCollation())
	text := string(deparse.AppendQuery(nil, q.Query, &deparse.Options{
		Charset: connection.Charset, ReadsJSON: readsJSON, WeekMode: s.evalSession.Limits.DefaultWeek,
		Revised: s.evalSession.Personality.HasDictionaryCatalog(), RegexpAsCall: s.evalSession.Personality.HasICUPatterns(),
	}))
	v := &frm.View{
		Query: text, Body: text, Source: q.Text, Algorithm: viewAlgorithms[q.Algorithm], Check: viewCheckOptions[q.Check], Security: securityDefiner,
		Definer: currentAccount(s.Session), Made: time.Now().Format(viewTimestampFormat), Version: 1,
		ClientCharset: client.Charset, ConnectionCollation: connection.Name,
	}
	v.EncodeNames()
	if q.Security == "INVOKER" {
		v.Security = securityInvoker
	}
	if q.Definer != nil && !q.Definer.Current {
		v.Definer = frm.Account{User: q.Definer.User, Host: q.Definer.Host}
	}
	v.Updatable = (&planner.View{Query: q.Query, Definition: v}).Mergeable()
	return v
}

// supportsCheckOption reports whether a view may have WITH CHECK OPTION: its FROM has no outer join and nothing that
// is not updatable.
func (s schemaChange) supportsCheckOption(from ast.TableRef) bool {
	switch t := from.(type) {
	case *ast.Join:
		return !t.Outer && s.supportsCheckOption(t.Left) && s.supportsCheckOption(t.Right)
	case *ast.TableName:
		source, err := s.Find(s.resolveSchema(t.Schema), t.Name)
		return err == nil && !s.server.isVirtual(source.Schema) && (source.View == nil || source.View.Definition.Updatable)
	}
	return false
}

// dropViews executes DROP VIEW.
func (s schemaChange) dropViews(q *ast.DropView) error {
	if err := s.client.requireSchemas(s.schema, q.Views); err != nil {
		return err
	}
	if s.evalSession.Personality.DropsTablesTogether() {
		var views [][2]string
		err := s.eachDroppedView(q, func(schema, name string) error {
			if slices.Contains(views, [2]string{schema, name}) {
				return errno.New(errno.NonuniqTable, name)
			}
			views = append(views, [2]string{schema, name})
			view, err := s.findView(schema, name)
			if view == nil {
				return err
			}
			return s.checkOwner(view.View.Definition.Definer.User, view.View.Definition.Definer.Host)
		})
		for i := 0; i < len(views) && err == nil; i++ {
			err = s.dropView(views[i][0], views[i][1])
		}
		return err
	}
	return s.eachDroppedView(q, s.dropView)
}

// eachDroppedView locks the views of DROP VIEW and passes them to the callback. It then reports the names that are not views.
func (s schemaChange) eachDroppedView(q *ast.DropView, each func(schema, name string) error) error {
	missing := ""
	var notView error
	for _, n := range q.Views {
		schema := s.resolveSchema(n.Schema)
		if err := s.lockViewName(schema, n.Name); err != nil {
			return err
		}
		isView, err := s.server.tables.IsView(schema, n.Name)
		switch {
		case err == nil && !isView:
			notView = firstError(notView, errno.New(errno.WrongObject, schema, n.Name, "VIEW"))
			continue
		case err != nil && !errno.IsNoSuchTable(err):
			return err
		case err != nil && q.IfExists:
			s.warn("Note", errno.New(errno.BadTableError, schema+"."+n.Name))
			continue
		case err != nil:
			if missing != "" {
				missing += ","
			}
			missing += s.evalSession.Personality.ShownTable(schema, n.Name)
			continue
		}
		if err := each(schema, n.Name); err != nil {
			return err
		}
	}
	if notView == nil && missing != "" {
		return errno.New(errno.BadTableError, missing)
	}
	return notView
}

// renameView renames a view within its database.
func (s schemaChange) renameView(source *planner.Source, schema, name string, journal *datadir.RenameJournal) error {
	if schema != source.Schema {
		return errno.New(errno.ForbidSchemaChange, source.Schema, schema)
	}
	if err := s.lockViewName(schema, name); err != nil {
		return err
	}
	if _, err := s.server.tables.ResolveName(schema, name); err == nil || s.isTemporary(schema, name) {
		return errno.New(errno.TableExistsError, name)
	}
	if err := s.server.tables.CheckNoOrphan(schema, name, nil, nil); err != nil {
		return err
	}
	if err := journal.Add(schema, source.Name, schema, name); err != nil {
		return err
	}
	err := s.server.tables.RenameView(schema, source.Name, name)
	err = s.noteStep(definitionStep{Action: stepPutView, Schema: schema, Name: name, File: frm.AppendView(nil, source.View.Definition)}, err)
	return s.noteStep(definitionStep{Action: stepDropView, Schema: schema, Name: source.Name}, err)
}

// planView plans SELECT * from a view. It checks no privileges: a user who may see the view may see its columns.
func (s *Session) planView(source *planner.Source) (*planner.Query, error) {
	star := &ast.Select{Items: []ast.SelectItem{{Expr: &ast.Star{}}}, From: &ast.TableName{Schema: source.Schema, Name: source.Name}}
	p := newCheckingPlanner(s, nil)
	p.Privileges, p.Function = nil, s.resolveFunctionUnchecked
	return p.PlanQuery(&ast.Query{Selects: []*ast.Select{star}, All: []bool{false}})
}

// describeView returns a view's columns as a table definition. A column taken from a table keeps its default.
func (s *Session) describeView(source *planner.Source) (*disk.Table, error) {
	defer func(warn func(string, *errno.Error)) { s.evalSession.Warn = warn }(s.evalSession.Warn)
	s.evalSession.Warn = func(string, *errno.Error) {} // only a query on a broken view reports the cause
	plan, err := s.planView(source)
	if err != nil {
		return nil, err
	}
	d := ddl.NewBuilder(source.Schema, source.Name, &ddl.Defaults{Engine: "MEMORY", Collation: utf8ID, Warn: s.warn})
	for i := range plan.Columns {
		c := &plan.Columns[i]
		if c.Table != nil && c.Table.Source != nil && c.Table.Source.View == nil {
			if d.CopyColumn(c.Table.Table, c.Column, c.Name); c.Table.OuterJoined {
				d.Table.Columns[i].Flags |= disk.FlagNullable
			}
			continue
		}
		from, column, plain := plan.OriginColumn(i)
		made := plan.TempColumnDefinition(i)
		if call, ok := plan.Selects[0].Items[i].Expr.(eval.Declared); ok && plan.Union == nil { // a query would treat the function's ENUM as a string
			made = planner.ColumnForType(c.Name, call.DeclaredType())
			made.Flags |= disk.FlagNullable
		}
		path := ddl.ThroughAggregate
		if plain {
			path = ddl.Direct
		}
		if err := d.AddQueryColumn(made, i, from, column, path); err != nil {
			return nil, err
		}
	}
	return &d.Table, d.Finish()
}
