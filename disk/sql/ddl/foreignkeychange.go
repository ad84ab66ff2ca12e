package ddl

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

func findForeignKey(keys []disk.ForeignKey, name string) int {
	return slices.IndexFunc(keys, func(f disk.ForeignKey) bool { return strings.EqualFold(f.Name, name) })
}

// foreignKeyName returns the name of a foreign key, or the one that the engine will generate for it.
func (d *Builder) foreignKeyName(at int) string {
	prefix, last, unnamed := d.Table.Name+frm.ForeignKeyInfix, 0, 0
	for i, f := range d.Details.ForeignKeys {
		if number, ok := frm.ForeignKeyNumber(f.Name, d.Table.Name); ok {
			n, _ := strconv.Atoi(number)
			last = max(last, n)
		} else if f.Name == "" && i <= at {
			unnamed++
		}
	}
	return cmp.Or(d.Details.ForeignKeys[at].Name, prefix+strconv.Itoa(last+unnamed))
}

// storedForeignKeyName returns the name under which the table has a foreign key. Under MySQL 8.4, a statement
// from a binary log may use the other spelling of a generated name; see frm.ForeignKeyNumber.
func (d *Builder) storedForeignKeyName(name string) string {
	number, isGenerated := frm.ForeignKeyNumber(name, d.Table.Name)
	if !isGenerated || d.context.Personality.NamesKeysAfterFiles() || findForeignKey(d.Details.ForeignKeys, name) >= 0 {
		return name
	}
	for _, f := range d.Details.ForeignKeys {
		if stored, ok := frm.ForeignKeyNumber(f.Name, d.Table.Name); ok && stored == number {
			return f.Name
		}
	}
	return name
}

// dropTrackedForeignKey implements DROP FOREIGN KEY of MySQL 8.4.
func (d *Builder) dropTrackedForeignKey(name string) error {
	at := findForeignKey(d.Details.ForeignKeys, name)
	if at < 0 {
		return errno.New(errno.CantDropFieldOrKey, name)
	}
	d.Details.ForeignKeys = slices.Delete(slices.Clone(d.Details.ForeignKeys), at, at+1)
	d.droppedForeignKeys = append(d.droppedForeignKeys, name)
	return nil
}

// followColumns gives the table's foreign keys the new names of their columns. The engine renames the referenced
// columns, when the new definition replaces the old one.
func (d *Builder) followColumns(old *disk.Table) error {
	for i, from := range d.Origin {
		if from >= 0 {
			d.Details.RenamedColumns.Add(old.Columns[from].Name, d.Table.Columns[i].Name)
		}
	}
	d.Details.ForeignKeys = slices.Clone(d.Details.ForeignKeys)
	for i := range d.Details.ForeignKeys {
		f := &d.Details.ForeignKeys[i]
		if dropped := d.droppedColumn(old, f.Columns); dropped != "" {
			return errno.New(errno.FkColumnCannotDrop, dropped, f.Name)
		}
		f.Columns = d.newNames(f.Columns)
	}
	return nil
}

func (d *Builder) newNames(columns []string) (names []string) {
	for _, name := range columns {
		names = append(names, d.Details.RenamedColumns.NewName(name))
	}
	return names
}

// droppedColumn returns the first of the old table's given columns that the statement drops, or "".
func (d *Builder) droppedColumn(old *disk.Table, names []string) string {
	for _, name := range names {
		if at := old.Column(name); at >= 0 && !slices.Contains(d.Origin, at) {
			return name
		}
	}
	return ""
}

// validateTrackedNew is ValidateNew with the rules and errors of MySQL 8.4.
func (r *ForeignKeyValidator) validateTrackedNew(d *Builder) error {
	for i, key := range d.Details.ForeignKeys[:d.newForeignKeys] {
		parent, err := r.parent(&d.Table, &key)
		if err != nil {
			return err
		}
		if parent == nil && r.ChecksEnabled {
			return errno.New(errno.FkCannotOpenParent, key.Table)
		}
		if parent == &d.Table && !slices.Equal(d.newNames(key.References), key.References) {
			return errno.New(errno.NotSupportedYet, "a new foreign key to a column that takes the name of another")
		}
		key.Name = d.foreignKeyName(i)
		if parent != nil && !r.CanReference(&d.Table, parent, &key) {
			return r.describeMismatch(&d.Table, parent, &key, nil)
		}
		if parent != nil && r.NeedsUniqueKey && !slices.ContainsFunc(parent.Indexes, func(x disk.Index) bool {
			return x.Unique && len(x.Parts) == len(key.References) && indexBeginsWith(parent, &x, key.References)
		}) {
			return errno.New(errno.FkNoParentKey, key.Name, parent.Name)
		}
		taken, err := r.HasForeignKey(d.Table.Schema, key.Name)
		if err != nil {
			return err
		}
		if taken && !hasName(d.droppedForeignKeys, key.Name) || findForeignKey(d.Details.ForeignKeys[i+1:], key.Name) >= 0 {
			return errno.New(errno.FkDupName, key.Name)
		}
	}
	return nil
}

// validateTracked is ValidateExisting with the rules and errors of MySQL 8.4.
func (r *ForeignKeyValidator) validateTracked(d *Builder, old *disk.Table, copied string) error {
	if d.Table.Kind() != disk.InnoDB && len(d.Details.ForeignKeys) > 0 {
		return errno.New(errno.FkCannotChangeEngine)
	}
	for _, key := range d.Details.ForeignKeys[d.newForeignKeys:] {
		parent, err := r.parent(&d.Table, &key)
		switch {
		case err != nil:
		case !hasIndexOn(&d.Table, key.Columns):
			err = neededIndexError(old, key.Columns)
		case parent == &d.Table:
			err = r.validateIncoming(d, old, parent, key)
		case parent != nil && !r.stillReferences(&d.Table, parent, &key):
			err = r.describeMismatch(&d.Table, parent, &key, nil)
		}
		if err != nil {
			return err
		}
	}
	return r.validateAlteredParent(d, old, copied)
}

// validateIncoming checks a foreign key that refers to the altered table.
func (r *ForeignKeyValidator) validateIncoming(d *Builder, old, child *disk.Table, key disk.ForeignKey) error {
	if dropped := d.droppedColumn(old, key.References); dropped != "" {
		return errno.New(errno.FkColumnCannotDropChild, dropped, key.Name, child.Name)
	}
	noIndex := neededIndexError(old, key.References)
	if key.References = d.newNames(key.References); r.stillReferences(child, &d.Table, &key) {
		return nil
	}
	return r.describeMismatch(child, &d.Table, &key, noIndex)
}

func neededIndexError(old *disk.Table, columns []string) error {
	for i := range old.Indexes {
		if indexBeginsWith(old, &old.Indexes[i], columns) {
			return errno.New(errno.DropIndexFk, old.Indexes[i].Name)
		}
	}
	return errno.New(errno.DropIndexFk, columns[0])
}

// describeMismatch returns the reason why a foreign key cannot be enforced. Unless noIndex is nil, it is the error for
// a parent that only lacks an index.
func (r *ForeignKeyValidator) describeMismatch(child, parent *disk.Table, key *disk.ForeignKey, noIndex error) error {
	indexed := *parent
	for i, name := range key.Columns {
		from, to := child.Column(name), parent.Column(key.References[i])
		indexed.Indexes = []disk.Index{{Parts: []disk.KeyPart{{Column: to}}}}
		switch {
		case from >= 0 && !child.Columns[from].Nullable() && (key.OnDelete == "SET NULL" || key.OnUpdate == "SET NULL"):
			return errno.New(errno.FkColumnNotNull, name, key.Name)
		case to < 0:
			return errno.New(errno.FkNoParentColumn, key.References[i], key.Name, parent.Name)
		case !r.CanReference(child, &indexed, &disk.ForeignKey{Columns: key.Columns[i : i+1], References: key.References[i : i+1]}):
			return errno.New(errno.FkIncompatibleColumns, name, key.References[i], key.Name)
		}
	}
	return cmp.Or(noIndex, error(errno.New(errno.FkNoParentKey, key.Name, parent.Name)))
}
