package sql

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/disk/datadir"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/memory"
)

// MemoryImages returns the contents of the MEMORY tables by path, to hand over to the new process in an upgrade. It may
// be called after Close.
func (s *Server) MemoryImages() map[string][]byte {
	images := map[string][]byte{}
	for path, m := range s.tables.MemoryTables() {
		images[path] = m.Image()
	}
	return images
}

// LoadMemoryImages fills the MEMORY tables before any client connects, and empties the map `images`. If relog is set,
// it writes the rows to the binary log, because startup has logged the tables as empty.
func (s *Server) LoadMemoryImages(images map[string][]byte, relog bool) (err error) {
	if len(images) == 0 {
		return nil
	}
	defer clear(images)
	names, err := s.tables.Dir.Tables("")
	for _, n := range names {
		if image, ok := images[n.Path]; ok {
			if failed := s.loadMemoryImage(n.Schema, n.Table, image, relog && s.master.shared != nil); failed != nil {
				if !relog {
					failed = errors.Join(failed, s.logEmptied(n.Schema, n.Table))
				}
				err = errors.Join(err, fmt.Errorf("%s.%s: %w", n.Schema, n.Table, failed))
			}
		}
	}
	return err
}

func (s *Server) loadMemoryImage(schema, name string, image []byte, logged bool) error {
	source, err := s.tables.Open(schema, name)
	if err != nil {
		return err
	}
	m, ok := source.Rows.(*memory.Table)
	switch {
	case !ok:
		return errors.New("it is no longer a MEMORY table")
	case !logged:
		return m.Load(image, func([][]byte) error { return nil })
	}
	session, err := s.Connect(&Client{ID: s.NextID(), User: "system user", AllPrivileges: true}, nil)
	if err != nil {
		return err
	}
	defer session.Close()
	if err := s.logEmptied(schema, name); err != nil {
		return err
	}
	session.syncEvalSession()
	session.evalSession.Now = s.started
	return session.runRowStatement(func() error {
		return m.Load(image, func(values [][]byte) error { return session.logRow(source, nil, values) })
	})
}

func (s *Server) logEmptied(schema, name string) error {
	verb := "DELETE FROM "
	if s.Personality().WritesNewerLog() || s.mayFireTriggers(schema, name) { // in the newer format, only DDL stands outside a transaction
		verb = "TRUNCATE TABLE "
	}
	return s.logOwnStatement(schema, verb+frm.QuoteIdentifier(schema)+"."+frm.QuoteIdentifier(name))
}

// mayFireTriggers reports whether a logged DELETE could fire triggers on a slave or in a restore. A cluster's log keeps
// the DELETE, which its nodes of earlier releases write too.
func (s *Server) mayFireTriggers(schema, name string) bool {
	if s.master.shared == nil || s.master.shared.Replicated {
		return false
	}
	triggers, err := s.tables.Dir.Triggers(datadir.Name{Schema: schema, Table: name, Path: datadir.PathOf(schema, name)})
	return len(triggers) > 0 || err != nil
}

// logEmptiedMemoryTables tells slaves that the restart has emptied the MEMORY tables, except those that have an image.
func (s *Server) logEmptiedMemoryTables(images map[string][]byte) error {
	names, err := s.memoryTables()
	for _, n := range names {
		if images[n.Path] == nil {
			err = errors.Join(err, s.logEmptied(n.Schema, n.Table))
		}
	}
	return err
}

// memoryTables lists the MEMORY tables. It skips damaged definitions, and what the server may not read.
func (s *Server) memoryTables() (found []datadir.Name, err error) {
	names, err := s.tables.Dir.Tables("")
	err = datadir.ReadFailure(err)
	for _, n := range names {
		t, failed := s.tables.Dir.Definition(n)
		if err = cmp.Or(err, datadir.ReadFailure(failed)); failed == nil && isMemoryTable(t) {
			found = append(found, n)
		}
	}
	return found, err
}
