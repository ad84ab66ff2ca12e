package ddl

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/personality"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/computed"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// Defaults supplies the settings that a statement does not specify.
type Defaults struct {
	Personality personality.Personality
	Schema      string // the current database
	Engine      string
	Collation   uint16
	Strict      bool
	// NoEngineSubstitution makes an unknown engine an error, instead of using the default engine.
	NoEngineSubstitution bool
	ExplicitTimestamps   bool           // a TIMESTAMP is nullable and has no default, like other columns
	WordRules            disk.WordRules // for new FULLTEXT indexes of InnoDB
	LargePrefix          bool           // innodb_large_prefix
	RequiresPrimaryKey   bool           // sql_require_primary_key
	Replicated           bool           // another server has already executed the statement
	// LikeRC1 selects the rules of release 1.0.0-rc1, for a statement that must have the same result as in that release.
	LikeRC1 bool
	// Session has the settings with which expressions were written. It may be nil if there are none.
	Session *eval.Session
	// EvalDefault evaluates a column's default and returns it in the disk.FormRow format. nil means NULL.
	EvalDefault func(e ast.Expr, c *disk.Column) ([]byte, error)
	// ConvertString converts a string literal from the statement to a collation's character set. It is nil if no
	// conversion is needed.
	ConvertString func(text []byte, collation uint16) []byte
	Warn          func(level string, e *errno.Error) // level is Note or Warning
}

// A Builder holds a table definition while it is created or altered.
type Builder struct {
	Table   disk.Table
	Details disk.Details
	Origin  []int // for each column, its position in the old table, or -1 if it is new

	NewCheckNames []string // the names that the statement has chosen for CHECK constraints

	defaults                 [][]byte
	implicitlyNullable       []bool // columns not declared NOT NULL
	replacedColumn           int    // position plus 1 of the column being replaced, or 0
	newForeignKeys           int    // number of new foreign keys, which come first
	droppedUnknownForeignKey bool   // DROP FOREIGN KEY named a key that does not exist
	longKeyParts             bool   // see chooseKeyLimit
	hadLaterFeatures         bool   // MySQL 5.5 cannot open the table that the definition started from
	warnsOfLaterFeatures     bool   // ALTER TABLE is changing a table that MySQL 5.5 can open
	context                  *Defaults

	redefined       []string // the columns that ALTER TABLE drops or defines again
	plainTimestamps []string // see promoteFirstTimestamp

	droppedForeignKeys []string
	declared           map[string]ast.Expr // see declare
	trees              computed.Trees
}

// IsLikeRC1 returns Defaults.LikeRC1.
func (d *Builder) IsLikeRC1() bool { return d.context.LikeRC1 }

// engineNames maps the engine names that statements accept to their canonical spelling.
var engineNames = map[string]string{
	"INNODB": "InnoDB", "INNOBASE": "InnoDB", "MYISAM": "MyISAM", "MEMORY": "MEMORY", "HEAP": "MEMORY",
	"MERGE": "MRG_MYISAM", "MRG_MYISAM": "MRG_MYISAM", "CSV": "CSV", "ARCHIVE": "ARCHIVE",
}

// CanonicalEngineName returns MySQL's spelling of an engine's name, or "" if tables cannot use the engine.
func CanonicalEngineName(name string) string { return engineNames[strings.ToUpper(name)] }

// mysqlVersionID is recorded in .frm files, whose format is that of 5.5 under every personality.
var mysqlVersionID = uint32(personality.MySQL55.VersionID())

// NewBuilder starts the definition of a new table.
func NewBuilder(schema, name string, given *Defaults) *Builder {
	d := &Builder{context: given}
	d.Table = disk.Table{Schema: schema, Name: name, Engine: given.Engine, Collation: given.Collation, Version: mysqlVersionID}
	return d
}

// BuilderFrom starts from the definition of an existing table.
func BuilderFrom(t *disk.Table, details *disk.Details, given *Defaults) *Builder {
	d := &Builder{Table: *t, context: given, hadLaterFeatures: len(frm.LaterFeatures(t)) > 0}
	if details != nil {
		d.Details = *details
	}
	d.Table.Columns, d.Table.Indexes, d.Table.Checks = slices.Clone(t.Columns), slices.Clone(t.Indexes), slices.Clone(t.Checks)
	for i := range d.Table.Indexes {
		d.Table.Indexes[i].Parts = declaredKeyParts(t, t.Indexes[i].Parts)
	}
	for i := range t.Columns {
		d.Origin, d.defaults, d.implicitlyNullable = append(d.Origin, i), append(d.defaults, inheritedDefault(t, &t.Columns[i])), append(d.implicitlyNullable, t.Columns[i].Nullable())
	}
	return d
}

// declaredKeyParts returns key parts as CREATE TABLE declares them: with a prefix length in characters, or 0.
func declaredKeyParts(t *disk.Table, parts []disk.KeyPart) []disk.KeyPart {
	parts = slices.Clone(parts)
	for i := range parts {
		if !parts[i].Prefix {
			parts[i].Length = 0
			continue
		}
		info, _ := collation.Lookup(t.Columns[parts[i].Column].Collation)
		parts[i].Length /= max(info.CharMax, 1)
	}
	return parts
}

// Create applies a CREATE TABLE statement, except for its query.
func (d *Builder) Create(c *ast.CreateTable) error {
	if err := d.CreateColumns(c); err != nil {
		return err
	}
	return d.CreateKeys(c)
}

// CreateColumns applies the table options and the column definitions.
func (d *Builder) CreateColumns(c *ast.CreateTable) error {
	if err := d.ApplyOptions(&c.Options); err != nil {
		return err
	}
	for i := range c.Columns {
		if err := d.AddColumn(&c.Columns[i], len(d.Table.Columns)); err != nil {
			return err
		}
	}
	return nil
}

// CreateKeys applies the keys and constraints, which may name columns that a query has added.
func (d *Builder) CreateKeys(c *ast.CreateTable) error {
	column, key, foreign := 0, 0, 0
	for column < len(c.Columns) || key < len(c.Keys) || foreign < len(c.Foreign) {
		var err error
		switch isLast := key == len(c.Keys) && foreign == len(c.Foreign); {
		case column < len(c.Columns) && (isLast || c.Columns[column].KeysBefore <= key+foreign || !d.context.Personality.CreatesKeysInWrittenOrder()):
			for _, k := range inlineKeys(&c.Columns[column]) {
				err = cmp.Or(err, d.AddKey(&k))
			}
			column++
		case foreign < len(c.Foreign) && (key == len(c.Keys) || c.Foreign[foreign].KeysBefore <= key):
			err = d.AddForeignKey(&c.Foreign[foreign])
			foreign++
		default:
			k := c.Keys[key]
			err = d.AddKey(&k)
			key++
		}
		if err != nil {
			return err
		}
	}
	return d.addChecks(new(int), c.Checks...)
}

// inlineKeys returns the keys declared in a column's definition.
func inlineKeys(c *ast.ColumnDefinition) (keys []ast.Key) {
	parts := []ast.KeyPart{{Column: c.Name}}
	if c.Primary {
		keys = append(keys, ast.Key{Primary: true, Parts: parts})
	}
	if c.Unique {
		keys = append(keys, ast.Key{Unique: true, Parts: parts})
	}
	return keys
}

var rowFormats = map[string]disk.RowFormat{
	"DEFAULT": disk.RowFormatDefault, "FIXED": disk.RowFormatFixed, "DYNAMIC": disk.RowFormatDynamic,
	"COMPRESSED": disk.RowFormatCompressed, "REDUNDANT": disk.RowFormatRedundant, "COMPACT": disk.RowFormatCompact,
}

// ApplyOptions applies the table options.
func (d *Builder) ApplyOptions(o *ast.TableOptions) error {
	t := &d.Table
	switch engine := engineNames[strings.ToUpper(o.Engine)]; {
	case engine != "":
		t.Engine = engine
	case o.Engine != "" && d.context.NoEngineSubstitution:
		return errno.New(errno.UnknownStorageEngine, o.Engine)
	case o.Engine != "": // a new table gets the default engine, and an existing one keeps its own
		d.context.Warn("Warning", errno.New(errno.UnknownStorageEngine, o.Engine))
		d.context.Warn("Warning", errno.New(errno.WarnUsingOtherHandler, t.Engine, t.Name))
	}
	if o.Charset != "" || o.Collation != "" || o.Given["charset"] || o.Given["collate"] { // DEFAULT means the database's collation
		id, err := ResolveCollation(d.context.Personality, o.Charset, o.Collation, d.context.Collation)
		if err != nil {
			return err
		}
		t.Collation = id
		if o.Convert {
			if err := d.convertCharset(id); err != nil {
				return err
			}
		}
	}
	if o.Given["comment"] || o.Comment != nil {
		var err error
		if t.Comment, err = d.checkComment(o.Comment, errno.TooLongTableComment, t.Name, tableCommentMax); err != nil {
			return err
		}
	}
	if f, ok := rowFormats[strings.ToUpper(o.RowFormat)]; ok && o.RowFormat != "" {
		t.RowFormat = f
	}
	if o.InsertMethod != "" {
		if d.Details.InsertInto = strings.ToUpper(o.InsertMethod); d.Details.InsertInto == "NO" {
			d.Details.InsertInto = ""
		}
	}
	if o.Union != nil {
		d.SetMergeTables(o.Union)
	}
	if o.AutoIncrement > 0 || o.Given["auto_increment"] && t.Kind() == disk.MyISAM && !d.IsLikeRC1() { // the other engines ignore 0
		d.Details.AutoIncrement = o.AutoIncrement
	}
	if o.Given["pack_keys"] { // without a number, it is DEFAULT
		d.setNumericOption("pack_keys", packDefault)
	}
	for name, n := range o.Number {
		d.setNumericOption(name, n)
	}
	d.setStorageOptions(o)
	if connection := o.Text["connection"]; connection != "" {
		if len(connection) > connectionBytesMax {
			return errno.New(errno.WrongStringLength, connection, "CONNECTION", connectionBytesMax)
		}
		t.Connection = []byte(connection)
	}
	return d.CheckPlacement(o)
}

// SetMergeTables records the file names of a MERGE table's underlying tables.
func (d *Builder) SetMergeTables(tables []*ast.TableName) {
	d.Details.Union = nil
	for _, t := range tables {
		file := collation.FileName(t.Name)
		if schema := cmp.Or(t.Schema, d.context.Schema, d.Table.Schema); schema != d.Table.Schema {
			file = "./" + collation.FileName(schema) + "/" + file
		}
		d.Details.Union = append(d.Details.Union, file)
	}
}

// packDefault is PACK_KEYS=DEFAULT.
const packDefault = 2

func (d *Builder) setNumericOption(name string, n uint64) {
	t := &d.Table
	set := func(o disk.Options, on bool) {
		t.Options &^= o
		if on {
			t.Options |= o
		}
	}
	switch name {
	case "avg_row_length":
		t.AvgRowLength = uint32(min(n, 1<<32-1))
	case "max_rows":
		t.MaxRows = uint32(min(n, 1<<32-1))
	case "min_rows":
		t.MinRows = uint32(min(n, 1<<32-1))
	case "key_block_size":
		t.KeyBlockSize = uint16(min(n, 1<<16-1))
	case "checksum", "table_checksum":
		set(disk.OptionChecksum, n != 0)
	case "delay_key_write":
		set(disk.OptionDelayKeyWrite, n != 0)
	case "pack_keys":
		set(disk.OptionPackKeys, n == 1)
		set(disk.OptionNoPackKeys, n == 0)
	}
}

// nextBlobType maps a TEXT type to the one that holds its contents in a wider character set.
var nextBlobType = map[disk.Type]disk.Type{
	disk.TypeTinyBlob: disk.TypeBlob, disk.TypeBlob: disk.TypeMediumBlob, disk.TypeMediumBlob: disk.TypeLongBlob, disk.TypeLongBlob: disk.TypeLongBlob,
}

// convertCharset implements CONVERT TO CHARACTER SET. It changes the collation of all string columns and widens them
// as needed.
func (d *Builder) convertCharset(id uint16) error {
	info, _ := collation.Lookup(id)
	for i := range d.Table.Columns {
		c := &d.Table.Columns[i]
		if !c.IsText() {
			continue
		}
		old, _ := collation.Lookup(c.Collation)
		if value := d.defaults[i]; value != nil && c.Type.IsString() {
			d.defaults[i], _ = values.ConvertCharset([]byte{}, value, old.ID, id) // nil is NULL
		}
		redefined := slices.ContainsFunc(d.redefined, func(name string) bool { return strings.EqualFold(name, c.Name) })
		if !c.Type.IsString() && !c.Type.IsBlob() && !redefined {
			if err := convertMembers(c, id); err != nil {
				return err
			}
		}
		c.Collation = id
		switch {
		case c.Type.IsBlob():
			if info.CharMax > old.CharMax {
				c.Type = nextBlobType[c.Type]
			}
		case c.Type.IsString():
			if err := d.setByteLength(c, c.Length/old.CharMax*info.CharMax, info.CharMax); err != nil {
				return err
			}
		}
	}
	return nil
}

// convertMembers converts the members of an ENUM or SET to another character set. It fails if a member would be lost,
// or become equal to another. MySQL instead keeps their bytes, and so loses every non-ASCII value.
func convertMembers(c *disk.Column, id uint16) error {
	wasRepeated := repeatedLater(c.Values, collation.Comparer(c.Collation))
	members, longest, total := make([][]byte, len(c.Values)), 0, 0
	for i, member := range c.Values {
		var exact bool
		if members[i], exact = values.ConvertCharset([]byte{}, member, c.Collation, id); !exact {
			return errno.New(errno.WarnDataTruncated, c.Name, 1)
		}
		longest, total = max(longest, len(members[i])), total+len(members[i])+1
	}
	name, length := "ENUM", longest
	if c.Type == disk.TypeSet {
		name, length = "SET", max(total-1, 0)
	}
	for i, repeated := range repeatedLater(members, collation.Comparer(id)) {
		if repeated && !wasRepeated[i] {
			return errno.New(errno.DuplicatedValueInType, c.Name, members[i], name)
		}
	}
	c.Values, c.Length = members, length
	return nil
}

// ResolveCollation returns the collation that a character set name and a collation name select.
func ResolveCollation(p personality.Personality, charset, name string, otherwise uint16) (uint16, error) {
	id := otherwise
	if strings.EqualFold(charset, "default") {
		charset = ""
	}
	if charset != "" {
		if id = collation.DefaultFor(p, charset); id == 0 {
			return 0, errno.New(errno.UnknownCharacterSet, charset)
		}
	}
	if name == "" || strings.EqualFold(name, "default") {
		return id, nil
	}
	named := collation.Resolve(p, name)
	if named == 0 {
		return 0, errno.New(errno.UnknownCollation, name)
	}
	a, _ := collation.Lookup(id)
	b, _ := collation.Lookup(named)
	if charset != "" && a.Charset != b.Charset {
		return 0, errno.New(errno.CollationCharsetMismatch, name, charset)
	}
	return named, nil
}

// Finish validates the definition and computes its row layout.
func (d *Builder) Finish() error {
	t := &d.Table
	if len(t.Columns) == 0 {
		return errno.New(errno.TableMustHaveColumns)
	}
	if !slices.ContainsFunc(t.Columns, func(c disk.Column) bool { return !c.Hidden }) {
		return errno.New(errno.NoVisibleColumn)
	}
	if err := d.finishExpressions(); err != nil {
		return err
	}
	d.promoteFirstTimestamp()
	t.Options &^= disk.OptionPackRecord
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Type.IsBlob() || c.Type == disk.TypeVarChar && t.RowFormat != disk.RowFormatFixed {
			t.Options |= disk.OptionPackRecord
		}
		if c.Type == disk.TypeBit {
			c.Flags &^= disk.FlagBitAsChar
			if t.Kind() == disk.InnoDB || isCSV(t) {
				c.Flags |= disk.FlagBitAsChar
			}
		}
	}
	if t.RowFormat == disk.RowFormatDynamic {
		t.Options |= disk.OptionPackRecord
	}
	if err := d.checkReservedNames(); err != nil {
		return err
	}
	if err := d.checkCSV(); err != nil {
		return err
	}
	d.chooseKeyLimit()
	if err := d.finishKeys(); err != nil {
		return err
	}
	if err := cmp.Or(d.checkKeyAttributes(), d.checkAutoIncrement()); err != nil {
		return err
	}
	if d.context.RequiresPrimaryKey && t.Index(primaryKeyName) < 0 {
		return errno.New(errno.TableWithoutPrimaryKey)
	}
	if err := frm.Layout(t, d.defaults); err != nil || !d.warnsOfLaterFeatures {
		return err
	}
	if warning := LaterFeatureWarning(t); warning != nil {
		d.context.Warn("Warning", warning)
	}
	return nil
}

// checkReservedNames rejects the names of InnoDB's internal columns and index.
func (d *Builder) checkReservedNames() error {
	if d.Table.Kind() != disk.InnoDB {
		return nil
	}
	for i := range d.Table.Columns {
		switch name := d.Table.Columns[i].Name; strings.ToUpper(name) {
		case "DB_ROW_ID", "DB_TRX_ID", "DB_ROLL_PTR":
			return errno.New(errno.WrongColumnName, name)
		}
	}
	for i := range d.Table.Indexes {
		if name := d.Table.Indexes[i].Name; strings.EqualFold(name, "GEN_CLUST_INDEX") {
			return errno.New(errno.WrongNameForIndex, "GEN_CLUST_INDEX")
		}
	}
	return nil
}

// checkAutoIncrement allows at most one AUTO_INCREMENT column, and requires a key on it.
func (d *Builder) checkAutoIncrement() error {
	found := -1
	for i := range d.Table.Columns {
		if d.Table.Columns[i].Check != disk.CheckAutoIncrement {
			continue
		}
		if found >= 0 {
			return errno.New(errno.WrongAutoKey)
		}
		found = i
	}
	if found < 0 {
		return nil
	}
	for i := range d.Table.Indexes {
		for n, p := range d.Table.Indexes[i].Parts {
			if p.Column == found && (n == 0 || d.Table.Kind() != disk.InnoDB && d.Table.Kind() != disk.Memory) {
				return nil
			}
		}
	}
	return errno.New(errno.WrongAutoKey)
}

// CheckUniqueNames rejects duplicate column names.
func CheckUniqueNames(names []string) error {
	for i, name := range names {
		for _, other := range names[:i] {
			if strings.EqualFold(name, other) {
				return errno.New(errno.DupFieldname, name)
			}
		}
	}
	return nil
}

// connectionBytesMax is the longest CONNECTION string whose length a .frm file can store.
const connectionBytesMax = 1<<16 - 1
