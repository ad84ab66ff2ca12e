package mysqlapps

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// Commands and types of MySQL's protocol.
const (
	comInitDB, comQuery, comPrepare, comExecute, comFetch, comReset = 2, 3, 22, 23, 28, 31

	typeTiny, typeShort, typeLong, typeFloat, typeDouble, typeNull, typeTimestamp, typeLongLong = 1, 2, 3, 4, 5, 6, 7, 8
	typeInt24, typeDate, typeTime, typeDatetime, typeYear, typeDecimal, typeString              = 9, 10, 11, 12, 13, 246, 254

	unsignedFlag, moreResultsFlag, cursorFlag = 32, 8, 64
	floatingDecimals                          = 31
)

const (
	// batchBytes is how many bytes of commands are sent before their replies are read. They must fit into the socket's
	// buffer.
	batchBytes = 32 << 10
	// batchTimeMax is how long a server may take for a batch.
	batchTimeMax = time.Minute
	// textRowsMax limits the rows whose text a reply keeps.
	textRowsMax = 200
	// lost is the code of a reply that never came.
	lost = -1
)

// A reply is what a command returned, reduced to what is compared.
type reply struct {
	code               int // of the error
	affected, insertID uint64
	rows               int
	digest             uint64 // of the column names and the rows
	text               []string
}

// A request is a command whose reply is outstanding.
type request struct {
	reply           *reply
	binary, ordered bool
	fetched         bool // COM_STMT_FETCH follows
}

// A connection pipelines commands, because a round trip costs more than most statements.
type connection struct {
	*client.Conn
	socket  net.Conn
	verbose bool // replies keep their text
	batch   []byte
	waiting []request
	err     error // the connection is broken
	row     []byte
	opened  bool // the last result came from a cursor
}

func dial(socket string) (*connection, error) {
	conn, err := net.Dial("unix", socket)
	if err != nil {
		return nil, err
	}
	const utf8General = 33
	c, err := client.Login(conn, "root", "", "", utf8General, batchTimeMax)
	return &connection{Conn: c, socket: conn}, err
}

func (c *connection) append(command byte, body string) {
	c.batch = append(append(binary.LittleEndian.AppendUint32(c.batch, uint32(1+len(body))), command), body...)
}

// send queues a command. Its reply, which may be nil, is filled by the next flush at the latest.
func (c *connection) send(command byte, body string, r *reply, ordered bool) {
	if r == nil {
		r = new(reply)
	}
	if len(c.batch)+len(body) > batchBytes {
		c.flush()
	}
	c.append(command, body)
	c.waiting = append(c.waiting, request{reply: r, binary: command == comExecute, ordered: ordered})
}

func (c *connection) flush() {
	if c.err == nil {
		c.socket.SetDeadline(time.Now().Add(batchTimeMax))
		_, c.err = c.socket.Write(c.batch)
	}
	for _, r := range c.waiting {
		c.opened = false
		for more := true; more; {
			more = c.readResult(r)
		}
		if r.fetched && !c.opened { // the server has refused COM_STMT_FETCH, because no cursor is open
			c.receive(new(reply))
		}
	}
	c.batch, c.waiting = c.batch[:0], c.waiting[:0]
}

// receive returns the next packet. After an error, which it records in r, it returns nil.
func (c *connection) receive(r *reply) []byte {
	if c.err == nil {
		p, err := c.Receive()
		if err == nil {
			return p
		}
		if refusal, ok := errors.AsType[*client.Error](err); ok {
			*r = reply{code: refusal.Code, text: []string{refusal.Error()}} // the rows before an error depend on the plan
			return nil
		}
		c.err = err
	}
	*r = reply{code: lost, text: []string{c.err.Error()}}
	return nil
}

// prepare returns the id of a new prepared statement, or 0 and the error in r.
func (c *connection) prepare(text string, r *reply) (id uint32) {
	c.append(comPrepare, text)
	c.flush()
	p := c.receive(r)
	if p == nil {
		return 0
	}
	id = binary.LittleEndian.Uint32(p[1:])
	for _, definitions := range []uint16{binary.LittleEndian.Uint16(p[5:]), binary.LittleEndian.Uint16(p[7:])} {
		for i := 0; definitions > 0 && i <= int(definitions); i++ {
			c.receive(r)
		}
	}
	return id
}

// execute queues a prepared statement. Each literal is bound with the type that it has in SQL. If cursor is set, the
// rows are fetched from a read-only cursor.
func (c *connection) execute(id uint32, literals []string, r *reply, ordered, cursor bool) {
	body := append(binary.LittleEndian.AppendUint32(nil, id), 0, 1, 0, 0, 0)
	if cursor {
		body[4] = 1
	}
	nulls := make([]byte, (len(literals)+7)/8)
	var types, values []byte
	for i, literal := range literals {
		kind := byte(typeDecimal)
		switch n, err := strconv.ParseInt(literal, 10, 64); {
		case literal == "NULL":
			kind = typeNull
			nulls[i/8] |= 1 << (i % 8)
		case err == nil:
			kind, values = typeLongLong, binary.LittleEndian.AppendUint64(values, uint64(n))
		case literal[0] == '\'':
			kind, literal = typeString, strings.ReplaceAll(literal[1:len(literal)-1], "''", "'")
			values = append(append(values, byte(len(literal))), literal...)
		case strings.Contains(literal, "e"):
			f, _ := strconv.ParseFloat(literal, 64)
			kind, values = typeDouble, binary.LittleEndian.AppendUint64(values, math.Float64bits(f))
		default:
			values = append(append(values, byte(len(literal))), literal...)
		}
		types = append(types, kind, 0)
	}
	if len(literals) > 0 {
		body = slices.Concat(body, nulls, []byte{1}, types, values)
	}
	if c.send(comExecute, string(body), r, ordered); cursor {
		c.append(comFetch, string(binary.LittleEndian.AppendUint32(body[:4], math.MaxInt32)))
		c.waiting[len(c.waiting)-1].fetched = true
	}
}

func lengthEncoded(p []byte) (n uint64, rest []byte) {
	if p[0] < 0xfc {
		return uint64(p[0]), p[1:]
	}
	size := [...]int{2, 3, 8}[p[0]-0xfc]
	return littleEndian(p[1 : 1+size]), p[1+size:]
}

func littleEndian(p []byte) uint64 {
	var b [8]byte
	copy(b[:], p)
	return binary.LittleEndian.Uint64(b[:])
}

func lengthPrefixed(p []byte) (value, rest []byte) {
	n, p := lengthEncoded(p)
	return p[:n], p[n:]
}

// A field holds the parts of a column definition that are needed to read its values.
type field struct {
	kind, decimals byte
	unsigned       bool
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// digest returns a hash that is the same in every process, and is mixed well enough that digests can be summed.
func digest(p []byte) uint64 {
	x := (uint64(crc32.Checksum(p, castagnoli)) | uint64(len(p))<<32) * 0x9e3779b97f4a7c15
	return (x ^ x>>29) * 0xbf58476d1ce4e5b9
}

// readResult adds one result to a reply, and reports whether another follows.
func (c *connection) readResult(r request) (more bool) {
	p := c.receive(r.reply)
	if p == nil {
		return false
	}
	if p[0] == 0 {
		r.reply.affected, p = lengthEncoded(p[1:])
		r.reply.insertID, p = lengthEncoded(p)
		return p[0]&moreResultsFlag != 0
	}
	count, _ := lengthEncoded(p)
	fields := make([]field, count)
	c.row = c.row[:0]
	for i := range fields {
		if p = c.receive(r.reply); p == nil {
			return false
		}
		for part := range 6 {
			var name []byte
			if name, p = lengthPrefixed(p); part == 4 {
				c.row = append(append(c.row, name...), '|')
			}
		}
		fields[i] = field{p[7], p[10], p[8]&unsignedFlag != 0}
	}
	if p = c.receive(r.reply); p == nil {
		return false
	}
	c.opened = p[3]&cursorFlag != 0
	before := r.reply.digest*31 + digest(c.row)
	if c.verbose {
		r.reply.text = append(r.reply.text, string(c.row))
	}
	namesDatabase := string(c.row) == "Table|Checksum|" // each path has its own database
	var rows, order uint64
	for start := len(r.reply.text); ; {
		if p = c.receive(r.reply); p == nil {
			return false
		}
		if p[0] == 0xfe && len(p) < 9 {
			if !r.ordered {
				slices.Sort(r.reply.text[start:])
			}
			r.reply.digest = before + rows + order
			return p[3]&moreResultsFlag != 0
		}
		c.row = appendRow(c.row[:0], p, fields, r.binary)
		if namesDatabase {
			_, c.row, _ = bytes.Cut(c.row, []byte("."))
		}
		if r.ordered {
			order = 31 * (order + digest(withoutScales(c.row, fields)))
		}
		r.reply.rows++
		if rows += digest(c.row); c.verbose && r.reply.rows <= textRowsMax {
			r.reply.text = append(r.reply.text, string(c.row))
		}
	}
}

// withoutScales removes the trailing zeros of a row's DECIMALs. No ORDER BY decides between 0.5 and 0.50.
func withoutScales(row []byte, fields []field) []byte {
	values := bytes.Split(row, []byte("|"))
	for i, f := range fields {
		if f.kind == typeDecimal && len(values) == len(fields)+1 && bytes.ContainsRune(values[i], '.') {
			values[i] = bytes.TrimSuffix(bytes.TrimRight(values[i], "0"), []byte("."))
		}
	}
	return bytes.Join(values, []byte("|"))
}

// appendRow appends a row of either protocol in one notation.
func appendRow(row, p []byte, fields []field, isBinary bool) []byte {
	var nulls []byte
	if isBinary {
		size := 1 + (len(fields)+9)/8
		nulls, p = p[1:size], p[size:]
	}
	for i, f := range fields {
		switch {
		case isBinary && nulls[(i+2)/8]&(1<<((i+2)%8)) != 0:
			row = append(row, "NULL"...)
		case isBinary:
			row, p = appendBinary(row, p, f)
		case p[0] == 0xfb:
			row, p = append(row, "NULL"...), p[1:]
		default:
			row, p = appendText(row, p, f)
		}
		row = append(row, '|')
	}
	return row
}

func appendText(row, p []byte, f field) (_, rest []byte) {
	value, rest := lengthPrefixed(p)
	switch f.kind {
	case typeFloat, typeDouble:
		x, _ := strconv.ParseFloat(string(value), 64)
		return appendFloat(row, x, f), rest
	case typeLong, typeLongLong, typeYear: // a YEAR may be filled with zeros
		value = value[min(len(value)-len(bytes.TrimLeft(value, "0")), len(value)-1):]
	case typeDecimal:
		if strings.Trim(string(value), "-0.") == "" && value[0] == '-' {
			value = value[1:]
		}
	}
	if point := bytes.LastIndexByte(value, '.'); point >= 8 && value[point-3] == ':' { // the binary protocol does not say how many digits a time has
		value = bytes.TrimSuffix(bytes.TrimRight(value, "0"), []byte("."))
	}
	return append(row, value...), rest
}

// appendFloat appends the digits that both protocols agree on. Zero has no sign.
func appendFloat(row []byte, x float64, f field) []byte {
	if f.decimals < floatingDecimals {
		x, _ = strconv.ParseFloat(strconv.FormatFloat(x, 'f', int(f.decimals), 64), 64)
	}
	if x == 0 {
		x = 0
	}
	if f.kind == typeFloat || float64(float32(x)) == x { // a temporary table may turn a FLOAT into a DOUBLE
		return strconv.AppendFloat(row, x, 'g', 6, 64)
	}
	return strconv.AppendFloat(row, x, 'g', 12, 64)
}

var integerSizes = map[byte]int{typeTiny: 1, typeShort: 2, typeYear: 2, typeInt24: 4, typeLong: 4, typeLongLong: 8}

func appendBinary(row, p []byte, f field) (_, rest []byte) {
	switch f.kind {
	case typeTiny, typeShort, typeYear, typeInt24, typeLong, typeLongLong:
		size := integerSizes[f.kind]
		if n, unused := littleEndian(p[:size]), 64-8*size; !f.unsigned {
			return strconv.AppendInt(row, int64(n)<<unused>>unused, 10), p[size:]
		}
		return strconv.AppendUint(row, littleEndian(p[:size]), 10), p[size:]
	case typeFloat:
		return appendFloat(row, float64(math.Float32frombits(binary.LittleEndian.Uint32(p))), f), p[4:]
	case typeDouble:
		return appendFloat(row, math.Float64frombits(binary.LittleEndian.Uint64(p)), f), p[8:]
	case typeDate, typeDatetime, typeTimestamp, typeTime:
		value, rest := lengthPrefixed(p)
		var t [12]byte
		copy(t[:], value)
		return appendTemporal(row, t, f), rest
	}
	return appendText(row, p, f)
}

func appendTemporal(row []byte, t [12]byte, f field) []byte {
	micros := littleEndian(t[7:11])
	if f.kind == typeTime {
		row, micros = fmt.Appendf(row, "%s%02d:%02d:%02d", "-"[:t[0]], littleEndian(t[1:5])*24+uint64(t[5]), t[6], t[7]), littleEndian(t[8:])
	} else if row = fmt.Appendf(row, "%04d-%02d-%02d", littleEndian(t[:2]), t[2], t[3]); f.kind != typeDate {
		row = fmt.Appendf(row, " %02d:%02d:%02d", t[4], t[5], t[6])
	}
	if micros != 0 {
		row = bytes.TrimRight(fmt.Appendf(row, ".%06d", micros), "0")
	}
	return row
}
