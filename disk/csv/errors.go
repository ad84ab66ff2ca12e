package csv

import "errors"

// ErrLine: a line has not a value for each column.
var ErrLine = errors.New("the line is no row of the table")

// ErrTruncated means that a file has lost its end.
var ErrTruncated = errors.New("the file ends inside a line; restore it, or remove that line, or complete it and add its line break")
