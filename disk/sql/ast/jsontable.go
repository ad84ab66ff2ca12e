package ast

// JSONRows is a path with a COLUMNS clause: that of JSON_TABLE itself, or a NESTED PATH.
type JSONRows struct {
	Path    string
	Columns []JSONColumn
}

// A JSONColumn is an element of a COLUMNS clause.
type JSONColumn struct {
	Nested             *JSONRows // if set, the other fields are unused
	Name               string
	Ordinality, Exists bool
	Type               DataType
	TypeText           string // the type as it was written
	Path               string
	OnEmpty, OnError   JSONResponse
}

// A JSONResponse is an ON EMPTY or ON ERROR clause. The zero value means NULL.
type JSONResponse struct {
	Fails, HasDefault bool
	Default           string // JSON text
}
