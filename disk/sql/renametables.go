package sql

import (
	"fmt"
	"syscall"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// renameTables executes RENAME TABLE: it renames all the tables or none, even if it is interrupted by a crash.
func (s schemaChange) renameTables(q *ast.RenameTable) error {
	var journal *datadir.RenameJournal
	isLogged := s.binlog != nil && s.binlog.ddl != nil
	if dir := s.server.journalingDir(); dir != nil && len(q.Pairs) > 1 {
		var err error
		if journal, err = dir.NewRenameJournal(isLogged); err != nil {
			return err
		}
	}
	if isLogged = isLogged && journal != nil; isLogged {
		s.binlog.ddl.journal, s.binlog.ddl.intent.Journal = journal, journal.Name()
	}
	for i, pair := range q.Pairs {
		if err := s.renameTable(pair[0], pair[1], !restoresName, journal); err != nil {
			err = s.renameError(pair, err)
			return firstError(s.undoRenames(q.Pairs[:i], journal, isLogged), err)
		}
	}
	if !isLogged {
		return journal.Remove()
	}
	if err := journal.Commit(); err != nil { // from here on, recovery adds the statement to the binary log
		return firstError(s.undoRenames(q.Pairs, journal, isLogged), err)
	}
	return nil
}

// journalingDir returns the directory if RENAME TABLE keeps a journal in it. A cluster's replica has its marks instead.
func (s *Server) journalingDir() *datadir.Dir {
	if dir, ok := s.tables.Dir.(*datadir.Dir); ok && s.replica == nil {
		return dir
	}
	return nil
}

// renameError returns the error of a RENAME TABLE that has failed at one of its pairs.
func (s schemaChange) renameError(pair [2]*ast.TableName, err error) error {
	if _, missing := s.server.tables.ResolveName(s.resolveSchema(pair[1].Schema), pair[1].Name); missing == nil {
		return errno.New(errno.TableExistsError, pair[1].Name)
	}
	if errno.IsNoSuchTable(err) && !s.evalSession.Personality.HasDictionaryCatalog() {
		return errno.New(errno.FileNotFound, "./"+datadir.PathOf(s.resolveSchema(pair[0].Schema), pair[0].Name)+".frm", int(syscall.ENOENT))
	}
	return err
}

// undoRenames gives the renamed tables their old names. The emptied journal of a logged statement stays as proof of that.
func (s schemaChange) undoRenames(done [][2]*ast.TableName, journal *datadir.RenameJournal, isLogged bool) (err error) {
	for n := len(done); n >= 0 && err == nil; n-- {
		if err = journal.Truncate(n); err == nil && n > 0 {
			err = s.renameTable(done[n-1][1], done[n-1][0], restoresName, nil)
		}
	}
	if isLogged && err == nil {
		return nil
	}
	if isLogged && s.server.journalingDir().Failed() == nil { // after a fatal error, recovery undoes the rest
		s.server.master.shared.Log.ReportLostEvents(fmt.Errorf("a failed RENAME TABLE could not be undone: %w", err))
	}
	return firstError(err, journal.Remove()) // even after an error, because other statements may now use the names
}
