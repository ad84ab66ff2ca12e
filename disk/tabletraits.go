package disk

// Optional interfaces that describe an OpenTable.
type (
	// A VirtualTable computes its rows, and is outside any transaction. Its indexes exist only for the planner.
	VirtualTable interface{ Virtual() }

	// A CompressibleTable may have compressed pages.
	CompressibleTable interface{ IsCompressed() bool }

	// An IndexSizer knows the size of its secondary indexes.
	IndexSizer interface{ IndexBytes() int64 }
)

// EstimateRows returns the exact or estimated number of rows in a table, or 0 if the engine knows neither.
func EstimateRows(t OpenTable) int64 {
	if e, ok := t.(RowEstimator); ok {
		return e.Estimate()
	}
	return max(t.Count(), 0)
}

// IndexBytesOf returns the size of a table's indexes apart from its rows, or 0 if the engine does not know it.
func IndexBytesOf(t OpenTable) int64 {
	if sizer, ok := t.(IndexSizer); ok {
		return sizer.IndexBytes()
	}
	if describer, ok := t.(Describer); ok {
		if details, err := describer.Details(); err == nil {
			return details.IndexBytes
		}
	}
	return 0
}
