package ast

// A Statement is one statement as it was written. Each type that implements it has a row in the table of properties.
type Statement interface{ properties() *Properties }

// A Query is a SELECT, or a set operation on several SELECTs.
type Query struct {
	Hints    []VariableHint  // of the whole statement; see HintsOf
	With     []*DerivedTable // the definitions of its common table expressions
	Operator SetOperator
	Standard bool // parsed in the standard grammar, so derived tables and ON clauses see enclosing queries
	Selects  []*Select
	All      []bool // whether ALL precedes Selects[i]; All[0] is unused
	// Order and Limit apply to the whole UNION, if there are several SELECTs.
	Order []OrderItem
	Limit *Limit
}

// A Select is one SELECT.
type Select struct {
	Number int // position of this SELECT in the statement, starting at 1

	Distinct, HighPriority, StraightJoin bool
	SmallResult, BigResult, BufferResult bool
	CalcFoundRows                        bool
	Cache, NoCache                       bool

	Items         []SelectItem
	From          TableRef // nil: none, or DUAL
	Where         Expr
	Group         []OrderItem
	Rollup        bool
	Having        Expr
	Windows       []*Window // the WINDOW clause
	Order         []OrderItem
	Limit         *Limit
	Procedure     *Call // PROCEDURE ANALYSE(…)
	Into          *Into
	ForUpdate     bool            // a locking clause is FOR UPDATE
	ShareMode     bool            // a locking clause is FOR SHARE or LOCK IN SHARE MODE
	Locking       []LockingClause // nil for a single clause without options
	Parenthesized bool            // written in parentheses, so Order and Limit are its own
}

// SelectItem is an element of the select list.
type SelectItem struct {
	Expr     Expr
	Alias    string
	HasAlias bool   // there is an alias, perhaps an empty one
	Text     string // the expression as it was written; it is the column name if there is no alias
}

// OrderItem is an element of ORDER BY or GROUP BY.
type OrderItem struct {
	Expr       Expr
	Descending bool
}

// A Limit's parts are literals, parameters or variables of a stored program.
type Limit struct{ Offset, Count Expr }

// Into is the INTO clause, which sends a result to variables or a file instead of the client.
type Into struct {
	Variables []Expr // UserVariable, or Column for a program's variable
	Outfile   string
	Dumpfile  string
	Charset   string
	Format    FileFormat
}

// FileFormat describes the row format of LOAD DATA and SELECT INTO OUTFILE.
type FileFormat struct {
	FieldsTerminated, Enclosed, Escaped, LinesStarting, LinesTerminated []byte // nil: not given
	OptionallyEnclosed                                                  bool
}

// TableRef is a table reference in a FROM clause.
type TableRef interface{ tableRef() }

type (
	// A TableName is a table or a view.
	TableName struct {
		Schema, Name, Alias string
		Hints               []IndexHint
		Partitions          []string // nil: all
		ForUpdate           bool     // a FOR UPDATE clause applies to it
	}
	// DerivedTable is a subquery in a FROM clause.
	DerivedTable struct {
		Query     *Query
		Alias     string
		Columns   []string     // replace the names of the query's columns
		Common    *CommonTable // set for a common table expression
		JSON      *JSONRows    // set for JSON_TABLE; Query then selects the document
		Lateral   bool
		IsOperand bool // see Select.Operand
	}
	// Join joins two table references. A RIGHT JOIN is stored as a LEFT JOIN with its sides exchanged. Swapped records
	// this, because SELECT * lists columns in the written order.
	Join struct {
		Left, Right TableRef
		Outer       bool
		Swapped     bool
		Straight    bool
		Natural     bool
		Using       []string
		On          Expr
	}
)

func (*TableName) tableRef()    {}
func (*DerivedTable) tableRef() {}
func (*Join) tableRef()         {}

// An IndexHint is USE, FORCE or IGNORE INDEX.
type IndexHint struct {
	Use, Force, Ignore bool
	For                string // join, order by, group by; "": all
	Names              []string
}

type (
	SelectStatement struct{ Query *Query }
	// An Insert is INSERT or REPLACE.
	Insert struct {
		Hints                                               []VariableHint
		Replace, Ignore, Delayed, LowPriority, HighPriority bool
		Table                                               *TableName
		Columns                                             []*Column
		Rows                                                [][]Expr // VALUES, or SET
		Query                                               *Query   // in place of Rows
		Update                                              []Set    // ON DUPLICATE KEY UPDATE
		RowAlias                                            string   // AS name: the new row, in Update
		RowAliasColumns                                     []string
	}
	Update struct {
		Hints               []VariableHint
		With                []*DerivedTable
		Ignore, LowPriority bool
		From                TableRef
		Set                 []Set
		Where               Expr
		Order               []OrderItem
		Limit               *Limit
	}
	// Delete deletes from Tables. MultiTable is set if it names several tables or has a USING clause.
	Delete struct {
		Hints                      []VariableHint
		With                       []*DerivedTable
		Ignore, Quick, LowPriority bool
		MultiTable                 bool
		Tables                     []*TableName
		From                       TableRef
		Where                      Expr
		Order                      []OrderItem
		Limit                      *Limit
	}
	LoadData struct {
		XML, Local, LowPriority, Concurrent, Replace, Ignore bool
		File                                                 string
		Table                                                *TableName
		Charset, RowTag                                      string
		Format                                               FileFormat
		Skip                                                 int // IGNORE n LINES
		Fields                                               []Expr
		Set                                                  []Set
	}
	// A Do is DO, which evaluates expressions and returns no result.
	Do struct{ Exprs []Expr }
	// A Handler is HANDLER t OPEN, READ or CLOSE.
	Handler struct {
		Table       *TableName
		Open, Close bool
		Index       string // "" means that rows are read in table order
		Move        string // first, next, prev, last; "" means that Op and Key apply
		Op          Op
		Key         []Expr
		Where       Expr
		Limit       *Limit
	}
	CallProcedure struct {
		Schema, Name string
		Args         []Expr
	}
	Explain struct {
		Extended, Partitions bool
		Analyze              bool // run the query and report on its operators
		Format               ExplainFormat
		Change               Statement // an Update or a Delete, in place of Query
		Query                *Query
	}
)

// An ExplainFormat is the FORMAT of EXPLAIN.
type ExplainFormat uint8

const (
	ExplainTraditional ExplainFormat = iota
	ExplainTree
	ExplainJSON
)

// A Set is column = value.
type Set struct {
	Column *Column
	Value  Expr
}
