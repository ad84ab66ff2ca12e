package programs

import (
	"strings"
	"time"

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

// quoteComment quotes a string as SHOW CREATE does.
func quoteComment(text []byte) string {
	return "'" + strings.NewReplacer("'", "''", `\`, `\\`, "\n", `\n`, "\r", `\r`, "\x00", `\0`).Replace(string(text)) + "'"
}

// TriggerText returns CREATE TRIGGER as it is stored in the table's .TRG file and printed by SHOW CREATE.
func TriggerText(t *ast.CreateTrigger, definer string, mode eval.Mode) string {
	if t.Definer != nil && !t.Definer.Current {
		definer = t.Definer.User + "@" + t.Definer.Host
	}
	c := Attributes{Definer: definer, Mode: mode}
	return "CREATE DEFINER=" + c.formatDefiner() + " " + t.TextFromTrigger
}

// ToClient converts a program's text from UTF-8 to the character set of the client that created it. MySQL stores and
// parses the text in that character set.
func ToClient(text string, client uint16) string {
	return convert(text, collation.DefaultOf("utf8"), client)
}

// FromClient is the reverse of ToClient.
func FromClient(text string, client uint16) string {
	return convert(text, client, collation.DefaultOf("utf8"))
}

func convert(text string, from, to uint16) string {
	passes := func(id uint16) bool {
		info, ok := collation.Lookup(id)
		return !ok || id == collation.Binary || strings.HasPrefix(info.Charset, "utf8")
	}
	if passes(from) && passes(to) {
		return text
	}
	converted, _ := values.ConvertCharset(nil, []byte(text), from, to)
	return string(converted)
}
