package infoschema

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
)

// dictionaryFolder, within recorded/, has the definitions and constant rows of MySQL 8.4.
const dictionaryFolder = "8.4/"

// removedTables are the tables that MySQL 8.4 no longer has. They can be read, but are not listed.
var removedTables = []string{"GLOBAL_STATUS", "GLOBAL_VARIABLES", "SESSION_STATUS", "SESSION_VARIABLES", "INNODB_LOCKS", "INNODB_LOCK_WAITS", "TABLESPACES"}

// A layout relates a table of MySQL 8.4 to the cells that its fill function passes to addRow. Those are the columns of
// MySQL 5.5, followed by the added ones.
type layout struct {
	cells  []int // by column
	isView bool  // MySQL 8.4 defines it as a view
}

// loadDictionary replaces and adds the definitions that differ in MySQL 8.4.
func (c *catalog) loadDictionary(foldNames bool) error {
	c.layouts, c.laterColumns = map[*disk.Table]layout{}, nil
	for _, file := range []string{"tables.sql", "views.sql"} {
		text := recordedFile(dictionaryFolder + file)
		if foldNames { // names then compare without regard to case
			text = bytes.ReplaceAll(text, []byte(" COLLATE utf8_bin"), nil)
		}
		tables, err := parseDefinitions(Schema, text)
		if err != nil {
			return err
		}
		for _, t := range tables {
			c.layouts[t] = layout{cellsOf(t, c.tables[t.Name]), file == "views.sql"}
			c.tables[t.Name], c.names = t, append(c.names, t.Name)
		}
	}
	slices.Sort(c.names)
	c.names = slices.DeleteFunc(slices.Compact(c.names), func(name string) bool { return slices.Contains(removedTables, name) })
	return nil
}

// cellsOf returns layout.cells. The older definition is nil for a table that MySQL 5.5 lacks.
func cellsOf(t, older *disk.Table) (cells []int) {
	if older == nil {
		older = &disk.Table{}
	}
	added := len(older.Columns)
	for i := range t.Columns {
		at := slices.IndexFunc(older.Columns, func(c disk.Column) bool { return c.Name == t.Columns[i].Name })
		if at < 0 {
			at = added
			added++
		}
		cells = append(cells, at)
	}
	return cells
}

func (w *filler) isDictionary() bool { return w.personality.HasDictionaryCatalog() }

// arrange puts cells into the order of the table's columns, and renames utf8 where a cell names a character set or a
// collation.
func (w *filler) arrange(cells []any) []any {
	l, ok := w.layouts[w.table]
	if !ok {
		return cells
	}
	arranged := make([]any, len(l.cells))
	for i, at := range l.cells {
		if at < len(cells) {
			arranged[i] = cells[at]
		}
		c := &w.table.Columns[i]
		if name, ok := arranged[i].(string); ok && (strings.Contains(c.Name, "CHARACTER_SET") || strings.Contains(c.Name, "COLLATION")) {
			arranged[i] = w.personality.ShownCharset(name)
		}
	}
	return arranged
}

// dictionaryShows adds MySQL 8.4's columns and order to the text of showQueries.
var dictionaryShows = strings.NewReplacer(
	"AS Index_comment", "AS Index_comment, IS_VISIBLE AS Visible, EXPRESSION AS Expression",
	"AS Sortlen", "AS Sortlen, PAD_ATTRIBUTE AS Pad_attribute",
	"ROUTINE_TYPE AS Type", "ROUTINE_TYPE AS Type, EXTERNAL_LANGUAGE AS Language",
	"information_schema.SCHEMATA", "information_schema.SCHEMATA ORDER BY SCHEMA_NAME",
)
