package errno

import "maps"

// Codes of MySQL 8.4 for query expressions and JSON_TABLE.
const (
	RecursionRequiresUnion           Code = 3573
	RecursionRequiresAnchor          Code = 3574
	RecursionForbidsAggregation      Code = 3575
	RecursionForbidsJoinOrder        Code = 3576
	RecursionRequiresSingleReference Code = 3577
	UnknownExplainFormat             Code = 1791
	RecursionTooDeep                 Code = 3636
	MissingJSONTableValue            Code = 3665
	WrongJSONTableValue              Code = 3666
	TableFunctionMustHaveAlias       Code = 3667
	JSONTableValueOutOfRange         Code = 3669
	JSONTableTooDeep                 Code = 3670
	ValuesRowIsEmpty                 Code = 3942
	ValuesRowHasDefault              Code = 3943
	MisplacedInto                    Code = 3954
	MultipleIntoClauses              Code = 3953
)

func init() {
	maps.Copy(laterMessages, map[Code]struct{ state, text string }{
		RecursionRequiresUnion:           {"HY000", "Recursive Common Table Expression '%s' should contain a UNION"},
		RecursionRequiresAnchor:          {"HY000", "Recursive Common Table Expression '%s' should have one or more non-recursive query blocks followed by one or more recursive ones"},
		RecursionForbidsAggregation:      {"HY000", "Recursive Common Table Expression '%s' can contain neither aggregation nor window functions in recursive query block"},
		RecursionForbidsJoinOrder:        {"HY000", "In recursive query block of Recursive Common Table Expression '%s', the recursive table must neither be in the right argument of a LEFT JOIN, nor be forced to be non-first with join order hints"},
		RecursionRequiresSingleReference: {"HY000", "In recursive query block of Recursive Common Table Expression '%s', the recursive table must be referenced only once, and not in any subquery"},
		UnknownExplainFormat:             {"HY000", "Unknown EXPLAIN format name: '%s'"},
		RecursionTooDeep:                 {"HY000", "Recursive query aborted after %u iterations. Try increasing @@cte_max_recursion_depth to a larger value."},
		MissingJSONTableValue:            {"22035", "Missing value for JSON_TABLE column '%.192s'"},
		WrongJSONTableValue:              {"2203F", "Can't store an array or an object in the scalar JSON_TABLE column '%.192s'"},
		TableFunctionMustHaveAlias:       {"42000", "Every table function must have an alias"},
		JSONTableValueOutOfRange:         {"22003", "Value is out of range for JSON_TABLE's column '%.192s'"},
		JSONTableTooDeep:                 {"42000", "More than supported %u NESTED PATHs were found in JSON_TABLE '%.192s'"},
		ValuesRowIsEmpty:                 {"HY000", "Each row of a VALUES clause must have at least one column, unless when used as source in an INSERT statement."},
		ValuesRowHasDefault:              {"HY000", "A VALUES clause cannot use DEFAULT values, unless used as a source in an INSERT statement."},
		MisplacedInto:                    {"HY000", "Misplaced INTO clause, INTO is not allowed inside subqueries, and must be placed at end of UNION clauses."},
		MultipleIntoClauses:              {"HY000", "Multiple INTO clauses in one query block."},
	})
}
