package applier

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
)

// check fails if the statement would produce different rows here than on the master.
func (n newerAlter) check() (err error) {
	if n.query.From55 && n.query.mayAddCurrentTime(n.AlterTable) {
		err = n.inspect(func(source *planner.Source) error {
			return n.refuseUnlessEmpty(source, "adding a TIMESTAMP that is zero in the master's existing rows")
		})
	}
	for i := 0; i < len(n.Specs) && err == nil; i++ {
		switch s := &n.Specs[i]; {
		case s.Kind == ast.ChangeColumn:
			err = n.inspect(func(source *planner.Source) error { return n.checkConversion(source, s) })
		case s.Kind == ast.ChangePartitions && s.Operation == ast.PartitionTruncate && len(s.Names) > 0:
			err = n.inspect(n.checkPlacement)
		}
	}
	return err
}

func (n newerAlter) inspect(do func(*planner.Source) error) error {
	return n.withTable(n.Table, n.host.OpenForReading, do)
}

func (n newerAlter) refuseUnlessEmpty(source *planner.Source, what string) error {
	return n.eachRow(source, disk.LockNone, func(*disk.Row) error { return errno.New(errno.NotSupportedYet, what) })
}

// checkPlacement fails if the master assigns the rows to different partitions.
func (n newerAlter) checkPlacement(source *planner.Source) error {
	if !partitions.HashesUnlikeMySQL(source.Table, n.query.From55) {
		return nil
	}
	return n.refuseUnlessEmpty(source, "truncating a KEY partition that has different rows on the master")
}

func hasOldTimeFormat(t disk.Type) bool {
	return t == disk.TypeDateTime || t == disk.TypeTimestamp || t == disk.TypeTime
}

func (n newerAlter) checkConversion(source *planner.Source, s *ast.AlterSpec) error {
	i := source.Table.Column(s.Name)
	if i < 0 {
		return nil
	}
	from, to := &source.Table.Columns[i], &s.Column
	kindDiffers := changesKind(from.Type, to.Type.Name) && n.query.fromNewerMaster() != n.query.Personality.RoundsFractions()
	roundingDiffers := n.roundsDifferently(from, &to.Type)
	// MariaDB and MySQL 8 replace NULL by the current time even with explicit_defaults_for_timestamp.
	masterFills := n.query.FromMariaDB || n.query.UTF8MB4Collation != 0 && !n.query.Personality.FillsAddedTimestamps()
	nullDiffers := masterFills && n.query.ExplicitTimestamps && from.Nullable() && to.NotNull && to.Type.Name == "timestamp"
	if !kindDiffers && !roundingDiffers && !nullDiffers {
		return nil
	}
	digits := max(to.Type.Length, 0)
	if strings.HasSuffix(to.Type.Name, "int") { // its length is a display width
		digits = 0
	}
	return n.eachRow(source, disk.LockNone, func(row *disk.Row) error {
		v := row.Values[i]
		if v == nil && nullDiffers || v != nil && (kindDiffers || roundingDiffers && roundsUp(from.AppendText(nil, v, row.Form), digits)) {
			return errno.New(errno.NotSupportedYet, "converting the values of column "+from.Name+" as the master does")
		}
		return nil
	})
}

// changesKind reports whether a date or time becomes a number, or a time becomes a date. MySQL 5.5 converts the text,
// so that a date yields only its year. The exception is DECIMAL.
func changesKind(from disk.Type, to string) bool {
	switch to {
	case "tinyint", "smallint", "mediumint", "int", "bigint", "float", "double":
		return from == disk.TypeDate || hasOldTimeFormat(from)
	case "date", "datetime", "timestamp":
		return from == disk.TypeTime
	}
	return false
}

// roundsDifferently reports whether only one of the two servers rounds the fractional seconds that a conversion drops.
// MySQL rounds and MariaDB truncates. The personality 5.5 rounds if one of the types has fractional seconds.
func (n newerAlter) roundsDifferently(from *disk.Column, to *ast.DataType) bool {
	if strings.HasSuffix(to.Name, "int") {
		return from.Type.IsFractional() && n.query.FromMariaDB
	}
	dropsDigits := from.Type.IsString() || familyOf(from.Type) == disk.TypeDouble || from.Fraction() > max(to.Length, 0)
	fractional := from.Type.IsFractional() || to.Length > 0
	weRound, masterRounds := fractional || n.query.Personality.RoundsFractions(), !n.query.FromMariaDB && (fractional || !n.query.From55)
	return (to.Name == "datetime" || to.Name == "timestamp" || to.Name == "time") && dropsDigits && weRound != masterRounds
}

// roundsUp reports whether rounding a time to the given fractional digits differs from truncating it.
func roundsUp(text []byte, digits int) bool {
	point := bytes.LastIndexByte(text, '.')
	dropped := point + 1 + digits
	return point >= 0 && dropped < len(text) && text[dropped] >= '5' && text[dropped] <= '9'
}

// hasInlineCascade reports whether a column's definition has a REFERENCES clause that changes rows. MySQL ignores the
// clause. MariaDB creates a foreign key in InnoDB, and does not log the rows that the key's cascades change.
func hasInlineCascade(statement ast.Statement) bool {
	cascades := func(c ast.ColumnDefinition) bool {
		return c.References != nil && (disk.Cascades(c.References.OnDelete) || disk.Cascades(c.References.OnUpdate))
	}
	switch q := statement.(type) {
	case *ast.CreateTable:
		return (q.Options.Engine == "" || strings.EqualFold(q.Options.Engine, "InnoDB")) && slices.ContainsFunc(q.Columns, cascades)
	case *ast.AlterTable:
		return slices.ContainsFunc(q.Specs, func(s ast.AlterSpec) bool { return cascades(s.Column) })
	}
	return false
}
