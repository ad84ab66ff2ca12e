package infoschema

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// dictionaryFolder, within recorded/, has the definitions and constant rows of MySQL 8.4.
const dictionaryFolder = "8.4/"

// removedTables are the tables that MySQL 8.4 no longer has. They can be read, but are not listed.
var removedTables = []string{"GLOBAL_STATUS", "GLOBAL_VARIABLES", "SESSION_STATUS", "SESSION_VARIABLES", "INNODB_LOCKS", "INNODB_LOCK_WAITS", "TABLESPACES"}

// exactName is the type of a name in the recorded definitions.
const exactName = "varchar(64) COLLATE utf8_bin"

// foldedNames makes names compare without regard to case. Two columns have their type, but hold no names.
var foldedNames = strings.NewReplacer(
	"`TIME_ZONE` "+exactName, "`TIME_ZONE` "+exactName,
	"`EXTERNAL_LANGUAGE` "+exactName, "`EXTERNAL_LANGUAGE` "+exactName,
	exactName, "varchar(64) COLLATE utf8_tolower_ci",
)

// A layout relates a table of MySQL 8.4 to the cells that its fill function passes to addRow. Those are the columns of
// MySQL 5.5, followed by the added ones.
type layout struct {
	cells  []int // by column
	isView bool  // MySQL 8.4 defines it as a view

	coercibility map[int]values.Coercibility // of the columns that the view computes
}

// loadDictionary replaces and adds the definitions that differ in MySQL 8.4.
func (c *catalog) loadDictionary(foldNames bool) error {
	c.layouts, c.laterColumns = map[*disk.Table]layout{}, nil
	for _, file := range []string{"tables.sql", "views.sql"} {
		text := recordedFile(dictionaryFolder + file)
		if foldNames {
			text = []byte(foldedNames.Replace(string(text)))
		}
		tables, err := parseDefinitions(Schema, text, c.personality)
		if err != nil {
			return err
		}
		for _, t := range tables {
			c.layouts[t] = layout{cellsOf(t, c.tables[t.Name]), file == "views.sql", coercibilityOf(t, foldNames)}
			c.tables[t.Name], c.names = t, append(c.names, t.Name)
		}
	}
	slices.Sort(c.names)
	c.names = slices.DeleteFunc(slices.Compact(c.names), func(name string) bool { return slices.Contains(removedTables, name) })
	return nil
}

// coercibilityOf returns layout.coercibility. It decides which collation wins when a name is compared or combined with
// another string. With foldNames, MySQL's views give names a COLLATE clause, except those recorded as implicit.
func coercibilityOf(t *disk.Table, foldNames bool) map[int]values.Coercibility {
	of := map[int]values.Coercibility{}
	for _, row := range recordedRows(dictionaryFolder + "coercibility") {
		if row[0] == t.Name {
			of[t.Column(row[1])] = values.Coercibility(row[2][0] - '0')
		}
	}
	for i := range t.Columns {
		if foldNames && t.Columns[i].Collation == collation.ToLower && of[i] != values.CoercibilityImplicit {
			of[i] = values.CoercibilityExplicit
		}
	}
	return of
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
