package keyrange

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/eval"
	"github.com/pandabeardb/panda/disk/sql/values"
)

// isReadPadded reports whether a column is read with trailing spaces that its comparisons count, but its index ignores.
func isReadPadded(c *disk.Column, s *eval.Session) bool {
	return s.Mode&eval.ModePadCharToFullLength != 0 && c.Type == disk.TypeString && collation.IsNoPad(c.Collation)
}

// losesOrder reports whether other values of a NO PAD column can sort between a string and its stored form. That happens
// when the string is cut, or when a CHAR drops its trailing spaces.
func (p *Part) losesOrder(stored []byte, v *values.Value, wasCut bool) bool {
	c := p.Definition
	if !c.Type.IsString() || !collation.IsNoPad(c.Collation) {
		return false
	}
	if wasCut || c.Type != disk.TypeString || v.Kind != values.String {
		return wasCut
	}
	if text := v.Bytes(); len(text) > 0 && text[len(text)-1] == ' ' {
		return true
	}
	return p.Prefix > 0 && slices.ContainsFunc(stored, func(b byte) bool { return b <= ' ' }) // a prefix can end in an inner space
}
