package ast

// The names of the Calls that stand for a special syntax. Such a Call has no Text.
const (
	MemberOf             = "member of" // value MEMBER OF (array)
	JSONValueWithClauses = "json_value returning"
)

// The arguments of JSONValueWithClauses that follow the document and the path. ON EMPTY and ON ERROR have two each: TRUE
// for ERROR, and the default value.
const (
	JSONValueReturning = 2 // a Cast of NULL to the result type, or NULL
	JSONValueOnEmpty   = 3
	JSONValueOnError   = 5
	JSONValueArgs      = 7
)
