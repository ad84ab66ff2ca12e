package dml

import (
	"slices"
	"sync"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// An Execution is the memory for one run of an INSERT, UPDATE or DELETE. Short statements reuse it.
type Execution struct {
	Context eval.Context

	writer Writer
	update Update
	insert Insert
	row    rowBuffer
	delete deleteMemory
}

var executions = sync.Pool{New: func() any { return new(Execution) }}

// NewExecution returns an empty Execution.
func NewExecution() *Execution { return executions.Get().(*Execution) }

// NewWriter returns the memory for the statement's next Writer.
func (x *Execution) NewWriter() *Writer {
	if x.writer.Statement != nil {
		return new(Writer)
	}
	x.writer.buffer = &x.row
	return &x.writer
}

// End finishes the statement. A cached plan has neither subqueries nor stored functions, which could still refer to the
// context.
func (x *Execution) End(planIsCached bool) {
	w := &x.writer
	if !planIsCached || w.Statement == nil || !w.transactional || w.runsPrograms() {
		return
	}
	if w.StrictWriter == w {
		w.StrictWriter = nil
	}
	x.Context.Reset()
	clear(x.row.Values[:cap(x.row.Values)])
	x.writer, x.update, x.insert, x.delete = Writer{}, Update{}, Insert{}, deleteMemory{}
	executions.Put(x)
}

// rowBufferBytes is the room for the converted values of one row. Longer values are allocated.
const rowBufferBytes = 4 << 10

// A rowBuffer holds one new row at a time. It serves only InnoDB tables, because InnoDB copies the rows that it is given.
type rowBuffer struct {
	disk.Row
	memory []byte
}

// reuseRow starts a row in the Writer's buffer, which invalidates the previous row. It returns nil if rows must have their
// own memory.
func (w *Writer) reuseRow() *disk.Row {
	b := w.buffer
	if b == nil || !w.transactional || w.runsPrograms() {
		return nil
	}
	if b.memory == nil && b.Values != nil { // a buffer pays off from the second row
		b.memory = make([]byte, 0, rowBufferBytes)
	}
	w.room, b.Row = b.memory, disk.Row{Form: w.form, Values: b.Values[:0]}
	return &b.Row
}

// store is values.Store, into the buffer of the current row if there is one.
func (w *Writer) store(v *values.Value, t *values.Type, c *disk.Column) ([]byte, values.StoreWarning, error) {
	value, problem, err := values.Store(w.room, v, t, c, w.form, w.EvalSession.StoreOptions())
	if n := len(value); n <= cap(w.room) {
		w.room = w.room[n:n]
	}
	return slices.Clip(value), problem, err
}

type deleteMemory struct {
	Delete
	table  [1]*planner.Table
	writer [1]*Writer
}

// NewDelete returns an empty Delete, whose lists have room for one table.
func (x *Execution) NewDelete() *Delete {
	d := &x.delete
	d.Tables, d.Writers = d.table[:0], d.writer[:0]
	return &d.Delete
}
