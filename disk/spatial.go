package disk

// The spatial reference systems that panda knows, besides the plane, whose SRID is 0.
const (
	SRIDWGS84       = 4326 // degrees on the earth's ellipsoid
	SRIDWebMercator = 3857 // meters on a flat map
)

// ReferenceSystemName returns the name of a spatial reference system.
func ReferenceSystemName(srid uint64) (name string, known bool) {
	switch srid {
	case SRIDWGS84:
		return "WGS 84", true
	case SRIDWebMercator:
		return "WGS 84 / Pseudo-Mercator", true
	}
	return "", srid == 0
}

// SameGeometry reports whether two columns restrict geometries in the same way.
func (c *Column) SameGeometry(other *Column) bool {
	return c.Geometry == other.Geometry && c.HasSRID == other.HasSRID && c.SRID == other.SRID
}
