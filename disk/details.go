package disk

// Details holds what the storage engine knows about a table beyond its definition.
type Details struct {
	// MayCompress lets InnoDB honour ROW_FORMAT=COMPRESSED and KEY_BLOCK_SIZE, as with innodb_file_format=Barracuda.
	MayCompress bool
	// Lags marks a copy that ALTER TABLE fills while the original changes. Its foreign keys have no effect until it replaces
	// the original.
	Lags bool
	// AddsPartitions marks new partitions of an existing table. Snapshots from before their creation may read them.
	AddsPartitions bool `json:"-"`

	AutoIncrement  uint64 // the next value; 0: unknown
	ForeignKeys    []ForeignKey
	RenamedColumns Renames  // of ALTER TABLE's copy; the foreign keys that refer to the old table follow them
	KeyBlocks      []int    // the block size of each index, if it is configurable
	Options        string   // CREATE TABLE options, such as UNION=(…)
	Union          []string // a MERGE table's children: file names in its directory, or ./database/table
	InsertInto     string   // INSERT_METHOD: FIRST, LAST or ""
	Partitions     []string // the suffixes after #P# in the partitions' file names
	IndexBytes     int64    // MyISAM only, like the following fields
	FreeBytes      int64    // free space in the data file
	BytesMax       int64    // maximum size of the data file
	Scattered      bool     `json:"-"` // the data file has deleted rows, or rows in several blocks
}

// A ForeignKey is a constraint of a Table.
type ForeignKey struct {
	Name               string
	Columns            []string
	Schema, Table      string
	References         []string
	OnDelete, OnUpdate string // CASCADE, SET NULL, NO ACTION; "": RESTRICT
	// KeepsRestrict makes the engine store a declared RESTRICT or SET DEFAULT, which MySQL 8.4 shows. Both restrict.
	KeepsRestrict bool `json:",omitempty"`
	// Match is FULL, PARTIAL or "". As in MySQL, it is only shown.
	Match string `json:",omitempty"`
	// Unchanged is set in ALTER TABLE's copy of a table if the foreign key's columns have the same values as in the old
	// table. The copied rows are then not checked against the key. The flag is not stored.
	Unchanged bool `json:"-"`
}

// Cascades reports whether a referential action changes child rows.
func Cascades(action string) bool { return action == "CASCADE" || action == "SET NULL" }

// A Describer is an OpenTable that has Details.
type Describer interface {
	Details() (*Details, error)
}
