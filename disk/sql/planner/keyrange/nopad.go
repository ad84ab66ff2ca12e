package keyrange

import (
	"slices"

	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
	"github.com/pandabeardb/panda/disk/sql/values"
)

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
