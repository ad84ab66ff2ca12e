package applier

import (
	"cmp"
	"fmt"
	"io"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// MySQL 5.7 and later log an XA transaction as two groups: its changes with XA PREPARE, and later XA COMMIT or XA ROLLBACK.
// The applier stores the first group's events in a table, and applies them with the second. The master holds the rows'
// locks meanwhile, so no other group changes those rows.

// PreparedTable is the table in the mysql database that has the events of prepared XA transactions.
const PreparedTable = "panda_prepared_xa"

const createPreparedTable = "CREATE TABLE IF NOT EXISTS mysql." + PreparedTable +
	" (xid VARBINARY(300) NOT NULL, part VARBINARY(10) NOT NULL, events MEDIUMBLOB NOT NULL, PRIMARY KEY (xid, part)) ENGINE=InnoDB"

// xidBytesMax is the length of PreparedTable's first column.
const xidBytesMax = 300

// applyXA applies an XA statement.
func (a *Applier) applyXA(h binlog.Header, verb, xid string, skip bool) error {
	switch {
	case xid == "" || len(xid) > xidBytesMax:
		return fmt.Errorf("%w: an XA statement has no valid name", binlog.ErrCorrupt)
	case verb == "START":
		if !skip {
			a.held.xid = xid
		}
		return a.beginTransaction()
	case verb == "END":
		return nil
	case a.inTransaction || verb != "COMMIT" && verb != "ROLLBACK":
		return errno.New(errno.NotSupportedYet, "replicating XA "+verb+" at this point")
	}
	found := false
	err := a.withPrepared(h, func(table *planner.Source) (err error) {
		found, err = a.takePrepared(table, xid)
		return err
	})
	switch {
	case err != nil || skip || verb == "ROLLBACK":
		return err
	case !found && !a.skips(errno.XaerNota):
		return failure(errno.New(errno.XaerNota), "The master has committed the XA transaction %s, which it prepared before the slave's first position. "+
			"The slave lacks its changes, and needs a new snapshot", xid)
	}
	return a.applyHeld()
}

// prepareXA ends the group that XA START began.
func (a *Applier) prepareXA(h binlog.Header, event []byte) error {
	onePhase, err := binlog.ParseXAPrepare(event)
	if err != nil {
		return err
	} else if onePhase {
		return a.applyHeld()
	}
	if err := binlog.ReadEvents(a.held.reader(), checkDeferrable); err != nil {
		return err
	}
	a.inTransaction, a.inStatement = false, false
	return a.withPrepared(h, func(table *planner.Source) error {
		for part, events := 0, a.held.reader(); ; part++ {
			data, err := io.ReadAll(io.LimitReader(events, heldBytesMax))
			if err != nil || len(data) == 0 && part > 0 {
				return err
			}
			row := append(preparedKey(a.held.xid, part), data)
			if err := a.host.Txn().Insert(table.Rows, row); err != nil {
				return err
			}
			if err := a.host.RowChanged(table, nil, row); err != nil {
				return err
			}
		}
	})
}

// checkDeferrable refuses a statement that could read other rows at the commit than it did on the master.
func checkDeferrable(event []byte) error {
	var q binlog.Query
	kind := binlog.TypeOfEvent(event)
	if kind == binlog.TableMapEvent || kind.IsRows() {
		return nil
	}
	if kind == binlog.QueryEvent && q.Parse(event) == nil {
		if verb, _ := q.XA(); verb == "END" || isAboutSavepoint(q.Text) {
			return nil
		}
	}
	return errno.New(errno.NotSupportedYet, "replicating a prepared XA transaction that is logged as statements")
}

func preparedKey(xid string, part int) [][]byte { return [][]byte{[]byte(xid), fmt.Append(nil, part)} }

// takePrepared moves a transaction's events from the table to the held events.
func (a *Applier) takePrepared(table *planner.Source, xid string) (found bool, err error) {
	for part := 0; ; part++ {
		key := preparedKey(xid, part)
		c, err := a.host.Txn().Scan(table.Rows, &disk.Scan{Low: key, High: key}, disk.LockExclusive)
		if err != nil {
			return false, err
		}
		row, err := c.Next()
		if row == nil || err != nil {
			c.Close()
			return part > 0, err
		}
		row = row.Clone(nil)
		c.Close()
		if err := a.host.Txn().Delete(table.Rows, row); err != nil {
			return false, err
		}
		if err := cmp.Or(a.host.RowChanged(table, row.Values, nil), a.held.add(row.Values[len(key)], a.options.LoadDir)); err != nil {
			return false, err
		}
	}
}

// withPrepared runs the callback as a statement on PreparedTable, which it creates if necessary.
func (a *Applier) withPrepared(h binlog.Header, do func(*planner.Source) error) error {
	if err := a.applyQueued(); err != nil {
		return err
	}
	run := func() error {
		a.startWork()
		return a.host.RunRows(h, 0, func() error {
			table, err := a.host.OpenForRows("mysql", PreparedTable)
			if err != nil {
				return err
			}
			if t := table.Table; len(t.Columns) != 3 || len(t.Indexes) != 1 || !t.Transactional() {
				return errno.New(errno.TableDefChanged)
			}
			return do(table)
		})
	}
	err := run()
	if errno.IsNoSuchTable(err) {
		if err := a.runAside(Statement{Header: h}, createPreparedTable); err != nil {
			return err
		}
		err = run()
	}
	if err != nil {
		cause := a.host.MySQLError(err)
		return failure(cause, "Error '%s' on the table mysql.%s", cause.Text, PreparedTable)
	}
	return nil
}
