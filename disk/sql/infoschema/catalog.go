package infoschema

import (
	"cmp"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/partitions"
	"github.com/pandabeardb/panda/disk/sql/planner"
	"github.com/pandabeardb/panda/disk/sql/values"
)

const catalogName = "def"

func secondsSince(t time.Time) time.Duration { return time.Since(t) / time.Second }

// A Database is a row of SCHEMATA.
type Database struct {
	Name      string
	Collation uint16
}

func fillSchemata(w *filler) error {
	var all []Database
	err := w.eachSchema(func(schema string) error {
		id, err := w.server.SchemaCollation(schema)
		all = append(all, Database{schema, id})
		return err
	})
	if s, ok := w.server.(shardServer); ok && err == nil && (w.schema == "" || len(all) == 0) {
		var others []Database
		others, err = s.OtherDatabases()
		if others = slices.DeleteFunc(others, func(d Database) bool { return w.schema != "" && d.Name != w.schema }); len(others) > 0 {
			first := min(len(all), 1) // information_schema
			all = append(all, others...)
			slices.SortFunc(all[first:], func(a, b Database) int { return strings.Compare(a.Name, b.Name) })
		}
	}
	for i := 0; i < len(all) && err == nil; i++ {
		info, _ := collation.Lookup(all[i].Collation)
		err = w.addRow(catalogName, all[i].Name, info.Charset, info.Name, null, "NO")
	}
	return err
}

// fillEngines lists the engines of MySQL 5.5.9 and marks the one that default_storage_engine names.
func fillEngines(w *filler) error {
	usual := ""
	w.server.Variables(false, func(name, value string) {
		if strings.EqualFold(name, "default_storage_engine") {
			usual = value
		}
	})
	for _, line := range recordedRows("engines") {
		if strings.EqualFold(line[0], usual) {
			line[1] = "DEFAULT"
		}
		if err := w.addRow(line[0], line[1], line[2], line[3], line[4], line[5]); err != nil {
			return err
		}
	}
	return nil
}

var rowFormats = map[disk.RowFormat]string{
	disk.RowFormatFixed: "Fixed", disk.RowFormatDynamic: "Dynamic", disk.RowFormatCompressed: "Compressed",
	disk.RowFormatRedundant: "Redundant", disk.RowFormatCompact: "Compact",
}

func isCompressed(r disk.OpenTable) bool {
	table, ok := r.(disk.CompressibleTable)
	return ok && table.IsCompressed()
}

func fillTables(w *filler) error {
	dir := w.server.DataDir()
	w.addBroken = func(schema, name string, why error) error {
		return w.addRow(catalogName, schema, name, "BASE TABLE", null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, why.Error())
	}
	return w.eachTable(func(s *planner.Source) error {
		if s.View != nil {
			comment := "VIEW"
			if s.Table == nil && w.server.InShow() {
				comment = w.server.WarnInvalidView(s)
			} else if s.Table == nil && w.isDictionary() {
				comment = errno.New(errno.ViewInvalid, s.Schema, s.Name).Text
			}
			return w.addRow(catalogName, s.Schema, s.Name, "VIEW", null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, comment)
		}
		t := s.Table
		engine := partitions.Engine(t)
		kind := "BASE TABLE"
		if s.Schema == Schema {
			kind = "SYSTEM VIEW"
		}
		format := rowFormats[t.StoredRowFormat()]
		switch {
		case format != "":
		case t.RowEngine() == disk.InnoDB && isCompressed(s.Rows):
			format = "Compressed"
		case t.RowEngine() == disk.InnoDB:
			format = "Compact"
		case t.Options&disk.OptionPackRecord != 0 && t.Kind() != disk.Memory:
			format = "Dynamic"
		default:
			format = "Fixed"
		}
		var count, average, number any
		var details disk.Details
		var unread error
		if d, ok := s.Rows.(disk.Describer); ok {
			var known *disk.Details
			if known, unread = d.Details(); unread == nil {
				details = *known
			}
		}
		rows, bytes := disk.EstimateRows(s.Rows), s.Rows.Bytes()
		if t.Kind() == disk.CSV { // CSV reports no statistics
			bytes = 0
		}
		if s.Schema != Schema {
			count, average = rows, int64(0)
			if rows > 0 {
				average = (bytes - details.FreeBytes) / rows
			}
		}
		if hasAutoIncrement(t) && unread == nil {
			number = max(details.AutoIncrement, 1)
		}
		made, changed := w.fileTimes(dir, t)
		info, _ := collation.Lookup(t.Collation)
		return w.addRow(catalogName, s.Schema, s.Name, kind, engine, 10, format, count, average, bytes, details.BytesMax, disk.IndexBytesOf(s.Rows), details.FreeBytes, number,
			made, changed, null, info.Name, null, createOptions(t), t.Comment)
	})
}

// fileTimes returns when a table was created and when its rows last changed. The time of the last change is known only
// for MyISAM, from its data file.
func (w *filler) fileTimes(dir string, t *disk.Table) (made, changed any) {
	at := func(extension string) any {
		file, err := os.Stat(filepath.Join(dir, t.Path+extension))
		if err != nil {
			return nil
		}
		return file.ModTime().In(w.server.Zone())
	}
	switch {
	case t.Path == "" || dir == "":
	case t.Kind() == disk.InnoDB, w.isDictionary() && t.Kind() != disk.MyISAM:
		return at(".frm"), nil
	case t.Kind() == disk.MyISAM:
		return at(".frm"), at(".MYD")
	}
	return nil, nil
}

func hasAutoIncrement(t *disk.Table) bool {
	for i := range t.Columns {
		if t.Columns[i].Check == disk.CheckAutoIncrement {
			return true
		}
	}
	return false
}

// createOptions returns the table options that SHOW TABLE STATUS lists.
func createOptions(t *disk.Table) string {
	text := string(frm.AppendCreate(nil, &disk.Table{Name: t.Name, Options: t.Options, RowFormat: t.RowFormat, MaxRows: t.MaxRows,
		MinRows: t.MinRows, AvgRowLength: t.AvgRowLength, KeyBlockSize: t.KeyBlockSize, Collation: utf8, Engine: t.Engine}, nil))
	_, text, _ = strings.Cut(text, "CHARSET=")
	_, text, _ = strings.Cut(text, " ")
	for _, option := range slices.Backward(t.StatisticsOptions.Clauses()) {
		text += option
	}
	if len(t.Partitions) > 0 {
		text = strings.TrimSpace(text + " partitioned")
	}
	options := strings.Fields(text)
	for i, option := range options {
		if name, value, ok := strings.Cut(option, "="); ok && name != "KEY_BLOCK_SIZE" {
			options[i] = strings.ToLower(name) + "=" + value
		}
	}
	return strings.Join(options, " ")
}

func fillColumns(w *filler) error {
	return w.eachTable(func(s *planner.Source) error {
		if s.Table == nil {
			w.server.WarnInvalidView(s)
			return nil
		}
		for i := range s.Table.Columns {
			if !isListedColumn(s, &s.Table.Columns[i]) {
				continue
			}
			if err := w.addColumn(s, i); err != nil {
				return err
			}
		}
		return nil
	})
}

func (w *filler) addColumn(s *planner.Source, i int) error {
	t, c := s.Table, &s.Table.Columns[i]
	nullable := "NO"
	if c.Nullable() {
		nullable = "YES"
	}
	shown := t
	if c.Type.IsTimestamp() {
		shown = frm.InZone(t, w.server.Zone())
	}
	rights := "select"
	if _, generated := s.Rows.(*generatedTable); !generated {
		if rights = w.server.ColumnPrivileges(s, c.Name); rights == "" {
			return nil
		}
	}
	cells := append([]any{catalogName, s.Schema, s.Name, c.Name, i + 1, w.columnDefault(shown, c), nullable}, w.typeCells(c)...)
	generation := either(c.IsGenerated(), escapeExpression(c.Expression), "")
	return w.addRow(append(cells, columnKey(s, i), uncut(w.columnExtra(c)), rights, c.Comment, datetimePrecision(c), generation, either[any](c.HasSRID, int64(c.SRID), nil))...)
}

// typeCells returns the cells that describe a type, from DATA_TYPE to COLUMN_TYPE.
func (w *filler) typeCells(c *disk.Column) []any {
	full := w.typeName(c)
	kind, _, _ := strings.Cut(full, "(")
	kind, _, _ = strings.Cut(kind, " ")
	var characters, bytes, precision, scale, charset, name any
	info, _ := collation.Lookup(c.Collation)
	typ := values.TypeOf(c)
	switch {
	case c.Type == disk.TypeGeometry || c.Type == disk.TypeJSON:
	case c.Type.IsString() || c.Type == disk.TypeEnum || c.Type == disk.TypeSet:
		characters, bytes = int64(typ.Length), int64(typ.Length)
		if c.Type.IsBlob() {
			characters = int64(typ.Length) / int64(max(info.CharMin, 1))
		} else {
			bytes = int64(typ.Length) * int64(info.CharMax)
		}
		if c.IsText() || !c.Type.IsString() {
			charset, name = info.Charset, info.Name
		}
	case c.Type == disk.TypeDecimal:
		p, d := c.Precision()
		precision, scale = p, d
	case c.Type == disk.TypeFloat || c.Type == disk.TypeDouble:
		precision = c.Length
		if c.Decimals() < 31 {
			scale = c.Decimals()
		}
	case c.Type == disk.TypeBit:
		precision = c.Length
	case c.Type.IsInteger() && c.Type != disk.TypeYear:
		precision, scale = integerPrecision[c.Type], 0
		if c.Type == disk.TypeLongLong && c.Unsigned() {
			precision = integerPrecision[c.Type] + 1
		}
	}
	return []any{kind, characters, bytes, precision, scale, charset, name, full}
}

// integerPrecision is the maximum number of digits of each integer type.
var integerPrecision = map[disk.Type]int{disk.TypeTiny: 3, disk.TypeShort: 5, disk.TypeInt24: 7, disk.TypeLong: 10, disk.TypeLongLong: 19}

// formatDefault returns a column's default as SHOW COLUMNS prints it.
func formatDefault(t *disk.Table, c *disk.Column) any {
	if c.DefaultsToNow() {
		return frm.AppendNow(nil, c)
	}
	value, ok := c.Default(t, make([]byte, 0, 8))
	if !ok || value == nil || c.Type.IsBlob() || c.Check == disk.CheckAutoIncrement {
		return null
	}
	if c.Type == disk.TypeBit {
		return "b'" + cmp.Or(strings.TrimLeft(string(appendBits(nil, value)), "0"), "0") + "'"
	}
	text := c.AppendText(nil, value, disk.FormRow)
	if c.IsText() {
		text = collation.CharsetOf(c.Collation).AppendUTF8(nil, text)
	}
	return text
}

func appendBits(dst, value []byte) []byte {
	for _, b := range value {
		for i := 7; i >= 0; i-- {
			dst = append(dst, '0'+b>>i&1)
		}
	}
	return dst
}

// columnKey returns a column's COLUMN_KEY: PRI, UNI, MUL or the empty string.
func columnKey(s *planner.Source, column int) string {
	if _, generated := s.Rows.(disk.VirtualTable); generated { // its index only speeds up lookups by name
		return ""
	}
	t := s.Table
	key, primary := "", t.KeyIndex()
	for i := range t.Indexes {
		x := &t.Indexes[i]
		for n, p := range x.Parts {
			switch {
			case p.Column != column:
			case i == primary:
				return "PRI"
			case n > 0 || key == "UNI":
			case x.Unique && len(x.Parts) == 1:
				key = "UNI"
			default:
				key = "MUL"
			}
		}
	}
	return key
}

func fillStatistics(w *filler) error {
	return w.eachIndex(func(s *planner.Source, x *disk.Index) error {
		unique := 1
		if x.Unique {
			unique = 0
		}
		state := ""
		if s.IsDisabled(x) {
			state = "disabled"
		}
		kind, order := "BTREE", any("A")
		switch {
		case x.Flags&disk.IndexFulltext != 0:
			kind, order = "FULLTEXT", null
		case x.Flags&disk.IndexSpatial != 0:
			kind = "SPATIAL"
		case isHashIndex(s.Table, x):
			kind, order = "HASH", null
		}
		for n, p := range x.Parts {
			c := &s.Table.Columns[p.Column]
			var part any
			if kind == "SPATIAL" {
				part = p.Length
			} else if p.Prefix {
				info, _ := collation.Lookup(c.Collation)
				part = p.Length / max(info.CharMax, 1)
			}
			nullable := ""
			if c.Nullable() {
				nullable = "YES"
			}
			name, expression, order := any(c.Name), null, order
			if c.Functional && w.isDictionary() {
				name, expression = null, escapeExpression(c.Expression)
			}
			if p.Descending {
				order = "D"
			}
			err := w.addRow(catalogName, s.Schema, s.Name, unique, s.Schema, x.Name, n+1, name, order, w.cardinality(s, x, n+1), part, null,
				nullable, kind, state, x.Comment, either(x.Invisible, "NO", "YES"), expression)
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// isHashIndex reports whether an index is an unordered index of a MEMORY table.
func isHashIndex(t *disk.Table, x *disk.Index) bool {
	return t.Kind() == disk.Memory && x.Algorithm != usingBTree
}

const usingBTree = 1

// cardinality estimates the number of distinct values in a prefix of an index.
func (w *filler) cardinality(s *planner.Source, x *disk.Index, columns int) any {
	rows := disk.EstimateRows(s.Rows)
	if s.Table.Kind() == disk.Memory {
		switch {
		case !isHashIndex(s.Table, x) || columns < len(x.Parts):
			return null
		case !x.Unique:
			return rows / 2
		}
		return rows
	}
	at := slices.IndexFunc(s.Table.Indexes, func(other disk.Index) bool { return other.Name == x.Name })
	if c, ok := s.Rows.(disk.KeyStatistics); ok {
		n := c.PerKey(at, columns)
		if n == 0 {
			return null
		}
		return rows / n
	}
	if g, ok := s.Rows.(disk.RangeEstimator); ok && w.isDictionary() {
		return int64(math.Round(float64(rows) / max(float64(g.RecordsPerKey(at, columns)), 1)))
	} else if ok && s.Table.Kind() == disk.InnoDB {
		return rows / max(int64(g.RecordsPerKey(at, columns)/2), 1) // MySQL 5.5 reports half the estimate
	}
	return rows
}

// eachIndex calls the callback for every index of the requested tables.
func (w *filler) eachIndex(each func(s *planner.Source, x *disk.Index) error) error {
	return w.eachTable(func(s *planner.Source) error {
		if s.View != nil || s.Schema == Schema {
			return nil
		}
		for i := range s.Table.Indexes {
			if err := each(s, &s.Table.Indexes[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

func fillConstraints(w *filler) error {
	return w.eachConstraint(func(s *planner.Source, x *disk.Index) error {
		if x.Primary() {
			return w.addRow(catalogName, s.Schema, x.Name, s.Schema, s.Name, "PRIMARY KEY", "YES")
		}
		return w.addRow(catalogName, s.Schema, x.Name, s.Schema, s.Name, "UNIQUE", "YES")
	}, func(s *planner.Source, f *disk.ForeignKey) error {
		return w.addRow(catalogName, s.Schema, f.Name, s.Schema, s.Name, "FOREIGN KEY", "YES")
	}, func(s *planner.Source, c *disk.CheckConstraint) error {
		return w.addRow(catalogName, s.Schema, c.NameIn(s.Name), s.Schema, s.Name, "CHECK", either(c.NotEnforced, "NO", "YES"))
	})
}

// eachConstraint calls the callback `unique` for every unique key of the requested tables, `foreign` for every
// foreign key, and `check`, unless it is nil, for every CHECK constraint.
func (w *filler) eachConstraint(unique func(s *planner.Source, x *disk.Index) error, foreign func(s *planner.Source, f *disk.ForeignKey) error,
	check func(s *planner.Source, c *disk.CheckConstraint) error) error {
	return w.eachTable(func(s *planner.Source) error {
		if s.View != nil || s.Schema == Schema {
			return nil
		}
		for i := range s.Table.Indexes {
			if x := &s.Table.Indexes[i]; x.Unique {
				if err := unique(s, x); err != nil {
					return err
				}
			}
		}
		err := eachForeignKeyOf(s, foreign)
		for i := 0; i < len(s.Table.Checks) && check != nil && err == nil; i++ {
			err = check(s, &s.Table.Checks[i])
		}
		return err
	})
}

// eachForeignKey calls the callback for every foreign key of the requested tables.
func (w *filler) eachForeignKey(each func(s *planner.Source, f *disk.ForeignKey) error) error {
	return w.eachTable(func(s *planner.Source) error { return eachForeignKeyOf(s, each) })
}

func eachForeignKeyOf(s *planner.Source, each func(s *planner.Source, f *disk.ForeignKey) error) error {
	d, ok := s.Rows.(disk.Describer)
	if !ok {
		return nil
	}
	details, err := d.Details()
	if err != nil {
		return err
	}
	for i := range details.ForeignKeys {
		if err := each(s, &details.ForeignKeys[i]); err != nil {
			return err
		}
	}
	return nil
}

func fillKeyColumnUsage(w *filler) error {
	isHidden := func(s *planner.Source, column string) bool {
		return w.isDictionary() && w.server.ColumnPrivileges(s, column) == ""
	}
	return w.eachConstraint(func(s *planner.Source, x *disk.Index) error {
		for n, p := range x.Parts {
			if c := &s.Table.Columns[p.Column]; c.Functional || isHidden(s, c.Name) {
				continue
			}
			if err := w.addRow(catalogName, s.Schema, x.Name, catalogName, s.Schema, s.Name, s.Table.Columns[p.Column].Name, n+1, null, null, null, null); err != nil {
				return err
			}
		}
		return nil
	}, func(s *planner.Source, f *disk.ForeignKey) error {
		for n, column := range f.Columns {
			if isHidden(s, column) {
				continue
			}
			if err := w.addRow(catalogName, s.Schema, f.Name, catalogName, s.Schema, s.Name, column, n+1, n+1, f.Schema, f.Table, f.References[n]); err != nil {
				return err
			}
		}
		return nil
	}, nil)
}

func fillReferentialConstraints(w *filler) error {
	rule := func(said string) string {
		if said == "" {
			return either(w.isDictionary(), "NO ACTION", "RESTRICT")
		}
		return said
	}
	return w.eachForeignKey(func(s *planner.Source, f *disk.ForeignKey) error {
		return w.addRow(catalogName, s.Schema, f.Name, catalogName, f.Schema, w.referencedIndex(f), cmp.Or(f.Match, "NONE"), rule(f.OnUpdate), rule(f.OnDelete), s.Name, f.Table)
	})
}

// referencedIndex returns the name of the parent table's index that a foreign key uses, or nil. MySQL 8.4 names
// only a unique index.
func (w *filler) referencedIndex(f *disk.ForeignKey) any {
	s, err := w.server.Table(f.Schema, f.Table)
	if err != nil || s.Table == nil || !s.Table.Transactional() {
		return null
	}
	var clustered []disk.KeyPart // InnoDB appends these to each index
	if at := s.Table.KeyIndex(); at >= 0 {
		clustered = s.Table.Indexes[at].Parts
	}
	for i := range s.Table.Indexes {
		x := &s.Table.Indexes[i]
		if !x.Ordered() || w.isDictionary() && !x.Unique {
			continue
		}
		if parts := slices.Concat(x.Parts, clustered); len(parts) >= len(f.References) && slices.EqualFunc(parts[:len(f.References)], f.References, func(p disk.KeyPart, name string) bool {
			return !p.Prefix && strings.EqualFold(s.Table.Columns[p.Column].Name, name)
		}) {
			return x.Name
		}
	}
	return null
}

func fillViews(w *filler) error {
	return w.eachTable(func(s *planner.Source) error {
		if s.View == nil {
			return nil
		}
		v := s.View.Definition
		check := [...]string{"NONE", "LOCAL", "CASCADED"}[min(v.Check, 2)]
		updatable, security := "NO", "DEFINER"
		if v.Updatable && slices.ContainsFunc(s.View.Query.Selects[0].Items, func(i ast.SelectItem) bool {
			_, column := i.Expr.(*ast.Column)
			return column
		}) {
			updatable = "YES"
		}
		if v.Security == 0 {
			security = "INVOKER"
		}
		body := v.Body
		if body == v.Query {
			body = v.Text()
		}
		if !w.server.CanShowView(s) {
			body = ""
		}
		return w.addRow(catalogName, s.Schema, s.Name, body, check, updatable, v.Definer.User+"@"+v.Definer.Host, security, v.ClientCharset, v.ConnectionCollation)
	})
}
