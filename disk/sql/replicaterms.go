package sql

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// replicaTerms translates column names into the vocabulary of MySQL 8.
var replicaTerms = strings.NewReplacer("Master", "Source", "master", "Source", "Slave", "Replica", "_id", "_Id")

// An addedColumn is a column that MySQL 8.4 has added to a SHOW about replication, with its value for a server that does
// not use the feature.
type addedColumn struct {
	name  string
	value values.Value
}

var addedColumns = func() map[ast.ShowKind][]addedColumn {
	empty := values.OfString([]byte{})
	return map[ast.ShowKind][]addedColumn{
		ast.ShowMasterStatus: {{"Executed_Gtid_Set", empty}},
		ast.ShowMasterLogs:   {{"Encrypted", stringValue("No")}},
		ast.ShowSlaveHosts:   {{"Slave_UUID", empty}},
		ast.ShowSlaveStatus:  {}, // see slave.Slave.LaterStatus
	}
}()

// A replicationOutput gives the result of a SHOW about replication the columns of MySQL 8.4.
type replicationOutput struct {
	Output
	show *ast.Show
}

// hasAddedColumns reports whether a SHOW needs a replicationOutput.
func (s showStatement) hasAddedColumns(q *ast.Show) bool {
	return addedColumns[q.What] != nil && (q.ReplicaTerms || s.evalSession.Personality.HasDictionaryCatalog())
}

func (o replicationOutput) Columns(columns []Column) error {
	return o.Output.Columns(withAddedColumns(o.show, columns))
}

func (o replicationOutput) Row(row []values.Value) error {
	row = slices.Clip(row)
	for _, added := range addedColumns[o.show.What] {
		row = append(row, added.value)
	}
	return o.Output.Row(row)
}

func withAddedColumns(q *ast.Show, columns []Column) []Column {
	columns = slices.Clone(columns)
	for _, added := range addedColumns[q.What] {
		c := results.StringColumn(added.name, 64)
		if added.value.Kind != values.String {
			c = unsignedColumn(added.name, 10)
			c.Flags &^= results.ColumnNotNull
		}
		columns = append(columns, c)
	}
	for i := 0; i < len(columns) && q.ReplicaTerms; i++ {
		columns[i].Name = replicaTerms.Replace(columns[i].Name)
	}
	return columns
}
