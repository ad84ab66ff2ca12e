package frm

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

const (
	blockSize     = 4096 // IO_SIZE, to which the file's sections are rounded up
	keyPartsMax   = 16
	nameBytesMax  = 64 * 3
	formMax       = 65535 // the form's section lengths have 16 bits
	formSpare     = 1000
	fieldNameUsed = 0x8000
	inlineComment = 180 // TABLE_COMMENT_INLINE_MAXLEN
	namesEnd      = 0xff
	keyBytesMax   = 0xffff // the header stores the size of the keys in 16 bits
	screenColumns = 80
	screenRows    = 22
)

// ErrTooMany means that the definition does not fit in a .frm file.
var ErrTooMany = errors.New("frm: too many columns, or their names, values and comments are too long")

// RowBytesMax is the longest row that a .frm can describe, not counting the contents of BLOB and TEXT columns.
const RowBytesMax = 65535

// ErrRowTooLarge means that a row would exceed RowBytesMax.
var ErrRowTooLarge = errors.New("frm: the row is too large")

func roundUp(n int) int { return (n + blockSize - 1) / blockSize * blockSize }

func u16(dst []byte, n int) []byte { return binary.LittleEndian.AppendUint16(dst, uint16(n)) }
func u24(dst []byte, n int) []byte { return append(dst, byte(n), byte(n>>8), byte(n>>16)) }
func u32(dst []byte, n int) []byte { return binary.LittleEndian.AppendUint32(dst, uint32(n)) }

// Append appends the .frm of a table, as MySQL 5.5 writes it. It refuses a definition that Parse could not read
// back, because such a table could be neither used nor dropped.
func Append(dst []byte, t *disk.Table) ([]byte, error) {
	if t.RowLength > RowBytesMax {
		return dst, ErrRowTooLarge
	}
	form, err := appendForm(nil, t)
	if err != nil {
		return dst, err
	}
	keys, extra := appendKeys(nil, t), appendExtra(nil, t)
	if len(keys) > keyBytesMax {
		return dst, fmt.Errorf("%s cannot be stored: its indexes with their names and comments exceed %d bytes", t, keyBytesMax)
	}
	keyRoom := len(t.Indexes)*(8+keyPartsMax*9+nameBytesMax+1) + 16
	for i := range t.Indexes {
		if n := len(t.Indexes[i].Comment); n > 0 {
			keyRoom += 2 + n
		}
	}
	if len(keys) > keyRoom || len(t.Defaults) != t.RowLength {
		return dst, fmt.Errorf("frm: BUG: %s: keys of %d bytes, defaults of %d", t, len(keys), len(t.Defaults))
	}
	formAt := roundUp(blockSize + keyRoom + t.RowLength + len(extra))
	formRoom := roundUp(int(binary.LittleEndian.Uint16(form)) + formSpare) // may exceed 16 bits
	start := len(dst)
	dst = appendHead(dst, t, keyRoom, len(keys), len(extra), formAt+formRoom)
	dst = u32(append(dst, "//\x00"...), formAt)
	pad := func(to int) { dst = append(dst, make([]byte, start+to-len(dst))...) }
	pad(blockSize)
	dst = append(dst, keys...)
	pad(blockSize + keyRoom)
	dst = append(append(dst, t.Defaults...), extra...)
	pad(formAt)
	dst = append(dst, form...)
	if NeedsOwnFormat(t) {
		dst[start+2] = versionRecords
		dst = appendRecords(dst, recordsOf(t))
	}
	if len(dst)-start > fileMax {
		return dst[:start], ErrTooMany
	}
	stored, err := Parse(dst[start:])
	if err != nil {
		return dst[:start], fmt.Errorf("%s cannot be stored: %w", t, err)
	}
	for i := range t.Columns {
		if c := &t.Columns[i]; (c.Type == disk.TypeEnum || c.Type == disk.TypeSet) && len(stored.Columns[i].Values) != len(c.Values) {
			return dst[:start], fmt.Errorf("the members of column %s cannot be stored: one begins with a zero byte, or they use every separator", c.Name)
		}
	}
	return dst, nil
}

func appendHead(dst []byte, t *disk.Table, keyRoom, keyBytes, extraBytes, end int) []byte {
	version := byte(versionTrueVarchar - 1)
	for i := range t.Columns {
		if t.Columns[i].Type == disk.TypeVarChar {
			version = versionTrueVarchar
		}
	}
	single := byte(0)
	if t.MaxRows == 1 && t.MinRows == 1 && len(t.Indexes) == 0 {
		single = 1
	}
	dst = append(dst, 0xfe, 1, version, disk.EngineNumber(t.Engine))
	dst = u32(u16(u16(u16(dst, 3), blockSize), 1), end)
	dst = u16(u16(dst, min(keyRoom, 0xffff)), t.RowLength)
	dst = append(u32(u32(dst, int(t.MaxRows)), int(t.MinRows)), single, 2)
	dst = append(u16(u16(dst, keyBytes), int(t.Options|disk.OptionLongBlobs)), 0, 5)
	dst = append(u32(dst, int(t.AvgRowLength)), byte(t.Collation), 0, byte(t.RowFormat), byte(t.Collation>>8), 0, 0, 0, 0, 0)
	dst = u32(u32(u32(dst, keyRoom), int(t.Version)), extraBytes)
	return u16(append(u16(dst, 0), t.PartitionsEngine), int(t.KeyBlockSize))
}

func appendKeys(dst []byte, t *disk.Table) []byte {
	parts := 0
	for i := range t.Indexes {
		parts += len(t.Indexes[i].Parts)
	}
	if n := len(t.Indexes); n > 127 || parts > 127 {
		dst = u16(append(dst, byte(n&0x7f)|keyInfoExtended, byte(n>>7)), parts)
	} else {
		dst = append(dst, byte(n), byte(parts), 0, 0)
	}
	dst = append(dst, 0, 0)
	for i := range t.Indexes {
		x := &t.Indexes[i]
		dst = u16(u16(dst, int(x.Flags^disk.IndexUnique)), x.Length)
		dst = u16(append(dst, byte(len(x.Parts)), x.Algorithm), int(x.KeyBlockSize))
		for _, p := range x.Parts {
			dst = append(u16(u16(dst, (p.Column+1)|fieldNameUsed), p.Offset+1), 0)
			dst = u16(u16(dst, int(p.Type)), p.Length)
		}
	}
	names := len(dst)
	dst = append(dst, namesEnd)
	for i := range t.Indexes {
		dst = append(append(dst, t.Indexes[i].Name...), namesEnd)
	}
	dst = append(dst, 0)
	for i := range t.Indexes {
		if comment := t.Indexes[i].Comment; len(comment) > 0 {
			dst = append(u16(dst, len(comment)), comment...)
		}
	}
	binary.LittleEndian.PutUint16(dst[4:], uint16(len(dst)-names))
	return dst
}

func appendExtra(dst []byte, t *disk.Table) []byte {
	dst = append(u16(dst, len(t.Connection)), t.Connection...)
	dst = append(u16(dst, len(t.Engine)), t.Engine...)
	dst = append(append(u32(dst, len(t.Partitions)), t.Partitions...), 0)
	auto := byte(0)
	if t.AutoPartitioned {
		auto = 1
	}
	dst = append(dst, auto)
	for i := range t.Indexes {
		if parser := t.Indexes[i].Parser; len(parser) > 0 {
			dst = append(append(dst, parser...), 0)
		}
	}
	if len(t.Comment) > inlineComment {
		dst = append(u16(dst, len(t.Comment)), t.Comment...)
	}
	return append(dst, t.FormatSection...)
}

// intervals holds the distinct member lists of ENUM and SET columns, as the file stores them.
type intervals struct {
	lists [][][]byte
	ids   []int // each column's list; 0: none
}

func collectIntervals(t *disk.Table) (in intervals) {
	in.ids = make([]int, len(t.Columns))
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Type != disk.TypeEnum && c.Type != disk.TypeSet {
			continue
		}
		values := escapeValues(c)
		for j, list := range in.lists {
			if sameValues(list, values) {
				in.ids[i] = j + 1
				break
			}
		}
		if in.ids[i] == 0 {
			in.lists = append(in.lists, values)
			in.ids[i] = len(in.lists)
		}
	}
	return in
}

func sameValues(a, b [][]byte) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if !bytes.Equal(a[i], b[i]) {
			return false
		}
	}
	return true
}

// escapeValues is the inverse of unescapeValues.
func escapeValues(c *disk.Column) [][]byte {
	if info, _ := collation.Lookup(c.Collation); info.CharMin == 1 {
		return c.Values
	}
	escaped := make([][]byte, len(c.Values))
	for i, value := range c.Values {
		escaped[i] = bytes.ToUpper(hex.AppendEncode(nil, value))
	}
	return escaped
}

// append writes each list with a separator that occurs in none of its members.
func (in *intervals) append(dst []byte) []byte {
	for _, list := range in.lists {
		separator := separatorOf(list)
		dst = append(dst, separator)
		for _, value := range list {
			dst = append(append(dst, value...), separator)
		}
		dst = append(dst, 0)
	}
	return dst
}

func separatorOf(list [][]byte) byte {
	all := bytes.Join(list, nil)
	for _, b := range []byte{namesEnd, ','} {
		if bytes.IndexByte(all, b) < 0 {
			return b
		}
	}
	for b := byte(1); b < namesEnd; b++ {
		if bytes.IndexByte(all, b) < 0 {
			return b
		}
	}
	return namesEnd // MySQL rejects such values
}

// appendForm writes the form's header, unireg's screens and the columns.
func appendForm(dst []byte, t *disk.Table) ([]byte, error) {
	in := collectIntervals(t)
	columns, places := appendScreens(nil, t, false)
	body := appendColumns(nil, t, &in, places)
	if len(columns)+len(body)+formSize > formMax {
		columns, places = appendScreens(nil, t, true)
		body = appendColumns(nil, t, &in, places)
	}
	length := len(columns) + len(body) + formSize
	if length > formMax || len(in.lists) > 255 {
		return nil, ErrTooMany
	}
	head := make([]byte, formSize)
	put := func(at, n int) { binary.LittleEndian.PutUint16(head[at:], uint16(n)) }
	put(0, length)
	put(2, roundUp(length+formSpare))
	head[46] = longComment
	if len(t.Comment) <= inlineComment {
		head[46] = byte(len(t.Comment))
		copy(head[47:], t.Comment)
	}
	head[256] = byte((len(t.Columns)-1)/fieldsOnScreen + 1)
	put(258, len(t.Columns))
	put(260, len(columns))
	put(266, t.RowLength)
	put(270, len(in.lists))
	put(278, screenColumns)
	put(280, screenRows)
	names, total, nulls, comments, timestamp := 2, 0, 0, 0, 0
	for i := range t.Columns {
		c := &t.Columns[i]
		names += len(c.Name) + 1
		total += c.Length
		comments += len(c.Comment)
		if c.Nullable() {
			nulls++
		}
		if c.Type == disk.TypeTimestamp && c.Check != 0 && timestamp == 0 {
			timestamp = c.Offset + 1
		}
	}
	parts := 0
	for _, list := range in.lists {
		parts += len(list) + 1
	}
	put(262, total)
	put(268, names)
	put(272, parts)
	put(274, len(in.append(nil)))
	put(276, timestamp)
	put(282, nulls)
	put(284, comments)
	return append(append(append(dst, head...), columns...), body...), nil
}

// A place is a column's position on a unireg screen.
type place struct{ row, column, width int }

const (
	screenFirst    = 4
	fieldsOnScreen = screenRows + 1 - screenFirst
)

// appendScreens writes the obsolete input screens of unireg, MySQL's predecessor. If `short` is set, it omits the
// column names.
func appendScreens(dst []byte, t *disk.Table, short bool) (_ []byte, places []place) {
	row, start := screenRows, 0
	end := func(shown int) {
		binary.LittleEndian.PutUint16(dst[start:], uint16(len(dst)-start))
		dst[start+2], dst[start+3] = byte(shown+1), byte(shown)
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		if row == screenRows {
			if i > 0 {
				end(fieldsOnScreen)
			}
			row, start = screenFirst, len(dst)
			dst = append(dst, 0, 0, 0, 0, screenFirst-2, screenColumns>>2, screenColumns>>1+1)
			dst = append(append(dst, bytes.Repeat([]byte{' '}, screenColumns>>1)...), 0)
		} else {
			row++
		}
		n := min(len(c.Name), screenColumns-3)
		if !short {
			dst = append(append(append(dst, byte(row), 0, byte(n+1)), c.Name[:n]...), 0)
		}
		places = append(places, place{row, n + 1, min(c.Length, screenColumns-(n+2))})
	}
	if len(t.Columns) > 0 {
		end(row - screenFirst + 1)
	}
	return dst, places
}

func appendColumns(dst []byte, t *disk.Table, in *intervals, places []place) []byte {
	for i := range t.Columns {
		c, p := &t.Columns[i], places[i]
		dst = u16(append(dst, byte(p.row), byte(p.column), byte(p.width)), c.Length)
		dst = u16(u24(dst, c.Offset+1), int(c.Flags))
		low, high := byte(c.Collation), byte(c.Collation>>8)
		if c.Type == disk.TypeGeometry {
			low, high = c.Geometry, 0
		}
		dst = u16(append(dst, byte(c.Check), high, byte(in.ids[i]), byte(c.Type), low), len(c.Comment))
	}
	dst = append(dst, namesEnd)
	for i := range t.Columns {
		dst = append(append(dst, t.Columns[i].Name...), namesEnd)
	}
	dst = in.append(append(dst, 0))
	for i := range t.Columns {
		dst = append(dst, t.Columns[i].Comment...)
	}
	return dst
}
