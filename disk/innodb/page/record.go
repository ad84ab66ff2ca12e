package page

// A Field describes how one field of an index's records is stored.
type Field struct {
	Fixed    int  // length in bytes; 0: variable
	Nullable bool // may be NULL
	Wide     bool // its length may take 2 bytes, because the field can exceed 255 bytes or is a BLOB
	Target   int  // where Parse puts the value; -1: nowhere
	Null     int  // bytes that NULL takes in a REDUNDANT record
}

// A Layout describes the fields of an index's records, in order.
type Layout struct {
	Fields    []Field
	Nulls     int // nullable fields of the whole index
	NullBytes int // size of the whole index's NULL bitmap, which node pointers have, too
	Last      int // fields after this one have no target
}

// NewLayout returns a Layout for the given fields. `nulls` is the number of nullable fields in the whole index.
func NewLayout(fields []Field, nulls int) *Layout {
	l := &Layout{Fields: fields, Nulls: nulls, NullBytes: (nulls + 7) / 8}
	for i, f := range fields {
		if f.Target >= 0 {
			l.Last = i + 1
		}
	}
	return l
}

const (
	infoDeleted  = 0x20 // REC_INFO_DELETED_FLAG
	infoMinimum  = 0x10 // REC_INFO_MIN_REC_FLAG
	statusMask   = 7
	externBit    = 0x4000
	lengthMask   = 0x3fff
	ReferenceLen = 20 // size of the reference to an off-page value
)

// First returns the origin of a page's first user record. ok is false if there is none.
func First(p []byte) (origin int, ok bool, err error) {
	if Compact(p) {
		return NextRecord(p, infimumCompact, true)
	}
	return NextRecord(p, infimumRedundant, false)
}

// NextRecord returns the origin of the record that follows the record at `origin`. ok is false at the supremum.
func NextRecord(p []byte, origin int, compact bool) (next int, ok bool, err error) {
	next = u16(p, origin-2)
	end, first := supremumRedundant, heapRedundant
	if compact {
		next = (next + origin) & 0xffff
		end, first = supremumCompact, heapCompact
	}
	switch {
	case next == end:
		return 0, false, nil
	case next < first || next > len(p)-TrailerSize:
		return 0, false, ErrList
	}
	return next, true, nil
}

// Deleted reports whether a record is delete-marked.
func Deleted(p []byte, origin int, compact bool) bool {
	if compact {
		return p[origin-extraSize]&infoDeleted != 0
	}
	return p[origin-redundantExtra]&infoDeleted != 0
}

// IsMinRecord reports whether a node pointer has the minimum record flag, and so sorts before every key.
func IsMinRecord(p []byte, origin int, compact bool) bool {
	if compact {
		return p[origin-extraSize]&infoMinimum != 0
	}
	return p[origin-redundantExtra]&infoMinimum != 0
}

// Parse stores each value of a record in `out` at its field's Target; nil is NULL. The numbers of off-page fields,
// whose values end in a Reference, are appended to `extern`. `end` is the offset after the last field read.
func (l *Layout) Parse(p []byte, origin int, compact bool, out [][]byte, extern []int) (_ []int, end int, err error) {
	if !compact {
		return l.parseRedundant(p, origin, out, extern)
	}
	nulls := origin - extraSize - 1
	lengths := nulls - l.NullBytes
	if lengths < indexData {
		return extern, 0, ErrRecord
	}
	at, bit := origin, 0
	for i := range l.Fields[:l.Last] {
		f := &l.Fields[i]
		if f.Nullable {
			null := p[nulls-bit/8]>>(bit&7)&1 != 0
			bit++
			if null {
				if f.Target >= 0 {
					out[f.Target] = nil
				}
				continue
			}
		}
		n := f.Fixed
		if n == 0 {
			n = int(p[lengths])
			lengths--
			if f.Wide && n&0x80 != 0 {
				n = n<<8 | int(p[lengths])
				lengths--
				if n&externBit != 0 {
					extern = append(extern, i)
				}
				n &= lengthMask
			}
			if lengths < indexData {
				return extern, 0, ErrRecord
			}
		}
		if at+n > len(p) {
			return extern, 0, ErrRecord
		}
		if f.Target >= 0 {
			out[f.Target] = p[at : at+n : at+n]
		}
		at += n
	}
	return extern, at, nil
}

// parseRedundant reads a REDUNDANT record, which stores the end offsets of its fields.
func (l *Layout) parseRedundant(p []byte, origin int, out [][]byte, extern []int) (_ []int, end int, err error) {
	count := u16(p, origin-4) >> 1 & 0x3ff
	short := p[origin-3]&1 != 0
	size := 2
	if short {
		size = 1
	}
	if l.Last > count || origin-redundantExtra-size*count < indexData {
		return extern, 0, ErrRecord
	}
	at := 0
	for i := range l.Fields[:l.Last] {
		f := &l.Fields[i]
		null, apart, stop := false, false, 0
		if short {
			b := int(p[origin-redundantExtra-1-i])
			null, stop = b&0x80 != 0, b&0x7f
		} else {
			b := u16(p, origin-redundantExtra-2-2*i)
			null, apart, stop = b&0x8000 != 0, b&0x4000 != 0, b&0x3fff
		}
		if stop < at || origin+stop > len(p) || f.Fixed > 0 && !null && stop-at != f.Fixed {
			return extern, 0, ErrRecord
		}
		if apart {
			extern = append(extern, i)
		}
		if f.Target >= 0 {
			out[f.Target] = nil
			if !null {
				out[f.Target] = p[origin+at : origin+stop : origin+stop]
			}
		}
		at = stop
	}
	return extern, origin + at, nil
}

// Child parses the key of a node pointer and returns its child page number.
func (l *Layout) Child(p []byte, origin int, compact bool, key [][]byte) (uint32, error) {
	_, end, err := l.Parse(p, origin, compact, key, nil)
	if err != nil {
		return 0, err
	}
	return Child(p, origin, end, compact)
}

// Child returns the child page number of a node pointer whose key ends at the offset `end`.
func Child(p []byte, origin, end int, compact bool) (uint32, error) {
	if !compact { // a REDUNDANT record stores its fields' end offsets
		count := u16(p, origin-4) >> 1 & 0x3ff
		if p[origin-3]&1 != 0 {
			end = origin + int(p[origin-redundantExtra-count]&0x7f)
		} else if at := origin - redundantExtra - 2*count; at >= 0 {
			end = origin + u16(p, at)&lengthMask
		}
		end -= 4
	}
	if end < origin || end+4 > len(p) {
		return 0, ErrRecord
	}
	return u32(p, end), nil
}
