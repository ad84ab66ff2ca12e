package mysqlapps

import (
	"fmt"
	"strings"
)

// A derivation is a deterministic expression over one column, which cannot fail.
type derivation struct {
	format string
	result columnType
}

var derivations = map[class][]derivation{
	integer:  {{"(%s %% 3)", columnType{class: integer, sql: "INT"}}, {"(%s * 1.5)", columnType{class: decimal, sql: "DECIMAL(30,1)"}}},
	decimal:  {{"ROUND(%s, 1)", columnType{class: decimal, sql: "DECIMAL(30,1)"}}},
	word:     {{"LEFT(%s, 2)", columnType{class: word, sql: "VARCHAR(20)"}}, {"CHAR_LENGTH(%s)", columnType{class: integer, sql: "INT"}}},
	phrase:   {{"LOWER(LEFT(%s, 20))", columnType{class: phrase, sql: "VARCHAR(30)"}}},
	date:     {{"MONTH(%s)", columnType{class: integer, sql: "INT"}}},
	document: {{"JSON_LENGTH(%s)", columnType{class: integer, sql: "INT"}}},
}

// mysql8Definitions may add a generated column to a table. It returns the table's checks and its new kinds of key.
func (g *generator) mysql8Definitions(t *table) (definitions []*node) {
	base, ok := pickIf(g, t.columns, func(c *column) bool { return c.idsMax == 0 && !c.bits && !c.searchable && derivations[c.class] != nil })
	if !ok || t.engine != "InnoDB" {
		return nil
	}
	d := pick(g, derivations[base.class]...)
	e := &node{text: fmt.Sprintf(d.format, base.name), class: d.result.class, unsigned: base.unsigned}
	t.computed, t.computesFromNotNull = append(t.computed, e), base.notNull
	if len(g.tables) > 0 && t.rows < 100 && t.key != nil && g.chance(40) { // loadData needs one table without, and loadLarge names no columns
		t.virtualKey, t.columns = true, append(t.columns, &column{name: g.columnName(e.class, t.has), columnType: d.result, keyed: true, generated: e, base: base})
	}
	if g.chance(40) {
		t.virtualKey, definitions = true, append(definitions, opt("KEY kf ((", e.text, ")", g.direction(), ")", g.maybe(15, " INVISIBLE")))
	}
	if g.chance(35) && t.rows < 100 {
		t.checked, definitions = true, append(definitions, opt("CHECK (", e.text, " <> ", g.value(e.class), ")", g.maybe(15, " NOT ENFORCED")))
	}
	return definitions
}

// byIndexedExpression returns a query that a functional key or the index of a generated column may serve, or nil.
func (g *generator) byIndexedExpression() *statement {
	t, ok := pickIf(g, g.tables, func(t *table) bool { return t.computed != nil })
	if !ok {
		return nil
	}
	e := pick(g, t.computed...)
	value := g.comparand(e)
	test := pick(g, seq(pick(g, comparisons...), value()), seq(" IN (", value(), ", ", value(), ")"), seq(" BETWEEN ", value(), " AND ", value()), seq(" IS NULL"))
	return &statement{node: seq("SELECT * FROM ", t.name, " WHERE ", e.text, test), readOnly: true}
}

// mysql8Alteration is like alteration, for the clauses of MySQL 8.
func (g *generator) mysql8Alteration(t *table, c *column) *node {
	name := fmt.Sprint("limit_", t.name)
	if t.engine != "InnoDB" || c.long || c.class == datetime || c.class == instant || c.class == double {
		return seq("FORCE, ALGORITHM=COPY")
	}
	return pick(g, seq("ADD CONSTRAINT ", name, " CHECK (", c.name, " <> ", g.valueOf(c), ")"), seq("DROP CHECK ", name),
		seq("ALTER CHECK ", name, pick(g, " ", " NOT "), "ENFORCED"), seq("ALTER ", c.name, " SET DEFAULT (", c.harmless(), ")"))
}

// withRowAlias may rewrite an ON DUPLICATE KEY UPDATE clause, so that it uses an alias instead of VALUES().
func (g *generator) withRowAlias(target *relation, clause *node) *node {
	if !g.mysql8 || g.chance(40) || target != &target.table.relation { // MySQL gives the alias the names of the view's table
		return clause
	}
	clause.walk(func(n *node) bool {
		if name, ok := strings.CutPrefix(n.text, "VALUES("); ok && n.column != nil {
			n.text = "fresh." + strings.TrimSuffix(name, ")")
		}
		return true
	})
	return opt(" AS fresh", clause)
}
