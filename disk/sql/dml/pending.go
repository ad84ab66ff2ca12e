package dml

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/executor"
	"github.com/pandabeardb/panda/disk/sql/executor/spill"
	"github.com/pandabeardb/panda/disk/sql/expressions"
)

// A pendingUpdate is a row that an UPDATE has found, with its new values.
type pendingUpdate struct {
	row, changed *disk.Row
	joined       []*disk.Row // the row of each table of the join, if a CHECK OPTION may read them
}

// An updateQueue holds the pending updates of one table until the search has ended. The first updates are kept in
// memory. The rest go to a temporary file, which stores only the assigned columns of each new row version.
type updateQueue struct {
	first    []pendingUpdate
	bytes    int
	rest     *spill.RowQueue // overflow on disk; nil if everything fits in memory
	assigned disk.Row        // scratch row for the overflow on disk
	single   [1]pendingUpdate
}

// add appends an update. The parameter `sets` lists the assignments that produced it.
func (q *updateQueue) add(ctx *eval.Context, one pendingUpdate, sets []assignment) error {
	const rowBytes, valueBytes = 256, 48
	if q.bytes < executor.FoundRowsInMemory(ctx) {
		if q.first == nil {
			q.first = q.single[:0]
		}
		q.first, q.bytes = append(q.first, one), q.bytes+rowBytes+valueBytes*len(one.row.Values)+one.row.Size()+one.changed.Size()
		for _, row := range one.joined {
			if row != nil {
				q.bytes += rowBytes + valueBytes*len(row.Values) + row.Size()
			}
		}
		return nil
	}
	if q.rest == nil {
		q.rest = spill.NewRowQueue(expressions.SpillSpace(ctx))
	}
	q.assigned.Values = q.assigned.Values[:0]
	for _, set := range sets {
		q.assigned.Values = append(q.assigned.Values, one.changed.Values[set.column])
	}
	return q.rest.Add(append([]*disk.Row{one.row, &q.assigned}, one.joined...)...)
}

// next returns the oldest update, which is valid until the next call. At the end of the queue, the update has no row.
func (q *updateQueue) next(sets []assignment) (one pendingUpdate, err error) {
	if len(q.first) > 0 {
		one, q.first = q.first[0], q.first[1:]
		return one, nil
	}
	if q.rest == nil {
		return one, nil
	}
	rows, err := q.rest.Next()
	if rows == nil {
		return one, err
	}
	row := rows[0]
	q.assigned = disk.Row{Form: row.Form, ID: row.ID, Values: append(q.assigned.Values[:0], row.Values...)}
	for i, set := range sets {
		q.assigned.Values[set.column] = rows[1].Values[i]
	}
	return pendingUpdate{row, &q.assigned, rows[2:]}, nil
}

func (q *updateQueue) close() { q.rest.Close() }
