package applier

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// DDL is logged as text in every format, and some DDL produces different rows on a newer master than in MySQL 5.5. The
// applier corrects the rows or stops. It does not run the DDL by the master's rules, because our own log could not record
// those rules.

// A newerAlter is a newer master's ALTER TABLE, as it runs in the shard that holds the table.
type newerAlter struct {
	*ast.AlterTable
	host  Host
	query *Statement
}

// runAlter runs a newer master's ALTER TABLE.
func (a *Applier) runAlter(alter *ast.AlterTable) error {
	n := newerAlter{alter, a.host, &a.query}
	local, err := a.isLocal(alter.Table)
	if local && err == nil {
		err = n.check()
	}
	if err != nil {
		return a.queryFailure(err)
	}
	if err := a.runQuery(true); err != nil || !local || !a.outcome.done || !a.query.addsAutomaticTimestamp(alter) {
		return err
	}
	a.doubt = max(a.doubt, a.next.Offset) // after a failure, START SLAVE resumes as it does after a crash
	a.startWork()
	if err := n.fillTimestamps(); err != nil {
		cause := a.host.MySQLError(err)
		return failure(cause, "Error '%s' on %s. The table is already altered. Default database: '%s'. Query: '%s'",
			cause.Text, a.query.describeFill(), a.query.Schema, a.query.Text)
	}
	err = a.commit(a.doubt)
	a.ranDDL = true
	return err
}

// RunForwarded runs a statement that the Applier of another shard has admitted. The host must have a transaction.
func RunForwarded(host Host, q *Statement) error {
	n := newerAlter{host: host, query: q}
	q.Admit = func(statement ast.Statement) (bool, error) {
		if alter, ok := statement.(*ast.AlterTable); ok && q.needsInspection() && n.AlterTable == nil {
			n.AlterTable = alter
			return false, nil
		}
		return true, nil
	}
	if err := host.RunQuery(q); err != nil || n.AlterTable == nil {
		return err
	}
	err := n.check()
	if err == nil && q.addsAutomaticTimestamp(n.AlterTable) { // the shard stores its position with the DDL, so it could not resume filling the column
		err = n.inspect(func(source *planner.Source) error {
			return n.refuseUnlessEmpty(source, "adding a TIMESTAMP with the master's time to a spread database")
		})
	}
	if err != nil {
		return err
	}
	return host.RunQuery(q)
}

// isLocal reports whether a table is in the host's own shard.
func (a *Applier) isLocal(name *ast.TableName) (bool, error) {
	if a.options.Forwarder == nil {
		return true, nil
	}
	_, elsewhere, err := a.options.Forwarder.ShardOf(cmp.Or(name.Schema, a.query.Schema))
	return !elsewhere, err
}

// withTable opens a table for one statement. It does nothing unless the table is permanent and has rows of its own.
func (n newerAlter) withTable(name *ast.TableName, open func(schema, name string) (*planner.Source, error), do func(*planner.Source) error) error {
	schema := cmp.Or(name.Schema, n.query.Schema)
	if n.host.HasTemporaryTable(n.query, schema, name.Name) {
		return nil
	}
	return n.host.RunRows(n.query.Header, 0, func() error {
		source, err := open(schema, name.Name)
		switch {
		case err == nil && source.View == nil && source.Table.RowEngine() != disk.Merge:
			return do(source)
		case err == nil, err == ErrSkipTable, slices.Contains([]errno.Code{errno.NoSuchTable, errno.WrongMrgTable}, n.host.MySQLError(err).Code):
			return nil
		}
		return err
	})
}

func (n newerAlter) eachRow(source *planner.Source, lock disk.LockMode, do func(*disk.Row) error) error {
	c, err := n.host.Txn().Scan(source.Rows, &disk.Scan{Index: -1}, lock)
	if err != nil {
		return err
	}
	defer c.Close()
	for {
		row, err := c.Next()
		if row == nil || err != nil {
			return err
		}
		if err := do(row); err != nil {
			return err
		}
	}
}

// addsAutomaticTimestamp reports whether a statement adds a TIMESTAMP to which only the master gives the current time.
func (s *Statement) addsAutomaticTimestamp(statement ast.Statement) bool {
	alter, ok := statement.(*ast.AlterTable)
	return ok && s.fromNewerMaster() && !s.Personality.FillsAddedTimestamps() && s.mayAddCurrentTime(alter)
}

// mayAddCurrentTime reports whether a statement adds a TIMESTAMP that may default to the current time.
func (s *Statement) mayAddCurrentTime(alter *ast.AlterTable) bool {
	return slices.ContainsFunc(alter.Specs, func(spec ast.AlterSpec) bool {
		c := &spec.Column
		_, now := c.Default.(*ast.Call)
		implied := c.Default == nil && !c.Null && !s.ExplicitTimestamps
		return spec.Kind == ast.AddColumn && c.Type.Name == "timestamp" && c.Type.Length <= 0 && (now || implied)
	})
}

func (s *Statement) describeFill() string {
	return fmt.Sprintf("the update of the new TIMESTAMP column to FROM_UNIXTIME(%d)", s.Header.Timestamp)
}

// fillTimestamps stores the statement's time in the automatic TIMESTAMP columns that the statement has added. MySQL 5.5
// leaves them zero or NULL.
func (n newerAlter) fillTimestamps() error {
	name, now := n.Table, time.Unix(int64(n.query.Header.Timestamp), 0)
	for _, s := range n.Specs {
		if s.Kind == ast.RenameTo {
			name = s.Table
		}
	}
	return n.withTable(name, n.host.OpenForRows, func(source *planner.Source) (err error) {
		err = n.host.BeforeRows(source)
		for _, s := range n.Specs {
			i := source.Table.Column(s.Column.Name)
			if s.Kind != ast.AddColumn || i < 0 || err != nil {
				continue
			}
			if c := &source.Table.Columns[i]; c.Type == disk.TypeTimestamp && c.DefaultsToNow() {
				err = n.fillColumn(source, i, values.AppendNow(nil, c, source.Rows.Form(), now))
			}
		}
		return err
	})
}

func (n newerAlter) fillColumn(source *planner.Source, column int, value []byte) error {
	var changed [][]byte
	return n.eachRow(source, disk.LockExclusive, func(row *disk.Row) error {
		if slices.ContainsFunc(row.Values[column], func(b byte) bool { return b != 0 }) { // filled already
			return nil
		}
		row = row.Clone(nil)
		changed = append(changed[:0], row.Values...)
		changed[column] = value
		if err := n.host.Txn().Update(source.Rows, row, changed); err != nil {
			return err
		}
		return n.host.RowChanged(source, row.Values, changed)
	})
}
