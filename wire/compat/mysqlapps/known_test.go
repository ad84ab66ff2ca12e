package mysqlapps

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// A rule explains one kind of difference from an original.
type rule struct {
	reason  string
	applies func(f *finding) bool
}

// knownDifference returns why a difference from an original is accepted, or "".
func knownDifference(f *finding) string {
	if f.reference.name == "8.4" {
		return cmp.Or(firstReason(mysql8Rules, f), firstReason(rules, f))
	}
	return firstReason(rules, f)
}

func firstReason(rules []rule, f *finding) string {
	for _, r := range rules {
		if f.got.code != lost && r.applies(f) {
			return r.reason
		}
	}
	return ""
}

var rules = []rule{
	{"only panda has EXPLAIN ANALYZE", func(f *finding) bool { return f.says("EXPLAIN ANALYZE") && f.want.code == 1064 }},
	{"MySQL treats a row as changed if a computed NULL replaces NULL: it counts the row and updates its TIMESTAMP", rewritesNull},
	{"a row violates both a unique key and a foreign key", violatesTwoKeys},
	{"MySQL reports truncation if a NULL from a temporary table is stored in a NOT NULL column", func(f *finding) bool {
		return f.got.code == 1048 && f.refusedWith(1265, quotedName.FindString(f.got.text[0])) && f.mentions(`\) SELECT .* GROUP BY `) && sameState(f.got, f.want)
	}},
	{"MySQL refuses to compare a TIME with a string of another character set", func(f *finding) bool {
		return f.refusedWith(1267, `latin1_swedish_ci,NUMERIC`) || f.refusedWith(1270, `latin1_swedish_ci,NUMERIC`) ||
			f.refusedWith(1271, `operation '[<=>]+'`) && f.mentions(`:\d\d' AS tm`)
	}},
	{"in a strict write, MySQL converts the strings of an ANY, ALL or IN subquery to numbers", func(f *finding) bool {
		return f.refusedWith(1292, `Truncated incorrect INTEGER value`) && f.mentions(`(ANY|ALL|IN) \(SELECT`)
	}},
	{"MySQL does not find a row that a cascade has deleted, or that a join view's CHECK OPTION reads again", func(f *finding) bool {
		return f.refusedWith(1032, ``) && f.got.code == 0 && (f.says(`^DELETE .*ORDER BY`) && f.earlier(`ON DELETE CASCADE`) || f.says(`^UPDATE v`) && f.earlier(`JOIN .*CHECK OPTION$`))
	}},
	{"a row lacks a default and has an invalid value: panda reports the default, like 5.5.9", func(f *finding) bool {
		return f.reference.name == "5.7" && (f.got.code == 1364 || f.got.code == 1423) && slices.Contains([]int{1048, 1265, 1406}, f.want.code) && sameState(f.got, f.want)
	}},
	{"a statement has two errors, and panda reports the ONLY_FULL_GROUP_BY violation", func(f *finding) bool {
		return (f.got.code == 1463 || f.got.code == 1055) && slices.Contains([]int{1055, 1140, 1146, 1250, 1356, 1395, 1463, 1267, 1270, 1271}, f.want.code) && (f.last().readOnly || sameState(f.got, f.want))
	}},
	{"MySQL resolves an outer column in a subquery's HAVING to an item of the outer select list", func(f *finding) bool {
		return (f.refusedWith(1052, `'a\d+\.\w+' in (having clause|IN/ALL/ANY)`) || f.refusedWith(1247, `forward reference`)) && f.mentions(`\(SELECT .* HAVING .*a\d+\.`+f.refusedName())
	}},
	{"MySQL gives a number in a user variable the default collation, and does not coerce it to another", func(f *finding) bool {
		mix := `utf8_general_ci,IMPLICIT|utf8_bin,NONE|collations for`
		return (f.refusedWith(1267, mix) || f.refusedWith(1270, mix) || f.refusedWith(1271, mix)) && f.mentions(`'-', @i\)|LPAD\(@i,`)
	}},
	{"panda refuses an unknown system variable when a stored program runs, and not when it is created", func(f *finding) bool {
		return f.refusedWith(1193, ``) && f.got.code == 0 && f.says(`^CREATE .*(SET|,) (NEW\.id|OLD\.id|`+f.refusedName()+`) =`)
	}},
	{"if a SELECT supplies all ids to a table with triggers, MySQL reports the insert id 0, and panda the last id", func(f *finding) bool {
		return f.difference == "insert id" && f.want.insertID == 0 && f.says(`\(id\b[^()]*\) SELECT |INTO v\d+ [^()]*\([^()]*\) SELECT `) && f.mentions(`TRIGGER|\bf\d+\(`)
	}},
	{"MySQL refuses a UNION of two collations; panda coerces the collation of an ENUM, MIN or MAX", func(f *finding) bool {
		return f.refusedWith(1271, `'UNION'`) && f.mentions(`(M(IN|AX)\((a\d+\.)?[sn]\w+\)| ENUM\()`)
	}},
	{"MySQL's temporary table has too few digits for a conditional expression with signed and unsigned branches", func(f *finding) bool {
		return f.difference == "rows" && differsOnlyIn(f.got.reply, f.want.reply, func(got, want string) bool {
			return len(want) > 2 && len(got) > len(want) && strings.Trim(want, "-9") == "" && strings.Trim(got, "-0123456789") == ""
		})
	}},
	{"CONCAT in HAVING appends to the result of a GROUP_CONCAT that it names by its alias", func(f *finding) bool {
		return f.got.code == f.want.code && f.says(`GROUP_CONCAT\(.* HAVING .*\bCONCAT(_WS)?\(('.', )?s[_\d]+,`)
	}},
	{"in an UPDATE that joins a derived table, MySQL applies a view's CHECK OPTION to another row", func(f *finding) bool {
		return f.refusedWith(1369, ``) && f.says(`^UPDATE v\d+ .*JOIN \(SELECT .* SET `)
	}},
	{"5.7 reports a missing default only when a SELECT supplies a valid row; panda reports it at once, as 5.5.9 does", func(f *finding) bool {
		return f.reference.name == "5.7" && (f.got.code == 1364 || f.got.code == 1423) && (f.want.code == 1048 || f.want.code == 0 && f.want.affected == 0) && f.says(`\) SELECT `)
	}},
	{"under SQL_BUFFER_RESULT, MySQL pads the DECIMAL of a CASE with zeros", func(f *finding) bool {
		return f.difference == "rows" && f.says(`SQL_BUFFER_RESULT .*CASE `) && differsOnlyIn(f.got.reply, f.want.reply, func(got, want string) bool {
			return strings.Contains(got, ".") && strings.HasPrefix(want, got) && strings.Trim(want[len(got):], "0") == ""
		})
	}},
	{"MySQL refuses to mix CONVERT(… USING utf8) with a SET, ENUM or MAX in another collation, which yields in panda", func(f *finding) bool {
		return (f.refusedWith(1267, `utf8_general_ci,IMPLICIT`) || f.refusedWith(1271, ``)) && f.mentions(` USING utf8\)`) && f.mentions(`(MAX|MIN|ENUM|SET)\(`)
	}},
	{"under SQL_BUFFER_RESULT, MySQL computes a summary row's expression from the last group's key", func(f *finding) bool {
		return f.difference == "rows" && f.got.rows == f.want.rows && f.says(`^SELECT SQL_BUFFER_RESULT .*(COALESCE|IFNULL)\(.* WITH ROLLUP`)
	}},
	{"if a view has no CHECK OPTION, 5.7 still checks its underlying views; panda and 5.5.9 do not", func(f *finding) bool {
		return f.reference.name == "5.7" && f.got.code == 0 && (f.want.code == 1369 || f.says(`^\w+ IGNORE `) && f.want.affected < f.got.affected) &&
			f.says(`^(INSERT|REPLACE|UPDATE)( IGNORE)?( INTO)? v\d`) && f.earlier(`^CREATE .*VIEW .* FROM v\d+ \w+$`) && f.earlier(`CHECK OPTION$`)
	}},
	{"MySQL refuses to compare a column with a view's MIN or MAX of a literal; panda coerces the literal's collation", func(f *finding) bool {
		return f.refusedWith(1267, `IMPLICIT.*COERCIBLE|COERCIBLE.*IMPLICIT`) && f.got.code == 0 && f.earlier(`^CREATE .*VIEW .*M(IN|AX)\(`)
	}},
	{"MySQL lets NOT IN see the NULL of a group that HAVING removes", func(f *finding) bool {
		return f.got.code == f.want.code && f.says(`(NOT IN|<> ALL) \(SELECT [^()]*(\(SELECT [^()]*\)[^()]*)? GROUP BY [^()]* HAVING `) &&
			(f.got.rows > f.want.rows || f.got.affected > f.want.affected)
	}},
	{"5.7 converts a digest to any character set; panda refuses to, like 5.5.9", func(f *finding) bool {
		return f.reference.name == "5.7" && slices.Contains([]int{1267, 1270, 1271}, f.got.code) && f.mentions(`MD5\(`) && f.earlier(`latin1`)
	}},
	{"5.7 allows several triggers for one event, so it refuses a duplicate trigger because of its name", func(f *finding) bool { return f.got.code == 1235 && f.want.code == 1359 }},
	{"5.7 refuses a REPLACE that deletes a row outside its view", func(f *finding) bool { return f.want.code == replacesHiddenRow && f.reference.name != "8.4" }},
	{"a digest or a formatted date in a view uses the reading session's character set in MySQL, and the creating session's in panda", func(f *finding) bool {
		return f.got.code == 1267 && f.want.code == 0 && f.earlier(`^CREATE .*VIEW .*(MD5|TIME_FORMAT|DATE_FORMAT|MONTHNAME|DAYNAME)\(`) && f.earlier(`^SET NAMES latin1`)
	}},
	{"in a multi-table UPDATE, MySQL stores zero or NULL for the DEFAULT of a column with DEFAULT CURRENT_TIMESTAMP", func(f *finding) bool {
		return f.says(`^UPDATE .*(JOIN|, ).* SET .*dt\d+ = DEFAULT`) && f.earlier(`DEFAULT CURRENT_TIMESTAMP`) &&
			f.stateDiffersOnlyIn(func(_, want string) bool { return want == "0000-00-00 00:00:00" || want == "NULL" })
	}},
	{"MySQL does not find a key of GROUP BY in the WHERE clause of a subquery in HAVING", func(f *finding) bool {
		return f.refusedWith(1054, `\ba\d+\.\w+' in 'where clause'`) && f.mentions(`GROUP BY .*\.`+f.refusedName()+`\b.* HAVING .*\(SELECT .* WHERE .*\.`+f.refusedName()+`\b`)
	}},
	{"MySQL does not find one of two keys of GROUP BY with the same name in HAVING", func(f *finding) bool {
		return f.got.code == 0 && f.refusedWith(1054, `'a\d+\.\w+' in 'having clause'`) && f.says(`GROUP BY(?:[^()]* a\d+\.`+f.refusedName()+`\b){2}.* HAVING `)
	}},
	{"MySQL cannot open a temporary table twice in a statement", func(f *finding) bool { return f.want.code == 1137 && f.earlier(`^CREATE TEMPORARY TABLE t`) }},
	{"MySQL cannot sort long keys in a small sort_buffer_size", func(f *finding) bool { return f.want.code == 1038 && f.earlier(`sort_buffer_size = `) }},
}

func violatesTwoKeys(f *finding) bool {
	codes := []int{1062, 1451, 1452, 1557}
	return f.got.code != f.want.code && slices.Contains(codes, f.got.code) && slices.Contains(codes, f.want.code) && sameState(f.got, f.want)
}

var quotedName = regexp.MustCompile(`(\w+)'`)

// refusedName returns the first name in the original's error message, without a qualifier.
func (f *finding) refusedName() string { return quotedName.FindStringSubmatch(f.want.text[0])[1] }

// refusedWith reports whether only the original fails, with a code and a message that matches a regular expression.
func (f *finding) refusedWith(code int, pattern string) bool {
	return f.want.code == code && f.got.code != code && regexp.MustCompile(pattern).MatchString(f.want.text[0])
}

// says reports whether the last statement matches a regular expression.
func (f *finding) says(pattern string) bool {
	return regexp.MustCompile(pattern).MatchString(f.last().String())
}

// mentions reports whether the last statement, or the definition of a view or program, matches a regular expression.
func (f *finding) mentions(pattern string) bool {
	return f.says(pattern) || f.earlier(`^CREATE .*(?:`+pattern+`)`)
}

// earlier reports whether a statement before the last matches a regular expression.
func (f *finding) earlier(pattern string) bool {
	r := regexp.MustCompile(pattern)
	return slices.ContainsFunc(f.script[:len(f.script)-1], func(s *statement) bool { return r.MatchString(s.String()) })
}

// differsOnlyIn compares the rows that occur in only one of two replies. It reports whether each such row of `got`
// corresponds, field by field, to such a row of `want`.
func differsOnlyIn(got, want reply, corresponds func(got, want string) bool) bool {
	own, others := got.without(want), want.without(got)
	for _, row := range own {
		i := slices.IndexFunc(others, func(other string) bool {
			return slices.EqualFunc(strings.Split(row, "|"), strings.Split(other, "|"), func(a, b string) bool { return a == b || corresponds(a, b) })
		})
		if i < 0 {
			return false
		}
		others = slices.Delete(others, i, i+1)
	}
	return len(own) > 0 && len(others) == 0 && got.rows == want.rows
}

var timestamp = regexp.MustCompile(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d`)

// rewritesNull reports whether only timestamps differ, in rows that have a NULL and that panda has left as they were.
// In an upsert, MySQL also counts more rows.
func rewritesNull(f *finding) bool {
	if f.got.code != f.want.code || f.last().counted && f.got.affected > f.want.affected {
		return false
	}
	if more := f.want.affected - f.got.affected; f.says("ON DUPLICATE KEY UPDATE") && more >= 1 && more <= 3 && f.difference == "affected rows" {
		return true
	}
	for i, query := range stateQueries(f.last()) {
		got, want := f.got.state[i].without(f.want.state[i]), f.want.state[i].without(f.got.state[i])
		if len(got) != len(want) || len(got) == 0 && f.got.state[i].digest != f.want.state[i].digest {
			return false
		}
		for _, row := range got {
			alike := func(other string) bool {
				return slices.EqualFunc(strings.Split(row, "|"), strings.Split(other, "|"), func(a, b string) bool { return a == b || timestamp.MatchString(b) })
			}
			old := slices.ContainsFunc(f.before[query].text, alike)
			if !strings.Contains(row, "NULL|") || !old || !slices.ContainsFunc(want, alike) {
				return false
			}
		}
	}
	return f.difference == differentState && f.earlier("ON UPDATE CURRENT_TIMESTAMP")
}
