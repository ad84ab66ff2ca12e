package planner

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

const (
	ioBlockBytes   = 4 << 10 // bytes of a table per read
	scanSetupReads = 2       // extra reads at the start of a scan
	rowsPerRead    = 5       // rows evaluated for the cost of one read

	virtualReads, virtualRows = 10, 2 // assumed for a table that is generated when it is read
)

// checkMaxJoinSize rejects a query whose cost exceeds max_join_size. Like MySQL it measures the cost in reads, and
// counts each evaluated row as a fraction of a read.
func (s *Select) checkMaxJoinSize(most float64) error {
	if most == 0 || s.join == nil {
		return nil
	}
	reads, rows := 0.0, 1.0
	for _, step := range s.join.steps {
		t := step.table
		if t == nil || t.Source == nil || t.Source.Rows == nil {
			continue
		}
		a, before := &t.Access, rows
		if a.UniqueLookup && len(s.join.steps) == 1 { // MySQL reads the single row before it plans the query
			return nil
		}
		once, found := a.Rows, a.Rows
		if _, virtual := t.Source.Rows.(disk.VirtualTable); virtual {
			once, found = virtualReads, virtualRows
		} else if !a.Restricted() {
			once = float64(t.Source.Rows.Bytes()/ioBlockBytes) + scanSetupReads
		}
		if step.method != nestedLoop {
			before = 1
		}
		rows *= found
		reads += before*once + rows/rowsPerRead
	}
	if reads > most {
		return errno.New(errno.TooBigSelect)
	}
	return nil
}
