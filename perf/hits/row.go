package hits

import (
	"fmt"
	"regexp"

	"github.com/pandabeardb/panda/perf/trace"
)

// MemoryMB is the -m option of both servers. It is memcached's default.
const MemoryMB = 64

// sizes is the distribution of value sizes for all rows: 50 bytes to 2 KB, with a mean of 529 bytes.
var sizes = trace.LogUniform{Min: 50, Max: 2000}

// Row is a trace at one footprint.
type Row struct {
	Trace     trace.Trace
	Footprint float64 // total size of all keys, excluding the keys that scans read, as a multiple of the memory
}

// Name returns the row's name in the table.
func (r Row) Name() string { return fmt.Sprintf("%s/%gx", r.Trace.Name, r.Footprint) }

// keys returns the number of keys whose total size equals the row's footprint.
func (r Row) keys() uint32 {
	return uint32(r.Footprint * (MemoryMB << 20) / (float64(keySize) + sizes.Mean()))
}

// Rows returns the table's rows: five traces at three footprints each. The cyclic traces have smaller footprints,
// because a cycle that is far larger than memory has no hits.
func Rows() (rows []Row) {
	add := func(t trace.Trace, footprints ...float64) {
		for _, f := range footprints {
			rows = append(rows, Row{t, f})
		}
	}
	for _, skew := range []float64{0.8, 1.0, 1.2} {
		add(trace.ZipfTrace(skew), 2, 5, 20)
	}
	add(trace.ScanTrace(1.0), 2, 5, 20)
	add(trace.LoopTrace(), 1.2, 2, 5)
	return rows
}

func matching(rows []Row, e *regexp.Regexp) (m []Row) {
	for _, r := range rows {
		if e == nil || e.MatchString(r.Name()) {
			m = append(m, r)
		}
	}
	return m
}
