package frm

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// versionRecords is the version of a file that ends with records. It is below all of MySQL's versions, so that both
// MySQL and releases of panda that do not know the records refuse the table.
const versionRecords = 2

const recordsTrailer = 4 + 4 // the length of the records, and their CRC-32

// A record holds an attribute for which MySQL's format has no field.
type record struct {
	tag      int
	position int // of the column, key or constraint
	number   int
	text     string
}

// The tags are stored, and must not change.
const (
	tagDynamicByDefault = iota + 1
	tagCheck            // text: the expression; number: 1 if not enforced
	tagCheckName        // number: 1 if the text follows the table's name
	tagExpression       // number: the disk.Generation
	tagHiddenColumn     // number: 1 if it is the value of a functional key part
	tagExplicitCollation
	tagInvisibleKey
	tagDescendingPart // number: the part
	tagWordRules      // text: the three lengths; number: 1 if stop words are skipped
	tagSRID           // text: 4 bytes
	tagStatisticsOption
	tagNewerKeyHash
)

func oneIf(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

func recordsOf(t *disk.Table) (records []record) {
	add := func(needed bool, r record) {
		if needed {
			records = append(records, r)
		}
	}
	add(t.DynamicByDefault, record{tag: tagDynamicByDefault})
	add(t.NewerKeyHash, record{tag: tagNewerKeyHash})
	for i, text := range t.StatisticsOptions {
		add(text != "", record{tagStatisticsOption, i, 0, text})
	}
	for i, c := range t.Checks {
		records = append(records, record{tagCheck, i, oneIf(c.NotEnforced), c.Expression}, record{tagCheckName, i, oneIf(c.AfterTable), c.Name})
	}
	for i, c := range t.Columns {
		add(c.Generation != disk.NotGenerated, record{tagExpression, i, int(c.Generation), c.Expression})
		add(c.Hidden, record{tagHiddenColumn, i, oneIf(c.Functional), ""})
		add(c.HasSRID, record{tagSRID, i, 0, string(u32(nil, int(c.SRID)))})
		add(c.ExplicitCollation, record{tag: tagExplicitCollation, position: i})
	}
	for i, x := range t.Indexes {
		add(x.Invisible, record{tag: tagInvisibleKey, position: i})
		if w := x.Words; w != (disk.WordRules{}) && t.Transactional() {
			records = append(records, record{tagWordRules, i, oneIf(w.SkipsStopwords), string([]byte{w.LengthMin, w.LengthMax, w.NgramLength})})
		}
		for j, p := range x.Parts {
			add(p.Descending, record{tagDescendingPart, i, j, ""})
		}
	}
	return records
}

// NeedsOwnFormat reports whether a table's file gets a version that only panda reads.
func NeedsOwnFormat(t *disk.Table) bool {
	is0900 := func(id uint16) bool {
		info, _ := collation.Lookup(id)
		return strings.Contains(info.Name, "_0900_")
	}
	return len(recordsOf(t)) > 0 || is0900(t.Collation) ||
		slices.ContainsFunc(t.Columns, func(c disk.Column) bool { return is0900(c.Collation) }) ||
		t.Transactional() && slices.ContainsFunc(t.Indexes, func(x disk.Index) bool { return !x.Ordered() })
}

func appendRecords(dst []byte, records []record) []byte {
	start := len(dst)
	for _, r := range records {
		dst = u32(append(dst, byte(r.tag), byte(r.number)), r.position)
		dst = append(u32(dst, len(r.text)), r.text...)
	}
	dst = u32(dst, len(dst)-start)
	return binary.LittleEndian.AppendUint32(dst, crc32.ChecksumIEEE(dst[start:]))
}

// parseRecords applies the records at the end of a file.
func parseRecords(data []byte, t *disk.Table) error {
	end := len(data) - recordsTrailer
	trailer := at(data, end)
	size, sum := trailer.u32(), uint32(trailer.u32())
	if size < 0 || size > end || sum != crc32.ChecksumIEEE(data[end-size:end+4]) {
		return fmt.Errorf("%w: its records do not match their checksum", ErrDamaged)
	}
	for in := (&reader{data: data[end-size : end]}); len(in.data) > 0; {
		r := record{tag: in.u8(), number: in.u8(), position: in.u32(), text: string(in.take(in.u32()))}
		if in.failed || r.position < 0 || !r.apply(t) {
			return fmt.Errorf("%w: record %d is unknown; a later release may have written it", ErrFormat, r.tag)
		}
	}
	return nil
}

// apply sets the record's attribute, and reports whether the record is valid for the table.
func (r *record) apply(t *disk.Table) bool {
	i := r.position
	isColumn, isKey, isFlag := i < len(t.Columns), i < len(t.Indexes), r.number <= 1
	switch {
	case r.tag == tagDynamicByDefault:
		t.DynamicByDefault = true
	case r.tag == tagNewerKeyHash:
		t.NewerKeyHash = true
	case r.tag == tagCheck && i == len(t.Checks) && isFlag:
		t.Checks = append(t.Checks, disk.CheckConstraint{Expression: r.text, NotEnforced: r.number == 1})
	case r.tag == tagCheckName && i < len(t.Checks) && isFlag:
		t.Checks[i].Name, t.Checks[i].AfterTable = r.text, r.number == 1
	case r.tag == tagExpression && isColumn && r.number <= int(disk.GeneratedStored):
		t.Columns[i].Generation, t.Columns[i].Expression = disk.Generation(r.number), r.text
	case r.tag == tagHiddenColumn && isColumn && isFlag:
		t.Columns[i].Hidden, t.Columns[i].Functional = true, r.number == 1
	case r.tag == tagExplicitCollation && isColumn:
		t.Columns[i].ExplicitCollation = true
	case r.tag == tagWordRules && isKey && isFlag && len(r.text) == 3 && r.text[2] > 0:
		t.Indexes[i].Words = disk.WordRules{LengthMin: r.text[0], LengthMax: r.text[1], NgramLength: r.text[2], SkipsStopwords: r.number == 1}
	case r.tag == tagSRID && isColumn && len(r.text) == 4:
		t.Columns[i].HasSRID, t.Columns[i].SRID = true, binary.LittleEndian.Uint32([]byte(r.text))
	case r.tag == tagStatisticsOption && i < len(t.StatisticsOptions):
		t.StatisticsOptions[i] = r.text
	case r.tag == tagInvisibleKey && isKey:
		t.Indexes[i].Invisible = true
	case r.tag == tagDescendingPart && isKey && r.number < len(t.Indexes[i].Parts):
		t.Indexes[i].Parts[r.number].Descending = true
	default:
		return false
	}
	return true
}
