package csv

import "errors"

// ErrLine: a line has not a value for each column.
var ErrLine = errors.New("the line is no row of the table")
