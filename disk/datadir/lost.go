package datadir

import (
	"errors"
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// Losses is the damage that reading every listed table does not reveal.
type Losses struct {
	Orphans []Orphan // only those with data
	Schemas []error  // absent disks, and lost or damaged db.opt files
}

// FindLosses examines some of the SchemaNames. With `all`, it also reports the databases that are links to nothing, which
// SchemaNames omits.
func (d *Dir) FindLosses(schemas []Name, all bool) (l Losses, err error) {
	p, dictionary := probe{dir: d}, d.dictionary()
	l.Orphans = slices.DeleteFunc(p.findOrphans(schemas, dictionary), func(o Orphan) bool { return o.Data == "" })
	for _, s := range schemas {
		if _, err := d.schemaCollation(s, true); err != nil {
			l.Schemas = append(l.Schemas, err)
		}
	}
	if d.singleSchema {
		return l, p.err
	}
	for _, err := range d.findUnmounted(dictionary) {
		folder, _ := errors.AsType[unmountedError](err)
		if all || slices.ContainsFunc(schemas, func(s Name) bool { return s.Schema == collation.TableName(string(folder)) }) {
			l.Schemas = append(l.Schemas, err)
		}
	}
	return l, p.err
}

// LacksDictionary reports whether t is an InnoDB table in a directory without a readable ibdata1, which holds the foreign
// keys.
func (d *Dir) LacksDictionary(t *disk.Table) bool {
	return t.Transactional() && len(d.dictionary()) == 0
}

// CheckSystemFiles fails if a server would refuse a complete data directory because ibdata1 is missing.
func (d *Dir) CheckSystemFiles(tables []Name) error {
	p := probe{dir: d}
	if len(d.dictionary()) > 0 || !p.has("mysql/db.frm") || p.hasContent(systemTablespace) {
		return p.err
	}
	return d.checkNoInnoDB(tables)
}
