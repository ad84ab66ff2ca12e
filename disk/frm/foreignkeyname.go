package frm

import (
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
)

// ForeignKeyInfix separates the table name from the number in a generated foreign key name.
const ForeignKeyInfix = "_ibfk_"

// ForeignKeyNumber returns what follows the infix if a foreign key has a name that was generated for the table. MySQL
// 5.5 generates it from the table's file name.
func ForeignKeyNumber(key, table string) (number string, ok bool) {
	if number, ok = strings.CutPrefix(key, table+ForeignKeyInfix); ok {
		return number, true
	}
	return strings.CutPrefix(key, collation.FileName(table)+ForeignKeyInfix)
}
