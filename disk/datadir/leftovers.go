package datadir

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/dio"
	"github.com/pandabeardb/panda/disk/innodb"
	"github.com/pandabeardb/panda/disk/innodb/tablespace"
)

// mysqlScratchPrefix begins the file names of the intermediate tables that a crash of MySQL leaves behind.
const mysqlScratchPrefix = "#sql"

// dropMySQLScratch drops MySQL's intermediate InnoDB tables in a database's folder. No statement can name them.
func (d *Dir) dropMySQLScratch(folder string) error {
	for _, part := range slices.Sorted(maps.Keys(d.dictionary())) {
		if strings.HasPrefix(part, folder+"/"+mysqlScratchPrefix) {
			if err := d.dropInnoDB(&disk.Table{Path: part}); err != nil {
				return err
			}
		}
	}
	return nil
}

// IsEncoded reports whether a server finds a table's files by its name. It does not find a copy such as shop.old/t.frm or
// shop/t-old.frm, which MySQL lists with the prefix #mysql50#.
func (n Name) IsEncoded() bool {
	return n.Path == PathOf(n.Schema, n.Table) || strings.HasPrefix(n.Schema, "#") || strings.HasPrefix(n.Table, "#") // see Find
}

// isEncodedFolder is Name.IsEncoded for a database.
func isEncodedFolder(folder string) bool {
	return collation.FileName(collation.TableName(folder)) == folder || strings.HasPrefix(folder, "#")
}

// auditNames warns about the tables that no statement can name, once for each database.
func (p *probe) auditNames(schema Name, warn func(string)) {
	tables, err := p.dir.TablesOf(schema)
	p.note(ReadFailure(err))
	if tables = slices.DeleteFunc(tables, Name.IsEncoded); len(tables) > 0 && !p.dir.singleSchema {
		warn(fmt.Sprintf("%s.frm is not served, because its path has a character that MySQL 5.1 and later would encode (such tables in that folder: %d); "+
			"`panda export` reads these tables, and mysql_upgrade of MySQL 5.5 renames them", tables[0].Path, len(tables)))
	}
}

// auditCopies warns if two .ibd files have the same tablespace ID. It reads them only if one is not in the dictionary.
func (p *probe) auditCopies(schemas []Name, warn func(string)) {
	dictionary := p.dir.dictionary()
	for _, s := range schemas {
		files, err := p.dir.disk.List(path.Clean(s.Path))
		p.note(ReadFailure(err))
		for _, f := range files {
			if part, ok := strings.CutSuffix(s.Path+f.Name(), ".ibd"); !ok || dictionary[part] {
				continue
			}
			if _, err := tablespace.FileNames(p.dir.descriptors); errors.Is(err, tablespace.ErrDuplicateSpaceID) {
				warn("backups fail, and the server would not start after a crash: " + err.Error())
			}
			return
		}
	}
}

// WithoutCopies lets `run` recover a restored snapshot in which some .ibd files are copies of others, and returns those
// files. See innodb.WithoutCopies.
func WithoutCopies(folder dio.FS, run func() error) (copies []string, err error) {
	return innodb.WithoutCopies(folder, run)
}
