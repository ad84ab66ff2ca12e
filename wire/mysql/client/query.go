package client

import "encoding/binary"

// A Column describes a column of a result set.
type Column struct {
	Schema          string
	Table, OrgTable string // the alias and the table's own name
	Name, OrgName   string
	Type, Decimals  byte // Type is the protocol's code
	Charset, Flags  uint16
	Length          uint32
}

const (
	binaryCharset = 63
	columnsMax    = 1 << 20 // far more columns than any MySQL result set has
)

// Numeric reports whether the column's values are numbers.
func (c *Column) Numeric() bool {
	switch c.Type {
	case 0, 1, 2, 3, 4, 5, 8, 9, 13, 246: // integers, DECIMAL, FLOAT, DOUBLE, YEAR
		return true
	}
	return false
}

// Bytes reports whether the column's values are binary strings.
func (c *Column) Bytes() bool {
	switch c.Type {
	case 15, 16, 249, 250, 251, 252, 253, 254, 255: // VARCHAR, BIT, BLOBs, CHAR, GEOMETRY
		return c.Charset == binaryCharset
	}
	return false
}

// A Status is how a statement ended.
type Status struct {
	Affected, InsertID uint64
	Warnings           int
	Info               string
	PlainBackslash     bool // the SQL mode NO_BACKSLASH_ESCAPES is set
}

// An Output receives results. Values are valid until Row returns; nil is NULL.
type Output interface {
	Columns(columns []Column) error
	Row(values [][]byte) error
	End(s Status) error
}

// Server status flags.
const (
	moreResults    = 8
	plainBackslash = 512
)

// Run runs one or more statements, and sends their results to `out`. If `out` returns an error, the
// connection is no longer usable.
func (c *Conn) Run(statement []byte, out Output) error {
	if err := c.Send(append([]byte{comQuery}, statement...)); err != nil {
		return err
	}
	for {
		more, err := c.result(out)
		if err != nil || !more {
			return err
		}
	}
}

func (c *Conn) result(out Output) (more bool, err error) {
	p, err := c.Receive()
	if err != nil {
		return false, err
	}
	switch p[0] {
	case isOK:
		return c.parseOK(p, out)
	case isFile: // this client does not offer LOAD DATA LOCAL
		return false, ErrProtocol
	}
	n, _ := length(p)
	if n > columnsMax {
		return false, ErrProtocol
	}
	columns := make([]Column, n)
	for i := range columns {
		if p, err = c.Receive(); err != nil {
			return false, err
		}
		if columns[i], err = columnOf(p); err != nil {
			return false, err
		}
	}
	if _, err = c.Receive(); err != nil {
		return false, err
	}
	if err := out.Columns(columns); err != nil {
		return false, err
	}
	return c.rows(make([][]byte, n), out)
}

func (c *Conn) rows(values [][]byte, out Output) (more bool, err error) {
	for {
		p, err := c.Receive()
		if err != nil {
			return false, err
		}
		if p[0] == isEOF && len(p) < 9 {
			if len(p) < 5 {
				return false, ErrProtocol
			}
			flags := binary.LittleEndian.Uint16(p[3:])
			s := Status{Warnings: int(binary.LittleEndian.Uint16(p[1:])), PlainBackslash: flags&plainBackslash != 0}
			return flags&moreResults != 0, out.End(s)
		}
		for i := range values {
			if len(p) == 0 { // too few values
				return false, ErrProtocol
			}
			if p[0] == 0xfb {
				values[i], p = nil, p[1:]
				continue
			}
			if values[i], p, err = text(p); err != nil {
				return false, err
			}
		}
		if err := out.Row(values); err != nil {
			return false, err
		}
	}
}

// parseOK parses the OK packet of a statement without a result set.
func (c *Conn) parseOK(p []byte, out Output) (more bool, err error) {
	var s Status
	var rest []byte
	s.Affected, rest = length(p[1:])
	s.InsertID, rest = length(rest)
	if len(rest) < 4 {
		return false, ErrProtocol
	}
	flags := binary.LittleEndian.Uint16(rest)
	info, _, err := text(rest[4:])
	if err != nil { // some servers send the message without a length prefix
		info = rest[4:]
	}
	s.Warnings, s.Info, s.PlainBackslash = int(binary.LittleEndian.Uint16(rest[2:])), string(info), flags&plainBackslash != 0
	return flags&moreResults != 0, out.End(s)
}

// columnOf parses a column definition: six strings, then numbers.
func columnOf(p []byte) (c Column, err error) {
	for _, field := range []*string{new(string), &c.Schema, &c.Table, &c.OrgTable, &c.Name, &c.OrgName} {
		var b []byte
		if b, p, err = text(p); err != nil {
			return c, err
		}
		*field = string(b)
	}
	if len(p) < 12 {
		return c, ErrProtocol
	}
	c.Charset, c.Type, c.Flags = binary.LittleEndian.Uint16(p[1:]), p[7], binary.LittleEndian.Uint16(p[8:])
	c.Length, c.Decimals = binary.LittleEndian.Uint32(p[3:]), p[10]
	return c, nil
}

// text parses a length-encoded string. An empty one is not nil.
func text(p []byte) (b, rest []byte, err error) {
	n, rest := length(p)
	if uint64(len(rest)) < n {
		return nil, nil, ErrProtocol
	}
	return rest[:n:n], rest[n:], nil
}

// length reads a length-encoded number. Missing bytes count as 0.
func length(p []byte) (n uint64, rest []byte) {
	var b [9]byte
	copy(b[:], p)
	size := 1
	switch b[0] {
	case 0xfc:
		size, n = 3, uint64(binary.LittleEndian.Uint16(b[1:]))
	case 0xfd:
		size, n = 4, uint64(binary.LittleEndian.Uint32(b[1:])&packetMax)
	case 0xfe:
		size, n = 9, binary.LittleEndian.Uint64(b[1:])
	default:
		n = uint64(b[0])
	}
	return n, p[min(size, len(p)):]
}
