package mysqlapps

import (
	"fmt"
	"slices"
	"strings"
)

// The steps in this file work on two short-lived tables, "side" and "other", whose related columns may have any type.
// The application's own tables are related only by integer ids.

// keyColumn returns a column that can be indexed whole.
func (g *generator) keyColumn() *column {
	t, _ := pickIf(g, columnTypes, func(t columnType) bool { return !t.long && !t.bits && t.class != double })
	if g.chance(25) {
		t = columnType{class: word, sql: "CHAR(8)"} // the usual natural key
	}
	return &column{columnType: t}
}

// cascadeNaturalKey changes the parent of a composite foreign key, sometimes to the value that it already has.
func (g *generator) cascadeNaturalKey() {
	c := g.keyColumn()
	keys := []string{g.valueOf(c), g.valueOf(c), g.valueOf(c)}
	action := func() string { return pick(g, "CASCADE", "SET NULL", "RESTRICT") }
	g.run(0, "CREATE TABLE other (id INT PRIMARY KEY, c ", c.sql, " NULL, n INT, ", pick(g, "UNIQUE (c, id)", "KEY (c, id, n)"), ") ENGINE=InnoDB")
	g.run(0, "CREATE TABLE side (id INT, c ", c.sql, " NULL, FOREIGN KEY (c, id) REFERENCES other (c, id) ON UPDATE ", action(), " ON DELETE ", action(), ") ENGINE=InnoDB")
	for id, key := range keys {
		g.run(0, "INSERT INTO other VALUES (", id, ", ", key, ", 0)")
		g.onSide("INSERT INTO side VALUES (", id, ", ", pick(g, key, key, strings.ToUpper(key)), ")")
	}
	for id, key := range keys {
		key = pick(g, key, g.valueOf(c))
		g.onSide(pick(g, seq("UPDATE other SET c = ", key, ", n = 1 WHERE id = ", id), seq("UPDATE other SET id = id + 10 WHERE id = ", id),
			seq("INSERT INTO other VALUES (", id, ", ", key, ", 1) ON DUPLICATE KEY UPDATE c = VALUES(c), n = 1"), seq("DELETE FROM other WHERE id = ", id)))
	}
	g.run(0, "DROP TABLE side, other")
}

// joinOnSeveralColumns joins tables that have their common columns in different orders.
func (g *generator) joinOnSeveralColumns() {
	columns := []*column{g.keyColumn(), g.keyColumn(), g.keyColumn()}
	shuffled := func(format func(i int) string) (list []string) {
		for _, i := range g.Perm(len(columns)) {
			list = append(list, format(i))
		}
		return list
	}
	for _, table := range []string{"side", "other"} {
		g.run(0, "CREATE TABLE ", table, " (", strings.Join(shuffled(func(i int) string { return fmt.Sprint("c", i, " ", columns[i].sql, " NULL") }), ", "), g.maybe(50, ", KEY (c0, c1)"), ")")
		for range 3 {
			g.run(0, "INSERT IGNORE INTO ", table, " SET ", strings.Join(shuffled(func(i int) string {
				return fmt.Sprint("c", i, " = ", pick(g, append(slices.Repeat([]string{columns[i].harmless()}, 3), g.valueOf(columns[i]), "NULL")...))
			}), ", "))
		}
	}
	for range 2 {
		common := shuffled(func(i int) string { return fmt.Sprint("c", i) })[g.IntN(2):]
		g.read("SELECT * FROM side ", pick(g, "", "LEFT ", "RIGHT "), "JOIN other USING (", strings.Join(common, ", "), ")")
	}
	g.run(0, "DROP TABLE side, other")
}
