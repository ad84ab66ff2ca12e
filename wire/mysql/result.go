package mysql

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A result writes a statement's results into the connection's output.
type result struct {
	conn     *conn
	columns  []results.Column
	targets  []uint16 // the collation that a column's texts are sent in; 0: as they are
	binary   bool     // rows as a prepared statement has them
	defaults bool     // COM_FIELD_LIST: columns only, with their defaults
	cursor   *cursor  // nil: rows are sent at once
	scratch  []byte
}

// Columns tells the client what the rows will have. With a cursor that waits until the rows are
// there, since an error could not follow.
func (r *result) Columns(columns []results.Column) error {
	c := r.conn
	c.settings = c.session.Settings() // SET NAMES may stand before, in the same text
	r.columns = columns
	if c.settings.Status&results.StatusMoreResults != 0 { // the results of a procedure have no cursor
		r.cursor = nil
	}
	if r.cursor != nil {
		r.columns = slices.Clone(columns)
		for i := range r.columns {
			r.columns[i] = stored(r.columns[i])
		}
	}
	r.targets = r.targets[:0]
	for i := range columns {
		r.targets = append(r.targets, c.target(&columns[i].Type))
	}
	if r.cursor != nil {
		return nil
	}
	return r.describe(c.settings.Status)
}

// describe sends what is known of the columns.
func (r *result) describe(flags results.StatusFlags) error {
	c := r.conn
	if !r.defaults {
		start := c.begin()
		c.out = appendLength(c.out, uint64(len(r.columns)))
		if err := c.end(start); err != nil {
			return err
		}
	}
	for i := range r.columns {
		if err := r.column(&r.columns[i]); err != nil {
			return err
		}
	}
	if r.defaults {
		return nil
	}
	return c.eof(flags, 0)
}

// target is the collation that texts of a type are sent in; 0: in their own.
func (c *conn) target(t *values.Type) uint16 {
	if !textual(t) || t.Column == disk.TypeJSON && t.Name != "" || c.settings.Results == 0 || t.Collation == collation.Binary || c.settings.Results == collation.Binary {
		return 0
	}
	from, _ := collation.Lookup(t.Collation)
	to, _ := collation.Lookup(c.settings.Results)
	if from.Charset == to.Charset {
		return 0
	}
	return c.settings.Results
}

// textual says whether values of a type are texts of a character set.
func textual(t *values.Type) bool {
	return (t.Column.IsString() || t.Column == disk.TypeEnum || t.Column == disk.TypeSet) && t.Column != disk.TypeGeometry
}

// column describes a column.
func (r *result) column(column *results.Column) error {
	c := r.conn
	start := c.begin()
	c.out = append(c.out, "\x03def"...)
	for _, name := range [...]string{column.Schema, column.Table, column.TableOrigin, column.Name, column.Origin} {
		c.out = r.name(c.out, name)
	}
	d, flags := column.Metadata(c.settings.Results), column.Flags
	if r.binary && d.Type == disk.TypeDate { // clients disagree about the binary form of MYSQL_TYPE_NEWDATE
		d.Type = disk.TypeOldDate
	}
	c.out = append(c.out, 12, byte(d.Collation), byte(d.Collation>>8), byte(d.Length), byte(d.Length>>8), byte(d.Length>>16), byte(d.Length>>24),
		byte(d.Type), byte(flags), byte(flags>>8), d.Decimals, 0, 0)
	if r.defaults {
		if column.Default == nil {
			c.out = append(c.out, 0xfb)
		} else {
			c.out = appendText(c.out, column.Default)
		}
	}
	return c.end(start)
}

// ofKeys are flags that a column has by its table's keys and defaults.
const ofKeys = results.ColumnPrimary | results.ColumnUnique | results.ColumnIndexed | results.ColumnAutoIncrement | results.ColumnTimestamp |
	results.ColumnNoDefault | results.ColumnOnUpdateNow

// intDigits is from how many digits on a temporary table keeps a number as BIGINT.
const intDigits = 10

// stored is a column as a cursor's clients are told of it: a server 5.5 has put the rows into a
// table without keys.
func stored(c results.Column) results.Column {
	switch t := &c.Type; {
	case c.TableOrigin != "":
	case t.Column == disk.TypeLongLong && t.Length < intDigits:
		t.Column = disk.TypeLong
	case t.Column == disk.TypeNull:
		t.Column = disk.TypeString
	case t.Column == disk.TypeDecimal:
		t.VariableScale = t.VariableScale && t.Decimals == values.ScaleMax // of a user variable
	case t.Column == disk.TypeBit: // its value is a number
		t.Column = disk.TypeLongLong
	}
	c.Origin = c.Name
	c.Flags &^= ofKeys
	if c.Type.IsTemporal() && c.Type.Fraction == 0 || textual(&c.Type) && c.Type.Class() == values.ClassString { // a number needs its decimals
		c.Type.Decimals = 0
	} else if c.Type.Column.IsInteger() || c.Type.Column == disk.TypeDecimal || c.Type.Column == disk.TypeDouble || c.Type.Column == disk.TypeFloat {
		c.Flags &^= results.ColumnBinary
	}
	return c
}

// name appends a name in the client's character set.
func (r *result) name(dst []byte, name string) []byte {
	r.scratch = r.conn.text(r.scratch[:0], name)
	return appendText(dst, r.scratch)
}

// Row sends a row, or keeps it for a cursor.
func (r *result) Row(row []values.Value) error {
	c := r.conn
	size, err := checkRow(row)
	if err != nil {
		return err
	}
	if r.cursor != nil {
		return r.cursor.add(r, row)
	}
	start := c.begin()
	c.out = slices.Grow(c.out, size)
	if r.binary {
		c.out = r.appendBinary(c.out, row)
	} else {
		c.out = r.appendText(c.out, row)
	}
	return c.end(start)
}

// End ends a result, with rows or without.
func (r *result) End(s *results.Status) error {
	c := r.conn
	if r.columns == nil {
		return c.ok(s)
	}
	if r.cursor != nil {
		return r.describe(s.Flags | results.StatusCursor)
	}
	r.columns = nil
	return c.eof(s.Flags, s.Warnings)
}

// File is LOAD DATA LOCAL: the client sends a file in packets, and an empty one at its end.
func (r *result) File(name string, each func(piece []byte) error) error {
	c := r.conn
	if !c.client.LocalFiles {
		return errno.New(errno.NotAllowedCommand)
	}
	start := c.begin()
	c.out = append(append(c.out, 0xfb), name...)
	if err := c.end(start); err != nil {
		return err
	}
	if err := c.flush(); err != nil {
		return err
	}
	var failed error
	for {
		piece, err := c.read(packetMax - 1)
		if err != nil {
			return err
		}
		if len(piece) == 0 {
			break
		}
		if failed == nil { // else the rest is read away, since the client sends it in any case
			failed = each(piece)
		}
		c.in.release()
		c.stream.Throttle()
	}
	if failed != nil {
		return failed
	}
	return each(nil)
}
