package statistics

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/internal/syncmap"
)

const (
	sampleRows = 1024
	// valueBytesMax is the length to which long strings are truncated. Together with sampleBytesMax, it limits a
	// sample's memory.
	valueBytesMax  = 96
	sampleBytesMax = 1 << 20
	// staleFraction is the fraction of rows that may change before the table is sampled again.
	staleFraction = 0.1
	// scannedRowsMax bounds the rows that are read to sample a table whose engine is not a disk.Sampler.
	scannedRowsMax = 32 * sampleRows
)

// A Table holds the statistics of one table. The zero value is ready for use.
type Table struct {
	changes atomic.Int64 // rows inserted, updated or deleted since the sample was taken
	sample  atomic.Pointer[Sample]
}

// A Sample is a selection of a table's rows, without their BLOB and TEXT columns. It is immutable.
type Sample struct {
	Rows      []disk.Row
	Columns   []bool // marks the columns that Rows contain
	tableRows float64
	distinct  []func() float64
	perKey    syncmap.Map // by [2]int{index, parts}
}

// CountChange records that a row was inserted, updated or deleted.
func (t *Table) CountChange() {
	if t.sample.Load() != nil {
		t.changes.Add(1)
	}
}

// Reset drops the sample, as ANALYZE TABLE does.
func (t *Table) Reset() { t.sample.Store(nil) }

// Sample returns the current sample of a table with about the given number of rows. The sample is empty if the table
// cannot be read.
func (t *Table) Sample(table disk.OpenTable, rows float64) *Sample {
	s := t.sample.Load()
	if s != nil && max(float64(t.changes.Load()), math.Abs(rows-s.tableRows)) <= staleFraction*s.tableRows {
		return s
	}
	if s != nil && IsKept(s.tableRows) && table.Table().StatisticsOptions.Number(disk.StatsAutoRecalc, 1) == 0 {
		return s
	}
	t.changes.Store(0)
	s = takeSample(table, rows)
	t.sample.Store(s)
	return s
}

// newSample returns a sample that has no rows yet.
func newSample(columns []disk.Column, tableRows float64) *Sample {
	s := &Sample{tableRows: tableRows, Columns: make([]bool, len(columns)), distinct: make([]func() float64, len(columns))}
	for i := range columns {
		s.Columns[i] = !columns[i].Type.IsBlob()
		s.distinct[i] = sync.OnceValue(func() float64 { return s.estimateDistinct(i) })
	}
	return s
}

func takeSample(table disk.OpenTable, rows float64) *Sample {
	const valueOverheadBytes = 24
	columns := table.Table().Columns
	s := newSample(columns, rows)
	rowBytes := 1
	for i := range columns {
		rowBytes += valueOverheadBytes + min(columns[i].Pack, valueBytesMax)
	}
	n := max(min(sampleRows, sampleBytesMax/rowBytes), 1)
	var err error
	if sampler, ok := table.(disk.Sampler); ok {
		err = sampler.Sample(n, s.Columns, s.add)
	} else {
		err = s.addByScan(table, n)
	}
	if err != nil { // the query itself reports the error
		s.Rows = nil
	}
	return s
}

// addByScan takes about n evenly spaced rows from the start of a table.
func (s *Sample) addByScan(table disk.OpenTable, n int) error {
	c, err := table.Scan(&disk.Scan{Index: -1, Columns: s.Columns})
	if err != nil {
		return err
	}
	defer c.Close()
	share := float64(n) / max(min(s.tableRows, scannedRowsMax), 1)
	for i := 0; i < scannedRowsMax && len(s.Rows) < 2*n; i++ {
		row, err := c.Next()
		if row == nil {
			return err
		}
		if _, position := math.Modf(float64(i) * math.Phi); position < share { // the golden ratio avoids aliasing with periodic data
			s.add(row)
		}
	}
	return nil
}

func (s *Sample) add(row *disk.Row) {
	cut := disk.Row{Form: row.Form, Values: slices.Clone(row.Values)}
	for i, v := range cut.Values {
		cut.Values[i] = v[:min(len(v), valueBytesMax)]
	}
	s.Rows = append(s.Rows, *cut.Clone(s.Columns))
}

// Distinct estimates how many different values a column has in the whole table. It returns 0 if that is unknown.
func (s *Sample) Distinct(column int) float64 {
	if len(s.Rows) == 0 || !s.Columns[column] {
		return 0
	}
	return s.distinct[column]()
}

// estimateDistinct uses the Duj1 estimator of Haas and Stokes, which extrapolates from the values seen only once.
func (s *Sample) estimateDistinct(column int) float64 {
	counts := make(map[string]int)
	for i := range s.Rows {
		counts[string(s.Rows[i].Values[column])]++
	}
	once := 0.0
	for _, count := range counts {
		if count == 1 {
			once++
		}
	}
	n := float64(len(s.Rows))
	return n * float64(len(counts)) / (n - once + once*n/max(s.tableRows, n))
}

// keyDives is the number of sampled rows whose keys are looked up to estimate the rows per key.
const keyDives = 32

// RowsPerKey estimates how many rows share a value of an index's leading parts, or returns 0 if it cannot tell. A value
// is sampled as often as it occurs, so the harmonic mean of the counts is the average over the distinct values.
func (s *Sample) RowsPerKey(engine disk.RangeEstimator, index int, parts []disk.KeyPart) float64 {
	if rows, ok := s.perKey.Load([2]int{index, len(parts)}); ok {
		return rows.(float64)
	}
	dives, sum := 0.0, 0.0
	key := make([][]byte, len(parts))
	for i := 0; i < len(s.Rows); i += len(s.Rows)/keyDives | 1 {
		for j, p := range parts {
			key[j] = s.Rows[i].Values[p.Column]
		}
		if slices.ContainsFunc(key, func(v []byte) bool { return v == nil || len(v) == valueBytesMax }) {
			continue
		}
		if rows := engine.RecordsInRange(&disk.Scan{Index: index, Low: key, High: key}); rows > 0 {
			dives, sum = dives+1, sum+1/float64(rows)
		}
	}
	rows := 0.0
	if dives > 0 {
		rows = dives / sum
	}
	s.perKey.Store([2]int{index, len(parts)}, rows)
	return rows
}
