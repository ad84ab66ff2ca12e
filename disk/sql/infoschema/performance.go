package infoschema

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// PerformanceSchema is the database in which MySQL 8.4 lists variables, connections and locks. Its other tables do not exist.
const PerformanceSchema = "performance_schema"

func (c *catalog) loadPerformanceSchema() (err error) {
	c.performance, err = parseDefinitions(PerformanceSchema, recordedFile(dictionaryFolder+"performance.sql"), c.personality)
	for _, t := range c.performance {
		t.Engine = disk.PerformanceSchema.String()
	}
	return err
}

// FindPerformanceTable returns a table of PerformanceSchema, or nil.
func (t *Tables) FindPerformanceTable(name string) *planner.Source {
	for _, found := range t.performance {
		if found.Name == name {
			return t.source(found)
		}
	}
	return nil
}

// PerformanceNames returns the names of the tables in PerformanceSchema.
func (t *Tables) PerformanceNames() (names []string) {
	for _, table := range t.performance {
		names = append(names, table.Name)
	}
	return names
}

// fillUserVariables lists the variables of the client's own session.
func fillUserVariables(w *filler) (err error) {
	w.server.UserVariables(func(connection uint64, name string, value []byte) {
		cell := null
		if value != nil {
			cell = uncut(value)
		}
		if err == nil {
			err = w.addRow(connection, name, cell)
		}
	})
	return err
}

func fillPersistedVariables(w *filler) error {
	return w.addVariables(func(_ bool, each func(name, value string)) { w.server.PersistedVariables(each) }, true)
}

// A MetadataLock is a connection's lock on a table's definition, or its request for one.
type MetadataLock struct {
	Connection          uint64
	Schema, Table, Mode string
	Pending             bool
}

func fillMetadataLocks(w *filler) error {
	for _, l := range w.server.MetadataLocks() {
		status := "GRANTED"
		if l.Pending {
			status = "PENDING"
		}
		if err := w.addRow("TABLE", l.Schema, l.Table, l.Mode, status, l.Connection); err != nil {
			return err
		}
	}
	return nil
}

// fillInstruments lists the only instrument, by which tools learn that metadata_locks is filled.
func fillInstruments(w *filler) error { return w.addRow("wait/lock/metadata/sql/mdl", "YES", "YES") }

// fillThreads lists the connections. A thread has the ID of its connection.
func fillThreads(w *filler) error {
	orNull := func(text string) any {
		if text == "" {
			return nil
		}
		return text
	}
	for _, p := range w.server.Processes() {
		if port := strings.LastIndexByte(p.Host, ':'); port >= 0 {
			p.Host = p.Host[:port]
		}
		if err := w.addRow(p.ID, p.ID, p.User, p.Host, orNull(p.Schema), p.Command, int64(secondsSince(p.Since)), orNull(p.State), orNull(p.Info)); err != nil {
			return err
		}
	}
	return nil
}
