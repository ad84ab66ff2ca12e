package mysql

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/results"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/memlimit"
)

// A statement is a client's prepared statement.
type statement struct {
	Statement
	types  []parameterType
	long   [][]byte // data from COM_STMT_SEND_LONG_DATA; nil: none
	broken error    // an error from COM_STMT_SEND_LONG_DATA, which the next command reports
	values []values.Value
	cursor *cursor
}

// A parameterType is the type that the client declares for a parameter.
type parameterType struct {
	column   disk.Type
	unsigned bool
}

const unsignedFlag = 0x80

func (c *conn) prepare(p []byte) error {
	c.prepared++ // a failed statement uses up an ID too
	for c.prepared == 0 || c.statements[c.prepared] != nil {
		c.prepared++ // the IDs have wrapped
	}
	s, err := c.session.Prepare(p)
	if err != nil {
		return err
	}
	if c.statements == nil {
		c.statements = map[uint32]*statement{}
	}
	n := s.Parameters()
	c.statements[c.prepared] = &statement{Statement: s, types: make([]parameterType, n), long: make([][]byte, n), values: make([]values.Value, n)}
	columns := s.Columns()
	start := c.begin()
	c.out = binary.LittleEndian.AppendUint32(append(c.out, 0), c.prepared)
	c.out = append(c.out, byte(len(columns)), byte(len(columns)>>8), byte(n), byte(n>>8), 0, 0, 0)
	if err := c.end(start); err != nil {
		return err
	}
	if n > 0 {
		if err := c.parameters(n, s.ParameterTypes()); err != nil {
			return err
		}
	}
	if len(columns) == 0 {
		return nil
	}
	r := &result{conn: c, columns: columns, binary: true}
	for i := range columns {
		if err := r.column(&columns[i]); err != nil {
			return err
		}
	}
	return c.eof(c.settings.Status, 0)
}

// parameters describes n placeholders. The driver mysql2 sends a number as a DOUBLE unless an integer is expected.
func (c *conn) parameters(n int, types []byte) error {
	mark := results.Column{Name: "?", Flags: results.ColumnBinary, Type: values.Type{Column: disk.TypeVarString, Collation: collation.Binary}}
	r := &result{conn: c}
	for i := range n {
		if mark.Type.Column, mark.Flags = disk.TypeVarString, results.ColumnBinary; i < len(types) && types[i] != 0 {
			if mark.Type.Column = disk.TypeLongLong; types[i] == values.ExpectsUnsigned {
				mark.Flags |= results.ColumnUnsigned
			}
		}
		if err := r.column(&mark); err != nil {
			return err
		}
	}
	return c.eof(c.settings.Status, 0)
}

// The method `find` reads a statement ID and looks up the statement. `command` is the command's name in error messages.
func (c *conn) find(p []byte, command string) (*statement, []byte, error) {
	id, rest := number(p, 4)
	if s := c.statements[uint32(id)]; s != nil {
		return s, rest, nil
	}
	return nil, nil, errno.New(errno.UnknownStmtHandler, id, command)
}

const (
	cursorReadOnly = 1
	executeHead    = 5 // a byte of flags, and an iteration count that is always 1
)

func (c *conn) execute(p []byte) error {
	s, p, err := c.find(p, "mysqld_stmt_execute")
	if err != nil {
		return err
	}
	defer s.forgetLong()
	bound := len(p) >= executeHead && s.bind(p[executeHead:]) // the client does not send the types again, even after an error
	if s.broken != nil {
		return s.broken
	}
	s.closeCursor()
	if !bound {
		return errno.New(errno.WrongArguments, "mysqld_stmt_execute")
	}
	r := c.beginReply(true)
	defer c.endReply()
	if p[0]&cursorReadOnly != 0 {
		if err := s.MayOpenCursor(); err != nil {
			return err
		}
		r.cursor = &cursor{dir: c.server.TempDir}
	}
	err = s.Execute(s.values, r)
	if s.cursor = r.cursor; err != nil || r.columns == nil {
		s.closeCursor()
	}
	return err
}

// bind reads the parameters: a bitmap of NULLs, the parameter types if the client sends new ones, and the values.
func (s *statement) bind(p []byte) bool {
	n := len(s.types)
	if n == 0 {
		return true
	}
	size := (n + 7) / 8
	if len(p) <= size {
		return false
	}
	nulls, fresh := p[:size], p[size] != 0
	p = p[size+1:]
	if fresh {
		if len(p) < 2*n {
			return false
		}
		for i := range s.types {
			s.types[i] = parameterType{disk.Type(p[2*i]), p[2*i+1]&unsignedFlag != 0}
		}
		p = p[2*n:]
	}
	for i := range s.values {
		switch {
		case s.long[i] != nil:
			if !s.types[i].isString() {
				return false
			}
			s.values[i] = s.types[i].text(s.long[i])
		case nulls[i/8]>>(i%8)&1 != 0:
			s.values[i] = values.Value{}
		default:
			var ok bool
			if s.values[i], p, ok = s.types[i].read(p); !ok {
				return false
			}
		}
	}
	return true
}

// The method `fixed` returns the size in bytes of a numeric type.
func (t parameterType) fixed() int {
	switch t.column {
	case disk.TypeTiny:
		return 1
	case disk.TypeShort, disk.TypeYear:
		return 2
	case disk.TypeLong, disk.TypeInt24, disk.TypeFloat:
		return 4
	case disk.TypeLongLong, disk.TypeDouble:
		return 8
	}
	return 0
}

// read decodes a value. Strings point into the packet.
func (t parameterType) read(p []byte) (v values.Value, rest []byte, ok bool) {
	if t.column == disk.TypeNull {
		return v, p, true
	}
	if size := t.fixed(); size > 0 {
		if len(p) < size {
			return v, nil, false
		}
		n, rest := number(p, size)
		return t.number(n, size), rest, true
	}
	text, rest, ok := counted(p)
	if !ok {
		return v, nil, false
	}
	switch t.column {
	case disk.TypeDate, disk.TypeOldDate, disk.TypeDateTime, disk.TypeTimestamp:
		v, ok = readDate(text, t.column)
	case disk.TypeTime:
		v, ok = readTime(text)
	case disk.TypeDecimal, disk.TypeOldDecimal:
		d, _, _ := values.ParseDecimal(text)
		v = values.OfDecimal(&d)
	default:
		v = t.text(text)
	}
	return v, rest, ok
}

// isString reports whether a value of the type may be sent as long data.
func (t parameterType) isString() bool {
	return t.column >= disk.TypeTinyBlob && t.column <= disk.TypeString
}

// text returns the value of a string parameter. Parameters of the BLOB types have no character set.
func (t parameterType) text(text []byte) values.Value {
	if t.column >= disk.TypeTinyBlob && t.column <= disk.TypeBlob {
		return values.OfString(text).WithCharset(collation.Binary)
	}
	return values.OfString(text)
}

func (t parameterType) number(n uint64, size int) values.Value {
	switch {
	case t.column == disk.TypeFloat:
		return values.OfDouble(float64(math.Float32frombits(uint32(n))))
	case t.column == disk.TypeDouble:
		return values.OfDouble(math.Float64frombits(n))
	case t.unsigned:
		return values.OfUint(n)
	}
	shift := 64 - 8*size
	return values.OfInt(int64(n<<shift) >> shift)
}

func readDate(p []byte, t disk.Type) (values.Value, bool) {
	var m values.Temporal
	if len(p) != 0 && len(p) != 4 && len(p) != 7 && len(p) != 11 {
		return values.Value{}, false
	}
	if len(p) >= 4 {
		m.Year, m.Month, m.Day = int(p[0])|int(p[1])<<8, int(p[2]), int(p[3])
	}
	if len(p) >= 7 {
		m.Hour, m.Minute, m.Second = int(p[4]), int(p[5]), int(p[6])
	}
	if len(p) == 11 {
		m.Micros = int(binary.LittleEndian.Uint32(p[7:]))
	}
	if m.Year > 9999 || m.Month > 12 || m.Day > 31 || m.Hour > 23 || m.Minute > 59 || m.Second > 59 || m.Micros > 999999 {
		// Pass an invalid date on as a string, so that it causes the same warning or error as any other invalid date.
		return values.OfString(fmt.Appendf(nil, "%04d-%02d-%02d %02d:%02d:%02d", m.Year, m.Month, m.Day, m.Hour, m.Minute, m.Second)), true
	}
	if t == disk.TypeDate || t == disk.TypeOldDate {
		date := m.DateOnly()
		return values.OfDate(&date), true
	}
	return values.OfDateTime(&m), true
}

// hoursMax is the most hours that a TIME can hold.
const hoursMax = 838

func readTime(p []byte) (values.Value, bool) {
	var m values.Temporal
	if len(p) != 0 && len(p) != 8 && len(p) != 12 {
		return values.Value{}, false
	}
	if len(p) >= 8 {
		m.Negative = p[0] != 0
		hours := uint64(binary.LittleEndian.Uint32(p[1:]))*24 + uint64(p[5])
		m.Hour, m.Minute, m.Second = int(min(hours, hoursMax)), int(min(p[6], 59)), int(min(p[7], 59))
		if hours > hoursMax {
			m.Minute, m.Second = 59, 59
		}
	}
	if len(p) == 12 {
		m.Micros = int(min(binary.LittleEndian.Uint32(p[8:]), 999999))
	}
	return values.OfTime(&m), true
}

// longData appends data to a parameter. The command has no reply, so an error is reported later.
func (c *conn) longData(p []byte) error {
	c.stream.Throttle()
	s, p, err := c.find(p, "mysqld_stmt_send_long_data")
	if err != nil {
		return nil
	}
	if len(p) < 2 || int(binary.LittleEndian.Uint16(p)) >= len(s.long) {
		s.broken = errno.New(errno.WrongArguments, "mysqld_stmt_send_long_data")
		return nil
	}
	i := binary.LittleEndian.Uint16(p)
	if len(s.long[i])+len(p)-2 > c.settings.Packet {
		s.broken = &errno.Error{Code: errno.UnknownError, State: errno.State(errno.UnknownError),
			Text: "Parameter of prepared statement which is set through mysql_send_long_data() is longer than 'max_allowed_packet' bytes"}
		return nil
	}
	if !memlimit.Fits(int64(len(p))) {
		s.broken = errno.NoMemory("a parameter")
		return nil
	}
	if s.long[i] == nil {
		s.long[i] = append([]byte{}, p[2:]...)
		return nil
	}
	s.long[i] = append(s.long[i], p[2:]...)
	return nil
}

func (s *statement) forgetLong() {
	clear(s.long)
	clear(s.values)
	s.broken = nil
}

func (s *statement) closeCursor() {
	if s.cursor != nil {
		s.cursor.close()
		s.cursor = nil
	}
}

func (c *conn) resetStatement(p []byte) error {
	s, _, err := c.find(p, "mysqld_stmt_reset")
	if err != nil {
		return err
	}
	s.closeCursor()
	s.forgetLong()
	return c.acknowledge()
}

// closeStatement handles COM_STMT_CLOSE, which has no reply.
func (c *conn) closeStatement(p []byte) error {
	id, _ := number(p, 4)
	c.forget(uint32(id))
	return nil
}

func (c *conn) forget(id uint32) {
	if s := c.statements[id]; s != nil {
		s.closeCursor()
		s.Close()
		delete(c.statements, id)
	}
}

// fetch sends the next rows of a cursor.
func (c *conn) fetch(p []byte) error {
	s, rest, err := c.find(p, "mysqld_stmt_fetch")
	if err != nil {
		return err
	}
	if s.cursor == nil {
		id, _ := number(p, 4)
		return errno.New(errno.StmtHasNoOpenCursor, id)
	}
	flags := c.settings.Status | results.StatusCursor
	for n, _ := number(rest, 4); n > 0; n-- {
		row, err := s.cursor.next()
		if err != nil {
			return err
		}
		if row == nil {
			s.closeCursor()
			flags = c.settings.Status | results.StatusLastRow
			break
		}
		start := c.begin()
		c.out = append(c.out, row...)
		if err := c.end(start); err != nil {
			return err
		}
	}
	return c.eof(flags, 0)
}
