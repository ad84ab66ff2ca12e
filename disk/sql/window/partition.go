package window

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A partition holds the rows with equal PARTITION BY keys, and steps through them. Each record has a byte that tells
// whether the row is a peer of the previous one, a field with the inputs, and the bytes for later passes.
type partition struct {
	ctx     *eval.Context
	rows    *spill.List
	readers []*reader
	work    int // counts steps, for the periodic check for KILL
	position
}

const peerRow, firstPeerRow = 0, 1

// A position is the current row of a partition. Rows are numbered from 0, and ranges exclude their end.
type position struct {
	size, row          int
	peersFrom, peersTo int // the rows with the same ORDER BY keys
	peerGroups         int // the number of peer groups up to the current one
	carried            []byte
	cursor, peerCursor spill.ListCursor
}

// begin moves before the first row. Without ORDER BY, all rows are peers.
func (p *partition) begin(ordered bool) {
	if p.position = (position{size: p.rows.Len(), row: -1}); !ordered {
		p.peersTo, p.peerGroups = p.size, 1
	}
	for _, r := range p.readers {
		r.cursor = spill.ListCursor{}
	}
}

// advance moves to the next row, and reports whether there is one.
func (p *partition) advance() bool {
	if p.row++; p.row == p.size || !p.alive() {
		return false
	}
	if p.row == p.peersTo {
		p.peersFrom, p.peerGroups = p.row, p.peerGroups+1
		for p.peersTo++; p.peersTo < p.size; p.peersTo++ {
			if record, err := p.rows.At(p.peersTo, &p.peerCursor); !p.check(err) || record[0] == firstPeerRow {
				break
			}
		}
	}
	record, err := p.rows.At(p.row, &p.cursor)
	if !p.check(err) {
		return false
	}
	_, p.carried = cutField(record[1:])
	return true
}

// check fails the statement if there is an error, and reports whether the statement may continue.
func (p *partition) check(err error) bool {
	if err != nil {
		p.ctx.Fail(err)
	}
	return p.ctx.Err == nil
}

// alive counts a step of work, and reports whether the statement may continue.
func (p *partition) alive() bool {
	const killCheckSteps = 1024
	if p.work++; p.work%killCheckSteps == 0 && p.ctx.IsKilled() {
		p.ctx.Fail(disk.ErrKilled)
	}
	return p.ctx.Err == nil
}

// A reader reads one input from the rows of a partition. It is fast if successive rows are close together.
type reader struct {
	partition *partition
	input     int
	cursor    spill.ListCursor
}

func (p *partition) newReader(input int) *reader {
	r := &reader{partition: p, input: input}
	p.readers = append(p.readers, r)
	return r
}

// at returns the input of a row, or NULL after an error. The value is valid until the end of the partition.
func (r *reader) at(row int) (v values.Value) {
	p := r.partition
	if !p.alive() {
		return v
	}
	record, err := p.rows.At(row, &r.cursor)
	if !p.check(err) {
		return v
	}
	var field []byte
	inputs, _ := cutField(record[1:])
	for range r.input + 1 {
		field, inputs = cutField(inputs)
	}
	v, _ = values.Decode(field)
	return v
}
