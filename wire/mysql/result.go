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
	targets  []uint16 // the collation in which each column is sent; 0: no conversion
	binary   bool     // the binary row format of prepared statements
	defaults bool     // COM_FIELD_LIST: columns only, with their defaults
	cursor   *cursor  // nil: rows are sent at once
	scratch  []byte
}

// Columns sends the column definitions. With a cursor, the definitions are held back until all rows are stored, because
// an error cannot be sent after the definitions.
func (r *result) Columns(columns []results.Column) error {
	c := r.conn
	c.settings = c.session.Settings() // an earlier statement of the same query may have been SET NAMES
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

// describe sends the column definitions.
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

// target returns the collation in which values of a type are sent, or 0 if they are not converted.
func (c *conn) target(t *values.Type) uint16 {
	if !textual(t) || c.settings.Results == 0 || t.Collation == collation.Binary || c.settings.Results == collation.Binary {
		return 0
	}
	from, _ := collation.Lookup(t.Collation)
	to, _ := collation.Lookup(c.settings.Results)
	if from.Charset == to.Charset || t.Column == disk.TypeJSON && t.Name != "" && to.Charset == "utf8" { // a stored document keeps its emoji
		return 0
	}
	return c.settings.Results
}

// The function `textual` reports whether values of a type have a character set.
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

// ofKeys are the column flags that derive from the table's keys and defaults.
const ofKeys = results.ColumnPrimary | results.ColumnUnique | results.ColumnIndexed | results.ColumnAutoIncrement | results.ColumnTimestamp |
	results.ColumnNoDefault | results.ColumnOnUpdateNow

// intDigits is the smallest number of digits for which a temporary table stores an integer as BIGINT.
const intDigits = 10

// The function `stored` returns the description of a column in a cursor's result. That description differs from the one
// sent without a cursor, because MySQL 5.5 stores a cursor's rows in a temporary table without keys.
func stored(c results.Column) results.Column {
	switch t := &c.Type; {
	case c.TableOrigin != "":
	case t.Column == disk.TypeLongLong && t.Length < intDigits:
		t.Column = disk.TypeLong
	case t.Column == disk.TypeNull:
		t.Column = disk.TypeString
	case t.Column == disk.TypeDecimal:
		t.VariableScale = t.VariableScale && t.Decimals == values.ScaleMax // only a user variable's value keeps a variable scale
	case t.Column == disk.TypeBit && (c.Flags&results.ColumnBinary != 0 || t.Textual || t.VariableScale): // a computed BIT value is stored as a number
		t.Column = disk.TypeLongLong
	}
	c.Origin = c.Name
	c.Flags &^= ofKeys
	if c.Type.IsTemporal() && c.Type.Fraction == 0 || textual(&c.Type) && c.Type.Class() == values.ClassString { // numbers keep their decimals
		c.Type.Decimals = 0
	} else if c.Type.Column.IsInteger() || c.Type.Column == disk.TypeDecimal || c.Type.Column == disk.TypeDouble || c.Type.Column == disk.TypeFloat {
		c.Flags &^= results.ColumnBinary
	}
	return c
}

// name appends a name in the client's character set.
func (r *result) name(dst []byte, name string) []byte {
	if name == "" { // a computed column has no schema, table or original name
		return append(dst, 0)
	}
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

// End ends a result, with or without rows.
func (r *result) End(s *results.Status) error {
	c := r.conn
	if r.columns == nil && !r.defaults {
		return c.ok(s)
	}
	if r.cursor != nil {
		return r.describe(s.Flags | results.StatusCursor)
	}
	r.columns = nil
	return c.eof(s.Flags, s.Warnings)
}

// File implements LOAD DATA LOCAL. The client sends the file in packets, followed by an empty packet.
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
		if failed == nil { // after an error the rest is discarded, because the client sends it anyway
			c.stream.Throttle()
			failed = each(piece)
		}
		c.in.release()
	}
	if failed != nil {
		return failed
	}
	return each(nil)
}
