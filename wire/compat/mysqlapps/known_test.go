package mysqlapps

import "strings"

// knownDifference returns why a difference from an original is accepted, or "".
func knownDifference(f *finding) string {
	if f.got.code == lost {
		return ""
	}
	last := f.script[len(f.script)-1].String()
	if f.difference == "affected rows" && strings.Contains(last, "ON DUPLICATE KEY UPDATE") && f.got.affected < f.want.affected && f.want.affected-f.got.affected <= 3 {
		return "MySQL counts an upsert that replaces NULL by a computed NULL as one affected row"
	}
	if f.difference == "affected rows" && strings.HasPrefix(last, "REPLACE") && f.got.affected > f.want.affected {
		return "MySQL counts a row that REPLACE leaves as it was once, and panda twice if the table has triggers"
	}
	if f.difference == "insert id" && strings.Contains(last, ") SELECT ") && f.want.insertID == 0 {
		return "after a SELECT that supplies all ids, panda reports the last one, and MySQL at times none"
	}
	if constraintErrors[f.got.code] && constraintErrors[f.want.code] && sameState(f.got, f.want) {
		return "a row violates both a unique key and a foreign key"
	}
	if strings.HasPrefix(last, "EXPLAIN ANALYZE") {
		return "only panda has EXPLAIN ANALYZE"
	}
	if f.got.code == 1423 && f.want.code == 1364 {
		return "panda names the view, and not the column, that lacks a default for the keyword DEFAULT"
	}
	return limitations[f.want.code]
}

var constraintErrors = map[int]bool{1062: true, 1451: true, 1452: true}

// limitations are errors with which MySQL refuses a meaningful statement that panda may run.
var limitations = map[int]string{
	1032: "a sorted DELETE reaches a row that its own cascade has removed",
	1038: "the keys of a few rows do not fit a small sort_buffer_size",
	1054: "a name in HAVING or in a subquery is also an alias, or a column of another table",
	1055: "under ONLY_FULL_GROUP_BY, MySQL does not recognize every expression that is also a key",
	1137: "a statement opens a temporary table twice",
	1221: "a derived table has WITH ROLLUP in a part of a UNION",
	1247: "a subquery refers to an aggregate of a derived table or of the select list by its name",
	1267: "two collations meet: MySQL does not convert the result of every expression",
	1270: "three collations meet",
	1271: "several collations meet",
}
