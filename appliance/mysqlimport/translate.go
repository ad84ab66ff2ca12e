package mysqlimport

import (
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/variables"
)

// The patterns apply to statements after maskQuoted has blanked their quoted parts.
var (
	// These two match options that control how a newer InnoDB stores a table. They do not affect query results.
	statisticsOptions = regexp.MustCompile(` STATS_(PERSISTENT|AUTO_RECALC|SAMPLE_PAGES)=\w+`)
	storageOptions    = regexp.MustCompile(` /\*!50100 TABLESPACE \S+ \*/| COMPRESSION='\.*'| PAGE_CHECKSUM=\d`)
	// A TIMESTAMP without a default would get the current time in MySQL 5.5.
	bareTimestamp = regexp.MustCompile("(?m)^  `\\.*` timestamp(\\(\\d\\))? NOT NULL(,?$| COMMENT| ON UPDATE)")
	// MySQL 5.5 would parse and ignore these two.
	checkConstraint = regexp.MustCompile(` CHECK \(`)
	newerComment    = regexp.MustCompile(`/\*M?!(\d{6}|5[6-9]\d{3}|[6-9]\d{4}) [^*]*\*/`)
)

func oldCharsetName(name string) string { return strings.Replace(name, "utf8mb3", "utf8", 1) }

// translate rewrites a table definition from a newer server for MySQL 5.5, and returns the reasons why 5.5 cannot store
// it. The rehearsal catches any remaining syntax errors.
func (t *table) translate() (reasons []string) {
	for _, c := range t.columns {
		switch {
		case c.sqlType == "uuid" || strings.HasPrefix(c.sqlType, "inet"):
			reasons = append(reasons, "column "+c.name+" has the type "+strings.ToUpper(c.sqlType))
		case strings.Contains(c.extra, "generated"):
			reasons = append(reasons, "column "+c.name+" is generated")
		case strings.Contains(c.extra, "invisible"):
			reasons = append(reasons, "column "+c.name+" is invisible")
		}
	}
	masked := maskQuoted(t.create)
	if at := checkConstraint.FindStringIndex(masked); at != nil {
		rest, _, _ := strings.Cut(t.create[at[0]:], "\n")
		reasons = append(reasons, "it has a constraint that would not be enforced:"+strings.TrimSuffix(rest, ","))
	}
	if at := newerComment.FindStringIndex(masked); at != nil {
		reasons = append(reasons, "it uses a feature of a later version: "+t.create[at[0]:at[1]])
	}
	const notNull = " NOT NULL"
	t.create = editUnquoted(t.create, bareTimestamp, func(match string) string {
		at := strings.LastIndex(match, notNull) + len(notNull)
		return match[:at] + " DEFAULT '0000-00-00 00:00:00'" + match[at:]
	})
	t.create = replaceUnquoted(replaceUnquoted(t.create, statisticsOptions, ""), storageOptions, "")
	return reasons
}

var (
	placement      = regexp.MustCompile(` (DATA|INDEX) DIRECTORY ?= ?'\.*'| TABLESPACE = \S+| NODEGROUP = \d+| /\*!50100 STORAGE \w+ \*/`)
	utf8mb4Clause  = regexp.MustCompile(`( CHARACTER SET | DEFAULT CHARSET=)utf8mb4( COLLATE)?`)
	mariaDBComment = regexp.MustCompile(`/\*(M!\d*|!\d{6}) [^*]*\*/`)
	displayWidth   = regexp.MustCompile(`^(\w*int)\(\d+\)( unsigned)?$|^(year)\(4\)$`)
)

// translateFor8 is like `translate`, for the personality 8.4. Before MySQL 8, utf8mb4 had another default collation.
func (t *table) translateFor8(from8 bool) (reasons []string) {
	if at := mariaDBComment.FindStringIndex(maskQuoted(t.create)); at != nil {
		reasons = append(reasons, "it uses a feature of MariaDB: "+t.create[at[0]:at[1]])
	}
	t.create = replaceUnquoted(t.create, placement, "")
	t.create = editUnquoted(replaceUnquoted(t.create, storageOptions, ""), utf8mb4Clause, func(match string) string {
		if from8 || strings.HasSuffix(match, "COLLATE") {
			return match
		}
		return match + " COLLATE utf8mb4_general_ci"
	})
	return reasons
}

// asShownBy8 removes what MySQL 8 and older servers show differently for the same column.
func (c column) asShownBy8() column {
	c.sqlType = strings.Replace(displayWidth.ReplaceAllString(c.sqlType, "$1$2$3"), "geometrycollection", "geomcollection", 1)
	c.extra = strings.TrimSpace(strings.TrimPrefix(c.extra, "default_generated"))
	return c
}

// modeFor8 removes the modes that MySQL 8 lacks. A stored sql_mode also lists the parts of each combined mode.
func modeFor8(mode string) string {
	legacy := splitList(variables.FormatMode(variables.LegacyModes))
	return strings.Join(slices.DeleteFunc(splitList(mode), func(name string) bool { return name == "ANSI" || slices.Contains(legacy, name) }), ",")
}

func replaceUnquoted(statement string, pattern *regexp.Regexp, with string) string {
	return editUnquoted(statement, pattern, func(string) string { return with })
}

// editUnquoted replaces the matches of a pattern outside of strings, quoted names and comments.
func editUnquoted(statement string, pattern *regexp.Regexp, edit func(match string) string) string {
	var b strings.Builder
	done := 0
	for _, at := range pattern.FindAllStringIndex(maskQuoted(statement), -1) {
		b.WriteString(statement[done:at[0]])
		b.WriteString(edit(statement[at[0]:at[1]]))
		done = at[1]
	}
	return b.String() + statement[done:]
}

// maskQuoted replaces the content of strings, quoted names and plain comments with dots of the same length.
func maskQuoted(statement string) string {
	masked := []byte(statement)
	for i := 0; i < len(statement); i++ {
		start, end := i+1, i
		switch rest := statement[i:]; {
		case rest[0] == '\'' || rest[0] == '"' || rest[0] == '`':
			end = i + closingQuote(rest)
		case rest[0] == '#' || strings.HasPrefix(rest, "-- "):
			end = i + indexOrEnd(rest, "\n")
		case strings.HasPrefix(rest, "/*") && !strings.HasPrefix(rest, "/*!") && !strings.HasPrefix(rest, "/*M!"):
			end = i + indexOrEnd(rest, "*/")
		}
		for j := start; j < end; j++ {
			masked[j] = '.'
		}
		i = end
	}
	return string(masked)
}

// closingQuote returns the index of the quote that closes the opening quote at text[0], or len(text).
func closingQuote(text string) int {
	quote := text[0]
	for i := 1; i < len(text); i++ {
		switch {
		case text[i] == '\\' && quote != '`', text[i] == quote && i+1 < len(text) && text[i+1] == quote:
			i++
		case text[i] == quote:
			return i
		}
	}
	return len(text)
}

func indexOrEnd(text, end string) int {
	if i := strings.Index(text, end); i >= 0 {
		return i
	}
	return len(text)
}
