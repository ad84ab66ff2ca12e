package record

import "iter"

// A Chunk holds complete records, whose bytes may be split into pieces. A Chunk holds up to 8 MiB of records, or a
// single larger record.
// Only a record's value may span pieces.
type Chunk struct {
	Pieces  [][]byte
	Records int
	// Block, if not nil, is an aligned buffer for direct I/O. The chunk then has a single piece, which starts HeadRoom
	// bytes into Block, and can be written without a copy.
	Block []byte
}

// HeadRoom is the number of bytes at the start of a Chunk's Block that are reserved for the writer's header.
const HeadRoom = 64

// Size returns the total size of the records in bytes.
func (c *Chunk) Size() (n int64) {
	for _, piece := range c.Pieces {
		n += int64(len(piece))
	}
	return n
}

// An Entry is one record of a Chunk.
type Entry struct {
	Kind   Kind
	Stamp  uint64
	Pieces [][]byte // the first holds at least the header and the key
}

// Bytes returns the whole record, for ParseChecked. A record in several pieces is copied to scratch.
func (e *Entry) Bytes(scratch []byte) []byte {
	if len(e.Pieces) == 1 {
		return e.Pieces[0]
	}
	scratch = scratch[:0]
	for _, piece := range e.Pieces {
		scratch = append(scratch, piece...)
	}
	return scratch
}

// All yields the chunk's records in order. Each Entry is valid until the next one is yielded.
func (c *Chunk) All() iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		var e Entry
		at, from := 0, 0 // the current piece, and the offset in it
		for at < len(c.Pieces) {
			if from == len(c.Pieces[at]) {
				at, from = at+1, 0
				continue
			}
			n := 0
			e.Kind, e.Stamp, n = Peek(c.Pieces[at][from:])
			for e.Pieces = e.Pieces[:0]; n > 0; {
				piece := c.Pieces[at][from:]
				if len(piece) > n {
					piece = piece[:n]
				}
				e.Pieces = append(e.Pieces, piece)
				n -= len(piece)
				if from += len(piece); n > 0 {
					at, from = at+1, 0
				}
			}
			if !yield(&e) {
				return
			}
		}
	}
}
