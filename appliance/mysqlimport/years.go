package mysqlimport

import (
	"errors"
	"fmt"
	"slices"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// widenYear returns a subquery that converts a YEAR(2) to a YEAR(4) in MySQL and in panda.
func widenYear(value string) string {
	return "(SELECT NULL FROM DUAL WHERE FALSE UNION SELECT " + value + ")"
}

// fullYear returns an expression for the four digits of a YEAR(2) column. MariaDB shows them in YEAR(), where 1900 is
// the zero value.
func fullYear(name string) string {
	return fmt.Sprintf("LPAD(COALESCE(/*M! YEAR(%[1]s) * (YEAR(%[1]s) > 1900), */ %s + 0), 4, '0')", name, widenYear(name))
}

// checkYears fails if the table has a YEAR(2), and the server is a release of panda that cannot show the century.
func (s *server) checkYears(session *conn, t *table) error {
	for _, c := range t.columns {
		if !s.isPanda || c.encoding() != asFullYear {
			continue
		}
		query := "SELECT NULL UNION SELECT " + quoteName(c.name) + " FROM " + t.quoted() + " WHERE FALSE"
		hidden := false
		err := session.each([]byte(query), func(columns []client.Column, _ [][]byte) error {
			hidden = columns[0].Length < 4
			return nil
		})
		if hidden {
			return fmt.Errorf("this release of panda hides the century of the YEAR(2) column %s; upgrade the %s first, or use --skip", c.name, s.side)
		}
		return err
	}
	return nil
}

// checkTargetYears applies checkYears to the target before the copy changes anything.
func (im *importer) checkTargetYears(tables []*table) error {
	for _, t := range tables {
		i := slices.IndexFunc(t.columns, func(c column) bool { return c.encoding() == asFullYear })
		if i < 0 {
			continue
		}
		probe := &table{objectName: objectName{"TABLE", probeDatabase, "years"}, columns: t.columns[i:]}
		err := im.target.exec("CREATE DATABASE IF NOT EXISTS " + probeDatabase + "; DROP TABLE IF EXISTS " + probe.quoted() +
			"; CREATE TABLE " + probe.quoted() + " (" + quoteName(t.columns[i].name) + " YEAR(2))")
		if err == nil {
			err = im.target.checkYears(im.target.conn, probe)
		}
		if err = errors.Join(err, dropDatabases(im.target.conn, []string{probeDatabase})); err != nil {
			return fmt.Errorf("%s: %w", t, err)
		}
		return nil
	}
	return nil
}
