package infoschema

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/memory"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
	"github.com/pandabeardb/panda/internal/namecase"
)

// A Server supplies the data of the tables. It omits what the client may not see.
type Server interface {
	Schemas() ([]string, error)
	SchemaCollation(schema string) (uint16, error)
	IsUnlisted(schema string) bool
	// Tables lists the tables of a database. If a name is given, it may omit the others.
	Tables(schema, name string) ([]string, error)
	Table(schema, name string) (*planner.Source, error)
	// WarnInvalidView warns that a view without a Table cannot be read, and returns the message.
	WarnInvalidView(view *planner.Source) string
	// WarnSkipped warns that a table is left out because it cannot be opened.
	WarnSkipped(why error)
	// TemporaryTable returns a temporary table, or nil. Only SHOW sees temporary tables. A temporary table hides other
	// tables with the same name.
	TemporaryTable(schema, name string) *planner.Source
	DataDir() string
	// Variables and Status call the callback for every name and value.
	Variables(global bool, each func(name, value string))
	Status(global bool, each func(name, value string))
	// UserVariables calls the callback for every user variable of the session. A nil value is NULL.
	UserVariables(each func(connection uint64, name string, value []byte))
	MetadataLocks() []MetadataLock
	PersistedVariables(each func(name, value string))
	// RoleRows returns the rows of a table about the session's roles.
	RoleRows(table string) [][]any
	Processes() []Process
	Routines() []Routine
	Triggers(s *planner.Source) ([]Trigger, error)
	Events() []Event
	Profiles() []Profile
	// ColumnPrivileges returns the PRIVILEGES cell of COLUMNS. An empty string hides the column.
	ColumnPrivileges(s *planner.Source, column string) string
	// CanShowView reports whether the client may see the definition of a view.
	CanShowView(view *planner.Source) bool
	// Grants returns the visible privileges at one level: USER, SCHEMA, TABLE or COLUMN.
	Grants(kind string) []Grant
	// InShow reports whether the query comes from SHOW, which keeps the case of variable names.
	InShow() bool
	Zone() *time.Location
	// FoldName returns the name of a database or a table as the server stores it.
	FoldName(name string) string
}

// A Routine is a procedure or a function.
type Routine struct {
	Schema, Name, Kind, Body, Comment, Definer         string
	Returns                                            *disk.Column // the return type of a function; nil for a procedure
	Parameters                                         []Parameter
	BodyHidden                                         bool // the client may not see the body
	Deterministic                                      bool
	Data, Security, Mode, Client, Connection, Database string
	Created, Modified                                  time.Time
}

// A Parameter is the mode (IN, OUT or INOUT) and type of a routine's parameter.
type Parameter struct {
	Mode string
	*disk.Column
}

// A Trigger is a row of TRIGGERS.
type Trigger struct {
	Name, Event, Timing, Body, Mode, Definer, Client, Connection, Database string
	Created                                                                time.Time
}

// An Event is a row of EVENTS. Zero times are shown as NULL.
type Event struct {
	Schema, Name, Definer, Zone, Body, Every, Unit, Mode string
	At, Starts, Ends, Executed, Created, Modified        time.Time
	Status, Comment, Client, Connection, Database        string
	Preserve                                             bool
	Origin                                               int64
}

// A Grant is one privilege of an account. The field On names its object, starting with the database; it is empty for a
// global privilege.
type Grant struct {
	Grantee, Privilege string
	On                 []string
	Grantable          bool
}

// A Process is a row of PROCESSLIST.
type Process struct {
	ID                          uint64
	User, Host, Schema, Command string
	Since                       time.Time
	State, Info                 string
	InTransaction               bool // the connection has an open transaction
}

// A generatedTable is a table whose rows are generated when it is scanned.
type generatedTable struct {
	*catalog
	table  *disk.Table
	server Server
}

func (r *generatedTable) Table() *disk.Table { return r.table }
func (r *generatedTable) Form() disk.Form    { return disk.FormIndex }
func (r *generatedTable) Count() int64       { return 1000 } // a guess, for plans
func (r *generatedTable) Bytes() int64       { return 0 }
func (r *generatedTable) Close() error       { return nil }

// Virtual marks the table as outside any transaction.
func (r *generatedTable) Virtual() {}

// Scan generates the rows. Equal lower and upper bounds select one database and one table.
func (r *generatedTable) Scan(s *disk.Scan) (disk.Cursor, error) {
	q, all := Lookup{Table: r.table.Name}, memory.New(&disk.Table{Columns: r.table.Columns}, false)
	if s.Index >= 0 {
		for i := 0; i < len(s.Low) && i < len(s.High) && string(s.Low[i]) == string(s.High[i]); i++ {
			if len(s.Low[i]) == 0 { // no object has an empty name, but in a Lookup an empty name would match all objects
				return all.Scan(&disk.Scan{Index: -1})
			}
			if i == 0 && s.Index != byTableName {
				q.Schema = r.server.FoldName(string(s.Low[i]))
			} else {
				q.Name = r.server.FoldName(string(s.Low[i]))
			}
		}
	}
	if r.personality.HasDictionaryCatalog() {
		q.Name = cmp.Or(strings.TrimRight(q.Name, " "), q.Name)
	}
	schemas, err := r.spellings(q.Schema, s.OfRange && s.Index >= 0)
	if err != nil {
		return nil, err
	}
	for _, q.Schema = range schemas {
		rows, err := r.fillFromAllShards(q)
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			all.Add(row)
		}
	}
	return all.Scan(&disk.Scan{Index: -1})
}

// spellings returns the databases that a name may stand for. As in MySQL, a name in an IN list is case-insensitive
// unless the column has a binary collation.
// A database of another shard is found only as written or in lower case, so that the query does not depend on all shards.
func (r *generatedTable) spellings(schema string, inList bool) ([]string, error) {
	if !inList || r.table.Columns[r.table.Indexes[0].Parts[0].Column].Collation != utf8 || schema == "" || strings.EqualFold(schema, Schema) {
		return []string{schema}, nil
	}
	local, err := r.server.Schemas()
	names := []string{schema, namecase.Lower(schema)}
	for _, name := range local {
		if strings.EqualFold(name, schema) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// fill generates the rows of the local server.
func (r *generatedTable) fill(q Lookup) (Rows, error) {
	fill := fillFuncs[strings.ToUpper(r.table.Name)]
	if fill == nil {
		return nil, nil
	}
	w := &filler{catalog: r.catalog, server: r.server, table: r.table, schema: q.Schema, name: q.Name}
	err := fill(w)
	return w.rows, err
}

// A filler generates the rows of one table. The fields `schema` and `name` restrict it to one database and table; empty
// means all.
type filler struct {
	*catalog
	server       Server
	table        *disk.Table
	rows         Rows
	schema, name string
	addBroken    func(schema, name string, why error) error // adds the row of a table that cannot be opened; nil: such tables are skipped
}

// null is a NULL cell, as is a plain nil.
var null any

// An uncut is a cell value that is not truncated to the column length declared by MySQL 5.5.
type uncut string

// addRow adds a row. Omitted columns get their defaults, and cells beyond the last column are ignored.
func (w *filler) addRow(cells ...any) error {
	cells = w.arrange(cells)
	row := make([][]byte, len(w.table.Columns))
	for i := range w.table.Columns {
		c := &w.table.Columns[i]
		var cell any = ""
		if i < len(cells) {
			cell = cells[i]
		} else if c.Nullable() {
			cell = nil
		}
		var v values.Value
		switch x := cell.(type) {
		case nil:
			continue
		case uncut:
			row[i] = []byte(x)
			continue
		case string:
			v = values.OfString([]byte(x))
		case []byte:
			v = values.OfString(x)
		case time.Time:
			m := values.TemporalOf(x)
			v = values.OfDateTime(&m)
		case uint64:
			v = values.OfUint(x)
		case int64:
			v = values.OfInt(x)
		case time.Duration: // a DECIMAL of seconds
			v = values.OfString(fmt.Appendf(nil, "%.6f", x.Seconds()))
		case int:
			v = values.OfInt(int64(x))
		default:
			return fmt.Errorf("BUG: information: a %T", cell)
		}
		t := values.Type{Column: disk.TypeVarString, Collation: utf8}
		value, _, err := values.Store(nil, &v, &t, c, disk.FormIndex, values.StoreOptions{Zone: time.Local})
		if err != nil {
			return err
		}
		row[i] = value
	}
	w.rows = append(w.rows, row)
	return nil
}

var utf8 = collation.ByName("utf8_general_ci")

// eachSchema calls the callback for every requested database.
func (w *filler) eachSchema(each func(schema string) error) error {
	all, err := w.server.Schemas()
	if err != nil {
		return err
	}
	for _, s := range all {
		if w.schema == "" && w.server.IsUnlisted(s) || w.schema != "" && w.schema != s && !(s == Schema && strings.EqualFold(w.schema, s)) {
			continue
		}
		if err := each(s); err != nil {
			return err
		}
	}
	return nil
}

// eachTable calls the callback for every requested table.
func (w *filler) eachTable(each func(s *planner.Source) error) error {
	if s := w.server.TemporaryTable(w.schema, w.name); s != nil {
		return each(s)
	}
	return w.eachSchema(func(schema string) error {
		names, err := w.server.Tables(schema, w.name)
		if err != nil {
			return err
		}
		for _, name := range names {
			if w.name != "" && w.name != name && !(schema == Schema && strings.EqualFold(w.name, name)) {
				continue
			}
			s, err := w.server.Table(schema, name)
			var sqlErr *errno.Error
			switch {
			case err == nil:
				err = each(s)
			case errors.As(err, &sqlErr) && sqlErr.Code == errno.NoSuchTable: // it was dropped just now
				err = nil
			case disk.IsOutOfDescriptors(err), errors.Is(err, disk.ErrKilled): // the table is not broken, and must not be missing from the result
			case w.addBroken == nil:
				w.server.WarnSkipped(err)
				err = nil
			default:
				err = w.addBroken(schema, name, err)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

var _ disk.VirtualTable = (*generatedTable)(nil)
