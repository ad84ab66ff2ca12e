package ddl

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

const (
	primaryKeyName    = "PRIMARY"
	usingHash         = 3 // a value of disk.Index.Algorithm
	keysMax           = 64
	partsMax          = 16
	algorithmOf       = "BTREE"
	packedKeyBytesMin = 8 // string key parts of this length or more are packed
	keyVariable       = 8 // HA_VAR_LENGTH_KEY
)

// keyLengthLimits returns an engine's maximum lengths of a key and of a key part.
func (d *Builder) keyLengthLimits() (key, part int) {
	switch {
	case d.longKeyParts, d.Table.Kind() == disk.Memory:
		return 3072, 3072
	case d.Table.Kind() == disk.InnoDB:
		return 3072, frm.ShortKeyPartBytesMax
	}
	return 1000, 1000
}

// chooseKeyLimit decides whether an InnoDB table may have key parts of more than 767 bytes, which need
// ROW_FORMAT=DYNAMIC or COMPRESSED. A table without a declared format becomes DYNAMIC if MySQL 5.5 would reject it.
// Otherwise long keys are cut to a prefix, as in 5.5.
func (d *Builder) chooseKeyLimit() {
	t := &d.Table
	t.DynamicByDefault = t.Kind() == disk.InnoDB && d.context.Personality.DefaultsToDynamicRows()
	if t.DynamicByDefault {
		d.longKeyParts = t.RowFormat == disk.RowFormatDefault || t.RowFormat == disk.RowFormatDynamic || t.RowFormat == disk.RowFormatCompressed
		return
	}
	if !d.context.LargePrefix || t.Kind() != disk.InnoDB {
		return
	}
	if t.RowFormat == disk.RowFormatDefault && t.KeyBlockSize == 0 && slices.ContainsFunc(t.Indexes, d.needsLongPart) {
		t.RowFormat = disk.RowFormatDynamic
	}
	d.longKeyParts = t.RowFormat == disk.RowFormatDynamic || t.RowFormat == disk.RowFormatCompressed
}

// needsLongPart reports whether an index has a long part that no prefix can replace, because the index is unique or
// serves a foreign key.
func (d *Builder) needsLongPart(x disk.Index) bool {
	return x.Ordered() && slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool {
		c := &d.Table.Columns[p.Column]
		info, _ := collation.Lookup(c.Collation)
		return c.Type.IsString() && cmp.Or(p.Length*info.CharMax, c.Length) > frm.ShortKeyPartBytesMax &&
			(x.Unique || slices.ContainsFunc(d.Details.ForeignKeys, func(f disk.ForeignKey) bool {
				return slices.ContainsFunc(f.Columns, func(name string) bool { return strings.EqualFold(name, c.Name) })
			}))
	})
}

// AddKey adds an index.
func (d *Builder) AddKey(k *ast.Key) error { return d.addKey(k, 0) }

// addKey adds an index with flags. An index generated for a foreign key is dropped when another index can serve that
// key.
func (d *Builder) addKey(k *ast.Key, flags uint16) error {
	x := disk.Index{Name: k.Name, Unique: k.Primary || k.Unique, KeyBlockSize: uint16(min(uint(k.BlockSize), 1<<16-1)), Flags: flags, Invisible: k.Invisible}
	switch {
	case k.Primary:
		if d.Table.Index(primaryKeyName) >= 0 {
			return errno.New(errno.MultiplePriKey)
		}
		x.Name = primaryKeyName
	case strings.EqualFold(k.Name, primaryKeyName):
		return errno.New(errno.WrongNameForIndex, k.Name)
	}
	switch strings.ToUpper(k.Algorithm) {
	case "BTREE":
		x.Algorithm = 1
	case "HASH":
		x.Algorithm = usingHash
	}
	if k.Fulltext {
		if err := checkParser(k.Parser); err != nil {
			return err
		}
		x.Flags |= disk.IndexFulltext
		x.Parser = []byte(k.Parser)
	}
	if k.Spatial {
		x.Flags |= disk.IndexSpatial
	}
	if k.BlockSize > 0 {
		x.Flags |= disk.IndexBlock
	}
	if len(k.Parts) > partsMax {
		return errno.New(errno.TooManyKeyParts, partsMax)
	}
	for _, p := range k.Parts {
		if err := d.addPart(&x, &p); err != nil {
			return err
		}
		x.Parts[len(x.Parts)-1].Descending = p.Descending && d.context.Personality.KeepsDescendingKeys()
	}
	d.Table.Indexes = slices.DeleteFunc(d.Table.Indexes, func(y disk.Index) bool { return y.Flags&disk.IndexGenerated != 0 && hasKeyPrefix(&x, &y) })
	if flags&disk.IndexGenerated != 0 && slices.ContainsFunc(d.Table.Indexes, func(y disk.Index) bool { return hasKeyPrefix(&y, &x) }) {
		return nil
	}
	if x.Name != "" && d.Table.Index(x.Name) >= 0 {
		return errno.New(errno.DupKeyname, x.Name)
	}
	if x.Name == "" && slices.ContainsFunc(k.Parts, func(p ast.KeyPart) bool { return p.Expr != nil }) {
		x.Name = d.uniqueIndexName("functional_index")
	} else if x.Name == "" {
		x.Name = d.uniqueIndexName(d.Table.Columns[x.Parts[0].Column].Name)
	}
	var err error
	if x.Comment, err = d.checkComment(k.Comment, errno.TooLongIndexComment, x.Name, commentMax); err != nil {
		return err
	}
	if len(d.Table.Indexes) == keysMax {
		return errno.New(errno.TooManyKeys, keysMax)
	}
	d.Table.Indexes = append(d.Table.Indexes, x)
	return nil
}

// uniqueIndexName names an index after its first column, with a numeric suffix if that name is taken.
func (d *Builder) uniqueIndexName(column string) string {
	name := column
	for i := 2; strings.EqualFold(name, primaryKeyName) || d.Table.Index(name) >= 0; i++ {
		if name = fmt.Sprintf("%s_%d", column, i); utf8.RuneCountInString(name) > nameMax {
			name = fmt.Sprintf("%.*s_%d", nameMax-len("_64"), column, i)
		}
	}
	return name
}

func (d *Builder) addPart(x *disk.Index, p *ast.KeyPart) error {
	if p.Expr != nil {
		return d.addFunctionalPart(x, p.Expr)
	}
	at := d.Table.Column(p.Column)
	if at < 0 {
		return errno.New(errno.KeyColumnDoesNotExist, p.Column)
	}
	if slices.ContainsFunc(x.Parts, func(q disk.KeyPart) bool { return q.Column == at }) {
		return errno.New(errno.DupFieldname, p.Column)
	}
	x.Parts = append(x.Parts, disk.KeyPart{Column: at, Length: p.Length, Prefix: p.Length > 0})
	return nil
}

// finishKeys validates the keys and sorts them as MySQL does: the primary key, unique NOT NULL keys, other unique
// keys, and the rest.
func (d *Builder) finishKeys() error {
	t := &d.Table
	for i := range t.Indexes {
		x := &t.Indexes[i]
		x.Flags &^= disk.IndexNullable
		if x.Algorithm == usingHash && t.Kind() != disk.Memory && d.context.Personality.ShowsDictionaryDefinitions() {
			x.Algorithm = 0 // the engine builds a B-tree
		}
		switch {
		case len(x.Parser) > 0 && t.Kind() == disk.MyISAM && d.context.Personality.HasInnoDBFulltext():
			return errno.New(errno.NotSupportedYet, "WITH PARSER in MyISAM")
		case x.Ordered() || t.Kind() != disk.InnoDB && t.Kind() != disk.Memory:
		case x.Fulltext() && t.Kind() == disk.InnoDB && d.context.Personality.HasInnoDBFulltext():
			x.Words = cmp.Or(x.Words, d.context.WordRules)
			if err := checkInnoDBFulltext(t, x); err != nil {
				return err
			}
		case x.Flags&disk.IndexFulltext != 0:
			return errno.New(errno.TableCantHandleFt)
		case t.Kind() != disk.InnoDB || !d.context.Personality.HasStandardGeometry():
			return errno.New(errno.TableCantHandleSpkeys)
		}
		for j := range x.Parts {
			c := &t.Columns[x.Parts[j].Column]
			if x.Primary() && c.Nullable() {
				if !d.implicitlyNullable[x.Parts[j].Column] {
					return errno.New(errno.PrimaryCantHaveNull)
				}
				c.Flags &^= disk.FlagNullable
				if d.defaults[x.Parts[j].Column] == nil && c.Generation == disk.NotGenerated && c.Check != disk.CheckAutoIncrement && !c.DefaultsToNow() && d.context.Personality.ValidatesDefinitionsStrictly() {
					c.Flags |= disk.FlagNoDefault
				}
			}
			if err := d.finishPart(x, j); err != nil {
				return err
			}
			if c.Nullable() {
				x.Flags |= disk.IndexNullable
			}
		}
		most, _ := d.keyLengthLimits()
		if x.Length = keyLength(x); x.Length > most && x.Ordered() {
			return errno.New(errno.TooLongKey, most)
		}
	}
	for i := len(t.Indexes) - 1; i >= 0; i-- {
		x := &t.Indexes[i]
		if x.Flags&disk.IndexGenerated != 0 && slices.ContainsFunc(t.Indexes, func(y disk.Index) bool { return y.Name != x.Name && hasKeyPrefix(&y, x) }) {
			t.Indexes = slices.Delete(t.Indexes, i, i+1)
		}
	}
	slices.SortStableFunc(t.Indexes, func(a, b disk.Index) int { return cmp.Compare(keyRank(t, &a), keyRank(t, &b)) })
	return nil
}

// keyRank orders the keys of a table. Within each kind, keys on virtual columns come late, and unique prefixes last.
func keyRank(t *disk.Table, x *disk.Index) (rank int) {
	if slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return t.Columns[p.Column].Generation == disk.GeneratedVirtual }) {
		rank++
	}
	if x.Unique && slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return p.Prefix }) {
		rank += 2
	}
	switch {
	case x.Primary():
		return 0
	case x.Unique && x.Flags&disk.IndexNullable == 0:
		return 10 + rank
	case x.Unique:
		return 20 + rank
	case x.Flags&disk.IndexFulltext != 0:
		return 40 + rank
	}
	return 30 + rank
}

// hasKeyPrefix reports whether index y begins with the parts of x, and so can replace x.
func hasKeyPrefix(y, x *disk.Index) bool {
	return y.Ordered() && len(y.Parts) >= len(x.Parts) && slices.EqualFunc(y.Parts[:len(x.Parts)], x.Parts, func(a, b disk.KeyPart) bool {
		return a.Column == b.Column && a.Length == b.Length && a.Descending == b.Descending
	})
}

func keyLength(x *disk.Index) (n int) {
	for _, p := range x.Parts {
		n += p.Length
	}
	return n
}

// finishPart validates a key part and computes its length in bytes.
func (d *Builder) finishPart(x *disk.Index, at int) error {
	p := &x.Parts[at]
	c := &d.Table.Columns[p.Column]
	info, _ := collation.Lookup(c.Collation)
	whole := c.Length
	if !c.Type.IsString() {
		whole = c.ValueBytes()
	}
	switch {
	case c.Type == disk.TypeJSON:
		return errno.New(errno.JSONUsedAsKey, c.Name)
	case x.Flags&disk.IndexFulltext != 0:
		if !c.IsText() || c.Collation != d.Table.Columns[x.Parts[0].Column].Collation {
			return errno.New(errno.BadFtColumn, c.Name)
		}
		p.Length, p.Prefix = 1, false
		if c.Type.IsBlob() {
			p.Length = 0
		}
		return nil
	case x.Flags&disk.IndexSpatial != 0:
		return d.finishSpatialPart(x, p, c)
	case p.Prefix && p.Length > 0 && !c.Type.IsString():
		// Only the size of the stored value is valid, which means the whole column.
		const laterDateTimeBytes = 5 // since MySQL 5.6
		if d.IsLikeRC1() || p.Length != whole && (c.Type != disk.TypeDateTime || p.Length != laterDateTimeBytes) {
			return errno.New(errno.WrongSubKey)
		}
		p.Length = whole
	case c.Type == disk.TypeGeometry && geometries[c.Geometry] == "point" && p.Length == 0:
		const pointBytes = 25
		p.Length = pointBytes
	case c.Type.IsBlob() && p.Length == 0:
		return errno.New(errno.BlobKeyWithoutLength, c.Name)
	case whole == 0 && !c.Type.IsBlob():
		return errno.New(errno.WrongKeyColumn, c.Name)
	case p.Length == 0:
		p.Length = whole
	default:
		p.Length *= max(info.CharMax, 1)
	}
	if !c.Type.IsBlob() && p.Length >= whole {
		if p.Length > whole {
			return errno.New(errno.WrongSubKey)
		}
		p.Prefix = false
	}
	if _, most := d.keyLengthLimits(); p.Length > most {
		if x.Unique || c.Functional || d.context.Strict && d.context.Personality.ValidatesDefinitionsStrictly() {
			return errno.New(errno.TooLongKey, most)
		}
		d.context.Warn("Warning", errno.New(errno.TooLongKey, most))
		p.Length = most / info.CharMax * info.CharMax
		p.Prefix = true
	}
	d.setKeyPacking(x, at, c)
	return nil
}

// setKeyPacking chooses how MyISAM compresses a string key part.
func (d *Builder) setKeyPacking(x *disk.Index, at int, c *disk.Column) {
	if d.Table.Options&disk.OptionNoPackKeys != 0 || x.Parts[at].Length < packedKeyBytesMin || !c.Type.IsString() {
		return
	}
	if at == 0 && c.Type.IsBlob() || c.Type == disk.TypeVarChar {
		x.Flags |= disk.IndexBinary | keyVariable
	} else {
		x.Flags |= disk.IndexPackKey
	}
}

// foreignKeysMax limits the number of foreign keys per table. It is far above the limit of 64 indexes, because foreign
// keys can share an index.
const foreignKeysMax = 1024

// foreignKeyNameBytesMax limits the names of a foreign key and of its referenced columns, so that they fit in a record
// of InnoDB's dictionary. It is above the limit for identifiers, because generated names add a suffix to the table's
// name.
const foreignKeyNameBytesMax = 255

// AddForeignKey records a foreign key and creates the index that it needs.
func (d *Builder) AddForeignKey(f *ast.ForeignKey) error {
	made := disk.ForeignKey{Name: f.Name, Columns: f.Columns, Table: f.Table.Name, Schema: f.Table.Schema, References: f.References,
		OnDelete: f.OnDelete, OnUpdate: f.OnUpdate}
	if made.KeepsRestrict = d.context.Personality.ShowsDictionaryDefinitions(); made.KeepsRestrict { // NO ACTION is the default
		made.Match = strings.TrimPrefix(f.Match, "SIMPLE")
		made.OnDelete, made.OnUpdate = strings.TrimPrefix(f.OnDelete, "NO ACTION"), strings.TrimPrefix(f.OnUpdate, "NO ACTION")
	}
	if made.Schema == "" {
		made.Schema = d.Table.Schema
	}
	if len(d.Details.ForeignKeys) >= foreignKeysMax {
		return errno.New(errno.TooManyKeys, foreignKeysMax)
	}
	innodb := d.Table.Kind() == disk.InnoDB
	if len(f.References) != len(f.Columns) && (innodb || len(f.References) > 0) {
		return errno.New(errno.WrongFkDef, f.Name, "Key reference and table reference don't match")
	}
	if innodb { // other engines only create the index
		for _, name := range append([]string{f.Name}, f.References...) {
			if len(name) > foreignKeyNameBytesMax {
				return errno.New(errno.TooLongIdent, name)
			}
		}
		d.Details.ForeignKeys = slices.Insert(slices.Clip(d.Details.ForeignKeys), d.newForeignKeys, made)
		d.newForeignKeys++
	}
	key := ast.Key{Name: cmp.Or(f.Name, f.Index)}
	for _, c := range f.Columns {
		key.Parts = append(key.Parts, ast.KeyPart{Column: c})
	}
	return d.addKey(&key, disk.IndexGenerated)
}

// mbrBytes is the length of a spatial key: the minimum and maximum of x and y.
const mbrBytes = 4 * 8

// finishSpatialPart validates the column of a spatial index.
func (d *Builder) finishSpatialPart(x *disk.Index, p *disk.KeyPart, c *disk.Column) error {
	switch {
	case len(x.Parts) > 1:
		return errno.New(errno.WrongArguments, "SPATIAL INDEX")
	case c.Type != disk.TypeGeometry:
		return errno.New(errno.SpatialMustHaveGeomCol)
	case p.Length > 0:
		return errno.New(errno.WrongSubKey)
	case c.Nullable():
		return errno.New(errno.SpatialCantHaveNull)
	}
	p.Length, p.Prefix = mbrBytes, false
	return nil
}
