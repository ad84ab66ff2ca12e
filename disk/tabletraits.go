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
