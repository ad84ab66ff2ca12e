package executor

import (
	"cmp"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A distinctSet removes duplicate rows for DISTINCT and UNION. When its memory is full, rows that may be new are
// spilled and deduplicated at the end.
type distinctSet struct {
	key              rowComparator
	types            []*values.Type
	rows             memory.TreeRef[[]values.Value]
	arena            []byte
	rowArena         []values.Value // backing memory for rows
	bytes            int
	spilled          *spill.Buffer // each row is followed by the caller's extra values and by its sequence number
	lastWasDuplicate bool          // if set, the next row is looked up before it is copied
}

func newDistinctSet(ctx *eval.Context, types []*values.Type) *distinctSet {
	s := &distinctSet{types: types}
	flags := make([]bool, 2*len(types))
	s.key.descending, s.key.sortsAsString = flags[:len(types)], flags[len(types):]
	for i, t := range types {
		s.key.collations = append(s.key.collations, collation.Comparer(t.Collation))
		s.key.sortsAsString[i] = !t.SortsByNumber()
		if t.Column == disk.TypeTimestamp || t.Column == disk.TypeJSON && ctx.Session.Personality.ComparesJSONByValue() { // neither is compared by its text
			s.key.types = types
		}
	}
	s.rows = memory.NewTreeRef(func(a, b []values.Value) bool { return s.key.compare(a, b) < 0 })
	return s
}

// useBlock makes an empty set store its first rows in reusable memory, until releaseBlock.
func (s *distinctSet) useBlock() *spill.Block {
	b := spill.TakeBlock()
	s.rowArena, s.arena = b.Values[:0], b.Bytes[:0]
	return b
}

func (s *distinctSet) releaseBlock(b *spill.Block) {
	b.Release(0, (memory.Deref(s.rows).Len()+1)*len(s.types))
}

// add reports whether a row is new. It returns false for a spilled row. eachSpilled returns that row later, with the
// extra values that the callback `more` supplied.
func (s *distinctSet) add(ctx *eval.Context, row []values.Value, more func() []values.Value) bool {
	space := spillSpace(ctx)
	full := s.spilled != nil || s.bytes > space.Memory // the limit can rise, but a row must not be both in memory and spilled
	if s.lastWasDuplicate || full {
		if s.lastWasDuplicate = memory.Deref(s.rows).Has(row); s.lastWasDuplicate {
			return false
		}
	}
	if full {
		if s.spilled == nil {
			s.spilled = spill.NewBuffer(space, s.key.compare)
		}
		whole := slices.Concat(row, more(), []values.Value{values.OfInt(int64(s.spilled.Len()))})
		if err := s.spilled.Add(whole); err != nil {
			ctx.Fail(err)
		}
		return false
	}
	return s.insert(row)
}

// insert adds a row in memory, and reports whether it is new.
func (s *distinctSet) insert(row []values.Value) bool {
	if cap(s.rowArena)-len(s.rowArena) < len(row) {
		s.rowArena = make([]values.Value, 0, len(row)*min(memory.Deref(s.rows).Len()+1, rowsPerAllocation))
	}
	room, lines, bytes := s.arena, s.rowArena, 0
	s.rowArena = lines[:len(lines)+len(row)]
	kept := slices.Clip(s.rowArena[len(lines):])
	for i := range row {
		kept[i], s.arena = row[i].Retain(s.arena)
		bytes += valueBytes + len(row[i].Bytes())
	}
	if before, found := memory.Deref(s.rows).ReplaceOrInsert(kept); found {
		memory.Deref(s.rows).ReplaceOrInsert(before)
		s.lastWasDuplicate, s.arena, s.rowArena = true, room, lines
		return false
	}
	s.bytes += bytes
	return true
}

const (
	valueBytes        = 64 // memory of a value, without its string
	rowsPerAllocation = 32 // rows whose memory is allocated together
)

// bySequenceNumber orders rows by their last value.
func bySequenceNumber(a, b []values.Value) int {
	return cmp.Compare(a[len(a)-1].Uint64(), b[len(b)-1].Uint64())
}

// eachSpilled passes every distinct spilled row, with its extra values, to the callback. The rows keep the order in
// which they were added.
func (s *distinctSet) eachSpilled(ctx *eval.Context, each func(row, more []values.Value) bool) {
	if s.spilled == nil || ctx.Err != nil {
		return
	}
	defer s.spilled.Close()
	unique := spill.NewBuffer(spillSpace(ctx), bySequenceNumber)
	defer unique.Close()
	n := len(s.key.collations)
	var last []values.Value
	readBuffered(ctx, s.spilled, func(whole []values.Value) bool {
		if last != nil && s.key.compare(last, whole) == 0 {
			return true
		}
		last = make([]values.Value, n)
		var room []byte
		for i := range last {
			last[i], room = whole[i].Retain(room)
		}
		if err := unique.Add(whole); err != nil {
			ctx.Fail(err)
		}
		return ctx.Err == nil
	})
	if ctx.Err == nil {
		readBuffered(ctx, unique, func(whole []values.Value) bool { return each(whole[:n:n], whole[n:len(whole)-1]) })
	}
}
