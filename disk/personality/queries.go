package personality

// NestsQueryExpressions reports whether every query follows the grammar of standard SQL. Each level of parentheses
// then has its own ORDER BY and LIMIT, and derived tables and ON clauses can refer to enclosing queries.
func (p Personality) NestsQueryExpressions() bool { return p == MySQL84 }
