package csv

import "errors"

// ErrLine means that a line lacks a valid value for some column.
var ErrLine = errors.New("the line is not a valid row of the table")

// ErrTruncated means that a file has lost its end.
var ErrTruncated = errors.New("the file ends inside a line; restore it, or remove that line, or complete it and add its line break")
