package accounts

import (
	"slices"

	"github.com/pandabeardb/panda/internal/namecase"
)

// Under lower_case_table_names=1, grants from before that setting may name databases and tables with capital letters.
// As in MySQL, they apply to the names in lower case, except for the grants on columns.

// namedKeys has the primary keys of the grant tables whose names are folded.
var namedKeys = map[string][]string{
	"db":          {"Host", "User", "Db"},
	"tables_priv": {"Host", "User", "Db", "Table_name"},
	"procs_priv":  {"Host", "User", "Db", "Routine_name", "Routine_type"},
}

var foldedColumns = []string{"Db", "Table_name"}

// FoldNames returns a Source that has the names of databases and tables in lower case.
func FoldNames(s Source) Source { return foldingSource{s} }

type foldingSource struct{ Source }

func (s foldingSource) Table(name string) (*Table, error) {
	t, err := s.Source.Table(name)
	if t == nil || namedKeys[name] == nil {
		return t, err
	}
	t.folding.Do(func() { t.folded = t.fold(name) })
	return t.folded, err
}

// fold returns the table with its names in lower case. Of the rows that would have the same key, it keeps the one that
// is stored in lower case, or else the first.
func (t *Table) fold(table string) *Table {
	taken := map[string]bool{}
	for i := range t.count() {
		if r := t.record(i); r.lowered() == nil {
			taken[r.foldedKey(table)] = true
		}
	}
	folded := &Table{id: lastTableID.Add(1), columns: t.columns, width: t.width, password: t.password, privileges: t.privileges}
	for i := range t.count() {
		r := t.record(i)
		lowered := r.lowered()
		if lowered != nil {
			change := Change{Table: table, Key: map[string]string{}}
			for _, column := range namedKeys[table] {
				change.Key[column] = r.get(column)
			}
			if key := r.foldedKey(table); !taken[key] {
				taken[key], change.Set = true, lowered
			}
			if folded.respellings = append(folded.respellings, change); change.Set == nil {
				continue
			}
		}
		folded.addEdited(r, lowered)
	}
	return folded
}

// lowered returns, by column, the lower case of the row's names that have capital letters.
func (r record) lowered() (names map[string]string) {
	for _, column := range foldedColumns {
		if name := namecase.Lower(r.get(column)); name != r.get(column) {
			if names == nil {
				names = map[string]string{}
			}
			names[column] = name
		}
	}
	return names
}

func (r record) foldedKey(table string) (key string) {
	for _, column := range namedKeys[table] {
		if column == "User" {
			key += r.get(column) + "\x00"
		} else {
			key += namecase.Lower(r.get(column)) + "\x00"
		}
	}
	return key
}

// addEdited appends a row of a table with the same columns, with some of its values replaced.
func (t *Table) addEdited(r record, replaced map[string]string) {
	row := make([]string, t.width)
	for i := range row {
		row[i] = r.at(i)
	}
	for column, value := range replaced {
		row[t.columns[column]] = value
	}
	for _, value := range row {
		t.text.WriteString(value)
		t.text.WriteByte(0)
		t.ends = append(t.ends, t.text.Len())
	}
}

// WithRespellings returns the changes, after others that store the affected users' rows as FoldNames shows them. The key
// of a change would otherwise miss a row with capital letters, which would then outlive REVOKE and DROP USER.
func (a *Accounts) WithRespellings(changes []Change) []Change {
	var first []Change
	for _, r := range a.respellings {
		if slices.ContainsFunc(changes, func(c Change) bool { return c.Table == r.Table && c.Key["User"] == r.Key["User"] }) {
			first = append(first, r)
		}
	}
	return append(first, changes...)
}
