package infoschema

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// PerformanceSchema is the database in which MySQL 8.4 lists variables and connections. Its other tables do not exist.
const PerformanceSchema = "performance_schema"

func (c *catalog) loadPerformanceSchema() (err error) {
	c.performance, err = parseDefinitions(PerformanceSchema, recordedFile(dictionaryFolder+"performance.sql"))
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
