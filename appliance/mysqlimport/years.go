package mysqlimport

import (
	"fmt"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// fullYear returns an expression for the four digits of a YEAR(2) column. MySQL and panda show them in a UNION.
// MariaDB shows them in YEAR(), where 1900 is the zero value.
func fullYear(name string) string {
	return fmt.Sprintf("LPAD(COALESCE(/*M! YEAR(%[1]s) * (YEAR(%[1]s) > 1900), */ (SELECT %[1]s UNION SELECT %[1]s) + 0), 4, '0')", name)
}

// checkYears refuses a table with a YEAR(2) if the server is a release of panda that cannot show the century.
func (s *server) checkYears(sc *schema, t *table) error {
	for _, c := range t.columns {
		if !s.isPanda || c.encoding() != asFullYear {
			continue
		}
		null := "SELECT t." + quoteName(c.name) + " FROM (SELECT 1) one LEFT JOIN " + t.quoted() + " t ON FALSE"
		err := s.each([]byte(null+" UNION "+null), func(columns []client.Column, _ [][]byte) error {
			if columns[0].Length < 4 {
				sc.refuse(t.objectName, "the source hides the century of the YEAR(2) column "+c.name+"; upgrade the source first")
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("%s: %w", t, err)
		}
	}
	return nil
}
