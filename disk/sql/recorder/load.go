package recorder

import (
	"bytes"
	"io"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk/binlog"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/parser"
	"github.com/pandabeardb/panda/disk/sql/parser/lexer"
)

// loadBlockBytes is how much of a file one event holds, unless max_allowed_packet is less: a slave with the same
// limit must be able to receive the event.
const loadBlockBytes = 128 << 10

// A load copies the file of a LOAD DATA into the log while the statement reads it.
type load struct {
	binlog.Load
	recorder *Recorder
	stream   *stream
	start    int64
	started  bool // a block was logged

	file   io.Reader
	buffer []byte
	unread []byte
	err    error
}

// LogFile returns a reader that logs the file of the running LOAD DATA.
func (r *Recorder) LogFile(file io.Reader) io.Reader {
	l := r.unit.load
	if l == nil {
		return file
	}
	l.file, l.buffer = file, make([]byte, min(loadBlockBytes, r.server.Variables.Number("max_allowed_packet")))
	return l
}

// Read returns only bytes that have been logged, so that slaves get at least the rows that were loaded.
func (l *load) Read(p []byte) (int, error) {
	if len(l.unread) == 0 && l.err == nil {
		l.readBlock()
	}
	if len(l.unread) == 0 {
		return 0, l.err
	}
	n := copy(p, l.unread)
	l.unread = l.unread[n:]
	return n, nil
}

func (l *load) readBlock() {
	n := 0
	for n < len(l.buffer) && l.err == nil {
		var more int
		more, l.err = l.file.Read(l.buffer[n:])
		n += more
	}
	if n == 0 {
		return
	}
	r, appendEvent := l.recorder, binlog.AppendBlock
	if !l.started {
		appendEvent = binlog.AppendBeginLoad
	}
	r.scratch = appendEvent(r.scratch[:0], r.unit.header, l.FileID, l.buffer[:n])
	if err := l.stream.cache.Append(r.scratch); err != nil {
		l.err = r.cacheError(l.stream, err)
		return
	}
	l.started, l.unread = true, l.buffer[:n]
}

func (l *load) discard() { l.stream.cache.Truncate(l.start) }

// beginLoad builds the statement's text, because a slave must know which part to replace with the name of its own copy
// of the file.
func (r *Recorder) beginLoad(q *ast.LoadData, written []byte) error {
	u := &r.unit
	u.stream = r.unitStream()
	u.load = &load{Load: binlog.Load{FileID: r.server.Log.NextFileID()}, recorder: r, stream: u.stream, start: u.stream.cache.Len()}
	text := []byte("LOAD DATA")
	if q.XML {
		text = []byte("LOAD XML")
	}
	if q.Concurrent {
		text = append(text, " CONCURRENT"...)
	}
	if u.load.NameStart = uint32(len(text)); q.Local {
		text = append(text, " LOCAL"...)
	}
	text = r.appendOption(text, " INFILE ", r.toClient(q.File), "")
	switch {
	case q.Replace:
		text, u.load.Duplicates = append(text, " REPLACE"...), binlog.LoadReplace
	case q.Ignore || q.Local:
		text, u.load.Duplicates = append(text, " IGNORE"...), binlog.LoadIgnore
	}
	text = append(text, " INTO"...)
	u.load.NameEnd = uint32(len(text))
	text = append(text, r.toClient(" TABLE "+r.QualifiedName(q.Table)+partitionClause(q.Table))...)
	text = append(r.appendFileFormat(text, q), r.toClient(r.fieldList(q))...)
	sets, err := r.setClause(q, written)
	u.query.Text = append(text, sets...)
	return err
}

// QualifiedName quotes a table's name, with its database unless that is the default one.
func (r *Recorder) QualifiedName(t *ast.TableName) string {
	if t.Schema == "" || t.Schema == r.session.Schema {
		return frm.QuoteIdentifier(t.Name)
	}
	return frm.QuoteIdentifier(t.Schema) + "." + frm.QuoteIdentifier(t.Name)
}

func (r *Recorder) appendOption(dst []byte, clause string, value []byte, otherwise string) []byte {
	if value == nil {
		value = []byte(otherwise)
	}
	quoted := r.appendQuoted(nil, value)
	if r.variables.Dialect().Mode&eval.ModeNoBackslashEscapes == 0 {
		quoted = []byte(strings.NewReplacer("\t", `\t`, `\\`, `\\`, `\"`, `"`).Replace(string(quoted)))
	}
	return append(append(dst, clause...), quoted...)
}

func (r *Recorder) appendFileFormat(text []byte, q *ast.LoadData) []byte {
	f := &q.Format
	if q.Charset != "" {
		text = append(append(text, " CHARACTER SET "...), q.Charset...)
	}
	if q.RowTag != "" {
		text = r.appendOption(text, " ROWS IDENTIFIED BY ", []byte(q.RowTag), "")
	}
	if text = r.appendOption(text, " FIELDS TERMINATED BY ", f.FieldsTerminated, "\t"); f.OptionallyEnclosed {
		text = append(text, " OPTIONALLY "...)
	}
	text = r.appendOption(text, " ENCLOSED BY ", f.Enclosed, "")
	escape := `\`
	if r.session.Mode&eval.ModeNoBackslashEscapes != 0 {
		escape = ""
	}
	text = r.appendOption(text, " ESCAPED BY ", f.Escaped, escape)
	if text = r.appendOption(text, " LINES TERMINATED BY ", f.LinesTerminated, "\n"); len(f.LinesStarting) > 0 {
		text = r.appendOption(text, " STARTING BY ", f.LinesStarting, "")
	}
	if q.Skip > 0 {
		text = append(text, " IGNORE "+strconv.Itoa(q.Skip)+" LINES "...)
	}
	return text
}

// fieldList returns the list of columns, even if the statement has none, because a slave's table may have additional
// columns.
func (r *Recorder) fieldList(q *ast.LoadData) string {
	var fields []string
	for _, field := range q.Fields {
		switch field := field.(type) {
		case *ast.Column:
			fields = append(fields, frm.QuoteIdentifier(field.Name))
		case *ast.UserVariable:
			fields = append(fields, "@"+frm.QuoteIdentifier(field.Name))
		}
	}
	if tables := r.footprint.tables; len(fields) == 0 && len(tables) > 0 && tables[0].source.Name == q.Table.Name {
		for _, c := range tables[0].source.Table.Columns {
			fields = append(fields, frm.QuoteIdentifier(c.Name))
		}
	}
	if len(fields) == 0 {
		return ""
	}
	return " (" + strings.Join(fields, ", ") + ")"
}

// setClause returns the statement's SET clause as it was written, without comments.
func (r *Recorder) setClause(q *ast.LoadData, written []byte) (clause []byte, err error) {
	if len(q.Set) == 0 {
		return nil, nil
	}
	var previous lexer.Kind
	end := 0
	written = bytes.TrimRight(written, lexer.Whitespace+";")
	_, err = parser.Tokens(written, r.host.ParserOptions(), func(kind lexer.Kind, from, to int) {
		if kind != lexer.EOF && (clause != nil || kind == lexer.Set && previous != lexer.Char) {
			if from > end || clause == nil {
				clause = append(clause, ' ')
			}
			clause = append(clause, written[from:to]...)
		}
		previous, end = kind, to
	})
	return clause, err
}

func partitionClause(t *ast.TableName) string {
	if t.Partitions == nil {
		return ""
	}
	var quoted []string
	for _, name := range t.Partitions {
		quoted = append(quoted, frm.QuoteIdentifier(name))
	}
	return " PARTITION (" + strings.Join(quoted, ", ") + ")"
}
