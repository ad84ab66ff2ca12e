package computed

import (
	"bytes"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// KeptColumns marks the columns of an altered table whose stored values stay as they are. That includes a generated column
// whose expression and base columns are unchanged: another time zone or SQL mode could give it other values. origin maps
// each new column to its old one, or to -1.
func (t *Trees) KeptColumns(old, now *disk.Table, origin []int, p personality.Personality) []bool {
	kept := make([]bool, len(origin))
	for i, from := range origin {
		kept[i] = from >= 0 && holdsSameValues(&old.Columns[from], &now.Columns[i])
	}
	isReplaced := func(base *ast.Column) bool {
		at := now.Column(base.Name)
		return at < 0 || !kept[at] || origin[at] != old.Column(base.Name)
	}
	for i, from := range origin {
		if c := &now.Columns[i]; kept[i] && c.IsGenerated() {
			e, err := t.Get(c.Expression, p)
			was := &old.Columns[from]
			kept[i] = err == nil && was.IsGenerated() && was.Expression == c.Expression && was.Pack == c.Pack && !ast.Find(e, isReplaced)
		}
	}
	return kept
}

// holdsSameValues reports whether each value of one column has the same bytes and meaning in another.
func holdsSameValues(a, b *disk.Column) bool {
	sameSize := a.Pack == b.Pack && (a.Length == b.Length || len(a.Values) > 0 || a.Type.IsInteger() && !a.Zerofill())
	return a.Type == b.Type && a.Collation == b.Collation && a.SameGeometry(b) && (a.Flags^b.Flags)&^(disk.FlagNoDefault|disk.FlagNullable) == 0 &&
		(b.Nullable() || !a.Nullable()) && (sameSize || a.Type == disk.TypeVarChar && b.Length > a.Length) &&
		len(b.Values) >= len(a.Values) && slices.EqualFunc(a.Values, b.Values[:len(a.Values)], bytes.Equal)
}
