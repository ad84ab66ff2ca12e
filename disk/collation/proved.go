package collation

// unproved lists the collations of MySQL 5.5 whose order is not implemented: two Czech ones that compare strings in
// several passes, and Thai.
var unproved = map[uint16]bool{2: true, 18: true, 34: true}

// Proved reports whether a collation's order was verified against MySQL 5.5.9, with every character and many random
// strings (TestCollations of wire/compat/mysqlfiles; for Unicode520, wire/compat/mysqllater with MySQL 5.7). The 0900
// collations are those of vitess, and MySQL never opens their indexes. An index
// with any other collation must not be written or searched.
func Proved(id uint16) bool {
	_, known := Lookup(id)
	return known && !unproved[id]
}
