package sql

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/mdl"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/results"
)

// A movedDefinition is one object of a moving database, in its stored form. The target stores it without validation.
type movedDefinition struct {
	Step    definitionStep     // of a database, table, view or trigger
	Program binlog.ObjectState // of a routine or event
	Row     string             // the statement that stores Program

	// The statement that creates the object, and its settings. Only the target's slaves need them.
	Text               []byte
	Mode               eval.Mode
	Client, Connection uint16
	Zone               string
}

// sendDefinitions creates the database in the target, unless the database has been dropped.
func (d *departure) sendDefinitions() error {
	s := d.session.session.server
	return d.statement("reading definitions", func() error {
		if exists, err := s.hasSchema(d.database); err != nil || !exists {
			return err
		}
		if orphans, err := d.replica.dir.Orphans(d.database); err != nil {
			return err
		} else if len(orphans) > 0 { // the copy would lack it, and DropOriginal may delete its rows
			return fmt.Errorf("the table %s has files, but no .frm file; put back that file, move spare copies away, or delete the data with DROP TABLE", orphans[0].Name)
		}
		id, err := s.schemaCollation(d.database, d.session.session.serverCollation())
		if err != nil {
			return err
		}
		info, _ := collation.Lookup(id)
		all := append([]movedDefinition{{Step: definitionStep{Action: stepPutSchema, Schema: d.database, Collation: id},
			Text: []byte("CREATE DATABASE " + frm.QuoteIdentifier(d.database) + " COLLATE " + info.Name)}}, s.programDefinitions(d.database)...)
		names, err := s.tables.Names(d.database)
		views := map[string]*planner.View{}
		for i := 0; i < len(names) && err == nil; i++ {
			err = d.withTable(names[i], func(source *planner.Source) (err error) {
				if source.View != nil {
					views[source.Name] = source.View
					return nil
				}
				all, err = d.appendTable(all, source)
				return err
			})
		}
		for _, name := range names {
			all = appendView(all, d.database, name, views)
		}
		for i := 0; i < len(all) && err == nil; i++ {
			_, err = d.send(&Delivery{Action: deliverDefinition, Definition: &all[i]})
		}
		return err
	})
}

func (s *Server) programDefinitions(database string) (all []movedDefinition) {
	for _, r := range s.routines.List() {
		if r.Schema == database {
			all = append(all, movedDefinition{Program: binlog.ObjectState{Kind: programs.KindOf(r.Function), Schema: database, Name: r.Name}, Row: r.ReplaceSQL(),
				Text: r.LoggedCreate(false, false), Mode: r.Mode, Client: r.Client, Connection: r.Connection})
		}
	}
	for _, e := range s.events.List() {
		if e.Schema == database {
			all = append(all, movedDefinition{Program: binlog.ObjectState{Kind: objectEvent, Schema: database, Name: e.Name}, Row: e.ReplaceSQL(),
				Text: []byte(e.CreateStatement()), Mode: e.Mode, Client: e.Client, Connection: e.Connection, Zone: e.Zone})
		}
	}
	return all
}

// appendTable appends the definitions of a table and its triggers, and adds the table to the list of tables whose rows
// must be copied.
func (d *departure) appendTable(all []movedDefinition, source *planner.Source) (_ []movedDefinition, err error) {
	t := source.Table
	if isMemoryTable(t) {
		d.memoryTables = append(d.memoryTables, source.Name)
	} else {
		d.tables = append(d.tables, source.Name)
	}
	details, err := detailsOf(source)
	if err != nil {
		return nil, err
	}
	step := definitionStep{Action: stepCreate, Schema: d.database, Name: source.Name, AutoIncrement: details.AutoIncrement, ForeignKeys: details.ForeignKeys}
	if c, ok := source.Rows.(disk.CompressibleTable); ok {
		step.MayCompress = c.IsCompressed()
	}
	if len(t.Partitions) > 0 {
		parts, err := partitions.FromTable(t)
		if err != nil {
			return nil, err
		}
		step.Partitions = parts.FileSuffixes()
	}
	if step.File, err = frm.Append(nil, t); err != nil {
		return nil, err
	}
	format := frm.Format{Personality: d.session.session.evalSession.Personality, Exact: true}
	all = append(all, movedDefinition{Step: step, Text: format.AppendCreate(nil, frm.InZone(t, time.UTC), details)})
	triggers, err := d.session.session.server.tables.Dir.Triggers(fileNameOf(source))
	for i, trigger := range triggers {
		step := definitionStep{Action: stepPutTriggers, Schema: d.database, Name: source.Name, File: frm.AppendTriggers(nil, triggers[:i+1])}
		all = append(all, movedDefinition{Step: step, Text: []byte(trigger.Create), Mode: eval.Mode(trigger.SQLMode),
			Client: collation.DefaultOf(trigger.ClientCharset), Connection: collation.ByName(trigger.ConnectionCollation)})
	}
	return all, err
}

// appendView appends the definition of a view after the definitions of the views that it reads. It removes each
// appended view from the map.
func appendView(all []movedDefinition, database, name string, views map[string]*planner.View) []movedDefinition {
	v := views[name]
	if v == nil {
		return all
	}
	delete(views, name)
	ast.Inspect(v.Query, func(node any) bool {
		if t, ok := node.(*ast.TableName); ok {
			all = appendView(all, database, t.Name, views)
		}
		return true
	})
	return append(all, movedDefinition{Step: definitionStep{Action: stepPutView, Schema: database, Name: name, File: frm.AppendView(nil, v.Definition)},
		Text: frm.AppendCreateView(nil, v.Definition, database, name)})
}

// define stores and logs a definition in the target.
func (r *replicator) define(database string, m *movedDefinition) error {
	v := r.session.variables
	defer func(before eval.Mode, zone *time.Location) {
		v.Mode, v.Zone, v.Client, v.Connection = before, zone, utf8ID, utf8ID
	}(v.Mode, v.Zone)
	zone := stringValue("+00:00")
	if m.Client != 0 {
		v.Mode, v.Client, v.Connection = m.Mode, m.Client, m.Connection
	}
	if m.Zone != "" {
		zone = stringValue(m.Zone)
	}
	v.Set("time_zone", ast.ScopeSession, &zone) // a zone that only the home shard knows falls back to UTC
	r.session.schema = database
	return r.session.runAsStatement(m.Text, func() error {
		l := r.session.binlog
		d := &loggedDDL{intent: binlog.Intent{Connection: r.session.client.ID, Remedy: remedyLog}}
		d.Text, d.UsesZone = m.Text, true
		switch m.Step.Action {
		case "":
			l.describeCatalog(d, programsLock, "", m.Program)
			d.InvokerUser, d.InvokerHost = "", ""
		case stepPutSchema:
			l.describeSchema(d, database, mdl.SharedNoWrite)
		case stepCreate:
			d.tables, d.intent.Remedy = true, remedyDrop
		default:
			d.tables = true
		}
		return l.runLogged(d, results.Discard{}, func(out Output) error { return r.session.sendOK(r.store(m), out) })
	})
}

func (r *replicator) store(m *movedDefinition) error {
	step := &m.Step
	switch step.Action {
	case "":
		return r.storeProgram(m)
	case stepPutSchema:
		return r.session.schemaChange().putSchema(step.Schema, step.Collation)
	}
	if err := r.session.acquireMDL(step.Schema, step.Name, step.Name, mdl.Exclusive); err != nil {
		return err
	}
	switch step.Action {
	case stepCreate:
		t, err := step.table()
		if err != nil {
			return err
		}
		return r.session.schemaChange().noteStep(*step, r.session.server.tables.Dir.Create(t, step.details()))
	case stepPutView:
		v, err := frm.ParseView(step.File)
		if err != nil {
			return err
		}
		return r.session.schemaChange().putView(step.Schema, step.Name, v)
	}
	source, err := r.session.server.tables.Open(step.Schema, step.Name)
	triggers, unreadable := frm.ParseTriggers(step.File)
	if err = errors.Join(err, unreadable); err != nil {
		return err
	}
	return r.session.schemaChange().setTriggers(source, triggers)
}

// storeProgram writes the row of a routine or an event, and loads it at once, as the followers do. If this leader is
// deposed, DROP DATABASE and the check for uncommitted work see only the loaded programs. holdsEvents keeps an event
// from running before the switch.
func (r *replicator) storeProgram(m *movedDefinition) error {
	s := r.session.server
	where := whereDatabase(m.Program.Schema) + fmt.Sprintf(" AND name = _utf8 x'%x'", m.Program.Name)
	if m.Program.Kind == objectEvent {
		if err := s.StoreEvent(m.Row); err != nil {
			return err
		}
		return s.loadEventsWhere(where, time.Now())
	}
	if err := s.writeSystemTable("proc", m.Row); err != nil {
		return err
	}
	return s.loadRoutinesWhere(where)
}

// eventRows returns the statements that store a database's events as they are now.
func (s *Server) eventRows(database string) (rows []string) {
	events := slices.DeleteFunc(s.events.List(), func(e *programs.EventDefinition) bool { return e.Schema != database })
	for _, e := range events {
		rows = append(rows, e.ReplaceSQL())
	}
	return rows
}
