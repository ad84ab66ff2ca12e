package frm

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/pandabeardb/panda/disk/collation"
)

// ParseSchema parses a db.opt file and returns the database's default collation, or 0 if the file names none.
func ParseSchema(data []byte) uint16 {
	for line := range bytes.Lines(data) {
		if name, ok := strings.CutPrefix(strings.TrimSpace(string(line)), "default-collation="); ok {
			return collation.ByName(name)
		}
	}
	return 0
}

// AppendSchema appends a db.opt, as MySQL 5.5 writes it.
func AppendSchema(dst []byte, id uint16) []byte {
	info, _ := collation.Lookup(id)
	return fmt.Appendf(dst, "default-character-set=%s\ndefault-collation=%s\n", info.Charset, info.Name)
}
