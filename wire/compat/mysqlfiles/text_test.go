package mysqlfiles

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/collation"
)

// asText returns a value as a UTF-8 client sees it.
func asText(c *disk.Column, value []byte, form disk.Form) []byte {
	text := c.AppendText(nil, value, form)
	if c.IsText() {
		return collation.CharsetOf(c.Collation).AppendUTF8(nil, text)
	}
	return text
}
