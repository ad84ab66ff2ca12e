package ast

// Expr is an expression as it was written. Names are not resolved and nothing is evaluated.
type Expr interface{ expr() }

// An Op is an operator.
type Op uint8

const (
	OpOr Op = iota
	OpXor
	OpAnd
	OpNot
	OpEqual
	OpNullSafeEqual // <=>
	OpNotEqual
	OpLess
	OpLessOrEqual
	OpGreater
	OpGreaterOrEqual
	OpRegexp
	OpSoundsLike
	OpBitOr
	OpBitAnd
	OpShiftLeft
	OpShiftRight
	OpAdd
	OpSubtract
	OpMultiply
	OpDivide
	OpIntegerDivide // DIV
	OpModulo
	OpBitXor
	OpNegate
	OpBitInvert
	OpBinary // BINARY x
)

// LiteralKind is the syntactic form of a literal.
type LiteralKind uint8

const (
	LiteralNull LiteralKind = iota
	LiteralFalse
	LiteralTrue
	LiteralInteger
	LiteralDecimal
	LiteralFloat // with an exponent
	LiteralString
	LiteralNational // N'…'
	LiteralHex      // x'…' and 0x…: Text has the bytes
	LiteralBit      // b'…' and 0b…: Text has the bytes
	LiteralDefault  // DEFAULT in place of a value
)

// A TemporalKeyword gives a string literal its type, as in DATE '2001-01-01'. It is zero for other literals.
type TemporalKeyword uint8

const (
	KeywordDate TemporalKeyword = iota + 1
	KeywordTime
	KeywordTimestamp
)

func (k TemporalKeyword) String() string { return [...]string{"", "DATE", "TIME", "TIMESTAMP"}[k] }

type (
	// A Literal is a constant. Text has a number's digits, or a string's bytes as the client
	// sent them, without quotes and escapes.
	Literal struct {
		Kind     LiteralKind
		Temporal TemporalKeyword
		Text     []byte
		Charset  string // of an introducer (_utf8'…'); "": that of the connection
	}
	// A Column is a column name, optionally qualified by table and database, or a variable
	// of a stored program.
	Column struct{ Schema, Table, Name string }
	// A Star is * or t.* in a select list, or in COUNT(*).
	Star struct{ Schema, Table string }
	// A Parameter is a ? of a prepared statement.
	Parameter struct{ Index int }
	// A UserVariable is @name.
	UserVariable struct{ Name string }
	// An Assign is @name := value.
	Assign struct {
		Name  string
		Value Expr
	}
	// A SystemVariable is @@name.
	SystemVariable struct {
		Scope Scope
		Group string // the part before the dot, as in @@hot.key_buffer_size
		Name  string
	}
	// A Unary has one operand, and a Binary has two.
	Unary struct {
		Op Op
		X  Expr
	}
	Binary struct {
		Op   Op
		X, Y Expr
	}
	// A Quantified is x > ANY (SELECT …), or the same with ALL.
	Quantified struct {
		Op    Op
		All   bool
		X     Expr
		Query *Query
	}
	// An In node is x IN (…), with either a list or a query.
	In struct {
		X     Expr
		List  []Expr
		Query *Query
		Not   bool
	}
	Between struct {
		X, Low, High Expr
		Not          bool
	}
	Like struct {
		X, Pattern, Escape Expr // Escape may be nil
		Not                bool
	}
	// An Is node is x IS [NOT] NULL, TRUE, FALSE or UNKNOWN. UNKNOWN is stored as NULL.
	Is struct {
		X    Expr
		What LiteralKind // LiteralNull, LiteralTrue, LiteralFalse
		Not  bool
	}
	Case struct {
		Operand Expr // nil: each When is a condition
		Whens   []When
		Else    Expr // may be nil
	}
	When struct{ When, Then Expr }
	// A Call is a function call. Calls with a special syntax store their arguments in the order of the equivalent
	// ordinary call: POSITION(a IN b) is locate(a, b).
	Call struct {
		Schema        string // of a stored function, if it was given
		Name          string // in lower case
		Args          []Expr
		Unit          Unit     // of extract, timestampadd, timestampdiff
		Using         string   // the character set of char(… USING …) and convert(… USING …)
		Text          string   // the name as it was written
		Stored        bool     // set by name resolution if the callee is a stored function
		KeepsFraction bool     // in a view: its result has fractional seconds, so it is not the same as a CAST
		ArgTexts      []string // source of the compared arguments, for warnings
	}
	// A Trim is TRIM([LEADING|TRAILING|BOTH] remove FROM x).
	Trim struct {
		Leading, Trailing bool
		Remove, X         Expr // Remove may be nil
	}
	// An Aggregate is COUNT, SUM, AVG, MIN, MAX, GROUP_CONCAT, STD, VARIANCE, BIT_AND …
	Aggregate struct {
		Name      string // canonical and in lower case: std, not stddev
		Distinct  bool
		Args      []Expr // none: COUNT(*)
		Order     []OrderItem
		Separator []byte // of GROUP_CONCAT; nil: a comma
	}
	// A Cast is CAST(x AS type) and CONVERT(x, type).
	Cast struct {
		X     Expr
		Type  DataType
		Array bool   // AS type ARRAY, which is valid only as a whole key part
		Name  string // the expression's text, if the expression is a function argument
	}
	Collate struct {
		X    Expr
		Name string
	}
	// An Interval is x + INTERVAL amount unit, or a call of DATE_ADD or a similar function.
	Interval struct {
		X, Amount Expr
		Unit      Unit
		Subtract  bool
	}
	Match struct {
		Columns   []Expr
		Against   Expr
		Boolean   bool
		Expansion bool
	}
	// A Row is (a, b) or ROW(a, b).
	Row      struct{ Items []Expr }
	Subquery struct{ Query *Query }
	Exists   struct{ Query *Query }
	// A DefaultOf is DEFAULT(column), and a ValuesOf is VALUES(column).
	DefaultOf struct{ Column *Column }
	ValuesOf  struct{ Column *Column }
)

func (*Literal) expr()        {}
func (*Column) expr()         {}
func (*Star) expr()           {}
func (*Parameter) expr()      {}
func (*UserVariable) expr()   {}
func (*Assign) expr()         {}
func (*SystemVariable) expr() {}
func (*Unary) expr()          {}
func (*Binary) expr()         {}
func (*Quantified) expr()     {}
func (*In) expr()             {}
func (*Between) expr()        {}
func (*Like) expr()           {}
func (*Is) expr()             {}
func (*Case) expr()           {}
func (*Call) expr()           {}
func (*Trim) expr()           {}
func (*Aggregate) expr()      {}
func (*Cast) expr()           {}
func (*Collate) expr()        {}
func (*Interval) expr()       {}
func (*Match) expr()          {}
func (*Row) expr()            {}
func (*Subquery) expr()       {}
func (*Exists) expr()         {}
func (*DefaultOf) expr()      {}
func (*ValuesOf) expr()       {}

// A Unit is the unit of an interval.
type Unit uint8

const (
	UnitNone Unit = iota
	UnitMicrosecond
	UnitSecond
	UnitMinute
	UnitHour
	UnitDay
	UnitWeek
	UnitMonth
	UnitQuarter
	UnitYear
	UnitSecondMicrosecond
	UnitMinuteMicrosecond
	UnitMinuteSecond
	UnitHourMicrosecond
	UnitHourSecond
	UnitHourMinute
	UnitDayMicrosecond
	UnitDaySecond
	UnitDayMinute
	UnitDayHour
	UnitYearMonth
)

// DataType is the type of a column, a variable or a cast. Name is the canonical name in lower case (int for integer,
// double for real, tinyint for bool). A cast may also use signed, unsigned and binary.
type DataType struct {
	Name               string
	Length, Decimals   int // -1: not given
	Unsigned, Zerofill bool
	Binary             bool // the BINARY attribute, which selects the _bin collation of the character set
	National           bool
	Charset, Collation string
	Values             []Literal // members of ENUM and SET: strings, or bytes in the type's character set
}
