package personality

// NestsQueryExpressions reports whether every query follows the grammar of standard SQL. Each level of parentheses
// then has its own ORDER BY and LIMIT, and derived tables and ON clauses can refer to enclosing queries.
func (p Personality) NestsQueryExpressions() bool { return p == MySQL84 }

// ExplainsWithoutRunning reports whether EXPLAIN leaves derived tables empty. It then always has the columns
// "partitions" and "filtered".
func (p Personality) ExplainsWithoutRunning() bool { return p == MySQL84 }

// EffectiveSortBuffer returns the value of sort_buffer_size from which a statement's memory is derived. MySQL 8.4 has a
// smaller default, but that memory also holds groups and derived tables, which need as much as under 5.5.
func (p Personality) EffectiveSortBuffer(bytes uint64) uint64 {
	const default55, default84 = 2 << 20, 256 << 10
	if p == MySQL84 && bytes >= default84 {
		return max(bytes, default55)
	}
	return bytes
}

// KeepsDerivedQuotients reports whether a quotient keeps its hidden decimals on its way through a simple derived table.
func (p Personality) KeepsDerivedQuotients() bool { return p == MySQL84 }

// MergesDerivedTables reports whether HAVING and IS NULL treat a column of a simple derived table like that of a merged view.
func (p Personality) MergesDerivedTables() bool { return p == MySQL84 }

// NumbersInsertedRows reports whether the messages of INSERT … SELECT count the rows inserted, rather than the rows read.
func (p Personality) NumbersInsertedRows() bool { return p == MySQL84 }

// RoundsGroupedQuotients reports whether a quotient loses its hidden decimals where MySQL 8 stores groups or windows.
func (p Personality) RoundsGroupedQuotients() bool { return p == MySQL84 }

// TypesVariablesFirst reports whether a user variable has the type from before the statement, even if a derived table assigns it.
func (p Personality) TypesVariablesFirst() bool { return p == MySQL84 }

// IgnoresDelayed reports whether INSERT DELAYED is a plain INSERT for every engine.
func (p Personality) IgnoresDelayed() bool { return p == MySQL84 }

// DeletesTriggeredChildrenFirst reports whether a DELETE of a parent and its child runs the child's triggers before a
// cascade from the parent can change the child's rows.
func (p Personality) DeletesTriggeredChildrenFirst() bool { return p == MySQL84 }

// FindsZeroDatesInAllConditions reports whether IS NULL also matches the zero date of a NOT NULL column under OR and in the
// ON clause of an inner join, rather than only as a conjunct of WHERE.
func (p Personality) FindsZeroDatesInAllConditions() bool { return p == MySQL55 }

// LimitMakesDeleteSafe reports whether sql_safe_updates allows a DELETE with a LIMIT but no WHERE.
func (p Personality) LimitMakesDeleteSafe() bool { return p == MySQL84 }
