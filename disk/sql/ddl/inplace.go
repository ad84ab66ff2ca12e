package ddl

import (
	"bytes"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
)

// EffectiveChanges removes the column changes that alter only a default or a comment.
func EffectiveChanges(changes []ast.AlterSpec, old, now *disk.Table) []ast.AlterSpec {
	return slices.DeleteFunc(slices.Clone(changes), func(c ast.AlterSpec) bool {
		at := old.Column(c.Name)
		if c.Kind != ast.ChangeColumn || at < 0 || at >= len(now.Columns) {
			return false
		}
		a, b := &old.Columns[at], &now.Columns[at]
		if len(c.Column.Checks) > 0 || b.IsGenerated() && (!a.IsGenerated() || a.Expression != b.Expression) {
			return false
		}
		more := len(b.Values) >= len(a.Values) && slices.EqualFunc(a.Values, b.Values[:len(a.Values)], bytes.Equal)
		named := strings.EqualFold(a.Name, b.Name) || old.Kind() == disk.MyISAM
		return named && a.Type == b.Type && a.Collation == b.Collation && a.Pack == b.Pack && a.Check == b.Check &&
			(a.Flags^b.Flags)&^disk.FlagNoDefault == 0 && more && (a.Length == b.Length || len(a.Values) > 0 || a.Type.IsInteger())
	})
}

// IsInPlaceAlter reports whether MySQL 5.5 makes these changes without copying the table, and so reports no affected
// rows.
func IsInPlaceAlter(changes []ast.AlterSpec, o *ast.TableOptions, isInnoDB bool) bool {
	for name := range o.Given {
		if name != "comment" && name != "checksum" && name != "delay_key_write" {
			return false
		}
	}
	return !slices.ContainsFunc(changes, func(c ast.AlterSpec) bool {
		switch c.Kind {
		case ast.SetDefault, ast.RenameColumn, ast.SetColumnVisibility, ast.SetKeyVisibility, ast.DropCheck:
			return false
		case ast.AddCheck, ast.AlterCheck:
			return !c.Check.NotEnforced
		case ast.AddKey:
			return !isInnoDB
		case ast.DropKey:
			return !isInnoDB || c.Name == primaryKeyName
		}
		return true
	})
}

// AddsNotNull reports whether a nullable column of the old table becomes NOT NULL, as it does in a new primary key.
// Release 1.0.0-rc1 overlooked that.
func (d *Builder) AddsNotNull(old *disk.Table) bool {
	if d.IsLikeRC1() {
		return false
	}
	for i, from := range d.Origin {
		if from >= 0 && old.Columns[from].Nullable() && !d.Table.Columns[i].Nullable() {
			return true
		}
	}
	return false
}

// KeepsColumnOrder reports whether each column has the same position as in the old table.
func (d *Builder) KeepsColumnOrder() bool {
	for i, from := range d.Origin {
		if from != i {
			return false
		}
	}
	return true
}

// WithoutRenames renames the columns in the old definition, and returns the changes that remain after those renames.
func WithoutRenames(changes []ast.AlterSpec, old, now *disk.Table) []ast.AlterSpec {
	changes = slices.Clone(changes)
	for i := range changes {
		if c := &changes[i]; c.Kind == ast.ChangeColumn {
			c.Name = c.Column.Name
		}
	}
	for i := range min(len(old.Columns), len(now.Columns)) {
		old.Columns[i].Name = now.Columns[i].Name
	}
	return changes
}
