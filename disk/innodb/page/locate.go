package page

// LocatedMax is the most records that a Locator handles at once.
const LocatedMax = 256

// A Locator finds the fields of many COMPACT records of a page, one field at a time. A field costs nothing per record
// if all fields before it have a fixed length.
type Locator struct {
	Origins [LocatedMax]int32
	Count   int

	lengthAt [LocatedMax]int32    // where each record has its next length byte
	arrays   []*[LocatedMax]int32 // memory for Positions
	used     int                  // how many of the arrays are in use
}

// A FieldLocation says where a field is in each record: at Starts[i] + Offset.
type FieldLocation struct {
	Starts  *[LocatedMax]int32
	Lengths *[LocatedMax]int32 // -1 is NULL; nil: every value has Width bytes
	Offset  int32
	Width   int32
}

// Collect lists the records that follow the record at the offset `after`. If `after` is 0, it starts with the first
// record. It omits delete-marked records.
func (s *Locator) Collect(p []byte, after int) error {
	origin, count := max(after, infimumCompact), 0
	if after == 0 { // prefetch, because following the list takes its cache misses one at a time
		for at, end := 0, min(u16(p, heapTopOffset), Size); at < end; at += lineSize {
			prefetch(p, at)
		}
	}
	for range recordsMax {
		origin = (origin + u16(p, origin-2)) & 0xffff
		if origin == supremumCompact || count == LocatedMax {
			s.Count = count
			return nil
		}
		if origin < heapCompact || origin > Size-TrailerSize {
			break
		}
		if p[origin-extraSize]&infoDeleted == 0 {
			s.Origins[count] = int32(origin)
			count++
		}
	}
	return ErrList
}

// Locate calls the callback `found` with the FieldLocation of each field that has a target. ok is false if such a field is
// stored off-page in some record, or if a record is damaged.
func (s *Locator) Locate(l *Layout, p []byte, found func(target int, at FieldLocation)) (ok bool) {
	s.used = 0
	starts, offset, nullBit := &s.Origins, int32(0), 0
	for i := range l.Fields[:l.Last] {
		f := &l.Fields[i]
		at := FieldLocation{Starts: starts, Offset: offset, Width: int32(f.Fixed)}
		if offset += at.Width; f.Fixed == 0 || f.Nullable {
			if s.used == 0 {
				for row, origin := range s.Origins[:s.Count] {
					s.lengthAt[row] = origin - int32(extraSize+1+l.NullBytes)
				}
			}
			at.Lengths, starts, offset = s.newArray(), s.newArray(), 0
			if !s.measure(p, f, nullBit, &at, starts) {
				return false
			}
		}
		if f.Nullable {
			nullBit++
		}
		if f.Target >= 0 {
			found(f.Target, at)
		}
	}
	for _, start := range starts[:s.Count] {
		if start+offset > Size-TrailerSize {
			return false
		}
	}
	return true
}

func (s *Locator) newArray() *[LocatedMax]int32 {
	if s.used == len(s.arrays) {
		s.arrays = append(s.arrays, new([LocatedMax]int32))
	}
	s.used++
	return s.arrays[s.used-1]
}

// measure fills in the lengths of a nullable or variable-length field, and stores where the field ends in each record.
func (s *Locator) measure(p []byte, f *Field, nullBit int, at *FieldLocation, ends *[LocatedMax]int32) (ok bool) {
	nullByte, nullMask := int32(extraSize+1+nullBit/8), byte(0)
	if f.Nullable {
		nullMask = 1 << (nullBit % 8)
	}
	for row, origin := range s.Origins[:s.Count] {
		start, length, next := at.Starts[row]+at.Offset, at.Width, s.lengthAt[row]
		if next < indexData {
			return false
		}
		if p[origin-nullByte]&nullMask != 0 {
			at.Lengths[row], ends[row] = -1, start
			continue
		}
		if length == 0 {
			length, next = int32(p[next]), next-1
			if f.Wide && length&0x80 != 0 {
				length, next = length<<8|int32(p[next]), next-1
				if length&externBit != 0 && f.Target >= 0 {
					return false
				}
				length &= lengthMask
			}
			s.lengthAt[row] = next
		}
		at.Lengths[row], ends[row] = length, start+length
	}
	return true
}
