package ddl

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// A ForeignKeyCatalog answers questions about the foreign keys of a data directory.
type ForeignKeyCatalog interface {
	// ReferencedBy returns other tables' foreign keys that refer to t.
	ReferencedBy(t *disk.Table) ([]*disk.ForeignKeyError, error)
	// CanReference reports whether a table can have a foreign key to parent.
	CanReference(t, parent *disk.Table, key *disk.ForeignKey) bool
	// HasForeignKey reports whether a database has a foreign key with the given name.
	HasForeignKey(schema, name string) (bool, error)
}

// A TableFinder returns the definition of an InnoDB table, or nil if there is no such table.
type TableFinder func(schema, name string) (*disk.Table, error)

// A ForeignKeyValidator checks definitions against foreign keys and the tables that they connect.
type ForeignKeyValidator struct {
	ForeignKeyCatalog
	Find           TableFinder // locks the definition, except under LOCK TABLES
	Peek           TableFinder // keeps no lock, and waits for one only if the table cannot be opened
	LocksChildren  bool        // whether ValidateExisting uses Find for the table's children, instead of Peek
	ChecksEnabled  bool        // foreign_key_checks
	NeedsUniqueKey bool        // restrict_fk_on_non_standard_key
}

// Handler error numbers, which appear in error messages.
const (
	errDuplicateKey      = 121 // HA_ERR_FOUND_DUPP_KEY
	CannotAddConstraint  = 150 // HA_ERR_CANNOT_ADD_FOREIGN
	cannotDropConstraint = 152 // HA_ERR_DROP_INDEX_FK
)

// CannotAddForeignKey is the error for a new table whose foreign key InnoDB could not enforce.
func CannotAddForeignKey(schema, table string) error {
	return errno.New(errno.CantCreateTable, schema+"."+table, CannotAddConstraint)
}

// ValidateNew checks that a table can be created with its new foreign keys. `name` is the name under which the table is
// being created.
func (r *ForeignKeyValidator) ValidateNew(d *Builder, name string) error {
	if d.context.Personality.TracksForeignKeys() {
		return r.validateTrackedNew(d)
	}
	for i := range d.newForeignKeys {
		key := &d.Details.ForeignKeys[i]
		parent, err := r.parent(&d.Table, key)
		switch {
		case err != nil:
			return err
		case parent == nil && !r.ChecksEnabled: // the parent may be created later
		case parent == nil || !r.CanReference(&d.Table, parent, key):
			return CannotAddForeignKey(d.Table.Schema, name)
		}
	}
	for _, key := range d.Details.ForeignKeys[:d.newForeignKeys] {
		there, err := r.HasForeignKey(d.Table.Schema, key.Name)
		if err != nil {
			return err
		}
		if there {
			return errno.New(errno.CantCreateTable, d.Table.Schema+"."+name, errDuplicateKey)
		}
	}
	return nil
}

// ValidateAsParent checks a new or renamed table against the foreign keys that already refer to its new name. Such keys
// can exist after foreign_key_checks = 0. If one of them could not be enforced, ValidateAsParent returns the error
// `refusal`.
func (r *ForeignKeyValidator) ValidateAsParent(t *disk.Table, refusal error) error {
	return r.validateChildren(t, r.Find, func(child *disk.Table, key *disk.ForeignKey) error {
		if !r.CanReference(child, t, key) {
			return refusal
		}
		return nil
	})
}

// validateChildren calls validate for each foreign key of another table that refers to parent.
//
// A listed key can be gone by the time its table is opened, or its table can have a new name. The old name may even
// belong to another table by then: on a single server, a session uses one name for the copies of all its ALTER TABLE
// statements. After a refusal or a missing table, the validation therefore lists the keys again, and starts again
// if that key is gone.
func (r *ForeignKeyValidator) validateChildren(parent *disk.Table, find TableFinder, validate func(child *disk.Table, key *disk.ForeignKey) error) error {
	pending, err := r.ReferencedBy(parent)
	for err == nil && len(pending) > 0 {
		by := pending[0]
		pending = pending[1:]
		var child *disk.Table
		var refusal error
		if child, err = find(by.Schema, by.Table); err != nil {
			return err
		} else if child != nil {
			if refusal = validate(child, &by.Key); refusal == nil {
				continue
			}
		}
		var current []*disk.ForeignKeyError
		current, err = r.ReferencedBy(parent)
		if !slices.ContainsFunc(current, func(now *disk.ForeignKeyError) bool { return reflect.DeepEqual(now, by) }) {
			pending = current
		} else if refusal != nil {
			return refusal
		}
	}
	return err
}

func (r *ForeignKeyValidator) parent(t *disk.Table, key *disk.ForeignKey) (*disk.Table, error) {
	if key.Schema == t.Schema && key.Table == t.Name {
		return t, nil
	}
	return r.Find(key.Schema, key.Table)
}

// ValidateExisting checks that an altered table still supports its existing foreign keys and those that refer to it.
// The parameter `copied` is the name of its temporary copy.
func (r *ForeignKeyValidator) ValidateExisting(d *Builder, old *disk.Table, copied string) error {
	if d.context.Personality.TracksForeignKeys() {
		return r.validateTracked(d, old, copied)
	}
	if d.Table.Kind() != disk.InnoDB && len(d.Details.ForeignKeys) > 0 {
		return errno.New(errno.RowIsReferenced)
	}
	if d.droppedUnknownForeignKey {
		return errno.New(errno.ErrorOnRename, "./"+old.Path, fmt.Sprintf("./%s/%s", d.Table.Schema, strings.Replace(copied, "#sql", "#sql2", 1)), cannotDropConstraint)
	}
	for i := range d.Details.ForeignKeys[d.newForeignKeys:] {
		key := &d.Details.ForeignKeys[d.newForeignKeys+i]
		parent, err := r.parent(&d.Table, key)
		if err != nil {
			return err
		}
		if !hasIndexOn(&d.Table, key.Columns) || parent != nil && !r.stillReferences(&d.Table, parent, key) {
			return brokenForeignKeyError(d, old, key.Columns, copied)
		}
	}
	return r.validateAlteredParent(d, old, copied)
}

// RevalidateChildren checks an altered table again, because other tables can get foreign keys to it until it is locked
// exclusively. It does not lock the children, because a wait would stall the table's users.
func (r *ForeignKeyValidator) RevalidateChildren(d *Builder, old *disk.Table, copied string) error {
	again := *r
	again.ForeignKeyCatalog, again.LocksChildren = catalogWithoutCopies{r.ForeignKeyCatalog}, false
	return again.validateAlteredParent(d, old, copied)
}

// A catalogWithoutCopies hides the foreign keys of the intermediate tables of ALTER TABLE.
type catalogWithoutCopies struct{ ForeignKeyCatalog }

func (c catalogWithoutCopies) ReferencedBy(t *disk.Table) ([]*disk.ForeignKeyError, error) {
	keys, err := c.ForeignKeyCatalog.ReferencedBy(t)
	return slices.DeleteFunc(keys, func(by *disk.ForeignKeyError) bool { return disk.IsAlterCopy(by.Table) }), err
}

// validateAlteredParent checks an altered table against the foreign keys of other tables.
func (r *ForeignKeyValidator) validateAlteredParent(d *Builder, old *disk.Table, copied string) error {
	tracked := d.context.Personality.TracksForeignKeys()
	if d.Table.Kind() != disk.InnoDB {
		keys, err := r.ReferencedBy(old)
		switch {
		case len(keys) > 0 && tracked:
			return errno.New(errno.FkCannotChangeEngine)
		case len(keys) > 0 && r.ChecksEnabled:
			return errno.New(errno.RowIsReferenced)
		}
		return err
	}
	find := r.Peek
	if r.LocksChildren {
		find = r.Find
	}
	return r.validateChildren(old, find, func(child *disk.Table, key *disk.ForeignKey) error {
		switch {
		case tracked:
			return r.validateIncoming(d, old, child, *key)
		case !r.stillReferences(child, &d.Table, key):
			return brokenForeignKeyError(d, old, key.References, copied)
		}
		return nil
	})
}

// stillReferences is CanReference for an existing foreign key. Without foreign_key_checks the character sets may
// differ, so that the two tables can be converted one after the other.
func (r *ForeignKeyValidator) stillReferences(child, parent *disk.Table, key *disk.ForeignKey) bool {
	if !r.ChecksEnabled {
		child, parent = withOneCollation(child), withOneCollation(parent)
	}
	return r.CanReference(child, parent, key)
}

func withOneCollation(t *disk.Table) *disk.Table {
	same := *t
	same.Columns = slices.Clone(t.Columns)
	for i := range same.Columns {
		if same.Columns[i].IsText() {
			same.Columns[i].Collation = collation.UTF8MB4Binary
		}
	}
	return &same
}

// hasIndexOn reports whether an index begins with the given columns, in any order.
func hasIndexOn(t *disk.Table, columns []string) bool {
	return slices.ContainsFunc(t.Indexes, func(x disk.Index) bool { return indexBeginsWith(t, &x, columns) })
}

func indexBeginsWith(t *disk.Table, x *disk.Index, columns []string) bool {
	if len(x.Parts) < len(columns) {
		return false
	}
	for _, p := range x.Parts[:len(columns)] {
		if !slices.ContainsFunc(columns, func(name string) bool { return strings.EqualFold(name, t.Columns[p.Column].Name) }) {
			return false
		}
	}
	return true
}

// brokenForeignKeyError returns the error for a foreign key that an ALTER TABLE would break. If the statement drops the
// key's index but keeps its columns, the error names the index.
func brokenForeignKeyError(d *Builder, old *disk.Table, columns []string, copied string) error {
	for i := range old.Indexes {
		x := &old.Indexes[i]
		if indexBeginsWith(old, x, columns) && d.Table.Index(x.Name) < 0 && !slices.ContainsFunc(columns, func(name string) bool { return d.Table.Column(name) < 0 }) {
			return errno.New(errno.DropIndexFk, x.Name)
		}
	}
	return errno.New(errno.ErrorOnRename, fmt.Sprintf("./%s/%s", d.Table.Schema, copied), "./"+old.Path, CannotAddConstraint)
}

// MarkUnchangedForeignKeys marks a foreign key of the old table as unchanged if ALTER TABLE cannot change the values in
// the key's columns. Existing orphan rows then do not make the statement fail.
func (d *Builder) MarkUnchangedForeignKeys(old *disk.Table) {
	changes := func(name string) bool {
		now, before := d.Table.Column(name), old.Column(name)
		if now >= 0 && len(d.Details.RenamedColumns) > 0 {
			before = d.Origin[now]
		}
		if now < 0 || before < 0 || d.Origin[now] != before || d.Table.Columns[now].IsGenerated() && !d.keptColumns(old)[now] {
			return true
		}
		a, b := &d.Table.Columns[now], &old.Columns[before]
		return a.Type != b.Type || a.Length != b.Length || a.Collation != b.Collation || a.Decimals() != b.Decimals() ||
			a.Check == disk.CheckAutoIncrement && b.Check != a.Check || a.Nullable() != b.Nullable() || a.Unsigned() != b.Unsigned() || !slices.EqualFunc(a.Values, b.Values, bytes.Equal)
	}
	keys := slices.Clone(d.Details.ForeignKeys)
	for i := d.newForeignKeys; i < len(keys); i++ {
		keys[i].Unchanged = !slices.ContainsFunc(keys[i].Columns, changes)
	}
	d.Details.ForeignKeys = keys
}
