package ast

type (
	CreateSchema struct {
		Name        string
		IfNotExists bool
		Charset     string
		Collation   string
	}
	AlterSchema struct {
		Name               string // "" means the current database
		Charset, Collation string
		UpgradeName        bool // UPGRADE DATA DIRECTORY NAME
		KeepsCollation     bool // the statement names only options that are always off
	}
	DropSchema struct {
		Name     string
		IfExists bool
	}

	CreateTable struct {
		Temporary, IfNotExists bool
		Table                  *TableName
		Like                   *TableName
		Columns                []ColumnDefinition
		Keys                   []Key
		Foreign                []ForeignKey
		Checks                 []Check // including those of the columns
		Options                TableOptions
		Partition              *Partitioning
		Query                  *Query // CREATE TABLE … SELECT
		Ignore, Replace        bool   // how to handle duplicate keys in the query's rows
		StartsTransaction      bool   // the form in which MySQL 8 logs CREATE TABLE … SELECT; row events follow
	}
	DropTable struct {
		Temporary, IfExists bool
		Tables              []*TableName
	}
	RenameTable struct{ Pairs [][2]*TableName }
	Truncate    struct{ Table *TableName }
	AlterTable  struct {
		Ignore  bool
		Table   *TableName
		Specs   []AlterSpec
		Options TableOptions
		Index   bool // it was written as CREATE INDEX or DROP INDEX

		Algorithm, Lock string // "" means DEFAULT
	}

	CreateView struct {
		Replace, Alter bool
		Algorithm      string // UNDEFINED, MERGE, TEMPTABLE
		Definer        *Account
		Security       string // DEFINER, INVOKER; "": not given
		View           *TableName
		Columns        []string
		Query          *Query
		Text           string // of the query, as it was written, in the client's character set
		Check          string // "", CASCADED, LOCAL
	}
	DropView struct {
		IfExists bool
		Views    []*TableName
	}
	// A Tablespace is CREATE, ALTER or DROP of a TABLESPACE or LOGFILE GROUP. No engine of this server supports them.
	Tablespace struct {
		Action     Verb
		Name, File string
		Logs       bool
	}
)

// A ColumnDefinition is a column of CREATE TABLE.
type ColumnDefinition struct {
	Name                              string
	QualifiedName                     *Column // the name as written, possibly with its table; or nil
	Type                              DataType
	NotNull, Null                     bool // both false: not specified
	Default                           Expr // nil: none; a call of NOW() stands for CURRENT_TIMESTAMP
	OnUpdateNow                       bool
	DefaultFraction, OnUpdateFraction int // the n of CURRENT_TIMESTAMP(n)
	AutoIncrement                     bool
	Primary                           bool
	Unique                            bool
	Comment                           []byte
	References                        *ForeignKey // 5.5 parses and ignores it

	DefaultExpr Expr // DEFAULT (expression), in place of Default
	Generated   Expr // AS (expression)
	Stored      bool // the generated column is not VIRTUAL
	Invisible   bool
	HasSRID     bool
	SRID        uint64
	Checks      []Check // only in ALTER TABLE

	KeysBefore int // number of index and foreign key definitions that precede it in CREATE TABLE
}

// A Check is a CHECK constraint.
type Check struct {
	Name        string
	Column      string // the column in whose definition it stands, or ""
	Expr        Expr
	NotEnforced bool
}

// The values of AlterTable.Algorithm and AlterTable.Lock.
const (
	AlgorithmInstant   = "INSTANT"
	AlgorithmInPlace   = "INPLACE"
	AlgorithmCopy      = "COPY"
	AlterLockNone      = "NONE"
	AlterLockShared    = "SHARED"
	AlterLockExclusive = "EXCLUSIVE"
)

// Key is an index definition in CREATE TABLE.
type Key struct {
	Name                               string
	Primary, Unique, Fulltext, Spatial bool
	Invisible                          bool
	Parts                              []KeyPart
	Algorithm                          string // BTREE, HASH, RTREE
	BlockSize                          int
	Parser                             string
	Comment                            []byte
}

type KeyPart struct {
	Column     string
	Expr       Expr // in place of Column
	Length     int  // of a prefix, in characters; 0: all
	Descending bool
}

type ForeignKey struct {
	Name, Index        string // CONSTRAINT name FOREIGN KEY index
	Columns            []string
	Table              *TableName
	References         []string
	Match              string
	OnDelete, OnUpdate string // RESTRICT, CASCADE, SET NULL, NO ACTION; "": not given
	KeysBefore         int    // number of index definitions that precede it in CREATE TABLE
}

// TableOptions holds the options after the column list. For options whose value may be empty, the field Given records
// which ones were specified, using their lower-case names.
type TableOptions struct {
	Engine             string
	Charset, Collation string
	Convert            bool // CONVERT TO CHARACTER SET
	AutoIncrement      uint64
	Comment            []byte
	RowFormat          string
	Union              []*TableName
	InsertMethod       string
	Text               map[string]string // data directory, index directory, connection, password, tablespace
	Number             map[string]uint64 // avg_row_length, max_rows, min_rows, checksum, delay_key_write, pack_keys, key_block_size …
	Given              map[string]bool
}

// A Partitioning is PARTITION BY …
type Partitioning struct {
	Kind       PartitionMethod
	Linear     bool
	Columns    []string // of KEY, RANGE COLUMNS and LIST COLUMNS
	Expr       Expr
	Text       string // Expr as it was written
	Count      int
	Sub        *Partitioning
	Partitions []Partition
}

type Partition struct {
	Name     string
	LessThan []Expr // MAXVALUE is stored as a DEFAULT literal
	In       [][]Expr
	Options  TableOptions
	Sub      []Partition
}

// AlterKind identifies the operation of an ALTER TABLE clause.
type AlterKind uint8

const (
	AddColumn    AlterKind = iota
	ChangeColumn           // CHANGE and MODIFY: Name is the old name
	DropColumn
	SetDefault // sets the default of column Name to Column.Default; nil means DROP DEFAULT
	AddKey
	DropKey // Name; PRIMARY for the primary key
	AddForeignKey
	DropForeignKey
	DisableKeys
	EnableKeys
	RenameTo
	OrderBy
	DiscardTablespace
	ImportTablespace
	ForceRebuild
	ChangePartitions    // Operation says how
	RenameKey           // Name becomes Key.Name
	RenameColumn        // Name becomes Column.Name
	SetColumnVisibility // of column Name, to Column.Invisible
	SetKeyVisibility    // of key Name, to Key.Invisible
	AddCheck
	DropCheck
	AlterCheck     // sets the enforcement of constraint Name to that of Check
	DropConstraint // a unique key, a foreign key or a CHECK constraint
	AlterConstraint
)

// AlterSpec is one clause of ALTER TABLE.
type AlterSpec struct {
	Kind      AlterKind
	Operation PartitionOperation
	Name      string
	Column    ColumnDefinition
	First     bool
	After     string
	Key       Key
	Foreign   ForeignKey
	Check     Check
	Table     *TableName
	Order     []OrderItem
	Names     []string // partition names; empty means all partitions
	Count     int
	Partition *Partitioning
	Options   []string // of CHECK and REPAIR PARTITION, as in Admin
}

// HasAny reports whether the statement specifies any option.
func (o *TableOptions) HasAny() bool {
	return o.Engine != "" || o.Union != nil || o.InsertMethod != "" || o.Charset != "" || o.Collation != "" || o.AutoIncrement > 0 || o.Comment != nil || o.RowFormat != "" ||
		len(o.Text)+len(o.Number)+len(o.Given) > 0
}

// StatisticsOptions are the names of the STATS_ options, in the order of disk.StatisticsOptions.
var StatisticsOptions = [...]string{"stats_persistent", "stats_auto_recalc", "stats_sample_pages"}
