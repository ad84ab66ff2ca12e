package mysqlapps

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// The reasons that other servers give for the difference in a shrunk script.
const (
	firstAgrees    = "the shrunk script uses no 5.7 feature, and 5.5.9 gives panda's answer"
	refusalsDiffer = "not judged: the originals refuse a query for different reasons"
)

// explainShrunk returns why the difference in a shrunk script is accepted, or "". A whole application often meets several
// differences between the originals at once, so that none of them can explain it. A shrunk script usually has only one.
func (b *bench) explainShrunk(f *finding) string {
	if b.second == nil || f.got.code == lost {
		return ""
	}
	if f.isShrunk() && f.hasTwoErrors() {
		return twoErrors
	}
	if f.reference == b.plain {
		if f.suspect.method == prepared && f.want.code == 1146 && f.got.code > 0 && sameState(f.got, f.want) {
			return "a statement names a missing table and has a second mistake, which PREPARE reports"
		}
		if f.suspect.method != cached && differsInTrailingZeros(f) {
			return "a cursor or a different plan adds trailing zeros to a conditional expression whose DECIMAL branches differ in scale"
		}
		return ""
	}
	if b.mysql8 && f.isShrunk() {
		if reason := firstReason(mysql8Contradictions, f); reason != "" {
			return reason
		}
	}
	if f.isShrunk() {
		if reason := cmp.Or(firstReason(shrunkRules, f), f.handledRefusal()); reason != "" {
			return reason
		}
	}
	switch {
	case f.reference != b.original && f.isRepeatedBy(b.original, f.script):
		return firstAgrees
	case f.losesUnmatchedRows(f.reference), f.losesUnmatchedRows(b.second):
		return outerJoinLosesRows
	case f.dependsOnCachedRoutine(b.scratch[f.reference.server]):
		return routineKeepsState
	case f.got.code == 0 && !b.mysql8 && f.isRepeatedBy(b.newest, inNewestSyntax(f.script)):
		return laterCorrected
	case f.witness != nil && partsAgree(f.last(), f.got, f.want, f.testimony):
		return eachPartAgrees
	case f.isShrunk() && f.hasTwoCauses():
		return twoCauses
	case f.witness != nil && f.last().readOnly && !f.last().anyError && f.want.code > 0 && f.testimony.code > 0 && f.want.code != f.testimony.code:
		return refusalsDiffer
	}
	return ""
}

// isRepeatedBy reports whether another server gives panda's answer, and accepts every earlier statement that panda accepts.
func (f *finding) isRepeatedBy(p *path, script []*statement) bool {
	own, other := f.suspect.run(f.script, 0, false), p.run(script, 0, false)
	last := &other[len(other)-1]
	return last.code == f.got.code && f.isAnswerOf(last) && slices.EqualFunc(own, other, func(a, b outcome) bool { return a.code != 0 || b.code == 0 })
}

// isShrunk reports whether the script is small enough to match it against rules, and to run each of its variants.
func (f *finding) isShrunk() bool {
	const statementsMax, bytesMax = 25, 4000
	size := 0
	for _, s := range f.script {
		size += len(s.String())
	}
	return len(f.script) <= statementsMax && size <= bytesMax
}

var mixOfCollations = []int{1267, 1270, 1271}

// shrunkRules recognize a difference by the text of its script. They would match too much in a whole application.
var shrunkRules = []rule{
	{"in a trigger of MySQL, NOT IN remembers a NULL from an earlier row", func(f *finding) bool {
		return f.earlier(`^CREATE TRIGGER .*((NEW|OLD)\.\w+ NOT IN \(SELECT|NOT IN \([^()]*(NEW|OLD)\.)`) && f.agreesAfter(`, NULL([,)])`, `, 0$1`)
	}},
	{"for NULL NOT IN a UNION whose first SELECT is not correlated, MySQL reuses an earlier row's answer", func(f *finding) bool {
		const union = `NOT IN \((SELECT .*) UNION (SELECT .*)\)$`
		return f.says(union) && f.originalAgreesAfter(union, `NOT IN ($2 UNION $1)`)
	}},
	{"MySQL negates ALL wrongly under two NOTs", func(f *finding) bool {
		return f.mentions(`NOT \(+NOT \([^()]* ALL \(`) && f.originalAgreesAfter(`NOT (\(+)NOT `, `$1`)
	}},
	{"MySQL gives panda's answer once IN with a list of rows is written as comparisons", func(f *finding) bool {
		return f.mentions(inTwoRows) && f.originalAgreesAfter(inTwoRows, `($3($1 = $4 AND $2 = $5 OR $1 = $6 AND $2 = $7))`)
	}},
	{"5.5.9 cannot read a view that it has created, and gives panda's answer for a table with the view's rows", func(f *finding) bool {
		return f.refusedWith(1356, ``) && f.originalAgreesAfter(`^CREATE [^(]*VIEW (`+f.refusedName()+`) AS `, `CREATE TABLE $1 AS `)
	}},
	{"a join view's CHECK OPTION refuses an UPDATE in MySQL, although all rows stay in the view", func(f *finding) bool {
		return f.refusedWith(1369, ``) && f.got.code == 0 && f.says(`^UPDATE `) && f.keepsRowsIn(f.refusedName()) && f.originalAgreesAfter(checkOption, ``)
	}},
	{"MySQL leaves the values as they are when ALTER gives a DOUBLE a precision; panda converts them", func(f *finding) bool {
		return f.says(`^ALTER .* MODIFY c DOUBLE\(`) && f.earlier(`(?i)\bc double[ ,)]`) && f.want.code == 0 && f.want.affected == 0 &&
			f.agreesAfter(`( MODIFY c DOUBLE.*)`, `$1, ADD forces_copy INT`)
	}},
	{"ANY compares a UNION of FLOAT(m,d) and DOUBLE exactly in panda, and by each part's decimals in MySQL", func(f *finding) bool {
		return f.says(`= ANY \(SELECT .* UNION `) && f.earlier(`(?i)float\(7,2\)`) && f.agreesAfter(`(?i)float\(7,2\)`, `DOUBLE(7,2)`)
	}},
	{"MySQL's INSERT … SELECT does not round a value for a DOUBLE(m,d) if it passes through a temporary table", func(f *finding) bool {
		const sorted = `^(INSERT|REPLACE) .*\) SELECT .* (ORDER|GROUP) BY `
		return (f.says(sorted) || f.earlier(sorted)) && f.earlier(`(?i)double\(12,3\)`) && f.agreesAfter(`(?i)double\(12,3\)`, `DOUBLE`)
	}},
	{"in BETWEEN, MySQL ignores the time of day in one bound if the other is a number", func(f *finding) bool {
		const timeFirst, numberFirst = `(BETWEEN '[-\d]+ [:\d]+' AND )(\d{4})(\d\d)(\d\d)\b`, `BETWEEN (\d{4})(\d\d)(\d\d)( AND '[-\d]+ [:\d]+')`
		return f.mentions(timeFirst) && f.originalAgreesAfter(timeFirst, `$1'$2-$3-$4'`) ||
			f.mentions(numberFirst) && f.originalAgreesAfter(numberFirst, `BETWEEN '$1-$2-$3'$4`)
	}},
	{"MySQL leaves a cursor open if an EXIT handler ends its block", func(f *finding) bool {
		return f.refusedWith(1325, ``) && f.earlier(`EXIT HANDLER .* CURSOR FOR `)
	}},
	{"trailing zeros differ if a condition chooses between DECIMAL scales, or a subquery gives the scale of ROUND or TRUNCATE", differsInTrailingZeros},
	{"5.7 lets an UPDATE join a view whose subquery reads the target; panda refuses that, like 5.5.9", func(f *finding) bool {
		return f.reference.name == "5.7" && f.got.code == 1443 && f.earlier(`^CREATE .*VIEW .*\(SELECT `)
	}},
	{"the servers differ in which mixes of collations they refuse, for a computed column of a view or derived table", func(f *finding) bool {
		return f.got.code != f.want.code && (slices.Contains(mixOfCollations, f.got.code) || slices.Contains(mixOfCollations, f.want.code)) &&
			f.mentions(`AS CHAR\)|MD5\(| USING utf8\)`) && f.mentions(`VIEW |\) AS a\d`)
	}},
	{"5.5.9 cannot read a view that is sorted by a constant or by a position", func(f *finding) bool {
		return (f.refusedWith(1356, ``) || f.refusedWith(1054, `'\d+' in 'order clause'`)) && f.earlier(`^CREATE .*VIEW .*( \d+ AS \w+.* ORDER BY|ORDER BY.* \d\b)`)
	}},
	{"MySQL resolves an alias in a subquery's ORDER BY to the outer item of the same name", func(f *finding) bool {
		return f.refusedWith(1247, `forward reference`) && f.mentions(`ORDER BY `+f.refusedName()+`\b[^()]*\).* AS `+f.refusedName())
	}},
	{"under ONLY_FULL_GROUP_BY, 5.5.9 refuses the MIN or MAX that it makes of ANY or ALL", func(f *finding) bool {
		return f.refusedWith(1140, ``) && f.mentions(`[<>]=? (ANY|ALL) \(SELECT`)
	}},
	{"in a strict write, MySQL stores the 1 of a rewritten IN subquery in a DATE or DATETIME column", func(f *finding) bool {
		return f.refusedWith(1292, `Incorrect date(time)? value: '1'`) && f.mentions(`(IN|= ANY|<> ALL) \(SELECT .* UNION`) &&
			(f.got.code == 0 && f.originalAgreesAfter(`STRICT_\w+`, `NO_ENGINE_SUBSTITUTION`) || f.originalAgreesAfter(inSubquery, `$1 (SELECT * FROM $2 listed)`))
	}},
	{"a row violates both a unique key and a foreign key, and a handler tells the two errors apart", func(f *finding) bool {
		return f.earlier(`(HANDLER|CONDITION) FOR (1062|1048, 1452)`) && violatesTwoKeys(f.withoutHandlers())
	}},
	{"a table's trigger hides the insert id of LAST_INSERT_ID(expression) in MySQL", func(f *finding) bool {
		return f.difference == "insert id" && f.want.insertID == 0 && f.says(`LAST_INSERT_ID\(\w`) && f.earlier(`^CREATE TRIGGER`)
	}},
	{"in a strict write, panda refuses to compute with a JSON null that has passed through IFNULL", func(f *finding) bool {
		return f.got.code == 3156 && f.mentions(`IFNULL\(JSON_EXTRACT\(`) && f.earlier(`STRICT`)
	}},
	{"when SET @v = f() fails, 5.5.9 changes the character set of the variable's old value", func(f *finding) bool {
		return f.got.code > 0 && f.says(`^SET @result = f`) && f.stateDiffersOnlyIn(func(got, want string) bool { return strings.ReplaceAll(got, "þ", "Ã¾") == want })
	}},
	{"MySQL reports the id of a row that INSERT IGNORE has skipped for a CHECK OPTION", func(f *finding) bool {
		return f.difference == "insert id" && f.says(`^INSERT IGNORE INTO v`) && f.agreesAfter(checkOption, ``)
	}},
	{"only one server reports the explicit id of a row that INSERT IGNORE has skipped for a CHECK constraint", func(f *finding) bool {
		return f.difference == "insert id" && f.says(`^INSERT IGNORE INTO \w+ (\(id\b|VALUES \(\d)`) && f.agreesAfter(`CHECK \(`, `CHECK (TRUE OR `)
	}},
	{"MySQL's ALTER rounds a small negative fraction to an unsigned 0, even in strict mode", func(f *finding) bool {
		return f.got.code == 1264 && f.want.code == 0 && f.says(`^ALTER .* UNSIGNED`) && f.earlier(`\(-0\.`)
	}},
	{"a DELETE's own ON DELETE SET NULL changes the rows that MySQL has yet to read", func(f *finding) bool {
		return f.got.code == 0 && f.want.code == 0 && f.says(`^DELETE .* WHERE .*ref\d`) && f.refersToItself(`ON DELETE SET NULL`) &&
			f.agreesAfter(` ORDER BY `, ` ORDER BY id * 0, `) // a sort makes MySQL find all rows first
	}},
	{"a row that refers to itself gets a new key: MySQL checks the row's old reference, and panda its new one", rekeysOwnParent},
	{"in a view with ROLLUP, MySQL recomputes a key from the NULL of a later key", func(f *finding) bool {
		return f.difference == "rows" && f.earlier(`^CREATE .*VIEW .*GROUP BY [^()]*\b[a-z]+_\d+, [^()]* WITH ROLLUP`) &&
			differsOnlyIn(f.got.reply, f.want.reply, func(_, want string) bool { return want == "NULL" })
	}},
	{"under SQL_BUFFER_RESULT, MySQL sorts a view's rounded DECIMAL in the wrong order", func(f *finding) bool {
		return f.difference == "rows" && f.got.rows == f.want.rows && len(f.got.without(f.want.reply)) == 0 && f.says(`SQL_BUFFER_RESULT`) && f.earlier(`VIEW .*ROUND\(`)
	}},
	{"MySQL compares two constants by their collation if both must equal one binary column", func(f *finding) bool {
		return f.difference == "rows" && f.says(`x\w+ = '[aA] ?' AND \S*x\w+ = '[aA] ?'`)
	}},
	{"MySQL lets ALL see the NULL of a row that HAVING removes", func(f *finding) bool {
		return f.got.code == f.want.code && len(f.want.without(f.got.reply)) == 0 && f.got.rows > f.want.rows && f.says(`(NOT IN|<> ALL| = ALL) \(SELECT .* HAVING `)
	}},
	{"after a search past the end of a MyISAM index, MySQL's HANDLER continues from a different row", func(f *finding) bool {
		return f.says(`^HANDLER .* (NEXT|PREV)`) && f.got.code == 0 && f.got.rows == 0 && f.earlier(`ENGINE=MyISAM`) && f.earlier(`^HANDLER .*[<>]`)
	}},
	{"MySQL refuses an INSERT through a join view because of the table that it does not change", func(f *finding) bool {
		return (f.refusedWith(1471, ``) || f.refusedWith(1442, ``)) && f.mentions(`INSERT (IGNORE )?INTO v`) && f.earlier(`^CREATE .*VIEW .* JOIN `)
	}},
	{"panda evaluates LAST_INSERT_ID(id) in an upsert whose earlier assignment has failed", func(f *finding) bool {
		return f.got.code > 0 && f.got.code == f.want.code && f.says(`, \S+ = LAST_INSERT_ID\(`) && sameState(f.got.withoutVariables(), f.want.withoutVariables())
	}},
	{"MySQL treats a row as changed if NULL replaces NULL in a column that has a default, and updates its TIMESTAMP", func(f *finding) bool {
		const stamped = ` ON UPDATE CURRENT_TIMESTAMP`
		return f.earlier(stamped) && f.originalAgreesAfter(` DEFAULT ('[^']*'|[-\d.]+)([,)])`, `$2`) && f.agreesAfter(stamped, ``)
	}},
	{"5.7 does not reset the aggregates in the HAVING of EXISTS if an outer row has no match", func(f *finding) bool {
		return f.reference.name == "5.7" && f.says(`EXISTS \(SELECT .* HAVING `) && !f.says(`GROUP BY`) &&
			f.originalAgreesAfter(`(COUNT\(DISTINCT [^()]*\))`, `IF(COUNT(*), $1, 0)`)
	}},
	{"panda undoes a statement of a function or trigger whose error a handler catches; MySQL keeps its earlier rows", keepsEarlierRows},
	{"panda refuses an alias in HAVING under ONLY_FULL_GROUP_BY, like 5.5.9, which reaches the query in a simpler script", func(f *finding) bool {
		if f.got.code != 1463 || f.witness == nil || compare(f.last(), f.want, f.testimony) == "" || !f.earlier(`^CREATE TRIGGER .* HAVING `) {
			return false
		}
		relaxed := f.replaced(`ONLY_FULL_GROUP_BY`, `NO_ENGINE_SUBSTITUTION`)
		return compare(f.last(), f.lastOutcome(f.suspect, relaxed, false), f.testimony) == "" && f.sharesError(f.suspect, f.got, f.reference)
	}},
	{"MySQL refuses to compare a latin1 column with LOWER or UPPER of HEX; panda sees that the text is ASCII", func(f *finding) bool {
		return f.refusedWith(1267, `latin1.*COERCIBLE`) && f.originalAgreesAfter(`((LOWER|UPPER)\(HEX\([^()]*\)\))`, `CONVERT($1 USING latin1)`)
	}},
	{"both servers refuse a mix of collations in CASE, and count its operands differently", func(f *finding) bool {
		return slices.Contains(mixOfCollations, f.got.code) && slices.Contains(mixOfCollations, f.want.code) && f.refusedWith(f.want.code, `'case'`) &&
			strings.Contains(f.got.text[0], `'case'`) && sameState(f.got, f.want)
	}},
	{"MySQL lets a trigger or an automatic TIMESTAMP take a row out of a view with CHECK OPTION", stampsRowOutOfView},
	{"in an upsert, 5.5.9 reads the NULL of an outer-joined view as 0, and 5.7 lets a trigger replace it", func(f *finding) bool {
		const assigned = `(ON DUPLICATE KEY UPDATE t\d\.\w+ = )a\d+\.\w+$`
		return f.got.code == 1048 && f.says(`LEFT JOIN v\d+ .*`+assigned) &&
			f.originalAgreesAfter(`^CREATE TRIGGER .*BEFORE UPDATE .*`, `DO 0`) && f.originalAgreesAfter(assigned, `${1}NULL`)
	}},
	{"panda's TIMESTAMP(date, time) is a string, as in 5.5.9, so a UNION does not add a time to the dates below it", func(f *finding) bool {
		call := `\bTIMESTAMP` + parenthesized(4)
		return f.witness != nil && f.says(call+`.* UNION `) &&
			compare(f.last(), f.lastOutcome(f.suspect, f.replaced(call, `CAST($0 AS DATETIME)`), false), f.testimony) == ""
	}},
}

// stampsRowOutOfView reports whether an UPDATE that panda refuses removes a row from the original's view, and does so only
// because of a BEFORE trigger or ON UPDATE CURRENT_TIMESTAMP.
func stampsRowOutOfView(f *finding) bool {
	if f.got.code != 1369 || f.want.code != 0 || !f.says(`^UPDATE `) {
		return false
	}
	view := quotedName.FindStringSubmatch(f.got.text[0])[1]
	lostRows := func(script []*statement) (rows int, ok bool) {
		before, after := f.queryAfter(f.reference, script[:len(script)-1], "SELECT 1 FROM ", view), f.queryAfter(f.reference, script, "SELECT 1 FROM ", view)
		return before.rows - after.rows, before.code == 0 && after.code == 0
	}
	with, ok := lostRows(f.script)
	without, plainOK := lostRows(f.replaced(` ON UPDATE CURRENT_TIMESTAMP|^(CREATE TRIGGER \w+ BEFORE UPDATE .*? BEGIN ).*(END)$`, `$1$2`))
	return ok && plainOK && with > 0 && without == 0
}

// keepsEarlierRows reports whether both servers fail alike without the handlers, and agree once an INSERT of two rows
// is split into two statements in panda.
func keepsEarlierRows(f *finding) bool {
	insertsTwo := `(INSERT INTO \w+ \([^()]*\) VALUES )(` + parenthesized(4) + `), (` + parenthesized(4) + `); `
	if f.difference != differentState || !f.earlier(`^CREATE (FUNCTION|TRIGGER) .*CONTINUE HANDLER .*`+insertsTwo) {
		return false
	}
	bare := f.withoutHandlers()
	return bare.got.code > 0 && bare.difference == "" && compare(f.last(), f.lastOutcome(f.suspect, f.replaced(insertsTwo, `$1$2; $1$3; `), false), f.want) == ""
}

// replaced returns the script with each match of a pattern replaced.
func (f *finding) replaced(pattern, replacement string) []*statement {
	r := regexp.MustCompile(pattern)
	return rewriteTexts(f.script, func(text string) string { return r.ReplaceAllString(text, replacement) })
}

// agreesAfter reports whether both servers agree, with panda's result code, once a pattern is replaced in the script.
func (f *finding) agreesAfter(pattern, replacement string) bool {
	script := f.replaced(pattern, replacement)
	got := f.lastOutcome(f.suspect, script, false)
	return got.code == f.got.code && compare(f.last(), got, f.lastOutcome(f.reference, script, false)) == ""
}

// originalAgreesAfter reports whether an original gives panda's answer after a replacement that keeps the meaning.
func (f *finding) originalAgreesAfter(pattern, replacement string) bool {
	script := f.replaced(pattern, replacement)
	return f.isAnswerOf(f.lastOutcome(f.reference, script, false)) || f.witness != nil && f.isAnswerOf(f.lastOutcome(f.witness, script, false))
}

// inTwoRows captures the six operands of (a, b) NOT IN ((c, d), (e, f)), and its optional NOT.
var inTwoRows = strings.ReplaceAll(`\(_, _\) (NOT )?IN \(\(_, _\), \(_, _\)\)`, "_", `('[^']*'|[-@\w.]+|\w*`+parenthesized(4)+`)`)

// inSubquery captures the operator and the subquery of IN and its synonyms.
var inSubquery = `(IN|= ANY|<> ALL) (\(SELECT (?:[^()]|` + parenthesized(6) + `)*\))`

// parenthesized returns a pattern for a text in parentheses, which may nest to a depth.
func parenthesized(depth int) string {
	return strings.Repeat(`\((?:[^()]|`, depth) + `[^()]` + strings.Repeat(`)*\)`, depth)
}

var violatedKey = regexp.MustCompile("`(t\\d)`, CONSTRAINT .*`(ref\\d)`\\) REFERENCES `(t\\d)`")

// rekeysOwnParent reports whether the original refuses a new key only because a row refers to itself. Panda must either
// fail with the same effects, or store what the original stores without the check, and leave no orphan.
func rekeysOwnParent(f *finding) bool {
	if !f.refusedWith(1451, violatedKey.String()) || !f.mentions(`UPDATE .*\bid = `) {
		return false
	}
	m := violatedKey.FindStringSubmatch(f.want.text[0])
	table, key := m[1], m[2]
	unlink := "UPDATE " + table + " SET " + key + " = NULL WHERE id = " + key
	if table != m[3] || f.originalAfter(unlink).code == 1451 {
		return false
	}
	if bare := f.withoutHandlers(); bare.got.code != 0 {
		return slices.Contains([]int{1062, 1452}, bare.got.code) && sameState(bare.got, bare.want) && bare.originalAfter(unlink).code == bare.got.code
	}
	orphans := f.queryAfter(f.suspect, f.script, "SELECT 1 FROM ", table, " WHERE ", key, " NOT IN (SELECT id FROM ", table, ")")
	return orphans.code == 0 && orphans.rows == 0 && f.isAnswerOf(f.originalAfter("SET foreign_key_checks = 0"))
}

// originalAfter returns the original's outcome if another statement precedes the last one.
func (f *finding) originalAfter(text ...any) *outcome {
	return f.lastOutcome(f.reference, slices.Insert(slices.Clone(f.script), len(f.script)-1, &statement{node: seq(text...)}), false)
}

const checkOption = ` WITH \w* ?CHECK OPTION`

var assignsInteger = regexp.MustCompile(`( SET|,) (\w+\.)?(id|ref\d|i_?\d+) = `)

// keepsRowsIn reports whether an UPDATE removes no row from a join view of the original. The view joins integers, which
// the UPDATE must not assign. So no row gains a partner, which would hide the loss of another row in the count.
func (f *finding) keepsRowsIn(view string) bool {
	if !f.earlier(`VIEW .* JOIN .* ON \w+\.id = `) || assignsInteger.MatchString(f.last().String()) {
		return false
	}
	unchecked := f.replaced(checkOption, ``)
	before := f.queryAfter(f.reference, unchecked[:len(unchecked)-1], "SELECT 1 FROM ", view).rows
	return before > 0 && before == f.queryAfter(f.reference, unchecked, "SELECT 1 FROM ", view).rows
}

func (f *finding) queryAfter(p *path, script []*statement, query ...any) *outcome {
	return f.lastOutcome(p, append(slices.Clone(script), &statement{node: seq(query...), readOnly: true}), false)
}

var trailingZeros = regexp.MustCompile(`\.0*$|(\.\d*[1-9])0*$`)

// differsInTrailingZeros applies only to a query's rows, never to stored values.
func differsInTrailingZeros(f *finding) bool {
	sameNumber := func(got, want string) bool {
		return trailingZeros.ReplaceAllString(got, "$1") == trailingZeros.ReplaceAllString(want, "$1")
	}
	return f.mentions(choosesScale.String()) && f.mentions(`\bd[_\d]`) &&
		f.difference == "rows" && differsOnlyIn(f.got.reply, f.want.reply, sameNumber)
}

// stateDiffersOnlyIn applies differsOnlyIn to each table and to the variables.
func (f *finding) stateDiffersOnlyIn(corresponds func(got, want string) bool) bool {
	return f.difference == differentState && slices.EqualFunc(f.got.state, f.want.state, func(got, want reply) bool {
		return got.digest == want.digest || differsOnlyIn(got, want, corresponds)
	})
}

// withoutVariables returns the outcome of a write without the session's variables.
func (o *outcome) withoutVariables() *outcome { return &outcome{o.reply, o.state[:len(o.state)-1]} }

// refersToItself reports whether a table has a foreign key to itself, whose actions begin with the given text.
func (f *finding) refersToItself(actions string) bool {
	return slices.ContainsFunc(f.script, func(s *statement) bool {
		m := createdTable.FindStringSubmatch(s.String())
		return m != nil && strings.Contains(s.String(), strings.TrimSpace("REFERENCES "+m[2]+" (id) "+actions))
	})
}
