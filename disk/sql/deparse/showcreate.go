package deparse

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// Style holds the effects of sql_mode on the output of SHOW CREATE TABLE.
type Style struct {
	DoubleQuotes                                 bool // around names
	OmitQuotes                                   bool // quote only the identifiers that need it
	NewerKeywords                                bool // the words that MySQL 8 reserves need quotes too
	NoTableOptions, NoKeyOptions, NoFieldOptions bool
	MySQL40, HeapName                            bool // MySQL40: ENGINE is written as TYPE, and character sets are omitted; HeapName: MEMORY is written as HEAP
}

var (
	tableOptions = regexp.MustCompile(`^ ENGINE=(\w+)( AUTO_INCREMENT=\d+)?( DEFAULT CHARSET=\w+)?( COLLATE=\w+)?`)
	charset      = regexp.MustCompile(`^ (CHARACTER SET|COLLATE) \w+`)
)

// toMySQL40 rewrites the table options in the syntax of MySQL 4.0.
func toMySQL40(create []byte, heap bool) []byte {
	end := bytes.LastIndex(create, []byte("\n)")) + len("\n)")
	m := tableOptions.FindSubmatch(create[end:])
	if m == nil {
		return create
	}
	engine := string(m[1])
	if heap && engine == "MEMORY" {
		engine = "HEAP"
	}
	return slices.Concat(create[:end], []byte(" TYPE="+engine), m[2], create[end+len(m[0]):])
}

// partitionOption matches an option of a partition, or captures quoted text, which could look like such an option.
var partitionOption = regexp.MustCompile(` (?:ENGINE|M(?:AX|IN)_ROWS|COMMENT|TABLESPACE|NODEGROUP|(?:DATA|INDEX) DIRECTORY) = (?:\w+|` +
	stringPattern + `)|(` + stringPattern + "|`[^`]*`)")

const stringPattern = `'(?:[^'\\]|\\.|'')*'`

// Restyle rewrites the output of SHOW CREATE TABLE in the given style. The partitioning is not a table option, and it
// keeps its backticks: MySQL stores that text as it is, and parses it again in other SQL modes.
func Restyle(create []byte, s Style) []byte {
	var partitioning []byte
	if at := bytes.LastIndex(create, []byte("\n/*!")); at >= 0 && bytes.HasSuffix(create, []byte("*/")) {
		create, partitioning = create[:at], create[at:]
	}
	if s.NoTableOptions {
		partitioning = partitionOption.ReplaceAll(partitioning, []byte("$1"))
	}
	return slices.Concat(restyleDefinition(create, s), partitioning)
}

// restyleDefinition rewrites the text before the partitioning.
func restyleDefinition(create []byte, s Style) []byte {
	if end := bytes.LastIndex(create, []byte("\n)")); s.NoTableOptions && end >= 0 {
		create = create[:end+len("\n)")]
	}
	if s.MySQL40 {
		create = toMySQL40(create, s.HeapName)
	}
	var without []string
	if s.NoKeyOptions || s.MySQL40 {
		without = append(without, " USING BTREE", " USING HASH")
	}
	if s.NoFieldOptions {
		without = append(without, " AUTO_INCREMENT", " ON UPDATE CURRENT_TIMESTAMP")
	}
	if !s.DoubleQuotes && !s.OmitQuotes && without == nil {
		return create
	}
	return rewriteCreate(create, without, s)
}

// NeedsNoQuotes reports whether an identifier can be written unquoted. Keywords and all-digit names must be quoted.
func (s Style) NeedsNoQuotes(name []byte) bool {
	digits := true
	for _, c := range name {
		digit := c >= '0' && c <= '9'
		if digits = digits && digit; !digit && !(c|0x20 >= 'a' && c|0x20 <= 'z') && c != '_' && c != '$' {
			return false
		}
	}
	return !digits && !lexer.IsKeywordName(string(name)) && !(s.NewerKeywords && slices.Contains(newerKeywords, strings.ToLower(string(name))))
}

var newerKeywords = strings.Fields(`cume_dist dense_rank empty except first_value generated get grouping groups intersect io_after_gtids
	io_before_gtids json_table lag last_value lateral lead manual nth_value ntile of optimizer_costs over parallel percent_rank qualify rank
	recursive row_number stored system tablesample virtual window`)

// rewriteCreate removes the given phrases and changes or removes the quotes of identifiers.
func rewriteCreate(create []byte, without []string, s Style) (text []byte) {
	for len(create) > 0 {
		switch b := create[0]; b {
		case '\'', '`':
			n := quotedLen(create)
			if b == '`' && s.OmitQuotes && s.NeedsNoQuotes(create[1:n-1]) {
				text = append(text, create[1:n-1]...)
			} else if b == '`' && s.DoubleQuotes {
				name := bytes.ReplaceAll(create[1:n-1], []byte("``"), []byte("`"))
				text = append(append(append(text, '"'), bytes.ReplaceAll(name, []byte(`"`), []byte(`""`))...), '"')
			} else {
				text = append(text, create[:n]...)
			}
			create = create[n:]
			continue
		case ' ':
			n := prefixLen(create, without)
			if s.MySQL40 && n == 0 {
				found := charset.Find(create)
				if n = len(found); bytes.HasSuffix(found, []byte("_bin")) {
					text = append(text, " binary"...)
				}
			}
			if n > 0 {
				create = create[n:]
				continue
			}
		}
		text, create = append(text, create[0]), create[1:]
	}
	return text
}

// quotedLen returns the length of a quoted identifier or string, including its quotes.
func quotedLen(text []byte) int {
	for i := 1; i < len(text); i++ {
		if text[i] == '\\' && text[0] == '\'' {
			i++
			continue
		}
		if text[i] != text[0] {
			continue
		}
		if i++; i == len(text) || text[i] != text[0] {
			return i
		}
	}
	return len(text)
}

func prefixLen(text []byte, words []string) int {
	for _, word := range words {
		if bytes.HasPrefix(text, []byte(word)) {
			return len(word)
		}
	}
	return 0
}
