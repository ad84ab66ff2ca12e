package frm

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/personality"
)

// AppendCreate appends a table's SHOW CREATE TABLE text, as in MySQL 5.5, in UTF-8. `more` holds the engine's details
// that no .frm file stores, and may be nil. TIMESTAMP defaults are in UTC; see InZone.
func AppendCreate(dst []byte, t *disk.Table, more *disk.Details) []byte {
	return Format{}.AppendCreate(dst, t, more)
}

// A Format says how definitions are printed.
type Format struct {
	personality.Personality
	// Exact prints defaults, members and partition values so that a server reads back the stored values, even where SHOW
	// CREATE TABLE rounds or replaces them.
	Exact bool
}

// AppendCreate is like the function AppendCreate, in this format.
func (f Format) AppendCreate(dst []byte, t *disk.Table, more *disk.Details) []byte {
	dst = append(Identifier(append(dst, "CREATE TABLE "...), t.Name), " (\n"...)
	timestamp := timestampColumn(t)
	for i := range t.Columns {
		if t.Columns[i].Functional {
			continue
		}
		if i > 0 {
			dst = append(dst, ",\n"...)
		}
		dst = f.appendColumn(append(dst, "  "...), t, i, i == timestamp || t.Columns[i].DefaultsToNow() || t.Columns[i].UpdatesToNow())
	}
	for i := range t.Indexes {
		block := int(t.Indexes[i].KeyBlockSize)
		if more != nil && i < len(more.KeyBlocks) {
			block = more.KeyBlocks[i]
		}
		dst = f.appendIndex(append(dst, ",\n  "...), t, &t.Indexes[i], block)
	}
	dst = f.appendConstraints(dst, t, more)
	dst = f.appendOptions(append(dst, "\n)"...), t, more)
	if len(t.Partitions) > 0 && !t.AutoPartitioned {
		dst = f.appendPartitions(dst, t)
	}
	return dst
}

// Identifier appends a name between backticks.
func Identifier(dst []byte, name string) []byte {
	dst = append(dst, '`')
	dst = append(dst, strings.ReplaceAll(name, "`", "``")...)
	return append(dst, '`')
}

// QuoteIdentifier returns a name between backticks.
func QuoteIdentifier(name string) string { return string(Identifier(nil, name)) }

// appendText appends text between quotes, as the server shows it (append_unescaped).
func appendText(dst, text []byte) []byte {
	dst = append(dst, '\'')
	for _, b := range text {
		switch b {
		case 0:
			dst = append(dst, '\\', '0')
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case '\\':
			dst = append(dst, '\\', '\\')
		case '\'':
			dst = append(dst, '\'', '\'')
		default:
			dst = append(dst, b)
		}
	}
	return append(dst, '\'')
}

// timestampColumn returns the automatically set TIMESTAMP column, or -1.
func timestampColumn(t *disk.Table) int {
	for i := range t.Columns {
		if c := &t.Columns[i]; c.Type == disk.TypeTimestamp && c.Check != disk.CheckNone {
			return i
		}
	}
	return -1
}

func (f Format) appendColumn(dst []byte, t *disk.Table, i int, timestamp bool) []byte {
	c := &t.Columns[i]
	switch dst = append(Identifier(dst, c.Name), ' '); {
	case c.Type == disk.TypeEnum || c.Type == disk.TypeSet:
		dst = f.appendMembers(dst, c)
	case f.ShowsDictionaryDefinitions():
		dst = AppendPlainType(dst, c)
	default:
		dst = AppendType(dst, c)
	}
	if c.IsText() || c.Type == disk.TypeEnum || c.Type == disk.TypeSet {
		dst = f.appendCollation(dst, t, c)
	}
	dst = appendGeneration(dst, c)
	switch {
	case !c.Nullable():
		dst = append(dst, " NOT NULL"...)
	case c.Type.IsTimestamp():
		dst = append(dst, " NULL"...)
	}
	if c.HasSRID {
		dst = f.appendVersioned(dst, 80003, fmt.Sprint("SRID ", c.SRID))
	}
	dst = f.appendDefault(dst, t, c, timestamp)
	if timestamp && c.Check != disk.CheckTimestampInsert {
		dst = AppendNow(append(dst, " ON UPDATE "...), c)
	}
	if c.Check == disk.CheckAutoIncrement {
		dst = append(dst, " AUTO_INCREMENT"...)
	}
	if c.Hidden {
		dst = f.appendVersioned(dst, 80023, "INVISIBLE")
	}
	if len(c.Comment) > 0 {
		dst = appendText(append(dst, " COMMENT "...), c.Comment)
	}
	return dst
}

// AppendNow appends CURRENT_TIMESTAMP with the precision of a column.
func AppendNow(dst []byte, c *disk.Column) []byte {
	return appendFraction(append(dst, "CURRENT_TIMESTAMP"...), c)
}

func appendFraction(dst []byte, c *disk.Column) []byte {
	if c.Fraction() == 0 {
		return dst
	}
	return appendSizes(dst, c.Fraction())
}

// InZone returns the table with the defaults of its TIMESTAMP columns converted to a time zone.
func InZone(t *disk.Table, zone *time.Location) *disk.Table {
	shown := *t
	shown.Defaults = slices.Clone(t.Defaults)
	for i := range t.Columns {
		c := &t.Columns[i]
		if value, _ := c.Default(t, make([]byte, 0, 8)); c.Type.IsTimestamp() && value != nil {
			form := disk.FormRow
			if c.Type.IsFractional() {
				form = disk.FormIndex
			}
			if at := int64(form.Uint(value[:4])); at != 0 {
				_, offset := time.Unix(at, 0).In(zone).Zone()
				c.ToRow(shown.Defaults, append(form.AppendInt(nil, at+int64(offset), 4, false), value[4:]...))
			}
		}
	}
	return &shown
}

func (f Format) appendDefault(dst []byte, t *disk.Table, c *disk.Column, timestamp bool) []byte {
	if c.Generation == disk.GeneratedDefault {
		return fmt.Appendf(dst, " DEFAULT (%s)", c.Expression)
	}
	if c.Type.IsBlob() && c.Type != disk.TypeGeometry && c.Type != disk.TypeJSON || c.Check == disk.CheckAutoIncrement {
		return dst
	}
	if c.Flags&disk.FlagNoDefault != 0 || c.IsGenerated() {
		return dst
	}
	if timestamp && c.Check != disk.CheckTimestampUpdate {
		return AppendNow(append(dst, " DEFAULT "...), c)
	}
	value, _ := c.Default(t, make([]byte, 0, 8))
	switch {
	case value == nil && c.Nullable():
		return append(dst, " DEFAULT NULL"...)
	case value == nil:
		return dst
	case c.Type == disk.TypeBit:
		dst = append(dst, " DEFAULT b'"...)
		return append(strconv.AppendUint(dst, disk.FormIndex.Uint(value), 2), '\'')
	}
	text := c.AppendText(nil, value, disk.FormRow)
	if f.Exact && c.Type == disk.TypeFloat {
		stored := math.Float32frombits(uint32(disk.FormRow.Uint(value)))
		if shown, _ := strconv.ParseFloat(string(text), 64); float32(shown) != stored {
			text = strconv.AppendFloat(nil, float64(stored), 'g', -1, 64)
		}
	}
	if f.Exact && c.Type == disk.TypeYear && c.Length == 2 {
		if stored := disk.FormRow.Uint(value); stored == 0 {
			text = []byte("0000")
		} else if year := 1900 + stored; year < 1970 || year > 2069 { // two digits stand for the years in between
			text = strconv.AppendUint(nil, year, 10)
		}
	}
	if (c.Type.IsString() || len(c.Values) > 0) && f.needsHex(collation.CharsetOf(c.Collation), text) {
		return fmt.Appendf(dst, " DEFAULT 0x%X", text)
	}
	if c.IsText() {
		text = collation.CharsetOf(c.Collation).AppendUTF8(nil, text)
	}
	if f.ShowsDictionaryDefinitions() && !utf8.Valid(text) {
		return fmt.Appendf(dst, " DEFAULT 0x%X", text)
	}
	return appendText(append(dst, " DEFAULT "...), text)
}

var typeNames = map[disk.Type]string{
	disk.TypeTiny: "tinyint", disk.TypeShort: "smallint", disk.TypeInt24: "mediumint", disk.TypeLong: "int", disk.TypeLongLong: "bigint",
	disk.TypeFloat: "float", disk.TypeDouble: "double", disk.TypeDecimal: "decimal", disk.TypeOldDecimal: "decimal",
	disk.TypeTimestamp: "timestamp", disk.TypeTimestamp2: "timestamp", disk.TypeDate: "date", disk.TypeOldDate: "date",
	disk.TypeTime: "time", disk.TypeTime2: "time", disk.TypeDateTime: "datetime", disk.TypeDateTime2: "datetime",
	disk.TypeYear: "year", disk.TypeBit: "bit", disk.TypeEnum: "enum", disk.TypeSet: "set", disk.TypeNull: "null",
}

var geometryNames = []string{"geometry", "point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon", "geometrycollection"}

// AppendType appends a column's type as the server shows it.
func AppendType(dst []byte, c *disk.Column) []byte {
	switch {
	case c.Type == disk.TypeGeometry:
		return append(dst, geometryNames[int(c.Geometry)%len(geometryNames)]...)
	case c.Type == disk.TypeJSON:
		return append(dst, "json"...)
	case c.Type.IsBlob():
		return append(dst, longName(c)...)
	case c.Type.IsString():
		return appendStringType(dst, c)
	case c.Type == disk.TypeEnum || c.Type == disk.TypeSet:
		return Format{}.appendMembers(dst, c)
	}
	dst = append(dst, typeNames[c.Type]...)
	switch c.Type {
	case disk.TypeTiny, disk.TypeShort, disk.TypeInt24, disk.TypeLong, disk.TypeLongLong:
		dst = appendSizes(dst, c.Length)
	case disk.TypeYear, disk.TypeBit:
		return appendSizes(dst, c.Length)
	case disk.TypeDecimal, disk.TypeOldDecimal:
		precision, scale := c.Precision()
		dst = appendSizes(dst, precision, scale)
	case disk.TypeFloat, disk.TypeDouble:
		if c.Decimals() < 31 {
			dst = appendSizes(dst, c.Length, c.Decimals())
		}
	default:
		return appendFraction(dst, c)
	}
	if c.Unsigned() {
		dst = append(dst, " unsigned"...)
	}
	if c.Zerofill() {
		dst = append(dst, " zerofill"...)
	}
	return dst
}

// AppendPlainType is like AppendType, but omits the display widths that MySQL 8.4 omits.
func AppendPlainType(dst []byte, c *disk.Column) []byte {
	isBoolean := c.Type == disk.TypeTiny && c.Length == 1 && !c.Unsigned()
	switch {
	case c.Type == disk.TypeYear && c.Length == 2: // from a converted directory; a YEAR would misread its two digits in a dump
		return AppendType(dst, c)
	case c.Type == disk.TypeYear:
		return append(dst, "year"...)
	case c.Type == disk.TypeGeometry && int(c.Geometry) == len(geometryNames)-1:
		return append(dst, "geomcollection"...)
	case !c.Type.IsInteger() || c.Zerofill() || isBoolean:
		return AppendType(dst, c)
	case c.Unsigned():
		return append(append(dst, typeNames[c.Type]...), " unsigned"...)
	}
	return append(dst, typeNames[c.Type]...)
}

func appendSizes(dst []byte, sizes ...int) []byte {
	separator := byte('(')
	for _, n := range sizes {
		dst = strconv.AppendInt(append(dst, separator), int64(n), 10)
		separator = ','
	}
	return append(dst, ')')
}

func appendStringType(dst []byte, c *disk.Column) []byte {
	names := [2]string{"binary", "char"}
	if c.Type != disk.TypeString {
		names = [2]string{"varbinary", "varchar"}
	}
	if !c.IsText() {
		return appendSizes(append(dst, names[0]...), c.Length)
	}
	info, _ := collation.Lookup(c.Collation)
	return appendSizes(append(dst, names[1]...), c.Length/info.CharMax)
}

// longName returns the name of a BLOB or TEXT type, which depends on its size.
func longName(c *disk.Column) string {
	size := ""
	switch cmp.Or(c.Pack, packLength(c)) - pointerBytes { // Pack is set only once the column is in a table
	case 1:
		size = "tiny"
	case 3:
		size = "medium"
	case 4:
		size = "long"
	}
	if c.IsText() {
		return size + "text"
	}
	return size + "blob"
}

// needsHex reports whether a string must be printed in hexadecimal to stay exact.
func (f Format) needsHex(charset *collation.Charset, text []byte) bool {
	return f.Exact && len(text) > 0 && !charset.SurvivesUTF8(text)
}

// appendMembers appends the type of an ENUM or SET.
func (f Format) appendMembers(dst []byte, c *disk.Column) []byte {
	dst = append(dst, typeNames[c.Type]...)
	charset := collation.CharsetOf(c.Collation)
	separator := byte('(')
	for _, value := range c.Values {
		if dst = append(dst, separator); f.needsHex(charset, value) {
			dst = fmt.Appendf(dst, "0x%X", value)
		} else {
			dst = appendText(dst, charset.AppendUTF8(nil, value))
		}
		separator = ','
	}
	return append(dst, ')')
}

// The codes of USING in .frm files.
const (
	usingBTree = 1
	usingRTree = 2
	usingHash  = 3
)

func (f Format) appendIndex(dst []byte, t *disk.Table, x *disk.Index, block int) []byte {
	switch {
	case x.Primary():
		dst = append(dst, "PRIMARY KEY"...)
	case x.Unique:
		dst = Identifier(append(dst, "UNIQUE KEY "...), x.Name)
	case x.Flags&disk.IndexFulltext != 0:
		dst = Identifier(append(dst, "FULLTEXT KEY "...), x.Name)
	case x.Flags&disk.IndexSpatial != 0:
		dst = Identifier(append(dst, "SPATIAL KEY "...), x.Name)
	default:
		dst = Identifier(append(dst, "KEY "...), x.Name)
	}
	dst = append(dst, " ("...)
	for i, p := range x.Parts {
		if i > 0 {
			dst = append(dst, ',')
		}
		c := &t.Columns[p.Column]
		if c.Functional {
			dst = fmt.Appendf(dst, "(%s)", c.Expression)
		} else {
			dst = Identifier(dst, c.Name)
		}
		if p.Prefix {
			info, _ := collation.Lookup(c.Collation)
			dst = appendSizes(dst, p.Length/info.CharMax)
		}
		if p.Descending {
			dst = append(dst, " DESC"...)
		}
	}
	dst = append(dst, ')')
	switch {
	case x.Algorithm == usingBTree:
		dst = append(dst, " USING BTREE"...)
	case x.Algorithm == usingHash:
		dst = append(dst, " USING HASH"...)
	case x.Algorithm == usingRTree && x.Flags&disk.IndexSpatial == 0:
		dst = append(dst, " USING RTREE"...)
	}
	if x.Flags&disk.IndexBlock != 0 && block != int(t.KeyBlockSize) && !(f.ShowsDictionaryDefinitions() && t.Transactional()) {
		dst = strconv.AppendInt(append(dst, " KEY_BLOCK_SIZE="...), int64(block), 10)
	}
	if len(x.Comment) > 0 {
		dst = appendText(append(dst, " COMMENT "...), x.Comment)
	}
	if x.Invisible {
		dst = f.appendVersioned(dst, 80000, "INVISIBLE")
	}
	if len(x.Parser) > 0 {
		dst = append(Identifier(append(dst, " /*!50100 WITH PARSER "...), string(x.Parser)), " */ "...)
	}
	return dst
}

func appendNames(dst []byte, names []string) []byte {
	separator := "("
	for _, name := range names {
		dst = Identifier(append(dst, separator...), name)
		separator = ", "
	}
	return append(dst, ')')
}

func appendForeignKey(dst []byte, t *disk.Table, f *disk.ForeignKey) []byte {
	dst = append(Identifier(append(dst, "CONSTRAINT "...), f.Name), " FOREIGN KEY "...)
	dst = append(appendNames(dst, f.Columns), " REFERENCES "...)
	if f.Schema != t.Schema {
		dst = append(Identifier(dst, f.Schema), '.')
	}
	dst = appendNames(append(Identifier(dst, f.Table), ' '), f.References)
	if f.OnDelete != "" {
		dst = append(append(dst, " ON DELETE "...), f.OnDelete...)
	}
	if f.OnUpdate != "" {
		dst = append(append(dst, " ON UPDATE "...), f.OnUpdate...)
	}
	return dst
}

// shownEngines lists the engines that SHOW CREATE TABLE spells differently from the .frm file.
var shownEngines = map[string]string{"MRG_MYISAM": "MRG_MyISAM"}

func (f Format) appendOptions(dst []byte, t *disk.Table, more *disk.Details) []byte {
	engine := t.Engine
	if len(t.Partitions) > 0 {
		engine = disk.EngineName(t.PartitionsEngine)
	}
	if shown := shownEngines[engine]; shown != "" {
		engine = shown
	}
	dst = append(append(dst, " ENGINE="...), engine...)
	number := func(name string, n uint64) {
		if n > 0 {
			dst = strconv.AppendUint(append(dst, name...), n, 10)
		}
	}
	if more != nil && more.AutoIncrement > 1 && (t.Kind() == disk.MyISAM || slices.ContainsFunc(t.Columns, func(c disk.Column) bool { return c.Check == disk.CheckAutoIncrement })) {
		number(" AUTO_INCREMENT=", more.AutoIncrement)
	}
	dst = append(dst, f.CharsetOptions(t.Collation)...)
	number(" MIN_ROWS=", uint64(t.MinRows))
	number(" MAX_ROWS=", uint64(t.MaxRows))
	number(" AVG_ROW_LENGTH=", uint64(t.AvgRowLength))
	for _, o := range []struct {
		option disk.Options
		text   string
	}{{disk.OptionPackKeys, " PACK_KEYS=1"}, {disk.OptionNoPackKeys, " PACK_KEYS=0"}, {disk.OptionChecksum, " CHECKSUM=1"}, {disk.OptionDelayKeyWrite, " DELAY_KEY_WRITE=1"}} {
		if o.option == disk.OptionChecksum {
			dst = append(dst, strings.Join(t.StatisticsOptions.Clauses(), "")...)
		}
		if t.Options&o.option != 0 {
			dst = append(dst, o.text...)
		}
	}
	if format := rowFormat(t); format != "" {
		dst = append(append(dst, " ROW_FORMAT="...), format...)
	}
	number(" KEY_BLOCK_SIZE=", uint64(t.KeyBlockSize))
	if more != nil {
		dst = append(dst, more.Options...)
	}
	if len(t.Comment) > 0 {
		dst = appendText(append(dst, " COMMENT="...), t.Comment)
	}
	if len(t.Connection) > 0 {
		dst = appendText(append(dst, " CONNECTION="...), t.Connection)
	}
	return dst
}

var rowFormats = [...]string{"", "FIXED", "DYNAMIC", "COMPRESSED", "REDUNDANT", "COMPACT"}

func rowFormat(t *disk.Table) string {
	if int(t.RowFormat) < len(rowFormats) {
		return rowFormats[t.RowFormat]
	}
	return ""
}

// columnValue matches a value of PARTITION BY … COLUMNS as a .frm file stores it.
var columnValue = regexp.MustCompile(`_(\w+) 0x([0-9A-F]*)`)

// appendPartitions appends PARTITION BY in a version comment.
func (f Format) appendPartitions(dst []byte, t *disk.Table) []byte {
	version := "50100"
	if bytes.Contains(t.Partitions, []byte(" COLUMNS(")) || bytes.Contains(bytes.ToUpper(t.Partitions), []byte("TO_SECONDS(")) {
		version = "50500"
	}
	return append(f.AppendPartitionText(append(append(dst, "\n/*!"...), version...), t), " */"...)
}

// AppendPartitionText appends PARTITION BY with strings in readable form.
func (f Format) AppendPartitionText(dst []byte, t *disk.Table) []byte {
	text := t.Partitions
	if bytes.Contains(text, []byte(" COLUMNS(")) {
		text = columnValue.ReplaceAllFunc(text, func(found []byte) []byte {
			parts := columnValue.FindSubmatch(found)
			value, err := hex.DecodeString(string(parts[2]))
			charset := collation.CharsetOf(collation.DefaultOf(string(parts[1])))
			if err != nil || f.needsHex(charset, value) {
				return found
			}
			value = charset.AppendUTF8(nil, value)
			if f.ShowsDictionaryDefinitions() && (string(parts[1]) == "binary" || bytes.ContainsFunc(value, func(r rune) bool { return r > math.MaxUint16 })) {
				return found
			}
			return appendText(nil, value)
		})
	}
	return append(dst, text...)
}

// ConstraintText describes a violated foreign key as MySQL does. If `whole` is set, the text includes the referenced
// table's database and omits the referential actions.
func ConstraintText(e *disk.ForeignKeyError, whole bool) string {
	dst := append(Identifier(nil, e.Schema), '.')
	dst = append(Identifier(dst, e.Table), ", "...)
	t, key := disk.Table{Schema: e.Schema, Name: e.Table}, e.Key
	if whole {
		t.Schema, key.OnDelete, key.OnUpdate = "", "", ""
	}
	return string(appendForeignKey(dst, &t, &key))
}
