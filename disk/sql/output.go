package sql

import "github.com/pandabeardb/panda/disk/sql/results"

// Aliases for the types that all kinds of statements use.
type (
	Output = results.Output
	Column = results.Column
	Status = results.Status
)
