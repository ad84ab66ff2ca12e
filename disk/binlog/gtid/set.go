package gtid

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"vitess.io/vitess/go/mysql/replication"
)

// rangesMax limits the ranges of a set that is parsed or decoded, and thus its memory. A server's set has about one
// range for each server that has ever been its master.
const rangesMax = 1 << 16

// ExecutedRangesMax limits the ranges of gtid_executed, so that the server can always read its stored sets again.
const ExecutedRangesMax = rangesMax / 4

// A Set is an immutable set of IDs. The zero value is empty.
type Set struct {
	ranges replication.Mysql56GTIDSet // sorted, and neither overlapping nor adjacent
}

// A span is a range of one server's numbers. It is empty if last is below first.
type span struct {
	source      UUID
	first, last int64
}

// setOf returns the union of spans. Vitess builds sets only from their text or encoding, and does not join ranges then.
func setOf(spans ...span) Set {
	slices.SortFunc(spans, func(a, b span) int { return slices.Compare(a.source[:], b.source[:]) })
	var text []byte
	for i, s := range spans {
		if i == 0 || s.source != spans[i-1].source {
			text = fmt.Appendf(text, ",%s", s.source)
		}
		text = fmt.Appendf(text, ":%d-%d", s.first, s.last)
	}
	ranges, err := replication.ParseMysql56GTIDSet(string(text))
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return Set{ranges}.Union(Set{ranges})
}

// Parse reads a text such as "UUID:1-5:8, UUID:3".
func Parse(text string) (Set, error) {
	var spans []span
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item == "" {
			continue
		}
		name, ranges, more := strings.Cut(item, ":")
		source, err := ParseUUID(strings.TrimSpace(name))
		for more && err == nil {
			s := span{source: source}
			item, ranges, more = strings.Cut(ranges, ":")
			s.first, s.last, err = parseRange(item)
			if spans = append(spans, s); len(spans) > rangesMax {
				err = ErrMalformed
			}
		}
		if err != nil {
			return Set{}, err
		}
	}
	return setOf(spans...), nil
}

func parseRange(text string) (first, last int64, err error) {
	if isTag(text) {
		return 0, 0, ErrTagged
	}
	from, to, isRange := strings.Cut(text, "-")
	if first, err = parseNumber(from); err != nil || !isRange {
		return first, first, err
	}
	last, err = parseNumber(to)
	return first, last, err
}

// String returns the set as MySQL prints it, with one line for each server.
func (s Set) String() string { return strings.ReplaceAll(s.ranges.String(), ",", ",\n") }

// MarshalText returns the set on one line.
func (s Set) MarshalText() ([]byte, error) { return []byte(s.ranges.String()), nil }

// UnmarshalText is like Parse.
func (s *Set) UnmarshalText(text []byte) (err error) {
	*s, err = Parse(string(text))
	return err
}

// Encode returns the form that events and COM_BINLOG_DUMP_GTID use. Integers are little-endian.
//
//	servers 8 | for each: UUID 16 | ranges 8 | for each: first 8 | last + 1 8
func (s Set) Encode() []byte { return s.ranges.SIDBlock() }

// Decode is the reverse of Encode.
func Decode(b []byte) (Set, error) {
	spans, err := decodeSpans(b)
	return setOf(spans...), err
}

func decodeSpans(b []byte) (spans []span, err error) {
	const taggedFormat = 1 // in the highest byte of the count
	number := func() (n uint64) {
		n, b = binary.LittleEndian.Uint64(b), b[8:]
		return n
	}
	if len(b) < 8 {
		return nil, ErrMalformed
	}
	if b[7] == taggedFormat {
		return nil, ErrTagged
	}
	for range number() {
		var source UUID
		if b = b[copy(source[:], b):]; len(b) < 8 {
			return nil, ErrMalformed
		}
		for range number() {
			if len(b) < 16 || len(spans) == rangesMax {
				return nil, ErrMalformed
			}
			first, end := number(), number()
			if first < 1 || end <= first || end-1 > NumberMax {
				return nil, ErrMalformed
			}
			spans = append(spans, span{source, int64(first), int64(end - 1)})
		}
	}
	if len(b) > 0 {
		return nil, ErrMalformed
	}
	return spans, nil
}

// IsEmpty reports whether the set has no ID.
func (s Set) IsEmpty() bool { return s.ranges.Empty() }

// IsZero is IsEmpty, for the JSON option omitzero.
func (s Set) IsZero() bool { return s.IsEmpty() }

// Ranges returns the number of ranges.
func (s Set) Ranges() (n int) {
	for _, ranges := range s.ranges {
		n += len(ranges)
	}
	return n
}

// Has reports whether the set has an ID.
func (s Set) Has(id ID) bool {
	return s.ranges.ContainsGTID(replication.Mysql56GTID{Server: id.Source, Sequence: id.Number})
}

// Contains reports whether t is a subset of s.
func (s Set) Contains(t Set) bool { return s.ranges.Contains(t.ranges) }

// Overlaps reports whether an ID is in both sets.
func (s Set) Overlaps(t Set) bool { return !s.Subtract(t).Contains(s) }

// Union returns the IDs that are in either set.
func (s Set) Union(t Set) Set { return Set{s.ranges.Union(t.ranges).(replication.Mysql56GTIDSet)} }

// Subtract returns the IDs of s that are not in t.
func (s Set) Subtract(t Set) Set { return Set{s.ranges.Difference(t.ranges)} }

// With returns the set with one more ID, which must not be zero.
func (s Set) With(id ID) Set { return s.Union(setOf(span{id.Source, id.Number, id.Number})) }

// HasSource reports whether the set has an ID of a server.
func (s Set) HasSource(source UUID) bool { return len(s.ranges[source]) > 0 }

// NextFree returns the first ID from `id` on that is not in the set. Its number may exceed NumberMax.
func (s Set) NextFree(id ID) ID {
	if !s.Has(id) {
		return id
	}
	free := setOf(span{id.Source, id.Number, NumberMax}).Subtract(s)
	if id.Number = NumberMax + 1; !free.IsEmpty() {
		id.Number = int64(binary.LittleEndian.Uint64(free.Encode()[8+len(id.Source)+8:]))
	}
	return id
}

// An Accumulator is a set that grows. The zero value is empty.
type Accumulator struct {
	set Set
	run span // the latest consecutive IDs, which are not in the set yet; zero: none
}

// Accumulate returns an Accumulator that begins with a set.
func Accumulate(s Set) Accumulator { return Accumulator{set: s} }

// Add adds an ID, unless it is zero.
func (a *Accumulator) Add(id ID) {
	if id.IsZero() {
		return
	}
	if id.Source != a.run.source || id.Number != a.run.last+1 {
		a.Set()
	}
	a.run = span{id.Source, cmp.Or(a.run.first, id.Number), id.Number}
}

// Has reports whether an ID was added.
func (a *Accumulator) Has(id ID) bool {
	return !id.IsZero() && id.Source == a.run.source && id.Number >= a.run.first && id.Number <= a.run.last || a.set.Has(id)
}

// Set returns the IDs so far. It modifies the Accumulator.
func (a *Accumulator) Set() Set {
	if a.run.first != 0 {
		a.set, a.run = a.set.Union(setOf(a.run)), span{}
	}
	return a.set
}
