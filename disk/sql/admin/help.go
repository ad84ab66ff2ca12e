package admin

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// helpTablePrefix begins the names of the tables in the mysql database that HELP reads.
const helpTablePrefix = "help_"

const (
	nameLength = 64
	textLength = 1000
)

// Help implements HELP. It searches for a topic, then for the topics of a keyword, and then for the contents of a
// category.
func Help(s Session, q *ast.Help) (columns []results.Column, rows [][]values.Value, err error) {
	h := &helpSearch{session: s, like: expressions.LikeMatcher(collation.ByName("utf8_general_ci"), []byte(q.Topic))}
	topics := h.find("topic", func(r helpRow) bool { return h.like(r.bytes("name")) })
	if len(topics) == 0 {
		if keywords := h.find("keyword", func(r helpRow) bool { return h.like(r.bytes("name")) }); len(keywords) == 1 {
			related := map[string]bool{}
			for _, r := range h.find("relation", func(r helpRow) bool { return r.text("help_keyword_id") == keywords[0].text("help_keyword_id") }) {
				related[r.text("help_topic_id")] = true
			}
			topics = h.find("topic", func(r helpRow) bool { return related[r.text("help_topic_id")] })
		}
	}
	if len(topics) == 1 {
		t := topics[0]
		columns = []results.Column{results.StringColumn("name", nameLength), results.StringColumn("description", textLength), results.StringColumn("example", textLength)}
		return columns, [][]values.Value{{stringValue(t.text("name")), stringValue(t.text("description")), stringValue(t.text("example"))}}, h.err
	}
	categories := h.find("category", func(r helpRow) bool { return h.like(r.bytes("name")) })
	columns = []results.Column{results.StringColumn("name", nameLength), results.StringColumn("is_it_category", 1)}
	if len(topics) == 0 && len(categories) == 1 {
		within := categories[0]
		id := within.text("help_category_id")
		topics = h.find("topic", func(r helpRow) bool { return r.text("help_category_id") == id })
		categories = h.find("category", func(r helpRow) bool { return r.text("parent_category_id") == id })
		rows = append(helpListRows(topics, "N"), helpListRows(categories, "Y")...)
		for i := range rows {
			rows[i] = slices.Insert(rows[i], 0, stringValue(within.text("name")))
		}
		return slices.Insert(columns, 0, results.StringColumn("source_category_name", nameLength)), rows, h.err
	}
	return columns, append(helpListRows(topics, "N"), helpListRows(categories, "Y")...), h.err
}

// helpListRows lists the names of topics or categories.
func helpListRows(found []helpRow, category string) (rows [][]values.Value) {
	for _, r := range found {
		rows = append(rows, []values.Value{stringValue(r.text("name")), stringValue(category)})
	}
	return rows
}

// A helpSearch reads the help tables.
type helpSearch struct {
	session Session
	like    func(name []byte) bool
	err     error
}

// A helpRow is a row of a help table.
type helpRow struct {
	table *disk.Table
	row   *disk.Row
}

func (r helpRow) bytes(column string) []byte {
	at := r.table.Column(column)
	if at < 0 || r.row.Values[at] == nil {
		return nil
	}
	return r.table.Columns[at].AppendText(nil, r.row.Values[at], r.row.Form)
}

func (r helpRow) text(column string) string { return string(r.bytes(column)) }

// find returns the matching rows of a help table, sorted by name.
func (h *helpSearch) find(table string, wanted func(helpRow) bool) (found []helpRow) {
	source, err := h.session.Find("mysql", helpTablePrefix+table)
	if err == nil && source.Table != nil {
		err = h.session.ScanTable(source, &disk.Scan{Index: -1}, func(row *disk.Row) error {
			if r := (helpRow{source.Table, row}); wanted(r) {
				found = append(found, helpRow{source.Table, row.Clone(nil)})
			}
			return nil
		})
	}
	if h.err == nil {
		h.err = err
	}
	slices.SortFunc(found, func(a, b helpRow) int { return strings.Compare(a.text("name"), b.text("name")) })
	return found
}
