package ddl

import (
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// setGeneration makes a column a generated one.
func (d *Builder) setGeneration(c *disk.Column, def *ast.ColumnDefinition) error {
	switch {
	case def.Default != nil || def.DefaultExpr != nil:
		return errno.New(errno.WrongUsage, "DEFAULT", "generated column")
	case def.OnUpdateNow:
		return errno.New(errno.WrongUsage, "ON UPDATE", "generated column")
	case def.AutoIncrement:
		return errno.New(errno.WrongUsage, "AUTO_INCREMENT", "generated column")
	case !def.NotNull:
		c.Flags |= disk.FlagNullable
	}
	if c.Generation, c.Expression = disk.GeneratedVirtual, d.declare(def.Generated); def.Stored {
		c.Generation = disk.GeneratedStored
	}
	return nil
}

// warnOfTimeZone warns of a new VIRTUAL column that depends on the time zone. MySQL computes it in the zone of each
// reader, but here it is stored.
func (d *Builder) warnOfTimeZone(c *disk.Column) {
	e := d.declared[c.Expression]
	if e == nil || c.Generation != disk.GeneratedVirtual || c.Functional {
		return
	}
	readsInstant := ast.Find(e, func(f *ast.Call) bool { return f.Name == "from_unixtime" }) || ast.Find(e, func(base *ast.Column) bool {
		at := d.Table.Column(base.Name)
		return at >= 0 && d.Table.Columns[at].Type.IsTimestamp()
	})
	if readsInstant != (c.Type.IsTimestamp() || ast.Find(e, func(f *ast.Call) bool { return f.Name == "unix_timestamp" })) {
		d.context.Warn("Warning", &errno.Error{Code: errno.UnknownError, State: errno.State(errno.UnknownError),
			Text: "Virtual column '" + c.Name + "' is computed in the time zone of the session that writes the row"})
	}
}

// checkKeyAttributes rejects what the kind of a key excludes: virtual columns, expressions and invisibility.
func (d *Builder) checkKeyAttributes() error {
	t := &d.Table
	for i, x := range t.Indexes {
		if x.Invisible && i == t.KeyIndex() {
			return errno.New(errno.InvisiblePrimaryKey)
		}
		for _, p := range x.Parts {
			switch {
			case p.Descending && !x.Ordered():
				return errno.New(errno.WrongUsage, "spatial/fulltext/hash index", "explicit index order")
			case t.Columns[p.Column].IsMultiValued():
				if err := checkMultiValuedPart(t, &x, p); err != nil {
					return err
				}
			case t.Columns[p.Column].Generation != disk.GeneratedVirtual:
			case x.Primary():
				return errno.New(errno.UnsupportedOnGenerated, "Defining a virtual generated column as primary key")
			case x.Flags&disk.IndexFulltext != 0:
				return errno.New(errno.UnsupportedOnGenerated, "Fulltext index on virtual generated column")
			case x.Flags&disk.IndexSpatial != 0:
				return errno.New(errno.UnsupportedOnGenerated, "Spatial index on virtual generated column")
			}
		}
	}
	return nil
}

// lostColumn returns a column of the old table that a stored expression reads, and that ALTER TABLE has dropped or
// renamed. It returns "" if there is none.
func (d *Builder) lostColumn(old *disk.Table, text string) string {
	if d.declared[text] != nil {
		return ""
	}
	for _, name := range d.columnsIn(text) {
		if at := d.Table.Column(name); at < 0 || d.Origin[at] != old.Column(name) {
			return name
		}
	}
	return ""
}

// checkDependencies rejects the loss of a column that an expression reads. A CHECK constraint on a single column is
// dropped with that column.
func (d *Builder) checkDependencies(old *disk.Table) error {
	t := &d.Table
	d.dropUnusedFunctionalColumns()
	var kept []disk.CheckConstraint
	for _, c := range t.Checks {
		switch lost := d.lostColumn(old, c.Expression); {
		case lost == "":
			kept = append(kept, c)
		case slices.Contains(d.Origin, old.Column(lost)) || d.readsOtherColumn(c.Expression, lost):
			return errno.New(errno.CheckDependency, c.NameIn(t.Name), lost)
		}
	}
	t.Checks = kept
	for i := range t.Columns {
		if c := &t.Columns[i]; c.Generation != disk.NotGenerated {
			if lost := d.lostColumn(old, c.Expression); lost != "" {
				return errno.New(usageOf(c).dependency, lost, t.Name)
			}
		}
	}
	return nil
}

func (d *Builder) readsOtherColumn(text, column string) bool {
	return slices.ContainsFunc(d.columnsIn(text), func(name string) bool { return !strings.EqualFold(name, column) })
}

// checkReferentialActions rejects foreign keys that change a generated column, or a column that a STORED column or a CHECK
// constraint reads.
func (d *Builder) checkReferentialActions() error {
	for i := range d.Details.ForeignKeys {
		for _, column := range d.Details.ForeignKeys[i].Columns {
			if err := d.checkReferringColumn(i, column); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *Builder) checkReferringColumn(key int, name string) error {
	t, f, action := &d.Table, &d.Details.ForeignKeys[key], ""
	if disk.Cascades(f.OnUpdate) {
		action = "ON UPDATE " + f.OnUpdate
	} else if f.OnDelete == "SET NULL" {
		action = "ON DELETE SET NULL"
	}
	for _, c := range t.Columns {
		switch same := strings.EqualFold(c.Name, name); {
		case same && c.Generation == disk.GeneratedVirtual:
			return errno.New(errno.FkOnVirtual, d.foreignKeyName(key), name)
		case !c.IsGenerated():
		case same && action != "":
			return errno.New(errno.FkActionOnGenerated, action)
		case !hasName(d.columnsIn(c.Expression), name):
		case c.Generation == disk.GeneratedStored && (action != "" || f.OnDelete == "CASCADE"):
			return errno.New(errno.CannotAddForeign)
		}
	}
	for _, c := range t.Checks {
		if action != "" && hasName(d.columnsIn(c.Expression), name) {
			return errno.New(errno.CheckOnFkAction, name, c.NameIn(t.Name), d.foreignKeyName(key))
		}
	}
	return nil
}
