package applier

import (
	"bytes"
	"regexp"

	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// These patterns match the start of a comment that a master has executed; it disables the others in its log. The
// comments of MySQL 8.0 hold options that change no rows.
var (
	mysqlComment   = regexp.MustCompile(`/\*!50(5[1-9]|[67]\d)\d` + onlyHints)
	mariaDBComment = regexp.MustCompile(`/\*(M!(\d{5,6})?|!(\d{6}|50(5[1-9]|6\d)\d))` + onlyHints)
)

// onlyHints extends a match to the whole comment if its options change no rows. Such a comment is disabled, because
// MySQL 5.5 cannot parse it.
const onlyHints = `(?i:([\s,]*(algorithm[\s=]+(default|copy|inplace|nocopy|instant)|lock[\s=]+(default|none|shared|exclusive)|` +
	`stats_(persistent|auto_recalc|sample_pages)[\s=]+\w+|online|nowait|wait\s+\d+))+[\s,]*\*/)?`

// mariaDBFallback also disables the options without which a statement has the same effect or fails. It applies if
// panda cannot parse them.
var mariaDBFallback = regexp.MustCompile(`/\*M!\d*\s*(?i:compressed(=zlib)?|page_checksum[\s=]+\d|if\s+(not\s+)?exists|` +
	`set\s+statement\s+(max_statement_time|lock_wait_timeout)\s*=\s*[\d.]+\s+for)\s*\*/|` + mariaDBComment.String())

// ExecutedText returns the text without the conditions of the comments that a newer master has executed. A downstream
// slave or a restore reads that text from our own log, and so executes the same parts.
func (s *Statement) ExecutedText(dialect func() *parser.Options) ([]byte, error) {
	marker := mysqlComment
	if s.FromMariaDB {
		marker = mariaDBComment
	}
	if !s.fromNewerMaster() || !marker.Match(s.Text) {
		return s.Text, nil
	}
	text, err := s.rewriteComments(marker, dialect)
	if err == nil && s.FromMariaDB {
		if _, _, err := parser.Parse(bytes.Clone(text), dialect()); err != nil {
			return s.rewriteComments(mariaDBFallback, dialect)
		}
	}
	return text, err
}

// rewriteComments disables the comments that the marker matches whole, and enables those whose start it matches.
func (s *Statement) rewriteComments(marker *regexp.Regexp, dialect func() *parser.Options) ([]byte, error) {
	const unconditional = "/*!       "
	text := marker.ReplaceAllFunc(s.Text, func(found []byte) []byte {
		if bytes.HasSuffix(found, []byte("*/")) {
			return append([]byte("/* "), found[len("/* "):]...)
		}
		return []byte(unconditional[:len(found)])
	})
	_, err := parser.Tokens(bytes.Clone(text), dialect(), func(_ lexer.Kind, from, to int) {
		copy(text[from:to], s.Text[from:to]) // a string or a name may look like a comment
	})
	return text, err
}
