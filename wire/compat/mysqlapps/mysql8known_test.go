package mysqlapps

import "slices"

// mysql8Rules explain differences from MySQL 8.4 only.
var mysql8Rules = []rule{
	{"MySQL 8 refuses JSON_TABLE in some locking reads", func(f *finding) bool {
		return f.refusedWith(3569, ``) && f.mentions(`JSON_TABLE`)
	}},
	{"MySQL 8 reports a duplicate key in the temporary table of a GROUP BY", func(f *finding) bool {
		return f.refusedWith(1022, `/#sql`) && f.mentions(`GROUP BY`)
	}},
	{"without innodb_file_per_table, MySQL 8 cannot copy a partitioned table", func(f *finding) bool {
		return f.refusedWith(1478, `shared tablespace`) && f.says(`^ALTER TABLE`)
	}},
	{"in a strict write, MySQL 8 takes the NULL of a grouped MIN or MAX for a zero date", func(f *finding) bool {
		return f.refusedWith(1292, `'0000-00-00.* column '(min|max)\(`) || f.refusedWith(1292, `'0000-00-00`) && f.mentions(`M(IN|AX)\((a\d+\.)?(fs|dt|da).* GROUP BY `)
	}},
	{"for a long string from a temporary table, MySQL 8 reports truncation, and panda that it is too long", func(f *finding) bool {
		return f.got.code == 1406 && f.refusedWith(1265, quotedName.FindString(f.got.text[0])) && sameState(f.got, f.want)
	}},
	{"a row for a table with triggers has a NULL and, in another column, an invalid value: panda reports that value", func(f *finding) bool {
		return slices.Contains([]int{1264, 1265, 1406}, f.got.code) && f.refusedWith(1048, ``) && quotedName.FindString(f.got.text[0]) != f.refusedName()+"'" &&
			f.earlier(`^CREATE TRIGGER`) && sameState(f.got, f.want)
	}},
	{"MySQL 8 refuses to compare JSON_TYPE or JSON_UNQUOTE of a constant with a literal in another binary collation", func(f *finding) bool {
		return f.refusedWith(1267, `utf8mb4_bin,COERCIBLE`) && f.mentions(`JSON_(TYPE|UNQUOTE)\(`)
	}},
	{"in a joined DELETE, MySQL 8 takes a view with a subquery for a join view", func(f *finding) bool {
		return f.refusedWith(1395, ``) && f.says(`DELETE .* JOIN `) && f.earlier(`^CREATE .*VIEW `+f.refusedName()+` .* FROM \w+ \w+ WHERE .*\(SELECT `)
	}},
	{"a row lacks a default and has an invalid value: panda reports the default", func(f *finding) bool {
		return (f.got.code == 1364 || f.got.code == 1423) && f.got.code != f.want.code && slices.Contains([]int{1048, 1264, 1265, 1292, 1364, 1365, 1406}, f.want.code) && sameState(f.got, f.want)
	}},
}

// mysql8Contradictions are bugs of MySQL 8.4. Each applies only if MySQL gives panda's outcome for an equivalent script.
var mysql8Contradictions = []rule{
	{"MySQL 8 applies LIMIT before it joins a JSON_TABLE", func(f *finding) bool {
		return f.mentions(`JSON_TABLE.* LIMIT `) && f.originalAgreesAfter(`(JSON_TABLE`+parenthesized(2)+` AS (a\d+) ON TRUE.*? ORDER BY )`, `$1 $2.i1 <=> -1, `)
	}},
	{"MySQL 8 compares a time like '8:15:45' with ANY or ALL as a string", func(f *finding) bool {
		const short = `'(\d:\d\d:\d\d' [<>]=? (ANY|ALL) \(SELECT a\d+\.tm)`
		return f.mentions(short) && f.originalAgreesAfter(short, `'0$1`)
	}},
	{"with ORDER BY and LIMIT, MySQL 8 finds no row for a correlated aggregate over a derived table of one row", func(f *finding) bool {
		ordered := `(\(SELECT \w+` + parenthesized(3) + ` AS \w+ FROM \w+ \w+ WHERE [^()]*) ORDER BY \w+ \w+ LIMIT 1\)`
		return f.says(`^WITH .*`+ordered) && !f.says(`GROUP BY`) && f.want.code == 0 && f.originalAgreesAfter(ordered, `$1)`)
	}},
	{"with LIMIT, MySQL 8 takes a VIRTUAL column for NULL after a correlated aggregate has found no row", func(f *finding) bool {
		return f.says(`\(SELECT (MIN|MAX|SUM|AVG)\(.* LIMIT 1\)`) && !f.says(`GROUP BY`) && f.want.code == 0 &&
			f.mentions(` VIRTUAL`) && f.originalAgreesAfter(` VIRTUAL`, ` STORED`)
	}},
	{"MySQL 8 computes a merged view's column for the missing row of an outer join", func(f *finding) bool {
		return f.last().readOnly && f.got.code == 0 && f.mentions(`(LEFT|RIGHT|OUTER) JOIN`) &&
			f.originalAgreesAfter(`^CREATE (OR REPLACE )?(ALGORITHM=\w+ )?([^(]*VIEW )`, `CREATE ${1}ALGORITHM=TEMPTABLE $3`)
	}},
	{"an open table of MySQL 8 remembers the NULL of a row whose BEFORE trigger has failed", func(f *finding) bool {
		return f.refusedWith(1048, ``) && f.earlier(`^CREATE TRIGGER \w+ BEFORE `) && f.isAnswerOf(f.originalAfter("FLUSH TABLES"))
	}},
	{"in a strict write, MySQL 8 finds an invalid date in the temporary table of a window", func(f *finding) bool {
		return f.got.code == 0 && f.refusedWith(1292, `value: '(0000-00-00[^']*)?' for column '\w+_\d+'`) && f.mentions(` OVER \(`) &&
			f.originalAgreesAfter(`STRICT_\w+`, `NO_ENGINE_SUBSTITUTION`)
	}},
}
