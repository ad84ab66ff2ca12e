package mysqlimport

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/pandabeardb/panda/wire/mysql/client"
)

// SHOW CREATE TABLE prints the members of an ENUM or SET in utf8, with a question mark for each character that utf8
// lacks. Only a row reveals whether a member really has a question mark.

// mayHideCharacters reports whether a question mark in the members of an ENUM or SET may stand for another character.
func (c column) mayHideCharacters() bool {
	return strings.Contains(c.sqlType, "?") && !slices.Contains([]string{"utf8", "ucs2", "latin1"}, c.charset())
}

func (c column) charset() string {
	name, _, _ := strings.Cut(c.collation, "_")
	return name
}

func (c column) isSet() bool { return strings.HasPrefix(c.sqlType, "set(") }

// checkMembers refuses a table unless every question mark in its printed members is a real one.
func (im *importer) checkMembers(ctx context.Context, sc *schema, t *table) error {
	for _, c := range t.columns {
		if !c.mayHideCharacters() {
			continue
		}
		printed := strings.Count(c.sqlType, "?")
		found, err := im.source.countQuestionMarks(t.quoted(), c)
		if err == nil && found != printed {
			found, err = im.countInAllMembers(ctx, t, c)
		}
		switch {
		case hasCode(err, codeDatabaseDenied), hasCode(err, codeTableDenied), hasCode(err, codeNeedsSuper), hasCode(err, codeOptionPrevents):
			sc.refuse(t.objectName, "a '?' in the members of column "+c.name+" may stand for another character; "+
				"grant CREATE TEMPORARY TABLES, INSERT and SUPER to the source's account, so that the import can check")
		case err != nil:
			return fmt.Errorf("%s: checking the members of column %s: %w", t, c.name, err)
		case found != printed:
			sc.refuse(t.objectName, "a member of column "+c.name+" has a character that the source prints as '?'; make the column a VARCHAR")
		}
	}
	return nil
}

// countQuestionMarks counts the question marks in the distinct members that the table's rows use.
func (c *conn) countQuestionMarks(quotedTable string, of column) (count int, err error) {
	name := quoteName(of.name)
	value, lossless := name, "TRUE"
	if of.collation != "binary" {
		value = "CONVERT(" + name + " USING utf8mb4)"
		lossless = fmt.Sprintf("HEX(CONVERT(%s USING %s)) = HEX(%s)", value, quoteName(of.charset()), name)
	}
	seen := map[string]bool{}
	err = c.each([]byte("SELECT DISTINCT BINARY "+value+" FROM "+quotedTable+" WHERE "+lossless), func(_ []client.Column, values [][]byte) error {
		members := []string{string(values[0])}
		if of.isSet() {
			members = strings.Split(members[0], ",")
		}
		for _, member := range members {
			if !seen[member] {
				seen[member], count = true, count+strings.Count(member, "?")
			}
		}
		return nil
	})
	return count, err
}

// countInAllMembers counts the question marks in a temporary table on the source, which has one row for each member.
func (im *importer) countInAllMembers(ctx context.Context, t *table, c column) (int, error) {
	source, err := dial(ctx, "source", &im.config.Source)
	if err != nil {
		return 0, err
	}
	defer source.close()
	if im.source.variables["log_bin"] == "ON" {
		if err := source.exec("SET sql_log_bin = 0"); err != nil {
			return 0, err
		}
	}
	rows := make([]string, strings.Count(maskQuoted(c.sqlType), ",")+1)
	for i := range rows {
		ordinal := uint64(i + 1)
		if c.isSet() {
			ordinal = 1 << i
		}
		rows[i] = fmt.Sprintf("(%d)", ordinal)
	}
	probe := quoteName(t.database) + ".panda_import_members"
	if err := source.exec("CREATE TEMPORARY TABLE " + probe + " SELECT " + quoteName(c.name) + " FROM " + t.quoted() + " WHERE FALSE; " +
		"INSERT INTO " + probe + " VALUES " + strings.Join(rows, ", ")); err != nil {
		return 0, err
	}
	count, err := source.countQuestionMarks(probe, c)
	if err != nil {
		return 0, err
	}
	return count, source.exec("DROP TEMPORARY TABLE " + probe) // panda would log the implicit drop at the disconnect
}
