package ddl

import (
	"strings"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/words"
)

// checkParser refuses a WITH PARSER clause that names a plugin, because panda loads none.
func checkParser(name string) error {
	if name != "" && !strings.EqualFold(name, words.NgramParser) {
		return errno.New(errno.FunctionNotDefined, name)
	}
	return nil
}

// checkInnoDBFulltext validates a FULLTEXT index of an InnoDB table.
func checkInnoDBFulltext(t *disk.Table, x *disk.Index) error {
	if err := checkParser(string(x.Parser)); err != nil {
		return err
	}
	for _, p := range x.Parts {
		c := &t.Columns[p.Column]
		switch info, _ := collation.Lookup(c.Collation); {
		case c.Type == disk.TypeJSON: // finishPart has the error
		case !c.Type.IsString() || info.CharMin > 1:
			return errno.New(errno.BadFtColumn, c.Name)
		case c.IsText() && !collation.Proved(c.Collation):
			return errno.New(errno.NotSupportedYet, "FULLTEXT indexes with the collation "+info.Name)
		}
	}
	if at := t.Column("FTS_DOC_ID"); at >= 0 { // an ordinary column here, but MySQL must be able to load a dump
		if c := &t.Columns[at]; c.Type != disk.TypeLongLong || c.Nullable() {
			return errno.New(errno.InnodbFtWrongDocidColumn, c.Name)
		}
	}
	return nil
}
