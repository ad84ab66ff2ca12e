package recorder

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Statement is a statement with the information needed to log its text.
type Statement struct {
	Tree            ast.Statement
	Reusable        bool   // the AST may run again
	Text            []byte // in the client's character set
	Parameters      []values.Value
	DerivesTypes    bool   // a string parameter may act as a number, a time or a document
	KeepsBoundTypes bool   // see eval.Session
	assigned        []bool // by parameter; nil until isAssigned needs it

	// For a statement of a procedure or an event.
	Source *parser.Source
	Locals Locals
}

// Locals are the variables of a running program.
type Locals interface {
	// Lookup returns nil if there is no such variable.
	Lookup(name string) (*values.Value, *values.Type)
	// KeepsFractions reports whether the program's expressions keep fractional seconds.
	KeepsFractions() bool
}

// An edit replaces a part of a text.
type edit struct {
	from, to int
	with     []byte
	binding  *Binding // the value that `with` stands for, if a restore needs it
	placed   int      // the offset of `with` in the result; set by applyEdits
}

func applyEdits(text []byte, edits []edit) []byte {
	if len(edits) == 0 {
		return text
	}
	slices.SortFunc(edits, func(a, b edit) int { return a.from - b.from })
	var made []byte
	at := 0
	for i, e := range edits {
		if e.from >= at {
			edits[i].placed = len(made) + e.from - at
			made, at = append(append(made, text[at:e.from]...), e.with...), e.to
		}
	}
	return append(made, text[at:]...)
}

// Text returns a statement as slaves must run it. The result may point into s.Text.
func (r *Recorder) Text(s *Statement) ([]byte, error) {
	text, edits, err := r.findEdits(s, &summary{})
	return applyEdits(text, edits), err
}

// findEdits returns a statement's text and the edits that prepare it for the log. They replace parameters and local
// variables with literals, drop DELAYED, and turn versioned comments that this server skipped into plain comments. A slave
// runs statements with all privileges, so it must not execute any text that the master has not checked.
func (r *Recorder) findEdits(s *Statement, of *summary) (text []byte, edits []edit, err error) {
	text = bytes.TrimRight(bytes.TrimLeft(s.Text, lexer.Whitespace), lexer.Whitespace+";")
	if s.Source != nil {
		text = s.Source.Text
		for _, n := range s.Source.Names {
			inLimit, isValue := of.names[n.Column]
			if v, t := s.Locals.Lookup(n.Column.Name); isValue && v != nil {
				e := edit{from: n.From, to: n.To, with: r.localLiteral(n.Column.Name, v, t, inLimit)}
				if !inLimit {
					e.binding = s.bindLocal(n.Column.Name, v, t)
				} else if text[n.From-1] == ' ' {
					e.with = e.with[1:]
				}
				edits = append(edits, e)
			}
		}
	}
	insert, _ := s.Tree.(*ast.Insert)
	delayed := insert != nil && insert.Delayed
	if !delayed && (len(s.Parameters) == 0 || bytes.IndexByte(text, '?') < 0) && !bytes.Contains(text, versionComment) && !bytes.Contains(text, mariaDBComment) {
		return text, edits, nil
	}
	parameters, previous, inLimit := s.Parameters, 0, false
	skipped, err := parser.Tokens(text, r.host.ParserOptions(), func(kind lexer.Kind, from, to int) {
		edits = blankEach(edits, text, previous, from, mariaDBComment, len("/*"))
		inLimit = kind == lexer.Limit || inLimit && slices.Contains(limitTokens, kind)
		switch previous = to; {
		case kind == lexer.Placeholder && len(parameters) > 0:
			var literal []byte
			if from > 0 && (text[from-1] >= 'A' || text[from-1] >= '0' && text[from-1] <= '9') { // for example, "LIMIT?" without a space
				literal = []byte{' '}
			}
			v := parameters[0]
			var binding *Binding
			if inLimit { // a parameter may have any type here, but a literal must be an unsigned integer
				v = values.OfUint(v.Uint())
			} else {
				binding = r.bindParameter(s, len(s.Parameters)-len(parameters))
			}
			edits = append(edits, edit{from: from, to: to, with: r.appendParameter(literal, &v), binding: binding})
			parameters = parameters[1:]
		case kind == lexer.Delayed && delayed:
			edits, delayed = append(edits, edit{from: from, to: to}), false
		}
	})
	for _, c := range skipped { // unlike a plain comment, a version comment may contain other comments
		edits = blankEach(append(edits, blank(c[0]+len("/*"))), text, c[0]+len(versionComment), c[1]-len("*/"), []byte("*/"), len("*"))
	}
	return text, edits, err
}

// limitTokens are the tokens that continue a LIMIT clause.
var limitTokens = []lexer.Kind{lexer.Placeholder, ',', lexer.Offset, lexer.IntegerLiteral, lexer.LongLiteral, lexer.UnsignedLiteral}

// losesTypes reports whether a statement may have a different result once literals have replaced its variables and
// parameters.
func (r *Recorder) losesTypes(s *Statement, of *summary) bool {
	if s.Source == nil {
		if len(s.Parameters) == 0 || bytes.IndexByte(s.Text, '?') < 0 { // a cached statement's parameters are its literals
			return false
		}
		for i := range s.Parameters {
			if r.bindParameter(s, i) != nil {
				return true
			}
		}
		return false
	}
	for column := range of.names {
		if v, t := s.Locals.Lookup(column.Name); v != nil && s.bindLocal(column.Name, v, t) != nil {
			return true
		}
	}
	return false
}

// hasLiteral reports whether a value of a type behaves like its literal.
func hasLiteral(t *values.Type) bool {
	switch {
	case t.Zerofill || t.Values != nil || t.IsTemporal() || t.Column == disk.TypeJSON:
		return false
	case t.Class() == values.ClassDouble:
		return !t.Float32 && t.Decimals == values.NotFixedDecimals
	}
	return true
}

// The prefixes of executable comments: MySQL's versioned ones, and MariaDB's.
var versionComment, mariaDBComment = []byte("/*!"), []byte("/*M!")

func blank(at int) edit { return edit{from: at, to: at + 1, with: []byte{' '}} }

// blankEach replaces one byte of each occurrence of a marker in a part of a text.
func blankEach(edits []edit, text []byte, from, to int, marker []byte, offset int) []edit {
	for {
		i := bytes.Index(text[from:to], marker)
		if i < 0 {
			return edits
		}
		edits, from = append(edits, blank(from+i+offset)), from+i+len(marker)
	}
}

var utf8ID = collation.DefaultOf("utf8")

// toClient converts text that the server has composed to the client's character set.
func (r *Recorder) toClient(text string) []byte {
	info, _ := collation.Lookup(r.variables.Dialect().Client)
	if info.ID == collation.Binary || strings.HasPrefix(info.Charset, "utf8") {
		return []byte(text)
	}
	converted, _ := values.ConvertCharset(nil, []byte(text), utf8ID, info.ID)
	return converted
}

// hidesBackslash reports whether a character set has characters whose second byte is a backslash.
func hidesBackslash(id uint16) bool {
	info, _ := collation.Lookup(id)
	return slices.Contains([]string{"big5", "cp932", "gbk", "sjis"}, info.Charset)
}

// appendQuoted appends a string literal that has exactly these bytes.
func (r *Recorder) appendQuoted(dst, text []byte) []byte {
	if hidesBackslash(r.variables.Dialect().Client) && slices.ContainsFunc(text, func(c byte) bool { return c >= 0x80 }) {
		return hex.AppendEncode(append(dst, " 0x"...), text)
	}
	plain := r.variables.Dialect().Mode&eval.ModeNoBackslashEscapes != 0
	dst = append(dst, '\'')
	for _, c := range text {
		i := strings.IndexByte("'\\\n\r\x00\x1a\"", c)
		switch {
		case i < 0 || plain && i > 0:
			dst = append(dst, c)
		case plain:
			dst = append(dst, '\'', '\'')
		default:
			dst = append(dst, '\\', `'\nr0Z"`[i])
		}
	}
	return append(dst, '\'')
}

// appendNumber appends a number as a literal of the same type.
func appendNumber(dst []byte, v *values.Value) []byte {
	if v.Kind != values.Double {
		return v.Text(dst)
	}
	start := len(dst)
	if dst = strconv.AppendFloat(dst, v.Double(), 'g', -1, 64); bytes.IndexByte(dst[start:], 'e') < 0 {
		dst = append(dst, "e0"...)
	}
	return dst
}

// appendParameter appends the value of a placeholder. A string is in the connection's character set, unless it is
// marked as binary or utf8mb4.
func (r *Recorder) appendParameter(dst []byte, v *values.Value) []byte {
	switch {
	case v.IsNull():
		return append(dst, "NULL"...)
	case v.IsTemporal():
		return r.appendTemporal(dst, v)
	case v.Kind != values.String:
		return appendNumber(dst, v)
	}
	if charset := r.introducer(v); charset != "" {
		dst = append(append(dst, '_'), charset...)
	}
	return r.appendQuoted(dst, v.Bytes())
}

// introducer returns the character set that the literal of a string parameter must name, or "".
func (r *Recorder) introducer(v *values.Value) string {
	client, _ := collation.Lookup(r.variables.Dialect().Client)
	own, _ := collation.Lookup(r.variables.Connection)
	if v.IsBinary() {
		own, _ = collation.Lookup(collation.Binary)
	} else if v.IsUTF8MB4() {
		own, _ = collation.Lookup(collation.UTF8MB4Binary)
	}
	ascii := !slices.ContainsFunc(v.Bytes(), func(c byte) bool { return c >= 0x80 })
	converted := own.Charset != eval.CollationInfo(r.variables.LiteralCollation()).Charset // SET NAMES has run since PREPARE
	if v.IsBinary() || converted || own.CharMin > 1 || !ascii && (own.Charset != client.Charset || hidesBackslash(client.ID)) {
		return own.Charset
	}
	return ""
}

// appendTemporal appends a date or time parameter. A string column drops the fraction of such a value but not of a
// string, so the literal is wrapped in a function call that restores the type. CAST would round the fraction away in MySQL
// 5.7.
func (r *Recorder) appendTemporal(dst []byte, v *values.Value) []byte {
	switch m := v.AsTemporal(); {
	case m.Micros != 0 && v.Kind == values.Time:
		dst = append(dst, "TIME("...)
	case m.Micros != 0 && m.Valid(values.NoZeroParts): // the function may return NULL for other dates
		dst = append(dst, "TIMESTAMP("...)
	default:
		return r.appendQuoted(dst, v.Text(nil))
	}
	return append(r.appendQuoted(dst, v.Text(nil)), ')')
}

// appendTyped appends a value of a program's variable or argument, with its collation.
func (r *Recorder) appendTyped(dst []byte, v *values.Value, t *values.Type) []byte {
	text, id := v.Bytes(), t.Collation
	switch {
	case v.IsNull():
		return append(dst, "NULL"...)
	case t.Column == disk.TypeBit:
		return strconv.AppendUint(dst, v.Uint(), 10)
	case v.IsTemporal():
		text, id = values.AppendText(nil, v, t), collation.DefaultOf("latin1")
	case v.Kind != values.String:
		return appendNumber(dst, v)
	}
	info, _ := collation.Lookup(id)
	dst = append(append(dst, '_'), info.Charset...)
	if hidesBackslash(id) && len(text) > 0 {
		dst = hex.AppendEncode(append(dst, " 0x"...), text)
	} else {
		dst = r.appendQuoted(dst, text)
	}
	return append(append(append(dst, " COLLATE '"...), info.Name...), '\'')
}

// localLiteral returns the replacement for a local variable. In a select list, the replacement keeps the variable's
// name as the column name.
func (r *Recorder) localLiteral(name string, v *values.Value, t *values.Type, inLimit bool) []byte {
	if inLimit {
		return strconv.AppendUint([]byte{' '}, v.Uint(), 10)
	}
	literal := append(r.appendQuoted([]byte(" NAME_CONST("), r.toClient(name)), ',')
	return append(r.appendTyped(literal, v, t), ')')
}

// renderCall returns the statement that calls a function with these arguments. An argument that needs a binding is a
// variable in the text, and has an edit.
func (r *Recorder) renderCall(schema, name string, args []values.Value, types []*values.Type) (text []byte, edits []edit) {
	text = r.toClient("SELECT " + frm.QuoteIdentifier(schema) + "." + frm.QuoteIdentifier(name) + "(")
	for i := range args {
		if i > 0 {
			text = append(text, ',')
		}
		v, t := &args[i], types[i]
		if convertsLikeLiteral(v, t) {
			text = r.appendTyped(text, v, t)
			continue
		}
		b := &Binding{"argument" + strconv.Itoa(i), *v, *t}
		edits = append(edits, edit{from: len(text), to: len(text) + len(b.Name), with: r.appendTyped(nil, v, t), binding: b})
		text = append(text, b.Name...)
	}
	return append(text, ')'), edits
}
