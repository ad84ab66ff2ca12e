package variables

import (
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/ast"
	"github.com/pandabeardb/panda/disk/sql/errno"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// CheckNames returns the collation that SET NAMES or SET CHARACTER SET selects, if a client can use it.
func (s *Session) CheckNames(a *ast.Assignment) (uint16, error) {
	id := uint16(s.global.Number("character_set_client")) // DEFAULT
	if a.Charset != "" {
		id = collation.DefaultFor(s.global.personality, a.Charset)
	}
	x, known := collation.Lookup(id)
	if !known || id == 0 {
		return 0, errno.New(errno.UnknownCharacterSet, a.Charset)
	}
	name := values.OfString([]byte(x.Charset))
	if _, _, err := s.Check("", "character_set_client", ast.ScopeSession, &name); err != nil || a.Collation == "" {
		return id, err
	}
	named := collation.Resolve(s.global.personality, a.Collation)
	if named == 0 {
		return 0, errno.New(errno.UnknownCollation, a.Collation)
	}
	y, _ := collation.Lookup(named)
	if x.Charset != y.Charset {
		return 0, errno.New(errno.CollationCharsetMismatch, a.Collation, x.Charset)
	}
	return named, nil
}
