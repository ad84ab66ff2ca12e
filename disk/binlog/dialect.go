package binlog

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
)

// A Dialect is a layout of table maps and row events. The zero value is that of MySQL 5.5.
type Dialect struct {
	// Newer selects the layout of MySQL 8.4. It omits the columns of functional keys, and has the temporal types of 5.6.
	Newer        bool
	FullMetadata bool // binlog_row_metadata
	// Shared keeps the columns of functional keys if one may depend on the session's time zone. The other replicas of a
	// cluster could not compute it.
	Shared bool
}

// Columns returns the columns of a table that are logged.
func (d Dialect) Columns(t *disk.Table) []disk.Column {
	n := len(t.Columns)
	for d.Newer && t.Columns[n-1].Functional {
		if n--; d.Shared && usesZone(t, t.Columns[n].Expression) {
			return t.Columns
		}
	}
	return t.Columns[:n]
}

// NeedsZone reports whether a slave needs the session's time zone to check the rows of a table or to compute their keys.
func (d Dialect) NeedsZone(t *disk.Table) bool {
	for i := 0; d.Newer && i < len(t.Columns); i++ {
		if c := &t.Columns[i]; c.IsGenerated() && usesZone(t, c.Expression) {
			return true
		}
	}
	return d.Newer && slices.ContainsFunc(t.Checks, func(c disk.CheckConstraint) bool { return usesZone(t, c.Expression) })
}

// usesZone reports whether an expression of a table's definition may convert between UTC and the session's time zone.
func usesZone(t *disk.Table, expression string) bool {
	for i := range t.Columns {
		if c := &t.Columns[i]; c.Type.IsTimestamp() && (strings.Contains(expression, "`"+c.Name+"`") || strings.Contains(c.Name, "`")) {
			return true
		}
	}
	return strings.Contains(expression, "from_unixtime(") || strings.Contains(expression, "unix_timestamp(")
}

// loggedType returns the type in which the values of a stored type are logged.
func (d Dialect) loggedType(t disk.Type) disk.Type {
	switch {
	case !d.Newer:
	case t == disk.TypeTimestamp:
		return disk.TypeTimestamp2
	case t == disk.TypeDateTime:
		return disk.TypeDateTime2
	case t == disk.TypeTime:
		return disk.TypeTime2
	}
	return t
}

func (d Dialect) typeOf(c *disk.Column) ColumnType {
	t := TypeOf(c)
	t.Type = d.loggedType(t.Type)
	return t
}

// AppendRowsHeader begins an event with full images. h.Type is a type of version 1. The caller adds the images with
// AppendRow, and then calls SetSize.
func (d Dialect) AppendRowsHeader(dst []byte, h Header, tableID uint64, flags uint16, columns int) []byte {
	start := len(dst)
	if dst = append16(appendUint(appendHeader(dst, h, h.Type), tableID, tableIDSize), flags); d.Newer {
		dst[start+typeOffset] += byte(WriteRowsV2Event - WriteRowsEvent)
		dst = append16(dst, 2) // no extra data
	}
	dst = appendFullBitmap(appendPacked(dst, columns), columns)
	if h.Type == UpdateRowsEvent {
		dst = appendFullBitmap(dst, columns)
	}
	return endEvent(dst, start)
}

// AppendRow appends the image of a row of t. The values are passed in the given form.
func (d Dialect) AppendRow(dst []byte, t *disk.Table, form disk.Form, values [][]byte) []byte {
	columns, nulls := d.Columns(t), len(dst)
	if dst = appendFullBitmap(dst, len(columns)); d.Newer { // the unused bits are clear
		dst[len(dst)-1] >>= -len(columns) & 7
	}
	for i := range columns {
		if values[i] == nil {
			continue
		}
		dst[nulls+i/8] &^= 1 << (i % 8)
		if c := &columns[i]; d.loggedType(c.Type) == c.Type {
			dst = AppendValue(dst, c, form, values[i])
		} else {
			dst = appendNewerTime(dst, c.Type, form, values[i])
		}
	}
	return dst
}

// appendNewerTime converts a TIMESTAMP, DATETIME or TIME from 5.5's decimal digits to 5.6's bit fields.
func appendNewerTime(dst []byte, t disk.Type, form disk.Form, value []byte) []byte {
	clock := func(n int64) int64 { return n/10000<<12 + n/100%100<<6 + n%100 } // keeps the sign
	switch t {
	case disk.TypeTimestamp:
		return disk.FormIndex.AppendInt(dst, int64(form.Uint(value)), 4, false)
	case disk.TypeTime:
		return disk.FormIndex.AppendInt(dst, clock(form.Int(value)), 3, true)
	}
	n := form.Int(value)
	day := n / 1e6
	return disk.FormIndex.AppendInt(dst, (day/10000*13+day/100%100)<<22+day%100<<17+clock(n%1e6), 5, true)
}
