package binlog

import "github.com/pandabeardb/panda/disk"

// With binlog_row_value_options=PARTIAL_JSON, the after image of an update may hold a list of changes in place of a
// document.

// Values of JSONDiff.Operation (enum_json_diff_operation).
const (
	JSONReplace = iota
	JSONInsert
	JSONRemove
)

// A JSONDiff is one change of a document.
type JSONDiff struct {
	Operation uint8
	Path      []byte
	Value     []byte // in the binary format; nil for JSONRemove
}

// CutJSONDiff reads the first change of a list.
func CutJSONDiff(list []byte) (diff JSONDiff, rest []byte, err error) {
	d := decoder{rest: list}
	if diff.Operation, diff.Path = d.uint8(), d.bytes(d.packed()); diff.Operation != JSONRemove {
		diff.Value = d.bytes(d.packed())
	}
	d.bad = d.bad || diff.Operation > JSONRemove
	return diff, d.rest, d.err(PartialUpdateRowsEvent)
}

// ReadPartialColumns reads the options that precede each after image of a PartialUpdateRowsEvent. It appends the
// positions of the columns whose values are lists of changes.
func (m *TableMap) ReadPartialColumns(dst []int, images []byte) (_ []int, rest []byte, err error) {
	const partialJSON = 1
	d := decoder{rest: images}
	options := d.packed()
	d.bad = d.bad || options > partialJSON
	var bits, seen uint8 // there is one bit for each JSON column of the table
	for i, c := range m.Columns {
		if c.Type != disk.TypeJSON || options != partialJSON {
			continue
		}
		if seen%8 == 0 {
			bits = d.uint8()
		}
		if bits>>(seen%8)&1 != 0 {
			dst = append(dst, i)
		}
		seen++
	}
	return dst, d.rest, d.err(PartialUpdateRowsEvent)
}
