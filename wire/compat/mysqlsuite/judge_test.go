package mysqlsuite

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	lockWaitTimeout = 1205
	// timeoutsMax limits the lock timeouts in the replay of one file, because each takes a second. They occur if panda
	// keeps a lock.
	timeoutsMax = 8
)

var (
	// describesServer matches the statements whose rows are about the server's plans, counters, files and messages.
	describesServer = regexp.MustCompile(`(?is)^[\s(]*(explain|help|desc(ribe)?\s+(extended|select)|show\s+(\w+\s+)?` +
		`(status|variables|processlist|engines?|plugins|privileges|warnings|errors|profiles?|logs|open|binlog|count))\b|` +
		`performance_schema\W+\w+_status|information_schema\W+(\w+_(status|variables)|processlist|engines|plugins|profiling|innodb_\w+)|@@(\w+\.)?(warning|error)_count`)
	// The pattern `unrepeatable` matches the statements on which two servers can agree only by chance.
	unrepeatable = regexp.MustCompile(`(?i)\b(sysdate|uuid_short|connection_id|utc_time\w*)\s*\(\s*\)`)
	countsRows   = regexp.MustCompile(`(?is)^\s*(insert|replace|update|delete|load|call|execute|create\s.*\bselect)\b`)
)

// statistic matches the columns of SHOW and information_schema that hold estimates, file sizes and times of day.
var statistic = regexp.MustCompile(`(?i)^(cardinality|(table_)?rows|avg_row_length|(max_)?data_length|index_length|data_free|(create|update|check)_time|created|modified|last_altered)$`)

func (a *answer) hideStatistics(st step) *answer {
	if text := strings.ToLower(st.Text); strings.HasPrefix(text, "show") || slices.Contains(a.Columns, "Check_time") || strings.Contains(text, "information_schema") {
		for i, column := range a.Columns {
			for _, row := range a.Rows {
				if len(row) == len(a.Columns) && statistic.MatchString(column) {
					row[i] = "#"
				}
			}
		}
	}
	return a
}

// The function `differ` describes the first difference between two answers to a step, or returns "".
func differ(st step, a, b *answer) string {
	switch {
	case a.Code == noAnswer || b.Code == noAnswer:
		return "no answer"
	case a.Code != 0 && b.Code == 0:
		return "fails"
	case a.Code == 0 && b.Code != 0:
		return "succeeds"
	case a.Code != 0:
		return ""
	}
	if !slices.EqualFunc(a.Rows, b.Rows, slices.Equal) && !describesServer.MatchString(st.Text) {
		if st.Action == "table" {
			return "table"
		}
		if !slices.EqualFunc(sortedRows(a.Rows), sortedRows(b.Rows), slices.Equal) {
			return "rows"
		}
		if !st.AnyOrder && !sameOrder(st.Text, a, b) {
			return "order"
		}
	}
	switch {
	case a.Affected != b.Affected && countsRows.MatchString(st.Text):
		return "affected"
	case a.InsertID != b.InsertID && countsRows.MatchString(st.Text):
		return "insert id"
	case !slices.Equal(a.Columns, b.Columns) && !describesServer.MatchString(st.Text):
		return "names"
	}
	return ""
}

var (
	literal     = regexp.MustCompile(`(?s)'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"`)
	parentheses = regexp.MustCompile(`\([^()]*\)`)
	orderClause = regexp.MustCompile(`(?s)^.*\b(?:order|group)\s+by\b(.*?)(?:\b(?:limit|having|with|for|lock|into|procedure)\b.*)?$`)
	sortKey     = regexp.MustCompile(`(?s)^\s*(?:\w+\.)*(.*?)(?:\s+(?:asc|desc))?\s*$`)
)

// outerText returns a statement in lower case, without the contents of its strings and parentheses.
func outerText(statement string) string {
	text := literal.ReplaceAllString(strings.ToLower(strings.ReplaceAll(statement, "`", "")), "''")
	for parentheses.MatchString(text) {
		text = parentheses.ReplaceAllString(text, "[]")
	}
	return text
}

// sameOrder reports whether two permutations of the same rows agree as far as the statement fixes their order. If a
// sort key is not among the columns, ties cannot be detected, so the order must match exactly.
func sameOrder(statement string, a, b *answer) bool {
	text := outerText(statement)
	m := orderClause.FindStringSubmatch(text)
	if m == nil || strings.Contains(m[1], "union") || strings.TrimSpace(m[1]) == "null" || strings.Contains(text, "union") && !strings.Contains(text, "order") {
		return true
	}
	for key := range strings.SplitSeq(m[1], ",") {
		name := sortKey.FindStringSubmatch(key)[1]
		column := slices.IndexFunc(a.Columns, func(c string) bool { return strings.EqualFold(c, name) })
		if position, err := strconv.Atoi(name); err == nil {
			column = position - 1
		}
		if column < 0 || !slices.EqualFunc(a.Rows, b.Rows, func(x, y []string) bool {
			return column < len(x) && column < len(y) && strings.EqualFold(strings.TrimRight(x[column], " "), strings.TrimRight(y[column], " "))
		}) {
			return false
		}
	}
	return true
}

// A lineage tracks which tables, views, routines, prepared statements and user variables are no longer the same in
// panda as in the originals. If a statement uses such an object, an error from panda counts as a consequence of an
// earlier difference.
type lineage struct {
	diverged map[string]bool
	uses     map[string][]string // the words in the definition of a view, routine or prepared statement, or in a table's triggers
}

const objectName = "(?:[`\"]?\\w+[`\"]?\\.)?[`\"]?([\\w$]+)"

var (
	definition = regexp.MustCompile(`(?s)^\s*(?:(?:create|alter)\b.*?\b(?:view|procedure|function)|create\b.*?\btrigger\b.*?\bon|prepare)\s+` + objectName)
	target     = regexp.MustCompile(`(?s)^\s*(?:(?:create|alter|drop|rename|load)\b.*?\b(?:tables?|view|procedure|function|event|database|schema|on)|insert|replace|update|delete|truncate|prepare|handler)` +
		`(?:\s+(?:if|not|exists|into|ignore|low_priority|delayed|from|table)\b)*\s*` + objectName)
	newName  = regexp.MustCompile(`\b(?:rename(?:\s+to|\s+as)?|to)\s+` + objectName)
	assigned = regexp.MustCompile(`^\s*(set|call|execute)\b|:=|\binto\s+@`)
	removal  = regexp.MustCompile(`^\s*(drop\s+(temporary\s+)?(tables?|view|procedure|function|database|schema|event)|deallocate|prepare)\b`)
)

func (l *lineage) affects(words []string, seen map[string]bool) bool {
	return slices.ContainsFunc(words, func(word string) bool {
		if l.diverged[word] {
			return true
		}
		if l.uses[word] == nil || seen[word] {
			return false
		}
		seen[word] = true
		return l.affects(l.uses[word], seen)
	})
}

// The method `follow` records a step, together with the way in which panda's answer differs from both originals. It
// reports whether the step uses an object that had already diverged.
func (l *lineage) follow(st step, difference string, failed bool) (consequence bool) {
	if st.Action == "table" {
		consequence = l.diverged[tableWord(st.Name)]
		l.diverged[tableWord(st.Name)] = difference != ""
		return consequence
	}
	text := strings.ToLower(st.Text)
	words := wordsOf(text)
	consequence = len(l.diverged) > 0 && l.affects(words, map[string]bool{})
	if removal.MatchString(text) && (!failed || text[0] == 'd') {
		if text[0] == 'p' {
			words = words[:min(2, len(words))]
		}
		for _, word := range words {
			delete(l.diverged, word)
			delete(l.uses, word)
		}
	}
	if m := definition.FindStringSubmatch(text); m != nil && !failed {
		l.uses[m[1]] = append(l.uses[m[1]], wordsOf(text)...)
		if difference == "" {
			return consequence
		}
	}
	changed := difference == "fails" || difference == "succeeds" || consequence && !removal.MatchString(text)
	if m := target.FindStringSubmatch(text); m != nil && changed {
		l.diverged[m[1]] = true
		for _, m := range newName.FindAllStringSubmatch(text, -1) {
			l.diverged[m[1]] = true
		}
	}
	if assigned.MatchString(text) {
		for _, word := range words {
			if word[0] == '@' && (changed || difference != "") {
				l.diverged[word] = true
			}
		}
	}
	if m := constantAssignment.FindStringSubmatch(text); m != nil && difference == "" {
		delete(l.diverged, m[1])
	}
	return consequence
}

var constantAssignment = regexp.MustCompile(`^\s*set\s+(@\w+)\s*:?=[^@(]*$`)

// A finding is a step at which panda's answer matches neither original.
type finding struct {
	step       step
	statement  string // if the step reads a table's contents, this is the preceding write
	respect    string
	class      string // see the package comment
	have       *answer
	old, newer *answer
	inherited  bool // the step uses an object that an earlier difference has changed
}

func (f *finding) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "== %s %s: %s %s\n%.3000s\n", f.class, f.step.Place, f.respect, f.step.Name, f.statement)
	fmt.Fprintf(&b, "  panda: %s\n  MySQL: %s\n", describe(f.have, f.old, f.respect), describe(f.old, f.have, f.respect))
	if f.inherited {
		b.WriteString("  (after an earlier difference)\n")
	}
	if f.class == "undecided" && f.old != f.newer {
		fmt.Fprintf(&b, "  5.7:   %s\n", describe(f.newer, f.have, f.respect))
	}
	return b.String()
}

// describe prints an answer. For a long result, it shows only the rows that the other answer lacks.
func describe(a, other *answer, respect string) string {
	switch {
	case a.Code == noAnswer:
		return a.Message
	case a.Code != 0:
		return fmt.Sprintf("error %d %.200s", a.Code, a.Message)
	case a.Columns == nil:
		return fmt.Sprintf("ok, %d affected, insert id %d", a.Affected, a.InsertID)
	case respect == "names":
		return fmt.Sprintf("%q", a.Columns)
	}
	others, text := map[string]int{}, fmt.Sprintf("%d rows", a.Count)
	if len(a.Rows) > 6 && respect != "order" {
		text += ", not in the other"
		for _, row := range other.Rows {
			others[strings.Join(row, "|")]++
		}
	}
	for _, row := range a.Rows {
		line := strings.Join(row, "|")
		if others[line]--; others[line] < 0 && len(text) < 500 {
			text += fmt.Sprintf(" %.700q", strings.ReplaceAll(line, null, "NULL"))
		}
	}
	return text
}

var (
	creation   = regexp.MustCompile(`(?i)^\s*create\s+(table|view|procedure|function)\s+(?:if\s+not\s+exists\s+)?([\w.]+)`)
	takesLocks = regexp.MustCompile(`(?i)^\s*lock\s+table`)
)

// undo reverts a CREATE or LOCK TABLES that only panda has accepted, so that the following statements can be compared.
// It reports whether it reverted the statement.
func undo(play func(step) *answer, st step, refusal *answer) bool {
	switch m := creation.FindStringSubmatch(st.Text); {
	case m != nil && !strings.Contains(refusal.Message, "already exists"):
		st.Text = "DROP " + m[1] + " " + m[2]
	case takesLocks.MatchString(st.Text):
		st.Text = "UNLOCK TABLES"
	default:
		return false
	}
	return play(st).Code == 0
}

// surplus counts how much more often each row occurs in a than in b. The column names and the error count as a row.
func surplus(a, b *answer) map[string]int {
	counts := map[string]int{}
	for sign, side := range map[int]*answer{1: a, -1: b} {
		counts[fmt.Sprint(side.Code, side.Columns)] += sign
		for _, row := range side.Rows {
			counts[strings.Join(row, "\x00")] += sign
		}
	}
	maps.DeleteFunc(counts, func(_ string, n int) bool { return n == 0 })
	return counts
}

// replay plays a recording on panda. The result `compared` counts the statements on which the originals agree.
func (r *recording) replay(play func(step) *answer) (findings []*finding, compared int) {
	l := &lineage{diverged: map[string]bool{}, uses: map[string][]string{}}
	statement, inherited, timeouts := "", false, 0
	reported := map[string]map[string]int{} // each table's surplus when it was last read
	for i, st := range r.Steps {
		old, newer := r.answers(i)
		f := &finding{step: st, have: play(st).hideStatistics(st), old: old.hideStatistics(st), newer: newer.hideStatistics(st), class: "new"}
		if f.respect = differ(st, f.have, old); f.respect != "" && old != newer && differ(st, f.have, newer) == "" {
			if f.have.Code != 0 && st.Action == "query" {
				findings = append(findings, &finding{st, st.Text, f.respect, "later", f.have, f.old, f.newer, false})
			}
			f.respect = ""
		}
		agreed := old == newer || differ(st, old, newer) == ""
		consequence := false
		if f.respect != "succeeds" || !agreed || !undo(play, st, old) {
			consequence = l.follow(st, f.respect, f.have.Code != 0)
		}
		if st.Action != "table" {
			statement, inherited = st.Text, consequence || f.respect != ""
		} else {
			consequence = consequence || inherited
			before := reported[st.Name]
			if reported[st.Name] = surplus(f.have, old); maps.Equal(before, reported[st.Name]) {
				continue
			}
		}
		if agreed && st.Action == "query" {
			compared++
		}
		switch f.statement, f.inherited = statement, consequence; {
		case f.respect == "":
			continue
		case f.have.Code == noAnswer:
			return append(findings, f), compared
		case consequence && f.have.Code != 0:
			f.class = "consequence"
		case consequence && st.Action == "query": // the statement must be listed as an exception, even if the originals disagree
		case !agreed || unrepeatable.MatchString(statement):
			f.class = "undecided"
		}
		findings = append(findings, f)
		if f.have.Code == lockWaitTimeout {
			if timeouts++; timeouts == timeoutsMax {
				f.class, f.respect = "new", "too many lock timeouts, so the replay ends"
				break
			}
		}
	}
	return findings, compared
}
