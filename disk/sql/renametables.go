package sql

import (
	"fmt"
	"syscall"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/ddl"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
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
	if err := s.checkBeforeAdoption(q.Pairs); err != nil {
		return firstError(s.undoRenames(nil, journal, isLogged), err)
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

// checkBeforeAdoption locks and checks all pairs if foreign keys refer to one of the new names and have no parent yet. The
// table that takes the name adopts those keys, and undoing the rename would carry them off to its old name.
func (s schemaChange) checkBeforeAdoption(pairs [][2]*ast.TableName) error {
	catalog, ok := s.server.tables.Dir.(ddl.ForeignKeyCatalog)
	for i := 0; ok && i < len(pairs)-1; i++ { // the last rename is undone only after an I/O error
		to := &disk.Table{Schema: s.resolveSchema(pairs[i][1].Schema), Name: pairs[i][1].Name}
		keys, err := catalog.ReferencedBy(to)
		if err != nil {
			return err
		}
		if len(keys) > 0 && s.checkNameUnused(to.Schema, to.Name) == nil {
			return s.checkRenames(pairs)
		}
	}
	return nil
}

// checkRenames locks the names of all pairs, and follows the tables through them without renaming any.
func (s schemaChange) checkRenames(pairs [][2]*ast.TableName) error {
	holders := map[string]*planner.Source{} // of the names that earlier pairs have changed; nil if the name is free
	for _, pair := range pairs {
		from, to := pair[0], pair[1]
		fromSchema, toSchema := s.resolveSchema(from.Schema), s.resolveSchema(to.Schema)
		holder, isReused := holders[tempKey(toSchema, to.Name)]
		if holder != nil || !isReused && s.checkNameUnused(toSchema, to.Name) != nil {
			return firstError(s.checkNameUnused(toSchema, to.Name), errno.New(errno.TableExistsError, to.Name))
		}
		var err error
		source, isMoved := holders[tempKey(fromSchema, from.Name)]
		if !isMoved {
			reveal := s.ignoreTemporary(fromSchema, from.Name)
			source, err = s.lockExclusive(fromSchema, from.Name)
			reveal()
		} else if source == nil {
			err = errno.New(errno.NoSuchTable, fromSchema, from.Name)
		}
		if err == nil {
			err = s.checkRenameTarget(source, to, isReused)
		}
		if err != nil {
			return s.sourceError(from, err)
		}
		holders[tempKey(fromSchema, from.Name)], holders[tempKey(toSchema, to.Name)] = nil, source
	}
	return nil
}

// checkRenameTarget makes those checks of renameTable that do not depend on the earlier pairs. isReused means that one of
// them frees the name.
func (s schemaChange) checkRenameTarget(source *planner.Source, to *ast.TableName, isReused bool) error {
	schema := s.resolveSchema(to.Schema)
	if !isReused {
		if err := firstError(s.checkReservedName(to.Name), s.reserveRenameTarget(to, false)); err != nil {
			return err
		}
		if err := s.server.tables.CheckNoOrphan(schema, to.Name, source.Table, nil); err != nil {
			return err
		}
	}
	switch {
	case source.View != nil && schema != source.Schema:
		return errno.New(errno.ForbidSchemaChange, source.Schema, schema)
	case source.View != nil && s.isTemporary(schema, to.Name):
		return errno.New(errno.TableExistsError, to.Name)
	case source.View != nil:
		return nil
	}
	triggers, err := s.server.tables.Dir.Triggers(fileNameOf(source))
	if len(triggers) > 0 && schema != source.Schema {
		return errno.New(errno.TrgInWrongSchema)
	}
	if r, ok := s.server.tables.Dir.(tableReplacer); ok && err == nil {
		err = r.CheckRename(source.Table, schema, to.Name)
	}
	if err = firstError(err, s.checkMergeMove(source, schema)); err != nil || isReused {
		return err
	}
	return s.checkAsParent(source, source.Table, to)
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
	return s.sourceError(pair[0], err)
}

// sourceError returns the error of a RENAME TABLE that could not open or rename a table.
func (s schemaChange) sourceError(from *ast.TableName, err error) error {
	if errno.IsNoSuchTable(err) && !s.evalSession.Personality.HasDictionaryCatalog() {
		return errno.New(errno.FileNotFound, "./"+datadir.PathOf(s.resolveSchema(from.Schema), from.Name)+".frm", int(syscall.ENOENT))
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
