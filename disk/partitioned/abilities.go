package partitioned

import "github.com/pandabeardb/panda/disk"

// Callers detect a table's optional interfaces by type assertion, so there is one type for each set of interfaces.
type (
	// searchable is a MERGE table, whose parts can estimate ranges and read their indexes in reverse.
	searchable struct{ *table }
	// sampled is a table with InnoDB partitions.
	sampled struct{ searchable }
	// analyzed is a table with MyISAM partitions.
	analyzed struct{ searchable }

	table = Table // the embedded field must not hide the method Table
)

// withAbilities returns the table as the type that has the optional interfaces of its parts, which share one engine.
func (t *Table) withAbilities() disk.OpenTable {
	if !allAre[disk.RangeEstimator](t.parts) || !allAre[disk.ReverseScanner](t.parts) {
		return t
	}
	switch {
	case allAre[disk.Sampler](t.parts):
		return sampled{searchable{t}}
	case allAre[disk.KeyStatistics](t.parts) && t.union == nil:
		return analyzed{searchable{t}}
	}
	return searchable{t}
}

func allAre[T any](parts []disk.OpenTable) bool {
	for _, p := range parts {
		if _, ok := p.(T); !ok {
			return false
		}
	}
	return len(parts) > 0
}

// Of returns the Table behind an open table of this package, and nil for any other table.
func Of(r disk.OpenTable) *Table {
	switch r := r.(type) {
	case *Table:
		return r
	case searchable:
		return r.table
	case sampled:
		return r.table
	case analyzed:
		return r.table
	}
	return nil
}

// ScansInReverse marks the table as a disk.ReverseScanner.
func (searchable) ScansInReverse() {}

// divesMax limits the number of parts that one estimate examines. The others are assumed to be similar.
const divesMax = 64

// RecordsInRange sums the estimates of the parts that the scan reads.
func (s searchable) RecordsInRange(scan *disk.Scan) (total int64) {
	parts := s.partsOf(scan)
	asked := min(len(parts), divesMax)
	for i := range asked {
		total += s.parts[parts[i*len(parts)/asked]].(disk.RangeEstimator).RecordsInRange(scan)
	}
	return total * int64(len(parts)) / int64(max(asked, 1))
}

// RecordsPerKey returns the estimate of the largest part, as MySQL does.
func (s searchable) RecordsPerKey(index, columns int) float64 {
	return s.largestPart().(disk.RangeEstimator).RecordsPerKey(index, columns)
}

func (t *Table) largestPart() disk.OpenTable {
	largest, most := t.parts[0], int64(0)
	for _, p := range t.parts {
		if rows := disk.EstimateRows(p); rows > most {
			largest, most = p, rows
		}
	}
	return largest
}

// Sample takes a proportional share of the rows from each part.
func (s sampled) Sample(n int, columns []bool, each func(*disk.Row)) error {
	total, owed := float64(max(s.Estimate(), 1)), 0.0
	for _, p := range s.parts {
		if owed += float64(n) * float64(disk.EstimateRows(p)) / total; owed < 1 {
			continue
		}
		share := int(owed)
		owed -= float64(share)
		if err := p.(disk.Sampler).Sample(share, columns, each); err != nil {
			return err
		}
	}
	return nil
}

// IsCompressed reports whether the partitions have compressed pages.
func (s sampled) IsCompressed() bool {
	c, ok := s.parts[0].(disk.CompressibleTable)
	return ok && c.IsCompressed()
}

// PerKey returns the statistics of the largest partition.
func (a analyzed) PerKey(index, columns int) int64 {
	return a.largestPart().(disk.KeyStatistics).PerKey(index, columns)
}

// AnalyzeKeys analyzes every partition. Like MySQL, it never reports a partitioned table as up to date.
func (a analyzed) AnalyzeKeys(nullsEqual bool) (changed bool, err error) {
	for _, p := range a.parts {
		if _, err := p.(disk.KeyStatistics).AnalyzeKeys(nullsEqual); err != nil {
			return true, err
		}
	}
	return true, nil
}
