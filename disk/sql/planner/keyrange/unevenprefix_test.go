package keyrange

import (
	"testing"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

func TestUnevenPrefixHidesNoRowFromAnInequality(t *testing.T) {
	words := []string{"", "Strauß", "STRAUSS", "Straußberg", "Straussberg", "Straut", "Müller", "Mu\u0308ller", "Muller", "O\ufb03ce", "Office",
		"Abelachova", "Abeladova", "Abelaha", "Chalupa", "Cyril", "Hana"}
	ctx := &eval.Context{Session: &eval.Session{Zone: time.UTC}}
	var b Builder
	for _, name := range []string{"utf8_unicode_ci", "utf8_czech_ci", "utf8_general_ci"} {
		id := collation.ByName(name)
		compare, charset := collation.Comparer(id), collation.CharsetOf(id)
		table := disk.Table{Columns: []disk.Column{{Type: disk.TypeVarChar, Length: 60, Collation: id, CharMin: 1}}}
		for chars := 1; chars <= 12; chars++ {
			x := index{key: Key{Parts: []Part{NewPart(&table, disk.KeyPart{Prefix: true, Length: 3 * chars}, disk.FormIndex)}}}
			for _, bound := range words {
				for op := Less; op <= GreaterOrEqual; op++ {
					x.key.Range = &Condition{Op: op, Value: eval.NewLiteral(text(bound), values.TypeOf(&table.Columns[0]))}
					ranges := b.Build(ctx, &x.key)
					for _, word := range words {
						order := compare([]byte(word), []byte(bound))
						matches := map[Op]bool{Less: order < 0, LessOrEqual: order <= 0, Greater: order > 0, GreaterOrEqual: order >= 0}[op]
						if matches && (len(ranges) != 1 || !x.contains(&ranges[0], [][]byte{charset.Prefix([]byte(word), 3*chars)})) {
							t.Fatalf("%s, prefix %d: operator %d with %q misses %q", name, chars, op, bound, word)
						}
					}
				}
			}
		}
	}
}
