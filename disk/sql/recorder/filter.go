package recorder

import "slices"

// A Filter holds binlog-do-db and binlog-ignore-db. It applies to a statement's default database, and to the database of
// a row's table.
type Filter struct {
	Do, Ignore     []string
	AdmitsNoSchema bool // Do does not apply without a default database
}

// Admits reports whether the changes of a database are logged.
func (f *Filter) Admits(schema string) bool {
	if len(f.Do) > 0 {
		return slices.Contains(f.Do, schema) || schema == "" && f.AdmitsNoSchema
	}
	return !slices.Contains(f.Ignore, schema)
}
