package values

import (
	"github.com/pandabeardb/panda/disk"
	"github.com/pandabeardb/panda/disk/sql/errno"
)

// checkGeometry refuses a value that a spatial column does not accept. The empty string is the implicit default.
func checkGeometry(v *Value, t *Type, c *disk.Column, checksKind bool) error {
	const kindAt, shortest, multiPoint, collection = 5, 13, 4, 7
	var srid, kind uint64
	if v.Kind == String && len(v.text) == 0 && (!checksKind || t.Column == disk.TypeGeometry) {
		return nil
	} else if v.Kind == String && len(v.text) >= shortest {
		srid, kind = disk.FormRow.Uint(v.text[:4]), disk.FormRow.Uint(v.text[kindAt:kindAt+4])
	}
	fits := c.Geometry == 0 || kind == uint64(c.Geometry) || c.Geometry == collection && kind >= multiPoint
	if t.Column != disk.TypeGeometry && (kind == 0 || kind > collection) || checksKind && (!fits || kind == 0 || !isWholeWKB(v.text[4:])) {
		return errno.New(errno.CantCreateGeometryObject)
	}
	if c.HasSRID && srid != uint64(c.SRID) {
		return errno.New(errno.WrongSRIDForColumn, c.Name, srid, c.SRID)
	}
	return nil
}

// isWholeWKB reports whether little-endian WKB has exactly the parts and points that its counts announce.
func isWholeWKB(b []byte) bool {
	const point, line, polygon, collection, pointBytes = 1, 2, 3, 7, 16
	ok := true
	take := func(size uint64) (number uint64) {
		if ok = ok && size <= uint64(len(b)); ok {
			number, b = disk.FormRow.Uint(b[:min(size, 4)]), b[size:]
		}
		return number
	}
	for pending := uint64(1); pending > 0 && ok; pending-- {
		switch order, kind := take(1), take(4); {
		case order != 1 || kind < point || kind > collection:
			return false
		case kind == point:
			take(pointBytes)
		case kind == line:
			take(pointBytes * take(4))
		case kind == polygon:
			for rings := take(4); rings > 0 && ok; rings-- {
				take(pointBytes * take(4))
			}
		default:
			pending += take(4)
		}
	}
	return ok && len(b) == 0
}
