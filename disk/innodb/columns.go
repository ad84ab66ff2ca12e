package innodb

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// A storedColumn is a column's name and format as recorded in SYS_COLUMNS.
type storedColumn struct {
	name    string
	length  uint32
	precise uint16 // without the collation
	kind    uint8
}

// storedColumns returns the columns that the dictionary gets for a definition.
func storedColumns(t *disk.Table) []storedColumn {
	columns := make([]storedColumn, len(t.Columns))
	for i := range columns {
		e := describeColumn(&t.Columns[i])
		columns[i] = storedColumn{t.Columns[i].Name, uint32(e.length), uint16(e.precise), uint8(e.kind)}
	}
	return columns
}

// readColumns reads SYS_COLUMNS. Reading rows does not need that table, so damage only leaves the columns unknown.
func readColumns(s *tablespace.Space, root uint32, byID map[uint64]*tableEntry) {
	u := disk.FormIndex.Uint
	err := scanSystemTable(s, systemColumns, root, func(v [][]byte) error {
		if t := byID[u(v[0])]; t != nil {
			t.columns = append(t.columns, storedColumn{string(v[4]), uint32(u(v[7])), uint16(u(v[6])), uint8(u(v[5]))})
		}
		return nil
	})
	if err != nil {
		for _, t := range byID {
			t.columns = nil
		}
	}
}

const (
	typeMask    = 0xff   // the part of a precise type that is MySQL's type
	typeVirtual = 0x2000 // a generated column of MySQL 5.7 or MariaDB
)

// checkColumns returns ErrOtherColumns if a table definition does not match the columns stored in the dictionary.
func checkColumns(t *disk.Table, stored []storedColumn) error {
	if len(stored) == 0 || slices.ContainsFunc(stored, func(c storedColumn) bool { return c.precise&typeVirtual != 0 }) {
		return nil
	}
	defined := storedColumns(t)
	if n := len(defined); len(stored) == n+1 && stored[n].name == "FTS_DOC_ID" { // a hidden column that later MySQL versions add for a fulltext index
		stored = stored[:n]
	}
	difference := ""
	if len(stored) != len(defined) {
		difference = fmt.Sprintf("it has %d columns, and InnoDB's dictionary has %d", len(defined), len(stored))
	} else if isReordered(defined, stored) {
		difference = "InnoDB's dictionary has the columns in a different order"
	} else {
		for i := 0; i < len(defined) && difference == ""; i++ {
			if !defined[i].canRead(stored[i]) {
				difference = "InnoDB's dictionary has a different type for the column " + defined[i].name
			}
		}
	}
	if difference == "" {
		return nil
	}
	return otherDefinitionError(t, difference)
}

func otherDefinitionError(t *disk.Table, difference string) error {
	return fmt.Errorf("%w: %s; put back the latest version of %s.frm, or copy the .frm file of an empty table with the latest definition",
		ErrOtherColumns, difference, strings.SplitN(t.Path, "#", 2)[0])
}

// isReordered reports whether two lists of equal length have the same names in different orders. Other differences
// prove nothing, because MySQL may have renamed columns in the .frm file alone.
func isReordered(a, b []storedColumn) bool {
	if slices.EqualFunc(a, b, func(x, y storedColumn) bool { return strings.EqualFold(x.name, y.name) }) {
		return false
	}
	sortedNames := func(columns []storedColumn) (names []string) {
		for _, c := range columns {
			names = append(names, strings.ToLower(c.name))
		}
		slices.Sort(names)
		return names
	}
	return slices.Equal(sortedNames(a), sortedNames(b))
}

// canRead reports whether a definition's column can read the values of a stored column. It ignores attributes that
// MySQL's versions record differently, and attributes that MySQL can change in the .frm file alone.
func (c storedColumn) canRead(stored storedColumn) bool {
	differing, mysqlType := c.precise^stored.precise, disk.Type(c.precise&typeMask)
	switch {
	case differing&typeNotNull != 0:
		return false
	case stored.format() == 0 || mysqlType == disk.TypeVarString || disk.Type(stored.precise&typeMask) == disk.TypeVarString: // before 5.0, CHAR and VARCHAR changed silently
		return true
	case c.format() != stored.format():
		return false
	case c.format() == kindBlob:
		return true
	case c.format() == KindVarChar: // the column may have been extended, unless its values' lengths would then need a second byte
		return c.length >= stored.length && c.length > 255 == (stored.length > 255)
	case mysqlType.IsInteger() && mysqlType != disk.TypeYear && differing&TypeUnsigned != 0:
		return false
	}
	return c.length == stored.length
}

// format returns the same main type for all types that have the same storage format. It returns 0 for a type of a later
// MySQL version.
func (c storedColumn) format() uint8 {
	switch c.kind {
	case KindVarChar, kindBinary, kindVarText:
		return KindVarChar
	case kindChar, kindFixBinary, kindText:
		return kindChar
	case kindBlob, KindInt, kindFloat, kindDouble, kindDecimal:
		return c.kind
	}
	return 0
}
