package collation

// unproved are the collations of MySQL 5.5 whose order is not known here: two Czech ones
// that compare texts in several passes, and Thai.
var unproved = map[uint16]bool{2: true, 18: true, 34: true}

// Proved says whether a collation's order is known to be MySQL 5.5.9's: every character
// and many random texts were compared (TestCollations of wire/compat/mysqlfiles; for Unicode520,
// wire/compat/mysqllater with MySQL 5.7). Nothing
// may be written into an index in another order, nor looked for in it.
func Proved(id uint16) bool {
	_, known := Lookup(id)
	return known && !unproved[id]
}
