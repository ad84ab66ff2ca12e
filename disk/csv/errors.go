package csv

import "errors"

// ErrLine means that a line lacks a valid value for some column.
var ErrLine = errors.New("the line is not a valid row of the table")

// ErrTruncated means that a file has lost its end.
var ErrTruncated = errors.New("the file ends inside a line; restore the file, or complete that line and add its line break, or remove the line with REPAIR TABLE")

// ErrMismatch means that rows were changed in the file or removed from it.
var ErrMismatch = errors.New("the file is shorter than it was, or its checksum is wrong; restore it and run FLUSH TABLES, or keep its complete lines with REPAIR TABLE")

var errEmptyFirstLine = errors.New("the file begins with an empty line, which hides all rows; remove that line")
