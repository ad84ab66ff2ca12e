package errno

import "maps"

// Codes of the spatial functions and columns of MySQL 8.
const (
	DifferentSRIDs              Code = 3033
	GeoJSONMissingMember        Code = 3070
	InvalidGeoJSON              Code = 3072
	UnexpectedGeometryType      Code = 3516
	InvalidOptionKey            Code = 3558
	InvalidOptionValue          Code = 3559
	LongitudeOutOfRange         Code = 3616
	LatitudeOutOfRange          Code = 3617
	WrongSRIDForColumn          Code = 3643
	CannotAlterIndexedSRID      Code = 3644
	NotGeographic               Code = 3726
	ArgumentLongitudeOutOfRange Code = 3731
	ArgumentLatitudeOutOfRange  Code = 3732
)

func init() {
	const longitudes, latitudes = " It must be within (-180.000000, 180.000000].", " It must be within [-90.000000, 90.000000]."
	maps.Copy(laterMessages, map[Code]struct{ state, text string }{
		DifferentSRIDs:         {"HY000", "Binary geometry function %s given two geometries of different srids: %d and %d, which should have been identical."},
		GeoJSONMissingMember:   {"HY000", "Invalid GeoJSON data provided to function %s: Missing required member '%s'"},
		InvalidGeoJSON:         {"HY000", "Invalid GeoJSON data provided to function %s"},
		UnexpectedGeometryType: {"22S01", "%s value is a geometry of unexpected type %s in %s."},
		InvalidOptionKey:       {"22023", "Invalid option key '%.192s' in function %s."},
		InvalidOptionValue:     {"22023", "Invalid value '%.192s' for option '%s' in function '%s'."},
		LongitudeOutOfRange:    {"22S02", "Longitude %s is out of range in function %s." + longitudes},
		LatitudeOutOfRange:     {"22S03", "Latitude %s is out of range in function %s." + latitudes},
		WrongSRIDForColumn: {"HY000", "The SRID of the geometry does not match the SRID of the column '%s'. The SRID of the geometry is %d, but the SRID of the column is %d. " +
			"Consider changing the SRID of the geometry or the SRID property of the column."},
		CannotAlterIndexedSRID: {"HY000", "The SRID specification on the column '%s' cannot be changed because there is a spatial index on the column. " +
			"Please remove the spatial index before altering the SRID specification."},
		NotGeographic:               {"22S00", "Function %s is only defined for geographic spatial reference systems, but one of its arguments is in SRID %d, which is not geographic."},
		ArgumentLongitudeOutOfRange: {"22S02", "A parameter of function %s contains a geometry with longitude %s, which is out of range." + longitudes},
		ArgumentLatitudeOutOfRange:  {"22S03", "A parameter of function %s contains a geometry with latitude %s, which is out of range." + latitudes},
	})
}
