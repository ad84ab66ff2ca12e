package applier

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// DDL is logged as text in every format, and some DDL gives other rows on a newer master than in MySQL 5.5. The applier
// corrects the rows or stops. It does not run the DDL by the master's rules, because our own log could not record them.

func (a *Applier) fromNewerMaster() bool { return a.query.Newer || a.fromMariaDB }

// runAlter runs a newer master's ALTER TABLE.
func (a *Applier) runAlter(alter *ast.AlterTable) error {
	q := &a.query
	local, err := a.isLocal(alter.Table)
	switch {
	case err != nil:
	case local:
		err = a.checkConversions(alter)
	case a.addsAutomaticTimestamp(alter):
		err = errno.New(errno.NotSupportedYet, "adding a TIMESTAMP with the master's time to a spread database")
	}
	if err != nil {
		return a.queryFailure(err)
	}
	if err := a.runQuery(true); err != nil || !a.outcome.done || !a.addsAutomaticTimestamp(alter) {
		return err
	}
	if err := a.fillTimestamps(alter, time.Unix(int64(q.Header.Timestamp), 0)); err != nil {
		return a.queryFailure(err)
	}
	return nil
}

// isLocal reports whether a table is in the host's own shard.
func (a *Applier) isLocal(name *ast.TableName) (bool, error) {
	if a.options.Forwarder == nil {
		return true, nil
	}
	_, elsewhere, err := a.options.Forwarder.ShardOf(cmp.Or(name.Schema, a.query.Schema))
	return !elsewhere, err
}

// withTable opens a table for one statement of the current group. It does nothing if there is no such permanent table.
func (a *Applier) withTable(name *ast.TableName, do func(*planner.Source) error) error {
	a.startWork()
	return a.host.RunRows(a.query.Header, 0, func() error {
		source, err := a.host.OpenForRows(cmp.Or(name.Schema, a.query.Schema), name.Name)
		switch {
		case err == nil:
			return do(source)
		case err == ErrSkipTable || a.host.MySQLError(err).Code == errno.NoSuchTable:
			return nil
		}
		return err
	})
}

func (a *Applier) eachRow(source *planner.Source, lock disk.LockMode, do func(*disk.Row) error) error {
	c, err := a.host.Txn().Scan(source.Rows, &disk.Scan{Index: -1}, lock)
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

// addsAutomaticTimestamp reports whether a newer master's statement adds a TIMESTAMP that may default to the current time.
func (a *Applier) addsAutomaticTimestamp(statement ast.Statement) bool {
	alter, ok := statement.(*ast.AlterTable)
	return ok && a.fromNewerMaster() && slices.ContainsFunc(alter.Specs, func(s ast.AlterSpec) bool {
		c := &s.Column
		_, now := c.Default.(*ast.Call)
		implied := c.Default == nil && !c.Null && !a.query.ExplicitTimestamps
		return s.Kind == ast.AddColumn && c.Type.Name == "timestamp" && c.Type.Length <= 0 && (now || implied)
	})
}

// fillTimestamps stores the statement's time in the automatic TIMESTAMP columns that it has added. MySQL 5.5 leaves
// them zero.
func (a *Applier) fillTimestamps(alter *ast.AlterTable, now time.Time) error {
	name := alter.Table
	for _, s := range alter.Specs {
		if s.Kind == ast.RenameTo {
			name = s.Table
		}
	}
	return a.withTable(name, func(source *planner.Source) (err error) {
		for _, s := range alter.Specs {
			i := source.Table.Column(s.Column.Name)
			if s.Kind != ast.AddColumn || i < 0 || err != nil {
				continue
			}
			if c := &source.Table.Columns[i]; c.Type == disk.TypeTimestamp && c.DefaultsToNow() {
				err = a.fillColumn(source, i, values.AppendNow(nil, c, source.Rows.Form(), now))
			}
		}
		return err
	})
}

func (a *Applier) fillColumn(source *planner.Source, column int, value []byte) error {
	var changed [][]byte
	return a.eachRow(source, disk.LockExclusive, func(row *disk.Row) error {
		if bytes.Equal(row.Values[column], value) { // the scan meets a row again if the column is in its key
			return nil
		}
		row = row.Clone(nil)
		changed = append(changed[:0], row.Values...)
		changed[column] = value
		if err := a.host.Txn().Update(source.Rows, row, changed); err != nil {
			return err
		}
		return a.host.RowChanged(source, row.Values, changed)
	})
}

// checkConversions fails if a statement would convert a stored value differently than it has on the master.
func (a *Applier) checkConversions(alter *ast.AlterTable) error {
	for _, s := range alter.Specs {
		if s.Kind != ast.ChangeColumn {
			continue
		}
		if err := a.withTable(alter.Table, func(source *planner.Source) error { return a.checkConversion(source, &s) }); err != nil {
			return err
		}
	}
	return nil
}

func (a *Applier) checkConversion(source *planner.Source, s *ast.AlterSpec) error {
	i := source.Table.Column(s.Name)
	if i < 0 {
		return nil
	}
	from, to := &source.Table.Columns[i], &s.Column
	kindDiffers, roundingDiffers := changesKind(from.Type, to.Type.Name), a.roundsDifferently(from, &to.Type)
	// MariaDB replaces NULL by the current time even with explicit_defaults_for_timestamp.
	nullDiffers := a.fromMariaDB && a.query.ExplicitTimestamps && from.Nullable() && to.NotNull && to.Type.Name == "timestamp"
	if !kindDiffers && !roundingDiffers && !nullDiffers {
		return nil
	}
	return a.eachRow(source, disk.LockNone, func(row *disk.Row) error {
		v := row.Values[i]
		if v == nil && nullDiffers || v != nil && (kindDiffers || roundingDiffers && roundsUp(from.AppendText(nil, v, row.Form), max(to.Type.Length, 0))) {
			return errno.New(errno.NotSupportedYet, "converting the values of column "+from.Name+" as the master does")
		}
		return nil
	})
}

// changesKind reports whether a date or time becomes a number, or a time becomes a date. MySQL 5.5 converts the text,
// so that a date yields only its year.
func changesKind(from disk.Type, to string) bool {
	switch to {
	case "tinyint", "smallint", "mediumint", "int", "bigint", "float", "double", "decimal":
		return from == disk.TypeDate || from == disk.TypeDateTime || from == disk.TypeTimestamp || from == disk.TypeTime
	case "date", "datetime", "timestamp":
		return from == disk.TypeTime
	}
	return false
}

// roundsDifferently reports whether only one of the two servers rounds the fractional seconds that a conversion drops.
// MySQL rounds and MariaDB truncates. We round if one of the types has fractional seconds.
func (a *Applier) roundsDifferently(from *disk.Column, to *ast.DataType) bool {
	dropsDigits := from.Type.IsString() || familyOf(from.Type) == disk.TypeDouble || from.Fraction() > max(to.Length, 0)
	weRound := from.Type.IsFractional() || to.Length > 0
	return (to.Name == "datetime" || to.Name == "timestamp" || to.Name == "time") && dropsDigits && weRound == a.fromMariaDB
}

// roundsUp reports whether rounding a time to the given fractional digits differs from truncating it.
func roundsUp(text []byte, digits int) bool {
	point := bytes.LastIndexByte(text, '.')
	dropped := point + 1 + digits
	return point >= 0 && dropped < len(text) && text[dropped] >= '5' && text[dropped] <= '9'
}

// hasInlineCascade reports whether a column's definition has a REFERENCES clause that changes rows. MySQL ignores the
// clause. MariaDB creates a foreign key, and does not log the rows that it changes.
func hasInlineCascade(statement ast.Statement) bool {
	changesRows := func(action string) bool { return action == "CASCADE" || action == "SET NULL" }
	cascades := func(c ast.ColumnDefinition) bool {
		return c.References != nil && (changesRows(c.References.OnDelete) || changesRows(c.References.OnUpdate))
	}
	switch q := statement.(type) {
	case *ast.CreateTable:
		return slices.ContainsFunc(q.Columns, cascades)
	case *ast.AlterTable:
		return slices.ContainsFunc(q.Specs, func(s ast.AlterSpec) bool { return cascades(s.Column) })
	}
	return false
}
