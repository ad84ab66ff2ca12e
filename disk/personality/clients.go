package personality

// CountsUpsertsOnce reports whether ON DUPLICATE KEY UPDATE with CLIENT_FOUND_ROWS counts 2 for a changed row and 1 for
// an unchanged row. MySQL 5.5.9 counts one more for both.
func (p Personality) CountsUpsertsOnce() bool { return p == MySQL84 }

// KeepsBitValues reports whether MIN and MAX return a BIT as bytes rather than digits, and whether the
// UNION of a BIT and a number is numeric.
func (p Personality) KeepsBitValues() bool { return p == MySQL84 }

// HasStandardGeometry reports whether a spatial column accepts only its own kind of geometry, the MBR functions tell
// a rectangle's boundary from its interior, and InnoDB accepts SPATIAL keys.
func (p Personality) HasStandardGeometry() bool { return p == MySQL84 }

// IgnoresNoCache reports whether clients may write SQL_NO_CACHE in any SELECT, and more than once.
func (p Personality) IgnoresNoCache() bool { return p == MySQL84 }
