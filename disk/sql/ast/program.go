package ast

// The source texts of routines, triggers and events are in the client's character set.
type (
	// A CreateRoutine is CREATE PROCEDURE or FUNCTION.
	CreateRoutine struct {
		IfNotExists  bool
		Function     bool
		Definer      *Account
		Schema, Name string
		Parameters   []RoutineParameter
		Returns      DataType
		Options      RoutineOptions
		Body         Statement
		Text         string // of the body, as it was written
		Params       string // of the parameters, as they were written
	}
	RoutineParameter struct {
		Mode string // IN, OUT, INOUT
		Name string
		Type DataType
	}
	RoutineOptions struct {
		Comment       []byte
		Deterministic bool
		Data          string // CONTAINS SQL, NO SQL, READS SQL DATA, MODIFIES SQL DATA; "": not given
		Security      string // DEFINER, INVOKER; "": not given
		HasComment    bool
	}
	AlterRoutine struct {
		Function     bool
		Schema, Name string
		Options      RoutineOptions
	}
	DropRoutine struct {
		Function     bool
		IfExists     bool
		Schema, Name string
	}
	// A LoadableFunction is CREATE FUNCTION name RETURNS type SONAME file.
	LoadableFunction struct {
		Aggregate           bool
		Name, Returns, File string
	}

	CreateTrigger struct {
		Definer         *Account
		Schema, Name    string
		Time, Event     string // BEFORE, AFTER; INSERT, UPDATE, DELETE
		Table           *TableName
		TableAt         [2]int // the range of the table's name in the statement
		Body            Statement
		Text            string // of the whole statement, as it was written
		TextFromTrigger string // the statement from the keyword TRIGGER on
		BodyText        string // of the body, as it was written
		StoredText      string // TextFromTrigger without IF NOT EXISTS, FOLLOWS and PRECEDES
		IfNotExists     bool
		Neighbor        string // the trigger that FOLLOWS or PRECEDES names
		Precedes        bool
	}
	DropTrigger struct {
		IfExists     bool
		Schema, Name string
	}

	CreateEvent struct {
		Alter        bool
		Definer      *Account
		IfNotExists  bool
		Schema, Name string
		At, Every    Expr
		Unit         Unit
		Starts, Ends Expr
		Preserve     string // "", PRESERVE, NOT PRESERVE
		Status       string // "", ENABLE, DISABLE, DISABLE ON SLAVE
		Comment      []byte
		RenameTo     *TableName
		Body         Statement
		Text         string // of the body, as it was written
	}
	DropEvent struct {
		IfExists     bool
		Schema, Name string
	}

	// Statements of stored programs.

	Block struct {
		Label        string
		Declarations []Statement // Declare, DeclareCondition, DeclareCursor, DeclareHandler
		Body         []Statement
	}
	Declare struct {
		Names   []string
		Type    DataType
		Default Expr
	}
	DeclareCondition struct {
		Name      string
		Condition Condition
	}
	DeclareCursor struct {
		Name  string
		Query *Query
	}
	DeclareHandler struct {
		Exit       bool // EXIT, not CONTINUE
		Conditions []Condition
		Body       Statement
	}
	// A Condition is an error number, an SQLSTATE, a name, or a class.
	Condition struct {
		Number int
		State  string
		Name   string
		Class  string // SQLWARNING, NOT FOUND, SQLEXCEPTION
	}
	If struct {
		Branches []Branch
		Else     []Statement
	}
	Branch struct {
		When Expr
		Then []Statement
	}
	CaseStatement struct {
		Operand  Expr // may be nil
		Branches []Branch
		Else     []Statement
		HasElse  bool
	}
	// A Loop is LOOP, WHILE (While) or REPEAT (Until).
	Loop struct {
		Label string
		While Expr
		Until Expr
		Body  []Statement
	}
	Leave       struct{ Label string }
	Iterate     struct{ Label string }
	Return      struct{ Value Expr }
	OpenCursor  struct{ Name string }
	CloseCursor struct{ Name string }
	Fetch       struct {
		Name string
		Into []string
	}
	// A Signal is SIGNAL or RESIGNAL.
	Signal struct {
		Resignal  bool
		Condition *Condition
		Items     map[string]Expr // message_text, mysql_errno …
	}
)
