package ddl

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// Alter applies the ALTER TABLE specifications that change the definition. The caller handles the others. A
// specification that names a constraint gets the kind for that constraint.
func (d *Builder) Alter(changes []ast.AlterSpec, options *ast.TableOptions) error {
	d.warnsOfLaterFeatures = !d.hadLaterFeatures && d.context.Personality.WarnsOfLaterFeatures()
	for i := range changes {
		if c := &changes[i]; c.Kind == ast.DropColumn || c.Kind == ast.ChangeColumn {
			d.redefined = append(d.redefined, c.Name)
		}
	}
	if err := d.ApplyOptions(options); err != nil {
		return err
	}
	if err := d.checkAlterNames(changes); err != nil {
		return err
	}
	if len(changes) == 0 || slices.ContainsFunc(changes, func(c ast.AlterSpec) bool {
		return c.Kind != ast.AddKey && c.Kind != ast.DropKey && c.Kind != ast.SetDefault
	}) {
		// MySQL 5.5 rereads the foreign keys in name order when it copies the table.
		d.Details.ForeignKeys = slices.SortedStableFunc(slices.Values(d.Details.ForeignKeys), func(a, b disk.ForeignKey) int {
			return strings.Compare(strings.ToUpper(a.Name), strings.ToUpper(b.Name))
		})
	}
	// The specifications take effect together, whatever their order: DROP, CHANGE and ALTER name the columns of the
	// old table, while AFTER and new keys refer to the columns of the new table.
	old := disk.Table{Name: d.Table.Name, Columns: slices.Clone(d.Table.Columns)}
	renameColumn := func(c *ast.AlterSpec) error { return d.renameColumn(&old, c) }
	alterColumn := func(c *ast.AlterSpec) error { return d.alterColumn(&old, c) }
	if err := applyPasses(changes, d.checkIndexedSRID, d.resolveConstraint, d.dropKeys, d.dropCheck, d.setKeyVisibility); err != nil {
		return err
	}
	if err := d.renameKeys(changes); err != nil {
		return err
	}
	oldKeys := slices.Clone(d.Table.Indexes)
	for i := range oldKeys {
		oldKeys[i].Parts = slices.Clone(oldKeys[i].Parts)
	}
	if err := applyPasses(changes, d.dropColumn, renameColumn, alterColumn); err != nil {
		return err
	}
	d.restoreKeyParts(&old, oldKeys)
	if err := d.alterConstraints(&old, changes); err != nil {
		return err
	}
	if len(d.Table.Columns) == 0 {
		return errno.New(errno.CantRemoveAllFields)
	}
	counted := slices.IndexFunc(old.Columns, func(c disk.Column) bool { return c.Check == disk.CheckAutoIncrement })
	keepsCounter := counted >= 0 && slices.Contains(d.Origin, counted) || counted < 0 && d.Table.Kind() == disk.MyISAM
	if !keepsCounter && options.AutoIncrement == 0 { // a new AUTO_INCREMENT column counts from 1
		d.Details.AutoIncrement = 0
	}
	return nil
}

// alterConstraints adapts the remaining constraints to the new columns, and adds the new keys and constraints.
func (d *Builder) alterConstraints(old *disk.Table, changes []ast.AlterSpec) error {
	err := d.checkDependencies(old)
	if err == nil && d.context.Personality.TracksForeignKeys() {
		err = d.followColumns(old)
	}
	if err == nil {
		err = applyPasses(changes, d.addKeys)
	}
	if err == nil {
		err = d.alterChecks(changes)
	}
	return err
}

func (d *Builder) setKeyVisibility(c *ast.AlterSpec) error {
	if c.Kind != ast.SetKeyVisibility {
		return nil
	}
	at := d.Table.Index(c.Name)
	if at < 0 {
		return errno.New(errno.KeyDoesNotExists, c.Name, d.Table.Name)
	}
	d.Table.Indexes[at].Invisible = c.Key.Invisible
	return nil
}

// applyPasses calls each pass in turn for all specifications.
func applyPasses(changes []ast.AlterSpec, passes ...func(*ast.AlterSpec) error) error {
	for _, pass := range passes {
		for i := range changes {
			if err := pass(&changes[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// restoreKeyParts restores the key parts of a column that was dropped and then re-added. The parameter `keys` refers to
// the columns of the old table.
func (d *Builder) restoreKeyParts(old *disk.Table, keys []disk.Index) {
	restored := false
	for i := range keys {
		var parts []disk.KeyPart
		for _, p := range keys[i].Parts {
			at := slices.Index(d.Origin, p.Column)
			if at < 0 {
				if at = d.Table.Column(old.Columns[p.Column].Name); at < 0 || d.Origin[at] >= 0 {
					continue
				}
				restored = true
			}
			p.Column = at
			parts = append(parts, p)
		}
		keys[i].Parts = parts
	}
	if !restored {
		return
	}
	d.Table.Indexes = slices.DeleteFunc(keys, func(x disk.Index) bool { return len(x.Parts) == 0 })
	for at := range d.Table.Columns {
		d.dropInvalidPrefixes(at, &d.Table.Columns[at])
	}
}

// checkAlterNames first rejects clauses that change a missing column, and then clauses that drop a missing column or
// key. MySQL 5.5 reports these errors before any other.
func (d *Builder) checkAlterNames(changes []ast.AlterSpec) error {
	has := func(name string) bool {
		return d.Table.Column(name) >= 0 || slices.ContainsFunc(changes, func(c ast.AlterSpec) bool { return strings.EqualFold(c.Column.Name, name) })
	}
	for i := range changes {
		c := &changes[i]
		if (c.Kind == ast.ChangeColumn || c.Kind == ast.SetDefault) && d.Table.Column(c.Name) < 0 {
			return errno.New(errno.BadFieldError, c.Name, d.Table.Name)
		}
		if c.After != "" && !has(c.After) {
			return errno.New(errno.BadFieldError, c.After, d.Table.Name)
		}
	}
	for i := range changes {
		c := &changes[i]
		if c.Kind == ast.DropColumn && d.Table.Column(c.Name) < 0 || c.Kind == ast.DropKey && d.Table.Index(c.Name) < 0 {
			return errno.New(errno.CantDropFieldOrKey, c.Name)
		}
	}
	return nil
}

func (d *Builder) dropKeys(c *ast.AlterSpec) error {
	switch c.Kind {
	case ast.DropKey:
		at := d.Table.Index(c.Name)
		if at < 0 { // the statement names it twice
			return errno.New(errno.CantDropFieldOrKey, c.Name)
		}
		d.Table.Indexes = slices.Delete(d.Table.Indexes, at, at+1)
	case ast.DropForeignKey:
		name := d.storedForeignKeyName(c.Name)
		if d.context.Personality.TracksForeignKeys() && d.Table.Kind() == disk.InnoDB {
			return d.dropTrackedForeignKey(name)
		}
		before := len(d.Details.ForeignKeys)
		d.Details.ForeignKeys = slices.DeleteFunc(slices.Clone(d.Details.ForeignKeys), func(f disk.ForeignKey) bool { return f.Name == name })
		d.droppedUnknownForeignKey = d.droppedUnknownForeignKey || len(d.Details.ForeignKeys) == before
	}
	return nil
}

// renameKey implements RENAME INDEX of MySQL 5.7.
func (d *Builder) renameKey(c *ast.AlterSpec) error {
	if c.Kind != ast.RenameKey {
		return nil
	}
	switch at, other := d.Table.Index(c.Name), d.Table.Index(c.Key.Name); {
	case strings.EqualFold(c.Name, primaryKeyName) || strings.EqualFold(c.Key.Name, primaryKeyName):
		return errno.New(errno.WrongNameForIndex, primaryKeyName)
	case at < 0:
		return errno.New(errno.KeyDoesNotExists, c.Name, d.Table.Name)
	case other >= 0 && other != at:
		return errno.New(errno.DupKeyname, c.Key.Name)
	default:
		d.Table.Indexes[at].Name = c.Key.Name
		d.Table.Indexes[at].Flags &^= disk.IndexGenerated
		return nil
	}
}

// findOldColumn returns the current position of the column that had the given name in the old table.
func (d *Builder) findOldColumn(old *disk.Table, name string) (int, error) {
	if origin := old.Column(name); origin >= 0 {
		if at := slices.Index(d.Origin, origin); at >= 0 {
			return at, nil
		}
	}
	return 0, errno.New(errno.BadFieldError, name, old.Name)
}

// renameColumn applies only the new name of CHANGE. Names may collide until all columns have been renamed.
func (d *Builder) renameColumn(old *disk.Table, c *ast.AlterSpec) error {
	if c.Kind != ast.ChangeColumn && c.Kind != ast.RenameColumn {
		return nil
	}
	at, err := d.findOldColumn(old, c.Name)
	if err == nil {
		d.Table.Columns[at].Name = c.Column.Name
	}
	return err
}

func (d *Builder) alterColumn(old *disk.Table, c *ast.AlterSpec) error {
	switch c.Kind {
	case ast.AddColumn:
		to, err := d.columnPosition(c, d.declaredColumnCount())
		if err != nil {
			return err
		}
		return d.AddColumn(&c.Column, to)
	case ast.ChangeColumn, ast.SetDefault, ast.RenameColumn, ast.SetColumnVisibility:
		at, err := d.findOldColumn(old, c.Name)
		if err != nil {
			return err
		}
		switch c.Kind {
		case ast.SetDefault:
			return d.alterDefault(at, c)
		case ast.RenameColumn:
			return cmp.Or(checkColumnName(c.Column.Name), d.checkNameIsFree(at, c.Column.Name))
		case ast.SetColumnVisibility:
			d.Table.Columns[at].Hidden = c.Column.Invisible
			return nil
		}
		return d.changeColumn(at, c)
	}
	return nil
}

// columnPosition returns the position that FIRST or AFTER gives a column.
func (d *Builder) columnPosition(c *ast.AlterSpec, otherwise int) (int, error) {
	switch {
	case c.First && d.Table.HasGeneratedKey() && d.Table.Column(c.Column.Name) != 0: // that key stays first
		return 1, nil
	case c.First:
		return 0, nil
	case c.After == "":
		return otherwise, nil
	}
	at := d.Table.Column(c.After)
	if at < 0 {
		return 0, errno.New(errno.BadFieldError, c.After, d.Table.Name)
	}
	return at + 1, nil
}

func (d *Builder) dropColumn(c *ast.AlterSpec) error {
	if c.Kind != ast.DropColumn {
		return nil
	}
	at := d.Table.Column(c.Name)
	if at < 0 { // the statement names it twice
		return errno.New(errno.CantDropFieldOrKey, c.Name)
	}
	d.dropColumnAt(at)
	return nil
}

func (d *Builder) dropColumnAt(at int) {
	d.removeColumn(at)
	for i := len(d.Table.Indexes) - 1; i >= 0; i-- { // remove the column from its keys, and drop keys that become empty
		x := &d.Table.Indexes[i]
		x.Parts = slices.DeleteFunc(x.Parts, func(p disk.KeyPart) bool { return p.Column == at })
		if len(x.Parts) == 0 {
			d.Table.Indexes = slices.Delete(d.Table.Indexes, i, i+1)
		}
	}
	d.remapKeyColumns(func(i int) int {
		if i > at {
			i--
		}
		return i
	})
}

func (d *Builder) removeColumn(at int) {
	d.Table.Columns = slices.Delete(d.Table.Columns, at, at+1)
	d.defaults = slices.Delete(d.defaults, at, at+1)
	d.implicitlyNullable = slices.Delete(d.implicitlyNullable, at, at+1)
	d.Origin = slices.Delete(d.Origin, at, at+1)
}

func (d *Builder) alterDefault(at int, c *ast.AlterSpec) error {
	column := &d.Table.Columns[at]
	if column.IsGenerated() {
		return errno.New(errno.WrongUsage, "DEFAULT", "generated column")
	}
	column.Generation, column.Expression = disk.NotGenerated, ""
	column.Flags &^= disk.FlagNoDefault
	keepsNow := column.Type == disk.TypeTimestamp && c.Column.DefaultExpr == nil && !d.context.Personality.ValidatesDefinitionsStrictly()
	if column.DefaultsToNow() && !keepsNow { // in 5.5, a TIMESTAMP keeps CURRENT_TIMESTAMP
		updates := column.UpdatesToNow()
		if column.Check = disk.CheckNone; updates {
			column.Check = disk.CheckTimestampUpdate
		}
	}
	if c.Column.Default == nil && c.Column.DefaultExpr == nil {
		column.Flags |= disk.FlagNoDefault
		d.defaults[at] = nil
		return nil
	}
	value, err := d.setDefault(column, &c.Column)
	d.defaults[at] = value
	return err
}

// checkNameIsFree fails if a column other than the given one has a name.
func (d *Builder) checkNameIsFree(at int, name string) error {
	for i := range d.Table.Columns {
		if i != at && strings.EqualFold(d.Table.Columns[i].Name, name) {
			return errno.New(errno.DupFieldname, name)
		}
	}
	return nil
}

// checkIndexedSRID refuses to change the SRID of a column with a spatial key, even if the statement drops that key.
func (d *Builder) checkIndexedSRID(c *ast.AlterSpec) error {
	if c.Kind != ast.ChangeColumn {
		return nil
	}
	for _, x := range d.Table.Indexes {
		if x.Flags&disk.IndexSpatial == 0 {
			continue
		}
		old := &d.Table.Columns[x.Parts[0].Column]
		if strings.EqualFold(old.Name, c.Name) && (old.HasSRID != c.Column.HasSRID || uint64(old.SRID) != c.Column.SRID) {
			return errno.New(errno.CannotAlterIndexedSRID, old.Name)
		}
	}
	return nil
}

// changeColumn replaces the definition of a column, and moves it if requested.
func (d *Builder) changeColumn(at int, c *ast.AlterSpec) error {
	if err := d.checkNameIsFree(at, c.Column.Name); err != nil {
		return err
	}
	origin := d.Origin[at]
	d.replacedColumn = at + 1
	column, value, err := d.buildColumn(&c.Column)
	d.replacedColumn = 0
	if err != nil {
		return err
	}
	if (column.Generation == disk.GeneratedVirtual) != (d.Table.Columns[at].Generation == disk.GeneratedVirtual) {
		return errno.New(errno.UnsupportedOnGenerated, "Changing the STORED status")
	}
	to := at
	if c.First || c.After != "" {
		if strings.EqualFold(c.After, c.Column.Name) {
			return errno.New(errno.BadFieldError, c.After, d.Table.Name)
		}
		if to, err = d.columnPosition(c, at); err != nil {
			return err
		}
		if to > at {
			to--
		}
	}
	d.dropInvalidPrefixes(at, column)
	d.removeColumn(at)
	d.Table.Columns = slices.Insert(d.Table.Columns, to, *column)
	d.defaults = slices.Insert(d.defaults, to, value)
	d.implicitlyNullable = slices.Insert(d.implicitlyNullable, to, d.isImplicitlyNullable(&c.Column))
	d.Origin = slices.Insert(d.Origin, to, origin)
	d.remapKeyColumns(func(i int) int {
		switch {
		case i == at:
			return to
		case i > at && i <= to:
			return i - 1
		case i < at && i >= to:
			return i + 1
		}
		return i
	})
	return nil
}

// dropInvalidPrefixes turns a prefix key into a whole-column key if the column's new type is shorter than the prefix or
// is not a string.
func (d *Builder) dropInvalidPrefixes(at int, column *disk.Column) {
	info, _ := collation.Lookup(column.Collation)
	for i := range d.Table.Indexes {
		for j := range d.Table.Indexes[i].Parts {
			p := &d.Table.Indexes[i].Parts[j]
			if p.Column == at && p.Prefix && (!column.Type.IsString() || !column.Type.IsBlob() && column.Length < p.Length*max(info.CharMax, 1)) {
				p.Length, p.Prefix = 0, false
			}
		}
	}
}

func (d *Builder) addKeys(c *ast.AlterSpec) error {
	switch c.Kind {
	case ast.AddColumn, ast.ChangeColumn:
		for _, k := range inlineKeys(&c.Column) {
			if err := d.AddKey(&k); err != nil {
				return err
			}
		}
	case ast.AddKey:
		return d.AddKey(&c.Key)
	case ast.AddForeignKey:
		return d.AddForeignKey(&c.Foreign)
	}
	return nil
}

// HasNotNullUniqueKey reports whether the table has a key by which InnoDB can cluster its rows.
func HasNotNullUniqueKey(t *disk.Table) bool {
	return slices.ContainsFunc(t.Indexes, func(x disk.Index) bool {
		return x.Unique && !slices.ContainsFunc(x.Parts, func(p disk.KeyPart) bool { return t.Columns[p.Column].Nullable() })
	})
}

// renameKeys applies RENAME KEY. Under 8.4 each clause names a key of the old table, so two keys can swap their names.
func (d *Builder) renameKeys(changes []ast.AlterSpec) error {
	changes = slices.Clone(changes)
	for i := range changes {
		if c := &changes[i]; c.Kind == ast.RenameKey && d.context.Personality.AltersOnline() {
			aside := ast.AlterSpec{Kind: ast.RenameKey, Name: c.Name, Key: ast.Key{Name: c.Name + "\x00"}} // no key has such a name
			if err := d.renameKey(&aside); err != nil {
				return err
			}
			c.Name = aside.Key.Name
		}
	}
	return applyPasses(changes, d.renameKey)
}
