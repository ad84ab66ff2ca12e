package applier

import (
	"bytes"
	"regexp"

	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// These patterns match the start of a versioned comment that a master has executed. In its log, a master disables the
// comments that it has not executed. The personality 5.5 skips those of MySQL 8, whose options change no rows.
var (
	mysqlComment   = regexp.MustCompile(`/\*!50(5[1-9]|[67]\d)\d` + onlyHints)
	laterComment   = regexp.MustCompile(`/\*!(80[4-9]\d\d|9\d{4})` + onlyHints)
	mariaDBComment = regexp.MustCompile(`/\*(M!(\d{5,6})?|!(\d{6}|50(5[1-9]|6\d)\d))` + onlyHints)
)

// onlyHints extends a match to the whole comment if the options in the comment change no rows. Such a comment is
// disabled, because MySQL 5.5 cannot parse it.
const onlyHints = `(?i:([\s,]*(algorithm[\s=]+(default|copy|inplace|nocopy|instant)|lock[\s=]+(default|none|shared|exclusive)|` +
	`stats_(persistent|auto_recalc|sample_pages)[\s=]+\w+|online|nowait|wait\s+\d+))+[\s,]*\*/)?`

// mariaDBFallback is used if panda cannot parse the statement. It disables more options, which are safe to omit:
// without them, a statement either has the same effect or fails.
var mariaDBFallback = regexp.MustCompile(`/\*M!\d*\s*(?i:compressed(=zlib)?|page_checksum[\s=]+\d|if\s+(not\s+)?exists|` +
	`set\s+statement\s+(max_statement_time|lock_wait_timeout)\s*=\s*[\d.]+\s+for)\s*\*/|` + mariaDBComment.String())

// ExecutedText returns the statement's text, with the version conditions removed from the comments that a newer master
// has executed. A downstream slave or a restore reads that text from our own log, and so executes the same parts.
func (s *Statement) ExecutedText(dialect func() *parser.Options) ([]byte, error) {
	marker := mysqlComment
	if s.FromMariaDB {
		marker = mariaDBComment
	} else if s.Personality.FollowsMySQL8() {
		marker = laterComment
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

// rewriteComments disables a comment if the marker matches all of it, and enables a comment if the marker matches only
// its start.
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
