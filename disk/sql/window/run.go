package window

import (
	"slices"

	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/expressions"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A Run computes the passes over the rows of one execution of a SELECT. Errors go to eval.Context.Fail.
type Run struct {
	ctx                   *eval.Context
	stages                []*stage
	each                  func(row []byte) bool
	record, inputs, field []byte
}

// A stage is the state of one Pass.
type stage struct {
	*Pass
	partition
	sorter  *spill.Sorter // nil unless the pass sorts
	order   []func(a, b []byte) int
	results []result
	rank    result // nil without Pass.RankMax
	rankMax float64
	top     *topRows // may be nil
	next    func(record []byte) bool
	keys    [][]byte // of the previous row
	tuple   [][]byte
	buffer  []byte
}

// NewRun returns a Run that passes each row to the callback once its results are in the context. The caller must call
// Close.
func NewRun(ctx *eval.Context, passes []*Pass, each func(row []byte) bool) *Run {
	r := &Run{ctx: ctx, each: each, stages: make([]*stage, len(passes))}
	next, space := r.deliver, expressions.SpillSpace(ctx)
	share := space // passes without a sort hold their partitions at the same time
	share.Memory /= len(passes)
	space.Files = &ctx.Reads.SortFiles
	for i, p := range slices.Backward(passes) {
		s := &stage{Pass: p, next: next, keys: make([][]byte, len(p.Keys)), partition: partition{ctx: ctx, rows: spill.NewList(share)}}
		for k := range p.sortKeys {
			s.order = append(s.order, p.sortKeys[k].comparer())
		}
		if p.Sorts {
			s.sorter = spill.NewSorter(space, s.order, p.abbreviate)
		}
		input := p.firstInput
		for _, f := range p.Functions {
			s.results = append(s.results, s.newResult(f, input))
			input += len(f.inputs)
		}
		if p.RankMax != nil {
			s.limitRank(share.Memory)
		}
		r.stages[i], next = s, s.add
	}
	return r
}

// Add evaluates the keys and arguments in the current context, and stores them with a row. The callback is not called
// before Finish.
func (r *Run) Add(row []byte) bool {
	ctx := r.ctx
	defer ctx.Release(ctx.Mark())
	r.record = r.record[:0]
	for _, s := range r.stages {
		var key values.Value
		for i := range s.sortKeys {
			key = s.sortKeys[i].expr.Eval(ctx)
			r.field = s.sortKeys[i].appendValue(r.field[:0], &key)
			r.record = appendField(r.record, r.field)
		}
		if r.inputs = r.inputs[:0]; s.firstInput > 0 {
			r.addInput(key)
		}
		for _, e := range s.inputs {
			r.addInput(e.Eval(ctx))
		}
		r.record = appendField(r.record, r.inputs)
	}
	r.record = appendField(r.record, row)
	return ctx.Reserve(len(r.record), memoryUse) && r.stages[0].add(r.record)
}

const memoryUse = "the rows of a window"

func (r *Run) addInput(v values.Value) {
	if r.ctx.Reserve(len(v.Bytes()), memoryUse) {
		r.field = v.AppendEncoded(r.field[:0])
		r.inputs = appendField(r.inputs, r.field)
	}
}

// Finish computes the results, and passes the rows to the callback until it returns false.
func (r *Run) Finish() {
	for _, s := range r.stages {
		if r.ctx.Err != nil || !s.readSorted() || !s.flush() {
			return
		}
		s.close()
	}
}

func (r *Run) deliver(record []byte) bool {
	row, results := cutField(record)
	for _, s := range r.stages {
		for _, f := range s.Functions {
			r.ctx.Aggregates[f.slot], results = values.Decode(results)
		}
	}
	return r.each(row)
}

// Close releases the memory and the files.
func (r *Run) Close() {
	for _, s := range r.stages {
		s.close()
	}
}

func (s *stage) close() {
	if s.rows.Close(); s.sorter != nil {
		s.sorter.Close()
	}
}

// add takes a record that begins with the fields of this pass.
func (s *stage) add(record []byte) bool {
	s.tuple = s.tuple[:0]
	whole := record
	for range s.keys {
		var key []byte
		key, record = cutField(record)
		s.tuple = append(s.tuple, key)
	}
	if s.top != nil && !s.top.admits(whole[:len(whole)-len(record)]) {
		return true
	}
	if s.tuple = append(s.tuple, record); s.sorter == nil {
		return s.addInOrder(s.tuple)
	}
	return s.check(s.sorter.Add(s.tuple))
}

func (s *stage) readSorted() bool {
	if s.sorter == nil {
		return true
	}
	for s.ctx.Reads.Sorts++; ; s.ctx.Reads.SortRows++ {
		tuple, err := s.sorter.Next()
		if tuple == nil {
			return s.check(err)
		}
		if !s.addInOrder(tuple) {
			return false
		}
	}
}

// addInOrder adds a row to the current partition, or completes that partition and begins the next.
func (s *stage) addInOrder(tuple [][]byte) bool {
	same := 0
	for s.rows.Len() > 0 && same < len(s.keys) && s.order[same](s.keys[same], tuple[same]) == 0 {
		same++
	}
	if same < s.partitionKeys && !s.flush() {
		return false
	}
	mark := byte(peerRow)
	for i := same; i < len(s.keys); i++ {
		s.keys[i], mark = append(s.keys[i][:0], tuple[i]...), firstPeerRow
	}
	s.buffer = append(append(s.buffer[:0], mark), tuple[len(s.keys)]...)
	return s.check(s.rows.Append(s.buffer)) && s.alive()
}

// flush computes the results of the current partition, and passes its rows on.
func (s *stage) flush() bool {
	s.begin(len(s.Keys) > s.partitionKeys)
	for s.advance() && !s.exceedsRank() {
		mark := s.ctx.Mark()
		s.buffer = append(s.buffer[:0], s.carried...)
		for _, compute := range s.results {
			if v := compute(); s.ctx.Reserve(len(v.Bytes()), memoryUse) {
				s.buffer = v.AppendEncoded(s.buffer)
			}
		}
		if s.ctx.Release(mark); s.ctx.Err != nil || !s.next(s.buffer) {
			return false
		}
	}
	s.rows.Reset()
	return s.ctx.Err == nil
}
