package binlog

import (
	"encoding/binary"

	"github.com/pandabeardb/panda/disk"
)

// MySQL's binary log omits the rows that foreign keys have changed, because slaves repeat the cascades. The replicas of
// a cluster get those rows as records beside the events:
//
//	offset in the events, 4 bytes | table map event | rows event
const cascadeOffsetSize = 4

// A Cascade is a decoded record. Its rows were changed after the row image that ends at Offset.
type Cascade struct {
	Offset         int
	TableMap, Rows []byte
}

// AppendCascade appends one record of at most about `size` bytes. The record holds the first change, and the following
// changes of the same table and kind. AppendCascade returns the remaining changes.
func (d Dialect) AppendCascade(dst []byte, offset int64, changes []disk.CascadedChange, size int) (_ []byte, rest []disk.CascadedChange) {
	t, deletes, h := changes[0].Table, changes[0].After == nil, Header{Type: UpdateRowsEvent}
	if deletes {
		h.Type = DeleteRowsEvent
	}
	dst = d.AppendTableMap(binary.LittleEndian.AppendUint32(dst, uint32(offset)), h, 0, t)
	start := len(dst)
	dst = d.AppendRowsHeader(dst, h, 0, 0, len(d.Columns(t)))
	for rest = changes; len(rest) > 0 && rest[0].Table == t && (rest[0].After == nil) == deletes && len(dst)-start < size; rest = rest[1:] {
		if dst = d.AppendRow(dst, t, disk.FormIndex, rest[0].Before); !deletes {
			dst = d.AppendRow(dst, t, disk.FormIndex, rest[0].After)
		}
	}
	return endEvent(dst, start), rest
}

// CutCascade splits the first record off a sequence of them.
func CutCascade(records []byte) (c Cascade, rest []byte, err error) {
	if len(records) < cascadeOffsetSize {
		return c, nil, ErrCorrupt
	}
	c.Offset = int(binary.LittleEndian.Uint32(records))
	if c.TableMap, rest, err = CutEvent(records[cascadeOffsetSize:]); err == nil {
		c.Rows, rest, err = CutEvent(rest)
	}
	return c, rest, err
}

// ShiftCascades adds a constant to the offsets of records, after their events have been appended to other events.
func ShiftCascades(records []byte, by int) error {
	for len(records) > 0 {
		c, rest, err := CutCascade(records)
		if err != nil {
			return err
		}
		binary.LittleEndian.PutUint32(records, uint32(c.Offset+by))
		records = rest
	}
	return nil
}
