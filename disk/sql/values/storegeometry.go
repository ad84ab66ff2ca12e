package values

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// checkGeometry refuses a value that a spatial column does not accept. The empty string is the implicit default.
func checkGeometry(v *Value, t *Type, c *disk.Column, checksKind bool) error {
	const kindAt, shortest, multiPoint, collection = 5, 13, 4, 7
	var srid, kind uint64
	if v.Kind == String && len(v.text) == 0 {
		return nil
	} else if v.Kind == String && len(v.text) >= shortest {
		srid, kind = disk.FormRow.Uint(v.text[:4]), disk.FormRow.Uint(v.text[kindAt:kindAt+4])
	}
	fits := c.Geometry == 0 || kind == uint64(c.Geometry) || c.Geometry == collection && kind >= multiPoint
	if t.Column != disk.TypeGeometry && (kind == 0 || kind > collection) || checksKind && !fits {
		return errno.New(errno.CantCreateGeometryObject)
	}
	if c.HasSRID && srid != uint64(c.SRID) {
		return errno.New(errno.WrongSRIDForColumn, c.Name, srid, c.SRID)
	}
	return nil
}
