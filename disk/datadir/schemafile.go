package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/frm"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/myisam"
)

const (
	// schemaFile stores a database's default collation. A database that was made with mkdir has no such file.
	schemaFile = "db.opt"
	// schemaMarkFile is an empty file that records that the database once had a schemaFile. MySQL's DROP DATABASE
	// removes it, like any .opt file.
	schemaMarkFile = "db.required.opt"
)

var (
	// collationLine matches a db.opt that is intact, although it may name an unknown collation.
	collationLine = regexp.MustCompile(`(?m)^default-collation=\w+\r?\n`)
	// onlyCharset matches a db.opt that was written by hand, or has lost its second line.
	onlyCharset = regexp.MustCompile(`\Adefault-character-set=(\w+)\s*\n\z`)
)

// SchemaCollation returns the default collation of a table's database, or 0 if it is unspecified.
func (d *Dir) SchemaCollation(n Name) (uint16, error) { return d.schemaCollation(n, d.o.Write) }

// schemaCollation treats a lost or damaged file as unspecified, unless `strict` is set.
func (d *Dir) schemaCollation(n Name, strict bool) (uint16, error) {
	const advice = "ALTER DATABASE with the right CHARACTER SET and COLLATE replaces it"
	name, mark := path.Join(path.Dir(n.Path), schemaFile), path.Join(path.Dir(n.Path), schemaMarkFile)
	data, err := d.readFile(name)
	p := probe{dir: d}
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(data) == 0 { // MySQL does not sync it, so a crash may leave it empty
		if !strict || !p.has(mark) {
			return 0, p.err
		}
		if data = p.read(name); len(data) == 0 { // read again, in case the database has just been created
			return 0, cmp.Or(p.err, fmt.Errorf("%s is missing or empty; %s", name, advice))
		}
		err = nil
	}
	id := frm.ParseSchema(data)
	if charset := onlyCharset.FindSubmatch(data); charset != nil && !(strict && p.has(mark)) {
		return collation.DefaultOf(string(charset[1])), cmp.Or(err, p.err)
	}
	if err == nil && len(data) > 0 && id == 0 && strict && !collationLine.Match(data) {
		err = fmt.Errorf("%s is damaged; %s", name, advice)
	}
	return id, err
}

// RequireSchemaFile marks a database so that a later loss of its db.opt file is reported as an error.
func (d *Dir) RequireSchemaFile(name string) {
	// The database is complete without the mark, so it does not matter if the write fails or a crash loses the mark.
	if f, err := d.disk.Open(collation.FileName(name)+"/"+schemaMarkFile, dio.Create); err == nil {
		f.Close()
	}
}

// isSchemaFile reports whether DropSchema removes a file. As in MySQL, that includes what repairs and ALTER TABLE leave behind.
func isSchemaFile(f fs.FileInfo) bool {
	end := path.Ext(f.Name())
	return end == ".opt" || end == ".BAK" || end == ".TMD" || isLostMark(f) || strings.HasPrefix(f.Name(), mysqlScratchPrefix) ||
		strings.HasSuffix(strings.TrimSuffix(f.Name(), end), myisam.RepairSuffix)
}

// isLostMark reports whether a file is the operator's mark on a lost table. A file with content may be someone's data.
func isLostMark(f fs.FileInfo) bool {
	return path.Ext(f.Name()) == innodb.LostExtension && f.Mode().IsRegular() && f.Size() == 0
}

// removeStaleLostMark removes a mark if the table's .frm file is back. Otherwise a later recovery could give up the table
// without asking.
func (d *Dir) removeStaleLostMark(mark string) error {
	if isBack, err := d.exists(strings.TrimSuffix(mark, innodb.LostExtension) + ".frm"); err != nil || !isBack {
		return err
	}
	return d.removeIfExists(mark)
}

// StrayFiles returns the paths of the files that are left in a database's folder once it has no tables, such as INTO
// OUTFILE's. DropSchema fails if there are any.
func (d *Dir) StrayFiles(schema string) (paths []string) {
	folder := collation.FileName(schema)
	files, _ := d.disk.List(folder) // any error is reported when the folder is removed
	for _, f := range files {
		if !isSchemaFile(f) {
			paths = append(paths, folder+"/"+f.Name())
		}
	}
	return paths
}

// removeCheckFiles removes the files of isSchemaFile other than db.opt.
func (d *Dir) removeCheckFiles(folder string) error {
	files, err := d.disk.List(folder)
	for _, f := range files {
		if f.Name() != schemaFile && isSchemaFile(f) {
			err = errors.Join(err, d.disk.Remove(folder+"/"+f.Name()))
		}
	}
	return err
}
