package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/myisam"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// IsDataLost reports whether Open failed because InnoDB lacks a table's file, or because InnoDB's dictionary has no
// entry with the table's name and columns.
func IsDataLost(err error) bool {
	return errors.Is(err, innodb.ErrTablespaceMissing) || errors.Is(err, innodb.ErrNotInDictionary) || errors.Is(err, innodb.ErrOtherColumns)
}

// InferTable returns a minimal definition for a table whose .frm file cannot be trusted. It infers the engine or the
// partitions from the existing data. A table without data is treated as a MEMORY table, which has only a .frm file.
func (d *Dir) InferTable(n Name) (*disk.Table, error) {
	p := probe{dir: d}
	t := &disk.Table{Schema: n.Schema, Name: n.Table, Path: n.Path, Engine: "MEMORY"}
	for end, engine := range map[string]string{".MYI": "MyISAM", ".MYD": "MyISAM", ".ARZ": "ARCHIVE", ".CSV": "CSV", mergeExtension: "MRG_MYISAM"} {
		if p.has(n.Path + end) {
			t.Engine = engine
		}
	}
	if e, err := innodbOf(d); err == nil && e.Has(n.Path) {
		t.Engine = "InnoDB"
	} else if p.has(n.Path + ".par") {
		t.Partitions = []byte("PARTITION BY")
	}
	return t, p.err
}

// CheckNotLost returns an error if a MyISAM table has rows but no .frm file.
func (d *Dir) CheckNotLost(schema, table string) error {
	at := PathOf(schema, table)
	f, err := d.disk.Open(at+".MYD", dio.ReadOnly)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Size()
	p := probe{d, err}
	if size > 0 && !p.has(at+".frm") && p.err == nil {
		return fmt.Errorf("%s.frm is missing; put back its latest version, or remove %[1]s.MYD to give up the table's rows", at)
	}
	return p.err
}

// MismatchError returns the client's error for a MyISAM block with a wrong checksum, and nil for any other error.
func MismatchError(err error) *errno.Error {
	place, ok := errors.AsType[*myisam.PlaceError](err)
	if !ok || !errors.Is(place, myisam.ErrMismatch) {
		return nil
	}
	table, _, _ := strings.Cut(strings.TrimSuffix(path.Base(place.File), path.Ext(place.File)), partitionSeparator)
	e := errno.New(errno.CrashedOnUsage, collation.TableName(table))
	e.Text += "; " + place.Error()
	return e
}

// partsOf returns those of a table's storedParts that use the given engine.
func (d *Dir) partsOf(t *disk.Table, engine disk.EngineKind) []*disk.Table {
	parts, _ := d.storedParts(t) // opening the table reports any error
	return slices.DeleteFunc(parts, func(p *disk.Table) bool { return p.Kind() != engine })
}

// HasMismatch reads a MyISAM table, which may be open, and reports whether a block has a wrong checksum.
func (d *Dir) HasMismatch(t *disk.Table) bool {
	return slices.ContainsFunc(d.partsOf(t, disk.MyISAM), func(p *disk.Table) bool { return d.myisam.Mismatch(p) != nil })
}

// IsSuspect reports whether a table may need Mend. The table may be open.
func (d *Dir) IsSuspect(t *disk.Table) bool {
	return d.o.Write && (t.Kind() == disk.CSV || slices.ContainsFunc(d.partsOf(t, disk.MyISAM), d.myisam.IsSuspect) ||
		slices.ContainsFunc(d.partsOf(t, disk.Archive), d.archive.IsSuspect))
}

// NeedsRecovery reports whether Open would first read all rows of a MyISAM table that was not closed properly.
func (d *Dir) NeedsRecovery(t *disk.Table) bool {
	return slices.ContainsFunc(d.partsOf(t, disk.MyISAM), d.myisam.NeedsRecovery)
}

// Mend makes a closed table usable again, keeps the rows that remain in its files, and returns warnings for the user.
func (d *Dir) Mend(t *disk.Table) (warnings []string, err error) {
	if t.Kind() == disk.CSV {
		return d.csv.Repair(t)
	}
	for _, part := range d.partsOf(t, disk.Archive) {
		more, err := d.archive.Repair(part)
		if warnings = append(warnings, more...); err != nil {
			return warnings, err
		}
	}
	for _, part := range d.partsOf(t, disk.MyISAM) {
		more, err := d.myisam.Mend(part)
		if warnings = append(warnings, more...); err != nil {
			return warnings, err
		}
	}
	return warnings, nil
}
