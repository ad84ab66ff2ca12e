package ddl

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// A typeInfo holds the properties that a type name implies.
type typeInfo struct {
	columnType    disk.Type
	width         int // default display width, including the sign
	unsignedWidth int
}

var typesByName = map[string]typeInfo{
	"tinyint":   {disk.TypeTiny, 4, 3},
	"smallint":  {disk.TypeShort, 6, 5},
	"mediumint": {disk.TypeInt24, 9, 8},
	"int":       {disk.TypeLong, 11, 10},
	"bigint":    {disk.TypeLongLong, 20, 20},
	"float":     {disk.TypeFloat, 12, 12},
	"double":    {disk.TypeDouble, 22, 22},
	"decimal":   {disk.TypeDecimal, 10, 10},
	"bit":       {disk.TypeBit, 1, 1},
	"year":      {disk.TypeYear, 4, 4},
	"date":      {disk.TypeDate, 10, 10},
	"time":      {disk.TypeTime, 8, 8},
	"datetime":  {disk.TypeDateTime, 19, 19},
	"timestamp": {disk.TypeTimestamp, 19, 19},
	"json":      {disk.TypeJSON, blobFieldLength, blobFieldLength},
	"char":      {disk.TypeString, 1, 1},
	"varchar":   {disk.TypeVarChar, 0, 0},
	"binary":    {disk.TypeString, 1, 1},
	"varbinary": {disk.TypeVarChar, 0, 0},
	"enum":      {disk.TypeEnum, 0, 0},
	"set":       {disk.TypeSet, 0, 0},

	"tinytext": {disk.TypeTinyBlob, 0, 0}, "text": {disk.TypeBlob, 0, 0}, "mediumtext": {disk.TypeMediumBlob, 0, 0}, "longtext": {disk.TypeLongBlob, 0, 0},
	"tinyblob": {disk.TypeTinyBlob, 0, 0}, "blob": {disk.TypeBlob, 0, 0}, "mediumblob": {disk.TypeMediumBlob, 0, 0}, "longblob": {disk.TypeLongBlob, 0, 0},
}

// geometries lists the spatial types by their number in a table definition.
var geometries = []string{"geometry", "point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon", "geometrycollection"}

const (
	columnsMax      = 4096
	commentMax      = 1024 // characters in the comment of a column or an index
	tableCommentMax = 2048
	nameMax         = 64  // characters
	charMax         = 255 // characters of CHAR
	varcharMax      = 65535
	bitMax          = 64
	setMax          = 64
	decimalMax      = 65
	decimalsMax     = 30
	floatBitsMax    = 24 // FLOAT(n) with more bits is a DOUBLE
	doubleBitsMax   = 53
	notFixed        = 31
	blobFieldLength = 8 // the length that a definition records for TEXT and BLOB
	decimalsShift   = 8
)

// AddColumn inserts a column at the given position.
func (d *Builder) AddColumn(def *ast.ColumnDefinition, at int) error {
	c, value, err := d.buildColumn(def)
	if err != nil {
		return err
	}
	if d.Table.Column(def.Name) >= 0 {
		return errno.New(errno.DupFieldname, def.Name)
	}
	if len(d.Table.Columns) == columnsMax {
		return errno.New(errno.TooManyFields)
	}
	d.Table.Columns = slices.Insert(d.Table.Columns, at, *c)
	d.defaults = slices.Insert(d.defaults, at, value)
	d.implicitlyNullable = slices.Insert(d.implicitlyNullable, at, d.isImplicitlyNullable(def))
	d.Origin = slices.Insert(d.Origin, at, -1)
	d.remapKeyColumns(func(i int) int {
		if i >= at {
			i++
		}
		return i
	})
	return nil
}

// isImplicitlyNullable reports whether a primary key may make a column NOT NULL.
func (d *Builder) isImplicitlyNullable(def *ast.ColumnDefinition) bool {
	return !def.NotNull && !(def.Null && d.context.Personality.ValidatesDefinitionsStrictly())
}

// remapKeyColumns updates the column numbers of all key parts.
func (d *Builder) remapKeyColumns(to func(int) int) {
	for i := range d.Table.Indexes {
		for j := range d.Table.Indexes[i].Parts {
			p := &d.Table.Indexes[i].Parts[j]
			p.Column = to(p.Column)
		}
	}
}

// A ColumnPath says how a table's column reaches the result of a query. It decides which defaults a copy inherits.
type ColumnPath uint8

// Each path passes on what the previous one does, and more.
const (
	ThroughAggregate    ColumnPath = iota // no default
	ThroughView                           // an expression
	ThroughDerivedTable                   // a constant
	Direct                                // the CURRENT_TIMESTAMP clauses
)

// AddQueryColumn appends a column of CREATE TABLE … SELECT. If a declared column has the same name, that column is
// moved to the new position instead. The parameter `given` is the number of query columns added so far. A column that
// comes from a table inherits the source column's comment, and the default that its path passes on.
func (d *Builder) AddQueryColumn(c disk.Column, given int, from *disk.Table, column int, path ColumnPath) error {
	if c.Type == disk.TypeEnum || c.Type == disk.TypeSet { // functional key parts need the length before frm.Layout sets it
		c.Length = frm.ValuesLength(&c)
	}
	var value []byte
	if from != nil {
		origin := &from.Columns[column]
		c.Comment, c.ExplicitCollation = origin.Comment, origin.ExplicitCollation
		c.Flags |= origin.Flags & disk.FlagNoDefault
		copies, plain := d.context.Personality.CopiesColumnAttributes(), path >= ThroughDerivedTable
		if copies && c.Type == disk.TypeGeometry {
			c.Geometry, c.HasSRID, c.SRID = origin.Geometry, origin.HasSRID, origin.SRID
		}
		if copies && path == Direct && (origin.DefaultsToNow() || origin.UpdatesToNow()) {
			c.Check = origin.Check
		}
		switch {
		case copies && origin.DefaultsToNow():
			if path != Direct && !c.Nullable() {
				c.Flags |= disk.FlagNoDefault
			}
		case origin.IsGenerated() && !c.Nullable():
			c.Flags |= disk.FlagNoDefault
		case path >= ThroughView && origin.Generation == disk.GeneratedDefault:
			c.Generation, c.Expression = origin.Generation, origin.Expression
		case plain && from.Defaults != nil:
			value = inheritedDefault(from, origin)
		case plain && c.Nullable() && !c.Type.IsBlob(): // an outer join may have made a derived table's column nullable
			t := values.TypeOf(origin)
			zero := t.Zero()
			value, _, _ = values.Store(nil, &zero, &t, &c, disk.FormRow, values.StoreOptions{})
		}
	}
	if at := d.Table.Column(c.Name); at >= 0 {
		if at >= len(d.Table.Columns)-given {
			return errno.New(errno.DupFieldname, c.Name)
		}
		column, value, loose := d.Table.Columns[at], d.defaults[at], d.implicitlyNullable[at]
		if column.IsGenerated() {
			return errno.New(errno.ValueForGenerated, c.Name, d.Table.Name)
		}
		if len(column.Comment) == 0 {
			column.Comment = c.Comment
		}
		d.removeColumn(at)
		d.Table.Columns, d.defaults = append(d.Table.Columns, column), append(d.defaults, value)
		d.implicitlyNullable, d.Origin = append(d.implicitlyNullable, loose), append(d.Origin, -1)
		return nil
	}
	d.Table.Columns = append(d.Table.Columns, c)
	d.defaults, d.implicitlyNullable, d.Origin = append(d.defaults, value), append(d.implicitlyNullable, c.Nullable()), append(d.Origin, -1)
	return nil
}

// inheritedDefault returns a column's default for use in another column.
func inheritedDefault(t *disk.Table, c *disk.Column) []byte {
	if v, ok := c.Default(t, make([]byte, 0, 8)); ok && !c.Type.IsBlob() {
		return v
	}
	return nil
}

// buildColumn builds a column and its default from a definition.
func (d *Builder) buildColumn(def *ast.ColumnDefinition) (*disk.Column, []byte, error) {
	c := &disk.Column{Name: def.Name, Comment: def.Comment, Hidden: def.Invisible, Collation: collation.Binary}
	switch of := def.QualifiedName; {
	case of == nil || of.Table == "":
	case of.Schema != "" && of.Schema != d.Table.Schema:
		return nil, nil, errno.New(errno.WrongDbName, of.Schema)
	case of.Table != d.Table.Name:
		return nil, nil, errno.New(errno.WrongTableName, of.Table)
	}
	if err := checkColumnName(def.Name); err != nil {
		return nil, nil, err
	}
	if err := d.setType(c, &def.Type); err != nil {
		return nil, nil, err
	}
	if err := setSRID(c, def); err != nil {
		return nil, nil, err
	}
	var err error
	if c.Comment, err = d.checkComment(def.Comment, errno.TooLongFieldComment, def.Name, commentMax); err != nil {
		return nil, nil, err
	}
	if !def.NotNull && ((!c.Type.IsTimestamp() || d.context.ExplicitTimestamps) && !def.AutoIncrement || def.Null) {
		c.Flags |= disk.FlagNullable
	}
	if def.Generated != nil {
		return c, nil, d.setGeneration(c, def)
	}
	if def.AutoIncrement {
		isFloat := c.Type == disk.TypeFloat || c.Type == disk.TypeDouble
		if !c.Type.IsInteger() && (!isFloat || d.context.Personality.ValidatesDefinitionsStrictly()) {
			return nil, nil, errno.New(errno.WrongFieldSpec, def.Name)
		}
		c.Check = disk.CheckAutoIncrement
	}
	value, err := d.setDefault(c, def)
	return c, value, err
}

func setSRID(c *disk.Column, def *ast.ColumnDefinition) error {
	if def.HasSRID && c.Type != disk.TypeGeometry {
		return errno.New(errno.WrongUsage, "SRID", "non-geometry column")
	}
	if _, known := disk.ReferenceSystemName(def.SRID); !known {
		return errno.New(errno.NotSupportedYet, "an SRID other than 0, 3857 and 4326")
	}
	c.HasSRID, c.SRID = def.HasSRID, uint32(def.SRID)
	return nil
}

// checkComment truncates a comment that is too long, or rejects it in strict mode.
func (d *Builder) checkComment(text []byte, code errno.Code, name string, most int) ([]byte, error) {
	if len(text) <= most || utf8.RuneCount(text) <= most {
		return text, nil
	}
	sqlErr := errno.New(code, name, most)
	if d.context.Strict {
		return nil, sqlErr
	}
	d.context.Warn("Warning", sqlErr)
	return []byte(string([]rune(string(text))[:most])), nil
}

func checkColumnName(name string) error {
	switch {
	case name == "" || strings.HasSuffix(name, " "):
		return errno.New(errno.WrongColumnName, name)
	case len([]rune(name)) > nameMax:
		return errno.New(errno.TooLongIdent, name)
	}
	return nil
}

// setDefault sets a column's default flags and returns its default value.
func (d *Builder) setDefault(c *disk.Column, def *ast.ColumnDefinition) ([]byte, error) {
	hasClock := c.Type.IsTimestamp() || c.Type.WholeSeconds() == disk.TypeDateTime
	call, isCall := def.Default.(*ast.Call)
	if def.OnUpdateNow && (hasClock && def.OnUpdateFraction != c.Fraction() || !hasClock && !isCall) {
		return nil, errno.New(errno.InvalidOnUpdate, c.Name)
	}
	if isCall && call.Name == "now" {
		if !hasClock || def.DefaultFraction != c.Fraction() {
			return nil, errno.New(errno.InvalidDefault, c.Name)
		}
		c.Check = disk.CheckTimestampInsert
		if def.OnUpdateNow {
			c.Check = disk.CheckTimestampAlways
		}
		return nil, nil
	}
	if def.OnUpdateNow {
		c.Check = disk.CheckTimestampUpdate
	}
	switch {
	case def.DefaultExpr != nil && def.AutoIncrement:
		return nil, errno.New(errno.InvalidDefault, c.Name)
	case def.DefaultExpr != nil:
		c.Generation, c.Expression = disk.GeneratedDefault, d.declare(def.DefaultExpr)
		return nil, nil
	case def.Default == nil && c.Type.IsTimestamp() && !c.Nullable() && !d.context.ExplicitTimestamps:
		switch {
		case def.OnUpdateNow:
		case !d.IsLikeRC1():
			d.plainTimestamps = append(d.plainTimestamps, c.Name)
		case !d.hasOtherTimestamp():
			c.Check = disk.CheckTimestampAlways
		}
		return nil, nil
	case def.Default == nil:
		if !c.Nullable() && !def.AutoIncrement {
			c.Flags |= disk.FlagNoDefault
		}
		return nil, nil
	}
	if l, ok := def.Default.(*ast.Literal); ok && l.Kind == ast.LiteralNull {
		if !c.Nullable() && !def.AutoIncrement {
			return nil, errno.New(errno.InvalidDefault, c.Name)
		}
		return nil, nil
	}
	if def.AutoIncrement {
		return nil, errno.New(errno.InvalidDefault, c.Name)
	}
	if c.Type.IsBlob() {
		if l, ok := def.Default.(*ast.Literal); ok && len(l.Text) == 0 && !d.context.Strict { // the default is ignored
			c.Flags |= disk.FlagNoDefault
			d.context.Warn("Warning", errno.New(errno.BlobCantHaveDefault, c.Name))
			return nil, nil
		}
		return nil, errno.New(errno.BlobCantHaveDefault, c.Name)
	}
	value, err := d.context.EvalDefault(def.Default, c)
	if err != nil {
		return nil, errno.New(errno.InvalidDefault, c.Name)
	}
	return value, nil
}

// hasOtherTimestamp reports whether the table has a TIMESTAMP besides the column that is being defined.
func (d *Builder) hasOtherTimestamp() bool {
	for i := range d.Table.Columns {
		if d.Table.Columns[i].Type.IsTimestamp() && i != d.replacedColumn-1 {
			return true
		}
	}
	return false
}

// promoteFirstTimestamp makes the table's first TIMESTAMP automatic, if the statement has defined it with neither
// DEFAULT nor ON UPDATE.
func (d *Builder) promoteFirstTimestamp() {
	columns := d.Table.Columns
	first := slices.IndexFunc(columns, func(c disk.Column) bool { return c.Type.IsTimestamp() })
	if first >= 0 && slices.Contains(d.plainTimestamps, columns[first].Name) {
		columns[first].Check = disk.CheckTimestampAlways
	}
}

// setType sets a column's type, its length and its collation.
func (d *Builder) setType(c *disk.Column, t *ast.DataType) error {
	if at := slices.Index(geometries, t.Name); at >= 0 {
		c.Type, c.Geometry, c.Length = disk.TypeGeometry, uint8(at), blobFieldLength
		c.Flags |= disk.FlagGeometry
		return nil
	}
	k, ok := typesByName[t.Name]
	if !ok {
		return errno.New(errno.NotSupportedYet, t.Name)
	}
	c.Type, c.Length = k.columnType, t.Length
	if t.Length < 0 || t.Length == 0 && !d.IsLikeRC1() && (c.Type.IsInteger() || c.Type == disk.TypeFloat && t.Decimals < 0) {
		c.Length = k.width
		if t.Unsigned || t.Zerofill {
			c.Length = k.unsignedWidth
		}
	}
	switch {
	case c.Type == disk.TypeJSON:
		return nil
	case c.Type.IsString() || c.Type == disk.TypeEnum || c.Type == disk.TypeSet:
		return d.setStringType(c, t)
	case c.Type == disk.TypeBit:
		c.Flags |= disk.FlagNumber
		if c.Length > bitMax {
			return errno.New(errno.TooBigDisplaywidth, c.Name, bitMax)
		}
		c.Length = max(c.Length, 1)
		return nil
	case c.Type == disk.TypeYear:
		c.Flags |= disk.FlagNumber | disk.FlagZerofill
		if c.Length != 4 && d.context.Personality.ValidatesDefinitionsStrictly() {
			return errno.New(errno.InvalidYearLength)
		}
		if c.Length != 2 {
			c.Length = 4
		}
		return nil
	case strings.HasPrefix(t.Name, "date") || strings.HasPrefix(t.Name, "time"):
		if t.Length > disk.FractionMax {
			return errno.New(errno.TooBigPrecision, t.Length, c.Name, disk.FractionMax)
		}
		if c.Length = k.width; t.Length > 0 {
			c.SetFraction(t.Length)
		}
		return nil
	}
	return setNumericType(c, t)
}

func setNumericType(c *disk.Column, t *ast.DataType) error {
	c.Flags |= disk.FlagNumber
	if !t.Unsigned && !t.Zerofill {
		c.Flags |= disk.FlagSigned
	}
	if t.Zerofill {
		c.Flags |= disk.FlagZerofill
	}
	decimals := max(t.Decimals, 0)
	switch c.Type {
	case disk.TypeFloat, disk.TypeDouble:
		if t.Decimals < 0 {
			decimals = notFixed
			if c.Type == disk.TypeFloat && t.Length > 0 { // FLOAT(bits)
				if t.Length > doubleBitsMax {
					return errno.New(errno.WrongFieldSpec, c.Name)
				}
				if c.Length = typesByName["float"].width; t.Length > floatBitsMax {
					c.Type, c.Length = disk.TypeDouble, typesByName["double"].width
				}
			}
		} else if decimals > decimalsMax {
			return errno.New(errno.TooBigScale, decimals, c.Name, decimalsMax)
		} else if decimals > t.Length {
			return errno.New(errno.MBiggerThanD, c.Name)
		}
	case disk.TypeDecimal:
		if c.Length == 0 && decimals == 0 {
			c.Length = typesByName["decimal"].width
		}
		switch {
		case c.Length > decimalMax:
			return errno.New(errno.TooBigPrecision, c.Length, c.Name, decimalMax)
		case decimals > decimalsMax:
			return errno.New(errno.TooBigScale, decimals, c.Name, decimalsMax)
		case decimals > c.Length:
			return errno.New(errno.MBiggerThanD, c.Name)
		}
		if decimals > 0 {
			c.Length++
		}
		if c.Flags&disk.FlagSigned != 0 {
			c.Length++
		}
	}
	if c.Length > values.DisplayWidthMax {
		return errno.New(errno.TooBigDisplaywidth, c.Name, values.DisplayWidthMax)
	}
	c.Flags |= disk.Flags(decimals << decimalsShift)
	return nil
}

// setStringType sets a string column's collation and its length in bytes.
func (d *Builder) setStringType(c *disk.Column, t *ast.DataType) error {
	isBinary := strings.HasSuffix(t.Name, "binary") || strings.HasSuffix(t.Name, "blob")
	if !isBinary {
		charset := t.Charset
		if t.National {
			charset = "utf8"
		}
		id, err := ResolveCollation(d.context.Personality, charset, t.Collation, d.Table.Collation)
		if err != nil {
			return err
		}
		info, _ := collation.Lookup(id)
		if t.Binary && id != collation.Binary {
			id = collation.ByName(info.Charset + "_bin")
		}
		c.Collation = id
		c.ExplicitCollation = (charset != "" || t.Collation != "") && d.context.Personality.ShowsDictionaryDefinitions()
	}
	info, _ := collation.Lookup(c.Collation)
	switch {
	case c.Type == disk.TypeEnum || c.Type == disk.TypeSet:
		return d.setEnumValues(c, t)
	case c.Type.IsBlob():
		if t.Length > 0 { // the smallest type that has room
			c.Type = smallestBlobType(t.Length * info.CharMax)
		}
		c.Length = blobFieldLength
		c.Flags |= disk.FlagBlob
		return nil
	case c.Type == disk.TypeString && c.Length > charMax:
		return errno.New(errno.TooBigFieldlength, c.Name, charMax)
	}
	return d.setByteLength(c, c.Length*info.CharMax, info.CharMax)
}

// setByteLength sets a string column's length. A column too long for VARCHAR becomes TEXT or BLOB.
func (d *Builder) setByteLength(c *disk.Column, bytes, charMax int) error {
	c.Length = bytes
	if c.Length <= varcharMax {
		return nil
	}
	if d.context.Strict {
		return errno.New(errno.TooBigFieldlength, c.Name, varcharMax/charMax)
	}
	from, to := "VARCHAR", "TEXT"
	if c.Collation == collation.Binary {
		from, to = "VARBINARY", "BLOB"
	}
	c.Type = smallestBlobType(c.Length)
	d.context.Warn("Note", errno.New(errno.AutoConvert, c.Name, from, to))
	c.Length = blobFieldLength
	c.Flags |= disk.FlagBlob
	return nil
}

// smallestBlobType returns the smallest BLOB or TEXT type that holds the given number of bytes.
func smallestBlobType(bytes int) disk.Type {
	switch {
	case bytes < 1<<8:
		return disk.TypeTinyBlob
	case bytes < 1<<16:
		return disk.TypeBlob
	case bytes < 1<<24:
		return disk.TypeMediumBlob
	}
	return disk.TypeLongBlob
}

// repeatedLater reports for each value whether an equal one follows it.
func repeatedLater(values [][]byte, compare collation.Compare) []bool {
	order, repeated := make([]int, len(values)), make([]bool, len(values))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(compare(values[a], values[b]), a-b) })
	for i := 1; i < len(order); i++ {
		repeated[order[i-1]] = compare(values[order[i-1]], values[order[i]]) == 0
	}
	return repeated
}

// setEnumValues sets the members of an ENUM or SET, without trailing spaces.
func (d *Builder) setEnumValues(c *disk.Column, t *ast.DataType) error {
	if len(t.Values) > math.MaxUint16 { // a row stores the member's index in two bytes
		return errno.New(errno.TooBigSet, c.Name)
	}
	info, _ := collation.Lookup(c.Collation)
	for _, v := range t.Values {
		text := v.Text
		if v.Kind == ast.LiteralString || info.CharMin == 1 {
			text = bytes.TrimRight(text, " ")
		}
		if c.Type == disk.TypeSet && bytes.IndexByte(text, ',') >= 0 {
			return errno.New(errno.IllegalValueForType, "set", text)
		}
		if v.Kind == ast.LiteralString && d.context.ConvertString != nil {
			text = d.context.ConvertString(text, c.Collation)
		}
		c.Values = append(c.Values, text)
	}
	longest, total, twice := 0, 0, 0
	repeated := repeatedLater(c.Values, collation.Comparer(c.Collation))
	for i, v := range c.Values {
		if repeated[i] {
			e := errno.New(errno.DuplicatedValueInType, c.Name, v, strings.ToUpper(t.Name))
			if d.context.Strict {
				return e
			}
			d.context.Warn("Note", e)
			twice++
		}
		length := values.CharLength(v, c.Collation)
		longest, total = max(longest, length), total+length+1
	}
	c.Length = longest * info.CharMax
	c.Flags |= disk.FlagEnum
	if c.Type == disk.TypeSet {
		if len(c.Values)-twice > setMax {
			return errno.New(errno.TooBigSet, c.Name)
		}
		c.Length = max(total-1, 0) * info.CharMax
		c.Flags = c.Flags&^disk.FlagEnum | disk.FlagSet
	}
	return nil
}

// CopyColumn adds a column of another table, with its default but without AUTO_INCREMENT.
func (d *Builder) CopyColumn(t *disk.Table, column int, name string) {
	c := t.Columns[column]
	if c.Name, c.Hidden = name, false; c.IsGenerated() {
		if c.Generation, c.Expression = disk.NotGenerated, ""; !c.Nullable() {
			c.Flags |= disk.FlagNoDefault
		}
	}
	if c.Check == disk.CheckAutoIncrement {
		c.Check = disk.CheckNone
	}
	d.Table.Columns = append(d.Table.Columns, c)
	d.defaults, d.implicitlyNullable, d.Origin = append(d.defaults, inheritedDefault(t, &c)), append(d.implicitlyNullable, false), append(d.Origin, -1)
}

// FormatType formats a data type with its character set, as a column of that type would show it.
func FormatType(t *ast.DataType, given *Defaults) string {
	d := NewBuilder("", "", given)
	if err := d.AddColumn(&ast.ColumnDefinition{Name: "returns", Type: *t, Null: true}, 0); err != nil {
		return t.Name
	}
	c := &d.Table.Columns[0]
	text := string(frm.AppendType(nil, c))
	if given.Personality.ShowsDictionaryDefinitions() {
		text = string(frm.AppendPlainType(nil, c))
	}
	if c.IsText() || c.Type == disk.TypeEnum || c.Type == disk.TypeSet { // these two have no binary type of their own
		info, _ := collation.Lookup(c.Collation)
		text += " CHARSET " + info.Charset
		if c.Collation != collation.DefaultFor(given.Personality, info.Charset) {
			text += " COLLATE " + info.Name
		}
	}
	return text
}
