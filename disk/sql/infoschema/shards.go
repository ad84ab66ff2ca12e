package infoschema

import (
	"errors"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/internal/varbin"
)

// A shardServer is a Server that may be one shard of a cluster.
type shardServer interface {
	// OtherDatabases returns the visible databases of the other shards.
	OtherDatabases() ([]Database, error)
	// Placement returns a value that changes when a database moves to another shard.
	Placement() any
	// Gather calls the callback `add` for each shard that a lookup concerns. It passes the shard's rows, and a predicate
	// that selects the databases that the shard serves. The callback `own` generates this shard's rows. Gather returns
	// false, and does nothing, if there are no other shards.
	Gather(q Lookup, own func() (Rows, error), add func(rows Rows, serves func(schema string) bool)) (bool, error)
}

// A Lookup requests rows of an information_schema table, filtered by database and object name. An empty Schema or Name
// matches all.
type Lookup struct{ Table, Schema, Name string }

// tablesOfObjects lists the tables that describe the contents of databases. The first column of their index names the
// database.
var tablesOfObjects = []string{"TABLES", "COLUMNS", "STATISTICS", "VIEWS", "TRIGGERS", "ROUTINES", "PARAMETERS", "EVENTS", "PARTITIONS",
	"KEY_COLUMN_USAGE", "TABLE_CONSTRAINTS", "REFERENTIAL_CONSTRAINTS", "CHECK_CONSTRAINTS", "ST_GEOMETRY_COLUMNS", "VIEW_TABLE_USAGE"}

var errOtherColumns = errors.New("another shard has different columns in information_schema")

// Fill answers the Lookup of another shard.
func (t *Tables) Fill(q Lookup) (Rows, error) {
	if !slices.Contains(tablesOfObjects, q.Table) || t.tables[q.Table] == nil {
		return nil, errOtherColumns
	}
	return t.Find(q.Table).Rows.(*generatedTable).fill(q)
}

// fillFromAllShards is like fill for a whole cluster. It starts over if a database has moved in the meantime, because
// both its old and its new shard may have omitted it.
func (r *generatedTable) fillFromAllShards(q Lookup) (rows Rows, err error) {
	s, ok := r.server.(shardServer)
	if !ok || q.Table != "SCHEMATA" && !slices.Contains(tablesOfObjects, q.Table) {
		return r.fill(q)
	}
	const attemptsMax = 4 // a moved database stays in both shards for a moment
	for attempt := 1; ; attempt++ {
		before := s.Placement()
		if q.Table == "SCHEMATA" {
			rows, err = r.fill(q)
		} else {
			rows, err = r.gather(s, q)
		}
		if err != nil || s.Placement() == before || attempt == attemptsMax {
			return rows, err
		}
	}
}

// gather returns the rows of all shards, in the order in which a single server would list them.
func (r *generatedTable) gather(s shardServer, q Lookup) (all Rows, err error) {
	column, fits := r.table.Indexes[0].Parts[0].Column, true
	sharded, err := s.Gather(q, func() (Rows, error) { return r.fill(q) }, func(rows Rows, serves func(string) bool) {
		for _, row := range rows {
			if fits = fits && len(row) == len(r.table.Columns); fits && serves(string(row[column])) {
				all = append(all, row)
			}
		}
	})
	switch {
	case !sharded:
		return r.fill(q)
	case !fits:
		return nil, errOtherColumns
	}
	rank := func(row [][]byte) string {
		if string(row[column]) == Schema {
			return ""
		}
		return string(row[column])
	}
	slices.SortStableFunc(all, func(a, b [][]byte) int { return strings.Compare(rank(a), rank(b)) })
	return all, err
}

// Rows are generated rows. They encode themselves, because gob would turn an empty value into NULL.
type Rows [][][]byte

// MarshalBinary implements encoding.BinaryMarshaler.
func (rows Rows) MarshalBinary() (data []byte, err error) {
	for _, row := range rows {
		data = varbin.AppendUints(data, uint64(len(row)))
		for _, cell := range row {
			data = varbin.AppendBytes(varbin.AppendFlags(data, cell != nil), cell)
		}
	}
	return data, nil
}

// UnmarshalBinary implements encoding.BinaryUnmarshaler.
func (rows *Rows) UnmarshalBinary(data []byte) error {
	in := varbin.NewReader(slices.Clone(data))
	for in.More() {
		row := make([][]byte, in.Count())
		for i := range row {
			var present bool
			in.Flags(&present)
			if cell := in.Bytes(); present {
				row[i] = cell
			}
		}
		*rows = append(*rows, row)
	}
	return in.Err()
}
