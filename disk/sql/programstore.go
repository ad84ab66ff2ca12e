package sql

import (
	"errors"
	"time"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/programs"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Routines and events are stored in tables of the mysql schema, as in MySQL.

// hasSystemTable reports whether a table of the mysql schema exists, even if it cannot be read.
func (s *Server) hasSystemTable(table string) bool {
	_, err := s.tables.Dir.Find(mysqlSchema, table)
	return !errors.Is(err, datadir.ErrNoTable) && !errors.Is(err, datadir.ErrNoTables)
}

func (s *Server) saveRoutine(r *programs.Routine) error {
	return s.writeSystemTable("proc", r.ReplaceSQL())
}

func (s *Server) deleteRoutine(r *programs.Routine) error {
	return s.writeSystemTable("proc", r.DeleteSQL())
}

func (s *Server) writeSystemTable(table, statement string) error {
	if !s.hasSystemTable(table) && !s.hasSystemTable("user") { // without a mysql schema, programs are only in memory
		return nil
	}
	err := s.RunInternal(statement)
	if err == nil {
		s.captureSystemWrite(statement)
		err = s.syncSystemTables()
	}
	return err
}

// loadCatalogs reads routines, events and plugins at startup. If a table lacks a column, a replica skips the table
// instead of failing, because all replicas have the same table, and only a running cluster can repair it.
func (s *Server) loadCatalogs() (err error) {
	dir, _ := s.tables.Dir.(*datadir.Dir)
	for _, load := range []func() error{s.loadRoutines, s.loadEvents, s.loadPlugins} {
		if failed := load(); dir == nil || !dir.IsReplica() || !lacksColumn(failed) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

func lacksColumn(err error) bool { return err != nil && toMySQLError(err).Code == errno.BadFieldError }

// loadRoutines reads mysql.proc, and forgets the routines whose rows are gone.
func (s *Server) loadRoutines() error {
	before := s.routines.List()
	err := s.loadRoutinesWhere("")
	for _, old := range before { // every routine that was just read is a new object
		if err == nil && s.routines.Get(old.Schema, old.Name, old.Function) == old && s.hasSystemTable("proc") {
			s.routines.Drop(old)
		}
	}
	return err
}

// loadEvents is loadRoutines for mysql.event.
func (s *Server) loadEvents() error {
	before := s.events.List()
	err := s.loadEventsWhere("", time.Now())
	for _, old := range before {
		if err == nil && s.events.Get(old.Schema, old.Name) == old && s.hasSystemTable("event") {
			s.events.Drop(old)
		}
	}
	return err
}

// loadRoutinesWhere reads the routines that a WHERE clause selects. The clause may be empty.
func (s *Server) loadRoutinesWhere(where string) error {
	return s.readSystemTable("proc", programs.SelectRoutines+where, func(row []values.Value) { s.routines.Put(programs.RoutineFromRow(row)) })
}

// loadEventsWhere is loadRoutinesWhere for events. It schedules them starting at the given time.
func (s *Server) loadEventsWhere(where string, since time.Time) error {
	return s.readSystemTable("event", programs.SelectEvents+where, func(row []values.Value) { s.events.Put(programs.EventFromRow(row), since) })
}

func (s *Server) reloadPrograms() error { return firstError(s.loadRoutines(), s.loadEvents()) }

// reloadEditedPrograms applies the session's direct changes to mysql.proc and mysql.event, such as those made by
// restoring a dump of all databases. Under LOCK TABLES the reload is deferred, because the locks would block the
// session that reads the tables. The client already has its reply by then, so an unreadable table only causes a
// warning, and the previous programs are kept.
func (s *Session) reloadEditedPrograms() {
	if !s.editedPrograms || s.locks.lockedTables != nil {
		return
	}
	s.editedPrograms = false
	if err := s.locks.withCatalogLock(programsLock, s.server.reloadPrograms); err != nil {
		s.warn("Warning", toMySQLError(err))
	}
}

func (s *Server) readSystemTable(table, query string, each func(row []values.Value)) error {
	if !s.hasSystemTable(table) {
		if dir, ok := s.tables.Dir.(*datadir.Dir); ok {
			return dir.CheckNotLost(mysqlSchema, table)
		}
		return nil
	}
	return s.withInternalSession(func(own *Session) error {
		q, _, err := parser.Parse([]byte(query), &parser.Options{Charset: utf8ID})
		if err != nil {
			return err
		}
		rows, err := own.materializeQuery(q.(*ast.SelectStatement).Query)
		if err != nil {
			return err
		}
		defer rows.Close()
		for {
			row, err := rows.Next()
			if row == nil {
				return err
			}
			kept := make([]values.Value, len(row))
			for i := range row {
				kept[i] = row[i].Clone()
			}
			each(kept)
		}
	})
}
