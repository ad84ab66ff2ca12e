package programs

import (
	"strings"
	"time"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Attributes are the definer, settings and times that are stored with a program. The program runs with these settings.
type Attributes struct {
	Definer                             string // user@host
	Mode                                eval.Mode
	Client, Connection, SchemaCollation uint16 // collations: character_set_client, collation_connection, db_collation
	Created, Modified                   time.Time
}

// parserOptions returns the options for parsing the program's text in its creator's character set.
func (c *Attributes) parserOptions() *parser.Options { return ParserOptions(c.Mode, c.Client) }

// ParserOptions returns the parser options for an sql_mode. charset is a collation of the text's character set.
func ParserOptions(m eval.Mode, charset uint16) *parser.Options {
	return &parser.Options{
		AnsiQuotes: m&eval.ModeAnsiQuotes != 0, PipesAsConcat: m&eval.ModePipesAsConcat != 0,
		NoBackslashEscapes: m&eval.ModeNoBackslashEscapes != 0, IgnoreSpace: m&eval.ModeIgnoreSpace != 0,
		HighNotPrecedence: m&eval.ModeHighNotPrecedence != 0, RealAsFloat: m&eval.ModeRealAsFloat != 0,
		MaxDB: m&eval.ModeMaxDB != 0, Charset: charset,
	}
}

// Collations returns the names of the client character set, the connection collation and the database collation.
func (c *Attributes) Collations() (client, connection, schemas string) {
	x, _ := collation.Lookup(c.Client)
	y, _ := collation.Lookup(c.Connection)
	z, _ := collation.Lookup(c.SchemaCollation)
	return x.Charset, y.Name, z.Name
}

// quoteName quotes an identifier according to the program's sql_mode.
func (c *Attributes) quoteName(name string) string {
	if c.Mode&eval.ModeAnsiQuotes != 0 {
		return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	return frm.QuoteIdentifier(name)
}

// formatDefiner returns the definer as written after DEFINER=.
func (c *Attributes) formatDefiner() string {
	user, host := SplitDefiner(c.Definer)
	return c.quoteName(user) + "@" + c.quoteName(host)
}

// SplitDefiner splits user@host at the last @.
func SplitDefiner(definer string) (user, host string) {
	at := strings.LastIndexByte(definer, '@')
	if at < 0 {
		return definer, "%"
	}
	return definer[:at], definer[at+1:]
}

// quoteComment quotes a string so that it is read back in the program's sql_mode.
func (c *Attributes) quoteComment(text string) string {
	if c.Mode&eval.ModeNoBackslashEscapes != 0 {
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	return "'" + strings.NewReplacer("'", "''", `\`, `\\`, "\n", `\n`, "\r", `\r`, "\x00", `\0`).Replace(text) + "'"
}

// TriggerText returns CREATE TRIGGER as it is stored in the table's .TRG file and printed by SHOW CREATE, in the
// client's character set.
func TriggerText(t *ast.CreateTrigger, definer string, mode eval.Mode, client uint16) string {
	if t.Definer != nil && !t.Definer.Current {
		definer = t.Definer.User + "@" + t.Definer.Host
	}
	c := Attributes{Definer: definer, Mode: mode}
	return "CREATE DEFINER=" + ToClient(c.formatDefiner(), client) + " " + t.TextFromTrigger
}

// ToClient converts SQL from UTF-8 to a client's character set. ASCII is unchanged: sjis would otherwise get a
// full-width backslash, which escapes nothing.
func ToClient(text string, client uint16) string {
	if isUTF8(client) {
		return text
	}
	var converted []byte
	for _, r := range text {
		if r < utf8.RuneSelf {
			converted = append(converted, byte(r))
		} else {
			converted, _ = values.ConvertCharset(converted, utf8.AppendRune(nil, r), collation.DefaultOf("utf8mb4"), client)
		}
	}
	return string(converted)
}

// FromClient converts a program's text to UTF-8 for display. ToClient does not undo it, because a literal may have
// bytes that are no character, and some characters have two codes. Programs are therefore stored and parsed in their
// creator's character set, as in MySQL.
func FromClient(text string, client uint16) string {
	if isUTF8(client) {
		return text
	}
	return string(collation.CharsetOf(client).AppendUTF8(nil, []byte(text)))
}

// isUTF8 reports whether a client's statements are read as UTF-8.
func isUTF8(client uint16) bool {
	info, ok := collation.Lookup(client)
	return !ok || client == collation.Binary || strings.HasPrefix(info.Charset, "utf8")
}
