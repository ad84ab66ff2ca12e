package sql

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// replicaTerms translates column names into the vocabulary of MySQL 8.
var replicaTerms = strings.NewReplacer("Master", "Source", "Slave", "Replica", "_id", "_Id")

// An addedColumn is a column that MySQL 8.4 has added to a SHOW about replication, with its value for a server that does
// not use the feature.
type addedColumn struct {
	name  string
	value values.Value
}

var addedColumns = func() map[ast.ShowKind][]addedColumn {
	empty, zero := values.OfString([]byte{}), values.OfUint(0)
	return map[ast.ShowKind][]addedColumn{
		ast.ShowMasterStatus: {{"Executed_Gtid_Set", empty}},
		ast.ShowMasterLogs:   {{"Encrypted", stringValue("No")}},
		ast.ShowSlaveHosts:   {{"Slave_UUID", empty}},
		ast.ShowSlaveStatus: {{"Master_UUID", empty}, {"Master_Info_File", empty}, {"SQL_Delay", zero}, {name: "SQL_Remaining_Delay"},
			{"Slave_SQL_Running_State", empty}, {name: "Master_Retry_Count"}, {"Master_Bind", empty}, {"Last_IO_Error_Timestamp", empty},
			{"Last_SQL_Error_Timestamp", empty}, {"Master_SSL_Crl", empty}, {"Master_SSL_Crlpath", empty}, {"Retrieved_Gtid_Set", empty},
			{"Executed_Gtid_Set", empty}, {"Auto_Position", zero}, {"Replicate_Rewrite_DB", empty}, {"Channel_Name", empty},
			{"Master_TLS_Version", empty}, {"Master_public_key_path", empty}, {"Get_Master_public_key", zero}, {"Network_Namespace", empty}},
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
